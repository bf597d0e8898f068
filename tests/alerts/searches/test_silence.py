"""Alerts say what they watch and which shops we cannot read, and their owners are emailed after a week."""

import re
from uuid import uuid4

import pytest
from django.db.models import F
from django.utils import timezone

from alerts.deliver import silence
from alerts.models import Alert, EmailPreference, Suppression
from jobs.models import Incident
from pricing.feeds.arrivals import record_arrival
from pricing.freshness import missing_prices
from pricing.models import CatalogueFile, Wine
from pricing.times import WEEK
from tests.helpers.alerts.market import ask, page, set_rates, shop
from tests.helpers.cast import NOW, person
from tests.helpers.catalogues.importing import csv, row, taken
from tests.helpers.downtimes import stay_off
from tests.helpers.queries import count_queries
from tests.helpers.searches.shops import bottle, emails, end_offer, offer, watch
from tests.helpers.searches.silence import DAY, last_read, notices
from winecellar.accounts.models import User

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def barolo():
    """Only Shop GB has this one. It shares another Barolo with Shop FR."""
    set_rates()
    for country in ("GB", "FR"):
        offer(bottle("Vietti Barolo"), 60, at=country)
    wine = offer(bottle("Massolino Barolo"), 50)
    emails()
    return wine


def shown(alert=None):
    return page(f"/alerts/{alert.pk}" if alert else "/alerts", user=person())


@pytest.mark.expensive
def test_each_kind_of_alert_counts_its_own_wines_and_shops(barolo):
    older, other = offer(bottle("Massolino Barolo", 2016), 70, at="DE"), bottle("Vietti Barolo")
    Wine.objects.filter(pk__in=[barolo.pk, older.pk]).update(family_id=uuid4())
    shop("DE", delivers_to=["DE"])
    only_shops = {ask(10, of=barolo): "Shop GB", ask(13, of=other, merchant=shop("FR")): "Shop FR"}
    expected = {
        ask(11, of=barolo, any_vintage=True): "2 wines at 2 shops",
        ask(12, of=barolo, similar_wine_ids=[other.pk]): "2 wines at 2 shops",
        watch("barolo", filters={"shop": "gb"}): "2 wines at 1 shop",
        watch("barolo"): "3 wines at 3 shops",
    }
    emails()
    assert "3 wines at 3 shops · last heard" in page("/alerts", user=person(), zone="Europe/Berlin")
    for alert, name in only_shops.items():
        assert f"Last heard from {name}:" in shown(alert)
        assert "Watches" not in shown(alert)
    for alert, summary in expected.items():
        assert f"Watches {summary}. Last heard from" in shown(alert)
    User.objects.update(country="GB")
    assert "Watches 2 wines at 2 shops." in shown(alert)


@pytest.mark.expensive
def test_an_unreadable_shop_is_named_after_its_offers_have_lapsed(barolo):
    narrow, wide = watch("massolino"), watch("barolo")
    last_read("GB", days_ago=13, failures=15)
    end_offer(barolo, is_lapse=True)
    emails()
    for text in (shown(narrow), page("/alerts/search?q=massolino")):
        assert "This alert gets no prices at the moment. We can’t read Shop GB." in text
    assert re.search(r"We can’t read Shop GB\..* Watches 2 wines at 2 shops\.", shown(wide))
    assert shown().count("No prices from Shop GB") == 2


@pytest.mark.expensive
def test_an_alert_that_covers_nothing_says_so_above_its_button_with_near_names(barolo):
    alert = watch("masolino")
    buttons = {
        "/alerts/search?q=masolino": "Create alert",
        f"/alerts/{alert.pk}/edit": "Save alert",
        f"/alerts/{alert.pk}": "Edit alert",
    }
    for path, button in buttons.items():
        above = page(path, user=person()).rpartition(button)[0]
        assert "This alert covers nothing yet." in above
        assert "Did you mean massolino" in above
        assert "Massolino Barolo 2019" in above
    assert "Covers nothing yet" in shown()
    unlisted = shown(ask(10, of=bottle("Massolino Barolo", 1990)))
    assert "no shop that counts for this alert lists it. Wines with similar names: Massolino Barolo 2019" in unlisted


def test_the_form_of_a_search_for_a_place_counts_the_wines_without_an_origin(barolo):
    offer(bottle("Quillfeather Reserve"), 20)
    emails()
    assert "We don’t know the origin of 1 wine on sale" in page("/alerts/search?q=champagne")
    assert "the origin" not in page("/alerts/search?q=massolino")


@pytest.mark.expensive
def test_the_list_makes_no_query_for_each_alert(barolo):
    watch("barolo"), ask(10, of=barolo), shown()
    few = count_queries(shown)
    watch("vietti"), watch("massolino"), ask(10, of=bottle("Vietti Barolo"))
    assert count_queries(shown) == few


