"""Imports a catalogue file: stages all rows, compares them with the previous file, and records only what differs.

Each chunk of rows is one transaction that also moves the file's cursor and counts, and only while this worker holds the
file's lease. So a crash costs at most one chunk, every row counts once, and importing a file twice changes nothing.

Lock order: the file's row → listings → wines → offers. A comparison locks wines → offers only.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import asdict
from datetime import datetime
from functools import partial

import structlog
from django.conf import settings
from django.db import Error as DatabaseError
from django.db import transaction

from jobs.errors import LeaseLostError
from jobs.lib.garbage_collection import gc_disabled
from pricing import labels
from pricing.catalogues import files, leases
from pricing.catalogues.answers import changed_answers, corrected_columns, corrected_history
from pricing.catalogues.importing import diff, file_facts, row_recorder
from pricing.catalogues.importing.diff import ChangedRow, RowState
from pricing.catalogues.importing.prefetcher import Prefetcher
from pricing.catalogues.missing import missing_rows, parts
from pricing.catalogues.readers.options import Format
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.reports import changes, report
from pricing.catalogues.reports.report import COUNTS
from pricing.catalogues.rows import row_source, staging
from pricing.catalogues.rows.problems import Problem, Problems, unmatched_problem
from pricing.catalogues.rows.row_interpreter import READER_VERSION, RowInterpreter
from pricing.file_coverage import Coverage, decide_coverage, is_short_list
from pricing.import_settings import Origin
from pricing.listings import ending
from pricing.listings.services import expect_changes
from pricing.listings.years import describe_disagreements
from pricing.models import CatalogueFile, CatalogueRemark, CatalogueSettings
from pricing.names.listed import read_listing
from pricing.names.products import is_wine
from pricing.sale_states import EndReason
from pricing.search import unread_index
from pricing.shop_systems.waits import early_readings, list_waits
from pricing.times import INSTANT

log = structlog.get_logger(__name__)
Status = CatalogueFile.Status
Kind = CatalogueRemark.Kind
Progress = Callable[[CatalogueFile], None]
MAX_WINDOWS = 20  # compared before their differences are recorded, however few these are
MAX_ROWS_OF_NAME = 1_000  # the matcher compares each with all others, while other shops' new wines wait
SMALLEST_WHOLE_LIST = 3  # rows; a merchant with fewer wines may well have sold them all


def run(*, file_id: int, now: datetime, seconds: float | None = None, progress: Progress = lambda _: None) -> bool:
    """Imports a file, or continues an import, until it is finished or `seconds` have passed.

    Calls `progress` with the file after each step. Returns whether more is to be done. Raises ImportRunningError.
    """
    file = leases.claim(file_id=file_id, now=now)
    if file is None:
        return False
    deadline = None if seconds is None else time.monotonic() + seconds
    prefetcher = Prefetcher()
    try:
        while step(file, prefetcher, now=now, progress=progress):
            progress(file)
            if deadline is not None and time.monotonic() > deadline:
                leases.release(file)
                return True
    except LeaseLostError:
        log.warning("catalogue.lease_lost", file=file_id)
        return False  # the worker that now has the lease continues
    except row_source.FileRefusedError as refusal:
        leases.refuse(file, str(refusal), now=now)
    except BaseException:  # release the lease now, so that a retry need not wait until it expires
        with suppress(DatabaseError):
            leases.release(file)
        raise
    finally:
        prefetcher.close()
    progress(file)
    return False


def step(file: CatalogueFile, prefetcher: Prefetcher, *, now: datetime, progress: Progress = lambda _: None) -> bool:
    """Does the next step of an import and updates `file`. Returns whether there are more steps.

    An import stages its rows, applies them, finds the absent listings, processes these, and indexes the unread ones.
    """
    if file.status == Status.READING:
        with gc_disabled():
            _stage_rows(file, prefetcher, progress)
    elif file.cursor < file.rows:
        if file.cursor == 0 and file.coverage != Coverage.LATE:
            missing_rows.begin(file, now=now)
        with gc_disabled():
            _apply_next(file, prefetcher, now)
    elif file.absent is None:
        _end_gone_lots(file, now)
        _end_misread(file, now)
        _end_unreadable(file, now)
        _find_absent(file)
    elif file.absent_done < file.absent:
        _process_absent(file, now)
    else:
        indexed = _index_unread(file, now)
        if indexed < unread_index.LISTINGS_AT_ONCE:  # they were the last
            _finish(file, now)
            return False
    return True


def accept_size(*, file_id: int) -> bool:
    """Accepts a smaller file's size as the baseline for the next file. Returns False if that is not possible."""
    file = CatalogueFile.objects.get(pk=file_id)
    if file.status != Status.DONE or file.error:
        return False
    CatalogueSettings.objects.filter(merchant=file.merchant_id).update(rows=file.rows)
    return True


