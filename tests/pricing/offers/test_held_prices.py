from datetime import timedelta
from decimal import Decimal
from unittest.mock import ANY

import pytest

from pricing.models import AnyOffer, HeldPrice, Wine
from pricing.offers import release_held_prices
from pricing.offers.services import UnknownWineError, record_observations
from pricing.price_rules import PriceVerdict
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import make_offer, published, seen

pytestmark = pytest.mark.django_db(transaction=True)
HOUR = timedelta(hours=1)


@pytest.fixture
def held(merchant, wine):
    make_offer(merchant, wine, "189.00")
    record_observations(merchant=merchant, observations=[seen("9.00", NOW + HOUR)], attributes={}, now=NOW + HOUR)
    return HeldPrice.objects.get()


def announced():
    return [each["body"]["new_price_usd"] for each in published() if "new_price_usd" in each["body"]]


def test_a_released_price_is_the_price_and_announced(held):
    outcome = release_held_prices.release(held_id=held.pk, by="7", now=NOW + 2 * HOUR)
    assert outcome.verdict is PriceVerdict.APPLIED
    assert AnyOffer.objects.get().price_usd == Decimal("9.00")
    _lapse, message, _return = published()
    assert message["body"]["old_price_usd"] == Decimal("189.00")
    assert message["attributes"] == {"released_by": "7", "lapsed": ANY}
    assert not HeldPrice.objects.exists()


def test_a_price_is_released_once(held):
    release_held_prices.release(held_id=held.pk, by="7", now=NOW)
    assert release_held_prices.release(held_id=held.pk, by="7", now=NOW) is None
    assert not release_held_prices.reject(held_id=held.pk)
    assert announced() == [Decimal(9)]


def test_a_rejected_price_is_not_announced_and_does_not_bring_the_old_one_back(held):
    assert release_held_prices.reject(held_id=held.pk)
    assert release_held_prices.release(held_id=held.pk, by="7", now=NOW) is None
    assert AnyOffer.objects.get().price_usd == Decimal("189.00")
    assert AnyOffer.objects.get().withdrawn_at
    assert announced() == []


def test_a_held_price_no_longer_waits_after_a_newer_one(held, merchant):
    record_observations(merchant=merchant, observations=[seen("150.00", NOW + 2 * HOUR)], attributes={}, now=NOW)
    assert release_held_prices.release(held_id=held.pk, by="7", now=NOW) is None
    assert AnyOffer.objects.get().price_usd == Decimal("150.00")


def test_a_price_of_a_wine_retired_meanwhile_stays_held(held, wine):
    type(wine).objects.update(retired_at=NOW)
    with pytest.raises(UnknownWineError):
        release_held_prices.release(held_id=held.pk, by="7", now=NOW)
    assert HeldPrice.objects.exists()


def test_a_price_that_is_rejected_while_its_release_waits_for_the_wine_is_not_published(held, monkeypatch):
    lock_wines = Wine.objects.select_for_update

    def reject_first(**options):
        release_held_prices.reject(held_id=held.pk)
        return lock_wines(**options)

    monkeypatch.setattr(Wine.objects, "select_for_update", reject_first)
    assert release_held_prices.release(held_id=held.pk, by="7", now=NOW + 2 * HOUR) is None
    assert (AnyOffer.objects.get().price_usd, announced()) == (Decimal("189.00"), [])
