"""Recommends what to do with dead letters, from the result of a dry run."""

from __future__ import annotations

from dataclasses import dataclass

from jobs.dead_letters import dry_run, store
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.services import ACTIONS, Action
from jobs.hooks import load_dead_letter_hooks
from jobs.models.dead_letters import DeadLetterDecision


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
    """Checks the first undecided dead letters of a selection, at most FIRST_CHECKED.

    Recommends discarding only dead letters that no change of our code can repair, and only after the fix.
    """
    dead_letters = next(store.iterate_messages(selection, batch=dry_run.FIRST_CHECKED), [])
    kinds = (DeadLetterDecision.REDRIVE, DeadLetterDecision.READAPT)
    failures = {kind.value: dry_run.find_failures(dead_letters, kind=kind) for kind in kinds}
    useless = {name for name, found in failures.items() if found or not dead_letters}
    if not dead_letters or not load_dead_letter_hooks().superseded(dead_letters):
        useless.add("superseded")
    if not dead_letters:
        return Advice(None, frozenset(useless))
    if helpful := [name for name in failures if name not in useless]:
        return Advice(ACTIONS[helpful[0]], frozenset(useless))
    last = failures[DeadLetterDecision.READAPT.value]
    is_lost = all(check.is_final for check in last) and _is_fix_deployed(
        [dead_letter.id for dead_letter in dead_letters]
    )
    if not is_lost:
        problem = dry_run.describe_failures(dead_letters, failures[DeadLetterDecision.REDRIVE.value])
        return Advice(None, frozenset(useless), problem)
    loss = load_dead_letter_hooks().describe_loss(dead_letters)
    return Advice(ACTIONS["discard"], frozenset(useless), dry_run.describe_failures(dead_letters, last), loss)


def _is_fix_deployed(ids: list[int]) -> bool:
    """Returns whether a redrive has left out these dead letters, or could repair others with the same error now.

    Before the fix, the cause may be the check that refused them. They would then pass without their original requests.
    """
    return all(fingerprint and _can_repair_some(fingerprint) for fingerprint in store.fingerprints_not_refused(ids))


def _can_repair_some(fingerprint: str) -> bool:
    dead_letters = next(store.iterate_messages(Selection(fingerprint=fingerprint), batch=dry_run.FIRST_CHECKED), [])
    return bool(dead_letters) and not dry_run.find_failures(dead_letters, kind=DeadLetterDecision.READAPT)
