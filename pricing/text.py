"""Normalizes texts and splits them into words. Pure.

Words have only letters and digits, so a query can never contain an operator.
"""

from __future__ import annotations

import re
import unicodedata

# Letters that Unicode does not decompose, and signs.
_REPLACEMENTS = str.maketrans(
    {
        **{"ø": "o", "Ø": "o", "ł": "l", "Ł": "l", "đ": "d", "Đ": "d", "ı": "i"},
        **{"œ": "oe", "Œ": "oe", "æ": "ae", "Æ": "ae", "ß": "ss"},
        **{"’": "'", "‘": "'", "-": " ", "–": " "},
    }
)
_MARK = re.compile("[\u0300-\u036f]")  # combining diacritical marks
MAX_WORD_LENGTH = 60
_WORD = re.compile(r"[^\W_]+")
_INITIALS = re.compile(r"\b[a-z](?:\.[a-z]\b)+")


def fold(text: str) -> str:
    """Removes case and accents, so that “Saint-Émilion” and “saint emilion” are equal."""
    if text.isascii():  # ten times faster
        return text.replace("-", " ").lower()
    decomposed = unicodedata.normalize("NFKD", text)
    letters = _MARK.sub("", decomposed)
    return letters.translate(_REPLACEMENTS).lower()


def words(text: str) -> list[str]:
    """Splits a text: “Ch. Léoville-Barton” becomes ch, leoville, barton."""
    return [word[:MAX_WORD_LENGTH] for word in _WORD.findall(fold(text))]


def join_initials(folded: str) -> str:
    """Turns “r.d.” into “rd.”."""
    return _INITIALS.sub(lambda found: found[0].replace(".", ""), folded) if "." in folded else folded


def is_text(cell: str) -> bool:
    """Returns whether a table's cell has words, and not a number, a code or a link."""
    return sum(map(str.isalpha, cell[:50])) >= 3 and "://" not in cell


def one_line(text: str) -> str:
    """Removes line ends, control characters and invisible marks (such as bidi), which could break headers and XML."""
    if not text.isprintable():
        text = "".join(char if char.isprintable() else " " for char in text)
    return " ".join(text.split())
