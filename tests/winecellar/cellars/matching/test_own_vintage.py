"""An owner chooses a wine and then a year, and no bottle takes the price of another year."""

import html
import re
from datetime import timedelta

import pytest

from jobs.testing import run_job, run_pending
from pricing.models import Wine
from pricing.names import keys
from tests.helpers.cast import NOW, described
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar, offered, valuation, value
from tests.helpers.cellars.links import answer, appears, edited, state, typed
from winecellar.cellars.bottles.typed_names import split_name
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.matching.questions import count_questions
from winecellar.cellars.models import Bottle
from winecellar.cellars.valuation.history import compare_with_now, list_valuations
from winecellar.cellars.valuation.values_now import list_values
from winecellar.cellars.weekly_email import weekly_price_change

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
NICKNAME = "Grandpa’s claret"  # no name finds its wine
DAY = timedelta(days=1)


def choices(client, search):
    run_pending("search-index")
    page = client.get("/cellar/add", {"wine": search}).text
    return [html.unescape(url) for url in re.findall(r'href="([^"]+\?vintage=[^"]*)"', page)]


def added(client, url, **changes):
    form = client.get(url).context["form"]
    response = client.post(url, {field.name: field.value() or "" for field in form} | changes)
    row = Bottle.objects.latest("pk")
    assert response.url == f"/cellar/wines/bottle/{row.pk}"
    return row


def stored(of, **fields):
    return bottle(of, matched_version=keys.VERSION, **fields)


@pytest.mark.expensive
def test_i_choose_a_wine_and_then_a_year(alice):
    appears()
    older, magnum = appears("1", vintage=2010), appears("2", vintage=2010, size_ml=1500)
    (url,) = choices(alice, "montrose 1986")
    row = added(alice, url)
    assert (row.vintage, state(row), row.family_id) == (1986, (None, None), Wine.objects.first().family_id)
    assert added(alice, url, vintage="2010").wine == older
    assert added(alice, url, vintage="2010", size_ml="1.5 l").wine == magnum
    assert added(alice, url, vintage="").wine is None


def test_my_wines_come_first_under_my_name(alice):
    appears()
    mine = typed("Zwirbel Montrose Hügel", grapes="Kerner")
    first, _ = choices(alice, "montrose 2019 magnum")
    row = added(alice, first)
    assert (row.name, row.vintage, row.size_ml, row.grapes) == (mine.name, 2019, 1500, "Kerner")


def test_i_cannot_add_from_the_cellar_of_another(alice):
    assert alice.get(f"/cellar/wines/bottle/{typed(owner='bob').pk}/add").status_code == 404


@pytest.mark.parametrize("year", ["1986", "NV"])
def test_the_address_of_one_vintage_gives_no_other_its_price(alice, year):
    listed = appears()
    assert added(alice, f"/cellar/add/{listed.pk}").wine == listed
    assert state(added(alice, f"/cellar/add/{listed.pk}", vintage=year)) == (None, None)


def test_adding_it_myself_takes_year_and_size_out_of_the_search(alice):
    row = added(alice, "/cellar/add/other?name=2019+Troplong+Mondot+37.5cl")
    assert (row.name, row.vintage, row.size_ml) == ("Troplong Mondot", 2019, 375)
    assert split_name("Krug NV 1500 ml") == ("Krug", "NV", 1500)
    assert split_name("Penfolds Bin 389") == ("Penfolds Bin 389", "", 750)


def test_a_chosen_wine_follows_the_bottles_year():
    listed, older = appears(), appears("1", vintage=2010)
    row = typed(NICKNAME, of=listed)
    assert state(edited(row, vintage=2010)) == (older, None)
    assert state(edited(row, vintage=1986)) == (None, None)
    oldest = appears("2", vintage=1986)
    assert state(row) == (oldest, None)
    assert state(edited(row, vintage=2016)) == (listed, None)


def test_finding_a_wine_in_another_year_links_its_family_until_the_match_is_removed(alice):
    listed, row = appears(), typed(NICKNAME, vintage=1986)
    url = f"/cellar/bottles/{row.pk}/wine"
    assert "when a shop lists their vintage" in alice.post(url, {"wine": listed.pk}, follow=True).text
    assert state(row) == (None, None)
    assert row.family_id
    assert "Remove match" in alice.get(url).text
    alice.post(url, {"wine": ""})
    appears("1", vintage=1986)
    assert (state(row), row.family_id) == ((None, None), None)


def test_bottles_follow_their_wine_into_another_family():
    listed, renamed = appears(), appears("1", name="Zwirbel Hügel", producer="Zwirbel", vintage=1986)
    row = typed(NICKNAME, of=listed, vintage=1986)
    renamed.refresh_from_db()
    Wine.objects.update(family_id=renamed.family_id)
    described(listed)
    run_pending("bottle-matching")
    assert state(row) == (renamed, None)


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("word", ["yes", "no"])
def test_stored_bottles_of_another_year_get_one_question(alice, word):
    listed = appears()
    row, in_name = stored(listed, vintage=1986), stored(listed, name="montrose 1990", vintage=None)
    right = [stored(listed), stored(listed, vintage=None)]
    run_job("match-bottles")
    assert state(row) == state(in_name) == (None, listed)
    assert [state(each) for each in right] == [(listed, None)] * 2
    assert "no longer take its price" in alice.get("/cellar/matches").text

    answer(alice, row, listed, word)
    assert state(edited(in_name, vintage=2016)) == (listed, None)
    run_job("match-bottles")
    assert (state(row), bool(row.family_id), count_questions(cellar())) == ((None, None), word == "yes", 0)


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("year", "worth"), [(1986, 20), (2010, 300)])
def test_the_correction_is_no_move_of_the_market(year, worth):
    listed = appears()
    offered("100", of=listed, hours=100)
    offered("300", of=appears("1", vintage=2010), hours=100)
    stored(listed, vintage=year, paid="20")
    value(SLOT - DAY)
    run_job("match-bottles")
    (before,) = list_valuations(cellar(), before=NIGHT, period=DAY)
    change = compare_with_now(before, list_values(cellar(), now=SLOT), now=SLOT).change
    assert (change.total, change.by_market) == (worth - 100, 0)
    value()
    assert (valuation().value, weekly_price_change(cellar(), on=NIGHT)) == (worth, 0)


def test_an_export_with_the_wine_of_another_year_brings_the_question_and_not_the_price(alice):
    listed = appears()
    stored(listed, vintage=1986)
    content, other = alice.get("/cellar/export").getvalue(), cellar("bob")
    for _ in range(2):
        preview = preview_file(cellar=other, file_name="cellar.csv", content=content, now=NOW)
        apply_import(cellar=other, import_id=preview.pk, now=NOW)
        assert state(other.bottles.get()) == (None, listed)
