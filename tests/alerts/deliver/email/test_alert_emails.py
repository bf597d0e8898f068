"""The emails about alerts, and their delivery."""

import smtplib
from collections.abc import Iterator
from email import message_from_bytes, policy
from email.message import EmailMessage
from types import SimpleNamespace
from typing import Any

import pytest
from django.core import mail
from django.core.mail import EmailMultiAlternatives
from django.core.mail.backends import locmem

from alerts.deliver.email.compose import compose
from alerts.models import Alert, Notification, Suppression
from jobs.models import DeadLetter, Delivery
from jobs.worker.process.draining import drain
from pricing.models import Merchant
from tests.helpers.cast import alert, merchant, person, price, wine
from tests.helpers.pages.html import rows
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture(autouse=True)
def outbox() -> Iterator[None]:
    mail.outbox = []
    return


def only_mail() -> EmailMessage:
    (sent,) = mail.outbox
    # A subject may begin on the next line. Older Pythons would read that line's indentation as a part of it.
    content = sent.message().as_bytes().replace(b"Subject:\n ", b"Subject: ")
    parsed = message_from_bytes(content, policy=policy.default)
    assert isinstance(parsed, EmailMessage)
    return parsed


def part(message: EmailMessage, kind: str) -> str:
    body = message.get_body((kind,))
    assert body is not None
    return str(body.get_content())


def test_both_parts_of_the_email_have_the_prices_the_shop_the_time_and_links(settings: Any) -> None:
    settings.SITE_URL = "https://cellar.example"
    Merchant.objects.filter(pk=merchant().pk).update(website="https://shop-x.example")
    price_alert = alert("160.00")
    price("189.00", minutes=-30 * 24 * 60)
    drain()
    event = price("154.00", minutes=1)
    drain()
    message = only_mail()
    assert message["Subject"] == "Ch. Montrose 2016 was $154.00 on 14 Mar at Merchant X, below your $160.00"
    assert message["To"] == "alice@winecellar.example"
    for kind in ("plain", "html"):
        text = part(message, kind)
        for fact in ("Ch. Montrose 2016", "$154.00", "$189.00", "18.5% less", "$160.00", "Merchant X"):
            assert fact in text, (kind, fact)
        assert "14 Mar 2026, 9:13 AM UTC" in text
        assert "https://cellar.example/wines/wn_4417/shop?at=Merchant+X" in text
        assert "https://cellar.example/wines/wn_4417" in text
        assert f"https://cellar.example/alerts/{price_alert.pk}" in text
    assert "Previous price: $189.00 (now 18.5% less) Your price: $160.00 Price history: Usually" in " ".join(
        part(message, "plain").split()
    )
    assert rows(part(message, "html")) == [
        ["Previous price", "$189.00 (now 18.5% less)"],
        ["Your price", "$160.00"],
        ["Price history", "Usually $154.00; this is the lowest price we’ve seen"],
        ["Since", "14 Mar 2026, 9:13 AM UTC"],
        ["Last seen", "14 Mar 2026"],
    ]
    assert 'src="https://cellar.example/static/bottles/bordeaux-red.png"' in part(message, "html")
    assert message["X-Winecellar-Event-ID"] == event.event_id


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("zone", "written"),
    [("Europe/Berlin", "14 Mar 2026, 10:13"), ("America/Los_Angeles", "Mar 14, 2026, 2:13 AM")],
)
def test_the_time_in_the_email_is_in_the_persons_time_zone(zone: str, written: str) -> None:
    alert("160.00")
    User.objects.update(time_zone=zone)
    price("154.00", minutes=1)
    drain()
    for kind in ("plain", "html"):
        assert written in part(only_mail(), kind)
        assert "UTC" not in part(only_mail(), kind)


def test_an_email_has_the_chosen_format_also_in_its_stored_reason() -> None:
    alert("1600.00")
    User.objects.update(time_zone="America/New_York", region="DE")
    price("1540.00", minutes=1)
    drain()
    assert "was 1.540,00 $ on 14 Mar at Merchant X, below your 1.600,00 $" in mail.outbox[0].subject
    notification = Notification.objects.get()
    notification.target, notification.reason = None, "down another 5% or more from $1,700.00"
    assert "or more from 1.700,00 $" in compose(notification).body


