"""Reads the codes of a listing: GTIN (bar code) and LWIN (Liv-ex code). Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass

from pricing.names.bottle_sizes import KNOWN_ML, MAX_PACK, Packing
from pricing.names.details import EARLIEST_VINTAGE, LATEST_VINTAGE, Vintage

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
    if year and int(year) != LWIN_NON_VINTAGE and not EARLIEST_VINTAGE <= int(year) <= LATEST_VINTAGE:
        raise InvalidCodeError("The LWIN has no vintage.")
    if year:
        vintage = Vintage(None if int(year) == LWIN_NON_VINTAGE else int(year))
    packing = None
    if rest:
        pack, size_ml = int(rest[:-5] or "1"), int(rest[-5:])
        if not 1 <= pack <= MAX_PACK or not min(KNOWN_ML) <= size_ml <= max(KNOWN_ML):
            raise InvalidCodeError("The LWIN has no bottle size.")
        packing = Packing(pack, size_ml)
    return Lwin(wine, vintage, packing)
