"""Notes by name what a merchant's file has changed: its new, cheaper, dearer and gone wines.

It compares each row with the merchant's own earlier row, so the prices are those of the list, also for a case.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from decimal import Decimal
from itertools import islice
from typing import Any, NamedTuple

from django.db.models import Q
from django.db.models.functions import Coalesce

from pricing.file_coverage import Coverage
from pricing.models import CatalogueFile, Listing
from pricing.names.bottle_sizes import BOTTLE_ML, format_volume
from pricing.names.display_names import with_producer
from pricing.sale_states import EndReason, SaleState

NEW, CHEAPER, DEARER, GONE, UNCLEAR = "new", "cheaper", "dearer", "gone", "unclear"  # the keys of `file.changes`
MAX_NAMED = 200  # of each kind; the others are only counted
NAME_FIELDS = ("title", "producer", "vintage", "size_ml", "pack")


class OnSale(NamedTuple):
    """A listing with a wine and a price."""

    name: str
    wine_id: str
    price: Decimal
    currency: str


def name_listing(title: str, producer: str, vintage: int | None, size_ml: int | None, pack: int | None) -> str:
    """Returns what a person needs to find a listing's row. Takes the NAME_FIELDS."""
    name = with_producer(title, producer)
    if vintage and str(vintage) not in name:
        name = f"{name} {vintage}"
    if size_ml and pack and pack > 1:
        return f"{name}, {pack} × {format_volume(size_ml)}"
    if size_ml and size_ml != BOTTLE_ML:
        return f"{name}, {format_volume(size_ml)}"
    return name


def find_names(merchant_id: str, source_ids: Collection[str]) -> dict[str, str]:
    listings = Listing.objects.filter(merchant=merchant_id, source_id__any_of=source_ids)
    return {source_id: name_listing(*fields) for source_id, *fields in listings.values_list("source_id", *NAME_FIELDS)}


def find_listed_before(file: CatalogueFile, source_ids: Collection[str]) -> dict[str, OnSale]:
    """Returns those of the listings that are on sale, or were until their merchant fell silent."""
    return _find(file, source_ids, Q(state=SaleState.ON_SALE) | Q(reason=EndReason.MERCHANT_SILENT))


def _find(file: CatalogueFile, source_ids: Collection[str], condition: Q) -> dict[str, OnSale]:
    """Asks nothing for a followed shop, which has no such page."""
    if not file.is_sent or file.coverage == Coverage.LATE:
        return {}
    listings = Listing.objects.filter(merchant=file.merchant_id, source_id__any_of=source_ids, unclear="")
    on_sale = listings.filter(condition, wine__isnull=False)
    found = {}
    for source_id, wine_id, price, currency, *fields in on_sale.values_list(
        "source_id", "wine", Coalesce("price", "last_price"), "currency", *NAME_FIELDS
    ):
        found[source_id] = OnSale(name_listing(*fields), wine_id, price, currency)
    return found


def note(file: CatalogueFile, source_ids: Sequence[str], before: Mapping[str, OnSale]) -> None:
    """Adds to `file.changes` how these listings differ from `before`, which `find_listed_before` has returned."""
    after = _find(file, source_ids, Q(state=SaleState.ON_SALE))
    for source_id in source_ids:
        _note_listing(file, before.get(source_id), after.get(source_id))


def compare(file: CatalogueFile, before: Mapping[int, OnSale], after: Mapping[int, OnSale]) -> None:
    """Adds to `file.changes` how two lists differ, which are given by listing."""
    for listing_id in {**after, **before}:
        _note_listing(file, before.get(listing_id), after.get(listing_id))


def _note_listing(file: CatalogueFile, old: OnSale | None, new: OnSale | None) -> None:
    if old and new and old.wine_id == new.wine_id:
        if new.currency == old.currency and new.price != old.price:
            _add(file, CHEAPER if new.price < old.price else DEARER, new, was=old.price)
        return
    if old:
        _add(file, GONE, old)
    if new:
        _add(file, NEW, new)


def continue_report(file: CatalogueFile, last: CatalogueFile | None) -> None:
    """Lets a copy that corrects nothing begin with the changes of its list."""
    if file.is_copy and last and last.sha256 == file.sha256 and not file.read_with.is_correction:
        file.changes = {kind: noted for kind, noted in (last.changes or {}).items() if kind != UNCLEAR}


def note_unclear(file: CatalogueFile, reasons: Mapping[str, str]) -> None:
    """Notes why rows have no offer whose listings do not say so, since they keep their earlier details."""
    if reasons and file.is_sent:
        file.changes = file.changes or {}
        noted = file.changes.setdefault(UNCLEAR, {})
        noted.update(islice(reasons.items(), max(MAX_NAMED - len(noted), 0)))


def _add(file: CatalogueFile, kind: str, listing: OnSale, *, was: Decimal | None = None) -> None:
    file.changes = file.changes or {}
    of_kind: dict[str, Any] = file.changes.setdefault(kind, {"count": 0, "wines": []})
    of_kind["count"] += 1
    if len(of_kind["wines"]) < MAX_NAMED:
        of_kind["wines"].append({**listing._asdict(), "price": str(listing.price), "was": was and str(was)})
