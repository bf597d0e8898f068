"""Imports files of bottles: a preview first, then everything new in one transaction. An import can be undone.

Importing a file again adds nothing, and two confirmations at the same time import once. Undoing removes the bottles
that the import added and the owner has not changed since. Existing bottles that it marked as arrived or consumed stay
that way.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.conf import settings
from django.db import connection, transaction
from django.utils import timezone

from jobs.lib.garbage_collection import gc_disabled
from jobs.scheduled_jobs import delete_in_chunks
from jobs.scheduler.job import Run
from pricing.listings.listed import MatchedBy
from pricing.listings.matching import Match
from pricing.wines import follow_merges
from winecellar.cellars.bottle_list import name_with_vintage
from winecellar.cellars.compare_file import Changes, DiaryRow, HeldRow, check_room, compare_file
from winecellar.cellars.files import own_format
from winecellar.cellars.files.csv_table import UnreadableCellarFileError
from winecellar.cellars.files.detect_format import read_file
from winecellar.cellars.files.parsed_rows import MAX_NOTE_LENGTH, BottleDetails, Lot, ParsedFile, TooManyBottlesError
from winecellar.cellars.match_wines import BottleIdentity, find_wines, find_wines_by_id, identify
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import

MAX_REPORTED_ROWS = 200  # rejected rows and unknown wines in the report; the others are only counted
HISTORY_CHUNK = 1_000
HELD_COLUMNS = ("id", "keys", "quantity", "on_order", "source_wine", "size_ml")
PURGE_CHUNK = 50  # files of up to CELLAR_MAX_FILE_BYTES, deleted in one transaction
# The details in the order of the table's columns. The barcode and the wine's id are only used to find the wine.
STORED_DETAILS = BottleDetails._fields[: BottleDetails._fields.index("gtin")]
COLUMNS = (
    *("cellar_id", "imported_by_id", "created_at", "keys", "quantity", "on_order", "wine_id", "linked_by"),
    *STORED_DETAILS,
)
# Many times faster than INSERT.
COPY = f"COPY cellars_bottle ({', '.join(COLUMNS)}) FROM STDIN"


class ImportRefusedError(Exception):
    """The file cannot be imported as it is. The message tells its owner why, and what to do."""


class ImportOptions(NamedTuple):
    """The user's choices about the file; "" detects them."""

    decimal_sign: str = ""
    date_order: str = ""
    encoding: str = ""


DETECT_ALL = ImportOptions()


@dataclass(frozen=True, slots=True)
class _Plan:
    """The parsed file, compared with the cellar, and the catalogue's wines of the new bottles."""

    parsed: ParsedFile
    changes: Changes
    wines: Mapping[BottleIdentity, Match]
    guesses: Mapping[BottleIdentity, str]


def preview(
    *, cellar: Cellar, file_name: str, content: bytes, options: ImportOptions = DETECT_ALL, now: datetime
) -> Import:
    """Stores a file and its report until the user decides. Replaces the last preview. Raises ImportRefusedError."""
    with gc_disabled():
        plan = _make_plan(cellar, content, options)
    links = [[*bottle, match.wine_id, match.by.value] for bottle, match in plan.wines.items()]
    with transaction.atomic():
        # Of two uploads at the same time, the later one stays.
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        Import.objects.filter(cellar=cellar, state=Import.State.PREVIEW).delete()
        return Import.objects.create(
            cellar=cellar,
            file_name=file_name[:200],
            content=content,
            links=links,
            guesses=[[*bottle, wine_id] for bottle, wine_id in plan.guesses.items()],
            report=_make_report(plan),
            created_at=now,
            **options._asdict(),
        )


