"""Files of notes: Vivino's history, CellarTracker's tasting notes, any table, and the notes of our own export."""

from datetime import date
from typing import Any

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.utils import timezone

from tests.helpers.cast import person
from tests.helpers.cellars import exports
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.exports import CONSUMED, NOTES, inventory, read, tabs
from tests.helpers.cellars.household import cast as pages
from winecellar.accounts.personal_data import erase_account
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import describe_note, export_cellar
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.importing.undo import LaterImportError, undo_import
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes import services
from winecellar.cellars.user_cellars import find_cellar

MAY_DAY = date(2020, 5, 1)
SCAN = {
    "Winery": "Ridge",
    "Wine name": "Geyserville",
    "Vintage": "2019",
    "Region": "Sonoma County",
    "Country": "United States",
    "Regional wine style": "Californian Zinfandel",
    "Average rating": "4.1",
    "Scan date": "2020-05-01 19:30:00",
    "Scan/Review Location": "",
    "Your rating": "4.3",
    "Your review": "",
    "Personal Note": "",
    "Wine type": "Red Wine",
    "Drinking Window": "0 0",
    "Link to wine": "https://www.vivino.com/wines/7",
    "Label image": "https://images.vivino.com/labels/a.jpg",
}
OTHER_SCAN = {"Wine name": "Monte Bello", "Link to wine": "https://www.vivino.com/wines/8"}
DRUNK = tabs(CONSUMED, {"ConsumptionNote": "With Anna"})


def vivino(*rows: dict[str, str], like: dict[str, str] = SCAN) -> bytes:
    return exports.text(like, rows, delimiter=",").encode()


def notes_in(content: bytes, **options: Any) -> list[NoteDetails]:
    return [note.details for note in read(content, **options).notes]


def test_vivinos_history_has_notes_in_stars_and_no_bottles() -> None:
    parsed = read(vivino({"Your review": "Shared with @[1|42|Anna B]", "Personal Note": "Buy again"}))
    wine = ("Ridge Geyserville", "Ridge", 2019, False, "red", "United States", "Sonoma County")
    note = NoteDetails(*wine, MAY_DAY, 86, True, "Shared with @Anna B\nBuy again", "vivino:7@2020-05-01 19:30:00")
    assert [each.details for each in parsed.notes] == [note]
    assert (parsed.lots, parsed.consumed, parsed.questions, parsed.left_out) == ([], [], [], {})
    assert ("Drinking Window", "") in parsed.sheets[0].columns


def test_scans_without_a_rating_or_words_are_skipped_and_a_rating_without_a_wine_is_an_error() -> None:
    unknown = {"Winery": "", "Wine name": "", "Vintage": ""}
    parsed = read(vivino({"Your rating": ""}, {"Your rating": "0.0"}, {**unknown, "Your rating": ""}, unknown))
    assert [row.line for row in parsed.skipped] == [2, 3, 4]
    assert (parsed.notes, [row.line for row in parsed.rejected]) == ([], [5])


def test_a_note_needs_neither_a_day_nor_a_readable_rating() -> None:
    parsed = read(vivino({"Scan date": "", "Vintage": "8888", "Your rating": "9", "Your review": "Odd"}))
    ((note, *_),) = parsed.notes
    assert (note.on, note.non_vintage, note.rating, note.in_stars, note.note) == (None, True, None, False, "Odd")
    assert list(parsed.left_out) == ["Your rating"]


def test_a_scan_with_a_cellar_count_gives_bottles_and_a_note() -> None:
    row = {"Cellar count": "2", "Your review": "Young", "Personal Note": "From Anna"}
    parsed = read(vivino(row, like={**SCAN, "Cellar count": ""}))
    ((lot,), ((note, *_),)) = parsed.lots, parsed.notes
    assert (lot.quantity, lot.details.rating, lot.details.note) == (2, None, "From Anna")
    assert (note.rating, note.note, parsed.consumed) == (86, "Young", [])


@pytest.mark.parametrize(("cell", "rating"), [("93", 93), ("0", None), ("5", 5)])
def test_cellartrackers_notes_have_points(cell: str, rating: int | None) -> None:
    wine = NoteDetails("Château Montrose", vintage=2016, source_key="ct:70")
    assert notes_in(tabs(NOTES, {"Rating": cell})) == [wine._replace(on=MAY_DAY, rating=rating, note="Superb & long")]


