"""Daily summaries, and what summaries and weekly digests say about prices that change before they are sent."""

from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.core import mail
from django.core.mail.backends import locmem
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from alerts.deliver.digest import generate
from alerts.deliver.digest import handler as digest_handler
from alerts.deliver.email.unsubscribe import Scope, UnsubscribeRequest, unsubscribe
from alerts.models import Alert, Digest, DigestWeek, Notification
from jobs.errors import UnknownOutcomeError
from jobs.messages import Message
from jobs.models import Breaker
from jobs.worker.process.draining import drain
from pricing.models import AnyOffer
from tests.helpers.alerts.digests import SLOT, fell, fenced, make, watcher
from tests.helpers.alerts.market import sell
from tests.helpers.alerts.outage import wait_for_end
from tests.helpers.alerts.summaries import FRIDAY, DailyRun, collect, run_daily, subscriber
from tests.helpers.cast import NOW, alert, price, wine

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _mailbox(settings: Any) -> Iterator[None]:
    mail.outbox = []
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    settings.BREAKER_FIRST_WAIT = settings.BREAKER_LONGEST_WAIT = timedelta(hours=1)  # `wait_for_end` ends it
    yield
    Breaker.objects.all().delete()


@pytest.mark.slow
def test_the_summary_has_the_price_of_the_time_it_is_sent() -> None:
    subscriber()
    price_alert = alert("160.00")
    collect()
    collect("150.00", minutes=1)
    assert not mail.outbox
    assert run_daily(FRIDAY.replace(hour=8)) == ["Ch. Montrose 2016 is at your price"]
    assert "$150.00 at Merchant X" in str(mail.outbox[0].body)
    assert "$154.00" not in str(mail.outbox[0].body)
    assert Notification.objects.get().state == "sent"
    price_alert.refresh_from_db()
    assert str(price_alert.last_notified_price) == "150.00"


@pytest.mark.slow
def test_without_a_price_that_holds_there_is_no_summary_and_the_alert_begins_anew() -> None:
    subscriber()
    price_alert = alert("160.00")
    collect()
    price("189.00", minutes=1)
    drain()
    assert run_daily(FRIDAY.replace(hour=8)) == []
    assert not Digest.objects.exists()
    price_alert.refresh_from_db()
    assert (price_alert.state, price_alert.last_notified_at) == ("armed", None)
    collect("155.00", minutes=2)
    assert run_daily((FRIDAY + timedelta(days=1)).replace(hour=8)) == ["Ch. Montrose 2016 is at your price"]


@pytest.mark.slow
@pytest.mark.parametrize("now", ["150.00", "189.00"])
def test_a_summary_that_waits_for_the_provider_is_checked_again(monkeypatch: pytest.MonkeyPatch, now: str) -> None:
    subscriber()
    price_alert = alert("160.00")
    collect()

    def refuse(*_: Any) -> int:
        raise ConnectionRefusedError

    with monkeypatch.context() as patch:
        patch.setattr(locmem.EmailBackend, "send_messages", refuse)
        assert run_daily(FRIDAY.replace(hour=8)) == []
    assert Digest.objects.exists()
    price(now, minutes=1)
    drain(["alert-matching"])
    for _ in range(3):
        wait_for_end()
        drain()
    if now == "150.00":
        assert "$150.00 at Merchant X" in str(mail.outbox[0].body)
    else:
        assert not mail.outbox
        assert not Digest.objects.exists(), "the inbox shows no empty summary"
        price_alert.refresh_from_db()
        assert (price_alert.state, price_alert.last_notified_at) == ("armed", None)


@pytest.mark.slow
def test_after_an_unknown_outcome_the_same_summary_is_sent_again(monkeypatch: pytest.MonkeyPatch) -> None:
    subscriber()
    alert("160.00")
    collect()
    sent: list[Any] = []

    def accept_and_fall_silent(_: Any, messages: Any) -> int:
        sent.extend(messages)
        raise UnknownOutcomeError("no answer")

    with monkeypatch.context() as patch:
        patch.setattr(locmem.EmailBackend, "send_messages", accept_and_fall_silent)
        run_daily(FRIDAY.replace(hour=8))
    collect("189.00", minutes=1)
    assert run_daily((FRIDAY + timedelta(days=1)).replace(hour=8)) == [], "the next summary leaves the alert out"
    wait_for_end()
    drain()
    (again,) = mail.outbox
    assert (again.subject, again.body, again.extra_headers) == (sent[0].subject, sent[0].body, sent[0].extra_headers)
    assert Notification.objects.get().state == "sent"


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("zone", "offset"), [("Pacific/Auckland", 13), ("Asia/Tokyo", 9), ("UTC", 0), ("Pacific/Honolulu", -10)]
)
def test_days_are_those_of_the_persons_time_zone(zone: str, offset: int) -> None:
    """Their Tuesday is a Monday in UTC, or the other way round."""
    subscriber(zone=zone)
    got = {}
    for day in range(4):  # from Saturday to Tuesday
        alert("160.00", wine=wine(str(day)))
        collect(number=str(day))
        local = (FRIDAY + timedelta(days=day + 1)).replace(hour=8)
        got[f"{local:%A}"] = len(run_daily(local - timedelta(hours=offset)))
    assert got == {"Saturday": 1, "Sunday": 1, "Monday": 1, "Tuesday": 1}
    assert Digest.objects.latest("pk").monday == date(2026, 3, 17)


@pytest.mark.slow
def test_who_gets_no_weekly_digest_gets_the_summary_on_mondays_too() -> None:
    user = subscriber()
    unsubscribe(UnsubscribeRequest(Scope.DIGEST, user.pk), now=NOW)
    alert("160.00")
    collect()
    assert len(run_daily(datetime(2026, 3, 16, 8, tzinfo=UTC))) == 1


