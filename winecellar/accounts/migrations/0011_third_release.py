"""Makes the changes of 0.2.0."""

import uuid

import django.db.models.functions.datetime
from django.conf import settings
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Unsubscribe links of earlier releases name an account by its number alone, and never expire. If this database is an
# old backup, accounts that were created after it had the next numbers. So no new account gets one of those.
SKIP_NUMBERS = """
SELECT setval(name, pg_sequence_last_value(name) + 1000000)
FROM (SELECT pg_get_serial_sequence('accounts_user', 'id')::regclass AS name) sequence
"""
ERASE_WITH_USER = """
ALTER TABLE accounts_unsentemail ADD CONSTRAINT accounts_unsentemail_user
    FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE
"""


class Migration(SquashedMigration):
    replaces = [
        ("accounts", "0008_random_ids_and_blocked_mailboxes"),
        ("accounts", "0009_country"),
        ("accounts", "0010_unsent_emails"),
        ("accounts", "0011_region"),
    ]
    dependencies = [("accounts", "0007_second_release")]

    operations = [
        migrations.CreateModel(
            name="BlockedMailbox",
            fields=[
                ("sha256", models.CharField(max_length=64, primary_key=True, serialize=False)),
                ("since", models.DateTimeField()),
            ],
            options={"verbose_name_plural": "blocked mailboxes"},
        ),
        # Existing accounts get no ID, so that their cookies stay valid. Django would fill them with one value.
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.AddField("user", "random_id", models.UUIDField(editable=False, null=True))],
            state_operations=[
                migrations.AddField(
                    "user", "random_id", models.UUIDField(default=uuid.uuid4, editable=False, null=True)
                )
            ],
        ),
        migrations.RunSQL(SKIP_NUMBERS, migrations.RunSQL.noop),
        migrations.AddField("user", "country", models.CharField(blank=True, db_default="", default="", max_length=2)),
        migrations.AddField("user", "includes_untaxed", models.BooleanField(db_default=False, default=False)),
        migrations.CreateModel(
            name="UnsentEmail",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("to", models.TextField()),
                ("message_id", models.TextField()),
                ("subject", models.TextField()),
                ("sealed_text", models.TextField()),
                ("sealed_html", models.TextField(blank=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                (
                    "user",
                    models.ForeignKey(
                        db_constraint=False,
                        null=True,
                        on_delete=models.CASCADE,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("message_id", "to"), name="accounts_unsentemail_identity")
                ]
            },
        ),
        migrations.RunSQL(ERASE_WITH_USER, migrations.RunSQL.noop),
        migrations.AddField("user", "region", models.CharField(blank=True, db_default="", default="", max_length=2)),
    ]
