"""Rows know who added them, and a member's file leaves the bottles of the others alone."""

import re
from collections.abc import Iterator
from datetime import timedelta
from importlib import import_module
from typing import Any

import pytest
from django.core.cache import cache
from django.db import connection
from django.test import Client
from django.utils import timezone

from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.exports import inventory
from tests.helpers.cellars.household.cast import DETAILS, accept, browser, download, get, member, opens, post, upload
from tests.helpers.pasted.checks import run_job
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.models import Author, Bottle, Consumption, Import, Membership

pytestmark = pytest.mark.slow
HEADER = "Wine,Vintage,Quantity,Price,Location\n"
HERS = HEADER + "Barolo,2018,6,40,Basement\nRioja,2019,3,22,Basement\nChianti,2020,4,30,Basement\n"
HIS = HEADER + "Barolo,2018,2,45,Flat\nRioja,2019,3,25,Flat\n"
HER_ROWS = [("Barolo", 6, 40, "Basement"), ("Chianti", 4, 30, "Basement"), ("Rioja", 3, 22, "Basement")]
HIS_ROWS = [("Barolo", 2, 45, "Flat"), ("Rioja", 3, 25, "Flat")]
DRUNK = "Wine,Vintage,Consumed,Note\nBarolo,2018,2024-03-01,{note}\n"


@pytest.fixture
def alice(db: None) -> Iterator[Client]:
    yield browser("alice")
    cache.clear()  # of counted attempts


def imports(client: Client, content: str) -> str:
    return accept(client, upload(client, content))


def accepts_every_difference(client: Client, content: str) -> None:
    preview = upload(client, content)
    offered = re.findall(r'name="difference" value="(\w+)"', client.get(preview).text)
    post(client, f"{preview}/apply", difference=offered)


def compares(client: Client, preview: str, name: str | None, *, is_same: bool = True) -> str:
    added_by = Author.objects.get(name=name).pk if name else ""
    return client.post(f"{preview}/compare", {"added_by": added_by, "is_same": is_same})["Location"]


def rows_of(name: str | None) -> list[tuple[Any, ...]]:
    rows = Bottle.objects.filter(added_by__name=name, quantity__gt=0)
    return list(rows.values_list("name", "quantity", "paid", "location"))


@pytest.mark.cases(1)
@pytest.mark.parametrize("order", ["before sharing", "owner first", "member first"])
def test_two_lists_with_the_same_wines_and_name_add_up_however_often_they_are_imported(
    alice: Client, order: str
) -> None:
    if order == "before sharing":
        imports(alice, HERS)
    files = [(alice, HERS), (member(), HIS)]
    for client, content in 2 * (files[::-1] if order == "member first" else files):
        imports(client, content)
    assert (rows_of("Ali"), rows_of("Bobby"), rows_of(None)) == (HER_ROWS, HIS_ROWS, [])
    assert not Import.objects.filter(added_by=None).exists()


@pytest.mark.expensive
def test_a_newer_version_changes_only_the_members_own_bottles(alice: Client) -> None:
    bob = member()
    imports(alice, HERS)
    imports(bob, HIS)
    preview = upload(bob, HEADER + "Barolo,2018,1,40,Basement\n")
    assert "Chianti" not in get(bob, preview)
    accept(bob, preview)
    assert (rows_of("Ali"), rows_of("Bobby")) == (HER_ROWS, [("Barolo", 1, 40, "Basement")])


@pytest.mark.expensive
def test_a_member_can_say_that_a_file_lists_the_bottles_of_another_and_take_that_back(alice: Client) -> None:
    imports(alice, HERS)
    bob = member()
    preview = upload(bob, HERS.replace("2018,6", "2018,5"))
    assert "Ali also added 3 of these wines." in get(bob, preview)
    assert bob.post(f"{preview}/compare", {"added_by": "Ali"}).status_code == 400
    preview = compares(bob, compares(bob, preview, "Ali"), "Ali", is_same=False)
    assert "New bottles 12" in get(bob, preview)
    accept(bob, compares(bob, preview, "Ali"))
    assert (rows_of("Ali"), rows_of("Bobby")) == ([("Barolo", 5, 40, "Basement"), *HER_ROWS[1:]], [])


