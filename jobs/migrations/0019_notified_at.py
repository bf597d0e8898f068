"""Renames fields in Python only. Their columns keep their names, so that the previous release can run beside it."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("jobs", "0018_more_attempts")]

    operations = [
        TextChanges(
            [
                migrations.RemoveConstraint("incident", "jobs_incident_told"),
                migrations.RemoveIndex("incident", "jobs_incident_untold"),
                migrations.RemoveIndex("notice", "jobs_notice_untold"),
                migrations.RenameField("incident", "told_at", "notified_at"),
                migrations.AlterField(
                    "incident",
                    "notified_at",
                    models.DateTimeField(
                        null=True, db_column="told_at", help_text="When the first notification was sent."
                    ),
                ),
                migrations.RenameField("incident", "telling_until", "sending_until"),
                migrations.AlterField(
                    "incident",
                    "sending_until",
                    models.DateTimeField(
                        null=True,
                        db_column="telling_until",
                        help_text="Until then a process is sending the notification.",
                    ),
                ),
                migrations.RenameField("notice", "told_at", "notified_at"),
                migrations.AlterField("notice", "notified_at", models.DateTimeField(null=True, db_column="told_at")),
                migrations.RenameField("notice", "telling_until", "sending_until"),
                migrations.AlterField(
                    "notice",
                    "sending_until",
                    models.DateTimeField(
                        null=True, db_column="telling_until", help_text="Until then a process is sending it."
                    ),
                ),
                migrations.AddConstraint(
                    "incident",
                    models.CheckConstraint(
                        name="jobs_incident_told",
                        condition=models.Q(notified_at=None) | models.Q(opened_at__isnull=False),
                    ),
                ),
                migrations.AddIndex(
                    "incident",
                    models.Index(
                        name="jobs_incident_untold",
                        fields=["opened_at"],
                        condition=models.Q(notified_at=None, closed_at=None),
                    ),
                ),
                migrations.AddIndex(
                    "notice",
                    models.Index(name="jobs_notice_untold", fields=["id"], condition=models.Q(notified_at=None)),
                ),
            ]
        )
    ]
