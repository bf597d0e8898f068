"""Lets the offers lapse whose sale or expiry date has passed: a scheduled job.

Alerts and purchases do not wait for it: they ask `IS_PAST_ITS_END` in offers/store.py.
"""

from __future__ import annotations

from collections import defaultdict
from datetime import datetime

from django.conf import settings
from django.db.models import Exists, OuterRef
from django.db.models.functions import Coalesce
from django.utils import timezone

from jobs.scheduler.job import Run
from pricing.listings import ending
from pricing.models import AnyOffer, Listing, Merchant
from pricing.sale_states import EndReason, SaleState


def end_expired_offers(run: Run) -> None:
    now = timezone.now()
    expired = Listing.objects.filter(ends_at__lte=now, price__isnull=False)
    alike = defaultdict(list)
    for merchant_id, ends_at, source_id in expired.values_list("merchant", "ends_at", "source_id"):
        assert ends_at is not None
        alike[merchant_id, ends_at].append(source_id)

    for (merchant_id, ends_at), source_ids in alike.items():
        merchant = Merchant.objects.get(pk=merchant_id)
        for start in range(0, len(source_ids), settings.CATALOGUE_CHUNK):
            with run.fenced():
                _end(merchant, source_ids[start : start + settings.CATALOGUE_CHUNK], ends_at, now)


def _end(merchant: Merchant, source_ids: list[str], ends_at: datetime, now: datetime) -> None:
    """Ends the listings. An offer stays if it has another price, for example from the API."""
    offers = AnyOffer.objects.filter(merchant=merchant, wine=OuterRef("wine"), terms=OuterRef("terms"))
    at_its_price = offers.alias(asked=Coalesce("case_price", "native_price", "price_usd")).filter(
        asked=OuterRef("price")
    )
    expired = Listing.objects.filter(merchant=merchant, source_id__any_of=source_ids, ends_at=ends_at)
    locking = expired.filter(state=SaleState.ON_SALE).select_for_update().order_by("source_id")
    listings = list(locking.annotate(is_offered=Exists(at_its_price)))

    ending.end_without_offer([each for each in listings if not each.is_offered], EndReason.PAST_ITS_END, at=ends_at)
    ending.end(merchant, [each for each in listings if each.is_offered], EndReason.PAST_ITS_END, at=ends_at, now=now)
