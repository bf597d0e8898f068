"""Stripe's amounts (https://docs.stripe.com/currencies) and errors, and the checks of payment settings."""

from datetime import timedelta
from decimal import Decimal
from typing import Any

import pytest
import stripe

from jobs.errors import AwayError
from winecellar.config import payments_url
from winecellar.purchases import checks, state_machine
from winecellar.purchases.payments.minor_units import (
    MAX_UNITS,
    AmountError,
    check_total,
    from_minor_units,
    to_minor_units,
)
from winecellar.purchases.payments.stripe_errors import translate


@pytest.mark.parametrize(
    ("amount", "currency", "count"),
    [
        ("154.00", "USD", 15400),
        ("0.01", "EUR", 1),
        ("500.00", "JPY", 500),
        ("5.00", "UGX", 500),
        ("5.00", "ISK", 500),
        ("10.45", "HUF", 1045),
        ("1.50", "KWD", 1500),
    ],
)
def test_amounts_are_converted_to_minor_units_and_back(amount: str, currency: str, count: int) -> None:
    assert to_minor_units(Decimal(amount), currency) == count
    assert from_minor_units(count, currency) == Decimal(amount)


@pytest.mark.parametrize(
    ("amount", "currency"),
    [("10.50", "JPY"), ("5.50", "UGX"), ("5.50", "ISK"), ("0", "USD"), ("-1", "USD"), ("10000000", "USD")],
)
def test_fractions_of_a_unit_and_amounts_out_of_range_are_refused(amount: str, currency: str) -> None:
    with pytest.raises(AmountError):
        to_minor_units(Decimal(amount), currency)
    assert to_minor_units(from_minor_units(MAX_UNITS, "USD"), "USD") == MAX_UNITS


@pytest.mark.parametrize(
    ("minimum", "currency"), [("0.50", "USD"), ("0.30", "GBP"), ("175.00", "HUF"), ("50.00", "JPY"), ("15.00", "CZK")]
)
def test_a_total_below_the_currencys_minimum_is_refused(minimum: str, currency: str) -> None:
    check_total(Decimal(minimum), currency)
    with pytest.raises(AmountError, match=f"Card payments must be at least {minimum} {currency}."):
        check_total(Decimal(minimum) - (1 if currency == "JPY" else Decimal("0.01")), currency)


def test_a_conflict_is_retried_after_a_second_and_is_no_outage() -> None:
    """Stripe's library raises an APIError for status 409, as it does for an outage."""
    meaning = translate(stripe.APIError("Another request is in progress.", http_status=409))
    assert isinstance(meaning, AwayError)
    assert (meaning.whole, meaning.retry_after) == (False, 1.0)


def ids(found: Any) -> list[str]:
    return [message.id for message in found]


def test_the_url_names_the_provider_and_its_key() -> None:
    live = payments_url.read("stripe://sk_live_a%2Fb@")
    assert live is not None
    assert (live.secret_key, live.api_base) == ("sk_live_a/b", "https://api.stripe.com")
    assert "sk_live" not in repr(live), "the key is in no log"
    here = payments_url.read("stripe://sk_test@127.0.0.1:8027/?tls=false")
    assert here is not None
    assert here.api_base == "http://127.0.0.1:8027"
    assert payments_url.read("") is None


@pytest.mark.parametrize(
    ("url", "expected"), [("paypal://key@", "Must begin with stripe://"), ("stripe://", "needs the secret key")]
)
def test_an_invalid_url_is_refused_with_a_reason(url: str, expected: str) -> None:
    with pytest.raises(ValueError, match=expected):
        payments_url.read(url)


def test_the_checks_find_incomplete_settings(settings: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    everything = (
        checks.check_saga_steps,
        checks.check_payment_timeout,
        checks.check_payment_url,
        checks.check_webhook_secret,
    )
    settings.PAYMENTS = payments_url.read("stripe://sk@127.0.0.1:1/?tls=false")
    settings.PAYMENTS_WEBHOOK_SECRET = "whsec_x"
    assert [ids(check()) for check in everything] == [[], [], [], []]
    settings.PAYMENTS = payments_url.read("stripe://sk@pay.example/?tls=false")
    settings.PAYMENTS_WEBHOOK_SECRET = ""
    settings.PAYMENT_TIMEOUT = settings.EXTERNAL_TIME_LIMIT / 4 + timedelta(seconds=1)
    monkeypatch.setattr(state_machine, "SAGA", (state_machine.RESERVE, state_machine.NOTIFY, state_machine.CHARGE))
    assert [ids(check()) for check in everything] == [
        ["purchases.E001"],
        ["purchases.E002"],
        ["purchases.E003"],
        ["purchases.W001"],
    ]
    settings.PAYMENTS = None
    assert ids(checks.check_payment_url()) == []
    assert ids(checks.check_webhook_secret()) == []
