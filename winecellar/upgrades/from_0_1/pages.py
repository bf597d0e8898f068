"""Makes the pages private that 0.1.0 has published. Their listings have IDs such as `page/7`."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from django.db import transaction

from alerts.models import Alert, PageRequest
from alerts.pasted import upkeep
from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.following.pasted import documents, prices, publishing, services, stored
from pricing.following.pasted.bottles import read_bottle
from pricing.following.pasted.cleanup import WHOLE_PAGE_ID, whole_page_listings
from pricing.following.pasted.pins import Pin, Reading
from pricing.following.product_pages.product import PageProduct, Variant
from pricing.following.sources import services as sources
from pricing.listings.identifying import wines
from pricing.models import FollowedBottle, Listing, Merchant, PriceSource, Wine

FIRST_ALERT_WITHIN = timedelta(minutes=5)  # of a page's first reading


def make_pages_private(run: Run) -> None:
    Chunks(run).repeat(lambda: adopt_old_pages(now=database.now()), of="pages made private")


@transaction.atomic
def adopt_old_pages(*, now: datetime) -> int:
    """Makes the published pages of one wine private. Returns their number."""
    first = whole_page_listings().first()
    if first is None:
        return 0
    wine = first.wine
    listings = list(whole_page_listings().filter(wine=wine)) if wine else [first]
    pages = [_page_of(listing) for listing in listings]
    is_only_source = wine is not None and _came_from_pages(wine, [page for page in pages if page])
    # As they are now: taking a listing from its wine resets the alerts that its price has met.
    alerts = list(Alert.live.filter(wine=wine).order_by("pk"))
    has_moved: set[int] = set()
    for listing, page in zip(listings, pages, strict=True):
        user_ids = _find_pasters(page, alerts, is_only_source=is_only_source) if page else []
        for followed in _make_private(listing, user_ids, now=now):
            own = [alert for alert in alerts if alert.user_id == followed.user_id]
            upkeep.give_alerts(followed, own, keeps_originals=not is_only_source or followed.user_id in has_moved)
            has_moved.add(followed.user_id)
            FollowedBottle.objects.filter(pk=followed.pk).update(wants_other_shops=is_only_source)
    if wine and is_only_source:
        _unlist(wine, now=now)
    return len(listings)


def _find_pasters(page: PriceSource, alerts: Sequence[Alert], *, is_only_source: bool) -> list[int]:
    """Returns the IDs of the users who probably pasted this page.

    Requests are kept for only four days. After that, only an alert's time or shop ties it to the page.
    """
    requests = set(PageRequest.objects.filter(source=page).values_list("user", flat=True))
    since = page.followed_at or page.created_at

    def is_for_page(alert: Alert) -> bool:
        is_in_time = since <= alert.created_at and (is_only_source or alert.created_at < since + FIRST_ALERT_WITHIN)
        return alert.user_id in requests or alert.merchant_id == page.merchant_id or is_in_time

    return sorted({alert.user_id for alert in alerts if is_for_page(alert)})


def _page_of(listing: Listing) -> PriceSource | None:
    return PriceSource.objects.filter(pk=listing.source_id.removeprefix(documents.PREFIX)).first()


def _came_from_pages(wine: Wine, pages: Sequence[PriceSource]) -> bool:
    """Returns whether one of these pages added the wine, and nothing else has priced it since."""
    others = Merchant.objects.filter(all_offers__wine=wine).exclude(sources__in=pages)
    is_new = any(wine.created_at >= page.created_at for page in pages)
    return is_new and not others.exists() and not wine.listings.exclude(WHOLE_PAGE_ID).exists()


def _unlist(wine: Wine, *, now: datetime) -> None:
    """Takes a wine out of search and matching. It keeps its page, since cellars may have it."""
    Wine.objects.filter(pk=wine.pk).update(visibility=Wine.Visibility.UNLISTED)
    wines.describe(wines=[wine], now=now)


def _make_private(listing: Listing, user_ids: Collection[int], *, now: datetime) -> list[FollowedBottle]:
    """Takes a listing with its prices and picture from its wine, and gives each user a private bottle in its place."""
    page = _page_of(listing)
    if page is None or not (listing.currency or listing.merchant.currency):
        user_ids = ()
    else:
        page = services.lock_page(page.pk)
        PriceSource.objects.filter(pk=page.pk).update(wine=None, due_at=now)  # no alert moves with the listing
    pin = _pin_of(listing)
    bottle = read_bottle(pin.reading.product, pin.variant)
    heir = prices.add_private_wine(bottle, category=listing.category)
    has_prices = publishing.take_prices(listing, heir, now=now)
    Listing.objects.filter(pk=listing.pk).delete()
    bottles: list[FollowedBottle] = []
    for user_id in user_ids:
        assert page is not None
        columns = {"pin": stored.dump(pin), "details": stored.dump(bottle), "created_at": now}
        followed = FollowedBottle(user_id=user_id, source=page, host=services.find_host(page, now=now), **columns)
        if has_prices and not bottles:
            followed.private_wine = heir
            followed.save()
        else:
            publishing.make_private(followed, now=now)
            prices.record_price(followed, pin.variant, now=now)
        bottles.append(followed)
    if page and page.stopped_at and bottles:
        sources.check_now(source=page)  # marks them as missing
    return bottles


def _pin_of(listing: Listing) -> Pin:
    currency, in_stock = listing.currency or listing.merchant.currency, listing.price is not None
    variant = Variant(listing.title, listing.price, currency, in_stock, image_url=listing.image_url)
    product = PageProduct(listing.title, (variant,), variant, listing.producer, listing.category)
    return Pin(Reading(listing.url, product), variant, is_provisional=True)
