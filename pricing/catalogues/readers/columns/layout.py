"""Decides how a sheet of a price list is read: by its names and cells, the merchant's settings and choices. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from pricing.catalogues.readers.cells import sections
from pricing.catalogues.readers.cells.sections import Context
from pricing.catalogues.readers.columns.kinds import IDENTIFYING, PRICE_KINDS, SEVERAL_KINDS
from pricing.catalogues.readers.columns.price_choice import choose_prices
from pricing.catalogues.readers.columns.saved_choices import find_sheet_choices, find_stock_words
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.tables.columns import Column, Evidence, normalize_name
from pricing.tables.headers import PER_CASE, find_pack, read_name
from pricing.tables.sheets import SAMPLE_ROWS, Sheet

MAX_LISTED = 10  # columns in a message


@dataclass(frozen=True, slots=True)
class Layout:
    """The columns of a sheet, the place of each kind, and what is stated for all rows.

    A sheet with a `problem` cannot be read. `is_unit_unanswered`: a person has chosen the price's column, but has not
    said whether it is for a bottle or a case. `unit` is the answer that they gave, and `stock_words` are their answers
    for the merchant's own words.
    """

    columns: list[Column]
    places: dict[str, int]
    context: Context
    problem: str = ""
    is_unit_unanswered: bool = False
    unit: str = ""
    stock_words: Mapping[str, str] = field(default_factory=dict)

    @property
    def is_price_list(self) -> bool:
        return self.price is not None and not self.places.keys().isdisjoint(IDENTIFYING)

    @property
    def price(self) -> Column | None:
        return next((self.columns[self.places[kind]] for kind in PRICE_KINDS if kind in self.places), None)


def read_layout(
    sheet: Sheet, guesses: Sequence[Column], settings: FileSettings, kept: Mapping[int, str] | None = None
) -> Layout:
    """Decides what each column of a sheet holds, and what the sheet states for all its rows.

    `guesses` are the columns as they were recognized. `kept` has the kinds that some have from earlier files.
    """
    stated = _read_sheet_context(sheet)
    named, problem = _find_named(sheet.header, settings.columns)
    keys = column_keys(sheet.header)
    choices = find_sheet_choices(settings.chosen_columns, settings.sheet_answers, sheet.name)
    chosen = {place: choices.kinds[key] for place, key in enumerate(keys) if key in choices.kinds}

    columns = _override(guesses, {place: kind for kind, place in named.items()})
    columns = _clear_ignored(columns, chosen)
    columns = choose_prices(columns, sheet, settings, stated.per)
    columns = _override(columns, _drop_overruled(chosen, named))
    if kept:
        columns = _keep(columns, kept)

    stock_words = find_stock_words(settings.chosen_columns, settings.sheet_answers, sheet.name)
    layout = Layout(columns, _find_places(columns, named, guesses), stated, unit=choices.unit, stock_words=stock_words)
    if price := layout.price:
        context = sections.combine((stated, _read_price_context(price)))
        layout = replace(layout, context=context, is_unit_unanswered=keys[price.place] in choices.unanswered)
    return replace(layout, problem=problem or _find_problem(layout))


def column_keys(names: Sequence[str]) -> list[str]:
    """Returns the keys under which choices are remembered: the names, numbered if they occur again."""
    seen: Counter[str] = Counter()
    keys = []
    for name in (" ".join(each.casefold().split()) for each in names):
        seen[name] += 1
        keys.append(name if name and seen[name] == 1 else f"{name}#{seen[name]}")
    return keys


def _read_sheet_context(sheet: Sheet) -> Context:
    """Returns what the lines above and below the table state, or else the sheet's name."""
    in_lines = sections.combine(map(sections.read_title, [*sheet.titles, *_footers(sheet)]))
    if not sheet.name:
        return in_lines
    in_name = sections.read_heading(sheet.name)._replace(vintage="", producer="")
    return sections.combine((in_name, in_lines))


def _read_price_context(price: Column) -> Context:
    """Returns what the name of the price column states: “£ in bond”, “Magnum price”."""
    name = read_name(price.name)
    size = "" if name.per else sections.read_size(price.name)
    return Context(name.currency, pack=find_pack(name.whole), size=size, size_text=size, terms=name.terms)


def _footers(sheet: Sheet) -> Iterator[str]:
    """Yields the lines below a short table."""
    for row in reversed(sheet.sample if len(sheet.sample) < SAMPLE_ROWS else ()):
        if not row.heading:
            return
        if sections.is_about_prices(row.heading):
            yield row.heading


