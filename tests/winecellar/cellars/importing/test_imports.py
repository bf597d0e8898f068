"""Imports on Postgres: a look first, written once, nothing twice, undone; and out and in again."""

import re
import threading
from datetime import date
from decimal import Decimal
from itertools import permutations
from typing import Any

import pytest
from django.conf import LazySettings
from django.core.management import call_command
from django.db import connection
from django.utils import timezone

from pricing.names.listed import MatchedBy
from tests.helpers.cast import wine
from tests.helpers.cellars.cast import SLOT, bottle, cellar
from tests.helpers.cellars.exports import BOTTLES, CONSUMED, INVENTORY, LIST, NOTES, PURCHASE, inventory, tabs
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.cellars.bottles import services
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.apply import services as applying
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import export_lots
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.plan import ImportOptions
from winecellar.cellars.importing.preview import services as previews
from winecellar.cellars.importing.preview.services import discard_preview, preview_file
from winecellar.cellars.importing.undo import undo_import
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import

D = Decimal
pytestmark = pytest.mark.django_db
# What is said of Montrose in all four tables: three bottles.
TABLES = [
    inventory("1", "2", "3"),
    tabs(LIST, {"Pending": "0"}),
    tabs(BOTTLES, {}, {}, {}),
    tabs(PURCHASE, {}),
]


def look(content: bytes, *, into: Cellar | None = None, **options: Any) -> Import:
    return preview_file(cellar=into or cellar(), file_name="cellar.tsv", content=content, now=SLOT, **options)


def bring(content: bytes, *, into: Cellar | None = None) -> dict[str, Any]:
    one = look(content, into=into)
    return apply_import(cellar=one.cellar, import_id=one.pk, now=SLOT).report


def held(of: Cellar | None = None) -> int:
    return sum((of or cellar()).bottles.values_list("quantity", flat=True))


def test_the_preview_reports_all_counts_and_writes_no_bottle() -> None:
    wine()
    rows = [
        {"Barcode": "1"},
        {
            "Barcode": "2",
            "Vintage": "1001",
            "Wine": "Krug",
            "Producer": "Krug",
            "iWine": "12",
            "NativePriceCurrency": "USD",
        },
        {"Barcode": "3", "Location": "(pending)"},
        {"Barcode": "4", "Wine": ""},
        {"Barcode": "5", "NativePrice": "0", "iWine": "13", "Wine": "Anon", "Producer": ""},
    ]
    report = look(tabs(INVENTORY, *rows)).report
    expected = {
        "table": "CellarTracker Inventory",
        "rows": 5,
        "bottles": 3,
        "new": 3,
        "there": 0,
        "matched": 1,
        "without_price": 1,
        "ordered": 1,
        "arrived": 0,
        "history": 0,
        "undated": 0,
        "rejected": 1,
        "left_out": [],
        "rejected_rows": [[5, "The name of the wine is missing."]],
        "paid": {"EUR": "18.00", "USD": "18.00"},
        "unknown": 2,
        "unknown_wines": ["Krug NV", "Anon 2016"],
    }
    assert {name: report[name] for name in expected} == expected
    assert not Bottle.objects.exists()


def test_format_options_apply_to_the_preview_and_the_import() -> None:
    content = tabs(INVENTORY, {"Wine": "Bílé", "PurchaseDate": "10/12/2019", "NativePrice": "8,750"})
    content = content.decode().replace("Château", "Bílé").replace("é", "e").replace("è", "e").encode("cp1250")
    one = look(content, options=ImportOptions(decimal_sign=",", date_order="dmy", encoding="cp1250"))
    assert one.report["left_out"] == []
    apply_import(cellar=one.cellar, import_id=one.pk, now=SLOT)
    bottle = Bottle.objects.get()
    assert (bottle.paid, str(bottle.purchased_on)) == (D("8.75"), "2019-12-10")


def test_a_confirmed_import_saves_all_details_and_the_wine() -> None:
    montrose = wine()
    report = bring(inventory("1", "2"))
    (one,) = Bottle.objects.all()
    assert report["new"] == 2
    assert (one.quantity, one.keys) == (2, ["inventory:1", "inventory:2"])
    assert (one.wine, one.linked_by) == (montrose, MatchedBy.NAME)
    assert (one.name, one.vintage, one.size_ml, one.paid, one.paid_currency) == (
        *("Château Montrose", 2016, 750),
        *(D("18.00"), "EUR"),
    )
    assert (one.drink_from, one.drink_until, one.location, one.source_wine) == (2026, 2050, "Cellar", "ct:11")
    assert one.imported_by_id is not None
    assert Import.objects.get().content is None


