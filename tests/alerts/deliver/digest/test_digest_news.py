"""New and reduced wines in the weekly email."""

from decimal import Decimal

import pytest
from django.core import mail
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.digest import content, generate
from alerts.deliver.email.unsubscribe import Scope, UnsubscribeRequest, unsubscribe
from alerts.models import Digest, DigestWeek
from jobs.worker.process.draining import drain
from pricing.models import AnyOffer, ExchangeRate, Merchant, Wine
from pricing.search import my_producers
from tests.helpers.alerts.digests import make, parts
from tests.helpers.cast import alert, merchant, person, wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.pages.cellar import arrived, asked, offered
from tests.helpers.pages.html import rows
from tests.helpers.pricing.news import new, reduced, update
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture(autouse=True)
def week():
    new(1, "Talbot")
    new(2, "Chablis Valmur Raveneau", days=2, size_ml=1500)
    reduced(3, "Gloria", "50")
    reduced(4, "Chablis Butteaux Raveneau", "90")
    update()


def own(producer="Raveneau", owner="alice"):
    bottle(name="Les Clos", producer=producer, inside=cellar(owner))


def make_now(**options):
    now = timezone.now()
    return make(slot=now, now=now, **options)


def lines():
    drain()
    (message,) = mail.outbox
    return rows(parts(message)[1])


def test_my_producers_come_first_and_are_a_reason_for_an_email():
    own()
    own("Dauvissat", "bob")
    assert make_now() == 1
    assert lines() == [
        ["Chablis Valmur Raveneau 2016 (Magnum, 1.5 l) Your producer · Merchant X", "$50.00"],
        ["Talbot 2016 Merchant X", "$50.00"],
        ["Chablis Butteaux Raveneau 2016 Your producer · Merchant X", "$90.00 10% less usually $100.00"],
        ["Gloria 2016 Merchant X", "$50.00 50% less usually $100.00"],
    ]
    assert mail.outbox[0].subject.endswith("is new, and more from your producers")
    client = Client()
    client.force_login(person())
    page = client.get(reverse("digest", args=[Digest.objects.get().pk])).content.decode()
    for text in (*parts(mail.outbox[0]), page):
        assert all(link in text for link in ("/wines/wn_2", "/wines/wn_3", "/wines?only=new", "/wines?only=reduced"))


def test_an_email_that_is_sent_anyway_has_the_other_wines_and_no_drop_twice():
    alert("20", wine=wine("3"))
    make_now()
    stored = content.from_json(Digest.objects.get().facts)
    assert [[line.wine_id for line in part] for part in (stored.drops, stored.new, stored.reduced)] == [
        ["wn_3"],
        ["wn_1", "wn_2"],
        ["wn_4"],
    ]


def store_without_usual_prices():
    """Gives the summary the older form, in which each wine cost $120 a week before."""
    digest = Digest.objects.get()
    del digest.facts["by_usual_prices"]
    for line in (*digest.facts["drops"], *digest.facts["reduced"]):
        line["before"] = "120.00"
    digest.save()


@pytest.mark.parametrize("alert_for", ["3", "4"])
def test_a_queued_email_without_usual_prices_gets_them_and_loses_wines_that_are_not_reduced(alert_for):
    alert("20", wine=wine(alert_for))
    own()
    make_now()
    store_without_usual_prices()
    asked("50", days=80, by=merchant(), of=wine("3"))
    assert [price for _, price in lines() if "less" in price] == ["$90.00 10% less usually $100.00"]


def test_an_email_without_usual_prices_that_may_have_arrived_claims_none():
    own()
    make_now()
    store_without_usual_prices()
    Digest.objects.update(open_attempts=1)
    assert lines()[-1] == ["Gloria 2016 Merchant X", "$50.00 58% less was $120.00"]


def test_the_usual_price_of_an_alert_for_one_shop_is_that_shops():
    asked("200", days=30, by=merchant("083", "Dear"), of=wine("3"))
    offered("150", days=1, by=merchant("083"), of=wine("3"))
    alert("20", wine=wine("3"), merchant=merchant("083"))
    make_now()
    assert lines()[0] == [
        "Gloria 2016 Dear $150.00 is 650% above your price $20.00",
        "$150.00 25% less usually $200.00",
    ]


def test_the_prices_are_those_of_the_readers_currency_and_country():
    today = timezone.now().date()
    ExchangeRate.objects.bulk_create([ExchangeRate(day=today, currency="USD", per_eur=Decimal(2))])
    arrived("10", days=1, by=merchant("083", "Far"), of=wine("2"))
    Merchant.objects.filter(pk="mch_083").update(delivers_to=["US"])
    own()
    User.objects.update(country="DE")
    make_now()
    name, price = lines()[0]
    assert name.endswith("Merchant X")
    assert "25,00" in price
    assert "€" in price


def test_lines_are_brought_up_to_date_before_the_email_is_sent():
    own()
    make_now()
    AnyOffer.objects.filter(wine="wn_1").update(withdrawn_at=timezone.now())
    AnyOffer.objects.filter(wine="wn_2").update(price_usd="55")
    AnyOffer.objects.filter(wine="wn_3").update(price_usd="99")
    Wine.objects.filter(pk="wn_4").update(retired_at=timezone.now())
    assert [price for _, price in lines()] == ["$55.00"]


def test_no_email_is_sent_if_only_other_producers_are_left():
    own()
    make_now()
    AnyOffer.objects.filter(wine__in=["wn_2", "wn_4"]).update(withdrawn_at=timezone.now())
    drain()
    assert not mail.outbox
    assert not Digest.objects.exists()


@pytest.mark.expensive
def test_a_chunk_makes_the_same_queries_for_few_and_many_collectors():
    def count_queries(people):
        Digest.objects.all().delete()
        DigestWeek.objects.all().delete()
        for number in range(people):
            own(["Raveneau", "Talbot", "Gloria"][number % 3], f"p{number}")
        with CaptureQueriesContext(connection) as caught:
            assert make_now() == people
        return len(caught)

    assert count_queries(1) == count_queries(9)


@pytest.mark.expensive
@pytest.mark.parametrize(("module", "limit"), [(generate, "ROWS_AT_ONCE"), (my_producers, "MAX_OWNED")])
def test_a_chunk_is_limited_by_its_bottles_and_its_wines_in_the_news(monkeypatch, module, limit):
    monkeypatch.setattr(module, limit, 2)
    for number, producer in enumerate(["Talbot", "Gloria", "Raveneau"]):
        own(producer, f"p{number}")
    done = []
    assert make_now(progress=lambda people, *_, **__: done.append(people)) == 3
    assert done == [2, 3]


@pytest.mark.parametrize(
    ("is_unsubscribed", "has_bottle", "emails"), [(False, False, 1), (True, False, 0), (True, True, 1)]
)
def test_an_alert_makes_a_producer_mine_only_while_its_emails_are_on(is_unsubscribed, has_bottle, emails):
    alert("20", wine=wine("9", name="Les Clos", producer="Raveneau"))
    if has_bottle:
        own()
    if is_unsubscribed:
        unsubscribe(UnsubscribeRequest(Scope.ALERTS, person().pk), now=timezone.now())
    assert make_now() == emails
