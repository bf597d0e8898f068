"""Recognizes the columns of a sheet by their names and their cells. The caller brings the kinds of columns. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from functools import cached_property
from typing import Protocol

from pricing.tables.headers import HeaderName, normalize_name, read_name
from pricing.tables.workbooks.worded_numbers import WordsMatter

__all__ = ["Column", "Evidence", "Kind", "most", "normalize_name", "recognize"]

FITTING_SHARE = 0.8
_NUMBER = re.compile(r"[0-9]+(?:[.,][0-9]+)?")


class Evidence(IntEnum):
    """Why a column has its kind, the best reason first."""

    CHOICE = 0
    NAME = 1
    WORD = 2
    CELLS = 3
    NONE = 4


@dataclass(frozen=True)
class Kind:
    """A kind of column. Names and words are normalized, see headers.py."""

    key: str
    label: str
    names: tuple[str, ...] = ()  # whole column names, the best first
    words: tuple[str, ...] = ()  # suggest it within any name, if the cells fit
    fits: Callable[[str], bool] | None = None  # tests one cell
    by_cells: bool = False  # the cells are enough
    several: bool = False  # a sheet may have several such columns
    unless: tuple[str, ...] = ()  # words that rule out `words` and `by_cells`
    proves: Callable[[Sequence[str]], bool] | None = None  # a stricter test of all cells, for `by_cells`
    is_money: bool = False  # no column that is named as a date has this kind
    words_matter: WordsMatter | None = None  # of a workbook's number format; without a test, they all do

    def plus(self, *names: str) -> Kind:
        return replace(self, names=(*self.names, *map(normalize_name, names)))

    def named(self, *names: str) -> Kind:
        """Returns the kind for columns that have exactly these normalized names, whatever their cells."""
        return Kind(self.key, self.label, names, words_matter=self.words_matter)

    @cached_property
    def _ranks(self) -> dict[str, int]:
        return {name.replace(" ", ""): rank for rank, name in reversed(list(enumerate(self.names)))}

    def rank(self, name: str) -> int | None:
        """Returns the position of a normalized name among `names`, whatever its spaces."""
        return self._ranks.get(name.replace(" ", ""))

    def is_suggested(self, name: HeaderName) -> bool:
        return name.has_word(self.words) and not name.has_word(self.unless)


@dataclass(frozen=True, slots=True)
class Column:
    """A column and the key of its kind, or "" if it is unused.

    An unused column `resembles` a kind if it lost to a better column, or if its name fits but its cells do not. It is
    `tied` if the other column was no better.
    """

    place: int
    name: str
    kind: str = ""
    resembles: str = ""
    tied: bool = False
    evidence: Evidence = Evidence.NONE

    @property
    def currency(self) -> str:
        return read_name(self.name).currency

    @property
    def unit(self) -> str:
        return read_name(self.name).unit

    @property
    def per(self) -> str:
        return read_name(self.name).per

    @property
    def title(self) -> str:
        """Returns the name, or one for a column without."""
        return " ".join(self.name.split()) or f"Column {self.place + 1}"

    def size(self, cell: str) -> str:
        """Adds the unit of the name to a bare number."""
        return f"{cell} {self.unit}" if self.unit and _NUMBER.fullmatch(cell) else cell


class Sampled(Protocol):
    @property
    def header(self) -> Sequence[str]: ...

    def values(self, place: int) -> list[str]: ...


def recognize(sheet: Sampled, kinds: Sequence[Kind]) -> list[Column]:
    """Returns all columns of a sheet. If two kinds fit a column equally well, the earlier one counts."""
    guesses = [_guess(Column(place, name), sheet.values(place), kinds) for place, name in enumerate(sheet.header)]
    several = {kind.key for kind in kinds if kind.several}
    best: dict[str, tuple[Evidence, int]] = {}
    columns = []
    for column, rank in sorted(guesses, key=lambda guess: (guess[0].evidence, guess[1])):
        if column.kind in best and column.kind not in several:
            tied = best[column.kind] == (column.evidence, rank)
            columns.append(replace(column, kind="", resembles=column.kind, tied=tied))
        else:
            columns.append(column)
            if column.kind:
                best[column.kind] = (column.evidence, rank)
    return sorted(columns, key=lambda column: column.place)


def is_known_name(text: str, kinds: Iterable[Kind]) -> bool:
    return _by_name(read_name(text), list(kinds)) is not None


def do_words_matter(words: str, *, header: str, kinds: Sequence[Kind]) -> bool:
    """Returns whether a format's words can change a number below this header. If it may be money, they all can."""
    name = read_name(header)
    named = [kind for kind in kinds if _by_name(name, [kind])]
    possible = named or [kind for kind in kinds if kind.is_suggested(name)]
    tests = [kind.words_matter for kind in possible if kind.words_matter]
    if not tests or any(kind.is_money for kind in possible):
        return True
    return any(test(words) for test in tests)


