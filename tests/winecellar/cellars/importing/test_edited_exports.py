"""An export's checksums say which side has changed, and imports follow each other."""

import csv
import io
from datetime import date

import pytest
from django.utils import timezone

from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import DETAILS, accept, browser, download, get, member, opens, post, upload
from winecellar.cellars.importing.own_format import CHECKSUM
from winecellar.cellars.models import Bottle, Consumption, Departure, Import
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes.services import add_note

pytestmark = pytest.mark.slow


def export(client):
    return list(csv.DictReader(io.StringIO(download(client, "/cellar/export").removeprefix("\ufeff"))))


def preview(client, rows):
    writer = csv.DictWriter(file := io.StringIO(), rows[0])
    writer.writeheader()
    writer.writerows(rows)
    return upload(client, file.getvalue())


def offered():
    differences = Import.objects.get(state="preview").report["differences"]
    return [(each["change"], not each["doubt"]) for each in differences]


def accept_all(client, path):
    differences = Import.objects.get(state="preview").report["differences"]
    post(client, f"{path}/apply", difference=[each["id"] for each in differences])


def left_out():
    return [column for column, *_ in Import.objects.get(state="preview").report["left_out"]]


def diary():
    return list(Consumption.objects.order_by("pk").values_list("note", "rating", "on"))


def test_a_row_that_has_changed_on_both_sides_is_offered_unselected_and_the_message_says_so(alice):
    row = bottle(quantity=12)
    (line,) = export(alice)
    opens(alice, row)
    path = preview(alice, [line | {"Quantity": "8"}])
    assert offered() == [("Remove 3 bottles that the file doesn’t have.", False)]
    assert "We left out 1 change that you didn’t select." in post(alice, f"{path}/apply")


@pytest.mark.parametrize(("in_file", "in_both"), [("9", "9"), ("12", "11")])
def test_only_the_files_bottles_count_as_already_in_the_cellar(alice, in_file, in_both):
    bottle(quantity=11)
    page = get(alice, preview(alice, [export(alice)[0] | {"Quantity": in_file}]))
    assert "Already in your cellar" in page and f"we delete no notes. {in_both} " in page


def test_an_export_without_checksums_is_doubted_as_before(alice):
    opens(alice, bottle(quantity=12), "Firm")
    line, entry = export(alice)
    del line[CHECKSUM], entry[CHECKSUM]
    preview(alice, [line, entry])
    assert offered() == []
    preview(alice, [line | {"Quantity": "8"}, entry | {"Note": "Soft"}])
    assert [is_selected for _, is_selected in offered()] == [False, False]


@pytest.mark.parametrize(
    ("stored", "saved", "is_selected"), [("1-2", "01. Feb", False), ("01", "1", False), ("7", "8", True)]
)
def test_a_bin_that_a_spreadsheet_may_have_rewritten_is_not_selected(alice, stored, saved, is_selected):
    bottle(bin=stored)
    preview(alice, [export(alice)[0] | {"Bin": saved}])
    assert offered() == [(f"Change 1 bottle: bin from “{stored}” to “{saved}”.", is_selected)]


def test_edits_of_the_diary_are_made_once_and_can_be_undone(alice):
    opens(alice, bottle(quantity=6), "Firm")
    add_note(cellar=cellar(), details=NoteDetails("Krug", note="Fine"), now=timezone.now())
    before = diary()
    line, entry, note = export(alice)
    rows = [
        line,
        entry | {"Note": "Soft", "Rating": "91", "Consumed on": "2024-03-02"},
        entry | {"Note": "Again"},
        note | {"Note": "Finer"},
        note | {"Note": "Another"},
    ]
    path = accept(alice, preview(alice, rows))
    assert diary() == [
        ("Soft", 91, date(2024, 3, 2)),
        ("Finer", None, None),
        ("Again", None, date(2024, 3, 1)),
        ("Another", None, None),
    ]
    assert "already in your cellar" in get(alice, preview(alice, rows))
    assert "The import was undone." in post(alice, f"{path}/undo")
    assert diary() == before


def test_an_entry_that_was_edited_on_both_sides_is_not_selected(alice):
    opens(alice, bottle(), "Firm")
    line, entry = export(alice)
    Consumption.objects.update(note="Mine")
    preview(alice, [line, entry])
    assert offered() == [("Change the entry in “Notes”: note from “Mine” to “Firm”.", False)]
    preview(alice, [line, entry | {"Note": "Soft"}])
    assert offered() == [("Change the entry in “Notes”: note from “Mine” to “Soft”.", False)]