def test_a_magnum_is_linked_to_the_ordinary_bottle_of_its_wine_and_another_vintage_to_nothing() -> None:
    montrose = wine()
    bring(tabs(INVENTORY, {"Size": "1.5L"}, {"Barcode": "2", "Vintage": "2015"}))
    assert Bottle.objects.get(size_ml=1500).wine == montrose
    assert Bottle.objects.get(size_ml=750).wine is None


@pytest.mark.parametrize("content", TABLES)
def test_the_same_file_again_adds_nothing(content: bytes) -> None:
    assert bring(content)["new"] == 3
    again = bring(content)
    assert (again["new"], again["there"]) == (0, 3)
    assert held() == 3


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "second"), [("{:010}", "{}"), ("{}", "{:010}"), ("{:010}", "{}.0"), ("{}000", "{},000")]
)
def test_bar_codes_whose_zeros_a_spreadsheet_has_dropped_are_the_same_bottles(first: str, second: str) -> None:
    assert bring(inventory(first.format(11), first.format(12)))["new"] == 2
    again = bring(inventory(second.format(11), second.format(12), second.format(13)))
    assert (again["new"], again["there"]) == (1, 2)
    assert held() == 3


@pytest.mark.slow
@pytest.mark.cases(5)
@pytest.mark.parametrize("first", range(4))
@pytest.mark.parametrize("second", range(4))
def test_another_table_of_the_same_cellar_adds_nothing(first: int, second: int) -> None:
    bring(TABLES[first])
    assert bring(TABLES[second])["new"] == 0
    assert held() == 3


@pytest.mark.slow
def test_a_newer_file_adds_only_what_is_new_and_what_was_drunk_here_does_not_come_back() -> None:
    bring(inventory("1", "2"))
    one = Bottle.objects.get()
    services.consume_bottles(
        cellar=cellar(), bottle_id=one.pk, quantity=1, how="drunk", on=SLOT.date(), note="", now=SLOT
    )
    services.move_bottles(cellar=cellar(), bottle_id=one.pk, quantity=1, location="Attic", bin="", now=SLOT)
    report = bring(inventory("1", "2", "3", Location="Elsewhere"))
    assert (report["new"], report["there"], report["gone"]) == (1, 1, 1)
    assert held() == 2
    assert bring(tabs(LIST, {"Quantity": "4"}))["new"] == 1


# --- Orders and history ----------------------------------------------------------------------------------------


def diary(of: Cellar | None = None) -> list[tuple[Any, ...]]:
    entries = Consumption.objects.filter(bottle__cellar=of or cellar()).order_by("on", "pk")
    return list(entries.values_list("bottle__name", "on", "how", "rating", "note"))


def amounts() -> tuple[int, int]:
    """Returns the bottles in the cellar and on order."""
    rows = cellar().bottles.values_list("quantity", "on_order")
    return sum(quantity for quantity, _ in rows), sum(on_order for _, on_order in rows)


