"""Presents `CatalogueFile.sheets` in reports: what each column was used as, and which sheets were read."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from jobs.lib.plurals import count_of
from pricing import labels
from pricing.catalogues.readers.building.case_examples import MAX_COUNTED
from pricing.catalogues.readers.open_catalogue import TABLES
from pricing.catalogues.readers.options import Format
from pricing.catalogues.rows import example_offers
from pricing.catalogues.rows.example_offers import ShownOffer
from pricing.tables.columns import Column

Sheets = Sequence[Mapping[str, Any]] | None  # see readers/report/sheets.py


class SheetSummary(NamedTuple):
    name: str
    used: list[tuple[str, str]]  # the names of columns, and the labels of their kinds
    unused: list[str]
    notes: list[str]
    questions: list[str]
    examples: list[ShownOffer]
    warnings: list[str]  # about the examples


def summarize(sheets: Sheets) -> list[SheetSummary]:
    return [_summarize(sheet) for sheet in sheets or ()]


def as_json(sheets: Sheets) -> list[dict[str, Any]]:
    return [
        {
            "name": sheet["name"] or None,
            "rows": sheet["rows"],
            "skipped": sheet["skipped"] or None,
            "columns": [{"name": each["name"], "used_as": each["used_as"] or None} for each in sheet["columns"]],
            "notes": [*_notes(sheet), *_warnings(sheet)],
            "questions": sheet["questions"],
            "examples": sheet.get("examples", []),
        }
        for sheet in sheets or ()
    ]


def as_lines(sheets: Sheets) -> Iterator[str]:
    for sheet in summarize(sheets):
        yield f"Sheet “{sheet.name}”:" if sheet.name else "Columns:"
        yield from (f"    {name}: {label}" for name, label in sheet.used)
        if sheet.unused:
            yield f"    Not used: {', '.join(sheet.unused)}"
        yield from (f"    {note}" for note in sheet.notes)
        yield from (f"    {question}" for question in sheet.questions)
        if sheet.examples:
            yield "    Examples, with the price per bottle:"
        yield from (f"        {_describe_offer(offer)}" for offer in sheet.examples)
        yield from (f"    {warning}" for warning in sheet.warnings)


def _describe_offer(offer: ShownOffer) -> str:
    return f"Line {offer.line}: {offer.wine} · {offer.vintage} · {offer.size} · {offer.price}. {offer.note}".rstrip()


def locate(sheets: Sheets, line: int | None) -> dict[str, Any]:
    """Returns the line of a row, and its sheet if the file is a workbook."""
    for sheet in reversed(sheets or ()):
        if line and sheet["name"] and sheet["rows"] and line > sheet["lines_before"]:
            return {"sheet": sheet["name"], "line": line - sheet["lines_before"]}
    return {"line": line}


def _summarize(sheet: Mapping[str, Any]) -> SheetSummary:
    kind_labels = {kind.key: kind.label for kind in TABLES[Format(sheet["format"])].kinds}
    used, unused = [], []
    for place, column in enumerate(sheet["columns"]):
        name = Column(place, column["name"]).title
        if column["used_as"]:
            used.append((name, kind_labels.get(column["used_as"], column["used_as"])))
        elif column["name"] or column["examples"]:
            unused.append(name)
    examples = [example_offers.show(example) for example in sheet.get("examples", ())]  # older reports have none
    notes, warnings = list(_notes(sheet)), list(_warnings(sheet))
    return SheetSummary(sheet["name"], used, unused, notes, sheet["questions"], examples, warnings)


def _notes(sheet: Mapping[str, Any]) -> Iterator[str]:
    if sheet["skipped"] and sheet["skipped"] not in sheet["questions"]:
        yield f"Not imported. {sheet['skipped']}"
    elif sheet["name"] and not sheet["skipped"]:
        yield f"{count_of(sheet['rows'], 'row')} read."
    if sheet["titles"]:
        yield f"Above the table: {' · '.join(sheet['titles'])}"
    if sheet["applied"]:
        yield f"Unless a row says otherwise: {', '.join(sheet['applied'])}."
    if sheet["headings"]:
        yield f"Rows read as headings: {sheet['headings']:,}."


def _warnings(sheet: Mapping[str, Any]) -> Iterator[str]:
    """Yields what may make the sheet's prices false, although we do not ask about it."""
    if sheet["skipped"]:
        return
    cases = sheet.get("cases", 0)
    if cases > MAX_COUNTED:
        yield labels.CASE_ROWS.format(count=f"over {MAX_COUNTED}")
    elif cases:
        yield labels.CASE_ROWS.format(count=cases)

    with_amounts = []
    for place, column in enumerate(sheet["columns"]):
        if column.get("has_amounts"):
            with_amounts.append(f"“{Column(place, column['name']).title}” ({' · '.join(column['examples'][:2])})")
    if with_amounts:
        yield labels.UNUSED_AMOUNTS.format(columns=", ".join(with_amounts))
