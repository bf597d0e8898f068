"""An offer follows the newest word about its listings, whether a list, a webhook, the API or an operator had it."""

from decimal import Decimal

import pytest
from django.db import transaction

from pricing.catalogues.missing import missing_rows, parts
from pricing.events import LATE_PRICE_OBSERVED
from pricing.listings import ending, services
from pricing.models import AnyOffer, CatalogueSettings, HeldPrice, Listing
from pricing.offers import release_held_prices
from pricing.offers.services import record_observations
from pricing.sale_states import EndReason, SaleState
from tests.helpers.catalogues.importing import HEAD, at, csv, row, shelf, taken
from tests.helpers.pricing.listed_products import (
    LAPSED,
    SOLD_OUT,
    describe_offer,
    only_offer,
    product,
    record,
    record_rows,
    sent,
)
from tests.helpers.pricing.observed import published, seen

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]

DAY = 24
OTHERS = [row(n) for n in range(2, 10)]


@pytest.fixture
def send(merchant):
    """Imports a list with these rows of the first wine, and eight other wines."""
    shelf(9)
    return lambda *rows, hours=0, **how: taken(merchant, csv(*rows, *OTHERS), hours=hours, **how)


def offer():
    return describe_offer(AnyOffer.objects.get(wine="wn_1"))


def post(merchant, price, *, hours):
    record_observations(merchant=merchant, observations=[seen(price, at(hours), "wn_1")], attributes={}, now=at(hours))


def sell_out(merchant, *, hours):
    missed_by = at(hours) - missing_rows.SOLD_OUT_AFTER
    missing_rows._sell_out(merchant, missed_by=missed_by, fenced=transaction.atomic, now=at(hours))


@transaction.atomic
def end_first_row(merchant, *, hours):
    ending.end(merchant, ending.lock(merchant, ["sku-1"]), EndReason.NOT_CONFIRMED, at=None, now=at(hours))


@transaction.atomic
def end_unheard(merchant, reason, *, since, hours):
    ending.end_unheard(merchant, ["wn_1"], reason, seen_before=at(since), now=at(hours))


def match(source_id, wine_id, *, hours):
    listing = Listing.objects.get(source_id=source_id, wine=None)
    services.match(listing_id=listing.pk, wine_id=wine_id, by="1", now=at(hours))


def test_matching_the_row_that_replaced_a_missing_one_brings_the_offer_back(send):
    send(row(1, 30))
    send(row(1, 30, id="new", title="Grand Vin du Patron"), hours=DAY)
    assert offer() == LAPSED
    match("new", "wn_1", hours=DAY + 1)
    assert offer() == 30


def test_matching_a_product_does_not_revive_the_price_of_an_outdated_row(merchant, wine):
    record_rows(merchant, sent(25))
    record(merchant, product(30, minutes=1))
    record(merchant, product(35, "Grand Vin du Patron 2016 75cl", id_="woocommerce/2", minutes=2))
    assert only_offer() == 30
    match("woocommerce/2", wine.pk, hours=1)
    assert only_offer() in (30, 35)


def test_a_listing_that_we_end_loses_the_offer_after_its_held_price_was_released(merchant, send):
    send(row(1, 300), row(1, 310, id="other"))
    send(row(1, 25), row(1, 310, id="other"), hours=DAY)
    release_held_prices.release(held_id=HeldPrice.objects.get().pk, by="1", now=at(DAY + 1))
    assert offer() == 25
    end_first_row(merchant, hours=DAY + 2)
    assert offer() != 25


def test_a_listing_that_we_end_loses_an_offer_from_before_the_upgrade(merchant, send):
    send(row(1, 25), row(1, 30, id="other"))
    AnyOffer.objects.update(listed_at=None)  # as the migrations leave it
    end_first_row(merchant, hours=1)
    assert offer() == 30


def test_a_late_webhook_does_not_end_an_offer_that_a_newer_list_has_confirmed(merchant, send):
    send(row(1, 30))
    record(merchant, product(30, "Cuvée 1 2019 75cl", minutes=1))
    send(row(1, 30), hours=2)
    record(merchant, product(30, "Cuvée 1 2019 75cl", minutes=60, in_stock=False))
    assert offer() == 30


def test_a_late_rise_of_the_cheapest_product_reaches_the_offer(merchant, wine):
    record(merchant, product(25))
    record(merchant, product(30, id_="woocommerce/2", minutes=2))
    record(merchant, product(40, minutes=1))
    assert only_offer() == 30


