"""Decides what an observed price changes, and computes the offer that results. Pure.

An offer has three times: `occurred_at`, since when this is the price; `seen_at`, when the merchant last confirmed the
price or the withdrawal; `updated_at`, which is our clock. Guarantee: in whatever order observations arrive, the offer
ends up with the latest price. Prices are compared in the merchant's own currency, so that a new exchange rate is never
a price change and never hides one. The caller holds the lock of the wine's row.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from typing import Any

from pricing.constants import PRICE_CURRENCY, TAX_UNKNOWN
from pricing.sale_states import EndReason, SaleState
from pricing.terms import PLAIN
from pricing.times import INSTANT

# The fields that describe a price. Observations, offers and held prices have them.
PRICE_FIELDS = ("price_usd", "native_price", "native_currency", "case_price", "tax")

WineTerms = tuple[str, str]  # tells a merchant's offers apart: the ID of the wine and the key of the terms


def known_details(details: Mapping[str, Any]) -> dict[str, Any]:
    """Leaves out the empty values: what a merchant does not say replaces nothing."""
    return {name: value for name, value in details.items() if value not in ("", None)}


@dataclass(frozen=True, slots=True)
class PriceObservation:
    """A merchant's price of a wine at a time, or, if `withdrawn`, that the merchant no longer offers it.

    A price in another currency is in `native_price` and `native_currency`. `price_usd` is then its conversion, and None
    until a rate is known. Prices have two decimals, times a time zone. `quantity` is the number of bottles in stock,
    if known. `counted_at` is when the listing with this price last changed its quantity. `details` are checked values
    for fields of the model OfferDetails, by name; none is empty.

    `terms` is the key of the offer's Terms. The price is always that of one bottle; for a case, `case_price` is what
    the merchant asks for all of it, in the same currency.

    A price that is derived from listings has their time as `listed_at`. One that `is_late` is known to be outdated.
    """

    wine_id: str
    price_usd: Decimal | None
    occurred_at: datetime
    native_price: Decimal | None = None
    native_currency: str = ""
    tax: str = TAX_UNKNOWN
    withdrawn: bool = False
    quantity: int | None = None
    counted_at: datetime | None = None
    details: Mapping[str, Any] = field(default_factory=dict, hash=False)
    terms: str = PLAIN
    case_price: Decimal | None = None
    listed_at: datetime | None = None
    is_late: bool = False

    @classmethod
    def of(
        cls,
        wine_id: str,
        price: Decimal,
        currency: str,
        occurred_at: datetime,
        *,
        tax: str = TAX_UNKNOWN,
        withdrawn: bool = False,
        quantity: int | None = None,
        counted_at: datetime | None = None,
        terms: str = PLAIN,
        case_price: Decimal | None = None,
        **details: Any,
    ) -> PriceObservation:
        """Creates an observation of a price in any currency, not yet converted."""
        is_native = currency != PRICE_CURRENCY
        return cls(
            wine_id=wine_id,
            price_usd=None if is_native else price,
            occurred_at=occurred_at,
            native_price=price if is_native else None,
            native_currency=currency if is_native else "",
            tax=tax,
            withdrawn=withdrawn,
            quantity=quantity,
            counted_at=counted_at,
            details=known_details(details),
            terms=terms,
            case_price=case_price,
        )

    @property
    def wine_terms(self) -> WineTerms:
        return self.wine_id, self.terms

    @property
    def quoted_price(self) -> tuple[str, Decimal | None]:
        """Returns the currency and the amount in which the merchant quotes the price."""
        return (self.native_currency, self.native_price) if self.native_currency else (PRICE_CURRENCY, self.price_usd)


@dataclass(frozen=True, slots=True, kw_only=True)
class OfferState:
    """A merchant's offer of a wine, with the columns of the model AnyOffer. One that has ended keeps its last price."""

    price_usd: Decimal
    occurred_at: datetime
    seen_at: datetime
    event_id: str
    updated_at: datetime | None  # None if the offer was computed from events
    native_price: Decimal | None = None
    native_currency: str = ""
    case_price: Decimal | None = None
    withdrawn_at: datetime | None = None
    lapsed_at: datetime | None = None
    state: str = SaleState.ON_SALE
    reason: str = ""
    listed_at: datetime | None = None
    tax: str = TAX_UNKNOWN
    details: Mapping[str, Any] = field(default_factory=dict, hash=False)

    @property
    def is_unconfirmed(self) -> bool:
        return self.state == SaleState.UNCONFIRMED

    @property
    def is_sold_out(self) -> bool:
        return self.state == SaleState.OUT_OF_STOCK

    @property
    def asked_price(self) -> tuple[str, Decimal]:
        """Returns the currency and the amount that a listing with this price has: for a case, that of all bottles."""
        return self.native_currency or PRICE_CURRENCY, self.case_price or self.native_price or self.price_usd

    @property
    def quoted_price(self) -> tuple[str, Decimal | None]:
        return (self.native_currency, self.native_price) if self.native_currency else (PRICE_CURRENCY, self.price_usd)


class PriceVerdict(StrEnum):
    APPLIED = "applied"  # it is the new price, and published
    RETURNED = "returned"  # the offer was withdrawn and is back at its old price; published as a return
    WITHDRAWN = "withdrawn"  # the offer has ended; published
    UNCHANGED = "unchanged"  # same price, or withdrawn already: no event, only a new `seen_at`
    STALE = "stale"  # a later observation is known: published as history
    HELD = "held"  # too far from the current price: a person has to confirm it
    NO_RATE = "no rate"  # held until an exchange rate is known
    NOT_OFFERED = "not offered"  # withdrawn, but there is no such offer


