"""Decides when an alert notifies its owner: a state machine of pure functions, which matching applies.

An armed alert fires when a current price meets it. A fired alert arms again once no offer meets it any more, because
the price rose or the offer ended. It sends another email only after the price has fallen by a further step. So does an
armed alert within the cooldown after its last email. There is no email for a price that is no longer current, for a
drop that only the exchange rate caused, for an offer that returns at the price that was last emailed, or for one that
we only could not confirm for a while. Every decision has a reason for the owner: a sentence, or what emails say about
the price, such as “below your price”. Reasons speak of alerts and not of emails, which may still wait for the provider.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from decimal import Decimal
from enum import StrEnum

from alerts.offer_facts import NO_FACTS, OfferFacts
from pricing.money import CENT
from pricing.money.amounts import format_price
from pricing.money.conversion import Converted
from pricing.shopper import Shopper


class AlertKind(StrEnum):
    """The values of Alert.Kind. A percentage was converted to a target when the alert was created."""

    THRESHOLD = "threshold"
    PERCENT = "percent"
    LOW = "low"
    BACK = "back"
    ANY = "any"


class AlertState(StrEnum):
    """The values of Alert.State that matching sees; it skips paused alerts."""

    PENDING = "pending"
    ARMED = "armed"
    FIRED = "fired"


class DecisionOutcome(StrEnum):
    """The values of Decision.Outcome."""

    EMAILED = "mailed"
    NOT_EMAILED = "not_mailed"
    ARMED = "armed"


@dataclass(frozen=True, slots=True)
class RepeatRules:
    """When a second email is sent: after a further fall by this fraction, or after the cooldown."""

    further_fall: Decimal
    cooldown: timedelta


@dataclass(slots=True)
class AlertSnapshot:
    """An alert, or several that differ only in their owners. Amounts are in the alert's currency."""

    kind: AlertKind
    state: AlertState
    currency: str
    target: Decimal | None = None
    low_days: int | None = None
    last_notified_price: Decimal | None = None
    last_notified_at: datetime | None = None
    snoozed_until: datetime | None = None
    snoozed_until_rise: bool = False
    recheck_at: datetime | None = None  # when a return to stock that was not emailed is checked again
    wine_id: str = ""
    merchant_id: str | None = None  # None: any merchant
    shop: str = ""  # of a search: a part of the merchant's name
    includes_untaxed: bool = False
    includes_cases: bool = False
    any_vintage: bool = False
    all_wine_ids: tuple[str, ...] = ()  # of an alert with similar wines
    country: str = ""  # the owner's, where it matters
    created_at: datetime | None = None  # where it matters: after an offer lapsed
    alert_ids: list[int] = field(default_factory=list)

    @property
    def first_id(self) -> int:
        """Returns the ID that stands for all these alerts."""
        return self.alert_ids[0]

    @property
    def shopper(self) -> Shopper:
        return Shopper(
            self.currency, self.country, self.merchant_id, self.includes_untaxed, self.includes_cases, self.shop
        )


@dataclass(frozen=True, slots=True, eq=False)
class OfferView:
    """An offer after one event, as an alert sees it. Amounts are in the alert's currency, by the latest rates.

    price              None if the offer was withdrawn
    is_current         whether the offer is still the merchant's latest
    best_price         the lowest price among the alert's offers after the event
    previous_price     the offer's price before the event, if it was in stock
    current_price      the offer's latest price, if it is in stock
    is_converted       whether the merchant states the price, or the previous one, in another currency
    is_new_low         whether the price is below every price of the alert's period
    is_return          whether the wine is back in stock at the price it had
    was_emailed        whether the last email was about this merchant and price
    old_price          the price before, as emails show it

    Compared by identity: decisions about the same view are saved together.
    """

    price: Decimal | None
    is_current: bool
    best_price: Decimal | None
    previous_price: Decimal | None = None
    current_price: Decimal | None = None
    is_converted: bool = False
    is_new_low: bool = False
    is_return: bool = False
    was_emailed: bool = False
    merchant_name: str = ""
    old_price: Decimal | None = None
    occurred_at: datetime | None = None
    wine_id: str = ""
    facts: OfferFacts = NO_FACTS


