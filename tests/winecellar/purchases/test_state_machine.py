"""Compares every transition with a table, which is the specification."""

import itertools

import pytest

from winecellar.purchases import labels, state_machine
from winecellar.purchases import state_machine as purchases_state_machine
from winecellar.purchases.state_machine import (
    RESERVES,
    Category,
    DisputeState,
    EmailSet,
    Event,
    PurchaseRefusedError,
    PurchaseState,
    SagaStep,
    StockChange,
    Transition,
    decide,
)

CHARGE, CALL_OFF, REFUND = "charge_purchase", "call_off_purchase", "refund_purchase"
S, E = PurchaseState, Event
KEPT = "kept"  # nothing changes, and no command is published
NO = "refused"  # impossible for operators

SOLD = Transition(S.NOTIFYING, StockChange.SELL, emails=EmailSet.SALE)
SOLD_BY_MERCHANT = Transition(S.REFUNDING, StockChange.RELEASE, command=REFUND)
TAKEN = Transition(S.NOTIFYING, StockChange.TAKE, emails=EmailSet.SALE)
LET_GO = Transition(S.RELEASED, StockChange.RELEASE, emails=EmailSet.FAILURE)
TO_REFUND = Transition(S.REFUNDING, command=REFUND)
BACK = Transition(S.REFUNDED, emails=EmailSet.REFUND)

_RESERVED = {
    E.CHARGED: SOLD,
    E.DECLINED: LET_GO,
    E.CANCELLED: LET_GO,
    E.PENDING: Transition(S.ASKING, command=CHARGE, later=True),
    E.NO_ANSWER: Transition(S.ASKING),
    E.REFUND_MADE: Transition(S.REFUNDED, StockChange.RELEASE, emails=EmailSet.REFUND),
    E.RESERVATION_EXPIRED: Transition(S.LAPSED, StockChange.RELEASE, command=CALL_OFF),
    E.COMPENSATE: Transition(S.CALLING_OFF, StockChange.RELEASE, command=CALL_OFF),
}
_CALLED_OFF = {
    E.CHARGED: TO_REFUND,
    E.DECLINED: Transition(S.RELEASED),
    E.CANCELLED: Transition(S.RELEASED),
    E.REFUND_MADE: BACK,
    E.ESCALATED: Transition(S.CHARGE_UNCLEAR),
}
TABLE = {
    S.CHARGING: {**_RESERVED, E.RESUME: Transition(S.CHARGING, command=CHARGE), E.RESOLVE: NO},
    S.ASKING: {**_RESERVED, E.RESUME: Transition(S.ASKING, command=CHARGE), E.RESOLVE: NO},
    S.LAPSED: {
        **_CALLED_OFF,
        E.DECLINED: Transition(S.RELEASED, emails=EmailSet.FAILURE),
        E.CANCELLED: Transition(S.RELEASED, emails=EmailSet.FAILURE),
        E.PENDING: Transition(S.LAPSED, command=CALL_OFF, later=True),
        E.RESUME: Transition(S.LAPSED, command=CALL_OFF),
        E.COMPENSATE: Transition(S.CALLING_OFF, command=CALL_OFF),
        E.RESOLVE: NO,
    },
    S.CALLING_OFF: {
        **_CALLED_OFF,
        E.PENDING: Transition(S.CALLING_OFF, command=CALL_OFF, later=True),
        E.RESUME: Transition(S.CALLING_OFF, command=CALL_OFF),
        E.COMPENSATE: NO,
        E.RESOLVE: NO,
    },
    S.NOTIFYING: {
        E.NOTIFIED: Transition(S.COMPLETED),
        E.DISPUTE_LOST: Transition(S.NOTIFYING, emails=EmailSet.CHARGEBACK),
        E.REFUND_MADE: Transition(S.REFUNDED, emails=EmailSet.REFUND_AFTER_SHIPPING),
        E.RESUME: Transition(S.NOTIFYING, emails=EmailSet.SALE),
        E.COMPENSATE: NO,
        E.RESOLVE: NO,
    },
    S.REFUNDING: {
        E.DISPUTE_WON: TO_REFUND,
        E.DISPUTE_LOST: TO_REFUND,
        E.REFUND_MADE: BACK,
        E.REFUND_FAILED: Transition(S.REFUND_UNCLEAR),
        E.ESCALATED: Transition(S.REFUND_UNCLEAR),
        E.PENDING: Transition(S.REFUNDING, command=REFUND, later=True),
        E.RESUME: Transition(S.REFUNDING, command=REFUND),
        E.COMPENSATE: NO,
        E.RESOLVE: NO,
    },
    S.CHARGE_UNCLEAR: {
        E.CHARGED: TO_REFUND,
        E.DECLINED: Transition(S.RELEASED),
        E.CANCELLED: Transition(S.RELEASED),
        E.REFUND_MADE: BACK,
        E.RESUME: Transition(S.LAPSED, command=CALL_OFF),
        E.COMPENSATE: Transition(S.CALLING_OFF, command=CALL_OFF),
        E.RESOLVE: Transition(S.RESOLVED),
    },
    S.REFUND_UNCLEAR: {
        E.RESUME: Transition(S.REFUNDING, command=REFUND),
        E.COMPENSATE: NO,
        E.RESOLVE: Transition(S.RESOLVED),
    },
    S.COMPLETED: {
        E.DISPUTE_LOST: Transition(S.COMPLETED, emails=EmailSet.CHARGEBACK),
        E.REFUND_MADE: Transition(S.REFUNDED, emails=EmailSet.REFUND_AFTER_SHIPPING),
        E.RESUME: NO,
        E.COMPENSATE: NO,
        E.RESOLVE: NO,
    },
    S.RELEASED: {E.CHARGED: TO_REFUND, E.RESUME: NO, E.COMPENSATE: NO, E.RESOLVE: NO},
    S.REFUNDED: {E.REFUND_FAILED: Transition(S.REFUND_UNCLEAR), E.RESUME: NO, E.COMPENSATE: NO, E.RESOLVE: NO},
    S.RESOLVED: {E.RESUME: NO, E.COMPENSATE: NO, E.RESOLVE: NO},
}


