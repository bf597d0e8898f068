"""Tells a correction of a wine's name from the name of another wine, by their words alone. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Sequence
from enum import Enum, auto
from itertools import pairwise
from typing import NamedTuple

from rapidfuzz.distance import OSA

from pricing.names.famous_wines import find_appellation
from pricing.names.wine_names import read_wine
from pricing.search.keywords import BOTTLING_ROLES, SearchTerm, TermRole, read_terms
from winecellar.cellars.my_wines.own_names import Named

MINOR_ROLES = {*BOTTLING_ROLES, TermRole.FILLER, TermRole.ESTATE}
WINE_ROLES = {TermRole.ORIGIN, TermRole.TYPE, TermRole.DETAIL}
BRACKETS = re.compile(r"\([^()]*\)|\[[^\[\]]*\]")
WORD = re.compile(r"[^\W\d]+")
SMALL_WORDS = re.compile(r"\b(?:at|by|is|it|me|my|on|to|us|we)\b")  # in a name, two letters are a detail: “GG”
LETTERS_PER_TYPO = 4
SHORTEST_ABBREVIATION = 3


class NameChange(Enum):
    SPELLING = auto()
    MORE_OR_FEWER_WORDS = auto()
    OTHER_NAME = auto()


class _BareName(NamedTuple):
    """A name without its remarks."""

    producer: str
    name: str


def compare_names(before: Named, after: Named, *, matched: Named | None = None) -> NameChange:
    """Returns how a name has changed. Remarks in brackets make no other name. `matched` is the wine until now."""
    change = _compare_words(before, after)
    if change is NameChange.SPELLING:
        return change

    bare_change = _compare_words(_drop_remarks(before, matched), _drop_remarks(after, matched))
    if bare_change is NameChange.SPELLING:
        return NameChange.MORE_OR_FEWER_WORDS
    if bare_change is NameChange.OTHER_NAME:
        return NameChange.OTHER_NAME
    return change


def _drop_remarks(wine: Named, matched: Named | None) -> _BareName:
    name = wine.name
    is_famous = find_appellation(read_wine(name)) is not None  # “Talbot (Connétable)”
    for brackets in BRACKETS.findall(wine.name):
        if not is_famous and _is_remark(brackets, matched):
            name = name.replace(brackets, " ")
    return _BareName(wine.producer, name)


def _is_remark(brackets: str, matched: Named | None) -> bool:
    """Tells “(wedding)” from words about the wine: “(Le Volte)”, “(blanc)”, or a part of the matched wine's name."""
    if _is_written_as_name(brackets):
        return False

    terms = list(read_terms(SMALL_WORDS.sub(" ", brackets)))
    if any(term.role in WINE_ROLES for term in terms):
        return False
    return matched is None or not _are_among(terms, list(read_terms(matched.name)))


def _is_written_as_name(text: str) -> bool:
    """Returns whether the first and the last word have capitals: “Poggio alle Gazze”, but not “Anna's wedding”."""
    words = WORD.findall(text)
    if not words:
        return False
    return not words[0].islower() and not words[-1].islower()


def _compare_words(before: Named | _BareName, after: Named | _BareName) -> NameChange:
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


def _is_named_after(estate: Sequence[SearchTerm], wine: Named | _BareName) -> bool:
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
