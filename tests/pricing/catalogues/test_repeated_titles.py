"""A list with one title in very many rows, as when the wrong column is taken for the title."""

from unittest import mock

import pytest

from pricing.catalogues.importing import importer
from pricing.listings.identifying import shop_listings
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


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_too_many_rows_of_one_wine_are_refused_before_any_is_matched():
    lots = [row(1, id=f"lot-{number}") for number in range(importer.MAX_ROWS_OF_NAME + 1)]
    file = taken(merchant(), csv(*lots))
    assert file.error.startswith("1,001 rows have the name “Cuvée 1”")
    assert (file.status, Listing.objects.count(), len(file.sheets)) == ("refused", 0, 1)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_lots_up_to_the_limit_other_vintages_and_other_goods_are_imported(monkeypatch):
    monkeypatch.setattr(importer, "MAX_ROWS_OF_NAME", 3)
    lots = [row(1, id=f"lot-{number}", vintage=str(2018 + number % 2)) for number in range(6)]
    cards = [row(1, id=f"card-{number}", title="Gift card") for number in range(4)]
    assert taken(merchant(), csv(*lots, *cards)).status == "done"
