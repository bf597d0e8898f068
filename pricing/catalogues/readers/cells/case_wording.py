"""Tells the ways apart in which a cell or a name of a price list can name a case. Pure."""

from __future__ import annotations

import re
from enum import Enum, auto
from functools import lru_cache

from pricing.catalogues.readers.cells.packs import read_count, try_read_packing
from pricing.catalogues.readers.cells.sizes import SMALLEST_BARE_SIZE, split_count
from pricing.names.bottle_sizes import begins_with_unit, may_name_case
from pricing.names.stated_terms import split_terms

_COUNT_TIMES_NUMBER = re.compile(r"[0-9](?:\s*[x×*]\s*[0-9][0-9.,]*)+", re.IGNORECASE)
_COUNT_AND_SIGN = re.compile(r"[0-9]\s*[x×*/]", re.IGNORECASE)


class CaseWording(Enum):
    SOLD = auto()  # “6 x 75cl”, with a unit, is what a merchant sells
    PACKED = auto()  # “12/750ml”, “12 x 0.75” and “3*Mag” may be how a wholesaler's bottles are packed
    WORDS = auto()  # “OWC 6”
    COUNT = auto()  # “6” under “Pack”


@lru_cache(maxsize=500)
def classify_size(cell: str) -> CaseWording | None:
    """Returns how a cell for the size names a case, or None if it names none."""
    if not cell or read_count(cell) is not None:
        return None
    if pair := split_count(cell):
        return None if pair.pack == "1" else CaseWording.PACKED
    packing = try_read_packing(split_terms(cell)[1])
    is_case = packing.pack > 1 if packing else may_name_case(cell)
    return classify_text(cell) if is_case else None


@lru_cache(maxsize=500)
def classify_pack(cell: str) -> CaseWording | None:
    """Returns how a cell for the bottles in a case names one, or None if it names none."""
    if 1 < (read_count(cell) or 0) < SMALLEST_BARE_SIZE:
        return CaseWording.COUNT
    return classify_size(cell)


def classify_text(text: str) -> CaseWording:
    """Returns the wording of a cell or a name that names a case."""
    if found := _COUNT_TIMES_NUMBER.search(text):
        return CaseWording.SOLD if begins_with_unit(text[found.end() :]) else CaseWording.PACKED
    return CaseWording.PACKED if _COUNT_AND_SIGN.search(text) else CaseWording.WORDS
