"""Records a chunk of a catalogue file's changed rows, and notes in the file's report what became of them.

The importer calls `record_rows` in the chunk's transaction.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import NamedTuple

from pricing import labels
from pricing.catalogues.answers.corrected_columns import find_end_of_list
from pricing.catalogues.importing.diff import ChangedRow
from pricing.catalogues.readers.options import Format
from pricing.catalogues.readers.rows import AS_ENTERED, UNCOUNTED, RawRow, RejectedRow, name_row, read_row_name
from pricing.catalogues.reports import changes, report
from pricing.catalogues.rows import staging
from pricing.catalogues.rows.problems import Problems, rejection_problem, unmatched_problem, unmatched_reason
from pricing.catalogues.rows.row_interpreter import RowInterpreter, interpret
from pricing.catalogues.rows.row_source import asks_about_cases
from pricing.events import CORRECTION_ATTRIBUTE, FILE_ATTRIBUTE, READ_AGAIN
from pricing.file_coverage import Coverage
from pricing.import_settings import Origin
from pricing.listings import recording
from pricing.listings.identifying.original_cases import is_case_by_title
from pricing.listings.identifying.same_rows import is_derived
from pricing.listings.results import KeptReason, ListingResult
from pricing.listings.state import DETAIL_COLUMNS, RowDigests, has_price, listing_details
from pricing.models import CatalogueFile, CatalogueRemark, Listing, ShopRhythm, SigningSecret
from pricing.names.listed import ListedPrice, ListingDetails, read_listing
from pricing.names.products import is_wine
from pricing.offers.store import has_vat
from pricing.sale_states import EndReason
from pricing.shop_systems import shop_products
from pricing.shop_systems.waits import lapses, list_waits

# The count that a row adds to, by the verdict on its price. A new verdict raises KeyError until it is listed here.
COUNT_OF_VERDICT = {
    "applied": "changed",
    "returned": "changed",
    "unchanged": "unchanged",
    "stale": "stale",
    "held": "held",
    "no rate": "held",
}


class _ChunkRow(NamedTuple):
    """A row's cells, and how it compares with the last file."""

    raw: RawRow
    digests: RowDigests
    has_same_details: bool


_Rows = Mapping[str, _ChunkRow]  # by source ID, in the file's order


def record_rows(
    file: CatalogueFile, chunk: Sequence[ChangedRow], interpreter: RowInterpreter, problems: Problems, now: datetime
) -> Counter[str]:
    """Records the rows' prices, and adds to `problems`. Returns how many rows each of the file's counts gains."""
    # Turn the cells into prices.
    rows = _leave_stock_to_webhooks(file, _load_rows(file, chunk))
    prices, unreadable = _interpret_rows(file, rows, interpreter)

    # For the products of a shop system, weigh them against what its webhooks and its list have told us.
    listings = shop_products.find_for_file(file.merchant, prices, now=now)
    prices = _keep_sold_out(file, prices, listings, rows)
    current = list_waits.add_quantities(file.merchant, list_waits.drop_stale_rows(file, prices), listings)
    certain, doubted = _hold_back_exported(file, current, listings)

    # A copy of a list that has ended corrects its prices, and leaves them unconfirmed.
    unpriced = {row.source_id: EndReason.ROW_UNREADABLE for row in unreadable}
    if end_of_list := find_end_of_list(file):
        unpriced |= {price.source_id: end_of_list for price in certain if has_price(price)}
        certain = [replace(price, in_stock=False) if has_price(price) else price for price in certain]

    # Record the prices that we are sure of.
    on_sale_before = changes.find_listed_before(file, rows)
    results = recording.record_prices(
        merchant=file.merchant,
        prices=certain,
        remaining={each.source_id for each in prices} - {each.source_id for each in certain},
        unpriced=unpriced,
        removed_at=file.as_of,
        has_arrivals=not (file.read_with.is_first_import or file.read_with.is_correction),
        file=_make_context(file, certain, rows),
        attributes=_event_attributes(file),
        now=now,
    )
    _wait_after_export(file, doubted, listings, now)
    list_waits.note_listed(file, certain, listings)

    # Report what has changed, and the other rows.
    if not end_of_list:
        changes.note(file, list(rows), on_sale_before)
    _report_rejected(file, unreadable, rows, problems)
    _report_unreadable_wines(unreadable, rows, problems)
    _report_unmatched(file, _find_unmatched(certain, results), rows, problems)

    counts = Counter(_count_name(result) for result in results if result.kept is not KeptReason.GONE)
    counts["rejected"] += len(unreadable)
    counts["kept"] += len(doubted)
    counts["stale"] += len(prices) - len(current)
    return counts


