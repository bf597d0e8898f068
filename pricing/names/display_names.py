"""Names a wine's producer once: names from shops mostly include it, and hand-made ones often do not. Pure."""

from __future__ import annotations

from functools import lru_cache

from pricing.names.vocabulary import Term, WordKind, find_terms, spell_words


@lru_cache(maxsize=10_000)
def missing_producer(name: str, producer: str) -> str:
    """Returns the producer, or "" if the name already says whose wine it is.

    Only a producer's own words count, not “Château” or a place. The name must have the first of them (“Carruades de
    Lafite”), or begin with any. A producer without own words, like Château Margaux, must be there with two others.
    """
    in_name, in_producer = _read(name), _read(producer)
    own = _own_words(in_producer)
    has_start = set(own[:1] or in_producer[:2]) <= set(in_name)
    begins_with_one = not set(_own_words(in_name)[:1]).isdisjoint(own)
    return "" if has_start or begins_with_one else producer


def with_producer(name: str, producer: str) -> str:
    """Returns a name that stands alone in a line: “Raveneau Les Clos”, “Louis Jadot Chablis”."""
    return f"{missing_producer(name, producer)} {name}".lstrip()


def _read(text: str) -> list[Term | str]:
    """Returns the known terms and the other words of a text, without particles and initials."""
    words = spell_words(text)
    return [
        term or words[start]
        for start, _, term in find_terms(words)
        if (term.kind is not WordKind.PARTICLE if term else len(words[start]) > 1)
    ]


def _own_words(parts: list[Term | str]) -> list[Term | str]:
    return [part for part in parts if isinstance(part, str)]
