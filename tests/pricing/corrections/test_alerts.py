"""Alerts follow a correction, which sends only emails that are true.

An alert can report a known price again after an undo or a second merge. So it can after a trusted shop's pages become
private, or an upgrade separates two releases of a non-vintage wine.
"""

from decimal import Decimal

import pytest
from django.core.management import call_command
from django.utils import timezone

from alerts import services
from alerts.models import Alert, PageRequest
from alerts.services import AlertRequest
from jobs.apps import sync_after_migrate
from jobs.testing import run_pending
from pricing.models import Listing, Merchant, PriceSource, Wine
from tests.helpers import cast
from tests.helpers.corrections.shops import A, B, merge, move, sell, shop, subjects, undo, work

pytestmark = pytest.mark.slow


def watch(wine_id, target=None, *, kind="threshold", owner="alice", checked=True):
    request = AlertRequest(kind=Alert.Kind(kind), target=target and Decimal(target))
    wine = Wine.objects.get(pk=wine_id)
    alert = services.create_alert(user=cast.person(owner), wine=wine, alert_request=request, now=timezone.now())
    if checked:
        work()
    return alert


def test_alerts_follow_a_merge_and_its_undo_in_any_state():
    sell("x", A, 180)
    alerts = [watch(A, target) for target in (100, 101, 102)]
    services.pause(alert=alerts[1], now=timezone.now())
    services.delete_alert(alert=alerts[2], now=timezone.now())
    correction = merge()
    assert set(Alert.objects.values_list("wine", flat=True)) == {B}
    later = watch(B, 90)
    undo(correction)
    work()
    assert dict(Alert.objects.values_list("pk", "wine")) == {**{alert.pk: A for alert in alerts}, later.pk: B}
    assert (Alert.objects.get(pk=alerts[1].pk).state, subjects()) == ("paused", [])


def test_an_alert_that_the_merged_offers_meet_sends_one_email_and_one_that_has_fired_none(settings):
    settings.ALERT_COOLDOWN *= 0
    sell("x", A, 180)
    sell("y", B, 150)
    watch(A, 160)
    watch(B, 155, owner="bob")
    subjects()
    merge()
    work()
    [subject] = subjects()
    assert subject.endswith("2016 is $150.00 at Shop y, below your $160.00")


def test_a_moved_alert_fires_at_the_next_drop_of_either_shop():
    sell("x", A, 180)
    sell("y", B, 190)
    watch(A, 160)
    merge()
    sell("y", B, 155)
    work()
    sell("x", A, 140)
    work()
    assert [subject.split(" is ")[1][:17] for subject in subjects()] == ["$155.00 at Shop y", "$140.00 at Shop x"]


def test_an_alert_that_was_not_checked_yet_is_checked_at_its_new_wine():
    sell("x", A, 180)
    alert = watch(A, 160, checked=False)
    merge()
    work()
    alert.refresh_from_db()
    assert alert.state == "armed"


def test_a_correction_is_no_new_low_and_the_merged_history_counts_for_the_next():
    sell("y", B, 200, days_ago=9)
    sell("x", A, 120, days_ago=8)
    sell("x", A, 150, days_ago=7)
    watch(B, kind="low")
    merge()
    sell("y", B, 130)
    work()
    assert subjects() == []
    sell("y", B, 110)
    work()
    assert len(subjects()) == 1


def test_a_price_that_a_correction_brings_to_light_is_no_new_low():
    sell("y", B, 400, days_ago=9)
    sell("x", A, 300, listing="dear", days_ago=8)
    sell("x", A, 35, listing="cheap", days_ago=7)
    sell("x", A, 290, listing="dear", days_ago=6)
    sell("x", A, 35, listing="cheap", days_ago=5)
    watch(B, kind="low")
    sell("x", A, 250, listing="third", days_ago=4)
    sell("x", A, 35, listing="cheap", days_ago=3)
    move("x", listing="third")
    work()
    assert subjects() == []


@pytest.mark.parametrize("matched", [False, True])
def test_a_wrong_price_that_is_not_emailed_yet_never_is(matched):
    sell("y", A, 300)
    alert = watch(A, 250)
    sell("x", A, 35)
    if matched:
        run_pending("alert-matching")
    move("x")
    work()
    alert.refresh_from_db()
    assert (subjects(), alert.state, alert.wine_id) == ([], "armed", A)


@pytest.mark.cases(2)
@pytest.mark.parametrize("kind", ["threshold", "low"])
@pytest.mark.parametrize("wrong_shop", ["x", "y"])
def test_an_email_about_a_wrong_price_does_not_keep_back_the_right_one(kind, wrong_shop):
    sell("y", A, 300, days_ago=9)
    watch(A, 250 if kind == "threshold" else None, kind=kind)
    sell(wrong_shop, A, 35, listing="wrong", days_ago=8)
    work()
    assert "$35.00" in subjects()[0]
    move(wrong_shop, listing="wrong")
    work()
    assert subjects() == []
    sell("y", A, 240)
    work()
    [subject] = subjects()
    assert "$240.00 at Shop y" in subject


def test_a_new_alert_does_not_see_the_price_that_has_left():
    sell("y", A, 300)
    sell("x", A, 35)
    move("x")
    watch(A, 310)
    [subject] = subjects()
    assert "$300.00 at Shop y" in subject


@pytest.mark.expensive
def test_a_wine_is_in_stock_through_a_merge_and_out_of_it_through_the_undo():
    sell("x", A, 180)
    alert, in_stock_already = watch(B, kind="back"), watch(A, kind="back", owner="bob")
    correction = merge()
    work()
    [subject] = subjects()
    assert "$180.00" in subject
    undo(correction)
    work()
    assert dict(Alert.objects.values_list("pk", "state")) == {alert.pk: "armed", in_stock_already.pk: "fired"}
    assert subjects() == []


def test_a_pasted_page_and_its_alert_follow_their_listing():
    merchant = shop("x")
    Merchant.objects.filter(pk=merchant.pk).update(website="https://x.example")
    page = PriceSource.objects.create(address="https://x.example/a", kind="page", wine_id=A)
    sell("x", A, 35, listing="a")
    Listing.objects.update(url=page.address)
    pasted, other = watch(A, 30), watch(A, 20, owner="bob")
    PageRequest.objects.create(user=pasted.user, source=page, alert=pasted, currency="USD", created_at=timezone.now())
    correction = move("x", listing="a")
    assert dict(Alert.objects.values_list("pk", "wine")) == {pasted.pk: B, other.pk: A}
    assert PriceSource.objects.get().wine_id == B
    undo(correction)
    assert (PriceSource.objects.get().wine_id, set(Alert.objects.values_list("wine", flat=True))) == (A, {A})


def test_nobody_is_emailed_that_a_merged_wine_is_no_longer_listed():
    watch(A, 100)
    merge()
    cast.alert("100", wine=Wine.objects.get(pk=A), owner="bob")
    sync_after_migrate()
    call_command("run_job", "retired-wines")
    work()
    assert subjects() == []
