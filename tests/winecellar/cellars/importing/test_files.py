"""Files of bottles: what is read, rejected with its line, or refused as a whole; and our own round trip."""

import csv
import io
import re
from collections.abc import Callable
from datetime import date
from decimal import Decimal
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from pricing.exports.formulas import escape_formula, unescape_formula
from tests.helpers.catalogues.reading import workbook
from tests.helpers.cellars.exports import (
    BOTTLES,
    CONSUMED,
    INVENTORY,
    LIST,
    PURCHASE,
    TODAY,
    Row,
    browser,
    inventory,
    read,
    tabs,
    text,
)
from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.bottles.cells import RowError, parse_rating
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails, Lot, UnreadableCellarFileError

D = Decimal


def only(content: bytes) -> BottleDetails:
    (lot,) = read(content).lots
    return lot.details


# --- CellarTracker's tables ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("content", "bottles", "pending", "consumed"),
    [
        (inventory("1", "2", "3"), 3, 0, 0),
        (tabs(INVENTORY, {}, {"Barcode": "2", "Location": "(pending)"}), 1, 1, 0),
        (tabs(LIST, {}), 3, 2, 0),
        (tabs(LIST, {"Quantity": "0", "Pending": "3"}), 0, 3, 0),
        (tabs(BOTTLES, {}, {}, {"BottleState": "0"}, {"BottleState": "-1"}), 2, 1, 1),
        (tabs(PURCHASE, {}, {"iPurchase": "901", "Delivered": "False"}), 3, 3, 3),
        (tabs(CONSUMED, {}, {"iConsumed": "6"}), 0, 0, 2),
        (tabs(LIST), 0, 0, 0),
    ],
)
def test_only_bottles_in_the_cellar_count_as_held(content: bytes, bottles: int, pending: int, consumed: int) -> None:
    reading = read(content)
    gone = sum(each.entry.quantity for each in reading.consumed) + reading.undated
    assert (reading.bottles, sum(lot.on_order for lot in reading.lots), gone) == (bottles, pending, consumed)
    assert reading.rejected == []


@pytest.mark.parametrize(
    ("content", "entry"),
    [
        (tabs(CONSUMED, {"ConsumptionNote": "With Anna"}), ConsumptionDetails(1, date(2020, 5, 1), note="With Anna")),
        (tabs(CONSUMED, {"ShortType": "Gave away"}), ConsumptionDetails(1, date(2020, 5, 1), "given")),
        (tabs(CONSUMED, {"ShortType": "Spoiled"}), ConsumptionDetails(1, date(2020, 5, 1), "lost")),
        (
            tabs({**BOTTLES, "ConsumptionDate": "5/1/2020", "ShortType": "Sold"}, {"BottleState": "0"}),
            ConsumptionDetails(1, date(2020, 5, 1), "sold"),
        ),
    ],
)
def test_consumed_bottles_have_a_date_a_rating_and_a_note(content: bytes, entry: ConsumptionDetails) -> None:
    (consumed,) = read(content).consumed
    assert consumed.entry == entry
    assert (consumed.details.name, consumed.details.source_wine) == ("Château Montrose", "ct:11")


def test_a_pack_size_multiplies_the_quantity() -> None:
    (lot,) = read(tabs(INVENTORY, {"Size": "6x750ml", "NativePrice": "90"})).lots
    assert (lot.quantity, len(lot.keys), lot.details.size_ml, lot.details.paid) == (6, 6, 750, D("15.00"))
    (lot,) = read(tabs(PURCHASE, {"Size": "6 x 750 ml", "Quantity": "2", "Remaining": "2"})).lots
    assert (lot.quantity, lot.details.paid) == (12, D("3.00"))


def test_my_score_is_the_rating_of_the_bottles() -> None:
    reading = read(tabs({**INVENTORY, "MY": ""}, {"MY": "92.5"}, {"Barcode": "2", "iWine": "12", "MY": "great"}))
    assert [lot.details.rating for lot in reading.lots] == [93, None]
    assert list(reading.left_out) == ["MY"]


