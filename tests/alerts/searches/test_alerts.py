"""An alert for a search reports each wine once, and again by the rules of an alert for that wine."""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import partial

import pytest
from django.db import connection, transaction
from django.utils import timezone

from alerts import services
from alerts.matching import searches
from alerts.matching.handler import match
from alerts.models import Alert, AlertMatch, SearchKey
from jobs.lib.database import execute
from jobs.testing import published, run_job, run_pending
from pricing.corrections.services import merge
from pricing.listings.identifying.wines import describe
from pricing.models import Wine, WineDocument
from pricing.search import index
from tests.helpers.alerts.market import set_rates, shop
from tests.helpers.cast import person
from tests.helpers.searches.shops import SUBSCRIPTIONS, bottle, emails, end_offer, offer, reported, watch

pytestmark = pytest.mark.django_db
WITHOUT_INDEX = [name for name in SUBSCRIPTIONS if name != "search-index"]


@pytest.fixture(autouse=True)
def _rates(db):
    set_rates()


@pytest.mark.slow
def test_a_vintage_that_no_shop_has_is_reported_when_it_arrives():
    offer(bottle("Sassicaia", 2012), 200)
    watch("sassicaia 2013")
    assert reported() == []
    offer(bottle("Sassicaia", 2014), 150)
    offer(bottle("Sassicaia", 2013), 250)
    assert reported() == ["Sassicaia 2013 £250.00 at Shop GB, newly in stock"]


@pytest.mark.slow
def test_wines_at_the_price_are_reported_at_once_and_others_when_they_reach_it():
    offer(bottle("Barolo Brunate"), 45)
    dear = offer(bottle("Barolo Cannubi"), 60)
    offer(bottle("Chianti Rufina"), 20)
    alert = watch("barolo", 50)
    assert reported() == ["Barolo Brunate 2019 £45.00 at Shop GB, below your £50.00"]
    offer(dear, 50)
    assert reported() == ["Barolo Cannubi 2019 £50.00 at Shop GB, at your £50.00"]
    alert.refresh_from_db()
    assert alert.state == Alert.State.FIRED


@pytest.mark.slow
def test_a_wine_is_reported_again_after_a_further_drop_or_a_rise():
    wine = offer(bottle("Barolo Brunate"), 40)
    alert = watch("barolo", 50)
    emails()
    offer(wine, 39)
    assert reported() == []
    offer(wine, 38)
    assert reported() == ["Barolo Brunate 2019 £38.00 at Shop GB, down 5% since your last alert"]
    offer(wine, 55)
    assert reported() == []
    alert.refresh_from_db()
    assert alert.state == Alert.State.ARMED
    offer(wine, 49)
    assert reported() == ["Barolo Brunate 2019 £49.00 at Shop GB, below your £50.00"]


@pytest.mark.slow
def test_without_a_price_drops_are_measured_from_the_price_when_it_was_created():
    wine = offer(bottle("Cathiard Malconsorts"), 100)
    watch("cathiard")
    assert reported() == []
    offer(wine, 97)
    assert reported() == []
    offer(wine, 94)
    assert reported() == ["Cathiard Malconsorts 2019 £94.00 at Shop GB, down 6%"]


@pytest.mark.slow
def test_a_wine_that_was_sold_out_is_reported_when_it_is_back_but_not_each_time():
    wine = offer(bottle("Cathiard Malconsorts"), 100)
    end_offer(wine)
    watch("cathiard")
    emails()
    offer(wine, 100)
    assert reported() == ["Cathiard Malconsorts 2019 £100.00 at Shop GB, newly in stock"]
    end_offer(wine)
    emails()
    offer(wine, 100)
    assert reported() == []


@pytest.mark.slow
def test_a_first_import_is_no_arrival_and_no_drop_but_may_meet_a_price():
    known = offer(bottle("Barolo Brunate"), 100)
    watch("barolo")
    watch("barolo", 50, owner="bob")
    emails()
    offer(known, 80, at="FR", arrives=False)
    offer(bottle("Barolo Cannubi"), 40, at="FR", arrives=False)
    assert [email.to for email in emails()] == [[person("bob").email]]


