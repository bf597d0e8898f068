"""Random histories of prices, with snoozes, redrives and late prices, processed by intake and matching.

The emails must be those of the independent model in reference.py. A redriven event must change nothing.
"""

from collections.abc import Callable
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import count
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import pytest
from django.db import connection
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from alerts.matching import handler as matching_handler
from alerts.models import Alert, Decision, Notification
from jobs.models import LoggedMessage, ProcessedMessage
from jobs.queue import maintenance
from jobs.worker.worker import drain
from pricing.models import Merchant, Offer, Wine
from pricing.offers import services as offers_services
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests import soak
from tests.alerts.reference import COOLDOWN, ExpectedAlert, OfferChange, Reference
from tests.cast import NOW, alert, merchant, wine

pytestmark = pytest.mark.django_db(transaction=True)
numbers = count(1)
MERCHANTS = ("082", "083")
# Few prices, so that many are equal: around the target of 100, and 5% below one another, to the cent.
DEAR = 15_000
CENTS = st.sampled_from([DEAR, 10_001, 10_000, 9_990, 9_500, 9_501, 9_025, 9_000, 8_000])
# Most prices are matched before the next one comes. The others may be superseded.
SEEN = st.tuples(st.just("seen"), st.sampled_from(MERCHANTS), CENTS)
STEPS = st.one_of(
    *[SEEN] * 6,
    st.tuples(st.just("price"), st.sampled_from(MERCHANTS), CENTS),
    st.tuples(st.just("late"), st.sampled_from(MERCHANTS), CENTS),
    st.tuples(st.just("leave"), st.sampled_from(MERCHANTS), st.none()),
    st.tuples(st.just("handle"), st.sampled_from([1, 2, 200]), st.sampled_from([0, 1, 5, 7])),
    st.tuples(st.just("redrive"), st.integers(0, 30), st.none()),
    st.tuples(st.just("snooze"), st.integers(0, 3), st.sampled_from([1, 6])),
    *[st.tuples(st.just("edge"), st.tuples(st.integers(0, 2), st.sampled_from(MERCHANTS)), CENTS)] * 2,
)


