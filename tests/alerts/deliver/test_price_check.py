"""Prices that change between the decision and the email: what is sent says what is true, or nothing is sent."""

from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any

import pytest
from django.core import mail
from django.core.mail import EmailMultiAlternatives
from django.core.mail.backends import locmem
from django.db import connection
from django.test import Client, override_settings
from django.test.utils import CaptureQueriesContext
from django.urls import reverse
from django.utils import timezone

from alerts import services
from alerts.deliver.email import handler as email_handler
from alerts.models import Alert, AtomFeed, Notification
from alerts.services import AlertRequest
from alerts.views.inbox import count_unread
from jobs.dead_letters import redrive
from jobs.dead_letters import services as dead_letters
from jobs.dead_letters.filters import Selection
from jobs.errors import UnknownOutcomeError
from jobs.models import Breaker, DeadLetter, Delivery
from jobs.models.dead_letters import DeadLetterDecision
from jobs.worker.external import consumer as external_consumer
from jobs.worker.external import executor as external_executor
from jobs.worker.process.draining import drain
from pricing.models import AnyOffer
from tests.helpers.alerts.outage import let_pass, wait_for_end
from tests.helpers.cast import alert, merchant, price, wine
from tests.helpers.pages.html import Page

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


class Provider:
    """An email provider that can fail before or after it has accepted an email."""

    def __init__(self) -> None:
        self.before: Exception | None = None
        self.after: Exception | None = None
        self.attempts: list[EmailMultiAlternatives] = []

    def send(self, messages: Any) -> int:
        (email,) = messages
        self.attempts.append(email)
        if self.before:
            raise self.before
        mail.outbox.append(email)
        if self.after:
            raise self.after
        return 1


@pytest.fixture(autouse=True)
def provider(monkeypatch: pytest.MonkeyPatch, settings: Any) -> Iterator[Provider]:
    mail.outbox = []
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    settings.BREAKER_FIRST_WAIT = settings.BREAKER_LONGEST_WAIT = timedelta(hours=1)  # `wait_for_end` ends it
    monkeypatch.setattr(external_consumer, "BREAKER_POLL_SECONDS", 0.001)
    made = Provider()
    monkeypatch.setattr(locmem.EmailBackend, "send_messages", lambda _, messages: made.send(messages))
    yield made
    Breaker.objects.all().delete()


@pytest.fixture
def outage(provider: Provider) -> Callable[[], None]:
    """The provider is down. Call it to bring it back and send what waits."""
    provider.before = ConnectionRefusedError()

    def end() -> None:
        provider.before = None
        for _ in range(6):
            wait_for_end()
            drain()

    return end


def subjects() -> list[str]:
    return [sent.subject.removeprefix("Ch. Montrose 2016 was ").replace(" on 14 Mar", "") for sent in mail.outbox]


def log_of(price_alert: Alert) -> str:
    client = Client()
    client.force_login(price_alert.user)
    return Page(client.get(reverse("alert", args=[price_alert.pk])).content.decode()).words


def change_price(amount: str, minutes: int, **options: Any) -> None:
    price(amount, minutes=minutes, **options)
    drain()


def test_after_an_outage_the_email_has_the_price_as_it_is_then(outage: Any) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    change_price("152.00", 2)
    change_price("150.00", 3)
    assert not mail.outbox
    outage()
    assert subjects() == ["$150.00 at Merchant X, below your $160.00"]
    assert "$154.00" not in str(mail.outbox[0].body)
    assert "9:15 AM UTC" in str(mail.outbox[0].body), "since when it has been that price"
    price_alert.refresh_from_db()
    assert (price_alert.state, str(price_alert.last_notified_price)) == ("fired", "150.00")
    assert "Below your price Email sent. The price had changed to $150.00 at Merchant X." in log_of(price_alert)
    assert "emailed" not in log_of(price_alert), "of prices that were not"


def test_a_price_that_no_longer_qualifies_is_not_sent_and_the_next_one_is_matched_normally(
    outage: Any, provider: Provider
) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    change_price("189.00", 2)
    outage()
    assert not mail.outbox
    assert "Email not sent. By then the price was $189.00." in log_of(price_alert)
    price_alert.refresh_from_db()
    assert (price_alert.state, price_alert.last_notified_price, price_alert.last_notified_at) == ("armed", None, None)
    change_price("155.00", 3)
    assert subjects() == ["$155.00 at Merchant X, below your $160.00"], "however soon after the first"
    assert Notification.objects.filter(withdrawn=True).count() == 1


def test_what_was_not_sent_is_in_no_inbox_and_no_feed(outage: Any) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    change_price("189.00", 2)
    outage()
    token = services_feed(price_alert.user_id)
    client = Client()
    client.force_login(price_alert.user)
    assert "$154.00" not in client.get(reverse("notifications")).content.decode()
    assert "$154.00" not in client.get(reverse("atom-feed", args=[token])).content.decode()
    assert count_unread(user_id=price_alert.user_id) == 0


def services_feed(user_id: int) -> str:
    from alerts.deliver.channels import services as channels

    token = channels.open_feed(user_id=user_id, now=timezone.now())
    assert AtomFeed.objects.exists()
    return token


