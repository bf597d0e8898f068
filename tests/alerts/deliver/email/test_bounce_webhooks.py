"""What the provider reports about addresses: who may say it, what follows, how it ends."""

import base64
import json
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import pytest
from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts.models import Suppression
from jobs.lib.webhook_signatures import Signed, read_secret, sign
from jobs.models import DeadLetter
from jobs.worker.process.draining import drain
from tests.helpers.cast import alert, person, price
from tests.helpers.mailers import use_email_backend
from tests.helpers.pages.html import Page

pytestmark = pytest.mark.django_db(transaction=True)
SECRET = "whsec_" + base64.b64encode(b"s" * 24).decode()
BASIC = "postmark:a-long-password"


@pytest.fixture(autouse=True)
def _resend(settings: Any) -> Iterator[None]:
    mail.outbox = []
    use_email_backend(settings, "jobs.email.backends.ResendBackend")
    settings.MAIL_WEBHOOK_SECRET = SECRET
    return


def report(
    kind: str = "email.bounced",
    *,
    to: str = "alice@winecellar.example",
    bounce: str | None = "Permanent",
    id: str = "msg_1",
    ago: timedelta = timedelta(0),
    secret: str = SECRET,
    body: bytes | None = None,
    signed_ago: timedelta = timedelta(0),
) -> Any:
    """Sends a report signed as Resend signs it: over the bytes. `json.dumps` would not write the leading space."""
    data: dict[str, Any] = {"email_id": "e1", "to": [to]}
    if bounce:
        data["bounce"] = {"message": "The recipient's email provider sent a hard bounce message.", "type": bounce}
    document = {"type": kind, "created_at": (timezone.now() - ago).isoformat(), "data": data}
    body = b" " + json.dumps(document).encode() if body is None else body
    at = str(int((timezone.now() - signed_ago).timestamp()))
    signature = sign(read_secret(secret), Signed(id, at, ""), body)
    return Client(enforce_csrf_checks=True).post(
        "/mail/reports/resend",
        body,
        "application/json",
        headers={"svix-id": id, "svix-timestamp": at, "svix-signature": signature},
    )


def suppressed() -> list[tuple[str, str]]:
    return list(Suppression.objects.filter(lifted_at=None).values_list("address", "why"))


@pytest.fixture
def as_alice() -> Client:
    browser = Client()
    browser.force_login(person())
    return browser


def test_an_email_that_failed_at_the_provider_becomes_a_dead_letter_once() -> None:
    failed = {"type": "email.failed", "created_at": "2026-03-14T09:00:00Z"}
    body = json.dumps({**failed, "data": {"email_id": "e1", "failed": {"reason": "reached_daily_quota"}}}).encode()
    for _ in range(2):
        assert report(body=body).status_code == 200
    dead_letter = DeadLetter.objects.get()
    assert dead_letter.body == {"email_id": "e1", "reason": "reached_daily_quota"}
    assert dead_letter.reason.endswith("failed to send it: reached_daily_quota")
    assert suppressed() == []


@pytest.mark.parametrize(
    ("kind", "bounce", "why"),
    [
        ("email.bounced", "Permanent", "bounced"),
        ("email.bounced", None, None),  # says nothing of why: anymail calls it bounced, and so do we
        ("email.bounced", "Transient", None),
        ("email.bounced", "Undetermined", None),
        ("email.suppressed", None, "bounced"),  # on the provider's own list
        ("email.complained", None, "complained"),
        ("email.delivered", None, None),
        ("email.delivery_delayed", None, None),
        ("email.opened", None, None),
        ("something.new", None, None),
    ],
)
def test_only_permanent_bounces_and_complaints_suppress_an_address(
    kind: str, bounce: str | None, why: str | None
) -> None:
    person()
    assert report(kind, bounce=bounce).status_code == 200
    expected = why or ("bounced" if (kind, bounce) == ("email.bounced", None) else None)
    assert suppressed() == ([("alice@winecellar.example", expected)] if expected else [])


@pytest.mark.slow
def test_a_suppressed_address_gets_no_email_until_its_owner_lifts_it(settings: Any, as_alice: Client) -> None:
    assert report(to="Alice@Winecellar.example").status_code == 200
    use_email_backend(settings, "django.core.mail.backends.locmem.EmailBackend")
    alert("160.00")
    alert("160.00", owner="bob")
    price("154.00")
    drain()
    assert [message.to for message in mail.outbox] == [["bob@winecellar.example"]]
    for page in ("/account", "/alerts"):
        shown = as_alice.get(page).content.decode()
        assert "We stopped emailing alice@winecellar.example because our emails bounced." in shown
        assert Page(shown).faults == []
    answer = as_alice.post("/account/email/resume", follow=True)
    assert "We’ll send emails to alice@winecellar.example again." in answer.content.decode()
    alert("150.00")
    price("149.00", minutes=1)
    drain()
    assert [message.to for message in mail.outbox[1:]] == [["alice@winecellar.example"]]


