"""Renames fields in Python only. Their columns keep their names, so that the previous release can run beside it."""

from django.db import migrations, models

from jobs.lib.migrations import TextChanges


class Migration(migrations.Migration):
    dependencies = [("alerts", "0018_email_preference")]

    operations = [
        TextChanges(
            [
                migrations.RenameField("channel", "told_at", "last_delivery_at"),
                migrations.AlterField(
                    "channel",
                    "last_delivery_at",
                    models.DateTimeField(
                        null=True, db_column="told_at", help_text="When it last accepted a notification."
                    ),
                ),
            ]
        )
    ]
