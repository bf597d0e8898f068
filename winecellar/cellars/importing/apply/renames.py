"""Gives a name that a file has corrected to what the household has added under the old one."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime

from winecellar.cellars.bottles.services import correct_bottles
from winecellar.cellars.matching.candidates import BottleLabel, read_label
from winecellar.cellars.models import Bottle, Cellar, Consumption
from winecellar.cellars.my_wines.own_names import is_same_name
from winecellar.cellars.my_wines.shared_facts import NAME, Copy, read_name
from winecellar.cellars.my_wines.wine_alerts import rename_wishes

Renames = Mapping[BottleLabel, Bottle]  # the renamed rows, by what they said before


@contextmanager
def following_renames(*, cellar: Cellar, bottle_ids: Collection[int], now: datetime) -> Iterator[list[Copy]]:
    """Wraps an import that renames these rows, or its undoing. Afterwards, the list has the rows that followed."""
    renamed = cellar.bottles.filter(pk__in=bottle_ids)
    before = {bottle.pk: read_label(bottle) for bottle in renamed}
    copies: list[Copy] = []
    yield copies
    if renames := {before[bottle.pk]: bottle for bottle in renamed.all()}:
        copies += _follow(cellar, renames, now)


def _follow(cellar: Cellar, renames: Renames, now: datetime) -> list[Copy]:
    old_names = {old.name for old in renames}
    bottles = list(cellar.bottles.filter(name__in=old_names).order_by("pk"))
    still_in_files = {(row.name, row.producer) for row in bottles if row.imported_by_id}
    by_name: defaultdict[tuple[str, str], list[BottleLabel]] = defaultdict(list)
    for old in renames:
        if (old.name, old.producer) not in still_in_files:
            by_name[old.name, old.producer].append(old)

    def find_source(row: Bottle | Consumption) -> Bottle | None:
        olds = by_name.get((row.name, row.producer), ())
        return next((renames[old] for old in olds if is_same_name(old, row)), None)

    copies = [Copy(row, read_name(source)) for row in bottles if (source := find_source(row))]
    correct_bottles(cellar=cellar, corrections={row.pk: name for row, name in copies}, now=now)
    notes = [
        Consumption(pk=note.pk, **read_name(source))
        for note in cellar.entries.filter(name__in=old_names)
        if (source := find_source(note))
    ]
    Consumption.objects.bulk_update(notes, NAME.fields)
    rename_wishes(cellar, [([old], renames[old]) for olds in by_name.values() for old in olds], now=now)
    return copies
