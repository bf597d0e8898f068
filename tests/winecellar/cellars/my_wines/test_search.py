"""One search finds a household's wines at the top of the site, in stock and in the diary."""

import pytest
from django.core.management import call_command
from django.test import Client
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from jobs.testing import run_pending
from pricing.corrections.services import merge
from pricing.search import pages, results
from pricing.search.query import Query
from tests.helpers.cast import person, price, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import get, member, opens
from tests.helpers.cellars.my_wines.cast import note
from tests.helpers.cellars.photos.cast import indexed, listed
from winecellar.cellars.lists.diary import Diary
from winecellar.cellars.lists.filters import ListFilter
from winecellar.cellars.lists.stock import find_bottles
from winecellar.cellars.matching import facts, links
from winecellar.cellars.models import Bottle, Consumption, RowFacts
from winecellar.cellars.note_fields import WINE_FIELDS

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

WINES = {
    "montrose": {"name": "Ch. Montrose", "region": "Saint-Estèphe", "vintage": 2016},
    "barolo": {"name": "Vietti Barolo", "vintage": 2015},
    "shiraz": {"name": "Penfolds Shiraz", "vintage": 2018},
    "amarone": {"name": "Quintarelli Amarone", "vintage": 2011},
    "morgon": {"name": "Foillard Morgon Côte du Py", "vintage": 2020},
    "fleurie": {"name": "Foillard Fleurie", "vintage": 2020},
    "prüm": {"name": "J.J. Prüm Sonnenuhr Riesling", "vintage": 2019},
    "chablis": {"name": "Chablis", "vintage": 2022},
    "krug": {"name": "Krug Champagne", "non_vintage": True},
    "rosé": {"name": "Billecart Salmon Champagne Rosé", "non_vintage": True},
}
SEARCHES = {
    "château montrose": "montrose",
    "saint-estèphe": "montrose",
    "bordeaux": "montrose",
    "nebbiolo": "barolo",
    "penfolds syrah": "shiraz",
    "red": "montrose barolo shiraz amarone morgon fleurie",
    "italian": "barolo amarone",
    "quintareli": "amarone",
    "qiuntareli amarone": "amarone",
    "billecartsalmon": "rosé",
    "nebiolo": "barolo",
    "krug or vieti": "krug barolo",
    "barolo or amarone": "barolo amarone",
    "champagne -rosé": "krug",
    "champagne -bilecart": "krug",
    "champagne -apples": "rosé",
    "champagne -red": "krug rosé",
    "red 2015-2016": "montrose barolo",
    "red apples": "krug",
    "morgon foill": "morgon",
    "pruem": "prüm",
    "J.J. Prüm": "prüm",
    "foillard 2021": "morgon fleurie",
    "Jean Foillard Morgon Cote du Py AOC": "morgon",
    "paillard": "",
    "lapierre morgon": "",
    "raveneau chablis": "",
    "red 2021": "",
    "barolo 2021": "",
    "' \\ :* & | ~": "",
}


def at_top(text, *, after="", **filters):
    query = Query(text, one_per_family=True, **filters)
    return results.list_results(query, user_id=person("alice").pk, after=after, now=timezone.now())


def describe(found):
    """Returns each row's wine in the catalogue, and the owner's name for it."""
    return [(row.listed and row.listed.wine.pk, row.own and row.own.name) for row in found.rows]


def in_stock(text):
    ids = find_bottles(cellar(), ListFilter(text), now=timezone.now()).ids
    return {row.name for row in Bottle.objects.filter(pk__in=ids)}


def in_diary(text):
    diary = Diary(cellar())
    ids, _ = diary.find(ListFilter(text))
    return {line.name for line in diary.list_lines(ids)}


@pytest.mark.expensive
@pytest.mark.parametrize("kept_as", ["stock and entry", "finished bottle", "note"])
def test_each_list_understands_the_same_searches(kept_as):
    listed("Bruno Paillard: Première Cuvée")
    for key, fields in WINES.items():
        text = "Red apples, and better than the Bordeaux of 2015" if key == "krug" else ""
        if kept_as == "note":
            note(text, producer="", **fields)
        elif kept_as == "finished bottle":
            bottle(quantity=0, note=text, **fields)
        else:
            Consumption.objects.create(cellar=cellar(), bottle=bottle(**fields), quantity=1, on="2024-01-01", note=text)
    for text, keys in SEARCHES.items():
        expected = {WINES[key]["name"] for key in keys.split()}
        assert {name for _, name in describe(at_top(text)) if name} == expected, text
        assert in_diary(text) == expected, text
        assert in_stock(text) == (expected if kept_as == "stock and entry" else set()), text


@pytest.mark.expensive
@pytest.mark.parametrize("path", ["/wines", "/cellar", "/cellar/diary"])
def test_each_page_says_how_it_has_read_the_search(alice, path):
    opens(alice, bottle(**WINES["amarone"], quantity=2))
    assert "Showing results for “quintarelli”." in get(alice, f"{path}?q=quintareli")
    assert "Searching for Italy, without Barolo." in get(alice, f"{path}?q=italy+-barolo")
    assert "These are the closest matches." in get(alice, f"{path}?q=quintarelli+1990")


def test_private_words_correct_nobody_elses_typos(alice):
    bottle(**WINES["amarone"])
    bottle(inside=cellar("bob"))
    assert "Quintarelli" in alice.get("/wines/suggestions?q=quintareli").text
    bob = Client()
    bob.force_login(person("bob"))
    for client in (bob, Client()):
        assert "quintarelli" not in client.get("/wines?q=quintareli").text.lower()
    assert fetch_tuples("SELECT word FROM pricing_searchword") == []


