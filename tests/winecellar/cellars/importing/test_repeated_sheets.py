"""A sheet that repeats rows of another adds no bottles unasked, and other bottles of the same wine still count."""

import pytest

from pricing.tables import text_stream
from pricing.tables.workbooks.archive import ZIP
from tests.helpers.cellars.exports import read
from tests.helpers.cellars.pages import post, upload
from tests.helpers.tables.workbooks import ods
from winecellar.cellars.models import Import

HEADER = "Wine,Vintage,Qty,Size,Location,Paid,Room"
KRUG = "Krug,NV,1,1500,Home,???,Hall"
MUSAR = "Musar,2012,2,1500,Home,$60,Hall"
RAYAS = "Rayas,2010,4,750,Home,$300,Hall"
MAIN = [HEADER, KRUG, MUSAR, RAYAS]  # 7 bottles


@pytest.fixture
def workbook(monkeypatch):
    """Reads sheets that are given as lines, without the slow process that converts a workbook."""

    def read_converted(**sheets):
        converted = [(name, False, iter(["\n".join([*lines, ""])])) for name, lines in sheets.items()]
        monkeypatch.setattr(text_stream, "read_workbook", lambda *_: converted)
        return read(ZIP, is_currency_chosen=True)

    return read_converted


@pytest.mark.parametrize(
    "view",
    [
        [HEADER, MUSAR, KRUG],
        ["Bottles,Name", "2,Musar"],
        ["Wine,Qty", "Krug,1", "Musar,2", "Rayas,4"],
        [HEADER, "Krug,,1,1500,Home,,Hall", "Musar,2012,2,1500,Home,60,Hall"],  # by Google's QUERY
        [HEADER, "Red,,,,,,", MUSAR, RAYAS, "Total,,6,,,,"],
    ],
)
def test_a_view_is_left_out_before_or_after_its_source(workbook, view):
    for parsed in (workbook(Main=MAIN, View=view), workbook(View=view, Main=MAIN)):
        assert parsed.bottles == 7
        assert parsed.questions[0].startswith("We left out the sheet “View”, because its rows are also in “Main”.")


def test_the_first_of_equal_sheets_stays(workbook):
    parsed = workbook(Main=MAIN, Copy=MAIN, Backup=MAIN)
    assert [sheet.bottles for sheet in parsed.sheets] == [7, 0, 0]
    assert "the sheets “Copy” and “Backup”" in parsed.questions[0]


def test_a_view_of_several_sheets_is_left_out(workbook):
    salon, egly = KRUG.replace("Krug", "Salon"), KRUG.replace("Krug", "Egly")
    parsed = workbook(Main=MAIN, Fizz=[HEADER, salon, egly], Soon=[HEADER, MUSAR, salon])
    assert [sheet.bottles for sheet in parsed.sheets] == [7, 2, 0]


@pytest.mark.parametrize(
    ("old", "new"),
    [("Home", "Depot"), ("Hall", "Attic"), ("2012", "2013"), ("1500", "750"), ("$60", "$65"), (",2,", ",3,")],
)
def test_other_bottles_of_a_wine_count_without_a_question(workbook, old, new):
    parsed = workbook(Main=MAIN, Other=[HEADER, MUSAR.replace(old, new)])
    assert ([sheet.use for sheet in parsed.sheets], parsed.questions) == (["cellar", "cellar"], [])


def test_the_same_wine_on_order_counts(workbook):
    parsed = workbook(Main=MAIN, Ordered=[HEADER, MUSAR])
    assert (sum(lot.on_order for lot in parsed.lots), parsed.questions) == (2, [])


