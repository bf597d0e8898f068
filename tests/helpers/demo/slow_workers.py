"""Runs the steps of alerts one by one, as workers that lag behind do."""

from datetime import timedelta
from decimal import Decimal

from django.core import mail

from jobs.testing import run_pending
from jobs.worker.process.draining import drain
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.cast import NOW, alert, merchant, wine
from winecellar.demo.report import queries
from winecellar.demo.runner.run import verify_run
from winecellar.demo.stubs.mail_store import WINE_LINK, ReceivedEmail

WORKERS = {"match": "alert-matching", "send": "notification-delivery"}
MERCHANTS = {"a": "082", "b": "083", "c": "084"}


class Scenario:
    """Runs steps for one user's alerts. `match`, `report` and `send` let a worker catch up.

    `a95` is merchant a's price, and `a-` ends its offer. `a95,40` is a list with a second wine, whose target is 50.
    """

    def __init__(self, *targets):
        for target in targets:
            alert(target)
        self.wines = [wine(), wine("2", name="Other")]
        alert("50", wine=self.wines[1])
        self.minutes = 0
        self.matched_at = {}
        self.play("a120 b130 match")
        self.before = queries.take_snapshot()

    def play(self, steps):
        for step in steps.split():
            self.minutes += 1
            if step in WORKERS:
                drain([WORKERS[step]])
                queries.note_matched_events(self.matched_at)
            elif step == "report":
                drain(["search-index", "search-alerts"])
                run_pending("found-wines", delayed=True)
            elif step[1:] == "-":
                self.withdraw(MERCHANTS[step[0]])
            else:
                self.observe(MERCHANTS[step[0]], step[1:].split(","))
        return self

    def observe(self, number, prices):
        at = NOW + timedelta(minutes=self.minutes)
        seen = [PriceObservation(each.pk, Decimal(price), at) for each, price in zip(self.wines, prices, strict=False)]
        record_observations(merchant=merchant(number, f"Merchant {number}"), observations=seen, attributes={}, now=NOW)

    def withdraw(self, number):
        at = NOW + timedelta(minutes=self.minutes)
        shop = merchant(number, f"Merchant {number}")
        withdraw_offers(merchant=shop, wine_ids=[self.wines[0].pk], at=at, reason=EndReason.DELETED, now=NOW)

    def emails(self):
        self.play("match report send")
        return [receive(email) for email in mail.outbox]

    def verify(self, *emails):
        return verify_run(self.before, acknowledged=[], matched_at=self.matched_at, emails=emails or self.emails())


def receive(email):
    alert_id, event_id = (email.extra_headers[f"X-Winecellar-{name}-ID"] for name in ("Alert", "Event"))
    return ReceivedEmail(NOW, int(alert_id), event_id, "", email.to[0], "", WINE_LINK.findall(email.body))
