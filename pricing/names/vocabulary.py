"""Looks up places, grapes and other words of the wine trade in the files of data/. Pure.

>>> [(term.kind.value, term.value) for _, _, term in find_terms(spell_words("Vietti Barolo Riserva")) if term]
[('place', 'Barolo'), ('tier', 'reserva')]
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from pricing.text import fold

DATA = Path(__file__).with_name("data")
COLOURS = frozenset({"red", "white", "rose"})
# A word, with the ending of “Taylor’s”. The apostrophe of “d’Yquem” separates two words.
WORD = re.compile(r"[^\W_]+(?:['’‘`´][sS]\b)?")
_ABBREVIATED = {"st": "saint", "ste": "saint", "sainte": "saint", "mt": "mount"}
_UMLAUT = re.compile("([aou])e")
_APOSTROPHE = re.compile("['’‘`´]")


class WordKind(StrEnum):
    """The sections of data/words.txt, which explains them, and places."""

    PLACE = "place"
    RED_GRAPE = "red grape"
    WHITE_GRAPE = "white grape"
    COLOUR = "colour"
    STYLE = "style"
    TIER = "tier"
    SWEETNESS = "sweetness"
    CLASS = "class"
    OPTIONAL = "optional"
    COMMON = "common"
    NAME = "name"
    ESTATE = "estate"
    PARTICLE = "particle"
    FILLER = "filler"
    WINE = "wine"
    GIVEN_NAME = "given name"
    PACKAGING = "packaging"
    PROMOTION = "promotion"
    ACCESSORY = "accessory"
    OTHER_DRINK = "other drink"
    TRADER = "trader"


class Term(NamedTuple):
    """The meaning of a word or phrase. `value` is its first spelling in the file, and for places a key of PLACES."""

    kind: WordKind
    value: str


@dataclass(frozen=True, slots=True)
class Place:
    """A country, region, appellation or cru. `within` has the larger places, from the smallest to the country.

    `colour`, `style` and `grapes` are those of most of its wines, if there are such.
    """

    name: str
    kind: str
    within: tuple[str, ...]
    colour: str
    style: str
    grapes: tuple[str, ...]

    @property
    def country(self) -> str:
        return self.within[-1] if self.within else self.name

    @property
    def is_kind_of_wine(self) -> bool:
        """Returns whether its wines have one colour or style, as those of Barolo do."""
        return bool(self.colour or self.style)

    @property
    def region(self) -> str:
        """Returns the place as a wine's page shows it: “Pauillac, Bordeaux”."""
        return ", ".join((self.name, *self.within[-2:-1])) if self.within else ""

    def overlaps(self, other: Place) -> bool:
        return self is other or self.name in other.within or other.name in self.within


@lru_cache(maxsize=50_000)
def spell(word: str) -> str:
    """Spells Prüm and Pruem, or Taylor’s and Taylors, alike."""
    word = _UMLAUT.sub(r"\1", fold(_APOSTROPHE.sub("", word)))
    word = _ABBREVIATED.get(word, word)
    return word[:-1] if len(word) > 3 and word.endswith("s") else word


def spell_words(text: str) -> list[str]:
    return [spell(word) for word in WORD.findall(text)]


def find_terms(words: Sequence[str]) -> Iterator[tuple[int, int, Term | None]]:
    """Splits spelled words into the longest known phrases and unknown words. Yields their starts and ends."""
    start = 0
    while start < len(words):
        end, term = start + 1, None
        for phrase, found in _PHRASES.get(words[start], ()):
            if len(phrase) == 1 or tuple(words[start : start + len(phrase)]) == phrase:
                end, term = start + len(phrase), found
                break
        yield start, end, term
        start = end


@lru_cache(maxsize=5_000)  # a title is cleaned, and searched for signs of wine
def list_terms(text: str) -> tuple[Term, ...]:
    """Returns the meanings of the known words and phrases of a text, in their order."""
    return tuple(term for *_, term in find_terms(spell_words(text)) if term)


def read_lines(name: str) -> list[str]:
    """Returns the lines of a data file, without comments."""
    return [line for line in (DATA / name).read_text(encoding="utf-8").splitlines() if line and line[0] != "#"]


def _split(text: str, separator: str) -> list[str]:
    return [part.strip() for part in text.split(separator)]


def _read_places() -> Iterator[tuple[Place, list[str]]]:
    """Yields each place with all its names."""
    within: dict[str, tuple[str, ...]] = {"": ()}
    for line in read_lines("places.txt"):
        head, _, entries = line.partition(":")
        parent, kind, usual, grapes = _split(head, ";")
        colour = next((each for each in _split(usual, ",") if each in COLOURS), "")
        style = next((each for each in _split(usual, ",") if each not in COLOURS), "")
        for entry in entries.split(","):
            names = _split(entry, "=")
            within[names[0]] = (parent, *within[parent]) if parent else ()
            yield (
                Place(names[0], kind, within[names[0]], colour, style, tuple(filter(None, _split(grapes, ",")))),
                names,
            )


def read_terms() -> Iterator[tuple[str, Term]]:
    """Yields each known word or phrase as it is written, with its meaning."""
    for place, names in _read_places():
        yield from ((name, Term(WordKind.PLACE, place.name)) for name in names)
    kind = WordKind.FILLER
    for line in read_lines("words.txt"):
        if line.startswith("["):
            kind = WordKind(line.strip("[]"))
            continue
        for entry in line.split(","):
            names = _split(entry, "=")
            yield from ((name, Term(kind, names[0])) for name in names)


def _index_phrases() -> dict[str, list[tuple[tuple[str, ...], Term]]]:
    """Returns the phrases by their first word, the longest first."""
    phrases: dict[str, list[tuple[tuple[str, ...], Term]]] = {}
    spelled = [(tuple(spell_words(name)), term) for name, term in read_terms()]
    for phrase, term in sorted(spelled, key=lambda each: -len(each[0])):
        phrases.setdefault(phrase[0], []).append((phrase, term))
    return phrases


PLACES = {place.name: place for place, _ in _read_places()}
_PHRASES = _index_phrases()