def test_the_weekly_digest_has_the_prices_of_the_time_it_is_sent() -> None:
    fell(before="200.00", now="164.00")
    fell("2", before="90.00", now="80.00")
    close = watcher(target="150.00")
    met = watcher(number="2", target="85.00")
    for price_alert, amount in ((close, "149.00"), (met, "80.00")):
        Notification.objects.create(
            alert=price_alert,
            event_id="evt_1",
            state="sent",
            settled_at=SLOT,
            new_price=amount,
            target=price_alert.target,
            merchant_name="Merchant X",
            occurred_at=SLOT,
            created_at=SLOT - timedelta(days=1),
        )
    assert make() == 1
    AnyOffer.objects.filter(wine=wine()).update(price_usd="170.00", seen_at=timezone.now())
    AnyOffer.objects.filter(wine=wine("2")).update(price_usd="95.00")
    drain()
    (message,) = mail.outbox
    text = " ".join(str(message.body).split())
    assert message.subject == "Your week: Ch. Montrose 2016 is reduced by 15%"
    assert "$170.00 at Merchant X, usually $200.00 (15% less)" in text
    assert "$170.00 is 13% above your price $150.00" in text
    for outdated in ("$164.00", "$149.00", "$80.00", "YOUR ALERTS"):
        assert outdated not in text


@pytest.mark.expensive
def test_people_who_get_alerts_weekly_get_all_of_them(settings: Any) -> None:
    settings.DIGEST_LINES = 2
    subscriber("weekly")
    for number in range(4):
        alert("160.00", wine=wine(str(number)))
        collect(number=str(number))
    Notification.objects.update(created_at=SLOT - timedelta(days=2))
    Alert.objects.update(last_notified_at=SLOT - timedelta(days=2))
    assert make() == 1
    drain()
    assert str(mail.outbox[0].body).count("$154.00 at Merchant X") == 4
    assert set(Notification.objects.values_list("state", flat=True)) == {"sent"}


@pytest.mark.expensive
def test_sending_makes_the_same_queries_for_few_and_many_digests() -> None:
    fell()

    def cost(names: list[str]) -> int:
        Digest.objects.all().delete()
        DigestWeek.objects.all().delete()
        for name in names:
            watcher(name, target="150.00")
            watcher(name, target="170.00")
            Notification.objects.create(
                alert=Alert.objects.latest("pk"), event_id="e", new_price="164.00", merchant_name="X", target="170.00",
                occurred_at=SLOT, created_at=SLOT - timedelta(days=1), state="sent", settled_at=SLOT,
            )  # fmt: skip
        make()
        ids = Digest.objects.values_list("pk", flat=True)
        messages = [Message(pk, pk, "", "", "", f'{{"digest_id": {pk}}}', None, "", 1) for pk in ids]
        with CaptureQueriesContext(connection) as queries:
            assert None not in digest_handler.prepare(messages)
        assert len(messages) >= len(names)
        return len(queries)

    assert cost(["a", "b"]) == cost([f"p{number}" for number in range(20)])


@pytest.mark.slow
def test_a_summary_that_nobody_wants_any_more_takes_its_alerts_along() -> None:
    user = subscriber()
    alert("160.00")
    collect()
    generate.run_daily(DailyRun(FRIDAY.replace(hour=8)))  # type: ignore[arg-type]
    unsubscribe(UnsubscribeRequest(Scope.ALERTS, user.pk), now=timezone.now())
    drain()
    assert not mail.outbox
    assert (Digest.objects.get().state, Notification.objects.get().state) == ("unwanted", "unwanted")


@pytest.mark.slow
def test_a_summary_names_an_offer_once_however_many_alerts_it_meets() -> None:
    user = subscriber()
    alert("160.00")
    alert("170.00")
    price("154.00")
    drain()
    with fenced():
        generate.create_summaries([user.pk], day=FRIDAY.date(), now=timezone.now())
    drain()
    (summary,) = mail.outbox
    assert summary.body.count("$154.00 at Merchant X") == 1
    assert list(Notification.objects.values_list("state", flat=True)) == ["sent", "sent"]


@pytest.mark.slow
def test_a_summary_says_why_an_alert_without_a_price_reports_a_wine() -> None:
    user = subscriber()
    sell("US", "200.00", days_ago=30)
    drain()
    alert(None, kind="any")
    sell("US", "150.00")
    drain()
    with fenced():
        generate.create_summaries([user.pk], day=FRIDAY.date(), now=timezone.now())
    drain()
    (summary,) = mail.outbox
    assert "25% below its usual price\n  Usually $200.00; this is the lowest price we’ve seen\n" in summary.body


@pytest.mark.slow
@pytest.mark.parametrize(("zone", "offset"), [("America/New_York", -4), ("Australia/Sydney", 11)])
def test_the_daily_summary_comes_at_its_hour_on_mondays_beside_the_weekly_one(zone: str, offset: int) -> None:
    user = subscriber(zone=zone)
    alert("160.00")
    collect()
    Notification.objects.update(created_at=SLOT - timedelta(days=1))

    def send_weekly() -> None:
        assert make(lambda *_, **__: {user.pk: ("USD", Decimal(200), Decimal(100))}) == 1
        drain()

    if offset < 0:
        send_weekly()
    assert run_daily(SLOT - timedelta(hours=offset)) == ["Ch. Montrose 2016 is at your price"]
    if offset > 0:
        send_weekly()
    assert sorted(Digest.objects.values_list("days", "state")) == [(1, "sent"), (7, "sent")]
