"""Creates the tables of the first release."""

import django.contrib.postgres.fields
import django.db.models.functions.datetime
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# To test a project's migrations, django-test-migrations drops the tables of all managed models and migrates again. This
# drops what that leaves of this migration and of the later ones. It acts only if LOG_AND_QUEUE would otherwise fail.
DROP_LEFTOVERS = """
DO $$
DECLARE
    search_path text := current_setting('search_path');
BEGIN
    -- Other schemas of the path may have a queue of their own.
    PERFORM set_config('search_path', quote_ident(current_schema()), true);
    IF to_regclass('jobs_message_id') IS NOT NULL AND to_regclass('jobs_subscription') IS NULL THEN
        DROP TABLE IF EXISTS
            jobs_audit, jobs_delivery, jobs_message, jobs_pace, jobs_partition, jobs_rate, processed_messages;
        DROP SEQUENCE IF EXISTS jobs_lease_token, jobs_lock_token, jobs_process_number;
        FOR number IN 0..255 LOOP
            EXECUTE format('DROP SEQUENCE IF EXISTS jobs_attempt_%s', number);
        END LOOP;
        DROP FUNCTION IF EXISTS
            jobs_analyze, jobs_audit_is_append_only, jobs_create_month, jobs_drop_months, jobs_make_months,
            jobs_move_month, jobs_tally_deleted, jobs_tally_inserted, jobs_tally_letters, jobs_tally_updated;
    END IF;
    PERFORM set_config('search_path', search_path, true);
END $$;
"""

# What Django's schema editor cannot express: a partitioned log, and a delivery table tuned for churn.
LOG_AND_QUEUE = """
CREATE SEQUENCE jobs_message_id;
-- A plain sequence, not an identity: partitioned tables have identity columns from Postgres 17 on only.
CREATE TABLE jobs_message (
    id            bigint      NOT NULL DEFAULT nextval('jobs_message_id'),
    published_at  timestamptz NOT NULL DEFAULT clock_timestamp(),
    event_id      text        NOT NULL,
    type          text        NOT NULL,
    key           text        NOT NULL,
    body          jsonb       NOT NULL,
    attributes    jsonb       NOT NULL DEFAULT '{}',
    PRIMARY KEY (published_at, id)
) PARTITION BY RANGE (published_at);
ALTER SEQUENCE jobs_message_id OWNED BY jobs_message.id;
CREATE INDEX jobs_message_event ON jobs_message (event_id);
-- Catches what comes when nobody made the next month's partition in time: late is an alarm, lost is not an option.
CREATE TABLE jobs_message_default PARTITION OF jobs_message DEFAULT;

CREATE SEQUENCE jobs_delivery_id;
CREATE TABLE jobs_delivery (
    subscription_id   smallint    NOT NULL,
    part              smallint    NOT NULL,
    id                bigint      NOT NULL DEFAULT nextval('jobs_delivery_id'),
    message_id        bigint      NOT NULL,
    published_at      timestamptz NOT NULL,
    event_id          text        NOT NULL,
    key               text        NOT NULL,
    visible_at        timestamptz NOT NULL DEFAULT clock_timestamp(),
    receive_count     smallint    NOT NULL DEFAULT 0 CHECK (receive_count >= 0),
    lease_token       bigint,
    first_received_at timestamptz,
    failures          jsonb,
    -- The claim's window, and the only index: a claim changes none of its columns, so its updates stay HOT.
    PRIMARY KEY (subscription_id, part, id)
) WITH (
    fillfactor = 70,
    autovacuum_vacuum_scale_factor = 0.01,
    autovacuum_vacuum_threshold = 1000,
    autovacuum_analyze_scale_factor = 0.1
);
ALTER SEQUENCE jobs_delivery_id OWNED BY jobs_delivery.id;
-- A lease token is per claim, never reused, and drawn by the server: no two claims of any worker share one.
CREATE SEQUENCE jobs_lease_token;

-- The ledger.
CREATE TABLE processed_messages (
    consumer_name text        NOT NULL,
    event_id      text        NOT NULL,
    processed_at  timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (consumer_name, event_id)
);
"""
UNDO_LOG_AND_QUEUE = """
DROP TABLE processed_messages;
DROP SEQUENCE jobs_lease_token;
DROP TABLE jobs_delivery;
DROP TABLE jobs_message;
"""

# Both are partial: an event that follows from none, and a message of no trace, have no entry and cost none.
MESSAGE_INDEXES = """
CREATE INDEX jobs_message_caused_by ON jobs_message ((attributes ->> 'caused_by'))
    WHERE (attributes ->> 'caused_by') IS NOT NULL;
CREATE INDEX jobs_message_trace ON jobs_message (substr(attributes ->> 'traceparent', 4, 32))
    WHERE (attributes ->> 'traceparent') IS NOT NULL;
"""
UNDO_MESSAGE_INDEXES = "DROP INDEX jobs_message_caused_by; DROP INDEX jobs_message_trace;"

