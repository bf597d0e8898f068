"""Tells a correction of a wine's name from the name of another wine, by their words alone. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from enum import Enum, auto
from itertools import pairwise

from rapidfuzz.distance import OSA

from pricing.search.keywords import BOTTLING_ROLES, SearchTerm, TermRole, read_terms
from winecellar.cellars.my_wines.own_names import Named

MINOR_ROLES = {*BOTTLING_ROLES, TermRole.FILLER, TermRole.ESTATE}
LETTERS_PER_TYPO = 4
SHORTEST_ABBREVIATION = 3


class NameChange(Enum):
    SPELLING = auto()
    MORE_OR_FEWER_WORDS = auto()
    OTHER_NAME = auto()


def compare_names(before: Named, after: Named) -> NameChange:
    old = list(read_terms(f"{before.producer} {before.name}"))
    new = list(read_terms(f"{after.producer} {after.name}"))
    keeps_all = _are_among(old, new)
    adds_none = _are_among(new, old)
    if keeps_all and adds_none:
        return NameChange.SPELLING
    # An estate's other wines only add words to the name of its first: “Ornellaia” and “Le Volte” by Ornellaia.
    estate = list(read_terms(f"{before.producer} {after.producer}"))
    if _is_named_after(estate, before) != _is_named_after(estate, after):
        return NameChange.OTHER_NAME
    if keeps_all or adds_none:
        return NameChange.MORE_OR_FEWER_WORDS
    return NameChange.OTHER_NAME


def _is_named_after(estate: Sequence[SearchTerm], wine: Named) -> bool:
    return _are_among(list(read_terms(wine.name)), estate)


def _are_among(terms: Sequence[SearchTerm], other_terms: Sequence[SearchTerm]) -> bool:
    """Returns whether the other name has each of the words that matter, in some spelling."""
    words = _list_words(terms)
    others = _list_words(other_terms)
    needed = _list_words([term for term in terms if term.role not in MINOR_ROLES]) or words
    missing = set(needed).difference(others, map("".join, pairwise(others)))
    changed = Counter(others) - Counter(words)  # a word may be in both the name and the producer
    for pair in pairwise(words):
        if any(OSA.distance("".join(pair), other) <= 1 for other in changed):  # “Lynch Bages” and “Lynchbages”
            missing -= set(pair)
    return bool(words) and all(_has_spelling(word, changed) for word in missing)


def _list_words(terms: Sequence[SearchTerm]) -> list[str]:
    return [word for term in terms for word in term.words]


def _has_spelling(word: str, others: Collection[str]) -> bool:
    """Returns whether one of the others differs only by a typo or an abbreviation. Bin 128 is not Bin 28."""
    if word.isdigit():
        return False
    for other in others:
        shorter, longer = sorted((word, other), key=len)
        if len(shorter) >= SHORTEST_ABBREVIATION and longer.startswith(shorter):
            return True
        if OSA.distance(word, other) <= len(longer) // LETTERS_PER_TYPO:
            return True
    return False
