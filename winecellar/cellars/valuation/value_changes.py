"""Explains why the value of a cellar changed. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import date
from decimal import ROUND_HALF_UP, Decimal

from pricing.money import CENT
from winecellar.cellars.valuation.rules import USD
from winecellar.cellars.value_sources import Source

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
    """The change in value of one row of bottles, by cause.

    `matched`: shops have begun to value it, or value it as another wine. `revalued`: all other changes of its source.
    """

    bottle_id: int
    added: Decimal = ZERO
    removed: Decimal = ZERO
    price: Decimal = ZERO
    rate: Decimal = ZERO
    matched: Decimal = ZERO
    revalued: Decimal = ZERO

    @property
    def total(self) -> Decimal:
        return self.added + self.removed + self.price + self.rate + self.matched + self.revalued


@dataclass(frozen=True, slots=True)
class ValueChange:
    """The change in a cellar's value between two nights. Its causes add up to it, to the cent."""

    rows: tuple[BottleChange, ...]

    @property
    def total(self) -> Decimal:
        return sum((row.total for row in self.rows), ZERO)

    def amount(self, cause: str) -> Decimal:
        return sum((getattr(row, cause) for row in self.rows), ZERO)

    @property
    def by_market(self) -> Decimal:
        """Returns what prices and exchange rates have added."""
        return self.amount("price") + self.amount("rate")

    def largest(self, cause: str, limit: int) -> list[BottleChange]:
        """Returns the rows that a cause changed most."""
        changed = [row for row in self.rows if getattr(row, cause)]
        return sorted(changed, key=lambda row: (-abs(getattr(row, cause)), row.bottle_id))[:limit]


def take_back_moves(
    before: Iterable[ValuationLine], after: Iterable[ValuationLine], purchases: Mapping[int, Hashable]
) -> list[ValuationLine]:
    """Returns `after` with moved bottles in the row that they came from, so that they are neither removed nor added.

    `purchases` has the same value for the IDs of rows that were split from each other.
    """
    old = {line.bottle_id: line for line in before}
    new = {line.bottle_id: line for line in after}
    origins = defaultdict(list)
    for bottle_id in sorted(old.keys() & purchases.keys()):
        origins[purchases[bottle_id]].append(bottle_id)

    for bottle_id in sorted((new.keys() - old.keys()) & purchases.keys()):
        for origin_id in origins[purchases[bottle_id]]:
            moved = new[bottle_id]
            stayed = new.get(origin_id) or replace(moved, bottle_id=origin_id, quantity=0)
            count = min(moved.quantity, old[origin_id].quantity - stayed.quantity)
            if count > 0 and stayed.unit_value == moved.unit_value:
                new[origin_id] = replace(stayed, quantity=stayed.quantity + count)
                new[bottle_id] = replace(moved, quantity=moved.quantity - count)
    return list(new.values())


def explain_change(
    before: Iterable[ValuationLine],
    after: Iterable[ValuationLine],
    *,
    rate_changes: Mapping[str, Decimal],
    rematched: Collection[int] = (),
    from_other_shops: Collection[int] = (),
) -> ValueChange:
    """Compares two nights in the same currency. `rate_changes` say by what factor each currency's value in it moved.

    `rematched` are the IDs of bottles that have another wine or size by now. `from_other_shops` are those whose price
    is of another shop, because we have lost or gained a source.
    """
    old = {line.bottle_id: line for line in before}
    new = {line.bottle_id: line for line in after}
    rows = [
        _compare(
            old.get(bottle_id),
            new.get(bottle_id),
            rate_changes,
            is_rematched=bottle_id in rematched,
            is_from_other_shop=bottle_id in from_other_shops,
        )
        for bottle_id in sorted(old.keys() | new.keys())
    ]
    return ValueChange(tuple(row for row in rows if row != BottleChange(row.bottle_id)))


def _compare(
    before: ValuationLine | None,
    after: ValuationLine | None,
    rate_changes: Mapping[str, Decimal],
    *,
    is_rematched: bool,
    is_from_other_shop: bool,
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
    if not after.source.is_shop:
        return BottleChange(before.bottle_id, added=added, removed=removed, revalued=difference)
    if is_rematched or not before.source.is_shop or before.unit_value is None:
        return BottleChange(before.bottle_id, added=added, removed=removed, matched=difference)
    if is_from_other_shop:
        return BottleChange(before.bottle_id, added=added, removed=removed, revalued=difference)
    # The effect of the exchange rate on an unchanged price; the rest is the change of the price itself.
    rate_change = rate_changes.get(before.currency or after.currency or USD, 1)
    by_rate = ((before.unit_value * rate_change).quantize(CENT, ROUND_HALF_UP) - before.unit_value) * kept
    if rate_change != 1 and abs(difference - by_rate) <= CENT * kept:  # the rest is rounding
        by_rate = difference
    return BottleChange(before.bottle_id, added=added, removed=removed, rate=by_rate, price=difference - by_rate)
