"""Describes how each sheet of a price list was read, for its report and for choosing its columns. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from pricing.catalogues.readers.cells.prices import estimate_amount, is_no_price
from pricing.catalogues.readers.cells.tax import to_fields
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.questions.about_columns import Question
from pricing.catalogues.readers.questions.lost_rows import StockQuestion
from pricing.catalogues.readers.report.examples import PickedRow
from pricing.catalogues.readers.rows import RawRow
from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.tables.kinds import is_vintage
from pricing.tables.sheets import Sheet

EXAMPLES, MAX_EXAMPLE_LENGTH, MAX_TEXT_LENGTH = 4, 80, 200
MAX_AMOUNT = 10_000_000  # a larger number is a code


@dataclass
class ColumnReport:
    name: str
    used_as: str  # a ColumnKind, or ""
    examples: list[str]
    is_clear: bool = True  # we have no question about it, and it is read as we would in a first file
    has_amounts: bool = False  # it is unused, but its cells could be prices
    question: str = ""  # the first one that its kind answers


@dataclass
class UnitQuestion:
    """Asks whether the price is for a bottle or a case, with one of the rows that wait for the answer."""

    text: str
    row: RawRow
    is_below_cases: bool  # so the answer “one bottle” leaves it waiting


@dataclass
class SheetReport:
    """`skipped` is why the sheet was not read. Rows are numbered through the whole file, after `lines_before`.

    `waits`: the file is not imported until the `questions` are answered. `cases` counts the rows that name a case,
    as far as case_examples.py does, if a person has said that their prices are for the whole case.
    `unit_question` is set if any row waits for that answer, even if they are too few for one of the `questions`.
    `unit_answer` is the answer in force. `title_unit` is what the lines above the table say of the prices.
    `is_in_question`: the answer to one of the `questions` is whether to import the sheet at all.
    """

    name: str
    format: str
    header_line: int
    columns: list[ColumnReport]
    titles: list[str]
    applied: list[str]  # to all rows, from the titles and the names of the sheet and the price column
    skipped: str = ""
    lines_before: int = 0
    rows: int = 0
    headings: int = 0
    questions: list[str] = field(default_factory=list)
    waits: bool = False
    cases: int = 0
    examples: list[PickedRow] = field(default_factory=list)
    unit_question: UnitQuestion | None = None
    unit_answer: str = ""
    title_unit: str = ""
    is_in_question: bool = False
    stock_question: StockQuestion | None = None

    def ask(self, question: Question, *, waits: bool = True) -> None:
        """Adds a question. A column gets only its first, and those about other readings."""
        place = question.place
        self.waits |= waits
        if place is None or self.columns[place].is_clear or question.is_about_reading:
            self.questions.append(question.text)
        if place is None:
            self.is_in_question = True
            return
        for doubted in (place, *question.rivals):
            column = self.columns[doubted]
            column.is_clear = False
            if not (column.question or question.has_own_field):
                column.question = question.text


def describe_sheet(sheet: Sheet, layout: Layout, file_format: str) -> SheetReport:
    columns = []
    for column in layout.columns:
        cells = sheet.values(column.place)
        examples = list(dict.fromkeys(cell[:MAX_EXAMPLE_LENGTH] for cell in cells))[:EXAMPLES]
        has_amounts = not column.kind and _are_amounts(cells)
        columns.append(ColumnReport(column.name[:MAX_TEXT_LENGTH], str(column.kind), examples, has_amounts=has_amounts))
    context = layout.context
    tax, terms = to_fields(context.terms)
    applied = (
        f"prices in {context.currency}" if context.currency else "",
        {TAX_INCLUDED: "with tax", TAX_EXCLUDED: "without tax"}.get(tax, ""),
        terms.lower(),
        f"{context.pack} bottles in a case" if context.pack else "",
        context.size,
        context.colour,
    )
    titles = [title[:MAX_TEXT_LENGTH] for title in sheet.titles]
    stated = list(filter(None, applied))
    return SheetReport(sheet.name, str(file_format), sheet.header_line, columns, titles, stated, title_unit=context.per)


def _are_amounts(cells: Sequence[str]) -> bool:
    """Returns whether most numbers or texts in a column could be prices. Zeros and dashes only fill its gaps."""
    filled = [cell for cell in cells if not is_no_price(cell)]
    amounts = [cell for cell in filled if 1 < estimate_amount(cell) < MAX_AMOUNT]
    return len(amounts) * 2 > len(filled) and not all(map(is_vintage, amounts))
