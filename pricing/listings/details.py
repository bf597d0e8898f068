"""Reads the title, vintage and codes of a listing: GTIN (bar code) and LWIN (Liv-ex code). Pure.

The name keeps every word that was not understood, so two names are equal only if the titles have no other difference.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from pricing.listings.bottle_sizes import Packing, UnclearSizeError, find_packing, read_packing
from pricing.search.text import fold

EARLIEST_VINTAGE, LATEST_VINTAGE = 1800, 2099
# Non-vintage and unknown vintages in cellars and price lists. CellarTracker writes the years 1001 and 9999.
NON_VINTAGE_WORDS = frozenset({"nv", "n.v.", "n.v", "n/v", "non vintage", "non millesime", "sans annee"})
UNKNOWN_WORDS = frozenset({"", "unknown", "n/a", "(n/a)", "na", "none", "null", "nan"})
# A year that was saved as a number: `2016.0`, `2,016`, `2 016`, `'2016`; or as a date, `2016-01-01`.
_YEAR_AS_NUMBER = re.compile(r"'?([0-9])[,. ']?([0-9]{3})(?:[.,]0+|er|[ ]?01[ ]01(?:[ t]00:00:00)?)?", re.ASCII)
# Words that are written in several ways.
ABBREVIATED = {
    "ch": "chateau",
    "cht": "chateau",
    "chat": "chateau",
    "dom": "domaine",
    "bod": "bodega",
    "st": "saint",
    "ste": "sainte",
    "and": "et",
    "und": "et",
    "e": "et",
    "y": "et",
}
# Texts that shops add to a name: critics' scores (`95 pts`, `WA 96-98+`, `17.5/20`), and footnote marks.
_CRITIC = r"(?:rp|wa|js|jr|ws|we|jd|nm|ag|parker|suckling|vinous|decanter|galloni|falstaff|jancis robinson)"
_POINTS = r"(?:[89][0-9]|100)\+?(?:\s*[/ ]\s*(?:[89][0-9]|100)\+?)?"
_SCORE = re.compile(
    rf"""[(\[]?(?<![\w.,/'])(?:
        (?:{_CRITIC}\s*:?\s*)?(?:{_POINTS}\s*(?:/\s*100|pts?|points?|punkte?|puntos|punti)|1[0-9](?:[.,]5)?\+?\s*/\s*20)
        (?:\s*{_CRITIC})?
      | {_CRITIC}\s*:?\s*{_POINTS}
      | {_POINTS}\s*{_CRITIC}
    )(?![\w,]|\.[0-9])[)\]]?""",
    re.VERBOSE,
)
_FOOTNOTE = str.maketrans("", "", "¹²³⁴⁵⁶⁷⁸⁹⁰†‡®™©")
_YEAR = re.compile(r"(?<![\w.,/'])(1[89][0-9]{2}|20[0-9]{2})(?![\w/]|[.,][0-9])")
_NON_VINTAGE = re.compile(r"(?<!\w)(?:n\.v\.?|n/v|nv|non vintage|non millesime|sans annee)(?!\w)")
_WORD = re.compile(r"[^\W_]+(?:'[^\W_]+)?")


@dataclass(frozen=True, slots=True)
class Vintage:
    """A year, or None for a non-vintage wine (NV)."""

    year: int | None


@dataclass(frozen=True, slots=True)
class Title:
    """The parts of a title. `vintage` and `packing` are None if the title does not have them."""

    name: str
    vintage: Vintage | None
    packing: Packing | None


class UnclearVintageError(Exception):
    """The text has several years, or something else than a vintage."""


def read_vintage(text: str) -> Vintage | None:
    """Reads a vintage field. Returns None if the vintage is unknown. Raises UnclearVintageError."""
    folded = " ".join(fold(text).split())
    if folded in UNKNOWN_WORDS:
        return None
    if folded in NON_VINTAGE_WORDS:
        return Vintage(None)
    found = _YEAR_AS_NUMBER.fullmatch(folded)
    year = int(found[1] + found[2]) if found else 0
    if year == 9999:
        return None
    if year == 1001:
        return Vintage(None)
    if not EARLIEST_VINTAGE <= year <= LATEST_VINTAGE:
        raise UnclearVintageError("This is not a vintage.")
    return Vintage(year)


def read_title(text: str) -> Title:
    """Splits a title. Raises UnclearVintageError or UnclearSizeError."""
    packing, rest = find_packing(text.translate(_FOOTNOTE))
    rest = _SCORE.sub(" ", rest)
    years = {int(year) for year in _YEAR.findall(rest)}
    is_non_vintage = bool(_NON_VINTAGE.search(rest))
    if len(years) + is_non_vintage > 1:
        raise UnclearVintageError("There is more than one vintage.")
    vintage = Vintage(years.pop()) if years else Vintage(None) if is_non_vintage else None
    return Title(comparable(_NON_VINTAGE.sub(" ", _YEAR.sub(" ", rest))), vintage, packing)


def comparable(name: str) -> str:
    """Normalizes a name for comparison: “Ch. Saint-Émilion & Fils” becomes “chateau saint emilion et fils”."""
    words = _WORD.findall(fold(name).replace("&", " et "))
    return " ".join(ABBREVIATED.get(word, word) for word in words)


def sort_options(options: Iterable[str]) -> tuple[str, str, list[str]]:
    """Returns the size and the vintage among a product's options, and the others, which belong to its name."""
    size, vintage, rest = "", "", []
    for option in options:
        if not size and _can_read(read_packing, option):
            size = option
        elif not vintage and _can_read(read_vintage, option):
            vintage = option
        else:
            rest.append(option)
    return size, vintage, rest


def _can_read(read: Callable[[str], object], text: str) -> bool:
    try:
        return read(text) is not None
    except (UnclearSizeError, UnclearVintageError):
        return False


# --- Codes ------------------------------------------------------------------------------------------------------

LWIN_NON_VINTAGE = 1000


class InvalidCodeError(Exception):
    """The text is not a valid code. The message gives the reason."""


@dataclass(frozen=True, slots=True)
class Lwin:
    """The seven digits of the wine, and what longer forms add."""

    wine: str
    vintage: Vintage | None = None
    packing: Packing | None = None


def read_gtin(text: str) -> str:
    """Returns a GTIN-8, -12, -13 or -14 as 14 digits. Raises InvalidCodeError."""
    digits = re.sub(r"[ -]", "", text)
    if not re.fullmatch(r"[0-9]{8}|[0-9]{12,14}", digits):
        raise InvalidCodeError("A GTIN must have 8, 12, 13 or 14 digits.")
    padded = digits.zfill(14)
    total = sum(int(digit) * (3 if place % 2 == 0 else 1) for place, digit in enumerate(padded[:-1]))
    if (total + int(padded[-1])) % 10:
        raise InvalidCodeError("The GTIN's check digit is wrong.")
    if not int(padded):
        raise InvalidCodeError("A GTIN cannot be all zeros.")
    return padded


def read_lwin(text: str) -> Lwin:
    """Reads an LWIN of 7 digits, 11 (with vintage), 16 (with bottle) or 18 (with pack). Raises InvalidCodeError."""
    digits = re.sub(r"(?i)^lwin|[ -]", "", text.strip())
    if not re.fullmatch(r"[0-9]{7}|[0-9]{11}|[0-9]{16}|[0-9]{18}", digits):
        raise InvalidCodeError("An LWIN must have 7, 11, 16 or 18 digits.")
    wine, year, rest = digits[:7], digits[7:11], digits[11:]
    vintage = None
    if year:
        vintage = Vintage(None if int(year) == LWIN_NON_VINTAGE else int(year))
    packing = None
    if rest:
        pack, size_ml = int(rest[:-5] or "1"), int(rest[-5:])
        if not pack or not size_ml:
            raise InvalidCodeError("The LWIN has no bottle size.")
        packing = Packing(pack, size_ml)
    return Lwin(wine, vintage, packing)