def test_a_sold_out_row_that_leaves_the_list_stays_out_of_stock(merchant):
    shelf(9)
    others = [f"{each},5" for each in OTHERS]
    for hours, rows in enumerate([[f"{row(1)},5"], [f"{row(1)},0"], []]):
        taken(merchant, csv(*rows, *others, head=f"{HEAD},stock"), hours=hours)
    assert (offer(), Listing.objects.get(source_id="sku-1").state) == (SOLD_OUT, SaleState.OUT_OF_STOCK)


def test_a_sold_out_row_that_leaves_the_list_does_not_extend_the_week_of_another(merchant, send):
    send(row(1, 30), row(1, "", id="other"))
    send(row(1, "", id="other"), hours=DAY)
    send(hours=6 * DAY)
    sell_out(merchant, hours=9 * DAY)
    assert offer() == SOLD_OUT


def test_a_row_that_returns_unreadable_and_leaves_again_is_out_of_stock_after_a_week(merchant, send):
    send(row(1, 30))
    send(hours=DAY)
    assert send(row(1, "-30"), hours=2 * DAY).rejected == 1
    send(hours=3 * DAY)
    sell_out(merchant, hours=30 * DAY)
    assert offer() == SOLD_OUT


def test_a_row_that_stays_unreadable_does_not_end_a_price_from_the_api(merchant, send):
    unreadable = f"{row(1, 30)},x,y,z"
    send(row(1, 30))
    assert send(unreadable, hours=DAY).unread == 1
    post(merchant, "28", hours=DAY + 1)
    send(unreadable, hours=2 * DAY)
    assert offer() == 28


def test_a_kept_price_from_the_api_outlasts_the_week_of_a_missing_row(merchant, send):
    send(row(1, 30), absent="keep")
    assert send(row(1, "-30"), hours=DAY).rejected == 1
    post(merchant, "28", hours=DAY + 1)
    send(hours=2 * DAY)
    assert offer() == 28
    sell_out(merchant, hours=10 * DAY)
    assert offer() == 28


def test_a_kept_row_that_has_long_been_missing_is_out_of_stock_once_we_stop_believing_it(merchant, send):
    send(row(1, 30), absent="keep")
    send(hours=DAY)
    end_unheard(merchant, EndReason.MERCHANT_SILENT, since=30 * DAY, hours=60 * DAY)
    assert offer() == LAPSED
    sell_out(merchant, hours=60 * DAY + 1)
    assert offer() == SOLD_OUT


def test_the_end_of_a_week_does_not_hold_a_rejected_price_again(merchant, send):
    send(row(1, 30), row(1, 31, id="other"))
    send(row(1, 3100, id="other"), hours=DAY)
    release_held_prices.reject(held_id=HeldPrice.objects.get().pk)
    sell_out(merchant, hours=9 * DAY)
    assert not HeldPrice.objects.exists()


def test_restoring_a_part_adds_no_history_beside_a_newer_price_from_the_api(merchant, send):
    send(row(1, 30))
    taken(merchant, csv(*OTHERS[:3]), hours=DAY)
    assert offer() == LAPSED
    post(merchant, "28", hours=DAY + 1)
    CatalogueSettings.objects.update(short_files="parts")
    parts.restore(merchant, now=at(DAY + 2))
    assert offer() == 28
    assert LATE_PRICE_OBSERVED not in [message["type"] for message in published()]


def test_a_price_that_the_last_release_took_from_the_api_outlasts_the_week_of_a_missing_row(merchant, send):
    send(row(1, 30))
    send(hours=DAY)
    returned = {"withdrawn_at": None, "price_usd": Decimal(28), "occurred_at": at(2 * DAY), "seen_at": at(2 * DAY)}
    AnyOffer.objects.filter(wine="wn_1").update(**returned)  # 0.15.0 does not know `listed_at`
    assert offer() == 28
    sell_out(merchant, hours=9 * DAY)
    assert offer() == 28


def test_a_late_list_does_not_put_a_listing_on_sale_that_we_have_stopped_believing(merchant, send):
    send(row(1, 30))
    send(row(1, 30), hours=2 * DAY)
    end_unheard(merchant, EndReason.SHOP_PAUSED, since=3 * DAY, hours=5 * DAY)
    send(row(1, 20), hours=DAY)
    assert (offer(), Listing.objects.get(source_id="sku-1").price) == (LAPSED, None)
