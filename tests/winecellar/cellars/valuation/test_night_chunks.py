"""A night freezes, compares and deletes its prices in chunks, and may be interrupted between any two."""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from itertools import pairwise

import pytest

from jobs.errors import LockLostError
from pricing.models import Merchant
from tests.helpers.cast import merchant, person, wine
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, losing_lock, offered, unfenced, valuation, value
from winecellar.accounts.models import User
from winecellar.cellars.models import FrozenPrice, Valuation
from winecellar.cellars.valuation import night_prices, nightly

pytestmark = [pytest.mark.django_db, pytest.mark.promise, pytest.mark.slow]

DAY = timedelta(days=1)
THREE_NIGHTS = [(150, 0), (120, -30), (60, -60)]


@pytest.fixture(autouse=True)
def three_falling_wines(monkeypatch: pytest.MonkeyPatch) -> None:
    """Alice has a bottle of each. They cost $50, $40 and $20 on the three nights up to SLOT."""
    monkeypatch.setattr(night_prices, "WINES_PER_CHUNK", 2)
    monkeypatch.setattr(nightly, "PURGE_CHUNK", 2)
    for number in "123":
        held = wine(number, name=f"Wine {number}")
        bottle(held)
        for price, hours in (("50.00", 60), ("40.00", 36), ("20.00", 12)):
            offered(price, of=held, hours=hours)


def nights() -> list[tuple[object, ...]]:
    return list(Valuation.objects.values_list("value", "price_change"))


def interrupt(days_ago: int, *, after: int) -> None:
    with pytest.raises(LockLostError):
        value(SLOT - days_ago * DAY, fenced=losing_lock(after=after))


def test_no_transaction_stores_or_deletes_more_than_a_chunk_of_prices() -> None:
    value()
    value(SLOT + 20 * DAY)
    counts = []

    @contextmanager
    def counting() -> Iterator[None]:
        with unfenced():
            yield
        counts.append(FrozenPrice.objects.count())

    value(SLOT + 21 * DAY, fenced=counting)
    assert [after - before for before, after in pairwise(counts) if after != before] == [2, 1, -2, -1]


def test_a_price_is_frozen_only_for_the_countries_in_which_the_wine_is_held() -> None:
    Merchant.objects.update(delivers_to=["US"])
    offered("70.00", of=wine("3"), by=merchant("083", "La Cave"))
    bottle(wine("3"), inside=cellar("bob"))
    User.objects.filter(pk=person("bob").pk).update(country="DE")
    value()
    assert (valuation().value, valuation(cellar("bob")).value) == (60, 70)
    assert FrozenPrice.objects.count() == 4


def test_a_half_frozen_night_keeps_its_prices_and_gets_the_others_as_of_its_slot() -> None:
    interrupt(0, after=2)
    assert (FrozenPrice.objects.filter(day=NIGHT).count(), nights()) == (2, [])
    offered("1.00", of=wine("1"), hours=1)
    offered("1.00", of=wine("3"), hours=-1)
    value()
    assert valuation().value == 60


@pytest.mark.parametrize("order", [(2, 0), (0, 2)])
@pytest.mark.parametrize("transactions", [1, 2])
def test_a_half_frozen_night_hides_no_price_change(transactions: int, order: tuple[int, int]) -> None:
    interrupt(1, after=transactions)
    for days_ago in order:
        value(SLOT - days_ago * DAY)
    assert nights() == [(150, 0), (60, -90)]
    value(SLOT - DAY)
    assert nights() == THREE_NIGHTS


@pytest.mark.parametrize("transactions", [4, 5, 6, 7])
def test_a_night_that_was_interrupted_while_it_corrected_the_next_one_finishes_that(transactions: int) -> None:
    value(SLOT - 2 * DAY)
    value()
    interrupt(1, after=transactions)
    value(SLOT - DAY)
    assert nights() == THREE_NIGHTS
