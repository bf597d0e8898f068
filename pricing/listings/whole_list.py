"""Takes all offers of a merchant offline, and brings those of its list back with the dates that they had."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from datetime import datetime

from django.conf import settings
from django.db import transaction

from pricing.listings import ending, state
from pricing.listings.services import put_back_on_sale
from pricing.listings.settling import lock_wines
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Merchant
from pricing.offers.services import lapse_offers
from pricing.sale_states import EndReason, SaleState


def end_all_offers(*, merchant: Merchant, now: datetime, reason: EndReason = EndReason.ENDED_BY_OPERATOR) -> int:
    """Lets all offers of a merchant lapse, until it sends their prices again. Returns their number."""
    with transaction.atomic():
        listings = list(state.locking_rows().filter(merchant=merchant, state=SaleState.ON_SALE))
        on_sale = AnyOffer.objects.filter(merchant=merchant, state=SaleState.ON_SALE)
        wine_ids = set(on_sale.values_list("wine_id", flat=True))
        lock_wines([*wine_ids, *(listing.wine_id for listing in listings)])  # all at once, in their order
        of_listings = ending.end(merchant, listings, reason, at=None, now=now)
        return of_listings + lapse_offers(merchant=merchant, wine_ids=wine_ids, seen_before=now, reason=reason, now=now)


def bring_back(*, merchant: Merchant, reasons: Collection[EndReason], now: datetime) -> None:
    """Puts the listings on sale again that have ended for one of these reasons, unless their list is too old by now."""
    is_too_old = CatalogueSettings.objects.filter(merchant=merchant, as_of__lt=now - settings.MERCHANT_SILENCE_LIMIT)
    if is_too_old.exists():
        return
    ended = state.locking_rows().filter(merchant=merchant, reason__in=reasons, last_price__isnull=False)
    lists = CatalogueFile.objects.filter(merchant=merchant, status=CatalogueFile.Status.DONE, is_copy=False)
    if imported_at := lists.order_by("-pk").values_list("finished_at", flat=True).first():
        ended = ended.exclude(state_since__lt=imported_at)  # that list has not given them a price
    with transaction.atomic():
        listings = list(ended)
        lock_wines(listing.wine_id for listing in listings)  # all at once, in their order
        by_time = defaultdict(list)
        for listing in listings:
            by_time[listing.occurred_at or now].append(listing)
        for confirmed_at, of_list in sorted(by_time.items()):
            put_back_on_sale(merchant, of_list, at=confirmed_at, now=now)
