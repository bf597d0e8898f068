"""Normalizes texts for search and builds the search index's documents and queries. Pure.

Normalized text has only letters and digits, so a query can never contain an operator.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable, Sequence

# Letters that Unicode does not decompose, and signs.
_REPLACEMENTS = str.maketrans(
    {
        **{"ø": "o", "Ø": "o", "ł": "l", "Ł": "l", "đ": "d", "Đ": "d", "ı": "i"},
        **{"œ": "oe", "Œ": "oe", "æ": "ae", "Æ": "ae", "ß": "ss"},
        **{"’": "'", "‘": "'", "-": " ", "–": " "},
    }
)
FIRST_MARK, LAST_MARK = 0x300, 0x36F  # combining diacritical marks


def fold(text: str) -> str:
    """Removes case and accents, so that “Saint-Émilion” and “saint emilion” are equal."""
    if text.isascii():  # ten times faster
        return text.replace("-", " ").lower()
    decomposed = unicodedata.normalize("NFKD", text)
    letters = "".join(char for char in decomposed if not FIRST_MARK <= ord(char) <= LAST_MARK)
    return letters.translate(_REPLACEMENTS).lower()


MAX_SEARCH_LENGTH = 200
MAX_TERMS = 8
MAX_WORD_LENGTH = 60
NAME_MARK = "="  # marks words of a name; no search term can contain it
MAX_NAME_LENGTH = 120  # in the sort key, since an index entry holds at most 2,700 bytes
_WORD = re.compile(r"[^\W_]+")
ABBREVIATIONS = {"ch": "chateau", "dom": "domaine", "st": "saint", "ste": "sainte", "mt": "mont", "vyd": "vineyard"}
_SYNONYMS = ABBREVIATIONS | {long: short for short, long in ABBREVIATIONS.items()}


def words(text: str) -> list[str]:
    """Splits a text: “Ch. Léoville-Barton” becomes ch, leoville, barton."""
    return [word[:MAX_WORD_LENGTH] for word in _WORD.findall(fold(text))]


def search_terms(text: str) -> list[str]:
    """Returns the words of a search, up to its limits."""
    return words(text[:MAX_SEARCH_LENGTH])[:MAX_TERMS]


def vintage_words(vintage: int | None) -> list[str]:
    """Returns 2016 and 16 for 2016, and nv without a vintage."""
    return ["nv"] if vintage is None else [str(vintage), f"{vintage % 100:02d}"]


def vector(*, name: str, producer: str, vintage: int | None, places: str) -> str:
    """Returns a tsvector as text, with the weights A for name and vintage, B for the producer and C for places.

    Words of the name are included a second time with a mark, since the index has no weights.
    """
    weights: dict[str, str] = {}
    for weight, found in (
        ("A", [*words(name), *vintage_words(vintage)]),
        ("B", words(producer)),
        ("C", words(places)),
    ):
        for word in found:
            for each in (word, _SYNONYMS.get(word)):
                if each and weight not in weights.get(each, ""):
                    weights[each] = weights.get(each, "") + weight
    everywhere = [
        f"'{word}':" + ",".join(f"{position}{weight}" for position, weight in enumerate(found, 1))
        for word, found in weights.items()
    ]
    return " ".join([*everywhere, *(f"'{NAME_MARK}{word}'" for word, found in weights.items() if "A" in found)])


def query(terms: Iterable[str], *, weights: str = "", whole: bool = False, in_name: bool = False) -> str:
    """Returns a tsquery as text. Every term must occur, as a word or, unless `whole`, as the beginning of one."""
    mark = NAME_MARK if in_name else ""
    return " & ".join(f"'{mark}{term}':{'' if whole or not _may_be_prefix(term) else '*'}{weights}" for term in terms)


def _may_be_prefix(term: str) -> bool:
    """Returns whether a term can start a word, like “mont”. A single letter, or 16 for 2016, is complete."""
    return len(term) > (2 if term.isdigit() else 1)


def sort_key(*, name: str, vintage: int | None, size_ml: int, wine_id: str) -> str:
    """Returns a unique key that sorts wines by name, vintage and size when it is compared by bytes."""
    normalized = " ".join(fold(name)[:MAX_NAME_LENGTH].split())
    return f"{normalized}\t{vintage or 0:04d}\t{size_ml:05d}\t{wine_id}"


# --- Spelling correction ---------------------------------------------------------------------------------------

MIN_CORRECTED_LENGTH = 4  # many shorter words differ by only one letter
MAX_CORRECTED_LENGTH = 24


def is_correctable(word: str) -> bool:
    return MIN_CORRECTED_LENGTH <= len(word) <= MAX_CORRECTED_LENGTH and word.isalpha()


def parts(word: str) -> list[str]:
    """Returns the trigrams and the deletions of a word, which it shares with most of its misspellings.

    Two words that differ by one letter, or by two swapped letters, have at least one deletion in common.
    """
    padded = f" {word} "
    trigrams = {padded[at : at + 3] for at in range(len(padded) - 2)}
    return sorted(trigrams | set(deletions(word)))


def deletions(word: str) -> list[str]:
    """Returns the word, and the word without each one of its letters."""
    return sorted({word} | {word[:at] + word[at + 1 :] for at in range(len(word))})


def max_typos(word: str) -> int:
    """Returns how many letters may differ from the corrected word."""
    return 1 if len(word) < 7 else 2


def correct_spelling(terms: Sequence[str], corrections: dict[str, str]) -> str:
    return " ".join(corrections.get(term, term) for term in terms)
