"""A newer version of a file updates the cellar: it never doubles bottles, and keeps what was changed on the site."""

import csv
import io
from collections import Counter
from datetime import date, timedelta
from decimal import Decimal
from itertools import count

import pytest
from django.db import transaction
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.helpers import soak
from tests.helpers.cast import described, wine
from tests.helpers.cellars.cast import SLOT, bottle, cellar
from tests.helpers.cellars.exports import BOTTLES, INVENTORY, LIST, inventory, tabs
from tests.helpers.tables.workbooks import ods, xlsx
from winecellar.cellars.bottles import services
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import export_cellar, export_lots
from winecellar.cellars.importing.plan import ImportOptions
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.importing.undo import LaterImportError, undo_import
from winecellar.cellars.models import Bottle, Consumption, Import

pytestmark = pytest.mark.django_db
D = Decimal
_SECONDS = count()
HEADER = "Wine,Vintage,Qty,Paid (EUR),Bought,Location"
MUSAR, TONDONIA, BAROLO = (
    "Musar,2012,6,30,2020-03-14,Cellar",
    "Tondonia,2010,3,40,2021-06-01,Cellar",
    "Vietti Barolo,2016,2,55,2022-01-20,Cellar",
)


def now():
    return SLOT + timedelta(seconds=next(_SECONDS), microseconds=7)


def sheet(*rows):
    return "\n".join([HEADER, *rows, ""]).encode()


def look(content, name="wines.csv", **options):
    return preview_file(cellar=cellar(), file_name=name, content=content, options=ImportOptions(**options), now=now())


def confirm(preview, **choices):
    return apply_import(cellar=cellar(), import_id=preview.pk, now=now(), **choices)


def bring(content, name="wines.csv", **options):
    return confirm(look(content, name, **options))


def offered(preview):
    """Returns each difference, and whether it is selected."""
    return [(each["wine"], each["change"], not each["doubt"]) for each in preview.report["differences"]]


def held(*fields):
    return sorted(Bottle.objects.filter(quantity__gt=0).values_list("name", "quantity", *fields))


def drink(name, quantity=1):
    row = Bottle.objects.filter(name=name, quantity__gt=0).earliest("pk")
    services.consume_bottles(
        cellar=cellar(), bottle_id=row.pk, quantity=quantity, how="drunk", on=SLOT.date(), note="", now=now()
    )


def edit(name, /, **details):
    row = Bottle.objects.get(name=name)
    quantity = details.pop("quantity", row.quantity)
    services.update_bottles(cellar=cellar(), bottle_id=row.pk, quantity=quantity, details=details, now=now())


def is_settled(content):
    report = look(content).report
    return (report["new"], report["ordered"], report["differences"]) == (0, 0, [])


@pytest.mark.slow
def test_corrected_prices_and_dates_are_differences():
    bring(sheet(MUSAR, TONDONIA))
    newer = sheet(MUSAR.replace(",30,", ",32.50,"), TONDONIA.replace("06-01", "06-02"))
    preview = look(newer)
    assert preview.report["new"] == 0
    assert offered(preview) == [
        ("Musar 2012", "Change 6 bottles: price paid from €30.00 to €32.50.", True),
        ("Tondonia 2010", "Change 3 bottles: date bought from 1 Jun 2021 to 2 Jun 2021.", True),
    ]
    confirm(preview)
    assert held("paid", "purchased_on") == [
        ("Musar", 6, D("32.50"), date(2020, 3, 14)),
        ("Tondonia", 3, D(40), date(2021, 6, 2)),
    ]
    assert is_settled(newer)


@pytest.mark.slow
def test_only_the_accepted_differences_are_made_and_the_others_are_offered_again():
    bring(sheet(MUSAR, TONDONIA))
    newer = sheet(MUSAR.replace(",30,", ",31,"), TONDONIA.replace(",3,", ",1,"))
    preview = look(newer)
    confirm(preview, differences=[preview.report["differences"][1]["id"]])
    assert held("paid") == [("Musar", 6, D(31)), ("Tondonia", 3, D(40))]
    assert offered(look(newer)) == [("Tondonia 2010", "Remove 2 bottles that the file doesn’t have.", True)]


