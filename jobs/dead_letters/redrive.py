"""Runs redrives: sends dead letters back to their subscriptions at a limited rate, and stops if they fail again.

An operator starts a redrive in the admin or with `manage.py dead_letters`, which publishes the command `run_redrive`.
Its handler repeats `step`: settle the dead letters that were sent, then send the next batch, wait, stop or finish.

Guarantee: a step is one transaction that holds the redrive's row lock. However often its command is delivered, a dead
letter is sent once, and deliveries, outcomes and counts agree. The subscription `dead-letter-redrive` calls `prepare`,
`perform` and `record`, as for any External route.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from django.db import connection, transaction

from jobs.conf import settings
from jobs.dead_letters import dry_run, store
from jobs.dead_letters.redrive_rules import Finish, Send, Stop, Wait, next_action
from jobs.errors import PermanentError
from jobs.hooks import DeadLetterMessage, ReadaptError, load_dead_letter_hooks
from jobs.lib import database
from jobs.lib.logs import Logger
from jobs.messages import Message, NewMessage
from jobs.models.dead_letters import DeadLetterDecision, Redrive, RedriveOutcome
from jobs.outbox import publish
from jobs.queue import notifications, settle

log = Logger(__name__)
RUN_REDRIVE = "run_redrive"  # the command that continues a redrive
BATCH_INTERVAL = timedelta(seconds=1)
POLL_INTERVAL = timedelta(milliseconds=500)  # while waiting for the outcome of sent dead letters


@dataclass(frozen=True)
class RedriveTurn:
    """Whether a redrive needs another turn, and after what delay."""

    more: bool
    delay: timedelta = timedelta(0)


def step(redrive_id: int) -> RedriveTurn:
    """Settles sent dead letters, then sends the next batch, waits, stops or finishes. Skips a locked redrive."""
    with transaction.atomic():
        run = Redrive.objects.select_for_update(skip_locked=True).filter(pk=redrive_id).first()
        if run is None:
            return _wait_for_lock(redrive_id)
        if run.ended_at:
            return RedriveTurn(more=False)
        store.settle_applied(run.pk)
        now = database.now()
        action = next_action(
            store.count_outcomes(run.pk),
            rate=run.rate_per_second,
            stop_share=run.stop_share,
            sample=settings.REDRIVE_SAMPLE,
            stop_asked_by=run.stop_asked_by,
            may_send=now >= run.next_at,
        )
        match action:
            case Send(count=count):
                sent_count = _send(run, count)
                run.next_at = now + BATCH_INTERVAL * (sent_count / count)  # skipped dead letters take no time
            case Stop(reason=reason):
                run.stopped_because = reason
                run.state = Redrive.State.STOPPED
                released = store.release(run.pk)
                log.warning("redrive.stopped", redrive=run.pk, reason=reason, not_sent=released)
            case Finish():
                run.ended_at = now
                if run.state == Redrive.State.RUNNING:
                    run.state = Redrive.State.DONE
                log.info("redrive.ended", redrive=run.pk, state=run.state, counts=store.count_outcomes(run.pk))
        run.counts = store.count_outcomes(run.pk)
        run.save(update_fields=["next_at", "stopped_because", "state", "ended_at", "counts"])
    if isinstance(action, Wait):
        return RedriveTurn(more=True, delay=POLL_INTERVAL)
    return RedriveTurn(more=run.ended_at is None)


def _wait_for_lock(redrive_id: int) -> RedriveTurn:
    """Asks for a later turn for a redrive that we could not lock. Raises PermanentError if it does not exist."""
    if not Redrive.objects.filter(pk=redrive_id).exists():
        raise PermanentError(f"There is no redrive {redrive_id}.")
    return RedriveTurn(more=True, delay=POLL_INTERVAL)


def command(redrive_id: int) -> NewMessage:
    return NewMessage(RUN_REDRIVE, f"redrive:{redrive_id}", {"redrive_id": redrive_id})


def resume_abandoned() -> None:
    """Publishes a command for each redrive that has not ended and has none. Call it in a transaction.

    An operator may have discarded the command, and some stored redrives have lost theirs.
    """
    for redrive_id in store.find_abandoned(RUN_REDRIVE):
        publish([command(redrive_id)])
        log.warning("redrive.resumed", redrive=redrive_id)


def check(message: Message) -> None:
    """Raises PermanentError for a command that names no redrive."""
    message.number("redrive_id")


def prepare(messages: Sequence[Message]) -> list[int | None]:
    """Returns the redrives' ids, or None for those that have ended."""
    ids = [message.number("redrive_id") for message in messages]
    ended = set(Redrive.objects.filter(pk__in=ids, ended_at__isnull=False).values_list("pk", flat=True))
    return [None if id_ in ended else id_ for id_ in ids]


def perform(redrive_id: int) -> RedriveTurn:
    """Runs steps for up to REDRIVE_TURN. Called in a thread, which has its own database connection."""
    deadline = time.monotonic() + settings.REDRIVE_TURN.total_seconds()
    try:
        while True:
            turn = step(redrive_id)
            if not turn.more or turn.delay or time.monotonic() > deadline:
                return turn
    finally:
        connection.close()


def record(pairs: Sequence[tuple[Message, RedriveTurn | None]]) -> None:
    """Publishes the next command of each redrive that has not ended."""
    for message, turn in pairs:
        if turn is not None and turn.more:
            publish([command(message.body["redrive_id"])], delay=turn.delay)


def _send(run: Redrive, count: int) -> int:
    """Sends the next dead letters, except those that the current code would refuse or that the ledger has as applied.

    Returns how many it sent.
    """
    dead_letters = store.lock_queued(run.pk, count)
    checks = dry_run.check_messages(dead_letters, kind=DeadLetterDecision(run.kind))
    superseded = load_dead_letter_hooks().superseded(dead_letters)

    errors: dict[int, str] = {}
    outcomes: dict[int, str] = {}
    bodies = {}
    unknown_subscriptions = set()
    for dead_letter, check in zip(dead_letters, checks, strict=True):
        if check.error:
            errors[dead_letter.id] = check.error
        elif dead_letter.message_id is not None:  # the usual case: a published message, which we deliver again
            bodies[dead_letter.id] = check.body
        elif error := _reprocess_raw_body(dead_letter):
            errors[dead_letter.id] = error
        else:
            outcomes[dead_letter.id] = RedriveOutcome.APPLIED.value
        if check.is_unknown:
            unknown_subscriptions.add(dead_letter.subscription)
    if unknown_subscriptions:
        log.warning("redrive.unknown_to_this_worker", redrive=run.pk, subscriptions=sorted(unknown_subscriptions))

    sent, partitions = settle.redrive(bodies)
    for dead_letter_id in bodies:
        if dead_letter_id in sent:
            outcomes[dead_letter_id] = RedriveOutcome.SENT.value
        else:  # the ledger has its event
            outcomes[dead_letter_id] = RedriveOutcome.SUPPRESSED.value
    store.save_outcomes(run.pk, outcomes, superseded=superseded & bodies.keys())
    if errors:
        store.refuse(errors)
    if partitions:
        transaction.on_commit(lambda: notifications.notify_workers(partitions))
    return sum(outcome != RedriveOutcome.SUPPRESSED for outcome in outcomes.values())


def _reprocess_raw_body(dead_letter: DeadLetterMessage) -> str:
    """Processes the raw body of a dead letter that was never published. Returns why that failed, or ""."""
    try:
        with transaction.atomic():
            load_dead_letter_hooks().retake(dead_letter, database.now())
    except ReadaptError as error:
        return str(error)
    return ""