def test_a_further_fall_that_ended_leaves_the_last_email_as_the_last(provider: Provider) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    price_alert.refresh_from_db()
    before = price_alert.last_notified_at
    provider.before = ConnectionRefusedError()
    change_price("140.00", 2)
    change_price("150.00", 3)
    provider.before = None
    wait_for_end()
    drain()
    assert subjects() == ["$154.00 at Merchant X, below your $160.00"]
    price_alert.refresh_from_db()
    assert (price_alert.state, str(price_alert.last_notified_price), price_alert.last_notified_at) == (
        "fired",
        "154.00",
        before,
    )
    reason = "Email not sent. By then the price was $150.00. Only 2.6% less than $154.00, the price of your last alert."
    assert reason in log_of(price_alert)
    change_price("146.00", 4)
    assert subjects()[1:] == ["$146.00 at Merchant X, below your $160.00"], "5% less than what was emailed"


@pytest.mark.cases(1)
@pytest.mark.parametrize("newest_first", [False, True])
def test_several_falls_during_an_outage_make_one_email(outage: Any, newest_first: bool) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    change_price("140.00", 2)
    change_price("130.00", 3)
    assert Notification.objects.count() == 3
    if newest_first:
        newest = Delivery.objects.filter(subscription__name="notification-delivery").latest("message_id")
        Delivery.objects.exclude(pk=newest.pk).update(visible_at=timezone.now() + timedelta(days=30))
    outage()
    assert subjects() == ["$130.00 at Merchant X, below your $160.00"]
    assert log_of(price_alert).count("Email not sent. There was a newer price by then.") == 2
    price_alert.refresh_from_db()
    assert str(price_alert.last_notified_price) == "130.00"


@pytest.mark.expensive
def test_several_falls_that_all_ended_return_the_alert_to_the_time_before_them(outage: Any) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    change_price("140.00", 2)
    change_price("170.00", 3)
    outage()
    assert not mail.outbox
    price_alert.refresh_from_db()
    assert (price_alert.state, price_alert.last_notified_price) == ("armed", None)


def test_a_price_that_came_down_again_is_sent_although_it_replaces_a_further_drop() -> None:
    alert("160.00")
    change_price("154.00", 1)
    with override_settings(ALERT_COOLDOWN=timedelta(0)):
        for minutes, amount in enumerate(["140.00", "170.00", "154.00", "155.00"], start=2):
            price(amount, minutes=minutes)
            drain(["alert-matching"])
        drain()
    assert [subject[:7] for subject in subjects()] == ["$154.00", "$155.00"]


@pytest.mark.parametrize("kind", ["threshold", "low", "back"])
def test_a_wine_that_sold_out_is_not_announced(outage: Any, kind: str) -> None:
    price("200.00")
    if kind == "back":
        AnyOffer.objects.update(withdrawn_at=timezone.now())
    drain()
    price_alert = alert("160.00" if kind == "threshold" else None, kind=kind)
    price("154.00", minutes=1)
    AnyOffer.objects.update(withdrawn_at=None)
    drain()
    AnyOffer.objects.update(withdrawn_at=timezone.now())
    outage()
    assert not mail.outbox
    assert "Email not sent. It was no longer on offer by then." in log_of(price_alert)


@pytest.mark.parametrize(("now", "expected"), [("150.00", 1), ("156.00", 0)])
def test_a_new_low_is_still_one_when_it_is_sent(outage: Any, now: str, expected: int) -> None:
    change_price("200.00", 0)
    alert(None, kind="low")
    change_price("154.00", 1)
    change_price(now, 2)
    outage()
    assert subjects() == [f"${now} at Merchant X, the lowest price we’ve seen"][:expected]


def test_a_lower_price_elsewhere_is_the_one_in_the_email(outage: Any) -> None:
    alert("160.00")
    only_there = alert("155.00", merchant=merchant())
    change_price("154.00", 1)
    change_price("149.00", 2, at=merchant("9", "Merchant Y"))
    outage()
    assert subjects() == ["$149.00 at Merchant Y, below your $160.00"]
    text = " ".join(str(mail.outbox[0].body).split())
    assert "Your other alerts for this wine: - $154.00 at Merchant X, below your $155.00: http" in text
    assert f"/alerts/{only_there.pk}" in text


