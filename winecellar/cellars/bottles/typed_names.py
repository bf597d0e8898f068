"""Takes the vintage and the size out of a name that somebody has typed. Pure.

>>> split_name("sassicaia 1986 magnum")
TypedName(name='sassicaia', vintage='1986', size_ml=1500)
"""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError, find_packing
from pricing.names.details import read_name_and_vintage
from pricing.names.titles import clean_title
from pricing.text import fold
from winecellar.cellars.bottle_fields import MAX_LENGTHS


class TypedName(NamedTuple):
    name: str
    vintage: str  # a year, NV or nothing
    size_ml: int


def split_name(text: str) -> TypedName:
    text = text[: MAX_LENGTHS["name"]]
    packing, rest = None, fold(text)
    with suppress(UnclearSizeError):
        packing, rest = find_packing(text)
    size_ml = packing.size_ml if packing else BOTTLE_ML
    vintage = read_name_and_vintage(rest).vintage
    if packing or vintage:
        text = clean_title(text, has_vintage=vintage is not None, size_ml=size_ml)
    return TypedName(text, str(vintage.year or "NV") if vintage else "", size_ml)
