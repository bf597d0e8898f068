"""Adds what the second release needs. The first one can still run on the result."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Sessions are stored under a hash of the browser's key. The first release must find those that begin while it still
# runs, so for a day they are written as it writes them. A database without people has no earlier release.
HASHED_SESSIONS = """
INSERT INTO accounts_cacheentry (key, value, expires_at)
SELECT ':1:sessions-readable-by-previous-release', 'true', now() + interval '1 day'
WHERE EXISTS (SELECT FROM accounts_user)
ON CONFLICT (key) DO UPDATE SET value = excluded.value, expires_at = excluded.expires_at;

-- As the owner, so that the worker that calls it need not read sessions.
CREATE FUNCTION accounts_hash_sessions(most integer) RETURNS bigint
LANGUAGE sql SECURITY DEFINER SET search_path = public, pg_temp AS $$
    WITH hashed AS (
        UPDATE accounts_session SET session_key = left(encode(sha256(convert_to(session_key, 'UTF8')), 'hex'), 40)
        WHERE session_key IN (
            SELECT session_key FROM accounts_session WHERE length(session_key) < 40 LIMIT most FOR UPDATE SKIP LOCKED
        )
        RETURNING 1
    )
    SELECT count(*) FROM hashed
$$;
REVOKE EXECUTE ON FUNCTION accounts_hash_sessions(integer) FROM PUBLIC;
"""
UNDO_HASHED_SESSIONS = """
DROP FUNCTION accounts_hash_sessions(integer);
DELETE FROM accounts_cacheentry WHERE key = ':1:sessions-readable-by-previous-release';
"""

# Removes the addresses of people whom the first release erased from the admin's log.
CLEAN_ADMIN_LOG = """
UPDATE django_admin_log entry SET object_repr = 'person ' || entry.object_id
FROM django_content_type kind
WHERE kind.id = entry.content_type_id AND kind.app_label = 'accounts' AND kind.model = 'user'
  AND entry.object_repr LIKE '%@%' AND NOT EXISTS (
    SELECT FROM accounts_user person
    WHERE person.id::text = entry.object_id AND person.email NOT LIKE 'erased-%@invalid')
"""


class Migration(SquashedMigration):
    replaces = [
        ("accounts", "0003_hashed_sessions"),
        ("accounts", "0004_admin_log"),
        ("accounts", "0005_texts"),
        ("accounts", "0006_time_zone_and_currency"),
        ("accounts", "0007_delivery_address"),
    ]
    dependencies = [("accounts", "0001_first_release"), ("admin", "0003_logentry_add_action_flag_choices")]
    operations = [
        migrations.RunSQL(HASHED_SESSIONS, UNDO_HASHED_SESSIONS),
        migrations.RunSQL(CLEAN_ADMIN_LOG, migrations.RunSQL.noop),
        migrations.AddField(
            model_name="user",
            name="currency",
            field=models.CharField(blank=True, db_default="", default="", max_length=3),
        ),
        migrations.AddField(
            model_name="user",
            name="time_zone",
            field=models.CharField(blank=True, db_default="", default="", max_length=60),
        ),
        migrations.AddField(
            model_name="user",
            name="delivery_address",
            field=models.JSONField(blank=True, db_default={}, default=dict),
        ),
    ]