def test_the_message_id_is_the_same_on_every_attempt(monkeypatch: pytest.MonkeyPatch) -> None:
    price_alert = alert("160.00")
    event = price("154.00")
    seen: list[str] = []
    real = locmem.EmailBackend.send_messages

    def fail_once(self: Any, messages: list[EmailMultiAlternatives]) -> int:
        seen.append(messages[0].extra_headers["Message-ID"])
        if len(seen) == 1:
            raise smtplib.SMTPServerDisconnected("gone")
        return int(real(self, messages))

    monkeypatch.setattr(locmem.EmailBackend, "send_messages", fail_once)
    monkeypatch.setattr(
        "jobs.worker.failures.random", SimpleNamespace(uniform=lambda *_: 3_600.0)
    )  # so that drain() does not retry it
    drain()
    assert not mail.outbox
    Delivery.objects.update(visible_at="2026-01-01T00:00:00Z")
    drain()
    assert seen == [f"<alert-{price_alert.pk}.{event.event_id}@winecellar.example>"] * 2
    assert Notification.objects.get().state == "sent"


def refuse_with(patch: pytest.MonkeyPatch, error: Exception) -> None:
    def refuse(self: Any, messages: Any) -> int:
        raise error

    patch.setattr(locmem.EmailBackend, "send_messages", refuse)


def test_a_permanent_refusal_becomes_a_dead_letter_without_the_address(monkeypatch: pytest.MonkeyPatch) -> None:
    alert("160.00")
    price("154.00")
    refuse_with(monkeypatch, smtplib.SMTPDataError(552, b"5.3.4 too large for alice@winecellar.example"))
    drain()
    dead_letter = DeadLetter.objects.get()
    details = (dead_letter.subscription_name, dead_letter.receive_count, dead_letter.reason)
    reason = (
        "The email provider refused the email: it answered 552 5.3.4 too large for [address at winecellar.example]."
    )
    assert details == ("notification-delivery", 1, reason)
    assert "@" not in dead_letter.reason


def test_a_refused_address_is_suppressed(monkeypatch: pytest.MonkeyPatch) -> None:
    """It is not a message that an operator could mend."""
    alert("160.00")
    price("154.00")
    with monkeypatch.context() as patch:
        refuse_with(patch, smtplib.SMTPRecipientsRefused({"a": (550, b"no such user")}))
        drain()
    assert not DeadLetter.objects.exists()
    assert Notification.objects.get().state == "refused"
    assert (Suppression.objects.get().address, Suppression.objects.get().why) == ("alice@winecellar.example", "bounced")
    alert("150.00")
    alert("150.00", owner="bob")
    price("140.00", minutes=1)
    drain()
    assert [message.to for message in mail.outbox] == [["bob@winecellar.example"]]


@pytest.mark.cases(2)
@pytest.mark.parametrize(
    "error",
    [
        smtplib.SMTPRecipientsRefused({"a": (450, b"busy")}),
        smtplib.SMTPDataError(451, b"later"),
        smtplib.SMTPServerDisconnected(),
        TimeoutError(),
        ConnectionRefusedError(),
    ],
)
def test_temporary_failures_are_retried(monkeypatch: pytest.MonkeyPatch, error: Exception) -> None:
    alert("160.00")
    price("154.00")

    def refuse(self: Any, messages: Any) -> int:
        raise error

    with monkeypatch.context() as patch:
        patch.setattr(locmem.EmailBackend, "send_messages", refuse)
        drain()
    assert not DeadLetter.objects.exists()
    Delivery.objects.update(visible_at="2026-01-01T00:00:00Z")
    drain()
    assert len(mail.outbox) == 1


@pytest.mark.parametrize("change", ["pause", "delete", "leave"])
def test_an_email_that_is_no_longer_wanted_is_not_sent(change: str) -> None:
    price_alert = alert("160.00")
    price("154.00")
    drain(["alert-matching"])
    match change:
        case "pause":
            Alert.objects.update(state="paused")
        case "delete":
            price_alert.delete()
        case "leave":
            type(person()).objects.update(is_active=False)
    drain()
    assert not mail.outbox
    assert not Delivery.objects.exists()
    assert not Notification.objects.exclude(state="unwanted").exists()


