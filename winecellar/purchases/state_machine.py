"""Defines a purchase's steps and states, and decides the transition for each event. Pure; transitions.py saves it.

The steps are reserve, charge and notify. A later step may fail, and then the earlier ones are undone. So a step that
cannot be undone comes after all steps that can fail; `manage.py check` enforces this order.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from winecellar.purchases.events import CALL_OFF_PURCHASE, CHARGE_PURCHASE, REFUND_PURCHASE


class Category(StrEnum):
    REVERSIBLE = "reversible"
    COMPENSABLE = "compensable with residue"
    IRREVERSIBLE = "irreversible"


@dataclass(frozen=True)
class SagaStep:
    """A step of a purchase. `may_fail`: whether the purchase can still fail here.

    `undone_by`: the name of its compensation. `residue`: a note for the buyer on the effects that remain after it.
    """

    name: str
    category: Category
    may_fail: bool
    undone_by: str = ""
    residue: str = ""


RESERVE = SagaStep("reserve", Category.REVERSIBLE, may_fail=True, undone_by="release")
CHARGE = SagaStep(
    "charge",
    Category.COMPENSABLE,
    may_fail=True,
    undone_by="refund",
    residue="The refund arrives within 5 to 10 business days. Your statement will show both the charge and the refund. "
    "Your bank may keep its currency conversion fee.",
)
# Cannot fail: the step is over when each email was sent or permanently rejected.
NOTIFY = SagaStep("notify", Category.IRREVERSIBLE, may_fail=False)
SAGA = (RESERVE, CHARGE, NOTIFY)


def find_step_errors(steps: Sequence[SagaStep]) -> Iterator[str]:
    """Yields a sentence for each mistake in a list of steps."""
    for index, step in enumerate(steps):
        fallible = next((later for later in steps[index + 1 :] if later.may_fail), None)
        if step.category is Category.IRREVERSIBLE and fallible:
            yield f"{step.name} cannot be undone and comes before {fallible.name}, which can fail."
        if step.category is Category.IRREVERSIBLE and step.undone_by:
            yield f"{step.name} is irreversible and names a compensation."
        if step.category is not Category.IRREVERSIBLE and not step.undone_by:
            yield f"{step.name} is {step.category} and names no compensation."
        if (step.category is Category.COMPENSABLE) != bool(step.residue):
            yield f"{step.name} must have a residue if it is compensable, and none otherwise."


class PurchaseState(StrEnum):
    CHARGING = "charging"  # bottles reserved, charge requested
    ASKING = "asking"  # bottles reserved, charge requested without an answer so far
    LAPSED = "lapsed"  # the reservation expired before the charge was known; it is being canceled
    CALLING_OFF = "calling_off"  # being undone on request, while it is not known yet whether money moved
    NOTIFYING = "notifying"  # charged and sold; the emails are being sent
    REFUNDING = "refunding"  # charged and not sold
    CHARGE_UNCLEAR = "charge_unclear"  # an operator must look at it
    REFUND_UNCLEAR = "refund_unclear"  # an operator must look at it
    COMPLETED = "completed"
    RELEASED = "released"  # ended without any charge
    REFUNDED = "refunded"  # ended with a full refund
    RESOLVED = "resolved"  # ended by an operator, with a reason


class Event(StrEnum):
    CHARGED = "charged"
    DECLINED = "declined"
    CANCELLED = "cancelled"  # the charge will certainly never be made
    PENDING = "pending"  # the provider has not decided yet
    NO_ANSWER = "no_answer"
    REFUND_MADE = "refund_made"
    REFUND_FAILED = "refund_failed"
    NOTIFIED = "notified"  # every email was sent or permanently rejected
    RESERVATION_EXPIRED = "time_up"
    ESCALATED = "patience_over"  # the outcome has been unknown for so long that an operator must check
    RESUME = "resume"
    COMPENSATE = "compensate"
    RESOLVE = "resolve"
    CHECKED = "checked"  # the provider's answer decides nothing, but is recorded
    DISPUTE_OPENED = "dispute_opened"
    DISPUTE_WON = "dispute_won"  # or closed without a loss
    DISPUTE_LOST = "dispute_lost"


class DisputeState(StrEnum):
    """Whether the buyer disputes the charge with their bank. That can happen in any state after the charge."""

    NONE = ""
    OPEN = "open"
    LOST = "lost"


class StockChange(StrEnum):
    KEEP = "keep"
    RELEASE = "release"  # ends the reservation
    SELL = "sell"  # takes reserved bottles out of the stock
    TAKE = "take"  # takes bottles out of the stock whose reservation has ended
    RETURN = "return"  # puts sold bottles back


class EmailSet(StrEnum):
    NONE = "none"
    SALE = "sale"  # to the buyer and to the merchant
    REFUND = "refund"  # to the buyer
    CANCELLATION = "cancellation"  # to the merchant, who knows of the sale
    REFUND_BEFORE_SHIPPING = "refund_before_shipping"  # the refund to the buyer, and the cancellation to the merchant
    REFUND_AFTER_SHIPPING = "refund_after_shipping"  # to the buyer and to the merchant
    FAILURE = "failure"  # to the buyer: the card was not charged
    HOLD = "hold"  # to the merchant: wait with shipping
    END_OF_HOLD = "end_of_hold"  # to the merchant
    CHARGEBACK = "chargeback"  # to the merchant, who has shipped


RESERVES = frozenset({PurchaseState.CHARGING, PurchaseState.ASKING})
SOLD = frozenset({PurchaseState.NOTIFYING, PurchaseState.COMPLETED})
ENDED = frozenset({PurchaseState.COMPLETED, PurchaseState.RELEASED, PurchaseState.REFUNDED, PurchaseState.RESOLVED})
# Ended without a sale, or on the way there.
UNDONE = frozenset({PurchaseState.CALLING_OFF, PurchaseState.REFUNDING, PurchaseState.REFUNDED, PurchaseState.RELEASED})
NEEDS_OPERATOR = frozenset({PurchaseState.CHARGE_UNCLEAR, PurchaseState.REFUND_UNCLEAR})
OPERATOR_EVENTS = frozenset({Event.RESUME, Event.COMPENSATE, Event.RESOLVE})
# The event with which a purchase enters each state of a dispute.
DISPUTE_EVENTS = {
    DisputeState.OPEN: Event.DISPUTE_OPENED,
    DisputeState.NONE: Event.DISPUTE_WON,
    DisputeState.LOST: Event.DISPUTE_LOST,
}


@dataclass(frozen=True)
class Transition:
    """The next state and its effects. `command` is published with the change, delayed if `later` is set."""

    state: PurchaseState
    bottles: StockChange = StockChange.KEEP
    command: str = ""
    later: bool = False
    emails: EmailSet = EmailSet.NONE


class PurchaseRefusedError(ValueError):
    """The requested action is not possible in this state. The message is for operators."""


_CANCEL_SALE = Transition(
    PurchaseState.REFUNDING, StockChange.RETURN, command=REFUND_PURCHASE, emails=EmailSet.CANCELLATION
)
_CANCEL_UNDELIVERABLE = Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE, emails=EmailSet.CANCELLATION)


def decide(
    state: PurchaseState,
    event: Event,
    *,
    in_stock: bool,
    is_unshipped: bool = False,
    is_canceled: bool = False,
    is_refund_pending: bool = False,
    is_payment_unknown: bool = False,
    is_undeliverable: bool = False,
    dispute: DisputeState = DisputeState.NONE,
) -> Transition:
    """Returns the transition for an event. `in_stock`: whether there are enough bottles for this purchase.

    `is_unshipped`: whether the merchant still has the bottles, so that a paid purchase can be cancelled. `is_canceled`:
    whether it has a stored cancellation that waits for the emails about the sale, in `canceled_at`.
    `is_refund_pending`: whether the provider has begun to refund all that is left. `is_payment_unknown`: whether it
    has no such payment, as after leaving test mode. `is_undeliverable`: whether it is cancelled because the merchant
    lacks the bottles. `dispute`: its state before the event.

    Raises PurchaseRefusedError for the events of operators and buyers.
    """
    if event in DISPUTE_EVENTS.values():
        return _decide_dispute(state, event, is_unshipped=is_unshipped, before=dispute)
    if state is PurchaseState.COMPLETED and event is Event.RESOLVE and is_payment_unknown:  # nothing to refund
        if is_unshipped:
            return Transition(PurchaseState.RESOLVED, StockChange.RETURN, emails=EmailSet.CANCELLATION)
        return Transition(PurchaseState.RESOLVED)
    is_refunded = event is Event.REFUND_MADE or (is_refund_pending and is_unshipped)
    if state in SOLD and is_refunded and dispute is not DisputeState.LOST:  # a lost dispute has its own rules
        return _decide_refund_elsewhere(event, is_unshipped=is_unshipped)
    if state in SOLD and is_unshipped and (transition := _decide_unshipped(state, event, is_canceled, dispute)):
        return _CANCEL_UNDELIVERABLE if is_undeliverable else transition
    if event in OPERATOR_EVENTS:
        return _decide_for_operator(state, event)
    if dispute is DisputeState.LOST or is_refund_pending:
        in_stock = False  # nothing is sold for money that is gone
    return _decide_payment(state, event, in_stock=in_stock)


def _decide_payment(state: PurchaseState, event: Event, *, in_stock: bool) -> Transition:
    match state:
        case PurchaseState.CHARGING | PurchaseState.ASKING:
            return _decide_reserved(state, event, in_stock=in_stock)
        case PurchaseState.LAPSED | PurchaseState.CALLING_OFF:
            return _decide_canceling(state, event, in_stock=in_stock)
        case PurchaseState.CHARGE_UNCLEAR:
            return _decide_unreserved(event) or Transition(state)
        case PurchaseState.NOTIFYING if event is Event.NOTIFIED:
            return Transition(PurchaseState.COMPLETED)
        case PurchaseState.REFUNDING:
            return _decide_refunding(event)
        case PurchaseState.RELEASED if event is Event.CHARGED:  # should never happen, and is refunded if it does
            return Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE)
        case PurchaseState.REFUNDED if event is Event.REFUND_FAILED:  # the buyer's bank returned it days later
            return Transition(PurchaseState.REFUND_UNCLEAR)
        case _:
            return Transition(state)


def _decide_refund_elsewhere(event: Event, *, is_unshipped: bool) -> Transition:
    """Ends a sale that was refunded in full at the provider. Before shipping, that is a cancellation."""
    if not is_unshipped:
        return Transition(PurchaseState.REFUNDED, emails=EmailSet.REFUND_AFTER_SHIPPING)
    if event is Event.REFUND_MADE:
        return Transition(PurchaseState.REFUNDED, StockChange.RETURN, emails=EmailSet.REFUND_BEFORE_SHIPPING)
    return _CANCEL_SALE  # which waits for the pending refund


def _decide_unshipped(
    state: PurchaseState, event: Event, is_canceled: bool, dispute: DisputeState
) -> Transition | None:
    """Cancels or holds a sale; None if the event has nothing to do with the delivery."""
    is_held = dispute is DisputeState.OPEN and not is_canceled
    match state, event:
        case _, Event.COMPENSATE if is_held:
            raise PurchaseRefusedError(
                "A disputed charge cannot be refunded here. Accept the dispute in the provider’s dashboard instead."
            )
        case _, Event.COMPENSATE:
            return _CANCEL_SALE
        case PurchaseState.NOTIFYING, Event.NOTIFIED if is_canceled:
            return _CANCEL_SALE
        case PurchaseState.NOTIFYING, Event.NOTIFIED if is_held:
            return Transition(PurchaseState.COMPLETED, emails=EmailSet.HOLD)
        case _:
            return None


def _decide_dispute(state: PurchaseState, event: Event, *, is_unshipped: bool, before: DisputeState) -> Transition:
    """Holds an unshipped order during a dispute, and cancels it if the dispute is lost. A refund waits for the end."""
    match state, event:
        case PurchaseState.COMPLETED, Event.DISPUTE_OPENED if is_unshipped:
            return Transition(state, emails=EmailSet.HOLD)
        case PurchaseState.COMPLETED, Event.DISPUTE_WON if is_unshipped:
            return Transition(state, emails=EmailSet.END_OF_HOLD)
        case PurchaseState.NOTIFYING | PurchaseState.COMPLETED, Event.DISPUTE_LOST if is_unshipped:
            return _CANCEL_SALE
        case PurchaseState.NOTIFYING | PurchaseState.COMPLETED, Event.DISPUTE_LOST:
            return Transition(state, emails=EmailSet.CHARGEBACK)
        case PurchaseState.REFUNDING, Event.DISPUTE_WON | Event.DISPUTE_LOST:
            return Transition(state, command=REFUND_PURCHASE)
        case PurchaseState.REFUNDED, Event.DISPUTE_WON if before is DisputeState.LOST:  # the bank changed its mind
            return Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE)
        case _:
            return Transition(state)


def _decide_reserved(state: PurchaseState, event: Event, *, in_stock: bool) -> Transition:
    match event:
        case Event.CHARGED if not in_stock:  # the merchant has sold the reserved bottles
            return Transition(PurchaseState.REFUNDING, StockChange.RELEASE, command=REFUND_PURCHASE)
        case Event.CHARGED:
            return Transition(PurchaseState.NOTIFYING, StockChange.SELL, emails=EmailSet.SALE)
        case Event.DECLINED | Event.CANCELLED:
            return Transition(PurchaseState.RELEASED, StockChange.RELEASE, emails=EmailSet.FAILURE)
        case Event.REFUND_MADE:
            return Transition(PurchaseState.REFUNDED, StockChange.RELEASE, emails=EmailSet.REFUND)
        case Event.NO_ANSWER:
            return Transition(PurchaseState.ASKING)
        case Event.PENDING:
            return Transition(PurchaseState.ASKING, command=CHARGE_PURCHASE, later=True)
        case Event.RESERVATION_EXPIRED:
            return Transition(PurchaseState.LAPSED, StockChange.RELEASE, command=CALL_OFF_PURCHASE)
        case _:
            return Transition(state)


def _decide_canceling(state: PurchaseState, event: Event, *, in_stock: bool) -> Transition:
    if event is Event.CHARGED and state is PurchaseState.LAPSED and in_stock:  # the buyer still wants the bottles
        return Transition(PurchaseState.NOTIFYING, StockChange.TAKE, emails=EmailSet.SALE)
    if event in (Event.DECLINED, Event.CANCELLED) and state is PurchaseState.LAPSED:
        return Transition(PurchaseState.RELEASED, emails=EmailSet.FAILURE)
    if event is Event.PENDING:
        return Transition(state, command=CALL_OFF_PURCHASE, later=True)
    if event is Event.ESCALATED:
        return Transition(PurchaseState.CHARGE_UNCLEAR)
    return _decide_unreserved(event) or Transition(state)


def _decide_unreserved(event: Event) -> Transition | None:
    """Ends a purchase without reserved bottles by the outcome of its payment; None if the event is not final."""
    match event:
        case Event.CHARGED:
            return Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE)
        case Event.DECLINED | Event.CANCELLED:
            return Transition(PurchaseState.RELEASED)
        case Event.REFUND_MADE:
            return Transition(PurchaseState.REFUNDED, emails=EmailSet.REFUND)
        case _:
            return None


def _decide_refunding(event: Event) -> Transition:
    match event:
        case Event.REFUND_MADE:
            return Transition(PurchaseState.REFUNDED, emails=EmailSet.REFUND)
        case Event.REFUND_FAILED | Event.ESCALATED:
            return Transition(PurchaseState.REFUND_UNCLEAR)
        case Event.PENDING:
            return Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE, later=True)
        case _:
            return Transition(PurchaseState.REFUNDING)


def _decide_for_operator(state: PurchaseState, event: Event) -> Transition:
    if state in ENDED:
        raise PurchaseRefusedError(
            "This purchase has ended and cannot be changed. Check its payments and the stock manually."
        )
    match event, state:
        case Event.RESOLVE, PurchaseState.CHARGE_UNCLEAR | PurchaseState.REFUND_UNCLEAR:
            return Transition(PurchaseState.RESOLVED)
        case Event.RESOLVE, _:
            raise PurchaseRefusedError(
                "This purchase is still in progress. You can only resolve purchases that need a decision."
            )
        case Event.RESUME, PurchaseState.CHARGING | PurchaseState.ASKING:
            return Transition(state, command=CHARGE_PURCHASE)
        case Event.RESUME, PurchaseState.LAPSED | PurchaseState.CALLING_OFF:
            return Transition(state, command=CALL_OFF_PURCHASE)
        case Event.RESUME, PurchaseState.CHARGE_UNCLEAR:
            return Transition(PurchaseState.LAPSED, command=CALL_OFF_PURCHASE)
        case Event.RESUME, PurchaseState.REFUNDING | PurchaseState.REFUND_UNCLEAR:
            return Transition(PurchaseState.REFUNDING, command=REFUND_PURCHASE)
        case Event.RESUME, _:  # NOTIFYING: sends the emails that were not sent yet
            return Transition(state, emails=EmailSet.SALE)
        case Event.COMPENSATE, PurchaseState.CHARGING | PurchaseState.ASKING:
            return Transition(PurchaseState.CALLING_OFF, StockChange.RELEASE, command=CALL_OFF_PURCHASE)
        case Event.COMPENSATE, PurchaseState.LAPSED | PurchaseState.CHARGE_UNCLEAR:
            return Transition(PurchaseState.CALLING_OFF, command=CALL_OFF_PURCHASE)
        case Event.COMPENSATE, PurchaseState.NOTIFYING:
            raise PurchaseRefusedError(
                "This purchase can no longer be cancelled. Ask the merchant, then refund it in the provider’s"
                " dashboard."
            )
        case _:
            raise PurchaseRefusedError("This purchase is already being cancelled. If it is stuck, resume it.")
