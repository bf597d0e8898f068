"""Reports on the import of a catalogue file, as JSON and as text, with the reasons why rows were not accepted.

Used by the feeds' status address, the admin and `manage.py import_catalogue`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from django.conf import settings
from django.template.defaultfilters import pluralize

from pricing import labels
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.reports import changes, sheet_summaries
from pricing.catalogues.rows.problems import Problems
from pricing.file_coverage import Coverage
from pricing.import_settings import Origin
from pricing.listings.identifying.same_rows import is_derived
from pricing.models import CatalogueFile, CatalogueRemark

COUNTS = ("changed", "unchanged", "stale", "held", "unmatched", "kept", "rejected")


def as_json(file: CatalogueFile) -> dict[str, Any]:
    """Returns the report. Once the file is done, `read` is the number of unreadable rows plus the sum of the counts."""
    remarks = list(CatalogueRemark.objects.filter(file=file))
    rejections = [remark for remark in remarks if remark.kind != CatalogueRemark.Kind.ABSENT]
    return {
        "id": file.pk,
        "merchant_id": file.merchant_id,
        "name": file.name,
        "sha256": file.sha256,
        "bytes": file.bytes,
        "as_of": file.as_of.isoformat(),
        "received_at": file.received_at.isoformat(),
        "finished_at": file.finished_at.isoformat() if file.finished_at else None,
        "status": file.status,
        "error": file.error or None,
        "progress": progress(file),
        "read": file.seen,
        **{name: getattr(file, name) for name in COUNTS if name != "rejected"},
        "rejected": file.unread + file.rejected,
        "rejections": [
            sheet_summaries.locate(file.sheets, remark.line)
            | {"field": remark.field, "reason": remark.reason, "listing": remark.source_id or None}
            for remark in sorted(rejections, key=lambda remark: remark.line or 0)
        ],
        "rejections_not_shown": max(file.unread + file.rejected - len(rejections), 0),
        "problems": _problems(file),
        "absent": file.absent,
        "absent_listings": [remark.source_id for remark in remarks if remark.kind == CatalogueRemark.Kind.ABSENT],
        "withdrawn": file.withdrawn,
        "lapsed": file.lapsed,
        "notes": notes(file),
        "sheets": sheet_summaries.as_json(file.sheets),
    }


def list_remarks(file: CatalogueFile) -> tuple[list[dict[str, Any]], list[str]]:
    """Returns the rejected rows, and the names of the missing listings, for a page. An ID is only the last resort."""
    remarks = list(CatalogueRemark.objects.filter(file=file))
    names = changes.find_names(file.merchant_id, [remark.source_id for remark in remarks if not remark.title])
    rejected, absent = [], []
    for remark in sorted(remarks, key=lambda remark: remark.line or 0):
        own_id = "" if is_derived(remark.source_id) else remark.source_id
        name = remark.title or names.get(remark.source_id, "")
        name = f"{name} ({own_id})" if name and own_id else name or own_id
        if remark.kind == CatalogueRemark.Kind.ABSENT:
            absent.append(name or labels.NAME_UNKNOWN)
        else:
            place = sheet_summaries.locate(file.sheets, remark.line)
            rejected.append(place | {"field": remark.field, "reason": remark.reason, "name": name})
    return rejected, absent


def _problems(file: CatalogueFile) -> list[dict[str, Any]]:
    return [each | sheet_summaries.locate(file.sheets, each["line"]) for each in Problems(file.problems).as_list()]


def progress(file: CatalogueFile) -> float | None:
    """Returns the progress from 0 to 1, or None until the number of rows is known."""
    if file.status == CatalogueFile.Status.DONE:
        return 1.0
    if file.status != CatalogueFile.Status.APPLYING or not file.rows:
        return None
    return round(file.cursor / file.rows, 3)


def notes(file: CatalogueFile) -> list[str]:
    """Returns sentences about the file as a whole."""
    found = []
    if note := _note_on_coverage(file):
        found.append(note)
    if file.read_with.is_correction and file.status == CatalogueFile.Status.DONE:
        found.append(labels.FILE_CORRECTED)
    if file.has_open_questions:
        found.append(labels.FILE_READ_AS_BEFORE)
    if remark := file.read_with.years_remark:
        found.append(remark)
    if file.bare:
        currency = file.read_with.file.get("currency")
        text = labels.CURRENCY_ASSUMED if currency else labels.CURRENCY_MISSING
        found.append(text.format(count=file.bare, currency=currency))
    return found + _notes_on_missing(file)


def _note_on_coverage(file: CatalogueFile) -> str:
    match file.coverage, file.read_with.origin:
        case Coverage.LATE, _:
            return labels.FILE_LATE
        case Coverage.DAMAGED, _:
            return labels.FILE_BROKEN
        case _, Origin.EXPORT_OF_FOLLOWED_SHOP:
            return labels.EXPORT_OF_FOLLOWED_SHOP
        case _, Origin.INTERRUPTED_DOWNLOAD:
            return labels.FILE_PARTIAL
        case Coverage.UNSURE, Origin.SENT:
            return labels.FILE_MAY_BE_PART
        case Coverage.UNSURE | Coverage.PART, _:
            return labels.FILE_SHRUNKEN
    return ""


def _notes_on_missing(file: CatalogueFile) -> list[str]:
    if not file.absent:
        return []
    if file.sells_out_absent:
        return [labels.ABSENT_WITHDRAWN.format(absent=file.absent, withdrawn=file.withdrawn)]
    if file.read_with.keeps_missing_rows:
        return [labels.ABSENT_KEPT.format(absent=file.absent)]
    if not file.is_sent:
        return [labels.ABSENT_FROM_SHOP.format(absent=file.absent)]
    return [labels.ABSENT_LAPSED.format(absent=file.absent, lapsed=file.lapsed)]


def as_lines(file: CatalogueFile) -> list[str]:
    """Returns the report as lines for a terminal."""
    lines = [f"File {file.pk} of {file.merchant_id}: {file.get_status_display().lower()}."]
    if file.error:
        lines.append(file.error)
    lines.append(f"{file.seen:>9,} {labels.ROWS_READ.format(s=pluralize(file.seen))}")
    counts = {name: getattr(file, name) for name in COUNTS}
    counts["rejected"] += file.unread
    lines += [f"{count:>9,} {labels.ROW_COUNTS[name]}" for name, count in counts.items() if count]
    for problem in _problems(file):
        value = f", “{problem['value']}”" if problem["value"] else ""
        field = f"{problem['field']}: " if problem["field"] else ""
        sheet = f"sheet “{problem['sheet']}”, " if "sheet" in problem else ""
        line = f" ({sheet}line {problem['line']}{value})" if problem["line"] else ""
        lines.append(f"{problem['rows']:>9,} × {field}{problem['reason']}{line}")
    return [*lines, *notes(file), *sheet_summaries.as_lines(file.sheets)]


def save_remarks(file: CatalogueFile, kind: str, remarks: Sequence[RejectedRow], *, already: int) -> None:
    """Saves remarks, up to CATALOGUE_REMARKS of a kind. `already` is how many of this kind were found before."""
    room = max(settings.CATALOGUE_REMARKS - already, 0)
    CatalogueRemark.objects.bulk_create(
        CatalogueRemark(
            file=file,
            kind=kind,
            line=each.line or None,
            field=each.field[:60],
            reason=each.reason[:500],
            source_id=each.source_id[:200],
            title=each.title[:200],
        )
        for each in remarks[:room]
    )
