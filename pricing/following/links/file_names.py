"""Reads the name and type of a file from its address. Pure."""

from __future__ import annotations

from urllib.parse import parse_qsl, unquote, urlsplit

SPREADSHEET_FORMATS = ("xlsx", "xlsm", "xls", "ods", "csv", "tsv")
_SUFFIXES = tuple(f".{each}" for each in SPREADSHEET_FORMATS)


def is_spreadsheet(name: str) -> bool:
    return name.lower().endswith(_SUFFIXES)


def name_in_path(url: str) -> str:
    return unquote(urlsplit(url).path.rpartition("/")[2])


def find_spreadsheet_name(url: str) -> str:
    """Returns the spreadsheet that an address names, also as in `get.php?file=list.xlsx`, or an empty string."""
    in_query = [value.rpartition("/")[2] for _, value in parse_qsl(urlsplit(url).query)]
    return next(filter(is_spreadsheet, [*in_query, name_in_path(url)]), "")