def test_an_edit_of_another_members_entry_is_left_out_and_the_preview_says_so(alice):
    opens(member(), bottle(), "Firm")
    line, entry = export(alice)
    assert "1 of them differs in this file" in get(alice, preview(alice, [line, entry | {"Note": "Soft"}]))
    assert offered() == []


def test_an_edit_in_the_export_holds_against_the_unchanged_list(alice):
    own_list = "Wine,Bottles,Location\nMusar,6,Kitchen\n"
    accept(alice, upload(alice, own_list))
    accept(alice, preview(alice, [export(alice)[0] | {"Location": "Garage"}]))
    accept(alice, upload(alice, own_list))
    assert Bottle.objects.get().location == "Garage"


def test_bottles_that_were_taken_out_can_be_selected_as_bought_again(alice):
    own_list = "Wine,Bottles\nMusar,1\n"
    accept(alice, upload(alice, own_list))
    opens(alice, Bottle.objects.get())
    accept(alice, upload(alice, own_list))
    assert Bottle.objects.get().quantity == 0
    path = upload(alice, own_list)
    (offer,) = Import.objects.get(state="preview").report["bought_again"]
    post(alice, f"{path}/apply", difference=offer["id"])
    assert Bottle.objects.get().quantity == 1


def test_a_name_that_a_list_has_corrected_is_not_in_the_diary(alice):
    accept(alice, upload(alice, "Wine,Bottles\nMussar,6\nRayas,1\n"))
    accept(alice, upload(alice, "Wine,Bottles\nMusar,6\nRayas,1\n"))
    assert Bottle.objects.get(name="Mussar").quantity == 0
    assert "Mussar" not in get(alice, "/cellar/diary")


def test_bottles_that_a_member_added_to_the_household_come_on_top_of_their_own(alice):
    bottle(name="Musar", quantity=5, inside=cellar("bob"))
    bob = member()
    accept(bob, upload(bob, "Wine,Bottles\nMusar,2\n"))
    assert "download the bottles that you added" in post(bob, "/cellar/household/leave")
    for _ in range(2):
        accept(bob, upload(bob, download(bob, f"/cellar/household/former/{Departure.objects.get().pk}/export")))
        assert sorted(cellar("bob").bottles.values_list("quantity", flat=True)) == [2, 5]


@pytest.mark.parametrize("checksum", [True, False])
def test_an_unedited_export_repairs_a_mistake_if_its_differences_are_selected(alice, checksum):
    row = bottle(name="Pommard", quantity=12, paid="40", paid_currency="EUR")
    rows = export(alice)
    if not checksum:
        del rows[0][CHECKSUM]
    post(alice, f"/cellar/bottles/{row.pk}/edit", **DETAILS, paid="4")
    path = preview(alice, rows)
    assert offered() == [("Add 10 bottles.", False), ("Change 2 bottles: price paid from €4.00 to €40.00.", False)]
    accept_all(alice, path)
    assert list(Bottle.objects.values_list("quantity", "paid")) == [(12, 40)]


def test_a_second_round_of_edits_is_selected_and_a_value_that_was_set_back_is_listed(alice):
    row = bottle(quantity=3, location="Garage")
    opens(alice, row, "Firm")
    add_note(cellar=cellar(), details=NoteDetails("Krug", note="Fine"), now=timezone.now())
    line, entry, note = export(alice)
    for word in ("Cave", "Attic"):
        accept(alice, preview(alice, [line | {"Location": word}, entry | {"Note": word}, note | {"Note": word}]))
        assert [Bottle.objects.get().location, *(text for text, *_ in diary())] == [word] * 3
    preview(alice, [line, entry, note])
    assert offered() == [
        ("Change 2 bottles: location from “Attic” to “Garage”.", False),
        ("Change the entry in “Notes”: note from “Attic” to “Firm”.", False),
        ("Change the entry in “Notes”: note from “Attic” to “Fine”.", False),
    ]
    opens(alice, row)
    preview(alice, [line | {"Location": "Shed"}])
    assert [is_selected for _, is_selected in offered()] == [False, False]


def test_another_cellars_export_lists_the_entries_and_edits_that_this_diary_lacks(alice):
    row, bob = bottle(quantity=6), browser("bob")
    opens(alice, row, "Firm")
    note = add_note(cellar=cellar(), details=NoteDetails("Krug", note="Fine"), now=timezone.now())
    accept(bob, preview(bob, export(alice)))
    post(alice, f"/cellar/bottles/{row.pk}/open", on="2024-04-01", rating="91", note="Open")
    post(alice, f"/cellar/diary/{note.pk}", note="Finer")
    accept_all(bob, preview(bob, export(alice)))
    assert sorted(cellar("bob").entries.values_list("note", "rating")) == [
        ("Finer", None),
        ("Firm", None),
        ("Open", 91),
    ]
    assert "already in your cellar" in get(bob, preview(bob, export(alice)))


