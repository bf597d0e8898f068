"""What one list brings for a person is one email, and reaches them in the ways that their other alerts do."""

import json
from datetime import timedelta

import pytest
from django.core import mail
from django.db import transaction
from django.db.models import F
from django.test import Client
from django.utils import timezone

from alerts import services
from alerts.deliver.channels import apprise_services
from alerts.deliver.channels import services as channels
from alerts.deliver.digest.generate import create_summaries
from alerts.models import Alert, EmailPreference, Notification
from alerts.report import waiting
from jobs import maintenance
from jobs.testing import run_pending
from pricing.catalogues import leases
from pricing.catalogues.importing import importer
from pricing.catalogues.importing.prefetcher import Prefetcher
from pricing.models import CatalogueFile
from tests.helpers.alerts.market import ask, page, set_rates, shop
from tests.helpers.alerts.receiver import answers, receiving
from tests.helpers.cast import person
from tests.helpers.catalogues.importing import csv, received
from tests.helpers.searches.shops import SUBSCRIPTIONS, bottle, emails, lines, offer, reported, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture(autouse=True)
def _rates(db):
    set_rates()


def barolos(count):
    for number in range(count):
        offer(bottle("Barolo Brunate", 2000 + number), 20 + number)


def import_slowly(titles, *, hours):
    """Imports a list row by row, while the workers keep up with it."""
    rows = [f"{title},{title},75cl,,30,GBP" for title in titles]
    file = received(shop("GB"), csv(*rows), hours=hours)
    file, prefetcher = leases.claim(file_id=file.pk, now=timezone.now()), Prefetcher()
    while importer.step(file, prefetcher, now=timezone.now()):
        run_pending(*SUBSCRIPTIONS, delayed=True)
    prefetcher.close()


@pytest.mark.django_db(transaction=True)
def test_the_email_waits_for_the_end_of_the_list(settings):
    settings.CATALOGUE_CHUNK = settings.CATALOGUE_WINDOW = 1
    watch("brovane")
    watch("castelgrano", 50)
    import_slowly(["Brovane Barolo 2015"], hours=0)
    assert emails() == []
    import_slowly(
        ["Brovane Barolo 2015", "Brovane Barolo 2016", "Castelgrano Chianti 2020", "Brovane Barolo 2017"], hours=1
    )
    assert len(reported()) == 3


def test_the_email_waits_for_the_wines_that_the_index_does_not_have_yet():
    known = offer(bottle("Barolo Brunate"), 60)
    watch("barolo", 50)
    emails()
    send_list({known: 45, bottle("Barolo Cannubi"): 40})
    assert emails("alert-matching", "search-alerts", "found-wines", "notification-delivery") == []
    assert len(reported()) == 2


@pytest.mark.expensive
def test_the_email_has_the_best_few_of_each_alert_and_a_link_to_the_rest():
    watch("barolo", 50)
    watch("sassicaia")
    watch("brunate 2000")
    emails()
    barolos(14)
    offer(bottle("Sassicaia"), 200)
    [email] = emails()
    assert [line.split(" £")[0] for line in lines(email)][:3] == [
        "Barolo Brunate 2000",
        "Sassicaia 2019",
        "Barolo Brunate 2001",
    ]
    assert (len(lines(email)), email.subject) == (10, "Barolo Brunate 2000 is £20.00, and 14 more wines")
    assert "See 5 more: http://localhost:8000/alerts/found" in email.body.replace("127.0.0.1", "localhost")
    assert "Barolo Brunate 2013 £33.00 at Shop GB" in page("/alerts/found", user=person())
    assert emails() == []


@pytest.mark.expensive
def test_prices_that_come_one_by_one_share_the_next_email(monkeypatch):
    monkeypatch.setattr(waiting, "PAUSE", timedelta(hours=1))
    watch("barolo", 50)
    offer(bottle("Barolo Brunate"), 40)
    assert len(reported()) == 1
    for name in ("Barolo Cannubi", "Barolo Bussia"):
        offer(bottle(name), 40)
        assert emails() == []
    Notification.objects.update(report_after=F("report_after") - timedelta(hours=1))
    assert len(reported()) == 2


@pytest.mark.expensive
@pytest.mark.django_db(transaction=True)
def test_a_webhook_gets_each_wine_and_a_phone_one_push(tmp_path, monkeypatch):
    pushes = []
    monkeypatch.setattr(apprise_services, "send", lambda _, title, text: pushes.append((title, text)) or True)
    with receiving(tmp_path, monkeypatch) as receiver:
        receiver.then(*[answers(200)] * 3)
        channels.add_webhook(user_id=person().pk, url=receiver.url, now=timezone.now())
        channels.add_service(user_id=person().pk, address="ntfy://my-wines", now=timezone.now())
        barolos(3)
        watch("barolo", 50)
        emails(*SUBSCRIPTIONS, "channel-delivery")
    data = [json.loads(body)["data"] for *_, body in receiver.requests]
    assert sorted((each["wine_name"], each["new_price"]) for each in data) == [
        (f"Barolo Brunate {2000 + number}", 20 + number) for number in range(3)
    ]
    [(title, text)] = pushes
    assert title.startswith("Barolo Brunate 2000 is £20.00")
    assert "Your alerts also found 2 more wines" in text


