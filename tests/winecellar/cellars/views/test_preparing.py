"""No page describes a large part of a cellar itself: it shows the worker's progress."""

from unittest import mock

import pytest
from django.utils import timezone

from jobs.errors import PermanentError
from jobs.testing import published, run_pending
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import get, post
from winecellar.cellars.importing.apply import tasks
from winecellar.cellars.json_link.services import create_link
from winecellar.cellars.models import RowFacts
from winecellar.cellars.views import preparing

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture(autouse=True)
def two_new_rows(alice, monkeypatch):
    monkeypatch.setattr(preparing, "ROWS_IN_REQUEST", 1)
    rows = [bottle(name="Morgon"), bottle(name="Fleurie")]
    RowFacts.objects.all().delete()
    return rows


@pytest.mark.parametrize("page", ["/", "/cellar", "/cellar/value", "/cellar/drink-next", "/wines?q=morgon"])
def test_a_page_waits_for_one_task(alice, page):
    for _ in range(2):
        assert "Rows left: 2" in get(alice, page)
    assert len(published()) == 1
    assert not RowFacts.objects.exists()
    run_pending("tasks-default")
    assert "Preparing your cellar" not in get(alice, page)


def test_the_page_says_when_no_worker_runs(alice):
    assert "delayed by a problem on our side" in get(alice, "/cellar")


def test_a_page_describes_few_rows_itself(alice, two_new_rows):
    two_new_rows[0].delete()
    assert "Fleurie" in get(alice, "/cellar")


def test_a_form_is_not_lost_to_the_waiting_page(alice, two_new_rows):
    morgon = two_new_rows[0]
    post(alice, f"/cellar/bottles/{morgon.pk}/open", on="2024-03-01", note="Fresh")
    assert morgon.consumptions.get().note == "Fresh"


def test_a_page_neither_waits_for_a_failed_task_nor_repeats_it(alice):
    get(alice, "/cellar")
    with mock.patch.object(tasks, "match_due_in_cellar", side_effect=PermanentError("broken")):
        run_pending("tasks-default", raise_errors=False)
    page = alice.get("/cellar").text
    assert "Something went wrong on our side." in page
    assert "progress.js" not in page
    assert run_pending("tasks-default") == 0


def test_a_program_is_asked_to_come_back(client):
    address = f"/cellar/json/{create_link(cellar=cellar(), user=cellar().owner, now=timezone.now())}"
    response = client.get(address)
    assert (response.status_code, response["Retry-After"]) == (503, "60")
    run_pending("tasks-default")
    assert len(client.get(address).json()["bottles"]) == 2
