"""Tests every state that the queue's protocols can reach in small models: no rule is broken, and work can always end.

Then the same with one planted bug at a time, which the search must find. `-s` prints the shortest history to each bug.
"""

from dataclasses import replace
from functools import cache

import pytest

from tests.model.batch_protocol import Batches
from tests.model.effect_protocol import Effects
from tests.model.lease_protocol import Leases
from tests.model.publishing import Publishing
from tests.model.statespace import Result, TooLargeError, search
from tests.model.variants import PlantedBug

# The possible faults of each configuration. All have two workers and any pause. None has every fault, which would be
# millions of states; each pair of faults occurs in some configuration. The large ones run in the soak.
SMALL = {
    "two messages of a key, late commits, marks, deaths, failures": Batches(
        "aa", late=True, marks=True, crash=True, transient=True
    ),
    "one message, three receives, all faults": Batches(
        "a", max_receives=3, late=True, aborts=True, marks=True, transient=True, permanent=True, crash=True, redrives=1
    ),
    "two messages of a key, two subscriptions": Batches("aa", subs=2),
    "the first of three kills its workers": Batches("aab", poison=0, late=True, max_receives=3),
    "the second of three kills its workers": Batches("aab", poison=1, late=True, max_receives=3),
    "the third of three kills its workers": Batches("aab", poison=2, late=True, max_receives=3),
    "leases: one message, all faults": Leases(
        "a", crash=True, transient=True, permanent=True, redrives=1, late=True, aborts=True
    ),
    "leases: two messages, deaths, failures": Leases("ab", crash=True, transient=True),
    "leases: the second of three kills its workers": Leases("abc", poison=1),
    "effects: one message, all faults": Effects(kills=True, restarts=True, outages=True, mistakes=True),
    "effects: one that never ends, beside another": Effects(2, workers=1, kills=True, restarts=True, endless=True),
}
LARGE = {
    "three messages, two keys, late commits, low-water marks": Batches("aab", late=True, marks=True),
    "three messages, two keys, failures of both kinds": Batches("aab", transient=True, permanent=True),
    "three messages, two keys, deaths": Batches("aab", crash=True),
    "two messages of a key, deaths, failures, redrive": Batches(
        "aa", crash=True, transient=True, permanent=True, redrives=1
    ),
    "two keys, late commits, aborts, marks, deaths": Batches("ab", late=True, aborts=True, marks=True, crash=True),
    "one message, two subscriptions, deaths, failures, redrive": Batches(
        "a", subs=2, crash=True, transient=True, permanent=True, redrives=1
    ),
    "leases: three messages, deaths, failures": Leases("aab", crash=True, transient=True),
    "effects: two messages, one of them endless, all faults": Effects(
        2, kills=True, restarts=True, outages=True, mistakes=True, endless=True
    ),
}

