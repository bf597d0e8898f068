"""Prices meet alerts: through the real worker code, on real Postgres."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from django.db import connection, transaction
from django.test.utils import CaptureQueriesContext

from alerts.decide import loading
from alerts.models import Alert, Decision, Notification
from jobs import maintenance
from jobs.messages import NewMessage
from jobs.models import DeadLetter, Delivery, LoggedMessage, ProcessedMessage
from jobs.outbox import publish
from jobs.worker.process.draining import drain
from tests.helpers.alerts.first_checks import first_check
from tests.helpers.cast import alert, merchant, price, wine

pytestmark = pytest.mark.django_db(transaction=True)


def state_of(price_alert: Alert) -> str:
    price_alert.refresh_from_db()
    return price_alert.state


@contextmanager
def one_at_a_time() -> Iterator[None]:
    """Claims of one message, so that what waits behind is not in the same batch."""
    maintenance.limit(name="alert-matching", batch=1)
    yield
    maintenance.limit(name="alert-matching", batch=None)


def redrive_all_prices() -> None:
    """As an operator may, later than the ledger's week."""
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)"
            " SELECT s.id, 0, m.id, m.published_at, m.event_id, m.key FROM jobs_message m, jobs_subscription s"
            " WHERE s.name = 'alert-matching' AND m.type = 'wine.price_changed'"
        )
    ProcessedMessage.objects.all().delete()


def email_commands() -> list[dict[str, Any]]:
    return [m.body for m in LoggedMessage.objects.filter(type="send_alert_email").order_by("id")]


def test_a_price_at_or_below_the_target_fires_the_alert_and_sends_one_command() -> None:
    price_alert = alert("160.00")
    event = price("154.00", old="189.00")
    drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    note = Notification.objects.get()
    assert (note.alert, note.event_id, note.state) == (price_alert, event.event_id, "queued")
    assert (str(note.old_price), str(note.new_price), str(note.target)) == ("189.00", "154.00", "160.00")
    assert email_commands() == [{"notification_id": note.pk, "alert_id": price_alert.pk, "event_id": event.event_id}]
    decision = Decision.objects.get()
    assert (decision.outcome, decision.reason, decision.merchant_name) == ("mailed", "below your price", "Merchant X")


def test_a_price_above_the_target_changes_nothing_and_writes_nothing() -> None:
    price_alert = alert("160.00")
    price("161.00")
    drain(["alert-matching"])
    assert state_of(price_alert) == "armed"
    assert not Decision.objects.exists()
    assert not email_commands()


def test_a_fired_alert_sends_no_email_until_the_price_has_risen_above_the_target() -> None:
    price_alert = alert("160.00")
    for number, amount in enumerate(["154.00", "152.50", "165.00", "159.00"]):
        price(amount, minutes=number)
        drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    assert list(Decision.objects.order_by("id").values_list("outcome", flat=True)) == [
        "mailed",
        "not_mailed",
        "armed",
        "mailed",
    ]
    assert len(email_commands()) == 2


def test_a_superseded_price_sends_no_email() -> None:
    price_alert = alert("160.00")
    price("154.00")
    price("170.00", minutes=1)
    drain(["alert-matching"])
    assert state_of(price_alert) == "armed"
    assert not email_commands()


def test_a_rise_and_a_drop_in_one_batch_send_one_email() -> None:
    price("158.00")
    drain(["alert-matching"])
    alert("160.00", state="fired")
    price("170.00", minutes=1)
    last = price("150.00", minutes=2)
    drain(["alert-matching"])
    assert [c["event_id"] for c in email_commands()] == [last.event_id]


def test_a_rise_that_is_over_before_matching_looks_sends_no_second_email() -> None:
    first, second = merchant("1", "First"), merchant("2", "Second")
    price_alert = alert("160.00")
    price("150.00", at=first)
    price("170.00", at=second)
    drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    price("165.00", at=first, minutes=1)
    with one_at_a_time():
        price("155.00", at=second, minutes=2)
        drain(["alert-matching"])
    assert [d.outcome for d in Decision.objects.order_by("id")] == ["mailed", "not_mailed"]