@pytest.mark.slow
@pytest.mark.parametrize("finished", [[], [BAROLO.replace(",2,", ",0,")]], ids=["deleted", "zero"])
def test_bottles_that_the_newer_file_lacks_are_named_and_removed(finished):
    bring(sheet(MUSAR, TONDONIA, BAROLO))
    preview = look(sheet(MUSAR.replace(",6,", ",4,"), TONDONIA, *finished), "renamed.csv")
    assert [(name, is_selected) for name, _, is_selected in offered(preview)] == [
        ("Musar 2012", True),
        ("Vietti Barolo 2016", True),
    ]
    assert confirm(preview).report["fewer"] == 4
    assert held() == [("Musar", 4), ("Tondonia", 3)]
    assert bring(sheet(MUSAR, TONDONIA)).report["more"] == 2


@pytest.mark.slow
def test_a_second_purchase_of_a_wine_is_new_wherever_its_row_is():
    bring(sheet(MUSAR))
    report = bring(sheet("Musar,2012,3,35,2024-05-01,Cellar", MUSAR)).report
    assert (report["new"], report["differences"]) == (3, [])
    assert held("paid") == [("Musar", 3, D(35)), ("Musar", 6, D(30))]


@pytest.mark.slow
def test_an_order_arrives_although_it_was_delivered_on_another_day():
    bring(tabs(BOTTLES, {"BottleState": "-1", "Quantity": "6"}))
    preview = look(tabs(BOTTLES, {"Quantity": "6", "DeliveryDate": "9/9/2020", "Location": "Rack"}))
    assert [change for _, change, _ in offered(preview)] == [
        "Mark 6 bottles as delivered.",
        "Change 6 bottles: location to “Rack”.",
    ]
    confirm(preview)
    assert list(Bottle.objects.values_list("quantity", "on_order", "location")) == [(6, 0, "Rack")]


@pytest.mark.slow
def test_a_change_to_some_bottles_of_a_row_splits_it():
    bring(sheet(MUSAR))
    newer = sheet(MUSAR.replace(",6,", ",4,"), MUSAR.replace(",6,", ",2,").replace("Cellar", "Kitchen"))
    bring(newer)
    assert held("location") == [("Musar", 2, "Kitchen"), ("Musar", 4, "Cellar")]
    assert is_settled(newer)


def test_a_numbered_bottle_keeps_its_row_when_its_vintage_is_corrected():
    montrose = wine()
    bring(inventory("1", "2", Vintage="2015", iWine="10"))
    bring(inventory("1", "2"))
    assert list(Bottle.objects.values_list("quantity", "vintage", "wine")) == [(2, 2016, montrose.pk)]


def test_a_bottle_with_another_number_is_another_bottle():
    bring(inventory("1", "2"))
    report = bring(inventory("2", "3")).report
    assert (report["new"], report["fewer"]) == (1, 1)
    assert sorted(Bottle.objects.values_list("keys", flat=True)) == [["inventory:2"], ["inventory:3"]]


@pytest.mark.parametrize(
    ("content", "keys"),
    [
        (tabs(LIST, {"Quantity": "2", "Pending": "0", "Price": "19"}), "list:ct:11|750#{}"),
        (tabs(BOTTLES, *[{"BottleCost": "19"}] * 2), "bottles:ct:11|750|2020-05-25|2020-05-25|18.00EUR#{}"),
        (tabs(BOTTLES, *[{"BottleCost": "19"}] * 2), "bottles:ct:11|750|2020-05-25|5/25/2020|18.00EUR#{}"),
    ],
)
def test_bottles_that_an_earlier_release_imported_are_recognized(content, keys):
    bring(content)
    Bottle.objects.update(keys=[keys.format(1), keys.format(2)], paid=18)
    assert bring(content).report["new"] == 0
    assert held("paid") == [("Château Montrose", 2, D(19))]


