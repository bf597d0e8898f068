"""What a bottle is worth, what a total rests on, and that only prices count as a change of the market."""

from datetime import timedelta
from decimal import Decimal

import pytest

from pricing.models import AnyOffer
from tests.helpers.cast import wine
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, offered, valuation, value
from winecellar.cellars.models import Bottle, Valuation, ValuationLines
from winecellar.cellars.valuation import history, nightly, values_now
from winecellar.cellars.valuation.history import compare_with_now
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.value_chart import DayValue, follow_prices
from winecellar.cellars.valuation.values_now import list_values, sum_worth
from winecellar.cellars.valuation.worth import group_bottles
from winecellar.cellars.value_sources import Source
from winecellar.cellars.weekly_email import weekly_cellar_values, weekly_price_change

pytestmark = pytest.mark.django_db
D = Decimal
DAY = timedelta(days=1)
EUROS, UNSCALED = {"currency": "EUR"}, {"scales_by_size": False}
OWN, PAID, FILE = {"own_value": "90"}, {"paid": "60", "paid_currency": "EUR"}, {"imported_value": "70"}
OLD_FILE = FILE | {"imported_value_on": NIGHT - 100 * DAY}
MAGNUM, HALF = {"size_ml": 1500}, {"size_ml": 375}
TODAY, LONG_AGO = 0, 45  # days since a shop last had the wine


@pytest.fixture(autouse=True)
def rates(monkeypatch):
    kept = {"USD": D(1), "EUR": D("0.8"), "JPY": D(150)}
    for module in (values_now, history, nightly):
        monkeypatch.setattr(module, "rates_on", lambda day: dict(kept))
    return kept


@pytest.mark.parametrize(
    ("settings", "price", "known", "amount", "source"),
    [
        ({}, ("100", TODAY), OWN | FILE | PAID, "90.00", Source.OWN),
        ({}, ("100", TODAY), FILE | PAID, "100.00", Source.OFFER),
        ({}, ("80", LONG_AGO), PAID, "80.00", Source.LAST_OFFER),
        ({}, ("80", LONG_AGO), OLD_FILE, "80.00", Source.LAST_OFFER),
        ({}, ("80", LONG_AGO), FILE, "70.00", Source.IMPORTED),
        ({}, None, FILE | PAID, "70.00", Source.IMPORTED),
        ({}, None, PAID, "75.00", Source.PAID),
        ({}, None, {}, None, Source.NONE),
        # Sizes: by volume, or not at all.
        ({}, ("100", TODAY), MAGNUM, "200.00", Source.OFFER),
        ({}, ("80", LONG_AGO), HALF, "40.00", Source.LAST_OFFER),
        (UNSCALED, ("100", TODAY), MAGNUM | PAID, "75.00", Source.PAID),
        (UNSCALED, ("100", TODAY), MAGNUM, None, Source.NONE),
        (UNSCALED, ("100", TODAY), {}, "100.00", Source.OFFER),
        # Currencies.
        (EUROS, ("100", TODAY), {}, "80.00", Source.OFFER),
        (EUROS, None, OWN, "72.00", Source.OWN),
        (EUROS, None, FILE, "56.00", Source.IMPORTED),
        (EUROS, None, PAID, "60.00", Source.PAID),
        (EUROS, None, {"paid": "5", "paid_currency": "XAU"}, None, Source.NONE),
        (EUROS, ("100", TODAY), {"own_value": "5", "own_currency": "XAU"}, "80.00", Source.OFFER),
        # Halves are rounded up. What rounds to nothing is no value, never 0.
        ({}, ("10.01", TODAY), HALF, "5.01", Source.OFFER),
        ({}, None, {"paid": "0.01", "paid_currency": "JPY"}, None, Source.NONE),
    ],
)
def test_the_first_source_that_has_a_value_counts(settings, price, known, amount, source):
    mine = cellar(**settings)
    if price:
        offered(price[0], hours=24 * 200, seen=24 * price[1])
        AnyOffer.objects.update(withdrawn_at=SLOT - price[1] * DAY if price[1] else None)
    bottle(wine(), **known)
    (line,) = list_values(mine, now=SLOT)
    assert (line.unit_value, line.source) == (amount and D(amount), source)


def test_a_total_counts_its_bottles_by_source_and_compares_only_values_that_are_not_the_price_paid():
    offered("30.00")
    bottle(wine(), quantity=3, paid="20")
    bottle(imported_value="5", paid="10")
    bottle(own_value="100", quantity=2)
    bottle(paid="7", quantity=4)
    bottle(quantity=5)
    bottle(own_value="999", quantity=0)
    worth = sum_worth(cellar(), now=SLOT)
    assert (worth.value, worth.bottles, worth.without_value) == (D(323), 15, 5)
    assert [worth.by_source[source] for source in (Source.OFFER, Source.IMPORTED, Source.OWN, Source.PAID)] == [
        3,
        1,
        2,
        4,
    ]
    assert (worth.compared, worth.paid, worth.gain, round(worth.percent)) == (4, D(70), D(25), 36)


