"""An arrival is a wine that a shop has newly put on sale, and not one that we have only got to know."""

import pytest

from pricing.listings.services import match
from pricing.models import Arrival, Listing
from tests.helpers.catalogues.importing import at, csv, row, shelf, taken

pytestmark = pytest.mark.django_db(transaction=True)


def arrived():
    return set(Arrival.objects.values_list("wine_id", flat=True))


@pytest.mark.slow
def test_only_a_wine_that_a_later_list_adds_arrives(merchant):
    shelf(3)
    taken(merchant, csv(row(1), row(2)))
    taken(merchant, csv(row(1, 18), row(2), row(3)), hours=24)
    assert list(Arrival.objects.values_list("wine_id", "arrived_at")) == [("wn_3", at(24))]


@pytest.mark.slow
def test_a_wine_that_returns_does_not_arrive(merchant):
    shelf(2)
    for hours, rows in enumerate([(row(1), row(2)), (row(1),), (row(1), row(2, 25))]):
        taken(merchant, csv(*rows), hours=hours, absent="withdraw", smallest_share=1)
    assert arrived() == set()


def test_the_next_vintage_under_the_same_id_arrives(merchant):
    merchant.adds_wines = True
    merchant.save()
    taken(merchant, csv(row(1, title="Domaine Essai Brovane")))
    taken(merchant, csv(row(1, title="Domaine Essai Brovane", vintage="2020")), hours=24)
    assert arrived() == {Listing.objects.get(wine__vintage=2020).wine_id}


@pytest.mark.slow
def test_a_listing_that_is_matched_late_does_not_arrive(merchant):
    shelf(2)
    taken(merchant, csv(row(1), row(9, title="Unknown")))
    match(listing_id=Listing.objects.get(wine=None).pk, wine_id="wn_2", by="test", now=at(24))
    assert arrived() == set()
