"""Settings are checked when they are made, and decide the format where the file does not."""

import io
import json

import pytest

from pricing.catalogues.readers.building import builder
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.tables.limits import UnreadableFileError
from pricing.tables.text_stream import open_texts
from tests.helpers.catalogues.reading import LIMITS, NOW, workbook
from tests.helpers.catalogues.small_lists import case, cases, choose, lines, read

FOURTEEN_COLUMNS = "Wine|Shop" + "|" * 12 + " | Barolo 2019|70" + "|" * 12
OWN_NAMES = {ColumnKind.TITLE: ("tipple",), ColumnKind.PRICE: ("damage",)}


@pytest.mark.parametrize("choices", [[], {"": []}, {"": {"price": 1}}])
def test_anything_but_kinds_by_sheet_and_column_is_no_choice(choices):
    with pytest.raises(ValueError, match=r"^chosen_columns: "):
        FileSettings(chosen_columns=choices)


@pytest.mark.parametrize("setting", [{"unsaid_size_ml": 1}, {"encoding": "Latin1"}])
def test_an_unusual_value_is_accepted(setting):
    FileSettings(**setting)


@cases(
    case(
        "a workbook that begins like XML", workbook([["<Draft>"], ["Wine", "Price"], ["Barolo 2019", 70]]), "delimited"
    ),
    case(
        "a workbook that begins like JSON", workbook([["[Draft]"], ["Wine", "Price"], ["Barolo 2019", 70]]), "delimited"
    ),
    case(
        "as wide as a list for Wine-Searcher, with named columns",
        FOURTEEN_COLUMNS,
        "delimited",
        columns={"price": "Shop"},
    ),
    case(
        "as wide as a list for Wine-Searcher, with chosen columns",
        FOURTEEN_COLUMNS,
        "delimited",
        chosen_columns=choose(shop="price"),
    ),
    case(
        "no link, but the name of Wine-Searcher",
        "A1|Barolo||2019|75cl|70|3|||||||",
        "wine-searcher-text",
        name="wine-searcher.txt",
    ),
    case("the columns that Google requires", "id,title,price | 1,Barolo 2019,70", "delimited"),
    case("only one that is Google's own", "Wine,Price,Image link | Barolo 2019,70,", "delimited"),
)
def test_the_format_is_not_guessed_from_a_weak_sign(data, settings, expected):
    assert [read(data, **settings).format] == expected


def read_own_format(text):
    texts = open_texts(io.BytesIO(lines(text).encode()), encoding="", limits=LIMITS)
    return list(builder.read(next(texts), FileSettings(), NOW, OWN_NAMES))


def test_a_format_of_your_own_is_read_by_its_names():
    assert [(row.title, row.price) for row in read_own_format("Tipple;Damage | Barolo 2019;70")] == [
        ("Barolo 2019", "70")
    ]


def test_a_format_of_your_own_needs_its_price():
    with pytest.raises(UnreadableFileError, match="Missing columns: price"):
        read_own_format("Tipple;Price | Barolo 2019;70")


def test_a_product_that_a_shop_system_repeats_is_imported_once():
    product = {
        "id": 1,
        "title": "Barolo 2019",
        "handle": "barolo",
        "variants": [{"id": 11, "title": "75cl", "price": "70.00"}],
    }
    taken = read(json.dumps({"products": [product, product]}) + "\n", format="shopify-json")
    assert (len(taken.raw), [row.field for row in taken.rejected]) == (1, ["source_id"])