@pytest.mark.parametrize(
    ("cells", "expected"),
    [
        ({}, {"vintage": 2016, "non_vintage": False, "size_ml": 750, "location": "Cellar", "bin": "", "store": ""}),
        ({}, {"paid": D("18.00"), "paid_currency": "EUR", "purchased_on": date(2020, 5, 25), "colour": "red"}),
        ({}, {"region": "St. Estèphe, Bordeaux", "country": "France", "drink_from": 2026, "drink_until": 2050}),
        ({"Vintage": "1001"}, {"vintage": None, "non_vintage": True}),
        ({"Vintage": "9999"}, {"vintage": None, "non_vintage": False}),
        ({"Vintage": "Unknown"}, {"vintage": None, "non_vintage": False}),
        ({"NativePrice": "0"}, {"paid": None, "paid_currency": ""}),
        ({"NativePrice": "", "NativePriceCurrency": "EUR"}, {"paid": None, "paid_currency": ""}),
        ({"PurchaseDate": ""}, {"purchased_on": None}),
        ({"BeginConsume": "9999", "EndConsume": ""}, {"drink_from": None, "drink_until": None}),
        ({"Location": "(n/a)", "Appellation": "Unknown"}, {"location": "", "region": "Bordeaux"}),
        ({"Size": "375ml"}, {"size_ml": 375}),
        ({"Size": "1.5L"}, {"size_ml": 1500}),
        ({"Size": "3.0L"}, {"size_ml": 3000}),
        ({"Type": "White - Sweet/Dessert"}, {"colour": "sweet"}),
        ({"Type": "Rosé - Sparkling"}, {"colour": "sparkling"}),
        ({"Type": "Rosé"}, {"colour": "rose"}),
        ({"Type": "Spirits"}, {"colour": "", "is_spirit": True}),
        ({"Type": "Wine & Spirits"}, {"colour": "", "is_spirit": False}),
        ({"Type": "Beer"}, {"colour": "", "is_spirit": False}),
        ({"Wine": "  Krug Grande Cuvée "}, {"name": "Krug Grande Cuvée"}),
    ],
)
def test_cellartracker_placeholders_sizes_and_dates_are_parsed(cells: Row, expected: dict[str, Any]) -> None:
    details = only(tabs(INVENTORY, cells))
    assert {name: getattr(details, name) for name in expected} == expected


def test_my_value_in_a_list_becomes_the_owners_estimate() -> None:
    details = only(tabs(LIST, {"MyValue": "99.5", "Pending": "0"}))
    assert (details.own_value, details.own_currency) == (D("99.50"), "EUR")


@pytest.mark.parametrize(
    ("cells", "reason"),
    [
        ({"Wine": ""}, "name of the wine"),
        ({"Wine": "x" * 201}, "more than 200"),
        ({"Barcode": "1"}, "twice"),
        ({"Barcode": "0001"}, "twice"),
    ],
)
def test_an_invalid_row_is_rejected_with_its_line_and_the_others_are_kept(cells: Row, reason: str) -> None:
    reading = read(tabs(INVENTORY, {"Barcode": "1"}, {"Barcode": "2", **cells}, {"Barcode": "3"}))
    (rejected,) = reading.rejected
    assert rejected.line == 3
    assert reason in rejected.reason
    assert reading.bottles == 2


@pytest.mark.parametrize(
    ("cells", "name", "without"),
    [
        ({"Vintage": "16"}, "Vintage", {"vintage": None}),
        ({"Size": "?"}, "Size", {"size_ml": 750}),
        ({"Size": "Unknown"}, "Size", {"size_ml": 750}),
        ({"PurchaseDate": "2/30/2020"}, "PurchaseDate", {"purchased_on": None}),
        ({"PurchaseDate": "soon"}, "PurchaseDate", {"purchased_on": None}),
        ({"EndConsume": "204"}, "BeginConsume, EndConsume", {"drink_from": None, "drink_until": None}),
        ({"BeginConsume": "2050", "EndConsume": "2026"}, "BeginConsume, EndConsume", {"drink_from": None}),
        ({"NativePriceCurrency": "Taler"}, "NativePrice", {"paid": None, "paid_currency": ""}),
        ({"NativePrice": "cheap"}, "NativePrice", {"paid": None}),
        ({"NativePrice": "-5"}, "NativePrice", {"paid": None}),
        ({"NativePrice": "999999999.00"}, "NativePrice", {"paid": None}),
        ({"BottleNote": "x" * 10_001}, "BottleNote", {"note": "x" * 10_000}),
        ({"StoreName": "x" * 121}, "StoreName", {"store": "x" * 120}),
    ],
)
def test_an_unreadable_optional_field_is_left_out_and_reported(cells: Row, name: str, without: dict[str, Any]) -> None:
    reading = read(tabs(INVENTORY, {"Barcode": "1"}, {"Barcode": "2", "iWine": "12", **cells}))
    assert (reading.bottles, reading.rejected) == (2, [])
    assert {name: (noted.rows, noted.line) for name, noted in reading.left_out.items()} == {name: (1, 3)}
    details = reading.lots[1].details
    assert {each: getattr(details, each) for each in without} == without