def _stage_rows(file: CatalogueFile, prefetcher: Prefetcher, progress: Progress) -> None:
    """Copies all rows into the staging table. Nothing is recorded until the whole file has been read."""
    merchant_settings = CatalogueSettings.objects.select_related("merchant").get(merchant=file.merchant_id)
    if file.settings is None:
        file.settings = row_source.choose_settings(file, merchant_settings)
    is_late = merchant_settings.as_of is not None and file.as_of < merchant_settings.as_of
    if is_late:
        _refuse_repeated(file)
    reader = row_source.CatalogueReader(file)
    staging.create(file.stage)
    try:
        _copy_rows(file, reader, prefetcher, progress)
        reader.require_answers()
        interpreter = reader.finish()
        if reader.rows > MAX_ROWS_OF_NAME:
            refuse_repeated_name(staging.find_repeated_names(file.stage, limit=MAX_ROWS_OF_NAME))
    except row_source.FileRefusedError:
        _save_unread(file, reader)
        raise
    file.bare = staging.finish(file.stage)
    staging.restore_leading_zeros(file.stage, file.merchant_id)
    if file.cursor and file.rows != reader.rows:  # a newer version of the readers gives other rows: start again
        file.cursor = 0
        file.problems = file.changes = None
        for count in COUNTS:
            setattr(file, count, 0)
    file.rows, file.unread, file.nameless = reader.rows, reader.unread, reader.nameless
    file.style, file.reading, file.open_end = asdict(interpreter.style), interpreter.fingerprint(), reader.open_end
    file.error = reader.broken
    last_rows = merchant_settings.rows
    _note_reading(file, reader, is_first=last_rows is None, is_late=is_late)
    file.id_sample = staging.sample_ids(file.stage)
    if file.cursor == 0:  # afterwards, the listings have some of the file's own rows
        facts = file_facts.find_facts(file, reader, usual_rows=last_rows, is_late=is_late)
        file.coverage = decide_coverage(facts, file.read_with)
        if file.is_sent and reader.last_file and reader.last_file.read_with.merchant_tax != file.read_with.merchant_tax:
            expect_changes(file.merchant)  # the offers of unchanged rows have the old tax
    if has_lost_its_prices(file, reader, usual_rows=last_rows or 0):
        _save_unread(file, reader)
        raise row_source.FileRefusedError(labels.LIST_WITHOUT_PRICES)
    file.absent, file.status = None, Status.APPLYING
    with transaction.atomic():
        _save_unread(file, reader)
        file.save()


def refuse_repeated_name(counts: Iterable[tuple[str, int]]) -> None:
    """Refuses a list with too many rows of one wine. Other products, such as gift cards, are not matched."""
    for name, count in counts:
        if count > MAX_ROWS_OF_NAME and is_wine(read_listing(name)) is not False:
            reason = labels.NAME_REPEATED.format(count=count, name=name[:100], limit=MAX_ROWS_OF_NAME)
            raise row_source.FileRefusedError(reason)


def has_lost_its_prices(file: CatalogueFile, reader: row_source.CatalogueReader, *, usual_rows: int) -> bool:
    """Returns whether no row has a price, and that would end offers that the shop has not meant to end.

    A merchant may send only the wines that have sold out. The offers of pages without a price merely lapse.
    """
    if reader.has_price or file.read_with.lapses_unpriced:
        return False
    is_short = file.coverage != Coverage.WHOLE and is_short_list(file.rows, usual_rows, file.read_with)
    is_handed_in = file.is_sent and not file.link_id  # a link may show a broken export, which nobody has looked at
    is_meant = is_handed_in and (is_short or file.rows < SMALLEST_WHOLE_LIST or not reader.has_unpriced_stock)
    return not is_meant


