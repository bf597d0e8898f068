"""Reads what people write in a file's cell or a form: vintages, sizes, quantities, windows and ratings. Pure."""

from __future__ import annotations

import re
from contextlib import suppress
from decimal import ROUND_HALF_UP, Decimal

from pricing.names.bottle_sizes import Packing, UnclearSizeError, read_packing
from pricing.names.details import UnclearVintageError, read_vintage
from pricing.names.vocabulary import PLACES, WordKind, find_terms, list_terms, spell_words
from winecellar.cellars.bottle_fields import MAX_LENGTHS, MAX_RATING
from winecellar.cellars.bottles import labels
from winecellar.cellars.note_fields import MAX_STARS

MIN_SIZE_ML, MAX_SIZE_ML = 50, 30_000
MAX_KIND_LENGTH = 29
EMPTY_WORDS = frozenset({"", "unknown", "(n/a)", "n/a", "#n/a", "na", "none", "null", "9999", "-", "–", "—"})
# Words of collectors that a shop's list would not have.
USUAL_SIZES = {
    **dict.fromkeys(("standard", "std", "regular", "normal", "normale", "full", "fles", "flaska", "flaske"), "750ml"),
    **dict.fromkeys(("mag", "mg", "mgm"), "1500ml"),
    **dict.fromkeys(("halbe", "halve", "halv", "mezza", "media"), "375ml"),
}
VIVINO_NV = "8888"
NO_VINTAGE: tuple[int | None, bool] = (None, False)
NO_WINDOW: tuple[int | None, int | None] = (None, None)

# Spreadsheets write 2 as `2.0`, and people as `2x` or `2 bottles`.
_QUANTITY = re.compile(
    r"(?:[x×] ?)?([0-9]{1,9}|1[,. ]000)(?:[.,]00?)? ?"
    r"(?:[x×]|b(?:t|ott|ot|out)[a-z]*|fl[a-z]*|st[a-zü]*|pcs|pz|kpl|本|left)?\.?",
    re.IGNORECASE,
)
_YEARS = re.compile(r"(?<![0-9])((?:1[89]|20)[0-9]{2})(?![0-9])(?: ?[-–/] ?([0-9]{2})(?![0-9]|[-/.][0-9]))?")
_OPEN_END = re.compile(r"^(?:from|after|ab|dès|à partir|dal|desde|vanaf|från|fra|>)|[-–+]$", re.IGNORECASE)
_NO_YEAR = re.compile(r"[0 –-]*|(?:drink )?now|ready|jetzt|sofort|maintenant|subito|ya|nu|nå", re.IGNORECASE)
_RATING = re.compile(
    r"([0-9]{1,3}(?:[.,][0-9]+)?)(?: ?[-–] ?[0-9]{2,3})?\+? ?(?:/ ?(5|10|20|100)|(p[a-z]*|%)|(stars?|[★*]))?\.?",
    re.IGNORECASE,
)
_STARS = re.compile("([★⭐*]{1,5})(½?)☆*")
RATING_SCALES = (5, 10, 20, MAX_RATING)
MAX_UNCLEAR_RATING = 20
_FORMATTED_ID = re.compile(r"([0-9]+(?:[,.'\s][0-9]{3})*)(?:[.,]00?)?")
_VOLUME = re.compile(r"([0-9]{1,5}(?:[.,][0-9]{1,3})?) ?(ml|cl|l)", re.ASCII | re.IGNORECASE)


class RowError(Exception):
    """A row, or one of its fields, cannot be read. The message says why."""


def quote(cell: str) -> str:
    """Returns the start of a cell for a message, without control characters."""
    return "“" + "".join(character if character.isprintable() else " " for character in cell[:40]) + "”"


def parse_text(cell: str) -> str:
    return "" if cell.lower() in EMPTY_WORDS else cell


def parse_id(cell: str) -> str:
    """Undoes a spreadsheet's formatting of a number that names something: `9,000,001`, `9000001.0`."""
    found = None if cell.isdecimal() else _FORMATTED_ID.fullmatch(cell)
    return re.sub("[^0-9]", "", found[1]) if found else cell


def parse_name(cell: str) -> str:
    """Returns the wine's name, the one text that is never shortened. Raises RowError."""
    if len(cell) > MAX_LENGTHS["name"]:
        raise RowError(labels.NAME_TOO_LONG.format(maximum=MAX_LENGTHS["name"]))
    return cell


def parse_vintage(cell: str) -> tuple[int | None, bool]:
    """Returns the year, and whether the wine is non-vintage."""
    if cell in {"0", "0.0"} or cell in EMPTY_WORDS:
        return NO_VINTAGE
    if cell == VIVINO_NV:
        return None, True
    try:
        vintage = read_vintage(cell)
    except UnclearVintageError as error:
        raise RowError(labels.NOT_A_VINTAGE.format(cell=quote(cell))) from error
    return (vintage.year, vintage.year is None) if vintage else NO_VINTAGE


def parse_size(cell: str) -> int:
    """Returns the size of one bottle in millilitres. Raises RowError."""
    packing = parse_packing(cell)
    if packing.pack != 1:
        raise RowError(labels.SIZE_IS_PACK.format(cell=quote(cell)))
    return packing.size_ml


