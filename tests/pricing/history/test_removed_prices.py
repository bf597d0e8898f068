"""Wrong prices are removed from the history and restored."""

from decimal import Decimal
from io import StringIO

import pytest
from django.core.management import CommandError, call_command

from jobs.testing import run_pending
from pricing.history.daily_store import all_days
from pricing.models import PriceHistory
from tests.helpers.cast import NOW, price, wine

pytestmark = pytest.mark.django_db(transaction=True)


def run(name: str, *arguments: str) -> str:
    out = StringIO()
    call_command(name, *arguments, stdout=out, stderr=StringIO())
    return out.getvalue()


def prices() -> list[str]:
    return [str(row.price_usd) for row in PriceHistory.objects.order_by("observed_at")]


@pytest.fixture
def wrong() -> str:
    """A bottle for $15.40 between two for $154."""
    price("154.00")
    event = price("15.40", minutes=1)
    price("154.00", minutes=2)
    run_pending("price-history", "analytics-rollup")
    assert all_days("wn_4417")[0].low == Decimal("15.40")
    return event.event_id


def test_a_removed_price_stays_removed_after_a_rebuild(wrong: str) -> None:
    output = run("remove_price", "wn_4417", wrong)
    assert output == f"Removed $15.40 at mch_082, {NOW:%Y-%m-%d} 09:13 UTC\n"
    assert prices() == ["154.00", "154.00"]
    assert all_days("wn_4417")[0].low == Decimal("154.00")
    assert "The history is correct" in run("rebuild", "price-history")
    PriceHistory.objects.all().delete()
    run("rebuild", "price-history")
    assert prices() == ["154.00", "154.00"]


def test_a_removed_price_can_be_restored(wrong: str) -> None:
    run("remove_price", "wn_4417", wrong)
    assert run("remove_price", "wn_4417", wrong, "--restore").startswith("Restored $15.40")
    assert prices() == ["154.00", "15.40", "154.00"]
    assert all_days("wn_4417")[0].low == Decimal("15.40")


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["wn_4417", "evt_none"], "The history of wn_4417 has no price with the event ID evt_none."),
        (["wn_2", "WRONG"], "The history of wn_2 has no price with the event ID"),
        (["wn_4417", "WRONG", "CURRENT"], "is the current price of mch_082"),
        (["wn_4417", "WRONG", "--restore"], "No removed price of wn_4417 has the event ID"),
    ],
)
def test_unknown_and_current_prices_cannot_be_removed(wrong: str, arguments: list[str], expected: str) -> None:
    wine("2")
    current = PriceHistory.objects.latest("observed_at").event_id
    named = {"WRONG": wrong, "CURRENT": current}
    with pytest.raises(CommandError, match=expected):
        run("remove_price", *[named.get(each, each) for each in arguments])
    assert len(prices()) == 3


def test_a_removed_price_does_not_reach_the_daily_prices_later() -> None:
    price("154.00")
    wrong = price("15.40", minutes=1)
    price("154.00", minutes=2)
    run_pending("price-history")
    run("remove_price", "wn_4417", wrong.event_id)
    run_pending("analytics-rollup")
    assert all_days("wn_4417")[0].low == Decimal("154.00")
