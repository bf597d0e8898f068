"""Lets months pass on a site, and reads its emails as their recipients do, to compare them with reference.py."""

import re
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace

from django.core import mail
from django.utils import timezone

from alerts import scheduled_jobs
from alerts.services import AlertRequest, create_alert
from jobs.testing import run_pending
from tests.helpers.cast import person

PRICE = r"[$£€](?P<price>[\d,]+\.\d\d)"
ONLY_OFFER = re.compile(rf"\A.*?{PRICE}.*?See all offers: \S+/wines/(?P<wine>\w+)", re.DOTALL)
LISTED_OFFER = re.compile(rf"^  .*?{PRICE}.*\n(?:  .*\n)*?  \S+/wines/(?P<wine>\w+)$", re.MULTILINE)


class SiteClock:
    """Sets the time of everything but the queue. It starts in the past, so that no price is from the future."""

    def __init__(self, monkeypatch, *, step=timedelta(0)):
        self.now, self.step = timezone.now() - timedelta(days=400), step
        monkeypatch.setattr(timezone, "now", self.tick)
        monkeypatch.setattr(scheduled_jobs, "database", SimpleNamespace(now=self.tick))

    def tick(self):
        self.now += self.step
        return self.now


def create_real_alert(expected, *, wine=None, **options):
    """Creates the site's counterpart of an alert of the reference. `options` are those of AlertRequest."""
    target = expected.target and Decimal(expected.target) / 100
    kind = {"price": "threshold" if target else "any"}.get(expected.kind, expected.kind)
    request = AlertRequest(kind=kind, target=target, **options)
    return create_alert(user=person(expected.owner), wine=wine, alert_request=request, now=timezone.now())


def take_emails(*subscriptions):
    """Lets the workers catch up, also with reports that wait, and returns the emails since the last call."""
    run_pending(*subscriptions)
    for _ in range(5):
        if not run_pending("found-wines", "notification-delivery", delayed=True):
            break
    sent, mail.outbox = mail.outbox, []
    return sent


def read_offers(email):
    """Returns the recipient's name, the wine's ID and the cents of each offer that an email names."""
    offers = list(ONLY_OFFER.finditer(email.body)) or list(LISTED_OFFER.finditer(email.body))
    assert offers, email.body
    return [(email.to[0].partition("@")[0], each["wine"], int(re.sub(r"\D", "", each["price"]))) for each in offers]
