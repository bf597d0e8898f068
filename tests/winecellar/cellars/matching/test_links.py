"""Tests that bottles find their wine whenever it appears, and that their owner's choices stay."""

from __future__ import annotations

from copy import copy
from datetime import timedelta
from typing import Any

import pytest
from django.db import connection, transaction
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from jobs.lib.database import execute, fetch_tuples
from jobs.testing import run_job, run_pending
from pricing.corrections import families
from pricing.corrections import services as corrections
from pricing.listings.identifying.wines import publish_described
from pricing.models import Merchant, Wine
from pricing.names.listed import MatchedBy
from tests.helpers.cast import NOW, described, person, wine
from tests.helpers.catalogues.importing import csv, taken
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import browser, member
from tests.helpers.cellars.links import answer, appears, edited, imported, previewed, state, typed
from winecellar.cellars.bottles import services
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.undo import undo_import
from winecellar.cellars.matching import facts, links
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.matching.questions import count_questions
from winecellar.cellars.models import Bottle, Consumption, RowFacts

pytestmark = pytest.mark.django_db
MISSPELT = "Château Montroze"


def moves(listed: Wine, *, to: str) -> None:
    Wine.objects.filter(pk=listed.pk).update(region=to)
    described(listed)
    run_pending("bottle-matching")


@pytest.fixture
def alice(client: Client) -> Client:
    client.force_login(person())
    return client


def test_a_typed_bottle_is_linked_at_once() -> None:
    montrose = appears()
    row = typed()
    assert (row.wine, row.linked_by, row.changed_at) == (montrose, MatchedBy.NAME, None)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_typed_and_imported_bottles_are_linked_when_a_shop_lists_their_wine() -> None:
    typed("Pontet Canet", vintage=2014)
    import_ = imported("Château Pontet-Canet,2014,3", "Château Pontet-Canet,2010,1")
    shop = Merchant.objects.create(id="mch_shop", name="Shop", adds_wines=True)
    taken(shop, csv("1,Chateau Pontet-Canet Pauillac,75cl,2014,120,USD"))
    run_pending("bottle-matching")

    listed = Wine.objects.get()
    assert sorted(Bottle.objects.values_list("vintage", "wine", "family_id", "changed_at")) == [
        (2010, None, listed.family_id, None),
        (2014, listed.pk, None, None),
        (2014, listed.pk, None, None),
    ]
    assert undo_import(cellar=cellar(), import_id=import_.pk, now=NOW) == 0
    assert Bottle.objects.count() == 1


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_wine_is_found_by_the_name_that_it_took_from_another_vintage() -> None:
    first, second = (Merchant.objects.create(id=f"mch_{name}", name=name, adds_wines=True) for name in "ab")
    header = b"id,title,producer,size,price,currency\n"
    taken(first, header + b"1,Vina Morela Reserva Red 2012,R. Quiroga de Belmonte,75cl,40,USD\n")
    taken(second, header + b"1,R. Quiroga de Belmonte Rioja Vina Morela Reserva 2007,,75cl,45,USD\n")
    listed = Wine.objects.get(vintage=2007, name="Vina Morela Reserva Red")
    assert listed in state(typed(listed.name, vintage=2007))


def test_a_name_without_a_colour_asks_about_its_namesake_if_there_are_several_colours() -> None:
    champagne = {"producer": "", "region": "Champagne"}
    white = appears("1", name="Dom Perignon", vintage=2013, colour="white", **champagne)
    appears("2", name="Dom Perignon Rose", vintage=2009, colour="rose", **champagne)
    assert state(typed("Dom Pérignon", vintage=2013)) == (None, white)
    assert typed("Dom Pérignon", vintage=2010).family_id == white.family_id


def test_a_shorter_name_that_fits_several_colours_is_asked_about_but_joins_no_family() -> None:
    red = appears("1", name="Chateau Lynch-Bages", producer="", region="")
    appears("2", name="Chateau Lynch-Bages", producer="", region="", vintage=2019, colour="white")
    assert state(typed("Lynch Bages")) == (None, red)
    assert typed("Chateau Lynch-Bages", vintage=2010).family_id is None


