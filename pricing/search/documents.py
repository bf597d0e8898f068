"""Builds a wine's document for the search index: its words, and the tags of what is known about it. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import NamedTuple
from uuid import UUID

from pricing import text
from pricing.names import vocabulary
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.vocabulary import COLOURS, PLACES, Place, WordKind
from pricing.search.keywords import (
    NAME_MARK,
    TAG_MARK,
    SearchTerm,
    TermRole,
    code_tag,
    read_terms,
    size_tag,
    tag,
    title_tag,
)

# Every document has this tag. Raise the number when documents change, and the old ones are rebuilt.
VERSION_TAG = f"{TAG_MARK * 3}3"
MAX_ALIASES = 200  # a tsvector holds at most 1 MB
MAX_NAME_LENGTH = 120  # in the sort key, since an index entry holds at most 2,700 bytes
LWIN_NO_VINTAGE = 1000
ABBREVIATIONS = {"ch": "chateau", "dom": "domaine", "st": "saint", "ste": "sainte", "mt": "mont", "vyd": "vineyard"}
_SYNONYMS = ABBREVIATIONS | {long: short for short, long in ABBREVIATIONS.items()}
_GRAPES = {WordKind.RED_GRAPE, WordKind.WHITE_GRAPE}
_TAGGED_ROLES = {TermRole.DETAIL, TermRole.ESTATE}
_DOM = re.compile(r"\bdom\b(?!\.)")  # Dom Pérignon is no domaine


class WineFacts(NamedTuple):
    """The columns of a wine that its document needs."""

    id: str
    name: str
    producer: str
    vintage: int | None
    vintage_unknown: bool
    size_ml: int
    colour: str
    country: str
    region: str
    gtin: str
    lwin: str
    family_id: UUID | None = None


class AliasFacts(NamedTuple):
    """The same for one of its aliases."""

    title: str
    producer: str
    category: str
    gtin: str
    lwin: str


def build(wine: WineFacts, aliases: Sequence[AliasFacts]) -> tuple[str, frozenset[str]]:
    """Returns a tsvector as text, and its words. Of very many aliases, the first ones count.

    The weights are A for name and vintage, B for the producer and C for places. Words of the name are included a second
    time with a mark, since the index has no weights.
    """
    aliases = list(dict.fromkeys(aliases))[:MAX_ALIASES]
    titles = {(wine.name, wine.producer), *((alias.title, alias.producer) for alias in aliases)}
    described = _descriptions(wine, aliases)
    terms = {term for description in described for term in _read(description)}
    named_places = _find_places(wine, terms)
    places = {name for place in named_places for name in (place.name, *place.within)}
    grapes = _find_grapes(wine, terms, named_places)

    in_name = _words(wine.name) | _vintage_words(wine)
    by_weight = {"A": in_name, "B": _words(wine.producer), "C": _all_words({wine.region, wine.country, *places})}
    words = _all_words({*described, *grapes, *(producer for _, producer in titles)}).union(*by_weight.values())
    by_weight["C"] |= set(map(tag, places))
    marked = in_name if _DOM.search(text.fold(wine.name)) else in_name - {"dom"}
    lexemes = {
        VERSION_TAG,
        size_tag(wine.size_ml),
        *words,
        *by_weight["C"],
        *(NAME_MARK + word for word in marked),
        *map(tag, (*grapes, *_find_types(wine, terms, named_places))),
        *(each for term in terms if term.role in _TAGGED_ROLES for each in term.lexemes),
        *(title_tag(_read(title) + by) for title, producer in titles for by in {(), _read(producer)}),
        *map(code_tag, _find_codes(wine, aliases)),
    }
    return _as_tsvector(lexemes, by_weight), words


def list_grapes(wine: WineFacts, aliases: Sequence[AliasFacts]) -> set[str]:
    """Returns the grapes by which a wine's document is found."""
    terms = {term for description in _descriptions(wine, aliases) for term in _read(description)}
    return _find_grapes(wine, terms, _find_places(wine, terms))


def _descriptions(wine: WineFacts, aliases: Sequence[AliasFacts]) -> set[str]:
    return {wine.name, *(alias.title for alias in aliases), *(alias.category for alias in aliases)}


