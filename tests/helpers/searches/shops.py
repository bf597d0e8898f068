"""Lets shops list wines, saves searches, and reads the emails that follow."""

import re
from decimal import Decimal

from django.core import mail
from django.db import transaction
from django.utils import timezone

from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest, create_alert
from jobs.testing import run_pending
from pricing.listings.identifying.wines import describe
from pricing.models import Wine
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.alerts.market import CURRENCIES, moment, plain, shop
from tests.helpers.cast import person

SUBSCRIPTIONS = (
    "price-history",
    "search-index",
    "search-alerts",
    "alert-matching",
    "found-wines",
    "notification-delivery",
)


def bottle(name, vintage=2019, **fields):
    """Returns the wine with this name and vintage. A new one is announced."""
    wine_id = f"wn_{re.sub('[^A-Za-z0-9]', '', name)[:30]}{vintage}"
    with transaction.atomic():
        wine, is_new = Wine.objects.get_or_create(id=wine_id, defaults={"name": name, "vintage": vintage, **fields})
        if is_new:
            describe(wines=[wine], now=timezone.now())
    return wine


def offer(wine, amount, *, at="GB", arrives=True, terms="", **more):
    """Lets a shop ask an amount. Without `arrives`, a first price is part of its first import."""
    observed = PriceObservation.of(wine.pk, Decimal(amount), CURRENCIES[at], moment(0), terms=terms)
    record_observations(
        merchant=shop(at),
        observations=[observed],
        attributes={},
        now=timezone.now(),
        newly_listed=[observed.wine_terms] if arrives else [],
        **more,
    )
    return wine


def send_list(prices, *, at="GB"):
    """Lets a shop send the amounts of several wines in one request."""
    observed = [PriceObservation.of(wine.pk, Decimal(prices[wine]), CURRENCIES[at], moment(0)) for wine in prices]
    listed = [each.wine_terms for each in observed]
    record_observations(merchant=shop(at), observations=observed, attributes={}, now=moment(0), newly_listed=listed)


def end_offer(wine, *, at="GB", is_lapse=False):
    withdraw_offers(
        merchant=shop(at),
        wine_ids=[wine.pk],
        at=moment(0),
        reason=EndReason.NOT_CONFIRMED if is_lapse else EndReason.SOLD_OUT,
        now=moment(0),
    )


def watch(text="", target=None, *, owner="alice", currency="GBP", filters=None, **options):
    wanted = AlertRequest(
        kind=Alert.Kind.THRESHOLD if target else Alert.Kind.ANY,
        target=target and Decimal(target),
        currency=currency,
        search=SavedSearch(text, **filters or {}),
        **options,
    )
    return create_alert(user=person(owner), wine=None, alert_request=wanted, now=timezone.now())


def emails(*subscriptions):
    """Lets the workers catch up, also with reports that had to wait, and returns the emails since the last call."""
    run_pending(*subscriptions or SUBSCRIPTIONS)
    for _ in range(2):
        if not run_pending(*subscriptions or SUBSCRIPTIONS, delayed=True):
            break
    sent, mail.outbox = mail.outbox, []
    return sent


def lines(email):
    """Returns each wine of an email with its offer."""
    if "for your alerts" not in email.body.splitlines()[0]:  # it is about one wine
        return [plain(email.body.splitlines()[0]).replace(" is ", " ", 1).removesuffix(".")]
    wines = email.body.partition("You asked us")[0].split("\n\n")
    return [plain(" ".join(wine.splitlines()[:2])) for wine in wines if "\n  " in wine]


def reported(*subscriptions):
    """Returns the lines of the only email, or none."""
    sent = emails(*subscriptions)
    assert len(sent) <= 1, [email.subject for email in sent]
    return lines(sent[0]) if sent else []
