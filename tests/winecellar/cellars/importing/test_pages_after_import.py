"""An import ends in the cellar, whose pages are quick even before autovacuum has looked at the tables."""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from django.db import connection, transaction

from jobs.testing import published, run_job, run_pending
from pricing.models import Wine
from tests.helpers import rows_read
from tests.helpers.cellars.cast import SLOT, cellar
from tests.helpers.cellars.household.cast import accept, download, get, post, read, upload
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.apply.tasks import MANY_ROWS
from winecellar.cellars.importing.outcome_labels import describe_omissions
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.matching import facts, links
from winecellar.cellars.models import Bottle, RowFacts

pytestmark = pytest.mark.django_db
TABLES = ["cellars_bottle", "cellars_consumption", "cellars_rowfacts"]


def import_rows(count):
    rows = "".join(f"House red,2016,1,B{number}\n" for number in range(count))
    content = f"Wine,Vintage,Bottles,Bin\n{rows}".encode()
    preview = preview_file(cellar=cellar(), file_name="cellar.csv", content=content, now=SLOT)
    apply_import(cellar=cellar(), import_id=preview.pk, now=SLOT)


@pytest.mark.slow
def test_no_page_compares_all_imported_rows_with_each_other(client):
    import_rows(MANY_ROWS)
    rows_read.believe_empty(TABLES)
    run_pending("tasks-default")
    client.force_login(cellar().owner)
    with rows_read.counting_rows() as counts:
        for page in ("/", "/cellar", "/cellar/value", "/cellar/drink-next"):
            assert client.get(page).status_code == 200
    assert MANY_ROWS <= max(counts.values()) < MANY_ROWS**2 / 4


def test_a_small_import_enqueues_nothing():
    import_rows(3)
    assert not published()


@pytest.mark.slow
def test_the_worker_leaves_nothing_for_the_first_page_to_describe():
    import_rows(MANY_ROWS)
    run_pending("tasks-default")
    assert facts.find_undescribed([cellar().pk]) == ([], [])


@pytest.mark.slow
def test_after_its_preview_a_large_imports_rows_are_matched_and_described_once(monkeypatch):
    matched = []
    choose = links.LinkChooser.choose

    def note_and_choose(chooser, bottle):
        matched.append(bottle.pk)
        return choose(chooser, bottle)

    monkeypatch.setattr(links.LinkChooser, "choose", note_and_choose)
    described = interrupt_first_row(monkeypatch, lambda: None)
    import_rows(links.CHUNK + 1)
    run_pending("tasks-default")
    run_job("match-bottles")
    assert len(matched) == len(set(matched)) == len(described) == links.CHUNK + 1


@pytest.mark.slow
def test_a_large_import_ends_on_its_report_which_describes_no_row(alice, monkeypatch):
    monkeypatch.setattr(facts, "ROWS_PER_TRANSACTION", 1)
    report = upload(alice, "Wine,Vintage,Bottles,Price paid\nMorgon,2020,2,$30\nFleurie,2020,1,\n")
    response = alice.post(f"{report}/apply", follow=True)
    assert response.redirect_chain == [(report, 302)]
    assert "$60.00" in read(response)
    assert not RowFacts.objects.exists()


def interrupt_first_row(monkeypatch, action):
    """Runs the action while the first row is being described. Returns a list that gets each described row."""
    described = []
    read_facts = facts.read_facts

    def read_and_interrupt(texts, *others):
        described.append(texts)
        if len(described) == 1:
            action()
        return read_facts(texts, *others)

    monkeypatch.setattr(facts, "read_facts", read_and_interrupt)
    return described


def test_an_early_page_skips_the_rows_that_the_worker_has_described_meanwhile(monkeypatch):
    import_rows(3)
    monkeypatch.setattr(facts, "ROWS_PER_TRANSACTION", 1)
    described = interrupt_first_row(monkeypatch, lambda: facts.describe_bottles([Bottle.objects.latest("pk").pk]))
    facts.describe_cellars([cellar().pk])
    assert len(described) == RowFacts.objects.count() == 3


