"""Prices reach searches through alert-matching alone. Those that are stored for search-alerts leave its queue."""

import pytest
from django.utils import timezone

from jobs.dead_letters import services
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.redrive import step
from jobs.models import DeadLetter, Delivery, ProcessedMessage, Subscription
from jobs.models.dead_letters import DeadLetterDecision
from jobs.queue.declared import find_unmigrated_types, update_subscriptions
from jobs.subscriptions import load_routes
from jobs.testing import run_pending
from tests.helpers.alerts.market import set_rates
from tests.helpers.searches.shops import bottle, emails, end_offer, offer, reported, watch
from winecellar.deployment.doctor.queue import check_subscriptions

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
QUEUED = Delivery.objects.filter(subscription__name="search-alerts")


@pytest.fixture
def wine(db):
    set_rates()
    watched = offer(bottle("Barolo Brunate"), 60)
    watch("barolo", 50)
    emails()
    return watched


def subscribe_to_prices():
    """Does what `migrate` of 0.6.0 does."""
    types = list(load_routes()["search-alerts"].message_types)
    Subscription.objects.filter(name="search-alerts").update(message_types=types)


def test_a_price_reaches_a_search_without_being_queued_for_it(wine):
    offer(wine, 45)
    assert not QUEUED.exists()
    assert reported() == ["Barolo Brunate 2019 £45.00 at Shop GB, below your £50.00"]


def test_nothing_complains_that_it_misses_prices():
    assert find_unmigrated_types() == {}
    assert [finding.remedy for finding in check_subscriptions() if finding.remedy] == []


def test_migrate_ends_the_prices_and_the_stored_ones_leave_the_queue(wine):
    subscribe_to_prices()
    offer(wine, 70)
    end_offer(wine)
    update_subscriptions()
    offer(wine, 80)
    assert QUEUED.count() == 2
    assert run_pending("search-alerts") == 2
    assert not QUEUED.exists()


def test_the_dead_letter_of_a_price_can_be_redriven(wine, settings, monkeypatch):
    subscribe_to_prices()
    offer(wine, 70)
    update_subscriptions()
    event_id = QUEUED.get().event_id
    settings.MAX_RECEIVES = 1
    with monkeypatch.context() as patch:
        patch.setattr("alerts.matching.searches.announce_noted", lambda wine_ids: 1 / 0)
        run_pending("search-alerts", raise_errors=False)

    selection = Selection(ids=(DeadLetter.objects.get().pk,))
    services.redrive(
        selection=selection, kind=DeadLetterDecision.REDRIVE, by="olivia", note="The bug is fixed.", now=timezone.now()
    )
    step(DeadLetter.objects.get().redrive_id)
    assert run_pending("search-alerts") == 1
    assert ProcessedMessage.objects.filter(consumer_name="search-alerts", event_id=event_id).exists()
