"""Adds wishes, and marks the stored searches as made without operators. The job `stored-searches` converts them."""

import django.contrib.postgres.search
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("alerts", "0030_silence_emails"),
    ]

    operations = [
        migrations.AddField(
            model_name="alert",
            name="reads_operators",
            field=models.BooleanField(db_default=False, default=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="wish",
            field=models.JSONField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="searchkey",
            name="wish_query",
            field=django.contrib.postgres.search.SearchQueryField(null=True),
        ),
    ]
