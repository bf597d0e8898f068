"""The history of a price change in the admin, from the merchant to the email, and how support finds it."""

import re
from pathlib import Path
from typing import Any

import pytest
from django.contrib.auth.models import Permission
from django.core import mail
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext

from alerts.deliver.channels import services
from alerts.deliver.email.compose import message_id
from alerts.models import Alert, Channel, Decision, Notification
from jobs.event_history import selectors
from jobs.models import Delivery
from jobs.testing import run_pending
from tests.helpers.alerts.receiver import answers, receiving
from tests.helpers.cast import NOW, alert, person, price, wine, with_app
from tests.helpers.feeds.merchant import Shop
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)
FIND = "/admin/jobs/journey/"


def staff(*may: str) -> Client:
    person = User.objects.create_user(f"{'-'.join(may) or 'dora'}@winecellar.example", "claret-and-port", is_staff=True)
    person.user_permissions.set(Permission.objects.filter(content_type__app_label="jobs", codename__in=may))
    client = Client()
    client.force_login(with_app(person))
    return client


def page(client: Client, text: str) -> str:
    answer = client.get(FIND, {"q": text}, follow=True)
    assert answer.status_code == 200, answer.status_code
    return answer.content.decode()


@pytest.fixture
def emailed() -> tuple[str, Notification]:
    """A price change that was emailed: the event id and the notification."""
    mail.outbox = []
    wine()
    alert("160.00")
    shop = Shop()
    answer = shop.post(
        {"wine_id": "wn_4417", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"},
        key="their-request-77",
    ).json()
    run_pending()
    return answer["event_ids"][0], Notification.objects.get()


@pytest.mark.slow
def test_the_page_shows_merchant_raw_body_consumers_decision_and_email(emailed: tuple[str, Notification]) -> None:
    event_id, sent = emailed
    text = page(staff("view_journey"), event_id)
    for words in (
        "wine.price_changed",
        "Merchant X",
        "Ch. Montrose 2016",
        "price-changes, ",
        "their-request-77",
        f"Alert {sent.alert_id}: 154.00 at Merchant X",
        f"Email {sent.pk} about alert {sent.alert_id}: sent",
        "send_alert_email",
        "notification-delivery",
        "Limits of this history",
    ):
        assert words in text, words
    assert "alice@" not in text, "whose alert it is does not belong here"
    assert re.search(r"price-history\s*<span[^>]*>acknowledged", text)
    assert "<script" not in re.sub(r'<script src="[^"]*"( data-method="GET")?( defer)? ?></script>', "", text)


@pytest.mark.slow
def test_an_event_is_found_by_every_id_that_support_may_have(emailed: tuple[str, Notification]) -> None:
    event_id, sent = emailed
    for text in (
        event_id,
        "wn_4417",
        "their-request-77",
        f"mail {sent.pk}",
        f"email {sent.pk}",
        f"#{sent.pk}",
        message_id(sent),
    ):
        assert [found.event_id for found in selectors.find_events(text)] == [event_id], text
    client = staff("view_journey")
    assert client.get(FIND, {"q": "their-request-77"})["Location"].startswith(f"{FIND}evt_5F")
    assert "No event found for nonsense" in page(client, "nonsense")
    assert "up to 300 characters" in page(client, "x" * 400)


@pytest.mark.slow
def test_event_histories_need_their_permission(emailed: tuple[str, Notification]) -> None:
    event_id, sent = emailed
    dora = staff()
    for address in (FIND, f"{FIND}?q={event_id}", f"{FIND}{event_id}/change/"):
        assert dora.get(address).status_code == 403
        assert Client().get(address).status_code == 302
    alice = Client()
    alice.force_login(sent.alert.user)
    assert "Event history" not in alice.get(f"/alerts/{sent.alert_id}").content.decode()
    assert alice.get(f"{FIND}{event_id}/change/").status_code in (302, 403)


def test_an_alerts_log_links_to_the_history_for_staff() -> None:
    mail.outbox = []
    wine()
    client = staff("view_journey")
    one = alert("160.00")
    Alert.objects.filter(pk=one.pk).update(user=User.objects.get(is_staff=True))
    event = price("154.00")
    Decision.objects.create(alert=one, event_id=event.event_id, outcome="not_mailed", reason="only 1 % lower")
    assert f"{FIND}?q={event.event_id}" in client.get(f"/alerts/{one.pk}").content.decode()


@pytest.mark.expensive
def test_the_number_of_queries_does_not_depend_on_the_matching_alerts(settings: Any) -> None:
    settings.EVENT_HISTORY_PAGE = 10
    client = staff("view_journey", "view_deadletter")
    counts = []
    for number, watchers in enumerate((1, 30)):
        bottle = wine(f"9{number}")
        for watcher in range(watchers):
            alert("160.00", wine=bottle, owner=f"watcher{watcher}")
        event = price("154.00", of=bottle)
        run_pending("alert-matching", "price-history")
        with CaptureQueriesContext(connection) as captured:
            text = client.get(f"{FIND}{event.event_id}/change/").content.decode()
        counts.append(len(captured))
        assert any("alerts_decision" in each["sql"] and "LIMIT 11" in each["sql"] for each in captured)
    assert counts[0] == counts[1] <= 25
    assert "Only the first ones are shown" in text
    assert "Showing the first 10 of 30 messages" in text


@pytest.mark.slow
def test_a_retried_webhook_post_is_part_of_the_history(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mail.outbox = []
    with receiving(tmp_path, monkeypatch) as receiver:
        services.add_webhook(user_id=person("alice").pk, url=receiver.url, now=NOW)
        receiver.then(answers(500), answers(200))
        alert("160.00")
        event = price("154.00")
        run_pending()
        Channel.objects.update(retry_at=None)
        Delivery.objects.update(visible_at="2026-01-01T00:00:00Z")
        run_pending()
    found = selectors.load_event_history(event.event_id)
    assert found is not None
    posts = [message for message in found.follow_ups if message.type == "deliver_to_channel"]
    assert len(posts) == 2, "each try is a command of its own"
    (section,) = [section for section in found.sections if section.title == "Chat and push notifications"]
    assert "delivered after 2 attempts. The server answered 200." in section.notes[-1].description