def most(cells: Sequence[str], test: Callable[[str], object]) -> bool:
    """Returns whether there are cells, and nearly all of them pass the test."""
    passing = sum(count for cell, count in Counter(cells).items() if test(cell))
    return bool(cells) and passing >= FITTING_SHARE * len(cells)


def _guess(column: Column, cells: Sequence[str], kinds: Sequence[Kind]) -> tuple[Column, int]:
    """Returns the column with its most likely kind, and its rank among columns with the same evidence."""
    name = read_name(column.name)
    if name.is_date:
        kinds = [kind for kind in kinds if not kind.is_money]
    proven = next((kind for kind in kinds if _is_proven(kind, name, cells)), None)
    if named := _by_name(name, kinds, cells):
        kind, rank = named
        is_contradicted = proven and kind.fits and not any(map(kind.fits, cells))  # “Quantity” above 75cl
        if not is_contradicted:
            return replace(column, kind=kind.key, evidence=Evidence.NAME), rank
    suggested = [kind for kind in kinds if kind.is_suggested(name)]
    fitting = [kind for kind in suggested if cells and (kind.fits is None or most(cells, kind.fits))]
    if proven and proven not in fitting:
        return replace(column, kind=proven.key, evidence=Evidence.CELLS), 0
    if fitting:
        return replace(column, kind=(proven or fitting[0]).key, evidence=Evidence.WORD), 0
    return replace(column, resembles=suggested[0].key if suggested else ""), 0


def _by_name(name: HeaderName, kinds: Sequence[Kind], cells: Sequence[str] = ()) -> tuple[Kind, int] | None:
    """Returns the kind of column that has this name, and the name's rank, or None.

    If several kinds have the name, the cells decide: “Note” is a rating in French.
    """
    for text in (name.whole, name.bare):
        named = [
            (kind, rank + (0 if text == name.whole else len(kind.names)))
            for kind in kinds
            if (rank := kind.rank(text)) is not None and (text == name.whole or not name.has_word(kind.unless))
        ]
        if named:
            return max(named, key=lambda each: _rate_fit(each[0], cells))
    return _by_translations(name.parts, kinds) if name.parts else None


def _by_translations(parts: Sequence[str], kinds: Sequence[Kind]) -> tuple[Kind, int] | None:
    """Returns the kind that has each part of a name such as “Vin / Wine” among its names, and the best rank."""
    for kind in kinds:
        ranks = [rank for part in parts if (rank := kind.rank(part)) is not None]
        if len(ranks) == len(parts):
            return kind, min(ranks)
    return None


def _rate_fit(kind: Kind, cells: Sequence[str]) -> float:
    """Returns how many of the cells fit a kind. Nearly all are as good as all."""
    if kind.fits is None:
        return 0
    fitting = sum(count for cell, count in Counter(cells).items() if kind.fits(cell))
    return min(fitting, FITTING_SHARE * len(cells))


def _is_proven(kind: Kind, name: HeaderName, cells: Sequence[str]) -> bool:
    if not (kind.by_cells and kind.fits and cells) or name.has_word(kind.unless):
        return False
    return most(cells, kind.fits) and (kind.proves is None or kind.proves(cells))
