"""Ends the offers that stayed online beside a held price, or during the 30 days' notice for a missing row.

Other missing rows, and rows that we could not read, lose their offers with the merchant's next list.
"""

from datetime import datetime

from django.db.models import Exists, OuterRef

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.catalogues.missing import missing_rows
from pricing.models import AnyOffer, HeldPrice, Merchant
from pricing.offers.services import lapse_offers
from pricing.sale_states import EndReason

# No model has this table. Its rows have given their listings a `missing_since`.
WARNED_OF = """
SELECT merchant_id, array_agg(source_id) FROM pricing_missingrow JOIN pricing_cataloguesettings USING (merchant_id)
WHERE lapses_at IS NOT NULL AND absent IN ('lapse', 'withdraw') GROUP BY merchant_id
"""


def convert(run: Run) -> None:
    now = database.now()
    _settle_held_prices(run, now)
    for merchant_id, source_ids in database.fetch_tuples(WARNED_OF):
        warned_of = missing_rows.select_kept().filter(source_id__any_of=source_ids)
        for merchant in Merchant.objects.filter(pk=merchant_id):
            missing_rows.end_since_missing(merchant, warned_of, EndReason.MISSING, fenced=run.fenced, now=now)


def _settle_held_prices(run: Run, now: datetime) -> None:
    offers = AnyOffer.objects.filter(merchant=OuterRef("merchant"), wine=OuterRef("wine"), terms=OuterRef("terms"))
    online = offers.filter(withdrawn_at=None)
    is_replaced = Exists(offers.filter(seen_at__gt=OuterRef("occurred_at")))
    with run.fenced():
        HeldPrice.objects.filter(is_replaced, cause=HeldPrice.Cause.JUMP, seen_at=None).delete()

    for held in HeldPrice.objects.filter(Exists(online)).select_related("merchant"):
        with run.fenced():
            lapse_offers(
                merchant=held.merchant,
                wine_ids=[held.wine_id],
                terms=held.terms,
                seen_before=held.occurred_at,
                reason=EndReason.PRICE_HELD,
                now=now,
            )
