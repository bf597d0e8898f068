"""Turns the example rows of a sheet into the offers that reports and previews show."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from pricing import labels
from pricing.catalogues.readers.building.listing_details import price_for_bottle, price_for_case
from pricing.catalogues.readers.report.examples import PickedRow
from pricing.catalogues.readers.report.sheets import UnitQuestion
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.rows.row_interpreter import RowInterpreter
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import format_volume
from pricing.names.display_names import with_producer
from pricing.names.listed import ListedPrice
from pricing.names.products import is_mixed_case, is_wine
from pricing.tables.headers import PER_BOTTLE, PER_CASE

MAX_NAME_LENGTH = 120
MAX_CELL_LENGTH = 40


class ShownOffer(NamedTuple):
    """An example as a person reads it."""

    line: int
    wine: str
    vintage: str
    size: str
    price: str
    note: str


def describe(picked: PickedRow, interpreter: RowInterpreter, now: datetime) -> dict[str, Any]:
    """Returns an example as it is stored, and as the API sends it. Without a `bottle_price`, the note says why."""
    row = picked.row
    example: dict[str, Any] = {"line": row.line, "wine": with_producer(row.title, row.producer)[:MAX_NAME_LENGTH]}
    example |= dict.fromkeys(("vintage", "bottles", "size_ml", "bottle_price", "currency"))

    read = interpreter.read(row, now)
    if isinstance(read, RejectedRow):
        return example | {"note": read.reason}

    details = read.listed
    if details.vintage:
        example["vintage"] = str(details.vintage.year or "NV")
    if details.packing:
        example |= {"bottles": details.packing.pack, "size_ml": details.packing.size_ml}
    if obstacle := find_obstacle(read):
        return example | {"note": obstacle}

    assert read.price is not None
    bottle_price = details.terms.per_bottle(read.price)
    note = f"{_describe_case(picked)} {_describe_rank(picked)}".strip()
    return example | {"bottle_price": str(bottle_price), "currency": read.currency, "note": note}


def describe_answers(question: UnitQuestion, interpreter: RowInterpreter, now: datetime) -> dict[str, dict[str, Any]]:
    """Returns a row's offer under each answer to “bottle or case?”, as examples are stored."""
    row = question.row
    as_bottle = row._replace(unclear=labels.HEADING_NAMES_CASES) if question.is_below_cases else price_for_bottle(row)
    by_answer = {PER_BOTTLE: as_bottle, PER_CASE: price_for_case(row)}
    offers = {}
    for answer, answered in by_answer.items():
        offers[answer] = describe(PickedRow(answered, is_cheapest=False, is_dearest=False), interpreter, now)
    return offers


def show(example: Mapping[str, Any]) -> ShownOffer:
    missing = labels.EXAMPLE_NOT_STATED if example["bottle_price"] else labels.EXAMPLE_NOT_READ
    size = missing
    if example["size_ml"]:
        size = format_volume(example["size_ml"])
    if (example["bottles"] or 1) > 1:
        size = f"{example['bottles']} × {size}"

    price = labels.EXAMPLE_NO_OFFER
    if example["bottle_price"] and example["currency"]:
        price = format_money(Decimal(example["bottle_price"]), example["currency"])
    elif example["bottle_price"]:
        price = example["bottle_price"]

    vintage = example["vintage"] or missing
    return ShownOffer(example["line"], example["wine"], vintage, size, price, example["note"])


def find_obstacle(read: ListedPrice) -> str:
    """Returns why a row gives no offer, whichever wine it is, or ""."""
    details = read.listed
    if details.terms.is_case and is_mixed_case(details):
        return labels.MIXED_CASE
    if is_wine(details) is False:
        return labels.NOT_A_WINE
    if details.unclear:
        return details.unclear.removeprefix("size: ")
    if not read.in_stock:
        return labels.EXAMPLE_SOLD_OUT
    if read.price is None:
        return labels.EXAMPLE_NO_PRICE
    return ""


def _describe_case(picked: PickedRow) -> str:
    return labels.EXAMPLE_CASE.format(cell=picked.case_cell[:MAX_CELL_LENGTH]) if picked.case_cell else ""


def _describe_rank(picked: PickedRow) -> str:
    if picked.is_cheapest == picked.is_dearest:  # neither, or all offers have the same price
        return ""
    return labels.EXAMPLE_CHEAPEST if picked.is_cheapest else labels.EXAMPLE_DEAREST
