"""Writes the steps and outcomes of redrives."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from jobs.dead_letters.store.reading import load_messages
from jobs.hooks import DeadLetterMessage
from jobs.lib.database import execute, fetch_all, fetch_tuples
from jobs.messages import dumps
from jobs.models import Subscription
from jobs.models.dead_letters import DeadLetter, RedriveOutcome
from jobs.queue import dead_letter_rows, ledger


def lock_queued(redrive: int, limit: int) -> list[DeadLetterMessage]:
    """Locks and returns the next dead letters of a redrive."""
    return load_messages(
        "redrive_id = %(redrive)s AND outcome = 'queued' ORDER BY id LIMIT %(limit)s FOR NO KEY UPDATE",
        {"redrive": redrive, "limit": limit},
    )


# With `redrive_id =`, Postgres 15 may take the index of the redrive, and read all its dead letters for each batch.
SAVE_OUTCOMES = """
UPDATE jobs_deadletter l SET older = id = ANY (%(superseded)s::bigint[]), (outcome, sent_at, settled_at) = (
    SELECT saved, CASE WHEN saved = 'sent' THEN clock_timestamp() END,
           CASE WHEN saved <> 'sent' THEN clock_timestamp() END
    FROM jsonb_extract_path_text(%(outcomes)s::jsonb, l.id::text) AS saved)
WHERE id = ANY (%(ids)s::bigint[]) AND redrive_id IS NOT DISTINCT FROM %(redrive)s
"""


def save_outcomes(redrive: int, outcomes: Mapping[int, str], *, superseded: set[int]) -> None:
    """Records the outcome of each dead letter just handled, by id."""
    parameters = {"ids": list(outcomes), "outcomes": dumps(outcomes), "superseded": list(superseded)}
    execute(SAVE_OUTCOMES, {**parameters, "redrive": redrive})


REFUSE = """
UPDATE jobs_deadletter SET decision = '', decided_at = NULL, decided_by = '', note = %(notes)s::jsonb ->> id::text,
    waits_from = clock_timestamp(), outcome = 'refused', settled_at = clock_timestamp()
WHERE id = ANY (%(ids)s::bigint[])
"""


def refuse(reasons: Mapping[int, str]) -> None:
    """Makes dead letters that would fail again undecided, and notes the reason of each."""
    notes = {id_: text[:500].replace("\x00", "�") for id_, text in reasons.items()}
    execute(REFUSE, {"ids": list(notes), "notes": dumps(notes)})


def fingerprints_not_refused(ids: Sequence[int]) -> list[str]:
    """Returns the fingerprints of these dead letters, without those that a redrive refused to send."""
    others = DeadLetter.objects.filter(pk__in=ids).exclude(outcome=RedriveOutcome.REFUSED)
    return list(others.order_by("fingerprint").values_list("fingerprint", flat=True).distinct())


# A redrive that was stored without `before_redrive` leaves its dead letters undecided from now on.
RELEASE = """
UPDATE jobs_deadletter
SET outcome = '', before_redrive = NULL, (decision, decided_at, decided_by, note, waits_from) = (
    SELECT coalesce(was.decision, ''), was.decided_at, coalesce(was.decided_by, ''), coalesce(was.note, ''),
           coalesce(was.waits_from, clock_timestamp())
    FROM jsonb_to_record(coalesce(before_redrive, '{}'))
        AS was (decision text, decided_at timestamptz, decided_by text, note text, waits_from timestamptz))
WHERE redrive_id = %s AND outcome = 'queued'
"""


def release(redrive: int) -> int:
    """Leaves the unsent dead letters of a stopped redrive as they were before it, and returns how many there were.

    They keep its number, by which another redrive can continue with them.
    """
    return execute(RELEASE, [redrive])


# Dead letters that failed again are settled when they are dead-lettered again.
SETTLE_APPLIED = f"""
UPDATE jobs_deadletter l
SET outcome = CASE WHEN l.older THEN 'older' ELSE 'applied' END,
    settled_at = {ledger.row_of("l.subscription_name", "l.event_id")}
WHERE l.redrive_id = %s AND l.outcome = 'sent' AND EXISTS {ledger.row_of("l.subscription_name", "l.event_id")}
"""


def settle_applied(redrive: int) -> None:
    """Settles the sent dead letters that the ledger has as applied."""
    execute(SETTLE_APPLIED, [redrive])


# A command that is an undecided dead letter still counts: it has an alarm, and another one would fail in the same way.
ABANDONED = """
SELECT r.id FROM jobs_redrive r
WHERE r.ended_at IS NULL
  AND NOT EXISTS (SELECT FROM jobs_delivery d WHERE d.subscription_id = %(id)s AND d.key = 'redrive:' || r.id)
  AND NOT EXISTS (
      SELECT FROM jobs_deadletter l
      WHERE l.subscription_name = %(name)s AND l.waits_from IS NOT NULL AND l.key = 'redrive:' || r.id
  )
ORDER BY r.id
"""


def find_abandoned(command_type: str) -> list[int]:
    """Returns the redrives that have not ended, and that no command of this type will continue."""
    subscription = Subscription.objects.filter(message_types__contains=[command_type]).values("id", "name").first()
    if subscription is None:  # a new command would reach no worker either
        return []
    return [redrive for (redrive,) in fetch_tuples(ABANDONED, subscription)]


def count_outcomes(redrive: int) -> dict[str, int]:
    rows = fetch_all(
        "SELECT outcome, count(*) FROM jobs_deadletter WHERE redrive_id = %s AND outcome <> '' GROUP BY outcome",
        [redrive],
    )
    return dict(rows)


# Reads the first 1,000 dead letters that failed again in a redrive. Each has a new dead letter of the next generation.
FAILED_AGAIN = f"""
WITH failed AS (
    SELECT event_id, subscription_name, generation FROM jobs_deadletter
    WHERE redrive_id = %s AND outcome = 'failed_again' ORDER BY id LIMIT 1000
)
SELECT (array_agg(l.error_class || ': ' || l.reason ORDER BY l.id))[1], count(*), min(l.id), l.fingerprint
FROM failed, LATERAL {dead_letter_rows.of_event("failed.event_id")} l
WHERE l.subscription_name = failed.subscription_name AND l.generation = failed.generation + 1
GROUP BY l.fingerprint ORDER BY 2 DESC, 3 LIMIT 5
"""


def failures_again(redrive: int) -> list[tuple[str, int, int, str]]:
    """Returns the most frequent errors of messages that failed again.

    Each row has the first error, the count, the first new dead letter and the fingerprint.
    """
    return fetch_tuples(FAILED_AGAIN, [redrive])
