"""Reads a cellar's bottles and diary for the export, which own_format.py writes."""

from __future__ import annotations

from collections.abc import Iterator

from django.db.models import QuerySet

from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.importing import checksums, own_format
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails, FileNote, Lot
from winecellar.cellars.importing.selectors import select_details
from winecellar.cellars.models import Author, Bottle, Cellar, Consumption
from winecellar.cellars.note_fields import NoteDetails


def export_cellar(cellar: Cellar) -> Iterator[str]:
    """Yields the file of “Export cellar”, piece by piece."""
    return own_format.write(export_lots(cellar), export_notes(cellar.entries.all()))


def export_lots(cellar: Cellar) -> Iterator[Lot]:
    """Yields a cellar's bottles and its diary, for our own file format: 2 queries."""
    return _read_lots(Bottle.objects.filter(cellar=cellar), Consumption.objects.filter(bottle__cellar=cellar))


def export_added_lots(author: Author) -> Iterator[Lot]:
    """Yields the bottles that a member has added, without the notes, ratings and entries of others: 4 queries."""
    return _read_lots_of_author(Bottle.objects.filter(added_by=author), author.pk)


def export_without_others(cellar: Cellar) -> Iterator[str]:
    """Yields the file of “Export cellar” without what others wrote, which an import would give to its user."""
    lots = _read_lots_of_author(cellar.bottles.all(), cellar.author_id)
    return own_format.write(lots, export_notes(cellar.entries.filter(author=cellar.author_id)))


def _read_lots_of_author(bottles: QuerySet[Bottle], author_id: int | None) -> Iterator[Lot]:
    diary = Consumption.objects.filter(bottle__in=bottles, author=author_id)
    yield from _read_lots(bottles.filter(author=author_id), diary)
    for lot in _read_lots(bottles.exclude(author=author_id), diary):
        lot.details = lot.details._replace(note="", rating=None, rated_at=None)
        yield lot


def _read_lots(bottles: QuerySet[Bottle], diary: QuerySet[Consumption]) -> Iterator[Lot]:
    entries: dict[int, dict[int, ConsumptionDetails]] = {}  # by the IDs of the bottles and of the entry
    columns = ("bottle_id", "id", *ConsumptionDetails._fields)
    for bottle_id, entry_id, *values in diary.order_by("on", "id").values_list(*columns).iterator():
        entries.setdefault(bottle_id, {})[entry_id] = ConsumptionDetails(*values)
    rows = bottles.order_by("id").values_list("pk", "keys", "quantity", "on_order", *select_details())
    for pk, keys, quantity, on_order, *details in rows.iterator():
        lot = Lot(BottleDetails._make(details), quantity, keys, on_order)
        lot.checksum = checksums.of_bottles(pk, lot.details, quantity, on_order)
        for index, (entry_id, entry) in enumerate(entries.get(pk, {}).items()):
            lot.entries.append(entry)
            lot.entry_checksums[index] = checksums.of_entry(entry_id, entry)
        yield lot


def export_notes(entries: QuerySet[Consumption]) -> Iterator[FileNote]:
    """Yields those entries that are notes without bottles: 1 query."""
    for entry in entries.filter(bottle=None).order_by("on", "id").iterator():
        note = describe_note(entry)
        yield FileNote(note, make_note_key(entry), checksums.of_note(note))


def describe_note(entry: Consumption) -> NoteDetails:
    """Returns what an entry says, as a note without a bottle."""
    wine = entry.subject
    return NoteDetails(
        name=wine.name,
        producer=wine.producer,
        vintage=wine.vintage,
        non_vintage=wine.non_vintage,
        colour=wine.colour,
        country=wine.country,
        region=wine.region,
        on=entry.on,
        rating=entry.rating,
        in_stars=entry.in_stars,
        note=entry.note,
        source_key=entry.source_key,
        liked=entry.liked,
        is_flawed=entry.is_flawed,
    )


def make_note_key(entry: Consumption) -> str:
    """Returns the key of a note in the export. It has the time, since IDs repeat on other sites and after a restore."""
    return f"note:{entry.pk}-{int(entry.created_at.timestamp())}"