def test_a_first_check_and_a_queued_price_send_one_email() -> None:
    shop, other = merchant("1", "Shop"), merchant("2", "Other")
    price("170.00", at=shop)
    price("180.00", at=other)
    drain(["alert-matching"])
    price_alert = alert("160.00", state="pending")
    first_check(price_alert)
    price("185.00", at=other, minutes=1)
    price("150.00", at=shop, minutes=2)
    with one_at_a_time():
        drain(["alert-matching"])
    assert len(email_commands()) == 1
    assert list(Notification.objects.values_list("old_price", "new_price")) == [(170, 150)]


def test_another_merchants_rise_does_not_arm_an_alert_that_is_still_met() -> None:
    cheap, dear = merchant("1", "Cheap"), merchant("2", "Dear")
    price_alert = alert("160.00")
    price("150.00", at=cheap)
    price("170.00", at=dear)
    drain(["alert-matching"])
    price("175.00", at=dear, minutes=1)
    drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    assert len(email_commands()) == 1


def test_an_alert_for_one_merchant_ignores_the_others() -> None:
    mine, other = merchant("1", "Mine"), merchant("2", "Other")
    price_alert = alert("160.00", merchant=mine)
    price("150.00", at=other)
    drain(["alert-matching"])
    assert state_of(price_alert) == "armed"
    price("155.00", at=mine)
    drain(["alert-matching"])
    assert state_of(price_alert) == "fired"


def test_a_paused_alert_is_not_checked() -> None:
    price_alert = alert("160.00", state="paused")
    price("150.00")
    drain(["alert-matching"])
    assert state_of(price_alert) == "paused"
    assert not Decision.objects.exists()


def test_the_first_check_of_a_reached_target_sends_one_email() -> None:
    price("150.00")
    drain(["alert-matching"])
    price_alert = alert("160.00", state="pending")
    event_id = first_check(price_alert)
    drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    assert [c["event_id"] for c in email_commands()] == [event_id]
    assert Decision.objects.get().reason == "below your price"


def test_the_first_check_of_an_alert_not_met_arms_it() -> None:
    price("170.00")
    price_alert = alert("160.00", state="pending")
    first_check(price_alert)
    drain(["alert-matching"])
    assert state_of(price_alert) == "armed"
    assert not email_commands()


def test_a_first_check_of_a_deleted_alert_is_acked() -> None:
    price_alert = alert("160.00", state="pending")
    first_check(price_alert)
    price_alert.delete()
    drain(["alert-matching"])
    assert not Delivery.objects.filter(subscription__name="alert-matching").exists()
    assert not DeadLetter.objects.exists()


def test_one_price_fires_every_alert_it_meets_and_no_other() -> None:
    met = [alert(target, owner=owner) for owner, target in [("alice", "160.00"), ("bob", "154.00"), ("bob", "200.00")]]
    missed = [alert("153.99"), alert("500.00", wine=wine("1"))]
    price("154.00")
    drain(["alert-matching"])
    assert [state_of(a) for a in met] == ["fired"] * 3
    assert [state_of(a) for a in missed] == ["armed"] * 2
    assert [c["alert_id"] for c in email_commands()] == [met[0].pk, met[1].pk], "bob's two alerts share an email"
    assert email_commands()[1]["also"] == [Notification.objects.get(alert=met[2]).pk]


@pytest.mark.publishes_malformed_events
def test_a_malformed_event_is_a_dead_letter_that_says_what_is_wrong() -> None:
    """The seed's poison message: no new_price_usd, and a currency with a trailing space."""
    body = json.loads(
        '{"event_id": "evt_9f31", "type": "wine.price_changed", "occurred_at": "2026-03-14T09:12:04Z",'
        ' "wine_id": "wn_4417", "wine_name": "Ch. Montrose 2016", "merchant_id": "mch_082",'
        ' "old_price_usd": 189.00, "currency": "USD "}'
    )
    with transaction.atomic():
        publish([NewMessage("wine.price_changed", "wn_4417", body, event_id="evt_9f31")])
    drain()
    checking = ["alert-matching", "analytics-rollup", "price-history"]
    dead_letters = DeadLetter.objects.filter(subscription_name__in=checking).order_by("subscription_name")
    assert not DeadLetter.objects.filter(subscription_name="search-index").exists(), "it reads no price of an event"
    assert [(d.subscription_name, d.receive_count, d.cause) for d in dead_letters] == [
        ("alert-matching", 1, "permanent"),
        ("analytics-rollup", 1, "permanent"),
        ("price-history", 1, "permanent"),
    ]
    assert {d.reason for d in dead_letters} == {"new_price_usd required; currency 'USD ' not ISO-4217"}