def test_an_imported_value_is_stored_as_a_source_that_the_last_release_can_read():
    bottle(imported_value="70")
    value()
    assert set(ValuationLines.objects.get().sources) <= {1, 2, 3, 4, 9}
    assert history.list_valuation_lines(valuation())[0].source is Source.IMPORTED


def test_a_night_records_what_prices_added_but_not_what_matching_or_buying_did():
    offered("100.00", hours=100)
    offered("500.00", of=wine("2", name="Latour"), hours=100)
    bottle(wine(), quantity=2)
    unmatched = bottle(paid="10")
    value(SLOT - DAY)
    offered("110.00", hours=5)
    Bottle.objects.filter(pk=unmatched.pk).update(wine=wine("2"), linked_by="person")
    offered("300.00", of=wine("3", name="Only listed today"), hours=5)
    bottle(wine("3"))
    value()
    assert (valuation().value, valuation().price_change) == (D(1020), D(20))
    assert weekly_cellar_values([cellar().owner_id], on=NIGHT) == {cellar().owner_id: ("USD", 1020, 1000)}


def test_exchange_rates_count_only_for_prices_in_another_currency(rates):
    offered("100.00", hours=100)
    offered("50.00", of=wine("2", name="Latour"), hours=100)
    AnyOffer.objects.filter(wine=wine("2")).update(native_price=D("40.00"), native_currency="EUR")
    bottle(wine(), inside=cellar(**EUROS))
    bottle(wine("2"), quantity=1000)
    value(SLOT - DAY)
    rates["EUR"] = D("0.9")
    value()
    assert (valuation().value, valuation().price_change) == (D(40_090), D(10))


@pytest.mark.parametrize("change", [{"wine_id": "wn_2"}, {"size_ml": 1500}])
def test_another_wine_or_size_is_no_change_of_price(change):
    offered("100.00")
    offered("200.00", of=wine("2", name="Latour"))
    changed = bottle(wine())
    bottle(wine())
    value()
    Bottle.objects.filter(pk=changed.pk).update(**change)
    AnyOffer.objects.filter(wine=wine()).update(price_usd=D("101.00"))
    explained = compare_with_now(valuation(), list_values(cellar(), now=SLOT), now=SLOT).change
    assert explained.by_market == 1
    assert explained.amount("matched") == explained.total - 1


def test_a_week_with_a_night_of_the_last_release_or_of_another_currency_reports_no_change():
    mine = cellar(**EUROS)
    for days, change in ((0, "5.00"), (6, "7.00"), (7, "100.00")):
        night = {"currency": "EUR", "usd_rate": 1, "value": 1200, "bottles": 2, "without_value": 0}
        Valuation.objects.create(cellar=mine, day=NIGHT - days * DAY, price_change=change, **night)
    assert weekly_price_change(mine, on=NIGHT) == 12
    for spoiled in ({"price_change": None}, {"price_change": 7, "currency": "USD"}):
        Valuation.objects.filter(day=NIGHT - 6 * DAY).update(**spoiled)
        assert weekly_cellar_values([mine.owner_id], on=NIGHT)[mine.owner_id] == ("EUR", 1200, None)


@pytest.mark.parametrize(
    ("days", "line"),
    [
        ([(1000, 0), (100, 0)], [1000, 1000]),  # matched or bought
        ([(110, 10), (100, 0)], [110, 100]),
        ([(11, 0), (1100, 100), (1000, 0)], [11, 11, 10]),  # nearly all sold
        ([(100, 0), (0, 0), (50, 0)], [100, 100, 100]),
        ([(120, None), (100, None)], [120, 100]),
    ],
)
def test_the_chart_goes_back_from_today_by_price_changes_only(days, line):
    given = [DayValue(SLOT, D(total), None if change is None else D(change)) for total, change in days]
    assert [day.value for day in follow_prices(given)] == line


def test_groups_count_bottles_without_a_value_and_merge_the_smallest():
    lines = [ValuationLine(number, 2, D(number), Source.OFFER) for number in range(1, 5)]
    lines.append(ValuationLine(5, 3, None, Source.NONE))
    groups = group_bottles(lines, {line.bottle_id: str(line.bottle_id) for line in lines}, max_groups=3)
    assert [(one.key, one.bottles, one.value, one.percent) for one in groups] == [
        ("4", 2, 8, 40),
        ("3", 2, 6, 30),
        ("", 7, 6, 30),
    ]
    (only,) = group_bottles(lines[-1:], {5: "x"}, max_groups=3)
    assert (only.value, only.percent) == (0, 0)