def test_an_equal_name_is_asked_about_although_it_sounds_like_another_colour() -> None:
    red = appears(name="Morel White Label Pinot Noir", producer="", region="")
    assert state(typed("Morel White Label Pinot Noir")) == (None, red)


def test_an_equal_name_that_names_nobody_is_asked_about_unless_the_colour_differs() -> None:
    margaux = appears(name="Margaux", producer="", region="Margaux")
    assert state(typed("Margaux")) == (None, margaux)
    assert state(typed("Margaux", colour="white")) == (None, None)


@pytest.mark.django_db(transaction=True)
def test_a_wine_that_is_announced_without_keys_finds_its_bottles() -> None:
    row = typed()
    montrose = wine()
    with transaction.atomic():
        publish_described({montrose.pk: montrose.name}, now=NOW)
    run_pending("bottle-matching")
    assert state(row) == (montrose, None)


def test_a_wine_that_appears_after_the_preview_is_found() -> None:
    preview = previewed("Château Montrose,2016,1")
    montrose = appears()
    apply_import(cellar=cellar(), import_id=preview.pk, now=NOW)
    assert Bottle.objects.get().wine == montrose


def test_the_job_finds_a_wine_whose_message_has_missed_a_new_bottle() -> None:
    row = typed()
    montrose = wine()
    run_job("match-bottles")
    assert state(row) == (montrose, None)


def test_an_edited_bottle_gets_the_wine_that_it_now_names() -> None:
    montrose, older = appears(), appears("2", vintage=2010)
    row = typed("Monrtose Estate")
    assert edited(row, name="Montrose").wine == montrose
    assert edited(row, vintage=2010).wine == older
    assert edited(row, name="Château Talbot").wine is None


def test_the_owners_wine_stays() -> None:
    talbot = appears("2", name="Château Talbot", producer="")
    row = typed(of=talbot)
    appears()
    edited(row, name="Ch. Montrose")
    run_job("match-bottles")
    assert state(row) == (talbot, None)


def test_the_owners_choice_of_no_wine_stays() -> None:
    appears()
    row = typed()
    services.link_wine(cellar=cellar(), bottle_id=row.pk, wine=None, now=NOW)
    edited(row, vintage=2010)
    appears("2", vintage=2010)
    run_job("match-bottles")
    assert (*state(row), row.family_id) == (None, None, None)


def test_a_magnum_moves_to_its_own_size_and_stays_there() -> None:
    standard = appears()
    row = typed(size_ml=1500)
    assert row.wine == standard
    magnum = appears("2", size_ml=1500)
    assert state(row) == (magnum, None)
    Wine.objects.filter(pk=magnum.pk).update(retired_at=NOW)
    appears("2")
    assert state(row) == (magnum, None)


def test_the_owner_who_chose_another_size_is_asked_about_the_right_one() -> None:
    standard = appears()
    row = typed(of=standard, size_ml=1500)
    magnum = appears("2", size_ml=1500)
    assert state(row) == (standard, magnum)


def test_an_owner_is_not_asked_about_the_wine_that_they_have_replaced() -> None:
    appears()
    other = appears("2", name="Ch. Talbot", producer="Château Talbot", vintage=2010)
    row = services.link_wine(cellar=cellar(), bottle_id=typed().pk, wine=other, now=NOW)
    assert (*state(row), row.relative) == (None, None, other)


@pytest.mark.parametrize(
    "hidden", [{"visibility": Wine.Visibility.PRIVATE}, {"visibility": Wine.Visibility.UNLISTED}, {"retired_at": NOW}]
)
def test_a_wine_outside_the_catalogue_is_neither_linked_nor_suggested(hidden: dict[str, Any]) -> None:
    rows = [typed(), typed(MISSPELT)]
    appears(**hidden)
    run_job("match-bottles")
    assert [state(row) for row in rows] == [(None, None), (None, None)]


