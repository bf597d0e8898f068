"""Explains why the value of a cellar changed. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import date
from decimal import ROUND_HALF_UP, Decimal

from pricing.money import CENT
from winecellar.cellars.valuation_rules import USD, Source

ZERO = Decimal(0)


@dataclass(frozen=True, slots=True)
class ValuationLine:
    """A row of bottles in one night's valuation. `unit_value` is that of one bottle, `currency` that of its source."""

    bottle_id: int
    quantity: int
    unit_value: Decimal | None
    source: Source
    seen_on: date | None = None
    currency: str | None = None

    @property
    def value(self) -> Decimal:
        return (self.unit_value or ZERO) * self.quantity


@dataclass(frozen=True, slots=True)
class BottleChange:
    """The change in value of one row of bottles, by cause. `revalued`: own values, prices paid, another source."""

    bottle_id: int
    added: Decimal = ZERO
    removed: Decimal = ZERO
    price: Decimal = ZERO
    rate: Decimal = ZERO
    revalued: Decimal = ZERO

    @property
    def total(self) -> Decimal:
        return self.added + self.removed + self.price + self.rate + self.revalued


@dataclass(frozen=True, slots=True)
class ValueChange:
    """The change in a cellar's value between two nights. Its causes add up to it, to the cent."""

    rows: tuple[BottleChange, ...]

    @property
    def total(self) -> Decimal:
        return sum((row.total for row in self.rows), ZERO)

    def amount(self, cause: str) -> Decimal:
        return sum((getattr(row, cause) for row in self.rows), ZERO)

    def largest(self, cause: str, limit: int) -> list[BottleChange]:
        """Returns the rows that a cause changed most."""
        changed = [row for row in self.rows if getattr(row, cause)]
        return sorted(changed, key=lambda row: (-abs(getattr(row, cause)), row.bottle_id))[:limit]


def explain_change(
    before: Iterable[ValuationLine], after: Iterable[ValuationLine], *, rate_changes: Mapping[str, Decimal]
) -> ValueChange:
    """Compares two nights in the same currency. `rate_changes` say by what factor each currency's value in it moved."""
    old = {line.bottle_id: line for line in before}
    new = {line.bottle_id: line for line in after}
    rows = [_compare(old.get(id_), new.get(id_), rate_changes) for id_ in sorted(old.keys() | new.keys())]
    return ValueChange(tuple(row for row in rows if row != BottleChange(row.bottle_id)))


def _compare(
    before: ValuationLine | None, after: ValuationLine | None, rate_changes: Mapping[str, Decimal]
) -> BottleChange:
    """Splits a row's change by cause. Added and removed bottles count at their value while in the cellar."""
    if before is None:
        assert after is not None, "a row of bottles is in one of the nights"
        return BottleChange(after.bottle_id, added=after.value)
    if after is None:
        return BottleChange(before.bottle_id, removed=-before.value)
    kept = min(before.quantity, after.quantity)
    added = (after.unit_value or ZERO) * (after.quantity - kept)
    removed = -(before.unit_value or ZERO) * (before.quantity - kept)
    difference = ((after.unit_value or ZERO) - (before.unit_value or ZERO)) * kept
    is_offer = after.source in {Source.OFFER, Source.LAST_OFFER}
    if before.source != after.source or not is_offer or before.unit_value is None:
        return BottleChange(before.bottle_id, added=added, removed=removed, revalued=difference)
    # The effect of the exchange rate on an unchanged price; the rest is the change of the price itself.
    rate_change = rate_changes.get(before.currency or after.currency or USD, 1)
    by_rate = ((before.unit_value * rate_change).quantize(CENT, ROUND_HALF_UP) - before.unit_value) * kept
    if rate_change != 1 and abs(difference - by_rate) <= CENT * kept:  # the rest is rounding
        by_rate = difference
    return BottleChange(before.bottle_id, added=added, removed=removed, rate=by_rate, price=difference - by_rate)
