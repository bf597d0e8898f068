"""Sorts the words of a wine's name, producer and category by their meaning. Pure.

>>> name = read_wine("E. Guigal Côte-Rôtie La Mouline", category="Vin rouge")
>>> sorted(name.words), sorted(name.given_names), sorted(name.places), name.colour
(['guigal', 'mouline'], ['e'], ['Côte-Rôtie'], 'red')
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from pricing.names.vocabulary import PLACES, WORD, WordKind, find_terms, list_terms, spell, spell_words

Words = frozenset[str]
NOTHING: Words = frozenset()
GRAPES = (WordKind.RED_GRAPE, WordKind.WHITE_GRAPE)
# Kinds that are words of a name like any other, if they occur in the name of a wine.
_AS_WORDS = frozenset(
    {WordKind.ACCESSORY, WordKind.OTHER_DRINK, WordKind.TRADER, WordKind.PACKAGING, WordKind.PROMOTION}
)
_MAY_BE_NAMES = frozenset({WordKind.PLACE, *GRAPES})
_SILENT = frozenset({WordKind.FILLER, WordKind.PARTICLE, WordKind.WINE})
_PHRASE_KINDS = frozenset({WordKind.PLACE, WordKind.CLASS, WordKind.TIER})
_SPARKLING = frozenset({"brut", "extra brut", "brut nature"})
_FORTIFIED = frozenset({"tawny", "LBV", "crusted", "fino", "manzanilla", "amontillado", "oloroso", "palo cortado"})
_SHERRY_AGES = frozenset(spell_words("VOS VORS"))
_AND = frozenset({"e", "y", "et", "and", "und"})
_AGE = frozenset({"year", "yr", "yo", "old", "yrs", "ans", "ano", "anni", "jahre", "ar", "vuotta"})
_INITIALS = re.compile(r"(?<![\w'’`´.])(?:[^\W\d_]\.\s?)+[^\W\d_](?:\.|(?![\w'’`´]))")
_CHOICE = re.compile(r"&| (?:and|und|et|e|y|en|og|och|ja) ")
_SEPARATOR = re.compile(r"[,;|(]| [-–/] ")


class Part(NamedTuple):
    """A word or known phrase of a text, and where it is. A word that tells wines apart has no `kind`, or is COMMON."""

    kind: WordKind | None
    value: str
    start: int
    end: int

    @property
    def is_word(self) -> bool:
        return self.kind is None or self.kind is WordKind.COMMON


class WineName(NamedTuple):
    """What a name, its producer and its category say about a wine. Words are spelled alike; unknown facts are empty."""

    words: Words  # of the title, that tell wines apart
    sequence: tuple[str, ...]  # the same in their order, with repeats
    producer: Words  # such words in the field for the producer
    common: Words  # those of both that many producers use
    given_names: Words  # and initials
    optional: Words
    spellings: Words  # every word of title and producer
    name_words: Words  # the same, but a place, class or tier counts only as a whole: “Grand Cru” has no “grand”
    estates: Words  # château, domaine
    places: Words  # in the title, without those that contain another one
    origins: Words  # the same, with the category's
    producer_places: Words  # Sicily for Vega Sicilia
    leading_place: str  # begins the producer's name, or else the title, and may be part of a brand: “Oakville Ranch”
    grapes: Words
    tiers: Words
    classes: Words
    sweetness: Words
    title_colours: Words
    stated_colour: str  # by the category, or else by the title
    colour: str  # or else the usual one of its grapes or place
    style: str  # sparkling, fortified or sweet
    groups: int  # how often the title's words begin anew after a place, grape or separator
    is_second_wine: bool  # named like “Echo de Lynch-Bages”
    has_year: bool

    @property
    def own_words(self) -> Words:
        """Returns the words that are not the producer's, as far as we know it."""
        return self.words - self.producer


class ShopCategory(NamedTuple):
    """What a shop's category says. It has a colour or style only if it names exactly one."""

    places: Words
    colour: str
    style: str
    kinds: frozenset[WordKind | None]


class _Producer(NamedTuple):
    """The words in the field for the producer, sorted like those of a WineName."""

    words: Words
    common: Words
    given_names: Words
    estates: Words
    places: Words
    leading_place: str
    spellings: Words


