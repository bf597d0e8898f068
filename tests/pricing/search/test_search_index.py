"""The search index is updated by its subscription and rebuilt."""

import random
from io import StringIO
from types import SimpleNamespace
from typing import Any

import pytest
from django.core.management import call_command
from django.db import transaction
from django.test import Client
from django.utils import timezone

from jobs.lib.database import execute
from jobs.scheduler.job import load_schedule
from jobs.testing import run_pending
from pricing.models import SearchWord, Wine, WineAlias, WineDocument
from pricing.offers import services as offers_services
from pricing.sale_states import EndReason
from pricing.search import index as search_index
from pricing.search import keywords, spelling
from pricing.search.pages import BY_MATCH, BY_NAME, BY_PRICE
from pricing.search.query import Query, find
from tests.helpers.cast import NOW, described, merchant, price, wine, with_app
from tests.helpers.pricing.observed import received
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)


def documents() -> list[tuple[str, int, str]]:
    rows = WineDocument.objects.order_by("pk").values_list("pk", "offers", "best_usd")
    return [(wine_id, offers, str(best)) for wine_id, offers, best in rows]


def test_a_new_wine_is_found_also_after_its_name_changed() -> None:
    one = wine()
    assert find(Query("montrose")).wine_ids == []
    described(one)
    run_pending("search-index")
    assert find(Query("montrose")).wine_ids == ["wn_4417"]
    Wine.objects.filter(pk=one.pk).update(name="Ch. Meyney", producer="Meyney")
    described(one)
    run_pending("search-index")
    assert find(Query("meyney")).wine_ids == ["wn_4417"]
    assert find(Query("2016 estephe meyney")).count == 1
    assert find(Query("montrose")).wine_ids == []


def test_a_retired_wine_is_not_found() -> None:
    described(wine())
    run_pending("search-index")
    Wine.objects.update(retired_at=timezone.now())
    described(wine())
    run_pending("search-index")
    assert documents() == []


def test_documents_have_the_current_offers_in_any_order_of_messages() -> None:
    first = price("189.00")
    price("150.00", at=merchant("2", "Another"), minutes=1)
    run_pending("search-index")
    assert documents() == [("wn_4417", 2, "150.00")]  # and it is searched, though nobody described it
    with transaction.atomic():
        search_index.index([received(first.as_message().body)])
    assert documents() == [("wn_4417", 2, "150.00")]
    for number, left in (("2", [("wn_4417", 1, "189.00")]), ("082", [("wn_4417", 0, "None")])):
        offers_services.withdraw_offers(
            merchant=merchant(number), wine_ids=["wn_4417"], at=timezone.now(), reason=EndReason.DELETED, now=NOW
        )
        run_pending("search-index")
        assert documents() == left


