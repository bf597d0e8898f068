"""Describes a wine after an event as the rule needs it: its best price before and after, and the offer to name."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from decimal import Decimal

from django.utils import timezone

from alerts.decide.batch_offers import BatchOffers, Viewpoint, WineOffer, is_of, only_in_stock
from alerts.decide.inputs import NO_STOCK, OfferAfterEvent, WineCause, WineSituation
from alerts.decide.replay import BEFORE_ALL_EVENTS, EventContext, old_offer
from alerts.offer_facts import OfferFacts, original
from pricing.events import PriceChanged
from pricing.money.conversion import Converted, CurrencyAmount, stated_price
from pricing.offers.labels import last_seen_day
from pricing.price_rules import OfferState
from pricing.shopper import OfferConditions


def describe_wine(
    offers: BatchOffers, event: EventContext, viewpoint: Viewpoint, is_new_low: Callable[[WineOffer], bool]
) -> WineSituation:
    shopper = viewpoint.shopper
    all_offers = list(offers.offers_after(event, viewpoint))
    counted = offers.counted(all_offers, viewpoint)
    in_stock = only_in_stock(counted)
    subject = offers.subject(event, viewpoint, in_stock)
    best_price = min((offers.price(offer.state, shopper.currency) for offer in in_stock), default=None)
    arrivals = [at for offer in in_stock if (at := offers.arrivals.get((offer.wine_id, offer.key)))]
    wine = WineSituation(
        cause=event.cause,
        offer=subject
        and _describe_offer(offers, event, viewpoint, subject, is_new_low=viewpoint.wants_lows and is_new_low(subject)),
        best_price=best_price,
        lowered_to=best_price,  # to a look, every price is new
        arrived_at=min(arrivals, default=None) if len(arrivals) == len(in_stock) else None,
        is_old_price=subject is not None and event.is_old_price(subject.state),
        has_ended_offers=len(counted) > len(in_stock),
        has_other_offers=any(shopper.merchant_id in (None, each.key.merchant_id) for each in only_in_stock(all_offers)),
    )
    if event.after is None:
        return wine
    before = [offer for offer in counted if not is_of(event, offer)]
    if event.before:
        before.append(WineOffer(event.event.wine_id, event.key, event.before))
    return _add_change(offers, wine, event, viewpoint, before, subject)


def _add_change(
    offers: BatchOffers,
    wine: WineSituation,
    event: EventContext,
    viewpoint: Viewpoint,
    before: Sequence[WineOffer],
    subject: WineOffer | None,
) -> WineSituation:
    """Adds what the event of an offer has changed. `before` are the offers that counted until then."""
    assert event.after is not None
    currency = viewpoint.shopper.currency
    earlier, absence = offers.cheapest(only_in_stock(before), viewpoint), None
    if earlier is None:
        earlier = max(before, key=lambda offer: offer.state.withdrawn_at or BEFORE_ALL_EVENTS, default=None)
        absence = _time_since_end(earlier, until=event.after.occurred_at)
    price = offers.price(event.after, currency)
    own_earlier_price = offers.price(event.before, currency) if event.before else None
    is_not_lower = event.cause is WineCause.NEW_PRICE and own_earlier_price and price >= own_earlier_price
    ends_lapse = event.lapse_time is not None and not event.is_withdrawal
    return wine._replace(
        earlier_price=earlier and offers.price(earlier.state, currency),
        earlier_price_at=earlier and earlier.state.occurred_at,
        absence=absence,
        lowered_to=None if event.is_withdrawal or is_not_lower else price,
        is_about_best=is_of(event, subject) or is_of(event, earlier),
        lapsed_at=event.lapse_time if ends_lapse else None,
        lapsed_price=own_earlier_price if ends_lapse else None,
        is_same_return=event.is_return and is_of(event, subject),
        upcoming_offer_id=_upcoming_offer_id(offers, event.event.wine_id, viewpoint, before),
    )


def _upcoming_offer_id(
    offers: BatchOffers, wine_id: str, viewpoint: Viewpoint, before: Sequence[WineOffer]
) -> str | None:
    current = [WineOffer(wine_id, key, offer) for key, offer in offers.current_offers.get(wine_id, {}).items()]
    best = offers.cheapest(offers.counted(only_in_stock(current), viewpoint), viewpoint)
    if best is None:
        return NO_STOCK
    is_reached = any(offer.state.event_id == best.state.event_id for offer in only_in_stock(before))
    return None if is_reached else best.state.event_id


def _describe_offer(
    offers: BatchOffers, event: EventContext, viewpoint: Viewpoint, offer: WineOffer, *, is_new_low: bool
) -> OfferAfterEvent:
    currency, conditions = viewpoint.shopper.currency, offers.conditions_of(offer.wine_id, offer.key)
    price, current = offers.price(offer.state, currency), offers.current(offer)
    old_price = _old_price(offers, event, currency) if is_of(event, offer) else None
    return OfferAfterEvent(
        price=price,
        occurred_at=offer.state.occurred_at,
        event_id=offer.state.event_id,
        is_current=offers.is_current(offer),
        current_price=offers.price(current, currency) if current else None,
        is_converted=isinstance(price, Converted) or isinstance(old_price, Converted),
        is_new_low=is_new_low,
        old_price=old_price,
        wine_id=offer.wine_id,
        merchant_id=offer.key.merchant_id,
        merchant_name=conditions.merchant_name,
        facts=OfferFacts(
            terms=conditions.terms,
            is_untaxed=conditions.is_untaxed,
            tax=conditions.tax,
            country=conditions.country,
            original=original(price),
            old_original=original(old_price),
            case_price=_case_price(conditions, current, stated_price(offer.state)),
            rate_day=price.rate.day if isinstance(price, Converted) and price.rate else None,
            last_seen_on=last_seen_day(conditions.seen_at, now=timezone.now()) if conditions.seen_at else None,
        ),
    )


def _case_price(
    conditions: OfferConditions, current: OfferState | None, stated: CurrencyAmount
) -> CurrencyAmount | None:
    """Returns the price of the case, which only the offer in the database has."""
    is_current = current is not None and stated_price(current) == stated
    return CurrencyAmount(conditions.case_price, stated.currency) if is_current and conditions.case_price else None


def _old_price(offers: BatchOffers, context: EventContext, currency: str) -> Decimal | None:
    event, before = context.event, context.before
    if not isinstance(event, PriceChanged) or event.old_price_usd is None:
        return None
    if before is None or before.price_usd != event.old_price_usd or event.old_native_price:
        before = old_offer(event)
    return offers.price(before, currency)


def _time_since_end(offer: WineOffer | None, *, until: datetime) -> timedelta:
    """Returns no time if there was no offer, or if matching has not seen it end."""
    ended_at = offer.state.withdrawn_at if offer else None
    return timedelta(0) if ended_at is None or ended_at == BEFORE_ALL_EVENTS else until - ended_at