@pytest.mark.slow
def test_what_was_changed_here_is_listed_but_stays_while_the_file_is_the_same():
    content = sheet(MUSAR, TONDONIA, BAROLO)
    bring(content)
    edit("Tondonia", paid=D(44), purchased_on=date(2021, 7, 7), quantity=5)
    edit("Vietti Barolo", name="Barolo Castiglione")
    drink("Musar")
    musar = Bottle.objects.get(name="Musar")
    services.move_bottles(cellar=cellar(), bottle_id=musar.pk, quantity=2, location="Kitchen", bin="", now=now())
    before, preview = held("paid", "purchased_on", "location"), look(content)
    assert offered(preview) == [
        (
            "Tondonia 2010",
            "Change 3 bottles: price paid from €44.00 to €40.00; date bought from 7 Jul 2021 to 1 Jun 2021.",
            False,
        ),
        ("Musar 2012", "Change 2 bottles: location from “Kitchen” to “Cellar”.", False),
    ]
    assert preview.report["gone"] == 1
    confirm(preview)
    assert held("paid", "purchased_on", "location") == before


@pytest.mark.slow
def test_a_restock_at_the_same_price_and_place_adds_to_its_row_and_can_be_undone():
    def line(count, price=30, place="Cellar"):
        return sheet(f"Musar,2012,{count},{price},2020-03-14,{place}")

    bring(line(6))
    drink("Musar", 2)
    for quantity in (4, 6, 10):
        latest = bring(line(quantity))
        assert held() == [("Musar", quantity)]
        assert is_settled(line(quantity))
    assert (undo(latest), held()) == (0, [("Musar", 6)])
    assert offered(look(line(1))) == [("Musar 2012", "Remove 5 bottles that the file doesn’t have.", True)]
    bring(line(7, price=35))
    assert held("paid") == [("Musar", 7, 35)]
    confirm(look(line(9, price=35, place="Attic")), differences=[])
    assert held("location") == [("Musar", 2, "Attic"), ("Musar", 7, "Cellar")]


@pytest.mark.slow
def test_the_changes_of_a_list_come_before_the_bottles_of_another():
    bring(sheet(TONDONIA), "office.csv")
    bring(sheet(MUSAR))
    preview = look(sheet(MUSAR.replace("Cellar", "Attic")))
    assert [(name, is_selected) for name, _, is_selected in offered(preview)] == [
        ("Musar 2012", True),
        ("Tondonia 2010", False),
    ]


@pytest.mark.slow
def test_dates_that_the_form_refuses_are_left_out_of_any_list():
    report = bring(sheet("Musar,2031,6,30,2030-03-14,Cellar")).report
    assert held("vintage", "purchased_on") == [("Musar", 6, None, None)]
    assert [column for column, *_ in report["left_out"]] == ["Vintage", "Bought"]
    bring(b"Wine,Date drunk\nKrug,2030-01-01\n")
    as_notes = {"0": {"use": "notes", "columns": ["name", "tasted_on", "rating"]}}
    bring(b"Wine,Date,Rating\nRayas,2030-01-01,91\n", sheets=as_notes)
    assert list(Consumption.objects.values_list("name", "on")) == [("Rayas", None)]


@pytest.mark.slow
def test_a_field_that_was_changed_on_both_sides_is_not_selected():
    bring(sheet(MUSAR))
    edit("Musar", paid=D(33))
    preview = look(sheet(MUSAR.replace(",30,", ",35,").replace("Cellar", "Attic")))
    assert offered(preview) == [
        ("Musar 2012", "Change 6 bottles: price paid from €33.00 to €35.00.", False),
        ("Musar 2012", "Change 6 bottles: location from “Cellar” to “Attic”.", True),
    ]
    confirm(preview)
    assert held("paid", "location") == [("Musar", 6, D(33), "Attic")]


def test_nothing_is_selected_that_may_have_been_edited_under_an_earlier_release():
    bring(sheet(MUSAR))
    Bottle.objects.update(location="Attic", changed_at=SLOT, file_values=None)
    assert [is_selected for *_, is_selected in offered(look(sheet(MUSAR)))] == [False]


