"""Keeps rows of one name and vintage apart if they are different wines, such as a Kabinett and a Spätlese. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import combinations, islice

from pricing.names.name_details import NameDetail, add_detail
from pricing.names.vocabulary import PLACES, spell_words
from pricing.names.wine_names import read_wine
from pricing.tables.columns import Column, most
from pricing.text import is_text
from winecellar.cellars.bottles import cells
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.read import date_cells, wine_names, words
from winecellar.cellars.importing.read.sheet_cells import KeptSheet
from winecellar.cellars.importing.read.whole_sheet import WholeSheet

VARIANT = "variant"
IDENTIFYING = ("name", "producer", "cuvee", "vintage", "colour")
MAX_COMPARED_CELLS = 20  # of one column, for one wine
MAX_CODE_LENGTH = 3  # “GG”, or the number of a cask
MAX_LABEL_LENGTH = 60  # a longer text is a note


def adopt_variants(columns: Sequence[Column], sheet: WholeSheet, ignored: Collection[int]) -> list[Column]:
    """Uses the columns with nothing but words such as “Riserva”, “trocken” or “Pinot Noir”, whatever their header."""
    adopted = list(columns)
    for column in columns:
        if column.kind or column.place in ignored:
            continue
        # “Style” and “Type” resemble the colour, but may have anything.
        if column.resembles in ("", "colour") and most(sheet.values(column.place), wine_names.describes_wine):
            adopted[column.place] = replace(column, kind=VARIANT)
    return adopted


def find_namesakes(sheet: KeptSheet) -> list[list[int]]:
    """Returns the indexes of the rows that have the same name, vintage and colour."""
    if sheet.layout.program.marks:  # it gives each wine a name of its own
        return []
    kinds = IDENTIFYING if "name" in sheet.layout.kinds else (*IDENTIFYING, "appellation")
    wines = defaultdict(list)
    for index, wine in enumerate(zip(*map(sheet.cells_of, kinds), strict=True)):
        if not (sheet.rows[index].skipped or sheet.rows[index].heading):
            wines["\0".join(wine).casefold()].append(index)
    return [indexes for indexes in wines.values() if len(indexes) > 1]


def find_additions(sheet: KeptSheet, namesakes: list[list[int]]) -> dict[int, list[str]]:
    """Returns what to add to the names, by the index of the row."""
    additions = defaultdict(list, _find_needed_variants(sheet))
    tests = {VARIANT: _differ, "grapes": _are_other_words, "appellation": _are_other_places}
    if "appellation" not in sheet.layout.kinds:
        tests["region"] = _are_other_places
    for kind, are_different in tests.items() if namesakes else ():
        column = sheet.cells_of(kind)
        for indexes in namesakes:
            texts = dict.fromkeys(cells.parse_text(column[index]) for index in indexes)
            if any(are_different(*pair) for pair in combinations(islice(texts, MAX_COMPARED_CELLS), 2)):
                for index in indexes:
                    additions[index].append(cells.parse_text(column[index]))
    return dict(additions)


def _find_needed_variants(sheet: KeptSheet) -> Iterator[tuple[int, list[str]]]:
    """Yields those that a price list would add. Unlike a grape or a place, a bottle has no other field for them."""
    if VARIANT not in sheet.layout.kinds or sheet.layout.program.marks:
        return
    columns = map(sheet.cells_of, (VARIANT, "name", "producer"))
    for index, row in enumerate(zip(*columns, strict=True)):
        variant, name, producer = map(cells.parse_text, row)
        name = name or producer
        kind = NameDetail.GRAPES if read_wine(variant[:MAX_LABEL_LENGTH]).grapes else NameDetail.STYLE
        if add_detail(name, kind, variant, producer=producer) != name:
            yield index, [variant]


def _differ(one: str, other: str) -> bool:
    return spell_words(one) != spell_words(other)


def _are_other_words(one: str, other: str) -> bool:
    """Returns whether two cells share no word or grape.

    An empty cell, or a blend that is written in another way, is no other wine.
    """
    first, second = read_wine(one), read_wine(other)
    return bool(one and other) and (first.words | first.grapes).isdisjoint(second.words | second.grapes)


def _are_other_places(one: str, other: str) -> bool:
    """Returns whether two cells name places that do not overlap. Pauillac overlaps with Bordeaux."""
    first, second = read_wine(one).places, read_wine(other).places
    if not (first and second):
        return bool(one and other) and set(spell_words(one)).isdisjoint(spell_words(other))
    return not any(PLACES[place].overlaps(PLACES[rival]) for place in first for rival in second)


def ask_about_namesakes(sheet: KeptSheet, whole: WholeSheet, unused: Sequence[Column]) -> Iterator[str]:
    """Yields a question for each unused column that differs between rows which would become one wine."""
    namesakes = find_namesakes(sheet)
    additions = find_additions(sheet, namesakes)
    wines = defaultdict(list)
    for number, indexes in enumerate(namesakes):
        for index in indexes:
            wines[number, *additions.get(index, ())].append(index)
    for column in unused if wines else ():
        if not _may_name_wines(column.name, whole.values(column.place)):
            continue
        texts = whole.column(column.place)
        for first, *others in wines.values():
            if other := next((index for index in others if _differ(texts[first], texts[index])), None):
                yield labels.ROWS_DIFFER.format(
                    first=sheet.rows[first].line,
                    second=sheet.rows[other].line,
                    column=column.title,
                    values=" and ".join(cells.quote(texts[index]) for index in (first, other) if texts[index]),
                )
                break


def _may_name_wines(header: str, values: Sequence[str]) -> bool:
    """Returns whether a column's values may tell wines apart.

    Dates, prices, links and the numbers of rows or orders do not: they differ between two purchases of one wine.
    Check boxes do only under a header such as “Riserva” or “Magnum”.
    """
    if most(values, words.is_yes_or_no):
        return wine_names.describes_wine(header) or wine_names.find_size(header) is not None
    if most(values, lambda cell: is_text(cell) and len(cell) <= MAX_LABEL_LENGTH and not date_cells.is_date(cell)):
        return True
    row_numbers = {str(number) for number in range(len(values) + 1)}
    are_row_numbers = len(set(values)) == len(values) and row_numbers.issuperset(values)
    return most(values, lambda cell: len(cell) <= MAX_CODE_LENGTH and cell.isalnum()) and not are_row_numbers
