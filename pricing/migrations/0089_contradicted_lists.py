"""Stores with a followed shop whether its pages are dearer than its system's list."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("pricing", "0088_ending_listings")]

    operations = [
        migrations.AddField(
            model_name="pricesource",
            name="is_contradicted",
            field=models.BooleanField(
                db_default=False,
                default=False,
                editable=False,
                help_text="Its pages are dearer than its system’s list.",
            ),
        ),
    ]
