"""Asks about a column that we use, but whose cells cost a sheet many of its rows. Pure.

These questions never stop an import: the rows have no offer anyway, and the others do not depend on the answer.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from pricing.catalogues.readers.building.stock_words import StockWord, StockWords
from pricing.catalogues.readers.building.unclear_cases import MAX_FEW_CASES, ROWS_PER_CASE
from pricing.catalogues.readers.cells.packs import try_read_packing
from pricing.catalogues.readers.cells.prices import estimate_amount, is_no_price
from pricing.catalogues.readers.cells.sizes import SizeCells
from pricing.catalogues.readers.columns.kinds import LABELS
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.questions.about_columns import Question, give_examples
from pricing.money.currency_marks import currencies_of
from pricing.names.stated_terms import split_terms
from pricing.tables.columns import Column, Evidence
from pricing.tables.sheets import Sheet

MAX_ASKED = 20  # words at a time


@dataclass
class StockQuestion:
    """The words for the stock that have an answer, and the commonest without one.

    `is_open`: many rows have no answer. `is_required`: many have one of these very words, so answering them is worth
    it. A column of dates has a new word in each row.
    """

    text: str
    words: list[StockWord]
    is_open: bool
    is_required: bool


def describe_stock_words(stock: StockWords, *, rows: int) -> StockQuestion | None:
    """Returns None if no word has an answer, and only a few rows need one."""
    commonest_first = sorted(stock.found.values(), key=lambda word: (-word.rows, word.key))
    unanswered = [word for word in commonest_first if not word.answer]
    asked = unanswered[:MAX_ASKED]
    words = [word for word in commonest_first if word.answer or word in asked]
    is_open = _are_many(sum(word.rows for word in unanswered), rows)
    if stock.column is None or not (is_open or any(word.answer for word in words)):
        return None
    is_required = _are_many(sum(word.rows for word in asked), rows)
    return StockQuestion(f"What do these words under “{stock.column.title}” mean?", words, is_open, is_required)


def ask_about_stock_words(stock: StockQuestion | None, column: Column | None) -> Iterator[Question]:
    if stock and stock.is_open and column:
        examples = give_examples([word.example for word in stock.words if not word.answer])
        text = f"{stock.text} {examples} Without an answer, their rows get no offer."
        yield Question(column.place, text, is_about_reading=True, has_own_field=True, is_put_off=True)


def ask_about_unreadable(sheet: Sheet, layout: Layout) -> Iterator[Question]:
    """Asks whether a column is what we take it for, if we cannot read most of its cells as that."""
    for column in layout.columns:
        cells = sheet.values(column.place)
        is_readable = _find_test(column, cells, layout)
        if is_readable is None or column.evidence is Evidence.CHOICE:
            continue
        unreadable = [cell for cell in cells if not is_readable(cell)]
        if len(unreadable) * 2 > len(cells) and _are_many(len(unreadable), len(cells)):
            question = f"Should “{column.title}” be used as “{LABELS[column.kind]}”?"
            text = f"{question} We cannot read most of its cells as that. {give_examples(unreadable)}"
            yield Question(column.place, text, is_put_off=True)


def _find_test(column: Column, cells: Sequence[str], layout: Layout) -> Callable[[str], object] | None:
    """Returns the test that a cell must pass for its row to get an offer, or None if the column costs no rows."""
    if column == layout.price:
        return lambda cell: is_no_price(cell) or estimate_amount(cell)
    if column.kind == ColumnKind.CURRENCY:
        return currencies_of
    if column.kind == ColumnKind.SIZE:
        sizes = SizeCells(column.unit, cells)
        return lambda cell: try_read_packing(split_terms(sizes.read_size(cell).size)[1])
    if column.kind == ColumnKind.PACK and ColumnKind.BOTTLE_PRICE not in layout.places:
        packs = SizeCells(column.unit, cells)
        return lambda cell: not packs.read_pack(cell).unclear
    return None


def _are_many(lost: int, rows: int) -> bool:
    """Returns whether they are more than 50 rows, or more than one row in 20 and at least two."""
    return lost > max(1, min(MAX_FEW_CASES, rows / ROWS_PER_CASE))
