"""Runs the SQL for dead letters: reading, deciding, redriving, auditing and alarms.

Guarantee: every decision first locks its dead letters in id order and checks that they are still undecided. When two
people decide at once, each dead letter gets one decision. Callers provide the transaction. Moving deliveries into this
table and back into the queue is in jobs/queue/settle.py.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from django.conf import settings
from django.db.models.functions import Now

from jobs.dead_letters.filters import Selection
from jobs.hooks import DeadLetterMessage
from jobs.lib.database import execute, fetch_all, fetch_tuples, fetch_value
from jobs.messages import dumps
from jobs.models.dead_letters import DeadLetter, DeadLetterDecision, RedriveOutcome

UNDECIDED = "waits_from IS NOT NULL"
CONDITIONS = {
    "ids": "id = ANY(%(ids)s)",
    "fingerprint": "fingerprint = %(fingerprint)s",
    "subscription": "subscription_name = %(subscription)s",
    "origin": "origin = %(origin)s",
    "error": "error_class = %(error)s",
    "event_id": "event_id = %(event_id)s",
    "decision": "decision = %(decision)s",
    "redrive": "redrive_id = %(redrive)s",
    "since": "dead_lettered_at >= %(since)s",
    "until": "dead_lettered_at <= %(until)s",
    "up_to": "id <= %(up_to)s",
    "after": "id > %(after)s",
}
# Each of these has an index in the order of the list, the most selective first. Only the first one that is given uses
# its index: combining two indexes would read all of both and sort the result.
INDEXED = ("event_id", "fingerprint", "origin", "subscription")


def _conditions(selection: Selection) -> tuple[str, str, dict[str, Any]]:
    """Returns the conditions that an index serves, the remaining ones, and the parameters of both."""
    parameters = {name: value for name, value in vars(selection).items() if value}
    served_by_index = {"ids", "redrive", "since", "until", next((name for name in INDEXED if name in parameters), "")}
    indexed: list[str] = []
    others: list[str] = []
    for name, value in parameters.items():
        condition = UNDECIDED if name == "decision" and value == "open" else CONDITIONS[name]
        (indexed if name in served_by_index else others).append(condition)
    parameters["ids"] = list(selection.ids)
    return " AND ".join(indexed) or "true", " AND ".join(others) or "true", parameters


def _where(selection: Selection, *, undecided: bool) -> tuple[str, dict[str, Any]]:
    indexed, others, parameters = _conditions(selection)
    return f"{indexed} AND {others}" + (f" AND {UNDECIDED}" if undecided else ""), parameters


# --- Reading ----------------------------------------------------------------------------------------------------

# One page of the list, newest first. An index returns the rows in order and the other conditions filter them, at most
# `scan_limit` rows per page. If the scan ends at that limit, the last row it read comes too, with `matches` false.
PAGE = """
WITH scanned AS MATERIALIZED (
    SELECT id, dead_lettered_at, {others} AS matches FROM jobs_deadletter
    WHERE {indexed} AND (dead_lettered_at, id) < (%(before_time)s, %(before_id)s)
    ORDER BY dead_lettered_at DESC, id DESC LIMIT %(scan_limit)s
)
(SELECT id, dead_lettered_at, true AS matches FROM scanned WHERE matches
 ORDER BY dead_lettered_at DESC, id DESC LIMIT %(page_size)s)