def sort_key(wine: WineFacts) -> str:
    """Returns a unique key that sorts wines by name, newest vintage and size, 75 cl first. It is compared by bytes."""
    normalized = " ".join(text.fold(wine.name)[:MAX_NAME_LENGTH].split())
    age = 9999 - wine.vintage if wine.vintage else 0
    size = 0 if wine.size_ml == BOTTLE_ML else wine.size_ml
    return f"{normalized}\t{age:04d}\t{size:05d}\t{wine.id}"


@lru_cache(maxsize=2_000)
def _read(title: str) -> tuple[SearchTerm, ...]:
    return tuple(read_terms(title))


@lru_cache(maxsize=2_000)
def _words(title: str) -> frozenset[str]:
    """Returns the words of a text with their other spellings."""
    found = {*text.words(title), *text.words(text.join_initials(text.fold(title)))}
    found |= {_SYNONYMS[word] for word in found & _SYNONYMS.keys()}
    return frozenset(found | {spelled for word in found if not word.startswith(spelled := vocabulary.spell(word))})


def _all_words(texts: Iterable[str]) -> frozenset[str]:
    return frozenset().union(*map(_words, texts))


def _vintage_words(wine: WineFacts) -> set[str]:
    if wine.vintage:
        return {str(wine.vintage), f"{wine.vintage % 100:02d}"}
    return set() if wine.vintage_unknown else {"nv"}


def _meanings(terms: Iterable[SearchTerm], *kinds: WordKind) -> set[str]:
    return {term.meaning.value for term in terms if term.meaning and term.meaning.kind in kinds}


def _find_places(wine: WineFacts, terms: Iterable[SearchTerm]) -> list[Place]:
    """Returns the places that the wine's texts name, except in other countries: an Australian “Hermitage Road”."""
    stated = _meanings(_read(wine.region) + _read(wine.country), WordKind.PLACE)
    countries = {PLACES[name].country for name in _meanings(_read(wine.country), WordKind.PLACE) or stated}
    named = (PLACES[name] for name in stated | _meanings(terms, WordKind.PLACE))
    return [place for place in named if not countries or place.country in countries]


def _find_grapes(wine: WineFacts, terms: Iterable[SearchTerm], places: Sequence[Place]) -> set[str]:
    """Returns the grapes that the texts name, or else those of the smallest places, if the colour is the usual one."""
    larger = {name for place in places for name in place.within}
    smallest = [place for place in places if place.name not in larger]
    usual = [place for place in smallest if wine.colour not in COLOURS or place.colour in {"", wine.colour}]
    return _meanings(terms, *_GRAPES) or {grape for place in usual for grape in place.grapes}


def _find_types(wine: WineFacts, terms: Iterable[SearchTerm], places: Sequence[Place]) -> set[str]:
    """Returns colours and styles. The column holds only one, but Champagne can be rosé and white wine sweet."""
    styles = _meanings(terms, WordKind.STYLE) | {place.style for place in places}
    named = set() if wine.colour in COLOURS else _meanings(terms, WordKind.COLOUR)
    usual = set() if wine.colour or named else {place.colour for place in places}
    return {wine.colour, *styles, *named, *usual} - {""}


def _find_codes(wine: WineFacts, aliases: Sequence[AliasFacts]) -> set[str]:
    """Returns the barcodes, and the LWINs also with the vintage, and with the size of one bottle."""
    codes = {wine.gtin, *(alias.gtin for alias in aliases)} - {""}
    vintage, size = wine.vintage or LWIN_NO_VINTAGE, f"{wine.size_ml:05d}"
    for lwin in {wine.lwin, *(alias.lwin for alias in aliases)} - {""}:
        codes |= {lwin, f"{lwin}{vintage}", f"{lwin}{vintage}{size}"}
    return codes


def _as_tsvector(lexemes: Iterable[str], by_weight: dict[str, frozenset[str]]) -> str:
    """Gives other lexemes the weight D, since a lexeme without a position matches every weight.

    Postgres merges the positions of a lexeme that has several weights.
    """
    others = set(lexemes).difference(*by_weight.values())
    entries = [f"'{lexeme}':4" for lexeme in others]
    for position, (weight, weighted) in enumerate(by_weight.items(), 1):
        entries += [f"'{lexeme}':{position}{weight}" for lexeme in weighted]
    return " ".join(entries)
