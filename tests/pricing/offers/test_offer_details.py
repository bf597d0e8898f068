"""Every field of OfferDetails reaches the offer and the pages, also by way of a held price."""

from datetime import timedelta
from decimal import Decimal

import pytest

from pricing.models import AnyOffer, HeldPrice
from pricing.models.offer_details import OFFER_DETAILS, UNKNOWN_DETAILS, usable_details
from pricing.offers.release_held_prices import release
from pricing.offers.selectors import load_offers
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers.cast import NOW

pytestmark = pytest.mark.django_db
each_field = pytest.mark.parametrize("name", OFFER_DETAILS)


def example(name, number):
    """Returns a value that fits a link, a text or a number."""
    sent = f"https://shop.example/{number}" if name.endswith("url") else str(number)
    return usable_details({name: sent}, website="")[name]


def send(merchant, wine, price, minute, **details):
    seen = PriceObservation.of(wine.pk, Decimal(price), "USD", NOW + timedelta(minutes=minute), **details)
    record_observations(merchant=merchant, observations=[seen], attributes={}, now=NOW)
    return load_offers([wine.pk]).of(wine.pk)[0].details


@each_field
def test_a_detail_stays_until_the_merchant_sends_another(merchant, wine, name):
    first, second = example(name, 1), example(name, 2)
    assert send(merchant, wine, "100", 0) == UNKNOWN_DETAILS
    assert send(merchant, wine, "90", 1, **{name: first}) == {**UNKNOWN_DETAILS, name: first}
    assert send(merchant, wine, "80", 2)[name] == first
    assert send(merchant, wine, "80", 3, **{name: UNKNOWN_DETAILS[name]})[name] == first
    assert send(merchant, wine, "80", 5, **{name: second})[name] == second
    assert send(merchant, wine, "80", 4, **{name: first})[name] == second, "an older observation changes nothing"


@each_field
def test_a_detail_of_a_held_price_reaches_the_offer_when_it_is_released(merchant, wine, name):
    send(merchant, wine, "100", 0)
    assert send(merchant, wine, "1", 1, **{name: example(name, 1)}) == UNKNOWN_DETAILS
    release(held_id=HeldPrice.objects.get().pk, by="dora", now=NOW)
    assert getattr(AnyOffer.objects.get(), name) == example(name, 1)


def test_a_misspelt_detail_is_an_error(merchant, wine):
    with pytest.raises(TypeError, match="no field picture_url"):
        send(merchant, wine, "100", 0, picture_url="https://shop.example/1")


def test_unusable_details_are_left_out():
    sent = {"url": "/montrose", "image_url": "javascript://alert(1)"}
    assert usable_details(sent, website="https://shop.example") == {"url": "https://shop.example/montrose"}