def test_a_list_without_its_currency_gets_that_of_the_cellar_and_a_question() -> None:
    content = tabs({name: cell for name, cell in LIST.items() if name != "Currency"}, {})
    reading = read(content, currency="CHF")
    assert (reading.bottles, reading.lots[0].details.paid_currency) == (3, "CHF")
    assert reading.questions == ["Some prices don’t name their currency. We assumed CHF."]


def test_line_numbers_are_correct_after_a_multiline_cell() -> None:
    content = text(INVENTORY, [{"BottleNote": "one\ntwo\r\nthree"}, {"Barcode": "2", "Wine": ""}], delimiter=",")
    reading = read(content.encode())
    assert [row.line for row in reading.rejected] == [5]
    assert reading.lots[0].details.note == "one\ntwo\r\nthree"


def test_a_bottles_note_is_read_under_the_header_of_cellartrackers_website_too() -> None:
    columns = {name: cell for name, cell in INVENTORY.items() if name != "BottleNote"} | {"Note": "Low fill"}
    assert read(tabs(columns, {})).lots[0].details.note == "Low fill"


def test_a_quotation_mark_in_a_tab_delimited_file_is_literal() -> None:
    content = inventory("1", "2").decode().replace("Château Montrose\tFrance", '"Le Grand\tFrance', 1)
    reading = read(content.encode())
    assert {lot.details.name for lot in reading.lots} == {'"Le Grand', "Château Montrose"}


@pytest.mark.parametrize(
    "content",
    [
        browser(INVENTORY, {}),
        text(INVENTORY, [{}], delimiter=",").encode("utf-8-sig"),
        text(INVENTORY, [{}], delimiter=";").encode(),
        text(INVENTORY, [{}]).encode("utf-16"),
    ],
    ids=["cp1252", "utf-8 with a mark", "semicolons", "utf-16"],
)
def test_every_encoding_that_people_save_in_is_read(content: bytes) -> None:
    assert only(content).name == "Château Montrose"


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"<html><body>You are not signed in.</body></html>", "web page"),
        (b"\n  <!DOCTYPE html><p>", "web page"),
        (b"", "empty"),
        (b"\xef\xbb\xbf\n", "empty"),
        (b"PK\x03\x04\x00\x00\t,", "damaged or not an Excel workbook"),
        (b"<cellartracker><inventory><row>", "XML or JSON. Save the table as CSV"),
        (b"<?xml version='1.0'?><wines>", "XML"),
        (b"\xff\xd8\xff\xe0\x00\x10JFIF\x00,", "UTF-8"),
        (b"iWine\tAvailable\tPending\tWine\n1\t0.2\t0\tx", "“Availability” is not a list of your bottles"),
    ],
)
def test_unsupported_files_are_refused_with_a_reason(content: bytes, words: str) -> None:
    with pytest.raises(UnreadableCellarFileError, match=words):
        read(content)


@pytest.mark.slow
def test_a_file_cut_anywhere_in_its_last_row_is_never_taken_for_whole() -> None:
    """Refused, or the cut cell left out; a cut behind the last row's last sign is the whole file."""
    whole = inventory("1", "2")
    begins = whole.rindex(b"11\t2\t") + 1
    for end in range(begins, len(whole)):
        try:
            reading = read(whole[:end])
        except UnreadableCellarFileError as error:
            assert "line 3" in str(error).lower()
        else:
            # The last cell holds a year: a part of one is none. Only an empty one could be whole.
            noted = [each.line for each in reading.left_out.values()]
            assert noted == [3] or whole[:end].endswith(b"\t"), whole[end - 9 : end]


