"""Takes a step of an import: at once if it is short, and otherwise in a worker, while its user sees a waiting page.

A user has one stored step at most, so their steps happen in the order in which they asked for them.
"""

from __future__ import annotations

from datetime import datetime

from django.db import DEFAULT_DB_ALIAS, transaction
from django.db.models.functions import Length
from django.utils import timezone

from jobs.failed_work import find_failure
from jobs.tasks.api import task
from jobs.tasks.work import work_of_task
from pricing.regions.formats import current_format, written_for
from winecellar.accounts.models import User
from winecellar.cellars.bottles.services import CellarRefusedError
from winecellar.cellars.household import copies
from winecellar.cellars.household.departures import dismiss_imported
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.plan import ImportOptions
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.importing.selectors import select_imports
from winecellar.cellars.importing.undo import LaterImportError, undo_import
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import, ImportStep
from winecellar.cellars.user_cellars import find_cellar, find_own_cellar

Kind = ImportStep.Kind
# Each of these takes a request about two seconds.
BYTES_IN_REQUEST = 100_000  # of a file
HELD_ROWS_IN_REQUEST = 10_000  # of the cellar with which it is compared
COPIED_ROWS_IN_REQUEST = 1_000  # of a member's own cellar


def start_step(step: ImportStep, cellar: Cellar, *, now: datetime) -> ImportStep:
    """Takes a new step, or queues it. Returns the user's earlier step instead if that is still stored.

    Raises Import.DoesNotExist.
    """
    step.cellar_id, step.region, step.created_at = cellar.pk, current_format().country, now
    if not _is_long(step, cellar):
        _take(step, cellar, now)
        return step
    with transaction.atomic():
        ImportStep.objects.bulk_create([step], ignore_conflicts=True)
        stored = ImportStep.objects.defer("content").get(user=step.user_id)
        if stored.created_at == now:
            take_step.enqueue(stored.pk)
    return stored


def find_step(user_id: int) -> ImportStep | None:
    """Returns the user's stored step. One that no worker will take is finished, with an error."""
    step = ImportStep.objects.using(DEFAULT_DB_ALIAS).defer("content").filter(user=user_id).first()
    if step and not step.is_finished:
        waiting = ImportStep.objects.filter(pk=step.pk, is_finished=False)
        if find_failure(work_of_task(take_step, step.pk), waiting=waiting):
            step.is_finished, step.error = True, labels.STEP_FAILED
    return step


@task
def take_step(step_id: int) -> None:
    """Does nothing if the step was taken or deleted meanwhile."""
    waiting = ImportStep.objects.filter(pk=step_id, is_finished=False)
    step = waiting.first()
    if step is None:
        return
    cellar = find_cellar(step.user_id)
    if cellar is None or cellar.pk != step.cellar_id:
        step.error = labels.OTHER_CELLAR
    else:
        try:
            with written_for(step.region):
                _take(step, cellar, timezone.now())
        except Import.DoesNotExist:
            step.error = labels.FILE_GONE
    waiting.update(
        is_finished=True,
        content=None,
        import_id=step.import_id,
        error=step.error,
        kept_rows=step.kept_rows,
        later_import_id=step.later_import_id,
    )


def _is_long(step: ImportStep, cellar: Cellar) -> bool:
    if _has_more_rows(cellar, HELD_ROWS_IN_REQUEST):
        return True
    if step.kind == Kind.PREVIEW:
        return len(step.content or b"") > BYTES_IN_REQUEST
    if step.kind == Kind.APPLY:
        assert step.import_id is not None
        sizes = select_imports(cellar).filter(pk=step.import_id).values_list(Length("content"), flat=True)
        return (sizes.get() or 0) > BYTES_IN_REQUEST
    if step.kind == Kind.UNDO:
        return False
    return _has_more_rows(find_own_cellar(step.user_id), COPIED_ROWS_IN_REQUEST)


def _has_more_rows(cellar: Cellar, limit: int) -> bool:
    bottles = Bottle.objects.filter(cellar=cellar).order_by().values("pk")
    entries = Consumption.objects.filter(cellar=cellar).order_by().values("pk")
    return bottles.union(entries, all=True)[limit:].exists()


def _take(step: ImportStep, cellar: Cellar, now: datetime) -> None:
    try:
        ACTIONS[Kind(step.kind)](step, cellar, now)
    except (UnreadableCellarFileError, CellarRefusedError) as error:
        step.error = str(error)
    step.is_finished = True


def _preview(step: ImportStep, cellar: Cellar, now: datetime) -> None:
    assert step.content is not None
    content, options = bytes(step.content), ImportOptions(**step.choices)
    step.import_id = preview_file(cellar=cellar, file_name=step.file_name, content=content, options=options, now=now).pk


def _apply(step: ImportStep, cellar: Cellar, now: datetime) -> None:
    assert step.import_id is not None
    user = User.objects.only("pk").get(pk=step.user_id)  # a worker may not read all columns
    import_ = apply_import(
        cellar=cellar,
        import_id=step.import_id,
        now=now,
        accepted=step.choices["accepted"],
        chosen_wines=set(step.choices["chosen_wines"]),
        differences=step.choices["differences"],
        alerts_for=user if step.choices["creates_alerts"] else None,
    )
    if import_.state == Import.State.APPLIED and cellar.owner_id == step.user_id:
        dismiss_imported(user_id=step.user_id, file_name=import_.file_name)


def _undo(step: ImportStep, cellar: Cellar, now: datetime) -> None:
    assert step.import_id is not None
    try:
        step.kept_rows = undo_import(cellar=cellar, import_id=step.import_id, now=now, user_id=step.user_id)
    except LaterImportError as error:
        step.later_import_id = error.later.pk


def _preview_own(step: ImportStep, cellar: Cellar, now: datetime) -> None:
    step.import_id = copies.preview_own_cellar(shared=cellar, own=find_own_cellar(step.user_id), now=now).pk


def _bring_own(step: ImportStep, _: Cellar, now: datetime) -> None:
    step.import_id = copies.bring_own_cellar(user_id=step.user_id, now=now).pk


ACTIONS = {
    Kind.PREVIEW: _preview,
    Kind.APPLY: _apply,
    Kind.UNDO: _undo,
    Kind.PREVIEW_OWN: _preview_own,
    Kind.BRING_OWN: _bring_own,
}