UNION ALL
(SELECT id, dead_lettered_at, false FROM scanned ORDER BY dead_lettered_at DESC, id DESC OFFSET %(scan_limit)s - 1)
"""


@dataclass(frozen=True)
class DeadLetterPage:
    """A page of dead letters. `next_page` is the `before` of the next page, or None on the last one."""

    dead_letters: list[DeadLetter]
    next_page: str | None


def load_page(selection: Selection, *, before: str = "") -> DeadLetterPage:
    """Returns a page of the list, newest first. Raises ValueError if `before` is not the `next_page` of a page."""
    before_time, before_id = _parse_position(before) if before else ("infinity", 0)
    indexed, others, parameters = _conditions(selection)
    parameters |= {
        "before_time": before_time,
        "before_id": before_id,
        "page_size": settings.DEAD_LETTER_PAGE,
        "scan_limit": settings.DEAD_LETTER_SCAN_LIMIT,
    }
    rows = fetch_all(PAGE.format(indexed=indexed, others=others), parameters)
    matches = [row for row in rows if row.matches]
    is_full = len(matches) == settings.DEAD_LETTER_PAGE
    last = matches[-1] if is_full else next((row for row in rows if not row.matches), None)
    dead_letters = DeadLetter.objects.defer("body", "attributes", "traceback", "failures").in_bulk(
        [row.id for row in matches]
    )
    return DeadLetterPage(
        [dead_letters[row.id] for row in matches if row.id in dead_letters],
        f"{last.dead_lettered_at.isoformat()},{last.id}" if last else None,
    )


def latest_reasons(dead_letters: Sequence[DeadLetter]) -> dict[int, str]:
    """Returns why each dead letter is still unprocessed: the result of its last redrive, or else its own error."""
    failed = [
        dead_letter.event_id for dead_letter in dead_letters if dead_letter.outcome == RedriveOutcome.FAILED_AGAIN
    ]
    columns = ("event_id", "subscription_name", "generation", "reason")
    newer = {
        tuple(key): reason for *key, reason in DeadLetter.objects.filter(event_id__in=failed).values_list(*columns)
    }
    reasons = {}
    for dead_letter in dead_letters:
        reason = newer.get(
            (dead_letter.event_id, dead_letter.subscription_name, dead_letter.generation + 1), dead_letter.reason
        )
        if dead_letter.outcome == RedriveOutcome.REFUSED:
            reason = dead_letter.note
        elif dead_letter.redrive_id and not dead_letter.outcome:
            reason = f"not sent before redrive {dead_letter.redrive_id} stopped: {reason}"
        reasons[dead_letter.pk] = reason
    return reasons


def _parse_position(text: str) -> tuple[datetime, int]:
    time, _, id_ = text.partition(",")
    parsed = datetime.fromisoformat(time)
    if parsed.tzinfo is None or not id_.isdigit() or len(id_) > 18:
        raise ValueError("This page does not exist. Start again from the first page.")
    return parsed, int(id_)


# Groups by fingerprint. `spark` counts the dead letters in each of the last 24 hours, oldest first.
# Reads the hourly counts in jobs_deadletter_tally, where a million dead letters are a few thousand rows. From
# jobs_deadletter it reads only the first and the last row of each group.
GROUPS = """
WITH grouped AS MATERIALIZED (
    SELECT fingerprint, sum(letters)::int AS count, sum(waiting)::int AS waiting
    FROM jobs_deadletter_tally GROUP BY fingerprint HAVING NOT %(undecided)s OR sum(waiting) > 0
    ORDER BY max(hour) DESC, fingerprint LIMIT %(limit)s
)
SELECT grouped.fingerprint, grouped.count, grouped.waiting, origin.origins, origin.some_origins, hourly.spark,
       last.subscription_name AS subscription, last.message_type, last.error_class, last.reason,
       last.dead_lettered_at AS last, first.dead_lettered_at AS first
FROM grouped
CROSS JOIN LATERAL (
    SELECT count(*) AS origins, coalesce((array_agg(origin ORDER BY origin))[1:3], '{}') AS some_origins
    FROM (SELECT DISTINCT origin FROM jobs_deadletter_tally t
          WHERE t.fingerprint = grouped.fingerprint AND origin <> '') named
) origin
CROSS JOIN LATERAL (
    SELECT array_agg(coalesce(total, 0) ORDER BY hour) AS spark
    FROM generate_series(date_trunc('hour', %(now)s) - interval '23 hours', %(now)s, interval '1 hour') AS hour
    LEFT JOIN (SELECT hour, sum(letters)::int AS total FROM jobs_deadletter_tally t
               WHERE t.fingerprint = grouped.fingerprint AND hour > %(now)s - interval '1 day' GROUP BY hour) counted
        USING (hour)
) hourly
CROSS JOIN LATERAL (SELECT * FROM jobs_deadletter d WHERE d.fingerprint = grouped.fingerprint
                    ORDER BY dead_lettered_at DESC, id DESC LIMIT 1) last
