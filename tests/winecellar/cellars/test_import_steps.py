"""A worker takes the steps of a long import, with the same results as a request, while its user sees a waiting page."""

from datetime import timedelta
from unittest import mock

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.utils import timezone

from alerts.models import Alert
from jobs.errors import PermanentError
from jobs.models import Process
from jobs.testing import run_job, run_pending
from pricing.models import Wine
from tests.helpers.cast import described, person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import accept, browser, get, link, member, post, read, upload
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars import import_steps
from winecellar.cellars.models import Bottle, Import, ImportStep

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
WAITING = "/cellar/import/waiting"
WINES = "Wine,Vintage,Bottles,Price paid\nMorgon,2020,2,$1200\nFleurie,2020,1,\n"


@pytest.fixture
def long_files(monkeypatch):
    monkeypatch.setattr(import_steps, "BYTES_IN_REQUEST", 10)


@pytest.fixture
def large_cellars(monkeypatch):
    monkeypatch.setattr(import_steps, "HELD_ROWS_IN_REQUEST", 1)
    monkeypatch.setattr(import_steps, "COPIED_ROWS_IN_REQUEST", 1)


def finish(client):
    """Lets the worker take the step, and returns the page to which the waiting page then leads."""
    assert 'id="progress"' in client.get(WAITING).text
    run_pending("tasks-default")
    client.get(WAITING)  # as its script does, which follows no redirect
    return client.get(WAITING, follow=True)


def preview(client, content=WINES):
    assert upload(client, content) == WAITING
    return finish(client).request["PATH_INFO"]


def stock(owner="alice"):
    return dict(cellar(owner).bottles.values_list("name", "quantity"))


def test_a_long_file_is_read_and_imported_by_a_worker(alice, long_files):
    assert upload(alice, WINES) == WAITING
    assert not Import.objects.exists()
    page = finish(alice)
    assert "Import 3 bottles" in read(page)

    assert "Importing your file" in post(alice, f"{page.request['PATH_INFO']}/apply")
    assert stock() == {}
    assert read(finish(alice)).count("Imported 3 bottles, 2 of them valued at $2,400.00 in all.") == 1
    assert stock() == {"Morgon": 2, "Fleurie": 1}
    assert not ImportStep.objects.exists()


def test_the_waiting_page_says_when_no_worker_runs(alice, long_files):
    upload(alice, WINES)
    assert "problem on our side" in get(alice, WAITING)
    with mock.patch.object(Process, "is_worker_running", return_value=True):
        assert "problem on our side" not in get(alice, WAITING)


def test_back_to_the_columns_of_a_replaced_preview_leads_to_the_new_one(alice):
    first, second = upload(alice, WINES), upload(alice, WINES)
    page = alice.get(f"{first}/columns").text
    assert f'<a href="{second}">Open your latest preview of wines.csv</a>' in page
    assert "upload it again" not in page


def test_a_preview_groups_the_digits_of_its_counts(alice):
    rows = "".join(f"Morgon,{vintage},60\n" for vintage in range(2000, 2020))
    assert "New bottles 1,200" in get(alice, upload(alice, f"Wine,Vintage,Bottles\n{rows}"))


def test_a_short_file_needs_no_worker(alice):
    accept(alice, upload(alice, WINES))
    assert stock() == {"Morgon": 2, "Fleurie": 1}
    assert run_pending("tasks-default") == 0


def test_the_worker_makes_only_the_selected_changes(alice, large_cellars):
    accept(alice, upload(alice, WINES))
    report = preview(alice, "Wine,Vintage,Bottles\nMorgon,2020,1\n")
    differences = Import.objects.get(state="preview").report["differences"]
    [of_morgon] = [each["id"] for each in differences if "Morgon" in each["wine"]]
    post(alice, f"{report}/apply", difference=[of_morgon])
    assert "We left out 1 change that you didn’t select." in read(finish(alice))
    assert stock() == {"Morgon": 1, "Fleurie": 1}


def test_the_worker_creates_the_alerts_of_a_wish_list(alice, long_files):
    wine = Wine.objects.create(id="wn_1", name="Sassicaia", vintage=2016)
    described(wine)
    wishes = "Wine,Vintage,Price\nSassicaia,2016,300\nClos Rougeard Le Bourg,,150\n"
    assert upload(alice, wishes, name="wish list.csv") == WAITING
    post(alice, f"{finish(alice).request['PATH_INFO']}/apply", alerts="on")
    assert "Created 2 alerts." in read(finish(alice))
    assert set(Alert.objects.values_list("wine", flat=True)) == {wine.pk, None}


def test_the_worker_writes_prices_as_the_reader_does(alice, long_files):
    User.objects.update(region="DE")
    assert "1.200,00" in get(alice, preview(alice)).partition("Paid each")[2]