def test_any_table_can_be_chosen_as_tasting_notes() -> None:
    content = b"Date,Wine,Stars,Comment\n,Lebanon,,\n2020-05-01,Musar 2012,4.5,Wild\n"
    choice = {"use": "notes", "columns": ["purchased_on", "name", "rating", "note"]}
    (note,) = notes_in(content, sheets={"0": choice})
    assert note._replace(source_key="") == NoteDetails(
        "Musar", vintage=2012, on=MAY_DAY, rating=90, in_stars=True, note="Wild"
    )


def cellar_of(name: str = "alice") -> Cellar:
    cellar(name)
    used = find_cellar(person(name).pk)
    assert used is not None
    return used


def bring(content: bytes, name: str = "alice") -> Import:
    preview = preview_file(cellar=cellar_of(name), file_name="notes.csv", content=content, now=timezone.now())
    return apply_import(cellar=cellar_of(name), import_id=preview.pk, now=timezone.now())


def counts(import_: Import) -> tuple[int, int, int]:
    return import_.report["notes"], import_.report["notes_there"], import_.report["notes_different"]


def undo(import_: Import) -> int | None:
    return undo_import(cellar=cellar_of(), import_id=import_.pk, now=timezone.now())


def diary() -> list[tuple[bool, int | None, str]]:
    """Returns for each entry whether it has a bottle, its rating and its note."""
    return [(bool(entry.bottle_id), entry.rating, entry.note) for entry in Consumption.objects.order_by("pk")]


def export(name: str = "alice") -> bytes:
    return "".join(export_cellar(cellar_of(name))).encode()


@pytest.mark.expensive
def test_notes_are_previewed_imported_and_undone_on_the_pages(db: None) -> None:
    alice = pages.browser("alice")
    content = vivino({"Your review": "Brambles"}, {**OTHER_SCAN, "Your rating": ""})
    words = pages.post(alice, "/cellar/import", file=SimpleUploadedFile("full_wine_list.csv", content))
    for expected in ("cellar.csv", "Rows without a rating or note", "4.3 stars", "Brambles", "Import 1 note"):
        assert expected in words
    assert ("New bottles" in words, diary()) == (False, [])
    address = f"/cellar/imports/{Import.objects.get().pk}"
    pages.post(alice, f"{address}/apply")
    assert (diary(), Bottle.objects.count()) == ([(False, 86, "Brambles")], 0)
    again = pages.post(alice, "/cellar/import", file=SimpleUploadedFile("full_wine_list.csv", content))
    assert "You already have all notes in this file." in again
    assert "The import was undone." in pages.post(alice, f"{address}/undo")
    assert diary() == []


@pytest.mark.slow
def test_a_newer_file_adds_only_its_new_notes_and_changes_no_bottles(db: None) -> None:
    bring(inventory("1"))
    bring(vivino({}))
    Consumption.objects.update(note="Edited here", on=None)
    later = {"Scan date": "2020-05-01 22:00:00", "Your rating": "3.0"}
    newer = bring(vivino(later, {"Wine name": "Renamed by Vivino", "Your rating": "5.0"}, later))
    assert (counts(newer), newer.report["differences"]) == ((1, 2, 1), [])
    assert diary() == [(False, 86, "Edited here"), (False, 60, "")]


def test_a_file_that_a_spreadsheet_has_saved_again_adds_nothing(db: None) -> None:
    bring(vivino({}))
    assert counts(bring(vivino({"Scan date": "01.05.2020 19:30", "Your rating": "4,3"}))) == (0, 1, 0)


def test_two_reviews_with_one_link_and_time_are_two_notes(db: None) -> None:
    content = vivino({"Your review": "Before dinner"}, {"Your review": "With cheese"})
    assert [counts(bring(content)) for _ in range(2)] == [(2, 0, 0), (0, 2, 0)]


@pytest.mark.slow
def test_each_member_gets_their_own_notes(db: None) -> None:
    pages.member("bob")
    for name in ("alice", "bob"):
        assert counts(bring(vivino({}), name)) == (1, 0, 0)
    assert sorted(Consumption.objects.values_list("author__name", flat=True)) == ["Ali", "Bobby"]


def test_undoing_keeps_a_note_that_was_changed_since(db: None) -> None:
    import_ = bring(vivino({}, OTHER_SCAN))
    Consumption.objects.filter(name="Ridge Monte Bello").update(note="Mine")
    assert (undo(import_), diary()) == (1, [(False, 86, "Mine")])


