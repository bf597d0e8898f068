"""Imports a catalogue file now, in the same steps as a worker."""

import json
import sys
from argparse import ArgumentParser
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any, BinaryIO

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError
from django.urls import reverse
from django.utils import timezone
from tqdm import tqdm

from pricing import labels
from pricing.catalogues import files, leases
from pricing.catalogues.importing import importer
from pricing.catalogues.importing.importer import Progress
from pricing.catalogues.readers.options import Format
from pricing.catalogues.reports import report, sheet_summaries
from pricing.catalogues.rows import row_source
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.previews import labels as preview_labels
from pricing.previews import questions, reading
from pricing.times import parse_time

DRY_RUN_KEYS = ("new", "described_anew", "asked_anew", "same", "unread", "absent")
Result = tuple[dict[str, Any], list[str], bool]  # the report as JSON and as lines, and whether the file was refused


class Command(BaseCommand):
    help = "Import a merchant's catalogue file and show a report."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("merchant_id", help="the merchant ID, for example mch_082")
        parser.add_argument("file", help="the file, or - for standard input")
        parser.add_argument("--format", choices=[each.value for each in Format], help="the format (default: detected)")
        parser.add_argument(
            "--as-of", metavar="TIME", help="the time of the prices, for example 2030-05-17T02:00:00Z (default: now)"
        )
        parser.add_argument("--dry-run", action="store_true", help="show what would change, and import nothing")
        parser.add_argument("--json", action="store_true", help="print the report as JSON")

    def handle(self, *, merchant_id: str, file: str, as_of: str | None, dry_run: bool, **options: Any) -> None:
        now = timezone.now()
        data: BinaryIO = sys.stdin.buffer
        try:
            prices_at = parse_time(as_of) if as_of else now
            if file != "-":
                data = Path(file).open("rb")  # noqa: SIM115  (closed below)
        except ValueError:
            raise CommandError("--as-of: give the time with its time zone, for example 2030-05-17T02:00:00Z.") from None
        except OSError as error:
            raise CommandError(f"{file}: {error.strerror}.") from None
        with data, tqdm(unit=" rows", disable=None, leave=False, file=self.stderr) as bar:
            stored = _store(merchant_id, Path(file).name, data, options["format"], prices_at, now)
            progress = partial(_show_progress, bar)
            try:
                as_json, lines, refused = (_preview if dry_run else _import)(stored, progress, now)
            except leases.ImportRunningError as error:
                raise CommandError(f"{error} Try again when it has finished.") from None
        self.stdout.write(json.dumps(as_json, indent=2) if options["json"] else "\n".join(lines))
        if refused:
            raise CommandError("Nothing was imported.")


def _show_progress(bar: Any, file: CatalogueFile) -> None:
    is_applying = file.status == CatalogueFile.Status.APPLYING
    bar.n, bar.total = (file.cursor, file.rows) if is_applying else (file.seen, None)
    bar.refresh()


def _store(
    merchant_id: str, name: str, data: BinaryIO, file_format: str | None, as_of: datetime, now: datetime
) -> CatalogueFile:
    merchant = Merchant.objects.filter(pk=merchant_id).first()
    if merchant is None:
        raise CommandError(f"There is no merchant {merchant_id}.")
    if as_of > now + settings.FEED_CLOCK_TOLERANCE:
        raise CommandError("--as-of: this time is in the future.")
    blocks = iter(partial(data.read, settings.CATALOGUE_PIECE_BYTES), b"")
    try:
        file = files.receive(
            merchant=merchant, name=name, data=blocks, as_of=as_of, send=False, by="manage.py", now=now
        )
    except files.FileTooLargeError as error:
        raise CommandError(str(error)) from None
    if file_format:
        merchant_settings = CatalogueSettings.objects.select_related("merchant").get(merchant=merchant)
        merchant_settings.format = file_format  # for this file only, so it is not saved
        try:
            file.settings = row_source.snapshot_settings(merchant_settings)
        except row_source.FileRefusedError as refusal:
            file.delete()
            raise CommandError(f"{refusal} Nothing was imported.") from None
        file.save(update_fields=["settings"])
    return file


def _import(file: CatalogueFile, progress: Progress, now: datetime) -> Result:
    """Imports the file. If the same file was interrupted before, continues that import."""
    interrupted = CatalogueFile.objects.filter(
        merchant=file.merchant_id, sha256=file.sha256, status__in=CatalogueFile.RUNNING
    ).first()
    if interrupted:
        file.delete()
        file = interrupted
    try:
        importer.run(file_id=file.pk, now=now, progress=progress)
    except leases.ImportRunningError:
        if not interrupted:
            file.delete()
        raise
    file.refresh_from_db()
    lines = [*([labels.IMPORT_RESUMED] if interrupted else []), *report.as_lines(file)]
    if any(sheet["questions"] or sheet["skipped"] for sheet in file.sheets or ()):
        address = reverse("list-answers", args=[file.pk])
        lines.append(f"Answer the questions: {settings.SITE_URL}{address}")
    return report.as_json(file), lines, file.status == CatalogueFile.Status.REFUSED


def _preview(file: CatalogueFile, progress: Progress, now: datetime) -> Result:
    """Returns the preview that the page would show. Leaves nothing behind."""

    def show_rows(rows: int) -> None:
        file.seen = rows
        progress(file)

    try:
        file.settings = file.settings or row_source.choose_settings(file, row_source.load_settings(file.merchant))
        found = reading.preview(file, progress=show_rows)
        open_questions = questions.list_open(file, found)
    except row_source.FileRefusedError as refusal:
        found, open_questions = reading.ListPreview(error=str(refusal)), []
    finally:
        file.delete()

    sheets, sheet_lines = sheet_summaries.as_json(file.sheets), sheet_summaries.as_lines(file.sheets)
    if error := found.error or row_source.describe_waiting(file.sheets or []) or found.refusal:
        return {"error": error, "sheets": sheets}, [error, *sheet_lines], True
    by_id = {name: found.counts.by_id.get(name, 0) for name in DRY_RUN_KEYS}
    as_json = {
        "dry_run": True,
        "read": found.rows,
        **by_id,
        "offers": found.counts.offers,
        "sample": found.counts.sample,
    }
    notes = _list_notes(file, found, open_questions)
    return (
        as_json | {"notes": notes, "sheets": sheets},
        [labels.DRY_RUN, *found.as_lines(), *notes, *sheet_lines],
        False,
    )


def _list_notes(file: CatalogueFile, found: reading.ListPreview, open_questions: list[str]) -> list[str]:
    """Returns the questions that no sheet asks, and warnings about the whole file."""
    asked_by_sheets = questions.list_of_published(file)
    notes = [question for question in open_questions if question not in asked_by_sheets]
    last_list_at = row_source.load_settings(file.merchant).as_of
    if last_list_at and file.as_of < last_list_at:
        notes.append(labels.FILE_LATE)
    if found.needs_currency and (currency := file.read_with.file["currency"]):
        notes.append(preview_labels.READ_IN_CURRENCY.format(currency=currency))
    return notes