def test_a_redrive_that_the_ledger_has_forgotten_sends_no_second_email() -> None:
    """A redrive later than the ledger's week: the schema's own rule of one mail per alert and event holds."""
    alert("160.00")
    price("154.00")
    drain(["alert-matching"])
    Alert.objects.update(state="armed")
    redrive_all_prices()
    drain(["alert-matching"])
    assert len(email_commands()) == 1
    assert not DeadLetter.objects.exists()


def test_similar_alerts_have_their_own_first_checks() -> None:
    price("154.00")
    drain(["alert-matching"])
    watches = [alert("160.00", state="pending", owner=owner) for owner in ("alice", "bob")]
    events = [first_check(price_alert) for price_alert in watches]
    drain(["alert-matching"])
    decisions = Decision.objects.order_by("id").values_list("alert_id", "event_id")
    assert list(decisions) == [(price_alert.pk, event) for price_alert, event in zip(watches, events, strict=True)]


def test_finding_earlier_decisions_uses_the_right_index() -> None:
    """The planner would rather go by the event, of which it expects few decisions, and read them all each time."""
    price_alert = alert()
    price("154.00")
    drain(["alert-matching"])
    (event_id,) = Decision.objects.values_list("event_id", flat=True)
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO alerts_alert (user_id, wine_id, target, state)"
            " SELECT user_id, wine_id, target, 'armed' FROM alerts_alert, generate_series(1, 2000) WHERE id = %s",
            [price_alert.pk],
        )
        cursor.execute(
            "INSERT INTO alerts_decision (alert_id, event_id, outcome, reason, price, merchant_name, decided_at)"
            " SELECT id, %s, 'not_mailed', '', 154, '', now() FROM alerts_alert WHERE id <> %s",
            [event_id, price_alert.pk],
        )
        cursor.execute("ANALYZE alerts_decision")
        cursor.execute("EXPLAIN " + loading.DECIDED_EVENTS, {"events": [event_id]})
        again = "\n".join(line for (line,) in cursor.fetchall())
    assert "Index Only Scan using alerts_decision_event" in again
    assert "Seq Scan" not in again


@pytest.mark.expensive
def test_a_batch_of_any_size_makes_the_same_number_of_queries() -> None:
    def cost(events: int) -> int:
        for number in range(events):
            bottle = wine(f"{events}_{number}")
            alert("160.00", wine=bottle)
            price("150.00", of=bottle)
        with CaptureQueriesContext(connection) as queries:
            drain(["alert-matching"])
        batches = sum("INSERT INTO alerts_notification" in (q["sql"] or "") for q in queries)
        return round(len(queries) / batches)

    assert cost(60) <= cost(4) + 2


def test_an_alert_created_while_a_price_is_queued_is_covered_by_its_first_check() -> None:
    """The price is handled as that of a wine nobody watches; the first check comes after it and sees it."""
    bottle = wine()
    price("200.00", of=bottle)
    drain(["alert-matching"])
    price("150.00", of=bottle, minutes=1)
    with one_at_a_time():
        price_alert = alert("160.00", wine=bottle, state=Alert.State.PENDING)
        Alert.objects.filter(pk=price_alert.pk).update(state=Alert.State.PAUSED)  # as if it were not there yet
        drain(["alert-matching"])
        Alert.objects.filter(pk=price_alert.pk).update(state=Alert.State.PENDING)
        first_check(price_alert)
        drain(["alert-matching"])
    assert state_of(price_alert) == "fired"
    assert len(email_commands()) == 1
