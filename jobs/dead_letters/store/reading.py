"""Reads dead letters: pages, groups, messages and timelines."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any, NamedTuple

from jobs.conf import settings
from jobs.dead_letters.filters import DECIDING, ActionScope, Selection, fingerprint
from jobs.dead_letters.store.conditions import (
    NEEDS_DECISION,
    action_clause,
    sql_conditions,
    stays_quarantined,
    where_clause,
)
from jobs.dead_letters.store.counting import ALL_QUARANTINED, SUBSCRIPTIONS
from jobs.hooks import DeadLetterMessage
from jobs.lib.database import fetch_all, fetch_tuples, fetch_value
from jobs.models.dead_letters import DeadLetter, RedriveOutcome
from jobs.queue import dead_letter_rows, ledger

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
    indexed, others, parameters = sql_conditions(selection)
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
    dead_letters = DeadLetter.objects.defer("attributes", "traceback", "failures").in_bulk([row.id for row in matches])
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
# jobs_deadletter it reads only the first and the last row of each group, and the quarantined rows: the counts have them
# as waiting, since no trigger fires when a quarantine ends.
GROUPS = f"""
{SUBSCRIPTIONS},
quarantined AS MATERIALIZED (SELECT fingerprint, count(*) FROM ({ALL_QUARANTINED}) d GROUP BY fingerprint),
tallied AS (
    SELECT fingerprint, sum(letters) AS count, sum(waiting) AS waiting, max(hour) AS last_hour
    FROM jobs_deadletter_tally GROUP BY fingerprint
),
grouped AS MATERIALIZED (
    SELECT fingerprint, tallied.count::int, (waiting - coalesce(quarantined.count, 0))::int AS waiting
    FROM tallied LEFT JOIN quarantined USING (fingerprint)
    WHERE NOT %(undecided)s OR waiting > coalesce(quarantined.count, 0)
    ORDER BY last_hour DESC, fingerprint LIMIT %(limit)s
)
SELECT grouped.fingerprint, grouped.count, grouped.waiting, origin.origins, origin.some_origins, hourly.spark,
       last.subscription_name AS subscription, last.message_type, last.error_class, last.reason,
       coalesce(last.body ->> 'task', '') AS task,
       last.dead_lettered_at AS last, first.dead_lettered_at AS first
