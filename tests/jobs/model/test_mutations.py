"""Tests the real SQL and code with one planted bug at a time: each must break the guarantee in its table row.

First every scenario passes on the unchanged code. Then each bug must make its scenario fail with the expected invariant
and no other error.
"""

from collections.abc import Callable, Iterator

import pytest

from jobs.models import DeadLetter
from tests.jobs.model.mutations import MUTATIONS, Mutation
from tests.jobs.model.stage import reset

pytestmark = pytest.mark.django_db(transaction=True)
SCENARIOS = sorted({mutation.scenario for mutation in MUTATIONS}, key=lambda scenario: scenario.__name__)
# These try many crashes or races and take seconds.
SLOW = {
    "a_worker_may_die_at_any_statement",
    "a_redrive_survives_a_crash_at_any_statement",
    "the_newest_transaction_is_not_overtaken_when_it_drew_its_id_first",
}


@pytest.fixture(autouse=True)
def _stage(queue_db: None) -> Iterator[None]:
    reset()
    yield
    DeadLetter.objects.all().delete()


def test_every_bug_can_be_planted() -> None:
    """Finds edits of code that has changed, also of those that `make test` does not try."""
    for mutation in MUTATIONS:
        with pytest.MonkeyPatch.context() as patch:
            mutation.plant(patch)


@pytest.mark.parametrize(
    "scenario",
    [pytest.param(each, marks=pytest.mark.soak) if each.__name__ in SLOW else each for each in SCENARIOS],
    ids=lambda scenario: scenario.__name__,
)
def test_the_code_as_it_is_keeps_the_promise(scenario: Callable[[], None]) -> None:
    scenario()


@pytest.mark.slow
@pytest.mark.cases(10)
@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda mutation: mutation.name.replace(" ", "_"))
def test_the_code_with_a_bug_planted_breaks_the_promise(mutation: Mutation, monkeypatch: pytest.MonkeyPatch) -> None:
    mutation.plant(monkeypatch)
    with pytest.raises(AssertionError) as caught:
        mutation.scenario()
    assert str(caught.value).startswith(mutation.rule), caught.value
    print(f"\n{mutation.name}: {caught.value}")
