"""Remembers an operator's answer that a merchant's lists have only wines."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0094_webhooks_only_name_products")]

    operations = [
        migrations.AddField(
            model_name="cataloguesettings",
            name="has_only_wines",
            field=models.BooleanField(db_default=False, default=False, editable=False),
        ),
    ]
