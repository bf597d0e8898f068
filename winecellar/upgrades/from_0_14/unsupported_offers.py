"""Ends the offers that stayed online beside a held price, or during the 30 days' notice for a missing row.

Other missing rows, and rows that we could not read, lose their offers with the merchant's next list.
"""

from datetime import datetime

from django.db.models import Exists, OuterRef

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.catalogues import missing_rows
from pricing.models import AnyOffer, HeldPrice, Merchant, MissingRow
from pricing.offers.services import PRICE_IS_HELD, lapse_offers


def convert(run: Run) -> None:
    now = database.now()
    _settle_held_prices(run, now)
    warned_of = MissingRow.objects.exclude(lapses_at=None)
    ending = [missing_rows.Absent.LAPSE, missing_rows.Absent.WITHDRAW]
    for merchant in Merchant.objects.filter(pk__in=warned_of.values("merchant"), catalogue_settings__absent__in=ending):
        missing_rows.lapse_priced(merchant, warned_of.filter(merchant=merchant), fenced=run.fenced, now=now)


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
                why=PRICE_IS_HELD,
                now=now,
            )
