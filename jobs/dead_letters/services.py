"""Applies decisions to dead letters, for the admin and `manage.py dead_letters`.

Guarantee: a decision, its audit entry and the command that it publishes are one transaction. It locks the dead letters
and skips those already decided, so two people, or two clicks, cannot decide about a dead letter twice. It ends a
quarantine only if the selection names those dead letters.

One call handles at most DEAD_LETTER_BATCH dead letters; the result says what remains. Decided dead letters stay in the
table until retention removes them. Callers check permissions.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from typing import Any

from django.db import transaction

from jobs import labels
from jobs.conf import settings
from jobs.dead_letters import dry_run, expiry, store
from jobs.dead_letters.filters import ASSIGNING, DECIDING, EVERYTHING, REOPENING, ActionScope, Selection
from jobs.dead_letters.redrive import command, resume_abandoned
from jobs.hooks import load_dead_letter_hooks
from jobs.lib.logs import Logger
from jobs.lib.plurals import count_of
from jobs.lib.time_format import utc
from jobs.models.dead_letters import DeadLetterDecision, Redrive
from jobs.outbox import publish

log = Logger(__name__)
NO_SUCH_ID = -1


class ActionRefusedError(ValueError):
    """The action is not possible, and nothing was changed. The text begins with the name of the field."""


class ConfirmationNeededError(ActionRefusedError):
    """Dead letters older than the ledger would be processed again, which `told` must confirm."""

    def __init__(self, count: int) -> None:
        super().__init__(
            f"told: {count:,} of these messages are older than {settings.LEDGER_RETENTION.days} days, so they may be "
            "processed a second time. Name the person who agreed to this."
        )


class UselessRedriveError(ActionRefusedError):
    """All dead letters would fail again. `alternatives` returns what helps instead."""


@dataclass
class ActionResult:
    """The dead letters that an action changed, and how many it left unchanged because it does not apply to them.

    `rest` selects the remaining dead letters if there were more than DEAD_LETTER_BATCH. Run the same action on it.
    `check` says which dead letters a redrive leaves out, and why. `quarantined` counts those that stay in their
    quarantine, in this batch and in the rest.
    """

    ids: list[int]
    left_out: int = 0
    quarantined: int = 0
    rest: Selection | None = None
    redrive: Redrive | None = None
    check: dry_run.DryRun | None = None

    def keep(self, ids: Collection[int]) -> None:
        """Leaves out all dead letters but these."""
        self.left_out = len(self.ids) - len(ids)
        self.ids = sorted(ids)


@contextmanager
def _action(
    name: str, selection: Selection, by: str, note: str, *, scope: ActionScope = DECIDING, **details: Any
) -> Iterator[ActionResult]:
    """Locks the first DEAD_LETTER_BATCH dead letters of a selection, yields them, and writes the audit entry."""
    _validate(selection, by, note)
    limit = settings.DEAD_LETTER_BATCH
    with transaction.atomic():
        ids = store.lock_dead_letters(selection, scope, limit=limit + 1)
        result = ActionResult(ids[:limit], rest=replace(selection, after=ids[limit - 1]) if len(ids) > limit else None)
        if scope.ends_quarantine:
            result.quarantined = store.count_quarantined(selection).left_out
        yield result
        if not result.ids:
            return
        if result.redrive:
            details["redrive"] = result.redrive.pk
        store.write_audit(
            by=by, action=name, selection=selection.description, ids=result.ids, note=note, details=details
        )
        log.info("dead_letters.decided", action=name, dead_letters=len(result.ids))


def _validate(selection: Selection, by: str, note: str) -> None:
    if not by.strip():
        raise ActionRefusedError("by: give your name.")
    if not note.strip():
        raise ActionRefusedError("note: give a reason. It is saved with the dead letters.")
    _check_selection(selection)


def _check_selection(selection: Selection) -> None:
    if selection.is_everything:
        raise ActionRefusedError("Select dead letters, or use at least one filter.")


def _select(ids: list[int]) -> Selection:
    """Selects exactly these dead letters. A selection without ids would be one of all dead letters."""
    return Selection(ids=tuple(ids) or (NO_SUCH_ID,))


def discard(*, selection: Selection, by: str, note: str, now: datetime) -> ActionResult:
    """Marks dead letters as never to be processed."""
    with _action("discard", selection, by, note) as result:
        store.decide(result.ids, DeadLetterDecision.DISCARD, by=by, note=note)
    return result


def discard_superseded(*, selection: Selection, by: str, note: str, now: datetime) -> ActionResult:
    """Discards the dead letters for which newer data has been applied since."""
    with _action("superseded", selection, by, note) as result:
        superseded: set[int] = set()
        for dead_letters in store.iterate_messages(_select(result.ids)):
            superseded |= load_dead_letter_hooks().superseded(dead_letters)
        result.keep(superseded)
        store.decide(result.ids, DeadLetterDecision.SUPERSEDED, by=by, note=note)
    return result


def quarantine(*, selection: Selection, by: str, note: str, wake_at: datetime, now: datetime) -> ActionResult:
    """Postpones the decision, and the alarms about it, until `wake_at`."""
    with _action("quarantine", selection, by, note, wake_at=wake_at.isoformat()) as result:
        _check_wake_at(wake_at, now)
        store.decide(result.ids, DeadLetterDecision.QUARANTINE, by=by, note=note, waits_from=wake_at)
    return result


def _check_wake_at(wake_at: datetime, now: datetime) -> None:
    if wake_at <= now:
        raise ActionRefusedError(f"wake_at: {utc(wake_at)} has passed. Choose a time in the future.")


def reopen(*, selection: Selection, by: str, note: str, now: datetime) -> ActionResult:
    """Undoes a discard or a quarantine. Redriven dead letters stay redriven."""
    with _action("reopen", selection, by, note, scope=REOPENING) as result:
        result.keep(store.reopen(result.ids))
    return result


def assign(*, selection: Selection, by: str, note: str, to: str, now: datetime) -> ActionResult:
    """Names the person who decides."""
    _check_assignee(to)
    with _action("assign", selection, by, note, scope=ASSIGNING, to=to) as result:
        store.assign(result.ids, to)
    return result


def _check_assignee(to: str) -> None:
    if not to.strip():
        raise ActionRefusedError("to: name the person who decides.")


def comment(*, selection: Selection, by: str, note: str, now: datetime) -> ActionResult:
    """Adds a comment to the dead letters' audit log."""
    with _action("comment", selection, by, note, scope=EVERYTHING) as result:
        pass
    return result


