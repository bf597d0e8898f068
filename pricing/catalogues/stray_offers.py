"""Ends the offers that have outlived their listings' prices, after a shop's complete list.

A late webhook can leave such an offer: it is new enough for the listing, but not for the offer, which a list or another
product has confirmed since.
"""

from __future__ import annotations

from collections import defaultdict
from datetime import datetime

from django.conf import settings
from django.db import transaction

from jobs.lib.database import fetch_tuples
from pricing.catalogues import leases
from pricing.listings.removal import MISSING_REASON
from pricing.models import CatalogueFile, SigningSecret
from pricing.offers.services import lapse_offers

# Only wines that a product of the shop is or has been, and no offer that its merchant may have sent to the API. The
# hour allows for the merchant's clock, and for requests whose arrival is not recorded.
STRAY_OFFERS = """
WITH unlisted AS MATERIALIZED (
    SELECT wine_id, terms FROM pricing_anyoffer
    WHERE merchant_id = %(merchant)s AND withdrawn_at IS NULL AND seen_at < %(as_of)s AND seen_at > ALL (
        SELECT last_at + interval '1 hour' FROM pricing_shoprhythm WHERE merchant_id = %(merchant)s AND system = %(api)s
    )
    EXCEPT
    SELECT wine_id, terms FROM pricing_listing WHERE merchant_id = %(merchant)s AND price IS NOT NULL
)
SELECT wine_id, terms FROM unlisted
WHERE EXISTS (
    SELECT FROM pricing_listing l WHERE l.wine_id = unlisted.wine_id AND merchant_id = %(merchant)s AND system_id <> ''
) OR EXISTS (
    SELECT FROM pricing_winealias alias JOIN pricing_listing USING (merchant_id, source_id)
    WHERE alias.wine_id = unlisted.wine_id AND merchant_id = %(merchant)s AND system_id <> ''
)
"""


def lapse(file: CatalogueFile, *, now: datetime) -> None:
    by_terms = defaultdict(list)
    parameters = {"merchant": file.merchant_id, "as_of": file.as_of, "api": SigningSecret.Kind.STANDARD.value}
    for wine_id, terms in fetch_tuples(STRAY_OFFERS, parameters):
        by_terms[terms].append(wine_id)

    for terms, wine_ids in by_terms.items():
        for start in range(0, len(wine_ids), settings.CATALOGUE_CHUNK):
            _lapse_chunk(file, wine_ids[start : start + settings.CATALOGUE_CHUNK], terms, now)


def _lapse_chunk(file: CatalogueFile, wine_ids: list[str], terms: str, now: datetime) -> None:
    with transaction.atomic():
        leases.renew(file)
        lapse_offers(
            merchant=file.merchant, wine_ids=wine_ids, terms=terms, seen_before=file.as_of, why=MISSING_REASON, now=now
        )
