"""Every typed rating is a dated note, and the last rating is the reader's latest."""

from datetime import date, timedelta
from importlib import import_module

import pytest
from django.db import connection
from django.utils import timezone

from tests.helpers.cast import person
from tests.helpers.cellars.cast import NIGHT, SLOT, bottle, cellar
from tests.helpers.cellars.household.cast import accept, browser, download, get, member, post, upload
from tests.helpers.cellars.my_wines.cast import MORGON, note, page_of
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.bottles import services
from winecellar.cellars.models import Bottle, Consumption
from winecellar.cellars.notes.selectors import find_last_rating, list_bottle_ratings, load_notes
from winecellar.cellars.user_cellars import find_cellar

pytestmark = pytest.mark.slow
SHEET = "Wine,Vintage,Quantity,Rating\nPommard,2015,6,{}\n"


def last_rating(name="alice", vintage=None):
    """Takes all rows of the person's cellar for one wine."""
    used = find_cellar(person(name).pk)
    rows = [each.values_list("pk", flat=True) for each in (used.bottles, used.entries)]
    last = find_last_rating(load_notes(used, *rows).list_of(*rows), vintage)
    return last and last.rating


def date_stored_ratings():
    migration = import_module("winecellar.cellars.migrations.0031_sixth_release")
    with connection.cursor() as cursor:
        for statement in migration.FILL_RATING_TIMES:
            cursor.execute(statement)


@pytest.mark.expensive
def test_one_form_writes_a_note_or_takes_out_any_bottles_of_the_wine(alice):
    old, young = (bottle(**MORGON, vintage=year, quantity=3) for year in (2018, 2020))
    path = f"{page_of(old)}/note?drink=1"
    assert alice.get(path).context["form"]["bottle"].value() == old.pk
    post(alice, path, bottle="", quantity="hidden", vintage="2019", rating="4.5")
    post(alice, path, bottle=young.pk, quantity="2", how="given", vintage="hidden", on="2024-03-01")
    entries = [(each.vintage_label, each.on, each.verdict, each.how) for each in Consumption.objects.all()]
    assert entries == [("2019", timezone.localdate(), "4.5 stars", "drunk"), ("2020", date(2024, 3, 1), "", "given")]
    assert [each.quantity for each in Bottle.objects.all()] == [3, 1]
    assert browser("bob").get(path).status_code == 404


def test_a_note_on_bottles_that_are_gone_stays_in_its_form(alice):
    gone = bottle(**MORGON, quantity=0)
    for row in (gone, bottle(**MORGON, inside=cellar("bob"))):
        page = alice.post(f"{page_of(gone)}/note", {"bottle": row.pk, "on": "2024-03-01", "note": "Cherries"}).text
        assert "no longer in your cellar" in page
        assert "Cherries" in page
    assert not Consumption.objects.exists()


def test_neither_a_remark_nor_a_partner_nor_a_former_member_hides_my_rating(alice):
    mine = note("", rating=90, in_stars=True, on=date(2020, 1, 1))
    note("With friends", on=date(2021, 1, 1))
    member()
    bobs = note("Thin", by="bob", rating=70, on=date(2022, 1, 1))
    assert (last_rating(), last_rating("bob")) == ("4.5 stars", "70/100")
    erase_account(user=person("bob"))
    assert last_rating() == "4.5 stars"
    for path in (page_of(mine), "/wines?q=foillard"):
        page = get(alice, path)
        assert [text for text in ("4.5 stars", "With friends", "Former member") if text not in page] == []
    assert "The note was deleted." in post(alice, f"/cellar/diary/{bobs.pk}/delete")


def test_the_heir_of_a_cellar_does_not_inherit_its_ratings(alice):
    note("", rating=90)
    bottle(rating=91)
    member()
    erase_account(user=person())
    assert last_rating("bob") is None


def test_a_vintage_has_its_own_rating_or_else_the_latest(alice):
    note("", rating=80, vintage=2018, on=date(2022, 1, 1))
    note("", rating=90, vintage=2019, on=date(2021, 1, 1))
    assert [last_rating(vintage=year) for year in ("2019", "2020", None)] == ["90/100", "80/100", "80/100"]


@pytest.mark.expensive
def test_a_files_rating_counts_as_new_only_when_the_file_changes_it(alice):
    note("", rating=95, on=date(2020, 1, 1))
    for in_file, last in ((88, "95/100"), (88, "95/100"), (70, "70/100")):
        accept(alice, upload(alice, SHEET.format(in_file)))
        assert last_rating() == last
    Bottle.objects.update(rated_at=None)
    date_stored_ratings()
    assert last_rating() == "70/100"
    bob = browser("bob")
    accept(bob, upload(bob, download(alice, "/cellar/export")))
    assert last_rating("bob") == "70/100"


def test_a_stored_rating_keeps_its_place_in_time_when_its_bottles_move(alice):
    note("", rating=95, on=date(2020, 1, 1))
    held = bottle(quantity=6, rating=70, changed_at=SLOT, file_values={"rating": None})
    date_stored_ratings()
    assert last_rating() == "70/100"
    note("", rating=80, on=NIGHT + timedelta(days=1))
    post(alice, f"/cellar/bottles/{held.pk}/move", quantity="2", location="Garage")
    assert last_rating() == "80/100"
    assert [each.on for each in list_bottle_ratings(cellar())] == [NIGHT]


def test_a_stored_rating_is_older_than_that_of_a_bottle_which_was_drunk_afterwards(alice):
    long_ago, yesterday = SLOT - timedelta(days=99), NIGHT - timedelta(days=1)
    held = bottle(rating=70, created_at=long_ago, changed_at=long_ago, file_values={"rating": None})
    services.consume_bottles(
        cellar=cellar(), bottle_id=held.pk, quantity=1, how="drunk", on=yesterday, note="", rating=95, now=SLOT
    )
    date_stored_ratings()
    assert last_rating() == "95/100"


def test_a_later_remark_does_not_hide_a_dislike(alice):
    note("", liked=False, on=date(2020, 1, 1))
    note("With friends", on=date(2021, 1, 1))
    for path in ("/wines?q=foillard", "/cellar/diary"):
        assert "Didn’t like" in get(alice, path)
