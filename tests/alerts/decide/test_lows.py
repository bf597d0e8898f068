"""A price is a new low only if a shop has set it below all earlier prices that count."""

from decimal import Decimal

import pytest

from alerts.decide.inputs import PriceOrigin
from alerts.decide.lows import is_new_low
from alerts.decide.market import Viewpoint
from alerts.decide.triggers import Occasion, Trigger
from pricing.history.past_prices import PastPrices, PriceSeries, to_microseconds
from pricing.money.conversion import Converter
from pricing.money.rates import PublishedRate, Rate
from pricing.shopper import OfferConditions, Shopper
from tests.helpers.alerts.situations import DAY, WINE, change, market, offer, stored
from tests.helpers.pricing.pasts import NOW, offer_with, past_of


@pytest.mark.parametrize(
    ("best", "history", "is_low"),
    [
        pytest.param(offer(150), {30: 160}, True, id="a cut"),
        pytest.param(offer(150, origin=PriceOrigin.RETURN), {30: 160}, False, id="back at its old price"),
        pytest.param(
            offer(150, origin=PriceOrigin.RETURN, lapsed_at=NOW), {30: 160}, True, id="confirmed after a lapse"
        ),
        pytest.param(offer(150, origin=PriceOrigin.CORRECTION), {30: 160}, False, id="an operator has moved it here"),
        pytest.param(offer(150, old_price=140), {30: 160}, False, id="a rise from a price that the history lacks"),
    ],
)
def test_how_an_offer_came_to_its_price_decides_whether_it_is_a_low(best, history, is_low):
    pasts = {WINE: past_of(offer_with(history | {0: best.price}))}
    assert is_new_low(best, pasts, [], None, Converter(list), lambda _: {}) is is_low


@pytest.mark.parametrize(
    ("dollars_per_euro_then", "is_low"),
    [pytest.param("1.11", True, id="dearer then too"), pytest.param("1.10", False, id="the same by that day's rate")],
)
def test_110_dollars_are_below_100_euros_only_if_they_were_so_on_that_day(dollars_per_euro_then, is_low):
    converter = Converter(
        lambda: [PublishedRate(NOW.date(), "EUR", Decimal(1)), PublishedRate(NOW.date(), "USD", Decimal("1.20"))]
    )
    in_euros = PriceSeries("EUR", [to_microseconds(NOW - 30 * DAY)], [Decimal(100)])
    history = offer_with({0: 110})._replace(prices=[in_euros])
    past = PastPrices([history], [OfferConditions(merchant_id="A")], Shopper(), converter, now=NOW)
    per_euro = {"EUR": Decimal(1), "USD": Decimal(dollars_per_euro_then)}

    def find_rates(wanted):
        return {(code, day): Rate(day, per_euro[code], per_euro["USD"]) for code, day in wanted}

    assert is_new_low(offer(110), {WINE: past}, [], None, converter, find_rates) is is_low


@pytest.mark.parametrize(
    ("earlier", "is_low"),
    [
        pytest.param(change(160, 140, event_id="evt_1"), False, id="a lower price"),
        pytest.param(change(160, 140, at="B"), True, id="a lower price at a shop that does not count"),
        pytest.param(change(None, None, event_id="evt_1"), True, id="it had sold out"),
        pytest.param(
            change(None, 150, event_id="evt_1", price_event_id="evt_A"), True, id="another event of this price"
        ),
        pytest.param(Trigger("evt_1", Occasion.COVERED, WINE), True, id="search has indexed the wine"),
    ],
)
def test_a_low_has_to_beat_the_earlier_prices_of_its_batch(earlier, is_low):
    batch = market([stored(150), stored(140, at="B")], [earlier, change(160, 150)])
    batch.add_past({WINE: [offer_with({30: 160, 0: 150})]}, [])
    assert batch.describe(Viewpoint(Shopper(merchant_id="A"), (WINE,), wants_lows=True)).is_new_low is is_low
