"""Defines what the rule knows: what an alert asks, what it remembers of a wine, and what has happened to that wine.

All amounts are in the alert's currency, by the latest rates.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from enum import StrEnum, auto
from typing import NamedTuple

from alerts.offer_facts import NO_FACTS, OfferFacts
from pricing.money import CENT
from pricing.money.conversion import Converted

NO_STOCK = "no stock"  # in place of an offer's ID


class AlertKind(StrEnum):
    """The values of Alert.Kind. A percentage was converted to a target when the alert was created."""

    THRESHOLD = "threshold"
    PERCENT = "percent"
    LOW = "low"
    BACK = "back"
    ANY = "any"


class AlertTerms(NamedTuple):
    """What an alert asks. `floor` is the lowest price of a search. `created_at` is None where it does not matter."""

    kind: AlertKind
    currency: str
    target: Decimal | None = None
    floor: Decimal | None = None
    low_days: int | None = None
    snoozed_until: datetime | None = None
    snoozed_until_rise: bool = False
    created_at: datetime | None = None

    @property
    def follows_best_price(self) -> bool:
        """Returns False for “new low” and “back in stock”, which judge single offers, and all their wines as one."""
        return self.target is not None or self.kind is AlertKind.ANY

    def accepts(self, price: Decimal) -> bool:
        return (self.target is None or price <= self.target) and (self.floor is None or price >= self.floor)

    def is_older_than(self, time: datetime | None) -> bool:
        return time is not None and (self.created_at is None or self.created_at <= time)


class WineMemory(NamedTuple):
    """What an alert remembers of a wine.

    is_met         the wine meets the alert, and its owner knows
    highest        its highest best price since the last email, or since an alert without a price began to watch
    emailed_price  the price in the last email
    recheck_at     when news that was held back is due
    offer_id       the event of the offer that the owner knows. A check may see it before matching does
    is_new         nothing is stored yet
    """

    is_met: bool = False
    highest: Decimal | None = None
    emailed_price: Decimal | None = None
    emailed_at: datetime | None = None
    recheck_at: datetime | None = None
    offer_id: str = ""
    is_new: bool = False

    @property
    def has_unsent_news(self) -> bool:
        """Whether the wine has come to meet the alert, and a snooze or a lapse delays the email."""
        return not self.is_met and self.recheck_at is not None


class WineCause(StrEnum):
    """Why we look at a wine."""

    # An offer has changed.
    ARRIVAL = auto()  # a shop has newly put it on sale
    FIRST_IMPORT = auto()  # we have only now got to know the offer
    NEW_PRICE = auto()
    RETURN = auto()
    SOLD_OUT = auto()
    LAPSE = auto()
    # No offer has changed.
    CHECK = auto()  # the alert was created, changed or resumed
    RECHECK = auto()  # news is about to be sent
    COVERED = auto()  # the alert may only now watch the wine
    CORRECTION = auto()


@dataclass(frozen=True, slots=True, eq=False)
class OfferAfterEvent:
    """An offer in stock after one event. Compared by identity: decisions about the same one are saved together.

    is_current     whether it is still the merchant's latest
    current_price  its latest price, if it is still in stock
    is_converted   whether the merchant states the price, or the previous one, in another currency
    is_new_low     whether it is below every price of the alert's period
    old_price      the price before, as emails show it
    """

    price: Decimal
    occurred_at: datetime
    event_id: str = ""
    is_current: bool = True
    current_price: Decimal | None = None
    is_converted: bool = False
    is_new_low: bool = False
    old_price: Decimal | None = None
    wine_id: str = ""
    merchant_id: str = ""
    merchant_name: str = ""
    facts: OfferFacts = NO_FACTS


class WineSituation(NamedTuple):
    """A wine after one event, by the offers that count for an alert.

    offer              the offer that an email would name
    best_price         None without stock
    earlier_price      the best price before the event, or the last one before the wine sold out
    earlier_price_at   when its shop set that price
    absence            how long it had been without stock before the event. None if it was in stock
    lowered_to         the price of the event's offer, if its shop has lowered it or put it on sale
    is_about_best      whether the event's offer is the best one, or was until now
    lapsed_at          set if the event's offer returns from a lapse, in which it had `lapsed_price`
    arrived_at         set if all offers in stock are recent arrivals
    is_old_price       whether search has only learnt more about the wine, and the offer is older than that
    is_same_return     whether the event's offer is back at the price that it had
    has_ended_offers   whether an offer has sold out or lapsed
    has_other_offers   whether offers are in stock that do not count
    upcoming_offer_id  today's best offer if matching had not reached it before this event, or NO_STOCK
    """

    cause: WineCause
    offer: OfferAfterEvent | None = None
    best_price: Decimal | None = None
    earlier_price: Decimal | None = None
    earlier_price_at: datetime | None = None
    absence: timedelta | None = None
    lowered_to: Decimal | None = None
    is_about_best: bool = True
    lapsed_at: datetime | None = None
    lapsed_price: Decimal | None = None
    arrived_at: datetime | None = None
    is_old_price: bool = False
    is_same_return: bool = False
    has_ended_offers: bool = False
    has_other_offers: bool = False
    upcoming_offer_id: str | None = None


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
