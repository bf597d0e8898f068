"""Writes tables of small price lists, and describes in a few words what we read from them. It needs no database.

The merchant sells in euros, and its usual bottle has 750 ml.
"""

from dataclasses import asdict

import pytest

from pricing import labels
from pricing.catalogues.readers.cells.packs import UNREADABLE_COUNT
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.money.number_format import NumberColumn, NumberStyle
from pricing.names.bottle_sizes import COUNT_MISSING, UNIT_MISSING
from pricing.names.listed import DIFFERENT_SIZES
from tests.helpers.catalogues.reading import NOW, Taken, take

MERCHANT = {"currency": "EUR", "unsaid_size_ml": 750}
ASKS, UNUSED = "we ask a question", "unused"
REASONS = {
    labels.BOTTLE_OR_WHOLE_CASE: "bottle or case",
    COUNT_MISSING: "no count",
    UNREADABLE_COUNT: "unreadable count",
    UNIT_MISSING: "no unit",
    DIFFERENT_SIZES: "different sizes",
    labels.HEADING_NAMES_CASES: "heading",
    "Give both prices": "sale price",
    "answer our question": "question",
    labels.DAMAGED_BOTTLE: "damage",
    "minimum order": "minimum",
}


def lines(text: str) -> str:
    """Returns a file whose lines were written with “ | ” between them."""
    return text.replace(" | ", "\n") + "\n"


def with_columns(*columns: str, header: str = "Wine;Price") -> str:
    """Returns a list of different wines with further columns, each written as in “Stock: 3; 0; 12”."""
    names, cells = zip(*(column.split(":", 1) for column in columns), strict=True)
    rows = zip(*([cell.strip() for cell in each.split(";")] for each in cells), strict=True)
    wines = (";".join((f"Barolo {1990 + number}", "70", *row)) for number, row in enumerate(rows))
    return " | ".join((";".join((header, *names)), *wines))


def case(name: str, data: str | bytes, /, *expected: object, **settings: object):
    """Returns a row for `cases`: what it shows, the list, what we expect of it, and the merchant's settings."""
    return pytest.param(lines(data) if isinstance(data, str) else data, settings, list(expected), id=name)


def cases(*rows):
    return pytest.mark.parametrize(("data", "settings", "expected"), rows)


def choose(**kinds: str) -> dict[str, dict[str, str]]:
    """Returns the setting `chosen_columns`. `_` is a space in the name of a column."""
    return {"": {name.replace("_", " "): kind for name, kind in kinds.items()}}


def read(data: str | bytes, **settings) -> Taken:
    taken = take(data, **MERCHANT | settings)
    assert taken.fault is None, taken.fault
    return taken


def read_sheets(data: str | bytes, **settings) -> list[dict]:
    """Returns the sheets as an imported file stores them, to be the `last_sheets` of the next one."""
    return [asdict(sheet) for sheet in read(data, **settings).sheets]


def read_offers(data: str | bytes, **settings) -> list[str]:
    """Describes each row, as in “420 for 6 x 750 ml” or “waits: no unit”. ASKS follows if we have a question."""
    taken = read(data, **settings)
    numbers = NumberColumn()
    numbers.feed(row.price for row in taken.raw)
    offers = [_describe(row, numbers.style()) for row in taken.rows]
    return [*offers, ASKS] if taken.questions else offers


def read_questions(data: str | bytes, **settings) -> list[str]:
    """Returns our questions without the advice and the examples that follow them."""
    return ["".join(question.partition("?")[:2]) for question in read(data, **settings).questions]


def read_last_column(data: str | bytes, **settings) -> list[str]:
    """Returns what the last column is used as, or UNUSED. ASKS follows if we have a question about it."""
    [sheet] = read(data, **settings).sheets
    column = sheet.columns[-1]
    return [column.used_as or UNUSED] if column.is_clear else [column.used_as or UNUSED, ASKS]


def _describe(row: RawRow | RejectedRow, style: NumberStyle) -> str:
    offer = interpret(row, FileSettings(**MERCHANT), style, NOW) if isinstance(row, RawRow) else row
    if isinstance(offer, RejectedRow):
        return f"rejected: {offer.field or 'row'}"
    listed = offer.listed
    if listed.unclear:
        return "waits: " + next((short for reason, short in REASONS.items() if reason in listed.unclear), "size")
    if offer.price is None:
        return "no price"
    if not offer.in_stock:
        return "sold out"
    currency = "" if offer.currency == MERCHANT["currency"] else f" {offer.currency}"
    count = f"{listed.packing.pack} x " if listed.terms.is_case else ""
    parts = (
        f"{offer.price.normalize():f}{currency} for {count}{listed.packing.size_ml} ml",
        listed.basis.value.replace("_", " "),
        "gift box" if listed.gift_box else "",
        f"tax {listed.tax}" if listed.tax else "",
        f"{offer.quantity} in stock" if offer.quantity else "",
    )
    return ", ".join(filter(None, parts))
