"""The rule of alerts without a database: a wine's prices over time, then tables of every kind in every state."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from types import SimpleNamespace

import pytest

from alerts.decide import reasons
from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, PriceOrigin, RepeatRules, WineMemory, WineNow
from alerts.decide.memories import StoredMemory
from alerts.decide.rules import DecisionOutcome, decide
from pricing.money.conversion import Converted, Converter
from pricing.shopper import OfferKey
from tests.helpers.alerts.histories import WINE, A, B
from tests.helpers.alerts.reference import ExpectedAlert, OfferChange
from tests.helpers.alerts.site_in_memory import SiteInMemory
from tests.helpers.pricing.pasts import offer_with, past_of

NOW = datetime(2026, 3, 14, 9, 12, tzinfo=UTC)
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
RULES = RepeatRules(further_fall=Decimal("0.05"), cooldown=6 * HOUR)
EMAILED, NOT_EMAILED, ARMED = DecisionOutcome.EMAILED, DecisionOutcome.NOT_EMAILED, DecisionOutcome.ARMED
# The target is 160 and the last email was about 154. 146.30 is 5% below that.
WAITING = WineMemory()
MET = WineMemory(is_met=True, emailed_price=Decimal(154), emailed_at=NOW - DAY, offer_id="evt_1")
RISEN = MET._replace(is_met=False, noted_price=Decimal(170), offer_id="")
PRICED = ("threshold", "percent")


def emailed(prices, *, target=None, created_on=0):
    """Returns the day and the price of each email. `prices` are by day: shop A's, or a shop and its price."""
    site, sent = SiteInMemory(SimpleNamespace(now=NOW)), []
    site.set_rate(Decimal(1))
    for day in range(max(prices) + 10):
        site.clock.now = NOW + day * DAY
        if day in prices:
            shop, price = prices[day] if isinstance(prices[day], tuple) else (A, prices[day])
            site.send(OfferChange(WINE, shop, price and price * 100), site.clock.now)
        site.clock.now += HOUR
        if day == created_on:
            site.create_alert(ExpectedAlert("alice", [WINE], target and target * 100))
        site.wake()
        sent += [(day, cents // 100) for _, _, cents in site.take_emails()]
    return sent


@pytest.mark.parametrize(
    "prices",
    [
        pytest.param({0: 40, 30: 44, 37: 40}, id="raised for a week"),
        pytest.param({0: 150, 30: 200, 40: 180}, id="dearer than at first"),
        pytest.param({0: 40, 1: (B, 52), 30: None, 37: 40}, id="a dearer shop stood in"),
        pytest.param({0: 40, 30: 48, 31: 40}, id="one wrong list"),
        pytest.param({0: 40, 1: 44, 8: 40}, id="hardly any history"),
    ],
)
def test_a_fake_sale_is_no_news(prices):
    assert emailed(prices) == []


@pytest.mark.parametrize(
    ("prices", "expected"),
    [
        pytest.param({0: 40, 30: 30, 35: 40, 50: 30, 55: 40, 70: 32}, [(30, 30), (50, 30), (70, 32)], id="three sales"),
        pytest.param({0: 40, 30: 30, 40: 31, 50: 29}, [(30, 30)], id="each once"),
        pytest.param({0: 40, 30: 30, 31: 40, 32: 33}, [(30, 30), (37, 33)], id="at most once a week"),
        pytest.param({0: 40, 30: 30, 31: 40, 32: 33, 36: 40}, [(30, 30)], id="if it still stands"),
        pytest.param({0: 40, 30: 30, 31: 40, 32: 28}, [(30, 30), (32, 28)], id="below the last email"),
        pytest.param({0: 100, 1: 98, 2: 96, 3: 95, 4: 91, 5: 90}, [(3, 95), (5, 90)], id="in small steps"),
        pytest.param({0: 100, 1: 120, 80: 114}, [(80, 114)], id="a new usual price"),
        pytest.param({0: 100, 1: 120, 80: 115}, [], id="less than 5%"),
    ],
)
def test_sales_and_further_drops_are_news(prices, expected):
    assert emailed(prices) == expected
    assert emailed(prices, target=300) == [(0, prices[0]), *expected]


def test_a_sale_that_is_on_when_the_alert_is_created_is_no_news():
    assert emailed({0: 40, 30: 30, 33: 29, 40: 40, 50: 31}, created_on=31) == [(50, 31)]


def test_each_price_that_comes_down_to_the_target_is_news_even_if_it_is_the_usual_one():
    assert emailed({0: 98, 40: 130, 41: 110, 42: 98, 43: 101, 44: 100}, target=100) == [(0, 98), (42, 98), (44, 100)]


@pytest.mark.parametrize(("days", "expected"), [(29, []), (30, [(31, 105)])])
def test_a_return_is_news_after_a_month(days, expected):
    prices = {0: 100, 1: None, 1 + days: 105}
    assert emailed(prices) == expected
    assert emailed(prices, target=110) == [(0, 100), *expected]
    assert emailed(prices, target=100) == [(0, 100)]


def terms(kind, **fields):
    return AlertTerms(AlertKind(kind), "USD", Decimal(160) if kind in PRICED else None, **fields)


def wine(price, *, usual=None, **fields):
    """Returns a wine whose shop has just lowered it to this price. The fields are those of the wine or of its offer."""
    of_wine = {name: fields.pop(name) for name in WineNow._fields if name in fields}
    if price is None:
        return WineNow(**of_wine)
    price = price if isinstance(price, Decimal) else Decimal(price)
    offer = OfferNow(WINE, OfferKey(A, ""), price, "USD", NOW, NOW, "evt_2", is_lowered=True)._replace(**fields)
    earlier = {90: Decimal(usual)} if usual else {}
    past = past_of(offer_with(earlier | {0: price}, now=NOW), now=NOW)
    return WineNow((offer,), past=past, **of_wine)


def decision_on(kind, memory, situation, **fields):
    return decide(terms(kind, **fields), memory, situation, now=NOW, rules=RULES)


def result(*arguments, **fields):
    """Returns whether the alert is met afterwards, and the outcome."""
    decision = decision_on(*arguments, **fields)
    return decision.memory.is_met, decision.outcome


@pytest.mark.parametrize("kind", PRICED)
@pytest.mark.parametrize(
    ("memory", "situation", "expected"),
    [
        (WAITING, wine("160"), (True, EMAILED)),
        (WAITING, wine("160", is_lowered=False), (True, EMAILED)),
        (WAITING, wine("160.01"), (False, ARMED)),
        (WAITING, wine(None), (False, ARMED)),
        (MET, wine("160"), (True, NOT_EMAILED)),
        (MET, wine("146.31"), (True, NOT_EMAILED)),
        (MET, wine("146.30"), (True, EMAILED)),
        (MET, wine("161"), (False, ARMED)),
        (MET, wine(None), (False, ARMED)),
        (RISEN, wine("160"), (True, EMAILED)),
        (MET, wine("100", origin=PriceOrigin.CORRECTION), (True, NOT_EMAILED)),
        (WAITING, wine("100", origin=PriceOrigin.CORRECTION), (True, EMAILED)),
        (MET, wine("100", origin=PriceOrigin.FIRST_IMPORT), (True, EMAILED)),
        (WAITING, wine("100", origin=PriceOrigin.INDEX), (True, EMAILED)),
    ],
)
def test_decisions_with_a_price(kind, memory, situation, expected):
    assert result(kind, memory, situation) == expected


@pytest.mark.parametrize(
    ("kind", "memory", "situation", "expected"),
    [
        ("any", MET, wine("100", origin=PriceOrigin.FIRST_IMPORT), (True, NOT_EMAILED)),
        ("any", MET, wine("100", origin=PriceOrigin.ARRIVAL), (True, EMAILED)),
        ("low", WAITING, wine("154", is_new_low=True), (True, EMAILED)),
        ("low", WAITING, wine("154"), (False, ARMED)),
        ("low", MET, wine("153", is_new_low=True), (True, NOT_EMAILED)),
        ("low", MET, wine("153", usual=200), (True, NOT_EMAILED)),
        ("low", MET, wine("146.30", is_new_low=True), (True, EMAILED)),
        ("low", MET, wine("154.01"), (False, ARMED)),
        ("back", WAITING, wine("1000"), (True, EMAILED)),
        ("back", MET._replace(is_met=False), wine("154", origin=PriceOrigin.RETURN), (True, EMAILED)),
        ("back", MET._replace(is_met=False), wine("154", lapsed_at=NOW - HOUR), (True, NOT_EMAILED)),
        ("back", MET._replace(is_met=False, emailed_at=NOW - HOUR), wine("100"), (False, NOT_EMAILED)),
        ("back", MET, wine("100"), (True, NOT_EMAILED)),
        ("back", MET, wine(None), (False, ARMED)),
    ],
)
def test_decisions_without_a_price(kind, memory, situation, expected):
    assert result(kind, memory, situation) == expected


@pytest.mark.parametrize("kind", ["threshold", "low"])
@pytest.mark.parametrize(
    ("hours", "price", "due_at"),
    [(6, "154", None), (5, "154", NOW + HOUR), (5, "146.31", NOW + HOUR), (5, "146.30", None)],
)
def test_the_cooldown_delays_all_but_a_further_drop(kind, hours, price, due_at):
    decision = decision_on(kind, RISEN._replace(emailed_at=NOW - hours * HOUR), wine(price, is_new_low=True))
    assert (decision.outcome, decision.memory.recheck_at) == (NOT_EMAILED if due_at else EMAILED, due_at)


@pytest.mark.parametrize("kind", list(AlertKind))
def test_a_snoozed_alert_sends_no_email_and_keeps_waiting(kind):
    until, situation = NOW + timedelta(seconds=1), wine("146", is_new_low=True)
    decision = decision_on(kind, WAITING, situation, snoozed_until=until)
    assert (decision.memory, decision.reason) == (WineMemory(recheck_at=until), "Snoozed.")
    assert result(kind, WAITING, situation, snoozed_until=NOW) == (True, EMAILED)


@pytest.mark.parametrize("snooze", [{"snoozed_until": NOW + DAY}, {"snoozed_until_rise": True}])
def test_a_snooze_covers_further_drops_and_notices_a_rise(snooze):
    assert result("threshold", MET, wine("100"), **snooze) == (True, NOT_EMAILED)
    assert result("threshold", MET, wine("161"), **snooze) == (False, ARMED)


@pytest.mark.parametrize(("kind", "memory"), [("threshold", WAITING), ("threshold", MET), ("any", MET)])
def test_a_converted_price_is_emailed_only_if_the_shop_lowered_it(kind, memory):
    assert result(kind, memory, wine(Converted("146"))) == (True, EMAILED)
    unchanged = wine(Converted("146"), is_lowered=False)
    assert decision_on(kind, memory, unchanged)[:2] == (memory, reasons.ONLY_EXCHANGE_RATE)


@pytest.mark.parametrize(
    ("kind", "memory", "situation", "reason"),
    [
        ("threshold", WAITING, wine("154"), "below your price"),
        ("threshold", WAITING, wine("160"), "at your price"),
        (
            "threshold",
            MET,
            wine("154", origin=PriceOrigin.RETURN),
            "Back in stock at $154.00, the price of your last alert.",
        ),
        ("threshold", MET, wine("152.50"), "Only 1% less than $154.00, the price of your last alert."),
        ("threshold", MET, wine("155"), "Not below $154.00, the price of your last alert."),
        ("threshold", MET, wine("138.60"), "down 10% since your last alert"),
        ("threshold", MET, wine("120", usual=160), "25% below its usual price"),
        ("threshold", MET, wine("150", usual=152, old_price=Decimal(160)), "Not 5% below its usual price of $152.00."),
        ("threshold", MET, wine("161"), "The price went back up."),
        ("threshold", MET, wine("161", lapsed_price=Decimal(154)), reasons.LAPSED),
        ("threshold", MET, wine("161", has_sold_out=True), "No longer available at your price."),
        (
            "threshold",
            RISEN._replace(emailed_at=NOW),
            wine("154"),
            "Soon after your last alert, at $154.00. We’ll check again later.",
        ),
        (
            "any",
            MET,
            wine("154", usual=200),
            "Soon after your last alert, at $154.00. We’ll check again a week after that alert.",
        ),
        ("any", WineMemory(is_met=True, noted_price=Decimal(200)), wine("150"), "down 25%"),
        ("any", MET, wine("100", origin=PriceOrigin.CORRECTION), reasons.ONLY_FOUND),
        ("low", MET, wine("161"), "The price went back up."),
        ("low", WAITING, wine("154", is_new_low=True), "the lowest price we’ve seen"),
        ("back", WAITING, wine("154"), "back in stock"),
        ("any", WAITING, wine("154"), "newly in stock"),
    ],
)
def test_every_decision_has_a_reason(kind, memory, situation, reason):
    assert decision_on(kind, memory, situation).reason == reason


def test_a_low_names_its_period():
    decision = decision_on("low", WAITING, wine("154", is_new_low=True), low_days=90)
    assert decision.reason == "the lowest price we’ve seen in 90 days"


@pytest.mark.parametrize(
    ("kind", "state", "highest", "is_waiting", "situation", "outcome"),
    [
        pytest.param("threshold", "fired", 160, False, wine("150"), NOT_EMAILED, id="a drop from the highest"),
        pytest.param("threshold", "armed", None, False, wine("154", origin=PriceOrigin.RETURN), NOT_EMAILED, id="gone"),
        pytest.param("threshold", "armed", 170, False, wine("158"), EMAILED, id="above the target"),
        pytest.param("threshold", "fired", 170, True, wine("158"), EMAILED, id="a crossing was held back"),
        pytest.param("any", "fired", 200, True, wine("170"), NOT_EMAILED, id="a drop still waits"),
        pytest.param("any", "armed", None, True, wine("170"), EMAILED, id="an arrival was snoozed"),
        pytest.param("back", "fired", None, True, wine("154"), EMAILED, id="a return was held back"),
        pytest.param("back", "fired", None, False, wine("154"), NOT_EMAILED, id="a return was sent"),
    ],
)
def test_a_row_with_the_highest_price_since_its_email_loses_and_repeats_nothing(
    kind, state, highest, is_waiting, situation, outcome
):
    row = StoredMemory(state, Decimal(154), "USD", NOW - DAY, highest and Decimal(highest), "USD")
    memory = row._replace(recheck_at=NOW if is_waiting else None).convert(Converter(list), terms(kind))
    assert decision_on(kind, memory, situation).outcome is outcome
