"""A cellar follows the prices on its wines' pages, and only the market counts as a price change."""

from datetime import timedelta
from decimal import Decimal as D  # noqa: N817
from itertools import permutations

import pytest
from django.db.models import F

from pricing.models import AnyOffer, Availability, Merchant
from tests.helpers.cast import merchant, person, wine
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, offered, valuation, value
from winecellar.accounts.models import User
from winecellar.cellars.bottles.services import move_bottles
from winecellar.cellars.models import FrozenPrice, Valuation
from winecellar.cellars.valuation.history import compare_with_now, list_valuations
from winecellar.cellars.valuation.values_now import list_values

pytestmark = pytest.mark.django_db
DAY = timedelta(days=1)


@pytest.fixture(autouse=True)
def _two_shops_and_six_bottles():
    offered("45.00", hours=2000, seen=2000)
    offered("60.00", by=merchant("083", "La Cave"), hours=2000, seen=2000)
    Merchant.objects.update(created_at=SLOT - 100 * DAY)
    bottle(wine(), quantity=6)


def cheaper():
    return AnyOffer.objects.filter(merchant=merchant())


def lapse():
    cheaper().update(withdrawn_at=F("seen_at"), lapsed_at=F("seen_at"))
    at = cheaper().get().lapsed_at
    Availability.objects.create(wine=wine(), merchant_id=merchant().pk, observed_at=at, event_id="evt_lapse")


def regain():
    at = SLOT - DAY / 2
    cheaper().update(withdrawn_at=None, occurred_at=at, seen_at=at)
    Availability.objects.create(wine=wine(), merchant_id=merchant().pk, price_usd=45, observed_at=at, event_id="evt_on")


def sell_out():
    cheaper().update(withdrawn_at=SLOT - DAY / 2)


def follow_a_cheaper_shop():
    offered("30.00", by=merchant("084", "New Shop"), hours=5)


def upgrade():
    """0.3.0 froze no prices that we read, and passed over an offer of this age."""
    FrozenPrice.objects.all().delete()
    regain()


@pytest.mark.parametrize(
    ("before", "change", "total", "by_market"),
    [
        (None, lapse, 360, 0),
        (lapse, regain, 270, 0),
        (lapse, upgrade, 270, 0),
        (None, follow_a_cheaper_shop, 180, 0),
        (None, sell_out, 360, 90),
    ],
)
def test_losing_or_gaining_a_source_changes_the_value_but_is_no_price_change(before, change, total, by_market):
    if before:
        before()
    value(SLOT - DAY)
    change()
    lines = list_values(cellar(), now=SLOT)
    (last_night,) = list_valuations(cellar(), before=NIGHT, period=DAY)
    explained = compare_with_now(last_night, lines, now=SLOT).change
    assert (explained.by_market, explained.amount("matched")) == (by_market, 0)
    value()
    assert (valuation().value, valuation().price_change) == (total, by_market)


@pytest.mark.parametrize(
    ("owner", "unit"),
    [
        ({}, "45.00"),
        ({"country": "US"}, "45.00"),
        ({"country": "DE"}, "60.00"),
        ({"time_zone": "Europe/Berlin"}, "60.00"),
        ({"time_zone": "Europe/Berlin", "country": "ZZ"}, "45.00"),
        ({"includes_untaxed": True}, "30.00"),
    ],
)
def test_a_bottle_has_the_best_price_that_its_owner_sees(owner, unit):
    Merchant.objects.filter(pk=merchant().pk).update(delivers_to=["US"])
    trade = Merchant.objects.create(id="mch_trade", name="Trade", country="GB")
    offered("30.00", by=trade)
    AnyOffer.objects.filter(merchant=trade).update(tax="excluded")
    User.objects.filter(pk=person("alice").pk).update(**owner)
    bottle(wine(), inside=cellar("bob"))
    value()
    assert list_values(cellar(), now=SLOT)[0].unit_value == valuation().value / 6 == D(unit)
    assert valuation(cellar("bob")).value == 45


def test_another_country_is_neither_a_price_change_nor_a_new_match():
    Merchant.objects.filter(pk=merchant().pk).update(delivers_to=["US"])
    value()
    User.objects.filter(pk=person("alice").pk).update(country="DE")
    lines = list_values(cellar(), now=SLOT)
    (row,) = compare_with_now(valuation(), lines, now=SLOT).change.rows
    assert (row.revalued, row.matched, row.price) == (90, 0, 0)


@pytest.mark.parametrize("order", list(permutations([0, 1, 2])))
def test_the_order_in_which_nights_are_valued_does_not_matter(order):
    offered("40.00", hours=36)
    offered("23.00", hours=12)
    for days_ago in order:
        value(SLOT - days_ago * DAY)
    assert list(Valuation.objects.values_list("value", "price_change")) == [(270, 0), (240, -30), (138, -102)]


@pytest.mark.slow
def test_a_drop_during_a_long_pause_counts_once_if_the_last_night_is_valued_first():
    value(SLOT - 30 * DAY)
    offered("23.00", hours=100)
    for days_ago in (0, 2, 1):
        value(SLOT - days_ago * DAY)
    assert list(Valuation.objects.values_list("price_change", flat=True)) == [0, -132, 0, 0]


def test_only_the_prices_of_wines_in_cellars_are_frozen():
    offered("10.00", of=wine("2", name="In no cellar"))
    offered("10.00", of=wine("3", name="All drunk"))
    bottle(wine("3"), quantity=0)
    value()
    assert list(FrozenPrice.objects.values_list("wine", flat=True)) == [wine().pk]


@pytest.mark.slow
def test_moved_bottles_are_neither_removed_nor_added():
    value(SLOT - DAY)
    offered("40.00", hours=5)
    row = cellar().bottles.get()
    move_bottles(cellar=cellar(), bottle_id=row.pk, quantity=4, location="Garage", bin="", now=SLOT)
    bottle(wine(), quantity=1, created_at=SLOT)
    (before,) = list_valuations(cellar(), before=NIGHT, period=DAY)
    change = compare_with_now(before, list_values(cellar(), now=SLOT), now=SLOT).change
    assert [change.amount(cause) for cause in ("price", "removed", "added")] == [-30, 0, 40]
