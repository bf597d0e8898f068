"""Loads what a buyer needs to order an offer that has no link: whom to ask, and what to quote."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from jobs.lib.database import fetch_all
from pricing.constants import PAGE_PREFIX, PRICE_CURRENCY
from pricing.following.pasted.documents import PREFIX as PASTED_PREFIX
from pricing.listings.identifying.same_rows import is_derived
from pricing.models import full_name
from pricing.money.amounts import format_money
from pricing.names.display_names import with_producer
from pricing.names.shop_names import is_producer
from pricing.offers import labels
from pricing.offers.enquiry import Enquiry
from pricing.offers.store import SHOP_OFFERS
from pricing.regions.dates import format_date
from pricing.regions.formats import written_for
from pricing.shopper import OfferKey
from pricing.text import one_line

# The offers on sale without a link, each with the listing that sets its price. That listing has another price while
# its new one is held. An offer whose last word was the API's has no `listed_at`.
OFFERS_WITHOUT_LINK = f"""
SELECT offer.wine_id, offer.merchant_id, offer.terms, offer.tax, is_untaxed, seen_at, native_currency, asked.price,
       merchant_name, offer.website, order_email, phone, wine.name, wine.producer, wine.vintage, wine.vintage_unknown,
       wine.size_ml, listing.title, listing.producer AS listed_producer, listing.source_id, listing.system_id
FROM {SHOP_OFFERS} offer JOIN pricing_wine wine ON wine.id = offer.wine_id
CROSS JOIN LATERAL (SELECT coalesce(case_price, native_price, price_usd) AS price) asked
LEFT JOIN LATERAL (
    SELECT title, producer, source_id, system_id FROM pricing_listing
    WHERE wine_id = offer.wine_id AND merchant_id || '' = offer.merchant_id AND terms = offer.terms
      AND (price = asked.price OR price IS NOT NULL AND offer.listed_at IS NOT NULL)
    ORDER BY price <> asked.price, price, id LIMIT 1
) listing ON true
WHERE offer.wine_id = ANY (%s) AND offer.url = '' AND withdrawn_at IS NULL
"""  # noqa: S608  (constants)
Enquiries = dict[tuple[str, OfferKey], Enquiry]  # by wine ID and offer


def load_enquiries(wine_ids: Collection[str], *, using: str = "default") -> Enquiries:
    """Returns one for each of these wines' offers that has no link: 1 query, or none without wines."""
    rows = fetch_all(OFFERS_WITHOUT_LINK, [list(wine_ids)], using=using) if wine_ids else []
    with written_for(""):  # the merchant reads it, whatever the buyer's region is
        return {(row.wine_id, OfferKey(row.merchant_id, row.terms)): _make_enquiry(row) for row in rows}


def _make_enquiry(row: Any) -> Enquiry:
    amount = format_money(row.price, row.native_currency or PRICE_CURRENCY)
    return Enquiry(
        email=row.order_email,
        phone=one_line(row.phone),
        website=row.website,
        title=one_line(_find_title(row)),
        code=one_line(_find_code(row)),
        bottle=", ".join(filter(None, (str(row.vintage or ""), f"{row.size_ml} ml"))),
        price=labels.describe_listed_price(amount, row.terms, row.tax, is_untaxed=row.is_untaxed),
        listed_on=format_date(row.seen_at.date()),
    )


def _find_title(row: Any) -> str:
    """Returns the merchant's title with its producer, or our name for a price that was sent by wine ID."""
    if not row.title:
        return full_name(with_producer(row.name, row.producer), row.vintage, vintage_unknown=row.vintage_unknown)
    has_producer = is_producer(row.listed_producer, shop=row.merchant_name)
    return with_producer(row.title, row.listed_producer if has_producer else "")


def _find_code(row: Any) -> str:
    """Returns the merchant's product code. It would not know an ID that we have made, or its shop system's."""
    source_id: str = row.source_id or ""
    is_ours = is_derived(source_id) or source_id.startswith((PAGE_PREFIX, PASTED_PREFIX))
    return "" if is_ours or source_id == row.system_id else source_id
