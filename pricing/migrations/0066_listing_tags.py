"""Adds what a shop states about a listing for search alone."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0065_missing_rows"),
    ]

    operations = [
        migrations.AddField(
            model_name="listing",
            name="tags",
            field=models.CharField(blank=True, db_default="", max_length=1000),
        ),
    ]