def parse_packing(cell: str) -> Packing:
    """Returns the number and the size of bottles, such as 6 of 750 ml. Raises RowError."""
    if cell.lower() in EMPTY_WORDS:
        raise RowError(labels.SIZE_MISSING)
    if found := _VOLUME.fullmatch(cell):
        volume = Decimal(found[1].replace(",", ".")) * {"ml": 1, "cl": 10, "l": 1000}[found[2].lower()]
        if volume == int(volume) and MIN_SIZE_ML <= volume <= MAX_SIZE_ML:
            return Packing(1, int(volume))
    try:
        return read_packing(cell)
    except UnclearSizeError as error:
        raise RowError(labels.UNKNOWN_SIZE.format(cell=quote(cell))) from error


def parse_quantity(cell: str, *, max_quantity: int) -> int:
    found = _QUANTITY.fullmatch(cell)
    if not found:
        raise RowError(labels.NOT_A_QUANTITY.format(cell=quote(cell)))
    quantity = int(re.sub("[,. ]", "", found[1]))
    if quantity > max_quantity:
        raise RowError(labels.QUANTITY_TOO_HIGH.format(quantity=quantity, maximum=max_quantity))
    return quantity


def parse_colour(cell: str) -> str:
    """Returns sweet for “White - Sweet/Dessert” and rose for “Rosé”; nothing for beer, cider and spirits."""
    terms = [term for *_, term in find_terms(spell_words(cell)) if term]
    found = [term.value for kind in (WordKind.STYLE, WordKind.COLOUR) for term in terms if term.kind is kind]
    found += [PLACES[term.value].style for term in terms if term.kind is WordKind.PLACE]  # Champagne, Port
    return next(filter(None, found), "white" if cell.lower() == "orange" else "")


def is_kind_of_drink(cell: str) -> bool:
    """Returns whether a cell is like “Red”, “Champagne” or “Spirits”."""
    if len(cell) > MAX_KIND_LENGTH:
        return False
    return bool(parse_colour(cell)) or any(term.kind is WordKind.OTHER_DRINK for term in list_terms(cell))


def parse_drink_window(first: str, last: str, both: str = "") -> tuple[int | None, int | None]:
    """Reads the cells for the first and the last year, and one for both. Raises RowError."""
    (start, end), (from_year, from_end), (last_start, last_year) = map(parse_window, (both, first, last))
    first_year = from_year or from_end or start or (last_year and last_start)
    last_year = last_year or last_start or end or (from_year and from_end)
    if first_year and last_year and last_year < first_year:
        raise RowError(labels.WINDOW_REVERSED.format(last=last_year, first=first_year))
    return first_year, last_year


def parse_window(cell: str) -> tuple[int | None, int | None]:
    """Reads “2025–2040”, “2025-40” or “2025+”. A single year is the last, also as a date or as `2,026`."""
    if cell.lower() in EMPTY_WORDS or _NO_YEAR.fullmatch(cell):
        return NO_WINDOW
    with suppress(UnclearVintageError):
        vintage = read_vintage(cell)
        return None, vintage.year if vintage else None
    years = []
    for year, short in _YEARS.findall(cell):
        years += [int(year), int(year[:2] + short)] if short and short >= year[2:] else [int(year)]
    if len(years) not in {1, 2}:
        raise RowError(labels.NOT_A_YEAR.format(cell=quote(cell)))
    if len(years) == 2:
        return years[0], years[1]
    return (years[0], None) if _OPEN_END.search(cell) else (None, years[0])


def parse_rating(cell: str, scale: int = MAX_RATING) -> int | None:
    """Returns a rating out of 100. A number is out of `scale`, unless the cell says otherwise. 0 is no rating."""
    if cell.lower() in EMPTY_WORDS:
        return None
    points, own_scale = split_rating(cell)
    scale = own_scale or scale
    if points is None or points > scale:
        raise RowError(labels.NOT_A_RATING.format(cell=quote(cell), maximum=scale))
    return int((points * MAX_RATING / scale).quantize(Decimal(1), ROUND_HALF_UP)) or None


def needs_scale(cell: str) -> bool:
    """Returns whether a rating is a bare number such as 7 or 17, which is hardly meant out of 100."""
    number, scale = split_rating(cell)
    return number is not None and scale is None and MAX_STARS < number <= MAX_UNCLEAR_RATING


def parse_stars_or_points(cell: str) -> tuple[int | None, bool]:
    """Returns a rating out of 100, and whether it was given in stars. A bare number up to 5 is stars."""
    number, scale = split_rating(cell)
    in_stars = number is not None and number <= MAX_STARS and scale in {None, MAX_STARS}
    rating = parse_rating(cell, MAX_STARS if in_stars else MAX_RATING)
    return rating, in_stars and rating is not None


def split_rating(cell: str) -> tuple[Decimal | None, int | None]:
    """Returns the points of “92+”, “17,5/20” or “★★★★”, and the highest possible ones if the cell tells them."""
    if stars := _STARS.fullmatch(cell):
        return Decimal(f"{len(stars[1])}.{5 if stars[2] else 0}"), 5
    if found := _RATING.fullmatch(cell):
        return Decimal(found[1].replace(",", ".")), int(found[2]) if found[2] else 5 if found[4] else None
    return None, None