def _hold_back_exported(
    file: CatalogueFile, prices: list[ListedPrice], listings: Mapping[str, Listing]
) -> tuple[list[ListedPrice], list[ListedPrice]]:
    """Returns the rows to record, and the others. The export of a followed WooCommerce shop only ends offers."""
    if file.read_with.origin is not Origin.EXPORT_OF_FOLLOWED_SHOP:
        return prices, []
    ended = []
    for price in prices:
        if not has_price(price):
            listing = listings.get(price.source_id)
            ended.append(replace(price, listed=listing_details(listing)) if listing else price)
    return ended, list(filter(has_price, prices))


def _wait_after_export(
    file: CatalogueFile, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing], now: datetime
) -> None:
    known = [price for price in doubted if price.source_id in listings and price.system_id]
    if named := [price.system_id for price in known if not list_waits.is_late(price, listings[price.source_id])]:
        list_waits.begin_for_export(file.merchant, named, now=now)
        lapses.lapse_after_commit(file.merchant, now=now)


def _event_attributes(file: CatalogueFile) -> dict[str, str]:
    """Marks the prices that we read with a corrected answer, so that the step from a misread one is no drop."""
    attributes = {FILE_ATTRIBUTE: str(file.pk)}
    if file.read_with.is_corrected_copy or file.read_with.corrects_prices:
        attributes[CORRECTION_ATTRIBUTE] = READ_AGAIN
    return attributes


def _load_rows(file: CatalogueFile, chunk: Sequence[ChangedRow]) -> _Rows:
    staged = staging.read_rows(file.stage, [changed.n for changed in chunk])
    rows = {}
    for changed in chunk:
        raw = staged[changed.n]
        rows[raw.source_id] = _ChunkRow(raw, changed.digests, changed.same_details)
    return rows


def _leave_stock_to_webhooks(file: CatalogueFile, rows: _Rows) -> _Rows:
    """Clears UNCOUNTED where Shopify has told us the stock, and its webhooks tell of changes. See `_keep_sold_out`."""
    handles = [row.raw.handle for row in rows.values() if row.raw.availability == UNCOUNTED]
    webhooks = ShopRhythm.objects.filter(merchant=file.merchant_id, system=SigningSecret.Kind.SHOPIFY)
    if not (handles and webhooks.exists()):
        return rows
    products = Listing.objects.filter(merchant=file.merchant_id, handle__any_of=handles).exclude(handle="")
    known = set(products.exclude(system_id="").values_list("handle", flat=True))
    settled = dict(rows)
    for source_id, row in rows.items():
        if row.raw.availability == UNCOUNTED and row.raw.handle in known:
            settled[source_id] = row._replace(raw=row.raw._replace(availability=""))
    return settled


def _interpret_rows(
    file: CatalogueFile, rows: _Rows, interpreter: RowInterpreter
) -> tuple[list[ListedPrice], list[RejectedRow]]:
    """Returns the prices of the rows that we can read, and the other rows."""
    known_details = _load_known_details(file, rows)
    prices = []
    unreadable = []
    for source_id, row in rows.items():
        interpreted = _interpret(row.raw, known_details.get(source_id), interpreter, file.as_of)
        if isinstance(interpreted, RejectedRow):
            unreadable.append(interpreted)
        elif row.raw.price_as == AS_ENTERED and _may_lack_vat(file, interpreted):
            unreadable.append(RejectedRow(row.raw.line, "price", labels.VAT_UNKNOWN, source_id))
        else:
            prices.append(interpreted)
    return prices, unreadable


def _may_lack_vat(file: CatalogueFile, exported: ListedPrice) -> bool:
    """Returns whether a row of WooCommerce's export would become an offer, although nobody has said if it has VAT."""
    if file.read_with.origin is Origin.EXPORT_OF_FOLLOWED_SHOP or not has_price(exported):  # its list has the prices
        return False
    is_said = exported.tax or exported.listed.tax or exported.listed.basis or file.merchant.tax
    return not is_said and has_vat(file.merchant, exported.currency)


def _load_known_details(file: CatalogueFile, rows: _Rows) -> dict[str, ListingDetails]:
    """Returns the stored details of the listings whose digest of details has not changed since the last file.

    A row with “OWC 6” is read again, since we do not store whether one of its fields names the case too.
    """
    digests = {source_id: row.digests.details for source_id, row in rows.items() if row.has_same_details}
    listings = Listing.objects.filter(merchant=file.merchant_id, source_id__any_of=digests)
    # Plain rows, since model instances for a chunk of ten thousand take a second.
    stored = listings.values_list("source_id", "details_digest", "terms", "tax", "tags", *DETAIL_COLUMNS, named=True)
    same = (each for each in stored if each.details_digest == digests[each.source_id])
    return {each.source_id: listing_details(each) for each in same if not is_case_by_title(each.title, each.pack)}