def test_a_rating_that_is_typed_into_an_export_is_read_as_in_the_form(alice):
    row = bottle(quantity=3)
    for stars in ("4.5", "1"):
        post(alice, f"/cellar/bottles/{row.pk}/open", on="2024-03-01", rating=stars)
    add_note(cellar=cellar(), details=NoteDetails("Krug", rating=91), now=timezone.now())
    line, entry, one_star, note = export(alice)
    preview(
        alice, [line | {"Rating": "4.5"}, entry | {"Rating": "4"}, one_star | {"Note": "Thin"}, note | {"Rating": "3"}]
    )
    assert (left_out(), [change for change, _ in offered()]) == (
        [],
        [
            "Change 1 bottle: rating to 90.",
            "Change the entry in “Notes”: rating from 4.5 stars to 4 stars.",
            "Change the entry in “Notes”: note to “Thin”.",
            "Change the entry in “Notes”: rating from 91/100 to 3 stars.",
        ],
    )
    preview(alice, [line, entry | {"Rating": "8"}])
    assert (left_out(), offered()) == (["Rating"], [])


def test_values_that_are_typed_into_an_export_pass_the_checks_of_the_form(alice):
    opens(alice, bottle(quantity=5, vintage=2016, size_ml=1500, drink_until=2020))
    line, entry = export(alice)
    slips = {"Vintage": "2099", "Purchased on": "2099-01-01", "Size ml": "70", "Quantity": ""}
    path = preview(alice, [line | slips, entry | {"Consumed on": "2099-01-01"}])
    assert (sorted(left_out()), offered()) == (["Purchased on", "Size ml", "Vintage"], [])
    assert "Enter a date between" in get(alice, path).partition("Correct these rows")[2].partition("Fields we")[0]
    preview(alice, [line | {"Vintage": "2021", "Size ml": ""}])
    assert (len(left_out()), offered()) == (1, [])
    preview(alice, [line | {"Size ml": "75"}, entry | {"Consumed": "2"}])
    assert [change for change, _ in offered()] == [
        "Change 4 bottles: size from Magnum, 1.5\xa0l to 75\xa0cl.",
        "Change the entry in “Notes”: bottles from 1 to 2. This doesn’t change how many bottles are left.",
    ]


def test_an_emptied_cell_changes_nothing_even_if_it_has_a_default(alice):
    row = bottle(quantity=6, size_ml=1500, paid="30", paid_currency="CHF", own_value="40", own_currency="GBP")
    post(alice, f"/cellar/bottles/{row.pk}/open", on="2024-03-01", quantity=2, how="given")
    line, entry = export(alice)
    line |= dict.fromkeys(["Quantity", "Size ml", "Paid currency", "Own value currency"], "")
    entry |= {"Consumed": "", "Consumed how": ""}
    accept(alice, preview(alice, [line, entry, entry | {"Consumed on": "2024-04-01"}]))
    assert Bottle.objects.values_list("quantity", "size_ml", "paid_currency", "own_currency").get() == (
        4,
        1500,
        "CHF",
        "GBP",
    )
    assert list(Consumption.objects.order_by("pk").values_list("quantity", "how")) == [(2, "given"), (1, "drunk")]


def test_an_export_keeps_stored_values_that_the_form_would_refuse(alice):
    row, bob = bottle(quantity=2, vintage=2099, size_ml=50, rating=4), browser("bob")
    cellar().entries.create(bottle=row, quantity=1, on=date(26, 1, 5), rating=4)
    accept(bob, preview(bob, export(alice)))
    assert list(Bottle.objects.values_list("vintage", "size_ml", "rating")) == [(2099, 50, 4)] * 2
    assert diary() == [("", 4, date(26, 1, 5))] * 2
    line, entry = export(alice)
    preview(alice, [line | {"Location": "Cave"}, entry])
    assert (left_out(), offered()) == ([], [("Change 2 bottles: location to “Cave”.", True)])


def test_an_unreadable_count_above_a_diary_removes_no_bottles(alice):
    cellar().entries.create(bottle=bottle(quantity=4), quantity=1, on=date(2024, 3, 1))
    line, entry = export(alice)
    preview(alice, [line | {"Quantity": "three"}, entry])
    assert offered() == [("Remove 4 bottles that the file doesn’t have.", False)]
