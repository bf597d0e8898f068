"""Price lists of several shops give each wine a page, with only its own prices, and stay stable."""

from io import StringIO

import pytest
from django.core.management import call_command

from pricing.listings.identifying import known_wines
from pricing.models import AnyOffer, LikelyDuplicate, Listing, Merchant, Wine, WineAlias, WineKey
from pricing.names import keys
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.catalogues.price_lists import run_job, send
from tests.helpers.queries import count_queries

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def pages():
    """Returns the current prices of single bottles of each wine, by its name."""
    found = {}
    for offer in AnyOffer.objects.filter(terms="", withdrawn_at=None).select_related("wine").order_by("merchant"):
        found.setdefault(offer.wine.display_name, []).append(int(offer.price_usd))
    return found


def test_every_wine_gets_an_offer_at_once_and_a_second_import_changes_nothing():
    rows = ["1,Hollin Sauvignon Blanc,,,,12", "2,Solenne 2019,,,,90", "3,Barolo 2018,,,,30", "4,Corkscrew,,,,9"]
    assert send("a", *rows) == {"changed": 3, "kept": 1}
    before = list(Listing.objects.order_by("pk").values()), list(Wine.objects.order_by("pk").values())
    assert send("a", *rows, hours=24) == {"unchanged": 3, "kept": 1}
    assert (list(Listing.objects.order_by("pk").values()), list(Wine.objects.order_by("pk").values())) == before
    assert pages() == {"Hollin Sauvignon Blanc": [12], "Solenne 2019": [90], "Barolo 2018": [30]}
    assert list(Wine.objects.filter(vintage_unknown=True).values_list("name", flat=True)) == ["Hollin Sauvignon Blanc"]


def test_equal_names_of_two_producers_are_two_wines():
    send("a", "1,Barolo 2018,Rivetto,,,300")
    send("b", "1,Barolo 2018,Bertolino,,,35", "2,Rivetto Barolo DOCG 2018,,,,280")
    assert pages() == {"Rivetto Barolo 2018": [300, 280], "Bertolino Barolo 2018": [35]}


def test_a_doubtful_match_is_a_wine_of_its_own_and_a_likely_duplicate():
    send("a", "1,Château Lestage 2016,,,,50")
    send("b", "1,Château Lestagge 2016,,,,45")
    assert pages() == {"Château Lestage 2016": [50], "Château Lestagge 2016": [45]}
    pair = LikelyDuplicate.objects.get()
    assert (pair.wine.name, pair.other.name) == ("Château Lestagge", "Château Lestage")


@pytest.mark.parametrize("chunk", [1, 1000])
def test_differently_named_products_of_one_shop_stay_apart(chunk, settings):
    settings.CATALOGUE_CHUNK = chunk
    send("a", "1,Hollin Swan 2020,,,,30", "2,Hollin Swan Barossa 2020,,,,20", "3,Hollin Swan 2020 gift box,,,,35")
    assert pages() == {"Hollin Swan 2020": [30], "Hollin Swan Barossa 2020": [20]}


def test_products_that_look_alike_get_different_ids():
    send("a", "1,Hermitage 2018,Ferrand,Red,,60", "2,Hermitage 2018,Ferrand,White,,70")
    assert sorted(AnyOffer.objects.values_list("wine__colour", "price_usd")) == [("red", 60), ("white", 70)]


def test_a_listing_keeps_its_wine_when_its_title_is_reworded_and_the_wine_remembers_both():
    send("a", "1,Château Lestage 2016,,,,50")
    send("a", "1,Lestage 2016 - the boss's favourite,,,,49", hours=24)
    assert pages() == {"Château Lestage 2016": [49]}
    assert WineAlias.objects.filter(wine=Wine.objects.get()).count() == 2


def test_a_reworded_row_of_a_file_without_ids_keeps_its_wine():
    send("a", "Hollin Swan 2020,30", head="title,price", absent="withdraw")
    send("a", "Hollin Swan Barossa 2020,28", head="title,price", hours=24)
    assert pages() == {"Hollin Swan 2020": [28]}


def test_the_next_vintage_under_the_same_id_is_another_wine_with_the_same_name():
    send("a", "1,Château Lestage 2016,,,,50")
    send("a", "1,CH. LESTAGE 2017,,,,30", hours=24)
    assert pages() == {"Château Lestage 2017": [30]}
    assert WineAlias.objects.get(wine__vintage=2016).title == "Château Lestage 2016"


