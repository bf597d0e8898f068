"""The events of a batch tell how each offer came to its price, and what the wine cost before."""

import pytest

from alerts.decide.inputs import PriceOrigin
from alerts.decide.market import Viewpoint
from alerts.decide.triggers import Occasion, Trigger
from pricing.shopper import Shopper
from tests.helpers.alerts.situations import HOUR, WINE, change, market, stored
from tests.helpers.pricing.pasts import NOW, offer_with

ALL_SHOPS = Viewpoint(Shopper(), (WINE,))
SOLD_OUT = change(None, None, event_id="evt_sold_out")
INDEXED = Trigger("evt_indexed", Occasion.COVERED, WINE)


def reindexed(at):
    return INDEXED._replace(new_price_ids=frozenset(), asked_at=at)


@pytest.mark.parametrize(
    ("trigger", "is_lowered"),
    [
        pytest.param(change(160, 150), True, id="a cut"),
        pytest.param(change(150, 150), False, id="the same price"),
        pytest.param(change(140, 150, is_return=True), True, id="back in stock, if dearer"),
        pytest.param(SOLD_OUT, False, id="it sold out earlier"),
    ],
)
def test_an_offer_counts_as_lowered_after_a_cut_or_a_return(trigger, is_lowered):
    assert market([stored(150)], [trigger]).describe(ALL_SHOPS).best.is_lowered is is_lowered


@pytest.mark.parametrize(
    ("earlier", "has_arrived", "origin"),
    [
        pytest.param(change(None, 160, event_id="evt_1"), True, PriceOrigin.ARRIVAL, id="newly listed"),
        pytest.param(change(None, 160, event_id="evt_1"), False, PriceOrigin.CHANGE, id="in the shop's first import"),
        pytest.param(change(170, 160, event_id="evt_1"), True, PriceOrigin.CHANGE, id="cut before"),
        pytest.param(change(None, 160, at="B", is_return=True), True, PriceOrigin.CHANGE, id="another shop is back"),
        pytest.param(reindexed(NOW + HOUR), True, PriceOrigin.INDEX, id="search learns later that the wine fits"),
        pytest.param(reindexed(NOW), True, PriceOrigin.CHANGE, id="search learns that in the same instant"),
        pytest.param(
            INDEXED._replace(asked_at=NOW + HOUR), True, PriceOrigin.CHANGE, id="a wine that is new to search"
        ),
    ],
)
def test_a_cut_takes_its_origin_from_the_other_events_of_its_batch(earlier, has_arrived, origin):
    batch = market([stored(150), stored(160, at="B")], [earlier, change(160, 150)])
    batch.add_past({WINE: [offer_with({1: 160, 0: 150}, has_arrived=has_arrived)]}, [])
    assert batch.describe(ALL_SHOPS).best.origin is origin


def test_of_two_cuts_in_a_batch_the_last_one_gives_the_old_price():
    batch = market([stored(150)], [change(170, 160, event_id="evt_1"), change(160, 150)])
    batch.add_past({WINE: [offer_with({30: 170, 1: 160, 0: 150})]}, [])
    assert batch.describe(ALL_SHOPS).best.old_price == 160


def test_a_price_that_an_operator_has_corrected_is_no_change():
    batch = market([stored(150)], [change(160, 150, is_correction=True)])
    assert batch.describe(ALL_SHOPS).best.origin is PriceOrigin.CORRECTION


@pytest.mark.parametrize(
    ("offers", "has_sold_out"),
    [
        pytest.param([stored(150)], False, id="in stock"),
        pytest.param(
            [stored(170), stored(150, at="B", occurred_at=NOW - HOUR, withdrawn_at=NOW + HOUR)],
            True,
            id="the later of two changes that we learnt together",
        ),
    ],
)
def test_a_wine_has_sold_out_if_that_was_its_last_change(offers, has_sold_out):
    assert market(offers).describe(ALL_SHOPS).has_sold_out is has_sold_out


@pytest.mark.parametrize(
    ("triggers", "price"),
    [
        pytest.param([change(170, 160, event_id="evt_1"), change(160, 150)], 170, id="two cuts"),
        pytest.param([change(None, 150, is_return=True)], None, id="it was out of stock"),
        pytest.param([change(170, 150), SOLD_OUT], 170, id="an event without a price"),
        pytest.param([SOLD_OUT], 150, id="a late event about an earlier end"),
        pytest.param([INDEXED], 150, id="no price has changed"),
    ],
)
def test_the_price_before_a_batch_is_that_of_the_shops_that_count(triggers, price):
    batch = market([stored(150), stored(100, at="B")], triggers)
    assert batch.best_price_before(Shopper(merchant_id="A"), WINE) == price


def test_news_is_saved_under_the_event_that_has_set_the_best_price():
    cut, late = change(160, 150), change(170, 160, event_id="evt_late")
    assert market([stored(150)], [cut, late]).triggers_for(ALL_SHOPS) == [cut, late]
