"""Indexes waiting notifications by their merchant. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


def add_index(name: str, *fields: str) -> AddIndexConcurrently:
    index = models.Index(name=name, fields=list(fields), condition=models.Q(report_after__isnull=False))
    return AddIndexConcurrently("notification", index)


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("alerts", "0036_report_drafts")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_notification_due", migrations.RunSQL.noop),
        add_index("alerts_notification_due", "awaited_merchant_id", "alert", "report_after"),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_notification_sorted", migrations.RunSQL.noop),
        add_index("alerts_notification_sorted", "awaited_merchant_id", "sort_owner_id", "sort_wine_id"),
    ]