def _note_reading(file: CatalogueFile, reader: row_source.CatalogueReader, *, is_first: bool, is_late: bool) -> None:
    """Notes in the file's settings how it differs from the last one, and its first open question."""
    noted, last = file.read_with, reader.last_file
    file.sheets = reader.sheets()
    noted.is_first_import = is_first or _was_unfinished_first_import(last)
    noted.is_correction = not is_late and corrected_columns.is_correction(file, last)
    if last and noted.is_correction:
        noted.is_corrected_copy = last.sha256 == file.sha256
        noted.corrects_prices = bool(changed_answers.find_changed(noted, file.sheets, last))
    else:
        noted.is_corrected_copy = noted.corrects_prices = False
    noted.reader = READER_VERSION
    noted.is_read_anew = last is not None and last.read_with.reader != READER_VERSION
    noted.question = next((question for sheet in file.sheets for question in sheet["questions"]), "")
    if file.is_sent and file.has_format(Format.WOOCOMMERCE_TEXT):
        is_followed = early_readings.is_woocommerce_followed(file.merchant)
        noted.origin = Origin.EXPORT_OF_FOLLOWED_SHOP if is_followed else Origin.SENT


def _was_unfinished_first_import(last: CatalogueFile | None) -> bool:
    """Returns whether the last file was part of a first import that has pages left to read.

    We read the pages of a shop with a sitemap over many checks, so its first import takes many files.
    """
    return last is not None and last.read_with.is_first_import and last.read_with.has_unread_pages


def _copy_rows(
    file: CatalogueFile, reader: row_source.CatalogueReader, prefetcher: Prefetcher, progress: Progress
) -> None:
    for batch in reader.batches(settings.CATALOGUE_WINDOW, keep_alive=leases.KeepAlive(file)):
        prefetcher.begin(batch, partial(staging.copy_rows, file.stage, batch))
        file.seen = reader.rows + reader.unread
        with leases.fenced(file):
            file.save(update_fields=["seen", "settings"])
        progress(file)
    prefetcher.wait()


def _save_unread(file: CatalogueFile, reader: row_source.CatalogueReader) -> None:
    """Saves the sheets and the unreadable rows, in place of those from an earlier reading."""
    file.problems = Problems(file.problems).stored | {"unread": reader.problems.stored["unread"]}
    file.unread, file.sheets = reader.unread, reader.sheets()
    with leases.fenced(file):
        CatalogueRemark.objects.filter(file=file, kind=Kind.UNREAD).delete()
        report.save_remarks(file, Kind.UNREAD, reader.remarks, already=0)
        file.save(update_fields=["unread", "problems", "sheets"])


def _refuse_repeated(file: CatalogueFile) -> None:
    """Refuses an old file that was imported before, since its prices would enter the history a second time."""
    same = CatalogueFile.objects.filter(merchant=file.merchant_id, sha256=file.sha256, as_of=file.as_of)
    if imported := same.filter(status=Status.DONE).first():
        raise row_source.FileRefusedError(f"This file was already imported as file {imported.pk}. Nothing was changed.")


def _apply_next(file: CatalogueFile, prefetcher: Prefetcher, now: datetime) -> None:
    """Records the differences of the next windows in chunks, while the windows after them are compared."""
    changed, compared = prefetcher.take(file.cursor, partial(_compare_windows, file, file.cursor))
    if compared < file.rows:
        prefetcher.begin(compared, partial(_compare_windows, file, compared))
    differing = [row for row in changed if row.state is RowState.DIFFERS]
    interpreter = RowInterpreter.for_file(file)
    for start in range(0, max(len(differing), 1), settings.CATALOGUE_CHUNK):
        chunk = differing[start : start + settings.CATALOGUE_CHUNK]
        is_last = start + settings.CATALOGUE_CHUNK >= len(differing)
        _apply_chunk(file, changed, chunk, compared if is_last else chunk[-1].n, interpreter, now)


def _compare_windows(file: CatalogueFile, after: int) -> tuple[list[ChangedRow], int]:
    """Compares windows until a chunk of rows differs. Returns the changed rows, and how far it got.

    Runs in a thread, so it reads only fields that do not change.
    """
    assert file.reading is not None  # set when the file was staged
    changed: list[ChangedRow] = []
    differing = 0
    until, limit = after, min(after + MAX_WINDOWS * settings.CATALOGUE_WINDOW, file.rows)
    while until < limit and differing < settings.CATALOGUE_CHUNK:
        start, until = until, min(until + settings.CATALOGUE_WINDOW, limit)
        with transaction.atomic():
            changed += diff.compare(
                file.stage,
                merchant_id=file.merchant_id,
                reading=file.reading,
                as_of=file.as_of,
                fresh_ids=file.read_with.fresh_ids,
                after=start,
                until=until,
            )
        differing = sum(row.state is RowState.DIFFERS for row in changed)
    return changed, until