@pytest.mark.parametrize(
    ("other", "bottles"),
    [
        ([HEADER, MUSAR, KRUG.replace("Krug", "Salon")], 3),
        ([HEADER, MUSAR, "Salon,,,,,,"], 3),
        ([HEADER, MUSAR, MUSAR], 4),
        (["Wine,Vintage,Qty,Rack", "Musar,2012,2,Top"], 2),
    ],
)
def test_a_sheet_that_may_have_more_bottles_counts_and_we_ask(workbook, other, bottles):
    parsed = workbook(Main=MAIN, Other=other)
    assert parsed.bottles == 7 + bottles
    assert parsed.questions[0].startswith("Rows of “Other” are also in another sheet")


@pytest.mark.slow
def test_the_owner_can_include_a_sheet_that_was_left_out(alice):
    rows = [["Wine", "Qty"], ["Musar", 2], ["Rayas", 4]]
    page = upload(alice, ods({"Main": rows, "Soon": rows[:2]}))
    assert "We left out the sheet “Soon”" in page.words
    assert "Import 6 bottles" in page.words

    chosen = {"sheet1-use": "cellar", "columns1-column_0": "name", "columns1-column_1": "quantity"}
    page = post(alice, f"/cellar/imports/{Import.objects.get().pk}/columns?sheet=1", **chosen)
    assert "Is this right?" not in page.words
    assert "Import 8 bottles" in page.words


@pytest.mark.parametrize(
    "diary",
    [
        ["Wine,Vintage,Date drunk", "Krug,2008,2025-01-20"],
        ["Wine,Vintage,Date tasted", "Krug,2008,2025-01-20"],
        ["Wine,Vintage,Status", "Krug,2008,drunk"],
        ["Wine,Vintage", "Musar,2012", "Drunk,", "Krug,2008"],
    ],
)
def test_a_drunk_bottle_does_not_repeat_one_in_the_cellar(workbook, diary):
    parsed = workbook(Main=["Wine,Vintage", "Krug,2008"], Log=diary)
    assert (parsed.sheets[0].bottles, parsed.questions) == (1, [])


def test_a_row_without_a_status_has_that_of_its_sheet(workbook):
    main = ["Wine,Qty,Status", "Krug,1,", "Musar,2,ordered"]
    parsed = workbook(Main=main, Ordered=main[:2], Pending=["Wine,Qty", "Musar,2"])
    assert [sheet.use for sheet in parsed.sheets] == ["cellar", "ordered", "unused"]


@pytest.mark.parametrize(
    ("header", "one", "other"),
    [("Locker", "12", "14"), ("Box", "A1", "B2"), ("Notes", "mine", "Dad’s"), ("Bought", "May 2020", "Oct 2020")],
)
def test_a_sheet_that_differs_in_any_column_counts_and_we_ask(workbook, header, one, other):
    main = [f"Wine,Qty,{header}", f"Musar,2,{one}", f"Rayas,4,{one}"]
    parsed = workbook(Main=main, Other=[main[0], f"Musar,2,{other}"], View=main[:2])
    assert [sheet.bottles for sheet in parsed.sheets] == [6, 2, 0]
    assert parsed.questions[1].startswith("Rows of “Other” are also in another sheet")


def test_a_view_may_number_its_rows_anew(workbook):
    assert workbook(Main=["Line,Wine,Qty", "1,Musar,2", "2,Rayas,4"], View=["Line,Wine,Qty", "1,Rayas,4"]).bottles == 6


@pytest.mark.parametrize(("header", "cell"), [("Paid", "30"), ("Date bought", "2025-01-20"), ("On order", "6")])
def test_a_purchase_counts_beside_a_sheet_without_such_details(workbook, header, cell):
    parsed = workbook(Main=["Wine,Qty", "Musar,2", "Rayas,4"], New=[f"Wine,Qty,{header}", f"Musar,2,{cell}"])
    assert parsed.bottles == 8


def test_a_view_needs_no_clear_decimal_sign_of_its_own(workbook):
    main = ["Wine,Qty,Paid", 'Rayas,1,"1,750"', 'Petrus,2,"2,400.50"']
    assert workbook(Main=main, View=main[:2]).bottles == 3