def redrive(
    *,
    selection: Selection,
    kind: DeadLetterDecision,
    by: str,
    note: str,
    now: datetime,
    told: str = "",
    rate_per_second: int | None = None,
    stop_share: float | None = None,
) -> ActionResult:
    """Starts to send dead letters to their subscriptions again, in the background.

    `kind` is REDRIVE to send them as they are, or READAPT to rebuild them from their raw bodies. Refuses dead letters
    that would all fail again. Dead letters older than the ledger raise ConfirmationNeededError unless `told` names who
    agreed to process them again.
    """
    rate = settings.REDRIVE_RATE if rate_per_second is None else rate_per_second
    share = settings.REDRIVE_STOP_SHARE if stop_share is None else stop_share
    _check_pace(rate, share)
    _validate(selection, by, note)
    if dry_run.would_all_fail(selection, kind=kind):
        raise UselessRedriveError(f"{dry_run.check_selection(selection, kind=kind, now=now).summary} Nothing was sent.")
    details: dict[str, Any] = {"told": told, "rate_per_second": rate, "stop_share": share}
    check = dry_run.check_selection(selection, kind=kind, now=now)  # before the dead letters are locked
    with _action(kind.value, selection, by, note, **details) as result:
        ids, result.check = result.ids, check
        if not ids:
            return result
        if not told and (old := store.count_published_before(_select(ids), expiry.ledger_start(now))):
            raise ConfirmationNeededError(old)
        run = result.redrive = Redrive.objects.create(
            kind=kind.value,
            selection=selection.description,
            total=len(ids),
            by=by,
            note=note,
            counts={"queued": len(ids)},
            **details,
        )
        store.decide(ids, kind, by=by, note=note, redrive=run.pk)
        publish([command(run.pk)])
    log.info("redrive.started", redrive=run.pk, dead_letters=len(ids), kind=kind.value)
    return result


