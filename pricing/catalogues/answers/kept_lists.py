"""Reads a merchant's earlier lists again with corrected answers, and finds the offer of each row. Writes nothing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import copy, deepcopy
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from typing import NamedTuple

from django.conf import settings
from django.db.models import Exists, OuterRef

from pricing.catalogues import leases
from pricing.catalogues.answers import changed_answers
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.catalogues.reports import changes
from pricing.catalogues.rows import example_offers, row_source
from pricing.file_coverage import Coverage
from pricing.import_settings import ImportSettings
from pricing.listings import state
from pricing.models import CatalogueFile, CataloguePiece, Listing
from pricing.names.listed import ListedPrice, observe
from pricing.price_rules import PriceObservation, WineTerms
from pricing.terms import Terms

# A correction reads no further lists beyond these, so that it ends within CATALOGUE_TIME_LIMIT.
MAX_LISTS = 60
MAX_ROWS = 500_000
_Description = tuple[str, str, int | None, int | None]  # title, producer, vintage and size


class CorrectedRow(NamedTuple):
    """A row with its listing. It has no `price` if it was not on sale."""

    listing_id: int
    price: Decimal | None
    currency: str
    tax: str

    def observe(self, key: WineTerms, at: datetime) -> PriceObservation:
        assert self.price is not None
        return observe(key[0], self.price, self.currency, at, terms=key[1], tax=self.tax)


@dataclass
class KeptList:
    """A list as the corrected answers read it. Its prices, also those of its copies, have times `until` then.

    `rows` has the cheapest row of each offer. `unplaced` has the terms and the prices per bottle of the rows whose
    listings have become other products since. `old_rows` are the rows as the old answers read them.
    """

    file: CatalogueFile
    until: datetime
    rows: dict[WineTerms, CorrectedRow] = field(default_factory=dict)
    old_rows: dict[WineTerms, CorrectedRow] = field(default_factory=dict)
    unplaced: set[tuple[str, str, Decimal | None]] = field(default_factory=set)
    on_sale: list[changes.OnSale] = field(default_factory=list)

    def has_time(self, at: datetime) -> bool:
        return self.file.as_of <= at <= self.until

    def has_same_price(self, key: WineTerms) -> bool:
        """Returns whether it has a row for the offer, whose price the correction leaves as it is."""
        old, new = self.old_rows.get(key), self.rows.get(key)
        return old is not None and new is not None and (old.price, old.currency) == (new.price, new.currency)


class _Placed(NamedTuple):
    pk: int
    wine_id: str | None
    terms: str
    in_file: bool


def correct_settings(earlier: CatalogueFile, correction: CatalogueFile, last: CatalogueFile) -> ImportSettings:
    """Returns an earlier file's settings with the answers that the correction has changed since the last file."""
    corrected, new = deepcopy(earlier.read_with), correction.read_with
    for name in changed_answers.find_replaced(new, last):
        corrected.file[name] = new.file[name]
        if name == "tax":
            corrected.merchant_tax = new.merchant_tax
    corrected.file["columns"] = new.file.get("columns", {})
    corrected.chosen_columns, corrected.sheet_answers = new.chosen_columns, new.sheet_answers
    return corrected


