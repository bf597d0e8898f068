"""Exports all prices of a wine as CSV."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterator, Sequence
from datetime import UTC

from django.db.models import Value

from pricing.exports.formulas import escape_formula
from pricing.models import Availability, Merchant, PriceHistory, Wine

HEADER = ("observed_at", "merchant_id", "merchant", "price_usd", "late")


def write_csv(wine: Wine) -> Iterator[str]:
    """Yields the lines, oldest first, with late prices. An empty price means that the offer was withdrawn."""
    names = dict(Merchant.objects.values_list("pk", "name"))
    columns = ("observed_at", "merchant_id", "price_usd", "late", "place", "id")
    prices = PriceHistory.objects.filter(wine=wine).annotate(place=Value(0)).order_by()
    gaps = Availability.objects.filter(wine=wine).annotate(late=Value(False), place=Value(1)).order_by()
    rows = prices.values_list(*columns).union(gaps.values_list(*columns), all=True)
    yield "\ufeff" + _format_line(HEADER)
    for at, merchant_id, price, late, *_ in rows.order_by("observed_at", "place", "id").iterator():
        time_text, late_text = at.astimezone(UTC).isoformat(), "yes" if late else "no"
        yield _format_line((time_text, merchant_id, names.get(merchant_id, ""), price, late_text))


def _format_line(cells: Sequence[object]) -> str:
    buffer = io.StringIO(newline="")
    csv.writer(buffer).writerow(["" if cell is None else escape_formula(str(cell)) for cell in cells])
    return buffer.getvalue()