@dataclass(frozen=True, slots=True)
class AlertDecision:
    """The alert's new state, and the entry in its log."""

    state: AlertState
    outcome: DecisionOutcome
    reason: str
    recheck_at: datetime | None = None


SUPERSEDED = "A newer price arrived in the meantime."
ONLY_EXCHANGE_RATE = "The shop didn’t lower its price. It is only lower because of the exchange rate."
NO_OFFER_COUNTS = "The wine is in stock, but no offer counts for this alert."
NOT_MET = {
    AlertKind.THRESHOLD: "Above your price right now.",
    AlertKind.PERCENT: "Not down by your percentage yet.",
    AlertKind.LOW: "Not a new low right now.",
}
LAPSED = "We can no longer confirm the shop’s price."
CONFIRMED_AGAIN = "The shop’s price is confirmed again."
BACK_AGAIN = "Back in stock, soon after your last alert. We’ll check again later."


def decide_on_offer(
    alert: AlertSnapshot, offer: OfferView, *, now: datetime, repeat_rules: RepeatRules
) -> AlertDecision | None:
    """Decides about a new price or a return to stock. Returns None if nothing changes."""
    if alert.state is AlertState.PENDING or offer.price is None:
        return None  # a pending alert's first check is queued behind this event and sees the price
    if alert.state is AlertState.FIRED:
        return _decide_again(alert, offer, offer.price, now=now, repeat_rules=repeat_rules)
    if not _is_met(alert, offer.price, offer):
        return None
    if _is_superseded(offer, alert.target):
        return _no_email(AlertState.ARMED, SUPERSEDED)
    if alert.kind is not AlertKind.BACK and _is_exchange_rate_drop(offer):
        return _no_email(AlertState.ARMED, ONLY_EXCHANGE_RATE)
    if snooze := _snooze_reason(alert, now):
        return _no_email(AlertState.ARMED, snooze, _recheck_after_snooze(alert))
    if offer.was_emailed and alert.kind is not AlertKind.BACK:
        price = format_price(offer.price, alert.currency)
        return _no_email(AlertState.FIRED, f"Back in stock at {price}, the price of your last alert.")
    if cooldown := _cooldown_reason(alert, offer.price, now, repeat_rules):
        if alert.kind is AlertKind.BACK and alert.last_notified_at is not None:
            recheck_at = alert.last_notified_at + repeat_rules.cooldown
            return _no_email(AlertState.FIRED, BACK_AGAIN, recheck_at)
        return _no_email(AlertState.FIRED, cooldown)
    return _email(_met_reason(alert, offer.price, offer.is_return))


def decide_after_lapse(
    alert: AlertSnapshot, offer: OfferView, *, lapsed_price: Decimal, now: datetime, repeat_rules: RepeatRules
) -> AlertDecision | None:
    """Decides about an offer that returns from a lapse, for an alert that is older than the lapse.

    The alert goes on as if the offer had stayed at `lapsed_price` all the time.
    """
    if alert.state is AlertState.PENDING or offer.price is None:
        return None
    is_cheaper = offer.price < lapsed_price and alert.kind is not AlertKind.BACK
    if not _had_fired(alert, lapsed_price):
        is_old_low = alert.kind is AlertKind.LOW and not is_cheaper
        return None if is_old_low else decide_on_offer(alert, offer, now=now, repeat_rules=repeat_rules)
    if is_cheaper:
        return _decide_again(alert, offer, offer.price, now=now, repeat_rules=repeat_rules)
    if alert.state is AlertState.ARMED and not _has_risen(alert, offer.price):
        return _no_email(AlertState.FIRED, CONFIRMED_AGAIN, alert.recheck_at)
    return None


def _had_fired(alert: AlertSnapshot, price: Decimal) -> bool:
    """Returns whether the owner knew of an offer at this price."""
    was_emailed = alert.last_notified_price is not None and not _has_risen(alert, price)
    return was_emailed or alert.kind is AlertKind.BACK


