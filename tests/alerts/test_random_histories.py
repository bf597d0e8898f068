"""Random histories of one wine, with snoozes, lapses, redrives, late prices and workers that lag behind.

The emails must be those of the independent model in reference.py. A redriven event must change nothing.
"""

from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from functools import partial

import pytest
from django.db import connection
from hypothesis import Phase, example, given, note, settings
from hypothesis import strategies as st

from alerts.saved_search import SavedSearch
from alerts.services import apply_snooze, apply_to_alerts
from jobs import maintenance
from jobs.models import LoggedMessage, ProcessedMessage
from jobs.testing import run_job, run_pending
from pricing.offers.services import record_observations, withdraw_offers
from pricing.price_rules import PriceObservation
from tests import soak
from tests.alerts.reference import COOLDOWN, MONTH, WEEK, ExpectedAlert, OfferChange, Reference
from tests.alerts.simulation import SiteClock, create_real_alert, read_offers, take_emails
from tests.cast import described, merchant, wine

pytestmark = pytest.mark.django_db
MINUTE = timedelta(minutes=1)
A, B = SHOP_NUMBERS = ("082", "083")
ALERTS = {
    "target": {"target": 10_000},
    "shop": {"target": 10_000, "shop": B},
    "any": {},
    "search": {"target": 10_000},
    "any-search": {},
    "low": {"kind": "low"},
    "back": {"kind": "back"},
}
SHOPS = st.sampled_from(SHOP_NUMBERS)
# Few prices, so that many are equal: around the target of 100, and 5% below one another, to the cent.
CENTS = st.sampled_from([15_000, 10_001, 10_000, 9_990, 9_500, 9_501, 9_025, 9_000, 8_000])
# Each step takes a minute, so the next one comes just before a period ends, or exactly at its end.
PERIODS = st.sampled_from([period - early * MINUTE for period in (COOLDOWN, WEEK, MONTH) for early in (1, 2, 3)])
CHANGES = st.tuples(SHOPS, CENTS | st.none())
STEPS = st.one_of(
    *[st.tuples(st.just("change"), SHOPS, CENTS) for _ in range(5)],
    *[st.tuples(st.just("change"), SHOPS, st.none()) for _ in range(2)],
    *[st.tuples(st.just("wait"), PERIODS) for _ in range(2)],
    st.tuples(st.just("lag"), st.lists(CHANGES, min_size=2, max_size=3), st.sampled_from([1, 2, 200])),
    st.tuples(st.just("lapse"), SHOPS),
    st.tuples(st.just("send_late_price"), SHOPS, CENTS),
    st.tuples(st.just("redrive"), st.integers(0, 30)),
    st.tuples(st.just("snooze"), st.sampled_from(["target", "any", "search", "any-search", "back"]), PERIODS),
)


class History:
    """One wine with an alert of each kind, on the site and in the reference. Each alert has an owner of its own."""

    def __init__(self, clock):
        self.clock, self.began_at = clock, clock.now
        self.wine, self.reference = wine(), Reference()
        described(self.wine)
        self.shops = {number: merchant(number, f"Shop {number}") for number in SHOP_NUMBERS}
        self.prices = {}
        self.alerts = {}
        for owner, options in ALERTS.items():
            expected = ExpectedAlert(owner, [self.wine.pk], **options)
            subject = {"search": SavedSearch("montrose")} if "search" in owner else {"wine": self.wine}
            real = create_real_alert(expected, merchant=self.shops.get(expected.shop), **subject)
            self.alerts[owner] = (real, expected)
            self.reference.add(expected, clock.now)
        self._compare([])

    def take(self, step, *arguments):
        self.wait(MINUTE)
        getattr(self, step)(*arguments)

    def wait(self, period):
        self.clock.now += period
        run_job("alert-snoozes")
        self._compare(self.reference.send_held_back(self.clock.now))

    def change(self, shop, cents):
        self.lag([(shop, cents)], batch=200)

    def lag(self, prices, batch):
        """Lets the shops make all these changes before the first is matched."""
        changes = []
        for number, (shop, cents) in enumerate(prices):
            if cents != self.prices.get(shop):
                age = timedelta(seconds=len(prices) - number)
                self._send(shop, cents, self.clock.now - age)
                self.prices[shop] = cents
                changes = [each._replace(is_replaced=True) if each.shop == shop else each for each in changes]
                changes.append(OfferChange(self.wine.pk, shop, cents, age=age))
        maintenance.limit(name="alert-matching", batch=batch)
        self._compare(self.reference.process(changes, self.clock.now))

    def lapse(self, shop):
        if self.prices.pop(shop, None):
            self._send(shop, None, self.clock.now, is_lapse=True)
            change = OfferChange(self.wine.pk, shop, None, is_lapse=True)
            self._compare(self.reference.process([change], self.clock.now))

    def send_late_price(self, shop, cents):
        if shop in self.prices:
            self._send(shop, cents, self.began_at)
            self._compare([])

    def redrive(self, which):
        types = ["wine.price_changed", "wine.offer_withdrawn", "wine.offer_returned"]
        handled = list(LoggedMessage.objects.filter(key=self.wine.pk, type__in=types).order_by("id"))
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
        self._compare([])

    def snooze(self, owner, period):
        real, expected = self.alerts[owner]
        action = partial(apply_snooze, period=period)
        apply_to_alerts(user_id=real.user_id, ids=[real.pk], action=action, now=self.clock.now)
        expected.snoozed_until = self.clock.now + period

    def _send(self, shop, cents, at, *, is_lapse=False):
        sender = {"merchant": self.shops[shop], "now": self.clock.now}
        if cents is None:
            withdraw_offers(wine_ids=[self.wine.pk], at=at, why="gone", is_lapse=is_lapse, **sender)
        else:
            seen = PriceObservation(self.wine.pk, Decimal(cents) / 100, at)
            record_observations(observations=[seen], attributes={}, newly_listed=[seen.wine_terms], **sender)

    def _compare(self, reports):
        run_pending("price-history", "search-index")
        offers = [offer for email in take_emails("alert-matching", "search-alerts") for offer in read_offers(email)]
        assert sorted(offers) == sorted((each.owner, each.wine, each.cents) for each in reports), reports


