"""Lists the products whose prices we cannot read on their pages, with the reason, for pages of shops and alerts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from django.db.models import Exists, F, OuterRef, Q, QuerySet

from pricing.constants import PAGE_PREFIX
from pricing.following.product_pages.variants.listing_details import to_title
from pricing.following.shops.sitemap.products import PageListing, listing_id, load_listings, page_of_listing
from pricing.models import AnyOffer, FollowedBottle, Listing, PriceSource, SitemapPage
from pricing.sale_states import SaleState


@dataclass(frozen=True, slots=True)
class UnreadPrice:
    name: str
    url: str
    reason: str  # a whole sentence


@dataclass(frozen=True, slots=True)
class UnreadWinePrice(UnreadPrice):
    wine_id: str
    merchant_id: str
    shop: str


def pages_of_shop(source: PriceSource) -> QuerySet[SitemapPage]:
    """Returns the pages that have such products, for `on_pages`."""
    return _pages_with_doubts().filter(source=source).order_by("url")


def on_pages(pages: Iterable[SitemapPage]) -> list[UnreadPrice]:
    return [
        UnreadPrice(to_title(listing.name), listing.url or page.url, listing.doubt)
        for page in pages
        for listing in _listings_in_doubt(page)
    ]


def of_wines(wine_ids: Iterable[str], *, user_id: int) -> list[UnreadWinePrice]:
    """Takes IDs or a subquery. Leaves out the pages that this user has pasted, whose bottles give the reason."""
    bottles = FollowedBottle.objects.filter(source__merchant=OuterRef("merchant"), listing_id=OuterRef("source_id"))
    missing = bottles.filter(missing_since__isnull=False, source__stopped_at=None)
    offers = AnyOffer.objects.filter(wine=OuterRef("wine"), merchant=OuterRef("merchant"), terms=OuterRef("terms"))
    has_lapsed = Exists(offers.filter(state=SaleState.UNCONFIRMED))
    is_pasted = Exists(missing) & has_lapsed & ~Exists(bottles.filter(user=user_id))
    listings = list(
        Listing.objects.filter(Q(source_id__startswith=PAGE_PREFIX, price=None) | is_pasted, wine__in=wine_ids)
        .annotate(shop=F("merchant__name"), missing_reason=missing.values("missing_reason")[:1])
        .order_by("shop", "title")
    )
    doubts = _load_doubts(listings)
    unread = []
    for listing in listings:
        reason = listing.missing_reason or doubts.get((listing.merchant_id, listing.source_id))
        if reason and listing.wine_id:
            unread.append(
                UnreadWinePrice(listing.title, listing.url, reason, listing.wine_id, listing.merchant_id, listing.shop)
            )
    return unread


def list_reasons_of_wines() -> list[tuple[str, str]]:
    """Returns the merchant's ID and the reason for each such wine of the shops that we check."""
    merchant_ids = _pages_with_doubts().filter(source__paused_at=None).values("source__merchant")
    unpriced = Listing.objects.filter(merchant__in=merchant_ids, source_id__startswith=PAGE_PREFIX, price=None)
    listings = list(unpriced.exclude(wine=None).only("merchant", "source_id"))
    doubts = _load_doubts(listings)
    keys = ((listing.merchant_id, listing.source_id) for listing in listings)
    return [(key[0], doubts[key]) for key in keys if key in doubts]


def _load_doubts(listings: Sequence[Listing]) -> dict[tuple[str, str], str]:
    """Returns the reasons by merchant and source ID."""
    keys = {page_of_listing(listing.source_id) for listing in listings}
    merchant_ids = {listing.merchant_id for listing in listings}
    pages = _pages_with_doubts().filter(source__merchant__in=merchant_ids, url_hash__in=keys)
    return {
        (page.merchant_id, listing_id(page.url_hash, listing)): listing.doubt
        for page in pages.annotate(merchant_id=F("source__merchant"))
        for listing in _listings_in_doubt(page)
    }


def _pages_with_doubts() -> QuerySet[SitemapPage]:
    return SitemapPage.objects.filter(doubts__isnull=False, source__stopped_at=None).exclude(doubts={})


def _listings_in_doubt(page: SitemapPage) -> Iterator[PageListing]:
    return (listing for listing in load_listings(page.products, page.taxes, page.doubts, page.tags) if listing.doubt)
