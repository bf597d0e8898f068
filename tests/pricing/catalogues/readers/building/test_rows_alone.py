"""The name, category and ID that a row gets follow from its own cells, whichever other rows its list has."""

import io
import random
from dataclasses import asdict

import pytest

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from tests.helpers.catalogues.reading import LIMITS, NOW, take, whole
from tests.helpers.catalogues.similar_rows import make_list, thin_out


def lines(*rows):
    return "".join(f"{row}\n" for row in rows)


def read(head, rows):
    """Returns what was made of each row, by its price."""
    return {row.price: row._replace(line=0) for row in take(lines(head, *rows)).raw}


@pytest.mark.slow
@pytest.mark.parametrize("ids", ["unique", "none"])
def test_a_row_is_read_alike_in_any_order_and_without_any_other_rows(ids):
    for seed in range(8):
        chance = random.Random(seed)
        head, rows = make_list(chance, ids=ids)
        in_full_list = read(head, rows)
        for fewer in (thin_out(chance, rows), rows[-1:]):
            found = read(head, fewer)
            assert len(found) == len(fewer)
            assert found == {price: in_full_list[price] for price in found}, f"seed {seed}"


@pytest.mark.parametrize(
    ("column", "producer", "name", "origin", "cell", "added"),
    [
        ("Grape", "Hollin", "Napa Valley", "", "Merlot", "Merlot"),
        ("Grape", "Falk", "Clos Hasenberg", "Alsace", "Pinot Gris", "Pinot Gris"),
        ("Grape", "Falk", "Clos Hasenberg", "", "100% Riesling", "Riesling"),
        ("Grape", "Hollin", "Quarry Road", "", "Syrah/Shiraz", "Syrah"),
        ("Grape", "Hollin", "Quarry Road", "", "Obaideh", "Obaideh"),
        ("Grape", "Hollin", "Quarry Road", "", "White Blend", "White Blend"),
        ("Grape", "Hollin", "Quarry Road", "Red", "Red Blend", ""),
        ("Grape", "Hollin", "Quarry Road", "", "Merlot, Syrah", ""),
        ("Grape", "Hollin", "Quarry Road", "", "Other varieties", ""),
        ("Grape", "Hollin", "Quarry Road Brut", "", "Champagne", ""),
        ("Grape", "Hollin", "Quarry Road Shiraz", "", "Syrah", ""),
        ("Grape", "Rivetto", "Barolo", "", "Nebbiolo", ""),
        ("Grape", "Rivetto", "Bricco Sole", "Barolo", "Nebbiolo", ""),
        ("Grape", "Morel", "Sancerre", "", "Pinot Noir", "Pinot Noir"),
        ("Grape", "Morel", "Sancerre", "Red", "Pinot Noir", ""),
        ("Grape", "Morel", "Les Crayères", "Champagne", "Chardonnay", ""),
        ("Grape", "", "Château Talbot 2016", "", "Cabernet Sauvignon", ""),
        ("Grape", "", "Château Essai", "Bordeaux", "Cabernet Franc", ""),
        ("Grape", "", "Château Essai", "Bordeaux", "Sauvignon Blanc", "Sauvignon Blanc"),
        ("Grape", "Chateau Hollin", "Columbia Valley", "", "Merlot", "Merlot"),
        ("Grape", "Chateau Hollin", "Chateau Hollin", "", "Cabernet Sauvignon", "Cabernet Sauvignon"),
        ("Grape", "Antinori", "Tignanello", "", "Sangiovese", ""),
        ("Grape", "", "Penfolds Grange 2018", "", "Shiraz", ""),
        ("Appellation", "Morel", "Les Ormes", "", "Volnay", "Volnay"),
        ("Appellation", "Morel", "Les Ormes", "", "Coteaux de Nullepart", "Coteaux de Nullepart"),
        ("Appellation", "Morel", "Volnay Les Ormes", "", "Côte de Beaune", ""),
        ("Appellation", "Hollin", "Quarry Road Merlot", "", "California", ""),
        ("Appellation", "", "Château Talbot", "", "Saint-Julien", ""),
        ("Cru", "Rivetto", "Barolo", "", "Brunate", "Brunate"),
        ("Cru", "Morel", "Chablis", "", "Premier Cru", "Premier Cru"),
        ("Cru", "", "Château Essai", "Pauillac", "Grand Cru Classé", ""),
        ("Geschmack", "Falk", "Riesling", "", "trocken", ""),
        ("Geschmack", "Falk", "Riesling", "", "fruchtig", ""),
        ("Geschmack", "Falk", "Riesling", "", "feinherb", "feinherb"),
        ("Geschmack", "Falk", "Riesling Spätlese", "", "trocken", "trocken"),
    ],
)
def test_a_cell_belongs_to_the_name_unless_the_row_implies_it(column, producer, name, origin, cell, added):
    [row] = whole(lines(f"Producer;Wine;Category;{column};Price", f"{producer};{name};{origin};{cell};20"))
    assert row.title == f"{name} {added}".strip()


