"""Makes what the rule of alerts is given, without a database: alerts, memories, offers and the events of a batch."""

from datetime import timedelta
from decimal import Decimal

from alerts.decide.inputs import AlertKind, AlertTerms, OfferNow, RepeatRules, WineMemory, WineNow
from alerts.decide.market import WineMarket
from alerts.decide.origins import StoredOffer
from alerts.decide.rules import decide
from alerts.decide.triggers import Occasion, OfferEvent, Trigger
from pricing.money.conversion import Converter, CurrencyAmount
from pricing.shopper import OfferConditions, OfferKey
from tests.helpers.pricing.pasts import NOW, offer_with, past_of

WINE = "wn_4417"
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
RULES = RepeatRules(further_fall=Decimal("0.05"), cooldown=6 * HOUR)

# All alerts are a month old.
AT_160 = AlertTerms(AlertKind.THRESHOLD, "USD", Decimal(160), created_at=NOW - 30 * DAY)
ANY_DROP, NEW_LOW, BACK_IN_STOCK = (
    AT_160._replace(kind=kind, target=None) for kind in (AlertKind.ANY, AlertKind.LOW, AlertKind.BACK)
)
# The last email was yesterday, about $154.
MET = WineMemory(is_met=True, emailed_price=Decimal(154), emailed_at=NOW - DAY, offer_id="evt_emailed")
GONE = MET._replace(is_met=False, offer_id="")
RISEN = GONE._replace(noted_price=Decimal(170))


def offer(price, *, at="A", old_price=None, **fields):
    """Returns an offer that its shop has just lowered to this price."""
    price = price if isinstance(price, Decimal) else Decimal(price)
    lowered = OfferNow(WINE, OfferKey(at, ""), price, "USD", NOW, NOW, "evt_A", is_lowered=True)
    return lowered._replace(old_price=old_price and Decimal(old_price), **fields)


def wine(*offers, history=None, **fields):
    """`history` has the best prices before today's, by the number of days ago."""
    past = past_of(offer_with((history or {}) | {0: offers[0].price})) if offers else None
    return WineNow(offers, past=past, **fields)


def decision_on(alert, memory, situation):
    return decide(alert, memory, situation, now=NOW, rules=RULES)


def dollars(amount):
    return amount and CurrencyAmount(Decimal(amount), "USD")


def stored(price, *, at="A", **fields):
    """Returns a shop's offer as it is in the database."""
    return StoredOffer(WINE, OfferConditions(merchant_id=at), dollars(price), NOW, NOW, f"evt_{at}")._replace(**fields)


def change(old, new, *, at="A", event_id=None, **fields):
    """Returns the trigger for a shop's change of price. Without an ID of its own, it has set the stored price."""
    event_id = event_id or f"evt_{at}"
    event = OfferEvent(event_id, WINE, OfferKey(at, ""), dollars(new), dollars(old))._replace(**fields)
    return Trigger(event_id, Occasion.OFFER, WINE, offer=event)


def market(offers, triggers=()):
    return WineMarket({WINE: offers}, triggers, converter=Converter(list), find_rates=lambda _: {}, now=NOW)
