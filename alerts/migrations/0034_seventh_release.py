"""Makes the changes of 0.6.0."""

from django.db import migrations

from jobs.lib.squashed_migrations import SquashedMigration

RECHECK_FOUND = "UPDATE alerts_alertmatch SET recheck_at = least(recheck_at, found_at) WHERE found_at IS NOT NULL"


class Migration(SquashedMigration):
    replaces = [("alerts", "0032_no_found_wines")]
    dependencies = [("alerts", "0033_sixth_release")]

    operations = [
        migrations.RunSQL("DROP FUNCTION alerts_note_unsearched CASCADE"),
        migrations.RunSQL(RECHECK_FOUND),
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.RemoveIndex("alertmatch", "alerts_alertmatch_found"),
                migrations.RemoveField("alertmatch", "merchant_name"),
                migrations.RemoveField("alertmatch", "found_at"),
                migrations.RemoveField("alertmatch", "merchant_id"),
                migrations.RemoveField("alertmatch", "event_id"),
            ]
        ),
    ]
