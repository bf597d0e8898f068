"""What holds when a merchant changes several offers at once, or sends several prices that wait for a rate."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal

import pytest

from pricing.events import SEVERAL_ATTRIBUTE
from pricing.models import AnyOffer, HeldPrice
from pricing.offers.price_steps import ObservedPrice
from pricing.offers.selectors import load_offers
from pricing.offers.services import lapse_offers, record_observations
from pricing.price_rules import PriceObservation
from pricing.sale_states import EndReason
from pricing.shopper import Shopper
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import as_an_older_release, published, seen

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
HOUR = timedelta(hours=1)


def record(merchant, *observations):
    record_observations(merchant=merchant, observations=observations, attributes={}, now=NOW + 24 * HOUR)


def bottle(price, hour=0):
    return seen(price, NOW + hour * HOUR)


def in_case(price, hour=0):
    return replace(bottle(price, hour), terms="case_6", case_price=Decimal(price) * 6)


@pytest.mark.parametrize(
    ("observations", "marked"),
    [
        pytest.param([bottle("35", 1), in_case("30", 1)], [True, True], id="two offers change"),
        pytest.param([bottle("35", 1), in_case("36", 1)], [False], id="one changes, and one is confirmed"),
        pytest.param([bottle("35", 1), bottle("34", 2)], [False, False], id="one changes twice"),
    ],
)
def test_only_the_changes_of_several_offers_are_marked_for_one_report(merchant, wine, observations, marked):
    record(merchant, bottle("40"), in_case("36"))
    earlier = len(published())
    record(merchant, *observations)
    assert [SEVERAL_ATTRIBUTE in message["attributes"] for message in published()[earlier:]] == marked


@pytest.mark.parametrize(
    ("hours", "terms", "left"),
    [
        pytest.param(1, None, [], id="all"),
        pytest.param(1, "case_6", [""], id="those on some terms"),
        pytest.param(0, None, ["", "case_6"], id="none that was confirmed at that time"),
    ],
)
def test_offers_lapse_if_they_were_last_confirmed_before_a_time(merchant, wine, hours, terms, left):
    record(merchant, bottle("40"), in_case("36"))
    lapse_offers(
        merchant=merchant,
        wine_ids=[wine.pk],
        seen_before=NOW + hours * HOUR,
        reason=EndReason.MERCHANT_SILENT,
        now=NOW,
        terms=terms,
    )
    assert sorted(AnyOffer.objects.filter(withdrawn_at=None).values_list("terms", flat=True)) == left


@pytest.mark.parametrize(("terms", "price"), [("", 40), ("in_bond", None)])
def test_the_past_price_of_an_offer_that_no_longer_exists_counts_by_its_terms(wine, terms, price):
    price_of = load_offers([wine.pk]).price_for(Shopper(), wine.pk)
    assert price_of(ObservedPrice(NOW, "mch_gone", Decimal(40), terms=terms)) == price


@pytest.mark.parametrize(
    ("requests", "waiting"),
    [
        pytest.param([[(40, 1)], [(40, 1)]], [(40, 1, 1)], id="sent twice"),
        pytest.param([[(40, 1)], [(40, 5)], [(40, 3)]], [(40, 1, 5)], id="repeated, also out of order"),
        pytest.param([[(40, 3)], [(40, 1)]], [(40, 1, None), (40, 3, None)], id="the same price, but earlier"),
        pytest.param(
            [[(40, 1)], [(35, 2), (40, 3)]], [(40, 1, None), (35, 2, None), (40, 3, None)], id="back after a cut"
        ),
        pytest.param(
            [[(40, 1)], [(35, 1), (40, 3)]], [(40, 1, None), (35, 1, None), (40, 3, None)], id="back after a slip"
        ),
        pytest.param([[(40, 3)], [(35, 1), (40, 5)]], [(35, 1, None), (40, 3, 5)], id="a late price in between"),
    ],
)
def test_prices_without_a_rate_wait_in_an_order_that_ends_with_the_latest(merchant, wine, requests, waiting):
    """A request has prices in euros with their hours. A waiting price also has the hour of its last repetition."""
    with as_an_older_release():
        for request in requests:
            prices = [PriceObservation.of(wine.pk, Decimal(price), "EUR", NOW + hour * HOUR) for price, hour in request]
            record(merchant, *prices)
    rows = HeldPrice.objects.order_by("occurred_at", "id").values_list("native_price", "occurred_at", "seen_at")
    assert [(price, (at - NOW) / HOUR, last and (last - NOW) / HOUR) for price, at, last in rows] == waiting