def decide_on_withdrawal(
    alert: AlertSnapshot, *, best_price: Decimal | None, is_in_stock: bool = False, is_lapse: bool = False
) -> AlertDecision | None:
    """Decides after an offer has ended; `best_price` is the lowest among the alert's other offers.

    `is_in_stock`, here and below: the wine has offers, even if none counts for the alert.
    """
    if alert.state is not AlertState.FIRED or not _has_risen(alert, best_price):
        return None
    if is_lapse:
        return _arm(LAPSED)
    if alert.target is not None:
        return _arm("No longer available at your price.")
    if best_price is not None:
        return _arm("No longer available at that price.")
    return _arm(NO_OFFER_COUNTS if is_in_stock else "Out of stock.")


def decide_first_check(
    alert: AlertSnapshot,
    offer: OfferView | None,
    *,
    now: datetime,
    repeat_rules: RepeatRules,
    is_in_stock: bool = False,
) -> AlertDecision | None:
    """Compares a new, changed or resumed alert with the best offer. Returns None if it was checked already."""
    if alert.state is not AlertState.PENDING:
        return None
    if offer is None or offer.price is None:
        return _arm(NO_OFFER_COUNTS if is_in_stock else "Out of stock right now.")
    if alert.kind is AlertKind.BACK:
        return _decide_in_stock(alert, offer, now=now)
    if not _is_met(alert, offer.price, offer):
        return _arm(NOT_MET[alert.kind])
    if _is_superseded(offer, alert.target):
        return _no_email(AlertState.ARMED, SUPERSEDED)
    if snooze := _snooze_reason(alert, now):
        return _no_email(AlertState.ARMED, snooze)
    if cooldown := _cooldown_reason(alert, offer.price, now, repeat_rules):
        return _no_email(AlertState.FIRED, cooldown)
    return _email(_met_reason(alert, offer.price, is_return=False))


def _decide_in_stock(alert: AlertSnapshot, offer: OfferView, *, now: datetime) -> AlertDecision:
    """Decides about a “back in stock” alert whose wine is in stock when it is checked."""
    if alert.recheck_at is None:
        return AlertDecision(
            AlertState.FIRED, DecisionOutcome.ARMED, "In stock now. We’ll email you when it sells out and comes back."
        )
    if not offer.is_current:
        return _no_email(AlertState.ARMED, SUPERSEDED, alert.recheck_at)
    if snooze := _snooze_reason(alert, now):
        return _no_email(AlertState.ARMED, snooze, _recheck_after_snooze(alert))
    return _email("back in stock")


def _decide_again(
    alert: AlertSnapshot, offer: OfferView, price: Decimal, *, now: datetime, repeat_rules: RepeatRules
) -> AlertDecision | None:
    """Decides about a fired alert: it arms again, reports a further fall, or stays as it is."""
    if _has_risen(alert, offer.best_price):
        return _arm("The price went back up.")
    last_price = alert.last_notified_price
    if alert.kind is AlertKind.BACK or last_price is None:
        return None
    if price > (last_price if alert.target is None else alert.target):
        return None
    last = format_price(last_price, alert.currency)
    level = _further_level(last_price, repeat_rules)
    if price > level:
        if price < last_price:
            part = format_percent((last_price - price) / last_price * 100)
            return _no_email(AlertState.FIRED, f"Only {part} less than {last}, the price of your last alert.")
        return _no_email(AlertState.FIRED, f"Not below {last}, the price of your last alert.")
    if isinstance(last_price, Converted):  # the rate moves the level, whatever the currency of this offer
        offer = replace(offer, is_converted=True)
    if _is_superseded(offer, level):
        return _no_email(AlertState.FIRED, SUPERSEDED)
    if _is_exchange_rate_drop(offer):
        return _no_email(AlertState.FIRED, ONLY_EXCHANGE_RATE)
    if snooze := _snooze_reason(alert, now):
        return _no_email(AlertState.FIRED, snooze)
    if alert.kind is AlertKind.ANY:  # its last price may be one that it has only noted
        return _email(f"down {format_percent((last_price - price) / last_price * 100)} from {last}")
    return _email(f"down another {format_percent(repeat_rules.further_fall * 100)} or more from {last}")