ORDERED = {
    "inventory": [
        tabs(INVENTORY, {"Barcode": "1"}, {"Barcode": "2", "Location": "(pending)"}),
        inventory("1", "2"),
    ],
    "list": [tabs(LIST, {"Quantity": "1", "Pending": "1"}), tabs(LIST, {"Quantity": "2", "Pending": "0"})],
    "bottles": [tabs(BOTTLES, {}, {"BottleState": "-1"}), tabs(BOTTLES, {}, {})],
    "purchase": [
        tabs(PURCHASE, {"Quantity": "1", "Remaining": "1"}, {"iPurchase": "901", "Quantity": "1", "Remaining": "1",
                                                              "Delivered": "False"}),
        tabs(PURCHASE, {"Quantity": "1", "Remaining": "1"}, {"iPurchase": "901", "Quantity": "1", "Remaining": "1"}),
    ],
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.cases(5)
@pytest.mark.parametrize("table", ORDERED)
@pytest.mark.parametrize("later", ORDERED)
def test_bottles_on_order_are_imported_and_arrive_with_a_later_file(table: str, later: str) -> None:
    assert bring(ORDERED[table][0])["ordered"] == 1
    assert amounts() == (1, 1)
    assert bring(ORDERED[table][0])["ordered"] == 0
    report = bring(ORDERED[later][1])
    assert (report["new"], report["arrived"]) == (0, 1)
    assert amounts() == (2, 0)


def test_bottles_on_order_arrive_when_their_owner_says_so() -> None:
    bring(ORDERED["inventory"][0])
    ordered = Bottle.objects.get(on_order=1)
    assert services.receive_bottles(cellar=cellar(), bottle_id=ordered.pk, now=SLOT) == 1
    assert services.receive_bottles(cellar=cellar(), bottle_id=ordered.pk, now=SLOT) == 0
    assert amounts() == (2, 0)
    assert bring(ORDERED["inventory"][1])["arrived"] == 0


DRUNK = {"iConsumed": "3", "ConsumptionNote": "With Anna"}
BOTTLES_WITH_HISTORY = {**BOTTLES, "ConsumptionDate": "", "ShortType": "", "ConsumptionNote": ""}
GONE = {"BottleState": "0", "ConsumptionDate": "5/1/2020", "ShortType": "Drank", "ConsumptionNote": "With Anna"}
MAY_DAY = date(2020, 5, 1)


@pytest.mark.expensive
def test_consumed_bottles_come_with_their_date_rating_and_note_whichever_table_is_first() -> None:
    montrose = wine()
    files = [tabs(CONSUMED, DRUNK), tabs(NOTES, {}), tabs(BOTTLES_WITH_HISTORY, GONE)]
    for number, order in enumerate(permutations(files)):
        mine = cellar(f"owner{number}")
        for content in (*order, *order):
            assert bring(content, into=mine)["new"] == 0
        ((name, on, how, rating, note),) = diary(mine)
        assert (name, on, how, rating) == ("Château Montrose", MAY_DAY, "drunk", 93)
        assert sorted(note.splitlines()) == ["Superb & long", "With Anna"]
        (row,) = mine.bottles.all()
        assert (row.quantity, row.wine) == (0, montrose)


@pytest.mark.slow
@pytest.mark.parametrize("table", ["consumed", "bottles"])
def test_a_bottle_that_was_drunk_since_the_last_import_leaves_the_cellar(table: str) -> None:
    first = {"consumed": inventory("1", "2", "3"), "bottles": tabs(BOTTLES_WITH_HISTORY, {}, {}, {})}
    then = {"consumed": tabs(CONSUMED, DRUNK), "bottles": tabs(BOTTLES_WITH_HISTORY, {}, {}, GONE)}
    bring(first[table])
    for history in (1, 0):
        assert bring(then[table])["history"] == history
        assert amounts() == (2, 0)
        assert diary() == [("Château Montrose", MAY_DAY, "drunk", None, "With Anna")]


def test_a_bottle_that_was_opened_here_is_not_drunk_again_by_a_file() -> None:
    bring(inventory("1", "3"))
    (bottles,) = Bottle.objects.all()
    services.consume_bottles(
        cellar=cellar(), bottle_id=bottles.pk, quantity=1, how="drunk", on=MAY_DAY, note="Mine", rating=90, now=SLOT
    )
    bring(tabs(CONSUMED, DRUNK))
    assert amounts() == (1, 0)
    assert diary() == [("Château Montrose", MAY_DAY, "drunk", 90, "Mine\nWith Anna")]


def test_history_is_undone_with_its_import() -> None:
    one = look(tabs(CONSUMED, DRUNK))
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT)
    assert undo_import(cellar=cellar(), import_id=one.pk, now=SLOT) == 0
    assert diary() == []
    assert not Bottle.objects.exists()


def test_undoing_an_import_keeps_a_note_that_its_owner_has_edited() -> None:
    one = look(tabs(CONSUMED, DRUNK))
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT)
    entry = Consumption.objects.get()
    services.update_entry(cellar=cellar(), entry_id=entry.pk, on=MAY_DAY, rating=95, note="Mine", now=SLOT)
    assert undo_import(cellar=cellar(), import_id=one.pk, now=SLOT) == 1
    assert diary() == [("Château Montrose", MAY_DAY, "drunk", 95, "Mine")]


