"""Lets shops in several countries sell wines, and reads the emails and pages that follow."""

from collections import defaultdict
from datetime import timedelta
from decimal import Decimal
from itertools import count

from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts.services import AlertRequest, create_alert
from jobs.worker.process.draining import drain
from pricing.models import Merchant
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from pricing.terms import Terms
from tests.helpers.cast import person, wine
from tests.helpers.pages.html import Page
from tests.helpers.pricing.observed import load_rates

CURRENCIES = {"DE": "EUR", "FR": "EUR", "GB": "GBP", "US": "USD", "CH": "CHF", "JP": "JPY"}
SUBSCRIPTIONS = (
    "price-history",
    "analytics-rollup",
    "search-index",
    "vintage-alerts",
    "alert-matching",
    "search-alerts",
    "found-wines",
    "notification-delivery",
)
_calls_at = defaultdict(count)  # a test may stop the clock


def set_rates(days_ago=0, **per_eur):
    day = timezone.now().date() - timedelta(days=days_ago)
    load_rates(day.isoformat(), **{"USD": "1.10", "GBP": "0.85", "CHF": "0.95", "JPY": "160", **per_eur})


def shop(country, **fields):
    defaults = {"name": f"Shop {country}", "country": country, "website": f"https://{country.lower()}.example"}
    return Merchant.objects.update_or_create(pk=f"mch_{country.lower()}", defaults=defaults | fields)[0]


def moment(days_ago):
    """Returns a time on that day, later than that of any earlier call."""
    now = timezone.now()
    return now - timedelta(days=days_ago) + timedelta(microseconds=next(_calls_at[now]))


def sell(country, amount, *, of=None, days_ago=0, terms="", currency="", **more):
    """Lets a shop ask an amount, which for a case is that of all its bottles."""
    parsed, amount = Terms.parse(terms), Decimal(amount)
    observed = PriceObservation.of(
        (of or wine()).pk,
        parsed.per_bottle(amount),
        currency or CURRENCIES[country],
        moment(days_ago),
        terms=terms,
        case_price=amount if parsed.is_case else None,
        **more,
    )
    record_observations(merchant=shop(country), observations=[observed], attributes={}, now=timezone.now())


def sell_out(country, *, of=None, days_ago=0, terms=""):
    at = moment(days_ago)
    withdraw_offers(
        merchant=shop(country), wine_ids=[(of or wine()).pk], at=at, reason=EndReason.SOLD_OUT, now=at, terms=terms
    )


def ask(target=None, *, of=None, owner="alice", currency="EUR", **options):
    wanted = AlertRequest(target=target and Decimal(target), currency=currency, **options)
    return create_alert(user=person(owner), wine=of or wine(), alert_request=wanted, now=timezone.now())


def emails():
    """Lets the workers catch up, and returns the emails since the last call."""
    drain(SUBSCRIPTIONS)
    sent, mail.outbox = mail.outbox, []
    return sent


def subjects():
    return [plain(email.subject) for email in emails()]


def plain(text):
    return " ".join(text.split())


def page(path="/wines/wn_4417", *, zone="Europe/Malta", user=None, **headers):
    """Returns the words of a page. Malta has the euro, and writes it as emails to people without a region do."""
    client = Client(headers=headers)
    client.cookies["winecellar-timezone"] = zone
    if user:
        client.force_login(user)
    response = client.get(path)
    assert response.status_code == 200
    return plain(Page(response.content.decode()).words)