CROSS JOIN LATERAL (SELECT dead_lettered_at FROM jobs_deadletter d WHERE d.fingerprint = grouped.fingerprint
                    ORDER BY dead_lettered_at, id LIMIT 1) first
ORDER BY last.dead_lettered_at DESC
"""
MAX_GROUPS = 50


def load_groups(*, undecided: bool = True, now: datetime) -> list[Any]:
    """Returns the groups with the most recent dead letters, at most MAX_GROUPS, as rows with the columns of GROUPS."""
    return fetch_all(GROUPS, {"undecided": undecided, "limit": MAX_GROUPS, "now": now})


def count_dead_letters(
    selection: Selection, *, undecided: bool = True, decisions: Sequence[str] | None = None, limit: int | None = None
) -> int:
    """Counts the dead letters of a selection, up to `limit`: undecided ones, or those with one of `decisions`."""
    where, parameters = _where(selection, undecided=undecided and decisions is None)
    if decisions is not None:
        where, parameters["decisions"] = f"{where} AND decision = ANY(%(decisions)s)", list(decisions)
    sql = f"SELECT count(*) FROM (SELECT FROM jobs_deadletter WHERE {where} LIMIT %(limit)s) counted"
    return int(fetch_value(sql, {**parameters, "limit": limit}))


COUNT_SIBLINGS = """
SELECT count(*) AS total, count(waits_from) AS undecided,
       count(waits_from) FILTER (WHERE subscription_name = %(here)s) AS here
FROM (SELECT waits_from, subscription_name FROM jobs_deadletter WHERE {where} LIMIT %(limit)s) sibling
"""


def count_siblings(selection: Selection, subscription: str) -> tuple[int, int, int]:
    """Counts the dead letters of a selection: all, the undecided ones, and those of them in one subscription."""
    where, parameters = _where(selection, undecided=False)
    limits = {"here": subscription, "limit": settings.DEAD_LETTER_BATCH}
    [(all_, undecided, here)] = fetch_all(COUNT_SIBLINGS.format(where=where), {**parameters, **limits})
    return all_, undecided, here


def exclude_newer(selection: Selection) -> Selection:
    """Returns a selection of the same undecided dead letters that will not match those that arrive later.

    It names the redrive if all were left over by one, so that every page and command selects them in the same way.
    """
    where, parameters = _where(selection, undecided=True)
    columns = "count(*) AS count, count(redrive_id) AS redriven, min(redrive_id) AS redrive, max(redrive_id) AS last"
    sql = f"SELECT {columns}, max(dead_lettered_at) AS until FROM jobs_deadletter WHERE {where}"
    [row] = fetch_all(sql, parameters)
    if row.redriven == row.count and row.redrive == row.last:
        left_over = Selection(redrive=row.redrive)
        if count_dead_letters(left_over) == row.count:
            return left_over
    return replace(selection, until=row.until)


def count_due(selection: Selection, *, now: datetime, limit: int) -> int:
    """Counts the selected dead letters that need a decision now, up to `limit`. Quarantined ones need it later."""
    where, parameters = _where(selection, undecided=True)
    due = f"SELECT FROM jobs_deadletter WHERE {where} AND waits_from <= %(now)s LIMIT %(limit)s"
    return int(fetch_value(f"SELECT count(*) FROM ({due}) counted", {**parameters, "now": now, "limit": limit}))


def last_decided_at(selection: Selection) -> datetime | None:
    where, parameters = _where(selection, undecided=False)
    found: datetime | None = fetch_value(f"SELECT max(decided_at) FROM jobs_deadletter WHERE {where}", parameters)
    return found


def last_id() -> int:
    """Returns the id of the newest dead letter, or 0."""
    return int(fetch_value("SELECT coalesce(max(id), 0) FROM jobs_deadletter"))


MESSAGE_COLUMNS = """
    id, subscription_name AS subscription, message_id, event_id, message_type AS type, key,
    body::text AS body_text, attributes::text AS attributes, published_at
