"""Pushes that have waited follow a test, and name the wines that still meet their alerts."""

from datetime import timedelta

import pytest
from django.db import transaction
from django.db.models.signals import post_init
from django.utils import timezone

from alerts.deliver.channels import apprise_services, handler, report_pushes, services
from alerts.deliver.channels.apprise_failures import NotDeliveredError
from alerts.deliver.price_check import check_prices
from alerts.events import delivery_command
from alerts.models import Alert, Channel, ChannelDelivery, Notification
from jobs.models import Delivery
from jobs.outbox import publish
from jobs.testing import run_pending
from tests.helpers.alerts.channels import let_waits_pass
from tests.helpers.alerts.market import set_rates
from tests.helpers.cast import NOW, alert, person, price, wine
from tests.helpers.searches.shops import SUBSCRIPTIONS, bottle, emails, offer, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
WITHOUT_EMAIL = [name for name in SUBSCRIPTIONS if name != "notification-delivery"]


class Phone:
    def __init__(self):
        self.is_reachable = True
        self.titles = []
        self.texts = []

    def receive(self, address, *, title, text):
        if not self.is_reachable:
            raise NotDeliveredError("No server answered.")
        self.titles.append(title)
        self.texts.append(text)


@pytest.fixture
def phone(monkeypatch, settings):
    settings.CHANNEL_RETRY_DELAYS = [timedelta(hours=1)] * 3
    made = Phone()
    monkeypatch.setattr(apprise_services, "send", made.receive)
    services.add_service(user_id=person().pk, address="ntfy://my-wines", now=NOW)
    return made


@pytest.fixture
def barolos(phone):
    """Returns the four wines of a report that has not been sent yet, the best first."""
    set_rates()
    wines = [offer(bottle("Barolo", 2000 + number), 20 + number) for number in range(4)]
    watch("barolo", 25)
    emails(*WITHOUT_EMAIL)
    return wines


def push():
    run_pending("channel-delivery")


def fail_to_push(phone):
    phone.is_reachable = False
    push()
    phone.is_reachable = True


def retry():
    let_waits_pass()
    push()


def end_sale(wines):
    send_list(dict.fromkeys(wines, 30))


def queue_test():
    services.send_test(channel=Channel.objects.get(user=person()), now=timezone.now())


def test_a_test_is_sent_during_a_pause_and_only_its_arrival_releases_the_alerts_of_its_channel(phone):
    services.add_service(user_id=person("bob").pk, address="ntfy://bobs-wines", now=NOW)
    set_rates()
    for number, owner in enumerate(["alice", "alice", "bob"]):
        alert("160.00", owner=owner, wine=wine(str(number)))
        offer(wine(str(number)), 154, at="US")
        emails()
        fail_to_push(phone)
    alerts = ChannelDelivery.objects.exclude(notification=None).order_by("pk")

    queue_test()
    fail_to_push(phone)
    assert ChannelDelivery.objects.get(notification=None).state == "given_up"
    assert list(alerts.values_list("tries", flat=True)) == [1, 0, 1]

    queue_test()
    push()
    assert list(alerts.values_list("state", flat=True)) == ["taken", "taken", "queued"]
    assert len(phone.titles) == 3
    assert Delivery.objects.filter(subscription__name="channel-delivery").count() == 1


@pytest.mark.parametrize(("ended", "named", "counted"), [([0], 2001, "2 more wines"), ([1, 3], 2000, "1 more wine:")])
def test_a_retried_push_names_and_counts_the_wines_that_remain(phone, barolos, ended, named, counted):
    emails()
    fail_to_push(phone)
    end_sale(barolos[number] for number in ended)
    retry()
    (title,) = phone.titles
    assert title.startswith(f"Barolo {named} is")
    assert counted in phone.texts[0]


def test_nothing_is_pushed_if_the_whole_sale_has_ended(phone, barolos):
    fail_to_push(phone)
    end_sale(barolos)
    retry()
    assert phone.titles == []
    assert ChannelDelivery.objects.get().state == "unwanted"


def test_a_long_report_is_checked_in_parts_and_its_last_wine_has_the_current_price(phone, barolos, monkeypatch):
    monkeypatch.setattr(report_pushes, "CHECKED_AT_ONCE", 1)
    end_sale(barolos[:3])
    offer(barolos[3], 24)
    push()
    (title,) = phone.titles
    assert title.startswith("Barolo 2003 is £24.00")
    assert "also found" not in phone.texts[0]


def test_a_push_is_replaced_once_if_the_email_has_withdrawn_its_wine(phone, barolos):
    first = ChannelDelivery.objects.get()
    end_sale(barolos[:1])
    emails()
    push()

    end_sale(barolos[1:2])
    with transaction.atomic():
        publish([delivery_command(first.pk, first.channel_id)])
    push()
    (title,) = phone.titles
    assert title.startswith("Barolo 2001 is")


def test_a_push_is_replaced_if_its_wine_is_withdrawn_just_as_it_is_postponed(phone, barolos, monkeypatch):
    Channel.objects.update(retry_at=timezone.now() + timedelta(hours=1))
    end_sale(barolos[:1])

    def check_for_the_email(_):
        check_prices(list(Notification.objects.all()), by_email=True, now=timezone.now())

    with monkeypatch.context() as patch:
        patch.setattr(handler, "begin_attempts", check_for_the_email)  # the last step of `prepare`
        push()
    retry()
    (title,) = phone.titles
    assert title.startswith("Barolo 2001 is")


def test_a_second_alert_for_the_wine_gets_the_push_if_the_first_is_paused(phone):
    alert("160.00")
    alert("170.00")
    price("154.00", minutes=1)
    emails()
    fail_to_push(phone)
    Alert.objects.filter(pk=ChannelDelivery.objects.get().notification.alert_id).update(state="paused")
    retry()
    assert len(phone.titles) == 1


def test_the_check_of_one_wine_loads_no_notifications_about_a_searchs_other_wines(barolos):
    oldest = Notification.objects.earliest("pk")
    end_sale([oldest.wine])
    loaded_ids = set()

    def note(instance, **_):
        loaded_ids.add(instance.pk)

    post_init.connect(note, Notification)
    try:
        check_prices([oldest], by_email=False, now=timezone.now())
    finally:
        post_init.disconnect(note, Notification)
    assert loaded_ids == {oldest.pk}