@pytest.mark.parametrize(
    ("brand", "title"),
    [
        ("Redgum", "Redgum Quarry Road Shiraz"),
        ("Hollin Vineyards", "Quarry Road Shiraz"),
        ("Marten Imports", "Quarry Road Shiraz"),
        ("Corner Cellars", "Quarry Road Shiraz"),
    ],
)
def test_a_brand_precedes_the_name_unless_it_is_the_producer_an_importer_or_the_shop(brand, title):
    [row] = whole(lines("Producer;Brand;Wine;Price", f"Hollin;{brand};Quarry Road Shiraz;20"), shop="Corner Cellars")
    assert row.title == title


def test_we_ask_about_rows_that_differ_only_in_what_their_names_imply():
    rows = ("Morel Champagne Les Crayères;Chardonnay;60", "Morel Champagne Les Crayères;Pinot Noir;80")
    [question] = take(lines("Wine;Grape;Price", *rows)).questions
    assert question.startswith("Is “Grape” part of the wine’s name?")


def test_another_drink_comes_first_in_its_category_however_rare_it_is():
    rows = [f"Hollin {n};Red;Burgundy;20" for n in range(5)]
    assert whole(lines("Wine;Colour;Category;Price", *rows, "Marten 1992;White;Gin;40"))[-1].category == "Gin, White"


def read_after(last_sheets, data):
    catalogue = open_catalogue(
        io.BytesIO(data.encode()), name="", settings=FileSettings(), limits=LIMITS, now=NOW, last_sheets=last_sheets
    )
    return list(catalogue.rows), [asdict(sheet) for sheet in catalogue.sheets]


@pytest.mark.parametrize(
    ("head", "staying", "leaving"),
    [
        ("SKU;Wine;X", ["a;Hollin Quarry Road;Merlot", "b;Hollin Hill;Obaideh"], "{n};Marten {n};Syrah"),
        (
            "SKU;Wine;X",
            ["a;Hollin Barolo;2019", "b;Falk Riesling 2020;2020", "c;Falk 2021;2021"],
            "{n};Marten {n};2018",
        ),
        ("SKU;Wine;X", ["a;Hollin Rioja;White", "b;Hollin Hill;Amber"], "{n};Marten {n};Red"),
        ("SKU;Wine;X", ["a;Hollin Barolo;150cl", "b;Hollin Hill;ask"], "{n};Marten {n};75cl"),
        ("SKU;Producer;Wine", ["a;Morel;Volnay", "b;;Quarry Road"], "{n};;Meursault {n}"),
    ],
    ids=["grape", "vintage", "colour", "size", "producer above"],
)
def test_a_column_keeps_counting_when_the_rows_that_showed_its_meaning_leave(head, staying, leaving):
    short = [f"{head};Price", *(f"{row};20" for row in staying)]
    rows, sheets = read_after((), lines(*short, *(f"{leaving.format(n=n)};30" for n in range(8))))
    assert take(lines(*short)).raw != rows[: len(staying)]  # as a first file, it is read otherwise
    for _ in range(2):
        later_rows, sheets = read_after(sheets, lines(*short))
        assert later_rows == rows[: len(staying)]