def test_bottles_that_their_owner_opened_or_deleted_meanwhile_are_not_taken_out_again(monkeypatch) -> None:
    bring(tabs(INVENTORY, {"Barcode": "3"}, {"Barcode": "4", "Bin": "B"}))
    one = look(tabs(CONSUMED, DRUNK, {"iConsumed": "4"}))
    update = applying.update_bottles

    def change_first(*arguments):
        Bottle.objects.filter(bin="B").delete()
        opened = Bottle.objects.get().pk
        services.consume_bottles(
            cellar=cellar(), bottle_id=opened, quantity=1, how="sold", on=MAY_DAY, note="", now=SLOT
        )
        return update(*arguments)

    monkeypatch.setattr(applying, "update_bottles", change_first)
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT)
    assert (amounts(), diary()) == ((0, 0), [("Château Montrose", MAY_DAY, "sold", None, "")])


# --- Matching --------------------------------------------------------------------------------------------------


def test_wines_are_matched_although_their_names_are_written_differently() -> None:
    montrose = wine()
    bring(tabs(INVENTORY, {"Wine": "Château Montrose 2ème Grand Cru Classé", "Size": "1.5L"}))
    assert Bottle.objects.get().wine == montrose
    bring(tabs(INVENTORY, {"Barcode": "2", "Wine": "La Dame de Montrose"}))
    assert Bottle.objects.latest("pk").wine is None


@pytest.mark.parametrize(
    ("accepted", "linked"), [((), [False, False]), ({1}, [False, True]), (None, [True, True])], ids=["no", "one", "all"]
)
def test_probable_wines_are_linked_if_their_owner_accepts_them(accepted: Any, linked: list[bool]) -> None:
    wine(), wine("2", name="Ch. Talbot", producer="Château Talbot")
    rows = (
        {"Barcode": str(n), "Wine": f"Château {name}", "Producer": ""} for n, name in enumerate(("Montroze", "Talbott"))
    )
    one = look(tabs(INVENTORY, *rows))
    assert [guess[-1] for guess in one.guesses] == ["wn_4417", "wn_2"]
    assert (one.report["matched"], one.report["unknown"]) == (0, 0)
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT, accepted=accepted)
    assert [row.wine is not None for row in Bottle.objects.order_by("name")] == linked


# --- Undoing, and limits ---------------------------------------------------------------------------------------


@pytest.mark.slow
def test_an_import_is_undone_as_a_whole_and_can_be_repeated() -> None:
    bottle(name="Mine")
    one = look(inventory("1", "2", "3"))
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT)
    assert undo_import(cellar=cellar(), import_id=one.pk, now=SLOT) == 0
    assert [row.name for row in Bottle.objects.all()] == ["Mine"]
    assert undo_import(cellar=cellar(), import_id=one.pk, now=SLOT) is None
    assert bring(inventory("1", "2", "3"))["new"] == 3


@pytest.mark.slow
def test_undoing_keeps_what_its_owner_has_changed_since() -> None:
    one = look(tabs(INVENTORY, {}, {"Barcode": "2", "iWine": "12", "Wine": "Krug"}))
    apply_import(cellar=cellar(), import_id=one.pk, now=SLOT)
    krug = Bottle.objects.get(name="Krug")
    services.move_bottles(cellar=cellar(), bottle_id=krug.pk, quantity=1, location="Attic", bin="", now=SLOT)
    assert undo_import(cellar=cellar(), import_id=one.pk, now=SLOT) == 1
    assert [row.name for row in Bottle.objects.all()] == ["Krug"]


def test_another_persons_import_does_not_exist_and_a_discarded_one_neither() -> None:
    one = look(inventory("1"))
    bob = cellar("bob")
    for act in (apply_import, undo_import):
        with pytest.raises(Import.DoesNotExist):
            act(cellar=bob, import_id=one.pk, now=SLOT)
    discard_preview(cellar=bob, import_id=one.pk)
    assert Import.objects.filter(pk=one.pk).exists()
    discard_preview(cellar=cellar(), import_id=one.pk)
    assert not Import.objects.exists()


@pytest.mark.slow
def test_files_that_nobody_confirmed_are_forgotten_and_imports_are_not(settings: LazySettings) -> None:
    bring(inventory("1"))
    look(inventory("2"))
    later = SLOT + settings.CELLAR_PREVIEW_RETENTION * 2
    preview_file(cellar=cellar(), file_name="b", content=inventory("3"), now=later)
    assert sorted(Import.objects.values_list("state", flat=True)) == ["applied", "preview"]


