"""Raises an alarm if a site compares prices in several currencies by old exchange rates."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from functools import partial

from django.conf import settings
from django.urls import reverse

from jobs.incidents.alarms import WARN, Alarm, Condition, HealthCheck
from jobs.lib.database.pipeline import fetch_by_index
from pricing.constants import PRICE_CURRENCY
from pricing.currencies import exchange_rates
from pricing.money.rates import PublishedRate

ALARM = "rates-old"
OFFERS_PER_MERCHANT = 100  # nearly every merchant has one currency, and the monitor must not read all offers
OFFER_CURRENCIES = """
SELECT DISTINCT offer.native_currency FROM pricing_merchant merchant CROSS JOIN LATERAL (
    SELECT native_currency FROM pricing_anyoffer WHERE merchant_id = merchant.id AND withdrawn_at IS NULL
    LIMIT %(limit)s
) offer
"""
ListCurrencies = Callable[[], Iterable[str]]


def list_old_rates(now: datetime, *, alert_currencies: ListCurrencies) -> list[PublishedRate]:
    """Returns the old rates among the currencies of offers and alerts, if there are several."""
    offered = {code or PRICE_CURRENCY for (code,) in fetch_by_index(OFFER_CURRENCIES, {"limit": OFFERS_PER_MERCHANT})}
    used = offered | set(alert_currencies()) if offered else set()
    if len(used) < 2:
        return []
    # Rates are per euro, so the euro's own is never old.
    return [rate for rate in exchange_rates.latest_rates() if rate.currency in used - {"EUR"} and is_old(rate, now)]


def find_old_rates(now: datetime, *, alert_currencies: ListCurrencies) -> Iterator[Condition]:
    if old := list_old_rates(now, alert_currencies=alert_currencies):
        days = ", ".join(f"{rate.currency} ({rate.day.day} {rate.day:%b %Y})" for rate in old)
        yield Condition(ALARM, "rates", WARN, f"Prices are compared by old exchange rates: {days}.")


def is_old(rate: PublishedRate, now: datetime) -> bool:
    return bool(now.date() - rate.day > settings.FEED_RATE_MAX_AGE)


def health_check(*, alert_currencies: ListCurrencies) -> HealthCheck:
    return HealthCheck(
        {ALARM: Alarm("Exchange rates are out of date", WARN, "old-rates")},
        partial(find_old_rates, alert_currencies=alert_currencies),
        page=lambda subject: reverse("shops") + "#rates",
        can_wait=True,
    )
