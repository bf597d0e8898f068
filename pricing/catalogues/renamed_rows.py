"""Finds the missing rows that a file may have under another ID, so that they do not count as sold out."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from pricing.catalogues import staging
from pricing.models import CatalogueFile, Listing

MARKS = ",;:"  # may follow a title that has gained words
YEAR_LENGTH = 4


class _NamedBottle(NamedTuple):
    title: str
    producer: str
    size_ml: int | None
    pack: int | None


class _StoredRow(NamedTuple):
    product: _NamedBottle
    vintage: int | None
    is_unclear: bool


def find(file: CatalogueFile, missing_ids: Collection[str]) -> list[str]:
    """Returns the IDs of the listings whose title the file has, without another vintage or size.

    If we cannot read that row or its size, its title may also have more words.
    """
    missing = _load(file.merchant_id, missing_ids)
    titles = {row.product.title.rstrip(MARKS) for row in missing.values()}
    similar = staging.find_rows_that_begin_with(file.stage, titles, marks=MARKS)
    read = _load(file.merchant_id, {source_id for source_id, _, _ in similar})

    by_title = defaultdict(list)
    for source_id, vintage, title in similar:
        by_title[title].append((vintage, read.get(source_id)))

    renamed = []
    for source_id, old in missing.items():
        candidates = by_title[old.product.title.rstrip(MARKS)]
        if any(_may_be_same(old, vintage, new) for vintage, new in candidates):
            renamed.append(source_id)
    return renamed


def _may_be_same(old: _StoredRow, vintage_cell: str, new: _StoredRow | None) -> bool:
    """Compares a missing row with one of the file. `new` is None if that was rejected."""
    is_year = len(vintage_cell) == YEAR_LENGTH and vintage_cell.isdigit()
    if is_year and vintage_cell != str(old.vintage):
        return False
    return new is None or new.is_unclear or new.product == old.product


def _load(merchant_id: str, source_ids: Collection[str]) -> dict[str, _StoredRow]:
    listings = Listing.objects.filter(merchant=merchant_id, source_id__any_of=source_ids)
    rows = {}
    for source_id, vintage, unclear, *product in listings.values_list(
        "source_id", "vintage", "unclear", *_NamedBottle._fields
    ):
        rows[source_id] = _StoredRow(_NamedBottle(*product), vintage, bool(unclear))
    return rows