@pytest.mark.slow
def test_a_cellar_keeps_one_preview_the_latest() -> None:
    """However many files are looked at, and by whom: each may be 20 MB."""
    bobs = look(inventory("1"), into=cellar("bob"))
    for number in range(5):
        latest = look(inventory(str(number)))
    assert set(Import.objects.all()) == {bobs, latest}


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_nightly_job_deletes_previews_that_nobody_confirmed(
    settings: LazySettings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(previews, "PURGE_CHUNK", 2)
    bring(inventory("1"))
    for name in ("alice", "bob", "dora", "eve"):
        look(inventory("2"), into=cellar(name))
    fresh = preview_file(cellar=cellar("fay"), file_name="b", content=inventory("3"), now=timezone.now())
    call_command("run_job", "import-previews")
    assert sorted(Import.objects.values_list("state", flat=True)) == ["applied", "preview"]
    assert Import.objects.filter(pk=fresh.pk).exists()


def test_a_file_that_does_not_fit_into_the_cellar_is_refused(settings: LazySettings) -> None:
    settings.CELLAR_MAX_BOTTLES = 3
    bottle(quantity=2)
    with pytest.raises(UnreadableCellarFileError, match="It has 2, and the file would add 2"):
        look(inventory("1", "2"))


def test_a_file_that_cannot_be_read_leaves_nothing_behind() -> None:
    with pytest.raises(UnreadableCellarFileError, match="web page"):
        look(b"<html>")
    assert not Import.objects.exists()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_eight_confirmations_at_once_write_once() -> None:
    """The same preview four times, and four times a second one of the same file, as an earlier release kept it."""
    mine = cellar()
    first = look(inventory("1", "2", "3"))
    second = Import.objects.get(pk=first.pk)
    second.pk = None
    second.save()
    ids = [first.pk, second.pk] * 4
    barrier, failures = threading.Barrier(8), []

    def confirm(import_id: int) -> None:
        try:
            barrier.wait(WAIT_TIMEOUT)
            apply_import(cellar=mine, import_id=import_id, now=SLOT)
        except Exception as error:
            failures.append(error)
        finally:
            connection.close()

    threads = [threading.Thread(target=confirm, args=[import_id]) for import_id in ids]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(30)
    assert failures == []
    assert held(mine) == 3
    assert set(Import.objects.values_list("state", flat=True)) == {"applied"}


# --- Out and in again ------------------------------------------------------------------------------------------


def exported(of: Cellar) -> bytes:
    return "".join(own_format.write(export_lots(of))).encode()


def lines_without_checksums(content: bytes) -> list[bytes]:
    """They include the IDs of rows, which differ between cellars."""
    return sorted(re.sub(rb",(b|d[0-9]+-)[0-9a-f]{12}$", b",", line) for line in content.splitlines())


@pytest.mark.slow
def test_what_was_exported_imports_again_to_the_same_cellar() -> None:
    montrose = wine()
    bottle(montrose, quantity=6, size_ml=1500, paid="99.90", paid_currency="CHF", note="=SUM(A1)", bin="+3")
    bottle(name="Krug", non_vintage=True, colour="sparkling", own_value="250", own_currency="EUR", drink_until=2031)
    gone = bottle(name="Gone", quantity=1, rating=88)
    services.consume_bottles(
        cellar=cellar(),
        bottle_id=gone.pk,
        quantity=1,
        how="given",
        on=MAY_DAY,
        note="=1+1\nTo Bob",
        rating=91,
        now=SLOT,
    )
    bring(inventory("1", "2"))
    bring(tabs(CONSUMED, DRUNK))
    bring(tabs(INVENTORY, {"Barcode": "9", "Location": "(pending)"}))
    bottle(montrose, name="Split", location="Attic")
    bring(b"Wine,Qty,Grapes,Market price (GBP),Valued on\nMusar,1,Cinsault,41.50,2024-03-31\n")
    before = exported(cellar())
    bob = cellar("bob")
    assert bring(before, into=bob)["new"] == 11
    assert b"Cinsault,41.50,GBP,2024-03-31" in before
    assert lines_without_checksums(exported(bob)) == lines_without_checksums(before)
    assert diary(bob) == diary()
    assert len(diary()) == 2
    assert sorted(bob.bottles.values_list("name", "wine_id")) == sorted(cellar().bottles.values_list("name", "wine_id"))
    # Into the cellar that it came from, and once more into the other, it brings nothing.
    assert bring(before)["new"] == 0
    assert bring(before, into=bob)["new"] == 0
    assert exported(cellar()) == before
    # And the other cellar knows the bottles when CellarTracker's own file is brought there.
    assert bring(inventory("1", "2"), into=bob)["new"] == 0
