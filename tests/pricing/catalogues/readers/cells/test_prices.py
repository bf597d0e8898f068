"""A price's cell: amount, no price, or refused."""

import pytest

from pricing.catalogues.readers.cells.prices import InvalidCurrencyError, InvalidPriceError, read_currency, read_price
from pricing.money.number_format import NumberStyle

POINT = NumberStyle(".", ",")
COMMA = NumberStyle(",", ".")


@pytest.mark.parametrize(
    ("text", "style", "currency", "amount"),
    [
        ("154", POINT, "EUR", "154.00"),
        ("154.5", POINT, "EUR", "154.50"),
        ("1,600.00", POINT, "EUR", "1600.00"),
        ("1.600,00", COMMA, "EUR", "1600.00"),
        ("12.500", POINT, "EUR", "12.50"),
        ("154.49999999999997", POINT, "EUR", "154.50"),  # a spreadsheet's or a program's 154.50
        ("72,30000305175781", COMMA, "EUR", "72.30"),
        ("123.966942148760", POINT, "EUR", "123.97"),  # 150 without 21 % of tax
        ("12.505", POINT, "EUR", "12.51"),
        ("1,500", POINT, "JPY", "1500.00"),
        ("1500.00", POINT, "JPY", "1500.00"),
        ("1.25", POINT, "KWD", "1.25"),
        ("99999999.99", POINT, "EUR", "99999999.99"),
    ],
)
def test_prices_are_read_with_two_decimals(text, style, currency, amount):
    price = read_price(text, style, currency=currency)
    assert str(price) == amount


@pytest.mark.parametrize(
    "text",
    ["", "  ", "0", "0.00", "0,00", "€ 0.00", "0.00 EUR", "-", "n/a", "null", "POA", "auf Anfrage", "sur demande"],
)
def test_empty_zero_and_on_request_are_no_price(text):
    assert read_price(text, POINT, currency="EUR") is None


@pytest.mark.parametrize(
    ("text", "currency", "why"),
    [
        ("-12.50", "EUR", "is negative"),
        ("€ -12.50", "EUR", "is negative"),
        ("−12.50", "EUR", "is negative"),
        ("(12.50)", "EUR", "is negative"),
        ("12.50-", "EUR", "is negative"),
        ("#DIV/0!", "EUR", "is a spreadsheet error"),
        ("#N/A", "EUR", "is a spreadsheet error"),
        ("#WERT!", "EUR", "is a spreadsheet error"),
        ("#NAME?", "EUR", "is a spreadsheet error"),
        ("#####", "EUR", "is a spreadsheet error"),
        ("1500.50", "JPY", "at most 0 decimals"),
        ("1.255", "KWD", "at most 2 decimals"),  # it has three, and we keep two
        ("100000000.00", "USD", "in USD can be at most 99,999,999.99"),
        ("1000000000000.00", "VND", "at most 999,999,999,999.99"),
        ("9" * 40, "EUR", "at most 999,999,999,999.99"),
        ("1,60.00", "EUR", "a different format from"),
        ("12,50", "EUR", "a different format from"),
        ("1.600,00", "EUR", "a different format from"),
        ("12.50 13.50", "EUR", "a different format from"),
        ("from 12.50 to 13.50", "EUR", "not a price"),
        ("6 x 12.50", "EUR", "not a price"),
        ("1e3", "EUR", "not a price"),
        ("twelve", "EUR", "not a price"),
        ("٣٤", "EUR", "not a price"),
    ],
)
def test_uncertain_prices_are_refused(text, currency, why):
    with pytest.raises(InvalidPriceError, match=why):
        read_price(text, POINT, currency=currency)


@pytest.mark.parametrize(
    ("text", "currency", "amount"), [("1550", "EUR", "15.50"), ("1,550", "EUR", "15.50"), ("1550", "JPY", "1550.00")]
)
def test_prices_in_cents_are_converted(text, currency, amount):
    assert str(read_price(text, POINT, currency=currency, unit="cents")) == amount


def test_a_price_in_cents_with_decimals_is_refused():
    with pytest.raises(InvalidPriceError, match="cannot have decimals"):
        read_price("15.50", POINT, currency="EUR", unit="cents")


@pytest.mark.parametrize(
    ("text", "row_currency", "usual", "currency"),
    [
        ("15.00", "EUR", "USD", "EUR"),
        ("15.00", "eur", "", "EUR"),
        ("15.00", "€", "", "EUR"),
        ("15.00 USD", "", "EUR", "USD"),
        ("USD 15.00", "USD", "", "USD"),
        ("15,00 €", "", "", "EUR"),
        ("€15", "EUR", "", "EUR"),
        ("Fr. 15.–", "", "", "CHF"),
        ("15 Kč", "", "", "CZK"),
        ("15 zł", "", "", "PLN"),
        ("US$ 15", "", "", "USD"),
        ("$15", "CAD", "", "CAD"),
        ("$15", "", "AUD", "AUD"),
        ("15 kr", "", "SEK", "SEK"),
        ("€ -15", "", "", "EUR"),
        ("15", "", "GBP", "GBP"),
    ],
)
def test_the_currency_is_that_of_the_row_the_cell_or_the_merchant(text, row_currency, usual, currency):
    assert read_currency(text, row_currency=row_currency, default=usual) == currency


@pytest.mark.parametrize(
    ("text", "row_currency", "usual", "why"),
    [
        ("15 USD", "EUR", "EUR", "different currency"),
        ("€ 15 GBP", "", "", "different currency"),
        ("$15", "EUR", "", "different currency"),
        ("$15", "", "", "several currencies"),
        ("$15", "", "EUR", "several currencies"),
        ("15", "", "", "currency is missing"),
        ("15", "euro-ish", "EUR", "not a currency"),
        ("15 per bottle", "EUR", "EUR", "not a currency"),
        ("15", "XAU", "EUR", "not a currency"),
    ],
)
def test_unknown_and_contradictory_currencies_are_refused(text, row_currency, usual, why):
    with pytest.raises(InvalidCurrencyError, match=why):
        read_currency(text, row_currency=row_currency, default=usual)