def test_an_export_that_another_member_imports_doubles_nothing_and_changes_only_what_they_select(alice: Client) -> None:
    imports(alice, HERS)
    bob = member()
    imports(bob, HIS)
    preview = upload(bob, download(alice, "/cellar/export").replace("Basement", "Attic").replace("Flat", "Loft"))
    assert get(bob, preview).count("Someone else added these bottles.") == 3
    accept(bob, preview)
    assert (rows_of("Ali"), rows_of("Bobby")) == (HER_ROWS, [("Barolo", 2, 45, "Loft"), ("Rioja", 3, 25, "Loft")])


@pytest.mark.expensive
def test_numbered_bottles_are_found_for_everybody_and_stay_those_of_who_added_them(alice: Client) -> None:
    imports(alice, inventory("0100", "0101", "0102").decode())
    post(alice, f"/cellar/bottles/{Bottle.objects.get().pk}/move", quantity="1", location="Kitchen")
    bob = member()
    imports(bob, inventory("0100", "0101", "0200").decode())
    assert list(Bottle.objects.values_list("added_by__name", "quantity")) == [("Ali", 2), ("Ali", 1), ("Bobby", 1)]


@pytest.mark.expensive
def test_bottles_that_another_member_moves_or_edits_stay_those_of_who_added_them(alice: Client) -> None:
    post(member(), "/cellar/add/other", **DETAILS)
    path = f"/cellar/bottles/{Bottle.objects.get().pk}"
    post(alice, f"{path}/edit", **DETAILS, note="Hers")
    post(alice, f"{path}/move", quantity="1", location="Kitchen")
    assert rows_of("Bobby") == [("Pommard", 1, None, ""), ("Pommard", 1, None, "Kitchen")]


@pytest.mark.expensive
def test_two_people_who_drank_a_wine_on_one_day_keep_their_notes_also_in_the_export(alice: Client) -> None:
    for client, note in 2 * [(alice, "Firm"), (member(), "Soft")]:
        imports(client, DRUNK.format(note=note))
    assert sorted(Consumption.objects.values_list("note", "author__name")) == [("Firm", "Ali"), ("Soft", "Bobby")]
    imports(browser("dora"), download(alice, "/cellar/export"))
    assert Consumption.objects.filter(bottle__cellar=cellar("dora")).count() == 2


@pytest.mark.parametrize(
    ("his", "notes"), [("Soft", [("Firm", "Ali"), ("Soft", "Bobby")]), ("", [("Firm", "Ali")])], ids=["note", "none"]
)
def test_a_file_adds_no_words_to_the_note_of_another_member(alice: Client, his: str, notes: list[Any]) -> None:
    imports(alice, HERS)
    opens(member(), Bottle.objects.get(name="Barolo"), his)
    for _ in range(2):
        imports(alice, DRUNK.format(note="Firm"))
    assert sorted(Consumption.objects.values_list("note", "author__name")) == notes


@pytest.mark.cases(1)
@pytest.mark.parametrize(
    ("cell", "changed", "rewritten"),
    [(",Firm,", ",Soft,", ("Soft", 93, "Ali")), (",93,", ",70,", ("Firm", 70, "Ali"))],
    ids=["note", "rating"],
)
def test_only_its_author_changes_a_note_on_bottles_with_a_file(
    alice: Client, cell: str, changed: str, rewritten: tuple[Any, ...]
) -> None:
    bob = member()
    post(bob, "/cellar/add/other", **DETAILS)
    post(alice, f"/cellar/bottles/{Bottle.objects.get().pk}/edit", **DETAILS, note="Firm")
    Bottle.objects.update(rating=93)
    export = download(alice, "/cellar/export")
    assert cell in export
    stored = Bottle.objects.values_list("note", "rating", "author__name")
    accepts_every_difference(bob, export.replace(cell, changed))
    assert stored.get() == ("Firm", 93, "Ali")
    accepts_every_difference(alice, export.replace(cell, changed))
    assert stored.get() == rewritten