@contextmanager
def new_history():
    """Undoes the history afterwards. Uses a savepoint, since a job refuses to run inside `atomic`."""
    savepoint = connection.savepoint()
    try:
        with pytest.MonkeyPatch.context() as monkeypatch:
            yield History(SiteClock(monkeypatch))
    finally:
        connection.savepoint_rollback(savepoint)


@pytest.fixture(autouse=True)
def _with_cooldown(_no_cooldown, settings):
    settings.ALERT_COOLDOWN = COOLDOWN


@pytest.mark.slow
@pytest.mark.sampled
# Shrinking a failed history would take many minutes.
@settings(max_examples=soak.number(6, 200), derandomize=True, phases=[Phase.explicit, Phase.generate])
@given(steps=st.lists(STEPS, min_size=12, max_size=24))
# The end of a snooze is no news, a lapse loses no drop that waits, and the shop that stands in is no rise.
@example(steps=[("change", A, 9_000), ("snooze", "target", WEEK)])
@example(steps=[("change", A, 9_990), ("change", A, 10_001), ("change", A, 10_000), ("snooze", "target", COOLDOWN)])
@example(steps=[("change", A, 9_000), ("change", A, 10_000), ("change", A, 9_000), ("lapse", A), ("change", A, 9_000)])
@example(steps=[("change", A, 9_501), ("change", B, 10_000), ("wait", WEEK), ("lapse", A), ("change", A, 9_500)])
# An email that has not left yet gets the better price of another shop.
@example(steps=[("lag", [(B, 9_500), (A, 9_025)], 200)])
# A return that is held back outlasts a lapse, also if it is due meanwhile.
@example(steps=[("change", A, 9_000), ("change", A, None), ("change", A, 9_000), ("lapse", A), ("change", A, 9_000)])
@example(steps=[("snooze", "back", WEEK), ("change", A, 9_000), ("lapse", A), ("wait", MONTH), ("change", A, 9_000)])
# A lapse does not move the price from which a drop is measured.
@example(steps=[("change", B, 10_001), ("change", B, 9_990), ("change", A, 10_000), ("lapse", B), ("change", B, 9_500)])
# Nor does an offer that stands in for the lapsed one, and rises in steps.
@example(
    steps=[
        ("change", A, 9_000),
        ("lapse", A),
        ("change", B, 10_001),
        ("change", B, 12_000),
        ("wait", WEEK),
        ("change", A, 9_000),
    ]
)
# The same holds for an offer that lapsed above the target.
@example(
    steps=[
        ("change", A, 9_990),
        ("change", A, 10_001),
        ("lapse", A),
        ("change", B, 15_000),
        ("change", A, 10_000),
    ]
)
def test_alerts_match_the_reference_for_random_histories(steps):
    with new_history() as history:
        for step in steps:
            note(str(step))
            history.take(*step)
        history.wait(MONTH)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("before", "during"),
    [
        pytest.param([], [("change", A, 9_000), ("lapse", A)], id="arrival"),
        pytest.param([], [("change", A, 9_000), ("lapse", A), ("wait", MONTH)], id="the snooze ends first"),
        pytest.param([("change", A, 10_001)], [("change", A, 10_000), ("lapse", A)], id="crossing"),
        pytest.param([("change", B, 10_001)], [("change", A, 10_000), ("lapse", A)], id="with a stand-in"),
        pytest.param([("change", A, 10_000)], [("lapse", A), ("change", B, 10_000)], id="new shop"),
        pytest.param([("change", A, 10_000)], [("lapse", A)], id="no news"),
        pytest.param([("change", A, 10_000)], [("change", A, None)], id="a return is no news"),
    ],
)
def test_the_news_of_a_snooze_outlasts_a_lapse(before, during):
    snoozes = [("snooze", owner, WEEK) for owner in ("target", "any", "search", "any-search")]
    with new_history() as history:
        for step in [*before, *snoozes, *during, ("change", A, 10_000), ("wait", WEEK)]:
            history.take(*step)
