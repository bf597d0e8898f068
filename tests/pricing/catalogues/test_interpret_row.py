"""Rows become listings with prices, or are rejected with a reason."""

from decimal import Decimal

import pytest

from pricing.catalogues.readers.cells.availability import UnclearAvailabilityError, is_available
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import NumberStyle
from pricing.names.bottle_sizes import Packing
from pricing.names.details import Vintage
from pricing.names.listed import ListedPrice
from tests.helpers.catalogues.reading import NOW

COMMA = NumberStyle(",", ".")
EUR = FileSettings(currency="EUR")
ROW = RawRow(7, "A-1", "Ch. Montrose", size="75cl", vintage="2016", lwin="1012361", price="1.154,00", availability="ja")


def test_a_row_becomes_a_listing_with_a_price():
    listed = interpret(ROW, EUR, COMMA, NOW)
    assert isinstance(listed, ListedPrice)
    assert (listed.source_id, listed.price, listed.currency, listed.occurred_at) == (
        "A-1",
        Decimal("1154.00"),
        "EUR",
        NOW,
    )
    listed = listed.listed
    assert (listed.name, listed.vintage, listed.packing, listed.lwin) == (
        "chateau montrose",
        Vintage(2016),
        Packing(1, 750),
        "1012361",
    )


def test_a_case_is_read_as_a_pack():
    listed = interpret(ROW._replace(size="6 x 75cl"), EUR, COMMA, NOW)
    assert listed.listed.packing == Packing(6, 750)


@pytest.mark.parametrize(("cell", "packing"), [("", Packing(1, 750)), ("150cl", Packing(1, 1500)), ("rouge", None)])
def test_the_default_size_is_used_for_rows_without_one(cell, packing):
    listed = interpret(ROW._replace(size=cell), FileSettings(currency="EUR", unsaid_size_ml=750), COMMA, NOW)
    assert listed.listed.packing == packing


@pytest.mark.parametrize("price", ["", "0,00", "POA"])
def test_a_row_without_a_price_is_accepted(price):
    listed = interpret(ROW._replace(price=price), EUR, COMMA, NOW)
    assert isinstance(listed, ListedPrice)
    assert (listed.price, listed.in_stock) == (None, True)


@pytest.mark.parametrize(("cell", "in_stock"), [("", True), ("auf Lager", True), ("ausverkauft", False), ("0", False)])
def test_the_availability_column_is_read(cell, in_stock):
    listed = interpret(ROW._replace(availability=cell), EUR, COMMA, NOW)
    assert isinstance(listed, ListedPrice)
    assert listed.in_stock is in_stock


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"price": "1,154.00"}, "price"),
        ({"price": "-5"}, "price"),
        ({"price": "15,00 USD", "currency": "EUR"}, "currency"),
        ({"currency": "Taler"}, "currency"),
        ({"availability": "listed us"}, "availability"),
        ({"wine_id": "4417"}, "wine_id"),
        # What is wrong is cell also of what is sold out: it will be back.
        ({"price": "twelve", "availability": "0"}, "price"),
    ],
)
def test_an_invalid_row_is_rejected_with_line_field_and_id(changes, field):
    rejected = interpret(ROW._replace(**changes), EUR, COMMA, NOW)
    assert isinstance(rejected, RejectedRow)
    assert (rejected.line, rejected.field, rejected.source_id) == (7, field, "A-1")
    assert rejected.reason.endswith(".")


def test_a_price_without_any_currency_is_rejected():
    assert interpret(ROW, FileSettings(), COMMA, NOW).field == "currency"


def test_an_unclear_title_is_not_an_error():
    listed = interpret(ROW._replace(title="Montrose OWC 2015 2016", size="", vintage=""), EUR, COMMA, NOW)
    assert listed.listed.unclear


@pytest.mark.parametrize(
    ("text", "sold"),
    [
        *[
            (text, True)
            for text in ("", "in stock", "In_Stock", "in-stock", "yes", "12", "6+", ">10", "3 bottles", "1,0")
        ],
        *[
            (text, True)
            for text in ("auf Lager", "lieferbar", "Verfügbar", "en stock", "Disponible", "preorder", "backorder")
        ],
        *[(text, False) for text in ("out of stock", "OUT_OF_STOCK", "sold out", "no", "0", "-2", "0.0", "0 bottles")],
        *[
            (text, False)
            for text in ("ausverkauft", "nicht verfügbar", "Épuisé", "en rupture de stock", "indisponible")
        ],
    ],
)
def test_availability_is_read_in_three_languages_and_as_a_number(text, sold):
    assert is_available(text) is sold


@pytest.mark.parametrize("text", ["listed", "2-3 days", "maybe", "12 of 13"])
def test_an_unknown_availability_is_refused(text):
    with pytest.raises(UnclearAvailabilityError):
        is_available(text)
