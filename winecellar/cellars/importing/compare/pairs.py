"""Finds the bottles of a file in a cellar, also if their price, date or place has been corrected since. Pure.

Few files number their bottles, so the bottles of each wine are paired by their details, the most similar first. A row
of the cellar has one key for each bottle that a file has listed. Keys beyond its quantity stand for bottles that the
owner has taken out here: a file that still lists them does not bring them back.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum
from functools import lru_cache
from operator import attrgetter

from pricing.names.display_names import with_producer
from pricing.names.vocabulary import spell_words
from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.bottles.keys import BARCODE_KEY, CONSUMED_KEY, SITE_KEY, normalize_key
from winecellar.cellars.importing.checksums import NOT_IN_CELLAR
from winecellar.cellars.importing.parsed_rows import Lot, ParsedFile

# What two bottles of one wine have in common, from the strongest evidence to none.
PURCHASE = ("paid", "purchased_on")
ALL_DETAILS = (*PURCHASE, "colour", "store", "location", "bin", "note")
LIKENESSES = (
    ALL_DETAILS,
    (*PURCHASE, "location"),
    PURCHASE,
    ("purchased_on",),
    ("paid",),
    ("location",),
    (),
)


class Whereabouts(Enum):
    CELLAR = "cellar"
    ORDERED = "ordered"
    GONE = "gone"


# Where the file has a bottle and where we have it, in the order in which we pair them.
PLACES = (
    (Whereabouts.CELLAR, Whereabouts.CELLAR),
    (Whereabouts.ORDERED, Whereabouts.ORDERED),
    (Whereabouts.CELLAR, Whereabouts.ORDERED),
    (Whereabouts.CELLAR, Whereabouts.GONE),
)
# An order that has arrived here must be the same purchase.
PLACES_OF_SAME_PURCHASE = (
    *PLACES,
    (Whereabouts.ORDERED, Whereabouts.CELLAR),
    (Whereabouts.ORDERED, Whereabouts.GONE),
)


@dataclass(slots=True, eq=False)
class HeldRow:
    """A row of bottles in the cellar. `in_file` are its details before the owner changed them, if we know them.

    It `is_own` if the user who imports the file added it, or has said that the file lists the bottles of `added_by`.
    It `has_others_note` if another member wrote its rating and note.
    """

    id: int
    keys: list[str]
    quantity: int
    on_order: int
    imported_by: int | None
    changed_at: datetime | None
    details: BottleDetails
    in_file: BottleDetails | None
    added_by: int | None
    is_own: bool
    has_others_note: bool
    file_keys: list[str] = field(init=False)
    unpaired: dict[Whereabouts, int] = field(init=False)
    pairs: dict[int, Pair] = field(default_factory=dict)  # by the lot's id()

    def __post_init__(self) -> None:
        self.file_keys = [key for key in self.keys if not key.startswith((SITE_KEY, CONSUMED_KEY))]

    @property
    def bottles(self) -> int:
        return self.quantity + self.on_order

    @property
    def never_listed(self) -> int:
        """Returns the number of its bottles that no file has listed."""
        return max(self.bottles - len(self.file_keys), 0)

    @property
    def site_keys(self) -> list[str]:
        return [key for key in self.keys if key.startswith((SITE_KEY, CONSUMED_KEY))]

    @property
    def is_numbered(self) -> bool:
        return any(key.startswith(BARCODE_KEY) for key in self.file_keys)

    @property
    def listed_as(self) -> BottleDetails:
        return self.in_file or self.details

    @property
    def never_had_grapes(self) -> bool:
        return not (self.details.grapes or self.listed_as.grapes)


@dataclass(slots=True, eq=False)
class Pair:
    """Bottles of a file's lot that are bottles of a row, counted by their place. `keys` are those that both have."""

    lot: Lot
    counts: Counter[Whereabouts] = field(default_factory=Counter)
    keys: list[str] = field(default_factory=list)

    @property
    def bottles(self) -> int:
        return self.counts[Whereabouts.CELLAR] + self.counts[Whereabouts.ORDERED]


@dataclass(slots=True)
class _Sought:
    """The bottles of a lot that are not paired yet. `row` is one that has their keys."""

    lot: Lot
    unpaired: int
    keys: list[str]
    row: HeldRow | None = None
    place_in_file: Whereabouts = field(init=False)

    def __post_init__(self) -> None:
        self.place_in_file = Whereabouts.ORDERED if self.lot.on_order else Whereabouts.CELLAR


