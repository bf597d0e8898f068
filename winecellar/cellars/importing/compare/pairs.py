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
from winecellar.cellars.importing.parsed_rows import Lot, ParsedFile

# What two bottles of one wine have in common, from the strongest evidence to none.
PURCHASE = ("paid", "purchased_on")
LIKENESSES = (
    (*PURCHASE, "colour", "store", "location", "bin", "note"),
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
    count: int
    keys: list[str]
    row: HeldRow | None = None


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
        gone = max(len(row.file_keys) - row.bottles, 0)
        row.unpaired = {Whereabouts.CELLAR: row.quantity, Whereabouts.ORDERED: row.on_order, Whereabouts.GONE: gone}
    by_key = index_by_key(held)
    new, exported = _pair_exported((lot for lot in parsed.lots if lot.is_exported), by_key)
    known, unknown = _split_by_keys((lot for lot in parsed.lots if not lot.is_exported), by_key)
    unknown += exported

    # Rows with the file's kind of numbers are other bottles than those with a new number.
    numbered = {
        row for row in held if parsed.key_prefix and any(k.startswith(parsed.key_prefix) for k in row.file_keys)
    }
    for is_own in (True, False):
        sought = [each for each in known if each.row and each.row.is_own == is_own]
        rows = [row for row in held if row in numbered and row.is_own == is_own]
        _pair_alike(sought, rows, parsed, _source_and_size, _source_and_size)
    if by_details:
        others = [row for row in held if row.is_own and row not in numbered]
        for identify in (_with_size(source_of, parsed), _with_size(name_of, parsed)):
            _pair_alike(unknown, others, parsed, identify, identify)
        _pair_renamed(unknown, others, parsed)
        wine_of = _with_size(find_wines([each.lot for each in unknown if each.count]), parsed)
        _pair_alike(unknown, others, parsed, _with_size(attrgetter("wine_id"), parsed), wine_of)
    return new + [_as_lot(each) for each in unknown if each.count]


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
    if "size_ml" not in parsed.fields:
        return identify
    return lambda details: (wine := identify(details)) and (wine, details.size_ml)


def _share_keys(held: Sequence[HeldRow]) -> None:
    """Gives bottles that the owner has moved to a row of their own some keys of the row that they came from."""
    moved: defaultdict[Hashable, list[HeldRow]] = defaultdict(list)
    for row in held:
        if row.imported_by and row.bottles and not row.file_keys:
            moved[_origin(row)].append(row)
    for row in held if moved else ():
        targets = moved[_origin(row)]
        while targets and len(row.file_keys) > row.bottles:
            targets[-1].file_keys.append(row.file_keys.pop())
            if len(targets[-1].file_keys) == targets[-1].bottles:
                targets.pop()


def _origin(row: HeldRow) -> Hashable:
    details = row.listed_as
    return row.imported_by, details.name, details.vintage, details.size_ml, details.purchased_on


def _pair_exported(lots: Iterable[Lot], by_key: Mapping[str, HeldRow]) -> tuple[list[Lot], list[_Sought]]:
    """Pairs the rows of our own export by their keys. Returns those that are new, and those to pair by details."""
    new, sought = [], []
    for lot in lots:
        keys = [key for key in lot.keys if normalize_key(key) in by_key]
        rows = [by_key[normalize_key(key)] for key in keys]
        # A key may have been shared with moved bottles, but the export has it in its stored row.
        if row := next((row for row in rows if not set(row.keys).isdisjoint(lot.keys)), rows[0] if rows else None):
            row.pairs[id(lot)] = Pair(lot, Counter({**row.unpaired, Whereabouts.GONE: 0}), keys)
            row.unpaired = dict.fromkeys(Whereabouts, 0)
        elif lot.entries or bool(lot.quantity) == bool(lot.on_order):
            new.append(lot)
        else:
            sought.append(_Sought(lot, lot.quantity + lot.on_order, []))
    return new, sought


def _split_by_keys(lots: Iterable[Lot], by_key: Mapping[str, HeldRow]) -> tuple[list[_Sought], list[_Sought]]:
    """Returns the bottles whose keys the cellar has, and the others."""
    known, unknown = [], []
    for lot in lots:
        keys: defaultdict[HeldRow | None, list[str]] = defaultdict(list)
        for key in lot.keys:
            keys[by_key.get(normalize_key(key))].append(key)
        new_keys = keys.pop(None, [])
        known += [_Sought(lot, len(each), each, row) for row, each in keys.items()]
        if count := lot.quantity + lot.on_order - len(lot.keys) + len(new_keys):
            unknown.append(_Sought(lot, count, new_keys))
    return known, unknown


def _pair_alike(
    sought: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile, of_row: Identify, in_file: Identify
) -> None:
    """Pairs the bottles of each wine, the most similar first. A wine for which a function returns "" is left out."""
    wines: defaultdict[Hashable, tuple[list[_Sought], list[HeldRow]]] = defaultdict(lambda: ([], []))
    for each in sought:
        if each.count and (wine := in_file(each.row.listed_as if each.row else each.lot.details)):
            wines[wine][0].append(each)
    for row in rows if wines else ():
        if any(row.unpaired.values()):
            for wine in {of_row(row.listed_as), of_row(row.details)} & wines.keys():
                wines[wine][1].append(row)
    for bottles, candidates in wines.values():
        for likeness in LIKENESSES if candidates else ():
            _pair_equal(bottles, candidates, likeness, parsed.fields)
            if not (bottles := [each for each in bottles if each.count]):
                break


def _pair_renamed(sought: Sequence[_Sought], rows: Sequence[HeldRow], parsed: ParsedFile) -> None:
    """Pairs the same purchases under another name that their cells give.

    A name depends on the other rows of its file: it gets its Prädikat or grape once another wine has the same name.
    """
    by_name = defaultdict(list)
    identify = _with_size(name_of, parsed)
    for row in rows:
        if any(row.unpaired.values()):
            by_name[identify(row.listed_as)].append(row)
    renamed = defaultdict(list)
    for bottles in sought if by_name else ():
        if bottles.count:
            for wine in dict.fromkeys(map(identify, parsed.list_other_names(bottles.lot.details))):
                renamed[wine].append(bottles)
    for wine, candidates in by_name.items():
        for likeness in (LIKENESSES[0], PURCHASE) if wine in renamed else ():
            _pair_equal(renamed[wine], candidates, likeness, parsed.fields)


def _pair_equal(sought: list[_Sought], rows: list[HeldRow], likeness: Sequence[str], fields: set[str]) -> None:
    """Pairs bottles of one wine that are equal in those details of `likeness` that the file has."""
    names = [name for name in likeness if name in fields]
    equal: defaultdict[Hashable, list[HeldRow]] = defaultdict(list)
    for row in reversed(rows):
        if _may_be_corrected(row, likeness):
            for values in {tuple(getattr(details, name) for name in names) for details in (row.details, row.listed_as)}:
                equal[values].append(row)
    # By whether the file has them on order. An order that has arrived here must be the same purchase.
    places = [
        (False, Whereabouts.CELLAR),
        (True, Whereabouts.ORDERED),
        (False, Whereabouts.ORDERED),
        (False, Whereabouts.GONE),
    ]
    places += [(True, Whereabouts.CELLAR), (True, Whereabouts.GONE)] if "purchased_on" in likeness else []
    for is_ordered, place in places:
        free: dict[Hashable, list[HeldRow]] = {}
        for each in sought:
            if each.count and bool(each.lot.on_order) == is_ordered:
                values = tuple(getattr(each.lot.details, name) for name in names)
                if values not in free:
                    free[values] = equal[values].copy()
                _take(each, free[values], place)


def _may_be_corrected(row: HeldRow, likeness: Sequence[str]) -> bool:
    """Returns whether bottles with nothing else in common can be this row's, and not another purchase."""
    if "purchased_on" in likeness or not row.listed_as.purchased_on:
        return True
    # A finished wine with another date was bought again. So was one that no file has listed, at another price.
    return bool(row.bottles and (row.file_keys or "paid" in likeness or not row.listed_as.paid))


def _take(sought: _Sought, rows: list[HeldRow], place: Whereabouts) -> None:
    """Pairs bottles with those of the last rows, and removes the rows that have none left."""
    while sought.count and rows:
        row = rows[-1]
        if count := min(sought.count, row.unpaired[place]):
            pair = row.pairs.setdefault(id(sought.lot), Pair(sought.lot))
            pair.counts[place] += count
            pair.keys += sought.keys[:count] if sought.row else []
            del sought.keys[:count]
            sought.count -= count
            row.unpaired[place] -= count
        if not row.unpaired[place]:
            rows.pop()


def _as_lot(sought: _Sought) -> Lot:
    lot = sought.lot
    if sought.count == lot.quantity + lot.on_order:
        return lot
    quantity, on_order = (0, sought.count) if lot.on_order else (sought.count, 0)
    return Lot(lot.details, quantity, sought.keys, on_order)