"""


def _load_messages(condition: str, parameters: Mapping[str, Any]) -> list[DeadLetterMessage]:
    rows = fetch_all(f"SELECT {MESSAGE_COLUMNS} FROM jobs_deadletter WHERE {condition}", parameters)
    return [DeadLetterMessage(**{**row._asdict(), "attributes": json.loads(row.attributes)}) for row in rows]


def load_message(dead_letter_id: int) -> DeadLetterMessage:
    [message] = _load_messages("id = %(id)s", {"id": dead_letter_id})
    return message


def iterate_messages(selection: Selection, *, batch: int = 2_000) -> Iterator[list[DeadLetterMessage]]:
    """Yields the undecided dead letters of a selection in batches, in id order."""
    where, parameters = _where(selection, undecided=True)
    last_seen = 0
    while messages := _load_messages(
        f"{where} AND id > %(last_seen)s ORDER BY id LIMIT %(batch)s",
        {**parameters, "last_seen": last_seen, "batch": batch},
    ):
        yield messages
        last_seen = messages[-1].id


def count_published_before(selection: Selection, time: datetime) -> int:
    """Counts the undecided dead letters of a selection whose messages were published before a time."""
    where, parameters = _where(selection, undecided=True)
    sql = f"SELECT count(*) FROM jobs_deadletter WHERE {where} AND published_at < %(time)s"
    return int(fetch_value(sql, {**parameters, "time": time}))


def count_processed(messages: Sequence[DeadLetterMessage]) -> int:
    """Counts the messages that their consumer has already applied, according to the ledger."""
    rows = [{"consumer": message.subscription, "event": message.event_id} for message in messages]
    [row] = fetch_all(
        "SELECT count(*) FROM jsonb_to_recordset(%s::jsonb) AS r (consumer text, event text)"
        " JOIN processed_messages p ON p.consumer_name = r.consumer AND p.event_id = r.event",
        [dumps(rows)],
    )
    return int(row.count)


# Looks at a thousand dead letters of the selection.
OTHER_SUBSCRIPTIONS = """
SELECT DISTINCT other.subscription_name
FROM (SELECT event_id, subscription_name FROM jobs_deadletter WHERE {where} LIMIT 1000) selected
JOIN jobs_deadletter other USING (event_id)
WHERE other.waits_from IS NOT NULL AND other.subscription_name <> selected.subscription_name
  AND NOT EXISTS (SELECT FROM jobs_deadletter WHERE id = other.id AND {where})
ORDER BY 1
"""


def other_subscriptions(selection: Selection, *, undecided: bool = True) -> list[str]:
    """Returns the subscriptions in which the same events are undecided dead letters outside the selection."""
    where, parameters = _where(selection, undecided=undecided)
    return [row.subscription_name for row in fetch_all(OTHER_SUBSCRIPTIONS.format(where=where), parameters)]


# Everything recorded about one event, over all subscriptions.
TIMELINE = """
SELECT time, description FROM (
    SELECT published_at AS time, 'published as ' || type
           || coalesce(', re-adapted for ' || (attributes ->> 'only_for'), '') AS description
    FROM jobs_message WHERE event_id = %(event)s
    UNION ALL
    SELECT p.processed_at, 'processed by ' || p.consumer_name
    FROM processed_messages p WHERE p.event_id = %(event)s AND p.consumer_name IN (SELECT name FROM jobs_subscription)
    UNION ALL
    SELECT dead_lettered_at, 'dead-lettered by ' || subscription_name || ' as dead letter ' || id
    FROM jobs_deadletter WHERE event_id = %(event)s
    UNION ALL
    SELECT decided_at, 'decision about dead letter ' || id || ': ' || decision
    FROM jobs_deadletter WHERE event_id = %(event)s AND decision <> ''
    UNION ALL
    SELECT sent_at, 'dead letter ' || id || ' sent to ' || subscription_name || ' again'
    FROM jobs_deadletter WHERE event_id = %(event)s AND sent_at IS NOT NULL
) steps ORDER BY time, description LIMIT 200
"""


def load_timeline(event_id: str) -> list[tuple[datetime, str]]:
    """Returns the times and descriptions of everything recorded about an event, oldest first."""
    return fetch_all(TIMELINE, {"event": event_id})


# --- Deciding ---------------------------------------------------------------------------------------------------


def lock_dead_letters(selection: Selection, *, undecided: bool = True, limit: int) -> list[int]:
    """Locks dead letters of a selection in id order and returns their ids.

    Waits for concurrent decisions. With `undecided`, leaves out the dead letters that those have decided.
    """
    where, parameters = _where(selection, undecided=undecided)
    rows = fetch_all(
        f"SELECT id FROM jobs_deadletter WHERE {where} ORDER BY id LIMIT %(limit)s FOR NO KEY UPDATE",
        {**parameters, "limit": limit},
    )
    return [row.id for row in rows]


DECIDE = """
UPDATE jobs_deadletter SET decision = %(decision)s, decided_at = clock_timestamp(), decided_by = %(by)s,
    note = %(note)s, waits_from = %(waits_from)s, redrive_id = %(redrive)s,
    outcome = CASE WHEN %(redrive)s::bigint IS NULL THEN '' ELSE 'queued' END
