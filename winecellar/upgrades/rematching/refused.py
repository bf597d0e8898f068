"""Gives wines to the single bottles that earlier rules have refused, where their stored titles are enough for that.

Their offers are no arrivals, like those of a first import. The other rows are read with their merchant's next file.
"""

from __future__ import annotations

from itertools import islice

from django.db.models import Q, QuerySet

from jobs.scheduler.job import Run
from pricing.listings.identifying.known_producers import is_by_known_producer
from pricing.listings.scheduled_jobs import CHUNK, match_in_chunks
from pricing.models import Listing
from pricing.names.listed import read_listing
from pricing.names.products import is_wine
from winecellar.upgrades.rematching.titles import read_bottling

# Up to 0.5.0, “x 750 ml” was a pack of 750. Another reason may be about a column, which we do not store.
SIZE_TAKEN_FOR_PACK = Q(unclear="size: A pack has 1 to 144 bottles.", title__iregex=r"[x×]\s*[0-9]{3}")


def match_refused(run: Run) -> None:
    """Matches the refused listings that today's rules take for wine. Call it when all wines have been matched again."""
    refused = _list_refused()
    ids = iter([listing.pk for listing in refused.order_by("pk").iterator(CHUNK) if _is_wine_today(listing)])
    done = 0
    while chunk := list(islice(ids, CHUNK)):
        for count in match_in_chunks(refused.filter(pk__in=chunk), run, read=read_bottling):
            done += count
            run.progress(done, refused=done)


def _list_refused() -> QuerySet[Listing]:
    """Leaves out what an operator has set aside."""
    unlisted = Listing.objects.filter(wine=None, occurred_at__isnull=False, sent_wine_id="").exclude(pack__gt=1)
    return unlisted.filter(Q(set_aside_at__isnull=False, unclear="") | SIZE_TAKEN_FOR_PACK, hidden_at=None)


def _is_wine_today(listing: Listing) -> bool:
    by_title = read_listing(listing.title)
    if by_title.unclear or by_title.terms.is_case:
        return False
    listed = read_bottling(listing)
    verdict = is_wine(listed)
    return is_by_known_producer(listed) if verdict is None else verdict