@pytest.mark.parametrize(
    ("name", "producer", "listed", "is_asked"),
    [
        ("Tenuta Greppo (Biondi-Santi) Barolo", "Tenuta Greppo (Biondi-Santi)", "Biondi Santi Barolo", True),
        ("Ponsot / Chézeaux Griotte-Chambertin", "Ponsot / Chézeaux", "Ponsot Griotte-Chambertin", True),
        ("Château Beauséjour (Duffau)", "Château Beauséjour (Duffau)", "Château Beauséjour", True),
        ("Fontodi Flaccianello della Pieve", "Fontodi", "Fontodi Flaccianello", True),
        ("Solaia", "", "Antinori Solaia", True),
        ("Château Le Pin Trilogie", "Château Le Pin", "Château Le Pin", False),
        ("Ridge Syrah Lytton Estate", "Ridge", "Ridge Lytton Springs", False),
    ],
)
def test_a_name_that_collectors_write_differently_is_a_question(
    name: str, producer: str, listed: str, is_asked: bool
) -> None:
    row = typed(name, producer=producer)
    similar = appears(name=listed, producer="", country="", region="")
    assert state(row) == (None, similar if is_asked else None)


def test_a_short_name_is_not_taken_for_a_second_wine() -> None:
    row = typed("Lafite")
    appears("2", name="Carruades de Lafite", producer="Château Lafite Rothschild")
    assert state(row) == (None, None)
    first_wine = appears(name="Château Lafite Rothschild", producer="Château Lafite Rothschild")
    assert state(row) == (None, first_wine)


def test_a_namesake_from_another_country_is_not_linked() -> None:
    appears()
    assert state(typed(country="Australia")) == (None, None)


@pytest.mark.expensive
def test_one_click_accepts_a_guess_for_all_rows_with_that_label(alice: Client) -> None:
    first, second, bobs = typed(MISSPELT), typed(MISSPELT, location="Attic"), typed(MISSPELT, owner="bob")
    montrose = appears()
    assert count_questions(cellar()) == 1
    assert "Review 1 possible match" in alice.get("/cellar").text
    assert "4 bottles" in alice.get("/cellar/matches").text
    assert "Same wine" in alice.get(f"/cellar/wines/bottle/{first.pk}").text
    assert answer(alice, bobs, montrose, "yes").status_code == 404

    page = answer(alice, first, montrose, "yes", **{"from": "list"})

    assert "There are no matches to confirm." in page.text
    assert "possible match" not in alice.get("/cellar").text
    assert [state(row) for row in (first, second, bobs)] == [(montrose, None), (montrose, None), (None, montrose)]
    assert first.linked_by == MatchedBy.PERSON


@pytest.mark.expensive
def test_a_member_of_the_household_answers_too() -> None:
    montrose = appears()
    row = typed(MISSPELT)
    bob = member()
    assert "Same wine" in bob.get("/cellar/matches").text
    assert "Montroze" not in browser("charlie").get("/cellar/matches").text
    answer(bob, row, montrose, "yes")
    assert state(row) == (montrose, None)


@pytest.mark.slow
def test_a_declined_wine_is_not_asked_again_even_after_a_merge(alice: Client) -> None:
    montrose = appears()
    row = typed(MISSPELT)
    answer(alice, row, montrose, "no")
    assert (*state(row), row.changed_at) == (None, None, None)

    other = appears("2", name="Old Friend", producer="")
    Wine.objects.filter(pk=other.pk).update(name=MISSPELT)
    corrections.merge(wine_id=montrose.pk, into_id=other.pk, now=NOW)
    run_pending("bottle-matching")
    run_job("match-bottles")
    assert state(row) == (None, None)


@pytest.mark.slow
def test_of_two_equal_wines_the_owner_is_asked_about_one_after_the_other(alice: Client) -> None:
    twins = {appears(), appears("2")}
    row = typed()
    assert row.guess in twins
    twins.remove(row.guess)
    answer(alice, row, row.guess, "no")
    assert state(row) == (None, twins.pop())


@pytest.mark.slow
def test_an_answer_to_an_old_question_or_no_answer_changes_nothing(alice: Client) -> None:
    montrose = appears()
    row = typed(MISSPELT)
    assert answer(alice, row, montrose, "perhaps").status_code == 400
    edited(row, name="Château Talbot")
    assert "no longer open" in answer(alice, row, montrose, "yes").text
    assert state(row) == (None, None)


