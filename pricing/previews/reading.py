"""Reads a file with its settings, and says what importing it would do. It stores nothing."""

from __future__ import annotations

import marshal
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field, replace
from tempfile import SpooledTemporaryFile
from typing import Any

from django.conf import settings
from django.template.defaultfilters import pluralize

from pricing import labels as pricing_labels
from pricing.catalogues.importing import importer
from pricing.catalogues.readers.building.listing_details import read_details
from pricing.catalogues.readers.cells.prices import InvalidCurrencyError, is_amount, read_currency
from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows import row_source
from pricing.catalogues.rows.row_interpreter import STAND_INS
from pricing.catalogues.rows.row_source import CatalogueReader
from pricing.file_coverage import FileFacts, decide_coverage
from pricing.models import CatalogueFile
from pricing.previews import labels
from pricing.previews.offer_counts import OfferCounter, OfferCounts

ROWS_AT_ONCE = 1_000
Progress = Callable[[int], None]  # takes the number of rows so far


@dataclass
class ListPreview:
    """What a list would publish. `needs_…`: some of its prices do not say it."""

    error: str = ""
    refusal: str = ""  # why the import would refuse the rows, although we can read them
    unclear_prices: list[str] = field(default_factory=list)  # their decimal sign is in doubt
    rows: int = 0
    needs_currency: bool = False
    states_currency: bool = False  # some of its prices do
    needs_tax: bool = False
    counts: OfferCounts = field(default_factory=OfferCounts)

    @classmethod
    def from_json(cls, stored: dict[str, Any]) -> ListPreview:
        return replace(cls(**stored), counts=OfferCounts(**stored["counts"]))

    def describe_offers(self) -> str:
        offers, new = self.counts.offers, self.counts.for_new_wines
        return labels.OFFERS.format(s=pluralize(offers), known=offers - new, new=new)

    def describe_sample(self) -> str:
        return labels.ESTIMATED.format(sample=self.counts.sample) if self.counts.sample else ""

    def as_lines(self) -> list[str]:
        """Returns the same sum and changes as the page, for a terminal."""
        lines = [f"{self.rows:>9,} {labels.ROWS.format(s=pluralize(self.rows))}"]
        lines += [f"{-each['rows']:>9,} {each['reason']}" for each in self.counts.without_offer]
        lines.append(f"{self.counts.offers:>9,} {self.describe_offers()}")
        if self.counts.sample:
            lines.append(self.describe_sample())
        for kind, heading in labels.HEADINGS.items():
            if changed := (self.counts.changes or {}).get(kind):
                lines.append(f"{heading}: {changed['count']:,}")
        return lines


def preview(file: CatalogueFile, *, progress: Progress, counts_offers: bool = True) -> ListPreview:
    """Reads a file that has its settings, and gives it its sheets. The questions need no count of the offers."""
    reader = CatalogueReader(file, is_preview=True)
    try:
        return _read(file, reader, progress, counts_offers=counts_offers)
    except row_source.DecimalSignError as error:
        file.sheets = reader.sheets()
        return ListPreview(error=str(error), unclear_prices=error.cells)
    except row_source.FileRefusedError as refusal:
        file.sheets = reader.sheets()
        return ListPreview(error=str(refusal))


def _read(file: CatalogueFile, reader: CatalogueReader, progress: Progress, *, counts_offers: bool) -> ListPreview:
    """Keeps the rows until the last was read, since all prices together show how they are written."""
    found = ListPreview()
    source_ids: set[str] = set()
    names: Counter[tuple[str, str, str]] = Counter()
    with SpooledTemporaryFile(settings.CATALOGUE_PIECE_BYTES) as spool:
        sizes = []
        for batch in reader.batches(ROWS_AT_ONCE, keep_alive=lambda: progress(0)):
            rows = [row for number, row in batch if number]
            source_ids.update(row.source_id for _, row in batch)
            names.update((row.title, row.producer, row.vintage) for row in rows if not row.wine_id)
            _note_needs(found, rows)
            sizes.append(spool.write(marshal.dumps([tuple(row) for row in rows])))
            progress(reader.rows)
        interpreter = reader.finish()
        file.sheets = reader.sheets()
        found.rows = reader.rows + reader.unread
        found.refusal = _find_refusal(file, reader, names)
        if not counts_offers:
            return found

        counter = OfferCounter(file, reader, interpreter, source_ids)
        spool.seek(0)
        for number, size in enumerate(sizes):
            progress(number * ROWS_AT_ONCE)
            counter.add(list(map(RawRow._make, marshal.loads(spool.read(size)))))  # noqa: S302  (we wrote it)
    found.counts = counter.finish()
    _correct_examples(file.sheets, counter.refused_examples)
    return found


def _find_refusal(file: CatalogueFile, reader: CatalogueReader, names: Counter[tuple[str, str, str]]) -> str:
    """Applies the checks that the import makes once it has all rows. `names` counts titles, producers and vintages."""
    try:
        importer.refuse_repeated_name((title, count) for (title, _, _), count in names.items() if title)
    except row_source.FileRefusedError as refusal:
        return str(refusal)
    usual_rows = row_source.load_settings(file.merchant).rows
    trial = copy(file)
    trial.rows = reader.rows
    trial.coverage = decide_coverage(
        FileFacts(rows=reader.rows, usual_rows=usual_rows, has_price=False), file.read_with
    )
    is_refused = importer.has_lost_its_prices(trial, reader, usual_rows=usual_rows or 0)
    return pricing_labels.LIST_WITHOUT_PRICES if is_refused else ""


def _note_needs(found: ListPreview, rows: Sequence[RawRow]) -> None:
    if found.needs_tax and found.needs_currency and found.states_currency:
        return
    priced = [row for row in rows if is_amount(row.price)]
    found.needs_tax = found.needs_tax or any(map(_lacks_tax, priced))
    found.needs_currency = found.needs_currency or any(map(_lacks_currency, priced))
    found.states_currency = found.states_currency or any(_has_currency(row, default="") for row in priced)


def _lacks_tax(row: RawRow) -> bool:
    if row.tax:
        return False
    details = read_details(row)
    return not (details.tax or details.basis)


def _lacks_currency(row: RawRow) -> bool:
    """Returns whether a currency for the whole list would make the price readable."""
    if _has_currency(row, default=""):
        return False
    return any(_has_currency(row, default=currency) for currency in STAND_INS)


def _has_currency(row: RawRow, *, default: str) -> bool:
    try:
        read_currency(row.price, row_currency=row.currency, default=default)
    except InvalidCurrencyError:
        return False
    return True


def _correct_examples(sheets: list[dict[str, Any]], reasons: Mapping[int, str]) -> None:
    """Takes the price from the examples of which only the matcher knows that they get no offer."""
    for sheet in sheets:
        for example in sheet["examples"]:
            if example["bottle_price"] and (reason := reasons.get(sheet["lines_before"] + example["line"])):
                example |= {"bottle_price": None, "currency": None, "note": reason}
