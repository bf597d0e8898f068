"""Dates and amounts as people write and type them in their region."""

from datetime import UTC, datetime
from decimal import Decimal

import pytest
from django import forms

from pricing.countries import COUNTRIES
from pricing.currencies.price_field import PriceField
from pricing.money.amounts import UnclearAmountError, format_money, localize_amounts, read_amount
from pricing.regions.dates import format_clock, format_date
from pricing.regions.formats import choose_region, written_for

AT = datetime(2026, 3, 4, 15, 7, tzinfo=UTC)


def plain(text):
    return " ".join(text.split())


@pytest.mark.parametrize(
    ("region", "currency", "written"),
    [
        ("", "USD", "4 Mar 2026, 3:07 PM: −$123,456.50"),
        ("US", "USD", "Mar 4, 2026, 3:07 PM: −$123,456.50"),
        ("GB", "GBP", "4 Mar 2026, 15:07: −£123,456.50"),
        ("DE", "EUR", "4 Mar 2026, 15:07: −123.456,50 €"),
        ("FR", "EUR", "4 Mar 2026, 15:07: −123 456,50 €"),
        ("NL", "EUR", "4 Mar 2026, 15:07: −€ 123.456,50"),
        ("CH", "CHF", "4 Mar 2026, 15:07: −CHF 123’456.50"),
        ("DK", "DKK", "4 Mar 2026, 15.07: −123.456,50 DKK"),
        ("IN", "INR", "4 Mar 2026, 3:07 PM: −INR 1,23,456.50"),
        ("CN", "JPY", "Mar 4, 2026, 15:07: −¥123,456"),
    ],
)
def test_each_region_has_its_format_and_english_words(region, currency, written):
    with written_for(region):
        amount = format_money(Decimal("-123456.50"), currency)
        assert plain(f"{format_date(AT)}, {format_clock(AT)}: {amount}") == written


@pytest.mark.slow
def test_in_every_country_what_a_page_shows_is_read_back():
    for country in COUNTRIES:
        with written_for(country):
            assert format_clock(AT).isascii() or plain(format_clock(AT)) == "3:07 PM"
            for amount in map(Decimal, ("0.50", "12.50", "1250", "12500", "1234567.89")):
                for text in (format_money(amount, "EUR"), format_money(amount, "CHF", short=True)):
                    assert read_amount(text) == amount, (country, text)


@pytest.mark.parametrize(("region", "text"), [("DE", "12,500"), ("FR", "1,250 €"), ("GB", "12.500"), ("US", "$1.250")])
def test_three_digits_after_the_readers_decimal_mark_are_not_taken_for_thousands(region, text):
    with written_for(region), pytest.raises(UnclearAmountError):
        read_amount(text)


@pytest.mark.parametrize(
    ("region", "text", "amount"),
    [("DE", "12.50", "12.50"), ("DE", "1,250.00", "1250.00"), ("GB", "12,50", "12.50"), ("GB", "1.250,5", "1250.50")],
)
def test_another_regions_notation_is_read_where_it_is_clear(region, text, amount):
    with written_for(region):
        assert str(read_amount(text)) == amount


@pytest.mark.parametrize(
    ("currency", "accepted", "refused"),
    [("EUR", "eur 20", "20 $"), ("CAD", "$20", "USD 20"), ("CNY", "¥20", "€20"), ("USD", "20 usd", "¥20")],
)
def test_a_price_field_refuses_another_currency(currency, accepted, refused):
    field = PriceField()
    field.widget.currency = currency
    assert field.clean(accepted) == 20
    with pytest.raises(forms.ValidationError, match=f"Enter the price in {currency}"):
        field.clean(refused)


def test_the_amounts_of_a_stored_sentence_are_rewritten():
    stored = "Only 1.5% less than ≈\u00a0CHF\u00a01,088.00 (¥150,000), or $9.50."
    assert localize_amounts(stored) == stored
    with written_for("DE"):
        assert plain(localize_amounts(stored)) == "Only 1,5% less than ≈ 1.088,00 CHF (150.000 ¥), or 9,50 $."


def test_a_chosen_region_comes_before_the_time_zone_and_that_before_the_country():
    assert choose_region("IE", "Europe/Berlin", "FR") == "IE"
    assert choose_region("", "Europe/Berlin", "FR") == "DE"
    assert choose_region("", "UTC", "FR") == "FR"
    assert choose_region("", "", "ZZ") == ""
