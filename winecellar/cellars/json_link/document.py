"""Describes a cellar for other programs. The format is released: add fields, but rename or remove none."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any

from pricing.models import Wine
from pricing.names.display_names import with_producer
from winecellar.cellars.bottle_names import name_with_vintage
from winecellar.cellars.bottles.bottle_list import HeldBottles
from winecellar.cellars.bottles.browsing import held_in, list_ready_bottles, read_rows
from winecellar.cellars.lists.overview import count_by_colour
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.values_now import list_values, sum_worth

PAGE_SIZE = 1_000  # rows of bottles
DRINK_NEXT = 5  # rows; Home Assistant records at most 16 kB of them


def describe_cellar(cellar: Cellar, *, link: str, after: int, now: datetime) -> dict[str, Any]:
    """Returns the document at `link`, with a page of the rows whose IDs are above `after`."""
    describe_cellars([cellar.pk])
    ready = list_ready_bottles(cellar, year=now.year, limit=DRINK_NEXT)
    found = read_rows(held_in(cellar).filter(pk__gt=after).order_by("pk")[: PAGE_SIZE + 1])
    page, has_more = found[:PAGE_SIZE], len(found) > PAGE_SIZE
    values = {line.bottle_id: line for line in list_values(cellar, now=now, ids={row.id for row in (*ready, *page)})}
    return {
        "totals": _describe_totals(cellar),
        "value": _describe_value(cellar, now),
        "drink_next": _describe_rows(ready, values),
        "bottles": _describe_rows(page, values),
        "next": f"{link}?after={page[-1].id}" if has_more else None,
    }


def _describe_totals(cellar: Cellar) -> dict[str, Any]:
    counts = count_by_colour(cellar)
    by_colour = {colour: counts[colour] for colour in Wine.Colour.values}
    return {"bottles": counts.total(), "by_colour": {**by_colour, "unknown": counts[""]}}


def _describe_value(cellar: Cellar, now: datetime) -> dict[str, Any]:
    worth = sum_worth(cellar, now=now)
    return {"amount": _to_number(worth.value), "currency": cellar.currency, "unvalued_bottles": worth.without_value}


def _describe_rows(rows: list[HeldBottles], values: Mapping[int, ValuationLine]) -> list[dict[str, Any]]:
    """Leaves out a row that was deleted before it was valued."""
    return [_describe_row(row, values[row.id]) for row in rows if row.id in values]


def _describe_row(row: HeldBottles, value: ValuationLine) -> dict[str, Any]:
    name = with_producer(row.name, row.producer)
    return {
        "id": row.id,
        "title": name_with_vintage(name, row.vintage, non_vintage=row.non_vintage),
        "name": row.name,
        "producer": row.producer,
        "vintage": row.vintage,
        "non_vintage": row.non_vintage,
        "size_ml": row.size_ml,
        "quantity": row.quantity,
        "colour": row.colour or "unknown",
        "country": row.country,
        "region": row.region,
        "location": row.location,
        "bin": row.bin,
        "drink_from": row.drink_from,
        "drink_until": row.drink_until,
        "window_is_suggested": row.is_suggested,
        "bottle_value": None if value.unit_value is None else _to_number(value.unit_value),
        "value_source": value.source.name.lower(),
    }


def _to_number(amount: Decimal) -> float:
    return float(round(amount, 2))
