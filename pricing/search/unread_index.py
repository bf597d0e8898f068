"""Indexes the listings that have a price but no wine, so that searches find them and the monitor can count them.

The importer calls it at the end of each file. A scheduled job follows with the listings that have changed in another
way. A document counts only while its digest is that of its listing, so an outdated one is never shown.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime

from django.utils import timezone

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import dumps
from jobs.scheduler.job import Run
from pricing import labels
from pricing.listings.identifying import identify
from pricing.models import Listing, Merchant
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.products import is_wine
from pricing.search import documents
from pricing.search.documents import AliasFacts, BuiltDocument, WineFacts
from pricing.search.versions import KNOWLEDGE_TAG, VERSION_TAG

LISTINGS_AT_ONCE = 2_000
LEFT_OUT_ON_PURPOSE = (labels.MIXED_CASE, labels.WINE_RETIRED)

IS_UNREAD = "listing.wine_id IS NULL AND listing.price IS NOT NULL AND listing.hidden_at IS NULL"
DIGEST = r"""hashtextextended(concat_ws(
    E'\x1f', listing.title, listing.producer, listing.category, listing.tags, listing.vintage, listing.pack,
    listing.size_ml, listing.unclear, listing.set_aside_at IS NULL, listing.url = ''
), 0)"""
# Whether the `document` describes the `listing` as it is now.
IS_CURRENT = f"listing.id = document.listing_id AND {IS_UNREAD} AND document.digest = {DIGEST}"
FIND_OUTDATED = f"""
SELECT listing.id, {DIGEST} FROM pricing_listing listing
LEFT JOIN pricing_unreaddocument document ON document.listing_id = listing.id
WHERE listing.merchant_id = %(merchant)s AND {IS_UNREAD}
  AND (document.digest = {DIGEST} AND document.version = %(version)s) IS NOT TRUE
LIMIT {LISTINGS_AT_ONCE}
"""  # noqa: S608  (constants)
# Sorted, so that the importer and the job do not deadlock.
UPSERT = """
INSERT INTO pricing_unreaddocument (listing_id, merchant_id, digest, version, words, colour, has_link, reason, is_wine)
SELECT listing_id, %(merchant)s, digest, %(version)s, words::tsvector, colour, has_link, reason, is_wine
FROM jsonb_to_recordset(%(documents)s::jsonb) AS given (
    listing_id bigint, digest bigint, words text, colour text, has_link boolean, reason text, is_wine boolean
) ORDER BY listing_id
ON CONFLICT (listing_id) DO UPDATE SET digest = excluded.digest, version = excluded.version, words = excluded.words,
    colour = excluded.colour, has_link = excluded.has_link, reason = excluded.reason, is_wine = excluded.is_wine
"""
DELETE_UNUSED = f"""
DELETE FROM pricing_unreaddocument WHERE listing_id IN (
    SELECT listing_id FROM pricing_unreaddocument document
    WHERE NOT EXISTS (SELECT FROM pricing_listing listing WHERE listing.id = document.listing_id AND {IS_UNREAD})
    FOR UPDATE SKIP LOCKED
)
"""  # noqa: S608
VERSION = VERSION_TAG + KNOWLEDGE_TAG


def update_all(run: Run) -> None:
    """Brings the documents of all merchants up to date. A scheduled job."""
    with run.fenced():
        execute(DELETE_UNUSED)
    unmatched = Listing.objects.filter(wine=None, price__isnull=False)
    done = 0
    for merchant in Merchant.objects.filter(adds_wines=True, pk__in=unmatched.values("merchant")):
        count = LISTINGS_AT_ONCE
        while count == LISTINGS_AT_ONCE:
            with run.fenced():
                count = update_next(merchant, now=timezone.now())
            done += count
            run.progress(done)


def update_next(merchant: Merchant, *, now: datetime) -> int:
    """Writes up to LISTINGS_AT_ONCE missing or outdated documents of a merchant. Returns their number.

    A merchant whose wines we do not add gets none: its listings are not unread, but wait for an operator.
    """
    if not merchant.adds_wines:
        return 0
    values = {"merchant": merchant.pk, "version": VERSION}
    digests = dict(fetch_tuples(FIND_OUTDATED, values))
    if digests:
        listings = list(Listing.objects.filter(pk__in=digests).order_by("pk"))
        execute(UPSERT, values | {"documents": dumps(_describe(merchant, listings, digests, now))})
    return len(digests)


def _describe(
    merchant: Merchant, listings: Sequence[Listing], digests: Mapping[int, int], now: datetime
) -> list[dict[str, object]]:
    """Asks the matcher for its reasons again, since listings do not store them."""
    items = [identify.item_of(listing) for listing in listings]
    results = identify.Identifier(merchant, now=now).identify(items)
    described = []
    for listing, item, result in zip(listings, items, results, strict=True):
        reason = result.unlisted or result.unmatched.removeprefix("size: ") or labels.WINE_NOT_FOUND
        document = _build(listing)
        described.append(
            {
                "listing_id": listing.pk,
                "digest": digests[listing.pk],
                "words": "" if reason == labels.WINE_RETIRED else document.vector,  # an operator has removed it
                "colour": document.colour,
                "has_link": bool(listing.url),
                "reason": reason,
                "is_wine": bool(is_wine(item.listed)) and reason not in LEFT_OUT_ON_PURPOSE,
            }
        )
    return described


def _build(listing: Listing) -> BuiltDocument:
    """Builds the document that a wine with the listing's title would have."""
    facts = WineFacts(
        id="",
        name=listing.title,
        producer=listing.producer,
        vintage=listing.vintage,
        vintage_unknown=not listing.non_vintage,
        size_ml=listing.size_ml or BOTTLE_ML,
        colour="",
        country="",
        region="",
        gtin=listing.gtin,
        lwin=listing.lwin,
    )
    alias = AliasFacts(listing.title, listing.producer, listing.category, listing.gtin, listing.lwin)
    return documents.build(facts, [alias], [listing.tags])
