"""Finds the products that shops list with some words, and that have no offer because we could not read them.

Guarantee: a product is found only if its shop shows it to everybody. That is so if we have downloaded it from a
followed shop, or if the merchant has sent the link to its page. Its price is the shop's own, and is never compared.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.conf import settings
from django.db import router

from jobs.lib.database import fetch_all
from pricing import labels
from pricing.constants import CURRENCIES, read_link
from pricing.models import UnreadDocument
from pricing.models.sources import IS_FOLLOWED
from pricing.offers.labels import BASES, describe_last_seen, last_seen_day
from pricing.search import keywords
from pricing.search.index import has_colour_sql
from pricing.search.syntax import ParsedSearch
from pricing.search.unread_index import IS_CURRENT
from pricing.shopper import Shopper
from pricing.terms import Terms

MAX_COUNTED = 300  # each is looked up in its listing
SHOPS_SHOWN, PRODUCTS_SHOWN = 10, 20

# The merchants whose wines we add. `is_followed`: we follow the shop, and it has sent no list of its own since.
# A file at a link is such a list: it confirms its prices only when it changes, and its link may be private.
SHOPS = f"""
SELECT merchant.id, merchant.name, merchant.delivers_to, catalogue.as_of AS listed_at, source.paused_at,
       source.id AS source_id, source.id IS NOT NULL AND (
           SELECT settings ? 'source' AND link_id IS NULL FROM pricing_cataloguefile
           WHERE merchant_id = merchant.id AND settings IS NOT NULL ORDER BY id DESC LIMIT 1
       ) IS TRUE AS is_followed
FROM pricing_merchant merchant
LEFT JOIN pricing_cataloguesettings catalogue ON catalogue.merchant_id = merchant.id
LEFT JOIN pricing_pricesource source
    ON source.merchant_id = merchant.id AND kind <> 'page' AND {IS_FOLLOWED}
WHERE merchant.adds_wines
"""  # noqa: S608  (constants)
# When the `shop` last confirmed the `listing`, as in listings/state.py, and whether an offer would have lapsed since.
SEEN_AT = "greatest(listing.occurred_at, CASE WHEN listing.file_asked IS NOT NULL THEN shop.listed_at END)"
IS_CONFIRMED = f"{SEEN_AT} > CASE WHEN shop.is_followed THEN %(read_since)s ELSE %(sent_since)s END"
# A list that we write from a shop's pages repeats those that we have not read again, and those that have failed.
PAGE_SEEN_AT = """(
    SELECT CASE WHEN page.failures = 0 THEN page.read_at ELSE listing.occurred_at END FROM pricing_sitemappage page
    WHERE page.source_id = shop.source_id AND page.url_hash = split_part(listing.source_id, '/', 2)
)"""
#   shop      those that count, as in `Shopper.counts`, without the followed ones that we can no longer read
#   document  all that can be checked before a listing is looked up, since a word may be in very many
# OFFSET 0 makes the planner take these steps in order, and stop at the limit.
FIND = f"""
WITH shop AS MATERIALIZED (
    SELECT * FROM ({SHOPS}) shop
    WHERE strpos(lower(name), lower(%(shop)s)) > 0
      AND coalesce(id = %(merchant)s, %(country)s = '' OR delivers_to = '{{}}' OR %(country)s = ANY (delivers_to))
      AND (is_followed AND listed_at < %(read_since)s) IS NOT TRUE
)
SELECT shop.name AS shop, document.is_wine, listing.* FROM (
    SELECT listing_id, merchant_id, digest, is_wine FROM pricing_unreaddocument
    WHERE words @@ %(words)s::tsquery AND (%(colour)s = '' OR {has_colour_sql("%(colour)s::text")})
      AND (has_link OR merchant_id IN (SELECT id FROM shop WHERE is_followed))
    OFFSET 0
) document
JOIN shop ON shop.id = document.merchant_id
CROSS JOIN LATERAL (
    SELECT title, price, currency, terms, url, least({SEEN_AT}, {PAGE_SEEN_AT}) AS seen_at
    FROM pricing_listing listing
    WHERE {IS_CURRENT} AND {IS_CONFIRMED} AND currency = ANY (%(currencies)s)
      AND NOT starts_with(source_id, 'page/')  -- a pasted page, whose address may be its user's own
    OFFSET 0
) listing
LIMIT %(limit)s
"""  # noqa: S608  (constants)


class UnreadProduct(NamedTuple):
    """`price` is for the whole product, which may be a case. `note` has its terms, and its age if it is old."""

    title: str
    price: Decimal
    currency: str
    url: str
    note: str


@dataclass(frozen=True, slots=True)
class UnreadAtShop:
    """A shop's products that match, and the first of them, wines before other goods.

    With `has_more`, we have stopped counting.
    """

    shop: str
    count: int
    has_more: bool
    products: list[UnreadProduct]

    @property
    def summary(self) -> str:
        count = f"at least {self.count:,}" if self.has_more else f"{self.count:,}"
        return labels.UNREAD_PRODUCTS.format(shop=self.shop, count=count, s="" if self.count == 1 else "s")


def find_unread(
    search: ParsedSearch,
    shopper: Shopper,
    *,
    region: str = "",
    vintage: int | None = None,
    colour: str = "",
    now: datetime,
) -> list[UnreadAtShop]:
    """Returns the shops with the most such products first: 1 query, or none for a search without words.

    There is no limit on prices, since we do not know how many bottles a price is for.
    """
    in_region = keywords.query(keywords.read_search(region), weights="C")
    if not (search.alternatives or in_region):
        return []
    values = {
        "words": " & ".join(filter(None, (search.query(), in_region, f"'{vintage}'" if vintage else ""))),
        "colour": colour,
        "shop": shopper.shop,
        "merchant": shopper.merchant_id,
        "country": shopper.country,
        "currencies": sorted(CURRENCIES),
        "limit": MAX_COUNTED + 1,
        **confirmation_limits(now),
    }
    rows = fetch_all(FIND, values, using=router.db_for_read(UnreadDocument))
    by_shop = defaultdict(list)
    for row in sorted(rows[:MAX_COUNTED], key=lambda row: (not row.is_wine, row.title, row.price)):
        by_shop[row.shop].append(row)
    shops = sorted(by_shop, key=lambda shop: (-len(by_shop[shop]), shop))
    return [
        UnreadAtShop(
            shop=shop,
            count=len(by_shop[shop]),
            has_more=len(rows) > MAX_COUNTED,
            products=[_make_product(row, now) for row in by_shop[shop][:PRODUCTS_SHOWN]],
        )
        for shop in shops[:SHOPS_SHOWN]
    ]


def confirmation_limits(now: datetime) -> dict[str, datetime]:
    """Returns the values for IS_CONFIRMED."""
    return {"read_since": now - settings.SOURCE_GRACE_PERIOD, "sent_since": now - settings.MERCHANT_SILENCE_LIMIT}


def _make_product(row: Any, now: datetime) -> UnreadProduct:
    terms = Terms.parse(row.terms)
    notes = (
        labels.FOR_BOTTLES.format(count=terms.bottles) if terms.is_case else "",
        BASES.get(terms.basis),
        describe_last_seen(last_seen_day(row.seen_at, now=now)),
    )
    return UnreadProduct(row.title, row.price, row.currency, read_link(row.url), ", ".join(filter(None, notes)))