@pytest.mark.slow
@pytest.mark.parametrize("target", [None, 50])
def test_a_shop_that_returns_with_its_prices_is_no_news(target):
    wine = offer(bottle("Barolo Brunate"), 40)
    watch("barolo", target)
    emails()
    end_offer(wine, is_lapse=True)
    emails()
    offer(wine, 40)
    assert reported() == []


@pytest.mark.slow
@pytest.mark.parametrize(("target", "count"), [(None, 0), (50, 1)])
def test_a_shop_that_returns_meets_the_price_of_a_newer_alert(target, count):
    wine = offer(bottle("Barolo Brunate"), 40, at="FR")
    end_offer(wine, at="FR", is_lapse=True)
    watch("barolo", target)
    emails()
    offer(wine, 40, at="FR")
    assert len(reported()) == count


@pytest.mark.slow
def test_an_exchange_rate_reports_nothing():
    wine = offer(bottle("Barolo Brunate"), 60, at="FR")
    watch("barolo", 50)
    emails()
    set_rates(days_ago=-1, GBP="0.70")
    offer(wine, 61, at="FR")
    offer(wine, 70)
    assert reported() == []
    offer(wine, 59, at="FR")
    assert reported() == ["Barolo Brunate 2019 ≈ £41.30 (€59.00) at Shop FR, below your £50.00"]


@pytest.mark.slow
def test_only_the_shops_and_terms_of_the_alert_count():
    owner = person()
    owner.country = "GB"
    owner.save()
    shop("US", delivers_to=["US"])
    watch("barolo", 50)
    watch("barolo", 50, owner="bob", filters={"shop": "shop fr"})
    emails()
    offer(bottle("Barolo Brunate"), 30, terms="in_bond")
    offer(bottle("Barolo Cannubi"), 30, at="US")
    assert emails() == []
    offer(bottle("Barolo Bussia"), 30, at="FR")
    assert len(emails()) == 2


def test_a_wine_below_the_lowest_price_is_left_out():
    offer(bottle("Barolo Brunate"), 15)
    offer(bottle("Barolo Cannubi"), 30)
    watch("barolo", 50, filters={"low": 20})
    assert reported() == ["Barolo Cannubi 2019 £30.00 at Shop GB, below your £50.00"]


def test_a_private_wine_is_never_found():
    watch("barolo", 50)
    emails()
    offer(bottle("Barolo Brunate", visibility=Wine.Visibility.PRIVATE), 30, private=True)
    watch("barolo", 60)
    assert reported() == []


@pytest.mark.slow
@pytest.mark.parametrize("target", [None, 50])
def test_a_lagging_index_loses_nothing_and_a_rebuilt_one_repeats_nothing(target):
    watch("barolo", target)
    emails()
    offer(bottle("Barolo Brunate"), 40)
    assert reported(*WITHOUT_INDEX) == []
    assert len(reported()) == 1
    WineDocument.objects.all().delete()
    index.rebuild()
    assert reported() == []


@pytest.mark.slow
def test_a_drop_is_not_lost_while_the_index_has_the_wines_old_name():
    wine = offer(bottle("Brunate"), 60)
    watch("voerzio", 50)
    emails()
    with transaction.atomic():
        wine.name = "Voerzio Brunate"
        wine.save()
        describe(wines=[wine], now=timezone.now())
    offer(wine, 45)
    assert reported(*WITHOUT_INDEX) == []
    assert len(reported()) == 1


