"""Adds what the second release needs. The first one can still run on the result."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Makes and drops months of the message log without blocking publishers. A lock that is not free within half a second
# is given up, since everyone who comes later would wait behind it. So a `pg_dump` delays a month, but no publisher.
MONTHS = """
-- The table of a month, not yet part of the log. Rights are held on the log, not on its months.
CREATE OR REPLACE FUNCTION jobs_create_month(month timestamptz) RETURNS text
LANGUAGE plpgsql SET search_path = public, pg_temp AS $$
DECLARE
    name text := 'jobs_message_' || to_char(month AT TIME ZONE 'UTC', 'YYYY_MM');
    role text;
BEGIN
    EXECUTE format('CREATE TABLE %I (LIKE jobs_message INCLUDING DEFAULTS INCLUDING CONSTRAINTS INCLUDING INDEXES)',
                   name);
    FOR role IN SELECT DISTINCT grantee::regrole::text FROM pg_class, aclexplode(relacl)
                WHERE oid = name::regclass AND grantee NOT IN (0, relowner) LOOP
        EXECUTE format('REVOKE ALL ON %I FROM %s', name, role);
    END LOOP;
    RETURN name;
END $$;

-- Leaves out a month whose messages are in the default partition: jobs_move_month moves them.
CREATE OR REPLACE FUNCTION jobs_make_months(ahead integer) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp SET lock_timeout = '500ms' AS $$
DECLARE
    month timestamptz := date_trunc('month', now(), 'UTC');
    upper timestamptz;
BEGIN
    IF ahead NOT BETWEEN 0 AND 24 THEN
        RAISE EXCEPTION 'jobs_make_months makes 0 to 24 months ahead, not %', ahead;
    END IF;
    FOR i IN 0..ahead LOOP
        upper := date_trunc('month', month + interval '32 days', 'UTC');
        IF to_regclass('jobs_message_' || to_char(month AT TIME ZONE 'UTC', 'YYYY_MM')) IS NULL
           AND NOT EXISTS (SELECT FROM jobs_message_default WHERE published_at >= month AND published_at < upper) THEN
            BEGIN
                EXECUTE format('ALTER TABLE jobs_message ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)',
                               jobs_create_month(month), month, upper);
            EXCEPTION
                WHEN check_violation THEN NULL;  -- a message came meanwhile
                WHEN duplicate_table OR unique_violation THEN NULL;  -- another process was faster
            END;
        END IF;
        month := upper;
    END LOOP;
END $$;

-- Moves the oldest month of messages out of the default partition; returns their number, or NULL if there are none.
-- Publishers wait only while the last few are moved.
CREATE FUNCTION jobs_move_month() RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp SET lock_timeout = '500ms' AS $$
DECLARE
    month timestamptz := date_trunc('month', (SELECT min(published_at) FROM jobs_message_default), 'UTC');
    upper timestamptz := date_trunc('month', month + interval '32 days', 'UTC');
    name text;
    moved bigint := 0;
    more bigint;
BEGIN
    IF month IS NULL THEN
        RETURN NULL;
    END IF;
    name := jobs_create_month(month);
    FOR pass IN 1..2 LOOP
        EXECUTE format('WITH moved AS (DELETE FROM jobs_message_default WHERE published_at >= $1 AND published_at < $2'
                       ' RETURNING *) INSERT INTO %I SELECT * FROM moved', name) USING month, upper;
        GET DIAGNOSTICS more = ROW_COUNT;
        moved := moved + more;
        IF pass = 1 THEN
            LOCK TABLE jobs_message_default IN ACCESS EXCLUSIVE MODE;
        END IF;
    END LOOP;
    EXECUTE format('ALTER TABLE jobs_message ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)', name, month, upper);
    RETURN moved;
END $$;

ALTER FUNCTION jobs_drop_months(timestamptz) SET lock_timeout = '500ms';
REVOKE EXECUTE ON FUNCTION jobs_create_month(timestamptz), jobs_move_month() FROM PUBLIC;
"""
UNDO_MONTHS = """
DROP FUNCTION jobs_move_month();
ALTER FUNCTION jobs_drop_months(timestamptz) RESET lock_timeout;
"""  # jobs_make_months stays: it does what it did before

# One sequence per partition remembers what a worker had in hand: it keeps its value when a transaction is undone.
ATTEMPTS = """
DO $$ BEGIN
    FOR number IN 0..255 LOOP
        EXECUTE format('CREATE SEQUENCE jobs_attempt_%s MINVALUE 0 START 0', number);
    END LOOP;
END $$;
"""
UNDO_ATTEMPTS = """
DO $$ BEGIN
    FOR number IN 0..255 LOOP
        EXECUTE format('DROP SEQUENCE jobs_attempt_%s', number);
    END LOOP;
END $$;
"""


class Migration(SquashedMigration):
    replaces = [
        ("jobs", "0013_pace"),
        ("jobs", "0014_months_without_waiting"),
        ("jobs", "0015_attempts"),
        ("jobs", "0016_texts"),
        ("jobs", "0017_causes"),
        ("jobs", "0018_more_attempts"),
        ("jobs", "0019_notified_at"),
        ("jobs", "0020_field_names"),
        ("jobs", "0021_incident_notification"),
    ]
    dependencies = [("jobs", "0001_first_release")]
    operations = [
        migrations.AddField(
            model_name="incident",
            name="title",
            field=models.TextField(db_default="", default=""),
        ),
        migrations.AddField(
            model_name="incident",
            name="details",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="incident",
            name="cause",
            field=models.ForeignKey(
                db_constraint=False,
                db_index=False,
                null=True,
                on_delete=models.SET_NULL,
                related_name="symptoms",
                to="jobs.incident",
            ),
        ),
        migrations.AddField(
            model_name="incident",
            name="resolved_by",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        # When the next effect for a rate-limited provider may begin. UNLOGGED: after a crash it may begin at once.
        migrations.RunSQL(
            "CREATE UNLOGGED TABLE jobs_pace (name text PRIMARY KEY, next_start_at timestamptz NOT NULL)"
            " WITH (fillfactor = 50)",
            "DROP TABLE jobs_pace",
        ),
        migrations.RunSQL(MONTHS, UNDO_MONTHS),
        migrations.RunSQL(ATTEMPTS, UNDO_ATTEMPTS),
    ]
