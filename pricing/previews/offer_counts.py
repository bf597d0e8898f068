"""Counts the offers that a list would give, why its other rows give none, and what it would change.

Each row is tried out by the steps that record it, so we count as the import does. Finding the wines takes most of an
import's time, so a long first list is estimated from a sample. In a later one, only the changed rows need that.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from django.conf import settings
from django.db.models import Q
from django.db.models.functions import Coalesce

from pricing import labels as pricing_labels
from pricing.catalogues.importing import diff
from pricing.catalogues.readers.rows import RawRow, RejectedRow, name_row, read_row_name
from pricing.catalogues.reports import changes
from pricing.catalogues.rows import example_offers
from pricing.catalogues.rows.problems import describe_unclear
from pricing.catalogues.rows.row_interpreter import RowInterpreter
from pricing.catalogues.rows.row_source import CatalogueReader, asks_about_cases
from pricing.constants import PRICE_CURRENCY
from pricing.file_coverage import is_short_list
from pricing.import_settings import ShortFileAnswer
from pricing.listings import recording, state
from pricing.listings.recording import FileContext, TriedListing
from pricing.models import AnyOffer, CatalogueFile, Listing
from pricing.money.amounts import format_money
from pricing.names.listed import ListedPrice
from pricing.names.shop_names import is_producer
from pricing.previews import labels
from pricing.price_rules import WineTerms, are_far_apart

LONGEST_COUNTED = 2_000  # rows of a first list
SAMPLE_ROWS = 400
MAX_REASONS = 20  # why rows have no offer; further ones are only counted
MAX_NAMED = 200  # rows that we would set aside, for each reason
MAX_EXAMPLES = 8
REASONS_TO_SET_ASIDE = (labels.NO_SIGN_OF_WINE, labels.OTHER_PRODUCT, pricing_labels.MIXED_CASE)
COMPARED_PRICE = ("price", "currency", "quantity")


@dataclass
class OfferCounts:
    """`without_offer` has a count and an example for each reason, and the `names` of rows that we would set aside.

    `listed` counts the rows of the merchant's last list, and `kept` those whose titles are still there.
    """

    offers: int = 0
    for_new_wines: int = 0
    without_offer: list[dict[str, Any]] = field(default_factory=list)
    sample: int = 0  # the rows from which these are estimated, if they are
    currency: str = ""  # of most offers
    examples: list[dict[str, str]] = field(default_factory=list)
    listed: int = 0
    kept: int = 0
    changes: dict[str, Any] | None = None  # None for a first list
    by_id: dict[str, int] = field(default_factory=dict)  # for `import_catalogue --dry-run --json`


class OfferCounter:
    """Takes a list's rows in their order. `refused_examples` says by line why an example of a sheet gets no offer."""

    def __init__(
        self, file: CatalogueFile, reader: CatalogueReader, interpreter: RowInterpreter, source_ids: set[str]
    ) -> None:
        self._file, self._reader, self._interpreter = file, reader, interpreter
        self._full_ids = _find_ids_with_zeros(file.merchant_id, source_ids)
        self._source_ids = {self._full_ids.get(source_id, source_id) for source_id in source_ids}
        self._listed = Listing.objects.filter(merchant=file.merchant_id, in_file=True).order_by()
        self._is_first = not self._listed.exists()
        self._listed_before = {} if self._is_first else changes.read_listings(file.merchant_id, changes.WAS_LISTED)
        self._step = reader.rows // SAMPLE_ROWS if self._is_first and reader.rows > LONGEST_COUNTED else 1
        self._example_lines = {
            sheet["lines_before"] + example["line"] for sheet in file.sheets or () for example in sheet["examples"]
        }
        self._context = FileContext(
            find_listed=self._source_ids.intersection, is_whole_list=True, asks_about_cases=asks_about_cases(file)
        )
        self._identifier = recording.make_identifier(file.merchant, self._context, now=file.as_of)

        self._seen = self._counted = 0
        self._reasons: dict[str, dict[str, Any]] = {}
        self._on_sale: list[changes.OnSale] = []
        self._offers: set[tuple[str, str]] = set()
        self._unchanged_ids: set[str] = set()
        self._titles: set[str] = set()  # of the other rows
        self._by_id: Counter[str] = Counter()
        self._examples: list[dict[str, str]] = []
        self.refused_examples: dict[int, str] = {}

    def add(self, rows: Sequence[RawRow]) -> None:
        sampled = {row.line for row in rows[-self._seen % self._step :: self._step]}
        self._seen += len(rows)
        wanted = [row for row in rows if row.line in sampled or row.line in self._example_lines]
        wanted = [row._replace(source_id=self._full_ids.get(row.source_id, row.source_id)) for row in wanted]
        wanted = self._count_unchanged(wanted)
        readings = [self._interpreter.read(row, self._file.as_of) for row in wanted]
        prices = [read for read in readings if isinstance(read, ListedPrice)]
        by_id = {row.source_id: row for row in wanted}
        row_names = {price.source_id: read_row_name(by_id[price.source_id]) for price in prices}
        tried = iter(recording.try_out(prices, replace(self._context, row_names=row_names), self._identifier))

        for row, read in zip(wanted, readings, strict=True):
            listing = None if isinstance(read, RejectedRow) else next(tried)
            reason = labels.reword(_find_reason(read, listing))
            if reason and row.line in self._example_lines:
                self.refused_examples[row.line] = reason
            if row.line in sampled:
                self._count(row, listing, reason)

    def _count_unchanged(self, rows: list[RawRow]) -> list[RawRow]:
        """Counts the rows whose listings stay on sale as they are, which the import skips too. Returns the others."""
        if not self._listed_before:
            return rows
        same = diff.find_same(rows, merchant_id=self._file.merchant_id, reading=self._interpreter.fingerprint())
        others = []
        for row in rows:
            if row.source_id in same and (listing := self._listed_before.get(row.source_id)):
                self._counted += 1
                self._by_id["same"] += 1
                self._unchanged_ids.add(row.source_id)
                self._add_offer(listing, row)
            else:
                others.append(row)
        return others

    def _count(self, row: RawRow, tried: TriedListing | None, reason: str) -> None:
        self._counted += 1
        self._by_id[_compare_by_id(tried)] += 1
        if tried:
            self._titles.add(tried.listing.title.casefold())
        if reason:
            self._count_reason(reason, row)
        elif tried:
            self._add_offer(_describe(tried.listing), row)

    def _add_offer(self, listing: changes.OnSale, row: RawRow) -> None:
        self._on_sale.append(listing)
        if (listing.wine_id, listing.terms) in self._offers:
            self._count_reason(labels.REPEATED, row)
            return
        self._offers.add((listing.wine_id, listing.terms))
        if len(self._examples) < MAX_EXAMPLES:
            self._add_example(listing, row)

    def _add_example(self, listing: changes.OnSale, row: RawRow) -> None:
        """Leaves out the shop's own name, which many shops give as the vendor of all their wines."""
        name = listing.name
        if not is_producer(row.producer, shop=self._file.merchant.name):
            name = name.removeprefix(f"{row.producer} ")
        price = format_money(listing.price, listing.currency) if listing.currency else str(listing.price)
        self._examples.append({"name": name, "price": price})

    def _count_reason(self, reason: str, row: RawRow) -> None:
        is_set_aside = reason in REASONS_TO_SET_ASIDE
        if reason not in self._reasons and len(self._reasons) >= MAX_REASONS and not is_set_aside:
            return
        counted = self._reasons.setdefault(reason, {"reason": reason, "rows": 0, "example": name_row(row), "names": []})
        counted["rows"] += 1
        if is_set_aside and len(counted["names"]) < MAX_NAMED:
            counted["names"].append(name_row(row))

    def finish(self) -> OfferCounts:
        new_ids = {wine.id for wine in self._identifier.changes.new_wines}
        currencies = Counter(each.currency for each in self._on_sale)
        counts = OfferCounts(
            sample=self._counted if self._step > 1 else 0,
            currency=max(currencies, key=currencies.__getitem__, default=""),
            examples=self._examples,
            by_id={name: self._estimate(count) for name, count in self._by_id.items()},
        )

        for counted in sorted(self._reasons.values(), key=lambda each: -each["rows"]):
            counts.without_offer.append(counted | {"rows": self._estimate(counted["rows"])})
        other_reasons = self._counted - len(self._offers) - sum(each["rows"] for each in self._reasons.values())
        if unreadable := self._reader.unread + self._estimate(other_reasons):
            counts.without_offer.append({"reason": labels.UNREADABLE_ROW, "rows": unreadable, "example": ""})

        rows = self._reader.rows + self._reader.unread
        counts.by_id["unread"] = counts.by_id.get("unread", 0) + self._reader.unread
        counts.by_id["new"] = counts.by_id.get("new", 0) + rows - sum(counts.by_id.values())  # what rounding has lost
        counts.offers = rows - sum(each["rows"] for each in counts.without_offer)
        for_new_wines = sum(wine_id in new_ids for wine_id, _ in self._offers)
        counts.for_new_wines = counts.offers * for_new_wines // max(len(self._offers), 1)
        if not self._is_first and self._file.is_sent:
            self._compare_with_last_list(counts)
        return counts

    def _estimate(self, count: int) -> int:
        return count * self._reader.rows // self._counted

    def _compare_with_last_list(self, counts: OfferCounts) -> None:
        file, last = self._file, self._reader.last_file
        is_same_file = last is not None and last.sha256 == file.sha256
        absent = set()
        for source_id, title in self._listed.values_list("source_id", "title").iterator():
            if source_id not in self._source_ids:
                absent.add(source_id)
            if not is_same_file:
                counts.listed += 1
                counts.kept += source_id in self._unchanged_ids or title.casefold() in self._titles
        counts.by_id["absent"] = len(absent)
        if file.is_copy:
            return

        read_with = file.read_with
        is_short = is_short_list(counts.kept, counts.listed, read_with)
        is_part = self._reader.broken or (is_short and read_with.short_files == ShortFileAnswer.PARTS)
        may_stay = Q() if is_part or read_with.keeps_missing_rows else Q(in_file=False) | Q(is_sent_apart=True)
        staying = changes.read_listings(file.merchant_id, changes.IS_ON_SALE & may_stay)
        after = [*self._on_sale, *(each for source_id, each in staying.items() if source_id not in self._source_ids)]
        held = _find_held(file.merchant_id, self._on_sale)
        if held:
            counts.without_offer.append({"reason": labels.HELD, "rows": len(held), "example": min(held.values())})
            counts.offers -= len(held)

        def select_online(listings: Iterable[changes.OnSale]) -> list[changes.OnSale]:
            return [each for each in listings if (each.wine_id, each.terms) not in held]

        counts.changes = {}
        changes.compare(counts.changes, select_online(self._listed_before.values()), select_online(after))


