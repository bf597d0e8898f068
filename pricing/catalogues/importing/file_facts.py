"""Compares a staged file with the merchant's list, for the decision what the file covers."""

from __future__ import annotations

from itertools import takewhile

from pricing.catalogues.importing import diff
from pricing.catalogues.rows import row_source, staging
from pricing.file_coverage import Coverage, FileFacts, ListOutline, is_new_size, is_short_list
from pricing.import_settings import Origin
from pricing.models import CatalogueFile, CatalogueSettings

MAX_REPEATS = 1_000  # earlier files that a short one is compared with: ten days of one every quarter of an hour


def find_facts(
    file: CatalogueFile, reader: row_source.CatalogueReader, *, usual_rows: int | None, is_late: bool
) -> FileFacts:
    """Compares rows only where that can matter. Call it before any row is recorded."""
    settings, last = file.read_with, reader.last_file
    is_short = usual_rows is not None and is_short_list(file.rows, usual_rows, settings)
    is_sent = settings.origin is Origin.SENT
    may_be_changes = is_sent and not file.link_id  # each file at a link replaces the last
    may_be_other_part = is_sent and settings.absent == CatalogueSettings.Absent.LAPSE and not settings.is_correction
    is_compared = usual_rows is not None and may_be_other_part and not is_short
    return FileFacts(
        rows=file.rows,
        usual_rows=usual_rows,
        is_late=is_late,
        is_damaged=bool(reader.broken),
        has_price=reader.has_price,
        is_whole_list_again=settings.is_corrected_copy and last is not None and last.coverage == Coverage.WHOLE,
        has_come_for_a_day=is_short and not is_sent and _has_come_for_a_day(file),
        repeated_rows=_count_repeated_rows(file) if is_short and may_be_changes else None,
        kept_percent=_find_kept_percent(file) if is_compared else 100,
    )


def _has_come_for_a_day(file: CatalogueFile) -> bool:
    earlier = row_source.imported_files(file.merchant_id).filter(coverage__in=(Coverage.WHOLE, Coverage.UNSURE))
    earlier = earlier.only("as_of", "rows", "id_sample", "coverage")
    short_lists = takewhile(lambda other: other.coverage == Coverage.UNSURE, earlier[:MAX_REPEATS])
    return is_new_size(_outline(file), map(_outline, short_lists))


def _outline(file: CatalogueFile) -> ListOutline:
    return ListOutline(file.as_of, file.rows, file.id_sample)


def _count_repeated_rows(file: CatalogueFile) -> int:
    assert file.reading is not None
    return diff.count_same(file.stage, merchant_id=file.merchant_id, reading=file.reading)


def _find_kept_percent(file: CatalogueFile) -> float:
    kept, listed = staging.count_kept_rows(file.stage, file.merchant_id)
    return 100 * kept / listed if listed else 100