@pytest.mark.parametrize("state", PurchaseState)
def test_every_state_handles_every_event(state: PurchaseState) -> None:
    for event, in_stock in itertools.product(Event, (False, True)):
        expected = TABLE[state].get(event, KEPT)
        if expected == NO:
            with pytest.raises(PurchaseRefusedError):
                decide(state, event, in_stock=in_stock)
        elif (state, event, in_stock) == (S.LAPSED, E.CHARGED, True):
            assert decide(state, event, in_stock=in_stock) == TAKEN
        elif (state in RESERVES, event, in_stock) == (True, E.CHARGED, False):
            assert decide(state, event, in_stock=in_stock) == SOLD_BY_MERCHANT
        else:
            assert decide(state, event, in_stock=in_stock) == (Transition(state) if expected == KEPT else expected)


def test_only_a_paid_purchase_that_is_not_shipped_can_be_canceled_afterwards() -> None:
    """It waits for no email. Besides that, only disputes and refunds depend on the delivery."""
    back = Transition(S.REFUNDING, StockChange.RETURN, command=REFUND, emails=EmailSet.CANCELLATION)
    assert decide(S.COMPLETED, E.COMPENSATE, in_stock=False, is_unshipped=True) == back
    assert decide(S.NOTIFYING, E.COMPENSATE, in_stock=False, is_unshipped=True) == back
    assert decide(S.NOTIFYING, E.NOTIFIED, in_stock=False, is_unshipped=True, is_canceled=True) == back
    with pytest.raises(PurchaseRefusedError, match="can no longer be cancelled"):
        decide(S.NOTIFYING, E.COMPENSATE, in_stock=False, is_unshipped=False)
    for state, event, is_canceled in itertools.product(PurchaseState, Event, (False, True)):
        if state in state_machine.SOLD and event is E.REFUND_MADE:
            continue
        if event not in (E.NOTIFIED, *state_machine.DISPUTE_EVENTS.values()) and TABLE[state].get(event, KEPT) != NO:
            delivery = {"is_unshipped": True, "is_canceled": is_canceled}
            assert decide(state, event, in_stock=True, **delivery) == decide(state, event, in_stock=True)


def test_a_full_refund_cancels_an_unshipped_order_even_while_it_is_pending() -> None:
    ended = Transition(S.REFUNDED, StockChange.RETURN, emails=EmailSet.REFUND_BEFORE_SHIPPING)
    expected = {
        (S.COMPLETED, E.REFUND_MADE): ended,
        (S.COMPLETED, E.CHECKED): Transition(S.REFUNDING, StockChange.RETURN, REFUND, emails=EmailSet.CANCELLATION),
        (S.NOTIFYING, E.REFUND_MADE): ended,
        (S.NOTIFYING, E.CHECKED): Transition(S.REFUNDING, StockChange.RETURN, REFUND, emails=EmailSet.CANCELLATION),
        (S.LAPSED, E.CHARGED): TO_REFUND,
    }
    for (state, event), transition in expected.items():
        is_pending = event is not E.REFUND_MADE
        assert decide(state, event, in_stock=True, is_unshipped=True, is_refund_pending=is_pending) == transition
    assert decide(S.COMPLETED, E.CHECKED, in_stock=True, is_refund_pending=True) == Transition(S.COMPLETED)
    assert decide(S.NOTIFYING, E.REFUND_MADE, in_stock=True, is_unshipped=True, is_canceled=True) == ended