@pytest.mark.expensive
def test_a_merge_reports_a_wine_that_it_brings_within_the_price_and_repeats_none():
    named, cheap = offer(bottle("Voerzio Brunate"), 60), offer(bottle("Brunate"), 45, at="FR")
    first, second = offer(bottle("Voerzio Cerequio"), 40), offer(bottle("Voerzio Cerequi"), 70, at="FR")
    watch("voerzio", 50)
    watch("voerzio", owner="bob")
    assert len(reported()) == 1
    merge(wine_id=cheap.pk, into_id=named.pk, now=timezone.now())
    merge(wine_id=first.pk, into_id=second.pk, now=timezone.now())
    assert reported() == ["Voerzio Brunate 2019 ≈ £38.25 (€45.00) at Shop FR, below your £50.00"]


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("target", [None, 50])
@pytest.mark.parametrize("action", [services.apply_pause, partial(services.apply_snooze, period=timedelta(days=1))])
def test_what_arrives_during_a_pause_is_reported_afterwards_and_nothing_else(action, target):
    offer(bottle("Barolo Cannubi"), 40)
    alert = watch("barolo", target)
    emails()
    services.apply_to_alerts(user_id=alert.user_id, ids=[alert.pk], action=action, now=timezone.now())
    offer(bottle("Barolo Brunate"), 40)
    assert reported() == []
    services.resume(alert=alert, now=timezone.now())
    assert [line[:19] for line in reported()] == ["Barolo Brunate 2019"]


@pytest.mark.slow
def test_it_waits_until_its_owner_has_confirmed_their_address():
    owner = person(confirmed=False)
    offer(bottle("Barolo Brunate"), 40)
    watch("barolo", 50)
    assert reported() == []
    owner.emailaddress_set.update(verified=True)
    with transaction.atomic():
        services.recheck_alerts_of([owner.pk])
    assert len(reported()) == 1


@pytest.mark.expensive
def test_a_broad_search_is_checked_in_parts_and_reported_together(monkeypatch):
    monkeypatch.setattr(searches, "WINES_PER_CHECK", 2)
    for vintage in range(2010, 2015):
        offer(bottle("Barolo Brunate", vintage), 40)
    emails()
    watch(target=50)
    assert len(reported()) == 5


@pytest.mark.slow
def test_a_price_that_has_ended_before_the_email_is_reported_when_it_is_back():
    kept, gone = offer(bottle("Barolo Brunate"), 40), offer(bottle("Barolo Cannubi"), 30)
    watch("barolo", 50)
    emails("search-index", "alert-matching", "search-alerts", "found-wines")
    offer(kept, 41)
    end_offer(gone)
    assert reported("notification-delivery") == ["Barolo Brunate 2019 £41.00 at Shop GB, below your £50.00"]
    emails()
    offer(gone, 30)
    assert reported() == ["Barolo Cannubi 2019 £30.00 at Shop GB, below your £50.00"]


@pytest.mark.expensive
def test_keys_of_another_version_of_search_are_written_again():
    offer(bottle("Barolo Brunate"), 40)
    watch("barolo", 50)
    emails()
    SearchKey.objects.update(version="old", word="stale")
    run_job("alert-snoozes")
    assert reported() == []
    offer(bottle("Barolo Cannubi"), 40)
    assert len(reported()) == 1


def test_an_empty_search_a_duplicate_and_one_too_many_are_refused(settings):
    settings.ALERTS_PER_USER = 1
    with pytest.raises(services.AlertRefusedError, match="would cover every wine"):
        watch("?!")
    watch("barolo")
    with pytest.raises(services.DuplicateAlertError):
        watch("barolo")
    with pytest.raises(services.AlertRefusedError, match="maximum"):
        watch("chianti")


def test_a_wine_above_the_price_leaves_no_trace():
    watch("barolo", 50)
    offer(bottle("Barolo Brunate"), 90)
    run_pending(*SUBSCRIPTIONS)
    assert not AlertMatch.objects.exists()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_two_workers_match_the_searches_of_different_wines_at_the_same_time():
    def match_in_other_session(message):
        try:
            with transaction.atomic():
                execute("SET LOCAL lock_timeout = '10s'")
                match([message])
        finally:
            connection.close()

    wines = [offer(bottle(name), 60) for name in ("Barolo Brunate", "Chianti Rufina")]
    for wine in wines:
        watch(wine.name, 50)
    emails()
    for wine in wines:
        offer(wine, 40)
    first, second = published("wine.price_changed")[-2:]
    with transaction.atomic(), ThreadPoolExecutor() as other_worker:
        match([first])
        other_worker.submit(match_in_other_session, second).result()
    assert len(emails("notification-delivery")) == 2