@pytest.mark.django_db(transaction=True)
def test_an_edit_neither_waits_for_an_early_page_nor_gets_stale_facts(monkeypatch):
    def edit():
        try:
            with transaction.atomic():
                Bottle.objects.select_for_update(nowait=True).get()
                Bottle.objects.update(colour="white")
        finally:
            connection.close()

    import_rows(1)
    with ThreadPoolExecutor() as other_request:
        interrupt_first_row(monkeypatch, lambda: other_request.submit(edit).result())
        facts.describe_cellars([cellar().pk])
    assert RowFacts.objects.get().colour == "white"


def test_an_early_page_does_not_overwrite_the_facts_of_a_wine_that_has_changed_meanwhile(monkeypatch):
    def correct_wine():
        Wine.objects.update(producer="Zarathustra")
        facts.describe_bottles([Bottle.objects.get().pk])

    import_rows(1)
    listed = Wine.objects.create(id="wn_1", name="House red", producer="Essai", vintage=2016)
    Bottle.objects.update(wine=listed, linked_by="name")
    interrupt_first_row(monkeypatch, correct_wine)
    facts.describe_cellars([cellar().pk])
    assert "zarathustra" in RowFacts.objects.get().words


@pytest.mark.slow
def test_an_import_ends_in_the_cellar_with_its_value_and_what_was_left_out(alice):
    report = upload(alice, "Wine,Vintage,Bottles,Price paid\nMorgon,2020,2,$30\nFleurie,2020,1,\nKrug,2008,many,\n")
    response = alice.post(f"{report}/apply", follow=True)
    assert response.redirect_chain == [("/cellar", 302)]
    assert "Imported 3 bottles, 2 of them valued at $60.00 in all." in read(response)
    assert "We left out 1 row with errors." in read(response)
    assert f'<a href="{report}">See report or undo</a>' in response.text
    assert "Undo import" in get(alice, report)
    post(alice, f"{report}/undo")
    assert "Imported 3" not in post(alice, f"{report}/apply")


@pytest.mark.slow
def test_an_import_counts_the_bottles_that_it_has_removed_and_added(alice):
    accept(alice, upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\nFleurie,2020,1\nChiroubles,2020,3\n"))
    report = upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\nFleurie,2020,5\nKrug,2008,1\n")
    differences = re.findall(r'name="difference" value="(\w+)"', alice.get(report).text)
    page = post(alice, f"{report}/apply", difference=differences)
    assert (
        "Imported 1 bottle. Added 4 bottles to earlier purchases. Removed 3 bottles that the file doesn’t have." in page
    )


@pytest.mark.slow
def test_an_import_counts_what_it_has_changed_in_earlier_purchases(alice):
    accept(alice, upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\n"))
    exported = download(alice, "/cellar/export")
    report = upload(alice, exported.replace(",2,", ",5,"))
    differences = re.findall(r'name="difference" value="(\w+)"', alice.get(report).text)
    assert "Added 3 bottles to earlier purchases." in post(alice, f"{report}/apply", difference=differences)


@pytest.mark.slow
def test_a_removal_that_was_declined_is_not_counted(alice):
    accept(alice, upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\nFleurie,2020,1\n"))
    report = upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\nKrug,2008,1\n")
    assert "Imported 1 bottle. See report" in post(alice, f"{report}/apply")


@pytest.mark.slow
def test_an_import_is_only_said_to_be_cancelled_if_it_was(alice):
    replaced = upload(alice, "Wine,Vintage,Bottles\nFleurie,2020,1\n")
    report = accept(alice, upload(alice, "Wine,Vintage,Bottles\nMorgon,2020,2\n"))
    page = post(alice, f"{report}/discard")
    assert "Nothing was cancelled, because this file had already been imported." in page
    assert "Undo import" in page
    assert "There was nothing to cancel." in post(alice, f"{replaced}/discard")
    assert Bottle.objects.get().quantity == 2


@pytest.mark.parametrize(
    ("report", "sentence"),
    [
        ({"new": 3, "rejected": 0, "alerts": {"": 2}}, ""),
        ({"skipped": 2}, "We skipped 2 rows."),
        ({"undated": 1}, "We left out 1 bottle that you drank on an unknown date."),
        ({"left_out": [["Price", 2, 7, "No amount"], ["Date", 1, 9, "No date"]]}, "We couldn’t read 3 fields."),
    ],
)
def test_each_kind_of_omission_is_named(report, sentence):
    assert describe_omissions(report) == sentence
