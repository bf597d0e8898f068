"""What a list says about its wines and prices is used: counts, parts of names, and kinds of drink."""

import io
import random

import pytest

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from pricing.tables.limits import UnreadableFileError
from pricing.wine_tables.wine_table_rows import read_table
from tests.helpers.catalogues.columns import fields, size_of, table
from tests.helpers.catalogues.reading import LIMITS, NOW, take


@pytest.mark.parametrize("name", ["Bottles", "Btls", "Flaschen", "Bouteilles", "Cs", "Units"])
def test_a_count_that_can_be_stock_or_a_case_is_a_question_and_divides_nothing(name):
    taken = take(table(f"Wine;Size;{name};Price", *(["Krug;75cl;1;200"] * 9), "Salon;75cl;4;900"))
    [question] = taken.questions
    assert question.startswith(f"Is “{name}” the stock, or the number of bottles in a case?")
    assert {size_of(row) for row in taken.raw} == {"75cl"}


@pytest.mark.parametrize(
    ("lines", "sizes"),
    [
        (("Wine;Size;Cases;Bottles;Price;Per", "Krug;75cl;2;0;1450;12", "Salon;75cl;0;4;900;1"), ["12 x 75cl", "75cl"]),
        (("Wine;Size;Pack;Unit;Price", "Krug;75cl;6;case;900", "Salon;75cl;6;btl;900"), ["6 x 75cl", "75cl"]),
        (("Wein;Inhalt;Preis pro;Preis", "Krug;75cl;6er Karton;900", "Salon;75cl;Flasche;900"), ["6 x 75cl", "75cl"]),
        (("Wine;Size;Sold as;Price", "Krug;75cl;Case;900", "Salon;75cl;Each;900"), ["case, 75cl", "75cl"]),
        (("Prices are per 12-bottle case", "Wine;Size;Bottles;Price", "Krug;75cl;24;900"), ["12 x 75cl"]),
        (("Preise je 6er Karton", "Wein;Inhalt;Preis", "Krug;75cl;900"), ["6 x 75cl"]),
        (("Wine;Size;Bottles;Price per bottle", "Krug;75cl;6;200"), ["75cl"]),
        (("Wine;Size;Bottles;Price", "Krug;75cl;120;200", "Salon;75cl;6;900"), ["75cl", "75cl"]),
        (("Wine;Size;Shelf;Price", "Krug;75cl;A3;200"), ["75cl"]),
        (("Wine;Inventaire;Inventaire (ml);Price", "Krug;4;3000;200"), [""]),
    ],
)
def test_a_price_is_for_a_case_only_if_the_file_says_so(lines, sizes):
    assert fields(table(*lines), "size") == sizes


def test_a_minimum_order_divides_no_price():
    assert [size_of(row) for row in take(table("Wine;Size;Minimum;Price", "Krug;75cl;6 bottles;200")).raw] == ["75cl"]


def test_of_several_unnamed_amounts_none_is_guessed_as_the_price():
    taken = take(table("Krug Grande Cuvée;210.00;199.50;10.50", "Salon Le Mesnil;900.00;880.00;20.00"))
    assert "Several columns could be the price" in str(taken.fault)
    assert [column.used_as for column in taken.sheets[0].columns] == ["title", "", "", ""]


NAMES = [
    (("Brand;Name", "Hollin;Chardonnay", "Marten;Chardonnay"), [("Hollin", "Chardonnay"), ("Marten", "Chardonnay")]),
    (
        ("Weingut;Wein;Art", "Falk;Riesling;Spätlese", "Falk;Riesling;Auslese"),
        [("Falk", "Riesling Spätlese"), ("Falk", "Riesling Auslese")],
    ),
    (
        ("Producer;Wine;Grape", "Hollin;Reserve;Merlot", "Château Essai;Château Essai;Merlot"),
        [("Hollin", "Reserve Merlot"), ("Château Essai", "Château Essai")],
    ),
    (
        ("Producer;Wine;Appellation", "Morel;Les Ormes;Volnay", "Morel;Les Ormes;Pommard", "Morel;Premier Cru;Beaune"),
        [("Morel", "Les Ormes Volnay"), ("Morel", "Les Ormes Pommard"), ("Morel", "Premier Cru Beaune")],
    ),
    (
        ("Producer;Wine", "Morel;Meursault", ";Bourgogne Blanc", "Perrot;Volnay", ";Bourgogne Blanc"),
        [("Morel", "Meursault"), ("Morel", "Bourgogne Blanc"), ("Perrot", "Volnay"), ("Perrot", "Bourgogne Blanc")],
    ),
    (("Producer;Wine", "Perrot;Volnay", "〃;Pommard"), [("Perrot", "Volnay"), ("Perrot", "Pommard")]),
]


def with_column(lines, name, first):
    return table(f"{lines[0]};{name}", *(f"{line};{first + number}" for number, line in enumerate(lines[1:])))