@lru_cache(maxsize=20_000)
def read_wine(name: str, *, producer: str = "", category: str = "", has_year: bool = False) -> WineName:
    """Reads a name without vintage and size, as `titles.clean_title` returns it."""
    if reordered := _put_estate_first(producer):
        name, producer = name.replace(producer, reordered), reordered
    parts, maker, stated = split_name(name), _read_producer(producer), read_category(category)
    found: dict[WordKind | None, list[str]] = {}
    for part in parts:
        found.setdefault(part.kind, []).append(part.value)

    def values(*kinds: WordKind | None) -> Words:
        words = NOTHING
        for kind in kinds:
            if kind in found:
                words = words.union(found[kind])
        return words

    places = _smallest(values(WordKind.PLACE))
    origins = _smallest(places | stated.places)
    details = values(WordKind.SWEETNESS, WordKind.TIER, WordKind.CLASS)
    style = _find_style(values(WordKind.STYLE), details, origins, stated.style)
    if "Pedro Ximénez" in values(WordKind.WHITE_GRAPE) and values(None) & _SHERRY_AGES:
        style = "fortified"  # the grape also makes dry white wine, and the letters alone can be a name
    title_colour = found.get(WordKind.COLOUR, [""])[-1]
    if title_colour == "red" and (style == "sparkling" or WordKind.WHITE_GRAPE in found):
        title_colour = ""  # a name, such as “Red Shoulder Ranch Chardonnay”
    # Shops file rosé Champagne with the white.
    stated_colour = "rose" if (style, title_colour) == ("sparkling", "rose") else stated.colour or title_colour
    spellings = maker.spellings.union(spell_words(name), *found.values())
    return WineName(
        words=values(None, WordKind.COMMON),
        sequence=tuple(part.value for part in parts if part.is_word),
        producer=maker.words,
        common=values(WordKind.COMMON) | maker.common,
        given_names=values(WordKind.GIVEN_NAME) | maker.given_names,
        optional=values(WordKind.OPTIONAL),
        spellings=spellings,
        name_words=maker.spellings.union(_spell_keeping_phrases(name, parts), *found.values()),
        estates=values(WordKind.ESTATE) or maker.estates,
        places=places,
        origins=origins,
        producer_places=maker.places,
        leading_place=maker.leading_place if maker.words else _find_leading_place(name, parts),
        grapes=values(*GRAPES),
        tiers=values(WordKind.TIER),
        classes=values(WordKind.CLASS) | {"grand cru" for place in places if PLACES[place].kind == "cru"},
        sweetness=values(WordKind.SWEETNESS) | ({"doux"} if "sweet" in spellings else NOTHING),
        title_colours=values(WordKind.COLOUR),
        stated_colour=stated_colour,
        colour=stated_colour or _usual_colour(found.keys(), origins, style),
        style=style,
        groups=len(find_groups(name, parts)),
        is_second_wine=any(before.is_word and part.kind is WordKind.PARTICLE for before, part in pairwise(parts)),
        has_year=has_year,
    )


@lru_cache(maxsize=2_000)
def _put_estate_first(producer: str) -> str:
    """Turns “Issan (Ch. d’)” into “Ch d Issan”, so that a place after it is no château. Returns "" for other names."""
    parts = [part for part in split_name(producer) if part.kind not in _SILENT]
    ending = next((part for part in reversed(parts) if part.value not in ("d", "l")), None)
    if ending is None or ending is parts[0] or ending.kind is not WordKind.ESTATE:
        return ""
    return " ".join((*WORD.findall(producer[ending.start :]), producer[: ending.start].rstrip(" ,([-–/")))


def _find_leading_place(text: str, parts: Sequence[Part]) -> str:
    """Returns the place that a text begins with, if a word follows at once. “Champagne Krug” only names its style."""
    match parts:
        case [place, word, *_] if place.kind is WordKind.PLACE and word.is_word:
            is_apart = PLACES[place.value].style or _SEPARATOR.search(text, place.end, word.start)
            return "" if is_apart else place.value
    return ""


def _spell_keeping_phrases(text: str, parts: Iterable[Part]) -> Iterator[str]:
    """Yields the words of a text. Those of one place, class or tier stay together."""
    end = 0
    for part in parts:
        if part.kind in _PHRASE_KINDS:
            yield from spell_words(text[end : part.start])
            yield " ".join(spell_words(text[part.start : part.end]))
            end = part.end
    yield from spell_words(text[end:])