Identify = Callable[[BottleDetails], Hashable]
# Looks for the catalogue's wines of some lots, and returns a function for the ID of each; "" if there is none.
FindWines = Callable[[Sequence[Lot]], Identify]


def pair_bottles(
    parsed: ParsedFile, held: Sequence[HeldRow], find_wines: FindWines, *, by_details: bool = True
) -> list[Lot]:
    """Fills in `pairs` and `unpaired` of the rows, and returns the lots of the bottles that the cellar never had.

    Without `by_details`, only keys count. That always holds for the rows of other members.
    """
    if not held:
        return parsed.lots

    _share_keys(held)
    for row in held:
        row.unpaired = _count_by_place(row)

    by_key = index_by_key(held)
    exported_lots = [lot for lot in parsed.lots if lot.is_exported]
    other_lots = [lot for lot in parsed.lots if not lot.is_exported]
    new_lots, exported_with_unknown_keys = _pair_exported(exported_lots, by_key)
    with_known_keys, without_known_keys = _split_by_keys(other_lots, by_key)
    without_known_keys += exported_with_unknown_keys

    # A bottle with a new barcode is none of those that already have one, so numbered rows are not paired by details.
    numbered_rows, other_rows = _split_by_prefix(held, parsed.key_prefix)
    _pair_numbered(with_known_keys, numbered_rows, parsed)
    if by_details:
        own_rows = [row for row in other_rows if row.is_own]
        _pair_by_details(without_known_keys, own_rows, parsed, find_wines)

    return new_lots + [_as_lot(each) for each in without_known_keys if each.unpaired]


def index_by_key(held: Iterable[HeldRow]) -> dict[str, HeldRow]:
    return {normalize_key(key): row for row in held for key in (*row.keys, *row.file_keys)}


def source_of(details: BottleDetails) -> Hashable:
    return details.source_wine


def name_of(details: BottleDetails) -> Hashable:
    """Returns a wine's name and vintage without the order of words, capitals and accents."""
    return _words(details.name, details.producer), details.vintage


@lru_cache(maxsize=10_000)
def _words(name: str, producer: str) -> Hashable:
    return frozenset(spell_words(with_producer(name, producer))) or name


def _source_and_size(details: BottleDetails) -> Hashable:
    return details.source_wine, details.size_ml


def _with_size(identify: Identify, parsed: ParsedFile) -> Identify:
    """Returns a function that also tells a wine's sizes apart, if the file has sizes."""

    def identify_with_size(details: BottleDetails) -> Hashable:
        wine = identify(details)
        return (wine, details.size_ml) if wine else ""

    return identify_with_size if "size_ml" in parsed.fields else identify


def _share_keys(held: Sequence[HeldRow]) -> None:
    """Gives bottles that the owner has moved to a row of their own some keys of the row that they came from."""
    moved: defaultdict[Hashable, list[HeldRow]] = defaultdict(list)
    for row in held:
        if row.imported_by and row.bottles and not row.file_keys:
            moved[_origin(row)].append(row)
    if not moved:
        return

    for row in held:
        targets = moved[_origin(row)]
        while targets and len(row.file_keys) > row.bottles:
            target = targets[-1]
            target.file_keys.append(row.file_keys.pop())
            if len(target.file_keys) == target.bottles:
                targets.pop()


def _origin(row: HeldRow) -> Hashable:
    details = row.listed_as
    return row.imported_by, details.name, details.vintage, details.size_ml, details.purchased_on


def _count_by_place(row: HeldRow) -> dict[Whereabouts, int]:
    gone = max(len(row.file_keys) - row.bottles, 0)
    return {Whereabouts.CELLAR: row.quantity, Whereabouts.ORDERED: row.on_order, Whereabouts.GONE: gone}


