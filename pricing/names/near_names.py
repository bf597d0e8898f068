"""Decides whether a wine that search has found is worth suggesting for a collector's name. Pure.

The matcher has turned it down already. But collectors write less than shops (“Lafite”), or more (“Bin 95 Grange”).
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from rapidfuzz.distance import OSA

from pricing.names.likeness import contradict, have_other_given_names
from pricing.names.vocabulary import PLACES
from pricing.names.wine_names import WineName

MIN_LENGTH_OF_TYPO = 7  # “Lafitte” may be Lafite, but Bosca is not Bosco


def is_near(own: WineName, listed: WineName) -> bool:
    """Returns whether one name is short for the other, and nothing in them conflicts."""
    own, listed = (name._replace(colour=name.stated_colour) for name in (own, listed))  # a guessed one may be wrong
    if own.grapes & listed.grapes:  # few names have all grapes of a blend
        own = own._replace(grapes=listed.grapes)
    if _have_other_numbers(own, listed):
        return False
    return not contradict(own, listed) and (_is_shorter(own, listed) or _is_longer(own, listed))


def has_same_producer(own: WineName, listed: WineName) -> bool:
    """Returns whether either name has the producer of the other, allowing for typos."""
    if have_other_given_names(own, listed) or _have_other_countries(own, listed):
        return False
    if _has_all(_guess_producer(own), listed):
        return True
    if own.producer:  # then only a shorter form of it counts: the rest of its name may be a vineyard
        return _has_all(listed.producer, own._replace(spellings=own.producer))
    return _has_all(_guess_producer(listed), own)


def _have_other_countries(own: WineName, listed: WineName) -> bool:
    ours, theirs = ({PLACES[place].country for place in name.origins} for name in (own, listed))
    return bool(ours and theirs) and ours.isdisjoint(theirs)


def _guess_producer(name: WineName) -> Collection[str]:
    """Returns the words of the stated producer, or else the first telling word."""
    return name.producer or _list_telling_words(name)[:1]


def _has_all(words: Collection[str], name: WineName) -> bool:
    return bool(words) and not _find_missing(words, name)


def _have_other_numbers(own: WineName, listed: WineName) -> bool:
    ours, theirs = (set(filter(str.isdigit, name.words)) for name in (own, listed))
    return bool(ours and theirs) and ours.isdisjoint(theirs)


def _is_shorter(own: WineName, listed: WineName) -> bool:
    if _find_missing(_list_telling_words(own), listed):
        return False
    has_cuvee = len(own.words) > 1 and not own.words <= listed.producer
    if has_cuvee or not (own.grapes or own.places):
        return True
    # “Hollin Malbec” is a whole name, and not short for each of Hollin's vineyards. “Grange Shiraz” lacks a producer.
    added = _find_missing(listed.own_words - listed.common, own)
    is_producer = own.words <= listed.producer or own.sequence[:1] == listed.sequence[:1]
    return len(added) <= (0 if is_producer else 1)


def _is_longer(own: WineName, listed: WineName) -> bool:
    if listed.grapes - own.grapes or listed.tiers - own.tiers:
        return False
    first_word = _list_telling_words(own)[:1]  # mostly the producer's: many make a Cannubi
    return not (_find_missing(first_word, listed) or _find_missing(listed.own_words or listed.words, own))


def _list_telling_words(name: WineName) -> Sequence[str]:
    return [word for word in name.sequence if word not in name.common and not word.isdigit()] or name.sequence


def _find_missing(words: Iterable[str], name: WineName) -> list[str]:
    parts = (part for word in words if word not in name.spellings for part in word.split())
    return [part for part in parts if not any(_is_spelt_like(part, other) for other in name.spellings)]


def _is_spelt_like(word: str, other: str) -> bool:
    return word == other or (max(len(word), len(other)) >= MIN_LENGTH_OF_TYPO and OSA.distance(word, other) <= 1)
