"""Does the steps of a random history on the real site. Two workers share all subscriptions, so any may be behind."""

from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from functools import partial
from threading import Barrier

from django.db import connection

from alerts import services
from alerts.saved_search import SavedSearch
from jobs import maintenance
from jobs.models import LoggedMessage, ProcessedMessage
from jobs.testing import run_job, run_pending
from pricing.corrections.services import merge
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from tests.helpers.alerts.simulation import create_real_alert, read_offers, take_emails
from tests.helpers.cast import described, merchant, wine
from tests.helpers.pricing.observed import load_rates

SUBSCRIPTIONS = ("alert-matching", "search-alerts", "vintage-alerts", "search-index", "price-history")
OFFER_EVENTS = ("wine.price_changed", "wine.offer_withdrawn", "wine.offer_returned")
DELIVER_AGAIN = """
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)
SELECT id, 0, %s, %s, %s, %s FROM jobs_subscription WHERE name = 'alert-matching'
"""


class RealSite:
    def __init__(self, clock):
        self.clock, self.wine, self.alerts = clock, wine(), {}
        self.workers = ThreadPoolExecutor(2)
        described(self.wine)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        both = Barrier(2)
        list(self.workers.map(lambda _: (both.wait(), connection.close()), range(2)))
        self.workers.shutdown()

    def set_rate(self, dollars_per_euro):
        load_rates(self.clock.now.date().isoformat(), USD=str(dollars_per_euro))

    def send(self, change, at, *, of=None):
        wine_id, sender = (of or self.wine).pk, {"merchant": _shop(change.shop), "now": self.clock.now}
        if change.cents is None:
            withdraw_offers(
                wine_ids=[wine_id],
                at=at,
                reason=EndReason.NOT_CONFIRMED if change.is_lapse else EndReason.SOLD_OUT,
                **sender,
            )
            return
        seen = PriceObservation.of(wine_id, Decimal(change.cents) / 100, change.currency or "USD", at)
        newly_listed = [] if change.is_first_import or change.is_merged else [seen.wine_terms]
        record_observations(observations=[seen], attributes={}, newly_listed=newly_listed, **sender)

    def merge(self, change, at):
        duplicate = wine(change.shop, name="Second Label", producer="Other Estate")
        self.send(change, at, of=duplicate)
        merge(wine_id=duplicate.pk, into_id=self.wine.pk, now=self.clock.now)

    def redrive(self, which):
        if handled := list(LoggedMessage.objects.filter(key=self.wine.pk, type__in=OFFER_EVENTS).order_by("id")):
            again = handled[which % len(handled)]
            ProcessedMessage.objects.filter(event_id=again.event_id, consumer_name="alert-matching").delete()
            connection.cursor().execute(DELIVER_AGAIN, [again.id, again.published_at, again.event_id, again.key])

    def create_alert(self, expected):
        subject = {"search": SavedSearch("montrose")} if "search" in expected.owner else {"wine": self.wine}
        shop = _shop(expected.shop) if expected.shop else None
        self.alerts[expected.owner] = create_real_alert(expected, merchant=shop, **subject)

    def edit(self, expected):
        alert = self.alerts[expected.owner]
        search = alert.saved_search if alert.is_search else None
        request = services.AlertRequest(target=Decimal(expected.target) / 100, merchant=alert.merchant, search=search)
        services.change_alert(alert=alert, alert_request=request, now=self.clock.now)

    def pause(self, owner):
        services.pause(alert=self.alerts[owner], now=self.clock.now)

    def resume(self, owner):
        services.resume(alert=self.alerts[owner], now=self.clock.now)

    def snooze(self, owner, period):
        alert, action = self.alerts[owner], partial(services.apply_snooze, period=period)
        services.apply_to_alerts(user_id=alert.user_id, ids=[alert.pk], action=action, now=self.clock.now)

    def wake(self):
        run_job("alert-snoozes")

    def take_emails(self, batch=200):
        maintenance.limit(name="alert-matching", batch=batch)
        while sum(self.workers.map(lambda names: run_pending(*names), [SUBSCRIPTIONS, SUBSCRIPTIONS[::-1]])):
            pass
        return [offer for email in take_emails("alert-matching") for offer in read_offers(email)]


def _shop(merchant_id):
    number = merchant_id.removeprefix("mch_")
    return merchant(number, f"Shop {number}")