def _pair_exported(lots: Iterable[Lot], by_key: Mapping[str, HeldRow]) -> tuple[list[Lot], list[_Sought]]:
    """Pairs the rows of our own export by their keys. Returns those that are new, and those to pair by details."""
    new = []
    sought = []
    for lot in lots:
        known_keys = [key for key in lot.keys if normalize_key(key) in by_key]
        if known_keys:
            row = _find_exported_row(lot, known_keys, by_key)
            row.pairs[id(lot)] = Pair(lot, Counter({**row.unpaired, Whereabouts.GONE: 0}), known_keys)
            row.unpaired = dict.fromkeys(Whereabouts, 0)
        elif _is_in_one_place(lot) and lot.checksum != NOT_IN_CELLAR:
            sought.append(_Sought(lot, lot.quantity + lot.on_order, []))
        else:
            new.append(lot)
    return new, sought


def _find_exported_row(lot: Lot, known_keys: Sequence[str], by_key: Mapping[str, HeldRow]) -> HeldRow:
    rows = [by_key[normalize_key(key)] for key in known_keys]
    # A key may have been shared with moved bottles, but the export has it in its stored row.
    for row in rows:
        if set(row.keys).intersection(lot.keys):
            return row
    return rows[0]


def _is_in_one_place(lot: Lot) -> bool:
    """Returns whether a lot has bottles in the cellar or on order, but not both."""
    return bool(lot.quantity) != bool(lot.on_order)


def _split_by_keys(lots: Iterable[Lot], by_key: Mapping[str, HeldRow]) -> tuple[list[_Sought], list[_Sought]]:
    """Returns the bottles whose keys the cellar has, and the others."""
    known = []
    unknown = []
    for lot in lots:
        keys_by_row = defaultdict(list)
        new_keys = []
        for key in lot.keys:
            if row := by_key.get(normalize_key(key)):
                keys_by_row[row].append(key)
            else:
                new_keys.append(key)

        unknown_count = lot.quantity + lot.on_order
        for row, keys in keys_by_row.items():
            known.append(_Sought(lot, len(keys), keys, row))
            unknown_count -= len(keys)
        if unknown_count:
            unknown.append(_Sought(lot, unknown_count, new_keys))
    return known, unknown


def _split_by_prefix(held: Sequence[HeldRow], prefix: str) -> tuple[list[HeldRow], list[HeldRow]]:
    """Returns the rows with the file's kind of numbers, such as barcodes, and the others."""
    numbered = []
    others = []
    for row in held:
        if prefix and any(key.startswith(prefix) for key in row.file_keys):
            numbered.append(row)
        else:
            others.append(row)
    return numbered, others


def _pair_numbered(known: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile) -> None:
    """Pairs the bottles whose numbers the cellar has. Keeps the user's own apart from those of other members."""
    for is_own in (True, False):
        sought = [each for each in known if each.row and each.row.is_own == is_own]
        candidates = [row for row in rows if row.is_own == is_own]
        _pair_alike(sought, candidates, parsed, of_row=_source_and_size, in_file=_source_and_size)


def _pair_by_details(
    sought: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile, find_wines: FindWines
) -> None:
    """Pairs bottles by each way to recognise their wine, the surest first. Each step takes those that are left."""
    # The wine's number in the program that wrote the file, such as CellarTracker's iWine.
    source = _with_size(source_of, parsed)
    _pair_alike(sought, rows, parsed, of_row=source, in_file=source)

    # The words of its name: “Château Montrose” and “MONTROSE, Chateau”.
    name = _with_size(name_of, parsed)
    _pair_alike(sought, rows, parsed, of_row=name, in_file=name)

    # Another name from the same cells: “Sonnenuhr” and “Sonnenuhr Kabinett”.
    _pair_renamed(sought, rows, parsed)

    # The catalogue's wine, under any name that finds it.
    lots_left = [each.lot for each in sought if each.unpaired]
    found_wine = _with_size(find_wines(lots_left), parsed)
    linked_wine = _with_size(attrgetter("wine_id"), parsed)
    _pair_alike(sought, rows, parsed, of_row=linked_wine, in_file=found_wine)


def _pair_alike(
    sought: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile, *, of_row: Identify, in_file: Identify
) -> None:
    """Pairs the bottles of each wine, the most similar first. A wine for which a function returns "" is left out."""
    sought_by_wine = defaultdict(list)
    for each in sought:
        details = each.row.listed_as if each.row else each.lot.details
        if each.unpaired and (wine := in_file(details)):
            sought_by_wine[wine].append(each)
    if not sought_by_wine:
        return

    rows_by_wine = defaultdict(list)
    for row in rows:
        if any(row.unpaired.values()):
            for wine in {of_row(row.listed_as), of_row(row.details)}:
                rows_by_wine[wine].append(row)

    for wine, bottles in sought_by_wine.items():
        if wine in rows_by_wine:
            _pair_most_similar(bottles, rows_by_wine[wine], parsed.fields)


