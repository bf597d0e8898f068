"""Finds words in a normalized text, and removes them from the text as it is written. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable

from pricing.text import fold

Span = tuple[int, int]
_EMPTY_BRACKETS = re.compile(r"[(\[][^\w$€£¥]*[)\]]")
_SEPARATORS = re.compile(r"([,;|]|(?<= )[-–/])(?: ?[-–,;|/])+")
_AFTER_OPENING = re.compile(r"(?<=[(\[])[ ,;/–-]+")
_BEFORE_CLOSING = re.compile(r"[ ,;/–-]+(?=[)\]])")
_EDGES = " ,;:|/-–!*+"


class _Letters(dict[int, str]):
    """Normalizes each character to one character, so that positions in the result are those of the title."""

    def __missing__(self, code: int) -> str:
        self[code] = letter = "x" if chr(code) == "×" else fold(chr(code))[:1] or " "
        return letter


_LETTERS = _Letters()


def fold_in_place(text: str) -> str:
    """Normalizes a text without moving any character."""
    return text.replace("-", " ").lower() if text.isascii() else text.translate(_LETTERS)


def blank(text: str, spans: Iterable[Span]) -> str:
    for start, end in spans:
        text = text[:start] + " " * (end - start) + text[end:]
    return text


def remove(text: str, spans: Iterable[Span]) -> str:
    """Removes parts of a text, and the brackets and separators that belonged to them."""
    rest = " ".join(_EMPTY_BRACKETS.sub(" ", blank(text, spans)).split())
    if "(" in rest or "[" in rest:
        rest = _BEFORE_CLOSING.sub("", _AFTER_OPENING.sub("", rest))
    return _SEPARATORS.sub(r"\1", rest).replace(" ,", ",").strip(_EDGES)
