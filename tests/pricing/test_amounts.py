"""Prices as people type them."""

from decimal import Decimal

import pytest
from django import forms
from hypothesis import given
from hypothesis import strategies as st

from pricing.currencies.price_field import PriceField
from pricing.money.amounts import read_amount


@pytest.mark.parametrize(
    ("text", "amount"),
    [
        ("150", "150.00"),
        ("149.5", "149.50"),
        ("149.50", "149.50"),
        ("0.01", "0.01"),
        ("007", "7.00"),
        ("230,50", "230.50"),
        ("230,5", "230.50"),
        ("$150", "150.00"),
        ("150 $", "150.00"),
        ("€ 150", "150.00"),
        ("eur 12.50", "12.50"),
        ("12,50 EUR", "12.50"),
        ("£1,250.00", "1250.00"),
        ("1.250,50 €", "1250.50"),
        ("1,250", "1250.00"),
        ("1.250", "1250.00"),
        ("1,234,567.89", "1234567.89"),
        ("1.234.567", "1234567.00"),
        ("1 250,50", "1250.50"),
        ("1\u00a0250\u202f000", "1250000.00"),
        ("1’250.50", "1250.50"),
        ("CHF 1'250.–", "1250.00"),
        ("150,-", "150.00"),
        ("0", "0.00"),
    ],
)
def test_an_amount_is_read_as_people_write_it(text: str, amount: str) -> None:
    assert str(read_amount(text)) == amount


@pytest.mark.parametrize(
    "text",
    [
        "",
        "x",
        "-5",
        "+5",
        "0.125",  # no thousands begin with 0, and there are no tenths of a cent
        "12.345,678",
        "1.2.3",
        "1,25,000",
        "12 50",  # 12.50 or 1250?
        "1'25",
        "1 25 000",
        "1250.125",
        "1.250.50",
        "1,250,5",
        "12.",
        ".5",
        "1e5",
        "1_000",
        "0x10",
        "NaN",
        "Infinity",
        "१२",
        "１２",
        "12½",
        "$",
        "$$5",
        "about 5",
    ],
)
def test_what_is_no_amount_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="not an amount"):
        read_amount(text)


@given(st.decimals("0.01", "99999999.99", places=2))
def test_each_amount_is_read_back_in_every_notation(amount: Decimal) -> None:
    english = f"{amount:,.2f}"
    german = english.translate(str.maketrans(",.", ".,"))
    for text in (str(amount), english, german, english.replace(",", "'"), german.replace(".", "\u202f")):
        assert read_amount(text) == amount


@given(st.text(max_size=20))
def test_any_text_is_an_amount_or_refused(text: str) -> None:
    try:
        amount = read_amount(text)
    except ValueError:
        return
    assert amount >= 0
    assert amount == amount.quantize(Decimal("0.01"))


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("0", "The price must be greater than 0."),
        ("0,00 $", "The price must be greater than 0."),
        ("x", "Enter a price, such as 150 or 149.50."),
        ("9" * 20, "This price is too high."),
        ("9" * 41, "at most 40 characters"),
    ],
)
def test_the_form_field_says_what_is_wrong(text: str, error: str) -> None:
    with pytest.raises(forms.ValidationError, match=error):
        PriceField().clean(text)


def test_an_optional_field_may_be_empty() -> None:
    field = PriceField(required=False)
    assert (field.clean(""), field.clean("  "), field.clean(None)) == (None, None, None)
    assert field.clean(" 230,50 ") == Decimal("230.50")
