"""Builds two indexes while the tables are in use, and passes on what searches had not finished with."""

from django.contrib.postgres.operations import AddIndexConcurrently, ValidateConstraint
from django.db import migrations, models

# The events that alert-matching has handled, and that still wait for search-alerts.
NOTE_QUEUED = """
INSERT INTO alerts_unsearchedevent (event_id)
SELECT event_id FROM jobs_delivery delivery
WHERE subscription_id = (SELECT id FROM jobs_subscription WHERE name = 'search-alerts')
  AND EXISTS (SELECT FROM processed_messages WHERE consumer_name = 'alert-matching' AND event_id = delivery.event_id)
ORDER BY id
"""
# What an alert remembers of a merged wine holds for the wine that has replaced it.
FOLLOW_MERGES = """
INSERT INTO alerts_alertmatch (alert_id, wine_id, state, price, currency, last_notified_at, reported_at)
SELECT alert_id, wine.merged_into_id, state, price, currency, last_notified_at, reported_at
FROM alerts_alertmatch JOIN pricing_wine wine ON wine.id = wine_id WHERE wine.merged_into_id IS NOT NULL
ON CONFLICT (alert_id, wine_id) DO NOTHING
"""


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("alerts", "0028_memories"), ("jobs", "0032_fourth_release"), ("pricing", "0063_fifth_release")]

    operations = [
        ValidateConstraint("alert", "alerts_alert_wine_or_search"),
        migrations.RunSQL(NOTE_QUEUED, migrations.RunSQL.noop),
        migrations.RunSQL(FOLLOW_MERGES, migrations.RunSQL.noop),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_alertmatch_recheck", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "alertmatch",
            models.Index(
                name="alerts_alertmatch_recheck", fields=["recheck_at"], condition=models.Q(recheck_at__isnull=False)
            ),
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_notification_waiting", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "notification",
            models.Index(
                name="alerts_notification_waiting", fields=["alert"], condition=models.Q(report_after__isnull=False)
            ),
        ),
    ]
