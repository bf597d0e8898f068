"""Compares two lists of a merchant by wine: what is new, cheaper, dearer and gone. Previews and imports use it.

A row's ID does not matter. The prices are those of the list, also for a case. An import notes what each changed listing
was before, and compares once it has finished, since a wine may leave one row and arrive in a much later one.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from decimal import Decimal
from itertools import islice
from typing import Any, NamedTuple

from django.db.models import Q
from django.db.models.functions import Coalesce

from pricing.catalogues.rows.row_source import imported_files
from pricing.file_coverage import Coverage
from pricing.models import CatalogueFile, HeldPrice, ListedBefore, Listing
from pricing.names.bottle_sizes import BOTTLE_ML, format_volume
from pricing.names.display_names import with_producer
from pricing.price_rules import WineTerms
from pricing.sale_states import ENDS_OF_LISTS, SaleState

NEW, CHEAPER, DEARER, GONE, UNCLEAR = "new", "cheaper", "dearer", "gone", "unclear"  # the keys of `file.changes`
MAX_NAMED = 200  # of each kind; the others are only counted
WINES_AT_ONCE = 1_000
IS_ON_SALE = Q(state=SaleState.ON_SALE)
WAS_LISTED = IS_ON_SALE | Q(reason__in=ENDS_OF_LISTS, in_file=True, last_price__isnull=False)
Changes = dict[str, Any]  # by kind: a count, and the first wines
NAME_FIELDS = ("title", "producer", "vintage", "size_ml", "pack")


class OnSale(NamedTuple):
    """A listing with a wine and a price."""

    name: str
    wine_id: str
    terms: str
    price: Decimal
    currency: str


def name_listing(title: str, producer: str, vintage: int | None, size_ml: int | None, pack: int | None) -> str:
    """Returns what a person needs to find a listing's row. Takes the NAME_FIELDS."""
    name = with_producer(title, producer)
    if vintage and str(vintage) not in name:
        name = f"{name} {vintage}"
    if size_ml and pack and pack > 1:
        return f"{name}, {pack} × {format_volume(size_ml)}"
    if size_ml and size_ml != BOTTLE_ML:
        return f"{name}, {format_volume(size_ml)}"
    return name


def find_names(merchant_id: str, source_ids: Collection[str]) -> dict[str, str]:
    listings = Listing.objects.filter(merchant=merchant_id, source_id__any_of=source_ids)
    return {source_id: name_listing(*fields) for source_id, *fields in listings.values_list("source_id", *NAME_FIELDS)}


def read_listings(merchant_id: str, condition: Q) -> dict[str, OnSale]:
    """Returns some of the merchant's listings that have a wine, by source ID."""
    listings = Listing.objects.filter(condition, merchant=merchant_id, unclear="", wine__isnull=False).order_by()
    rows = listings.values_list("source_id", "wine", "terms", Coalesce("price", "last_price"), "currency", *NAME_FIELDS)
    found = {}
    for source_id, wine_id, terms, price, currency, *fields in rows:
        found[source_id] = OnSale(name_listing(*fields), wine_id, terms, price, currency)
    return found


def compare(changes: Changes, before: Iterable[OnSale], after: Iterable[OnSale]) -> None:
    """Adds to `changes` how two lists differ in the cheapest price of each wine on each set of terms."""
    old_prices, new_prices = find_cheapest(before), find_cheapest(after)
    for key, new in new_prices.items():
        old = old_prices.get(key)
        if old is None:
            _add(changes, NEW, new)
        elif new.currency == old.currency and new.price != old.price:
            _add(changes, CHEAPER if new.price < old.price else DEARER, new, was=old.price)
    for key, old in old_prices.items():
        if key not in new_prices:
            _add(changes, GONE, old)


def find_cheapest(listings: Iterable[OnSale]) -> dict[WineTerms, OnSale]:
    cheapest: dict[WineTerms, OnSale] = {}
    for listing in sorted(listings, key=lambda each: (each.currency, each.price)):
        cheapest.setdefault((listing.wine_id, listing.terms), listing)
    return cheapest