@pytest.mark.slow
def test_a_guess_that_was_not_selected_in_a_preview_stays_a_question() -> None:
    montrose = appears()
    imported(f"{MISSPELT},2016,1")
    assert state(Bottle.objects.get()) == (None, montrose)


@pytest.mark.expensive
@pytest.mark.parametrize("word", ["yes", "no"])
def test_importing_a_file_again_keeps_an_answer(alice: Client, word: str) -> None:
    montrose = appears()
    imported(f"{MISSPELT},2016,1")
    answer(alice, Bottle.objects.get(), montrose, word)
    imported(f"{MISSPELT},2016,1")
    assert state(Bottle.objects.get()) == (montrose if word == "yes" else None, None)


@pytest.mark.slow
def test_a_file_that_corrects_the_vintage_links_no_wine_if_the_owner_wants_none() -> None:
    appears()
    imported("Château Montrose,2015,1,4001,10", header="Wine,Vintage,Quantity,Barcode,iWine")
    services.link_wine(cellar=cellar(), bottle_id=Bottle.objects.get().pk, wine=None, now=NOW)
    imported("Château Montrose,2016,1,4001,11", header="Wine,Vintage,Quantity,Barcode,iWine")
    assert list(Bottle.objects.values_list("vintage", "wine")) == [(2016, None)]


@pytest.mark.slow
def test_a_guess_that_has_left_the_catalogue_is_not_shown(alice: Client) -> None:
    montrose = appears()
    row = typed(MISSPELT)
    Wine.objects.filter(pk=montrose.pk).update(visibility=Wine.Visibility.PRIVATE)
    for path in ("/cellar", "/cellar/matches", f"/cellar/wines/bottle/{row.pk}"):
        assert "Montrose" not in alice.get(path).text
    assert count_questions(cellar()) == 0


@pytest.mark.slow
def test_undoing_a_merge_returns_the_bottles_that_were_linked_before_and_since() -> None:
    montrose, other = appears(), appears("2", name="Old Friend", producer="")
    before = typed()
    merge = corrections.merge(wine_id=montrose.pk, into_id=other.pk, now=NOW)
    run_pending("bottle-matching")
    since = typed()
    assert [state(row) for row in (before, since)] == [(other, None), (other, None)]
    corrections.undo(correction_id=merge.pk, now=NOW)
    run_pending("bottle-matching")
    assert [state(row) for row in (before, since)] == [(montrose, None), (montrose, None)]


@pytest.mark.slow
def test_the_family_of_a_bottle_follows_an_operators_correction() -> None:
    montrose, other = appears(), appears("2", name="Old Friend", producer="", vintage=2015)
    row, doubtful = typed(vintage=1990), typed(MISSPELT, vintage=1990)
    assert (row.family_id, doubtful.family_id) == (montrose.family_id, None)
    families.join(wine_id=montrose.pk, other_id=other.pk, now=NOW)
    run_pending("bottle-matching")
    row.refresh_from_db()
    assert row.family_id == other.family_id


@pytest.mark.slow
def test_bottles_follow_the_description_of_their_wine_and_of_its_family() -> None:
    chosen = appears("1", name="Old Friend", producer="", vintage=2010)
    member = appears("2", vintage=2015)
    families.join(wine_id=chosen.pk, other_id=member.pk, now=NOW)
    run_pending("bottle-matching")
    linked, other_vintage = typed("Grandfather's", of=chosen, vintage=2010), typed(vintage=1990)
    describe_cellars([cellar().pk])
    assert [row.facts.region for row in (linked, other_vintage)] == ["Saint-Estèphe"] * 2

    moves(chosen, to="Pauillac")

    assert list(RowFacts.objects.values_list("region", flat=True)) == ["Pauillac"] * 2


