"""Renames a model and two relations in Python only, so that the previous release can run beside it."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("jobs", "0020_field_names")]

    operations = [
        TextChanges(
            [
                migrations.RenameModel("Notice", "IncidentNotification"),
                migrations.AlterField(
                    "incidentnotification",
                    "incident",
                    models.ForeignKey("jobs.incident", models.CASCADE, related_name="notifications", db_index=False),
                ),
                migrations.AlterField(
                    "deadletter",
                    "redrive",
                    models.ForeignKey(
                        "jobs.redrive", models.PROTECT, related_name="dead_letters", null=True, db_index=False
                    ),
                ),
            ]
        )
    ]
