"""Prices as people type them."""

from decimal import Decimal

import pytest
from django import forms
from hypothesis import given
from hypothesis import strategies as st

from pricing import labels
from pricing.catalogues.readers.cells.prices import InvalidCurrencyError, read_currency, read_price
from pricing.currencies.price_field import PriceField
from pricing.money.amount_text import NUMBER, amount_of, currencies_around
from pricing.money.amounts import read_amount
from pricing.money.number_format import detect_numbers
from pricing.search.price_limits import PriceLimit, find_price_limit
from winecellar.cellars.importing.read import price_cells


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
        ("120:-", "120.00"),
        ("45 dollars", "45.00"),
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
        "abc 5",
        "5 btl",
        "(5)",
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


@pytest.mark.slow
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


def field_in(currency: str) -> PriceField:
    field = PriceField()
    field.widget.currency = currency
    return field


@pytest.mark.parametrize(
    ("text", "amount", "currency"),
    [
        ("120 kr", "120", "SEK"),
        ("kr 120", "120", "NOK"),
        ("kr. 120,50", "120.50", "DKK"),
        ("1 200 kr", "1200", "SEK"),
        ("kr 1 200", "1200", "NOK"),
        ("89 zł", "89", "PLN"),
        ("450 Kč", "450", "CZK"),
        ("4500 Ft", "4500", "HUF"),
        ("A$45", "45", "AUD"),
        ("US$45", "45", "USD"),
        ("$45", "45", "CAD"),
        ("Fr. 45.50", "45.50", "CHF"),
        ("CHF 1’250.–", "1250", "CHF"),
    ],
)
def test_forms_search_lists_cellars_and_pages_read_an_amount_alike(text: str, amount: str, currency: str) -> None:
    expected = Decimal(amount)
    assert field_in(currency).clean(text) == expected
    assert find_price_limit(f"rioja under {text}", currency) == (PriceLimit(None, expected, currency), "rioja")
    assert read_price(text, detect_numbers([text]), currency=currency) == expected
    assert read_currency(text, row_currency="", default=currency) == currency
    assert price_cells.make_amount_parser([text], "")(text) == expected
    assert price_cells.find_currency(text, default=currency) == (currency, True)
    [on_page] = NUMBER.finditer(f"Now only {text} a bottle")
    assert amount_of(on_page) == expected
    assert currency in currencies_around(on_page)


@pytest.mark.parametrize(
    ("text", "currency"),
    [("120 kr", "EUR"), ("A$45", "USD"), ("US$45", "AUD"), ("$45", "MAD"), ("Fr. 45", "EUR"), ("$45 CAD", "USD")],
)
def test_a_field_refuses_a_sign_that_cannot_mean_its_currency(text: str, currency: str) -> None:
    with pytest.raises(forms.ValidationError, match=f"Enter the price in {currency}"):
        field_in(currency).clean(text)


def test_crowns_are_never_guessed_in_silence() -> None:
    assert find_price_limit("under 120 kr", "EUR")[0] == PriceLimit(None, Decimal(120), "", unclear_sign="kr")
    assert price_cells.find_currency("120 kr", default="EUR") == ("SEK", False)
    with pytest.raises(InvalidCurrencyError, match="several currencies"):
        read_currency("120 kr", row_currency="", default="EUR")


def test_francs_are_swiss_unless_the_writer_has_other_francs() -> None:
    assert read_currency("Fr. 4500", row_currency="", default="EUR") == "CHF"
    assert read_currency("Fr. 4500", row_currency="", default="XPF") == "XPF"
    assert price_cells.find_currency("Fr. 4500", default="XPF") == ("XPF", True)
    assert find_price_limit("under Fr. 4500", "XPF")[0] == PriceLimit(None, Decimal(4500), "XPF")


def test_the_message_of_a_pasted_page_is_not_that_of_the_field() -> None:
    assert labels.OTHER_CURRENCY.startswith("The page")
