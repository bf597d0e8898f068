"""Finds the wine of a pasted address among the listings of a shop whose whole price list we get."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from django.db.models import QuerySet

from pricing.fetching.addresses import without_tracking
from pricing.following.pasted import documents
from pricing.following.product_pages.addresses import chosen_options, product_number, split_address, with_options
from pricing.following.product_pages.variants.woocommerce_form import OPTION_PREFIX, chosen_attributes
from pricing.following.sources import services
from pricing.models import Listing, Wine
from pricing.names.bottle_sizes import BOTTLE_ML

_COLLECTION = re.compile(r"/collections/[^/]+(?=/products/)")  # Shopify's pages also have addresses without it
VARIANT = "variant="  # Shopify's parameter for another size


def find_wine(address: str) -> Wine | None:
    """Returns the wine on a page of a shop whose whole price list we get, or None. Raises SourceRefusedError.

    WooCommerce does not put a visitor's choice into the address. So a variation counts only if the address names it.
    """
    address = services.read_address(address)
    listings = _find_listings(address)
    if any(chosen_attributes(listing.url) for listing in listings):
        listings = [listing for listing in listings if _names_variation(address, listing.url)]
    return listings[0].wine if listings else None


def find_wines(address: str) -> list[Wine]:
    """Returns the wines of all variants on a page: first the one that the address names, then standard bottles."""
    return [listing.wine for listing in _find_listings(address) if listing.wine]


def _find_listings(address: str) -> list[Listing]:
    path, query, variant = _split_address(address)
    if not (path or query):
        return []
    listings = Listing.objects.filter(
        merchant__in=services.merchants_at(address), wine__isnull=False, wine__retired_at=None
    ).exclude(source_id__startswith=documents.PREFIX)
    # All products of a shop may have one path, and then differ in their parameters. So only addresses are read first.
    near = listings.filter(url__regex=rf"{re.escape(path)}/?([?#]|$)") if path else listings.filter(url__contains=query)
    # A link may have parameters that the shop's list leaves out.
    is_same = {(path, query), (path, "")}.__contains__
    same = [pk for pk, url in near.values_list("pk", "url") if is_same(_split_address(url)[:2])]
    same += _find_combinations(listings, address)

    def rank(listing: Listing) -> tuple[bool, bool]:
        assert listing.wine is not None
        if chosen_options(listing.url):
            is_named = _names_combination(address, listing.url)
        elif chosen_attributes(listing.url):
            is_named = _names_variation(address, listing.url)
        else:
            variant_id = (listing.system_id or listing.source_id).rpartition("/")[2]
            is_named = variant in (variant_id, _split_address(listing.url)[2])
        return not is_named, listing.wine.size_ml != BOTTLE_ML

    return sorted(Listing.objects.filter(pk__in=same).select_related("wine").order_by("pk"), key=rank)


def _find_combinations(listings: QuerySet[Listing], address: str) -> list[int]:
    """Returns the listings of a PrestaShop product, each of which has an address of its own."""
    number = product_number(address)
    if not (number.isascii() and number.isdigit()):
        own_path = listings.filter(url__contains=f"{urlsplit(address).path}?group")
        return list(own_path.values_list("pk", flat=True))
    near = listings.filter(url__regex=rf"(/|id_product=){number}[-&]").values_list("pk", "url")
    return [pk for pk, url in near if chosen_options(url) and product_number(url) == number]


def _names_combination(address: str, link: str) -> bool:
    if options := chosen_options(address):
        return options.items() <= chosen_options(link).items()
    return split_address(address) == split_address(with_options(link, {}))


def _names_variation(address: str, link: str) -> bool:
    """Returns whether the address chooses all options of a WooCommerce variation."""
    options = chosen_attributes(link)
    return bool(options) and options.items() <= chosen_attributes(address).items()


def _split_address(url: str) -> tuple[str, str, str]:
    """Returns the path, the query and Shopify's variant, without what differs between links to the same page."""
    parts = urlsplit(url)
    parameters = without_tracking(parts.query)
    variant = next((each.removeprefix(VARIANT) for each in parameters if each.startswith(VARIANT)), "")
    query = "&".join(each for each in parameters if not each.startswith((VARIANT, OPTION_PREFIX)))
    return _COLLECTION.sub("", parts.path).rstrip("/"), query, variant
