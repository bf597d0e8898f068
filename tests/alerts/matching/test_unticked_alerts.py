"""An alert whose owner has unticked “Any vintage” follows a merge and its undoing like any alert for one bottle."""

import pytest
from django.utils import timezone

from alerts import services
from alerts.cover.found import list_found_ids
from alerts.models import Alert
from pricing.corrections import services as corrections
from tests.helpers.cast import person
from tests.helpers.families.shops import sell, signed_in, subjects, wine_of

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
OWN, CHEAP = "Château Dravelome 2019", "Brezaltino Blanco 2019"


@pytest.fixture
def alert():
    """Returns an alert at $50 for a wine that costs $60. Another wine costs $30."""
    sell("a", {OWN: 60})
    sell("b", {CHEAP: 30})
    subjects()
    client = signed_in(person())
    client.post(f"/wines/{wine_of(OWN).pk}", {"target": "50", "any_vintage": "yes"})
    alert = Alert.objects.get()
    assert (alert.any_vintage, subjects()) == (True, [])

    client.post(f"/alerts/{alert.pk}/edit", {"target": "50", "any_vintage": "no"})
    alert.refresh_from_db()
    assert (alert.any_vintage, subjects()) == (False, [])
    return alert


def merge(name, *, into):
    return corrections.merge(wine_id=wine_of(name).pk, into_id=wine_of(into).pk, now=timezone.now())


def undo(correction):
    corrections.undo(correction_id=correction.pk, now=timezone.now())


def test_undoing_a_merge_repeats_no_email(alert):
    sell("a", {OWN: 45})
    assert len(subjects()) == 1
    correction = merge(CHEAP, into=OWN)
    assert subjects() == []

    undo(correction)
    assert subjects() == []


def test_it_waits_again_after_its_wine_is_taken_out_of_a_cheaper_one(alert):
    correction = merge(OWN, into=CHEAP)
    assert len(subjects()) == 1

    undo(correction)
    assert subjects() == []
    alert.refresh_from_db()
    assert (alert.state, list_found_ids(user_id=alert.user_id, limit=9)) == ("armed", [])


def test_it_forgets_a_wrong_price_although_it_is_paused_during_the_undoing(alert):
    correction = merge(CHEAP, into=OWN)
    assert len(subjects()) == 1
    sell("a", {OWN: 45})
    assert subjects() == []

    services.pause(alert=alert, now=timezone.now())
    undo(correction)
    assert subjects() == []
    services.resume(alert=alert, now=timezone.now())
    [subject] = subjects()
    assert "$45.00" in subject