def test_one_email_names_all_alerts_without_a_readable_shop_once_for_each_outage(barolo, monkeypatch):
    monkeypatch.setattr(silence, "FIRST_LOOK", 1)
    watch("massolino"), ask(10, of=barolo), watch("barolo"), watch("unknown")
    last_read("GB", days_ago=6, failures=9)
    assert notices() == []
    last_read("GB", days_ago=7, failures=9)
    [sent] = notices()
    assert sent.subject == "2 of your alerts are getting no prices"
    for text in ("We can’t read Shop GB.", "“massolino”", "Massolino Barolo 2019", "Unsubscribe"):
        assert sent.body.count(text) == 1
    assert notices() == []

    Alert.objects.update(silence_emailed_at=F("silence_emailed_at") - 30 * DAY)  # the shop was read after that email
    assert len(notices()) == 1


def test_only_people_who_get_the_emails_of_an_alert_are_emailed(barolo):
    now = timezone.now()
    changes = {"state": "paused", "deleted_at": now, "expires_at": now, "snoozed_until": now + DAY}
    for target, (field, value) in enumerate(changes.items(), start=10):
        Alert.objects.filter(pk=ask(target, of=barolo).pk).update(**{field: value})
    EmailPreference.objects.create(user=person("bob"), alerts_off_at=now)
    Suppression.objects.create(user=person("carol"), address=person("carol").email, why="bounced", since=now)
    person("dave", confirmed=False)
    for owner in ("bob", "carol", "dave", "erin"):
        ask(10, of=barolo, owner=owner)
    last_read("GB", days_ago=8, failures=10)
    assert [sent.to for sent in notices()] == [[person("erin").email]]


@pytest.mark.expensive
def test_a_holiday_of_the_site_sends_no_email(barolo):
    ask(10, of=barolo)
    last_read("GB", days_ago=20, failures=7)
    stay_off(17 * DAY)
    assert notices() == []


@pytest.mark.expensive
@pytest.mark.parametrize("fields", [{"failures": 20}, {"stopped_at": NOW - 400 * DAY}])
def test_a_shop_that_we_do_not_read_is_heard_while_it_sends_its_prices(barolo, fields):
    alert = ask(10, of=barolo)
    last_read("GB", days_ago=20, **fields)
    assert "gets no prices" in shown(alert)
    record_arrival(merchant=shop("GB"), system="shopify", now=timezone.now())
    assert "gets no prices" not in shown(alert)
    assert notices() == []


@pytest.mark.expensive
def test_a_merchant_is_out_once_its_files_are_refused_and_not_between_two_files(barolo):
    ask(10, of=barolo)
    taken(shop("GB"), csv(row(1)))
    CatalogueFile.objects.update(received_at=timezone.now() - 20 * DAY)
    assert notices() == []
    CatalogueFile.objects.filter(pk=taken(shop("GB"), b"").pk).update(received_at=timezone.now() - WEEK)
    assert "We’ve had no usable prices from Shop GB since" in notices()[0].body


@pytest.mark.expensive
def test_a_merchant_whose_prices_are_overdue_is_out_until_the_next_arrive(barolo):
    alert, now = ask(10, of=barolo), timezone.now()
    record_arrival(merchant=shop("GB"), system="shopify", now=now - 10 * DAY)
    Incident.objects.create(alarm=missing_prices.NAME, subject="mch_gb shopify", since=now - WEEK, last_true_at=now)
    assert len(notices()) == 1
    record_arrival(merchant=shop("GB"), system="shopify", now=now)
    assert "gets no prices" not in shown(alert)


def test_an_alert_begins_with_its_problem_and_then_its_price(barolo):
    alert = ask(10, of=barolo)
    last_read("GB", days_ago=3, failures=15)
    assert re.search("This alert gets no prices.* Best price now .* Status ", shown(alert))
    Alert.objects.update(deleted_at=timezone.now())
    assert re.search("You can restore this alert.* Best price now", shown(alert))


@pytest.mark.parametrize("searches", [3, 6])
def test_a_run_reads_no_more_wines_for_more_searches_and_the_next_one_goes_on(barolo, monkeypatch, searches):
    monkeypatch.setattr(silence, "FIRST_LOOK", 1)
    monkeypatch.setattr(silence, "WINES_PER_PERSON", 4)
    wide = [watch("barolo", 10 + number) for number in range(searches)]  # each finds two wines
    narrow, of_bob = watch("massolino"), watch("barolo", owner="bob")
    for country in ("GB", "FR"):
        last_read(country, days_ago=7, failures=9)

    assert len(notices()) == 2
    named = set(Alert.objects.exclude(silence_emailed_at=None))
    assert (len(named.intersection(wide)), named.difference(wide)) == (2, {narrow, of_bob})

    assert len(notices()) == 1
    assert len(set(Alert.objects.exclude(silence_emailed_at=None)).intersection(wide)) == min(searches, 4)
