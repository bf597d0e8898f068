"""Indexes the notifications that a summary names or counts. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models

IS_COLLECTED = models.Q(state="collected")
IS_ONLY_COUNTED = models.Q(unsent_reason="Your summary has too many wines to name this one.")


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("alerts", "0038_edited_alerts")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_notification_summary", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "notification",
            models.Index(
                name="alerts_notification_summary", fields=["alert"], condition=IS_COLLECTED | IS_ONLY_COUNTED
            ),
        ),
    ]
