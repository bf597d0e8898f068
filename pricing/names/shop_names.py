"""Tells a producer from the shop's own name, which shop systems fill in as the brand of every product. Pure."""

from __future__ import annotations

from functools import lru_cache

from pricing.names.vocabulary import WORD, WordKind, find_terms, spell_words
from pricing.names.wine_names import split_name
from pricing.text import fold

MAX_ABBREVIATION_LENGTH = 4
# Shops are also called Cave, Maison or Bodega, so these are fewer than the vocabulary's words for an estate.
_ESTATES = frozenset(spell_words("château domaine weingut tenuta azienda quinta winery vineyard estate"))
_SHOPS = frozenset(spell_words("wine cellar liquor spirit beer"))  # “Wine Chateau” is no estate
_ARTICLES = frozenset({"the", "le", "la", "les", "el", "il", "der", "die", "das"})


@lru_cache(maxsize=1_000)
def is_producer(producer: str, *, shop: str) -> bool:
    """Returns False for an importer's name, and for the shop's own unless an estate runs the shop."""
    words = spell_words(producer)
    if not words or any(term and term.kind is WordKind.TRADER for *_, term in find_terms(words)):
        return False
    return _is_estate(producer) or not _are_one_name(producer, shop)


def _is_estate(name: str) -> bool:
    words = spell_words(name)
    has_estate_word = not _ESTATES.isdisjoint(words) or "bodegas" in fold(name)
    return has_estate_word and _SHOPS.isdisjoint(words)


def _are_one_name(name: str, other: str) -> bool:
    """Compares “Corner Cellars” with “cornercellars”, “Corner WBS” and “Corner Cellars Brooklyn”."""
    if _letters(name) == _letters(other):
        return True
    own_words = _own_words(name)
    if own_words and own_words == _own_words(other):
        return True
    return _begins_with(name, other) or _begins_with(other, name)


def _letters(name: str) -> str:
    return "".join(filter(str.isalnum, fold(name)))


def _own_words(name: str) -> set[str]:
    """Returns the words that tell businesses apart, without abbreviations after the first."""
    words = WORD.findall(name)
    if not name.isupper():
        words[1:] = [word for word in words[1:] if not (word.isupper() and len(word) <= MAX_ABBREVIATION_LENGTH)]
    return {part.value for part in split_name(" ".join(words)) if part.is_word} - _SHOPS


def _begins_with(name: str, start: str) -> bool:
    """A start such as “Wine” or “Saint” says nothing."""
    words, first_words = _without_articles(name), _without_articles(start)
    is_distinctive = any(part.kind is None for part in split_name(start))
    return is_distinctive and bool(first_words) and words[: len(first_words)] == first_words


def _without_articles(name: str) -> list[str]:
    return [word for word in spell_words(name) if word not in _ARTICLES]
