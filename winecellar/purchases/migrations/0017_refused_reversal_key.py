"""Lets a purchase remember the reversal that the provider refused, so that the next try gets a new key."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("purchases", "0016_third_release")]
    operations = [
        migrations.AddField(
            model_name="purchase",
            name="refused_reversal_key",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
    ]
