"""What a merchant's observations mean for its offer, its events and its stock. Without the database."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal

import pytest

from pricing.models import Merchant
from pricing.offers.services import decide_observations
from pricing.offers.store import LockedOffers
from pricing.price_rules import OfferState
from pricing.sale_states import EndReason, SaleState
from pricing.times import format_time
from tests.helpers.cast import NOW
from tests.helpers.pricing.observed import seen

HOUR = timedelta(hours=1)
WINE = "wn_4417"
EARLIER = NOW - HOUR
ON_SALE = OfferState(price_usd=Decimal(40), occurred_at=EARLIER, seen_at=EARLIER, event_id="evt_1", updated_at=EARLIER)
SOLD_OUT = replace(ON_SALE, state=SaleState.OUT_OF_STOCK, reason=EndReason.SOLD_OUT, withdrawn_at=EARLIER)
LAPSED = replace(SOLD_OUT, state=SaleState.UNCONFIRMED, reason=EndReason.MISSING, lapsed_at=EARLIER)


def decide(*observations, offer=None, tax=""):
    locked = LockedOffers({WINE: "Ch. Montrose 2016"}, {(WINE, ""): offer} if offer else {})
    merchant = Merchant(pk="mch_082", tax=tax)
    _, changes = decide_observations(
        merchant=merchant, observations=observations, locked=locked, attributes={}, now=NOW
    )
    return changes


@pytest.mark.parametrize(
    ("offer", "observed", "marks"),
    [
        pytest.param(ON_SALE, seen("35"), set(), id="a cut"),
        pytest.param(SOLD_OUT, seen("35"), {"returned"}, id="back in stock at another price"),
        pytest.param(SOLD_OUT, seen("40"), set(), id="back in stock at its price"),
        pytest.param(LAPSED, seen("35"), {"lapsed"}, id="confirmed again at another price"),
        pytest.param(LAPSED, seen("40"), {"lapsed"}, id="confirmed again at its price"),
        pytest.param(LAPSED, seen("35", NOW - 2 * HOUR), set(), id="a price from before the lapse"),
        pytest.param(ON_SALE, replace(seen("40"), withdrawn=True), set(), id="sold out"),
        pytest.param(LAPSED, replace(seen("40"), withdrawn=True), {"after_lapse"}, id="sold out after a lapse"),
    ],
)
def test_the_events_of_an_offer_say_how_it_had_ended(offer, observed, marks):
    messages = decide(observed, offer=offer).messages
    assert {frozenset(message.attributes) for message in messages} == {frozenset(marks)}


def test_the_return_of_a_lapsed_offer_says_when_we_let_it_lapse():
    [message] = decide(seen("40"), offer=LAPSED).messages
    assert message.attributes["lapsed"] == format_time(EARLIER)


@pytest.mark.parametrize(("terms", "tax"), [("", "included"), ("case_6", "included"), ("in_bond", "")])
def test_a_merchants_prices_with_tax_do_not_make_a_price_in_bond_one_with_tax(terms, tax):
    changes = decide(replace(seen("40"), terms=terms), tax="included")
    assert changes.offers[WINE, terms].tax == tax


def counted(quantity, at=NOW, **fields):
    return replace(seen("40", at), quantity=quantity, **fields)


@pytest.mark.parametrize(
    ("observations", "quantities"),
    [
        pytest.param([counted(6)], [6], id="a count"),
        pytest.param([counted(None)], [], id="no count"),
        pytest.param([counted(None, counted_at=NOW)], [None], id="a listing that is no longer counted"),
        pytest.param([counted(3, NOW + HOUR), counted(6)], [3], id="the later of two counts"),
        pytest.param([counted(6), counted(3)], [6], id="the first of two listings"),
        pytest.param([counted(0, price_usd=None, withdrawn=True)], [], id="a withdrawal"),
    ],
)
def test_the_stock_is_the_latest_count_of_the_offered_listing(observations, quantities):
    counts = decide(*observations, offer=ON_SALE).stock_counts
    assert [count.quantity for count in counts.values()] == quantities


@pytest.mark.parametrize(("offer", "is_new"), [(None, True), (SOLD_OUT, True), (ON_SALE, False)])
def test_the_stock_of_a_wine_that_was_not_on_sale_is_new(offer, is_new):
    assert decide(counted(6), offer=offer).stock_counts[WINE].is_new is is_new
