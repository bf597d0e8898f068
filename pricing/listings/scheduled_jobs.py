"""Matches the listings that wait for a wine, and deletes those that their shops no longer sell."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import groupby

from django.conf import settings
from django.db.models import F, Q, QuerySet

from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.listings import recording, state
from pricing.listings.identifying.shop_listings import assume_all_listed
from pricing.models import Listing
from pricing.names.listed import ListedPrice, ListingDetails, read_listing, with_terms_of_title
from pricing.sale_states import EndReason

CHUNK = 500
LAST_FILE = recording.FileContext(find_listed=assume_all_listed)
ReadListing = Callable[[Listing], ListingDetails]


def match_waiting(run: Run) -> None:
    """Gives the waiting listings of a merchant their wines, once an operator lets it add wines. A scheduled job."""
    done = 0
    for count in match_in_chunks(waiting_listings().filter(unclear=""), run):
        done += count
        run.progress(done)


def waiting_listings() -> QuerySet[Listing]:
    """Returns the single bottles without a wine whose merchants may add one."""
    unmatched = Listing.objects.filter(wine=None, occurred_at__isnull=False, set_aside_at=None, sent_wine_id="")
    unmatched = unmatched.exclude(state.IS_UNPUBLISHED)
    return unmatched.filter(merchant__adds_wines=True).exclude(name="").exclude(pack__gt=1)


def match_in_chunks(rows: QuerySet[Listing], run: Run, *, read: ReadListing | None = None) -> Iterator[int]:
    """Matches these listings again, as `read` describes them. Yields the size of each chunk that it has committed."""
    last_id = 0
    while ids := list(rows.filter(pk__gt=last_id).order_by("pk").values_list("pk", "merchant")[:CHUNK]):
        # One merchant at a time, since its transaction holds the lock for new wines.
        chunk = [pk for pk, _ in next(groupby(ids, key=lambda row: row[1]))[1]]
        with run.fenced():
            locked = rows.filter(pk__in=chunk).select_for_update(of=("self",)).select_related("merchant")
            confirmed = locked.annotate(confirmed_at=F("merchant__catalogue_settings__as_of"))
            _match(list(confirmed.order_by("source_id")), read or _read_again, database.now())
        last_id = chunk[-1]
        yield len(chunk)


def delete_old_unmatched(now: datetime) -> int:
    """Deletes a chunk of old, unmatched listings that their shops no longer sell."""
    before = read_downtimes().before(now, settings.UNCLEAR_LISTING_RETENTION)
    old = Listing.objects.filter(
        wine=None, set_aside_at=None, created_at__lt=before, price=None, occurred_at__lt=before
    )
    # A sold-out product in a current list would come back with the next one.
    old = old.filter(Q(in_file=False) | Q(merchant__catalogue_settings__as_of__lt=before))
    chunk = list(old.order_by("created_at").values_list("pk", flat=True)[:CHUNK])
    Listing.objects.filter(pk__in=chunk, price=None, wine=None).delete()
    return len(chunk)


def _match(listings: Sequence[Listing], read: ReadListing, now: datetime) -> None:
    """Records the last prices of one merchant's locked listings again."""
    if not listings:
        return
    prices = []
    for each in listings:
        listed, at = with_terms_of_title(read(each)), state.last_update(each)
        assert at is not None  # those without data do not wait
        state.set_details(each, listed)
        each.set_aside_at = None
        price = ListedPrice(each.source_id, listed, each.price, each.currency, at)
        prices.append(replace(price, quantity=each.quantity, ends_at=each.ends_at))
    state.save(listings)
    file = LAST_FILE if listings[0].in_file else recording.NO_FILE
    reasons = {each.source_id: EndReason.read(each.reason, each.state) for each in listings if each.reason}
    recording.record_prices(
        merchant=listings[0].merchant, prices=prices, unpriced=reasons, attributes={}, now=now, file=file
    )


def _read_again(listing: Listing) -> ListingDetails:
    stored = state.listing_details(listing)
    if not stored.unclear:
        return stored
    size = f"{stored.packing.pack} x {stored.packing.size_ml} ml" if stored.packing else ""
    vintage = str(stored.vintage.year or "NV") if stored.vintage else ""
    read = read_listing(stored.title, size=size, vintage=vintage, is_vintage_selected=True)
    return replace(stored, name=read.name, vintage=read.vintage, packing=read.packing, unclear=read.unclear)
