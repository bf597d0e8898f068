from datetime import timedelta
from decimal import Decimal

import pytest
from django.db import connection, transaction
from django.test.utils import CaptureQueriesContext

from jobs import outbox
from pricing.events import LATE_PRICE_OBSERVED, PRICE_CHANGED
from pricing.models import AnyOffer, HeldPrice
from pricing.offers.services import UnknownWineError, record_observations
from pricing.price_rules import PriceVerdict
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import make_offer, published, seen
from tests.helpers.queries import count_queries

pytestmark = pytest.mark.django_db(transaction=True)
HOUR = timedelta(hours=1)


def record(merchant, *observations, attributes=None, **options):
    return record_observations(
        merchant=merchant, observations=observations, attributes=attributes or {}, now=NOW + 24 * HOUR, **options
    )


def test_the_first_price_makes_an_offer_and_an_event_without_an_old_price(merchant, wine):
    [outcome] = record(merchant, seen("189.00"), attributes={"request_id": "req_1"})
    offer = AnyOffer.objects.get()
    assert outcome.verdict is PriceVerdict.APPLIED
    assert (offer.price_usd, offer.occurred_at, offer.seen_at) == (Decimal("189.00"), NOW, NOW)
    assert (offer.event_id, offer.updated_at) == (outcome.event_id, NOW + 24 * HOUR)
    [message] = published()
    assert (message["type"], message["key"], message["event_id"]) == (PRICE_CHANGED, wine.id, outcome.event_id)
    assert message["attributes"] == {"request_id": "req_1"}
    assert message["body"] == {
        "event_id": outcome.event_id,
        "type": PRICE_CHANGED,
        "occurred_at": "2026-03-14T09:12:04Z",
        "wine_id": wine.id,
        "wine_name": "Ch. Montrose 2016",
        "merchant_id": merchant.id,
        "old_price_usd": None,
        "new_price_usd": Decimal("189.00"),
        "currency": "USD",
    }


def test_a_new_price_replaces_the_offer_and_names_the_old_one(merchant, wine):
    make_offer(merchant, wine, "189.00")
    record(merchant, seen("154.00", NOW + HOUR))
    offer = AnyOffer.objects.get()
    assert (offer.price_usd, offer.occurred_at) == (Decimal("154.00"), NOW + HOUR)
    [message] = published()
    assert (message["body"]["old_price_usd"], message["body"]["new_price_usd"]) == (
        Decimal("189.00"),
        Decimal("154.00"),
    )


def test_the_same_price_again_is_no_event_but_was_seen(merchant, wine):
    before = make_offer(merchant, wine, "189.00")
    [outcome] = record(merchant, seen("189.00", NOW + HOUR))
    offer = AnyOffer.objects.get()
    assert (outcome.verdict, outcome.event_id) == (PriceVerdict.UNCHANGED, None)
    assert (offer.seen_at, offer.occurred_at, offer.event_id) == (NOW + HOUR, NOW, "evt_first")
    assert offer.updated_at == before.updated_at
    assert published() == []


def test_a_late_price_is_published_as_late_and_leaves_the_offer_alone(merchant, wine):
    make_offer(merchant, wine, "189.00")
    before = AnyOffer.objects.values().get()
    [outcome] = record(merchant, seen("160.00", NOW - HOUR))
    assert outcome.verdict is PriceVerdict.STALE
    assert AnyOffer.objects.values().get() == before
    [message] = published()
    assert (message["type"], message["event_id"]) == (LATE_PRICE_OBSERVED, outcome.event_id)
    assert message["body"]["new_price_usd"] == Decimal("160.00")


def test_a_price_from_before_the_last_confirmation_does_not_undo_it(merchant, wine):
    make_offer(merchant, wine, "189.00")
    record(merchant, seen("189.00", NOW + 2 * HOUR))
    [outcome] = record(merchant, seen("160.00", NOW + HOUR))
    assert outcome.verdict is PriceVerdict.STALE
    assert AnyOffer.objects.get().price_usd == Decimal("189.00")


def test_a_jump_is_held_for_a_person_and_the_old_price_lapses(merchant, wine):
    make_offer(merchant, wine, "189.00")
    [outcome] = record(merchant, seen("18900.00", NOW + HOUR))
    assert (outcome.verdict, outcome.event_id) == (PriceVerdict.HELD, None)
    held = HeldPrice.objects.get()
    assert (held.price_usd, held.last_price_usd, held.occurred_at) == (Decimal(18900), Decimal(189), NOW + HOUR)
    assert AnyOffer.objects.get().price_usd == Decimal("189.00")
    assert [message["body"]["is_lapse"] for message in published()] == [True]