class KeptListReader:
    """Reads lists for a correction, whose lease it keeps."""

    def __init__(self, correction: CatalogueFile) -> None:
        self._correction = correction
        self._keep_alive = leases.KeepAlive(correction)
        self._by_id: dict[tuple[str, _Description], _Placed] = {}
        self._by_description: dict[_Description, list[_Placed]] = {}
        listings = Listing.objects.filter(merchant=correction.merchant_id).order_by("pk")
        columns = ("source_id", "title", "producer", "vintage", "years", "size_ml", *_Placed._fields)
        for source_id, title, producer, vintage, years, size_ml, *placed in listings.values_list(*columns).iterator():
            for year in {vintage, *filter(None, years or ())}:
                description = (title, producer, year, size_ml)
                self._by_id[source_id, description] = _Placed(*placed)
                self._by_description.setdefault(description, []).append(_Placed(*placed))

    def read_misread(self, misread: Sequence[CatalogueFile]) -> list[KeptList]:
        """Returns the last of these lists as far back as we can read them all, oldest first. Takes the newest first."""
        lists: list[KeptList] = []
        until, rows = None, 0
        for file in misread:
            if file.coverage == Coverage.LATE:  # it has never set an offer
                continue
            until = until or file.after_last_row
            if file.is_copy and any(each.sha256 == file.sha256 and each.pk < file.pk for each in misread):
                continue
            if len(lists) >= MAX_LISTS or rows >= MAX_ROWS:
                break
            kept = self.read(file, correct_settings(file, self._correction, misread[0]), until=until)
            if kept is None:
                break
            if old := self.read(file, file.read_with, until=until):
                kept.old_rows = old.rows
            lists.append(kept)
            until, rows = None, rows + file.rows
        return sorted(lists, key=lambda each: each.file.as_of)

    def read(self, file: CatalogueFile, read_with: ImportSettings, *, until: datetime) -> KeptList | None:
        """Returns None if its content is gone, or these settings leave a question open."""
        same = CatalogueFile.objects.filter(merchant=file.merchant_id, sha256=file.sha256)
        holder = same.filter(Exists(CataloguePiece.objects.filter(file=OuterRef("pk")))).first()
        if holder is None:
            return None
        trial = copy(file)
        trial.pk, trial.settings = holder.pk, read_with
        kept = KeptList(file, until)
        try:
            for price in self._read_prices(trial):
                self._add(kept, price)
        except row_source.FileRefusedError:
            return None
        return kept

    def _read_prices(self, trial: CatalogueFile) -> Iterator[ListedPrice]:
        reader = row_source.CatalogueReader(trial)
        rows: list[RawRow] = []
        for batch in reader.batches(settings.CATALOGUE_WINDOW, keep_alive=self._keep_alive):
            rows += [row for number, row in batch if number]
            self._keep_alive()
        reader.require_answers()
        interpreter = reader.finish()
        for row in rows:
            self._keep_alive()
            read = interpreter.read(row, trial.as_of)
            if not isinstance(read, RejectedRow):
                yield read

    def _add(self, kept: KeptList, read: ListedPrice) -> None:
        price = read.price if state.has_price(read) else None
        if price and example_offers.find_obstacle(read):
            return
        details, terms = state.detail_values(read.listed), read.listed.terms
        placed = self._place(
            read.source_id, tuple(details[name] for name in ("title", "producer", "vintage", "size_ml"))
        )
        if placed is None and price:
            observed = observe("", price, read.currency, kept.file.as_of, terms=terms.key)
            kept.unplaced.add((terms.key, *observed.quoted_price))
        if placed is None or placed.wine_id is None:
            return

        terms = replace(terms, basis=terms.basis or Terms.parse(placed.terms).basis)
        name = changes.name_listing(*(details[field] for field in changes.NAME_FIELDS))
        tax = read.listed.tax or ("" if read.listed.basis else read.tax)
        key = (placed.wine_id, terms.key)
        other = kept.rows.get(key)
        if other is None or other.price is None or (price and read.currency == other.currency and price < other.price):
            kept.rows[key] = CorrectedRow(placed.pk, price, read.currency, tax)
        if price:
            kept.on_sale.append(changes.OnSale(name, placed.wine_id, terms.key, price, read.currency))

    def _place(self, source_id: str, description: _Description) -> _Placed | None:
        """Returns the row's listing. An ID that we make from a row's cells may change with the answers."""
        if placed := self._by_id.get((source_id, description)):
            return placed
        alike = self._by_description.get(description, [])
        alike = [each for each in alike if each.in_file] or alike
        return alike[-1] if len({each.wine_id for each in alike}) == 1 else None