@pytest.mark.slow
def test_a_bottle_that_was_drunk_on_both_sides_leaves_once():
    bring(sheet(MUSAR))
    drink("Musar")
    assert is_settled(sheet(MUSAR.replace(",6,", ",5,")))
    bring(sheet(MUSAR.replace(",6,", ",4,")))
    assert held() == [("Musar", 4)]
    bring(sheet(MUSAR.replace(",6,", ",5,")))
    assert sum(quantity for _, quantity in held()) == 5


def test_a_finished_wine_that_comes_with_another_date_was_bought_again():
    bring(sheet(MUSAR))
    drink("Musar", 6)
    assert is_settled(sheet(MUSAR))
    assert look(sheet(MUSAR.replace("2020", "2025"))).report["new"] == 6


def test_a_difference_that_was_not_in_the_preview_is_not_made():
    bring(sheet(MUSAR))
    preview = look(sheet(MUSAR.replace(",30,", ",35,")))
    edit("Musar", paid=D(33))
    confirm(preview, differences=[preview.report["differences"][0]["id"]])
    assert held("paid") == [("Musar", 6, D(33))]


@pytest.mark.slow
def test_another_list_removes_nothing_unless_its_owner_selects_it():
    bring(sheet(MUSAR, TONDONIA, BAROLO))
    assert offered(look(sheet("Krug,NV,1,150,,Office"), "office.csv")) == []
    preview = look(sheet("Musar,2012,1,30,2020-03-14,Office"), "office.csv")
    assert not any(is_selected for *_, is_selected in offered(preview))
    assert bring(sheet("Musar,2012,1,30,2020-03-14,Office"), "office.csv", is_additional=True).report["new"] == 1
    assert held() == [("Musar", 1), ("Musar", 6), ("Tondonia", 3), ("Vietti Barolo", 2)]


def test_a_row_with_an_error_does_not_remove_its_bottles():
    bring(sheet(MUSAR, TONDONIA))
    assert bring(sheet(MUSAR, TONDONIA.replace(",3,", ",three,"))).report["rejected"] == 1
    assert held() == [("Musar", 6), ("Tondonia", 3)]


def test_bottles_that_were_entered_by_hand_or_under_another_name_are_not_doubled():
    bottle(wine(), quantity=2, paid="100")
    report = bring(b"Winery,Wine name,Vintage,Bottles,Paid\nChateau Montrose,Saint-Estephe,2016,3,120\n").report
    assert (report["new"], report["there"]) == (1, 2)
    assert sorted(Bottle.objects.values_list("quantity", "paid")) == [(1, D(120)), (2, D(100))]


def test_a_purchase_that_was_entered_by_hand_is_not_one_with_another_date_and_price():
    bottle(name="Musar", vintage=2012, quantity=2, paid="45", purchased_on=date(2026, 1, 5))
    assert bring(sheet(MUSAR)).report["new"] == 6


def test_an_average_price_does_not_replace_that_of_a_purchase():
    bring(tabs(INVENTORY, {}))
    bring(tabs(LIST, {"Quantity": "1", "Pending": "0", "Price": "21"}))
    assert held("paid") == [("Château Montrose", 1, D(18))]


@pytest.mark.slow
def test_undoing_restores_the_rows_except_those_changed_since():
    bring(sheet(MUSAR, TONDONIA, BAROLO))
    drink("Tondonia")
    before = list(Bottle.objects.exclude(name="Vietti Barolo").values())
    newer = bring(
        sheet(
            MUSAR.replace(",6,", ",4,"),
            "Musar,2012,2,31,2020-03-14,Kitchen",
            "Tondonia,2010,1,41,2021-06-09,Cellar",
            BAROLO.replace(",55,", ",56,"),
        )
    )
    drink("Vietti Barolo")
    assert undo_import(cellar=cellar(), import_id=newer.pk, now=now()) == 1
    assert list(Bottle.objects.exclude(name="Vietti Barolo").values()) == before
    assert Bottle.objects.values_list("quantity", "paid").get(name="Vietti Barolo") == (1, D(56))


