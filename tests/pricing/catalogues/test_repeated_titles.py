"""A list with one title in very many rows, as when the wrong column is taken for the title."""

from unittest import mock

import pytest

from pricing.listings import shop_listings
from pricing.models import Listing
from pricing.names import likeness, matching
from tests.helpers.cast import merchant
from tests.helpers.catalogues.importing import csv, row, shelf, taken


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_row_is_not_compared_with_each_earlier_row_of_its_title(settings, monkeypatch):
    compare, contradict = mock.Mock(wraps=likeness.compare), mock.Mock(wraps=likeness.contradict)
    monkeypatch.setattr(matching, "compare", compare)
    monkeypatch.setattr(matching, "contradict", contradict)
    monkeypatch.setattr(shop_listings, "contradict", contradict)
    shelf(1)

    def comparisons_for(rows):
        settings.CATALOGUE_CHUNK = rows // 2
        before = compare.call_count + contradict.call_count
        lots = [row(1, f"20.{number:02}", id=f"lot-{number}") for number in range(rows)]
        taken(merchant(str(rows), f"Shop {rows}"), csv(*lots))
        return compare.call_count + contradict.call_count - before

    few, many = comparisons_for(10), comparisons_for(100)
    assert many < 15 * few
    assert Listing.objects.filter(wine="wn_1").count() == 110
