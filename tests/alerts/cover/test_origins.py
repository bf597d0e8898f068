"""Saved searches cover wines by guesses and tags. A wine that fits only later is news once, if it is at their price."""

from datetime import timedelta
from functools import partial

import pytest
from django.urls import reverse
from django.utils import timezone

from alerts.cover.searches import list_covered
from alerts.models import Notification, SearchKey
from alerts.saved_search import SavedSearch
from jobs.testing import published, run_job
from pricing.models import Listing, Merchant, Wine
from pricing.origins.traits import WineTraits
from pricing.search import documents, index, unknown_origins
from pricing.search.query import Query, find
from tests.helpers.alerts.market import set_rates
from tests.helpers.cast import NOW
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.searches.shops import bottle, emails, offer, reported, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
imports_lists = pytest.mark.django_db(transaction=True)
with_and_without_price = pytest.mark.parametrize("target", [None, 200])
KRUG_AT_180 = "Krug Vintage 2019 £180.00 at Shop GB, below your £200.00"


@pytest.fixture(autouse=True)
def _rates(db):
    set_rates()


def send(*rows, shop="A", hours=0):
    defaults = {"name": f"Shop {shop}", "currency": "GBP", "default_size_ml": 750}
    merchant, _ = Merchant.objects.get_or_create(pk=f"mch_{shop.lower()}", defaults=defaults)
    hours += (timezone.now() - NOW) / timedelta(hours=1) - 3
    assert taken(merchant, csv(*rows, head="SKU;Name;Tags;Price"), hours=hours).status == "done"


@pytest.fixture
def list_before_upgrade(monkeypatch):
    """Lets two Champagnes arrive in an index that knows nothing of producers."""

    def list_wines():
        with monkeypatch.context() as patch:
            nothing = frozenset()
            patch.setattr(documents, "find_traits", lambda texts: WineTraits(nothing, nothing, nothing, "", nothing))
            patch.setattr(documents, "KNOWLEDGE_TAG", documents.VERSION_TAG)
            wines = offer(bottle("Krug Vintage"), 180), offer(bottle("Dom Perignon"), 220)
            assert emails() == []
        return wines

    return list_wines


@pytest.mark.cases(1)
@with_and_without_price
@pytest.mark.parametrize("reindex", [partial(run_job, "search-origins"), index.rebuild])
def test_an_upgrade_reports_only_wines_at_the_price_and_later_drops(list_before_upgrade, reindex, target):
    watch("champagne", target)
    cheap, dear = list_before_upgrade()
    reindex()
    run_job("alert-snoozes")
    assert reported() == ([KRUG_AT_180] if target else [])
    assert [each.key for each in published() if each.type == "wine.indexed"].count(cheap.pk) == 2
    offer(cheap, 182)
    assert emails() == []
    assert Notification.objects.count() == (1 if target else 0)  # which webhooks and pushes are made of
    offer(cheap, 160)
    since = " since your last alert" if target else ""
    assert reported() == [f"Krug Vintage 2019 £160.00 at Shop GB, down 11.1%{since}"]
    offer(dear, 199)
    assert [line[:25] for line in reported()] == ["Dom Perignon 2019 £199.00"]


@pytest.mark.expensive
@with_and_without_price
def test_a_drop_right_after_the_upgrade_is_reported(list_before_upgrade, target):
    watch("champagne", target)
    _, dear = list_before_upgrade()
    run_job("search-documents")
    offer(dear, 190)
    early = reported("search-alerts")
    wines = sorted(line.split()[0] for line in early + reported())
    assert wines == (["Dom", "Krug"] if target else ["Dom"])


@pytest.mark.expensive
@with_and_without_price
def test_new_keys_report_none_of_the_known_wines_but_later_drops(list_before_upgrade, target):
    watch("champagne", target)
    cheap, _ = list_before_upgrade()
    run_job("search-origins")
    assert reported() == ([KRUG_AT_180] if target else [])
    SearchKey.objects.update(version="of another vocabulary")
    run_job("alert-snoozes")
    assert emails() == []
    offer(cheap, 160)
    assert len(reported()) == 1