def test_a_file_that_the_worker_cannot_read_gets_its_reason_and_leaves_the_last_preview(alice, long_files):
    report = preview(alice)
    upload(alice, "<!doctype html><html><body>Sign in</body></html>")
    assert "This is a web page, not an export." in read(finish(alice))
    assert "Import 3 bottles" in get(alice, report)


def test_an_import_in_a_large_cellar_is_undone_by_a_worker(alice, large_cellars):
    report = accept(alice, upload(alice, WINES))
    assert "Undoing the import" in post(alice, f"{report}/undo")
    assert "The import was undone." in read(finish(alice))
    assert stock() == {}


def test_nothing_overtakes_a_step_that_is_under_way(alice, long_files):
    report = preview(alice)
    post(alice, f"{report}/apply")
    for page in (report, "/cellar/import"):
        assert alice.get(page)["Location"] == WAITING
    other_file = SimpleUploadedFile("other.csv", b"Wine\nKrug\n")
    assert "We haven’t done that" in post(alice, "/cellar/import", file=other_file)
    assert "We haven’t done that" in post(alice, f"{report}/discard")
    finish(alice)
    assert stock() == {"Morgon": 2, "Fleurie": 1}


def test_a_result_waits_for_its_user_but_not_for_their_next_file(alice, long_files):
    upload(alice, WINES)
    run_pending("tasks-default")
    assert ImportStep.objects.get().content is None
    assert "Import 3 bottles" in read(alice.get("/cellar/import", follow=True))

    upload(alice, WINES)
    run_pending("tasks-default")
    assert "Import 7 bottles" in get(alice, preview(alice, "Wine,Bottles\nKrug,7\n"))


def test_a_step_is_its_users_own(alice, long_files):
    bob = member()
    upload(alice, WINES)
    assert bob.get(WAITING, follow=True).request["PATH_INFO"] == "/cellar/import"
    assert "Import 7 bottles" in get(bob, preview(bob, "Wine,Bottles\nKrug,7\n"))
    assert "Import 3 bottles" in read(alice.get(WAITING, follow=True))


def test_a_failed_step_is_not_waited_for_and_can_be_tried_again(alice, long_files):
    report = preview(alice)
    post(alice, f"{report}/apply")
    with mock.patch.object(import_steps, "apply_import", side_effect=PermanentError("broken")):
        run_pending("tasks-default", raise_errors=False)
    page = read(alice.get(WAITING, follow=True))
    assert "something went wrong on our side" in page
    assert "Import 3 bottles" in page
    post(alice, f"{report}/apply")
    finish(alice)
    assert stock() == {"Morgon": 2, "Fleurie": 1}


def test_a_file_is_not_imported_into_a_cellar_that_its_user_has_joined_since(alice, long_files):
    bob = browser("bob")
    post(bob, f"{preview(bob)}/apply")
    member("bob")
    assert "you have joined or left a shared cellar" in read(finish(bob))
    assert not Bottle.objects.exists()


def test_a_preview_that_has_expired_meanwhile_is_asked_for_again(alice, long_files):
    post(alice, f"{preview(alice)}/apply")
    Import.objects.all().delete()
    assert "We no longer have this file." in read(finish(alice))


def test_a_large_own_cellar_is_brought_by_a_worker_and_only_once(alice, large_cellars):
    for name in ("Pommard", "Volnay"):
        bottle(name=name, quantity=6, inside=cellar("bob"))
    bob = browser("bob")
    assert "Copying your own cellar" in post(bob, link(), name="Bobby", brings="yes")
    import_steps.take_step.call(ImportStep.objects.get().pk)
    ImportStep.objects.update(is_finished=False)  # as if the worker had died before it noted that
    assert "brought a copy of your own" in read(finish(bob))
    assert sorted(cellar().bottles.values_list("quantity", flat=True)) == [6, 6]


def test_a_large_own_cellar_is_previewed_by_a_worker(alice, large_cellars):
    for name in ("Pommard", "Volnay"):
        bottle(name=name, quantity=6, inside=cellar("bob"))
    bob = member()
    assert "Reading your own cellar" in post(bob, "/cellar/household/copy")
    assert "Import 12 bottles" in read(finish(bob))


def test_a_waiting_file_is_erased_with_its_account(alice, long_files):
    upload(alice, WINES)
    erase_account(user=person("alice"))
    assert not ImportStep.objects.exists()
    run_pending("tasks-default")
    assert not Import.objects.exists()


def test_a_waiting_file_is_kept_no_longer_than_a_preview(alice, long_files, settings):
    upload(alice, WINES)
    run_job("import-previews")
    assert ImportStep.objects.exists()
    ImportStep.objects.update(created_at=timezone.now() - settings.CELLAR_PREVIEW_RETENTION - timedelta(hours=1))
    run_job("import-previews")
    assert not ImportStep.objects.exists()
