"""Finds the missing rows that a file may have under another ID and title, so that they do not count as sold out.

Only a row that has come since can be such a row. One that stood beside the missing row is another product.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator
from datetime import datetime
from typing import NamedTuple

from django.conf import settings
from django.db.models import Exists, F, OuterRef, QuerySet

from pricing.catalogues import leases, staging
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.rows import RawRow
from pricing.models import AnyOffer, CatalogueFile, CatalogueRemark, Listing
from pricing.names.keys import Keys, make_keys
from pricing.names.likeness import Likeness, compare
from pricing.names.listed import read_listing
from pricing.names.wine_names import WineName, read_wine


class _RowOfBottle(NamedTuple):
    """Unknown facts are None. A rejected row has no listing, and so no `created_at`."""

    source_id: str
    title: str
    producer: str
    vintage: int | None
    size_ml: int | None
    wine_id: str | None = None
    created_at: datetime | None = None

    @property
    def name(self) -> WineName:
        return read_wine(read_listing(self.title).name, producer=self.producer)

    @property
    def keys(self) -> Keys:
        return make_keys(self.name, year=None, size_ml=0, gtin="", lwin="")


class NewRows:
    """Holds the rows of a file that we have rejected, or whose listings were created after `since`."""

    def __init__(self, file: CatalogueFile, since: datetime) -> None:
        self.file = file
        self.untitled: set[str] = set()  # we could read only their IDs
        self.by_key: dict[int, list[_RowOfBottle]] = defaultdict(list)
        for count, row in enumerate(_load_new(file, since), 1):
            if count % settings.CATALOGUE_CHUNK == 0:
                leases.renew(file)
            if row.title:
                for key in row.keys.stored:
                    self.by_key[key].append(row)
            elif row.created_at is None:
                self.untitled.add(row.source_id)

    def find_reworded(self, source_ids: Collection[str], *, since: datetime, earlier: CatalogueFile | None) -> set[str]:
        """Returns those of the rows that may be among the new ones. They left at `since`, after the `earlier` list."""
        remarks = CatalogueRemark.objects.filter(file=earlier).exclude(kind=CatalogueRemark.Kind.ABSENT)
        rejected_before = set(remarks.values_list("source_id", flat=True))

        def has_come_since(row: _RowOfBottle) -> bool:
            return row.source_id not in rejected_before and (row.created_at is None or row.created_at >= since)

        reworded = set()
        for old in _load_lapsed(self.file.merchant_id, source_ids):
            similar = (new for key in old.keys.sought for new in self.by_key.get(key, ()))
            if self.untitled - rejected_before or any(has_come_since(new) and _is_alike(old, new) for new in similar):
                reworded.add(old.source_id)
        return reworded


def _is_alike(old: _RowOfBottle, new: _RowOfBottle) -> bool:
    """Returns whether they may be one product. A row that has got no wine may also have a word more or less."""
    if new.vintage not in (None, old.vintage) or new.size_ml not in (None, old.size_ml):
        return False
    return compare(old.name, new.name) >= (Likeness.DOUBTFUL if new.wine_id else Likeness.RELATED)


def _load_new(file: CatalogueFile, since: datetime) -> Iterator[_RowOfBottle]:
    yield from _load(Listing.objects.filter(merchant=file.merchant_id, in_file=True, created_at__gte=since))
    for source_id, title, producer, vintage, size in staging.find_rows_without_listing(file.stage, file.merchant_id):
        listed = read_details(RawRow(0, source_id, title, size, vintage))
        year = listed.vintage.year if listed.vintage else None
        size_ml = listed.packing.size_ml if listed.packing else None
        yield _RowOfBottle(source_id, title, producer, year, size_ml)


def _load_lapsed(merchant_id: str, source_ids: Collection[str]) -> Iterator[_RowOfBottle]:
    """Leaves out the listings whose offer another row has taken over, since that offer stays anyway."""
    lapsed = AnyOffer.objects.filter(
        merchant=merchant_id, wine=OuterRef("wine"), terms=OuterRef("terms"), withdrawn_at=F("lapsed_at")
    )
    return _load(Listing.objects.filter(Exists(lapsed), merchant=merchant_id, source_id__any_of=source_ids))


def _load(listings: QuerySet[Listing]) -> Iterator[_RowOfBottle]:
    return map(_RowOfBottle._make, listings.order_by().values_list(*_RowOfBottle._fields))
