"""Ends the listings whose rows a merchant's list lacks. The importer may repeat every step.

Such a listing is unconfirmed at once, and out of stock a week after its `missing_since`, by time alone. If an operator
has chosen to keep missing rows, it stays on sale, and has a `missing_since` too. What we download may be half written,
so a shop's or a link's row is out of stock once a second check has missed it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from django.conf import settings
from django.db.models import Exists, F, OuterRef, QuerySet
from django.utils import timezone

from jobs.scheduler.job import Run
from pricing.catalogues import leases
from pricing.catalogues.reports import changes
from pricing.events import FILE_ATTRIBUTE
from pricing.file_coverage import Coverage
from pricing.listings import ending, state
from pricing.models import AnyOffer, CatalogueFile, Listing, Merchant
from pricing.sale_states import EndReason, SaleState
from pricing.shop_systems.waits import list_waits
from pricing.times import INSTANT

Fenced = Callable[[], AbstractContextManager[Any]]  # opens a transaction, if we may still write
SOLD_OUT_AFTER = timedelta(days=7)  # a faulty export may take some days to mend


def begin(file: CatalogueFile, *, now: datetime) -> None:
    """Sells out the rows that left a week ago, so that their return is news. Call it before the file's rows."""
    _sell_out(file.merchant, missed_by=file.as_of - SOLD_OUT_AFTER, fenced=partial(leases.fenced, file), now=now)


def end_absent(file: CatalogueFile, source_ids: Sequence[str], *, now: datetime) -> None:
    """Ends the listings that a file lacks, as the merchant's settings require. Call it in a transaction."""
    if file.is_sent:
        _end_sent_rows(file, ending.lock(file.merchant, source_ids), now)
    else:
        _end_products(file, ending.lock(file.merchant, list_waits.drop_awaited(file, source_ids)), now)


def _end_sent_rows(file: CatalogueFile, listings: Sequence[Listing], now: datetime) -> None:
    reasons = {each.source_id: reason for each in listings if (reason := _find_reason(file, each))}
    staying = [listing for listing in listings if listing.source_id not in reasons]
    for listing in staying:
        listing.missing_since = None if listing.is_sent_apart else file.as_of
    reasons |= {listing.source_id: EndReason.REPLACED for listing in _find_replaced(file.merchant, staying, listings)}
    remove(file, listings, reasons, now=now)


def _find_reason(file: CatalogueFile, listing: Listing) -> EndReason | None:
    """Returns why a listing that a sent file lacks ends, or None if it stays on sale."""
    if file.sells_out_absent:
        return EndReason.MISSING if file.link_id and not file.read_with.is_correction else EndReason.NO_LONGER_LISTED
    if file.read_with.keeps_missing_rows:
        return None
    if file.coverage == Coverage.UNSURE:
        return EndReason.MISSING_FROM_PART if listing.state == SaleState.ON_SALE else EndReason.MISSING
    return None if listing.is_sent_apart else EndReason.MISSING


def _find_replaced(merchant: Merchant, staying: Sequence[Listing], missing: Sequence[Listing]) -> list[Listing]:
    """Returns those of the staying listings whose offer the file has under the same title and a newer ID."""
    wine_ids = {each.wine_id for each in staying if each.wine_id}
    if not wine_ids:
        return []
    listed = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids, in_file=True).order_by("pk")
    missing_ids = {each.pk for each in missing}
    newest = {(each.wine_id, each.terms, each.title): each.pk for each in listed if each.pk not in missing_ids}
    return [each for each in staying if newest.get((each.wine_id, each.terms, each.title), 0) > each.pk]


def _end_products(file: CatalogueFile, listings: Sequence[Listing], now: datetime) -> None:
    """Ends a followed shop's products. Its pages may change while we read them, so only a second absence is sure."""
    reasons = {}
    for listing in listings:
        if file.sells_out_absent and (listing.missing_since or file.read_with.is_correction):
            reasons[listing.source_id] = EndReason.NO_LONGER_LISTED
        elif listing.missing_since is None or listing.state == SaleState.ON_SALE:
            reasons[listing.source_id] = EndReason.MISSING_FROM_SHOP

    first_missed = [each for each in listings if reasons.get(each.source_id) is EndReason.MISSING_FROM_SHOP]
    for listing in first_missed:  # they stay in the list, so that the next one lacks them too
        listing.missing_since = file.as_of
        listing.details_digest = listing.price_digest = None
    ending.end_each(file.merchant, first_missed, reasons, **with_file(file, now))

    gone = [each for each in listings if reasons.get(each.source_id) is EndReason.NO_LONGER_LISTED]
    remove(file, gone, reasons, now=now)


