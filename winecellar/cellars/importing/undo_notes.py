"""Step 6, for the diary: takes back what an import has written there, by the records of apply/notes.py."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from winecellar.cellars.importing.apply.notes import Record
from winecellar.cellars.importing.export import describe_note
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import
from winecellar.cellars.notes.services import CHUNK


def undo_notes(import_: Import) -> int:
    """Undoes `write_diary`, except for entries that were changed since. Returns their number.

    Call it before the bottles are restored. The edit of an entry stays if its bottles keep their count.
    """
    records = {record["id"]: record for record in import_.notes}
    entries = Consumption.objects.filter(cellar=import_.cellar_id, pk__in=records).select_for_update().order_by("pk")
    changed_since = Bottle.objects.filter(cellar=import_.cellar_id, changed_at__gt=import_.applied_at)
    kept_bottles = set(changed_since.values_list("pk", flat=True))
    kept = 0
    added_ids = []
    restored = []
    fields = set()
    for entry in entries:
        record = _bring_up_to_date(records[entry.pk], entry)
        if entry.version != record["version"] or record.get("bottle") in kept_bottles:
            kept += 1
        elif "before" in record:
            for name, value in record["before"].items():
                setattr(entry, name, value)
            fields.update(record["before"])
            restored.append(entry)
        else:
            added_ids.append(entry.pk)
    if restored:
        Consumption.objects.bulk_update(restored, sorted(fields), batch_size=CHUNK)
    with keeping_notes(import_.cellar):
        Consumption.objects.filter(pk__in=added_ids).delete()
    return kept


def _bring_up_to_date(record: Record, entry: Consumption) -> Record:
    """Returns the record of an added note for one that had joined a bottle whose import was undone since."""
    if "alone" in record and entry.bottle_id is None:
        return {"version": Consumption(on=entry.on, **record["alone"]).version}
    return record


@contextmanager
def keeping_notes(cellar: Cellar) -> Iterator[None]:
    """Keeps imported notes whose diary entries are deleted within the block, as notes without a bottle."""
    with_notes = cellar.entries.filter(bottle__isnull=False).exclude(source_key="")
    before = list(with_notes.select_related("bottle").select_for_update(of=("self",)).order_by("pk"))
    yield
    remaining = set(with_notes.values_list("pk", flat=True))
    if deleted := [entry for entry in before if entry.pk not in remaining]:
        Consumption.objects.bulk_create(_separate_notes(cellar, deleted), batch_size=CHUNK)


def _separate_notes(cellar: Cellar, entries: Sequence[Consumption]) -> list[Consumption]:
    """Returns the notes as they were before they joined these entries. An entry that was changed since stays whole."""
    joins = _find_joins(cellar)
    notes = []
    for entry in entries:
        join = joins.get(entry.pk)
        if join and join["version"] == entry.version:
            columns = {"pk": join["id"], "on": entry.on, **join["alone"]}
        else:
            columns = {"pk": entry.pk, "created_at": entry.created_at, **describe_note(entry)._asdict()}
        notes.append(Consumption(cellar=cellar, quantity=1, author_id=entry.author_id, **columns))
    return notes


def _find_joins(cellar: Cellar) -> dict[int, Record]:
    """Returns the records of the notes that any import has joined to a bottle, by the ID of the bottle's entry."""
    joins: dict[int, Record] = {}
    applied = cellar.imports.filter(state=Import.State.APPLIED).order_by("applied_at")
    for records in applied.values_list("notes", flat=True).iterator(chunk_size=1):
        joins |= {record["entry"]: record for record in records if "alone" in record}
    return joins
