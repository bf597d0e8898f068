"""Reads which product a row of a price list is: its name, vintage, size and terms. Pure."""

from __future__ import annotations

from dataclasses import replace

from pricing import labels
from pricing.catalogues.readers.cells.packs import is_pack, try_find_packing, try_read_packing
from pricing.catalogues.readers.rows import FROM_OPTION, PER_BOTTLE, RawRow
from pricing.names.bottle_sizes import UNIT_MISSING, may_name_case
from pricing.names.listed import ListingDetails, read_listing
from pricing.names.products import is_mixed_case

LWIN_WITH_PACK = 18  # digits


def read_details(row: RawRow) -> ListingDetails:
    """Returns the row's product. A mixed case stays a case even if its price is per bottle, since it is no one wine."""
    is_per_bottle = row.price_per == PER_BOTTLE
    details = _read(row, is_per_bottle=is_per_bottle)
    if is_per_bottle and is_mixed_case(details) and title_names_case(row.title):
        return _read(row, is_per_bottle=False)
    return details


def read_details_per_bottle(row: RawRow) -> ListingDetails:
    """Returns the product that the row would be if its price were for one bottle."""
    return read_details(price_for_bottle(row))


def price_for_bottle(row: RawRow) -> RawRow:
    """Returns the row as it is read once a person has said that its price is for one bottle."""
    unclear = row.unclear if row.unclear == UNIT_MISSING else ""  # the bottle's size stays in doubt
    return row._replace(price_per=PER_BOTTLE, pack="", unclear=unclear)


def price_for_case(row: RawRow) -> RawRow:
    """Returns the row as it is read once a person has said that its price is for the whole case."""
    return row._replace(unclear="") if row.unclear == labels.BOTTLE_OR_WHOLE_CASE else row


def count_bottles(row: RawRow) -> int:
    """Returns how many bottles the row's price is for. It is quick enough for every row of a file."""
    if row.price_per == PER_BOTTLE:
        return 1
    if row.pack not in ("", "1"):
        return int(row.pack)
    if len(row.lwin) >= LWIN_WITH_PACK:
        return read_details(row).terms.bottles
    packing = try_read_packing(row.size)
    if not is_pack(row.size) and may_name_case(row.title):
        packing = try_find_packing(row.title)
    return packing.pack if packing else 1


def title_names_case(title: str) -> bool:
    details = read_listing(title)
    return details.terms.is_case or bool(details.unclear)


def _read(row: RawRow, *, is_per_bottle: bool) -> ListingDetails:
    details = read_listing(
        row.title,
        size=row.size,
        pack=int(row.pack or 0),
        vintage=row.vintage,
        gtin=row.gtin,
        lwin=row.lwin,
        wine_id=row.wine_id,
        producer=row.producer,
        category=row.category,
        tags=row.tags,
        terms=row.terms,
        tax=row.tax,
        is_per_bottle=is_per_bottle,
        is_vintage_selected=row.vintage_from == FROM_OPTION,
    )
    if row.unclear == labels.BOTTLE_OR_WHOLE_CASE and not _is_case_of_one_wine(row, details):
        return details  # unclear_cases.py has marked the row without reading its whole name
    if row.unclear:
        return replace(details, packing=None, unclear=f"size: {row.unclear}")
    return details


def _is_case_of_one_wine(row: RawRow, details: ListingDetails) -> bool:
    if details.unclear or not details.terms.is_case:
        return False
    return not (is_mixed_case(details) and read_details_per_bottle(row).terms.is_case)
