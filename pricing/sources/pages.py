"""Adds the page of a single bottle, and finds its wine or listing. page_checks.py reads the page."""

from __future__ import annotations

import re
from datetime import datetime
from urllib.parse import urlsplit

from django.db import transaction

from jobs.outbox import publish
from pricing.feeds.shops import product_page
from pricing.listings.bottle_sizes import BOTTLE_ML
from pricing.models import Listing, PriceSource, Wine
from pricing.sources import services
from pricing.sources.services import SourceRefusedError

_COLLECTION = re.compile(r"/collections/[^/]+(?=/products/)")  # Shopify's pages also have addresses without it
VARIANT = "variant="  # Shopify's parameter for another size


def add_page(*, address: str, now: datetime) -> PriceSource:
    """Returns the source of a page, and queues its download unless we know its wine. Raises SourceRefusedError."""
    address = services.read_address(address)
    with transaction.atomic():
        source, _ = PriceSource.objects.get_or_create(address=address, defaults={"kind": PriceSource.Kind.PAGE})
        lock_source(source)
        source.refresh_from_db()
        if source.kind != PriceSource.Kind.PAGE:
            raise SourceRefusedError("This is the address of a shop. Paste the address of a single bottle’s page.")
        if source.followed_at and not (source.stopped_at or source.error):
            return source
        wine = find_wine(address)
        PriceSource.objects.filter(pk=source.pk).update(
            stopped_at=None, error="", failures=0, wine=wine or source.wine, checked_at=now if wine else None
        )
        if wine is None:
            publish([services.check_command(source)])
        source.refresh_from_db()
    return source


def find_wine(address: str) -> Wine | None:
    """Returns the wine on a page of a shop whose whole price list we get, or None. Raises SourceRefusedError."""
    address = services.read_address(address)
    path, query, variant = _split_address(address)
    if not (path or query):
        return None
    listings = Listing.objects.filter(
        merchant__in=services.merchants_at(address), wine__isnull=False, wine__retired_at=None
    ).exclude(source_id__startswith=product_page.PREFIX)
    # All products of a shop may have one path, and then differ in their parameters. So only addresses are read first.
    near = listings.filter(url__regex=rf"{re.escape(path)}/?([?#]|$)") if path else listings.filter(url__contains=query)
    # A link may have parameters that the shop's list leaves out.
    is_same = {(path, query), (path, "")}.__contains__
    same = [pk for pk, url in near.values_list("pk", "url") if is_same(_split_address(url)[:2])]

    def rank(listing: Listing) -> tuple[bool, bool]:
        assert listing.wine is not None
        variants = (listing.source_id.rpartition("/")[2], _split_address(listing.url)[2])
        return variant not in variants, listing.wine.size_ml != BOTTLE_ML

    found = min(Listing.objects.filter(pk__in=same).select_related("wine").order_by("pk"), key=rank, default=None)
    return found.wine if found else None


def _split_address(url: str) -> tuple[str, str, str]:
    """Returns the path, the query and Shopify's variant, without what differs between links to the same page."""
    parts = urlsplit(url)
    parameters = services.without_tracking(parts.query)
    variant = next((each.removeprefix(VARIANT) for each in parameters if each.startswith(VARIANT)), "")
    query = "&".join(each for each in parameters if not each.startswith(VARIANT))
    return _COLLECTION.sub("", parts.path).rstrip("/"), query, variant


def find_listing(source: PriceSource) -> Listing | None:
    listing_id = product_page.source_id(source.pk)
    return Listing.objects.select_related("merchant").filter(merchant=source.merchant_id, source_id=listing_id).first()


def lock_source(source: PriceSource) -> None:
    """Locks the source first, so that a user who adds the page now either waits for its wine or is found waiting."""
    PriceSource.objects.select_for_update(of=("self",)).get(pk=source.pk)
