"""Price filters and the order by price go by the prices that the reader sees."""

from decimal import Decimal

import pytest
from django.utils import timezone

from jobs.lib.database import execute
from jobs.testing import run_pending
from pricing import family_lists
from pricing.currencies import display_currency
from pricing.models import AnyOffer, Merchant, WineDocument
from pricing.search import index, pages
from pricing.search.pages import BY_PRICE
from pricing.search.query import Query
from pricing.search.results import list_results
from pricing.shopper import Shopper
from tests.helpers.families.shops import sell, wine_of

pytestmark = [pytest.mark.slow, pytest.mark.django_db(transaction=True)]

IN_FRANCE = Shopper(country="FR")
IN_GERMANY = Shopper(country="DE")


def sell_chateaux(shop, prices):
    sell(shop, {f"Château {name}": price for name, price in prices.items()})
    run_pending()


@pytest.fixture(autouse=True)
def _wines():
    sell_chateaux("near", {"Lestage 2016": 90, "Cantemerle 2016": 50, "Potensac 2016": 30, "Lanessan 2015": 70})
    sell_chateaux("far", {"Lestage 2016": 48, "Meyney 2016": 20, "Lanessan 2018": 40, "Potensac 2016": 55})
    Merchant.objects.filter(pk="mch_far").update(delivers_to=["FR"])


def list_prices(reader, **filters):
    """Returns the prices in the rows of all pages, with None for a row without a price."""
    query = Query(one_per_family=True, **filters)
    prices, after = [], ""
    with display_currency.shown_to(lambda: reader):
        while True:
            page = list_results(query, user_id=None, now=timezone.now(), after=after)
            prices += [row.listed.best and row.listed.best.price for row in page.rows]
            after = page.found.after
            if not after:
                return prices


@pytest.mark.parametrize("text", ["", "chateau"])
@pytest.mark.parametrize("max_count", [1_000, 2])
def test_the_order_by_price_counts_only_shops_that_deliver(text, max_count, monkeypatch):
    monkeypatch.setattr(pages, "PAGE_SIZE", 2)
    monkeypatch.setattr(pages, "MAX_COUNT", max_count)
    assert list_prices(IN_GERMANY, text=text, order=BY_PRICE) == [30, 50, 70, 90, None]
    assert list_prices(IN_FRANCE, text=text, order=BY_PRICE) == [20, 30, 40, 48, 50]


def test_partial_matches_are_in_the_order_of_the_readers_prices():
    assert list_prices(IN_GERMANY, text="lestage potensac", order=BY_PRICE) == [30, 90]
    assert list_prices(IN_FRANCE, text="lestage potensac", order=BY_PRICE) == [30, 48]


def test_a_lowest_price_counts_only_shops_that_deliver():
    assert sorted(list_prices(IN_GERMANY, low=Decimal(80))) == [90]
    assert sorted(list_prices(IN_GERMANY, low=Decimal(1))) == [30, 50, 70, 90]
    assert sorted(list_prices(IN_FRANCE, low=Decimal(80))) == []


def test_a_price_in_bond_counts_only_for_a_reader_who_has_chosen_that():
    in_bond = AnyOffer.objects.filter(merchant="mch_far", wine=wine_of("Château Lestage 2016"))
    in_bond.update(terms="in_bond")
    index.rebuild()
    counts_untaxed = IN_FRANCE._replace(includes_untaxed=True)

    assert list_prices(IN_FRANCE, order=BY_PRICE) == [20, 30, 40, 50, 90]
    assert list_prices(counts_untaxed, order=BY_PRICE) == [20, 30, 40, 48, 50]
    assert sorted(list_prices(IN_FRANCE, high=Decimal(49))) == [20, 30, 40]
    assert sorted(list_prices(counts_untaxed, high=Decimal(49))) == [20, 30, 40, 48]


@pytest.mark.parametrize("is_rebuilt", [True, False])
@pytest.mark.parametrize(("reader", "prices"), [(IN_FRANCE, [20, 30, 48, 50, 70]), (IN_GERMANY, [30, 50, 70, 90])])
def test_a_vintage_that_is_only_sold_in_bond_does_not_stand_for_one_with_a_price(reader, prices, is_rebuilt):
    in_bond = AnyOffer.objects.filter(wine=wine_of("Château Lanessan 2018"))
    in_bond.update(merchant="mch_near", terms="in_bond")
    if is_rebuilt:
        index.rebuild()
    else:
        execute(index.UPDATE_OFFERS, {"wines": [in_bond.get().wine_id], "dollars": "{}"})
    assert list_prices(reader, order=BY_PRICE, high=Decimal(100)) == prices
    assert list(filter(None, list_prices(reader, order=BY_PRICE))) == prices


def test_no_page_skips_a_wine_whose_lower_price_is_not_indexed_yet(monkeypatch):
    monkeypatch.setattr(pages, "PAGE_SIZE", 1)
    monkeypatch.setattr(pages, "MAX_COUNT", 3)
    WineDocument.objects.filter(wine=wine_of("Château Potensac 2016")).update(best_usd=1_000)
    assert list_prices(IN_GERMANY, order=BY_PRICE) == [50, 70, 90, 30, None]


def find_row(reader, text):
    with display_currency.shown_to(lambda: reader):
        [row] = list_results(Query(text, one_per_family=True), user_id=None, now=timezone.now()).rows
    return row.listed


@pytest.mark.parametrize("title", ["Talbot 2010", "Talbot 2010 150cl"])
@pytest.mark.parametrize(("reader", "terms"), [(IN_GERMANY, ""), (IN_FRANCE, "in_bond")])
def test_a_large_family_shows_the_readers_price_behind_many_that_do_not_count(reader, terms, title, monkeypatch):
    monkeypatch.setattr(family_lists, "MAX_PRICED", 2)
    sell_chateaux("far", {f"Talbot {year}": year - 2000 for year in range(2011, 2016)})
    sell_chateaux("near", {title: 80})
    AnyOffer.objects.filter(merchant="mch_far").update(terms=terms)
    index.rebuild()
    assert find_row(reader, "talbot").best.price == 80


def test_a_large_family_shows_the_lowest_price_of_the_shops_that_deliver(monkeypatch):
    monkeypatch.setattr(family_lists, "MAX_PRICED", 2)
    sell_chateaux("far", {f"Talbot {year}": year - 1960 for year in range(2011, 2016)})
    sell_chateaux("near", {"Talbot 2011": 70, "Talbot 2012": 75, "Talbot 2015": 60})
    assert find_row(IN_GERMANY, "talbot").best.price == 60
    assert find_row(IN_FRANCE, "talbot").best.price == 51


def test_a_family_has_delivery_if_one_vintage_is_delivered_in_bond():
    AnyOffer.objects.filter(merchant="mch_near").update(terms="in_bond")
    index.rebuild()
    assert find_row(IN_GERMANY, "lanessan").has_untaxed_offer
