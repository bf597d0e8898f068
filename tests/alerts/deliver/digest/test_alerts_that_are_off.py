"""A summary neither names nor counts an alert that is off. What it has left out comes once the alert is on again."""

from datetime import timedelta
from functools import partial

import pytest
from django.core import mail
from django.utils import timezone

from alerts import services
from alerts.deliver.digest import generate, surplus
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe
from alerts.matching.rechecks import recheck_held_back_wines
from alerts.models import Alert, AlertMatch, Digest, Notification
from jobs.testing import run_pending
from tests.helpers.alerts import digests
from tests.helpers.alerts.market import ask, sell, set_rates
from tests.helpers.alerts.summaries import subscriber
from tests.helpers.searches.shops import bottle, emails, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


def snooze(alert, *, period):
    action = partial(services.apply_snooze, period=period)
    assert services.apply_to_alerts(user_id=alert.user_id, ids=[alert.pk], action=action, now=timezone.now())


def expire(alert):
    Alert.objects.filter(pk=alert.pk).update(expires_at=timezone.now())


TURN_OFF = {
    "paused": lambda alert: services.pause(alert=alert, now=timezone.now()),
    "snoozed": partial(snooze, period=timedelta(days=1)),
    "snoozed until a rise": lambda alert: Alert.objects.filter(pk=alert.pk).update(snoozed_until_rise=True),
    "deleted": lambda alert: services.delete_alert(alert=alert, now=timezone.now()),
    "unsubscribed": lambda alert: unsubscribe(request_for(Scope.ALERT, alert.user, alert), now=timezone.now()),
}


def turn_on(alert):
    if not services.restore(user_id=alert.user_id, ids=[alert.pk], now=timezone.now()):
        services.resume(alert=alert, now=timezone.now())


@pytest.fixture(autouse=True)
def alice(db):
    set_rates()
    return subscriber("daily")


def write_summary(alice, *, in_days=0):
    assert emails() == []
    generate.settle_surplus(Notification.objects.all(), digests.fenced)
    with digests.fenced():
        now = timezone.now()
        generate.create_summaries([alice.pk], day=now.date() + timedelta(days=in_days), now=now)


def read_summaries():
    """Returns which of the two wines each summary names."""
    run_pending("digest-delivery")
    sent, mail.outbox = mail.outbox, []
    return [[name for name in ("Barolo", "Chablis") if name in email.body] for email in sent]


def ask_for_both(*, price):
    alerts = [ask(50, of=bottle(name), currency="GBP") for name in ("Barolo", "Chablis")]
    send_list({alert.wine: price for alert in alerts})
    assert emails() == []
    return alerts


@pytest.mark.cases(4)
@pytest.mark.parametrize("is_written", [False, True])
@pytest.mark.parametrize("how", TURN_OFF)
def test_a_summary_leaves_out_an_alert_that_is_off_and_tells_its_news_once_it_is_on(alice, how, is_written):
    barolo, _ = ask_for_both(price=45)
    if is_written:
        write_summary(alice)
    TURN_OFF[how](barolo)
    write_summary(alice)
    assert read_summaries() == [["Chablis"]]

    turn_on(barolo)
    for in_days in (1, 2):
        write_summary(alice, in_days=in_days)
    assert read_summaries() == [["Barolo"]]


def test_a_summary_still_has_the_news_of_an_alerts_last_day(alice):
    ask_for_both(price=45)
    Alert.objects.update(expires_at=timezone.now())
    write_summary(alice)
    assert read_summaries() == [["Barolo", "Chablis"]]


def find_a_surplus_and_expire(monkeypatch):
    monkeypatch.setattr(surplus, "NOTIFICATIONS_PER_SUMMARY", 2)
    watch("barolo", 50)
    emails()
    send_list({bottle("Barolo", 2000 + number): 25 for number in range(5)})
    assert emails() == []
    Alert.objects.update(expires_at=timezone.now())


def test_a_long_summary_still_counts_the_news_of_a_searchs_last_day(alice, monkeypatch):
    find_a_surplus_and_expire(monkeypatch)
    write_summary(alice)
    assert read_summaries() == [["Barolo"]]
    assert Digest.objects.get().facts["fired_count"] == 5


def test_a_long_weekly_summary_counts_it_too(monkeypatch):
    subscriber("weekly")
    find_a_surplus_and_expire(monkeypatch)
    digests.make(slot=timezone.now(), now=timezone.now())
    assert read_summaries() == [["Barolo"]]
    assert Digest.objects.get().facts["fired_count"] == 5


def test_the_weekly_summary_does_not_name_what_a_daily_one_has_counted_of_an_expired_search(alice, monkeypatch):
    find_a_surplus_and_expire(monkeypatch)
    write_summary(alice)
    assert read_summaries() == [["Barolo"]]

    later = timezone.now() + timedelta(days=2)
    digests.make(slot=later, now=later)
    assert read_summaries() == []


def test_an_expired_search_keeps_the_news_that_it_has_held_back():
    watch("barolo", 50)
    emails()
    later = timezone.now() + timedelta(hours=1)
    Alert.objects.update(snoozed_until=later, expires_at=later)
    send_list({bottle("Barolo"): 25})
    assert emails() == []
    assert recheck_held_back_wines(now=later) == 0
    assert AlertMatch.objects.get().recheck_at == later


def test_a_summary_has_a_new_low_that_went_up_and_down_before_it(alice):
    barolo = bottle("Barolo")
    for price, days_ago in ((125, 100), (120, 20)):
        sell("GB", price, of=barolo, days_ago=days_ago)
    ask(of=barolo, currency="GBP", kind=Alert.Kind.LOW, low_days=90)
    for price in (100, 110, 100):
        assert emails() == []
        sell("GB", price, of=barolo)
    write_summary(alice)
    assert read_summaries() == [["Barolo"]]


@pytest.mark.cases(2)
@pytest.mark.parametrize("is_written", [False, True])
@pytest.mark.parametrize(
    "turn_off", [TURN_OFF["snoozed"], TURN_OFF["deleted"], expire], ids=["snoozed", "deleted", "expired"]
)
def test_a_weekly_summary_has_no_near_target_of_an_alert_that_is_off(turn_off, is_written):
    barolo, _ = ask_for_both(price=52)
    later = timezone.now() + timedelta(minutes=1)
    if is_written:
        digests.make(slot=later, now=later)
    turn_off(barolo)
    digests.make(slot=later, now=later)
    run_pending("digest-delivery")
    assert [line["name"] for line in Digest.objects.get().facts["close"]] == ["Chablis 2019"]


@pytest.mark.cases(3)
@pytest.mark.parametrize("room", [1, 4])
@pytest.mark.parametrize("is_written", [False, True])
@pytest.mark.parametrize("how", ["paused", "deleted"])
def test_a_long_summary_does_not_count_the_wines_of_a_search_that_is_off(alice, monkeypatch, how, is_written, room):
    monkeypatch.setattr(surplus, "NOTIFICATIONS_PER_SUMMARY", room)
    chablis = watch("chablis", 50)
    watch("barolo", 50)
    emails()
    prices = {bottle("Barolo", 2000 + number): 25 for number in range(5)}
    send_list(prices | {bottle("Chablis", 2000 + number): 40 for number in range(6)})
    if is_written:
        write_summary(alice)
        assert Digest.objects.get().facts["fired_count"] == 11
    assert emails() == []

    TURN_OFF[how](chablis)
    write_summary(alice)
    assert read_summaries() == [["Barolo"]]
    assert Digest.objects.get().facts["fired_count"] == 5