def _find_held(merchant_id: str, on_sale: Iterable[changes.OnSale]) -> dict[WineTerms, str]:
    """Returns the names of the offers whose new price is so far from the last one that an operator has to check it."""
    cheapest = changes.find_cheapest(on_sale)
    offers = AnyOffer.objects.filter(merchant=merchant_id).order_by()
    listed_price = Coalesce("case_price", "native_price", "price_usd")
    held = {}
    for wine_id, terms, currency, old in offers.values_list("wine", "terms", "native_currency", listed_price):
        new = cheapest.get((wine_id, terms))
        is_comparable = new is not None and new.currency == (currency or PRICE_CURRENCY)
        if new and is_comparable and are_far_apart(new.price, old, factor=settings.FEED_HOLD_FACTOR):
            held[wine_id, terms] = new.name
    return held


def _find_ids_with_zeros(merchant_id: str, source_ids: set[str]) -> dict[str, str]:
    """Returns the IDs that `staging.restore_leading_zeros` would restore, by those that the list has instead."""
    listings = Listing.objects.filter(merchant=merchant_id).order_by().values_list("source_id", flat=True)
    with_zeros = defaultdict(list)
    for source_id in listings.filter(in_file=True, source_id__regex="^0[0-9]+$"):
        with_zeros[source_id.lstrip("0")].append(source_id)
    taken = set(listings.filter(source_id__any_of=list(with_zeros)))
    unique = {short: full[0] for short, full in with_zeros.items() if len(full) == 1 and short not in taken}
    return {short: full for short, full in unique.items() if full not in source_ids}