def test_a_rebuild_deletes_unused_words(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(search_index, "WINES_PER_TRANSACTION", 1)
    price("189.00")
    price("20.00", of=wine("9", name="Bandol"))
    price("30.00", of=wine("5", name="Talbot"))
    WineDocument.objects.all().delete()
    Wine.objects.filter(pk="wn_9").update(retired_at=timezone.now())
    SearchWord.objects.create(word="nowhere", parts=spelling.parts("nowhere"))
    for _ in range(2):
        call_command("rebuild", "search-index", stdout=StringIO(), stderr=StringIO())
        assert documents() == [("wn_4417", 1, "189.00"), ("wn_5", 1, "30.00")]
        words = set(SearchWord.objects.values_list("word", flat=True))
        assert "montrose" in words
        assert not words & {"nowhere", "bandol"}


def test_a_new_alias_is_found_once_the_wine_is_described() -> None:
    described(wine())
    run_pending("search-index")
    WineAlias.objects.create(wine=wine(), title="Zweitname Rotwein")
    described(wine())
    run_pending("search-index")
    assert find(Query("zweitname")).wine_ids == ["wn_4417"]


def test_documents_of_the_previous_release_are_found_and_then_rebuilt() -> None:
    search_index.rebuild([wine().pk, wine("2", name="Talbot", producer="Talbot").pk])
    old = "'ch':1A 'chateau':1A,2B 'montrose':1A,2B '2016':1A 'france':1C '=ch' '=chateau' '=montrose' '=2016'"
    execute("UPDATE pricing_winedocument SET words = %s::tsvector WHERE wine_id = 'wn_4417'", [old])
    assert find(Query("Château Montrose 2016")).wine_ids == ["wn_4417"]
    assert find(Query("claret")).wine_ids == ["wn_2"]
    steps = []
    run: Any = SimpleNamespace(fenced=transaction.atomic, progress=lambda *done: steps.append(done))
    for _ in range(2):
        load_schedule()["search-documents"].handler(run)
    assert steps == [(1, 1)]
    assert find(Query("claret")).wine_ids == ["wn_4417", "wn_2"]


def test_adding_and_changing_a_wine_in_the_admin_publishes_events(admin_client: Client) -> None:
    with_app(User.objects.get(is_superuser=True))
    facts = {"name": "Ch. Figeac", "producer": "Figeac", "size_ml": 750, "colour": "red", "country": "France"}
    assert admin_client.post("/admin/pricing/wine/add/", {"id": "wn_77", **facts}).status_code == 302
    run_pending("search-index")
    assert find(Query("figeac")).count == 1


def test_pages_continue_from_whole_names_to_prefixes_to_other_matches(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("pricing.search.pages.PAGE_SIZE", 1)
    names = {"1": ("Mont", "Q"), "2": ("A Mont", "Q"), "3": ("Montrose", "Q"), "4": ("Talbot", "Mont")}
    for number, (name, producer) in names.items():
        described(wine(number, name=name, producer=producer, region="R"))
    price("20.00", of=Wine.objects.get(pk="wn_1"))
    run_pending("search-index")
    found, after = [], ""
    for _ in names:
        page = find(Query("mont"), after=after)
        found += page.wine_ids
        after = page.after
    assert found == ["wn_1", "wn_2", "wn_3", "wn_4"], "what can be bought before what cannot, whatever its name"
    assert after == ""


def test_pages_by_price_have_the_order_of_the_latest_prices(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("pricing.search.pages.PAGE_SIZE", 1)
    for number, amount in {"1": "20.00", "2": "11.00", "3": "900.00", "4": "21.00"}.items():
        price(amount, of=wine(number))
    described(wine("5"))
    run_pending("search-index")

    def sorted_wines() -> list[str]:
        page = find(Query(order=BY_PRICE))
        found = page.wine_ids
        while page.after:
            page = find(Query(order=BY_PRICE), after=page.after)
            found += page.wine_ids
        return found

    assert sorted_wines() == ["wn_2", "wn_1", "wn_4", "wn_3", "wn_5"]
    WineDocument.objects.filter(pk="wn_3").update(best_usd="3.00")  # as an older release does, without the band
    assert sorted_wines() == ["wn_3", "wn_2", "wn_1", "wn_4", "wn_5"]


@pytest.mark.parametrize("typed", ["montrse", "mntroze", "motnrsoe"])
def test_one_and_two_typos_are_corrected(typed: str) -> None:
    described(wine())
    run_pending("search-index")
    found = find(Query(typed))
    assert (found.corrected, found.wine_ids) == ("montrose", ["wn_4417"])


@pytest.mark.parametrize(("typed", "near"), [("montrse", "montrose"), ("kurg", "krug"), ("palmre", "palmer")])
def test_a_word_shares_a_part_with_its_misspellings(typed: str, near: str) -> None:
    assert set(spelling.parts(typed)) & set(spelling.parts(near))


def test_search_texts_never_become_operators() -> None:
    described(wine())
    run_pending("search-index")
    for typed in ("'", "\\", "a' | 'b", "!montrose", "(", ":*", "montrose & !2016", "<->", "\u2019\u2018", "'':A"):
        find(Query(typed, region=typed))
    assert keywords.query(keywords.read_search("x:* | !(montr'")) == "'x' & 'montr':*"


@pytest.mark.expensive
@pytest.mark.parametrize("order", [BY_MATCH, BY_NAME, BY_PRICE])
@pytest.mark.parametrize("text", ["mont", "mont r"])
def test_pages_are_the_same_when_there_are_too_many_results_to_count(
    monkeypatch: pytest.MonkeyPatch, order: str, text: str
) -> None:
    monkeypatch.setattr("pricing.search.pages.PAGE_SIZE", 2)
    chance = random.Random(7)
    for number in range(40):
        name, producer = chance.choice([("Mont", "Q"), ("A Mont", "Q"), ("Montrose", "Q"), ("Talbot", "Mont")])
        one = wine(str(number), name=f"{name} {chance.choice('abc')}", producer=producer, region="R")
        described(one)
        if chance.random() < 0.5:
            price(f"{chance.choice([3, 11, 20, 21, 900])}.00", of=one)
    run_pending("search-index")

    def pages() -> list[list[str]]:
        page = find(Query(text, order=order))
        found = [page.wine_ids]
        while page.after:
            page = find(Query(text, order=order), after=page.after)
            found.append(page.wine_ids)
        return found

    expected = pages()
    assert sum(map(len, expected)) == 40
    for max_count in (1, 3, 10):
        monkeypatch.setattr("pricing.search.pages.MAX_COUNT", max_count)
        assert pages() == expected
