"""Finds out how clearly a label has a word. Pure.

Read text has lost spaces (MOUTONCADET), added ones (2 0 1 0), wrong letters, and words that the bottle's edge has cut.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from itertools import pairwise
from typing import NamedTuple

from rapidfuzz import fuzz

from pricing import text
from pricing.names import vocabulary
from winecellar.cellars.photos.reading import LabelLine

MIN_GUESSED_LENGTH = 4  # shorter words are inside many others
MIN_SIMILARITY = 0.75
MAX_STRAY_LETTERS = 1  # with more, a read word is another word, or several
# A word that wines have was probably read correctly: GRANDE is no misread Grange, and MONTROSE no rosé.
DOUBT_OF_KNOWN_WORD = 0.4
_MEASURE = re.compile(r"[0-9][0-9.,]* ?(?:%|[mc]?l\b)", re.IGNORECASE)
_SPACED = re.compile(r"\b\w(?: \w\b){2,}")


class Sighting(NamedTuple):
    """`certainty` is from 0 to 1, and `size` that of the line. `inside` is the read word, if that is longer."""

    certainty: float = 0
    size: float = 0
    inside: str = ""


def close_gaps(line: str) -> str:
    """Turns “2 0 1 0” into “2010”."""
    return _SPACED.sub(lambda spaced: spaced[0].replace(" ", ""), line)


def list_words(lines: Sequence[LabelLine]) -> dict[str, float]:
    """Returns the words of a label, each with the size of its tallest line."""
    smallest_first = sorted(lines, key=lambda line: line.size)
    return {word: line.size for line in smallest_first for word in _split(line)}


def _split(line: LabelLine) -> list[str]:
    """Leaves out the size and the alcohol, whose numbers are in names too."""
    return text.words(_MEASURE.sub(" ", close_gaps(line.text)))


class LabelWords:
    """`known` are those words of the label that some wine has."""

    def __init__(self, lines: Sequence[LabelLine], known: Collection[str]) -> None:
        self.sizes = list_words(lines)
        self.known = known
        self.meanings: dict[vocabulary.Term, float] = {}
        self.spelled: dict[str, float] = {}
        self.sightings: dict[str, Sighting] = {}
        for line in sorted(lines, key=lambda line: line.size):
            words = _split(line)
            joined = [first + second for first, second in pairwise(words)]
            self.spelled |= dict.fromkeys(map(vocabulary.spell, words + joined), line.size)
            self.meanings |= dict.fromkeys(vocabulary.list_terms(line.text), line.size)

    def find(self, word: str, meaning: vocabulary.Term | None = None) -> Sighting:
        """Looks for a folded word, or for another with its meaning: Syrah for Shiraz."""
        if meaning in self.meanings:
            return Sighting(1, self.meanings[meaning])
        if word not in self.sightings:
            self.sightings[word] = self._look_for(word)
        return self.sightings[word]

    def _look_for(self, word: str) -> Sighting:
        if (spelled := vocabulary.spell(word)) in self.spelled:
            return Sighting(1, self.spelled[spelled])
        if len(word) < MIN_GUESSED_LENGTH or not word.isalpha():
            return Sighting()
        sightings = [Sighting()]
        for read, size in self.sizes.items():
            if certainty := _compare(word, read):
                doubt = DOUBT_OF_KNOWN_WORD if read in self.known else 1
                is_part = len(read) - len(word) > MAX_STRAY_LETTERS
                sightings.append(Sighting(certainty * doubt, size, inside=read if is_part else ""))
        return max(sightings)


def _compare(word: str, read: str) -> float:
    """Returns how certain it is that a word was misread, cut, or joined to others."""
    if len(read) < MIN_GUESSED_LENGTH:
        return 0
    similarity = fuzz.ratio(word, read) / 100
    if word in read:
        similarity = max(similarity, 0.95 if len(word) > MIN_GUESSED_LENGTH else MIN_SIMILARITY)
    elif word.startswith(read) or word.endswith(read):
        similarity = max(similarity, MIN_SIMILARITY)
    elif len(read) > len(word) > MIN_GUESSED_LENGTH + 1:
        similarity = max(similarity, 0.9 * fuzz.partial_ratio(word, read) / 100)
    return similarity**2 if similarity >= MIN_SIMILARITY else 0