WHERE id = ANY(%(ids)s)
"""


def decide(
    ids: Sequence[int],
    decision: DeadLetterDecision,
    *,
    by: str,
    note: str,
    waits_from: datetime | None = None,
    redrive: int | None = None,
) -> None:
    """Records a decision. `waits_from` is when quarantined dead letters need another one."""
    values = {"decision": decision.value, "by": by, "note": note, "waits_from": waits_from, "redrive": redrive}
    execute(DECIDE, {**values, "ids": list(ids)})


REOPEN = """
UPDATE jobs_deadletter SET decision = '', decided_at = NULL, decided_by = '', note = '', waits_from = clock_timestamp(),
    redrive_id = NULL, outcome = ''
WHERE id = ANY(%s) AND decision IN ('discard', 'superseded', 'quarantine') RETURNING id
"""


def reopen(ids: Sequence[int]) -> list[int]:
    """Undoes discards and quarantines, and returns the changed ids. Redriven dead letters stay as they are."""
    return sorted(row.id for row in fetch_all(REOPEN, [list(ids)]))


def assign(ids: Sequence[int], to: str) -> None:
    execute("UPDATE jobs_deadletter SET assigned_to = %s WHERE id = ANY(%s)", [to, list(ids)])


def oldest_time(selection: Selection) -> datetime | None:
    """Returns when the oldest undecided dead letter of a selection was dead-lettered."""
    where, parameters = _where(selection, undecided=True)
    time: datetime | None = fetch_value(f"SELECT min(dead_lettered_at) FROM jobs_deadletter WHERE {where}", parameters)
    return time


def write_audit(
    *, by: str, action: str, selection: str, ids: Sequence[int], note: str, details: Mapping[str, Any]
) -> None:
    """Adds an entry to the audit log, which nobody can change."""
    execute(
        "INSERT INTO jobs_audit (by, action, selection, letter_ids, note, details)"
        " VALUES (%s, %s, %s, %s, %s, %s::jsonb)",
        [by, action, selection, list(ids), note, dumps(details)],
    )


# --- Redriving --------------------------------------------------------------------------------------------------


def lock_queued(redrive: int, limit: int) -> list[DeadLetterMessage]:
    """Locks and returns the next dead letters of a redrive."""
    return _load_messages(
        "redrive_id = %(redrive)s AND outcome = 'queued' ORDER BY id LIMIT %(limit)s FOR NO KEY UPDATE",
        {"redrive": redrive, "limit": limit},
    )


SAVE_OUTCOMES = """
UPDATE jobs_deadletter l SET outcome = r.outcome, older = r.older,
    sent_at = CASE WHEN r.outcome = 'sent' THEN clock_timestamp() END,
    settled_at = CASE WHEN r.outcome <> 'sent' THEN clock_timestamp() END