def _apply_chunk(
    file: CatalogueFile,
    changed: Sequence[ChangedRow],
    chunk: Sequence[ChangedRow],
    until: int,
    interpreter: RowInterpreter,
    now: datetime,
) -> None:
    """Records the chunk, and counts all rows up to `until` that no earlier chunk has counted."""
    skipped = [row for row in changed if row.state is not RowState.DIFFERS and file.cursor < row.n <= until]
    counts = Counter(row.state.value for row in skipped)
    problems = Problems(file.problems)
    with leases.fenced(file):
        problems.add("taken", _unmatched_problems(file, skipped))
        if chunk:
            counts += row_recorder.record_rows(file, chunk, interpreter, problems, now)
        counts["unchanged"] += until - file.cursor - counts.total()
        for name, count in counts.items():
            setattr(file, name, getattr(file, name) + count)
        file.cursor, file.problems = until, problems.stored
        file.save(update_fields=["cursor", "problems", "changes", *COUNTS])


def _unmatched_problems(file: CatalogueFile, skipped: Sequence[ChangedRow]) -> list[Problem]:
    """Returns why unchanged rows are still unmatched, with one example row for each reason."""
    counts = Counter(row.reason for row in skipped if row.state is RowState.UNMATCHED)
    first = {row.reason: row.n for row in reversed(skipped) if row.reason in counts}
    examples = staging.read_rows(file.stage, list(first.values())) if first else {}
    return [unmatched_problem(reason, examples[first[reason]], count) for reason, count in counts.items()]


def _end_gone_lots(file: CatalogueFile, now: datetime) -> None:
    """Ends the missing lots of wines that the file still has, whatever the settings say about missing wines."""
    read_with = file.read_with
    if file.coverage == Coverage.LATE or read_with.origin not in (Origin.SENT, Origin.DOWNLOAD):
        return
    gone = staging.find_gone_lots(file.stage, file.merchant_id, is_read_anew=read_with.is_read_anew)
    has_sold_out = read_with.absent == CatalogueSettings.Absent.WITHDRAW or read_with.is_correction
    _end_in_chunks(file, gone, EndReason.NO_LONGER_LISTED if has_sold_out else EndReason.MISSING, now)


def _end_unreadable(file: CatalogueFile, now: datetime) -> None:
    """Ends the listings of whose rows we could read only the ID."""
    unreadable = staging.find_unreadable(file.stage) if file.unread and file.coverage != Coverage.LATE else []
    for start in range(0, len(unreadable), settings.CATALOGUE_CHUNK):
        with leases.fenced(file):
            chunk = unreadable[start : start + settings.CATALOGUE_CHUNK]
            on_sale_before = changes.find_listed_before(file, chunk)
            # One that is listed and has ended already would end a price that the API has had since.
            listings = [each for each in ending.lock(file.merchant, chunk) if each.price or not each.in_file]
            ending.end(file.merchant, listings, EndReason.ROW_UNREADABLE, **missing_rows.with_file(file, now))
            changes.note(file, chunk, on_sale_before)


def _end_misread(file: CatalogueFile, now: datetime) -> None:
    """Ends the listings that were published with the wrong columns, and that their correction has not replaced.

    If it is only a part, those of the other parts are unconfirmed until they are sent again.
    """
    is_whole = file.coverage == Coverage.WHOLE
    if file.read_with.is_correction and (is_whole or file.read_with.origin is Origin.SENT):
        parts.rule_out_return(file, now=now)
        misread = corrected_columns.find_unconfirmed(file)
        _end_in_chunks(file, misread, EndReason.MISREAD if is_whole else EndReason.MAY_BE_MISREAD, now)


def _end_in_chunks(file: CatalogueFile, source_ids: Sequence[str], reason: EndReason, now: datetime) -> None:
    for start in range(0, len(source_ids), settings.CATALOGUE_CHUNK):
        with leases.fenced(file):
            chunk = source_ids[start : start + settings.CATALOGUE_CHUNK]
            missing_rows.remove(file, ending.lock(file.merchant, chunk), dict.fromkeys(chunk, reason), now=now)
            file.save(update_fields=["withdrawn", "lapsed"])


