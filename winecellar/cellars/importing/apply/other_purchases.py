"""Finds what the other purchases of a wine get from the rows that an import has added or changed, and give to them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from winecellar.cellars.importing.compare.pairs import HeldRow
from winecellar.cellars.importing.compare.refreshes import Refresh
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.purchases import group_by_wine
from winecellar.cellars.my_wines.shared_facts import OF_VINTAGE, fill_gaps, follow_changes


def find_copies(cellar: Cellar, held: Sequence[HeldRow]) -> Iterator[Refresh]:
    """Yields windows and values for the rows that lack one, or that had the one which the file has replaced.

    `held` are the rows as they were before the import. One for which the file itself has a value keeps its own.
    """
    before = {row.id: row for row in held}
    for rows in group_by_wine(cellar.bottles.all()):
        for fact in OF_VINTAGE:
            former = {row.pk: fact.read(before[row.pk].details) for row in rows if row.pk in before}
            changed = {row.pk: former[row.pk] for row in rows if former.get(row.pk, fact.read(row)) != fact.read(row)}
            copies = {copy.row.pk: copy for copy in fill_gaps(fact, rows)}
            for copy in follow_changes(fact, rows, changed):
                pairs = before[copy.row.pk].pairs.values() if copy.row.pk in before else ()
                if copy.row.pk in before and not any(fact.is_stated_by(pair.lot.details) for pair in pairs):
                    copies[copy.row.pk] = copy
            for row, values in copies.values():
                yield {"id": row.pk, "before": fact.read(row), "after": values}
