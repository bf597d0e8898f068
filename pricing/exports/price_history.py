"""Exports all prices of a wine as CSV."""

from __future__ import annotations

import csv
import io
from collections.abc import Iterator, Sequence
from datetime import UTC

from jobs.lib.database import fetch_tuples
from pricing.exports.formulas import escape_formula
from pricing.history.observations import OBSERVED
from pricing.models import Merchant, Wine
from pricing.money.conversion import stated_price
from pricing.offers.price_steps import ObservedPrice

HEADER = ("observed_at", "merchant_id", "merchant", "price_usd", "late")
MORE_COLUMNS = ("price", "currency", "terms")
ROWS = f"""
SELECT late, observed_at, merchant_id, price_usd, native_price, native_currency, terms FROM {OBSERVED}
WHERE wine_id = %s AND (%s OR terms = '') ORDER BY observed_at, place, id
"""  # noqa: S608  (constants)


def write_csv(wine: Wine, *, all_terms: bool = False) -> Iterator[str]:
    """Yields the lines, oldest first, with late prices. An empty price means that the offer was withdrawn.

    With `all_terms`, it has offers on special terms and the merchants' own amounts too. Programs know it without them.
    """
    names = dict(Merchant.objects.values_list("pk", "name"))
    yield "\ufeff" + _format_line(HEADER + MORE_COLUMNS if all_terms else HEADER)
    for late, *values in fetch_tuples(ROWS, [wine.pk, all_terms]):
        row = ObservedPrice(*values)
        plain = (row.at.astimezone(UTC).isoformat(), row.merchant_id, names.get(row.merchant_id, ""), row.price_usd)
        more = (*((None, None) if row.price_usd is None else stated_price(row)), row.terms) if all_terms else ()
        yield _format_line((*plain, "yes" if late else "no", *more))


def _format_line(cells: Sequence[object]) -> str:
    buffer = io.StringIO(newline="")
    csv.writer(buffer).writerow(["" if cell is None else escape_formula(str(cell)) for cell in cells])
    return buffer.getvalue()