def test_a_quoted_file_cut_inside_quotes_is_refused() -> None:
    content = text(INVENTORY, [{"BottleNote": "a, b"}, {"Barcode": "2", "BottleNote": "c, d"}], delimiter=",")
    with pytest.raises(UnreadableCellarFileError, match="ends within a quoted cell"):
        read(content[: content.rindex("c, d") + 2].encode())


def test_a_column_with_decimal_commas_is_read_as_one_column() -> None:
    prices = ["11,0007", "21001,2291", "295,14", "1350,079", "140,137"]
    rows = [{"Barcode": str(n), "iWine": str(n), "NativePrice": price} for n, price in enumerate(prices)]
    reading = read(tabs(INVENTORY, *rows))
    expected = ["11.00", "21001.23", "295.14", "1350.08", "140.14"]
    assert [lot.details.paid for lot in reading.lots] == [D(amount) for amount in expected]
    thousands = tabs(INVENTORY, {"NativePrice": "8,750"}, {"Barcode": "2", "NativePrice": "16,000.00"})
    assert [lot.details.paid for lot in read(thousands).lots] == [D(8750), D(16000)]


def test_a_price_that_can_be_read_in_two_ways_is_asked_about_and_never_guessed() -> None:
    content = tabs(INVENTORY, {"NativePrice": "8,750"})
    with pytest.raises(UnreadableCellarFileError, match="8,750"):
        read(content)
    assert read(content, decimal_sign=",").lots[0].details.paid == D("8.75")
    assert read(content, decimal_sign=".").lots[0].details.paid == D("8750.00")


def test_absurd_totals_are_refused_before_anything_else_happens() -> None:
    """A column of prices taken for the quantity: 269 rows that would make 450,381 bottles."""
    rows = [{"iWine": str(n), "Quantity": "1199" if n % 2 else "75"} for n in range(269)]
    with pytest.raises(UnreadableCellarFileError, match=r"more than the 100,000 bottles"):
        read(tabs(LIST, *rows))
    rows = [{"iWine": str(n), "Quantity": "61"} for n in range(269)]
    with pytest.raises(UnreadableCellarFileError, match="16,409 bottles in 269 rows"):
        read(tabs(LIST, *rows))
    assert [row.line for row in read(tabs(LIST, {"Quantity": "1674"}, {"iWine": "12"})).rejected] == [2]


# --- Our own file ----------------------------------------------------------------------------------------------

MEANT = st.text(st.characters(exclude_categories=["Cs", "Cc"]) | st.sampled_from("=+-@'\t\n"), max_size=30).map(
    str.strip
)
TRICKY = MEANT | st.sampled_from(["=1+1", "'=x", "''-y", "@a", "+3", "a\nb", 'say "x"', "x;y,z", "unknown", "＝1"])
AMOUNTS = st.decimals(D("0.01"), D("99999999.99"), places=2)
YEARS = st.none() | st.integers(1800, 2099)


ENTRIES = st.builds(
    ConsumptionDetails,
    st.integers(1, 12),
    st.dates(),
    st.sampled_from(["drunk", "given", "sold", "lost"]),
    st.none() | st.integers(1, 100),
    TRICKY,
)


@st.composite
def lots(draw: st.DrawFn) -> Lot:
    year, nv = draw(st.sampled_from([(2016, False), (1899, False), (None, True), (None, False)]))
    window = sorted(one for one in (draw(YEARS), draw(YEARS)) if one)
    paid, own = draw(st.none() | AMOUNTS), draw(st.none() | AMOUNTS)
    market_value = draw(st.none() | AMOUNTS)
    details = BottleDetails(
        name=draw(TRICKY.filter(bool)),
        producer=draw(TRICKY),
        vintage=year,
        non_vintage=nv,
        size_ml=draw(st.sampled_from([187, 750, 1500, 30_000])),
        colour=draw(st.sampled_from(["", "red", "fortified"])),
        country=draw(TRICKY),
        region=draw(TRICKY),
        paid=paid,
        paid_currency="CHF" if paid else "",
        purchased_on=draw(st.none() | st.dates()),
        store=draw(TRICKY),
        location=draw(TRICKY),
        bin=draw(TRICKY),
        drink_from=window[0] if window else None,
        drink_until=window[1] if len(window) > 1 else None,
        note=draw(TRICKY),
        own_value=own,
        own_currency="JPY" if own else "",
        source_wine=draw(st.sampled_from(["", "ct:11"])),
        wine_id=draw(st.sampled_from(["", "wn_4417"])),
        rating=draw(st.none() | st.integers(1, 100)),
        grapes=draw(TRICKY),
        imported_value=market_value,
        imported_currency="GBP" if market_value else "",
        imported_value_on=draw(st.dates(max_value=TODAY)) if market_value else None,
    )
    keys = [draw(st.sampled_from(["wc:1", "inventory:0 1%20", "list:ct|7#1"]))]
    return Lot(details, draw(st.integers(0, 1200)), keys, draw(st.integers(0, 12)), draw(st.lists(ENTRIES, max_size=3)))