def test_a_feed_that_repeats_a_suspect_price_every_night_is_held_once(merchant, wine):
    make_offer(merchant, wine, "189.00")
    for night in range(1, 4):
        record(merchant, seen("18900.00", NOW + night * HOUR))
    assert HeldPrice.objects.get().occurred_at == NOW + HOUR
    record(merchant, seen("18900.00", NOW + 5 * HOUR), seen("18900.00", NOW + 6 * HOUR), seen("0.10", NOW + 7 * HOUR))
    assert sorted(HeldPrice.objects.values_list("price_usd", flat=True)) == [Decimal("0.10")]


def test_two_prices_of_a_wine_in_a_batch_are_applied_in_time_order(merchant, wine):
    outcomes = record(merchant, seen("150.00", NOW + 2 * HOUR), seen("160.00", NOW + HOUR), seen("189.00", NOW))
    assert [outcome.verdict for outcome in outcomes] == [PriceVerdict.APPLIED] * 3
    bodies = [message["body"] for message in published()]
    assert [(body["old_price_usd"], body["new_price_usd"]) for body in bodies] == [
        (None, Decimal("189.00")),
        (Decimal("189.00"), Decimal("160.00")),
        (Decimal("160.00"), Decimal("150.00")),
    ]
    assert [message["event_id"] for message in published()] == [o.event_id for o in reversed(outcomes)]
    assert AnyOffer.objects.get().price_usd == Decimal("150.00")


def test_of_two_prices_with_one_time_the_first_in_the_batch_stays(merchant, wine):
    outcomes = record(merchant, seen("150.00"), seen("160.00"))
    assert [outcome.verdict for outcome in outcomes] == [PriceVerdict.APPLIED, PriceVerdict.STALE]
    assert AnyOffer.objects.get().price_usd == Decimal("150.00")


def test_merchants_do_not_see_each_others_offers(merchant, wine):
    other = cast.merchant("083", "Merchant Y")
    make_offer(other, wine, "100.00", NOW + HOUR)
    [outcome] = record(merchant, seen("5000.00", NOW))
    assert outcome.verdict is PriceVerdict.APPLIED
    assert published()[0]["body"]["old_price_usd"] is None
    assert AnyOffer.objects.get(merchant=other).price_usd == Decimal("100.00")


@pytest.mark.parametrize("retired", [False, True])
def test_an_unknown_or_retired_wine_refuses_the_whole_batch_and_names_the_observation(merchant, wine, retired):
    if retired:
        cast.wine("1", retired_at=NOW)
    with pytest.raises(UnknownWineError) as refusal:
        record(merchant, seen("154.00"), seen("154.00", wine_id="wn_1"))
    assert (refusal.value.index, refusal.value.wine_id) == (1, "wn_1")
    assert not AnyOffer.objects.exists()
    assert published() == []


def test_offers_and_messages_are_committed_together_or_not_at_all(merchant, wine, monkeypatch):
    publish_with = outbox.publish_with

    def fails(writes, messages):
        publish_with(writes, messages)
        raise ZeroDivisionError

    monkeypatch.setattr(outbox, "publish_with", fails)
    with pytest.raises(ZeroDivisionError):
        record(merchant, seen("189.00"))
    assert not AnyOffer.objects.exists()
    assert published() == []


def test_the_wines_are_locked_before_any_message_id_is_drawn(merchant, wine):
    with CaptureQueriesContext(connection) as queries:
        record(merchant, seen("189.00"))
    statements = [query["sql"] for query in queries]
    [lock] = [n for n, sql in enumerate(statements) if "pricing_lock_offers" in sql]
    [draw] = [n for n, sql in enumerate(statements) if "INSERT INTO jobs_message" in sql]
    assert lock < draw


@pytest.mark.expensive
def test_a_thousand_observations_make_as_many_queries_as_four(merchant):
    def queries(wine_ids):
        """Counts them for new offers, and then for unchanged, held, late and changed prices together."""
        kinds = [("189.00", NOW + 2 * HOUR), ("1.00", NOW + 2 * HOUR), ("150.00", NOW), ("150.00", NOW + 2 * HOUR)]
        new = [seen("189.00", NOW + HOUR, wine_id) for wine_id in wine_ids]
        mixed = [seen(*kinds[n % 4], wine_id) for n, wine_id in enumerate(wine_ids)]
        return count_queries(lambda: record(merchant, *new)), count_queries(lambda: record(merchant, *mixed))

    wine_ids = [cast.wine(str(number)).pk for number in range(1004)]
    assert queries(wine_ids[:4]) == queries(wine_ids[4:])
    assert HeldPrice.objects.count() == 251
    assert len(published()) == 1004 + 753


def test_inside_a_callers_transaction_nothing_is_visible_before_its_commit(merchant, wine):
    class UndoneError(Exception):
        pass

    with pytest.raises(UndoneError), transaction.atomic():
        record(merchant, seen("189.00"))
        raise UndoneError
    assert not AnyOffer.objects.exists()
    assert published() == []