def test_a_nearer_word_of_a_shop_beats_mine_and_my_word_is_no_typo():
    listed("Bruno Paillard: Première Cuvée", "Krug: Grande Cuvée")
    bottle(name="Foillard")
    assert describe(at_top("paillart")) == [("wn_label0", None)]
    assert describe(at_top("foillard or krug")) == [(None, "Foillard"), ("wn_label1", None)]


def test_suggestions_complete_names_and_not_the_words_of_notes(alice):
    note("Cherries")
    for text, count in (("beaujol", 1), ("cher", 0), ("cherries", 1)):
        assert len(alice.get("/wines/suggestions", {"q": text}).json()["wines"]) == count, text


def test_the_diary_finds_an_entry_by_its_own_note_and_author(alice):
    held = bottle(quantity=3)
    opens(alice, held, "Wedding")
    opens(member(), held, "Picnic")
    for text in ("picnic", "bobby", "friend+-wedding"):
        page = get(alice, f"/cellar/diary?q={text}")
        assert ("Picnic" in page, "Wedding" in page) == (True, False), text


def test_a_wine_is_one_row_on_all_pages_and_mine_come_first(monkeypatch):
    monkeypatch.setattr(pages, "PAGE_SIZE", 2)
    *_, mine = listed("Anna Barolo", "Bona Barolo", "Cara Barolo", "Zita Barolo")
    bottle(mine)
    note("Tar", name="Zita Barolo", producer="", vintage=2001)
    bottle(name="Vietti Barolo")
    first = at_top("barolo")
    second = at_top("barolo", after=first.found.after)
    assert describe(first)[:2] == [(None, "Vietti Barolo"), (mine.pk, "Zita Barolo")]
    assert sorted(describe(first)[2:] + describe(second)) == [(f"wn_label{number}", None) for number in range(3)]
    assert first.found.count == second.found.count == 5


def test_among_my_wines_names_come_before_notes_and_stock_before_finished_bottles():
    bottle(name="Anna", note="Like a Vietti")
    bottle(name="Vietti Arneis", quantity=0)
    bottle(name="Vietti Barolo")
    assert [name for _, name in describe(at_top("vietti"))] == ["Vietti Barolo", "Vietti Arneis", "Anna"]


def test_filters_apply_to_my_wines_too():
    price("154.00")
    indexed(wine())
    bottle(wine(), name="The good one")
    bottle(name="Montrose Ranch", colour="white", vintage=2020, region="Napa Valley")
    sold, unlisted = (wine().pk, "The good one"), (None, "Montrose Ranch")
    assert describe(at_top("good one")) == [sold]
    assert describe(at_top("montrose", high=200)) == describe(at_top("montrose", colour="red")) == [sold]
    assert describe(at_top("montrose under $100")) == []
    assert describe(at_top("montrose", order="name")) == [unlisted, sold]
    for filters in ({"colour": "white"}, {"vintage": 2020}, {"region": "california"}):
        assert describe(at_top("montrose", **filters)) == [unlisted], filters


def test_a_note_follows_its_wine_from_its_arrival_to_a_merge():
    note("Cedar", name="Dravelome", producer="", vintage=2010)
    assert describe(at_top("rioja")) == []
    (duplicate,) = indexed(wine("1", name="Dravelome", producer="", region="Rioja", country="Spain"))
    run_pending("bottle-matching")
    assert describe(at_top("cedar rioja")) == [("wn_1", "Dravelome")]
    (right,) = indexed(wine("2", name="Torre Belcastel", producer=""))
    merge(wine_id=duplicate.pk, into_id=right.pk, now=timezone.now())
    assert describe(at_top("cedar")) == [("wn_2", "Dravelome")]
    run_pending("bottle-matching")
    assert describe(at_top("belcastel cedar")) == [("wn_2", "Dravelome")]


def test_each_column_of_a_note_drops_its_facts():
    row = note("Cedar")
    for column in (*WINE_FIELDS, "note", "cellar_id", "bottle_id"):
        facts.describe_cellars([row.cellar_id])
        assert RowFacts.objects.exists()
        Consumption.objects.update(**{column: getattr(row, column)})
        assert not RowFacts.objects.exists(), column


@pytest.mark.django_db(transaction=True)
def test_the_job_matches_the_notes_that_a_page_or_a_batch_has_left(monkeypatch):
    monkeypatch.setattr(facts, "ROWS_PER_TRANSACTION", 1)
    monkeypatch.setattr(links, "CHUNK", 1)
    indexed(wine())
    for name in ("Château Montrose", "Dravelome", "Dravelome"):
        note("Cedar", name=name, producer="")
    facts.describe_cellars([cellar().pk])
    linked = RowFacts.objects.exclude(wine=None)
    assert linked.count() == 0
    call_command("run_job", "match-bottles")
    assert linked.count() == 1
    run_pending("bottle-matching")
    indexed(wine("2", name="Dravelome", producer=""))
    run_pending("bottle-matching")
    assert linked.count() == 2
    call_command("run_job", "match-bottles")
    assert linked.count() == 3


def test_a_bin_that_looks_like_a_pack_finds_only_its_bottles():
    bottle(name="Barolo", bin="X1")
    bottle(name="Chablis", bin="X2", size_ml=1500)
    bottle(name="Morgon", bin="A1")
    facts.describe_cellars([cellar().pk])
    assert in_stock("X1") == {"Barolo"}
    assert in_stock("red x1") == {"Barolo"}
    assert in_stock("magnum") == {"Chablis"}
