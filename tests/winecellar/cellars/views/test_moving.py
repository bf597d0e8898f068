"""Moving several rows of bottles at once, from the cellar's list."""

from typing import Any

import pytest
from django.test import Client

from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.pages.html import Page
from winecellar.cellars.models import Bottle
from winecellar.cellars.views import moving

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture
def alice(client: Client) -> Client:
    client.force_login(person())
    return client


@pytest.fixture
def ids() -> list[int]:
    rows = [
        bottle(name="Anon", quantity=2, location="Attic", bin="A1"),
        bottle(name="Beau", quantity=3, location="Attic", bin="A2"),
        bottle(name="Clos", location="Cellar", bin="C1"),
    ]
    return [row.pk for row in rows]


def read(response: Any) -> Page:
    page = Page(response.content.decode())
    assert page.faults == []
    return page


def bottles_in_form(page: Page) -> list[int]:
    return [int(field["value"]) for field in page.all("input") if field.get("name") == "bottles"]


def move(client: Client, ids: list[int], **place: str) -> str:
    return read(client.post("/cellar/move", {"bottles": ids, **place}, follow=True)).words


def places() -> list[str]:
    return [row.place for row in Bottle.objects.order_by("pk")]


def test_ticked_rows_move_to_one_place(alice: Client, ids: list[int]) -> None:
    assert bottles_in_form(read(alice.get("/cellar"))) == ids
    page = read(alice.get("/cellar/move", {"bottles": [ids[0], ids[2]]}))
    assert "Move 3 bottles" in page.words
    assert "Moved 3 bottles to Fridge." in move(alice, bottles_in_form(page), location="Fridge", bin="Top")
    assert places() == ["Fridge, Top", "Attic, A2", "Fridge, Top"]
    # So importing their file again does not move them back.
    assert Bottle.objects.get(pk=ids[0]).file_values == {"location": "Attic", "bin": "A1"}


@pytest.mark.usefixtures("ids")
def test_all_that_a_filter_finds_move_and_can_keep_their_bins(alice: Client) -> None:
    links = [link["href"] for link in read(alice.get("/cellar?location=Attic")).all("a")]
    assert "/cellar/move?location=Attic" in links
    page = read(alice.get("/cellar/move?location=Attic"))
    move(alice, bottles_in_form(page), location="Garage", keeps_bins="on")
    assert places() == ["Garage, A1", "Garage, A2", "Cellar, C1"]


def test_rows_of_other_cellars_and_empty_ones_are_skipped(alice: Client, ids: list[int]) -> None:
    theirs, empty = bottle(name="Theirs", inside=cellar("bob"), location="Shed"), bottle(quantity=0, location="Box")
    assert "Theirs" not in read(alice.get("/cellar/move", {"bottles": [ids[0], theirs.pk]})).words
    assert "Moved 2 bottles" in move(alice, [ids[0], theirs.pk, empty.pk], location="Fridge")
    assert places() == ["Fridge", "Attic, A2", "Cellar, C1", "Shed", "Box"]


def test_a_move_that_is_unclear_or_too_large_is_explained_and_moves_nothing(
    alice: Client, ids: list[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "Enter the new location." in move(alice, ids, location=" ")
    assert "but not both" in move(alice, ids, location="Fridge", bin="Top", keeps_bins="on")
    assert "Tick the bottles" in move(alice, [], location="Fridge")
    assert alice.post("/cellar/move", {"bottles": "all", "location": "Fridge"}).status_code == 400
    monkeypatch.setattr(moving, "MAX_MOVED_ROWS", 2)
    assert "up to 2 rows" in move(alice, ids, location="Fridge")
    assert places() == ["Attic, A1", "Attic, A2", "Cellar, C1"]
