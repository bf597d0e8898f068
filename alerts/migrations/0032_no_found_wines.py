"""Turns wines that were found but not yet reported into news to check again, and stops noting unsearched events."""

from django.db import migrations

# squawk: ban-drop-function: only its triggers call it, and they never fire for 0.5.0.

RECHECK_FOUND = "UPDATE alerts_alertmatch SET recheck_at = least(recheck_at, found_at) WHERE found_at IS NOT NULL"


class Migration(migrations.Migration):
    dependencies = [("alerts", "0031_wishes")]

    operations = [
        migrations.RunSQL("DROP FUNCTION alerts_note_unsearched CASCADE"),
        migrations.RunSQL(RECHECK_FOUND),
        # The database keeps these for now: see KEPT_COLUMNS in winecellar/deployment/doctor/schema.py.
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