class History:
    """One wine with an alert of each kind, in the system and in the reference."""

    def __init__(self) -> None:
        self.wine: Wine = wine(f"history_{next(numbers)}")
        self.clock = NOW
        self.at = NOW - timedelta(days=100)
        self.handled = 0
        pairs = [
            (alert("100.00", wine=self.wine), ExpectedAlert("price", 10_000)),
            (
                alert("100.00", wine=self.wine, merchant=merchant("083", "Y")),
                ExpectedAlert("price", 10_000, merchant="083"),
            ),
            (alert(None, wine=self.wine, kind="low"), ExpectedAlert("low")),
            (alert(None, wine=self.wine, kind="back"), ExpectedAlert("back")),
        ]
        self.alerts = [real for real, _ in pairs]
        self.reference = Reference([expected for _, expected in pairs])

    def take(self, step: tuple[Any, Any, Any]) -> None:
        kind, one, two = step
        self.at += timedelta(minutes=1)
        self.clock += timedelta(minutes=1)
        acts: dict[str, Callable[[], object]] = {
            "price": lambda: self._observe(one, two, self.at),
            "seen": lambda: (self._observe(one, two, self.at), self.handle(batch=200, hours=0)),
            "late": lambda: self._observe(one, two, self.at - timedelta(days=50)),
            "leave": lambda: offers_services.withdraw_offers(
                merchant=_shop(one), wine_ids=[self.wine.pk], at=self.at, why="gone", now=self.clock
            ),
            "handle": lambda: self.handle(batch=one, hours=two),
            "redrive": lambda: self._redrive(one),
            "snooze": lambda: self._snooze(one, two),
            "edge": lambda: self._at_the_edge(*one, two),
        }
        acts[kind]()

    def _observe(self, shop: str, cents: int, at: datetime) -> None:
        if at < self.at and not Offer.objects.filter(wine=self.wine, merchant=_shop(shop)).exists():
            return  # the first price of a merchant is never late
        seen = PriceObservation(self.wine.pk, Decimal(cents) / 100, at)
        record_observations(merchant=_shop(shop), observations=[seen], attributes={}, now=self.clock)

    def handle(self, *, batch: int, hours: int) -> None:
        self.clock += timedelta(hours=hours)
        fresh = list(self._log()[self.handled :])
        self.handled += len(fresh)
        # A return at another price has a price event too. The reference sees only that one.
        events = [_offer_change(each) for each in fresh if "price_event_id" not in each.body]
        current = {
            offer.merchant_id.removeprefix("mch_"): offer.event_id
            for offer in Offer.objects.filter(wine=self.wine, withdrawn_at__isnull=True)
        }
        self.reference.process(events, current, self.clock)
        maintenance.limit(name="alert-matching", batch=batch)
        self._drain()

    def _drain(self) -> None:
        drain(["price-history"])
        with patch.object(matching_handler, "timezone", SimpleNamespace(now=lambda: self.clock)):
            drain(["alert-matching"])

    def _redrive(self, which: int) -> None:
        handled = list(self._log()[: self.handled])
        if not handled:
            return
        again = handled[which % len(handled)]
        ProcessedMessage.objects.filter(event_id=again.event_id, consumer_name="alert-matching").delete()
        with connection.cursor() as cursor:
            cursor.execute(
                "INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)"
                " SELECT id, 0, %s, %s, %s, %s FROM jobs_subscription WHERE name = 'alert-matching'",
                [again.id, again.published_at, again.event_id, again.key],
            )
        self.handle(batch=200, hours=0)

    def _snooze(self, which: int, hours: int) -> None:
        until = self.clock + timedelta(hours=hours)
        Alert.objects.filter(pk=self.alerts[which].pk).update(snoozed_until=until)
        self.reference.alerts[which].snoozed_until = until

    def _at_the_edge(self, which: int, shop: str, cents: int) -> None:
        """Raises all prices, and then observes this one at the moment when the alert's cooldown or snooze ends."""
        expected = self.reference.alerts[which]
        ends = [expected.last_at + COOLDOWN] if expected.last_at else []
        ends += [expected.snoozed_until] if expected.snoozed_until else []
        for number in MERCHANTS:
            self._observe(number, DEAR, self.at)
        self.handle(batch=200, hours=0)
        self.clock = min([end for end in ends if end > self.clock], default=self.clock)
        self.at += timedelta(minutes=1)
        self._observe(shop, cents, self.at)
        self.handle(batch=200, hours=0)

    def _log(self) -> Any:
        types = ["wine.price_changed", "wine.offer_withdrawn", "wine.offer_returned"]
        return LoggedMessage.objects.filter(key=self.wine.pk, type__in=types).order_by("id")

    def compare(self) -> None:
        for real, expected in zip(self.alerts, self.reference.alerts, strict=True):
            mails = list(Notification.objects.filter(alert=real).order_by("id").values_list("event_id", flat=True))
            assert mails == expected.emails, real.kind
            real.refresh_from_db()
            assert (real.state == "fired") == expected.is_fired, real.kind
            decided = list(Decision.objects.filter(alert=real, outcome="mailed").order_by("id"))
            assert [decision.event_id for decision in decided] == mails


def _shop(number: str) -> Merchant:
    return merchant(number, {"082": "X", "083": "Y"}[number])


def _offer_change(message: Any) -> OfferChange:
    cents = message.body.get("new_price_usd", message.body.get("price_usd"))
    gone = message.type == "wine.offer_withdrawn"
    return OfferChange(
        message.event_id,
        message.body["merchant_id"].removeprefix("mch_"),
        None if gone else int(Decimal(str(cents)) * 100),
        is_return=message.type == "wine.offer_returned",
    )


@pytest.mark.slow
@pytest.mark.sampled
@settings(max_examples=soak.number(6, 200), deadline=None, suppress_health_check=list(HealthCheck), derandomize=True)
@given(steps=st.lists(STEPS, min_size=8, max_size=24))
def test_alerts_match_the_reference_for_random_histories(steps: list[tuple[Any, Any, Any]]) -> None:
    with patch("django.conf.settings.ALERT_COOLDOWN", COOLDOWN):
        history = History()
        for step in steps:
            history.take(step)
        history.handle(batch=200, hours=0)
        history.compare()
    maintenance.limit(name="alert-matching", batch=None)
