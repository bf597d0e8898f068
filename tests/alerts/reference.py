"""An independent model of when alerts send emails, written from what the pages promise.

A price alert sends an email for the first price at its target, for each price that is 5% lower than in the last
email, and again once the price has been above the target; within six hours of an email only for a price that is 5%
lower. A low alert does so for a price below all earlier ones, a “back in stock” alert for any offer after there was
none. A price that the merchant has replaced already sends no email, nor does any price during a snooze.
"""

from dataclasses import dataclass, field
from datetime import datetime, timedelta

COOLDOWN = timedelta(hours=6)


@dataclass
class OfferChange:
    """One event. `cents` is None if the offer ended; `is_return` if it is back at the price it had."""

    event_id: str
    merchant: str
    cents: int | None
    is_return: bool = False


@dataclass
class ExpectedAlert:
    """`kind` is price, low or back. `last_cents`, `last_merchant` and `last_at` are those of the last email."""

    kind: str
    target: int = 0
    merchant: str = ""
    is_fired: bool = False
    last_cents: int | None = None
    last_merchant: str = ""
    last_at: datetime | None = None
    snoozed_until: datetime | None = None
    emails: list[str] = field(default_factory=list)

    def concerns(self, merchant: str) -> bool:
        return not self.merchant or self.merchant == merchant


class Reference:
    def __init__(self, alerts: list[ExpectedAlert]) -> None:
        self.alerts = alerts
        self.offers: dict[str, int | None] = {}
        self.history: list[tuple[str, int]] = []

    def process(self, changes: list[OfferChange], current: dict[str, str], now: datetime) -> None:
        """Processes events in order. `current` has the latest event of each merchant by now."""
        for change in changes:
            self.offers[change.merchant] = change.cents
            for alert in self.alerts:
                if alert.concerns(change.merchant):
                    self._decide(alert, change, current.get(change.merchant) == change.event_id, now)
            if change.cents is not None:
                self.history.append((change.merchant, change.cents))

    def _decide(self, alert: ExpectedAlert, change: OfferChange, is_current: bool, now: datetime) -> None:
        prices = [cents for merchant, cents in self.offers.items() if cents is not None and alert.concerns(merchant)]
        is_further_drop = (
            alert.kind != "back" and alert.last_cents is not None and (change.cents or 0) * 20 <= alert.last_cents * 19
        )
        if alert.is_fired:
            level = {"price": alert.target, "low": alert.last_cents, "back": None}[alert.kind]
            if not prices or (level is not None and min(prices) > level):
                alert.is_fired = False
            elif change.cents is not None and is_further_drop and is_current and not self._is_snoozed(alert, now):
                self._email(alert, change, now)
            return
        if change.cents is None or not is_current or self._is_snoozed(alert, now):
            return
        earlier = [cents for merchant, cents in self.history if alert.concerns(merchant)]
        if alert.kind == "price" and change.cents > alert.target:
            return
        if alert.kind == "low" and (not earlier or change.cents >= min(earlier)):
            return
        alert.is_fired = True
        last_email = (alert.last_merchant, alert.last_cents)
        is_same_offer = change.is_return and alert.kind != "back" and last_email == (change.merchant, change.cents)
        is_cooling_down = alert.last_at is not None and now - alert.last_at < COOLDOWN
        if not is_same_offer and (not is_cooling_down or is_further_drop):
            self._email(alert, change, now)

    def _email(self, alert: ExpectedAlert, change: OfferChange, now: datetime) -> None:
        alert.emails.append(change.event_id)
        alert.last_cents, alert.last_merchant, alert.last_at = change.cents, change.merchant, now

    def _is_snoozed(self, alert: ExpectedAlert, now: datetime) -> bool:
        return alert.snoozed_until is not None and now < alert.snoozed_until
