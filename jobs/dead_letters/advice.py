"""Recommends what to do with dead letters, from the result of a dry run. The admin and the command both ask here."""

from __future__ import annotations

from dataclasses import dataclass

from jobs.dead_letters import dry_run, store
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.services import ACTIONS, Action
from jobs.hooks import load_dead_letter_hooks
from jobs.models.dead_letters import DeadLetterDecision

REDRIVE, READAPT = DeadLetterDecision.REDRIVE, DeadLetterDecision.READAPT


@dataclass(frozen=True)
class Advice:
    """The action to recommend for undecided dead letters, if any, and the names of the actions that help none.

    `problem`: why all of them would fail again, or "" if some may pass. `loss`: what discarding them loses, if known.
    """

    recommended: Action | None
    useless: frozenset[str]
    problem: str = ""
    loss: str = ""


def advise(selection: Selection) -> Advice:
    """Recommends the action that can send the most of a selection's first undecided dead letters, up to FIRST_CHECKED.

    Recommends discarding only dead letters that no change of our code can repair, and only after the fix.
    """
    dead_letters = next(store.iterate_messages(selection, batch=dry_run.FIRST_CHECKED), [])
    if not dead_letters:
        return Advice(None, frozenset({REDRIVE.value, READAPT.value, "superseded"}))
    checks = {kind: dry_run.check_messages(dead_letters, kind=kind) for kind in (REDRIVE, READAPT)}
    sendable = {kind: sum(not check.error for check in found) for kind, found in checks.items()}
    useless = {kind.value for kind, count in sendable.items() if not count}
    if not load_dead_letter_hooks().superseded(dead_letters):
        useless.add("superseded")
    if any(sendable.values()):
        best = READAPT if sendable[READAPT] > sendable[REDRIVE] else REDRIVE
        return Advice(ACTIONS[best.value], frozenset(useless))
    ids = [dead_letter.id for dead_letter in dead_letters]
    is_lost = all(check.is_final for check in checks[READAPT]) and _is_fix_deployed(ids)
    if not is_lost:
        return Advice(None, frozenset(useless), dry_run.describe_failures(dead_letters, checks[REDRIVE]))
    problem = dry_run.describe_failures(dead_letters, checks[READAPT])
    loss = load_dead_letter_hooks().describe_loss(dead_letters)
    return Advice(ACTIONS["discard"], frozenset(useless), problem, loss)


def _is_fix_deployed(ids: list[int]) -> bool:
    """Returns whether a redrive has left out these dead letters, or could repair others with the same error now.

    Before the fix, the cause may be the check that refused them. They would then pass without their original requests.
    """
    return all(fingerprint and _can_repair_some(fingerprint) for fingerprint in store.fingerprints_not_refused(ids))


def _can_repair_some(fingerprint: str) -> bool:
    dead_letters = next(store.iterate_messages(Selection(fingerprint=fingerprint), batch=dry_run.FIRST_CHECKED), [])
    return bool(dead_letters) and not dry_run.find_failures(dead_letters, kind=READAPT)
