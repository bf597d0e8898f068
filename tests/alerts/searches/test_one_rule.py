"""A bottle, its vintages and a search hear of the same prices."""

import re
from datetime import timedelta
from functools import partial

import pytest
from django.utils import timezone

from alerts import services
from alerts.models import Alert
from jobs.testing import run_job, run_pending
from pricing.corrections.services import merge
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.alerts.simulation import SiteClock
from tests.helpers.searches.shops import bottle, emails, end_offer, offer, reported, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture(autouse=True)
def let_pass(db, monkeypatch):
    clock = SiteClock(monkeypatch, step=timedelta(milliseconds=1))
    set_rates()

    def let_pass(days):
        run_pending("price-history")  # in the soak's order it may lag, but on a real site never for days
        clock.now += timedelta(days=days)
        run_job("alert-snoozes")

    return let_pass


@pytest.fixture
def wine():
    offer(bottle("Tempier Bandol", 2013), 20)  # a cheap vintage mutes no other
    return offer(bottle("Tempier Bandol", 2016), 40)


@pytest.fixture
def alerts(wine, let_pass):
    """Gives six people an alert each for a wine with a usual price, and sends what these report at first."""
    emails()
    let_pass(30)
    created = []
    for target, kind in ((50, Alert.Kind.THRESHOLD), (None, Alert.Kind.ANY)):
        for_wine = partial(ask, target, of=wine, kind=kind, currency="GBP")
        created.append(for_wine(owner=f"bottle-{kind}"))
        created.append(for_wine(owner=f"vintages-{kind}", any_vintage=True))
        created.append(watch("tempier", target, owner=f"search-{kind}"))
    assert sorted(email.to[0].partition("@")[0] for email in emails()) == [
        "bottle-threshold",
        "search-threshold",
        "vintages-threshold",
    ]
    return created


def everybody_hears():
    """Returns the price that all six were emailed, or None if nobody was."""
    sent = emails()
    if not sent:
        return None
    assert len(sent) == len({email.to[0] for email in sent}) == 6, [(email.to, email.subject) for email in sent]
    [price] = {re.search(" (?:is|was) (.*?) (?:at|on) ", email.subject)[1] for email in sent}
    return price


@pytest.mark.expensive
def test_a_second_sale_is_reported_and_one_that_comes_too_soon_is_reported_later(wine, alerts, let_pass):
    for days, amount, expected in [(0, 30, "£30.00"), (4, 40, None), (4, 30, "£30.00"), (1, 40, None), (1, 33, None)]:
        let_pass(days)
        offer(wine, amount)
        assert everybody_hears() == expected
    let_pass(5)
    assert everybody_hears() == "£33.00"
    let_pass(8)
    assert everybody_hears() is None


@pytest.mark.expensive
def test_a_dearer_shop_is_on_sale_only_once_its_price_is_the_usual_one(wine, alerts, let_pass):
    offer(wine, 58, at="FR")
    end_offer(wine)
    assert everybody_hears() is None
    let_pass(8)
    offer(wine, 54, at="FR")
    assert everybody_hears() is None
    offer(wine, 58, at="FR")
    let_pass(40)
    offer(wine, 52, at="FR")
    assert everybody_hears() == "≈ £44.20 (€52.00)"


@pytest.mark.expensive
def test_a_shop_that_stood_in_for_a_lapsed_one_makes_its_return_no_drop(wine, alerts, let_pass):
    offer(wine, 58, at="FR")
    end_offer(wine, is_lapse=True)
    assert everybody_hears() is None
    let_pass(40)
    offer(wine, 40)
    assert everybody_hears() is None
    offer(wine, 38)
    assert everybody_hears() == "£38.00"


@pytest.mark.expensive
def test_a_lapse_does_not_swallow_a_drop_that_was_held_back(wine, alerts, let_pass):
    for amount, expected in [(30, "£30.00"), (40, None), (30, None)]:
        offer(wine, amount)
        assert everybody_hears() == expected
    end_offer(wine, is_lapse=True)
    offer(wine, 30)
    assert everybody_hears() is None
    let_pass(7)
    assert everybody_hears() == "£30.00"