def test_undoing_puts_back_a_bottle_that_the_file_had_as_drunk():
    history = {**BOTTLES, "ConsumptionDate": ""}
    bring(tabs(history, {}, {}))
    newer = bring(tabs(history, {}, {"BottleState": "0", "ConsumptionDate": "5/1/2021"}))
    assert (held(), Consumption.objects.count()) == ([("Château Montrose", 1)], 1)
    undo_import(cellar=cellar(), import_id=newer.pk, now=now())
    assert (held(), Consumption.objects.count()) == ([("Château Montrose", 2)], 0)


def export():
    return "".join(own_format.write(export_lots(cellar())))


def test_our_export_can_be_edited_and_extended_in_a_spreadsheet():
    montrose = wine()
    bottle(name="Musar", vintage=2012, quantity=6)
    edited = export().replace(",6,Musar,", ",8,Chateau Musar,") + ",2,Château Montrose,,2016\r\n"
    for _ in range(2):
        bring(edited.encode())
        assert held("wine") == [("Chateau Musar", 8, None), ("Château Montrose", 2, montrose.pk)]


def test_an_older_export_does_not_bring_back_what_was_drunk_or_remove_what_was_added():
    bottle(name="Musar", quantity=6)
    older = export().encode()
    drink("Musar")
    bottle(name="Krug")
    preview = look(older)
    assert [is_selected for *_, is_selected in offered(preview)] == [False, False]
    confirm(preview)
    assert held() == [("Krug", 1), ("Musar", 5)]


# A bottle's wine, price, day and location. The first wine is in every file, so that all are versions of one list.
BOTTLE = st.tuples(
    st.sampled_from([1, 1, 2]), st.sampled_from([10, 11]), st.sampled_from([13, 14]), st.sampled_from("AB")
)
VERSIONS = st.lists(st.dictionaries(st.integers(1, 8), BOTTLE, max_size=8), min_size=2, max_size=3)


def write_version(bottles, *, is_numbered):
    rows = [
        {"iWine": str(wine), "Wine": f"Wine {wine}", "Barcode": str(number), "NativePrice": str(price),
         "PurchaseDate": f"5/{day}/2020", "Location": location}
        for number, (wine, price, day, location) in {0: (1, 10, 13, "A"), **bottles}.items()
    ]  # fmt: skip
    columns = {
        name: cell for name, cell in INVENTORY.items() if is_numbered or name not in {"Barcode", "iWine", "Price"}
    }
    return tabs(columns, *({name: row[name] for name in row if name in columns} for row in rows))


def count_bottles():
    counts = Counter()
    for row in Bottle.objects.all():
        counts[int(row.name[-1]), row.paid, row.purchased_on.day, row.location] += row.quantity
    return +counts


@pytest.mark.slow
@settings(max_examples=soak.number(6, 60))
@given(VERSIONS, st.booleans())
def test_accepting_all_differences_makes_the_cellar_equal_to_the_file(versions, is_numbered):
    with transaction.atomic():
        for bottles in versions:
            before, content = count_bottles(), write_version(bottles, is_numbered=is_numbered)
            preview = look(content)
            latest = confirm(preview, differences=[each["id"] for each in preview.report["differences"]])
            assert count_bottles() == Counter([(1, 10, 13, "A"), *bottles.values()])
            assert is_settled(content)
            keys = [key for keys in Bottle.objects.values_list("keys", flat=True) for key in keys]
            assert len(keys) == len(set(keys))
        undo_import(cellar=cellar(), import_id=latest.pk, now=now())
        assert count_bottles() == before
        transaction.set_rollback(True)


def valued(value, day="", grapes=""):
    return f"Wine,Vintage,Qty,Market price (EUR),Valued on,Grapes\nMusar,2012,6,{value},{day},{grapes}\n".encode()


