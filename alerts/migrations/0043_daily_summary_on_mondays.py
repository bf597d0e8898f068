"""Lets a person have a daily and a weekly summary on one day. The constraint keeps its name, which 0.15.0 checks."""

from django.db import migrations, models

# squawk: ban-drop-constraint: a wider one replaces it. 0.15.0 looks for a summary before it adds one.
NAME = "alerts_digest_identity"
REPLACE = f"ALTER TABLE alerts_digest DROP CONSTRAINT {NAME}, ADD CONSTRAINT {NAME} UNIQUE"


class Migration(migrations.Migration):
    dependencies = [("alerts", "0042_daily_summary_index")]

    operations = [
        migrations.RunSQL(
            f"{REPLACE} USING INDEX alerts_digest_of_day",
            f"{REPLACE} (user_id, monday)",
            state_operations=[
                migrations.RemoveConstraint("digest", NAME),
                migrations.AddConstraint(
                    "digest", models.UniqueConstraint(name=NAME, fields=["user", "monday", "days"])
                ),
            ],
        )
    ]