def test_a_merge_is_no_drop_and_swallows_none(wine, alerts, let_pass):
    def merge_in(name, amount, at):
        duplicate = offer(bottle(name, 2016), amount, at=at)
        emails()
        merge(wine_id=duplicate.pk, into_id=wine.pk, now=timezone.now())
        assert everybody_hears() is None

    for amount, expected in [(30, "£30.00"), (40, None), (30, None)]:
        offer(wine, amount)
        assert everybody_hears() == expected
    merge_in("Migoua", 70, "US")
    let_pass(7)
    assert everybody_hears() == "£30.00"
    merge_in("Tourtine", 30, "FR")
    offer(wine, "29.90", at="FR")
    assert everybody_hears() is None


@pytest.mark.expensive
@pytest.mark.parametrize("first", ["search-alerts", "alert-matching"])
def test_a_drop_before_the_first_check_of_a_search_is_reported(wine, first):
    emails()
    watch("tempier")
    offer(wine, 30)
    emails(first)
    assert reported() == ["Tempier Bandol 2016 £30.00 at Shop GB, down 25%"]


@pytest.mark.expensive
def test_a_lapse_that_ends_as_sold_out_counts_as_time_without_stock(wine, alerts, let_pass):
    end_offer(wine, is_lapse=True)
    assert everybody_hears() is None
    let_pass(30)
    end_offer(wine)
    offer(wine, 40)
    emails("price-history")
    assert everybody_hears() == "£40.00"


@pytest.mark.expensive
@pytest.mark.parametrize(("lapsed", "sold_out", "expected"), [(30, 0, "£40.00"), (15, 15, "£40.00"), (15, 14, None)])
def test_the_days_of_a_lapse_and_those_after_it_add_up(wine, alerts, lapsed, sold_out, expected, let_pass):
    for is_lapse, days in ((True, lapsed), (False, sold_out)):
        end_offer(wine, is_lapse=is_lapse)
        assert everybody_hears() is None
        let_pass(days)
    offer(wine, 40)
    assert everybody_hears() == expected


@pytest.mark.expensive
def test_a_return_is_reported_after_a_month(wine, alerts, let_pass):
    for days, expected in [(29, None), (30, "£40.00")]:
        end_offer(wine)
        assert everybody_hears() is None
        let_pass(days)
        offer(wine, 40)
        assert everybody_hears() == expected


@pytest.mark.cases(1)
@pytest.mark.parametrize("action", [services.apply_pause, partial(services.apply_snooze, period=timedelta(days=7))])
def test_a_break_repeats_nothing_and_loses_no_email_that_was_waiting(wine, alerts, action):
    for amount, expected in [(41, None), (30, "£30.00")]:
        offer(wine, amount)
        emails("alert-matching")
        for step, heard in [(action, None), (services.apply_resume, expected)]:
            for alert in alerts:
                services.apply_to_alerts(user_id=alert.user_id, ids=[alert.pk], action=step, now=timezone.now())
            assert everybody_hears() == heard


@pytest.mark.expensive
def test_a_check_that_is_ahead_of_matching_is_not_repeated_by_it(wine, let_pass):
    emails()
    offer(wine, 60)
    offer(wine, 45)
    watch("tempier 2016", 50)
    assert emails("search-alerts") == []
    assert reported() == ["Tempier Bandol 2016 £45.00 at Shop GB, below your £50.00"]
    let_pass(8)
    assert (reported(), Alert.objects.get().notifications.count()) == ([], 1)


def test_a_low_needs_an_earlier_price_and_dearer_vintages_and_shops_are_none():
    dear, cheap = bottle("Dom Perignon", 1999), bottle("Dom Perignon", 2008)
    send_list({dear: 360, cheap: 200})
    offer(cheap, 180, at="US", arrives=False)
    emails("price-history", "alert-matching")
    ask(of=cheap, kind=Alert.Kind.LOW, currency="USD", any_vintage=True)
    assert reported() == []
    offer(cheap, 179, at="US")
    assert reported() == ["Dom Perignon 2008 $179.00 at Shop US, the lowest price we’ve seen"]


@pytest.mark.expensive
def test_adding_the_vintages_to_a_met_alert_reports_only_the_others(wine):
    alert = ask(50, of=wine, currency="GBP")
    assert len(reported()) == 1
    wider = services.AlertRequest(target=alert.target, currency=alert.currency, any_vintage=True)
    services.change_alert(alert=alert, alert_request=wider, now=timezone.now())
    assert reported() == ["Tempier Bandol 2013 £20.00 at Shop GB, below your £50.00"]