# What only the tables' owner may do, as functions that the processes' own roles may call (docs/hosting/security.md).
# A month is named after its first day; the bounds are UTC midnights. Rights are held on the log, not on its months:
# what the owner's default privileges give on a new table is taken back, or a month could be rewritten by its own name.
OWNER_FUNCTIONS = """
CREATE FUNCTION jobs_make_months(ahead integer) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    month timestamptz := date_trunc('month', now(), 'UTC');
    upper timestamptz;
    name text;
    role text;
BEGIN
    IF ahead NOT BETWEEN 0 AND 24 THEN
        RAISE EXCEPTION 'jobs_make_months makes 0 to 24 months ahead, not %', ahead;
    END IF;
    FOR i IN 0..ahead LOOP
        upper := date_trunc('month', month + interval '32 days', 'UTC');
        name := 'jobs_message_' || to_char(month AT TIME ZONE 'UTC', 'YYYY_MM');
        IF to_regclass(name) IS NULL THEN
            EXECUTE format('CREATE TABLE IF NOT EXISTS %I PARTITION OF jobs_message FOR VALUES FROM (%L) TO (%L)',
                           name, month, upper);
            FOR role IN SELECT DISTINCT grantee::regrole::text FROM pg_class, aclexplode(relacl)
                        WHERE oid = name::regclass AND grantee NOT IN (0, relowner) LOOP
                EXECUTE format('REVOKE ALL ON %I FROM %s', name, role);
            END LOOP;
        END IF;
        month := upper;
    END LOOP;
END $$;

-- Drops the months that ended before this time; returns their names. A month of which a message still waits in some
-- queue is kept, however old, and so is, whoever calls, every month that ended less than 31 days ago.
CREATE FUNCTION jobs_drop_months(older_than timestamptz) RETURNS SETOF text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    name text;
BEGIN
    FOR name IN
        SELECT relname FROM (
            SELECT c.relname, (replace(right(c.relname, 7), '_', '-') || '-01T00:00Z')::timestamptz AS month
            FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
            WHERE i.inhparent = 'jobs_message'::regclass AND c.relname ~ '^jobs_message_[0-9]{4}_[0-9]{2}$') months
        WHERE month + interval '1 month' <= least(older_than, clock_timestamp() - interval '31 days')
          AND NOT EXISTS (SELECT FROM jobs_delivery d
                          WHERE d.published_at >= month AND d.published_at < month + interval '1 month')
        ORDER BY 1
    LOOP
        EXECUTE format('DROP TABLE %I', name);
        RETURN NEXT name;
    END LOOP;
END $$;

CREATE FUNCTION jobs_analyze(tables regclass[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    one regclass;
BEGIN
    FOREACH one IN ARRAY tables LOOP
        EXECUTE format('ANALYZE %s', one);
    END LOOP;
END $$;

REVOKE EXECUTE ON FUNCTION jobs_make_months(integer), jobs_drop_months(timestamptz), jobs_analyze(regclass[])
    FROM PUBLIC;
"""
UNDO_OWNER_FUNCTIONS = """
DROP FUNCTION jobs_analyze(regclass[]);
DROP FUNCTION jobs_drop_months(timestamptz);
DROP FUNCTION jobs_make_months(integer);
DROP FUNCTION IF EXISTS jobs_create_month(timestamptz);  -- undoing 0021 leaves it for jobs_make_months
"""

