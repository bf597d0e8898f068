"""Finds the producers, wines and telling words of data/ in a name. The files explain their format. Pure.

>>> [[guess.place.name for guess in namesakes] for namesakes in find_names("Sandeman", OriginTable.PRODUCERS)]
[['Jerez', 'Porto']]
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from enum import Enum, StrEnum, auto
from functools import cache, lru_cache
from pathlib import Path
from typing import NamedTuple

from pricing.names import vocabulary
from pricing.names.details import ABBREVIATED
from pricing.names.vocabulary import COLOURS, PLACES, Place, WordKind

DATA = Path(__file__).with_name("data")
_NAME_KINDS = frozenset({WordKind.NAME, WordKind.GIVEN_NAME})
_AGE_WORDS = frozenset({"year", "yr", "yrs", "yo", "ans", "ano", "nv"})
_BEFORE_NAMES = frozenset({"the", "weingut", "bodega", "vina", "domaine", "maison", "familia"})


class OriginTable(StrEnum):
    SMALL_PLACES = "small_places.txt"
    PRODUCERS = "producers.txt"
    HINTS = "hints.txt"


class OriginGuess(NamedTuple):
    """What holds for most wines of a name."""

    place: Place
    colour: str = ""
    style: str = ""
    grapes: tuple[str, ...] = ()


class _Position(Enum):
    ANYWHERE = auto()
    FIRST = auto()
    ALONE = auto()


class _TableEntry(NamedTuple):
    words: tuple[str, ...]
    position: _Position
    guess: OriginGuess | None


Namesakes = tuple[OriginGuess, ...]
_Table = dict[str, list[_TableEntry]]  # by their first word


def find_names(text: str, table: OriginTable) -> tuple[Namesakes, ...]:
    """Returns the possible origins of each name that the table has, from left to right."""
    words, entries = _spell(text), _load(table)
    return () if entries.keys().isdisjoint(words) else tuple(_find(words, entries))


def _find(words: tuple[str, ...], table: _Table) -> Iterator[Namesakes]:
    done = 0
    for start, word in enumerate(words):
        if start < done or word not in table:
            continue
        equal = [entry for entry in table[word] if words[start : start + len(entry.words)] == entry.words]
        if found := [entry for entry in equal if _counts_at(entry, words, start)]:
            length = max(len(entry.words) for entry in found)
            yield tuple(entry.guess for entry in found if entry.guess and len(entry.words) == length)
            done = start + length


def _counts_at(entry: _TableEntry, words: tuple[str, ...], start: int) -> bool:
    end = start + len(entry.words)
    if entry.position is _Position.FIRST:
        return all(word in _BEFORE_NAMES or word.isdigit() for word in words[:start])
    if entry.position is _Position.ALONE:
        before = _mark_names(words[:start], {*_NAME_KINDS, WordKind.COMMON})  # “Oak Knoll”, but “Dow’s Fine Ruby”
        after = _mark_names(words[end:], _NAME_KINDS)
        return not any(before[-1:] + after[:1])
    return True


def _mark_names(words: Sequence[str], name_kinds: Collection[WordKind]) -> list[bool]:
    """Returns for each phrase whether it may be part of a name. Skips particles, which join the parts of a name."""
    marks = []
    for start, _, term in vocabulary.find_terms(words):
        if term is None:
            word = words[start]
            marks.append(word.isalpha() and len(word) > 1 and word not in _AGE_WORDS)
        elif term.kind is not WordKind.PARTICLE:
            marks.append(term.kind in name_kinds)
    return marks


@lru_cache(maxsize=2_000)
def _spell(name: str) -> tuple[str, ...]:
    words = [ABBREVIATED.get(word, word) for word in vocabulary.spell_words(name)]
    return tuple(word for word in words if word != "et")


@cache
def _load(file_name: OriginTable) -> _Table:
    entries = list(_read_entries(file_name))
    if file_name is OriginTable.PRODUCERS:
        entries += _read_estates()
    table: _Table = {}
    for entry in dict.fromkeys(entries):
        table.setdefault(entry.words[0], []).append(entry)
    return table


def _read_entries(file_name: str) -> Iterator[_TableEntry]:
    guess = None
    for line in (DATA / file_name).read_text(encoding="utf-8").splitlines():
        if line.startswith("["):
            guess = _read_heading(*(part.strip() for part in line.strip("[]").split(";")))
        elif line and not line.startswith("#"):
            for name in line.split(", "):
                yield _TableEntry(_spell(name), _read_position(name), guess)


def _read_heading(place: str, usual: str = "", grape: str = "") -> OriginGuess | None:
    if not place:
        return None
    colour, style = (usual, "") if usual in COLOURS else ("", usual)
    return OriginGuess(PLACES[place], colour, style or PLACES[place].style, (grape,) if grape else ())


def _read_position(name: str) -> _Position:
    if name.startswith("^"):
        return _Position.FIRST
    return _Position.ALONE if name.endswith("?") else _Position.ANYWHERE


def _read_estates() -> Iterator[_TableEntry]:
    """Yields the estates in estates.txt with their appellations.

    A single word such as Latour or Gloria counts only on its own, since it is part of many other names.
    """
    for line in vocabulary.read_lines("estates.txt"):
        appellation, _, estates = line.partition(":")
        for words in map(_spell, estates.split(",")):
            position = _Position.ANYWHERE if sum(len(word) > 2 for word in words) > 1 else _Position.ALONE
            yield _TableEntry(words, position, _read_heading(appellation))