def _describe(listing: Listing) -> changes.OnSale:
    assert listing.wine_id is not None
    assert listing.price is not None
    name = changes.name_listing(*(getattr(listing, name) for name in changes.NAME_FIELDS))
    return changes.OnSale(name, listing.wine_id, listing.terms, listing.price, listing.currency)


def _find_reason(read: ListedPrice | RejectedRow, tried: TriedListing | None) -> str:
    """Returns why a row would get no offer, or ""."""
    if isinstance(read, RejectedRow):
        return read.reason
    assert tried is not None
    listing, _, found = tried
    if listing.wine_id and listing.price:
        return ""
    if obstacle := example_offers.find_obstacle(read):
        return obstacle
    if found:
        return describe_unclear(found.unlisted or found.unmatched)[1]
    if listing.set_aside_at:
        return labels.SET_ASIDE if listing.hidden_at else labels.NO_SIGN_OF_WINE
    return labels.NOT_MATCHED


def _compare_by_id(tried: TriedListing | None) -> str:
    """Returns how a row differs from the one with its ID in the last list."""
    if tried is None:
        return "unread"
    listing, before, _ = tried
    if not before["in_file"]:
        return "new"
    if any(getattr(listing, name) != before[name] for name in state.DETAIL_COLUMNS):
        return "described_anew"
    return "asked_anew" if any(getattr(listing, name) != before[name] for name in COMPARED_PRICE) else "same"