FROM grouped
CROSS JOIN LATERAL (
    SELECT count(*) AS origins, coalesce((array_agg(origin ORDER BY origin))[1:3], '{{}}') AS some_origins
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
    groups = fetch_all(GROUPS, {"undecided": undecided, "limit": MAX_GROUPS, "now": now})
    return [group if _is_of_one_task(group) else group._replace(task="") for group in groups]


def _is_of_one_task(group: Any) -> bool:
    """Returns whether the group's fingerprint includes its task. Older fingerprints are shared by several tasks."""
    of_task = fingerprint(group.subscription, group.message_type, group.error_class, group.reason, group.task)
    return bool(group.fingerprint == of_task)


def count_dead_letters(
    selection: Selection,
    scope: ActionScope = DECIDING,
    *,
    decisions: Sequence[str] | None = None,
    limit: int | None = None,
) -> int:
    """Counts the dead letters of a selection that are in the scope and have one of `decisions`, up to `limit`."""
    where, parameters = action_clause(selection, scope)
    if decisions is not None:
        where, parameters["decisions"] = f"{where} AND decision = ANY(%(decisions)s)", list(decisions)
    sql = f"SELECT count(*) FROM (SELECT FROM jobs_deadletter WHERE {where} LIMIT %(limit)s) counted"
    return int(fetch_value(sql, {**parameters, "limit": limit}))


class QuarantineCounts(NamedTuple):
    """The quarantined dead letters that a decision would leave out, and those whose quarantine it would end."""

    left_out: int
    included: int


def count_quarantined(selection: Selection) -> QuarantineCounts:
    """Counts the quarantined dead letters of a selection, also those that its filter for "open" ones hides."""
    shown = replace(selection, decision="") if selection.decision == "open" else selection
    where, parameters = where_clause(shown, undecided=False)
    columns = f"count(*) FILTER (WHERE {stays_quarantined(selection)}), count(*)"
    sql = f"{SUBSCRIPTIONS} SELECT {columns} FROM ({ALL_QUARANTINED}) quarantined WHERE {where}"
    [(left_out, total)] = fetch_tuples(sql, parameters)
    return QuarantineCounts(left_out, total - left_out)


COUNT_SIBLINGS = f"""
SELECT count(*) AS total, count(*) FILTER (WHERE is_open) AS undecided,
       count(*) FILTER (WHERE is_open AND subscription_name = %(here)s) AS here
FROM (
    SELECT {NEEDS_DECISION} AS is_open, subscription_name FROM jobs_deadletter WHERE {{where}} LIMIT %(limit)s
) sibling
"""


def count_siblings(selection: Selection, subscription: str) -> tuple[int, int, int]:
    """Counts the dead letters of a selection: all, the undecided ones, and those of them in one subscription."""
    where, parameters = where_clause(selection, undecided=False)
    limits = {"here": subscription, "limit": settings.DEAD_LETTER_BATCH}
    [(all_, undecided, here)] = fetch_all(COUNT_SIBLINGS.format(where=where), {**parameters, **limits})
    return all_, undecided, here


def exclude_newer(selection: Selection) -> Selection:
    """Returns a selection of the same undecided dead letters that will not match those that arrive later.

    It names the redrive if all were left over by one, so that every page and command selects them in the same way.
    """
    where, parameters = where_clause(selection, undecided=True)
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
    where, parameters = where_clause(selection, undecided=False)
    due = f"SELECT FROM jobs_deadletter WHERE {where} AND waits_from <= %(now)s LIMIT %(limit)s"
    return int(fetch_value(f"SELECT count(*) FROM ({due}) counted", {**parameters, "now": now, "limit": limit}))


def last_decided_at(selection: Selection) -> datetime | None:
    where, parameters = where_clause(selection, undecided=False)
    found: datetime | None = fetch_value(f"SELECT max(decided_at) FROM jobs_deadletter WHERE {where}", parameters)
    return found


def last_id() -> int:
    """Returns the id of the newest dead letter, or 0."""
    return int(fetch_value("SELECT coalesce(max(id), 0) FROM jobs_deadletter"))


MESSAGE_COLUMNS = """
    id, subscription_name AS subscription, message_id, event_id, message_type AS type, key,
    body::text AS body_text, attributes::text AS attributes, published_at
"""


def load_messages(condition: str, parameters: Mapping[str, Any]) -> list[DeadLetterMessage]:
    rows = fetch_all(f"SELECT {MESSAGE_COLUMNS} FROM jobs_deadletter WHERE {condition}", parameters)
    return [DeadLetterMessage(**{**row._asdict(), "attributes": json.loads(row.attributes)}) for row in rows]


def load_message(dead_letter_id: int) -> DeadLetterMessage:
    [message] = load_messages("id = %(id)s", {"id": dead_letter_id})
    return message


def iterate_messages(selection: Selection, *, batch: int = 2_000) -> Iterator[list[DeadLetterMessage]]:
    """Yields the undecided dead letters of a selection in batches, in id order."""
    where, parameters = where_clause(selection, undecided=True)
    last_seen = 0
    while messages := load_messages(
        f"{where} AND id > %(last_seen)s ORDER BY id LIMIT %(batch)s",
        {**parameters, "last_seen": last_seen, "batch": batch},
    ):
        yield messages
        last_seen = messages[-1].id


def count_published_before(selection: Selection, time: datetime) -> int:
    """Counts the undecided dead letters of a selection whose messages were published before a time."""
    where, parameters = where_clause(selection, undecided=True)
    sql = f"SELECT count(*) FROM jobs_deadletter WHERE {where} AND published_at < %(time)s"
    return int(fetch_value(sql, {**parameters, "time": time}))


def count_processed(messages: Sequence[DeadLetterMessage]) -> int:
    """Counts the messages that their consumer has already applied, according to the ledger."""
    consumers = {message.subscription for message in messages}
    applied = ledger.find_applied(list(consumers), [message.event_id for message in messages])
    return sum((message.subscription, message.event_id) in applied for message in messages)


# Looks at a thousand dead letters of the selection.
OTHER_SUBSCRIPTIONS = f"""
SELECT DISTINCT other.subscription_name
FROM (SELECT event_id AS selected_event, subscription_name AS selected_subscription
      FROM jobs_deadletter WHERE {{where}} LIMIT 1000) selected,
     LATERAL {dead_letter_rows.of_event("selected_event")} other
WHERE {NEEDS_DECISION} AND other.subscription_name <> selected_subscription AND ({{where}}) IS NOT TRUE
ORDER BY 1
"""


def other_subscriptions(selection: Selection, *, undecided: bool = True) -> list[str]:
    """Returns the subscriptions in which the same events are undecided dead letters outside the selection."""
    where, parameters = where_clause(selection, undecided=undecided)
    return [row.subscription_name for row in fetch_all(OTHER_SUBSCRIPTIONS.format(where=where), parameters)]


# Everything recorded about one event, over all subscriptions.
TIMELINE = f"""
SELECT time, description FROM (
    SELECT published_at AS time, 'published as ' || type
           || coalesce(', re-adapted for ' || (attributes ->> 'only_for'), '') AS description
    FROM jobs_message WHERE event_id = %(event)s
    UNION ALL
    SELECT applied.processed_at, 'processed by ' || s.name
    FROM jobs_subscription s CROSS JOIN LATERAL {ledger.row_of("s.name", "%(event)s")} applied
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
