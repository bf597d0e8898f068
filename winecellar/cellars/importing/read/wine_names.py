"""Makes the name of a wine from the columns of a row, and finds a vintage and a size in it. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from contextlib import suppress
from functools import lru_cache

from pricing.names.bottle_sizes import Packing, UnclearSizeError, find_packing
from pricing.names.details import read_name_and_vintage
from pricing.names.display_names import with_producer
from pricing.names.vocabulary import WordKind, find_terms, spell_words
from pricing.text import fold

_BLEND = re.compile(r"[,/&+%;]| (?:and|et|und|e|y) |blend|assemblage", re.IGNORECASE)
_NV = r"N\.?V\.?"
_GENERIC = {
    WordKind.PLACE,
    WordKind.COLOUR,
    WordKind.STYLE,
    WordKind.RED_GRAPE,
    WordKind.WHITE_GRAPE,
    WordKind.WINE,
    WordKind.PARTICLE,
}
_OF_COLOUR = {WordKind.COLOUR, WordKind.STYLE, WordKind.SWEETNESS, WordKind.WINE}
_DESCRIBING = _GENERIC | {WordKind.TIER, WordKind.SWEETNESS, WordKind.CLASS, WordKind.OPTIONAL}


@lru_cache(maxsize=10_000)
def compose_name(name: str, producer: str, appellation: str, grapes: str, cuvee: str) -> str:
    """Returns a name that stands alone. Without one of its own, a wine is named after its appellation and grape."""
    parts = [cuvee] if name else [appellation, "" if _BLEND.search(grapes) else grapes, cuvee]
    name = add_parts(name or producer, parts)
    return " ".join(with_producer(name.strip(), producer).split())


def add_parts(name: str, parts: Iterable[str]) -> str:
    """Adds the parts that the name does not have yet."""
    for part in filter(None, parts):
        if not set(spell_words(part)) <= set(spell_words(name)):
            name = f"{name} {part}"
    return name


@lru_cache(maxsize=10_000)
def split_vintage(name: str) -> tuple[str, str]:
    """Returns the name without its vintage, and the vintage; "" if it has none."""
    vintage = read_name_and_vintage(fold(name)).vintage
    if vintage is None:
        return name, ""
    rest = re.sub(rf"[(\[]?\b{vintage.year or _NV}(?:er)?(?!\w)[)\]]?", " ", name, count=1)
    return " ".join(rest.split()).strip(" ,;-–") or name, str(vintage.year or "NV")


@lru_cache(maxsize=10_000)
def find_size(name: str) -> Packing | None:
    with suppress(UnclearSizeError):
        return find_packing(name)[0]
    return None


@lru_cache(maxsize=10_000)
def is_generic(text: str) -> bool:
    """Returns whether a text has only places, colours and grapes, like the heading “Red Burgundy”."""
    return all(term and term.kind in _GENERIC for *_, term in find_terms(spell_words(text)))


def describes_wine(text: str) -> bool:
    """Returns whether a text has only words that say which of a producer's wines it is: “Spätlese trocken”."""
    return _has_only(_DESCRIBING, text)


def is_only_colour(text: str) -> bool:
    """Returns whether a text is like “Red” or “vin blanc moelleux”, and not like “Cheval Blanc”."""
    return _has_only(_OF_COLOUR, text)


def _has_only(allowed: set[WordKind], text: str) -> bool:
    kinds = [term and term.kind for *_, term in find_terms(spell_words(text[:100]))]
    return bool(kinds) and allowed.issuperset(kinds)