@pytest.mark.slow
@settings(suppress_health_check=[HealthCheck.too_slow])  # the first draws read all our modules for constants
@given(st.lists(lots(), max_size=6))
def test_our_own_format_round_trips(held: list[Lot]) -> None:
    for number, lot in enumerate(held):
        lot.keys = [f"{key}-{number}" for key in lot.keys]
    content = "".join(own_format.write(held))
    reading = read(content.encode(), max_mean=1_200)
    assert reading.rejected == []
    assert reading.lots == held


@pytest.mark.slow
@settings(suppress_health_check=[HealthCheck.too_slow])  # the first draws read all our modules for constants
@given(st.lists(lots(), min_size=1, max_size=3))
def test_no_cell_of_our_file_is_a_formula(held: list[Lot]) -> None:
    for row in csv.reader(io.StringIO("".join(own_format.write(held)).removeprefix("\ufeff"), newline="")):
        assert not [cell for cell in row if cell[:1] in {"=", "+", "-", "@", "\t", "\r", "\n"}]


@pytest.mark.slow
@given(TRICKY | st.text())
def test_formula_escaping_round_trips(cell: str) -> None:
    assert unescape_formula(escape_formula(cell)) == cell


def test_damaged_rows_in_our_own_format_are_reported() -> None:
    held = [Lot(BottleDetails("A", purchased_on=date(2020, 1, 2)), 2, [f"wc:{n}"]) for n in range(4)]
    content = "".join(own_format.write(held)).replace("2020-01-02", "02.01.2020", 1).replace("wc:2,2", "wc:1,2")
    reading = read(content.encode())
    assert [(row.line, row.reason[:13]) for row in reading.rejected] == [(4, "These bottles")]
    assert reading.bottles == 6
    assert {lot.details.purchased_on for lot in reading.lots} == {date(2020, 1, 2)}


def saved(*dates: str) -> bytes:
    """Our own file with these dates as a spreadsheet wrote them."""
    content = "".join(own_format.write([Lot(BottleDetails(f"Wine {n}"), 1, [f"wc:{n}"]) for n in range(len(dates))]))
    header, *rows = content.splitlines()
    place = header.split(",").index("Purchased on")
    cells = [row.split(",") for row in rows]
    return "\n".join(
        [header, *(",".join([*c[:place], on, *c[place + 1 :]]) for c, on in zip(cells, dates, strict=True))]
    ).encode()


@pytest.mark.parametrize(
    ("written", "days"),
    [
        (["2019-06-12", "2019-06-01"], [(6, 12), (6, 1)]),
        (["2019-06-12 00:00:00", "2019/6/1"], [(6, 12), (6, 1)]),
        (["12.06.2019", "01.06.2019"], [(6, 12), (6, 1)]),
        (["2019. 06. 12.", "2019. 06. 01."], [(6, 12), (6, 1)]),
        (["6/12/2019", "6/1/2019"], [(6, 12), (6, 1)]),  # American: no zeros
        (["6/12/2019", "6/30/2019"], [(6, 12), (6, 30)]),
        (["12/06/2019", "01/06/2019"], [(6, 12), (6, 1)]),  # British, French: zeros
        (["12/06/2019", "30/06/2019"], [(6, 12), (6, 30)]),
        (["12-6-2019", "30-6-2019"], [(6, 12), (6, 30)]),  # Dutch
        (["12-Jun-19", "1 June 2019"], [(6, 12), (6, 1)]),
    ],
)
def test_dates_are_read_as_the_spreadsheet_that_saved_them_writes_them(written: list[str], days: list[Any]) -> None:
    reading = read(saved(*written))
    assert [lot.details.purchased_on for lot in reading.lots] == [date(2019, *day) for day in days]


