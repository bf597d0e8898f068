"""Builds the second release's indexes while the tables are in use. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration


class Migration(SquashedMigration):
    atomic = False
    replaces = [("alerts", "0011_recheck_index"), ("alerts", "0019_last_delivery_at")]
    dependencies = [("alerts", "0018_second_release")]
    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_alert_recheck", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="alert",
            index=models.Index(
                condition=models.Q(("recheck_at__isnull", False)), fields=["recheck_at"], name="alerts_alert_recheck"
            ),
        ),
    ]
