"""The history of an alert says truly why a price did or did not bring an email."""

from decimal import Decimal

import pytest

from alerts.decide import reasons
from alerts.decide.inputs import PriceOrigin, WineMemory
from pricing.money.conversion import Converted
from tests.helpers.alerts.situations import (
    ANY_DROP,
    AT_160,
    BACK_IN_STOCK,
    GONE,
    HOUR,
    MET,
    NEW_LOW,
    decision_on,
    offer,
    wine,
)
from tests.helpers.pricing.pasts import NOW

NOTED = WineMemory(is_met=True, noted_price=Decimal(154))
NOT_BELOW = "Not below $154.00, the price of your last alert."
ONLY_2_PERCENT = "Only 2.6% less than $154.00, the price of your last alert."
FROM_100_TO_160 = AT_160._replace(floor=Decimal(100))


@pytest.mark.parametrize(
    ("alert", "situation", "reason"),
    [
        pytest.param(AT_160, wine(offer("138.60"), history={90: 198}), "30% below its usual price", id="a sale"),
        pytest.param(
            AT_160, wine(offer("138.60"), history={90: 140}), "down 10% since your last alert", id="nearly usual"
        ),
        pytest.param(
            NEW_LOW, wine(offer("138.60"), history={90: 198}), "down 10% since your last alert", id="lows know no sales"
        ),
    ],
)
def test_an_email_names_the_usual_price_only_for_a_sale(alert, situation, reason):
    assert decision_on(alert, MET, situation).reason == reason


@pytest.mark.parametrize(
    ("alert", "memory", "situation", "reason"),
    [
        pytest.param(AT_160, MET, wine(offer(154, lapsed_at=NOW)), reasons.CONFIRMED_AGAIN, id="after a lapse"),
        pytest.param(
            AT_160, MET, wine(offer(150, old_price=154, lapsed_at=NOW)), ONLY_2_PERCENT, id="cheaper after a lapse"
        ),
        pytest.param(
            AT_160,
            MET,
            wine(offer(154, old_price=154, lapsed_at=NOW)),
            reasons.CONFIRMED_AGAIN,
            id="lapsed and back at once",
        ),
        pytest.param(BACK_IN_STOCK, MET, wine(offer(150)), reasons.IN_STOCK_ALREADY, id="in stock already"),
        pytest.param(ANY_DROP, WineMemory(is_met=True), wine(offer(150)), "", id="nothing to compare with"),
        pytest.param(
            AT_160,
            MET._replace(emailed_price=Converted(170)),
            wine(offer(154, is_lowered=False)),
            reasons.ONLY_EXCHANGE_RATE,
            id="the rate has raised the last email's price",
        ),
        pytest.param(AT_160, MET, wine(offer(150, old_price=154)), ONLY_2_PERCENT, id="no usual price"),
        pytest.param(
            NEW_LOW, MET, wine(offer(150, old_price=154), history={90: 152}), ONLY_2_PERCENT, id="lows know no sales"
        ),
        pytest.param(
            AT_160,
            MET,
            wine(offer(150, old_price=154), history={90: 200, 2: 154}),
            ONLY_2_PERCENT,
            id="the sale is known",
        ),
        pytest.param(ANY_DROP, NOTED, wine(offer(154)), reasons.PRICE_NOTED, id="no email yet"),
        pytest.param(
            ANY_DROP,
            NOTED,
            wine(offer(150, old_price=154)),
            "Only 2.6% less than $154.00, the price that we compare with.",
            id="a small cut before any email",
        ),
        pytest.param(AT_160, MET, wine(offer(154)), NOT_BELOW, id="the same price"),
        pytest.param(AT_160, MET, wine(offer(158, origin=PriceOrigin.RETURN)), NOT_BELOW, id="a dearer shop is back"),
    ],
)
def test_a_price_that_meets_the_alert_is_no_news_because(alert, memory, situation, reason):
    assert decision_on(alert, memory, situation).reason == reason


def test_a_return_soon_after_the_last_one_names_no_price():
    memory = GONE._replace(emailed_at=NOW - HOUR)
    assert decision_on(BACK_IN_STOCK, memory, wine(offer(154))).reason == reasons.BACK_AGAIN


@pytest.mark.parametrize(
    ("alert", "memory", "situation", "reason"),
    [
        pytest.param(AT_160, WineMemory(), wine(offer(170)), "Above your price.", id="not yet"),
        pytest.param(AT_160, MET, wine(), "No longer available at your price.", id="no offer is left"),
        pytest.param(
            AT_160,
            MET,
            wine(lapsed_price=Decimal(158), has_sold_out=True),
            "No longer available at your price.",
            id="sold out, long after another offer lapsed",
        ),
        pytest.param(
            NEW_LOW, MET, wine(offer(170), has_sold_out=True), "No longer available at that price.", id="a low sold out"
        ),
        pytest.param(
            FROM_100_TO_160, MET, wine(offer(99)), "Below the prices that you search for.", id="below a search"
        ),
        pytest.param(FROM_100_TO_160, MET, wine(offer(170)), "The price went back up.", id="above a search"),
    ],
)
def test_a_wine_does_not_meet_the_alert_because(alert, memory, situation, reason):
    assert decision_on(alert, memory, situation).reason == reason