# One upsert per kind, hour and origin that a statement touches, in one order for everybody, so that two large
# statements cannot hold each other up for good. Rows that come to nothing go, and so the tally stays small.
TALLY = """
CREATE FUNCTION jobs_tally_letters(fp text, at timestamptz, who text, n bigint, open bigint) RETURNS void
LANGUAGE sql AS $$
    INSERT INTO jobs_deadletter_tally AS t (fingerprint, hour, origin, letters, waiting)
    VALUES (fp, at, who, n, open)
    ON CONFLICT (fingerprint, hour, origin)
    DO UPDATE SET letters = t.letters + excluded.letters, waiting = t.waiting + excluded.waiting
$$;
CREATE FUNCTION jobs_tally_inserted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, c.n, c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, count(*) AS n,
               count(waits_from) AS open
        FROM fresh GROUP BY 1, 2, 3 ORDER BY 1, 2, 3) c;
    RETURN NULL;
END $$;
CREATE FUNCTION jobs_tally_updated() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, c.n, c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, sum(n) AS n, sum(open) AS open
        FROM (SELECT fingerprint, dead_lettered_at, origin, 1 AS n, (waits_from IS NOT NULL)::int AS open FROM fresh
              UNION ALL
              SELECT fingerprint, dead_lettered_at, origin, -1, -(waits_from IS NOT NULL)::int FROM stale) both_ways
        GROUP BY 1, 2, 3 HAVING sum(n) <> 0 OR sum(open) <> 0 ORDER BY 1, 2, 3) c;
    RETURN NULL;
END $$;
CREATE FUNCTION jobs_tally_deleted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM jobs_tally_letters(c.fingerprint, c.hour, c.origin, -c.n, -c.open) FROM (
        SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC') AS hour, origin, count(*) AS n,
               count(waits_from) AS open
        FROM stale GROUP BY 1, 2, 3 ORDER BY 1, 2, 3) c;
    DELETE FROM jobs_deadletter_tally WHERE letters = 0 AND (fingerprint, hour, origin) IN
        (SELECT fingerprint, date_trunc('hour', dead_lettered_at, 'UTC'), origin FROM stale);
    RETURN NULL;
END $$;
CREATE TRIGGER jobs_tally_inserted AFTER INSERT ON jobs_deadletter REFERENCING NEW TABLE AS fresh
    FOR EACH STATEMENT EXECUTE FUNCTION jobs_tally_inserted();
CREATE TRIGGER jobs_tally_updated AFTER UPDATE ON jobs_deadletter REFERENCING OLD TABLE AS stale NEW TABLE AS fresh
    FOR EACH STATEMENT EXECUTE FUNCTION jobs_tally_updated();
CREATE TRIGGER jobs_tally_deleted AFTER DELETE ON jobs_deadletter REFERENCING OLD TABLE AS stale
    FOR EACH STATEMENT EXECUTE FUNCTION jobs_tally_deleted();
"""
UNDO_TALLY = """
DROP TRIGGER jobs_tally_inserted ON jobs_deadletter;
DROP TRIGGER jobs_tally_updated ON jobs_deadletter;
DROP TRIGGER jobs_tally_deleted ON jobs_deadletter;
DROP FUNCTION jobs_tally_inserted();
DROP FUNCTION jobs_tally_updated();
DROP FUNCTION jobs_tally_deleted();
DROP FUNCTION jobs_tally_letters(text, timestamptz, text, bigint, bigint);
"""

# The log of what people did. The triggers fire for everybody, the table's owner and superusers among them, and also
# under session_replication_role = replica. Who owns the table can still drop them, which is a change of the schema, not
# of data: where the role that serves requests is not the one that migrates, it cannot.
AUDIT = """
CREATE TABLE jobs_audit (
    id          bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    at          timestamptz NOT NULL DEFAULT clock_timestamp(),
    by          text        NOT NULL CHECK (by <> ''),
    action      text        NOT NULL,
    selection   text        NOT NULL,
    letter_ids  bigint[]    NOT NULL,
    note        text        NOT NULL CHECK (note <> ''),
    details     jsonb       NOT NULL DEFAULT '{}'
);
CREATE INDEX jobs_audit_letters ON jobs_audit USING gin (letter_ids);
REVOKE UPDATE, DELETE, TRUNCATE ON jobs_audit FROM PUBLIC, CURRENT_USER;
CREATE FUNCTION jobs_audit_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'jobs_audit is append-only: % is refused', TG_OP USING ERRCODE = 'insufficient_privilege';
END $$;
CREATE TRIGGER jobs_audit_row BEFORE UPDATE OR DELETE ON jobs_audit
    FOR EACH STATEMENT EXECUTE FUNCTION jobs_audit_is_append_only();
CREATE TRIGGER jobs_audit_whole BEFORE TRUNCATE ON jobs_audit
    FOR EACH STATEMENT EXECUTE FUNCTION jobs_audit_is_append_only();
ALTER TABLE jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_row;
ALTER TABLE jobs_audit ENABLE ALWAYS TRIGGER jobs_audit_whole;
"""
UNDO_AUDIT = "DROP TABLE jobs_audit; DROP FUNCTION jobs_audit_is_append_only();"

# A few hundred rows a minute are written again and again within that minute: room beside them keeps the updates HOT.
STORAGE = "ALTER TABLE {} SET (fillfactor = 60, autovacuum_vacuum_scale_factor = 0.05)"
OFTEN_UPDATED = ("jobs_minute", "jobs_occurrence", "jobs_census", "jobs_sampler", "jobs_process")