def _find_absent(file: CatalogueFile) -> None:
    """Counts the listings of earlier files that are missing from this one."""
    with leases.fenced(file):
        if not (file.is_sent or file.sells_out_absent):  # they stay in its file, so a restart finds them all again
            file.absent_done = 0
            CatalogueRemark.objects.filter(file=file, kind=Kind.ABSENT).delete()
        found = 0
        if file.coverage in (Coverage.WHOLE, Coverage.UNSURE):
            found = staging.add_absent(
                file.stage, file.merchant_id, after=file.absent_done, is_whole_shop=_is_whole_shop(file)
            )
        file.absent = file.absent_done + found
        file.save(update_fields=["absent", "absent_done"])


def _is_whole_shop(file: CatalogueFile) -> bool:
    """Returns whether the file is a followed WooCommerce shop's list. Of a Shopify shop, we may follow only a part."""
    return not file.is_sent and file.read_with.file["format"] == Format.WOOCOMMERCE_JSON


def _process_absent(file: CatalogueFile, now: datetime) -> None:
    """Reports the next absent listings, and ends their offers as the merchant's settings require."""
    source_ids = staging.read_absent(file.stage, after=file.absent_done, limit=settings.CATALOGUE_CHUNK)
    with leases.fenced(file):
        missing_rows.end_absent(file, source_ids, now=now)
        if file.read_with.absent != CatalogueSettings.Absent.KEEP:
            remarks = [RejectedRow(0, "", "", source_id) for source_id in source_ids]
            report.save_remarks(file, Kind.ABSENT, remarks, already=file.absent_done)
        file.absent_done += len(source_ids)
        file.save(update_fields=["absent_done", "withdrawn", "lapsed"])


def _index_unread(file: CatalogueFile, now: datetime) -> int:
    """Lets search find the next listings that got no wine. Returns their number."""
    with transaction.atomic(), gc_disabled():
        leases.renew(file)
        return unread_index.update_next(file.merchant, now=now)


def _finish(file: CatalogueFile, now: datetime) -> None:
    read_with, is_whole = file.read_with, file.coverage == Coverage.WHOLE
    misread = corrected_columns.find_misread_files(file) if read_with.is_correction else []
    changes.summarize(file, keep_alive=leases.KeepAlive(file))
    if read_with.is_correction:
        corrected_columns.return_to_known_wines(file, now=now)
    if misread:
        corrected_history.correct(file, misread, now=now)
    if read_with.is_correction and is_whole:
        since = min(each.received_at for each in (file, *misread))
        corrected_columns.unlist_wrong_wines(file, since=since, now=now)
    if file.is_sent and file.coverage != Coverage.LATE:
        parts.review(file, now=now)
    if not file.is_copy:
        fenced = partial(leases.fenced, file)
        missing_rows.sell_out_missed_twice(file, missed_by=file.as_of - INSTANT, fenced=fenced, now=now)
    with leases.fenced(file):
        if misread:
            corrected_history.note_corrected(file, misread)
        files.date_by_content(file)
        file.save(update_fields=["changes"])
        if not file.is_copy and file.coverage != Coverage.LATE:
            CatalogueSettings.objects.filter(merchant=file.merchant_id).exclude(offline="").update(offline="")
        if read_with.corrects_since and file.coverage != Coverage.LATE:
            answered = CatalogueSettings.objects.filter(merchant=file.merchant_id)
            answered.filter(answers_since=read_with.corrects_since).update(answers_since=None)
        if is_whole:
            CatalogueSettings.objects.filter(merchant=file.merchant_id).update(rows=file.rows, as_of=file.as_of)
        if read_with.origin is Origin.EXPORT_OF_FOLLOWED_SHOP:
            early_readings.ask_for_list(file.merchant, now=now)
        if read_with.origin is Origin.DOWNLOAD:
            list_waits.finish_list(file, now=now)
        if remark := describe_disagreements(file.merchant_id):
            read_with.years_remark = remark
            file.save(update_fields=["settings"])
        leases.finish(file, Status.DONE, now=now)
    log.info("catalogue.done", file=file.pk, **{name: getattr(file, name) for name in ("rows", *COUNTS, "absent")})
