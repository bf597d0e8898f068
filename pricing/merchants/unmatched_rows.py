"""Asks the matcher why rows of a merchant's list get no wine, and takes an operator's word that a row is one."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from django.db import transaction

from pricing import labels as pricing_labels
from pricing.catalogues.rows.row_source import asks_about_cases
from pricing.listings import services as listing_services
from pricing.listings.identifying import identify, wine_store
from pricing.listings.identifying.identify import Identifier, Item
from pricing.listings.identifying.shop_listings import assume_all_listed
from pricing.merchants import labels
from pricing.models import CatalogueFile, Listing
from pricing.previews.labels import reword

# An operator knows better than we do whether these reasons are true.
DOUBTS = (pricing_labels.NOT_A_WINE, pricing_labels.MAYBE_NOT_A_WINE, pricing_labels.MAYBE_MIXED_CASE)


class NotListedError(Exception):
    """The row gets no wine all the same. The message says why."""


def find_reasons(file: CatalogueFile, items: Sequence[Item]) -> list[str]:
    """Returns why each item would get no wine today, or "". Changes nothing."""
    if not items:
        return []
    found = Identifier(file.merchant, now=file.as_of, in_file=assume_all_listed).identify(items)
    return [each.unlisted or each.unmatched for each in found]


def describe_listing(file: CatalogueFile, listing: Listing) -> Item:
    return identify.item_of(listing)._replace(is_case_stated=asks_about_cases(file))


def confirm_wine(file: CatalogueFile, *, listing_id: int, by: str, now: datetime) -> Listing:
    """Gives a row of the file's merchant a known or a new wine, and publishes its price. Raises NotListedError."""
    with transaction.atomic():
        rows = Listing.objects.select_for_update(of=("self",)).select_related("merchant")
        listing = rows.filter(pk=listing_id, merchant=file.merchant_id, in_file=True).first()
        if listing is None:
            raise NotListedError(labels.ROW_GONE)
        if listing.wine_id:
            return listing

        identify.lock()
        identifier = Identifier(file.merchant, now=now, in_file=assume_all_listed)
        [found] = identifier.identify([describe_listing(file, listing)._replace(is_said_to_be_wine=True)])
        if found.wine is None:
            reason = (found.unlisted or found.unmatched).removeprefix("size: ")
            raise NotListedError(labels.STILL_NO_WINE.format(name=listing.title, reason=reword(reason)))

        wine_store.save_wines(identifier.changes)
        wine_store.remember(identifier.changes, now=now)
        try:
            listing_services.match(listing_id=listing.pk, wine_id=found.wine.id, by=by, now=now)
        except listing_services.MismatchError as error:  # the wine was merged or retired just now
            raise NotListedError(labels.STILL_NO_WINE.format(name=listing.title, reason=error)) from None
    return listing
