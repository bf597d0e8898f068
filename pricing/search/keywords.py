"""Splits a search, or a wine's title, into terms, and builds the text queries that find them. Pure.

A term matches by its words or by its tag, which all words of one meaning share: Shiraz and Syrah, Magnum and 1.5 l.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum, auto
from functools import lru_cache

from pricing import text
from pricing.names import vocabulary
from pricing.names.bottle_sizes import UnclearSizeError, read_packing
from pricing.names.vocabulary import WordKind
from pricing.search.adjectives import PLACE_ADJECTIVES

MAX_SEARCH_LENGTH = 1_000  # as much as a search box takes, into which people also paste addresses
MAX_TERMS = 24
NAME_MARK, TAG_MARK = "=", "#"  # no word can contain them
NICKNAMES = {"claret": ("red", "Bordeaux"), "bubbly": ("sparkling",), "fizz": ("sparkling",)}
NARROWER_THAN_MEANING = {("orange", "wine")}  # it is matched as white, but few white wines are orange
SHOPPING_WORDS = {"buy", "best", "good", "cheap", "price", "for"}
YEAR = "1[89][0-9]{2}|20[0-9]{2}"
_VINTAGE = re.compile(f"{YEAR}|nv")
_MEASURE = re.compile(
    r"""(?<![\w.,])(?:
        (?:[0-9]{1,2}\ ?x\ ?)?(?P<size>[0-9]{1,5}(?:[.,][0-9]{1,3})?\ ?(?:[mcd]?l|ltr?|lit(?:re|er)s?))
      | (?P<age>[0-9]{1,3})\ ?(?:(?:years?|yrs?)(?:\ old)?|yo|ans|anos|anni|jahre|ar)
    )(?![\w'`´])""",
    re.VERBOSE,
)
_CODE = re.compile(r"[0-9]{7,18}")
_SPACED_BARCODE = re.compile(r"[0-9](?: ?[0-9]){7,13}")
_POSSESSIVE = re.compile(r"['`´]s$")


class TermRole(StrEnum):
    OWN = auto()  # not in the vocabulary, so probably part of a name
    ORIGIN = auto()  # a place or a grape
    TYPE = auto()  # a colour or a style
    DETAIL = auto()
    VINTAGE = auto()
    SIZE = auto()
    CODE = auto()
    ESTATE = auto()
    FILLER = auto()


ROLES = {
    **dict.fromkeys((WordKind.PLACE, WordKind.RED_GRAPE, WordKind.WHITE_GRAPE), TermRole.ORIGIN),
    **dict.fromkeys((WordKind.COLOUR, WordKind.STYLE), TermRole.TYPE),
    **dict.fromkeys(
        (WordKind.PARTICLE, WordKind.FILLER, WordKind.WINE, WordKind.PACKAGING, WordKind.PROMOTION), TermRole.FILLER
    ),
    WordKind.ESTATE: TermRole.ESTATE,
}
BOTTLING_ROLES = {TermRole.VINTAGE, TermRole.SIZE}


@dataclass(frozen=True, slots=True)
class SearchTerm:
    """A word or phrase. A wine matches if it has all `words`, or all `lexemes`.

    With `choices`, as for “red or white” or a range of years, it has to match any of these instead.
    """

    words: tuple[str, ...]
    role: TermRole
    lexemes: tuple[str, ...] = ()
    may_be_prefix: bool = False
    meaning: vocabulary.Term | None = None
    choices: tuple[SearchTerm, ...] = ()

    @property
    def typed(self) -> str:
        return " ".join(self.words)

    @property
    def each_choice(self) -> tuple[SearchTerm, ...]:
        return self.choices or (self,)

    def query(self, *, whole: bool = False, weights: str = "") -> str:
        """Returns a tsquery as text."""
        if self.choices:
            return _any(choice.query(whole=whole, weights=weights) for choice in self.choices)
        typed = _all(self.words, f"{'*' if self.may_be_prefix and not whole else ''}{weights}")
        return f"({typed} | {_all(self.lexemes, weights)})" if self.lexemes else typed

    def name_query(self, *, whole: bool) -> str:
        """Returns a tsquery for the words of a name. Sizes are not part of names."""
        if self.choices:
            return _any(choice.name_query(whole=whole) for choice in self.choices)
        if self.role is TermRole.SIZE:
            return self.query()
        is_prefix = self.may_be_prefix and (not whole or len(self.typed) == 1)
        return _all((NAME_MARK + word for word in self.words), "*" if is_prefix else "")


def read_search(search: str) -> list[SearchTerm]:
    """Returns the terms of a search, up to its limits. A last letter begins a word, as in “dom p”."""
    terms = _read_distinct_terms(search)[:MAX_TERMS]
    if any(term.role is TermRole.CODE for term in terms):
        return [term for term in terms if term.words not in {("lwin",), ("ean",), ("gtin",), ("upc",)}]
    if len(terms) > 1 and len(letter := terms[-1].typed) == 1 and letter.isalpha():
        terms[-1] = SearchTerm((letter,), TermRole.DETAIL, may_be_prefix=True)
    return terms


def list_surplus_terms(search: str) -> list[SearchTerm]:
    """Returns the terms that `read_search` leaves out."""
    return _read_distinct_terms(search)[MAX_TERMS:]


def _read_distinct_terms(search: str) -> list[SearchTerm]:
    search = search[:MAX_SEARCH_LENGTH]
    if _SPACED_BARCODE.fullmatch(spaced := text.fold(search).strip()) and not all(map(_is_vintage, spaced.split())):
        search = spaced.replace(" ", "")
    return list(dict.fromkeys(read_terms(search)))


def read_terms(title: str) -> Iterator[SearchTerm]:
    folded, done = text.join_initials(text.fold(title)), 0
    for found in _MEASURE.finditer(folded):
        yield from _read_words(vocabulary.WORD.findall(folded, done, found.start()))
        done = found.end()
        if found["age"]:
            yield SearchTerm((found["age"], "years"), TermRole.DETAIL, (tag(f"{found['age']} years"),))
        elif size := _read_size(found["size"]):
            yield SearchTerm((f"{size}ml",), TermRole.SIZE, (size_tag(size),))
        else:
            yield SearchTerm(tuple(text.words(found["size"])), TermRole.SIZE)
    yield from _read_words(vocabulary.WORD.findall(folded, done))


def _read_words(written: list[str]) -> Iterator[SearchTerm]:
    words = [_POSSESSIVE.sub("", word)[: text.MAX_WORD_LENGTH] for word in written]
    done = 0
    for start, end, meaning in vocabulary.find_terms([vocabulary.spell(word) for word in written]):
        if start < done:
            continue
        pair = words[start : start + 2]
        if not meaning and len(pair) == 2 and _names_size(pair[1]) and (size := _names_size(" ".join(pair))):
            done = start + 2  # “double magnum”, “half bottle”
            yield SearchTerm(tuple(pair), TermRole.SIZE, (size_tag(size),))
        else:
            yield _read_phrase(tuple(words[start:end]), meaning)


@lru_cache(maxsize=20_000)
def _read_phrase(words: tuple[str, ...], meaning: vocabulary.Term | None) -> SearchTerm:
    word, spelled = words[0], vocabulary.spell(words[0])
    if len(words) == 1 and spelled in NICKNAMES:
        return SearchTerm(words, TermRole.TYPE, tuple(map(tag, NICKNAMES[spelled])))
    if words in NARROWER_THAN_MEANING:
        return SearchTerm(words[:1], TermRole.TYPE, meaning=meaning)
    if meaning:
        role = ROLES.get(meaning.kind, TermRole.DETAIL)
        # “Mont” may begin Montrose, but “Port” does not begin Portugal. Whole words are also found faster.
        may_be_prefix = role in {TermRole.DETAIL, TermRole.ESTATE} and len(words) == 1 and 2 < len(word) < 6
        return SearchTerm(words, role, () if role is TermRole.FILLER else (tag(meaning.value),), may_be_prefix, meaning)
    if word in PLACE_ADJECTIVES:
        return SearchTerm(words, TermRole.ORIGIN, (tag(PLACE_ADJECTIVES[word]),), may_be_prefix=True)
    if spelled in SHOPPING_WORDS:
        return SearchTerm(words, TermRole.FILLER)
    if _is_vintage(word):
        return SearchTerm(words, TermRole.VINTAGE)
    if _CODE.fullmatch(word):
        return SearchTerm(words, TermRole.CODE, (code_tag(word),))
    if size := _names_size(word):
        return SearchTerm(words, TermRole.SIZE, (size_tag(size),))
    role = TermRole.OWN if len(word) > 2 and not word.isdigit() else TermRole.DETAIL
    # A single letter, or 16 for 2016, is complete.
    return SearchTerm(words, role, (spelled,) if spelled != word else (), len(word) > (2 if word.isdigit() else 1))


def _is_vintage(word: str) -> bool:
    return bool(_VINTAGE.fullmatch(word))


def _names_size(words: str) -> int | None:
    return None if words[0].isdigit() else _read_size(words)


@lru_cache(maxsize=20_000)
def _read_size(words: str) -> int | None:
    try:
        packing = read_packing(words)
    except UnclearSizeError:
        return None
    return packing.size_ml if packing.pack == 1 else None


@lru_cache(maxsize=5_000)
def tag(meaning: str) -> str:
    return TAG_MARK + "_".join(text.words(meaning))


def size_tag(size_ml: int) -> str:
    return f"{TAG_MARK}{size_ml}ml"


def code_tag(code: str) -> str:
    """Returns the tag of a barcode or LWIN. The lengths of a barcode differ only in their leading zeros."""
    return f"{TAG_MARK}{code.lstrip('0')}"


def title_tag(terms: Sequence[SearchTerm]) -> str:
    """Returns a tag that titles share if they differ only in order, spelling, vintage, size and minor words."""
    named = [term for term in terms if term.role not in BOTTLING_ROLES]
    if any(term.role is TermRole.OWN for term in named):
        named = required(named)
    meanings = sorted({" ".join(term.lexemes or term.words) for term in named})
    return TAG_MARK * 2 + hashlib.blake2s(" ".join(meanings).encode(), digest_size=5).hexdigest()


def required(terms: Sequence[SearchTerm]) -> list[SearchTerm]:
    """Leaves out the words that shops leave out. “Château” stays if the rest is only a place, such as Margaux."""
    roles = {term.role for term in terms}
    if TermRole.OWN in roles:
        minor = {TermRole.FILLER, TermRole.ESTATE}
    else:
        minor = {TermRole.FILLER} if roles - {TermRole.FILLER, TermRole.ESTATE, TermRole.DETAIL} else set()
    return [term for term in terms if term.role not in minor]


def query(terms: Sequence[SearchTerm], *, weights: str = "") -> str:
    """Returns a tsquery as text: every term or its beginning, or else every required term as a whole word."""
    everything = " & ".join(term.query(weights=weights) for term in terms)
    if len(needed := required(terms)) == len(terms):
        return everything
    return f"({everything} | {' & '.join(term.query(whole=True, weights=weights) for term in needed)})"


def rank_queries(terms: Sequence[SearchTerm]) -> list[str]:
    """Returns tsqueries from the best results to all: a title, words of the name, their beginnings, any match."""
    found = query(terms)
    in_name = [" & ".join(term.name_query(whole=whole) for term in terms) for whole in (True, False)]
    # A grape or place is no title: “Spätburgunder” would find the wines called “Pinot Nero” first.
    is_kind = all(term.role in {TermRole.ORIGIN, TermRole.TYPE} for term in terms)
    as_title = [] if is_kind else [f"'{title_tag(terms)}' & {found}"]
    return list(dict.fromkeys((*as_title, *in_name, found)))


def _all(lexemes: Iterable[str], flags: str) -> str:
    return " & ".join(f"'{lexeme}':{flags}" if flags else f"'{lexeme}'" for lexeme in lexemes)


def _any(queries: Iterable[str]) -> str:
    return f"({' | '.join(queries)})"
