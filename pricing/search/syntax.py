"""Reads the operators of a search: “barolo or barbaresco”, “champagne -rosé”, “bordeaux 2015-2016”. Pure.

“Or” between two places, grapes, types, vintages or sizes offers a choice of these two. Anywhere else it separates whole
searches. Words in quotes are never operators.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import islice, takewhile
from typing import NamedTuple

from pricing.names.vocabulary import WordKind
from pricing.search import keywords
from pricing.search.keywords import MAX_SEARCH_LENGTH, MAX_TERMS, YEAR, SearchTerm, TermRole, read_search

MAX_TOKENS = 2 * MAX_TERMS  # phrases and operators
MAX_SHORT_RANGE = 30  # years: “2015-75 cl” is none
# The kinds of terms that describe a wine. All others may be part of a name.
KINDS_BY_MEANING = {
    **dict.fromkeys((WordKind.RED_GRAPE, WordKind.WHITE_GRAPE), "grape"),
    **dict.fromkeys((WordKind.TIER, WordKind.CLASS, WordKind.SWEETNESS, WordKind.OPTIONAL), "type"),
}
KINDS_BY_ROLE = {TermRole.ORIGIN: "place", TermRole.TYPE: "type", TermRole.VINTAGE: "vintage", TermRole.SIZE: "size"}
_TOKEN = re.compile(
    rf"""
      ["“„](?P<quoted>[^"“”]*)["“”]
    | \bbetween\ (?P<between>(?:{YEAR})\ and\ (?:{YEAR}))\b
    | \b(?:from\ )?(?P<range>(?:{YEAR})(?:\ ?(?:[-–—]|to)\ ?(?:{YEAR})|[-–][0-9]{{2}}))\b
    | (?<!\b[dl])(?<!\b[dl]['’`´]),?\ (?P<or>or)(?=\ )      # not “Côte d Or”
    | (?P<comma>,)(?=\ .*\ or\ )                            # “barolo, barbaresco or brunello”
    | (?<!\S)(?P<minus>[-–−])(?=[\w"“„])(?![^-]*\w-(?!\w))  # not “Riesling -Alte Reben-”
    """,
    re.VERBOSE | re.IGNORECASE,
)


@dataclass(frozen=True, slots=True)
class ParsedSearch:
    """A wine matches if it has all terms of any alternative, and none of the `excluded` phrases."""

    alternatives: Sequence[list[SearchTerm]] = ()
    excluded: Sequence[list[SearchTerm]] = ()

    @classmethod
    def of(cls, terms: list[SearchTerm]) -> ParsedSearch:
        return cls([terms] if terms else [])

    @property
    def terms(self) -> list[SearchTerm]:
        return [term for terms in (*self.alternatives, *self.excluded) for term in terms]

    @property
    def needs_all_terms(self) -> bool:
        return len(self.alternatives) <= 1 and not self.excluded

    @property
    def has_operators(self) -> bool:
        return not self.needs_all_terms or any(term.choices for term in self.terms)

    def query(self) -> str:
        """Returns a tsquery as text, or "" without terms."""
        wanted = " | ".join(map(keywords.query, self.alternatives))
        conditions = [f"({wanted})"] if wanted else []
        return " & ".join([*conditions, *map(_exclude, self.excluded)])

    def rank_queries(self) -> list[str]:
        """Returns tsqueries from the best results to all."""
        if self.needs_all_terms:
            return keywords.rank_queries(self.terms) if self.terms else []
        found = self.query()
        best = " | ".join(keywords.rank_queries(terms)[0] for terms in self.alternatives)
        return [f"({best}) & {found}", found] if best else [found]


class Operator(Enum):
    OR = "or "
    MINUS = "-"


class Phrase(NamedTuple):
    """The terms between operators. The first `attached` of them were typed as one: in quotes, or without a space."""

    terms: list[SearchTerm]
    attached: int
    typed: str


def parse_search(search: str) -> ParsedSearch:
    """Leaves out an operator that has nothing to apply to, and what `find_ignored` returns."""
    search = _tidy(search)
    alternatives: list[list[SearchTerm]] = []
    excluded: list[list[SearchTerm]] = []
    operator = None
    for token in islice(_read_tokens(search), MAX_TOKENS):
        if isinstance(token, Operator):
            operator = token
            continue
        terms = token.terms
        if operator is Operator.MINUS:
            count = _count_excluded(token) if alternatives else token.attached
            excluded.append(terms[:count])
            terms = terms[count:]
        if terms:
            _add(alternatives, terms, follows_or=operator is Operator.OR)
        operator = None
    parsed = ParsedSearch(_share_bottling(alternatives), excluded)
    return parsed if parsed.has_operators else ParsedSearch.of(read_search(search))


def find_ignored(search: str) -> str:
    """Returns the words that `parse_search` leaves out because a search is too long, or ""."""
    if not parse_search(search).has_operators:
        return _join(keywords.list_surplus_terms(search))

    tokens = list(_read_tokens(_tidy(search)))
    read, unread = tokens[:MAX_TOKENS], tokens[MAX_TOKENS:]
    if unread and read[-1] is Operator.MINUS:
        unread.insert(0, Operator.MINUS)
    surplus = [_join(keywords.list_surplus_terms(token.typed)) for token in read if isinstance(token, Phrase)]
    end = "".join(token.value if isinstance(token, Operator) else f"{token.typed} " for token in unread)
    return " ".join(filter(None, (*surplus, end.strip())))


def _tidy(search: str) -> str:
    return " ".join(search[:MAX_SEARCH_LENGTH].split())


def _join(terms: Sequence[SearchTerm]) -> str:
    return " ".join(term.typed for term in terms)


def without_operators(text: str) -> str:
    """Returns a search for all words of a text, such as the name “For Love or Money”."""
    if not parse_search(text).has_operators:
        return text
    terms = read_search(text)
    words = _join(terms)
    return words if parse_search(words) == ParsedSearch.of(terms) else f'"{words}"'


def _read_tokens(search: str) -> Iterator[Operator | Phrase]:
    done = 0
    matches = list(_TOKEN.finditer(search))
    has_or = any(found["or"] for found in matches)
    for found in matches:
        if (has_or or not found["comma"]) and (token := _read_token(found)):
            yield from _read_words(search[done : found.start()])
            yield token
            done = found.end()
    yield from _read_words(search[done:])


def _read_token(found: re.Match[str]) -> Operator | Phrase | None:
    if found["or"] or found["comma"]:
        return Operator.OR
    if found["minus"]:
        return Operator.MINUS
    if years := found["range"] or found["between"]:
        return _read_range(years)
    terms = read_search(found["quoted"])
    return Phrase(terms, attached=len(terms), typed=found["quoted"]) if terms else None


def _read_words(words: str) -> Iterator[Phrase]:
    if terms := read_search(words):
        first_word = words.split(maxsplit=1)[0]
        yield Phrase(terms, attached=max(len(read_search(first_word)), 1), typed=words.strip())


def _read_range(years: str) -> Phrase | None:
    start, end = map(int, re.findall("[0-9]+", years))
    if end < 100:
        end = start + (end - start) % 100
        if end - start > MAX_SHORT_RANGE:
            return None
    start, end = sorted((start, end))
    vintages = tuple(SearchTerm((str(year),), TermRole.VINTAGE) for year in range(start, end + 1))
    term = SearchTerm((str(start), "to", str(end)), TermRole.VINTAGE, choices=vintages)
    return Phrase([term], attached=1, typed=years)


def _count_excluded(phrase: Phrase) -> int:
    """Returns how many terms of a phrase its minus excludes.

    A minus takes a whole name: “champagne -veuve clicquot”.
    """
    name = list(takewhile(lambda term: not _kind(term), phrase.terms))
    lacks_place = bool(name) and name[-1].role is TermRole.ESTATE  # “Château Margaux”
    return max(phrase.attached, len(name) + 1 if lacks_place else len(name))


def _add(alternatives: list[list[SearchTerm]], terms: list[SearchTerm], *, follows_or: bool) -> None:
    if alternatives and not follows_or:
        alternatives[-1] += terms
    elif alternatives and _kind(terms[0]) and _kind(terms[0]) == _kind(alternatives[-1][-1]):
        before = alternatives[-1].pop()
        alternatives[-1] += [_either(before, terms[0]), *terms[1:]]
    else:
        alternatives.append(terms)


def _kind(term: SearchTerm) -> str | None:
    meaning = term.each_choice[0].meaning
    if meaning and meaning.kind in KINDS_BY_MEANING:
        return KINDS_BY_MEANING[meaning.kind]
    return KINDS_BY_ROLE.get(term.role)


def _either(one: SearchTerm, other: SearchTerm) -> SearchTerm:
    return SearchTerm((*one.words, "or", *other.words), one.role, choices=one.each_choice + other.each_choice)


def _share_bottling(alternatives: list[list[SearchTerm]]) -> list[list[SearchTerm]]:
    """Adds a vintage or size at either end to each alternative that has none: “lafite or latour 2010”."""
    if len(alternatives) < 2:
        return alternatives
    ends = (alternatives[0], reversed(alternatives[-1]))
    shared = [term for end in ends for term in takewhile(lambda term: term.role in keywords.BOTTLING_ROLES, end)]
    completed = []
    for terms in alternatives:
        roles = {term.role for term in terms}
        completed.append(terms + [term for term in shared if term.role not in roles])
    return completed


def _exclude(phrase: Sequence[SearchTerm]) -> str:
    """Returns the tsquery that excludes a phrase. Only whole words are excluded: “-mont” keeps Montrose."""
    words = " & ".join(term.query(whole=True) for term in keywords.required(phrase))
    return f"!({words})"
