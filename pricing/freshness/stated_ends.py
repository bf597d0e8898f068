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
from pricing.listings import removal
from pricing.models import AnyOffer, Listing, Merchant

REASON = "its stated end has passed"  # `why` in the events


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
    """Takes the listings' prices. An offer stays if it has another price, for example from the API."""
    expired = Listing.objects.filter(merchant=merchant, source_id__any_of=source_ids, ends_at=ends_at)
    list(expired.select_for_update().order_by("source_id").values_list("pk"))

    offers = AnyOffer.objects.filter(merchant=merchant, wine=OuterRef("wine"), terms=OuterRef("terms"))
    at_its_price = offers.alias(asked=Coalesce("case_price", "native_price", "price_usd")).filter(
        asked=OuterRef("price")
    )
    expired.exclude(Exists(at_its_price)).update(price=None, price_digest=None)
    offered = list(expired.exclude(price=None).values_list("source_id", flat=True))
    removal.lapse_rows(merchant=merchant, source_ids=offered, reason=REASON, at=ends_at, attributes={}, now=now)
