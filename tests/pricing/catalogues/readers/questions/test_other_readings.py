"""A list that can be read in two ways is asked about once. An ordinary or a known list is imported."""

import io

import pytest

from pricing import labels
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.building.unclear_cases import MAX_FEW_CASES
from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import PER_BOTTLE, RawRow
from pricing.names.bottle_sizes import Packing
from tests.helpers.catalogues.columns import fields, table
from tests.helpers.catalogues.reading import LIMITS, NOW, take


def two_prices(header, cells="140.00,160.00"):
    return table(f"Wine,Size,{header}", f"Hollin Barolo 2019,75cl,{cells}")


def with_cases(*, cases, bottles):
    case_rows = [f"Hollin Barolo {1950 + number} (OWC 6),420" for number in range(cases)]
    return table("Wine,Price", *["Marten Rioja 2019,14"] * bottles, *case_rows)


@pytest.mark.parametrize(
    ("header", "settings"),
    [
        ("Btl,USD", {}),
        ("Btl,HKD", {}),
        ("Trade price,Shop price inc VAT", {}),
        ("Trade price,Shop price inc VAT", {"merchant_tax": "excluded"}),
        ("Unit Price,Unit Price Incl. VAT", {}),
        ("Member bottle price,Selling price", {}),
        ("Price (£),Club price (£)", {}),
    ],
)
def test_a_price_that_only_a_preference_has_chosen_is_asked_about(header, settings):
    [sheet] = take(two_prices(header), currency="USD", **settings).sheets
    first, second = header.split(",")
    assert sheet.questions == [f"Which column is the price that customers pay: “{first}” or “{second}”?"]
    assert sheet.waits


@pytest.mark.parametrize(
    ("header", "settings", "price"),
    [
        ("Price,Cost price", {}, "140.00"),
        ("Precio,Precio coste", {}, "140.00"),
        ("Price,Price 175ml", {}, "140.00"),
        ("Price,Glass price", {}, "140.00"),
        ("Price,Price per litre", {}, "140.00"),
        ("Price,Price EUR", {}, "140.00"),
        ("Price,Case price", {}, "140.00"),
        ("Price,Magnum price", {}, "140.00"),
        ("Unit Price,Unit Price Incl. VAT", {"merchant_tax": "included"}, "160.00"),
        ("Unit Price,Unit Price Incl. VAT", {"merchant_tax": "excluded"}, "140.00"),
        ("Price ex VAT,Price inc VAT", {"merchant_tax": "included"}, "160.00"),
        ("Price ex VAT,Price inc VAT", {"merchant_tax": "included", "tax": "excluded"}, "140.00"),
        ("Btl,USD", {"columns": {"price": "USD"}}, "160.00"),
        ("Btl,USD", {"chosen_columns": {"": {"btl": "quantity", "usd": "price"}}}, "160.00"),
    ],
)
def test_a_price_of_something_else_or_one_that_a_setting_rules_out_is_not_asked_about(header, settings, price):
    assert fields(two_prices(header), "price", currency="USD", **settings) == [price]


@pytest.mark.parametrize("past", ["Last Offer Price USD", "Price 2023", "Letzter Preis"])
@pytest.mark.parametrize("present", ["USD p/bt VAT incl.", "Now ($)", "Net per bottle"])
def test_a_past_price_does_not_beat_the_present_one_unasked(past, present):
    [sheet] = take(two_prices(f"{past},{present}"), currency="USD").sheets
    [question] = sheet.questions
    assert question.startswith("Which column is the price that customers pay")
    assert sheet.waits