@pytest.mark.expensive
def test_a_files_words_on_bottles_with_another_members_note_stand_beside_it_once(alice: Client) -> None:
    content = "Wine,Vintage,Quantity,Rating,Note\nBarolo,2018,6,{},{}\n"
    imports(alice, content.format(93, "Firm"))
    bob = member()
    for words in ((93, "Firm"), (70, "Soft"), (70, "Soft")):
        accept(bob, compares(bob, upload(bob, content.format(*words)), "Ali"))
    columns = ("name", "rating", "note", "author__name")
    assert Bottle.objects.values_list(*columns).get() == ("Barolo", 93, "Firm", "Ali")
    assert Consumption.objects.values_list(*columns).get() == ("Barolo", 70, "Soft", "Bobby")


@pytest.mark.expensive
def test_a_rating_from_a_file_belongs_to_the_member_who_imported_it(alice: Client) -> None:
    bob = member()
    imports(alice, "Wine,Vintage,Quantity\nBarolo,2018,6\n")
    Bottle.objects.update(rating=60)
    export = download(bob, "/cellar/export").replace(",60,", ",70,")
    Bottle.objects.update(rating=None)
    accepts_every_difference(bob, export)
    assert Bottle.objects.values_list("rating", "author__name").get() == (70, "Bobby")


def test_only_its_user_and_the_owner_undo_an_import(alice: Client) -> None:
    bob = member()
    hers, his = imports(alice, HERS), imports(bob, HIS)
    assert "Undo" not in get(bob, hers)
    assert "Only the person who imported this file" in post(bob, f"{hers}/undo")
    post(alice, f"{hers}/undo")
    assert (rows_of("Ali"), rows_of("Bobby")) == ([], HIS_ROWS)
    assert "Undo Bobby’s import" in get(alice, his)


@pytest.mark.expensive
def test_an_heir_keeps_the_bottles_of_an_erased_owner_apart_until_they_adopt_them(alice: Client) -> None:
    imports(alice, HERS)
    bob = member()
    erase_account(user=person())
    his = imports(bob, HIS)
    assert (rows_of(None), rows_of("Bobby")) == (HER_ROWS, HIS_ROWS)
    post(bob, f"{his}/undo")
    preview = upload(bob, HERS)
    assert "we don’t know who added them" in get(bob, preview)
    accept(bob, compares(bob, preview, None))
    assert (rows_of(None), rows_of("Bobby")) == ([], HER_ROWS)


def test_the_migration_names_who_added_stored_rows_only_where_the_data_shows_it(alice: Client) -> None:
    imports(alice, "Wine,Vintage,Quantity\nEarly file,2018,1\n")
    bottle(name="Early form", created_at=timezone.now() - timedelta(days=1))
    bottle(name="Copied", inside=cellar("bob"))
    bob = member()
    accept(bob, bob.post("/cellar/household/copy")["Location"])
    imports(bob, "Wine,Vintage,Quantity,Note\nNoted,2018,1,Soft\nBeside it,2018,1,\n")
    imports(bob, "Wine,Vintage,Quantity\nUnsigned,2018,1\n")
    for name in ("Entered", "Rewritten"):
        post(bob, "/cellar/add/other", **DETAILS | {"name": name})
    rewritten = Bottle.objects.get(name="Rewritten")
    post(alice, f"/cellar/bottles/{rewritten.pk}/edit", **DETAILS | {"name": "Rewritten"}, note="Hers")
    Import.objects.filter(file_name="Copy of own cellar").update(file_name="Bottles of Bobby")
    for model in (Bottle, Import):
        model.objects.update(added_by=None)

    migration = import_module("winecellar.cellars.migrations.0022_fifth_release")
    with connection.cursor() as cursor:
        for statement in migration.FILL_ADDED_BY:
            cursor.execute(statement)

    assert dict(cellar().bottles.values_list("name", "added_by__name")) == {
        **dict.fromkeys(("Early file", "Early form"), "Ali"),
        **dict.fromkeys(("Copied", "Noted", "Beside it", "Entered"), "Bobby"),
        **dict.fromkeys(("Unsigned", "Rewritten")),
    }
    assert not Import.objects.filter(file_name__contains="Bobby").exists()


