"""Decides which wine a merchant's listing is. Pure.

A listing is matched only if exactly one wine fits its wine ID, LWIN, GTIN or name, and nothing in the listing
contradicts that wine: a case, another size or another vintage never matches. Uncertain listings wait for a person.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from functools import lru_cache
from typing import Protocol, TypeVar

from rapidfuzz import fuzz

from pricing import labels
from pricing.listings.bottle_sizes import Packing, UnclearSizeError, read_packing
from pricing.listings.details import (
    InvalidCodeError,
    Lwin,
    Title,
    UnclearVintageError,
    Vintage,
    comparable,
    read_gtin,
    read_lwin,
    read_title,
    read_vintage,
)

Value = TypeVar("Value")
# Words that many names share, and words that tell the wines of one estate apart.
COMMON_WORDS = frozenset(
    {"chateau", "domaine", "bodega", "et", "de", "du", "des", "le", "la", "les", "saint", "sainte"}
)
OTHER_WINE_WORDS = frozenset(
    {
        *("rose", "rosado", "rosato", "blanc", "blanco", "bianco", "white", "sec", "doux", "sweet", "demi"),
        *("petit", "petite", "dame", "pavillon", "echo", "reserva", "reserve", "riserva", "gran"),
    }
)
MIN_WORD_SIMILARITY = 85  # percent of letters: Montroze is Montrose
# Texts in `unclear` are stored and compared: with another wording, a listing's details count as changed.
DIFFERENT_VINTAGES = "The listing names different vintages."
DIFFERENT_SIZES = "The listing names different sizes."
_TAG = re.compile(r"<[^<>]{1,200}>")


class MatchedBy(StrEnum):
    WINE_ID = "wine_id"
    LWIN = "lwin"
    GTIN = "gtin"
    NAME = "name"
    PERSON = "person"


@dataclass(frozen=True, slots=True)
class ListingDetails:
    """The merchant's description of a listing. Unknown values are None or "".

    `unclear` describes what could not be read with certainty. Such a listing is never matched automatically.
    """

    title: str
    name: str
    vintage: Vintage | None
    packing: Packing | None
    gtin: str = ""
    lwin: str = ""
    wine_id: str = ""
    unclear: str = ""
    producer: str = ""
    category: str = ""  # its kind and origin in the merchant's words: “Red wine, France”


@dataclass(frozen=True, slots=True)
class ListedPrice:
    """A listing with the merchant's own ID, and its price, which counts only while it is `in_stock`."""

    source_id: str
    listed: ListingDetails
    price: Decimal | None
    currency: str
    occurred_at: datetime
    in_stock: bool = True
    tax: str = ""  # see constants.TAXES
    url: str = ""  # of the product's page, as the merchant writes it: possibly relative to the website
    image_url: str = ""
    quantity: int | None = None  # bottles in stock, if known


class WineCandidate(Protocol):
    """A wine that a listing may be: a `Wine`, or a row with these columns. A vintage of None means NV."""

    id: str
    name: str
    producer: str
    region: str
    vintage: int | None
    size_ml: int
    gtin: str
    lwin: str


@dataclass(frozen=True, slots=True)
class Match:
    wine_id: str
    by: MatchedBy


# --- Reading listings -------------------------------------------------------------------------------------------


def read_listing(
    title: str,
    *,
    size: str = "",
    vintage: str = "",
    gtin: str = "",
    lwin: str = "",
    wine_id: str = "",
    producer: str = "",
    category: str = "",
) -> ListingDetails:
    """Combines a listing's title and fields. Never raises: contradictions and unreadable parts become `unclear`.

    `size` is a text about the size only, such as the name of a variant.
    """
    title = strip_html(title)
    unclear: list[str] = []
    from_title = Title(comparable(title), None, None)
    try:
        from_title = read_title(title)
    except (UnclearSizeError, UnclearVintageError) as error:
        unclear.append(f"title: {error}")
    from_size, from_vintage = None, None
    try:
        from_size = read_packing(size) if size.strip() else None
    except UnclearSizeError as error:
        unclear.append(f"size: {error}")
    try:
        from_vintage = read_vintage(vintage)
    except UnclearVintageError as error:
        unclear.append(f"vintage: {error}")
    from_lwin, valid_gtin = Lwin(""), ""
    try:
        from_lwin = read_lwin(lwin) if lwin.strip() else from_lwin
        valid_gtin = read_gtin(gtin) if gtin.strip() else ""
    except InvalidCodeError:
        pass  # the other fields may still be enough
    packings = _drop_pack_bottles((from_title.packing, from_size, from_lwin.packing))
    return ListingDetails(
        title=title,
        name=from_title.name,
        vintage=_single_value((from_title.vintage, from_vintage, from_lwin.vintage), DIFFERENT_VINTAGES, unclear),
        packing=_single_value(packings, DIFFERENT_SIZES, unclear),
        gtin=valid_gtin,
        lwin=from_lwin.wine,
        wine_id=wine_id,
        unclear=" ".join(unclear),
        producer=producer,
        category=category,
    )


def strip_html(text: str) -> str:
    """Converts HTML, which shop systems put into names, to text: `Ch&acirc;teau <b>Montrose</b>`."""
    if "&" in text:
        text = html.unescape(html.unescape(text))  # some feeds escape twice
    return " ".join(_TAG.sub(" ", text).split()) if "<" in text else text


def _drop_pack_bottles(found: Iterable[Packing | None]) -> list[Packing | None]:
    """Drops `75cl` next to `6 x 75cl`, since it is the size of the pack's bottles."""
    packings = list(found)
    pack_sizes = {each.size_ml for each in packings if each and each.pack > 1}
    return [None if each and each.pack == 1 and each.size_ml in pack_sizes else each for each in packings]


