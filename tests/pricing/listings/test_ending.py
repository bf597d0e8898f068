"""The offer of a listing that a list no longer has ends, unless newer data or another listing keeps it."""

import pytest

from pricing.catalogues.missing import missing_rows
from pricing.import_settings import ImportSettings
from pricing.listings import ending
from pricing.models import AnyOffer, CatalogueFile, Listing
from pricing.sale_states import EndReason
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import (
    LAPSED,
    MONTROSE,
    SOLD_OUT,
    at,
    case,
    only_offer,
    product,
    record,
    record_rows,
    saved,
    sent,
)

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


def remove(merchant, source_id, *, minutes):
    listings = ending.lock(merchant, [source_id])
    ending.end(merchant, listings, EndReason.NO_LONGER_LISTED, at=at(minutes), now=NOW, leaves_list=True)


@pytest.mark.parametrize(("minutes", "offer"), [case("a newer file", 1, SOLD_OUT), case("an older file", -1, 30)])
def test_a_file_that_lacks_a_listing_ends_its_offer_unless_that_is_newer(merchant, wine, minutes, offer):
    record(merchant, sent())
    remove(merchant, "1", minutes=minutes)
    assert only_offer() == offer


def test_an_older_file_does_not_give_the_offer_of_a_product_to_a_dearer_one(merchant, wine):
    record(merchant, product(25, id_="woocommerce/1"))
    saved(30, id_="woocommerce/2", system_id="woocommerce/2", minutes=1, wine=wine)
    remove(merchant, "woocommerce/1", minutes=-1)
    assert only_offer() == 25


@pytest.mark.parametrize(
    ("title", "offer"), [case("its title", MONTROSE, 30), case("another title", "Château Montrose 2016 75cl", 25)]
)
def test_a_missing_listing_keeps_its_price_unless_a_new_id_has_its_title(merchant, wine, title, offer):
    record_rows(merchant, sent(25))
    record_rows(merchant, sent(30, title, id_="2", minutes=1))
    file = CatalogueFile.objects.create(merchant=merchant, as_of=at(2), settings=ImportSettings(absent="keep"))
    missing_rows.end_absent(file, ["1"], now=NOW)
    assert only_offer() == offer


def test_a_listing_without_an_offer_lapses_together_with_one_that_has_one(merchant, wine):
    saved(title="Ch. Palmer 2016", id_="0")
    record(merchant, sent())
    ending.end(merchant, list(Listing.objects.order_by("source_id")), EndReason.AWAITS_SHOP, at=None, now=at(5))
    assert (only_offer(), Listing.objects.exclude(price=None).count()) == (LAPSED, 0)


def test_any_price_after_its_last_data_brings_a_lapsed_offer_back(merchant, wine):
    record(merchant, sent())
    ending.end(merchant, list(Listing.objects.all()), EndReason.AWAITS_SHOP, at=None, now=at(5))
    record(merchant, sent(minutes=1))
    assert AnyOffer.objects.get().withdrawn_at is None


def test_a_missing_listing_without_a_wine_loses_its_price_together_with_one_that_has_a_wine(merchant, wine):
    record_rows(merchant, sent(), sent(title="Ch. Palmer 2016", id_="2"))
    ending.end(merchant, ending.lock(merchant, ["1", "2"]), EndReason.MISSING_FROM_SHOP, at=at(1), now=NOW)
    assert (only_offer(), Listing.objects.exclude(price=None).count()) == (LAPSED, 0)
