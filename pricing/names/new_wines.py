"""Describes the wine of a listing that is none of ours: a clean name, its producer, colour and origin. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache

from pricing.names.famous_wines import find_appellation
from pricing.names.vocabulary import PLACES, WORD, Place, WordKind, read_terms
from pricing.names.wine_names import GRAPES, Part, WineName, find_groups, split_name
from pricing.text import fold

MAX_NAME_LENGTH = 200  # of a wine and its producer
MAX_PRODUCER_WORDS = 2  # besides given names: “Leroy Clos de Vougeot” has more than the producer
_SEGMENTS = re.compile(r" [-–|] ")
_LOWER_CASE = frozenset(
    {"de", "du", "des", "d", "di", "del", "della", "dell", "da", "do", "dos", "et", "y", "von", "of"}
)
_ABBREVIATION = re.compile(r"[IVX]+|(?!ST|CH|MT|DR)[B-DF-HJ-NP-TV-XZ]{2,4}|DOCG?|AOC|AOP|IG[TP]|VQA|VORS|TBA")
_ARTICLES = frozenset({"la", "le", "les", "l", "il", "the"})  # begin the name of a wine after its producer
_NO_NAME = frozenset({WordKind.FILLER, WordKind.PARTICLE, WordKind.ESTATE})
_LEGAL_FORM = re.compile(r",? (?:s\.?r\.?l|s\.?p\.?a|s\.?a\.?r\.?l|s\.a|s\.l|gmbh|ltd|inc|llc)\.?$", re.IGNORECASE)
_ACCOUNT_CODE = re.compile(r"\[\w+\]$")  # “Larchmont [LCM]”
_TRAILING_YEARS = re.compile(r" [0-9]{2,4}(?:/[0-9]{2,4})*$")  # that we could not read as one vintage
_REPEATED = re.compile(r"\b(\w+ \w+(?: \w+)?) \1\b")
_APOSTROPHES = str.maketrans("`´", "''")


@dataclass(frozen=True, slots=True)
class WineProfile:
    """What all vintages and sizes of a wine have in common: the columns of a Wine. Unknown facts are ""."""

    name: str
    producer: str
    colour: str
    country: str
    region: str


def describe_wine(title: str, producer: str, name: WineName) -> WineProfile:
    """Returns the facts of a wine. `title` is clean, and `name` is what `read_wine` made of it."""
    title, producer = (in_mixed_case(text.translate(_APOSTROPHES)) for text in (title, producer))
    title, producer = _REPEATED.sub(r"\1", title), _LEGAL_FORM.sub("", producer)
    title, years = _TRAILING_YEARS.sub("", title), "".join(_TRAILING_YEARS.findall(title))
    title, named_producer = _put_producer_first(title)
    title += years
    if producer:
        producer = _replace_distributor(title, producer, name)
        title = _name_producer_once(title, producer, name)
    if name.style and name.colour == "rose" and "rose" not in name.title_colours:
        title += " Rosé"  # a wine has either a style or a colour
    place = find_appellation(name) or _find_origin(name)
    return WineProfile(
        name=(title or producer)[:MAX_NAME_LENGTH],
        producer=(producer or named_producer or _find_producer(title))[:MAX_NAME_LENGTH],
        colour=name.style or name.colour,
        country=place.country if place else "",
        region=place.region if place else "",
    )


def in_mixed_case(text: str) -> str:
    """Converts a text in capitals, and restores the accents of the words that we know."""
    if not text.isupper():
        return text

    def convert(found: re.Match[str]) -> str:
        word = found[0]
        if found.start() and word.lower() in _LOWER_CASE:
            return word.lower()
        return word if _ABBREVIATION.fullmatch(word) else _accented_words().get(word.lower(), word).capitalize()

    return WORD.sub(convert, text)


@cache
def _accented_words() -> dict[str, str]:
    """Returns known words by their spelling without accents, unless that is a word too: Barbera and Barberà."""
    unsure = (WordKind.GIVEN_NAME, WordKind.NAME, WordKind.FILLER)
    names = {term.value for _, term in read_terms() if term.kind not in unsure}
    words = {word.lower() for name in names for word in WORD.findall(name) if len(word) > 3}
    return {fold(word): word for word in sorted(words) if fold(word) not in words} | {"rose": "rosé"}


def _replace_distributor(title: str, producer: str, name: WineName) -> str:
    """Returns the producer of a title like “Rivetto, Barolo Ravera”, if the field names somebody else."""
    first, comma, rest = title.partition(", ")
    if not comma or name.producer & name.words or not _is_only_a_name(first):
        return producer
    names_wine = any(part.kind is None for part in split_name(rest))
    return first if names_wine or _ACCOUNT_CODE.search(producer) else producer


def _is_only_a_name(text: str) -> bool:
    kinds = {part.kind for part in split_name(text)}
    return None in kinds and kinds <= {None, WordKind.COMMON, WordKind.GIVEN_NAME, *_NO_NAME}


def _put_producer_first(title: str) -> tuple[str, str]:
    """Turns “Barolo - Vietti” into “Vietti Barolo”. Returns the name, and the producer if it is clear."""
    segments = _SEGMENTS.split(title)
    if len(segments) == 1:
        return title, ""
    first, last = split_name(segments[0]), split_name(segments[-1])
    # “Champagne” begins the names of its houses.
    begins_with_kind = bool(first) and first[0].kind in (WordKind.PLACE, *GRAPES) and first[0].value != "Champagne"
    producer = ""
    ends_with_producer = begins_with_kind or (_begins_with_estate(last) and not _begins_with_estate(first))
    if ends_with_producer and find_groups(segments[-1], last):
        producer = _find_producer(segments[-1])
        segments.insert(0, segments.pop())
    return " ".join(_without_repeats(segments)), producer


def _without_repeats(segments: list[str]) -> list[str]:
    """Drops segments whose words are all in a longer or earlier one: “Cristal - Roederer Cristal”."""
    words = [{part.value for part in split_name(segment) if part.kind not in _NO_NAME} for segment in segments]
    return [
        segment
        for at, segment in enumerate(segments)
        if not any(words[at] < other or (words[at] == other and n < at) for n, other in enumerate(words))
    ]


def _begins_with_estate(parts: tuple[Part, ...]) -> bool:
    return bool(parts) and parts[0].kind in (WordKind.ESTATE, WordKind.GIVEN_NAME)


def _name_producer_once(title: str, producer: str, name: WineName) -> str:
    """Puts the producer before a name that many wines have, and removes it from before a name that repeats it."""
    if not name.words - name.common and not name.producer <= name.words:
        return f"{producer} {title}".strip()
    rest = title.removeprefix(f"{producer} ")
    is_repeated = name.producer and name.producer <= {part.value for part in split_name(rest)}
    return rest if is_repeated else title


def _find_producer(title: str) -> str:
    """Returns an estate in the title, or the few words before its place or grape. Otherwise "" is the honest answer."""
    parts = split_name(title)
    groups = find_groups(title, parts)
    for group in groups:
        start = next((at for at, part in enumerate(group) if _is_estate(part, title)), None)
        if start is not None and (group is groups[0] or not start):
            return _name_estate(title, group[start:])
    if not groups or groups[0][0] is not parts[0]:
        return ""
    group = groups[0]
    names = [part for part in group if part.is_word]
    following = parts[len(group) : len(group) + 1]
    is_before_kind = bool(following) and following[0].kind in (WordKind.PLACE, *GRAPES) and group[-1].is_word
    is_short = len(names) <= MAX_PRODUCER_WORDS and names[-1].kind is None and names[-1].value.isalpha()
    is_short = is_short and not any(part.value in _ARTICLES for part in group[1:])
    return title[: names[-1].end] if is_before_kind and is_short else ""


def _is_estate(part: Part, title: str) -> bool:
    """Leaves out the words that also begin the names of wines: Viña Tondonia, Dom Pérignon."""
    return part.kind is WordKind.ESTATE and part.value != "viña" and title[part.start : part.end + 1].lower() != "dom "


def _name_estate(title: str, group: list[Part]) -> str:
    """Returns an estate's name, which ends where an article or another estate begins that of its wine."""
    names: list[Part] = []
    for part in group:
        if names and (part.kind is WordKind.ESTATE or part.value in _ARTICLES):
            break
        names += [part] if part.is_word else []
    is_short = len(names) <= MAX_PRODUCER_WORDS + (group[0].value == "château")
    return title[group[0].start : names[-1].end] if names and is_short else ""


def _find_origin(name: WineName) -> Place | None:
    """Returns the smallest place. The category decides between places that are far apart."""
    stated = {PLACES[place].country for place in name.origins - name.places}
    # A place in the producer's name says nothing, as in Vega Sicilia, unless it is a kind of wine, such as Chablis.
    kinds_of_wine = {place for place in name.origins if PLACES[place].is_kind_of_wine}
    places = [PLACES[place] for place in sorted(name.origins - name.producer_places or kinds_of_wine)]
    places = [place for place in places if place.country in stated] or places
    if len({place.country for place in places}) != 1:
        return None
    return max(places, key=lambda place: (place.kind != "region", len(place.within)))
