"""The largest prices, and cells that only look like one."""

from decimal import Decimal

import pytest

from pricing.catalogues.readers.cells.prices import (
    InvalidCurrencyError,
    InvalidPriceError,
    is_amount,
    read_currency,
    read_price,
)
from pricing.constants import LARGEST_NATIVE_PRICE
from pricing.money.number_format import NumberStyle

POINT = NumberStyle.of_setting(".")


def test_the_largest_price_is_accepted():
    assert read_price(str(LARGEST_NATIVE_PRICE), POINT, currency="EUR") == LARGEST_NATIVE_PRICE


def test_a_computed_price_may_have_as_many_digits_as_a_decimal_holds():
    assert read_price("70." + "0" * 25 + "1", POINT, currency="EUR") == Decimal(70)


@pytest.mark.parametrize("text", ["9" * 27, "70." + "0" * 26 + "1"])
def test_a_number_with_too_many_digits_is_refused(text):
    with pytest.raises(InvalidPriceError):
        read_price(text, POINT, currency="EUR")


@pytest.mark.parametrize(("text", "expected"), [("70", True), ("-70", True), ("0.00", False), ("ask us", False)])
def test_an_amount_is_a_number_other_than_zero(text, expected):
    assert is_amount(text) is expected


@pytest.mark.parametrize(("text", "row_currency", "named"), [("70", "kr", "kr"), ("70 kr", "", "70 kr")])
def test_an_ambiguous_currency_is_quoted_from_the_cell_that_has_it(text, row_currency, named):
    with pytest.raises(InvalidCurrencyError, match=f"^{named} could be several"):
        read_currency(text, row_currency=row_currency, default="EUR")
