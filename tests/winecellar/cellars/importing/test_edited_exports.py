"""An export's checksums say which side has changed, and imports follow each other."""

import csv
import io
from datetime import date

import pytest
from django.utils import timezone

from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import accept, download, get, member, opens, post, upload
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
        ("Another", None, None),
        ("Again", None, date(2024, 3, 1)),
    ]
    assert "already in your cellar" in get(alice, preview(alice, rows))
    assert "The import was undone." in post(alice, f"{path}/undo")
    assert diary() == before


def test_an_entry_that_was_edited_on_both_sides_is_not_selected(alice):
    opens(alice, bottle(), "Firm")
    line, entry = export(alice)
    Consumption.objects.update(note="Mine")
    preview(alice, [line, entry])
    assert offered() == []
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