def apply(*, cellar: Cellar, import_id: int, now: datetime, accepted: Collection[int] | None = ()) -> Import:
    """Adds the new bottles of a previewed file. Does nothing if the import was applied or undone before.

    `accepted` are the indexes of the guesses that are right; None accepts all. Raises Import.DoesNotExist, also for
    other users' imports, and ImportRefusedError.
    """
    with gc_disabled(), transaction.atomic():
        # Of two imports at the same time, the later one sees the bottles of the first.
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        import_ = Import.objects.select_for_update().get(pk=import_id, cellar=cellar)
        if import_.state != Import.State.PREVIEW:
            return import_
        assert import_.content is not None, "a preview has its file"
        wines = {BottleIdentity(*bottle): Match(wine_id, MatchedBy(by)) for *bottle, wine_id, by in import_.links}
        for index, (*bottle, wine_id) in enumerate(import_.guesses):
            if accepted is None or index in accepted:
                wines[BottleIdentity(*bottle)] = Match(wine_id, MatchedBy.PERSON)
        merged = follow_merges(match.wine_id for match in wines.values())
        wines = {bottle: Match(merged.get(match.wine_id, match.wine_id), match.by) for bottle, match in wines.items()}
        options = ImportOptions(import_.decimal_sign, import_.date_order, import_.encoding)
        plan = _make_plan(cellar, bytes(import_.content), options, wines)
        _copy_bottles(import_, plan, [lot for lot in plan.changes.new if not lot.entries], now)
        _add_history(import_, plan, [lot for lot in plan.changes.new if lot.entries], now)
        _update_bottles(cellar, plan.changes, now)
        import_.report, import_.content, import_.links, import_.guesses = _make_report(plan), None, [], []
        import_.state, import_.applied_at = Import.State.APPLIED, now
        import_.save(update_fields=["state", "content", "links", "guesses", "applied_at", "report"])
    return import_


def undo(*, cellar: Cellar, import_id: int, now: datetime) -> int | None:
    """Deletes the bottles of an import, except those changed since. Returns how many rows stay; None if not applied."""
    with transaction.atomic():
        import_ = Import.objects.select_for_update().get(pk=import_id, cellar=cellar)
        if import_.state != Import.State.APPLIED:
            return None
        Bottle.objects.filter(imported_by=import_, changed_at__isnull=True).delete()
        import_.state, import_.undone_at = Import.State.UNDONE, now
        import_.save(update_fields=["state", "undone_at"])
        return Bottle.objects.filter(imported_by=import_).count()


def discard(*, cellar: Cellar, import_id: int) -> None:
    """Deletes a preview and its file."""
    Import.objects.filter(pk=import_id, cellar=cellar, state=Import.State.PREVIEW).delete()


def purge_previews(run: Run) -> None:
    """Deletes old previews that were never confirmed. The scheduled job `import-previews`."""
    expired = Import.objects.filter(
        state=Import.State.PREVIEW, created_at__lt=timezone.now() - settings.CELLAR_PREVIEW_RETENTION
    )

    def delete_chunk() -> int:
        return Import.objects.filter(pk__in=list(expired.values_list("pk", flat=True)[:PURGE_CHUNK])).delete()[0]

    delete_in_chunks(run, delete_chunk, of="previews removed")


def _make_plan(
    cellar: Cellar, content: bytes, options: ImportOptions, wines: Mapping[BottleIdentity, Match] | None = None
) -> _Plan:
    """Parses a file and compares it with the cellar. `wines` are those found by the preview, if there was one.

    Raises ImportRefusedError.
    """
    try:
        parsed = read_file(
            content,
            **options._asdict(),
            max_bottles=settings.CELLAR_MAX_BOTTLES,
            max_per_row=settings.CELLAR_MAX_PER_ROW,
            max_mean=settings.CELLAR_MAX_MEAN_PER_ROW,
        )
        rows = Bottle.objects.filter(cellar=cellar).values_list(*HELD_COLUMNS)
        held = [HeldRow(*row) for row in rows.iterator()]
        in_cellar = sum(row.quantity + row.on_order for row in held)
        changes = compare_file(parsed, held, _load_diary(cellar) if parsed.consumed else ())
        check_room(in_cellar, changes.new, max_bottles=settings.CELLAR_MAX_BOTTLES)
    except (UnreadableCellarFileError, TooManyBottlesError) as error:
        raise ImportRefusedError(str(error)) from error
    if wines is not None:
        return _Plan(parsed, changes, wines, {})
    bottles = [lot.details for lot in changes.new]
    if parsed.table == own_format.TABLE:
        return _Plan(parsed, changes, find_wines_by_id(set(map(identify, bottles))), {})
    found = find_wines(bottles)
    return _Plan(parsed, changes, found.matches, found.guesses)


def _load_diary(cellar: Cellar) -> Iterator[DiaryRow]:
    entries = Consumption.objects.filter(bottle__cellar=cellar).exclude(bottle__source_wine="").order_by("pk")
    return (DiaryRow(*row) for row in entries.values_list("pk", "bottle__source_wine", "on", "rating", "note"))