def decide(observation: PriceObservation, offer: OfferState | None, *, hold_factor: Decimal | None) -> PriceVerdict:
    """Decides what an observation means for the current offer. Without a `hold_factor` no price is held as a jump.

    Of two different prices with the same time, the first to arrive stays: nothing says which is right, and a price that
    flips back and forth would send an alert each time.
    """
    if observation.withdrawn:
        return _decide_withdrawal(observation, offer)
    if offer and _repeats_price(observation, offer):
        if offer.withdrawn_at is not None and observation.occurred_at > offer.seen_at:
            return PriceVerdict.STALE if observation.is_late else PriceVerdict.RETURNED
        return PriceVerdict.UNCHANGED
    if offer and hold_factor is not None and _is_jump(observation, offer, factor=hold_factor):
        return PriceVerdict.HELD
    if observation.price_usd is None:
        return PriceVerdict.NO_RATE
    if observation.is_late or (offer and observation.occurred_at <= offer.seen_at):
        return PriceVerdict.STALE
    return PriceVerdict.APPLIED


def _repeats_price(observation: PriceObservation, offer: OfferState) -> bool:
    return observation.occurred_at >= offer.occurred_at and observation.quoted_price == offer.quoted_price


def _decide_withdrawal(observation: PriceObservation, offer: OfferState | None) -> PriceVerdict:
    if offer is None:
        return PriceVerdict.NOT_OFFERED
    if observation.occurred_at < offer.seen_at:
        return PriceVerdict.STALE
    if offer.is_sold_out:
        return PriceVerdict.UNCHANGED
    return PriceVerdict.WITHDRAWN


def _is_jump(observation: PriceObservation, offer: OfferState, *, factor: Decimal) -> bool:
    """Returns whether one price is at least `factor` times the other.

    This catches cents sent as dollars, and the price of a case sent for a bottle.
    Compares in the merchant's currency if it is the same, otherwise in dollars if they are known.
    """
    new_currency, new = observation.quoted_price
    old_currency, old = offer.quoted_price
    if new_currency != old_currency:
        new = observation.price_usd
        old = offer.price_usd
    return new is not None and old is not None and are_far_apart(new, old, factor=factor)


def are_far_apart(new: Decimal, old: Decimal, *, factor: Decimal) -> bool:
    return new >= old * factor or new * factor <= old


def apply_price(
    observation: PriceObservation, offer: OfferState | None = None, *, event_id: str, now: datetime
) -> OfferState:
    """Returns the offer with the observed price. It keeps the details that the observation does not have."""
    price: dict[str, Any] = {name: getattr(observation, name) for name in PRICE_FIELDS}
    details = {**(offer.details if offer else {}), **observation.details}
    at = observation.occurred_at
    return OfferState(
        occurred_at=at,
        seen_at=at,
        event_id=event_id,
        updated_at=now,
        lapsed_at=offer.lapsed_at if offer else None,
        listed_at=observation.listed_at,
        details=details,
        **price,
    )


def return_offer(offer: OfferState, observation: PriceObservation, *, event_id: str, now: datetime) -> OfferState:
    """Returns a withdrawn offer as offered again, since the observation's time, at the same price in dollars."""
    return replace(
        confirm_offer(offer, observation),
        occurred_at=observation.occurred_at,
        event_id=event_id,
        updated_at=now,
        withdrawn_at=None,
        state=SaleState.ON_SALE,
        reason="",
    )


def confirm_offer(offer: OfferState, observation: PriceObservation) -> OfferState:
    """Returns the offer after the same price was observed again.

    An observation that does not mention tax or a detail leaves the offer's.
    """
    if observation.occurred_at < offer.seen_at:
        return offer
    return replace(
        offer,
        seen_at=observation.occurred_at,
        listed_at=observation.listed_at,
        case_price=observation.case_price,
        tax=observation.tax or offer.tax,
        details={**offer.details, **observation.details},
    )


def time_of_end(offer: OfferState, at: datetime | None, *, is_listed: bool) -> datetime:
    """Returns when an offer ends. Without a time, that is just after its last confirmation.

    The same holds for an offer of listings that another one of them has confirmed after `at`: that cannot keep it.
    """
    if at is None or (is_listed and offer.listed_at is not None and at < offer.seen_at):
        return offer.seen_at + INSTANT
    return at


def end_offer(offer: OfferState, reason: EndReason, *, at: datetime, now: datetime) -> OfferState:
    """Returns the offer as ended since `at`; unchanged if the merchant has confirmed it later than that.

    What is out of stock does not become unconfirmed. Saying it again moves `seen_at`, so that a price from between the
    two is stale.
    """
    if at < offer.seen_at:
        return offer
    if reason.state is SaleState.UNCONFIRMED:
        if offer.state == SaleState.ON_SALE:
            offer = replace(offer, state=reason.state, seen_at=at, updated_at=now, withdrawn_at=at, lapsed_at=at)
        return offer if offer.is_sold_out else replace(offer, reason=reason)

    if offer.is_sold_out:
        return replace(offer, reason=reason, seen_at=at)
    if at == offer.lapsed_at:  # the history tells two changes apart by their times
        at += INSTANT
    return replace(offer, state=reason.state, reason=reason, seen_at=at, updated_at=now, withdrawn_at=at)