def test_a_wine_is_found_by_what_a_later_listing_has_told_it():
    send("a", "1,Hollin Swan 2020,,,,30")
    send("b", "1,Hollin Swan 2020,,Red wine Barossa,4006381333931,31")
    send("c", "1,Hollin Winemakers Swan 2020,,,4006381333931,32")
    assert pages() == {"Hollin Swan 2020": [30, 31, 32]}
    assert Wine.objects.values_list("colour", "country").get() == ("red", "Australia")


def test_a_sparkling_wine_without_a_year_is_non_vintage_once_a_shop_says_so():
    send("a", "1,Duval-Aubert Brut,,,,40")
    assert pages() == {"Duval-Aubert Brut": [40]}
    send("b", "1,Duval-Aubert Brut NV,,,,42")
    assert pages() == {"Duval-Aubert Brut NV": [40, 42]}


def test_the_price_of_a_sold_out_listing_is_evidence_too():
    send("a", "1,Hollin Swan Shiraz Mataro 2020,,,,100")
    send("b", "Hollin Swan 2020,20,sold out", head="title,price,availability")
    assert Wine.objects.count() == 2


def test_an_impossible_size_or_year_stops_no_import():
    rows = ["Solenne 2019,1012361000100750,90", "Hollin Swan 2020,1012362202000005,30"]
    assert send("a", *rows, head="title,lwin,price") == {"changed": 2}
    Merchant.objects.update(default_size_ml=7)
    assert send("a", *rows, "Lestage 2016,,50", head="title,lwin,price", hours=24)["unmatched"] >= 1


def test_a_retired_wine_is_not_added_again():
    cast.wine(retired_at=NOW)
    assert send("a", "1,Château Montrose 2016,,,,150") == {"kept": 1}
    assert Wine.objects.count() == 1


@pytest.mark.parametrize("most", [0, 10])
def test_wines_without_keys_are_found_too(most, monkeypatch):
    monkeypatch.setattr(known_wines, "MAX_WITHOUT_KEYS", most)
    cast.wine()
    send("a", "1,Château Montrose St-Estèphe 2016,,,,150")
    assert AnyOffer.objects.get().wine_id == "wn_4417"


def test_the_job_gives_old_wines_keys_and_aliases_and_waiting_listings_their_wines():
    send("a", "1,Château Lestage 2016,,,4006381333931,50")
    for model in (WineAlias, WineKey):
        model.objects.all().delete()
    Wine.objects.update(keys_version=0)
    old = {"merchant_id": "mch_a", "currency": "USD", "occurred_at": NOW, "name": "x", "in_file": True}
    Listing.objects.create(source_id="2", title="Hollin Shiraz", pack=1, size_ml=750, price=12, **old)
    Listing.objects.create(source_id="3", title="Solenne 2018 in gift box", unclear="title: …", price=90, **old)
    Listing.objects.create(source_id="4", title="Solenne 2019", unclear="size: …", price=500, **old)
    run_job()
    assert pages() == {"Château Lestage 2016": [50], "Hollin Shiraz": [12]}
    assert [(each.wine.display_name, each.terms) for each in AnyOffer.objects.exclude(terms="")] == [
        ("Solenne 2018", "gift_box")
    ]
    assert set(Wine.objects.values_list("keys_version", flat=True)) == {keys.VERSION}
    send("b", "1,Lestage Old Label 2016,,,4006381333931,55")
    assert pages()["Château Lestage 2016"] == [50, 55]


def test_waiting_listings_get_their_wines_once_their_merchant_may_add_some():
    send("a", "1,Château Lestage 2016,,,,50")
    Merchant.objects.update(adds_wines=False)
    send("a", "1,Château Lestage 2016,,,,50", "2,Hollin Shiraz 2020,,,,12", hours=1)
    call_command("run_job", "waiting-listings", stdout=StringIO(), stderr=StringIO())
    assert pages() == {"Château Lestage 2016": [50]}
    Merchant.objects.update(adds_wines=True)
    call_command("run_job", "waiting-listings", stdout=StringIO(), stderr=StringIO())
    assert pages() == {"Château Lestage 2016": [50], "Hollin Shiraz 2020": [12]}


@pytest.mark.expensive
def test_the_number_of_statements_does_not_grow_with_the_rows():
    def statements(shop, count):
        rows = [f"{n},Château {shop}{'abcdefghij'[n % 10]}{'klmnop'[n // 10]}ac 2016,,,,50" for n in range(count)]
        return count_queries(lambda: send(shop, *rows))

    assert statements("few", 2) == statements("many", 50)