def undo(import_):
    return undo_import(cellar=cellar(), import_id=import_.pk, now=now())


def test_a_later_file_refreshes_market_values_and_adds_grapes_without_a_question():
    first = bring(valued(40, "2024-01-01"))
    preview = look(valued(55, grapes="Cinsault"))
    assert (offered(preview), preview.report["revalued"]) == ([], 6)
    second = confirm(preview, differences=[])
    fields = ("imported_value", "imported_currency", "imported_value_on", "grapes", "paid", "own_value")
    assert held(*fields) == [("Musar", 6, 55, "EUR", SLOT.date(), "Cinsault", None, None)]
    assert undo(second) == 0
    assert held(*fields) == [("Musar", 6, 40, "EUR", date(2024, 1, 1), "", None, None)]
    assert (undo(first), held()) == (0, [])


@pytest.mark.slow
@pytest.mark.parametrize("content", [valued(30, "2023-01-01"), valued(""), valued(40, "2024-01-01")])
def test_an_older_value_or_none_changes_nothing(content):
    bring(valued(40, "2024-01-01"))
    assert bring(content).report["refreshed"] == 0
    assert held("imported_value", "imported_value_on") == [("Musar", 6, 40, date(2024, 1, 1))]


@pytest.mark.slow
def test_imports_that_refreshed_the_same_value_are_undone_from_the_newest():
    bring(valued(""))
    second, third = bring(valued(50, "2024-01-01")), bring(valued(60, "2024-06-01"))
    Import.objects.filter(pk=third.pk).update(id=0)  # another member uploaded it first, and confirmed it last
    third.pk = 0
    drink("Musar")
    with pytest.raises(LaterImportError):
        undo(second)
    assert held("imported_value") == [("Musar", 5, 60)]
    undo(third)
    undo(second)
    assert held("imported_value") == [("Musar", 5, None)]


@pytest.mark.slow
def test_other_grapes_are_a_difference():
    bring(valued("", grapes="Cinsault"))
    assert offered(look(valued("", grapes="Carignan"))) == [
        ("Musar 2012", "Change 6 bottles: grapes from “Cinsault” to “Carignan”.", True)
    ]


@pytest.mark.slow
def test_grapes_that_the_owner_changed_are_kept_unless_they_accept_those_of_the_file():
    bring(valued("", grapes="Cinsault"))
    edit("Musar", grapes="Carignan")
    for grapes in ("Cinsault", "Grenache"):
        assert [is_selected for *_, is_selected in offered(look(valued("", grapes=grapes)))] == [False]


def test_changed_grapes_are_also_kept_in_a_row_that_does_not_remember_those_of_the_file():
    bring(valued("", grapes="Cinsault"))
    edit("Musar", grapes="Carignan")
    Bottle.objects.update(file_values={})
    assert [is_selected for *_, is_selected in offered(look(valued("", grapes="Cinsault")))] == [False]


@pytest.mark.slow
def test_bottles_are_found_again_when_a_namesake_changes_their_name():
    header, kabinett, auslese = (
        "Wine,Vintage,Qty,Paid (EUR),Level\n",
        "Prüm,2020,6,25,Kabinett\n",
        "Prüm,2020,2,60,Auslese\n",
    )
    first = bring((header + kabinett).encode())
    assert held() == [("Prüm Kabinett", 6)]
    Bottle.objects.update(name="Prüm")  # stored rows can lack their Prädikat
    second = bring((header + auslese + kabinett).encode())
    assert held() == [("Prüm", 6), ("Prüm Auslese", 2)]
    undo(second)
    undo(first)
    bring((header + auslese + kabinett).encode())
    bring((header + kabinett).encode())
    assert held() == [("Prüm Kabinett", 6)]


@pytest.mark.slow
def test_bottles_that_were_imported_without_the_producer_above_them_are_not_doubled():
    content = b"Producer,Wine,Qty,Paid (EUR)\nLeflaive,Meursault,1,190\n,Bourgogne Blanc,2,85\n"
    bring(content, sheets={"0": {"use": "cellar", "columns": ["producer", "name", "quantity", "paid"]}})
    assert held()[0] == ("Bourgogne Blanc", 2)
    assert is_settled(content)


