"""Prepares the index that lets a person have a daily and a weekly summary on one day."""

from django.db import migrations


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("alerts", "0041_currency_of_decisions")]

    operations = [
        # What a failed try has left is dropped first.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS alerts_digest_of_day", migrations.RunSQL.noop),
        migrations.RunSQL(
            "CREATE UNIQUE INDEX CONCURRENTLY alerts_digest_of_day ON alerts_digest (user_id, monday, days)",
            "DROP INDEX CONCURRENTLY IF EXISTS alerts_digest_of_day",
        ),
    ]