@pytest.mark.slow
def test_a_note_joins_the_bottle_of_its_day_until_it_is_undone(db: None) -> None:
    bring(DRUNK)
    notes = bring(tabs(NOTES, {}, {"iNote": "71", "TastingNotes": "Second glass"}))
    assert diary() == [(True, 93, "With Anna\nSuperb & long"), (False, 93, "Second glass")]
    assert (undo(notes), diary()) == (0, [(True, None, "With Anna")])


@pytest.mark.slow
def test_a_note_joins_no_entry_with_another_rating_or_author(db: None) -> None:
    pages.member("bob")
    bring(DRUNK)
    bring(tabs(NOTES, {}), "bob")
    Consumption.objects.filter(bottle__isnull=False).update(rating=70)
    bring(tabs(NOTES, {}))
    assert diary() == [(True, 70, "With Anna"), (False, 93, "Superb & long"), (False, 93, "Superb & long")]


@pytest.mark.expensive
@pytest.mark.parametrize("notes_first", [True, False])
def test_undoing_the_bottles_keeps_the_notes_that_joined_them(db: None, notes_first: bool) -> None:
    files = [tabs(NOTES, {}), DRUNK]
    imports = {content: bring(content) for content in (files if notes_first else reversed(files))}
    assert diary() == [(True, 93, "With Anna\nSuperb & long")]
    undo(imports[DRUNK])
    assert diary() == [(False, 93, "Superb & long")]
    assert counts(bring(tabs(NOTES, {}))) == (0, 1, 0)
    assert (undo(imports[files[0]]), diary()) == (0, [])


@pytest.mark.slow
@pytest.mark.parametrize("is_erased", [True, False])
def test_imports_keep_no_words_that_a_former_member_has_deleted(db: None, is_erased: bool) -> None:
    bob = pages.member("bob")
    bottles, notes = bring(DRUNK, "bob"), bring(tabs(NOTES, {}), "bob")
    Consumption.objects.update(note="")
    if is_erased:
        erase_account(user=person("bob"))
    else:
        pages.post(bob, "/cellar/household/leave")
    stored = str(list(Import.objects.values()))
    assert ("Superb" in stored, "With Anna" in stored) == (False, False)
    undo(bottles)
    undo(notes)
    assert list(cellar_of().entries.values_list("rating", "note")) == [(93, "")]


@pytest.mark.slow
def test_a_note_that_has_joined_later_bottles_waits_for_their_undo_and_keeps_an_edit(db: None) -> None:
    notes, bottles = bring(tabs(NOTES, {})), bring(DRUNK)
    with pytest.raises(LaterImportError):
        undo(notes)
    Consumption.objects.update(note="Mine")
    undo(bottles)
    undo(notes)
    assert diary() == [(False, 93, "Mine")]


@pytest.mark.parametrize(
    ("key", "entry", "different"),
    [
        ("consumed:70#1", {"rating": 93, "note": "Superb & long"}, 0),
        ("consumed:70#1", {"rating": 80, "note": "Rewritten"}, 1),
        ("inventory:1", {"rating": 80, "note": "Mine\nSuperb & long"}, 0),
    ],
)
def test_tasting_notes_that_are_stored_with_a_bottle_are_known(
    db: None, key: str, entry: dict[str, Any], different: int
) -> None:
    row = bottle(name="Château Montrose", vintage=2016, quantity=0, keys=[key])
    Consumption.objects.create(cellar=row.cellar, bottle=row, quantity=1, on=MAY_DAY, **entry)
    assert counts(bring(tabs(NOTES, {}))) == (0, 1, different)