def test_dates_that_can_be_read_in_two_ways_are_asked_about_and_never_guessed() -> None:
    content = saved("10/12/2019", "11/11/2019")
    reading = read(content)
    assert [lot.details.purchased_on for lot in reading.lots] == [None, date(2019, 11, 11)]
    assert "two ways" in reading.left_out["Purchased on"].reason
    for order, day in (("mdy", date(2019, 10, 12)), ("dmy", date(2019, 12, 10))):
        assert read(content, date_order=order).lots[0].details.purchased_on == day


# --- Files that a spreadsheet has saved ------------------------------------------------------------------------


def rows_of(content: str, delimiter: str = ",") -> list[list[str]]:
    return list(csv.reader(io.StringIO(content.removeprefix("\ufeff"), newline=""), delimiter=delimiter))


def joined(rows: list[list[str]], delimiter: str = ",") -> str:
    out = io.StringIO(newline="")
    csv.writer(out, delimiter=delimiter).writerows(rows)
    return out.getvalue()


HELD = [
    Lot(
        BottleDetails("Château Exemple", "Léger", 2016, paid=D("120.50"), paid_currency="EUR"),
        3,
        ["inventory:0000000011"],
    ),
    Lot(BottleDetails("Krug", non_vintage=True, size_ml=1500, purchased_on=date(2020, 5, 25)), 1, ["wc:2"]),
]
OURS = rows_of("".join(own_format.write(HELD)))


@pytest.mark.parametrize(
    "content",
    [
        joined(OURS, ";").encode("utf-8-sig"),
        ("sep=;\r\n" + joined(OURS, ";")).encode("cp1252"),
        joined(OURS, "\t").encode("utf-16"),
        joined([["My cellar"], [], *OURS]).encode(),
        joined([[*row, "", ""] for row in OURS]).encode(),
        (joined(OURS[:2]) + "  \r\n" + joined([[" "] * len(OURS[0]), *OURS[2:]])).encode(),
        "\r\n".join(line.rstrip(",") for line in joined(OURS).splitlines()).encode() + b"\r\n",
        joined([[name.upper() for name in OURS[0]], *OURS[1:]]).encode(),
        joined([OURS[0], *([cell.replace("2016", "2016.0") for cell in row] for row in OURS[1:])]).encode(),
        workbook(OURS),
        workbook([["About"]], [["My cellar"], [], *([int(c) if c.isdecimal() else c for c in row] for row in OURS)]),
    ],
    ids=[
        "semicolons",
        "sep=",
        "unicode text",
        "title",
        "more commas",
        "rows of spaces",
        "fewer commas",
        "case",
        "floats",
        "xlsx",
        "numbers",
    ],
)
def test_our_own_file_saved_by_a_spreadsheet_is_the_same_cellar(content: bytes) -> None:
    reading = read(content)
    assert (reading.rejected, reading.left_out) == ([], {})
    assert reading.lots == HELD


def test_an_undetectable_encoding_must_be_chosen() -> None:
    content = text(INVENTORY, [{"Wine": "拉菲古堡"}]).replace("Château", "Ch").replace("é", "e").replace("è", "e")
    with pytest.raises(UnreadableCellarFileError, match="choose its text encoding under “File format”"):
        read(content.encode("gb18030"))
    (lot,) = read(content.encode("gb18030"), encoding="gb18030").lots
    assert lot.details.name == "拉菲古堡"


@pytest.mark.parametrize("name", [str.lower, lambda name: re.sub(r"(?<=[a-z])(?=[A-Z])", " ", name)])
def test_column_names_ignore_case_and_spaces(name: Callable[[str], str]) -> None:
    cells = {"NativePrice": "120.50", "BeginConsume": "2,026", "EndConsume": "2050.0"}
    header, _, rows = text(INVENTORY, [cells]).partition("\n")
    bottle = only(f"{name(header)}\n{rows}".encode())
    assert (bottle.name, bottle.paid) == ("Château Montrose", D("120.50"))
    assert (bottle.drink_from, bottle.drink_until) == (2026, 2050)


@pytest.mark.parametrize("cell", ["nan", "NaN", "sNaN", "inf", "1e999"])
def test_a_rating_that_is_not_a_finite_number_is_refused(cell):
    with pytest.raises(RowError, match="is not a rating out of 100"):
        parse_rating(cell)
