"""Prices in other currencies are converted at the rate of their day, and held without one."""

from decimal import Decimal

import pytest
from django.test import Client

from pricing.models import AnyOffer, HeldPrice, Listing
from pricing.offers import release_held_prices
from pricing.offers.services import record_observations
from tests.helpers.catalogues.importing import at, counts, csv, prices, row, shelf, taken
from tests.helpers.pricing.observed import as_an_older_release, load_rates, published, seen

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DAYS = ("2026-03-14", "2026-03-15", "2026-03-16")


def euros(n, price=20, **overrides):
    return row(n, price, currency="EUR", **overrides)


def offers():
    rows = AnyOffer.objects.order_by("wine_id").values_list("wine_id", "price_usd", "native_price", "native_currency")
    return [(wine_id, str(dollars), str(native), currency) for wine_id, dollars, native, currency in rows]


@pytest.mark.parametrize(("tax", "expected"), [("included", "with tax"), ("excluded", "without sales tax"), ("", None)])
def test_the_wine_page_shows_whether_a_price_includes_tax(merchant, tax, expected):
    shelf(1)
    taken(merchant, csv(row(1)), tax=tax)
    assert AnyOffer.objects.get().tax == tax
    page = Client().get("/wines/wn_1").content.decode()
    shown = [words for words in ("with tax", "without sales tax") if f">{words}</small>" in page]
    assert shown == [expected] * bool(expected)


def test_a_new_tax_setting_updates_the_offers_without_new_events(merchant):
    shelf(2)
    taken(merchant, csv(row(1), row(2)))
    taken(merchant, csv(row(1), row(2)), hours=24, tax="excluded")
    assert set(AnyOffer.objects.values_list("tax", flat=True)) == {"excluded"}
    assert len(published()) == 2, "a price that is the same is no news"


def test_a_price_in_euros_is_published_in_dollars_at_the_rate_of_its_day(merchant):
    load_rates(DAYS[0], USD="1.10")
    shelf(1)
    assert counts(taken(merchant, csv(euros(1)))) == {"changed": 1}
    assert offers() == [("wn_1", "22.00", "20.00", "EUR")]
    [message] = published()
    assert (str(message["body"]["new_price_usd"]), str(message["body"]["native_price"])) == ("22.00", "20.00")


def test_a_new_exchange_rate_alone_changes_no_price(merchant):
    load_rates(DAYS[0], USD="1.10")
    shelf(2)
    data = csv(euros(1), euros(2, 30))
    taken(merchant, data)
    before = offers(), published(), list(Listing.objects.order_by("pk").values())
    load_rates(DAYS[1], USD="1.25")
    assert counts(taken(merchant, data, hours=24)) == {"unchanged": 2}
    assert (offers(), published(), list(Listing.objects.order_by("pk").values())) == before
    assert set(AnyOffer.objects.values_list("seen_at", flat=True)) == {at(24)}


def test_a_changed_price_is_published_at_the_rate_of_the_new_day(merchant):
    load_rates(DAYS[0], USD="1.10")
    shelf(2)
    taken(merchant, csv(euros(1), euros(2)))
    load_rates(DAYS[1], USD="1.25")
    assert counts(taken(merchant, csv(euros(1), euros(2, 18)), hours=24)) == {"changed": 1, "unchanged": 1}
    assert prices() == {"wn_1": "22.00", "wn_2": "22.50"}


def test_a_price_that_an_older_release_held_is_published_once(merchant):
    shelf(1)
    data = csv(euros(1))
    for night in range(2):
        with as_an_older_release():
            assert counts(taken(merchant, data, hours=24 * night)) == {"held": 1}
    held = HeldPrice.objects.get()
    assert (held.cause, held.native_price, held.native_currency, held.seen_at) == ("no_rate", 20, "EUR", at(24))
    assert (prices(), published()) == ({}, [])
    load_rates(DAYS[0], USD="1.10")
    assert release_held_prices.release_convertible(now=at(30)) == 1
    assert prices() == {"wn_1": "22.00"}
    assert counts(taken(merchant, data, hours=48)) == {"unchanged": 1}
    assert len(published()) == 1


def test_a_merchant_can_change_its_currency(merchant):
    load_rates(DAYS[0], USD="1.10")
    shelf(2)
    taken(merchant, csv(row(1, 22), row(2, 22)))
    file = taken(merchant, csv(euros(1), euros(2, 21)), hours=24)
    assert counts(file) == {"changed": 2}  # also the 20 euros that are 22 dollars
    assert offers() == [("wn_1", "22.00", "20.00", "EUR"), ("wn_2", "23.10", "21.00", "EUR")]
    assert counts(taken(merchant, csv(euros(1), euros(2, 21)), hours=48)) == {"unchanged": 2}


def test_the_same_amount_in_another_currency_is_another_price(merchant):
    load_rates(DAYS[0], USD="1.10")
    shelf(1)
    data = csv(euros(1))
    taken(merchant, data)
    record_observations(merchant=merchant, observations=[seen("20.00", at(12), "wn_1")], attributes={}, now=at(12))
    assert prices() == {"wn_1": "20.00"}
    assert counts(taken(merchant, data, hours=24)) == {"changed": 1}
    assert offers() == [("wn_1", "22.00", "20.00", "EUR")]


@pytest.mark.parametrize(("dollars", "cheapest"), [(21, "21.00"), (23, "22.00")])
def test_the_cheaper_of_two_currencies_stays_when_rates_change(merchant, dollars, cheapest):
    load_rates(DAYS[0], USD="1.10")
    shelf(1)
    data = csv(euros(1), row(1, dollars, id="sku-b"))
    taken(merchant, data)
    assert prices() == {"wn_1": cheapest}
    count = len(published())
    for night, rate in ((1, "1.02"), (2, "1.40")):
        load_rates(DAYS[night], USD=rate)
        assert counts(taken(merchant, data, hours=24 * night)) == {"unchanged": 2}
    assert prices() == {"wn_1": cheapest}
    assert len(published()) == count


def test_a_price_in_yen_may_exceed_the_largest_dollar_price(merchant):
    load_rates(DAYS[0], USD="1.10", JPY="160")
    shelf(1)
    taken(merchant, csv(row(1, "200000000", currency="JPY")))
    assert AnyOffer.objects.get().native_price == Decimal("200000000.00")
    assert prices() == {"wn_1": "1375000.00"}
