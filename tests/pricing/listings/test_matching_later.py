"""A stored listing that gets its wine later brings the price that it has kept."""

from types import SimpleNamespace

import pytest
from django.db import transaction

from pricing.listings import scheduled_jobs, services
from pricing.listings.results import KeptReason
from pricing.models import AnyOffer, Listing
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.listed_products import case, only_offer, saved
from tests.helpers.pricing.observed import make_offer

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
RUN = SimpleNamespace(fenced=transaction.atomic)


@pytest.mark.parametrize(
    ("details", "wine_id"),
    [
        case("a year", {"vintage": "2016", "size": "75cl"}, "wn_4417"),
        case("no vintage", {"vintage": "NV", "size": "75cl"}, "wn_nv"),
        case("a magnum", {"vintage": "2016", "size": "Magnum"}, "wn_magnum"),
    ],
)
def test_a_listing_that_is_no_longer_unclear_keeps_what_its_fields_said(merchant, wine, details, wine_id):
    cast.wine("nv", vintage=None)
    cast.wine("magnum", size_ml=1500)
    old = saved(title="Ch. Montrose", details=details, unclear="size: by an earlier rule")
    list(scheduled_jobs.match_in_chunks(Listing.objects.all(), RUN))
    assert AnyOffer.objects.values_list("wine", "price_usd").get() == (wine_id, 30)
    assert Listing.objects.get().non_vintage is old.non_vintage


def test_a_clear_listing_is_not_read_again_since_its_title_may_lack_what_its_list_said(merchant, wine):
    saved(title="Ch. Montrose 2016 6x75cl", details={"is_per_bottle": True})
    list(scheduled_jobs.match_in_chunks(Listing.objects.all(), RUN))
    assert AnyOffer.objects.values_list("terms", "price_usd").get() == ("", 30)


def test_a_listing_that_is_deleted_before_its_chunk_is_locked_is_skipped(merchant):
    def delete_first():
        Listing.objects.all().delete()
        return transaction.atomic()

    saved()
    assert list(scheduled_jobs.match_in_chunks(Listing.objects.all(), SimpleNamespace(fenced=delete_first))) == [1]


def test_matching_a_listing_without_any_data_leaves_the_offer_as_it_is(merchant, wine):
    make_offer(merchant, wine, "189.00")
    listing = saved(None, minutes=None)
    assert services.match(listing_id=listing.pk, wine_id=wine.pk, by="7", now=NOW).kept is KeptReason.NO_PRICE
    assert (Listing.objects.get().wine, only_offer()) == (wine, 189)