FROM jsonb_to_recordset(%s::jsonb) AS r (id bigint, outcome text, older boolean)
WHERE l.id = r.id AND l.redrive_id = %s
"""


def save_outcomes(redrive: int, outcomes: Mapping[int, str], *, superseded: set[int]) -> None:
    """Records the outcome of each dead letter just handled, by id."""
    rows = [{"id": id_, "outcome": outcome, "older": id_ in superseded} for id_, outcome in outcomes.items()]
    execute(SAVE_OUTCOMES, [dumps(rows), redrive])


REFUSE = """
UPDATE jobs_deadletter l SET decision = '', decided_at = NULL, decided_by = '', note = r.reason,
    waits_from = clock_timestamp(), outcome = 'refused', settled_at = clock_timestamp()
FROM jsonb_to_recordset(%s::jsonb) AS r (id bigint, reason text) WHERE l.id = r.id
"""


def refuse(reasons: Mapping[int, str]) -> None:
    """Makes dead letters that would fail again undecided, and notes the reason of each."""
    execute(REFUSE, [dumps([{"id": id_, "reason": text[:500].replace("\x00", "�")} for id_, text in reasons.items()])])


def fingerprints_not_refused(ids: Sequence[int]) -> list[str]:
    """Returns the fingerprints of these dead letters, without those that a redrive refused to send."""
    others = DeadLetter.objects.filter(pk__in=ids).exclude(outcome=RedriveOutcome.REFUSED)
    return list(others.order_by("fingerprint").values_list("fingerprint", flat=True).distinct())


def release(redrive: int) -> int:
    """Makes the unsent dead letters of a stopped redrive undecided again, and returns how many there were.

    They keep its number, by which another redrive can continue with them.
    """
    return DeadLetter.objects.filter(redrive_id=redrive, outcome="queued").update(
        decision="", decided_at=None, decided_by="", note="", waits_from=Now(), outcome=""
    )


# Dead letters that failed again are settled when they are dead-lettered again.
SETTLE_APPLIED = """
UPDATE jobs_deadletter l SET outcome = CASE WHEN l.older THEN 'older' ELSE 'applied' END, settled_at = p.processed_at
FROM processed_messages p
WHERE l.redrive_id = %s AND l.outcome = 'sent' AND p.consumer_name = l.subscription_name AND p.event_id = l.event_id
"""


def settle_applied(redrive: int) -> None:
    """Settles the sent dead letters that the ledger has as applied."""
    execute(SETTLE_APPLIED, [redrive])


def count_outcomes(redrive: int) -> dict[str, int]:
    rows = fetch_all(
        "SELECT outcome, count(*) FROM jobs_deadletter WHERE redrive_id = %s AND outcome <> '' GROUP BY outcome",
        [redrive],
    )
    return dict(rows)


# Reads the first 1,000 dead letters that failed again in a redrive. Each has a new dead letter of the next generation.
FAILED_AGAIN = """
WITH failed AS (
    SELECT event_id, subscription_name, generation FROM jobs_deadletter
    WHERE redrive_id = %s AND outcome = 'failed_again' ORDER BY id LIMIT 1000
)
SELECT (array_agg(l.error_class || ': ' || l.reason ORDER BY l.id))[1], count(*), min(l.id), l.fingerprint
FROM failed JOIN jobs_deadletter l USING (event_id, subscription_name) WHERE l.generation = failed.generation + 1
GROUP BY l.fingerprint ORDER BY 2 DESC, 3 LIMIT 5
"""


def failures_again(redrive: int) -> list[tuple[str, int, int, str]]:
    """Returns the most frequent errors of messages that failed again.

    Each row has the first error, the count, the first new dead letter and the fingerprint.
    """
    return fetch_tuples(FAILED_AGAIN, [redrive])


# --- Alarms and metrics -----------------------------------------------------------------------------------------

# The subscriptions with undecided dead letters, one index lookup for each.
SUBSCRIPTIONS = """
WITH RECURSIVE subscription AS (
    (SELECT subscription_name AS name FROM jobs_deadletter WHERE waits_from IS NOT NULL ORDER BY 1 LIMIT 1)
    UNION ALL
    SELECT (SELECT d.subscription_name FROM jobs_deadletter d
            WHERE d.waits_from IS NOT NULL AND d.subscription_name > subscription.name ORDER BY 1 LIMIT 1)
    FROM subscription WHERE subscription.name IS NOT NULL
)
"""
# Reads at most 1,001 rows and two index entries for each subscription.
COUNT_UNDECIDED = f"""
{SUBSCRIPTIONS}
SELECT s.name,
       (SELECT count(*) FROM (SELECT FROM jobs_deadletter d WHERE d.subscription_name = s.name
                              AND d.waits_from <= %(now)s LIMIT 1001) counted) AS count,
       (SELECT min(d.waits_from) FROM jobs_deadletter d
        WHERE d.subscription_name = s.name AND d.waits_from <= %(now)s) AS waiting_since,
       (SELECT min(d.dead_lettered_at) FROM jobs_deadletter d
        WHERE d.subscription_name = s.name AND d.waits_from IS NOT NULL) AS first_dead_lettered_at