def _single_value(found: Iterable[Value | None], conflict: str, unclear: list[str]) -> Value | None:
    different = {each for each in found if each is not None}
    if len(different) > 1:
        unclear.append(conflict)
        return None
    return different.pop() if different else None


# --- Matching ---------------------------------------------------------------------------------------------------


def find_mismatch(listed: ListingDetails, wine: WineCandidate) -> str | None:
    """Returns why the listing cannot be the wine, or None. The rules also apply to matches by people."""
    if listed.packing and listed.packing.pack != 1:
        return labels.PACK_MISMATCH.format(pack=listed.packing.pack)
    if listed.packing and listed.packing.size_ml != wine.size_ml:
        return labels.SIZE_MISMATCH.format(listing=listed.packing.size_ml, wine=wine.size_ml)
    if listed.vintage and listed.vintage.year != wine.vintage:
        return labels.VINTAGE_MISMATCH.format(listing=listed.vintage.year or "NV", wine=wine.vintage or "NV")
    return None


def is_still_same_wine(listed: ListingDetails, before: ListingDetails, wine: WineCandidate) -> bool:
    """Returns whether a matched listing can still be its wine after its details have changed.

    Nothing may contradict the wine, and the title must still have the wine's name, or no new words.
    """
    if listed.unclear or find_mismatch(listed, wine):
        return False
    words, old_words = set(listed.name.split()), set(before.name.split())
    wine_words = set(comparable(f"{wine.producer} {wine.name} {wine.region}").split())
    if (words - old_words) & OTHER_WINE_WORDS - wine_words:
        return False
    name_words = set(comparable(wine.name).split()) - COMMON_WORDS
    return words <= old_words or (bool(name_words) and all(_has_similar_word(words, word) for word in name_words))


def _has_similar_word(words: set[str], word: str) -> bool:
    return word in words or (len(word) > 4 and any(fuzz.ratio(word, other) >= MIN_WORD_SIMILARITY for other in words))


Candidate = TypeVar("Candidate", bound=WineCandidate)
# Many wines share a producer or region.
_cached_comparable = lru_cache(maxsize=10_000)(comparable)


def possible_names(wine: WineCandidate) -> set[str]:
    """Returns all names that merchants may use: with the producer before or after, with or without the region."""
    name, producer, region = comparable(wine.name), _cached_comparable(wine.producer), _cached_comparable(wine.region)
    names = {name, f"{producer} {name}".strip(), f"{name} {producer}".strip()}
    return names | {f"{each} {region}".strip() for each in names}


class Candidates:
    """Indexes the wines that listings may be."""

    def __init__(self, wines: Iterable[WineCandidate]) -> None:
        self.by_id: dict[str, list[WineCandidate]] = {}
        self.by_lwin: dict[str, list[WineCandidate]] = {}
        self.by_gtin: dict[str, list[WineCandidate]] = {}
        self.by_name: dict[str, list[WineCandidate]] = {}
        for wine in wines:
            self.by_id[wine.id] = [wine]
            self.by_lwin.setdefault(wine.lwin, []).append(wine)
            self.by_gtin.setdefault(wine.gtin, []).append(wine)
            for name in possible_names(wine):
                self.by_name.setdefault(name, []).append(wine)


def match(listed: ListingDetails, candidates: Candidates, *, default_size_ml: int | None) -> Match | None:
    """Returns the wine that the listing is, if that is certain.

    `candidates` must have every wine that the listing's ID, codes or name could mean. `default_size_ml` is the
    merchant's default size for listings without one.
    """
    if listed.unclear:
        return None
    if listed.packing is None and default_size_ml:
        listed = replace(listed, packing=Packing(1, default_size_ml))
    if listed.wine_id:
        return _single_match(candidates.by_id.get(listed.wine_id, ()), listed, MatchedBy.WINE_ID)
    found = None
    # The first seven digits of an LWIN are the same for all bottle sizes, so a size is needed.
    if listed.lwin and listed.packing:
        wines = _with_known_vintage(candidates.by_lwin.get(listed.lwin, ()), listed)
        found = _single_match(wines, listed, MatchedBy.LWIN)
    if listed.gtin and not found:
        wines = _with_known_vintage(candidates.by_gtin.get(listed.gtin, ()), listed)
        found = _single_match(wines, listed, MatchedBy.GTIN)
    if listed.name and listed.vintage and listed.packing and not found:
        found = _single_match(candidates.by_name.get(listed.name, ()), listed, MatchedBy.NAME)
    return found


def _with_known_vintage(wines: Iterable[WineCandidate], listed: ListingDetails) -> Iterable[WineCandidate]:
    """Keeps only non-vintage wines if the listing has no vintage, since merchants reuse codes across vintages."""
    return [wine for wine in wines if listed.vintage or wine.vintage is None]


def _single_match(wines: Iterable[WineCandidate], listed: ListingDetails, by: MatchedBy) -> Match | None:
    fitting = {wine.id for wine in wines if find_mismatch(listed, wine) is None}
    return Match(fitting.pop(), by) if len(fitting) == 1 else None


def rank_candidates(listed: ListingDetails, candidates: Iterable[Candidate], *, limit: int) -> list[Candidate]:
    """Returns the wines that a person may mean, most likely first: they share words and contradict nothing."""
    words = set(listed.name.split())
    ranked = []
    for wine in candidates:
        wine_words = set(comparable(f"{wine.producer} {wine.name} {wine.region}").split())
        shared = len(words & wine_words)
        if shared and find_mismatch(listed, wine) is None:
            shared_with_name = len(words & set(comparable(wine.name).split()))
            ranked.append(((-shared_with_name, -shared, len(wine_words), wine.id), wine))
    return [wine for _, wine in sorted(ranked, key=lambda pair: pair[0])[:limit]]
