"""Makes the keys by which wines are found. Two names that may be the same wine share one. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from hashlib import blake2b
from typing import NamedTuple

from pricing.names.vocabulary import DATA, WordKind, read_terms, spell, spell_words
from pricing.names.wine_names import WineName

# Raise it when the same name gets other keys, or another wine. Changes of the data files count by themselves.
RULES = 8
PREFIX = 4  # letters of each word, so that most misspellings have the same key
MAX_WORDS = 4  # of a name that is also found without one of them
# How many wines of one key are compared. The largest producers have about a hundred wines a year.
MAX_SAME = 100
MAX_WITHOUT_PRODUCER = 5
MAX_RELATED = 2
MAX_FAMILY = 20
ANY_BOTTLING = "family"
# They are words in some names, and left out in others.
_GIVEN_NAMES = frozenset(spell(name) for name, term in read_terms() if term.kind is WordKind.GIVEN_NAME)


class Keys(NamedTuple):
    """The keys that lead to a name's wine, and those to look for, each with the number of wines that are worth it."""

    stored: frozenset[int]
    sought: dict[int, int]


def make_keys(name: WineName, *, year: int | None, size_ml: int, gtin: str, lwin: str) -> Keys:
    """Returns keys for the same wine, for names with one word more or less, and for other vintages and sizes."""
    words = _whole_words(name.words | name.producer) or _whole_words(spell_words(" ".join(name.places)))
    stems = _stems(words)
    # The other side may leave out the producer, or name the estate's owner instead.
    whole_parts = {_whole_words(part) for part in (name.words, name.words - name.common, name.own_words - name.common)}
    parts = {_stems(part) for part in whole_parts} - {stems, ()}
    shorter = [stems[:at] + stems[at + 1 :] for at in range(len(stems))] if 1 < len(stems) <= MAX_WORDS else []
    bottling = f"{year} {size_ml}"

    same = {_hash(bottling, *part): MAX_WITHOUT_PRODUCER for part in parts}
    same[_hash(bottling, *stems)] = MAX_SAME
    same |= {_hash(bottling, "code", code): MAX_SAME for code in (gtin, lwin) if code}

    family = {_hash(ANY_BOTTLING, *part): MAX_WITHOUT_PRODUCER for part in parts}
    family[_hash(ANY_BOTTLING, *stems)] = MAX_FAMILY
    # A large producer has more wines under that key than are compared.
    details = sorted(name.places | name.grapes | name.tiers)
    family[_hash(ANY_BOTTLING, *stems, *details, name.colour)] = MAX_WITHOUT_PRODUCER
    # Any number of other names may begin with the same letters.
    family |= {_hash(ANY_BOTTLING, "whole", *part): MAX_WITHOUT_PRODUCER for part in whole_parts if part}
    family[_hash(ANY_BOTTLING, "whole", *words)] = MAX_FAMILY
    family[make_title_key(name)] = MAX_WITHOUT_PRODUCER
    if lwin:
        family[_hash(ANY_BOTTLING, "code", lwin)] = MAX_WITHOUT_PRODUCER

    related = {_hash(bottling, *part): MAX_RELATED for part in (*shorter, ("and one more", *stems))}
    as_longer_name = {_hash(bottling, "and one more", *part) for part in shorter}
    return Keys(stored=frozenset({*same, *family, *as_longer_name}), sought=related | family | same)


def make_title_key(name: WineName) -> int:
    """Returns the key that all vintages and sizes with this title and producer have."""
    details = sorted(name.places | name.grapes | name.tiers)
    return _hash(ANY_BOTTLING, "title", *sorted(name.words | name.producer), *details)


def _whole_words(words: Iterable[str]) -> tuple[str, ...]:
    """Leaves out what may be a given name or an initial."""
    split = (each for word in words for each in word.split() if each not in _GIVEN_NAMES)
    return tuple(sorted({each for each in split if len(each) > 2 or each.isdigit()}))


def _stems(words: Iterable[str]) -> tuple[str, ...]:
    return tuple(sorted({word if word.isdigit() else word[:PREFIX] for word in words}))


def _hash(*texts: str) -> int:
    return int.from_bytes(blake2b(" ".join(texts).encode(), digest_size=8).digest(), "big", signed=True)


# Of the keys in the database. Never 0, which is that of a wine without keys.
VERSION = _hash(str(RULES), *(path.read_text(encoding="utf-8") for path in sorted(DATA.glob("*.txt")))) % 2**30 + 1
