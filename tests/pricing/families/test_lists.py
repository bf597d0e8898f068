"""The catalogue, search and suggestions show a wine once."""

import pytest
from django.db import transaction
from django.test import Client

from jobs.lib.database import fetch_value
from jobs.testing import run_job, run_pending
from pricing.models import Merchant, WineDocument
from pricing.models.projections import MAX_SHOPS
from pricing.search.pages import BY_MATCH, BY_NAME, BY_PRICE
from pricing.search.query import Query, find
from tests.helpers.families.shops import sell, wine_of, words
from tests.helpers.pages.results import listed_in


@pytest.fixture
def lestage():
    sell("a", {"Château Lestage 2016": 100, "Château Lestage 2015": 90, "Château Lestage 2016 37.5cl": 55})
    sell("b", {"Lestage 2018": 80, "Abbaye de Lestage Merlot 2020": 12})
    run_pending()


def names(**parameters):
    rows = listed_in(Client().get("/wines", parameters))
    return [(row.wine.name, row.wine.vintage, row.wine.size_ml) for row in rows]


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_a_wine_has_one_row_with_its_vintages_and_the_lowest_price_of_a_bottle():
    page = words("/wines")
    assert "2 wines Château Lestage 2015, 2016, 2018 from $80.00 2018 · Shop b Abbaye" in page


@pytest.mark.expensive
@pytest.mark.usefixtures("lestage")
def test_a_search_for_a_vintage_size_price_or_shop_shows_that_member():
    assert names(q="chateau lestage 2015") == [("Château Lestage", 2015, 750)]
    assert names(q="lestage 16") == [("Château Lestage", 2016, 750)]
    assert names(q="lestage half bottle") == [("Château Lestage", 2016, 375)]
    assert names(low="95") == [("Château Lestage", 2016, 750)]
    assert names(shop="Shop a") == [("Château Lestage", 2015, 750)]
    assert "Château Lestage 2015 All vintages: 2015, 2016, 2018 $90.00" in words("/wines?vintage=2015")


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_the_lowest_price_is_that_of_a_shop_that_delivers_to_me():
    Merchant.objects.filter(pk="mch_b").update(delivers_to=["FR"])
    client = Client()
    client.cookies["winecellar-timezone"] = "America/New_York"
    assert "from $90.00 2015 · Shop a" in words("/wines", client)


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_a_price_limit_is_met_by_a_shop_that_delivers_to_me():
    sell("c", {"Lestage 2018": 120})
    run_pending()
    Merchant.objects.filter(pk="mch_b").update(delivers_to=["FR"])
    Merchant.objects.filter(pk="mch_c").update(delivers_to=["FR", "US"])

    def find_vintages(time_zone, search):
        client = Client()
        client.cookies["winecellar-timezone"] = time_zone
        return [row.wine.vintage for row in listed_in(client.get("/wines", {"q": search}))]

    assert find_vintages("America/New_York", "under 50 USD") == []
    assert find_vintages("America/New_York", "chateau lestage under 95 USD") == [2015]
    assert find_vintages("America/New_York", "chateau lestage unheard under 95 USD") == [2015]
    assert find_vintages("America/New_York", "chateau lestage 2018 under 125 USD") == [2018]
    assert find_vintages("Europe/Paris", "under 50 USD") == [2020]


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_a_wine_is_suggested_once():
    first, second = Client().get("/wines/suggestions", {"q": "lesta"}).json()["wines"]
    url = f"/wines/{wine_of('Lestage 2018').pk}?any_vintage=yes"
    assert first == {"url": url, "name": "Château Lestage", "about": "2015, 2016, 2018", "price": "from $80.00"}
    assert second["name"] == "Abbaye de Lestage Merlot 2020"


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_the_closest_matches_have_a_wine_once():
    assert [name for name, *_ in names(q="lestage unheard")] == ["Château Lestage", "Abbaye de Lestage Merlot"]


@pytest.mark.slow
def test_the_order_follows_the_number_of_shops_and_then_the_size():
    sell("a", {"Aubertin Merlot 2020 37.5cl": 6, "Bellerive Merlot 2020": 10, "Corvel Merlot 2020": 10})
    run_pending()
    assert [name for name, *_ in names()] == ["Bellerive Merlot", "Corvel Merlot", "Aubertin Merlot"]
    sell("b", {"Corvel Merlot 2021": 12})
    run_pending()
    assert names(q="merlot")[0] == names()[0] == ("Corvel Merlot", 2020, 750)


@pytest.mark.slow
def test_new_documents_of_a_family_with_several_shops_are_written_only_once():
    sell("a", {"Aubertin Merlot 2018": 20})
    sell("b", {"Aubertin Merlot 2019": 21})
    updates = "SELECT pg_stat_get_xact_tuples_updated('pricing_winedocument'::regclass)"
    with transaction.atomic():
        before = fetch_value(updates)
        run_pending("search-index")
        assert fetch_value(updates) == before
    assert list(WineDocument.objects.values_list("rank", flat=True)) == [2 * (MAX_SHOPS - 2)] * 2


@pytest.mark.slow
@pytest.mark.usefixtures("lestage")
def test_the_hourly_job_mends_a_rank_that_was_skipped():
    before = sorted(WineDocument.objects.values_list("pk", "rank"))
    WineDocument.objects.filter(pk=wine_of("Lestage 2018").pk).update(rank=198)
    run_job("search-documents")
    assert sorted(WineDocument.objects.values_list("pk", "rank")) == before


@pytest.mark.expensive
@pytest.mark.parametrize("order", [BY_MATCH, BY_NAME, BY_PRICE])
def test_no_wine_comes_twice_on_later_pages(monkeypatch, order):
    monkeypatch.setattr("pricing.search.pages.PAGE_SIZE", 2)
    estates = ("Aubertin", "Bellerive", "Corvel", "Dorance", "Esquier", "Fontane", "Gufo")
    for shop, year in (("a", 2018), ("b", 2019), ("c", 2020)):
        sell(shop, {f"{name} Merlot {year}": 20 + (n * year) % 7 for n, name in enumerate(estates) if n != year % 7})
    run_pending()

    def all_pages(text):
        query = Query(text, order=order, one_per_family=True)
        pages = [find(query)]
        while pages[-1].after:
            pages.append(find(query, after=pages[-1].after))
        return [wine_id for page in pages for wine_id in page.wine_ids]

    expected = all_pages("")
    families = WineDocument.objects.filter(pk__in=expected).values_list("family_id", flat=True)
    assert len(expected) == len(set(families)) == len(estates)
    for max_count in (1000, 1, 4):
        monkeypatch.setattr("pricing.search.pages.MAX_COUNT", max_count)
        assert all_pages("merlot") == expected