def _make_report(plan: _Plan) -> dict[str, Any]:
    """Returns the numbers for the preview page. They count bottles, except `rows`, `rejected` and `paid` (money)."""
    parsed, changes = plan.parsed, plan.changes
    in_cellar = [lot for lot in changes.new if lot.quantity]
    paid: dict[str, Decimal] = defaultdict(Decimal)
    for lot in in_cellar:
        if lot.details.paid:
            paid[lot.details.paid_currency] += lot.details.paid * lot.quantity
    unknown = {
        name_with_vintage(bottle.name, bottle.vintage, non_vintage=bottle.non_vintage): None
        for lot in changes.new
        if (bottle := identify(lot.details)) not in plan.wines and bottle not in plan.guesses
    }
    return {
        "table": parsed.table,
        "rows": parsed.rows,
        "bottles": parsed.bottles,
        "new": sum(lot.quantity for lot in in_cellar),
        "there": changes.existing,
        "ordered": sum(lot.on_order for lot in changes.new),
        "arrived": sum(changes.arrived.values()),
        "history": len(changes.consumed) + len(changes.noted) + sum(len(lot.entries) for lot in changes.new),
        "matched": sum(lot.quantity for lot in in_cellar if identify(lot.details) in plan.wines),
        "wines": len({(lot.details.name, lot.details.vintage) for lot in in_cellar}),
        "non_vintage": parsed.non_vintage,
        "without_price": sum(lot.quantity for lot in in_cellar if not lot.details.paid),
        "undated": parsed.undated,
        "rejected": len(parsed.rejected),
        "left_out": [[column, each.rows, each.line, each.reason] for column, each in parsed.left_out.items()],
        "rejected_rows": [[row.line, row.reason] for row in parsed.rejected[:MAX_REPORTED_ROWS]],
        "paid": {currency: str(amount) for currency, amount in sorted(paid.items())},
        "unknown": len(unknown),
        "unknown_wines": list(unknown)[:MAX_REPORTED_ROWS],
    }


def _bottle_row(import_: Import, plan: _Plan, lot: Lot, now: datetime) -> tuple[Any, ...]:
    """Returns a lot's values in the order of COLUMNS."""
    match = plan.wines.get(identify(lot.details))
    wine = (match.wine_id, match.by.value) if match else (None, "")
    details = lot.details[: len(STORED_DETAILS)]
    return (import_.cellar_id, import_.pk, now, lot.keys, lot.quantity, lot.on_order, *wine, *details)


def _copy_bottles(import_: Import, plan: _Plan, lots: Iterable[Lot], now: datetime) -> None:
    with connection.cursor() as cursor, cursor.copy(COPY) as rows:
        for lot in lots:
            rows.write_row(_bottle_row(import_, plan, lot, now))


def _add_history(import_: Import, plan: _Plan, lots: Sequence[Lot], now: datetime) -> None:
    """Adds lots with diary entries. The entries need the bottles' IDs, which COPY does not return."""
    bottles = [Bottle(**dict(zip(COLUMNS, _bottle_row(import_, plan, lot, now), strict=True))) for lot in lots]
    Bottle.objects.bulk_create(bottles, batch_size=HISTORY_CHUNK)
    entries = [
        Consumption(bottle=bottle, created_at=now, **entry._asdict())
        for bottle, lot in zip(bottles, lots, strict=True)
        for entry in lot.entries
    ]
    Consumption.objects.bulk_create(entries, batch_size=HISTORY_CHUNK)


def _update_bottles(cellar: Cellar, changes: Changes, now: datetime) -> None:
    """Records what happened to bottles that were in the cellar before, and completes their entries in the diary.

    Their owner may have opened, received or deleted some since the cellar was read.
    """
    wanted = {*changes.arrived, *(bottle_id for bottle_id, _ in changes.consumed)}
    bottles = Bottle.objects.select_for_update().filter(cellar=cellar).order_by("pk").in_bulk(wanted) if wanted else {}
    for bottle_id, count in changes.arrived.items():
        if (bottle := bottles.get(bottle_id)) and bottle.on_order >= count:
            bottle.quantity, bottle.on_order = bottle.quantity + count, bottle.on_order - count
    for bottle_id, entry in changes.consumed:
        if (bottle := bottles.get(bottle_id)) and bottle.quantity >= entry.quantity:
            bottle.quantity -= entry.quantity
            Consumption.objects.create(bottle=bottle, created_at=now, **entry._asdict())
    for bottle in bottles.values():
        bottle.changed_at = now
        bottle.save(update_fields=["quantity", "on_order", "changed_at"])
    for entry_id, entry in changes.noted.items():
        Consumption.objects.filter(pk=entry_id).update(rating=entry.rating, note=entry.note[:MAX_NOTE_LENGTH])
