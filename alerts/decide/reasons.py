"""Words the reason of each decision for the alert's owner: a sentence, or what emails say about the price. Pure.

Reasons speak of alerts and not of emails, which may still wait for the provider. Those in emails name no earlier price,
which may have been that of another shop.
"""

from __future__ import annotations

from decimal import Decimal

from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, PriceOrigin, RepeatRules, WineMemory, WineNow
from alerts.wording import format_days, format_percent
from pricing.money.amounts import format_price
from pricing.money.conversion import Converted

ONLY_EXCHANGE_RATE = "The shop didn’t lower its price. It is only lower because of the exchange rate."
ONLY_FOUND = "No shop lowered its price. We have only just found this offer."
NO_OFFER_COUNTS = "The wine is in stock, but no offer counts for this alert."
LAPSED = "We can no longer confirm the shop’s price."
CONFIRMED_AGAIN = "The shop’s price is confirmed again."
SNOOZED = "Snoozed."
SNOOZED_UNTIL_RISE = "Snoozed until the price goes up."
BACK_AGAIN = "Back in stock, soon after your last alert. We’ll check again later."
IN_STOCK_ALREADY = "In stock now. We’ll notify you when it sells out and comes back."
PRICE_NOTED = "In stock now. We’ll notify you when the price drops."
NOT_MET = {
    AlertKind.THRESHOLD: "Above your price.",
    AlertKind.PERCENT: "Not down by your percentage yet.",
    AlertKind.LOW: "Not a new low.",
    AlertKind.ANY: "Below the prices that you search for.",
}


def newly_met(alert: AlertTerms, offer: OfferNow) -> str:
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
    reason = "at your price" if offer.price == alert.target else "below your price"
    return f"back in stock {reason}" if _is_back_unchanged(offer) else reason


def dropped(alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow, rules: RepeatRules) -> str:
    usual, known = wine.usual_price, memory.known_price
    if usual and alert.follows_best_price and rules.is_drop(offer.price, usual):
        return f"{_fall(usual, offer.price)} below its usual price"
    earlier = known if rules.is_drop(offer.price, known) else memory.last_price
    assert earlier is not None
    fall = _fall(earlier, offer.price)
    return f"down {fall} since your last alert" if earlier == memory.emailed_price else f"down {fall}"


def no_news(alert: AlertTerms, memory: WineMemory, wine: WineNow, offer: OfferNow, rules: RepeatRules) -> str:
    """Says why a price that meets the alert is no news. Returns "" where nobody would ask."""
    price, known, usual = offer.price, memory.known_price, wine.usual_price
    is_cut = offer.old_price is not None and price < offer.old_price
    if offer.lapsed_at and not is_cut:
        return CONFIRMED_AGAIN
    if alert.kind is AlertKind.BACK:
        return IN_STOCK_ALREADY
    if known is None or rules.is_drop(price, known):
        return ONLY_EXCHANGE_RATE if isinstance(price, Converted) or isinstance(known, Converted) else ""
    if is_cut and usual and alert.follows_best_price and not rules.is_drop(price, usual):
        step = format_percent(rules.further_fall * 100)
        return f"Not {step} below its usual price of {format_price(usual, alert.currency)}."
    if known != memory.emailed_price and not is_cut:
        return PRICE_NOTED if offer.is_lowered else ""
    which = "the price of your last alert" if known == memory.emailed_price else "the price that we compare with"
    compared = f"{format_price(known, alert.currency)}, {which}."
    if price < known:
        return f"Only {_fall(known, price)} less than {compared}"
    return f"Back in stock at {compared}" if _is_back_unchanged(offer) and price == known else f"Not below {compared}"


def found(offer: OfferNow) -> str:
    return CONFIRMED_AGAIN if offer.lapsed_at else ONLY_FOUND


def too_soon(alert: AlertTerms, memory: WineMemory) -> str:
    if alert.kind is AlertKind.BACK or memory.emailed_price is None:
        return BACK_AGAIN
    emailed_price = format_price(memory.emailed_price, alert.currency)
    when = "a week after that alert" if memory.is_met else "later"
    return f"Soon after your last alert, at {emailed_price}. We’ll check again {when}."


def not_met_yet(alert: AlertTerms, wine: WineNow) -> str:
    if wine.best is not None:
        return NOT_MET[alert.kind]
    return NO_OFFER_COUNTS if wine.has_other_offers else "Out of stock right now."


def no_longer_met(alert: AlertTerms, wine: WineNow) -> str:
    if alert.accepts(wine.lapsed_price) and not wine.has_sold_out:
        return LAPSED
    if wine.best is not None and not wine.has_sold_out:
        is_too_cheap = alert.floor is not None and wine.best.price < alert.floor
        return NOT_MET[AlertKind.ANY] if is_too_cheap else "The price went back up."
    if alert.target is not None:
        return "No longer available at your price."
    if wine.best is not None:
        return "No longer available at that price."
    return NO_OFFER_COUNTS if wine.has_other_offers else "Out of stock."


def _is_back_unchanged(offer: OfferNow) -> bool:
    return offer.origin is PriceOrigin.RETURN and offer.old_price is None


def _fall(before: Decimal, price: Decimal) -> str:
    return format_percent((before - price) / before * 100)