@pytest.mark.parametrize("lost", [UnknownOutcomeError("lost"), "crash"])
def test_after_an_unknown_outcome_the_same_email_is_sent_again_whatever_the_price(
    provider: Provider, lost: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The provider has accepted the email, and we do not know."""
    alert("160.00")
    price("154.00", minutes=1)
    with monkeypatch.context() as patch:
        if lost == "crash":
            patch.setattr(external_executor.ExternalExecutor, "_acknowledge", lambda *_: None)
        else:
            provider.after = lost
        drain()
    provider.after = None
    change_price("189.00", 2)
    provider.before = ConnectionRefusedError()  # which says nothing about the first attempt
    wait_for_end()
    drain()
    provider.before = None
    for _ in range(3):
        wait_for_end()
        drain()
    assert len(provider.attempts) >= 3
    assert len(mail.outbox) == 2
    assert len({bytes_of(each) for each in provider.attempts}) == 1
    assert Notification.objects.get().state == "sent"


def bytes_of(email: EmailMultiAlternatives) -> tuple[Any, ...]:
    return email.subject, email.body, str(email.alternatives), tuple(email.to), tuple(email.extra_headers.items())


def dead_letter_email(provider: Provider, settings: Any) -> None:
    settings.OUTAGE_RETRY_PERIOD = timedelta(0)
    provider.before = ConnectionRefusedError()
    for _ in range(12):
        drain(["notification-delivery"])
        wait_for_end()
    assert DeadLetter.objects.get().subscription_name == "notification-delivery"


def test_an_email_that_was_dead_lettered_has_the_price_of_the_day_it_is_redriven(
    provider: Provider, settings: Any
) -> None:
    alert("160.00")
    price("154.00", minutes=1)
    drain(["alert-matching"])
    dead_letter_email(provider, settings)
    change_price("148.00", 2)
    provider.before = None
    done = dead_letters.redrive(
        selection=Selection(subscription="notification-delivery"),
        kind=DeadLetterDecision.REDRIVE,
        by="on-call",
        note="the provider is back",
        now=timezone.now(),
    )
    assert done.redrive is not None
    redrive.step(done.redrive.pk)
    let_pass(timedelta(days=1))
    drain()
    assert subjects() == ["$148.00 at Merchant X, below your $160.00"]


@pytest.mark.expensive
def test_a_dead_lettered_email_is_no_longer_shown_as_sending(provider: Provider, settings: Any) -> None:
    price_alert = alert("160.00")
    price("154.00", minutes=1)
    drain(["alert-matching"])
    client = Client()
    client.force_login(price_alert.user)
    pages = [reverse("alert", args=[price_alert.pk]), reverse("notifications")]
    for page in pages:
        assert "Sending email" in client.get(page).content.decode()
    dead_letter_email(provider, settings)
    Notification.objects.update(created_at=timezone.now() - settings.ALERT_PROMISE)
    for page in pages:
        assert "Email not sent yet" in client.get(page).content.decode()


@pytest.mark.expensive
@pytest.mark.parametrize("way", ["pause", "delete"])
def test_an_alert_that_was_turned_off_before_the_email_begins_anew(outage: Any, way: str) -> None:
    price_alert, now = alert("160.00"), timezone.now()
    change_price("154.00", 1)
    if way == "pause":
        services.pause(alert=price_alert, now=now)
    else:
        services.delete_alert(alert=price_alert, now=now)
    outage()
    assert not mail.outbox
    if way == "pause":
        services.resume(alert=price_alert, now=now)
    else:
        services.restore(user_id=price_alert.user_id, ids=[price_alert.pk], now=now)
    drain()
    assert subjects() == ["$154.00 at Merchant X, below your $160.00"]


@pytest.mark.parametrize(
    ("target", "expected"), [("150.00", []), ("155.00", ["$154.00 at Merchant X, below your $155.00"])]
)
def test_an_alert_that_was_changed_sends_only_what_it_asks_for_now(
    outage: Any, target: str, expected: list[str]
) -> None:
    price_alert = alert("160.00")
    change_price("154.00", 1)
    services.change_alert(alert=price_alert, alert_request=AlertRequest(target=_decimal(target)), now=timezone.now())
    drain(["alert-matching"])
    outage()
    assert subjects() == expected


def _decimal(text: str) -> Any:
    from decimal import Decimal

    return Decimal(text)


def test_a_price_that_changes_while_it_is_checked_is_seen(outage: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """The first look sees a new price. By the time that the alert is locked, there is another."""
    from alerts.deliver import price_check

    alert("160.00")
    change_price("154.00", 1)
    change_price("153.00", 2)
    check_again = price_check._check_again

    def change_first(*args: Any, **options: Any) -> Any:
        price("151.00", minutes=3)
        return check_again(*args, **options)

    monkeypatch.setattr(price_check, "_check_again", change_first)
    outage()
    assert subjects() == ["$151.00 at Merchant X, below your $160.00"]


@pytest.mark.expensive
def test_a_batch_of_any_size_makes_the_same_number_of_queries() -> None:
    def cost(number: int) -> int:
        for each in range(number):
            bottle = wine(f"{number}_{each}")
            alert("160.00", wine=bottle)
            price("150.00", of=bottle)
        drain(["alert-matching"])
        commands = Delivery.objects.filter(subscription__name="notification-delivery").order_by("pk")
        messages = [_message(each) for each in commands]
        with CaptureQueriesContext(connection) as queries:
            assert None not in email_handler.prepare(messages)
        Delivery.objects.all().delete()
        return len(queries)

    few = cost(2)
    assert cost(30) == few
    assert few <= 8


def _message(delivery: Delivery) -> Any:
    from jobs.messages import Message, dumps
    from jobs.models import LoggedMessage

    logged = LoggedMessage.objects.get(id=delivery.message_id)
    return Message(delivery.pk, logged.pk, logged.event_id, logged.type, logged.key, dumps(logged.body), None, "", 1)
