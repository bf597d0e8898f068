"""Corrects misspelled words by the words that occur in wines."""

from __future__ import annotations

from collections.abc import Iterable

from rapidfuzz import process
from rapidfuzz.distance import OSA

from jobs.lib.database import fetch_tuples

MIN_CORRECTED_LENGTH = 4  # many shorter words differ by only one letter
MAX_CORRECTED_LENGTH = 24
MIN_LENGTH_FOR_TWO_TYPOS = 7
MIN_PART_LENGTH = 2  # of a word that is typed as one with another: “La Crema”
MAX_CORRECTIONS = 4
USUAL_FACTOR = 3  # how many times as many wines the usual spelling of a word has
MAX_COUNTED = 100
MAX_CANDIDATES = 50  # words that are compared with a misspelled one

# Words that no wine's word begins with.
FIND_UNKNOWN_WORDS = """
SELECT q.word FROM unnest(%s::text[]) AS q (word) WHERE NOT EXISTS (
    SELECT FROM pricing_searchword s WHERE s.word ~>=~ q.word AND s.word ~<~ (q.word || chr(1114111)))
"""
FIND_SIMILAR_WORDS = """
SELECT word FROM pricing_searchword WHERE parts && %(any_of)s AND length(word) BETWEEN %(low)s AND %(high)s
ORDER BY (SELECT count(*) FROM unnest(parts) AS p (part) WHERE p.part = ANY(%(parts)s)) DESC, word LIMIT %(limit)s
"""
COUNT_WINES = """
SELECT query, (SELECT count(*) FROM (SELECT FROM pricing_winedocument WHERE words @@ query::tsquery LIMIT %s) AS wines)
FROM unnest(%s::text[]) AS query
"""


def find_corrections(words: Iterable[str]) -> dict[str, str]:
    """Returns the most likely spelling of unknown words: 1 query, and up to 3 for each of the first ones."""
    corrections = {}
    for (word,) in fetch_tuples(FIND_UNKNOWN_WORDS, [list(filter(is_correctable, words))])[:MAX_CORRECTIONS]:
        # One typo is more likely, and few words share a deletion. Very many share a trigram.
        corrected = _find_similar(word, typos=1) or _split(word)
        if not corrected and len(word) >= MIN_LENGTH_FOR_TWO_TYPOS:
            corrected = _find_similar(word, typos=2)
        if corrected:
            corrections[word] = corrected
    return corrections


def find_usual_spelling(word: str) -> str:
    """Returns a similar word that far more wines have, or "": 2 queries. A shop may have made the same typo."""
    similar = _list_similar(word, typos=1) if is_correctable(word) else []
    others = [other for other in similar if OSA.distance(word, other) == 1]
    if not others:
        return ""
    counts: dict[str, int] = dict(fetch_tuples(COUNT_WINES, [MAX_COUNTED, [word, *others]]))
    usual = max(others, key=counts.__getitem__)
    return usual if counts[usual] >= USUAL_FACTOR * max(counts[word], 1) else ""


def _find_similar(word: str, *, typos: int) -> str:
    best = process.extractOne(word, _list_similar(word, typos=typos), scorer=OSA.distance, score_cutoff=typos)
    return best[0] if best else ""


def _list_similar(word: str, *, typos: int) -> list[str]:
    all_parts = parts(word)
    values = {
        "low": len(word) - typos,
        "high": len(word) + typos,
        "any_of": _deletions(word) if typos == 1 else all_parts,
        "parts": all_parts,
        "limit": MAX_CANDIDATES,
    }
    return [candidate for (candidate,) in fetch_tuples(FIND_SIMILAR_WORDS, values)]


def _split(word: str) -> str:
    """Returns the two words that some wine has, if they were typed as one: “cloudybay”."""
    pairs = [(word[:at], word[at:]) for at in range(MIN_PART_LENGTH, len(word) - MIN_PART_LENGTH + 1)]
    queries = [f"'{first}' & '{second}'" for first, second in pairs]
    counts = dict(fetch_tuples(COUNT_WINES, [1, queries]))
    return next((" ".join(pair) for pair, query in zip(pairs, queries, strict=True) if counts[query]), "")


def is_correctable(word: str) -> bool:
    return MIN_CORRECTED_LENGTH <= len(word) <= MAX_CORRECTED_LENGTH and word.isalpha()


def parts(word: str) -> list[str]:
    """Returns the trigrams and the deletions of a word, which it shares with most of its misspellings.

    Two words that differ by one letter, or by two swapped letters, have at least one deletion in common.
    """
    padded = f" {word} "
    trigrams = {padded[at : at + 3] for at in range(len(padded) - 2)}
    return sorted(trigrams | set(_deletions(word)))


def _deletions(word: str) -> list[str]:
    """Returns the word, and the word without each one of its letters."""
    return sorted({word} | {word[:at] + word[at + 1 :] for at in range(len(word))})
