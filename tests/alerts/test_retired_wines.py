"""Alerts for wines that are no longer listed."""

import pytest
from django.core import mail
from django.test import Client
from django.utils import timezone

from alerts import scheduled_jobs
from alerts.models import Alert
from jobs.worker.process.draining import drain
from pricing.models import Wine
from tests.helpers.alerts.runs import make_run
from tests.helpers.cast import alert, person, wine

pytestmark = pytest.mark.django_db(transaction=True)
run = scheduled_jobs.notify_of_retired_wines


def retire() -> None:
    Wine.objects.filter(pk=wine().pk).update(retired_at=timezone.now())


@pytest.mark.slow
def test_their_owner_gets_one_email_for_all_alerts_of_the_wine() -> None:
    mail.outbox = []
    alert("160.00"), alert("150.00"), alert("160.00", owner="bob", state="paused"), alert("9.00", wine=wine("2"))
    alert("160.00", owner="charlie", expires_at=timezone.now())
    run(make_run())
    retire()
    for _ in range(2):
        run(make_run())
        drain()
    (sent,) = mail.outbox
    assert sent.to == ["alice@winecellar.example"]
    assert "We no longer list Ch. Montrose 2016, so your alerts for it have ended." in str(sent.body)
    assert Alert.objects.filter(retirement_emailed_at=None).count() == 1


def test_people_whose_address_is_not_confirmed_get_none() -> None:
    mail.outbox = []
    person("alice", confirmed=False)
    alert("160.00")
    retire()
    run(make_run())
    drain()
    assert mail.outbox == []


@pytest.mark.slow
def test_their_pages_say_so() -> None:
    one = alert("160.00")
    retire()
    client = Client()
    client.force_login(one.user)
    for path in ("/alerts", f"/alerts/{one.pk}"):
        assert "No longer listed" in client.get(path).content.decode()
    page = client.get(f"/alerts/{one.pk}").content.decode()
    assert "This wine is no longer listed. You can delete the alert." in page
    assert f'action="/alerts/{one.pk}/delete"' in page
    assert f'action="/alerts/{one.pk}/pause"' not in page, "there is nothing to pause"