def test_a_dispute_holds_an_unshipped_order_and_losing_it_cancels_the_order() -> None:
    back = Transition(S.REFUNDING, StockChange.RETURN, command=REFUND, emails=EmailSet.CANCELLATION)
    none, open_, lost = DisputeState
    expected = {
        (S.COMPLETED, E.DISPUTE_OPENED, none): Transition(S.COMPLETED, emails=EmailSet.HOLD),
        (S.COMPLETED, E.DISPUTE_WON, open_): Transition(S.COMPLETED, emails=EmailSet.END_OF_HOLD),
        (S.COMPLETED, E.DISPUTE_LOST, open_): back,
        (S.NOTIFYING, E.DISPUTE_OPENED, none): Transition(S.NOTIFYING),
        (S.NOTIFYING, E.NOTIFIED, none): Transition(S.COMPLETED),
        (S.NOTIFYING, E.NOTIFIED, open_): Transition(S.COMPLETED, emails=EmailSet.HOLD),
        (S.NOTIFYING, E.DISPUTE_LOST, open_): back,
        (S.NOTIFYING, E.REFUND_MADE, lost): Transition(S.NOTIFYING),
        (S.ASKING, E.CHARGED, lost): SOLD_BY_MERCHANT,
        (S.REFUNDED, E.DISPUTE_WON, open_): Transition(S.REFUNDED),
        (S.REFUNDED, E.DISPUTE_WON, lost): TO_REFUND,
    }
    for (state, event, dispute), transition in expected.items():
        assert decide(state, event, in_stock=True, is_unshipped=True, dispute=dispute) == transition, (state, event)
    for state in state_machine.SOLD:
        with pytest.raises(PurchaseRefusedError, match="disputed"):
            decide(state, E.COMPENSATE, in_stock=True, is_unshipped=True, dispute=open_)


def test_reserved_bottles_are_released_or_sold_exactly_when_the_reservation_ends() -> None:
    for state, event, in_stock in itertools.product(PurchaseState, Event, (False, True)):
        try:
            transition = decide(state, event, in_stock=in_stock)
        except PurchaseRefusedError:
            continue
        ends = state in state_machine.RESERVES and transition.state not in state_machine.RESERVES
        assert ends == (transition.bottles in (StockChange.RELEASE, StockChange.SELL)), (state, event)
        assert transition.state not in state_machine.RESERVES or state in state_machine.RESERVES, (
            "nothing is reserved anew"
        )


def test_every_state_can_reach_an_end() -> None:
    """No state is a dead end, whatever an operator decides."""
    reached = {
        state: {decide(state, event, in_stock=True).state for event in _allowed(state)} for state in PurchaseState
    }
    for state in PurchaseState:
        reachable, waiting = {state}, [state]
        while waiting:
            for other in reached[waiting.pop()] - reachable:
                reachable.add(other)
                waiting.append(other)
        assert reachable & state_machine.ENDED, state


def _allowed(state: PurchaseState) -> list[Event]:
    return [event for event in Event if TABLE[state].get(event, KEPT) != NO]


def test_every_state_and_event_has_a_text() -> None:
    for state in PurchaseState:
        assert labels.STATES[state] and labels.DESCRIPTIONS[state] and state in labels.CHIP_CLASSES
    assert set(labels.EVENTS) == set(Event)


def test_irreversible_steps_come_last() -> None:
    assert [step.category for step in purchases_state_machine.SAGA] == [
        Category.REVERSIBLE,
        Category.COMPENSABLE,
        Category.IRREVERSIBLE,
    ]
    assert list(purchases_state_machine.find_step_errors(purchases_state_machine.SAGA)) == []
    assert list(
        purchases_state_machine.find_step_errors(
            [purchases_state_machine.RESERVE, purchases_state_machine.NOTIFY, purchases_state_machine.CHARGE]
        )
    ) == ["notify cannot be undone and comes before charge, which can fail."]


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        (SagaStep("a", Category.REVERSIBLE, may_fail=True), "a is reversible and names no compensation."),
        (
            SagaStep("a", Category.COMPENSABLE, may_fail=True, undone_by="b"),
            "a must have a residue if it is compensable, and none otherwise.",
        ),
        (
            SagaStep("a", Category.IRREVERSIBLE, may_fail=False, undone_by="b"),
            "a is irreversible and names a compensation.",
        ),
    ],
)
def test_a_step_without_a_consistent_compensation_is_refused(step: SagaStep, expected: str) -> None:
    assert list(purchases_state_machine.find_step_errors([step])) == [expected]
