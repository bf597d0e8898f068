"""Keeps the likes and flaws of imported notes, and when a row of bottles got its rating."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("cellars", "0023_no_night_prices")]

    operations = [
        migrations.AddField("bottle", "rated_at", models.DateTimeField(blank=True, null=True)),
        migrations.AddField("consumption", "liked", models.BooleanField(blank=True, null=True)),
        migrations.AddField("consumption", "is_flawed", models.BooleanField(db_default=False, default=False)),
    ]
