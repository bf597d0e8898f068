"""Corrects misspelled words by the words that occur in wines."""

from __future__ import annotations

from collections.abc import Iterable

from rapidfuzz import process
from rapidfuzz.distance import OSA

from jobs.lib.database import fetch_tuples

MIN_CORRECTED_LENGTH = 4  # many shorter words differ by only one letter
MAX_CORRECTED_LENGTH = 24
MAX_CORRECTIONS = 4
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


def find_corrections(words: Iterable[str]) -> dict[str, str]:
    """Returns the most likely spelling of unknown words: 1 query, and 1 or 2 for each of the first ones."""
    corrections = {}
    for (word,) in fetch_tuples(FIND_UNKNOWN_WORDS, [list(filter(is_correctable, words))])[:MAX_CORRECTIONS]:
        all_parts = parts(word)
        # One typo is more likely, and few words share a deletion. Very many share a trigram.
        for typos, any_of in ((1, _deletions(word)), (2, all_parts))[: _max_typos(word)]:
            lengths = {"low": len(word) - typos, "high": len(word) + typos}
            values = {**lengths, "any_of": any_of, "parts": all_parts, "limit": MAX_CANDIDATES}
            candidates = [candidate for (candidate,) in fetch_tuples(FIND_SIMILAR_WORDS, values)]
            if best := process.extractOne(word, candidates, scorer=OSA.distance, score_cutoff=typos):
                corrections[word] = best[0]
                break
    return corrections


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


def _max_typos(word: str) -> int:
    """Returns how many letters may differ from the corrected word."""
    return 1 if len(word) < 7 else 2
