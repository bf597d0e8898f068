"""Describes how each sheet of a price list was read, for its report and for choosing its columns. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field

from pricing.catalogues.readers.layout import Layout
from pricing.catalogues.readers.tax_cells import to_fields
from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.tables.sheets import Sheet

EXAMPLES, MAX_EXAMPLE_LENGTH, MAX_TEXT_LENGTH = 4, 80, 200


@dataclass
class ColumnReport:
    name: str
    used_as: str  # a ColumnKind, or ""
    examples: list[str]
    is_clear: bool = True  # we have no question about it, and it is read as we would in a first file


@dataclass
class SheetReport:
    """`skipped` is why the sheet was not read. Rows are numbered through the whole file, after `lines_before`.

    `waits`: the file is not imported until the `questions` are answered.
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

    def ask(self, question: str, *, place: int | None = None, waits: bool = True) -> None:
        """Adds a question. A column, at `place`, gets only its first."""
        self.waits |= waits
        if place is None or self.columns[place].is_clear:
            self.questions.append(question)
        if place is not None:
            self.columns[place].is_clear = False


def describe_sheet(sheet: Sheet, layout: Layout, file_format: str) -> SheetReport:
    columns = []
    for column in layout.columns:
        examples = dict.fromkeys(cell[:MAX_EXAMPLE_LENGTH] for cell in sheet.values(column.place))
        columns.append(ColumnReport(column.name[:MAX_TEXT_LENGTH], str(column.kind), list(examples)[:EXAMPLES]))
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
    return SheetReport(sheet.name, str(file_format), sheet.header_line, columns, titles, list(filter(None, applied)))