@pytest.mark.parametrize(
    ("header", "cells"),
    [
        ("Price,Market average $", "140.00,160.00"),
        ("Trade price,Total Price USD", "140.00,160.00"),
        ("Trade price,Cost $", "140.00,100.00"),
        ("Trade price,Was $", "140.00,160.00"),
        ("Trade price,Duty $", "140.00,2.67"),
        ("Trade price,Value $", "140.00,1680.00"),
        ("Trade price,EUR p/bt", "140.00,128.00"),
        ("Trade price,Parker", "140.00,96"),
        ("Trade price,Preisdatum", "140.00,45300"),
    ],
)
def test_other_amounts_beside_an_ordinary_price_are_not_asked_about(header, cells):
    assert fields(two_prices(header, cells), "price", currency="USD") == ["140.00"]


@pytest.mark.parametrize("name", ["Preisdatum", "Fecha precio", "Datum"])
def test_a_date_is_never_the_price(name):
    assert "Missing columns: price" in str(take(table(f"Wine,{name}", "Hollin Barolo 2019,45300.50")).fault)


@pytest.mark.parametrize("cells", ["140.00,140", "140.00,0.00"])
def test_a_second_price_without_other_amounts_is_not_asked_about(cells):
    assert fields(two_prices("Price,Shop price", cells), "price") == ["140.00"]


def test_a_documented_format_is_not_asked_about():
    data = table("id,title,price,image_link,member price", "1,Hollin Barolo 2019 (OWC 6),420 USD,,400 USD")
    assert fields(data, "price", format="google-text") == ["420 USD"]


@pytest.mark.parametrize(
    ("header", "row", "cell"),
    [
        ("Wine,Price", "Hollin Barolo 2019 (OWC 6 packs),70", "Hollin Barolo 2019 (OWC 6 packs)"),
        ("Wine,Price", "Hollin Barolo 2019 (OWC),70", "Hollin Barolo 2019 (OWC)"),
        ("Wine,Size,Price", "Hollin Barolo 2019 (6x75cl),75cl,70", "Hollin Barolo 2019 (6x75cl)"),
        ("Wine,Size,Arrives in,Price", "Hollin Barolo 2019,75cl,OWC 12,70", "OWC 12"),
        ("Wine,Arrives in,Price", "Hollin Barolo 2019,OWC 12,70", "OWC 12"),
    ],
)
@pytest.mark.parametrize("settings", [{}, {"columns": {"price": "Price"}}])
def test_a_remark_about_a_case_is_asked_about(header, row, cell, settings):
    [sheet] = take(table(header, row), **settings).sheets
    [question] = sheet.questions
    assert question.startswith(f"Is “Price” the price of one bottle or of the whole case, in a row with “{cell}”?")
    assert sheet.waits


@pytest.mark.parametrize(
    ("lines", "settings"),
    [
        (("Wine,Size,Price", "Hollin Barolo 2019 (OWC),6 x 75cl,420"), {}),
        (("Wine,Size,Price", "Hollin Barolo 2019,Case of 6,420"), {}),
        (("Wine,Price", "Hollin Barolo 2019 6 x 75cl,420"), {}),
        (("Wine,Multipack,Price", "Hollin Barolo 2019,6,420"), {}),
        (("Wine,Price per case", "Hollin Barolo 2019 (OWC 6),420"), {}),
        (("Wine,Price per bottle", "Hollin Barolo 2019 (OWC 6),70"), {}),
        (("All prices per case", "Wine,Price", "Hollin Barolo 2019 (OWC 6),420"), {}),
        (("Wine,Price", "Hollin Barolo 2019 (OWC 6),420"), {"chosen_columns": {"": {"price": "price"}}}),
        (("Wine,Price", "Hollin Barolo 2019 (OWC 6),420"), {"is_written_by_us": True}),
        (("Wine,Price", "Hollin Mixed Case of 6,420"), {}),
        (("Wine,Price", "Hollin Bin 28 Shiraz 2019,70"), {}),
    ],
)
def test_a_list_that_says_what_its_prices_are_for_is_not_asked_about(lines, settings):
    assert len(fields(table(*lines), "price", **settings)) == 1


