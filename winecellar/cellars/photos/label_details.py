"""Reads a bottle's details from the lines of its label, as the first values of a form. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from pricing.names import vocabulary
from pricing.names.bottle_sizes import BOTTLE_ML, KNOWN_ML, UnclearSizeError, read_packing
from pricing.names.new_wines import in_mixed_case
from pricing.names.vocabulary import PLACES, Place, WordKind
from pricing.text import fold
from winecellar.cellars.photos.label_words import close_gaps
from winecellar.cellars.photos.reading import LabelLine

OLDEST_VINTAGE = 1950  # an earlier year is more often that of the founding
NAME_LINES, MAX_NAME_LINE = 4, 36
MIN_NAME_SIZE = 0.25
_YEAR = re.compile(r"(?<![0-9])(?:19|20)[0-9]{2}(?![0-9])")
# Words before a year that is no vintage.
_OTHER_YEAR = re.compile(
    r"\b(?:since|seit|depuis|desde|dal|anno|est|estd|establ|found|fond|fund|gegr|cla|engarraf|disgorg|degorg|bottled)"
    r"\w*\W*(?:en|em|in|nel)?\W*$"
)
_SIZE = re.compile(r"(?<![0-9.,])[0-9]+(?:[.,][0-9]+)? ?[mc]?l\b")
_SMALL_PRINT = re.compile(
    r"app?ell?ati|denomina|indica[ctz]|origine|controll?[aei]|garanti|prod[ou]|bottl|bouteil|bottig|embotel|sul[fp]|"
    r"grand vin|cru classe|since|wine of|%|[0-9] ?[mc]?l\b"
)
_NAMELESS = {WordKind.FILLER, WordKind.PARTICLE, WordKind.WINE, WordKind.COLOUR}


class LabelDetails(NamedTuple):
    """The fields of BottleForm."""

    name: str
    producer: str
    vintage: int | None
    size_ml: int
    colour: str
    country: str
    region: str
    grapes: str


def read_details(lines: Sequence[LabelLine], *, this_year: int) -> LabelDetails:
    terms = [term for line in lines for term in vocabulary.list_terms(line.text)]
    colours = {term.value for term in terms if term.kind is WordKind.COLOUR}
    grapes = [term.value for term in terms if term.kind in {WordKind.RED_GRAPE, WordKind.WHITE_GRAPE}]
    place = _find_place(lines)
    vintage = find_vintage(lines, this_year=this_year)
    names = _list_names(lines, vintage)
    return LabelDetails(
        name=" ".join(names),
        producer=_find_producer(names),
        vintage=vintage,
        size_ml=find_size(lines),
        colour=colours.pop() if len(colours) == 1 else "",
        country=place.country if place else "",
        region=place.region if place else "",
        grapes=", ".join(dict.fromkeys(grapes)),
    )


def find_vintage(lines: Sequence[LabelLine], *, this_year: int) -> int | None:
    """Returns the label's only possible year, or else the only one that has a line to itself."""
    years, alone = set(), set()
    previous = ""
    for line in lines:
        folded = fold(close_gaps(line.text))
        for match in _YEAR.finditer(folded):
            year = int(match[0])
            if OLDEST_VINTAGE <= year <= this_year and not _OTHER_YEAR.search(f"{previous} {folded[: match.start()]}"):
                years.add(year)
                if match[0] == folded.strip():
                    alone.add(year)
        previous = folded if len(folded.split()) == 1 else ""  # “since” above its year
    possible = alone or years
    return possible.pop() if len(possible) == 1 else None


def find_size(lines: Sequence[LabelLine]) -> int:
    """Returns the size on the label, or 75 cl."""
    for line in lines:
        if len(sizes := _SIZE.findall(fold(line.text))) != 1:
            continue
        try:
            size_ml = read_packing(sizes[0]).size_ml
        except UnclearSizeError:
            continue
        if size_ml in KNOWN_ML and size_ml >= BOTTLE_ML / 2:  # the bottle's edge makes “50 ml” of “750 ml”
            return size_ml
    return BOTTLE_ML


def _find_place(lines: Sequence[LabelLine]) -> Place | None:
    """Returns the place in the tallest letters, or a smaller one within it. Others may be the bottler's address."""
    tallest_first = sorted(lines, key=lambda line: line.size, reverse=True)
    terms = [term for line in tallest_first for term in vocabulary.list_terms(line.text)]
    places = [PLACES[term.value] for term in terms if term.kind is WordKind.PLACE]
    return max((place for place in places if place.overlaps(places[0])), key=lambda p: len(p.within), default=None)


def _list_names(lines: Sequence[LabelLine], vintage: int | None) -> list[str]:
    """Returns the tallest lines that are no formula of the law, in their order."""
    sizes: dict[str, float] = {}
    for line in lines:
        text = close_gaps(line.text).replace(str(vintage), "").strip(' .,|·•-“”"')
        if line.size > MIN_NAME_SIZE and _may_be_name(text):
            sizes.setdefault(in_mixed_case(text), line.size)
    tallest = sorted(sizes, key=sizes.__getitem__, reverse=True)[:NAME_LINES]
    return [name for name in sizes if name in tallest]


def _may_be_name(text: str) -> bool:
    if sum(map(str.isalpha, text)) < 3 or len(text) > MAX_NAME_LINE or _SMALL_PRINT.search(fold(text)):
        return False
    terms = [term for *_, term in vocabulary.find_terms(vocabulary.spell_words(text))]
    is_country = len(terms) == 1 and terms[0] and terms[0].value in PLACES and not PLACES[terms[0].value].within
    return not is_country and not all(term and term.kind in _NAMELESS for term in terms)


def _find_producer(names: Sequence[str]) -> str:
    """Returns the line that begins with a word like “Château”, and the next one if it has nothing else."""
    for number, name in enumerate(names):
        first, *rest = name.split()
        if any(term.kind is WordKind.ESTATE for term in vocabulary.list_terms(first)):
            return name if rest else " ".join(names[number : number + 2])
    return ""
