"""The rules of alerts as tables: every kind in every state, then snoozes and cooldowns, then the reasons."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

import pytest

from alerts.decide.rules import (
    SUPERSEDED,
    AlertDecision,
    AlertKind,
    AlertSnapshot,
    AlertState,
    DecisionOutcome,
    OfferView,
    RepeatRules,
    decide_first_check,
    decide_on_offer,
    decide_on_withdrawal,
)

NOW = datetime(2026, 3, 14, 9, 12, tzinfo=UTC)
REPEAT_RULES = RepeatRules(further_fall=Decimal("0.05"), cooldown=timedelta(hours=6))
P, A, F = AlertState.PENDING, AlertState.ARMED, AlertState.FIRED
EMAILED, NOT_EMAILED, ARMED = DecisionOutcome.EMAILED, DecisionOutcome.NOT_EMAILED, DecisionOutcome.ARMED
# The target is 160 and the last email was about 154. 146.30 is 5% below that.
LAST_EMAIL = {"last_notified_price": Decimal(154), "last_notified_at": NOW - timedelta(days=1)}


def make_alert(kind: str, state: AlertState, **fields: Any) -> AlertSnapshot:
    target = Decimal(160) if kind in {"threshold", "percent"} else None
    last_email = LAST_EMAIL if state is F else {}
    return AlertSnapshot(
        **{"kind": AlertKind(kind), "state": state, "currency": "USD", "target": target, **last_email, **fields}
    )


def make_offer(price: str | None, **fields: Any) -> OfferView:
    amount = None if price is None else Decimal(price)
    return OfferView(**{"price": amount, "is_current": True, "best_price": amount, **fields})


def decide(alert: AlertSnapshot, offer: OfferView) -> AlertDecision | None:
    return decide_on_offer(alert, offer, now=NOW, repeat_rules=REPEAT_RULES)


def result_of(decision: AlertDecision | None) -> tuple[AlertState, DecisionOutcome] | None:
    return decision and (decision.state, decision.outcome)


@pytest.mark.parametrize(
    ("kind", "state", "offer", "expected"),
    [
        # A target price, and a percentage, which was converted to one.
        *(
            (kind, state, offer, expected)
            for kind in ("threshold", "percent")
            for state, offer, expected in [
                (P, make_offer("154"), None),  # its own first check is queued behind this event
                (A, make_offer("154"), (F, EMAILED)),
                (A, make_offer("160"), (F, EMAILED)),
                (A, make_offer("160.01"), None),
                (A, make_offer("154", is_current=False), (A, NOT_EMAILED)),
                (A, make_offer("154", was_emailed=True), (F, NOT_EMAILED)),
                (F, make_offer("160"), (F, NOT_EMAILED)),
                (F, make_offer("154"), (F, NOT_EMAILED)),
                (F, make_offer("146.31"), (F, NOT_EMAILED)),
                (F, make_offer("146.30"), (F, EMAILED)),
                (F, make_offer("146.30", is_current=False), (F, NOT_EMAILED)),
                (F, make_offer("161"), (A, ARMED)),
                (F, make_offer("161", best_price=None), (A, ARMED)),
                (F, make_offer("161", best_price=Decimal(154)), None),  # another still asks no more than the target
                (F, make_offer("161", is_current=False), (A, ARMED)),
            ]
        ),
        ("low", P, make_offer("154", is_new_low=True), None),
        ("low", A, make_offer("154", is_new_low=True), (F, EMAILED)),
        ("low", A, make_offer("154"), None),
        ("low", A, make_offer("154", is_new_low=True, is_current=False), (A, NOT_EMAILED)),
        ("low", F, make_offer("154", is_new_low=True), (F, NOT_EMAILED)),
        ("low", F, make_offer("153", is_new_low=True), (F, NOT_EMAILED)),
        ("low", F, make_offer("146.30", is_new_low=True), (F, EMAILED)),
        ("low", F, make_offer("154.01"), (A, ARMED)),  # above what was told
        ("low", F, make_offer("170", best_price=Decimal(154)), None),
        ("back", P, make_offer("154"), None),
        ("back", A, make_offer("1000"), (F, EMAILED)),
        ("back", A, make_offer("154", is_current=False), (A, NOT_EMAILED)),
        ("back", A, make_offer("154", was_emailed=True), (F, EMAILED)),  # that it is back is the news
        ("back", F, make_offer("154"), None),
        ("back", F, make_offer("100"), None),
    ],
)
def test_decisions_on_offers(
    kind: str, state: AlertState, offer: OfferView, expected: tuple[AlertState, DecisionOutcome] | None
) -> None:
    assert result_of(decide(make_alert(kind, state), offer)) == expected


@pytest.mark.parametrize("kind", list(AlertKind))
@pytest.mark.parametrize("state", [P, A, F])
def test_an_offer_without_an_exchange_rate_decides_nothing(kind: AlertKind, state: AlertState) -> None:
    assert decide(make_alert(kind, state), make_offer(None, is_new_low=True)) is None


@pytest.mark.parametrize(
    ("kind", "state", "best_price", "expected"),
    [
        ("threshold", F, None, (A, ARMED)),
        ("threshold", F, Decimal(161), (A, ARMED)),
        ("threshold", F, Decimal(160), None),
        ("threshold", A, None, None),
        ("threshold", P, None, None),
        ("low", F, Decimal("154.01"), (A, ARMED)),
        ("low", F, Decimal(154), None),
        ("back", F, Decimal(1000), None),
        ("back", F, None, (A, ARMED)),
    ],
)
def test_decisions_on_withdrawals(
    kind: str, state: AlertState, best_price: Decimal | None, expected: tuple[AlertState, DecisionOutcome] | None
) -> None:
    assert result_of(decide_on_withdrawal(make_alert(kind, state), best_price=best_price)) == expected


@pytest.mark.parametrize(
    ("kind", "offer", "expected"),
    [
        ("threshold", None, (A, ARMED)),
        ("threshold", make_offer(None), (A, ARMED)),
        ("threshold", make_offer("161"), (A, ARMED)),
        ("threshold", make_offer("161", is_current=False), (A, ARMED)),
        ("threshold", make_offer("160"), (F, EMAILED)),
        ("threshold", make_offer("154", is_current=False), (A, NOT_EMAILED)),
        ("low", make_offer("154"), (A, ARMED)),
        ("low", make_offer("154", is_new_low=True), (F, EMAILED)),
        ("back", None, (A, ARMED)),
        ("back", make_offer("154"), (F, ARMED)),
    ],
)
def test_decisions_of_first_checks(
    kind: str, offer: OfferView | None, expected: tuple[AlertState, DecisionOutcome]
) -> None:
    assert result_of(decide_first_check(make_alert(kind, P), offer, now=NOW, repeat_rules=REPEAT_RULES)) == expected


@pytest.mark.parametrize("kind", list(AlertKind))
@pytest.mark.parametrize("state", [A, F])
def test_a_first_check_is_made_once(kind: AlertKind, state: AlertState) -> None:
    offer = make_offer("100", is_new_low=True)
    assert decide_first_check(make_alert(kind, state), offer, now=NOW, repeat_rules=REPEAT_RULES) is None


# --- Snoozes and cooldowns ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("ago", "price", "expected"),
    [
        (timedelta(hours=6), "154", EMAILED),  # the cooldown is over
        (timedelta(hours=5), "154", NOT_EMAILED),
        (timedelta(hours=5), "146.31", NOT_EMAILED),
        (timedelta(hours=5), "146.30", EMAILED),  # a further step is news at any time
    ],
)
@pytest.mark.parametrize("kind", ["threshold", "low"])
def test_the_cooldown_allows_only_a_further_drop(
    kind: str, ago: timedelta, price: str, expected: DecisionOutcome
) -> None:
    alert = make_alert(kind, A, last_notified_price=Decimal(154), last_notified_at=NOW - ago)
    offer = make_offer(price, is_new_low=True)
    assert result_of(decide(alert, offer)) == (F, expected)
    again = decide_first_check(replace(alert, state=P), offer, now=NOW, repeat_rules=REPEAT_RULES)
    assert result_of(again) == (F, expected)


def test_a_return_to_stock_is_emailed_once_within_the_cooldown() -> None:
    alert = make_alert("back", A, last_notified_price=Decimal(154), last_notified_at=NOW - timedelta(hours=1))
    assert result_of(decide(alert, make_offer("100"))) == (F, NOT_EMAILED)


@pytest.mark.parametrize("kind", list(AlertKind))
def test_a_snoozed_alert_sends_no_email_and_stays_armed(kind: AlertKind) -> None:
    alert = make_alert(kind, A, snoozed_until=NOW + timedelta(seconds=1))
    offer = make_offer("146", is_new_low=True)
    recheck_at = alert.snoozed_until if kind is AlertKind.BACK else None
    assert decide(alert, offer) == AlertDecision(A, NOT_EMAILED, "Paused.", recheck_at)
    assert result_of(decide(replace(alert, snoozed_until=NOW), offer)) == (F, EMAILED)


def test_a_snoozed_alert_still_arms_when_the_price_has_risen() -> None:
    assert result_of(decide(make_alert("threshold", F, snoozed_until=NOW + timedelta(days=1)), make_offer("161"))) == (
        A,
        ARMED,
    )


def test_a_snooze_until_the_price_rises_covers_further_drops() -> None:
    alert = make_alert("threshold", F, snoozed_until_rise=True)
    assert decide(alert, make_offer("100")) == AlertDecision(F, NOT_EMAILED, "Paused until the price goes up.")
    assert result_of(decide(alert, make_offer("161"))) == (A, ARMED)


@pytest.mark.parametrize(
    ("state", "previous", "price", "expected"),
    [
        (A, "158", "159", NOT_EMAILED),  # both prices are converted by today's rate
        (A, "159", "159", NOT_EMAILED),
        (A, "159.01", "159", EMAILED),
        (F, "145", "146", NOT_EMAILED),
        (F, "146.30", "146", EMAILED),
    ],
)
def test_a_converted_price_is_emailed_only_if_the_shop_lowered_it(
    state: AlertState, previous: str, price: str, expected: DecisionOutcome
) -> None:
    decision = decide(
        make_alert("threshold", state), make_offer(price, previous_price=Decimal(previous), is_converted=True)
    )
    assert decision is not None
    assert (decision.state, decision.outcome) == (state if expected is NOT_EMAILED else F, expected)


def test_a_low_by_the_exchange_rate_alone_is_not_emailed() -> None:
    offer = make_offer("149", previous_price=Decimal(148), is_converted=True, is_new_low=True)
    assert result_of(decide(make_alert("low", A), offer)) == (A, NOT_EMAILED)


@pytest.mark.parametrize(
    ("newer", "is_converted", "expected"),
    [("158", True, EMAILED), ("161", True, NOT_EMAILED), ("150", True, NOT_EMAILED), ("158", False, NOT_EMAILED)],
)
def test_a_converted_drop_fires_for_a_newer_price_that_will_not(newer, is_converted, expected):
    offer = make_offer("154", is_current=False, current_price=Decimal(newer), is_converted=is_converted)
    assert decide(make_alert("threshold", A), offer).outcome is expected


# --- Reasons -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("alert", "offer", "reason"),
    [
        (make_alert("threshold", A), make_offer("154"), "below your price"),
        (make_alert("threshold", A), make_offer("160"), "at your price"),
        (make_alert("threshold", A), make_offer("154", is_current=False), SUPERSEDED),
        (
            make_alert("threshold", A),
            make_offer("154", was_emailed=True),
            "Back in stock at $154.00, the price of your last alert.",
        ),
        (make_alert("threshold", F), make_offer("152.50"), "Only 1% less than $154.00, the price of your last alert."),
        (
            make_alert("threshold", F, last_notified_price=Decimal("1154.5"), target=Decimal(2000), currency="EUR"),
            make_offer("1154.50"),
            "Not below €1,154.50, the price of your last alert.",
        ),
        (make_alert("threshold", F), make_offer("100"), "down another 5% or more from $154.00"),
        (make_alert("threshold", F), make_offer("161"), "The price went back up."),
        (make_alert("low", F), make_offer("161"), "The price went back up."),
        (
            make_alert("low", A, low_days=90),
            make_offer("154", is_new_low=True),
            "the lowest price we’ve seen in 90 days",
        ),
        (make_alert("low", A), make_offer("154", is_new_low=True), "the lowest price we’ve seen"),
        (make_alert("back", A), make_offer("154"), "back in stock"),
        (
            make_alert("threshold", A, last_notified_price=Decimal(154), last_notified_at=NOW - timedelta(hours=1)),
            make_offer("154"),
            "Soon after your last alert, at $154.00.",
        ),
    ],
)
def test_every_decision_has_a_reason(alert: AlertSnapshot, offer: OfferView, reason: str) -> None:
    decision = decide(alert, offer)
    assert decision is not None
    assert decision.reason == reason
    assert len(decision.reason) <= 200