def test_a_question_about_the_price_column_does_not_hide_the_one_about_cases():
    taken = take(table("Wine,Trade price,Shop price inc VAT", "Hollin Barolo 2019 (OWC 6),140.00,160.00"))
    assert [question.split()[0] for question in taken.questions] == ["Which", "Is"]


def test_a_few_cases_in_a_long_list_wait_and_are_named_instead():
    taken = take(with_cases(cases=2, bottles=38))
    [sheet] = taken.sheets
    assert (sheet.questions, [row.line for row in taken.raw if row.unclear]) == ([], [40, 41])
    assert [example.row.line for example in sheet.examples][-2:] == [40, 41]


@pytest.mark.parametrize(("cases", "bottles"), [(2, 37), (MAX_FEW_CASES + 1, 1_500)])
def test_more_cases_are_asked_about_wherever_they_are(cases, bottles):
    [sheet] = take(with_cases(cases=cases, bottles=bottles)).sheets
    assert sheet.waits


def test_cases_wait_however_many_they_are():
    taken = take(with_cases(cases=MAX_FEW_CASES + 5, bottles=0))
    assert {row.unclear for row in taken.raw} == {labels.BOTTLE_OR_WHOLE_CASE}


@pytest.mark.parametrize("cells", [("1", "2"), ("Y", "Y"), ("BDX-01", "BDX-02")])
def test_a_name_column_without_names_is_asked_about(cells):
    rows = (f"{cells[0]},Hollin Barolo,2019,70", f"{cells[1]},Marten Rioja,2018,14")
    [sheet] = take(table("Item,Name and description,Vintage,Price", *rows)).sheets
    assert sheet.questions[0].startswith("Is “Item” the wine name, or is the name in another column?")
    assert sheet.waits


def test_names_beside_a_description_are_not_asked_about():
    data = table("Item,Tasting note,Price", "Geyserville,Ripe and spicy,40", "Marten Rioja,Soft and round,14")
    assert fields(data, "title") == ["Geyserville", "Marten Rioja"]


def read_after(data, used_as, **settings):
    """Reads a list after one whose columns we have used in these ways, without a question."""
    columns = [{"name": name, "used_as": kind, "examples": [], "is_clear": True} for name, kind in used_as.items()]
    last = {"name": "", "format": "delimited", "skipped": "", "columns": columns, "questions": [], "waits": False}
    stream = io.BytesIO(data.encode())
    catalogue = open_catalogue(
        stream, name="", settings=FileSettings(**settings), limits=LIMITS, now=NOW, last_sheets=[last]
    )
    return list(catalogue.rows), catalogue.sheets[0]


@pytest.mark.parametrize("merchant_tax", ["", "included"])
@pytest.mark.parametrize(
    "used_as",
    [
        {"Btl": "bottle_price", "USD": ""},
        {"Last Offer Price": "price", "$ p/bt": ""},
        {"Unit Price": "price", "Unit Price Incl. VAT": ""},
        {"Member case price": "case_price", "Case price": "case_price"},
        {"Case of 6": "case_price", "Case of 12": "case_price"},
    ],
)
def test_a_known_list_keeps_its_price_and_gets_the_question(used_as, merchant_tax):
    data = two_prices(",".join(used_as))
    [row], sheet = read_after(data, {"Wine": "title", "Size": "size", **used_as}, merchant_tax=merchant_tax)
    assert (row.price, sheet.waits, len(sheet.questions)) == ("140.00", False, 1)


def test_the_merchants_tax_setting_does_not_move_a_known_list_to_one_of_two_tied_prices():
    used_as = {"Trade price": "price", "Shop price inc VAT": "", "Club price inc VAT": ""}
    data = two_prices(",".join(used_as), "140.00,168.00,160.00")
    [row], sheet = read_after(data, {"Wine": "title", "Size": "size", **used_as}, merchant_tax="included")
    assert (row.price, sheet.waits) == ("140.00", False)