def _add(changes: Changes, kind: str, listing: OnSale, *, was: Decimal | None = None) -> None:
    of_kind = changes.setdefault(kind, {"count": 0, "wines": []})
    of_kind["count"] += 1
    if len(of_kind["wines"]) < MAX_NAMED:
        of_kind["wines"].append({**_as_json(listing), "was": was and str(was)})


def _as_json(listing: OnSale) -> dict[str, str]:
    return {**listing._asdict(), "price": str(listing.price)}


def _is_compared(file: CatalogueFile) -> bool:
    return file.is_sent and file.coverage != Coverage.LATE


def find_listed_before(file: CatalogueFile, source_ids: Collection[str]) -> dict[str, OnSale]:
    """Returns what `note` has to know of listings that the import is about to change."""
    if not _is_compared(file):
        return {}
    return read_listings(file.merchant_id, WAS_LISTED & Q(source_id__any_of=source_ids))


def note(file: CatalogueFile, source_ids: Sequence[str], before: Mapping[str, OnSale]) -> None:
    """Remembers what these listings were, if they have changed since `find_listed_before`. The first note counts."""
    if not _is_compared(file):
        return
    after = read_listings(file.merchant_id, IS_ON_SALE & Q(source_id__any_of=source_ids))
    notes = []
    for source_id in source_ids:
        old, new = before.get(source_id), after.get(source_id)
        if old and old != new:
            notes.append(ListedBefore(file=file, wine_id=old.wine_id, source_id=source_id, on_sale=_as_json(old)))
        if new and not (old and old.wine_id == new.wine_id):
            notes.append(ListedBefore(file=file, wine_id=new.wine_id, source_id=source_id))
    ListedBefore.objects.bulk_create(notes, ignore_conflicts=True)


def summarize(file: CatalogueFile, *, keep_alive: Callable[[], None]) -> None:
    """Makes `file.changes` of an import's notes, in memory. The same file again keeps the changes of its list."""
    if not _is_compared(file):
        return
    last = imported_files(file.merchant_id).first()
    is_repeated = last is not None and last.sha256 == file.sha256 and not file.read_with.is_correction
    changes = dict(last.changes or {}) if last and is_repeated else {}
    changes[UNCLEAR] = (file.changes or {}).get(UNCLEAR, {})

    noted = ListedBefore.objects.filter(file=file)
    wine_ids = sorted(set(noted.values_list("wine_id", flat=True)))
    for start in range(0, len(wine_ids), WINES_AT_ONCE):
        keep_alive()
        _compare_wines(changes, file, wine_ids[start : start + WINES_AT_ONCE])
    file.changes = {kind: found for kind, found in changes.items() if found} or None


def _compare_wines(changes: Changes, file: CatalogueFile, wine_ids: Sequence[str]) -> None:
    """Leaves out the offers whose new price is held, since that is not online."""
    after = read_listings(file.merchant_id, IS_ON_SALE & Q(wine__pk__any_of=wine_ids))
    before: dict[tuple[str, str], OnSale | None] = {
        (each.wine_id, source_id): each for source_id, each in after.items()
    }
    noted = ListedBefore.objects.filter(file=file, wine_id__any_of=wine_ids)
    for wine_id, source_id, old in noted.values_list("wine_id", "source_id", "on_sale"):
        before[wine_id, source_id] = OnSale(**old | {"price": Decimal(old["price"])}) if old else None

    held_prices = HeldPrice.objects.filter(merchant=file.merchant_id, wine__pk__any_of=wine_ids)
    held = set(held_prices.values_list("wine", "terms"))

    def select_online(listings: Iterable[OnSale | None]) -> list[OnSale]:
        return [each for each in listings if each and (each.wine_id, each.terms) not in held]

    compare(changes, select_online(before.values()), select_online(after.values()))


def note_unclear(file: CatalogueFile, reasons: Mapping[str, str]) -> None:
    """Notes why rows have no offer whose listings do not say so, since they keep their earlier details."""
    if reasons and file.is_sent:
        file.changes = file.changes or {}
        noted = file.changes.setdefault(UNCLEAR, {})
        noted.update(islice(reasons.items(), max(MAX_NAMED - len(noted), 0)))