def _check_pace(rate_per_second: int, stop_share: float) -> None:
    if not 1 <= rate_per_second <= settings.REDRIVE_MAX_RATE:
        raise ActionRefusedError(f"rate_per_second: choose a number from 1 to {settings.REDRIVE_MAX_RATE:,}.")
    if not 0 <= stop_share <= 1:
        raise ActionRefusedError("stop_share: choose a number from 0 to 1. 0.1 means 10%.")


def alternatives(selection: Selection, *, kind: DeadLetterDecision) -> list[Action]:
    """Returns the actions that help dead letters which a redrive would not help."""
    can_readapt = kind is DeadLetterDecision.REDRIVE and not dry_run.would_all_fail(
        selection, kind=DeadLetterDecision.READAPT
    )
    return [ACTIONS[name] for name in (*(["readapt"] if can_readapt else []), "discard", "quarantine")]


def stop(*, redrive_id: int, by: str, note: str, now: datetime) -> bool:
    """Stops a redrive and returns whether it was running. Sent messages finish; the others are as before."""
    _validate(Selection(ids=(redrive_id,)), by, note)
    with transaction.atomic():
        running = Redrive.objects.filter(pk=redrive_id, state=Redrive.State.RUNNING, stop_asked_by="")
        stopped = bool(running.update(stop_asked_by=by))
        if stopped:
            details = {"redrive": redrive_id}
            store.write_audit(
                by=by, action="stop", selection=f"redrive {redrive_id}", ids=[], note=note, details=details
            )
            log.info("redrive.stop_requested", redrive=redrive_id)
        resume_abandoned()  # a worker carries out the stop, for which the redrive needs its command
    return stopped


UNDECIDED = ("", DeadLetterDecision.QUARANTINE)


@dataclass(frozen=True)
class Action:
    """An action, its permission and its service.

    effect      the sentence for a dry run; `done`: the one for the result
    unchanged   the sentence about dead letters that it left unchanged
    parameters  what the service needs besides a reason
    redrives    the kind of redrive that it starts, which is preceded by a dry run
    applies_to  the decisions that a dead letter may have; "" is none yet
    scope       the one with which its service locks dead letters
    """

    name: str
    label: str
    description: str
    permission: str
    run: Callable[..., ActionResult]
    effect: str = ""
    done: str = ""
    unchanged: str = ""
    parameters: tuple[str, ...] = ()
    redrives: DeadLetterDecision | None = None
    applies_to: tuple[str, ...] = UNDECIDED
    scope: ActionScope = DECIDING

    @property
    def is_decision(self) -> bool:
        """Returns whether it applies to undecided dead letters only."""
        return self.applies_to == UNDECIDED

    def describe_effect(self, count: int, **parameters: Any) -> str:
        """Returns “This would discard 9 dead letters.”"""
        return _fill(self.effect, count, parameters)

    def describe_result(self, count: int, *, left_out: int = 0, **parameters: Any) -> str:
        """Returns “9 dead letters discarded.”, and why others were left unchanged."""
        if not count and not left_out:
            return labels.NOTHING_CHANGED
        text = _fill(self.done, count, parameters)
        return f"{text} {self.unchanged.format(count=left_out)}" if left_out else text


def _fill(text: str, count: int, parameters: Mapping[str, Any]) -> str:
    shown = {name: utc(value) if isinstance(value, datetime) else value for name, value in parameters.items()}
    return text.format(dead_letters=count_of(count, "dead letter"), **shown)


def describe_redrive(result: ActionResult) -> str:
    """Describes a redrive that has just started: how many dead letters it sends, and which ones it leaves out."""
    assert result.redrive and result.check
    left_out = result.check.would_fail
    return (labels.REDRIVE_STARTED_PARTLY if left_out else labels.REDRIVE_STARTED).format(
        redrive=result.redrive.pk,
        total=count_of(len(result.ids), "dead letter"),
        sent=max(len(result.ids) - left_out, 0),
        left_out=left_out,
        reasons=result.check.why if left_out else "",
    )


