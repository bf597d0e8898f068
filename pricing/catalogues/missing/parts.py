"""Follows up the listings that earlier files lacked, once a later file or an operator shows what those files were.

A file that may be only a part ends its missing listings as MISSING_FROM_PART. Only these can be brought back.
"""

from __future__ import annotations

from datetime import datetime
from functools import partial

from django.conf import settings
from django.db import transaction
from django.db.models import Exists, OuterRef, Q, QuerySet

from pricing.catalogues import leases
from pricing.catalogues.missing import missing_rows
from pricing.catalogues.rows import staging
from pricing.file_coverage import Coverage
from pricing.listings import ending, services, state
from pricing.models import AnyOffer, CatalogueFile, CatalogueSettings, Listing, Merchant
from pricing.sale_states import EndReason, SaleState
from pricing.times import INSTANT

IS_MISSING = Q(missing_since__isnull=False)  # has an index
MAY_BE_IN_OTHER_PART = IS_MISSING & Q(reason=EndReason.MISSING_FROM_PART, last_price__isnull=False)


def review(file: CatalogueFile, *, now: datetime) -> None:
    """Forgets that the file's rows were missing. Unless it is a part, it also ends the listings that have stayed."""
    merchant = file.merchant
    if not Listing.objects.filter(IS_MISSING | Q(is_sent_apart=True), merchant=merchant).exists():
        return
    is_whole = file.coverage == Coverage.WHOLE
    _note_returned(file, is_whole=is_whole)

    end_kept = partial(missing_rows.end_since_missing, merchant, fenced=partial(leases.fenced, file), now=now)
    if file.coverage == Coverage.UNSURE:
        end_kept(missing_rows.select_kept(), EndReason.MISSING_FROM_PART)
    restore(merchant, now=now)  # the operator may have answered during the import
    if is_whole:
        rule_out_return(file, now=now)
    if is_whole and not file.read_with.keeps_missing_rows:
        end_kept(missing_rows.select_kept(), EndReason.MISSING)


def _note_returned(file: CatalogueFile, *, is_whole: bool) -> None:
    """Puts them back into the list. Only a whole one shows that a row is no longer sent apart."""
    source_ids = staging.find_returned(file.stage, file.merchant_id, is_whole=is_whole)
    for start in range(0, len(source_ids), settings.CATALOGUE_CHUNK):
        with leases.fenced(file):
            listings = ending.lock(file.merchant, source_ids[start : start + settings.CATALOGUE_CHUNK])
            for listing in listings:
                listing.in_file, listing.missing_since = True, None
                listing.is_sent_apart = listing.is_sent_apart and not is_whole
            state.save(listings)


def rule_out_return(file: CatalogueFile, *, now: datetime) -> None:
    """Keeps `restore` from bringing back prices that a whole list has lacked since, or that may have been misread."""
    doubted = Listing.objects.filter(MAY_BE_IN_OTHER_PART)
    missing_rows.end_since_missing(
        file.merchant, doubted, EndReason.MISSING, fenced=partial(leases.fenced, file), now=now
    )


def restore(merchant: Merchant, *, now: datetime) -> None:
    """Brings back the listings that short files have ended, once an operator has said that these files are parts."""
    if not CatalogueSettings.objects.filter(merchant=merchant, short_files=CatalogueSettings.ShortFiles.PARTS).exists():
        return
    # Rows that have stayed on sale until now are those of another part.
    missing_rows.select_kept().filter(merchant=merchant).update(is_sent_apart=True, missing_since=None)

    for since, chunk in missing_rows.in_chunks(Listing.objects.filter(MAY_BE_IN_OTHER_PART, merchant=merchant)):
        with transaction.atomic():
            services.put_back_on_sale(merchant, list(chunk), at=since + INSTANT, now=now)


def awaiting_answer() -> QuerySet[Listing]:
    """Selects the listings whose offers are unconfirmed until somebody says whether a short file was only a part."""
    offers = AnyOffer.objects.filter(merchant=OuterRef("merchant"), wine=OuterRef("wine"), terms=OuterRef("terms"))
    is_unconfirmed = Exists(offers.filter(state=SaleState.UNCONFIRMED))
    unanswered = Listing.objects.filter(merchant__catalogue_settings__short_files="")
    return unanswered.filter(MAY_BE_IN_OTHER_PART, is_unconfirmed).order_by()
