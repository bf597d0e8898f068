"""Reads what a merchant's page says of its last list: its changes, and the rows without an offer."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any, NamedTuple

from django.db.models import Exists, OuterRef, Q, QuerySet

from pricing import labels as pricing_labels
from pricing.catalogues.reports import changes
from pricing.catalogues.rows.problems import describe_unclear
from pricing.models import CatalogueFile, CatalogueRemark, HeldPrice, Listing
from pricing.money.amounts import format_money
from pricing.uploads import labels, unmatched_rows


class ChangedWine(NamedTuple):
    name: str
    wine_id: str
    price: str
    was: str


class ChangeGroup(NamedTuple):
    heading: str
    total: int
    wines: list[ChangedWine]


class RowWithoutOffer(NamedTuple):
    """An operator can say that a row that `is_doubted` is a wine, and which one if it `lacks_wine`."""

    listing_id: int
    name: str
    reason: str
    is_doubted: bool
    lacks_wine: bool


def list_changes(file: CatalogueFile) -> list[ChangeGroup]:
    groups = []
    for kind, heading in labels.HEADINGS.items():
        if stored := (file.changes or {}).get(kind):
            groups.append(ChangeGroup(heading, stored["count"], list(map(_show_change, stored["wines"]))))
    return groups


def _show_change(stored: dict[str, Any]) -> ChangedWine:
    price = format_money(Decimal(stored["price"]), stored["currency"])
    was = format_money(Decimal(stored["was"]), stored["currency"]) if stored["was"] else ""
    return ChangedWine(stored["name"], stored["wine_id"], price, was)


def select_without_offer(file: CatalogueFile) -> QuerySet[Listing]:
    """Returns the merchant's listed rows without an offer, those that are sold out last. Rejected ones have remarks."""
    held = HeldPrice.objects.filter(merchant=file.merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"))
    remarks = CatalogueRemark.objects.filter(file=file).exclude(kind=CatalogueRemark.Kind.ABSENT)
    listings = Listing.objects.filter(merchant=file.merchant_id, in_file=True).annotate(is_held=Exists(held))
    waits = Q(is_held=True) | ~Q(unclear="") | Q(wine=None, set_aside_at=None)
    without_offer = listings.filter(waits | Q(wine=None) | Q(price=None))
    return without_offer.exclude(source_id__in=remarks.values("source_id")).alias(waits=waits).order_by("-waits", "pk")


def explain(file: CatalogueFile, listings: Sequence[Listing]) -> Iterator[RowWithoutOffer]:
    """Yields each listing of `select_without_offer` with why it has no offer."""
    noted = (file.changes or {}).get(changes.UNCLEAR, {})
    unmatched = [listing for listing in listings if listing.wine_id is None and not listing.hidden_at]
    items = [unmatched_rows.describe_listing(file, listing) for listing in unmatched]
    of_matcher = dict(zip(unmatched, unmatched_rows.find_reasons(file, items), strict=True))
    for listing in listings:
        name = changes.name_listing(*(getattr(listing, field) for field in changes.NAME_FIELDS))
        reason = noted.get(listing.source_id) or _find_reason(listing, of_matcher.get(listing, ""))
        is_doubted = reason in unmatched_rows.DOUBTS and not listing.unclear
        lacks_wine = is_doubted or reason in (labels.NOT_MATCHED, pricing_labels.ADDING_WINES_OFF)
        yield RowWithoutOffer(listing.pk, name, labels.reword(reason), is_doubted, lacks_wine)


def _find_reason(listing: Listing, of_matcher: str) -> str:
    if listing.wine_id is None and listing.hidden_at:
        return labels.SET_ASIDE
    if of_matcher or listing.unclear:
        return describe_unclear(of_matcher or listing.unclear)[1]
    if listing.price is None:
        return labels.NOT_ON_SALE
    return labels.NOT_MATCHED if listing.wine_id is None else labels.PRICE_HELD
