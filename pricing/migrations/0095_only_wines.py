"""Remembers an operator's answer that a merchant's lists have only wines."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0093_one_alarm_for_missing_prices")]

    operations = [
        migrations.AddField(
            model_name="cataloguesettings",
            name="has_only_wines",
            field=models.BooleanField(db_default=False, default=False, editable=False),
        ),
    ]
