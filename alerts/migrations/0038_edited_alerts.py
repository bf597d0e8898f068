"""Stores what tells the notifications and wines of an edited alert from the others of their report."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("alerts", "0037_report_indexes")]

    operations = [
        migrations.AddField("alert", "edit_count", models.IntegerField(db_default=0, default=0)),
        migrations.AddField("notification", "is_outdated", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("notification", "wine_groups", models.JSONField(null=True)),
        migrations.AddField("reportdraft", "wine_groups", models.JSONField(db_default=[], default=list)),
    ]
