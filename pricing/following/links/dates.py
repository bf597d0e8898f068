"""Finds the dates in the names of files and links, and compares them without knowing the merchant's country. Pure."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import date

MAX_DAYS_APART = 330  # names that are a year apart may be those of two vintages
MAX_MONTHS_AHEAD = 3  # of a month without a year; one that is further ahead may as well be in the past
# English, French, German, Italian and Spanish, without accents.
_MONTH_NAMES = (
    "jan january janvier januar gennaio enero",
    "feb february fevrier februar febbraio febrero",
    "mar march mars marz maerz marzo",
    "apr april avril aprile abril",
    "may mai maggio mayo",
    "jun june juin juni giugno junio",
    "jul july juillet juli luglio julio",
    "aug august aout agosto",
    "sep sept september septembre settembre septiembre",
    "oct october octobre oktober ottobre octubre",
    "nov november novembre noviembre",
    "dec december decembre dezember dicembre diciembre",
)
_MONTHS = {name: number for number, names in enumerate(_MONTH_NAMES, 1) for name in names.split()}
_NAME = rf"(?<![a-z])(?:{'|'.join(_MONTHS)})(?![a-z])"
_YEAR, _MONTH, _DAY = "20[0-9]{2}", "(?:0[1-9]|1[0-2])", "[0-3]?[0-9](?:st|nd|rd|th)?"
_GAP = "[-_./ ]"
# For text in lower case. A year alone is no date, since it may be a vintage.
DATE = re.compile(
    rf"""(?:
        (?<![0-9]){_DAY}\.?{_GAP}?{_NAME}(?:,?{_GAP}?(?:20)?[0-9]{{2}})?
      | {_NAME}(?:{_GAP}?{_DAY},?{_GAP}{_YEAR}|{_GAP}?(?:{_YEAR}|{_DAY}))?
      | (?<![0-9])(?:
            {_YEAR}{_GAP}{_MONTH}(?:{_GAP}[0-3][0-9])?(?!(?:{_GAP}[0-9]{{2}})?{_GAP}{_YEAR})
          | {_DAY}{_GAP}{_DAY}{_GAP}(?:20)?[0-9]{{2}}
          | {_MONTH}{_GAP}{_YEAR}
          | [0-9]{{8}} | [0-9]{{6}}
        )
    )(?![0-9])""",
    re.VERBOSE,
)
# The orders in which people write the day, the month (by number or Name) and the year (with two digits or as Year).
_ORDERS = ("Ymd", "dmY", "mdY", "ymd", "dmy", "mdy", "Ym", "mY", "dNY", "NdY", "dNy", "NY", "Ny", "dN", "Nd", "N")
_FIELDS = {
    "Y": "(?P<year>20[0-9]{2})",
    "y": "(?P<year>[0-9]{2})",
    "m": "(?P<month>[0-9]{2})",
    "N": "(?P<month>[a-z]+)",
    "d": "(?P<day>[0-9]{2})",
}
_READINGS = {order: re.compile(" ?".join(_FIELDS[field] for field in order)) for order in _ORDERS}
_LEAP_YEAR = 2000


def compare_dates(old: str, new: str) -> set[int]:
    """Returns a result for each way to read both dates: 1 if `new` is later, 0 if it is the same, -1 if it is earlier.

    “05-02-2026” and “02-03-2026” give both 1 and -1. A date that is far ahead gives no result.
    """
    if old == new:
        return {0}
    if re.fullmatch(_YEAR, old) and re.fullmatch(_YEAR, new):  # the folders of two years
        if new < old:
            return {-1}
        return {1} if int(new) == int(old) + 1 else set()
    results = set()
    for order, reading in _READINGS.items():
        first, second = _read_date(old, reading), _read_date(new, reading)
        if not first or not second:
            continue
        days = (second - first).days
        if "year" not in reading.groupindex and first.month != second.month:
            results.add(1 if (second.month - first.month) % 12 <= MAX_MONTHS_AHEAD else -1)
        elif abs(days) <= MAX_DAYS_APART or (days < 0 and "Y" in order):
            results.add((days > 0) - (days < 0))
    return results


def _read_date(text: str, reading: re.Pattern[str]) -> date | None:
    parts = [part.zfill(2) for part in re.findall(f"[0-9]+|{_NAME}", text)]
    if found := reading.fullmatch(" ".join(parts)):
        fields = found.groupdict()
        with suppress(ValueError):
            year = 2000 + int(fields.get("year", _LEAP_YEAR)) % 100
            return date(year, _MONTHS.get(fields["month"]) or int(fields["month"]), int(fields.get("day", 1)))
    return None