# The smallest configuration in which each bug does harm, and the invariant that it breaks ("stuck": work never ends).
CAUGHT: dict[PlantedBug, tuple[Publishing | Effects, str]] = {
    PlantedBug.HEAD_IGNORES_BACKOFF: (Batches("aa", transient=True), "I5"),
    PlantedBug.DEATH_UNCHARGED: (Batches("a", poison=0), "stuck"),
    PlantedBug.FAILURE_IS_A_DEATH: (Batches("a", transient=True, max_receives=3), "I7"),
    PlantedBug.SUSPECTS_TOGETHER: (Batches("ab", poison=0), "I7"),
    PlantedBug.EFFECT_FIRST: (Batches("a", crash=True), "I3"),
    PlantedBug.DELETION_FIRST: (Batches("a", crash=True), "I1"),
    PlantedBug.LEDGER_FIRST: (Batches("a", crash=True), "I1"),
    PlantedBug.LEDGER_MISSING: (Batches("a", permanent=True, redrives=2), "I3"),
    PlantedBug.LEDGER_BY_MESSAGE_ONLY: (Batches("a", subs=2), "I1"),
    PlantedBug.DEAD_LETTER_DELETES_FIRST: (Batches("a", permanent=True, crash=True), "I1"),
    PlantedBug.DEAD_LETTER_INSERTS_FIRST: (Batches("a", permanent=True, crash=True), "I1"),
    PlantedBug.CLAIM_UNCOUNTED: (Leases("a", poison=0), "stuck"),
    PlantedBug.CLAIM_SUSPECTS_TOGETHER: (Leases("ab", poison=0), "I7"),
    PlantedBug.CLAIM_BY_WORKERS_CLOCK: (Leases("a"), "I6"),
    PlantedBug.ACK_WITHOUT_TOKEN: (Leases("a"), "I6"),
    PlantedBug.PUT_BACK_WITHOUT_TOKEN: (Leases("a", transient=True), "I6"),
    PlantedBug.DEAD_LETTER_WITHOUT_TOKEN: (Leases("a", permanent=True), "I6"),
    PlantedBug.STOP_LEAVES_LEASES: (Effects(restarts=True), "I7"),
    PlantedBug.STOP_GIVES_BACK_RESULTS: (Effects(restarts=True), "I9"),
    PlantedBug.LEASE_TAKEN_AFTER_OUTAGE: (Effects(outages=True), "I7"),
    PlantedBug.FAILED_RECORD_PUTS_BACK: (Effects(mistakes=True), "I9"),
    PlantedBug.SETTLING_DEPENDS_ON_HOOK: (Effects(mistakes=True), "stuck"),
    PlantedBug.SUSPECT_STOPS_ITS_WORKER: (Effects(2, workers=1, kills=True, endless=True), "stuck"),
    PlantedBug.OUTBOX_ON_COMMIT: (Batches("a", late=True), "I1"),
    PlantedBug.ACCEPTED_BEFORE_COMMIT: (Batches("a", late=True, aborts=True), "I1"),
    PlantedBug.MARK_UNGATED: (Batches("ab", workers=1, late=True, marks=True), "stuck"),
    PlantedBug.MARK_IS_A_CURSOR: (Batches("ab", workers=1, late=True, marks=True), "stuck"),
    PlantedBug.XID_AFTER_ID: (Batches("abc", workers=1, late=True, marks=True), "stuck"),
    PlantedBug.ID_BEFORE_LOCK: (Batches("aa", late=True), "I5"),
    PlantedBug.REDRIVE_CLEARS_LEDGER: (Batches("a", permanent=True, redrives=2), "I3"),
    PlantedBug.REDRIVE_KEEPS_COUNT: (Batches("a", permanent=True, redrives=1), "I7"),
    PlantedBug.REDRIVE_REUSES_ID: (Batches("ab", workers=1, permanent=True, redrives=1, marks=True), "stuck"),
}


@cache
def unbroken(setup: Publishing | Effects) -> Result:
    return search(setup)


def described(result: Result) -> str:
    return f"{result.states:,} states, {result.transitions:,} transitions, {result.depth} steps deep"


@pytest.mark.parametrize("name", [*SMALL, *(pytest.param(name, marks=pytest.mark.soak) for name in LARGE)])
def test_no_reachable_state_breaks_a_rule_and_the_work_can_always_be_finished(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    result = unbroken((SMALL | LARGE)[name])
    with capsys.disabled():
        print(f"\n{name}: {described(result)}")
    assert result.counterexample is None, result.counterexample
    assert result.done > 0


@pytest.mark.cases(12)
@pytest.mark.parametrize(
    "bug",
    list(PlantedBug),
    ids=lambda bug: bug.name.lower(),
)
def test_the_search_finds_every_planted_bug_and_nothing_without_it(bug: PlantedBug) -> None:
    setup, harm = CAUGHT[bug]
    found = search(replace(setup, broken=bug)).counterexample
    assert found is not None, f"the search does not notice: {bug}"
    print(f"\n{bug}:\n{found}")
    assert found.rule.startswith("the work can never be finished" if harm == "stuck" else harm), found
    assert unbroken(setup).counterexample is None


def test_a_space_that_does_not_end_within_its_bound_is_an_error_and_not_a_success() -> None:
    with pytest.raises(TooLargeError):
        search(Batches("aab", crash=True), bound=1_000)