def _interpret(
    raw: RawRow, known_details: ListingDetails | None, interpreter: RowInterpreter, as_of: datetime
) -> ListedPrice | RejectedRow:
    """Interprets a row. If its details are known from the last file, reads only its price."""
    if known_details is None:
        return interpret(raw, interpreter.settings, interpreter.style, as_of)
    price_only = raw._replace(title="", size="", vintage="", gtin="", lwin="", wine_id="", producer="", category="")
    listed = interpret(price_only, interpreter.settings, interpreter.style, as_of)
    return listed if isinstance(listed, RejectedRow) else replace(listed, listed=known_details)


def _keep_sold_out(
    file: CatalogueFile, prices: list[ListedPrice], listings: Mapping[str, Listing], rows: _Rows
) -> list[ListedPrice]:
    """Keeps a row of Shopify's export that has no quantity from bringing back a sold-out wine."""
    if not file.has_format(Format.SHOPIFY_TEXT):
        return prices
    uncounted = {source_id: each for source_id, each in listings.items() if not rows[source_id].raw.availability}
    return shop_products.keep_sold_out(file.merchant, prices, uncounted)


def _make_context(file: CatalogueFile, prices: Sequence[ListedPrice], rows: _Rows) -> recording.FileContext:
    source_ids = [price.source_id for price in prices]
    is_sent_part = file.coverage == Coverage.PART and file.read_with.origin is Origin.SENT
    return recording.FileContext(
        digests={source_id: rows[source_id].digests for source_id in source_ids},
        row_names={source_id: read_row_name(rows[source_id].raw) for source_id in source_ids},
        find_listed=partial(staging.find_listed, file.stage),
        is_whole_list=file.coverage in (Coverage.WHOLE, Coverage.UNSURE),
        is_part=is_sent_part and not file.read_with.keeps_missing_rows,
        is_correction=file.read_with.is_correction,
        is_read_anew=file.read_with.is_read_anew,
        lapses_unpriced=file.read_with.lapses_unpriced,
        asks_about_cases=asks_about_cases(file),
        no_arrivals={*file.read_with.first_readable, *_find_with_new_ids(file, source_ids)},
    )


def _find_with_new_ids(file: CatalogueFile, source_ids: Sequence[str]) -> list[str]:
    """Returns the rows that may only have a new ID because we now use another column, or read their size better."""
    if not file.read_with.is_read_anew:
        return []
    return staging.find_successors(file.stage, file.merchant_id, list(filter(is_derived, source_ids)))


def _report_rejected(file: CatalogueFile, rejected: Sequence[RejectedRow], rows: _Rows, problems: Problems) -> None:
    problems.add("taken", [rejection_problem(row, rows[row.source_id].raw) for row in rejected])
    named = [row._replace(title=name_row(rows[row.source_id].raw)) for row in rejected]
    report.save_remarks(file, CatalogueRemark.Kind.REJECTED, named, already=file.rejected)


def _report_unreadable_wines(unreadable: Iterable[RejectedRow], rows: _Rows, problems: Problems) -> None:
    """Counts the unreadable rows that are wines, for the monitor."""
    for row in unreadable:
        raw = rows[row.source_id].raw
        details = read_listing(raw.title, size=raw.size, vintage=raw.vintage, category=raw.category)
        if is_wine(details):
            problems.add("wines", [rejection_problem(row, raw)])


def _find_unmatched(prices: Iterable[ListedPrice], results: Iterable[ListingResult]) -> list[ListedPrice]:
    unmatched_ids = {result.source_id for result in results if result.kept is KeptReason.UNMATCHED}
    return [price for price in prices if price.source_id in unmatched_ids]


def _report_unmatched(file: CatalogueFile, unmatched: Iterable[ListedPrice], rows: _Rows, problems: Problems) -> None:
    by_id = {}
    for price in unmatched:
        by_id[price.source_id] = unmatched_problem(unmatched_reason(price.listed), rows[price.source_id].raw)
    problems.add("taken", by_id.values())

    matched_before = _find_matched_before(file, list(by_id))
    problems.add("wines", [by_id[source_id] for source_id in matched_before])
    changes.note_unclear(file, {source_id: by_id[source_id].row.reason for source_id in matched_before})


def _find_matched_before(file: CatalogueFile, unmatched: Sequence[str]) -> list[str]:
    """Returns the listings that keep their wine, although their rows have become unclear."""
    listings = Listing.objects.filter(merchant=file.merchant_id, source_id__in=unmatched, wine__isnull=False)
    return list(listings.order_by("source_id").values_list("source_id", flat=True))


def _count_name(result: ListingResult) -> str:
    if result.outcome:
        return COUNT_OF_VERDICT[result.outcome.verdict.value]
    return "unmatched" if result.kept is KeptReason.UNMATCHED else "kept"
