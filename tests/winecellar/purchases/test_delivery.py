"""Addresses as they are written on parcels, and what merchants charge for shipping and tax."""

from decimal import Decimal

import pytest
from django.core.exceptions import ValidationError

from pricing.countries import COUNTRIES
from tests.helpers.cast import ADDRESS
from winecellar.purchases.delivery import (
    add_tax,
    format_address,
    read_rates,
    shipping_cost,
    standardize_rates,
)

RATES = """
DE, AT: 9.90 EUR
FR: 14 EUR
US CA: 45.00 USD
*: 30.00 EUR
"""


@pytest.mark.parametrize(
    ("country", "currency", "cost"),
    [
        ("DE", "EUR", "9.90"),
        ("FR", "EUR", "14.00"),
        ("JP", "EUR", "30.00"),
        ("US", "USD", "45.00"),
        ("DE", "USD", None),  # no rate in the currency of the purchase
    ],
)
def test_shipping_uses_the_merchants_rate_for_the_country(country: str, currency: str, cost: str | None) -> None:
    assert shipping_cost(RATES, country=country, currency=currency) == (None if cost is None else Decimal(cost))


@pytest.mark.parametrize(
    ("typed", "stored"),
    [
        ("PL, CZ: 19,90 zł", "PL, CZ: 19.90 PLN"),
        ("*: US$45", "*: 45.00 USD"),
        ("CH: Fr. 9.50", "CH: 9.50 CHF"),
        ("FR: 14 EUR", "FR: 14 EUR"),
        ("SE: 99 kr", "SE: 99 kr"),
        ("DE: 9.900 €", "DE: 9.900 €"),
    ],
)
def test_a_typed_cost_is_stored_with_its_code_if_it_is_clear(typed: str, stored: str) -> None:
    assert standardize_rates(typed) == stored


def test_without_rates_shipping_is_included_everywhere() -> None:
    assert shipping_cost(" ", country="DE", currency="EUR") == 0


@pytest.mark.parametrize(
    "line", ["DE 9.90 EUR", "Germany: 9.90 EUR", "XX: 9.90 EUR", "DE: 9,90 EUR", "DE: 9.90 XXX", "JP: 9.90 JPY"]
)
def test_an_unclear_rate_is_refused_with_the_line(line: str) -> None:
    with pytest.raises(ValidationError, match=line):
        read_rates(f"AT: 5 EUR\n{line}")


@pytest.mark.parametrize(
    ("address", "lines"),
    [
        ({}, ["10115 Berlin", "Germany"]),
        (
            {"country": "US", "city": "Albany", "region": "NY", "postcode": "12207"},
            ["Albany, NY 12207", "United States"],
        ),
        ({"country": "AE", "city": "Dubai", "postcode": ""}, ["Dubai", "United Arab Emirates"]),
        ({"country": "IT", "city": "Alba", "region": "CN", "postcode": "12051"}, ["12051 Alba, CN", "Italy"]),
    ],
)
def test_an_address_is_written_as_in_its_country(address: dict[str, str], lines: list[str]) -> None:
    label = format_address({**ADDRESS, **address}).splitlines()
    assert label == ["Alice Winter", "Rebstr. 7", "2nd floor", *lines, "Phone: +49 30 1234"]


def test_a_territory_can_have_its_own_shipping_rate() -> None:
    assert [rate.countries for rate in read_rates("IC: 25 EUR")] == [{"IC"}]


def test_only_real_countries_are_listed() -> None:
    assert {"DE", "US", "XK", "GB"} <= COUNTRIES.keys()
    assert not {"EU", "ZZ", "XA"} & COUNTRIES.keys()


@pytest.mark.parametrize(
    ("price", "percent", "currency", "with_tax"),
    [("100.05", "19", "EUR", "119.06"), ("1001", "10", "JPY", "1101"), ("100.05", "0", "EUR", "100.05")],
)
def test_tax_is_rounded_to_what_can_be_charged(price: str, percent: str, currency: str, with_tax: str) -> None:
    assert add_tax(Decimal(price), Decimal(percent), currency) == Decimal(with_tax)