class Migration(SquashedMigration):
    initial = True
    replaces = [
        ("jobs", "0001_initial"),
        ("jobs", "0002_tables"),
        ("jobs", "0003_controls"),
        ("jobs", "0004_rate"),
        ("jobs", "0005_unqueued_dead_letters"),
        ("jobs", "0006_schedule"),
        ("jobs", "0007_breaker"),
        ("jobs", "0008_case_files"),
        ("jobs", "0009_gauges"),
        ("jobs", "0010_journeys"),
        ("jobs", "0011_owner_functions"),
        ("jobs", "0012_holders"),
    ]
    dependencies = []
    operations = [
        migrations.RunSQL(DROP_LEFTOVERS, migrations.RunSQL.noop),
        migrations.CreateModel(
            name="Delivery",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "subscription", "part", "id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("part", models.SmallIntegerField()),
                ("id", models.BigIntegerField()),
                ("message_id", models.BigIntegerField()),
                ("published_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("key", models.TextField()),
                ("visible_at", models.DateTimeField()),
                ("receive_count", models.SmallIntegerField()),
                ("lease_token", models.BigIntegerField(null=True)),
                ("first_received_at", models.DateTimeField(null=True)),
                ("failures", models.JSONField(null=True)),
            ],
            options={
                "db_table": "jobs_delivery",
                "managed": False,
            },
        ),
        migrations.CreateModel(
            name="LoggedMessage",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "published_at", "id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("id", models.BigIntegerField()),
                ("published_at", models.DateTimeField()),
                ("event_id", models.TextField()),
                ("type", models.TextField()),
                ("key", models.TextField()),
                ("body", models.JSONField()),
                ("attributes", models.JSONField()),
            ],
            options={
                "db_table": "jobs_message",
                "managed": False,
            },
        ),
        migrations.CreateModel(
            name="ProcessedMessage",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "consumer_name", "event_id", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("consumer_name", models.TextField()),
                ("event_id", models.TextField()),
                ("processed_at", models.DateTimeField()),
            ],
            options={
                "db_table": "processed_messages",
                "managed": False,
            },
        ),
        migrations.CreateModel(
            name="Subscription",
            fields=[
                ("id", models.SmallAutoField(primary_key=True, serialize=False)),
                ("name", models.CharField(max_length=80, unique=True)),
                ("message_types", models.JSONField()),
                ("ordered", models.BooleanField()),
                ("partitions", models.PositiveSmallIntegerField()),
                ("paused_at", models.DateTimeField(blank=True, null=True)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("batch", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("concurrency", models.PositiveSmallIntegerField(blank=True, null=True)),
                ("rate_per_second", models.FloatField(blank=True, null=True)),
                ("salt", models.PositiveSmallIntegerField(default=1)),
            ],
            options={
                "db_table": "jobs_subscription",
                "ordering": ("name",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("partitions__gte", 1)), name="jobs_subscription_partitions"
                    ),
                    models.CheckConstraint(condition=models.Q(("salt__gte", 1)), name="jobs_subscription_salt"),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("batch__isnull", True), ("batch__gte", 1), _connector="OR"),
                            models.Q(("concurrency__isnull", True), ("concurrency__gte", 1), _connector="OR"),
                            models.Q(("rate_per_second__isnull", True), ("rate_per_second__gt", 0), _connector="OR"),
                        ),
                        name="jobs_subscription_limits",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="ScheduledJob",
            fields=[
                ("name", models.SlugField(max_length=60, primary_key=True, serialize=False)),
                ("cron", models.CharField(max_length=100)),
                ("first_seen_at", models.DateTimeField()),
                ("noted_until", models.DateTimeField()),
                ("paused_at", models.DateTimeField(null=True)),
                ("retired_at", models.DateTimeField(null=True)),
            ],
            options={
                "db_table": "jobs_job",
                "ordering": ("name",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("noted_until__gte", models.F("first_seen_at"))), name="jobs_job_noted"
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="JobRun",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("scheduled_for", models.DateTimeField()),
                ("outcome", models.CharField(max_length=10)),
                ("origin", models.CharField(max_length=10)),
                ("reason", models.TextField(blank=True)),
                ("error_class", models.TextField(blank=True)),
                ("asked_by", models.TextField(blank=True)),
                ("attempt", models.SmallIntegerField(default=0)),
                ("due_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("noted_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("started_at", models.DateTimeField(null=True)),
                ("ended_at", models.DateTimeField(null=True)),
                ("token", models.BigIntegerField(null=True)),
                ("owner", models.TextField(blank=True)),
                ("done", models.BigIntegerField(null=True)),
                ("total", models.BigIntegerField(null=True)),
                ("counts", models.JSONField(default=dict)),
                ("earlier", models.JSONField(default=list)),
                (
                    "job",
                    models.ForeignKey(
                        db_column="job",
                        db_index=False,
                        on_delete=models.PROTECT,
                        related_name="runs",
                        to="jobs.scheduledjob",
                    ),
                ),
            ],
            options={
                "db_table": "jobs_run",
                "ordering": ("-scheduled_for", "job"),
                "indexes": [
                    models.Index(
                        condition=models.Q(("outcome", "waiting")), fields=["job", "due_at"], name="jobs_run_waiting"
                    ),
                    models.Index(
                        condition=models.Q(("outcome", "ran")), fields=["job", "-ended_at"], name="jobs_run_ran"
                    ),
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("job", "scheduled_for"), name="jobs_run_one_per_slot"),
                    models.UniqueConstraint(
                        condition=models.Q(("outcome", "running")), fields=("job",), name="jobs_run_one_running"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("ended_at", None), ("outcome__in", ("waiting", "running"))),
                            models.Q(
                                models.Q(("outcome__in", ("waiting", "running")), _negated=True),
                                ("ended_at__isnull", False),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_run_under_way_or_ended",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(
                                ("attempt__gte", 1),
                                ("outcome__in", ("running", "ran", "failed", "crashed")),
                                ("started_at__isnull", False),
                            ),
                            models.Q(
                                models.Q(("outcome__in", ("running", "ran", "failed", "crashed")), _negated=True),
                                ("started_at", None),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_run_begun",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("outcome", "running"), ("token__isnull", False)),
                            models.Q(models.Q(("outcome", "running"), _negated=True), ("token", None)),
                            _connector="OR",
                        ),
                        name="jobs_run_token_while_running",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("origin__in", ("slot", "caught_up", "by_hand")),
                            (
                                "outcome__in",
                                ("waiting", "running", "ran", "failed", "crashed", "skipped", "missed", "paused"),
                            ),
                        ),
                        name="jobs_run_known_words",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="Process",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "kind", "owner", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("kind", models.CharField(max_length=10)),
                ("owner", models.TextField()),
                ("started_at", models.DateTimeField()),
                ("beat_at", models.DateTimeField()),
                ("facts", models.JSONField(db_default={}, default=dict)),
                ("number", models.IntegerField(null=True)),
            ],
            options={
                "db_table": "jobs_process",
            },
        ),
        migrations.CreateModel(
            name="Incident",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("alarm", models.CharField(max_length=60)),
                ("subject", models.TextField()),
                ("severity", models.CharField(max_length=4)),
                ("summary", models.TextField()),
                ("since", models.DateTimeField()),
                ("last_true_at", models.DateTimeField()),
                ("opened_at", models.DateTimeField(null=True)),
                ("acknowledged_at", models.DateTimeField(null=True)),
                ("acknowledged_by", models.TextField(blank=True)),
                ("closed_at", models.DateTimeField(null=True)),
                ("notified_at", models.DateTimeField(db_column="told_at", null=True)),
                ("sending_until", models.DateTimeField(db_column="telling_until", null=True)),
            ],
            options={
                "db_table": "jobs_incident",
                "ordering": ("-id",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("closed_at", None), ("notified_at", None)),
                        fields=["opened_at"],
                        name="jobs_incident_untold",
                    )
                ],
                "constraints": [
                    models.UniqueConstraint(
                        condition=models.Q(("closed_at", None)),
                        fields=("alarm", "subject"),
                        name="jobs_incident_one_open",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("opened_at", None), ("opened_at__gte", models.F("since")), _connector="OR"),
                            models.Q(("closed_at", None), ("opened_at__isnull", False), _connector="OR"),
                        ),
                        name="jobs_incident_in_order",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("acknowledged_at", None), ("acknowledged_by", "")),
                            models.Q(
                                ("acknowledged_at__isnull", False),
                                ("opened_at__isnull", False),
                                models.Q(("acknowledged_by", ""), _negated=True),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_incident_acknowledged",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("notified_at", None), ("opened_at__isnull", False), _connector="OR"),
                        name="jobs_incident_told",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="JobLock",
            fields=[
                (
                    "job",
                    models.OneToOneField(
                        db_column="job",
                        on_delete=models.PROTECT,
                        primary_key=True,
                        related_name="lock",
                        serialize=False,
                        to="jobs.scheduledjob",
                    ),
                ),
                ("token", models.BigIntegerField(null=True)),
                ("owner", models.TextField(blank=True)),
                ("taken_at", models.DateTimeField(null=True)),
                ("expires_at", models.DateTimeField(null=True)),
                (
                    "run",
                    models.ForeignKey(
                        db_index=False, null=True, on_delete=models.PROTECT, related_name="+", to="jobs.jobrun"
                    ),
                ),
            ],
            options={
                "db_table": "jobs_lock",
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(
                                ("expires_at", None), ("owner", ""), ("run", None), ("taken_at", None), ("token", None)
                            ),
                            models.Q(
                                ("run__isnull", False),
                                ("taken_at__isnull", False),
                                ("token__isnull", False),
                                ("expires_at__isnull", False),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_lock_held_or_free",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Breaker",
            fields=[
                ("name", models.CharField(max_length=80, primary_key=True, serialize=False)),
                ("failed", models.PositiveIntegerField(db_default=0, default=0)),
                ("succeeded", models.PositiveIntegerField(db_default=0, default=0)),
                ("last_failed_at", models.DateTimeField(null=True)),
                ("opened_at", models.DateTimeField(null=True)),
                ("probe_at", models.DateTimeField(null=True)),
                ("probe_token", models.BigIntegerField(null=True)),
                ("probe_until", models.DateTimeField(null=True)),
                ("level", models.PositiveSmallIntegerField(db_default=0, default=0)),
                ("reason", models.TextField(blank=True, db_default="", default="")),
            ],
            options={
                "db_table": "jobs_breaker",
                "ordering": ("name",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("opened_at__isnull", True), ("probe_at__isnull", False), _connector="XOR"),
                        name="jobs_breaker_open_is_tried",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("probe_token__isnull", True), ("probe_until__isnull", True)),
                            models.Q(
                                ("opened_at__isnull", False),
                                ("probe_token__isnull", False),
                                ("probe_until__isnull", False),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_breaker_probe_ends",
                    ),
                ],
                "verbose_name": "circuit breaker",
            },
        ),
        migrations.CreateModel(
            name="AuditEntry",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("at", models.DateTimeField()),
                ("by", models.TextField()),
                ("action", models.CharField(max_length=20)),
                ("selection", models.TextField()),
                (
                    "letter_ids",
                    django.contrib.postgres.fields.ArrayField(base_field=models.BigIntegerField(), size=None),
                ),
                ("note", models.TextField()),
                ("details", models.JSONField()),
            ],
            options={
                "verbose_name_plural": "audit entries",
                "db_table": "jobs_audit",
                "ordering": ("-id",),
                "managed": False,
            },
        ),
        migrations.CreateModel(
            name="Redrive",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("kind", models.CharField(max_length=10)),
                ("selection", models.TextField()),
                ("total", models.PositiveIntegerField()),
                ("rate_per_second", models.PositiveSmallIntegerField()),
                ("stop_share", models.FloatField()),
                ("by", models.TextField()),
                ("note", models.TextField()),
                ("told", models.TextField(db_default="")),
                ("state", models.CharField(db_default="running", max_length=10)),
                ("counts", models.JSONField(default=dict)),
                ("created_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("next_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("stop_asked_by", models.TextField(db_default="")),
                ("stopped_because", models.TextField(db_default="")),
                ("ended_at", models.DateTimeField(null=True)),
            ],
            options={
                "db_table": "jobs_redrive",
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="DeadLetter",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("subscription_name", models.CharField(max_length=80)),
                ("message_id", models.BigIntegerField(blank=True, null=True)),
                ("event_id", models.TextField()),
                ("message_type", models.TextField()),
                ("key", models.TextField()),
                ("body", models.JSONField()),
                ("attributes", models.JSONField()),
                ("cause", models.CharField(max_length=20)),
                ("error_class", models.TextField()),
                ("reason", models.TextField()),
                ("traceback", models.TextField(blank=True)),
                ("failures", models.JSONField(default=list)),
                ("receive_count", models.SmallIntegerField()),
                ("published_at", models.DateTimeField()),
                ("first_received_at", models.DateTimeField(null=True)),
                ("dead_lettered_at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("assigned_to", models.TextField(db_default="")),
                ("decided_at", models.DateTimeField(null=True)),
                ("decided_by", models.TextField(db_default="")),
                ("decision", models.CharField(blank=True, db_default="", max_length=10)),
                ("fingerprint", models.CharField(db_default="", max_length=16)),
                ("generation", models.PositiveSmallIntegerField(db_default=0)),
                ("note", models.TextField(db_default="")),
                ("older", models.BooleanField(db_default=False)),
                ("origin", models.TextField(db_default="")),
                ("outcome", models.CharField(blank=True, db_default="", max_length=12)),
                ("sent_at", models.DateTimeField(null=True)),
                ("settled_at", models.DateTimeField(null=True)),
                ("waits_from", models.DateTimeField(db_default=django.db.models.functions.datetime.Now(), null=True)),
                (
                    "redrive",
                    models.ForeignKey(
                        db_index=False,
                        null=True,
                        on_delete=models.PROTECT,
                        related_name="dead_letters",
                        to="jobs.redrive",
                    ),
                ),
            ],
            options={
                "db_table": "jobs_deadletter",
                "ordering": ("-id",),
                "indexes": [
                    models.Index(fields=["dead_lettered_at", "id"], name="jobs_deadletter_age"),
                    models.Index(fields=["fingerprint", "dead_lettered_at", "id"], name="jobs_deadletter_kind"),
                    models.Index(fields=["origin", "dead_lettered_at", "id"], name="jobs_deadletter_origin"),
                    models.Index(fields=["subscription_name", "dead_lettered_at", "id"], name="jobs_deadletter_sub"),
                    models.Index(fields=["event_id"], name="jobs_deadletter_event"),
                    models.Index(
                        condition=models.Q(("waits_from__isnull", False)),
                        fields=["subscription_name", "waits_from"],
                        name="jobs_deadletter_waits",
                    ),
                    models.Index(
                        condition=models.Q(("waits_from__isnull", False)),
                        fields=["subscription_name", "dead_lettered_at"],
                        name="jobs_deadletter_goes",
                    ),
                    models.Index(
                        condition=models.Q(("redrive__isnull", False)),
                        fields=["redrive", "outcome", "id"],
                        name="jobs_deadletter_redrive",
                    ),
                ],
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("receive_count__gte", 1)), name="jobs_deadletter_received"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("decision__in", ["", "quarantine"]), ("waits_from__isnull", False)),
                            models.Q(
                                ("waits_from", None), models.Q(("decision__in", ["", "quarantine"]), _negated=True)
                            ),
                            _connector="OR",
                        ),
                        name="jobs_deadletter_decided",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("decision", ""),
                            models.Q(
                                ("decided_at__isnull", False),
                                models.Q(("decided_by", ""), _negated=True),
                                models.Q(("note", ""), _negated=True),
                            ),
                            _connector="OR",
                        ),
                        name="jobs_deadletter_by_somebody",
                    ),
                    models.CheckConstraint(
                        condition=models.Q(("outcome", ""), ("redrive__isnull", False), _connector="OR"),
                        name="jobs_deadletter_outcome",
                    ),
                ],
                "permissions": (
                    ("redrive_deadletter", "Can redrive dead letters as they are"),
                    ("readapt_deadletter", "Can re-adapt and redrive dead letters"),
                    ("discard_deadletter", "Can discard dead letters"),
                    ("quarantine_deadletter", "Can quarantine dead letters"),
                    ("assign_deadletter", "Can assign dead letters"),
                    ("comment_deadletter", "Can comment on dead letters"),
                ),
            },
        ),
        migrations.CreateModel(
            name="Minute",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "minute",
                        "subscription_id",
                        "part",
                        blank=True,
                        editable=False,
                        primary_key=True,
                        serialize=False,
                    ),
                ),
                ("minute", models.DateTimeField()),
                ("subscription_id", models.SmallIntegerField()),
                ("part", models.SmallIntegerField()),
                ("arrived", models.BigIntegerField(db_default=0)),
                ("received", models.BigIntegerField(db_default=0)),
                ("acked", models.BigIntegerField(db_default=0)),
                ("retried", models.BigIntegerField(db_default=0)),
                ("dead_lettered", models.BigIntegerField(db_column="buried", db_default=0)),
                ("depth", models.BigIntegerField(null=True)),
                ("due_seconds", models.FloatField(null=True)),
            ],
            options={
                "db_table": "jobs_minute",
            },
        ),
        migrations.CreateModel(
            name="Occurrence",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "kind",
                        "minute",
                        "subscription_id",
                        "name",
                        blank=True,
                        editable=False,
                        primary_key=True,
                        serialize=False,
                    ),
                ),
                ("kind", models.CharField(max_length=20)),
                ("minute", models.DateTimeField()),
                ("subscription_id", models.SmallIntegerField()),
                ("name", models.TextField()),
                ("count", models.BigIntegerField()),
            ],
            options={
                "db_table": "jobs_occurrence",
            },
        ),
        migrations.CreateModel(
            name="PartitionCount",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "subscription_id", "part", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("subscription_id", models.SmallIntegerField()),
                ("part", models.SmallIntegerField()),
                ("depth", models.BigIntegerField()),
                ("in_flight", models.BigIntegerField()),
                ("suspect", models.BigIntegerField()),
                ("retrying", models.BigIntegerField()),
                ("delayed", models.BigIntegerField()),
                ("unreceived", models.BigIntegerField()),
                ("most_receives", models.SmallIntegerField()),
                ("oldest", models.DateTimeField(null=True)),
                ("oldest_unreceived", models.DateTimeField(null=True)),
                ("due", models.DateTimeField(null=True)),
            ],
            options={
                "db_table": "jobs_census",
            },
        ),
        migrations.CreateModel(
            name="Sampler",
            fields=[
                ("id", models.SmallIntegerField(primary_key=True, serialize=False)),
                ("counted_at", models.DateTimeField()),
                ("took", models.DurationField()),
                ("arrivals_until", models.DateTimeField()),
            ],
            options={
                "db_table": "jobs_sampler",
                "constraints": [models.CheckConstraint(condition=models.Q(("id", 1)), name="jobs_sampler_one")],
            },
        ),
        migrations.CreateModel(
            name="PastDelivery",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("subscription_name", models.CharField(max_length=80)),
                ("event_id", models.TextField()),
                ("settled_at", models.DateTimeField()),
                ("suppressed", models.BooleanField()),
                ("receive_count", models.SmallIntegerField()),
                ("first_received_at", models.DateTimeField(null=True)),
                ("failures", models.JSONField()),
            ],
            options={
                "db_table": "jobs_past_delivery",
                "indexes": [
                    models.Index(fields=["event_id"], name="jobs_past_delivery_event"),
                    models.Index(fields=["settled_at"], name="jobs_past_delivery_age"),
                ],
            },
        ),
        migrations.CreateModel(
            name="Journey",
            fields=[
                ("event_id", models.TextField(primary_key=True, serialize=False)),
            ],
            options={
                "managed": False,
                "default_permissions": ("view",),
                "verbose_name": "event history",
                "verbose_name_plural": "event history",
            },
        ),
        migrations.CreateModel(
            name="DeadLetterCount",
            fields=[
                (
                    "pk",
                    models.CompositePrimaryKey(
                        "fingerprint", "hour", "origin", blank=True, editable=False, primary_key=True, serialize=False
                    ),
                ),
                ("fingerprint", models.CharField(max_length=16)),
                ("hour", models.DateTimeField()),
                ("origin", models.TextField()),
                ("total", models.IntegerField(db_column="letters")),
                ("waiting", models.IntegerField()),
            ],
            options={
                "db_table": "jobs_deadletter_tally",
            },
        ),
        migrations.CreateModel(
            name="IncidentNotification",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("change", models.CharField(db_column="turn", max_length=12)),
                ("channel", models.CharField(db_column="way", max_length=7)),
                ("at", models.DateTimeField()),
                ("notified_at", models.DateTimeField(db_column="told_at", null=True)),
                ("sending_until", models.DateTimeField(db_column="telling_until", null=True)),
                (
                    "incident",
                    models.ForeignKey(
                        db_index=False, on_delete=models.CASCADE, related_name="notifications", to="jobs.incident"
                    ),
                ),
            ],
            options={
                "db_table": "jobs_notice",
                "ordering": ("id",),
                "indexes": [
                    models.Index(condition=models.Q(("notified_at", None)), fields=["id"], name="jobs_notice_untold")
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("incident", "change", "channel"), name="jobs_notice_once")
                ],
            },
        ),
        migrations.RunSQL(LOG_AND_QUEUE, UNDO_LOG_AND_QUEUE),
        migrations.RunSQL(MESSAGE_INDEXES, UNDO_MESSAGE_INDEXES),
        migrations.RunSQL(OWNER_FUNCTIONS, UNDO_OWNER_FUNCTIONS),
        migrations.RunSQL(TALLY, UNDO_TALLY),
        migrations.RunSQL(AUDIT, UNDO_AUDIT),
        # The buckets of rate-limited subscriptions. UNLOGGED: a crash refills them, which is one second's worth.
        migrations.RunSQL(
            "CREATE UNLOGGED TABLE jobs_rate (subscription_id smallint PRIMARY KEY, tokens float8 NOT NULL,"
            " filled_at timestamptz NOT NULL) WITH (fillfactor = 50)",
            "DROP TABLE jobs_rate",
        ),
        # A fencing token is per attempt, never reused, and drawn by the server.
        migrations.RunSQL("CREATE SEQUENCE jobs_lock_token", "DROP SEQUENCE jobs_lock_token"),
        # Each worker draws a number, which its lease tokens carry in their upper bits.
        migrations.RunSQL(
            "CREATE SEQUENCE jobs_process_number MAXVALUE 8388607 CYCLE", "DROP SEQUENCE jobs_process_number"
        ),
        *(migrations.RunSQL(STORAGE.format(table), migrations.RunSQL.noop) for table in OFTEN_UPDATED),
    ]