def test_a_tie_between_other_columns_leaves_the_tax_setting_its_say():
    data = table("Wine,Our vintage,Label vintage,Price,Price inc VAT", "Hollin Barolo,2019,2019,140.00,160.00")
    used_as = {"Wine": "title", "Our vintage": "vintage", "Label vintage": "", "Price": "", "Price inc VAT": "price"}
    [row], sheet = read_after(data, used_as, merchant_tax="included")
    assert (row.price, sheet.questions) == ("160.00", [])


@pytest.mark.parametrize(
    ("column", "kind", "cell"),
    [("Size", "size", "12/750"), ("Pack", "pack", "12/750"), ("Fmt", "", "12/750"), ("Pack", "pack", "12")],
)
def test_a_known_list_with_cases_is_not_refused_and_no_price_is_divided(column, kind, cell):
    data = table(f"Wine,{column},Price", f"Hollin Barolo 2019,{cell},70")
    [row], sheet = read_after(data, {"Wine": "title", column: kind, "Price": "price"})
    assert (row.unclear, sheet.waits, len(sheet.questions)) == (labels.BOTTLE_OR_WHOLE_CASE, False, 1)


def test_a_known_list_that_has_only_a_cuvee_for_a_name_is_not_refused_for_its_cases():
    data = table("LWIN,Cuvée,Price", "1012361,Bussia 2019 (OWC 6),70")
    [row], sheet = read_after(data, {"LWIN": "lwin", "Cuvée": "title_rest", "Price": "price"})
    assert (row.unclear, sheet.waits, len(sheet.questions)) == (labels.BOTTLE_OR_WHOLE_CASE, False, 1)


def test_a_known_list_keeps_its_names_while_its_cases_wait():
    data = table("Item,Name and description,Size,Arrives in,Price", "1,Hollin Barolo 2019,75cl,OWC 12,70")
    used_as = {"Item": "title", "Name and description": "", "Size": "size", "Arrives in": "pack", "Price": "price"}
    [row], sheet = read_after(data, used_as)
    assert (row.title, row.unclear) == ("1", labels.BOTTLE_OR_WHOLE_CASE)
    assert (sheet.waits, len(sheet.questions)) == (False, 2)


@pytest.mark.parametrize(
    ("new_column", "cell", "waits"),
    [("Btl", "72", True), ("Arrives in", "OWC 12", True), ("Club price inc VAT", "55", False)],
)
def test_a_new_column_stops_a_known_list_only_if_it_would_change_its_prices(new_column, cell, waits):
    data = two_prices(f"USD,{new_column}", f"60,{cell}")
    _, sheet = read_after(data, {"Wine": "title", "Size": "size", "USD": "price"})
    assert (sheet.waits, len(sheet.questions)) == (waits, 1)


@pytest.mark.parametrize(
    ("title", "size", "size_ml"),
    [
        ("Hollin Barolo 2019 (OWC)", "75cl", 750),
        ("Hollin Barolo 2019 Magnum in original wooden case", "", 1_500),
        ("Hollin Barolo 2019", "150cl OWC", 1_500),
        ("Trio Merlot 2019", "6 x 75cl", 750),
    ],
)
def test_a_price_per_bottle_is_for_a_bottle_whatever_case_it_comes_in(title, size, size_ml):
    details = read_details(RawRow(2, "a", title, size, price_per=PER_BOTTLE))
    assert (details.packing, details.unclear) == (Packing(1, size_ml), "")


@pytest.mark.parametrize(
    "title", ["Hollin Assortment 2019 (OWC)", "Hollin Mixed Case of 6", "Hollin 2018 2019 (OWC)", "Hollin Jeroboam OWC"]
)
def test_a_price_per_bottle_makes_no_bottle_of_a_mixed_case_or_an_unclear_size(title):
    details = read_details(RawRow(2, "a", title, price_per=PER_BOTTLE))
    assert details.unclear or details.terms.is_case