def _find_named(header: Sequence[str], names: Mapping[str, str]) -> tuple[dict[str, int], str]:
    """Returns the places of the columns in the setting `columns`, and the problem with them."""
    found = {}
    problem = ""
    for kind, name in names.items():
        places = [place for place, each in enumerate(header) if each == name]
        places = places or [place for place, each in enumerate(header) if normalize_name(each) == normalize_name(name)]
        if len(places) == 1:
            found[kind] = places[0]
        else:
            missing = f"The column “{name}” is missing. Your settings use it for {kind}."
            problem = _two_columns(name) if places else missing
    return found, problem


def _clear_ignored(columns: Sequence[Column], chosen: Mapping[int, str]) -> list[Column]:
    """Takes their kinds from the columns that a person has chosen to ignore."""
    return [replace(each, kind="") if chosen.get(each.place) == "" else each for each in columns]


def _drop_overruled(chosen: Mapping[int, str], named: Mapping[str, int]) -> dict[int, str]:
    """Returns the choices without those whose column or kind is in the setting `columns`."""
    named_kinds = set(named)
    if ColumnKind.PRICE in named:
        named_kinds.update(PRICE_KINDS)
    return {place: kind for place, kind in chosen.items() if place not in named.values() and kind not in named_kinds}


def _override(columns: Sequence[Column], kinds: Mapping[int, str]) -> list[Column]:
    """Gives some columns their kinds, which the others lose."""
    taken = set(kinds.values()) - {"", *SEVERAL_KINDS}
    has_price = not taken.isdisjoint(PRICE_KINDS)
    overridden = []
    for column in columns:
        if column.place in kinds:
            overridden.append(Column(column.place, column.name, kinds[column.place], evidence=Evidence.CHOICE))
        elif column.kind in taken or (has_price and column.kind in PRICE_KINDS and not _is_beside(column, taken)):
            overridden.append(replace(column, kind="", resembles=column.kind))
        else:
            is_settled = column.resembles in taken or (has_price and column.resembles in PRICE_KINDS)
            overridden.append(replace(column, tied=False) if is_settled else column)
    return overridden


def _keep(columns: Sequence[Column], kept: Mapping[int, str]) -> list[Column]:
    taken = set(kept.values()) - SEVERAL_KINDS
    with_kept = []
    for column in columns:
        if column.place in kept:
            with_kept.append(replace(column, kind=kept[column.place], tied=False))
        else:
            with_kept.append(replace(column, kind="") if column.kind in taken else column)
    return with_kept


def _is_beside(column: Column, taken: set[str]) -> bool:
    """Returns whether the column is a case price that stays beside the chosen price.

    It shows that the chosen price is for one bottle.
    """
    return column.per == PER_CASE and ColumnKind.CASE_PRICE not in taken


def _find_places(columns: Sequence[Column], named: Mapping[str, int], guesses: Sequence[Column]) -> dict[str, int]:
    """Returns the place of each kind: that of the column in the setting `columns`, or else of its first column."""
    places = {each.kind: each.place for each in reversed(columns) if each.kind}
    places |= {kind: place for kind, place in named.items() if kind not in PRICE_KINDS}
    # The column named as `price` may have turned out to be a case price, so prices go by the kind that they have now.
    places |= {each.kind: each.place for each in columns if each.kind in PRICE_KINDS and each.place in named.values()}

    if ColumnKind.SOURCE_ID in named:
        id_column = guesses[named[ColumnKind.SOURCE_ID]]
        if id_column.kind in IDENTIFYING:  # a barcode that serves as the ID is still the barcode
            places.setdefault(id_column.kind, id_column.place)
    return places


def _find_problem(layout: Layout) -> str:
    prices = [column for column in layout.columns if column.tied and column.resembles == ColumnKind.PRICE]
    if layout.price:
        prices.insert(0, layout.price)
    missing = [] if prices else ["price"]
    if layout.places.keys().isdisjoint(IDENTIFYING):
        missing.append("title")
    if missing:
        return f"Missing columns: {', '.join(missing)}. Add them to the first line, or specify their names."
    if prices == [layout.price]:
        return ""
    titles = {column.title.lower() for column in prices}
    if len(prices) > 1 and len(titles) == 1:
        return _two_columns(prices[0].title.lower())
    listed = ", ".join(f"“{column.title}”" for column in prices[:MAX_LISTED])
    return f"Several columns could be the price: {listed}. Rename the others, or specify which one to use."


def _two_columns(name: str) -> str:
    return f"Two columns are called “{name}”. Rename the one that we should ignore."
