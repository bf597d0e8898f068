"""The rule of alerts without a database: a wine's prices over time, then tables of every kind in every state."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest

from alerts.decide import reasons
from alerts.decide.inputs import (
    AlertKind,
    AlertTerms,
    OfferAfterEvent,
    RepeatRules,
    WineCause,
    WineMemory,
    WineSituation,
)
from alerts.decide.rules import DecisionOutcome, decide

NOW = datetime(2026, 3, 14, 9, 12, tzinfo=UTC)
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
RULES = RepeatRules(further_fall=Decimal("0.05"), cooldown=6 * HOUR)
EMAILED, NOT_EMAILED, ARMED = DecisionOutcome.EMAILED, DecisionOutcome.NOT_EMAILED, DecisionOutcome.ARMED
CHECK, SOLD_OUT = WineCause.CHECK, WineCause.SOLD_OUT
# The target is 160 and the last email was about 154. 146.30 is 5% below that.
WAITING = WineMemory()
MET = WineMemory(is_met=True, highest=Decimal(154), emailed_price=Decimal(154), emailed_at=NOW - DAY)
PRICED = ("threshold", "percent")


def terms(kind, **fields):
    return AlertTerms(
        AlertKind(kind), **{"currency": "USD", "target": Decimal(160) if kind in PRICED else None} | fields
    )


def wine(price, cause=WineCause.NEW_PRICE, **fields):
    """Returns a wine whose shop has lowered it to this price. The fields are those of the wine or of its offer."""
    price = price and Decimal(price)
    of_wine = {name: fields.pop(name) for name in WineSituation._fields if name in fields}
    offer = price and OfferAfterEvent(price, NOW, **fields)
    return WineSituation(cause, offer, best_price=price, lowered_to=price)._replace(**of_wine)


def decision_on(kind, memory, situation, **fields):
    return decide(terms(kind, **fields), memory, situation, now=NOW, rules=RULES)


def result(*arguments, **fields):
    """Returns whether the alert is met afterwards, and the outcome in its history, if there is an entry."""
    decision = decision_on(*arguments, **fields)
    return decision.memory.is_met, decision.outcome if decision.reason else None


def emailed(prices, *, target=None, every=10 * DAY):
    """Follows one shop's prices from the alert's check on. None is sold out."""
    alert = terms("threshold" if target else "any", target=target)
    memory, sent, earlier, ended_at = WineMemory(is_new=True), [], None, None
    for step, price in enumerate(prices):
        now = NOW + step * every
        situation = wine(price, WineCause.NEW_PRICE if price else SOLD_OUT, earlier_price=earlier)
        if step == 0:
            situation = wine(price, CHECK)
        elif ended_at:
            situation = situation._replace(cause=WineCause.RETURN, absence=now - ended_at)
        decision = decide(alert, memory, situation, now=now, rules=RULES)
        memory, earlier, ended_at = decision.memory, situation.best_price or earlier, None if price else now
        if decision.outcome is EMAILED:
            sent.append(price)
    return sent


@pytest.mark.parametrize(
    ("prices", "expected"),
    [
        ([40, 30, 40, 30, 40, 30], [30, 30, 30]),
        ([100, 120, 114], [114]),
        ([100, 120, 115], []),
        ([100, 98, 96, 95, 91, 90], [95, 90]),
        ([250, 26, 250, 200, 150], [26, 200, 150]),
        ([100, None, 100, None, 96, None, 95], [95]),
    ],
)
def test_a_drop_is_measured_from_the_highest_price_since_the_last_email(prices, expected):
    assert emailed(prices) == expected
    assert emailed(prices, target=300) == [prices[0], *expected]


def test_only_prices_within_the_target_are_reported_and_each_crossing_is():
    assert emailed([130, 110, 98, 65, 130, 70, 101, 100], target=100, every=DAY) == [98, 65, 70, 100]


@pytest.mark.parametrize(("days", "expected"), [(29, []), (30, [105])])
def test_a_return_is_news_after_a_month(days, expected):
    assert emailed([100, None, 105], every=days * DAY) == expected
    assert emailed([100, None, 105], target=110, every=days * DAY) == [100, *expected]
    assert emailed([100, None, 105], target=100, every=days * DAY) == [100]


def test_a_price_that_flaps_is_reported_weekly_and_a_deeper_drop_at_once():
    assert emailed([40, 30] * 7, every=DAY / 2) == [30]
    assert emailed([40, 30] * 8, every=DAY / 2) == [30, 30]
    assert emailed([40, 30, 40, 35, 40, 28], every=HOUR) == [30, 28]


def test_a_drop_that_was_held_back_is_due_a_week_after_the_last_email_if_it_lasts():
    held = decision_on("any", MET, wine("170", earlier_price=Decimal(200))).memory
    assert held.recheck_at == MET.emailed_at + 7 * DAY
    due = decide(terms("any"), held, wine("170", WineCause.RECHECK), now=held.recheck_at, rules=RULES)
    assert (due.outcome, due.reason) == (EMAILED, "down 15% from $200.00")
    assert decision_on("any", held, wine("199")).memory.recheck_at is None


@pytest.mark.parametrize("kind", PRICED)
@pytest.mark.parametrize(
    ("memory", "situation", "expected"),
    [
        (WAITING, wine("160"), (True, EMAILED)),
        (WAITING, wine("160.01"), (False, None)),
        (WAITING, wine("154", is_current=False), (False, NOT_EMAILED)),
        (MET, wine("160"), (True, NOT_EMAILED)),
        (MET, wine("146.31"), (True, NOT_EMAILED)),
        (MET, wine("146.30"), (True, EMAILED)),
        (MET, wine("146.30", is_current=False), (True, NOT_EMAILED)),
        (MET, wine("161"), (False, ARMED)),
        (MET, wine("161", is_current=False), (False, ARMED)),
        (MET, wine("154", lowered_to=Decimal(161), is_about_best=False), (True, None)),
        (MET, wine(None, SOLD_OUT), (False, ARMED)),
        (MET, wine("161", SOLD_OUT), (False, ARMED)),
        (MET, wine("160", SOLD_OUT), (True, NOT_EMAILED)),
        (WAITING, wine(None, SOLD_OUT), (False, None)),
        (WAITING, wine(None, CHECK), (False, ARMED)),
        (WAITING, wine("161", CHECK), (False, ARMED)),
        (WAITING, wine("160", CHECK), (True, EMAILED)),
        (WAITING, wine("154", CHECK, is_current=False), (False, NOT_EMAILED)),
        (MET, wine("100", WineCause.CORRECTION), (True, NOT_EMAILED)),
        (WAITING, wine("100", WineCause.CORRECTION), (True, EMAILED)),
        (MET._replace(offer_id="evt_2"), wine("170", upcoming_offer_id="evt_2"), (True, None)),
    ],
)
def test_decisions_with_a_price(kind, memory, situation, expected):
    assert result(kind, memory, situation) == expected


@pytest.mark.parametrize(
    ("kind", "memory", "situation", "expected"),
    [
        ("low", WAITING, wine("154", is_new_low=True), (True, EMAILED)),
        ("low", WAITING, wine("154"), (False, None)),
        ("low", WAITING, wine("154", is_new_low=True, is_current=False), (False, NOT_EMAILED)),
        ("low", MET, wine("153", is_new_low=True), (True, NOT_EMAILED)),
        ("low", MET, wine("146.30", is_new_low=True), (True, EMAILED)),
        ("low", MET, wine("154.01"), (False, ARMED)),
        ("low", MET, wine("170", best_price=Decimal(154)), (True, NOT_EMAILED)),
        ("low", MET, wine(None, SOLD_OUT, best_price=Decimal("154.01")), (False, ARMED)),
        ("low", MET, wine(None, SOLD_OUT, best_price=Decimal(154)), (True, None)),
        ("low", WAITING, wine("154", CHECK), (False, ARMED)),
        ("low", WAITING, wine("154", CHECK, is_new_low=True), (True, EMAILED)),
        ("back", WAITING, wine("1000"), (True, EMAILED)),
        ("back", WAITING, wine("154", is_current=False), (False, NOT_EMAILED)),
        ("back", MET._replace(is_met=False), wine("154", is_same_return=True), (True, EMAILED)),
        ("back", MET._replace(is_met=False, emailed_at=NOW - HOUR), wine("100"), (True, NOT_EMAILED)),
        ("back", MET, wine("100"), (True, None)),
        ("back", MET, wine(None, SOLD_OUT, best_price=Decimal(1000)), (True, None)),
        ("back", MET, wine(None, SOLD_OUT), (False, ARMED)),
        ("back", WAITING, wine(None, CHECK), (False, ARMED)),
        ("back", WAITING, wine("154", CHECK), (True, ARMED)),
    ],
)
def test_decisions_on_lows_and_returns(kind, memory, situation, expected):
    assert result(kind, memory, situation) == expected


@pytest.mark.parametrize("cause", [WineCause.NEW_PRICE, CHECK])
@pytest.mark.parametrize("kind", ["threshold", "low"])
@pytest.mark.parametrize(
    ("hours", "price", "expected"),
    [(6, "154", EMAILED), (5, "154", NOT_EMAILED), (5, "146.31", NOT_EMAILED), (5, "146.30", EMAILED)],
)
def test_the_cooldown_allows_only_a_further_drop(cause, kind, hours, price, expected):
    memory = MET._replace(is_met=False, emailed_at=NOW - hours * HOUR)
    assert result(kind, memory, wine(price, cause, is_new_low=True)) == (True, expected)


@pytest.mark.parametrize("kind", list(AlertKind))
def test_a_snoozed_alert_sends_no_email_and_keeps_waiting(kind):
    until, situation = NOW + timedelta(seconds=1), wine("146", is_new_low=True)
    decision = decision_on(kind, WAITING, situation, snoozed_until=until)
    assert (decision.memory, decision.reason) == (WineMemory(recheck_at=None if kind == "low" else until), "Snoozed.")
    assert result(kind, WAITING, situation, snoozed_until=NOW) == (True, EMAILED)


@pytest.mark.parametrize("snooze", [{"snoozed_until": NOW + DAY}, {"snoozed_until_rise": True}])
def test_a_snooze_covers_further_drops_and_notices_a_rise(snooze):
    assert result("threshold", MET, wine("100"), **snooze) == (True, NOT_EMAILED)
    assert result("threshold", MET, wine("161"), **snooze) == (False, ARMED)


@pytest.mark.parametrize(
    ("kind", "memory"), [("threshold", WAITING), ("threshold", MET), ("any", MET), ("low", WAITING)]
)
def test_a_converted_price_is_emailed_only_if_the_shop_lowered_it(kind, memory):
    lowered = wine("146", is_converted=True, is_new_low=True)
    assert result(kind, memory, lowered) == (True, EMAILED)
    assert decision_on(kind, memory, lowered._replace(lowered_to=None))[:2] == (memory, reasons.ONLY_EXCHANGE_RATE)


@pytest.mark.parametrize(
    ("newer", "is_converted", "expected"),
    [("158", True, EMAILED), ("161", True, NOT_EMAILED), ("150", True, NOT_EMAILED), ("158", False, NOT_EMAILED)],
)
def test_a_converted_drop_fires_for_a_newer_price_that_will_not(newer, is_converted, expected):
    situation = wine("154", is_current=False, current_price=Decimal(newer), is_converted=is_converted)
    assert decision_on("threshold", WAITING, situation).outcome is expected


@pytest.mark.parametrize(
    ("kind", "memory", "situation", "reason"),
    [
        ("threshold", WAITING, wine("154"), "below your price"),
        ("threshold", WAITING, wine("160"), "at your price"),
        ("threshold", WAITING, wine("154", is_current=False), reasons.SUPERSEDED),
        ("threshold", MET, wine("154", is_same_return=True), "Back in stock at $154.00, the price of your last alert."),
        ("threshold", MET, wine("152.50"), "Only 1% less than $154.00, the price of your last alert."),
        ("threshold", MET, wine("155"), "Not below $154.00, the price of your last alert."),
        ("threshold", MET, wine("100"), "down another 5% or more from $154.00"),
        ("threshold", MET, wine("120", earlier_price=Decimal(160)), "down 25% from $160.00"),
        ("threshold", MET, wine("161"), "The price went back up."),
        (
            "threshold",
            MET._replace(is_met=False, emailed_at=NOW),
            wine("154"),
            "Soon after your last alert, at $154.00.",
        ),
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
