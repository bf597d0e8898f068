"""Keeps a number apart from the words that its format adds, until we know its column. Pure.

“From” changes a price, but the “RP” of “RP 92” changes no rating. So a sheet's CSV has such a cell as it is shown, and
then the bare number between two marks.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from pricing.money.currency_marks import is_common_currency

NUMBER_MARK = "\ufdd0"  # Unicode reserves it for a program's own use
_MARKED_NUMBER = re.compile(f"{NUMBER_MARK}[^{NUMBER_MARK}]*{NUMBER_MARK}")
_TIMES = re.compile(r"[x×] ?[0-9]", re.IGNORECASE)
_DIGIT = re.compile(r"[0-9]")
WordsMatter = Callable[[str], bool]  # whether a format's words can change what a number means


def mark_number(shown: str, number: str) -> str:
    """Adds the bare number to a cell that shows it with other words than its currency."""
    if shown.isdigit() or not _DIGIT.search(shown):  # “00042” or “POA”
        return shown
    words = _remove_number(shown, number)
    if not words or is_common_currency(words):
        return shown
    return f"{shown}{NUMBER_MARK}{number}{NUMBER_MARK}"


def read_marked(cell: str, words_matter: WordsMatter, is_quantity: bool = False) -> str:
    """Returns a cell as it is shown, or its bare number if the words do not matter.

    A format gives “x 75cl” to any quantity, so that is kept apart: “3 x 75cl” would be read as a case of three.
    """
    shown, _, marked = cell.partition(NUMBER_MARK)
    number = marked.rstrip(NUMBER_MARK)
    if not number:
        return shown
    words = _remove_number(shown, number)
    if not words_matter(words):
        return number
    return f"{number} ({words})" if is_quantity and _TIMES.match(words) else shown


def as_shown(text: str) -> str:
    """Returns lines of a sheet without the bare numbers."""
    return _MARKED_NUMBER.sub("", text)


def _remove_number(shown: str, number: str) -> str:
    words = shown.split()
    if number in words:
        words.remove(number)
    return " ".join(words)
