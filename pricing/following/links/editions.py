"""Splits a link into what names its list and what changes with each edition: dates, versions and random keys. Pure."""

from __future__ import annotations

import re
import unicodedata
from dataclasses import dataclass
from urllib.parse import parse_qsl, unquote, urlsplit

from pricing.following.links.dates import DATE, compare_dates
from pricing.following.links.file_hosts import to_download_url
from pricing.following.links.file_names import find_spreadsheet_name

_KEY = " \N{OBJECT REPLACEMENT CHARACTER} "  # replaces a random key
_DATE_GAP = "\x00"  # replaces a date
_WORD = re.compile(rf"[^\W\d_]+|\d+|[/{_KEY.strip()}]")
_YEAR = re.compile(r"(?<![0-9])(?:19|20)[0-9]{2}(?![0-9])")
_YEAR_FOLDER = re.compile(r"(?<=/)20[0-9]{2}(?=/(?![01][0-9]/))")
# “v2”, “rev 3”, or the number that a server adds to a name that is taken: “list (1).xlsx”, but not “list-1.xlsx”.
_VERSION = re.compile(r"(?<![a-z])(?:v|ver|version|rev)[-_. =]?([0-9]+(?:\.[0-9]+)*)|\(([0-9]{1,2})\)(?=\.[a-z]+$)")
_COPY_AFTER_DATE = re.compile(rf"(?<={_DATE_GAP})-([0-9])(?=\.[a-z]+$)")  # WordPress's “list-feb-2026-1.xlsx”
_FILE_SIZE = re.compile(r"[0-9][0-9.,]* ?[km][bo]\b")
_HASH = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<![a-z0-9])(?=[0-9]*[a-f])[0-9a-f]{12,}(?![a-z0-9])")
# Parameters that sign an address or get it past caches.
_PASSING_PARAMETER = re.compile(
    r"(?:x-(?:amz|goog)-[\w-]+|\w*(?:token|nonce)|sig|signature|expires|s[et]|rlkey|refresh)=.*|(?:ts?|_)=[0-9]{10,}"
)


@dataclass(frozen=True, slots=True)
class Edition:
    """`address` and `text` are the words that all editions of a list share.

    `is_anonymous`: only a random key tells its address from that of any other file.
    """

    address: tuple[str, ...]
    text: tuple[str, ...]
    dates: tuple[str, ...]
    version: tuple[int, ...]
    is_anonymous: bool

    def is_same_list(self, other: Edition) -> bool:
        return (self.address, self.text) == (other.address, other.text)

    def resembles(self, other: Edition) -> bool:
        """Returns whether the addresses differ in nothing but numbers."""
        return _without_numbers(self.address) == _without_numbers(other.address)

    def is_after(self, other: Edition) -> bool:
        """Returns whether it is surely a later edition: by its dates, or else by its version."""
        orders = self._compare_dates(other)
        if all(order == {0} for order in orders):
            return self.version > other.version
        return {1} in orders and all(order & {0, 1} for order in orders)

    def is_before(self, other: Edition) -> bool:
        """Returns whether it may be an earlier edition, and nothing says that it is not."""
        orders = self._compare_dates(other)
        if all(order == {0} for order in orders):
            return self.version < other.version
        return any(-1 in order for order in orders) and {1} not in orders

    def _compare_dates(self, other: Edition) -> list[set[int]]:
        if len(self.dates) != len(other.dates):
            return [set()]
        return list(map(compare_dates, other.dates, self.dates))


def read_edition(url: str, text: str) -> Edition:
    parts = urlsplit(to_download_url(url))
    *folders, name = unquote(parts.path).split("/")
    path = "/".join(_KEY if _is_random(folder) else folder for folder in folders)
    marks = _Marks()
    address = [parts.netloc.lower(), *marks.take_from_folders(path), *marks.take(name)]
    for key, value in sorted(parse_qsl(parts.query, keep_blank_values=True)):
        if key.lower().endswith("id"):  # its digits are no date, and the next number may be any other file
            address += [key, _KEY.strip() if _is_random(value) and not value.isdigit() else value]
        elif not _PASSING_PARAMETER.fullmatch(f"{key}={value}".lower()):
            address += marks.take(f"{key}={value}")
    words = marks.take(_FILE_SIZE.sub(" ", text.lower()))
    is_anonymous = _KEY.strip() in address and not _has_telling_name(url)
    return Edition(tuple(address), tuple(words), tuple(marks.dates), tuple(marks.version), is_anonymous)


class _Marks:
    """Collects the dates and versions of a link's parts. Its methods return the remaining words."""

    def __init__(self) -> None:
        self.dates: list[str] = []
        self.version: list[int] = []

    def take(self, text: str) -> list[str]:
        text = _HASH.sub(_KEY, _simplify(text))
        text = _VERSION.sub(self._take_version, text)
        text = DATE.sub(self._take_date, text)
        return _WORD.findall(_COPY_AFTER_DATE.sub(self._take_version, text))

    def take_from_folders(self, path: str) -> list[str]:
        """Takes a folder whose whole name is a year too."""
        return self.take(_YEAR_FOLDER.sub(self._take_date, f"{path}/"))

    def _take_date(self, found: re.Match[str]) -> str:
        self.dates.append(found[0])
        return _DATE_GAP

    def _take_version(self, found: re.Match[str]) -> str:
        self.version += map(int, re.findall("[0-9]+", found[0]))
        return " "


def _is_random(name: str) -> bool:
    """Returns whether a folder's name is a key such as “x7k2m9qa” or “48213”, and not one such as “trade2026”."""
    if not re.fullmatch(r"[\w-]{4,}", name, re.ASCII):
        return False
    # People seldom change between letters and digits, or to a capital, within one word.
    changes = len(re.findall(r"[a-z](?=[A-Z0-9])|[A-Z](?=[0-9])|[0-9](?=[a-zA-Z])", name))
    if changes >= 8:
        return True
    if _YEAR.search(name) or DATE.search(name.lower()):
        return False
    if name.isdigit() or (name.isalnum() and len(name) >= 20 and changes):
        return True
    return changes >= 3 and not re.search("[a-z]{5}", name)


def _has_telling_name(url: str) -> bool:
    name = find_spreadsheet_name(url)
    return any(word.isalpha() for word in _Marks().take(name.rpartition(".")[0]))


def _simplify(text: str) -> str:
    """Removes case and accents."""
    return "".join(each for each in unicodedata.normalize("NFKD", text.lower()) if not unicodedata.combining(each))


def _without_numbers(words: tuple[str, ...]) -> list[str]:
    return [word for word in words if not word.isdigit()]