def read_wines(data, chosen=None):
    rows = read_table(io.BytesIO(data.encode()), chosen).rows
    return [(row.get("producer"), row["title"]) for _, row in rows]


@pytest.mark.parametrize(("lines", "names"), NAMES)
def test_price_lists_and_tables_of_wines_get_the_same_full_names(lines, names):
    assert fields(with_column(lines, "Price", 20), "producer", "title") == names
    assert read_wines(with_column(lines, "Vintage", 2015)) == names


def test_the_brand_of_a_google_table_is_the_producer():
    taken = take(table("id\ttitle\tprice\tbrand\timage_link", "1\tChardonnay\t20 USD\tHollin\t"), format="google-text")
    assert [(row.producer, row.title) for row in taken.raw] == [("Hollin", "Chardonnay")]


PLOTS = ("Producer;Wine;Plot", "Falk;Riesling GG;Hasenberg", "Falk;Riesling GG;Dellchen")


def test_we_ask_about_an_unused_column_that_tells_two_prices_apart():
    data = with_column(PLOTS, "Price", 20)
    [question] = take(data).questions
    assert question.startswith("Is “Plot” part of the wine’s name?")
    titles = fields(data, "title", chosen_columns={"": {"plot": "title_rest"}})
    assert titles == ["Riesling GG Hasenberg", "Riesling GG Dellchen"]


@pytest.mark.parametrize("name", ["Label", "Supplier"])
def test_a_column_that_may_name_the_maker_matters_only_beside_a_name_without_one(name):
    def ask(wine):
        return take(table(f"Wine;{name};Price", f"{wine};Hollin;20", f"{wine};Marten;9")).questions

    [question] = ask("Shiraz 2022")
    assert question.startswith(f"Is “{name}” part of the wine’s name?")
    assert ask("Falk Shiraz 2022") == []


def test_a_table_of_wines_asks_about_it_too():
    with pytest.raises(UnreadableFileError, match="--column 'Plot=title_rest' or --column 'Plot=unused'"):
        read_wines(table(*PLOTS))
    assert read_wines(table(*PLOTS), {"Plot": "title_rest"})[1] == ("Falk", "Riesling GG Dellchen")
    assert read_wines(table(*PLOTS), {"Plot": "unused"})[1] == ("Falk", "Riesling GG")


@pytest.mark.parametrize(
    ("names", "first", "second"),
    [
        ("Condition", "Torn label", "Perfect"),
        ("Novelty", "", "new"),
        ("Made from", "Merlot, Syrah", "Syrah, Merlot"),
        ("From", "France, Rhône", "France"),
        ("EAN;Remark", "4006381333931;Fresh and fruity", "4006381333931;Full and toasty"),
    ],
)
def test_lots_of_one_wine_raise_no_question(names, first, second):
    data = table(f"Wine;{names};Price", f"Hollin Rouge 2019;{first};19", f"Hollin Rouge 2019;{second};20")
    assert fields(data, "price") == ["19", "20"]


@pytest.mark.parametrize("cells", [("", "Old vines Reserva"), ("Old vines Reserva", "")])
def test_a_word_of_names_tells_wines_apart_at_the_same_price_and_in_any_order(cells):
    [question] = take(table("Wine;Remark;Price", *(f"Hollin Rioja 2019;{cell};20" for cell in cells))).questions
    assert question.startswith("Is “Remark” part of the wine’s name?")


@pytest.mark.parametrize(
    ("name", "cells"),
    [
        ("Style", ("Red", "Spirits")),
        ("PRODUCT_CLASS_NAME", ("WINE", "BEER")),
        ("Dept", ("Spirits", "Whisky")),
    ],
)
def test_a_column_of_kinds_of_drink_is_the_category_whatever_its_name(name, cells):
    data = table(f"Name;{name};Price", f"Hollin 2019;{cells[0]};20", f"Marten 1992;{cells[1]};400")
    assert fields(data, "category") == list(cells)


@pytest.mark.slow
def test_the_reading_does_not_depend_on_the_order_of_the_rows():
    rows = [f"Hollin {n};Red;1;20" for n in range(1_200)] + ["Marten 1992;Spirits;1;400", "Salon;White;4;900"]
    readings = []
    for order in (rows, rows[::-1], random.Random(1).sample(rows, len(rows))):
        [sheet] = take(table("Name;Style;Bottles;Price", *order)).sheets
        readings.append([(column.used_as, column.is_clear) for column in sheet.columns])
    assert readings == [[("title", True), ("category", True), ("quantity", False), ("price", True)]] * 3


def test_the_importer_can_keep_its_lease_while_a_long_table_is_examined():
    data = table("Name;Price", *(f"Hollin {n};20" for n in range(3_000))).encode()
    calls = []
    catalogue = open_catalogue(
        io.BytesIO(data), name="", settings=FileSettings(), limits=LIMITS, now=NOW, keep_alive=lambda: calls.append(1)
    )
    next(catalogue.rows)
    assert len(calls) >= 3
