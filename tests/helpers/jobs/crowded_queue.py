"""Fills the queue's tables with equally many messages in each state. The event id of each is its state and a number."""

from django.db import connection

from tests.helpers.jobs.tasks import examples

TABLES = (
    "jobs_message",
    "jobs_delivery",
    "processed_messages",
    "jobs_past_delivery",
    "jobs_deadletter",
    "jobs_task_result",
    "jobs_task_unique_key",
)
LINE = "one-at-a-time:line"  # the key of the parked tasks
# `redriven` was sent again and applied; `again` has failed again. Nothing has received `missed`.
EVENT_STATES = ["applied", "queued", "retried", "dead", "redriven", "again", "missed"]
TASK_STATES = ["due", "scheduled", "parked", "succeeded", "failed"]

LOG = """
INSERT INTO jobs_message (event_id, type, key, body, attributes, published_at)
SELECT %(prefix)s || state || '-' || n, CASE WHEN is_task THEN 'run-tasks-default' ELSE 'thing.happened' END,
       CASE WHEN state = 'parked' THEN %(line)s WHEN is_task THEN %(prefix)s || state || '-' || n ELSE state || n END,
       jsonb_build_object('seq', n, 'task', %(task)s::text, 'args', jsonb_build_array(n), 'kwargs', '{}'::jsonb,
                          'backend', 'default', 'queue', 'default'),
       CASE WHEN is_task THEN '{"jobs.priority": "0"}'::jsonb ELSE '{}' END, clock_timestamp() - %(age)s::interval
FROM generate_series(1, %(count)s) AS n, unnest(%(events)s::text[] || %(tasks)s::text[]) AS state,
     LATERAL (SELECT state = ANY (%(tasks)s::text[]) AS is_task) kind
ORDER BY n
"""
NEW = """
CREATE TEMPORARY TABLE new AS
SELECT m.*, split_part(substr(event_id, length(%(prefix)s) + 1), '-', 1) AS state, s.id AS subscription_id, s.name,
       abs(hashtextextended(key, 0) %% s.partitions) AS part
FROM jobs_message m JOIN jobs_subscription s ON s.message_types ? m.type AND s.name <> 'second'
WHERE m.published_at < now() - %(age)s::interval + interval '1 hour' AND m.published_at >= now() - %(age)s::interval
"""
DELIVERIES = """
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, priority, delayed,
                           waits_for_key, visible_at, receive_count, first_received_at)
SELECT subscription_id, part, id, published_at, event_id, key, CASE WHEN name = 'tasks-default' THEN 0 END,
       state IN ('retried', 'scheduled', 'parked'), nullif(state = 'parked', false),
       published_at + CASE WHEN state IN ('retried', 'scheduled') THEN interval '30 days' ELSE '0' END,
       (state = 'retried')::int, CASE state WHEN 'retried' THEN published_at END
FROM new WHERE state IN ('queued', 'retried', 'due', 'scheduled', 'parked') ORDER BY id
"""
LEDGER = """
INSERT INTO processed_messages SELECT name, event_id, published_at FROM new
WHERE state IN ('applied', 'redriven', 'succeeded')
"""
PAST_DELIVERIES = """
INSERT INTO jobs_past_delivery (subscription_name, event_id, settled_at, suppressed, receive_count, failures)
SELECT name, event_id, published_at, false, 2, '[]' FROM new WHERE state = 'applied'
"""
DEAD_LETTERS = """
WITH redrive AS (
    INSERT INTO jobs_redrive (kind, selection, total, rate_per_second, stop_share, by, note, counts)
    VALUES ('redrive', '', 2 * %(count)s, 50, 1, 'alice', 'mended', '{}') RETURNING id
)
INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body, attributes, cause,
                             error_class, reason, traceback, failures, receive_count, published_at, dead_lettered_at,
                             origin, fingerprint, generation, decision, decided_at, decided_by, note, waits_from,
                             redrive_id, outcome)
SELECT name, new.id, event_id, type, key, body, attributes, 'exhausted', 'ValueError', 'broken', '', '[]', 1,
       published_at, published_at, %(prefix)s || 'shop', %(prefix)s || name, generation,
       CASE WHEN is_sent THEN 'redrive' ELSE '' END, published_at, 'alice', 'mended',
       CASE WHEN NOT is_sent THEN published_at END, CASE WHEN is_sent THEN redrive.id END,
       CASE WHEN NOT is_sent THEN '' WHEN state = 'again' THEN 'failed_again' ELSE 'sent' END
FROM new, redrive, generate_series(0, (state = 'again')::int) AS generation,
     LATERAL (SELECT state IN ('redriven', 'again') AND generation = 0 AS is_sent) sent
WHERE state IN ('dead', 'redriven', 'again', 'failed') ORDER BY new.id
"""
RESULTS = """
INSERT INTO jobs_task_result (event_id, name, queue, enqueued_at, status, run_after, finished_at, errors)
SELECT event_id, %(task)s, 'default', published_at,
       CASE state WHEN 'succeeded' THEN 'SUCCESSFUL' WHEN 'failed' THEN 'FAILED' ELSE 'READY' END,
       CASE state WHEN 'scheduled' THEN published_at + interval '30 days' END,
       CASE WHEN state IN ('succeeded', 'failed') THEN published_at END,
       CASE state WHEN 'failed' THEN '[{"exception_class_path": "ValueError", "traceback": ""}]'::jsonb ELSE '[]' END
FROM new WHERE name = 'tasks-default'
"""
UNIQUE_KEYS = "INSERT INTO jobs_task_unique_key SELECT key, event_id FROM new WHERE state IN ('due', 'succeeded')"


def fill(count: int, *, prefix: str = "", age: str = "1 minute") -> None:
    """Adds so many messages in each state, for the subscriptions `strict` and `tasks-default`."""
    parameters = {
        "count": count,
        "prefix": prefix,
        "age": age,
        "line": LINE,
        "task": examples.sync.module_path,
        "events": EVENT_STATES,
        "tasks": TASK_STATES,
    }
    with connection.cursor() as cursor:
        for statement in (LOG, NEW, DELIVERIES, LEDGER, PAST_DELIVERIES, DEAD_LETTERS, RESULTS, UNIQUE_KEYS):
            cursor.execute(statement, parameters)
        cursor.execute("DROP TABLE new")


def empty() -> None:
    """Also takes away the dead rows of earlier tests, which scans would count."""
    with connection.cursor() as cursor:
        cursor.execute("SET CONSTRAINTS ALL IMMEDIATE")
        cursor.execute(f"TRUNCATE {', '.join(TABLES)}")
