"""Corrects misspelled words by the words that occur in wines."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Sequence

from rapidfuzz import process
from rapidfuzz.distance import OSA

from jobs.lib.database import fetch_tuples
from pricing.names import vocabulary
from pricing.text import fold

MIN_CORRECTED_LENGTH = 4  # many shorter words differ by only one letter
MAX_CORRECTED_LENGTH = 24
MIN_LENGTH_FOR_TWO_TYPOS = 7
MIN_PART_LENGTH = 2  # of a word that is typed as one with another: “La Crema”
MAX_CORRECTIONS = 4
USUAL_FACTOR = 3  # how many times as many wines the usual spelling of a word has
MAX_COUNTED = 100
MAX_CANDIDATES = 50  # words that are compared with a misspelled one
# A word, and the one after a space or hyphen, which may begin the next pair.
_NEIGHBOURS = re.compile(rf"([^\W\d_]{{{MIN_PART_LENGTH},}})[ -]+(?=([^\W\d_]{{{MIN_PART_LENGTH},}}))")

# Words that no wine's word begins with.
FIND_UNKNOWN_WORDS = """
SELECT q.word FROM unnest(%s::text[]) AS q (word) WHERE NOT EXISTS (
    SELECT FROM pricing_searchword s WHERE s.word ~>=~ q.word AND s.word ~<~ (q.word || chr(1114111)))
"""
FIND_SIMILAR_WORDS = """
SELECT word FROM pricing_searchword WHERE parts && %(any_of)s AND length(word) BETWEEN %(low)s AND %(high)s
ORDER BY (SELECT count(*) FROM unnest(parts) AS p (part) WHERE p.part = ANY(%(parts)s)) DESC, word LIMIT %(limit)s
"""
# Words that are one of the pieces, or share a deletion. Deletions of three letters would find trigrams too.
FIND_MISREAD_WORDS = """
SELECT word FROM pricing_searchword WHERE word = ANY (%(pieces)s::text[])
UNION SELECT word FROM pricing_searchword WHERE parts && %(deletions)s::text[]
"""
COUNT_WINES = """
SELECT query, (SELECT count(*) FROM (SELECT FROM pricing_winedocument WHERE words @@ query::tsquery LIMIT %s) AS wines)
FROM unnest(%s::text[]) AS query
"""


def find_corrections(words: Iterable[str], list_own_words: Callable[[], set[str]] = set) -> dict[str, str]:
    """Returns the most likely spelling of unknown words: 1 query, and up to 3 for each of the first ones.

    The words of the reader's own wines come before the shops'. They are private, so they are never stored with those.
    """
    unknown = fetch_tuples(FIND_UNKNOWN_WORDS, [list(filter(is_correctable, words))])[:MAX_CORRECTIONS]
    own_words = list_own_words() if unknown else set()
    corrections = {}
    for (word,) in unknown:
        # One typo is more likely, and few words share a deletion. Very many share a trigram.
        corrected = _find_similar(word, own_words, typos=1) or _split(word, own_words)
        if not corrected and len(word) >= MIN_LENGTH_FOR_TWO_TYPOS:
            corrected = _find_similar(word, own_words, typos=2)
        if corrected:
            corrections[word] = corrected
    return corrections


def join_parted_words(text: str, suspects: Collection[str]) -> str:
    """Joins a suspect word to its neighbour if they are one word of the vocabulary: “chateau neuf”."""

    def join(pair: re.Match[str]) -> str:
        first, second = pair.groups()
        is_suspect = fold(first) in suspects or fold(second) in suspects
        return first if is_suspect and vocabulary.list_terms(first + second) else pair[0]

    return _NEIGHBOURS.sub(join, text)


def find_usual_spelling(word: str) -> str:
    """Returns a similar word that far more wines have, or "": 2 queries. A shop may have made the same typo."""
    similar = _list_similar(word, typos=1) if is_correctable(word) else []
    others = [other for other in similar if OSA.distance(word, other) == 1]
    if not others:
        return ""
    counts = count_matches([word, *others], limit=MAX_COUNTED)
    usual = max(others, key=counts.__getitem__)
    return usual if counts[usual] >= USUAL_FACTOR * max(counts[word], 1) else ""


def find_misread(words: Collection[str]) -> list[str]:
    """Returns the words of wines that differ from one of these by a letter, or are inside one: 1 query."""
    pieces = {
        word[start:end]
        for word in words
        for start in range(len(word))
        for end in range(start + MIN_CORRECTED_LENGTH, min(start + MAX_CORRECTED_LENGTH, len(word)) + 1)
    }
    deletions = {part for word in filter(is_correctable, words) for part in _deletions(word) if len(part) > 3}
    rows = fetch_tuples(FIND_MISREAD_WORDS, {"pieces": sorted(pieces), "deletions": sorted(deletions)})
    return [word for (word,) in rows]


def count_matches(queries: Sequence[str], *, limit: int) -> dict[str, int]:
    """Returns how many wines each tsquery finds, up to the limit: 1 query."""
    return dict(fetch_tuples(COUNT_WINES, [limit, list(queries)]))


def count_wines(words: Collection[str], *, limit: int) -> dict[str, int]:
    """Returns how many wines have each folded word, up to the limit: 1 query."""
    counts = count_matches([f"'{word}'" for word in words], limit=limit)
    return {word: counts[f"'{word}'"] for word in words}


def _find_similar(word: str, own_words: set[str], *, typos: int) -> str:
    candidates = [*sorted(filter(is_correctable, own_words)), *_list_similar(word, typos=typos)]
    best = process.extractOne(word, candidates, scorer=OSA.distance, score_cutoff=typos)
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


def _split(word: str, own_words: set[str]) -> str:
    """Returns the two words that some wine has, if they were typed as one: “cloudybay”."""
    pairs = [(word[:at], word[at:]) for at in range(MIN_PART_LENGTH, len(word) - MIN_PART_LENGTH + 1)]
    if own_pair := next(filter(own_words.issuperset, pairs), None):
        return " ".join(own_pair)
    queries = [f"'{first}' & '{second}'" for first, second in pairs]
    counts = count_matches(queries, limit=1)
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