def _pair_most_similar(sought: list[_Sought], rows: list[HeldRow], fields: set[str]) -> None:
    """Pairs the bottles of one wine by ever fewer details, until none are left."""
    for likeness in LIKENESSES:
        _pair_equal(sought, rows, likeness, fields)
        sought = [each for each in sought if each.unpaired]
        if not sought:
            return


def _pair_renamed(sought: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile) -> None:
    """Pairs the same purchases under another name that their cells give.

    A name depends on the other rows of its file: it gets its Prädikat or grape once another wine has the same name.
    """
    identify = _with_size(name_of, parsed)
    rows_by_name = defaultdict(list)
    for row in rows:
        if any(row.unpaired.values()):
            rows_by_name[identify(row.listed_as)].append(row)
    if not rows_by_name:
        return

    sought_by_name = defaultdict(list)
    for each in sought:
        if each.unpaired:
            other_names = {identify(details) for details in parsed.list_other_names(each.lot.details)}
            for name in other_names:
                sought_by_name[name].append(each)

    for name, candidates in rows_by_name.items():
        if name in sought_by_name:
            _pair_equal(sought_by_name[name], candidates, ALL_DETAILS, parsed.fields)
            _pair_equal(sought_by_name[name], candidates, PURCHASE, parsed.fields)


def _pair_equal(sought: list[_Sought], rows: list[HeldRow], likeness: Sequence[str], fields: set[str]) -> None:
    """Pairs bottles of one wine that are equal in those details of `likeness` that the file has."""
    names = [name for name in likeness if name in fields]
    rows_by_values: defaultdict[Hashable, list[HeldRow]] = defaultdict(list)
    for row in reversed(rows):  # `_take` begins with the last
        if _may_be_corrected(row, likeness):
            for values in {_values_of(row.details, names), _values_of(row.listed_as, names)}:
                rows_by_values[values].append(row)

    places = PLACES_OF_SAME_PURCHASE if "purchased_on" in likeness else PLACES
    for place_in_file, place_here in places:
        rows_left: dict[Hashable, list[HeldRow]] = {}
        for each in sought:
            if each.unpaired and each.place_in_file is place_in_file:
                values = _values_of(each.lot.details, names)
                if values not in rows_left:
                    rows_left[values] = rows_by_values[values].copy()
                _take(each, rows_left[values], place_here)


def _values_of(details: BottleDetails, names: Sequence[str]) -> Hashable:
    return tuple(getattr(details, name) for name in names)


def _may_be_corrected(row: HeldRow, likeness: Sequence[str]) -> bool:
    """Returns whether bottles with nothing else in common can be this row's, and not another purchase."""
    if "purchased_on" in likeness or not row.listed_as.purchased_on:
        return True

    # A finished wine with another date was bought again.
    if not row.bottles:
        return False

    # So was one that no file has listed, at another price.
    price_fits = "paid" in likeness or not row.listed_as.paid
    return bool(row.file_keys) or price_fits


def _take(sought: _Sought, rows: list[HeldRow], place: Whereabouts) -> None:
    """Pairs bottles with those of the last rows, and removes the rows that have none left."""
    while sought.unpaired and rows:
        row = rows[-1]
        if count := min(sought.unpaired, row.unpaired[place]):
            pair = row.pairs.setdefault(id(sought.lot), Pair(sought.lot))
            pair.counts[place] += count
            if sought.row:
                pair.keys += sought.keys[:count]
            del sought.keys[:count]
            sought.unpaired -= count
            row.unpaired[place] -= count
        if not row.unpaired[place]:
            rows.pop()


def _as_lot(sought: _Sought) -> Lot:
    lot = sought.lot
    if sought.unpaired == lot.quantity + lot.on_order:
        return lot
    if lot.on_order:
        return Lot(lot.details, quantity=0, keys=sought.keys, on_order=sought.unpaired)
    return Lot(lot.details, quantity=sought.unpaired, keys=sought.keys)