_REDRIVE_PARAMETERS = ("told", "rate_per_second", "stop_share")
ACTIONS = {
    action.name: action
    for action in (
        Action(
            "redrive",
            "Redrive",
            "Send the messages to their subscriptions again, unchanged.",
            permission="redrive",
            run=partial(redrive, kind=DeadLetterDecision.REDRIVE),
            parameters=_REDRIVE_PARAMETERS,
            redrives=DeadLetterDecision.REDRIVE,
        ),
        Action(
            "readapt",
            "Re-adapt and redrive",
            "Reprocess the original requests with the current code.",
            permission="readapt",
            run=partial(redrive, kind=DeadLetterDecision.READAPT),
            parameters=_REDRIVE_PARAMETERS,
            redrives=DeadLetterDecision.READAPT,
        ),
        Action(
            "discard",
            "Discard",
            "Mark them so they are never processed. They stay listed until they are deleted.",
            permission="discard",
            run=discard,
            effect="This would discard {dead_letters}.",
            done="{dead_letters} discarded.",
        ),
        Action(
            "superseded",
            "Discard as superseded",
            "Discard only those for which newer data has been processed since.",
            permission="discard",
            run=discard_superseded,
            effect="This would discard {dead_letters} for which newer data has been processed since.",
            done="{dead_letters} discarded as superseded.",
            unchanged="{count:,} left unchanged: no newer data has been processed since.",
        ),
        Action(
            "quarantine",
            "Quarantine",
            "Postpone the decision until a date that you choose. Until then they raise no alarm, and actions for a"
            " whole list leave them out.",
            permission="quarantine",
            run=quarantine,
            effect="This would postpone the decision about {dead_letters} until {wake_at}.",
            done="{dead_letters} quarantined until {wake_at}.",
            parameters=("wake_at",),
        ),
        Action(
            "assign",
            "Assign",
            "Choose who decides.",
            permission="assign",
            run=assign,
            effect="This would assign {dead_letters} to {to}.",
            done="{dead_letters} assigned to {to}.",
            parameters=("to",),
            scope=ASSIGNING,
        ),
        Action(
            "comment",
            "Comment",
            "Add a comment to their audit log.",
            permission="comment",
            run=comment,
            effect="This would add a comment to the audit log of {dead_letters}.",
            done="Comment added to {dead_letters}.",
            applies_to=("", *DeadLetterDecision.values),
            scope=EVERYTHING,
        ),
        Action(
            "reopen",
            "Reopen",
            "Undo a discard or a quarantine, so that they need a decision again.",
            permission="discard",
            run=reopen,
            effect="This would reopen {dead_letters}.",
            done="{dead_letters} reopened.",
            unchanged="{count:,} left unchanged: they are neither discarded nor quarantined.",
            applies_to=(DeadLetterDecision.DISCARD, DeadLetterDecision.SUPERSEDED, DeadLetterDecision.QUARANTINE),
            scope=REOPENING,
        ),
    )
}


def check(action: Action, *, selection: Selection, now: datetime, **parameters: Any) -> None:
    """Raises ActionRefusedError if an action would refuse these parameters. Changes nothing."""
    _check_selection(selection)
    if action.redrives:
        rate, share = parameters.get("rate_per_second"), parameters.get("stop_share")
        _check_pace(1 if rate is None else rate, 0 if share is None else share)
    elif action.name == "quarantine":
        _check_wake_at(parameters["wake_at"], now)
    elif action.name == "assign":
        _check_assignee(parameters["to"])


def count_dead_letters(action: Action, selection: Selection) -> int:
    """Counts the dead letters of a selection that an action applies to."""
    decisions = None if action.is_decision else action.applies_to
    return store.count_dead_letters(selection, action.scope, decisions=decisions)


def describe_quarantines(action: Action, selection: Selection) -> list[str]:
    """Says which quarantines an action would end, and which dead letters it would leave in theirs."""
    if not action.scope.ends_quarantine:
        return []
    left_out, included = store.count_quarantined(selection)
    sentences = []
    if included:
        sentences.append(labels.ENDS_QUARANTINE.format(dead_letters=count_of(included, "dead letter")))
    if left_out:
        sentences.append(
            labels.LEAVES_OUT_QUARANTINED.format(dead_letters=count_of(left_out, "quarantined dead letter"))
        )
    return sentences


def describe_still_quarantined(count: int) -> str:
    """Returns “2 dead letters stay quarantined.”, for the result of an action."""
    return labels.ONE_STAYS_QUARANTINED if count == 1 else labels.STAY_QUARANTINED.format(count=count)


def count_superseded(selection: Selection) -> int:
    """Counts the undecided dead letters of a selection for which newer data has been applied since."""
    superseded = load_dead_letter_hooks().superseded
    return sum(len(superseded(dead_letters)) for dead_letters in store.iterate_messages(selection))
