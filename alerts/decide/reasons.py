"""Words the reason of each decision for the alert's owner: a sentence, or what emails say about the price. Pure.

Reasons speak of alerts and not of emails, which may still wait for the provider.
"""

from __future__ import annotations

from datetime import datetime
from decimal import Decimal

from alerts.decide.inputs import AlertKind, AlertTerms, RepeatRules, WineCause, WineMemory, WineSituation
from alerts.wording import format_days, format_percent
from pricing.money.amounts import format_price

SUPERSEDED = "A newer price arrived in the meantime."
ONLY_EXCHANGE_RATE = "The shop didn’t lower its price. It is only lower because of the exchange rate."
NO_OFFER_COUNTS = "The wine is in stock, but no offer counts for this alert."
LAPSED = "We can no longer confirm the shop’s price."
CONFIRMED_AGAIN = "The shop’s price is confirmed again."
BACK_AGAIN = "Back in stock, soon after your last alert. We’ll check again later."
IN_STOCK_ALREADY = "In stock now. We’ll email you when it sells out and comes back."
PRICE_NOTED = "In stock now. We’ll email you when the price drops."
NOT_MET = {
    AlertKind.THRESHOLD: "Above your price right now.",
    AlertKind.PERCENT: "Not down by your percentage yet.",
    AlertKind.LOW: "Not a new low right now.",
    AlertKind.ANY: "Below the prices that you search for.",
}


def newly_met(alert: AlertTerms, price: Decimal, wine: WineSituation) -> str:
    match alert.kind:
        case AlertKind.BACK:
            return "back in stock"
        case AlertKind.ANY:
            return "newly in stock"
        case AlertKind.PERCENT:
            return "down by your percentage or more"
        case AlertKind.LOW:  # “seen”, since we may have watched the wine for less than the alert's period
            period = "" if alert.low_days is None else f" in {format_days(alert.low_days)}"
            return f"the lowest price we’ve seen{period}"
    reason = "at your price" if price == alert.target else "below your price"
    return f"back in stock {reason}" if wine.is_same_return else reason


def dropped(alert: AlertTerms, memory: WineMemory, price: Decimal, rules: RepeatRules) -> str:
    assert memory.highest is not None
    highest = format_price(memory.highest, alert.currency)
    if memory.highest == memory.emailed_price and alert.kind is not AlertKind.ANY:
        return f"down another {format_percent(rules.further_fall * 100)} or more from {highest}"
    return f"down {_fall(memory.highest, price)} from {highest}"


def not_dropped(alert: AlertTerms, memory: WineMemory, price: Decimal, wine: WineSituation) -> str:
    """Returns "" if there was no email to compare with."""
    if wine.lapsed_price is not None and price >= wine.lapsed_price:
        return CONFIRMED_AGAIN
    if memory.emailed_price is None or memory.emailed_at is None:
        return PRICE_NOTED if wine.cause is WineCause.CHECK else ""
    last = f"{format_price(memory.emailed_price, alert.currency)}, the price of your last alert."
    if price < memory.emailed_price:
        return f"Only {_fall(memory.emailed_price, price)} less than {last}"
    return f"Back in stock at {last}" if wine.is_same_return and price == memory.emailed_price else f"Not below {last}"


def too_soon(alert: AlertTerms, emailed_price: Decimal, *, is_checked_again: bool) -> str:
    reason = f"Soon after your last alert, at {format_price(emailed_price, alert.currency)}."
    return f"{reason} We’ll check again a week after that alert." if is_checked_again else reason


def not_met_yet(alert: AlertTerms, wine: WineSituation) -> str:
    if wine.best_price is not None:
        return NOT_MET[alert.kind]
    return NO_OFFER_COUNTS if wine.has_other_offers else "Out of stock right now."


def no_longer_met(alert: AlertTerms, wine: WineSituation) -> str:
    if wine.cause is WineCause.LAPSE:
        return LAPSED
    if wine.cause is not WineCause.SOLD_OUT and wine.best_price is not None:
        is_too_cheap = alert.floor is not None and wine.best_price < alert.floor
        return NOT_MET[AlertKind.ANY] if is_too_cheap else "The price went back up."
    if alert.target is not None:
        return "No longer available at your price."
    if wine.best_price is not None:
        return "No longer available at that price."
    return NO_OFFER_COUNTS if wine.has_other_offers else "Out of stock."


def snoozed(alert: AlertTerms, now: datetime) -> str:
    """Returns "" if the alert is not snoozed."""
    if alert.snoozed_until_rise:
        return "Snoozed until the price goes up."
    return "Snoozed." if alert.snoozed_until is not None and alert.snoozed_until > now else ""


def _fall(before: Decimal, price: Decimal) -> str:
    return format_percent((before - price) / before * 100)
