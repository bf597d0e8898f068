"""Reads the details of a bottle from a row. A field that cannot be read is left out and noted. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, date, datetime
from functools import cache, lru_cache, partial
from operator import itemgetter
from typing import Any, NamedTuple, TypeVar

from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.details import EARLIEST_VINTAGE, LATEST_VINTAGE
from pricing.text import fold
from winecellar.cellars.bottle_fields import (
    FIELDS,
    MAX_LENGTHS,
    MAX_NOTE_LENGTH,
    MAX_RATING,
    PLAIN_FIELDS,
    BottleDetails,
)
from winecellar.cellars.bottles import cells
from winecellar.cellars.bottles.cells import RowError
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import ParsedFile, StoredBottles, UnreadableCellarFileError
from winecellar.cellars.importing.read import price_cells, wine_names, words
from winecellar.cellars.importing.read.date_cells import find_date, make_date_parser
from winecellar.cellars.importing.read.price_cells import NO_PRICE, Price
from winecellar.cellars.importing.read.sheet_cells import Cells, KeptSheet
from winecellar.cellars.matching.spirits import is_kind_of_spirit
from winecellar.cellars.note_fields import MAX_STARS

Value = TypeVar("Value")

SHORTEST_LIMIT = min(MAX_LENGTHS.values())
ONE_BOTTLE = Packing(1, BOTTLE_ML)
MARKET_KINDS = ("market_value", "market_total")
PENDING_LOCATION = "(pending)"  # CellarTracker's, for bottles on order
# The fields of BottleDetails that a kind of column gives, where the names differ.
FIELDS_OF_KIND = {
    **{field.kind: (field.name,) for field in FIELDS.values() if field.caption},
    "paid_total": ("paid",),
    "appellation": ("region",),
    "locale": ("country", "region"),
    "window": ("drink_from", "drink_until"),
    "tasting_note": ("note",),
}
NO_MARKET_VALUE: dict[str, Any] = {"imported_value": None, "imported_currency": "", "imported_value_on": None}
# Raises KeyError for a field that `DetailsReader.details` does not read.
_in_declared_order = itemgetter(*FIELDS)


class Formats(NamedTuple):
    """How the owner says that the file is written; empty values are detected. `currency` is that of the cellar.

    `today` is the day of the import, which dates the market values that the file does not. `stored` are the
    cellar's rows by their keys, which show what was typed into our export.
    """

    today: date
    decimal_sign: str = ""
    date_order: str = ""
    currency: str = "USD"
    is_currency_chosen: bool = False
    rating_scale: int = 0
    stored: Mapping[str, StoredBottles] = {}


class DetailsReader:
    """Reads the rows of one sheet. `line` and `size_ml` are those of the current one."""

    def __init__(self, sheet: KeptSheet, parsed: ParsedFile, formats: Formats) -> None:
        self.layout, self.parsed, self.formats = sheet.layout, parsed, formats
        self.line, self.size_ml = 0, BOTTLE_ML
        self.program = program = sheet.layout.program
        self.columns = {column.kind: column for column in reversed(sheet.used)}
        parsed.fields.update(name for kind in self.columns for name in FIELDS_OF_KIND.get(kind, (kind,)))
        self._plain_cells = {field.name: sheet.cells_of(field.kind) for field in PLAIN_FIELDS}
        prices = sheet.distinct("paid", "paid_total", "own_value", "target")
        dates = sheet.distinct("purchased_on", "consumed_on", "tasted_on", "valued_on")
        # Cached, because a cellar has many bottles, and few vintages, sizes, places and prices.
        self.clean = lru_cache(maxsize=10_000)(program.read_text)
        self._amount = price_cells.make_amount_parser(prices, formats.decimal_sign)
        self._market_amount = self._amount
        with suppress(UnreadableCellarFileError):  # unclear market values are left out, and refuse no file
            values = sheet.distinct(*MARKET_KINDS)
            self._market_amount = price_cells.make_amount_parser([*prices, *values], formats.decimal_sign)
        self._valued_on = self._find_date_of_values()
        self._price = cache(self._parse_price)
        self._packing = cache(self._parse_packing)
        self._date = make_date_parser(dates, order=formats.date_order, default_order=program.date_order)
        self._scale = self._find_scale(sheet.distinct("rating"))
        self._rating = cache(partial(cells.parse_rating, scale=self._scale))

    def _find_date_of_values(self) -> date:
        """Returns the date in the header of the market values or in the sheet's title, or else today."""
        headers = [self.columns[kind].name for kind in MARKET_KINDS if kind in self.columns]
        titles = filter(words.dates_table, self.layout.titles)
        dates = (find_date(text, self.formats.date_order) for text in (*headers, *titles))
        return next(filter(None, dates), self.formats.today)

    def _find_scale(self, ratings: list[str]) -> int:
        """Returns the smallest usual scale that has room for the ratings, or for nine in ten."""
        if known := self.formats.rating_scale or self.program.rating_scale:
            return known
        split = [cells.split_rating(cell) for cell in ratings]
        points = sorted(each for each, scale in split if each and not scale)
        named = Counter(scale for _, scale in split if scale)
        if not points:
            return MAX_RATING
        highest = points[len(points) * 9 // 10]
        scale = next((each for each in (*named, *cells.RATING_SCALES) if highest <= each), MAX_RATING)
        if scale == MAX_STARS and self.layout.use is words.Use.NOTES:
            self.parsed.ask(labels.RATING_IN_STARS)
        elif scale != MAX_RATING:
            self.parsed.ask(labels.RATING_SCALE.format(scale=scale))
        return scale

    def is_in_stars(self, row: Cells) -> bool:
        _, own_scale = cells.split_rating(row.rating)
        return row.in_stars.lower() in words.YES or (own_scale or self._scale) == MAX_STARS

    def yes_or_no(self, kind: str, cell: str) -> bool | None:
        return self.field(kind, _parse_yes_or_no, cell, default=None) if cell else None

    def field(self, kind: str, parse: Callable[..., Value], *given: object, default: Value) -> Value:
        try:
            return parse(*given)
        except RowError as error:
            self.leave_out(kind, str(error))
            return default

    def leave_out(self, kind: str, reason: str) -> None:
        kinds = ("drink_from", "drink_until", "window") if kind == "window" else (kind,)
        name = ", ".join(self.columns[each].title for each in kinds if each in self.columns)
        self.parsed.leave_out(name or kind.capitalize(), self.line, reason)

    def text(self, kind: str, cell: str) -> str:
        text = cell and self.clean(cell)
        return text if len(text) <= SHORTEST_LIMIT else self.shorten(kind, text)

    def shorten(self, kind: str, text: str) -> str:
        """Returns as much of a text as the database can store."""
        max_length = MAX_LENGTHS.get(kind, MAX_NOTE_LENGTH)
        if len(text) > max_length:
            self.leave_out(kind, labels.TEXT_SHORTENED)
        return text[:max_length]

    def date(self, kind: str, cell: str) -> date | None:
        return self.field(kind, self._date, cell, default=None) if cell else None

    def name(self, row: Cells, additions: Sequence[str] = ()) -> tuple[str, str]:
        """Returns the name, "" if the row has none, and the cell or the part of the name with the vintage.

        `additions` tell the wine from others of its name.
        """
        name = self.clean(row.name)
        if self.program.marks:
            return cells.parse_name(name), row.vintage
        parts = map(self.clean, (row.producer, row.appellation, row.grapes, row.cuvee))
        if not (name or row.producer or row.appellation or row.cuvee):
            return "", ""
        name = wine_names.add_parts(wine_names.compose_name(name, *parts), additions)
        shorter, vintage = wine_names.split_vintage(name)
        if vintage and row.vintage in {"", vintage}:
            return cells.parse_name(shorter), vintage
        return cells.parse_name(name), row.vintage

    def packing(self, row: Cells, name: str, default: Packing) -> Packing:
        """Returns the number and size of bottles: 6 of 750 ml for `6x750ml`. `default` is that of the section."""
        if row.size:
            return self.field("size", self._packing, row.size, default=default)
        in_name = None if self.program.marks else wine_names.find_size(name)
        if in_name or default != ONE_BOTTLE:
            self.parsed.fields.add("size_ml")
        return in_name or default

    def _parse_packing(self, cell: str) -> Packing:
        return cells.parse_packing(cells.USUAL_SIZES.get(cell.lower()) or self.columns["size"].size(cell))

    def price(self, kind: str, cell: str, currency: str, bottles: int = 1) -> Price:
        """Returns the price of one bottle, if the cell has that of several."""
        if not cell:
            return NO_PRICE
        return self.field(kind, self._price, kind, cell, currency, bottles, self.size_ml, default=NO_PRICE)

    def _parse_price(self, kind: str, cell: str, row_currency: str, bottles: int, size_ml: int) -> Price:
        cell = price_cells.drop_known_words(cell, bottles, size_ml)
        parse = self._market_amount if kind in MARKET_KINDS else self._amount
        amount = price_cells.to_price(parse(cell), cell, bottles)
        if amount is None:
            return NO_PRICE
        marks = (cells.parse_text(row_currency), self.columns[kind].currency)
        currency, is_certain = price_cells.find_currency(cell, *marks, default=self.formats.currency)
        if not (is_certain or self.formats.is_currency_chosen):
            self.parsed.ask(price_cells.ask_about_currency(currency, default=self.formats.currency))
        return amount, currency

    def add_market_value(self, details: BottleDetails, row: Cells, value: Price) -> BottleDetails:
        amount, currency = value
        if amount is None:
            return details
        valued_on = min(self.date("valued_on", row.valued_on) or self._valued_on, self.formats.today)
        return details._replace(imported_value=amount, imported_currency=currency, imported_value_on=valued_on)

    def details(
        self, index: int, row: Cells, *, name: str, vintage: str, size_ml: int, paid: Price, pack: int
    ) -> BottleDetails:
        """Returns the details of the sheet's row at `index`. `add_market_value` completes them."""
        text, field = self.text, self.field
        year, non_vintage = field("vintage", _parse_vintage, vintage, default=cells.NO_VINTAGE)
        country, region = _find_place(*map(self.clean, (row.country, row.region, row.appellation, row.locale)))
        purchased_on = self.date("purchased_on", row.purchased_on)
        window = (row.drink_from, row.drink_until, row.window)
        drink_from, drink_until = field("window", _parse_drink_window, *window, default=cells.NO_WINDOW)
        own_value, own_currency = self.price("own_value", row.own_value, row.own_currency or row.currency, pack)
        source_wine = row.source_wine and self.program.source_prefix + cells.parse_id(row.source_wine)
        values = {
            "name": name,
            "vintage": year,
            "non_vintage": non_vintage,
            "size_ml": size_ml,
            "colour": _parse_colour(f"{row.colour}, {row.variant}" if row.variant else row.colour),
            "is_spirit": _is_kind_of_spirit(row.colour),
            "country": self.shorten("country", country),
            "region": self.shorten("region", region),
            "paid": paid[0],
            "paid_currency": paid[1],
            "purchased_on": purchased_on,
            "location": "" if row.location.lower() == PENDING_LOCATION else text("location", row.location),
            "drink_from": drink_from,
            "drink_until": drink_until,
            "note": text("note", row.note),
            "own_value": own_value,
            "own_currency": own_currency,
            "gtin": row.gtin,
            "wine_id": text("wine_id", row.wine_id),
            "chosen_wine": text("chosen_wine", row.chosen_wine),
            "source_wine": text("source_wine", source_wine),
            "rating": field("rating", self._rating, row.rating, default=None) if row.rating else None,
            "rated_at": field("rated_at", _parse_time, row.rated_at, default=None) if row.rated_at else None,
            **NO_MARKET_VALUE,
        }
        for plain, column in self._plain_cells.items():
            values[plain] = text(plain, column[index])
        return BottleDetails._make(_in_declared_order(values))


_parse_vintage = lru_cache(maxsize=1_000)(cells.parse_vintage)
_parse_colour = lru_cache(maxsize=1_000)(cells.parse_colour)
_is_kind_of_spirit = lru_cache(maxsize=1_000)(is_kind_of_spirit)
_parse_drink_window = lru_cache(maxsize=10_000)(cells.parse_drink_window)


def _parse_yes_or_no(cell: str) -> bool:
    if not (cell in {"0", "1"} or words.is_yes_or_no(cell)):
        raise RowError(labels.NOT_YES_OR_NO.format(cell=cells.quote(cell)))
    return cell == "1" or fold(cell) in words.YES


def _parse_time(cell: str) -> datetime:
    """Reads a time as our export writes it."""
    with suppress(ValueError):
        time = datetime.fromisoformat(cell)
        if EARLIEST_VINTAGE <= time.year <= LATEST_VINTAGE:
            return time.astimezone(UTC) if time.tzinfo else time.replace(tzinfo=UTC)
    raise RowError(labels.NOT_A_DATE.format(cell=cells.quote(cell)))


@lru_cache(maxsize=10_000)
def _find_place(country: str, region: str, appellation: str, locale: str) -> tuple[str, str]:
    """Returns the country, and a region such as “Pomerol, Bordeaux”. A `locale` has the widest place first."""
    if locale:
        widest, *regions = (cells.parse_text(part.strip()) for part in locale.split(","))
        country = country or widest
        if regions and not appellation:
            region, appellation = region or regions[0], regions[-1]
    return country, ", ".join(dict.fromkeys(filter(None, (appellation, region))))
