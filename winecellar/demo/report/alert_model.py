"""Finds an alert's false and missed emails, with a model that is independent of the product. Queries nothing.

A best price within the target is news if it has come down to the target since the last email, or is a further step
below that email. Matching sees the offers as they are when it looks, so it can skip a price that did not last. An email
is therefore allowed by any prices of the run, but required only by those that matching has certainly seen.

Two kinds of email are allowed and never required: a sale, since the model knows no usual price, and a new shop's offer
of a wine that had sold out. The demo has no cooldown and no month without stock. Prices are in dollars, at exchange
rates that stay the same. Offers on special terms do not count.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from decimal import Decimal
from itertools import zip_longest
from typing import NamedTuple

Prices = Mapping[tuple[str, str], Decimal | None]  # (wine id, merchant id) → price, or None if out of stock
MerchantPrice = tuple[str, Decimal]  # merchant id and price
ALWAYS, NEVER = datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC)
ROUNDING = Decimal("0.01")  # by which a converted price may miss the further step, and still be emailed


@dataclass(frozen=True, slots=True)
class PriceEvent:
    """A published price, or None if the offer has ended. By `matched_at`, matching had finished with it."""

    event_id: str
    wine_id: str
    merchant_id: str
    price_usd: Decimal | None
    published_at: datetime = ALWAYS
    matched_at: datetime = NEVER
    terms: str = ""


class NotificationKey(NamedTuple):
    alert_id: int
    event_id: str


@dataclass(frozen=True, slots=True)
class RecordedNotification:
    """The product's record of a notification.

    `offer` is the one after the check before sending, or None if that withdrew the notification. The notifications of
    one email share a command, which was acknowledged after the check.
    """

    key: NotificationKey
    wine_id: str
    offer: MerchantPrice | None
    command_id: str = ""
    acked_at: datetime = NEVER


@dataclass(frozen=True, slots=True)
class AlertModel:
    """An alert at the start of the run. `merchant_id` None: any merchant.

    knows_wine   whether its owner knows that the wine is within the target, or was until it sold out
    known_price  the price that a further step is measured from
    sales_from   when its last email is a week old
    """

    id: int
    wine_id: str
    merchant_id: str | None
    target: Decimal
    knows_wine: bool = False
    known_price: Decimal | None = None
    sales_from: datetime = NEVER

    def covers(self, wine_id: str, merchant_id: str) -> bool:
        return wine_id == self.wine_id and self.merchant_id in (None, merchant_id)


@dataclass(frozen=True, slots=True)
class _Moment:
    """The prices by merchant after an event. `is_certain`: they lasted until matching had seen them."""

    prices: Mapping[str, Decimal | None]
    event_id: str = ""
    since: datetime = ALWAYS
    is_certain: bool = False

    @property
    def best(self) -> Decimal | None:
        return min(filter(None, self.prices.values()), default=None)

    def has_best(self, offer: MerchantPrice) -> bool:
        return offer in self.prices.items() and offer[1] == self.best


class AlertTimeline:
    """One alert's prices and notifications in a run. `prices` are those before it, and the rest is in order."""

    def __init__(
        self,
        alert: AlertModel,
        prices: Prices,
        events: Iterable[PriceEvent],
        notifications: Iterable[RecordedNotification],
        further_fall: Decimal,
    ) -> None:
        self._alert = alert
        self._moments = _list_moments(alert, prices, events)
        self._notifications = [each for each in notifications if each.key.alert_id == alert.id]
        self._drop_factor = 1 - further_fall

    def find_false(self) -> list[NotificationKey]:
        """Returns the emails whose offer was never the best one within the target, or was no news."""
        false = []
        alert = self._alert
        previous = 0  # the earliest moment that the last email can be about
        for notification in self._notifications:
            if notification.offer is None:
                continue
            allowed = (
                position
                for position in self._positions_of(notification)
                if position >= previous and self._allows(alert, self._moments[previous : position + 1], notification)
            )
            position = next(allowed, None)
            if position is None:
                false.append(notification.key)
            previous = position or previous
            alert = _after_email(alert, notification.offer)
        return false

    def _allows(self, alert: AlertModel, since_email: Sequence[_Moment], notification: RecordedNotification) -> bool:
        assert notification.offer is not None
        merchant_id, price = notification.offer
        if price > alert.target or not since_email[-1].has_best(notification.offer):
            return False
        was_above = any(moment.best and moment.best > alert.target for moment in since_email)
        has_arrived = any(moment.best is None and merchant_id not in moment.prices for moment in since_email)
        may_be_sale = notification.acked_at > alert.sales_from
        return not alert.knows_wine or was_above or has_arrived or may_be_sale or self._is_drop(alert, price - ROUNDING)

    def find_missed(self) -> list[NotificationKey]:
        """Returns the first event that required an email and got none, in each gap between the emails."""
        missed = []
        alert = self._alert
        start = 0  # the first moment that the last email cannot be about
        for notification in self._notifications:
            if notification.offer is None:
                continue
            positions = self._positions_of(notification)
            missed += self._first_news(alert, range(start, positions.start))
            with_offer = (position for position in positions if self._moments[position].has_best(notification.offer))
            start = max(with_offer, default=positions.start) + 1
            alert = _after_email(alert, notification.offer)
        return missed + self._first_news(alert, range(start, len(self._moments)))

    def _first_news(self, alert: AlertModel, gap: range) -> list[NotificationKey]:
        is_new = not alert.knows_wine
        for position in gap:
            moment = self._moments[position]
            if not moment.is_certain or moment.best is None:
                continue
            if moment.best > alert.target:
                # An offer that has ended may only have lapsed, and then a dearer shop is no rise.
                is_new = is_new or None not in moment.prices.values()
            elif (is_new or self._is_drop(alert, moment.best)) and not self._was_overtaken(position):
                return [NotificationKey(alert.id, moment.event_id)]
        return []

    def _was_overtaken(self, position: int) -> bool:
        """Returns whether a notification waited at this moment, and may have been withdrawn because of a later one."""
        withdrawn = (each for each in self._notifications if each.offer is None)
        return any(position in self._positions_of(each)[:-1] for each in withdrawn)

    def _is_drop(self, alert: AlertModel, price: Decimal) -> bool:
        return alert.known_price is not None and price <= alert.known_price * self._drop_factor

    def _positions_of(self, notification: RecordedNotification) -> range:
        """Returns the moments that a notification can be about: from its event, if it has one, until it was sent."""
        event_ids = [moment.event_id for moment in self._moments if moment.since <= notification.acked_at]
        event_id = notification.key.event_id
        return range(event_ids.index(event_id) if event_id in event_ids else 0, len(event_ids))


def _list_moments(alert: AlertModel, prices: Prices, events: Iterable[PriceEvent]) -> list[_Moment]:
    counted = [event for event in events if alert.covers(event.wine_id, event.merchant_id) and not event.terms]
    moments = [_Moment({merchant: price for (wine, merchant), price in prices.items() if alert.covers(wine, merchant)})]
    for event, following in zip_longest(counted, counted[1:]):
        is_certain = following is None or event.matched_at < following.published_at
        prices_now = {**moments[-1].prices, event.merchant_id: event.price_usd}
        moments.append(_Moment(prices_now, event.event_id, event.published_at, is_certain))
    return moments


def _after_email(alert: AlertModel, offer: MerchantPrice) -> AlertModel:
    return replace(alert, knows_wine=True, known_price=offer[1], sales_from=NEVER)