@lru_cache(maxsize=2_000)
def read_category(category: str) -> ShopCategory:
    """Reads a list such as “Red wine, Rioja, Spain”. Its first part beats the others, which are often tags."""
    first, _, others = category.partition(",")
    in_first, in_others = list_terms(first), list_terms(others)
    terms = [*in_first, *in_others]

    def single(kind: WordKind) -> str:
        values = {term.value for term in in_first if term.kind is kind} or {t.value for t in terms if t.kind is kind}
        return values.pop() if len(values) == 1 else ""

    style, certain = single(WordKind.STYLE), terms
    if shared_style := _find_style_of_choice(first):
        style, certain = shared_style, list(in_others)
    places = frozenset(term.value for term in certain if term.kind is WordKind.PLACE)
    return ShopCategory(places, single(WordKind.COLOUR), style, frozenset(term.kind for term in terms))


def _find_style_of_choice(category: str) -> str:
    """Returns the style of “Port & Sherry” or “Champagne / Sparkling”, whose wines need not be from that place."""
    terms = [term for term in dict.fromkeys(list_terms(category)) if term.kind in (WordKind.PLACE, WordKind.STYLE)]
    styles = {PLACES[term.value].style if term.kind is WordKind.PLACE else term.value for term in terms}
    if len(terms) < 2 or len(styles) > 1:
        return ""
    # In “Sparkling > Champagne”, the place comes last and is meant.
    return styles.pop() if _CHOICE.search(category) or terms[-1].kind is WordKind.STYLE else ""


@lru_cache(maxsize=1_000)
def split_name(text: str) -> tuple[Part, ...]:
    """Returns the words and known phrases of a text, with the meaning that they have where they are."""
    text = _INITIALS.sub(_join_initials, text) if "." in text else text
    found = list(WORD.finditer(text))
    words = [spell(each[0]) for each in found]
    parts: list[Part] = []
    for start, end, term in find_terms(words):
        span = found[start].start(), found[end - 1].end()
        if term is None or term.kind in _AS_WORDS:
            parts.append(Part(None, " ".join(words[start:end]), *span))
        else:
            parts.append(Part(None if term.kind is WordKind.NAME else term.kind, term.value, *span))
    for at in reversed(range(len(parts))):
        parts[at] = _in_context(text, parts, at)
    return tuple(parts)


def find_groups(text: str, parts: Iterable[Part]) -> list[list[Part]]:
    """Returns the runs of words between places, grapes and separators, each with its estate and given names."""
    groups: list[list[Part]] = [[]]
    for part in parts:
        group = groups[-1]
        is_in_name = part.is_word or part.kind in (*_SILENT, WordKind.ESTATE, WordKind.GIVEN_NAME)
        if group and (not is_in_name or _SEPARATOR.search(text, group[-1].end, part.start)):
            groups.append([])
        if is_in_name:
            groups[-1].append(part)
    return [group for group in groups if any(part.is_word for part in group)]


@lru_cache(maxsize=2_000)
def _read_producer(producer: str) -> _Producer:
    parts = _split_producer(producer)

    def values(*kinds: WordKind | None) -> Words:
        return frozenset(part.value for part in parts if part.kind in kinds)

    return _Producer(
        words=values(None, WordKind.COMMON),
        common=values(WordKind.COMMON),
        given_names=values(WordKind.GIVEN_NAME),
        estates=values(WordKind.ESTATE),
        places=values(WordKind.PLACE),
        leading_place=_find_leading_place(producer, parts),
        spellings=frozenset((*spell_words(producer), *(part.value for part in parts))),
    )


def _split_producer(producer: str) -> tuple[Part, ...]:
    """Reads single letters as initials (“W & J Graham”), and known words as a name if there is no other (“Maison”)."""
    parts = split_name(producer)
    if not any(part.is_word for part in parts):
        return tuple(part if part.kind in _SILENT else _as_word(producer, part) for part in parts)
    return tuple(
        part._replace(kind=WordKind.GIVEN_NAME) if part.kind is None and len(part.value) == 1 else part
        for part in parts
    )


def _as_word(text: str, part: Part) -> Part:
    return part._replace(kind=None, value=" ".join(spell_words(text[part.start : part.end])))


def _join_initials(found: re.Match[str]) -> str:
    """Writes “G. D.” as “GD.”, without moving what follows."""
    return (re.sub(r"[.\s]", "", found[0]) + ".").ljust(len(found[0]))


