"""Adds the years that a listing has stated."""

import django.contrib.postgres.fields
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0066_listing_tags"),
    ]

    operations = [
        migrations.AddField(
            model_name="listing",
            name="years",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.PositiveSmallIntegerField(null=True), editable=False, null=True, size=3
            ),
        ),
    ]