def test_names_with_newlines_and_markup_stay_text() -> None:
    bottle = wine("666", name="Evil\r\nBcc: all@example.org <b>Cru</b>", producer="")
    alert("160.00", wine=bottle)
    price("154.00", at=merchant("9", "A & Söhne"), of=bottle)
    drain()
    message = only_mail()
    assert message["Bcc"] is None
    subject = message["Subject"].strip().replace("  ", " ")  # some Pythons double the space at which they fold a line
    assert subject.startswith("Evil Bcc: all@example.org <b>Cru</b> 2016 was $154.00 on 14 Mar at A & Söhne")
    assert "<b>Cru</b>" not in part(message, "html")
    assert "&lt;b&gt;Cru&lt;/b&gt;" in part(message, "html")
    assert "A & Söhne" in part(message, "plain")


@pytest.mark.parametrize(
    ("name", "begins"),
    [
        ("Ch.\u202eMontrose\u2066", "Ch. Montrose 2016 was $154.00 on 14 Mar"),  # right to left, isolated
        ("Ch.\u2028Mont\u200brose\x85\x00"[:-1], "Ch. Mont rose 2016 was $154.00 on 14 Mar"),
        ("Œil de Perdrix 🍷", "Œil de Perdrix 🍷 2016 was $154.00 on 14 Mar"),
        ("C" * 200, "CCCCCCC"),
        ("葡" * 200, "葡葡葡"),
    ],
)
def test_a_subject_is_one_clean_line_with_the_price_for_any_wine_name(name: str, begins: str) -> None:
    bottle = wine("666", name=name, producer="")
    alert("160.00", wine=bottle)
    price("154.00", of=bottle)
    drain()
    (sent,) = mail.outbox
    assert sent.subject.startswith(begins)
    assert sent.subject.endswith(" was $154.00 on 14 Mar at Merchant X, below your $160.00")
    assert len(sent.subject) <= 160
    assert not set(sent.subject) & set("\u202e\u2066\u2028\u200b\x85\r\n\x00")
    raw = sent.message().as_bytes()
    assert max(map(len, raw.splitlines())) <= 998
    assert str(only_mail()["Subject"]).strip() == sent.subject


def test_the_email_is_the_same_on_every_attempt() -> None:
    """A provider that knows the key compares what is sent under it."""
    alert("160.00")
    price("154.00")
    drain(["alert-matching"])
    notification = Notification.objects.select_related("alert__wine", "alert__user").get()
    first, second = compose(notification), compose(notification)
    assert first.extra_headers == second.extra_headers
    assert (first.subject, first.body, first.alternatives) == (second.subject, second.body, second.alternatives)


def test_alerts_of_one_person_that_a_price_meets_share_an_email_which_settles_each_of_them() -> None:
    first, second, bobs = alert("160.00"), alert("155.00"), alert("160.00", owner="bob")
    price("154.00")
    drain()
    assert sorted(sent.to[0] for sent in mail.outbox) == ["alice@winecellar.example", "bob@winecellar.example"]
    (to_alice,) = [sent for sent in mail.outbox if sent.to[0].startswith("alice")]
    text = " ".join(str(to_alice.body).split())
    assert "Your price: $160.00 " in text
    assert (
        f"This price also matches your other alerts: - below your $155.00: http://127.0.0.1:8000/alerts/{second.pk}"
        in text
    )
    assert f"/alerts/{second.pk}" in str(to_alice.alternatives[0].content)
    states = Notification.objects.filter(alert__in=[first, second, bobs]).values_list("state", flat=True)
    assert list(states) == ["sent"] * 3


def test_while_one_of_the_alerts_is_still_wanted_the_email_is_sent() -> None:
    first, second = alert("160.00"), alert("155.00")
    price("154.00")
    drain(["alert-matching"])
    Alert.objects.filter(pk=first.pk).update(state="paused")
    drain()
    (sent,) = mail.outbox
    assert f"/alerts/{second.pk}" in str(sent.body)
    assert f"/alerts/{first.pk}" not in str(sent.body)