@pytest.mark.expensive
def test_the_pages_of_a_search_show_the_wines_at_its_price_that_fit_only_later(list_before_upgrade, client):
    alert = watch("champagne", 200)
    list_before_upgrade()
    run_job("search-documents")
    assert reported() == [KRUG_AT_180]
    client.force_login(alert.user)
    for address in (reverse("alert", args=[alert.pk]), reverse("alerts"), reverse("found-wines")):
        page = client.get(address).text
        assert ("Krug Vintage" in page, "Dom Perignon" in page) == (True, False)


def test_a_drop_before_the_wines_are_indexed_again_is_reported(list_before_upgrade):
    watch("champagne", 200)
    _, dear = list_before_upgrade()
    offer(dear, 190)
    assert reported("alert-matching") == []
    assert reported() == ["Dom Perignon 2019 £190.00 at Shop GB, below your £200.00"]


@pytest.mark.expensive
def test_a_search_that_is_saved_during_the_upgrade_gets_its_first_report(list_before_upgrade):
    list_before_upgrade()
    run_job("search-documents")
    watch("champagne", 200)
    assert reported() == ["Krug Vintage 2019 £180.00 at Shop GB, below your £200.00"]


@pytest.mark.cases(1)
@imports_lists
@with_and_without_price
@pytest.mark.parametrize(("shop", "price"), [("A", 100), ("B", 220)])
def test_new_tags_of_any_shop_report_only_a_wine_at_the_price_and_later_drops(shop, price, target):
    watch("jura", target)
    send("1;Domaine Hollin Les Almes 2019;;100")
    assert emails() == []
    send(f"1;Domaine Hollin Les Almes 2019;Jura, Organic;{price}", shop=shop, hours=1)
    assert reported() == (["Domaine Hollin Les Almes 2019 £100.00 at Shop A, below your £200.00"] if target else [])
    assert Wine.objects.get().region == ""
    send(f"1;Domaine Hollin Les Almes 2019;{Listing.objects.get(merchant='mch_a').tags};90", hours=2)
    since = " since your last alert" if target else ""
    assert reported() == [f"Domaine Hollin Les Almes 2019 £90.00 at Shop A, down 10%{since}"]


@imports_lists
def test_a_drop_that_comes_with_the_tags_is_reported_although_the_index_lags():
    watch("jura", 200)
    send("1;Domaine Hollin Les Almes 2019;;100", "2;Domaine Verrat Le Puits 2019;;220")
    emails()
    send("1;Domaine Hollin Les Almes 2019;Jura;100", "2;Domaine Verrat Le Puits 2019;Jura;190", hours=1)
    assert reported("alert-matching") == []
    assert reported() == [
        "Domaine Verrat Le Puits 2019 £190.00 at Shop A, below your £200.00",
        "Domaine Hollin Les Almes 2019 £100.00 at Shop A, below your £200.00",
    ]


@pytest.mark.expensive
@imports_lists
def test_a_tag_counts_until_the_shop_removes_it():
    for hours, (tags, price, count) in enumerate([("Jura", 100, 1), ("Jura", 90, 1), ("", 90, 0)]):
        send(f"1;Domaine Hollin Les Almes 2019;{tags};{price}", hours=hours)
        emails()
        assert find(Query(region="jura")).count == count


def test_filters_use_guesses_on_the_search_page_and_in_saved_searches():
    krug, rose = bottle("Krug Vintage"), bottle("Krug Rosé", colour="rose")
    red = bottle("Sassicaia")
    emails()
    for filters, wines in [
        ({"colour": "sparkling"}, [rose, krug]),
        ({"colour": "rose"}, [rose]),
        ({"colour": "red"}, [red]),
        ({"region": "Champagne"}, [rose, krug]),
        ({"region": "Italy"}, [red]),
    ]:
        wine_ids = [wine.pk for wine in wines]
        assert sorted(find(Query(**filters)).wine_ids) == wine_ids
        assert list_covered(SavedSearch(**filters), limit=9) == wine_ids


def test_wines_on_sale_without_any_origin_are_counted():
    for wine in (bottle("Krug Vintage"), bottle("Hollin Alma"), bottle("Hollin Kaya", country="Turkey")):
        offer(wine, 50)
    bottle("Hollin Sold Out")
    emails()
    assert unknown_origins.count_on_sale() == 1
    assert all(map(unknown_origins.asks_for_origin, ("red burgundy", "champagne -krug", "barolo or barbaresco")))
    assert not unknown_origins.asks_for_origin("vietti barolo")
