"""Defines payments and their status at the provider, and maps a status to a purchase event. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from enum import StrEnum

from winecellar.purchases.events import CHECK_PAYMENT, REFUND_PURCHASE
from winecellar.purchases.state_machine import Event


class Charge(StrEnum):
    OPEN = "open"  # not charged, and can be
    PENDING = "pending"  # the provider has not decided yet
    CONFIRMING = "confirming"  # the buyer's bank asks for a confirmation (3-D Secure)
    CHARGED = "charged"
    DECLINED = "declined"
    CANCELLED = "cancelled"  # can no longer be charged


@dataclass(frozen=True)
class Payment:
    """A payment to make. Our unique `reference` and the name of a request form the idempotency key."""

    reference: str
    amount: Decimal
    currency: str
    customer_id: str
    method_id: str
    description: str
    intent_id: str = ""  # the provider's, once it is known
    return_url: str = ""  # where the buyer's bank sends the buyer afterwards


@dataclass(frozen=True)
class Refund:
    refund_id: str
    amount: Decimal
    state: str  # made, pending, failed


@dataclass(frozen=True)
class PaymentStatus:
    """The provider's view of a payment. `taken` and `fee` are the amounts it reports, not those we requested.

    `reason` is shown to the buyer. `bank_url` is the page on which the buyer's bank asks for a confirmation.
    """

    charge: Charge
    intent_id: str
    taken: Decimal = Decimal(0)
    currency: str = ""
    fee: Decimal | None = None  # not returned with a refund
    refunds: tuple[Refund, ...] = ()
    reason: str = ""
    bank_url: str = ""

    @property
    def given_back(self) -> Decimal:
        return sum((refund.amount for refund in self.refunds if refund.state == "made"), Decimal(0))


@dataclass(frozen=True)
class ProviderCard:
    """A card stored at the provider. `label` is shown to its owner: “Visa ending in 4242”."""

    customer_id: str
    method_id: str
    label: str


NEVER_OPENED = PaymentStatus(Charge.CANCELLED, "")  # there is no intent that could be charged


def event_of(command: str, status: PaymentStatus) -> Event | None:
    """Returns the event for the provider's answer to a command; None if a check finds no outcome yet."""
    if status.taken and status.given_back >= status.taken:
        return Event.REFUND_MADE
    if status.refunds and command in (REFUND_PURCHASE, CHECK_PAYMENT):
        states = {refund.state for refund in status.refunds}
        if "pending" in states:
            return Event.PENDING if command == REFUND_PURCHASE else None
        if "failed" in states or command == REFUND_PURCHASE:
            return Event.REFUND_FAILED
        # A manual partial refund does not change the purchase's state.
    if status.charge in (Charge.OPEN, Charge.PENDING, Charge.CONFIRMING):
        return None if command == CHECK_PAYMENT else Event.PENDING
    return Event(status.charge.value)