FROM subscription s WHERE s.name IS NOT NULL
"""


def count_undecided(now: datetime) -> list[tuple[str, int, datetime | None, datetime]]:
    """Counts the dead letters of each subscription that need a decision now, up to 1,001.

    Each row has the name, the count, since when they wait, and when the oldest undecided one was dead-lettered.
    Retention removes that one first.
    """
    return fetch_all(COUNT_UNDECIDED, {"now": now})


# Counts only the oldest 10,000 dead letters that need a decision in each subscription.
COUNT_UNDECIDED_BY_AGE = f"""
{SUBSCRIPTIONS}
SELECT s.name, count(*) FILTER (WHERE age < interval '5 minutes') AS five_minutes,
       count(*) FILTER (WHERE age >= interval '5 minutes' AND age < interval '15 minutes') AS fifteen_minutes,
       count(*) FILTER (WHERE age >= interval '15 minutes' AND age < interval '1 day') AS one_day,
       count(*) FILTER (WHERE age >= interval '1 day' AND age < interval '7 days') AS seven_days,
       count(*) FILTER (WHERE age >= interval '7 days') AS older
FROM subscription s CROSS JOIN LATERAL (
    SELECT %(now)s - d.waits_from AS age FROM jobs_deadletter d
    WHERE d.subscription_name = s.name AND d.waits_from <= %(now)s ORDER BY d.waits_from LIMIT 10000
) undecided WHERE s.name IS NOT NULL GROUP BY s.name
"""


def count_undecided_by_age(now: datetime) -> dict[str, tuple[int, ...]]:
    """Counts the dead letters of each subscription that need a decision, by how long they have waited.

    The buckets are 5 minutes, 15 minutes, a day, 7 days, and longer.
    """
    return {name: tuple(counts) for name, *counts in fetch_all(COUNT_UNDECIDED_BY_AGE, {"now": now})}


# Reads at most 1,000 dead letters per subscription.
MAIN_CAUSES = f"""
{SUBSCRIPTIONS}
SELECT s.name, CASE WHEN min(d.origin) = max(d.origin) THEN min(d.origin) ELSE '' END AS origin,
       mode() WITHIN GROUP (ORDER BY left(d.error_class || ': ' || d.reason, 300)) AS error
FROM subscription s CROSS JOIN LATERAL (
    SELECT origin, error_class, reason FROM jobs_deadletter
    WHERE subscription_name = s.name AND waits_from <= %(now)s ORDER BY waits_from LIMIT 1000
) d WHERE s.name IS NOT NULL GROUP BY s.name
"""


def find_main_causes(now: datetime) -> dict[str, tuple[str, str]]:
    """Returns the shared origin, or "", and the most frequent error of each subscription's due dead letters."""
    return {row.name: (row.origin, row.error) for row in fetch_all(MAIN_CAUSES, {"now": now})}