@pytest.mark.expensive
def test_a_daily_summary_has_the_wines_with_the_prices_of_its_time():
    EmailPreference.objects.create(user=person(), frequency="daily")
    barolos(12)
    watch("barolo", 50)
    assert emails() == []
    offer(bottle("Barolo Brunate", 2000), 21)
    offer(bottle("Barolo Brunate", 2001), 70)
    with transaction.atomic():
        create_summaries([person().pk], day=timezone.localdate(), now=timezone.now())
    run_pending("digest-delivery")
    [summary] = mail.outbox
    assert "Barolo Brunate 2000\n  £21.00 at Shop GB" in summary.body
    assert "Barolo Brunate 2001" not in summary.body
    assert "Barolo Brunate 2009" in summary.body
    assert "See all wines that your alerts found" in summary.body


def test_the_link_of_the_email_pauses_its_alert():
    barolos(1)
    watch("barolo", 50)
    [email] = emails()
    link = email.extra_headers["List-Unsubscribe"].strip("<>")
    assert "We won’t email you about “barolo”." in Client().post(link).text
    assert Alert.objects.get().state == Alert.State.PAUSED


@pytest.mark.slow
def test_a_single_price_does_not_wait_and_is_one_email_for_a_bottle_and_a_search(monkeypatch):
    monkeypatch.setattr(waiting, "PAUSE", timedelta(hours=1))
    wine = offer(bottle("Sassicaia"), 280)
    ask(250, of=wine, currency="GBP")
    watch("sassicaia")
    emails()
    offer(wine, 240)
    assert reported("alert-matching", "notification-delivery") == [
        "Sassicaia 2019 £240.00 at Shop GB, below your £250.00"
    ]
    assert (emails(), Notification.objects.filter(state="sent").count()) == ([], 2)


@pytest.mark.slow
def test_a_list_is_one_email_that_names_each_offer_once_whichever_alerts_found_it():
    wines = [offer(bottle("Barolo Brunate", vintage), 60) for vintage in range(2010, 2016)]
    for wine in wines:
        ask(50, of=wine, currency="GBP")
    ask(55, of=wines[0], currency="GBP", any_vintage=True)
    watch("barolo")
    emails()
    send_list(dict.fromkeys(wines, 45))
    assert sorted(line.partition(" £")[0] for line in reported()) == [str(wine) for wine in wines]
    assert Notification.objects.filter(state="sent").count() == 18


@pytest.mark.expensive
def test_a_new_vintage_is_one_email_for_its_alert_and_a_search_that_finds_it_later():
    ask(250, of=offer(bottle("Sassicaia"), 280), currency="GBP", any_vintage=True)
    watch("sassicaia")
    emails()
    offer(bottle("Sassicaia", 2020), 240)
    assert emails("alert-matching", "found-wines", "notification-delivery") == []
    assert (len(reported()), Notification.objects.filter(state="sent").count()) == (1, 2)


@pytest.mark.slow
def test_a_long_import_sends_what_it_has_within_the_promise(settings):
    wines = [offer(bottle("Barolo Brunate", vintage), 60) for vintage in (2010, 2011)]
    watch("barolo", 50)
    emails()
    file = received(shop("GB"), csv("a,Barolo Cannubi 2019,75cl,,30,GBP"))
    CatalogueFile.objects.filter(pk=file.pk).update(status=CatalogueFile.RUNNING[-1])
    send_list(dict.fromkeys(wines, 45))
    assert emails() == []
    Notification.objects.update(created_at=F("created_at") - settings.ALERT_PROMISE + timedelta(minutes=1))
    assert len(reported()) == 2


@pytest.mark.slow
def test_a_wine_whose_alert_is_paused_before_the_email_of_its_list_is_reported_afterwards():
    wines = [offer(bottle("Barolo Brunate", vintage), 60) for vintage in (2010, 2011)]
    paused, _ = (ask(50, of=wine, currency="GBP") for wine in wines)
    emails()
    send_list(dict.fromkeys(wines, 45))
    emails(*SUBSCRIPTIONS[:-1])
    services.pause(alert=paused, now=timezone.now())
    assert reported() == ["Barolo Brunate 2011 £45.00 at Shop GB, below your £50.00"]
    services.resume(alert=paused, now=timezone.now())
    assert reported() == ["Barolo Brunate 2010 £45.00 at Shop GB, below your £50.00"]


@pytest.mark.slow
def test_a_worker_that_runs_until_the_queue_is_empty_sends_the_email_of_a_list():
    watch("barolo", 50)
    wines = [offer(bottle("Barolo Brunate", vintage), 60) for vintage in range(2010, 2018)]
    emails()
    maintenance.limit(name="alert-matching", batch=1)
    send_list(dict.fromkeys(wines, 45))
    run_pending()
    assert [len(lines(email)) for email in mail.outbox] == [8]