def _email(reason: str) -> AlertDecision:
    return AlertDecision(AlertState.FIRED, DecisionOutcome.EMAILED, reason)


def _no_email(state: AlertState, reason: str, recheck_at: datetime | None = None) -> AlertDecision:
    return AlertDecision(state, DecisionOutcome.NOT_EMAILED, reason, recheck_at)


def _arm(reason: str) -> AlertDecision:
    return AlertDecision(AlertState.ARMED, DecisionOutcome.ARMED, reason)


def _is_met(alert: AlertSnapshot, price: Decimal, offer: OfferView) -> bool:
    if alert.kind in (AlertKind.BACK, AlertKind.ANY):
        return True
    return offer.is_new_low if alert.target is None else price <= alert.target


def _has_risen(alert: AlertSnapshot, best_price: Decimal | None) -> bool:
    if best_price is None:
        return True
    level = alert.last_notified_price if alert.target is None else alert.target
    return alert.kind not in (AlertKind.BACK, AlertKind.ANY) and level is not None and best_price > level


def _is_superseded(offer: OfferView, level: Decimal | None) -> bool:
    """Returns whether the decision is left to a newer price of the offer.

    A converted price that rises never fires. So if the newer price is higher and still reaches the level, this one
    fires, and the email gets the newer one (deliver/price_check.py).
    """
    price, newer = offer.price, offer.current_price
    if offer.is_current or price is None or newer is None or level is None:
        return not offer.is_current
    return not (offer.is_converted and price <= newer <= level)


def _is_exchange_rate_drop(offer: OfferView) -> bool:
    """Returns whether a converted price meets an alert although the merchant did not lower it."""
    price, previous = offer.price, offer.previous_price
    return offer.is_converted and price is not None and previous is not None and price >= previous


def _snooze_reason(alert: AlertSnapshot, now: datetime) -> str:
    if alert.snoozed_until_rise:
        return "Paused until the price goes up."
    return "Paused." if alert.snoozed_until is not None and alert.snoozed_until > now else ""


def _recheck_after_snooze(alert: AlertSnapshot) -> datetime | None:
    """Returns when a return to stock during a snooze is checked again."""
    return alert.snoozed_until if alert.kind is AlertKind.BACK else None


def _cooldown_reason(alert: AlertSnapshot, price: Decimal, now: datetime, repeat_rules: RepeatRules) -> str:
    """Explains why the last email still covers this price. Empty if it does not."""
    last_price, last_at = alert.last_notified_price, alert.last_notified_at
    if last_price is None or last_at is None or now >= last_at + repeat_rules.cooldown:
        return ""
    if alert.kind is not AlertKind.BACK and price <= _further_level(last_price, repeat_rules):
        return ""
    return f"Soon after your last alert, at {format_price(last_price, alert.currency)}."


def _further_level(last_price: Decimal, repeat_rules: RepeatRules) -> Decimal:
    level = last_price * (1 - repeat_rules.further_fall)
    # Both converted prices are rounded, which must not hide a fall of exactly the step.
    return level + CENT if isinstance(last_price, Converted) else level


def _met_reason(alert: AlertSnapshot, price: Decimal, is_return: bool) -> str:
    if alert.kind is AlertKind.BACK:
        return "back in stock"
    if alert.kind is AlertKind.ANY:
        return "newly in stock"
    if alert.target is None:
        return _low_period(alert)
    if alert.kind is AlertKind.PERCENT:
        return "down by your percentage or more"
    if is_return:
        return "back in stock at your price" if price == alert.target else "back in stock below your price"
    return "at your price" if price == alert.target else "below your price"


def _low_period(alert: AlertSnapshot) -> str:
    """Says “seen”, since we may have watched the wine for less than the alert's period."""
    period = "" if alert.low_days is None else f" in {format_days(alert.low_days)}"
    return f"the lowest price we’ve seen{period}"


def format_percent(percent: Decimal) -> str:
    """Returns “10%” or “12.5%”."""
    return f"{percent:.1f}".removesuffix(".0") + "%"


def format_days(count: int) -> str:
    """Returns “1 day” or “90 days”."""
    return "1 day" if count == 1 else f"{count} days"
