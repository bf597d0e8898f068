"""Tests intake, claim and every handler at each crash point: nothing is half-applied, no acknowledged message is lost,
and each effect happens once after the work is repeated.
"""

import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from django.db import transaction
from django.test import Client
from django.utils import timezone

from alerts.events import ALERT_CREATED
from alerts.models import Alert, Decision, Notification
from jobs.messages import NewMessage
from jobs.models import DeadLetter, Delivery, LoggedMessage, ProcessedMessage, Subscription
from jobs.outbox import publish
from jobs.subscriptions import External, load_routes
from jobs.worker.process.draining import drain
from pricing.events import PRICE_CHANGED
from pricing.feeds.credentials import create_key
from pricing.models import AnyOffer, PriceHistory
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.faults import mail_server
from tests.faults.crash import Points, sweep
from tests.helpers.cast import NOW, alert, merchant, price, wine
from tests.helpers.mailers import use_email_backend
from tests.helpers.soak import SOAK

pytestmark = [
    pytest.mark.sampled,
    pytest.mark.django_db(transaction=True),
    # The parallel test runner has threads. Forked children end by os._exit or by their alarm, and wait for none of
    # them.
    pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning"),
    pytest.mark.slow,
]


@pytest.fixture(autouse=True)
def _mail(tmp_path: Path, settings: Any) -> Iterator[None]:
    use_email_backend(settings, mail_server.BACKEND)
    mail_server.begin(tmp_path / "accepted")
    yield
    mail_server.begin(None)


def let_leases_end() -> None:
    Delivery.objects.update(visible_at=timezone.now() - timedelta(seconds=1))


def drain_all() -> None:
    """Works until nothing is left, as workers do that find crashed deliveries one by one."""
    for _ in range(20):
        let_leases_end()
        drain()
        if not Delivery.objects.exists():
            return
    raise AssertionError("the queue does not empty")


def drained(*names: str) -> Any:
    def act(points: Points) -> None:
        mail_server.points = points
        drain(names)

    return act


def ledger(consumer: str) -> set[str]:
    return set(ProcessedMessage.objects.filter(consumer_name=consumer).values_list("event_id", flat=True))


def waiting(subscription: str) -> set[str]:
    return set(Delivery.objects.filter(subscription__name=subscription).values_list("event_id", flat=True))