REMARKED = "Wine,Vintage,Quantity,Location,Note\nBarolo,2018,6,{place},{remark}\n"


def departs(bob: Client, *, is_erased: bool) -> None:
    if is_erased:
        erase_account(user=person("bob"))
    else:
        post(bob, "/cellar/household/leave")


def deletes_remark(client: Client) -> None:
    details = DETAILS | {"name": "Barolo", "vintage": "2018", "quantity": "6", "location": "Flat"}
    post(client, f"/cellar/bottles/{Bottle.objects.get().pk}/edit", **details, note="")
    assert Bottle.objects.get().note == ""


def is_stored(words: str) -> bool:
    return words in str([*Import.objects.values(), *Bottle.objects.values()])


@pytest.mark.parametrize("is_erased", [True, False])
def test_an_undo_brings_back_no_remark_that_a_former_member_has_replaced(alice: Client, is_erased: bool) -> None:
    bob = member()
    imports(bob, REMARKED.format(place="Flat", remark="From Anna"))
    second = imports(bob, REMARKED.format(place="Shed", remark="A gift"))
    assert "From Anna" in get(alice, second)
    departs(bob, is_erased=is_erased)
    assert not is_stored("From Anna")
    assert "location from “Flat” to “Shed”; note." in get(alice, second)
    post(alice, f"{second}/undo")
    assert Bottle.objects.values_list("location", "note").get() == ("Flat", "A gift")


def test_an_undo_still_removes_the_remark_that_a_former_members_import_has_added(alice: Client) -> None:
    bob = member()
    imports(bob, REMARKED.format(place="Flat", remark=""))
    second = imports(bob, REMARKED.format(place="Flat", remark="From Anna"))
    departs(bob, is_erased=False)
    post(alice, f"{second}/undo")
    assert not is_stored("From Anna")


@pytest.mark.parametrize("is_erased", [True, False])
def test_neither_bottles_nor_the_imports_of_others_keep_a_former_members_deleted_remark(
    alice: Client, is_erased: bool
) -> None:
    bob = member()
    imports(bob, REMARKED.format(place="Flat", remark="From Anna"))
    deletes_remark(bob)
    accepts_every_difference(alice, download(alice, "/cellar/export").replace("Flat", "Shed"))
    assert Bottle.objects.get().location == "Shed"
    departs(bob, is_erased=is_erased)
    assert not is_stored("From Anna")


def test_the_remarks_of_those_who_stay_can_still_be_restored(alice: Client) -> None:
    imports(alice, REMARKED.format(place="Flat", remark="From Anna"))
    second = imports(alice, REMARKED.format(place="Flat", remark="A gift"))
    departs(member(), is_erased=True)
    run_job("former-members")
    assert "From Anna" in get(alice, second)
    post(alice, f"{second}/undo")
    assert Bottle.objects.get().note == "From Anna"


@pytest.mark.parametrize("state", ["member", "left", "erased"])
def test_the_upgrade_deletes_the_replaced_remarks_of_those_who_have_gone_before_it(alice: Client, state: str) -> None:
    bob = member()
    for remark in ("From Anna", "A gift"):
        imports(bob, REMARKED.format(place="Flat", remark=remark))
    deletes_remark(bob)
    if state != "member":
        Membership.objects.all().delete()
    if state == "erased":
        Author.objects.filter(user=person("bob")).delete()
    run_job("former-members")
    assert [is_stored("From Anna"), is_stored("A gift")] == [state == "member"] * 2
