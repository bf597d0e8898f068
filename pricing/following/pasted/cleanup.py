"""Ends what no followed bottle needs any more. Bottles also vanish with their user's account."""

from __future__ import annotations

from datetime import datetime, timedelta

from django.db.models import Exists, OuterRef, Q, QuerySet

from pricing import labels
from pricing.following.pasted import documents, prices
from pricing.following.sources import services as sources
from pricing.models import FollowedBottle, Listing, PageHost, PriceSource, Wine

AT_ONCE = 100
HOST_RETENTION = timedelta(days=90)  # without a bottle or a decision
WHOLE_PAGE_ID = Q(source_id__regex=rf"^{documents.PREFIX}[0-9]+$")  # such as `page/7`, without a variant


def end_leftovers(*, now: datetime) -> int:
    """Returns the number of pages, listings, private wines and hosts that it has ended. Call it until that is 0."""
    bottles = FollowedBottle.objects
    pages = PriceSource.objects.filter(kind=PriceSource.Kind.PAGE, followed_at__isnull=False)
    listings = Listing.objects.filter(merchant__in=pages.values("merchant"), source_id__startswith=documents.PREFIX)
    listings = listings.filter(~Exists(bottles.filter(listing_id=OuterRef("source_id"))), price__isnull=False)
    unread = pages.filter(stopped_at=None, bottles=None).exclude(merchant__in=whole_page_listings().values("merchant"))
    count = 0
    for page in unread.only("kind")[:AT_ONCE]:
        sources.stop(source=page, now=now, reason=labels.NOBODY_FOLLOWS)
        count += 1
    for listing in listings.exclude(WHOLE_PAGE_ID)[:AT_ONCE]:
        prices.end_listing(listing.merchant, listing.source_id, now=now)
        count += 1
    wines = Wine.objects.filter(visibility=Wine.Visibility.PRIVATE, retired_at=None)
    count += wines.filter(~Exists(bottles.filter(private_wine=OuterRef("pk")))).update(retired_at=now)
    return count + PageHost.objects.filter(decision="", bottles=None, asked_at__lt=now - HOST_RETENTION).delete()[0]


def whole_page_listings() -> QuerySet[Listing]:
    """Returns the listings whose pages have no bottles until the job `private-pages` has converted them."""
    with_pages = PriceSource.objects.filter(kind=PriceSource.Kind.PAGE).values("merchant")
    of_pages = Listing.objects.filter(merchant__in=with_pages, source_id__startswith=documents.PREFIX)
    return of_pages.filter(WHOLE_PAGE_ID).order_by("pk")