@pytest.mark.slow
def test_a_new_address_is_not_suppressed(settings: Any) -> None:
    price_alert = alert("160.00")
    report()
    use_email_backend(settings, "django.core.mail.backends.locmem.EmailBackend")
    type(price_alert.user).objects.filter(pk=price_alert.user_id).update(email="alice@elsewhere.example")
    price("154.00")
    drain()
    assert [message.to for message in mail.outbox] == [["alice@elsewhere.example"]]


@pytest.mark.slow
def test_repeated_and_older_reports_do_not_suppress_a_lifted_address(as_alice: Client) -> None:
    report(id="msg_1")
    as_alice.post("/account/email/resume")
    report(id="msg_1", signed_ago=timedelta(0))
    report(id="msg_2", ago=timedelta(hours=1))
    assert suppressed() == []
    report(id="msg_3", ago=timedelta(seconds=-1))
    assert suppressed() == [("alice@winecellar.example", "bounced")]
    answer = as_alice.post("/account/email/resume", follow=True)
    assert "Our emails to this address still bounce." in answer.content.decode()
    assert len(suppressed()) == 1


def test_a_report_about_an_unknown_address_saves_nothing() -> None:
    assert report(to="stranger@winecellar.example").status_code == 200
    assert report(to="x" * 400).status_code == 200
    assert report(to="a\x00b@winecellar.example").status_code == 200
    assert not Suppression.objects.exists()


@pytest.mark.parametrize(
    "forged",
    [
        {"secret": "whsec_" + base64.b64encode(b"x" * 24).decode()},
        {"signed_ago": timedelta(minutes=6)},
        {"signed_ago": timedelta(minutes=-6)},
    ],
)
def test_a_forged_or_old_report_gets_401_and_changes_nothing(forged: Any) -> None:
    person()
    assert report(**forged).status_code == 401
    assert not Suppression.objects.exists()


def test_a_report_without_a_signature_or_about_another_provider_changes_nothing(settings: Any) -> None:
    person()
    assert Client().post("/mail/reports/resend", b"{}", "application/json").status_code == 401
    assert Client().get("/mail/reports/resend").status_code == 405
    assert Client().post("/mail/reports/postmark", b"{}", "application/json").status_code == 404
    settings.MAIL_WEBHOOK_SECRET = ""
    assert report().status_code == 404
    assert not Suppression.objects.exists()


@pytest.mark.parametrize(
    "body", [b"", b"{", b"[]", b"{}", b"\xff", b'{"type": 7}', b'{"type": "email.bounced", "data": []}']
)
def test_an_invalid_report_never_causes_a_server_error(body: bytes) -> None:
    assert report(body=body).status_code in {200, 400}
    assert not Suppression.objects.exists()


@pytest.mark.parametrize(
    ("kind", "stops"),
    [
        ("HardBounce", True),
        ("BadEmailAddress", True),
        ("SoftBounce", False),
        ("Transient", False),
        ("SpamComplaint", True),
        ("SpamNotification", False),
    ],
)
def test_postmark_signs_in_with_a_password_and_soft_bounces_suppress_nothing(
    settings: Any, kind: str, stops: bool
) -> None:
    """Anymail calls Postmark's soft bounces bounced, too."""
    use_email_backend(settings, "jobs.email.backends.PostmarkBackend")
    settings.MAIL_WEBHOOK_SECRET = BASIC
    person()
    record = "SpamComplaint" if kind == "SpamComplaint" else "Bounce"
    body = {
        "RecordType": record,
        "Type": kind,
        "ID": 7,
        "Email": "alice@winecellar.example",
        "BouncedAt": "2026-03-14T09:12:04Z",
    }

    def post(who: str) -> int:
        headers = {"Authorization": f"Basic {base64.b64encode(who.encode()).decode()}"}
        return int(
            Client().post("/mail/reports/postmark", json.dumps(body), "application/json", headers=headers).status_code
        )

    assert post("postmark:guess") == 401
    assert not Suppression.objects.exists()
    assert post(BASIC) == 200
    assert bool(suppressed()) is stops