def test_a_full_diary_refuses_the_whole_file(db: None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(services, "MAX_ENTRIES", 1)
    with pytest.raises(UnreadableCellarFileError, match="can hold 1"):
        bring(vivino({}, OTHER_SCAN))
    assert (diary(), Import.objects.get().state) == ([], "preview")


@pytest.mark.slow
def test_the_export_has_all_notes_and_imports_without_doubles(db: None) -> None:
    pages.member("bob")
    written = [
        NoteDetails("=Brut", "Krug", None, True, "sparkling", "France", "Champagne", None, 90, True, '-1, "dry"\nNone'),
        NoteDetails("Total", on=MAY_DAY),
        NoteDetails("Total", on=MAY_DAY),
    ]
    services.add_notes(cellar=cellar_of(), notes=written, now=timezone.now())
    for name in ("alice", "bob"):
        bring(vivino({}), name)
    Consumption.objects.create(cellar=cellar(), bottle=bottle(), quantity=1, on=MAY_DAY, rating=70, in_stars=True)
    content = export()
    for name in ("alice", "bob"):
        assert counts(bring(content, name)) == (0, 5, 0)
    assert [counts(bring(content, "charlie")) for _ in range(2)] == [(5, 0, 0), (0, 5, 0)]
    ours, theirs = (
        sorted((describe_note(entry)._replace(source_key="") for entry in cellar_of(name).entries.all()), key=str)
        for name in ("alice", "charlie")
    )
    assert ours == theirs
    assert cellar_of("charlie").bottles.count() == 1
    assert counts(bring(vivino({}), "charlie")) == (0, 1, 0)


SILENT = {"Rating": "", "TastingNotes": ""}
MARKED = (
    {"fLikeIt": "True"},
    {**SILENT, "iNote": "71", "TastingDate": "5/2/2020", "fLikeIt": "False"},
    {**SILENT, "iNote": "72", "TastingDate": "5/3/2020", "Defective": "True"},
    {"iNote": "73", "TastingDate": "5/4/2020"},
)
LIKES = tabs(NOTES | {"fLikeIt": "", "Defective": "False"}, *MARKED)
VERDICTS = ["93/100 · Liked", "Didn’t like", "Flawed bottle", "93/100"]


def verdicts(name: str = "alice") -> list[str]:
    return [entry.verdict for entry in cellar(name).entries.order_by("on")]


@pytest.mark.expensive
@pytest.mark.parametrize("files", [(DRUNK, LIKES), (LIKES, DRUNK)], ids=["bottle first", "notes first"])
def test_likes_and_flaws_are_kept_shown_and_exported(db: None, files: tuple[bytes, bytes]) -> None:
    for content in files * 2:
        bring(content)
    bring(export(), "bob")
    assert verdicts() == verdicts("bob") == VERDICTS
    page = pages.get(pages.browser("alice"), f"/cellar/wines/bottle/{cellar().bottles.get().pk}")
    assert "93/100 · Liked" in page


@pytest.mark.expensive
def test_notes_that_were_imported_without_their_likes_get_them_from_the_same_file(db: None) -> None:
    bring(LIKES)
    Consumption.objects.update(liked=None, is_flawed=False)
    alice = pages.browser("alice")
    preview = pages.upload(alice, LIKES.decode("cp1252"))
    assert "adds likes, dislikes or flaws to 3 of them" in pages.get(alice, preview)
    assert "Import changes" in pages.get(alice, preview)
    pages.accept(alice, preview)
    assert verdicts() == VERDICTS
    assert undo(Import.objects.latest("pk")) == 0
    assert verdicts() == ["93/100", "", "", "93/100"]


@pytest.mark.slow
def test_undoing_takes_back_what_a_file_of_drunk_bottles_has_added_unless_it_was_changed_since(db: None) -> None:
    header = "Wine,Vintage,Consumed,Note,Rating\n"
    first = bring(f"{header}Barolo,2018,2024-03-01,Firm,\nRioja,2018,2024-03-01,Soft,\n".encode())
    second = bring(f"{header}Barolo,2018,2024-03-01,Long,91\nRioja,2018,2024-03-01,Oaky,88\n".encode())
    assert diary() == [(True, 91, "Firm\nLong"), (True, 88, "Soft\nOaky")]
    with pytest.raises(LaterImportError):
        undo(first)
    Consumption.objects.filter(rating=88).update(rating=89)
    assert (undo(second), diary()) == (1, [(True, None, "Firm"), (True, 89, "Soft\nOaky")])


def test_an_unreadable_like_is_named_and_its_note_is_kept() -> None:
    parsed = read(tabs(NOTES | {"fLikeIt": "Perhaps"}, {}))
    assert ([note.details.liked for note in parsed.notes], list(parsed.left_out)) == ([None], ["fLikeIt"])


@pytest.mark.slow
def test_the_preview_shows_a_deleted_note_before_its_file_restores_it(db: None) -> None:
    bring(tabs(NOTES, {}))
    Consumption.objects.all().delete()
    alice = pages.browser("alice")
    preview = pages.upload(alice, tabs(NOTES, {}).decode())
    assert ("Superb" in pages.get(alice, preview), diary()) == (True, [])
    pages.accept(alice, preview)
    assert len(diary()) == 1
    pages.post(alice, f"{preview}/undo")
    assert diary() == []