def test_old_rows_are_linked_unless_their_owner_may_have_removed_that_wine() -> None:
    montrose, hour = appears(), timedelta(hours=1)
    untouched, changed_before, changed_since = (
        bottle(name="Château Montrose", vintage=2016, changed_at=changed_at)
        for changed_at in (None, timezone.now() - hour, timezone.now() + hour)
    )
    run_job("match-bottles")
    assert state(untouched) == state(changed_before) == (montrose, None)
    assert state(changed_since) == (None, montrose)


@pytest.mark.slow
def test_the_job_takes_the_rows_that_a_batch_has_no_room_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(links, "CHUNK", 2)
    for _ in range(5):
        typed()
    run_job("match-bottles")
    montrose = appears()
    assert montrose.bottles.count() == 2
    run_job("match-bottles")
    assert montrose.bottles.count() == 5

    moves(montrose, to="Pauillac")
    run_job("match-bottles")
    assert RowFacts.objects.filter(region="Pauillac").count() == 5


@pytest.mark.slow
@pytest.mark.parametrize("rows", [4, 12])
def test_a_batch_writes_no_more_for_a_wine_with_more_rows(monkeypatch: pytest.MonkeyPatch, rows: int) -> None:
    for _ in range(rows):
        typed()
        Consumption.objects.create(cellar=cellar(), name="Château Montrose", vintage=2016, quantity=1)
    describe_cellars([cellar().pk])
    run_job("match-bottles")

    with monkeypatch.context() as small:
        small.setattr(links, "CHUNK", 1)
        small.setattr(links, "DUE_AT_ONCE", 2)
        montrose = appears()
    assert Bottle.objects.filter(matched_version=facts.DUE).count() == 2
    assert RowFacts.objects.filter(matched_version=facts.DUE).count() == 2

    run_pending()
    run_job("match-bottles")
    assert montrose.bottles.count() == rows
    assert RowFacts.objects.filter(kind=RowFacts.Kind.NOTE, wine=montrose).count() == rows


@pytest.mark.slow
@pytest.mark.parametrize(("entries", "in_batch"), [(1, 3), (2, 2), (5, 0)])
def test_a_batch_takes_fewer_bottles_if_they_have_more_entries(
    monkeypatch: pytest.MonkeyPatch, entries: int, in_batch: int
) -> None:
    monkeypatch.setattr(links, "ENTRIES_PER_CHUNK", 4)
    monkeypatch.setattr(facts, "FACTS_PER_STATEMENT", 2)
    for row in (typed(), typed(), typed()):
        for _ in range(entries):
            Consumption.objects.create(cellar=cellar(), bottle=row, quantity=1, on=NOW.date())
    run_job("match-bottles")

    montrose = appears()
    assert montrose.bottles.count() == in_batch

    run_job("match-bottles")
    assert RowFacts.objects.filter(kind=RowFacts.Kind.ENTRY, wine=montrose).count() == 3 * entries


def count_bottles_read() -> int:
    """Returns how many rows of bottles Postgres has read lately, by any kind of scan."""
    ((rows,),) = fetch_tuples(
        "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'cellars_bottle'"
    )
    return int(rows)


@pytest.mark.slow
def test_a_new_wine_reads_only_the_bottles_that_it_may_be() -> None:
    row, other = typed(), typed("Château Talbot", owner="bob")
    other.pk = None
    others = Bottle.objects.bulk_create([copy(other) for _ in range(500)])
    execute("ANALYZE cellars_bottle")  # or Postgres may plan for the empty table of an earlier test
    before = count_bottles_read()
    montrose = appears()
    assert 0 < count_bottles_read() - before < len(others)
    assert state(row) == (montrose, None)


@pytest.mark.expensive
def test_more_questions_take_no_more_queries(alice: Client) -> None:
    def count_queries(years: range) -> int:
        for year in years:
            appears(str(year), vintage=year)
            typed(MISSPELT, vintage=year)
        alice.get("/cellar/matches")
        with CaptureQueriesContext(connection) as queries:
            assert alice.get("/cellar/matches").text.count("Same wine") == years[-1] - 2000
        return len(queries)

    assert count_queries(range(2001, 2002)) == count_queries(range(2002, 2006))
