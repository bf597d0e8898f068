"""Imports files of bottles: a preview first, then new bottles and accepted differences in one transaction.

Importing a file again adds nothing, and two confirmations at the same time import once. Undoing an import reverts it,
except for bottles that the owner has changed since.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from datetime import datetime
from typing import Any

from django.conf import settings
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import connection, transaction
from django.db.models import Q, QuerySet
from django.utils import timezone

from jobs.lib.garbage_collection import gc_disabled
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.listings.wines import follow_merges
from pricing.models import Wine
from pricing.names.listed import MatchedBy
from pricing.names.matching import Match
from winecellar.cellars import wish_lists
from winecellar.cellars.compare_file import Difference
from winecellar.cellars.files.parsed_rows import Lot
from winecellar.cellars.import_plan import DETECT_ALL, STORED_DETAILS, ImportOptions, Plan, make_plan
from winecellar.cellars.import_report import make_report
from winecellar.cellars.links import match_changed_bottles
from winecellar.cellars.match_wines import BottleIdentity
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import
from winecellar.cellars.refresh_bottles import refresh_bottles, undo_refreshes
from winecellar.cellars.update_bottles import list_changed_rows, make_keys, restore_bottles, update_bottles

HISTORY_CHUNK = 1_000
PURGE_CHUNK = 50  # files of up to CELLAR_MAX_FILE_BYTES, deleted in one transaction
COLUMNS = (
    *("cellar_id", "imported_by_id", "created_at", "keys", "quantity", "on_order", "wine_id", "linked_by"),
    "wants_wine",
    *STORED_DETAILS,
)
# Many times faster than INSERT.
COPY = f"COPY cellars_bottle ({', '.join(COLUMNS)}) FROM STDIN"
UNLISTED = "unlisted"  # stands for the suggested differences that the preview has no room for


def select_imports(cellar: Cellar) -> QuerySet[Import]:
    """Selects the confirmed imports of a cellar, and the preview of the user for whom it was loaded."""
    is_preview = Q(state=Import.State.PREVIEW)
    confirmed = Q(cellar=cellar) & ~is_preview
    own_preview = Q(cellar=cellar.preview_cellar_id) & is_preview
    return Import.objects.filter(confirmed | own_preview)


def preview(
    *, cellar: Cellar, file_name: str, content: bytes, options: ImportOptions = DETECT_ALL, now: datetime
) -> Import:
    """Stores a file and its report until the user decides. Replaces their last preview.

    Raises UnreadableCellarFileError.
    """
    import_ = Import(cellar=cellar, file_name=file_name[:200], content=content, created_at=now, **options.as_columns())
    with gc_disabled():
        plan = make_plan(import_)
        import_.links = [[*bottle, match.wine_id, match.by.value] for bottle, match in plan.wines.matches.items()]
        import_.guesses = [[*bottle, wine_id] for bottle, wine_id in plan.wines.guesses.items()]
        import_.report = make_report(plan, plan.changes.differences)
    with transaction.atomic():
        # Of two uploads at the same time, the later one stays.
        import_.cellar = Cellar.objects.select_for_update(no_key=True).get(pk=cellar.preview_cellar_id)
        select_imports(cellar).filter(state=Import.State.PREVIEW).delete()
        import_.save()
    return import_


def apply(
    *,
    cellar: Cellar,
    import_id: int,
    now: datetime,
    accepted: Collection[int] | None = (),
    chosen_wines: Collection[str] = (),
    differences: Collection[str] | None = None,
    alerts_for: AbstractBaseUser | None = None,
) -> Import:
    """Imports a previewed file. Does nothing if the import was applied or undone before.

    `accepted` are the indexes of the guesses that are right; None accepts all. `chosen_wines` are suggestions, each as
    its index, a colon and the wine's ID. `differences` are the IDs of those to accept; None accepts the suggested ones.
    `alerts_for` gets alerts for the file's wish list.
    Raises Import.DoesNotExist, also for other cellars' imports, and UnreadableCellarFileError.
    """
    with gc_disabled(), transaction.atomic():
        # Of two imports at the same time, the later one sees the bottles of the first.
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        import_ = select_imports(cellar).select_for_update().get(pk=import_id)
        if import_.state != Import.State.PREVIEW:
            return import_
        import_.cellar = cellar
        import_.save(update_fields=["cellar"])
        plan = make_plan(import_, *_load_matches(import_, accepted, chosen_wines))
        _copy_bottles(import_, plan, [lot for lot in plan.changes.new if not lot.entries], now)
        _add_history(import_, plan, [lot for lot in plan.changes.new if lot.entries], now)
        import_.refreshed = plan.refreshes
        refresh_bottles(import_)
        changed = _choose_differences(import_, plan, differences)
        import_.replaced = update_bottles(plan.changes, plan.held, changed, plan.find_match, now, cellar.author_id)
        _sign_new_rows(import_, cellar.author_id, now)
        match_changed_bottles([*import_.bottles.values_list("pk", flat=True), *list_changed_rows(import_)])
        import_.report, import_.content, import_.links, import_.guesses = make_report(plan, changed), None, [], []
        import_.report["wished_wines"] = []  # target prices are personal, and only the preview shows them
        import_.state, import_.applied_at = Import.State.APPLIED, now
        import_.save(
            update_fields=["state", "content", "links", "guesses", "applied_at", "report", "replaced", "refreshed"]
        )
    if alerts_for and plan.parsed.wishes:  # afterwards, since alerts lock their owner and their wine
        import_.report["alerts"] = _create_alerts(alerts_for, cellar, plan, now)
        import_.report["alerts_for"] = alerts_for.pk
        import_.save(update_fields=["report"])
    return import_


def _load_matches(
    import_: Import, accepted: Collection[int] | None, chosen: Collection[str]
) -> tuple[dict[BottleIdentity, Match], dict[BottleIdentity, Match]]:
    """Returns the wines that the preview has found, and those that the owner has chosen."""
    found = {BottleIdentity(*bottle): (wine_id, MatchedBy(by)) for *bottle, wine_id, by in import_.links}
    by_owner = {
        BottleIdentity(*bottle): (wine_id, MatchedBy.PERSON)
        for index, (*bottle, wine_id) in enumerate(import_.guesses)
        if accepted is None or index in accepted
    }
    for index, (*bottle, wine_ids) in enumerate(import_.report.get("suggestions", ())):
        by_owner |= {BottleIdentity(*bottle): (pk, MatchedBy.PERSON) for pk in wine_ids if f"{index}:{pk}" in chosen}
    merged = follow_merges(wine_id for wine_id, _ in (found | by_owner).values())
    first, second = (
        {bottle: Match(merged.get(wine_id, wine_id), by) for bottle, (wine_id, by) in each.items()}
        for each in (found, by_owner)
    )
    return first, second


def _choose_differences(import_: Import, plan: Plan, ids: Collection[str] | None) -> list[Difference]:
    """A difference that has changed since the preview has another ID, and is not accepted."""
    if ids is None:
        return [each for each in plan.changes.differences if not each.doubt]
    ids = {*ids, *(import_.report.get("unlisted", ()) if UNLISTED in ids else ())}
    return [each for each in plan.changes.differences if each.id in ids]


def _sign_new_rows(import_: Import, author_id: int | None, now: datetime) -> None:
    """In a shared cellar, the notes of a file are those of the user who imports it."""
    if author_id:
        Bottle.objects.filter(imported_by=import_).exclude(note="", rating=None).update(author=author_id)
        entries = Consumption.objects.filter(bottle__cellar=import_.cellar_id, created_at=now, author=None)
        entries.update(author=author_id)


def _create_alerts(user: AbstractBaseUser, cellar: Cellar, plan: Plan, now: datetime) -> dict[str, int]:
    """Returns the number of wishes by the reason why they got no alert; "" for those that got one."""
    wishes = [(match.wine_id, wish) for wish in plan.parsed.wishes if (match := plan.find_match(wish))]
    wines = Wine.objects.in_bulk({wine_id for wine_id, _ in wishes})
    wanted = [
        (wines[wine_id], wish.paid, wish.paid_currency or cellar.currency)
        for wine_id, wish in wishes
        if wines[wine_id].size_ml == wish.size_ml
    ]
    return wish_lists.create_alerts(user=user, wishes=wanted, now=now)


def undo(*, cellar: Cellar, import_id: int, now: datetime) -> int | None:
    """Reverts an import, except for bottles changed since. Returns how many rows stay; None if it is not applied."""
    with transaction.atomic():
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        import_ = select_imports(cellar).select_for_update().get(pk=import_id)
        if import_.state != Import.State.APPLIED:
            return None
        Bottle.objects.filter(imported_by=import_, changed_at__isnull=True).delete()
        kept = restore_bottles(import_)
        undo_refreshes(import_)
        match_changed_bottles(list_changed_rows(import_))
        import_.state, import_.undone_at = Import.State.UNDONE, now
        import_.replaced, import_.refreshed = [], []
        import_.save(update_fields=["state", "undone_at", "replaced", "refreshed"])
        return kept + Bottle.objects.filter(imported_by=import_).count()


def discard(*, cellar: Cellar, import_id: int) -> None:
    """Deletes a preview and its file."""
    select_imports(cellar).filter(pk=import_id, state=Import.State.PREVIEW).delete()


def purge_previews(run: Run) -> None:
    """Deletes old previews that were never confirmed. The scheduled job `import-previews`."""
    expired = Import.objects.filter(
        state=Import.State.PREVIEW, created_at__lt=timezone.now() - settings.CELLAR_PREVIEW_RETENTION
    )
    Chunks(run).delete(expired, of="previews removed", at_once=PURGE_CHUNK)


def _bottle_row(import_: Import, plan: Plan, lot: Lot, now: datetime) -> tuple[Any, ...]:
    """Returns a lot's values in the order of COLUMNS."""
    match = plan.find_match(lot.details)
    wine = (match.wine_id, match.by.value) if match else (None, "")
    wants_wine = True
    details = lot.details[: len(STORED_DETAILS)]
    keys = lot.keys
    if not (lot.is_exported and keys):
        keys = keys + make_keys(lot.quantity + lot.on_order - len(keys))
    return (import_.cellar_id, import_.pk, now, keys, lot.quantity, lot.on_order, *wine, wants_wine, *details)


def _copy_bottles(import_: Import, plan: Plan, lots: Iterable[Lot], now: datetime) -> None:
    with connection.cursor() as cursor, cursor.copy(COPY) as rows:
        for lot in lots:
            rows.write_row(_bottle_row(import_, plan, lot, now))


def _add_history(import_: Import, plan: Plan, lots: Sequence[Lot], now: datetime) -> None:
    """Adds lots with diary entries. The entries need the bottles' IDs, which COPY does not return."""
    bottles = [Bottle(**dict(zip(COLUMNS, _bottle_row(import_, plan, lot, now), strict=True))) for lot in lots]
    Bottle.objects.bulk_create(bottles, batch_size=HISTORY_CHUNK)
    entries = [
        Consumption(bottle=bottle, created_at=now, **entry._asdict())
        for bottle, lot in zip(bottles, lots, strict=True)
        for entry in lot.entries
    ]
    Consumption.objects.bulk_create(entries, batch_size=HISTORY_CHUNK)