def test_a_second_wine_is_not_linked_to_the_first_wine_of_its_producer():
    described(wine(name="Ch. Rauzan-Ségla", producer="Château Rauzan-Ségla", region="Margaux, Bordeaux"))
    rows = "Château Rauzan-Ségla,Ségla Margaux,2016,1\nChâteau Rauzan-Ségla,Château Rauzan-Ségla,2016,2\n"
    bring(f"Winery,Wine name,Vintage,Qty\n{rows}".encode())
    assert dict(Bottle.objects.values_list("quantity", "wine_id")) == {1: None, 2: "wn_4417"}


TWO_LINES = "Cedar.\r\n\r\nKeep."


def export_with_notes_replaced(text):
    """Returns the rows of the export as a spreadsheet has them."""
    rows = csv.reader(io.StringIO("".join(export_cellar(cellar())).removeprefix("\ufeff"), newline=""))
    return [[cell.replace(TWO_LINES, text) for cell in row] for row in rows]


def as_csv(rows):
    csv.writer(out := io.StringIO()).writerows(rows)
    return out.getvalue().encode()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("save", "text", "changes"),
    [
        (as_csv, "Cedar.\n\nKeep.", 0),
        (lambda rows: xlsx({"Cellar": rows}), "Cedar._x000D_\n_x000D_\nKeep.", 0),
        (as_csv, "Cedar.\n\nDrink.", 1),
    ],
)
def test_a_saved_export_changes_a_note_only_if_its_words_differ(save, text, changes):
    bottle(note=TWO_LINES)
    bring(as_csv([["Winecellar keys", "Name", "Note", "Consumed how"], ["", "Krug", TWO_LINES, "tasted"]]))

    report = look(save(export_with_notes_replaced(text))).report

    assert (len(report["differences"]), report["notes_different"], report["notes"]) == (2 * changes, 0, 0)


@pytest.mark.slow
def test_other_line_breaks_do_not_repeat_the_note_of_a_drunk_bottle():
    for text in (TWO_LINES, "Cedar. Keep."):
        bring(as_csv([["Wine", "Date drunk", "Tasting note"], ["Krug", "2025-12-31", text]]))
    assert Consumption.objects.get().note == TWO_LINES


@pytest.mark.slow
@pytest.mark.parametrize(("note", "saved", "expected"), [("9/10", "10-Sep", "9/10"), ("Keep 2", "Drink", "Drink")])
def test_a_note_that_a_spreadsheet_takes_for_a_date_stays_unless_its_change_is_selected(note, saved, expected):
    bottle(note=note)
    bring("".join(export_cellar(cellar())).replace(note, saved).encode())
    assert Bottle.objects.get().note == expected


AT_HOME = [["Wine", "Qty"], ["Musar", 6], ["Rayas", 3]]
SECOND_SHEET_INCLUDED = {"1": {"use": "cellar", "columns": ["name", "quantity"]}}


@pytest.mark.slow
def test_we_do_not_suggest_removing_the_bottles_of_a_repeated_sheet():
    bring(ods({"Home": AT_HOME, "Depot": AT_HOME[:2]}), sheets=SECOND_SHEET_INCLUDED)
    bring(ods({"Home": [*AT_HOME[:2], ["Rayas", 2]], "Depot": AT_HOME[:2]}))
    assert held() == [("Musar", 12), ("Rayas", 2)]


@pytest.mark.slow
def test_a_preview_that_has_counted_a_repeated_sheet_imports_it():
    preview = look(ods({"Home": AT_HOME, "Depot": AT_HOME[:2]}), sheets=SECOND_SHEET_INCLUDED)
    preview.choices["sheets"] = {}  # 0.9.0 counted it unasked
    preview.save(update_fields=["choices"])

    confirm(preview)

    assert held() == [("Musar", 12), ("Rayas", 3)]
