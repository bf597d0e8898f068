"""Renames fields in Python only. Their columns keep their names, so that the previous release can run beside it."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("jobs", "0019_notified_at")]

    operations = [
        TextChanges(
            [
                migrations.RenameModel("Tally", "DeadLetterCount"),
                migrations.RemoveConstraint("notice", "jobs_notice_once"),
                migrations.RenameField("notice", "turn", "change"),
                migrations.AlterField(
                    "notice",
                    "change",
                    models.CharField(
                        choices=[
                            ("opened", "opened"),
                            ("acknowledged", "acknowledged"),
                            ("reminder", "reminder"),
                            ("closed", "closed"),
                        ],
                        db_column="turn",
                        max_length=12,
                    ),
                ),
                migrations.RenameField("notice", "way", "channel"),
                migrations.AlterField(
                    "notice",
                    "channel",
                    models.CharField(
                        choices=[("mail", "email"), ("webhook", "webhook")], db_column="way", max_length=7
                    ),
                ),
                migrations.RenameField("minute", "buried", "dead_lettered"),
                migrations.AlterField(
                    "minute", "dead_lettered", models.BigIntegerField(db_column="buried", db_default=0)
                ),
                migrations.RenameField("deadlettercount", "letters", "total"),
                migrations.AlterField("deadlettercount", "total", models.IntegerField(db_column="letters")),
                migrations.AddConstraint(
                    "notice", models.UniqueConstraint(name="jobs_notice_once", fields=("incident", "change", "channel"))
                ),
            ]
        )
    ]
