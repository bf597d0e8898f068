"""One price, from the merchant's HTTP request to the mail, through the real code on real Postgres."""

import json

import pytest
from django.core import mail
from django.test import Client

from alerts.models import Alert, Notification
from jobs.event_history.selectors import load_event_history
from jobs.models import DeadLetter, Delivery, LoggedMessage, ProcessedMessage
from jobs.testing import run_pending
from pricing.models import AnyOffer, PriceHistory
from tests.helpers.cast import alert, person, wine
from tests.helpers.feeds.merchant import Shop
from tests.helpers.subscribers import find_subscribers

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _empty_mailbox() -> None:
    mail.outbox = []


def test_a_price_becomes_history_an_alert_and_a_mail() -> None:
    wine()
    alert("160.00")
    shop = Shop()
    shop.ask("189.00")
    answer = shop.ask("154.00", minute=1)
    run_pending()
    assert [str(p) for p in PriceHistory.objects.order_by("id").values_list("price_usd", flat=True)] == [
        "189.00",
        "154.00",
    ]
    (sent,) = mail.outbox
    assert sent.subject == "Ch. Montrose 2016 was $154.00 on 14 Mar at Merchant X, below your $160.00"
    (event_id,) = answer["event_ids"]
    consumers = ProcessedMessage.objects.filter(event_id=event_id).values_list("consumer_name", flat=True)
    assert set(consumers) == find_subscribers("wine.price_changed")
    assert set(consumers) >= {"price-history", "alert-matching", "search-index", "analytics-rollup"}
    assert Notification.objects.get(event_id=event_id).state == "sent"
    assert not Delivery.objects.exists()


def match_a_list() -> list[str]:
    """Posts two wines at Alice's price in one request, and has them matched. Returns the event IDs."""
    wines = [wine(), wine("2", name="Other")]
    for each in wines:
        alert("160.00", wine=each)
    price = {"price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
    answer = Shop().post(*({"wine_id": each.pk, **price} for each in wines))
    run_pending("search-index", "search-alerts", "alert-matching")
    return answer.json()["event_ids"]


@pytest.mark.slow
def test_the_prices_of_one_request_share_an_email_that_is_in_the_history_of_each() -> None:
    event_ids = match_a_list()
    run_pending()
    (sent,) = mail.outbox
    assert sent.body.count("$154.00 at Merchant X") == 2
    assert not Delivery.objects.exists()
    for event_id in event_ids:
        assert LoggedMessage.objects.get(event_id=event_id).attributes["one_of_several"] == "yes"
        (emails,) = [section for section in load_event_history(event_id).sections if section.title == "Emails"]
        assert "sent" in emails.notes[-1].description.lower()


@pytest.mark.slow
def test_a_wine_that_is_left_out_of_a_shared_email_is_not_recorded_as_sent() -> None:
    match_a_list()
    Alert.objects.filter(wine="wn_2").update(state="paused")
    run_pending()
    (sent,) = mail.outbox
    assert "wn_2" not in sent.body
    assert Notification.objects.get(alert__wine="wn_2").withdrawn


def test_the_event_on_the_wire_has_the_released_form_with_its_digits_and_its_trace_in_the_attributes() -> None:
    wine()
    shop = Shop()
    shop.ask("189.00")
    trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
    body = {"wine_id": "wn_4417", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
    answer = Client().post(
        "/feeds/v1/price-changes",
        json.dumps(body),
        "application/json",
        headers={"Authorization": f"Bearer {shop.key}", "traceparent": trace, "X-Request-ID": "abcdefgh-1"},
    )
    (event_id,) = answer.json()["event_ids"]
    message = LoggedMessage.objects.get(event_id=event_id)
    assert message.body == {
        "event_id": event_id,
        "type": "wine.price_changed",
        "occurred_at": "2026-03-14T09:12:04Z",
        "wine_id": "wn_4417",
        "wine_name": "Ch. Montrose 2016",
        "merchant_id": "mch_082",
        "old_price_usd": 189.00,
        "new_price_usd": 154.00,
        "currency": "USD",
    }
    assert message.attributes["traceparent"] == trace
    assert message.attributes["request_id"] == "abcdefgh-1"
    assert message.key == "wn_4417"


def test_a_merchants_retry_gets_the_same_answer_and_mails_nobody_twice() -> None:
    wine()
    alert("160.00")
    shop = Shop()
    first = shop.ask("154.00", key="delivery-1")
    run_pending()
    again = shop.ask("154.00", key="delivery-1")
    run_pending()
    assert again["duplicate"] is True
    assert again["event_ids"] == first["event_ids"]
    assert len(mail.outbox) == 1
    assert PriceHistory.objects.count() == 1


def test_the_same_price_again_is_no_event() -> None:
    wine()
    shop = Shop()
    shop.ask("154.00")
    answer = shop.ask("154.00", minute=5)
    assert answer["event_ids"] == []
    assert LoggedMessage.objects.count() == 1


def test_a_late_price_is_history_only() -> None:
    wine()
    alert("160.00")
    shop = Shop()
    shop.ask("189.00", minute=10)
    answer = shop.ask("150.00", minute=5)
    run_pending()
    assert answer["results"][0]["applied"] is False
    assert str(AnyOffer.objects.get().price_usd) == "189.00"
    late = PriceHistory.objects.get(late=True)
    assert str(late.price_usd) == "150.00"
    assert not mail.outbox


@pytest.mark.slow
def test_six_prices_in_every_merchants_order_end_in_the_same_current_price() -> None:
    """What arrives late never overwrites what is newer, whatever the order of arrival."""
    shop = Shop()
    prices = ["189.00", "154.00", "161.00", "150.00", "170.00", "165.00"]
    for number, order in enumerate([(0, 1, 2, 3, 4, 5), (5, 4, 3, 2, 1, 0), (3, 0, 5, 1, 4, 2), (2, 5, 0, 3, 1, 4)]):
        bottle = wine(f"{number}")
        for minute in order:
            shop.ask(prices[minute], minute=minute, wine_id=bottle.pk)
        run_pending()
        assert str(AnyOffer.objects.get(wine=bottle).price_usd) == "165.00"
        by_time = PriceHistory.objects.filter(wine=bottle).order_by("observed_at").values_list("price_usd", flat=True)
        assert [str(p) for p in by_time] == prices


def test_an_alert_made_through_the_page_is_checked_and_emailed_once() -> None:
    wine()
    shop = Shop()
    shop.ask("154.00")
    run_pending()
    browser = Client()
    browser.force_login(person("bob"))
    browser.post("/wines/wn_4417", {"target": "160"})
    run_pending()
    (sent,) = mail.outbox
    assert sent.to == ["bob@winecellar.example"]
    assert not DeadLetter.objects.exists()


def test_a_batch_with_one_bad_item_writes_nothing() -> None:
    wine()
    shop = Shop()
    good = {"wine_id": "wn_4417", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
    answer = shop.post(good, {**good, "price": "0"})
    assert answer.status_code == 422
    assert answer.json()["error"]["field"] == "observations[1].price"
    assert not AnyOffer.objects.exists()
    assert not LoggedMessage.objects.exists()
