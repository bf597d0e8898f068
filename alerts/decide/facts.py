"""Gathers what the history of an alert, and its emails, say about an offer besides the price."""

from __future__ import annotations

from collections.abc import Collection

from alerts.decide.inputs import OfferNow
from alerts.decide.market import Viewpoint, WineMarket
from alerts.offer_facts import OfferFacts, original
from pricing.enquiries import load_enquiries
from pricing.listings.shop_titles import load_titles
from pricing.money.conversion import Converted, CurrencyAmount, dump_amount
from pricing.offers.labels import last_seen_day


def describe_offer(market: WineMarket, offer: OfferNow) -> OfferFacts:
    stored = market.stored(offer)
    conditions, price = stored.conditions, offer.price
    return OfferFacts(
        terms=conditions.terms,
        is_untaxed=conditions.is_untaxed,
        tax=conditions.tax,
        country=conditions.country,
        original=original(price),
        old_original=original(offer.old_price),
        case_price=CurrencyAmount(conditions.case_price, stored.stated.currency) if conditions.case_price else None,
        rate_day=price.rate.day if isinstance(price, Converted) and price.rate else None,
        last_seen_on=last_seen_day(conditions.seen_at, now=market.now) if conditions.seen_at else None,
    )


def describe_for_emails(market: WineMarket, viewpoints: Collection[Viewpoint]) -> dict[Viewpoint, OfferFacts]:
    """Adds the shop's title, the enquiry, the usual price and the lowest to each best offer: 2 queries.

    Their past must be loaded.
    """
    wines = {viewpoint: market.describe(viewpoint) for viewpoint in viewpoints}
    wine_ids = {wine.best.wine_id for wine in wines.values() if wine.best}
    titles, enquiries = load_titles(wine_ids), load_enquiries(wine_ids)
    facts = {}
    for viewpoint, wine in wines.items():
        if wine.best is None or wine.past is None:
            continue
        usual, lowest = wine.past.usual, wine.past.lowest_before
        facts[viewpoint] = describe_offer(market, wine.best)._replace(
            title=titles.get((wine.best.wine_id, wine.best.key), ""),
            enquiry=enquiries.get((wine.best.wine_id, wine.best.key)),
            usual=dump_amount(usual) if usual else "",
            lacks_usual=usual is None,
            lowest=dump_amount(lowest.price) if lowest else "",
            lowest_on=lowest.at.date() if lowest else None,
        )
    return facts
