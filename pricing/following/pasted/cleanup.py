"""Ends and deletes what no followed bottle needs any more. Bottles also vanish with their user's account.

An address can say who pasted it, and the name of a private wine is what its user typed. So neither is kept. The history
of prices stays, since it has only IDs and amounts.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

from django.db.models import Exists, OuterRef, Q, QuerySet

from pricing import labels
from pricing.following.pasted import documents, prices
from pricing.following.product_pages.addresses import without_extras
from pricing.following.sources import services as sources
from pricing.models import (
    AnyOffer,
    FollowedBottle,
    HeldPrice,
    Listing,
    PageHost,
    PastedPage,
    PriceSource,
    RawBody,
    Wine,
    WinePicture,
)

AT_ONCE = 100
HOST_RETENTION = timedelta(days=90)  # without a bottle or a decision
WHOLE_PAGE_ID = Q(source_id__regex=rf"^{documents.PREFIX}[0-9]+$")  # such as `page/7`, without a variant


def end_leftovers(*, requested_pages: QuerySet[Any], now: datetime) -> int:
    """Does one chunk in the caller's transaction, and returns its size. Call it until that is 0.

    `requested_pages` selects the IDs of the pages that users have pasted lately, and may still confirm.
    """
    unfollowed = PastedPage.objects.filter(~Exists(FollowedBottle.objects.filter(source=OuterRef("pk"))))
    unfollowed = unfollowed.exclude(merchant__in=whole_page_listings().values("merchant"))
    return (
        _end_listings(now)
        or _stop_pages(unfollowed.followed(), now)
        or _forget_pages(unfollowed.exclude(pk__in=requested_pages), now)
        or _forget_private_wines(now)
        or _delete_hosts(now)
    )


def whole_page_listings() -> QuerySet[Listing]:
    """Returns the listings whose pages have no bottles until the job `private-pages` has converted them."""
    return prices.page_listings().filter(WHOLE_PAGE_ID).order_by("pk")


def _end_listings(now: datetime) -> int:
    is_followed = Exists(FollowedBottle.objects.filter(listing_id=OuterRef("source_id")))
    listings = prices.page_listings().filter(~is_followed, price__isnull=False).exclude(WHOLE_PAGE_ID)[:AT_ONCE]
    for listing in listings:
        prices.end_listing(listing.merchant, listing.source_id, now=now)
    return len(listings)


def _stop_pages(unwanted: QuerySet[PastedPage], now: datetime) -> int:
    pages = _lock(unwanted)
    for page in pages:
        sources.stop(source=page, now=now, reason=labels.NOBODY_FOLLOWS)
    return len(pages)


def _forget_pages(unwanted: QuerySet[PastedPage], now: datetime) -> int:
    """Deletes pages with all that has their addresses. One that an operator has blocked stays, without its shop."""
    pages = _lock(unwanted.exclude(is_blocked=True, merchant=None))
    delete_evidence(pages)
    for page in pages:
        delete_listings(page, now)
        if page.is_blocked:
            _keep_only_block(page)
        else:
            page.delete()
    return len(pages)


def _lock(pages: QuerySet[PastedPage]) -> list[PastedPage]:
    """Locks some of the pages. A second statement leaves out those that a user has pasted or confirmed meanwhile."""
    locked = pages.select_for_update(of=("self",), skip_locked=True).order_by("pk")[:AT_ONCE]
    return list(pages.filter(pk__in=list(locked.values_list("pk", flat=True))).order_by("pk").defer("cached_pages"))


def delete_evidence(pages: Sequence[PastedPage]) -> None:
    page_ids = {page.pk for page in pages}
    merchant_ids = {page.merchant_id for page in pages if page.merchant_id}
    bodies = RawBody.objects.filter(merchant__in=merchant_ids, source=documents.SYSTEM).values_list("pk", "body")
    RawBody.objects.filter(pk__in=[pk for pk, body in bodies if documents.page_of(bytes(body)) in page_ids]).delete()


def delete_listings(page: PastedPage, now: datetime) -> None:
    """Ends and deletes the listings of a pasted page.

    The public offers that link to the page get the link of another listing of their wine at that shop, or none.
    """
    if page.merchant is None:
        return
    of_shop = Listing.objects.filter(merchant=page.merchant)
    of_page = prices.listings_of(page)
    links = {page.address}
    for listing in of_page:
        prices.end_listing(page.merchant, listing.source_id, now=now)
        links.add(listing.url)
    of_page.delete()

    links -= {"", *of_shop.filter(url__in=links).values_list("url", flat=True)}  # other listings have them too
    HeldPrice.objects.filter(merchant=page.merchant, url__in=links).delete()
    linking = AnyOffer.objects.filter(merchant=page.merchant, url__in=links)
    for offer in linking.exclude(wine__visibility=Wine.Visibility.PRIVATE).order_by("wine"):
        other = of_shop.filter(wine=offer.wine_id, terms=offer.terms, price__isnull=False).first()
        offer.url = other.url if other else ""
        offer.save(update_fields=["url"])


def _keep_only_block(page: PastedPage) -> None:
    address = without_extras(page.address)
    if PriceSource.objects.filter(address=address).exclude(pk=page.pk).exists():
        address += f"#{page.pk}"  # addresses are unique, and pages are compared without this part
    PastedPage.objects.filter(pk=page.pk).update(address=address, merchant=None, product=None, cached_pages=b"")


def _forget_private_wines(now: datetime) -> int:
    """Retires and blanks the private wines without a bottle. Their rows stay for the history and the events."""
    is_followed = Exists(FollowedBottle.objects.filter(private_wine=OuterRef("pk")))
    unfollowed = Wine.objects.filter(~is_followed, visibility=Wine.Visibility.PRIVATE)
    named = unfollowed.exclude(name=labels.DELETED_WINE, producer="", retired_at__isnull=False)
    wine_ids = list(named.select_for_update(no_key=True).order_by("pk").values_list("pk", flat=True)[:AT_ONCE])
    wines = Wine.objects.filter(pk__in=wine_ids)
    wines.filter(retired_at=None).update(retired_at=now)
    wines.update(name=labels.DELETED_WINE, producer="", country="", region="")
    AnyOffer.objects.filter(wine__in=wine_ids).update(url="", image_url="")
    HeldPrice.objects.filter(wine__in=wine_ids).delete()
    WinePicture.objects.filter(wine__in=wine_ids).delete()
    return len(wine_ids)


def _delete_hosts(now: datetime) -> int:
    deleted, _ = PageHost.objects.filter(decision="", bottles=None, asked_at__lt=now - HOST_RETENTION).delete()
    return deleted