def remove(
    file: CatalogueFile, listings: Sequence[Listing], reasons: Mapping[str, EndReason], *, now: datetime
) -> None:
    """Takes locked listings out of the merchant's list, and counts their offers in the file.

    `reasons` are by source ID. A listing without one stays on sale.
    """
    source_ids = [listing.source_id for listing in listings]
    on_sale_before = changes.find_listed_before(file, source_ids)
    by_state = defaultdict(list)
    for listing in listings:
        reason = reasons.get(listing.source_id)
        by_state[reason.state if reason else SaleState.ON_SALE].append(listing)
    for listing in by_state[SaleState.UNCONFIRMED]:
        listing.missing_since = file.as_of

    def end(listings: Sequence[Listing]) -> int:
        return ending.end_each(file.merchant, listings, reasons, leaves_list=True, **with_file(file, now))

    file.withdrawn += end([*by_state[SaleState.ON_SALE], *by_state[SaleState.OUT_OF_STOCK]])
    file.lapsed += end(by_state[SaleState.UNCONFIRMED])
    changes.note(file, source_ids, on_sale_before)


def with_file(file: CatalogueFile, now: datetime) -> dict[str, Any]:
    """Returns the arguments by which listings end with this file."""
    return {"at": file.as_of, "attributes": {FILE_ATTRIBUTE: str(file.pk)}, "now": now}


def select_kept() -> QuerySet[Listing]:
    """Selects the listings that have stayed on sale without their rows, and that nothing has confirmed since."""
    return Listing.objects.filter(state=SaleState.ON_SALE, is_sent_apart=False, occurred_at__lte=F("missing_since"))


def end_since_missing(
    merchant: Merchant, listings: QuerySet[Listing], reason: EndReason, *, fenced: Fenced, now: datetime
) -> None:
    """Ends these listings at the times when their rows left. So a price stays that the API has had since."""
    for since, chunk in in_chunks(listings.filter(merchant=merchant)):
        with fenced():
            ending.end(merchant, list(chunk), reason, at=since, now=now)


def sell_out_all(run: Run) -> None:
    """Marks the wines as out of stock whose rows left a week ago. A scheduled job."""
    now = timezone.now()
    missed_by = now - SOLD_OUT_AFTER
    for merchant in Merchant.objects.filter(pk__in=_select_gone(missed_by).values("merchant")):
        _sell_out(merchant, missed_by=missed_by, fenced=run.fenced, now=now)


def sell_out_missed_twice(file: CatalogueFile, *, missed_by: datetime, fenced: Fenced, now: datetime) -> None:
    """Sells out the rows that a link's imported file lacks, if an earlier check had missed them by that time too."""
    if file.link_id and file.sells_out_absent:
        _sell_out(file.merchant, missed_by=missed_by, fenced=fenced, now=now)


def _sell_out(merchant: Merchant, *, missed_by: datetime, fenced: Fenced, now: datetime) -> None:
    """Changes only unconfirmed offers without a listing on sale. Any other has had newer news than these rows."""
    of_offer = {"merchant": merchant, "wine": OuterRef("wine"), "terms": OuterRef("terms")}
    is_unconfirmed = Exists(AnyOffer.objects.filter(**of_offer, state=SaleState.UNCONFIRMED))
    ends_offer = is_unconfirmed & ~Exists(Listing.objects.filter(**of_offer, state=SaleState.ON_SALE))
    reason = EndReason.NO_LONGER_LISTED
    for since, chunk in in_chunks(_select_gone(missed_by).filter(merchant=merchant)):
        with fenced():
            listings = list(chunk.annotate(ends_offer=ends_offer))
            for listing in listings:
                state.leave_list(listing)
                listing.missing_since, listing.is_sent_apart = None, False
            ending.end_without_offer([each for each in listings if not each.ends_offer], reason, at=since + INSTANT)
            ending.end(merchant, [each for each in listings if each.ends_offer], reason, at=since + INSTANT, now=now)


def _select_gone(missed_by: datetime) -> QuerySet[Listing]:
    return Listing.objects.filter(missing_since__lte=missed_by).exclude(state=SaleState.ON_SALE)


def in_chunks(listings: QuerySet[Listing]) -> Iterator[tuple[datetime, QuerySet[Listing]]]:
    """Yields one merchant's listings whose rows left at the same time. Reading a chunk locks it."""
    by_time = defaultdict(list)
    missing = listings.filter(missing_since__isnull=False).order_by("missing_since", "source_id")
    for since, listing_id in missing.values_list("missing_since", "pk"):
        assert since is not None
        by_time[since].append(listing_id)
    locking = listings.select_for_update(of=("self",)).order_by("source_id")
    for since, listing_ids in by_time.items():
        for start in range(0, len(listing_ids), settings.CATALOGUE_CHUNK):
            yield (
                since,
                locking.filter(pk__in=listing_ids[start : start + settings.CATALOGUE_CHUNK], missing_since=since),
            )
