"""Defines what the rule knows: what an alert asks, what it remembers of a wine, and how that wine is now.

All amounts are in the alert's currency, by the latest rates.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from enum import StrEnum, auto
from typing import NamedTuple

from pricing.history.past_prices import PastPrices
from pricing.money import CENT
from pricing.money.conversion import Converted
from pricing.shopper import OfferKey
from pricing.times import ALWAYS


class AlertKind(StrEnum):
    """The values of Alert.Kind. A percentage was converted to a target when the alert was created."""

    THRESHOLD = "threshold"
    PERCENT = "percent"
    LOW = "low"
    BACK = "back"
    ANY = "any"


class AlertTerms(NamedTuple):
    """What an alert asks. `floor` is the lowest price of a search. `created_at` is ALWAYS where it does not matter."""

    kind: AlertKind
    currency: str
    target: Decimal | None = None
    floor: Decimal | None = None
    low_days: int | None = None
    snoozed_until: datetime | None = None
    snoozed_until_rise: bool = False
    created_at: datetime = ALWAYS

    @property
    def follows_best_price(self) -> bool:
        """Returns False for “new low” and “back in stock”, which know no sales, and take all their wines as one."""
        return self.target is not None or self.kind is AlertKind.ANY

    def accepts(self, price: Decimal | None) -> bool:
        if price is None:
            return False
        return (self.target is None or price <= self.target) and (self.floor is None or price >= self.floor)


class WineMemory(NamedTuple):
    """What an alert remembers of a wine.

    is_met         an offer in stock meets the alert, and its owner knows
    emailed_price  the price in the last email
    noted_price    a later best price that got no email: one that drops are measured from, or one outside the alert
    recheck_at     when news that has to wait is due
    offer_id       the event of the offer that has met the alert
    is_new         the alert has not looked at the wine before
    """

    is_met: bool = False
    emailed_price: Decimal | None = None
    emailed_at: datetime | None = None
    noted_price: Decimal | None = None
    recheck_at: datetime | None = None
    offer_id: str = ""
    is_new: bool = False

    @property
    def known_price(self) -> Decimal | None:
        """Returns the price that a further drop is measured from."""
        return min(filter(None, (self.emailed_price, self.noted_price)), default=None)

    @property
    def last_price(self) -> Decimal | None:
        return self.noted_price or self.emailed_price

    @property
    def has_unsent_news(self) -> bool:
        """Returns whether the wine has come to meet the alert, and the email waits."""
        return not self.is_met and self.recheck_at is not None


class PriceOrigin(StrEnum):
    """How an offer has come to have its price."""

    CHANGE = auto()  # also if we do not know
    RETURN = auto()  # it had sold out or lapsed
    ARRIVAL = auto()  # its shop has newly listed the wine
    FIRST_IMPORT = auto()  # we have only got to know the offer
    CORRECTION = auto()  # an operator has found that the offer is one of this wine
    INDEX = auto()  # search has only learnt that the wine fits


class OfferNow(NamedTuple):
    """An offer in stock.

    occurred_at  since when its shop asks the price
    changed_at   when we learnt of that
    is_lowered   whether its shop has just lowered the price or put it on sale. To a check, every offer is
    old_price    what the same shop asked before
    lapsed_at    when it had lapsed, if the price has ended a lapse
    arrived_at   when its shop newly listed it
    """

    wine_id: str
    key: OfferKey
    price: Decimal
    currency: str
    occurred_at: datetime
    changed_at: datetime
    event_id: str = ""
    is_lowered: bool = False
    origin: PriceOrigin = PriceOrigin.CHANGE
    old_price: Decimal | None = None
    lapsed_at: datetime | None = None
    arrived_at: datetime | None = None


class WineNow(NamedTuple):
    """A wine by the offers that count for an alert.

    offers            those in stock, the best first
    lapsed_price      the lowest price of those that have lapsed
    lapsed_since      when the offer with that price lapsed
    has_sold_out      whether the last change was that one has sold out
    has_other_offers  whether offers are in stock that do not count

    The rest, and the origin of the best offer, are there only if `rules.needs_past` has asked for them.
    """

    offers: tuple[OfferNow, ...] = ()
    lapsed_price: Decimal | None = None
    has_sold_out: bool = False
    has_other_offers: bool = False
    lapsed_since: datetime | None = None
    past: PastPrices | None = None
    is_new_low: bool = False

    @property
    def best(self) -> OfferNow | None:
        return self.offers[0] if self.offers else None

    @property
    def lowered_to(self) -> Decimal | None:
        """Returns the lowest price that a shop has just set. No exchange rate has made that one news."""
        return next((offer.price for offer in self.offers if offer.is_lowered), None)

    @property
    def usual_price(self) -> Decimal | None:
        return self.past.usual if self.past else None


@dataclass(frozen=True, slots=True)
class RepeatRules:
    """When a wine is news again. `further_fall` is the fraction that makes a drop."""

    further_fall: Decimal
    cooldown: timedelta
    between_repeats: timedelta = timedelta(days=7)
    long_absence: timedelta = timedelta(days=30)

    def drop_level(self, price: Decimal) -> Decimal:
        """Returns the highest price that is a drop from this one."""
        level = price * (1 - self.further_fall)
        # Both converted prices are rounded, which must not hide a fall of exactly the step.
        return level + CENT if isinstance(price, Converted) else level

    def is_drop(self, price: Decimal, earlier: Decimal | None) -> bool:
        return earlier is not None and price < earlier and price <= self.drop_level(earlier)