def _in_context(text: str, parts: list[Part], at: int) -> Part:
    """Corrects the meaning of a part by its neighbours. Those after it are corrected already."""
    part = parts[at]
    before = parts[at - 1] if at and not _SEPARATOR.search(text, parts[at - 1].end, part.start) else None
    after = (
        parts[at + 1] if at + 1 < len(parts) and not _SEPARATOR.search(text, part.end, parts[at + 1].start) else None
    )
    precedes_name = after is not None and after.kind in (None, WordKind.GIVEN_NAME)
    if len(part.value) <= 2 and part.value.isalpha() and part.kind in (None, *_SILENT):
        return _read_letters(text, part, before, after)
    if part.value in _AGE and any(each.value.isdigit() for each in parts[max(at - 2, 0) : at]):
        return part._replace(kind=WordKind.FILLER)
    if part.kind is WordKind.GIVEN_NAME:
        is_cuvee = before is not None and before.value in ("cuvée", "saint", "san", "santa", "clos")
        return part._replace(
            kind=WordKind.GIVEN_NAME if precedes_name and not is_cuvee else None, value=spell(part.value)
        )
    if _names_second_wine(parts, at):
        return part._replace(kind=None, value="".join(spell_words(f"{part.value} de")))
    if part.kind in _MAY_BE_NAMES and _follows_name(parts, at):
        return _as_word(text, part)
    return part


def _read_letters(text: str, part: Part, before: Part | None, after: Part | None) -> Part:
    """Tells initials (“E. Guigal”) and particles (“d’Yquem”, “Juvé y Camps”) from names (“Y d’Yquem”, “R.D.”)."""
    sign = text[part.end : part.end + 1]
    precedes_name = after is not None and after.kind in (None, WordKind.GIVEN_NAME)
    if sign == "." and precedes_name and part.value not in ("dr", "no", "nr"):
        return part._replace(kind=WordKind.GIVEN_NAME)
    if len(part.value) == 2:
        return part._replace(kind=WordKind.FILLER) if part.value in _AGE and before and before.value.isdigit() else part
    if part.value in _AND | {"a"} and before and after and after.kind is not WordKind.PARTICLE and before.kind is None:
        return (
            part._replace(kind=WordKind.FILLER)
            if after.kind in (None, WordKind.FILLER, WordKind.GIVEN_NAME, WordKind.PLACE)
            else part
        )
    if part.kind and (after is None or after.kind is WordKind.PARTICLE):
        return _as_word(text, part)  # “L de La Louvière”
    return part


def _follows_name(parts: list[Part], at: int) -> bool:
    """Returns whether a place is part of a name: “Château Margaux”, “Produttori del Barbaresco”, “Concha y Toro”."""
    start = at
    while start and (parts[start - 1].kind is WordKind.PARTICLE or parts[start - 1].value in ("la", "le", "a", *_AND)):
        start -= 1
    if not start:
        return False
    is_joined = any(part.value not in ("la", "le") for part in parts[start:at])
    return parts[start - 1].kind is WordKind.ESTATE or (is_joined and parts[start - 1].kind is None)


def _names_second_wine(parts: list[Part], at: int) -> bool:
    """Returns whether a place is the name of an estate's lesser wine: “Pauillac de Latour”, “Latour Le Pauillac”."""
    part = parts[at]
    if part.kind is not WordKind.PLACE or "Bordeaux" not in (part.value, *PLACES[part.value].within):
        return False
    following = [each.kind for each in parts[at + 1 : at + 3]]
    precedes_estate = following in ([WordKind.PARTICLE, None], [WordKind.PARTICLE, WordKind.ESTATE])
    follows_estate = at >= 2 and parts[at - 1].value == "le" and parts[at - 2].is_word
    return precedes_estate or follows_estate


def _smallest(places: Words) -> Words:
    if len(places) < 2:
        return places
    return places - {larger for place in places for larger in PLACES[place].within}


def _find_style(in_title: Words, details: Words, origins: Words, stated: str) -> str:
    styles = {stated, *in_title, *(PLACES[place].style for place in origins)}
    if details & _SPARKLING:
        styles.add("sparkling")
    if details & _FORTIFIED:
        styles.add("fortified")
    if "still" in styles:
        return ""
    return next((style for style in ("sparkling", "fortified", "sweet") if style in styles), "")


def _usual_colour(kinds: Iterable[WordKind | None], origins: Words, style: str) -> str:
    grapes = {*kinds} & {*GRAPES}
    usual = {PLACES[place].colour for place in origins} - {""}
    if style == "sparkling":
        return usual.pop() if len(usual) == 1 else "white"
    if grapes:
        return "red" if WordKind.RED_GRAPE in grapes else "white"
    return usual.pop() if len(usual) == 1 else ""