@pytest.mark.parametrize("wines", [(1, 2), (1,)], ids=["several prices", "a single price"])
def test_intake_dies_at_every_point(wines: tuple[int, ...]) -> None:
    count = len(wines)
    body = json.dumps(
        {
            "observations": [
                {"wine_id": f"wn_{n}", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
                for n in wines
            ]
        }
    )

    for n in wines:
        wine(str(n))
    key = create_key(merchant=merchant(), note="", now=timezone.now())[1]

    def post() -> Any:
        return Client().post(
            "/feeds/v1/price-changes",
            data=body,
            content_type="application/json",
            headers={"Authorization": f"Bearer {key}", "Idempotency-Key": "the-same-each-time"},
        )

    subscribed = sum(PRICE_CHANGED in route.subscribed_types for route in load_routes().values())
    everything = count, count, count * subscribed

    def all_or_nothing() -> None:
        counts = AnyOffer.objects.count(), LoggedMessage.objects.count(), Delivery.objects.count()
        assert counts in {(0, 0, 0), everything}, counts

    def retry() -> None:
        answer = post()
        assert answer.status_code == 202, answer.content

    def check_end(where: str) -> None:
        counts = AnyOffer.objects.count(), LoggedMessage.objects.count(), Delivery.objects.count()
        assert counts == everything, (where, counts)

    sweep(act=lambda _: post(), check_after_crash=all_or_nothing, recover=retry, check_end=check_end)


def test_price_history_dies_at_every_point() -> None:
    events = [price(amount, minutes=n).event_id for n, amount in enumerate(["189.00", "154.00", "161.00"])]

    def whole() -> None:
        written = set(PriceHistory.objects.values_list("event_id", flat=True))
        assert written == ledger("price-history") == set(events) - waiting("price-history")

    def check_end(where: str) -> None:
        assert list(PriceHistory.objects.order_by("id").values_list("event_id", flat=True)) == events, where
        assert not DeadLetter.objects.exists()

    sweep(
        act=drained("price-history"),
        check_after_crash=whole,
        recover=drain_all,
        check_end=check_end,
        reset=mail_server.forget,
    )


def test_alert_matching_dies_at_every_point() -> None:
    alert("160.00")
    fresh = alert("170.00", state="pending", owner="bob")
    created = [price("154.00", old="189.00").event_id]
    with transaction.atomic():
        created += publish([NewMessage(ALERT_CREATED, "wn_4417", {"alert_id": fresh.pk, "wine_id": "wn_4417"})])

    def whole() -> None:
        decided = set(Notification.objects.values_list("event_id", flat=True))
        commanded = {m.body["event_id"] for m in LoggedMessage.objects.filter(type="send_alert_email")}
        fired = Alert.objects.filter(state="fired").count()
        assert decided == commanded == ledger("alert-matching") == set(created) - waiting("alert-matching")
        assert fired == len(decided) == Decision.objects.count()

    def check_end(where: str) -> None:
        whole()
        assert Notification.objects.filter(state="sent").count() == 2, where
        assert len(mail_server.accepted()) == len(set(mail_server.accepted())) == 2, where

    sweep(
        act=drained("alert-matching"),
        check_after_crash=whole,
        recover=drain_all,
        check_end=check_end,
        reset=mail_server.forget,
    )


@pytest.mark.parametrize("dying", ["alert-matching", "found-wines", "notification-delivery"])
def test_a_list_gives_one_email_wherever_a_worker_dies(dying: str) -> None:
    steps = ["search-index", "search-alerts", "alert-matching", "found-wines", "notification-delivery"]
    Subscription.objects.filter(name=dying).update(partitions=1)
    wines = [wine("1"), wine("2")]
    for each in wines:
        alert("160.00", wine=each)
    observations = [PriceObservation(each.pk, Decimal(154), NOW) for each in wines]
    record_observations(merchant=merchant(), observations=observations, attributes={}, now=NOW)
    for step in steps[: steps.index(dying)]:
        drain([step])
    commands = LoggedMessage.objects.filter(type__in=["send_alert_email", "send_wine_list_email"])

    def whole() -> None:
        held = Notification.objects.filter(report_after__isnull=False).count()
        assert Notification.objects.count() == len(ledger("alert-matching")) == held + 2 * commands.count()
        assert not held or waiting("found-wines"), "nothing would report them"

    def check_end(where: str) -> None:
        whole()
        assert Notification.objects.filter(state="sent").count() == 2, where
        assert len(set(mail_server.accepted())) == 1, where
        assert len(mail_server.accepted()) <= (2 if dying == "notification-delivery" else 1), where

    sweep(act=drained(dying), check_after_crash=whole, recover=drain_all, check_end=check_end, reset=mail_server.forget)


def test_notification_delivery_dies_at_every_point(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The only gap: the mail server accepts an email, and the process dies before its commit. The test counts it."""
    repeated: list[str] = []
    route = load_routes()["notification-delivery"]
    assert isinstance(route.handler, External)
    # Sends one email at a time, so that each run meets the same points in the same order.
    monkeypatch.setitem(load_routes(), route.name, replace(route, handler=replace(route.handler, at_once=1)))

    # Uses one partition, since the partitions of the alerts would decide the number of claims.
    Subscription.objects.filter(name=route.name).update(partitions=1)
    alert("160.00")
    alert("170.00", owner="bob")
    price("154.00")
    drain(["price-history", "alert-matching"])

    def whole() -> None:
        sent = {n.event_id for n in Notification.objects.filter(state="sent")}
        assert Notification.objects.filter(state="sent").count() == len(ledger("notification-delivery"))
        assert len(set(mail_server.accepted())) >= len(sent)

    def check_end(where: str) -> None:
        mails = mail_server.accepted()
        assert len(set(mails)) == 2, (where, "a mail is missing")
        assert len(mails) <= 3, (where, "only what was under way may go out again")
        if len(mails) > 2:
            repeated.append(where)
        assert Notification.objects.filter(state="sent").count() == 2
        assert not DeadLetter.objects.exists()

    sweep(
        act=drained("notification-delivery"),
        check_after_crash=whole,
        recover=drain_all,
        check_end=check_end,
        reset=mail_server.forget,
    )
    with capsys.disabled():
        print(f"  a mail went out twice (same Message-ID) after a crash {', '.join(repeated) or 'nowhere'}")
    assert repeated or not SOAK, "the window exists; a sweep that does not meet it is not looking"
