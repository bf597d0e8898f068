"""Finds what is stated about a wine, and settles contradictions between its titles, columns and tags. Pure.

A wine's columns were often filled from its first title and category, with their noise. So a column counts by itself
only if no text explains it.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from pricing.countries import COUNTRIES
from pricing.names.vocabulary import COLOURS, PLACES, Place, Term, WordKind, list_terms
from pricing.names.wine_names import GRAPES, split_name
from pricing.origins import regions
from pricing.origins.statements import FACT_KINDS, ShopStatement, read_statements
from pricing.origins.tags import TagTopic

GRAPE_KINDS = {"red": WordKind.RED_GRAPE, "white": WordKind.WHITE_GRAPE}
_TELLING_KINDS = FACT_KINDS | {WordKind.TIER, WordKind.SWEETNESS}
_MAY_BE_NAMES = frozenset({WordKind.PLACE, WordKind.COLOUR})
_BEGIN_NAMES = frozenset({WordKind.ESTATE, WordKind.PARTICLE})
_AND = re.compile(r" (?:[aàey]|et|and|und) ", re.IGNORECASE)
_COLOURED_NAME = re.compile(r"\b(?:cordon rouge|(?:red|white) (?:label|top))\b", re.IGNORECASE)
_OTHER_COUNTRIES = {name.lower() for name in COUNTRIES.values() if not list_terms(name)}


class OriginTexts(NamedTuple):
    """All that is written about a wine. Each of `tags` is a list of categories or tags. `colour` may be a style."""

    titles: tuple[str, ...]
    producers: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    colour: str = ""
    country: str = ""
    region: str = ""


@dataclass(frozen=True, slots=True, eq=False)
class StatedTraits:
    """What the texts say.

    vague_places       those within a name or a longer tag, such as “Concha y Toro”, and those of conflicting tags
    column             the wine's colour or style, unless it comes from noise or a shop states another
    has_other_grapes   a shop names grapes that we do not know
    has_other_country  the wine has a country that we do not know
    """

    statements: Sequence[ShopStatement]
    places: frozenset[Place]
    vague_places: frozenset[Place]
    column: str
    colour: str
    styles: frozenset[str]
    grapes: frozenset[str]
    tiers: frozenset[str]
    has_other_grapes: bool
    has_other_country: bool


class _TitleTerms(NamedTuple):
    """`meant` are not part of a name, unlike “Château Margaux”. `mentioned` also has the colour of “Red Label”."""

    mentioned: frozenset[Term]
    usable: frozenset[Term]
    meant: frozenset[Term]


@dataclass(slots=True)
class _WineTerms:
    """The terms of all a wine's titles and tags, by where they stand."""

    in_titles: set[Term]
    meant: set[Term]  # those in titles that are not part of a name
    tagged: set[Term]
    mentioned: set[Term]  # anywhere, even in noise such as “Red Label”
    certain_grapes: set[Term]  # in titles, or in tags with a label: “Grape: Merlot”

    @property
    def stated(self) -> set[Term]:
        return self.in_titles | self.tagged


def read_stated(texts: OriginTexts) -> StatedTraits:
    only_names = _list_places_in_names(texts.producers)
    titles = frozenset(title._replace(meant=title.meant - only_names) for title in map(_read_title, texts.titles))
    return _weigh(titles, texts._replace(titles=(), producers=()))


@lru_cache(maxsize=2_000)
def _list_places_in_names(producers: tuple[str, ...]) -> frozenset[Term]:
    """Returns the places that a title has merely as part of its producer's name: Sicily for Vega Sicilia."""
    places = [term for producer in producers for term in list_terms(producer) if term.kind is WordKind.PLACE]
    return frozenset(term for term in places if not PLACES[term.value].is_kind_of_wine)


def _read_title(title: str) -> _TitleTerms:
    bare = _COLOURED_NAME.sub("", title)
    terms = list_terms(bare)
    usable = meant = frozenset(term for term in terms if term.kind in _TELLING_KINDS)
    kinds = {term.kind for term in terms}
    if kinds & _MAY_BE_NAMES and (kinds & _BEGIN_NAMES or _AND.search(bare)):  # split_name is slow
        values = {(part.kind, part.value) for part in split_name(bare)}
        meant = usable & values
    return _TitleTerms(usable if bare == title else frozenset(list_terms(title)), usable, meant)


@lru_cache(maxsize=5_000)  # without their names, many wines are alike
def _weigh(titles: frozenset[_TitleTerms], texts: OriginTexts) -> StatedTraits:
    """Settles a wine's places, then its styles and colour, then its grapes. Each step relies on those before."""
    statements = [each for tags in texts.tags for each in read_statements(tags)]
    terms = _collect_terms(titles, texts.tags, statements)

    places = _find_places(texts, terms.meant, statements, mentioned=_places(terms.mentioned))
    vague_places = _agreeing(_places(terms.stated) - places, places)

    column = _check_column(texts.colour, terms, places | vague_places)
    styles = _find_styles(column, terms, places)
    colour = _find_colour(column, terms, styles)
    grapes = _find_grapes(terms, colour, styles, places)

    return StatedTraits(
        statements=statements,
        places=frozenset(places),
        vague_places=frozenset(vague_places),
        column=column,
        colour=colour,
        styles=frozenset(styles),
        grapes=frozenset(grape.value for grape in grapes),
        tiers=frozenset(_values(terms.in_titles, WordKind.TIER)),
        has_other_grapes=any(map(_names_other_grapes, statements)),
        has_other_country=not places and _names_other_country(texts, statements),
    )


def _collect_terms(
    titles: Iterable[_TitleTerms], tag_lists: Iterable[str], statements: Iterable[ShopStatement]
) -> _WineTerms:
    terms = _WineTerms(in_titles=set(), meant=set(), tagged=set(), mentioned=set(), certain_grapes=set())
    for title in titles:
        terms.in_titles |= title.usable
        terms.meant |= title.meant
        terms.mentioned |= title.mentioned
        terms.certain_grapes |= _grapes(title.usable)

    for tags in tag_lists:
        terms.mentioned.update(list_terms(tags))

    for statement in statements:
        in_statement = {phrase.term for phrase in statement.phrases if phrase.term}
        terms.tagged |= in_statement
        if statement.topic is TagTopic.GRAPES:
            terms.certain_grapes |= _grapes(in_statement)
    return terms


def _find_places(
    texts: OriginTexts, meant: set[Term], statements: Sequence[ShopStatement], *, mentioned: set[Place]
) -> set[Place]:
    """Takes the sources from the surest to the least sure. Each adds the places that agree with those before."""
    explained = {name for place in mentioned for name in regions.lineage(place)}
    plain = [each for each in statements if each.is_plain]
    tagged = {PLACES[name] for each in plain for name in each.values(WordKind.PLACE)}
    titled = _places(meant)
    tagged_countries = {place for place in tagged if not place.within}
    kinds_of_wine = {place for place in titled if _is_kind_of_wine(place, meant)}

    places: set[Place] = set()
    for column in (texts.country, texts.region):
        unexplained = (place for place in _places(list_terms(column)) if place.name not in explained)
        places |= _agreeing(unexplained, places)
    places |= _undisputed(tagged_countries, places)
    places |= _undisputed(kinds_of_wine, places)
    places |= _undisputed(tagged & titled, places)
    places |= _undisputed(tagged, places)
    return places | _agreeing(titled, places)


def _is_kind_of_wine(place: Place, meant: set[Term]) -> bool:
    """Returns True for Barolo, but not for places that may be names: “Victoria”, “Port Phillip Pinot Noir”."""
    return place.is_kind_of_wine and _values(meant, *GRAPES) <= set(place.grapes)


def _names_other_grapes(statement: ShopStatement) -> bool:
    return statement.topic is TagTopic.GRAPES and all(phrase.term is None for phrase in statement.phrases)


def _names_other_country(texts: OriginTexts, statements: Iterable[ShopStatement]) -> bool:
    is_in_column = bool(texts.country) and not _places(list_terms(texts.country))
    return is_in_column or any(each.text.lower() in _OTHER_COUNTRIES for each in statements)


def _agreeing(places: Iterable[Place], known: Collection[Place]) -> set[Place]:
    return {place for place in places if all(regions.go_together(place, other) for other in known)}


def _undisputed(places: set[Place], known: Collection[Place]) -> set[Place]:
    agreeing = _agreeing(places, known)
    return _agreeing(agreeing, agreeing)


def _check_column(column: str, terms: _WineTerms, places: set[Place]) -> str:
    """Returns the colour or style in the wine's column, or "" if it comes from noise or the wine is an exception."""
    if terms.mentioned == terms.in_titles:  # there is no noise, and the tags add nothing
        return column
    if column in _values(terms.stated, WordKind.COLOUR, WordKind.STYLE):
        return column

    # No text states it, so it may have been inferred: from a grape or place, from “Brut”, or from noise.
    if column == _colour_of_grapes(_grapes(terms.in_titles)) or column in _usual_types(places):
        stated_colour = _only_colour(terms.tagged) or _colour_of_grapes(terms.certain_grapes)
        is_exception = column in COLOURS and stated_colour not in ("", column)  # a red Sancerre
        return "" if is_exception else column
    if column == "sparkling" and _values(terms.in_titles, WordKind.SWEETNESS):
        return column
    from_noise = _values(terms.mentioned, WordKind.COLOUR, WordKind.STYLE) | _usual_types(_places(terms.mentioned))
    return "" if column in from_noise else column


def _usual_types(places: Iterable[Place]) -> set[str]:
    return {usual for place in places for usual in (place.colour, place.style)}


def _find_styles(column: str, terms: _WineTerms, places: set[Place]) -> set[str]:
    styles = _values(terms.stated, WordKind.STYLE)
    styles |= {place.style for place in places if place.style}
    if column and column not in COLOURS:
        styles.add(column)
    return styles


def _find_colour(column: str, terms: _WineTerms, styles: set[str]) -> str:
    """Returns the colour of the column, or else of the tags, the titles or the grapes.

    Tags know better than a title such as “Cordon Rouge”.
    """
    if column in COLOURS:
        return column
    if "rose" in _values(terms.meant, WordKind.COLOUR):  # shops file rosé Champagne with the white
        return "rose"
    if stated := _only_colour(terms.tagged) or _only_colour(terms.meant):
        return stated
    if styles:  # a Champagne of Pinot Noir is not red
        return ""
    return _colour_of_grapes(terms.certain_grapes or _grapes(terms.tagged))


def _colour_of_grapes(grapes: set[Term]) -> str:
    kinds = {grape.kind for grape in grapes}
    return next((colour for colour, kind in GRAPE_KINDS.items() if kind in kinds), "")


def _find_grapes(terms: _WineTerms, colour: str, styles: set[str], places: set[Place]) -> set[Term]:
    """Returns the certain grapes, or else those of tags without a label if the wine can be made of any of them."""
    if terms.certain_grapes:
        return terms.certain_grapes

    grapes = _grapes(terms.tagged)
    needs_grape_of_its_colour = colour in GRAPE_KINDS and not styles
    if needs_grape_of_its_colour and not _values(grapes, GRAPE_KINDS[colour]):  # a red wine with the tag “Chardonnay”
        return set()
    fits_places = all(regions.grows_any(place, _values(grapes, *GRAPES)) for place in places)
    return grapes if fits_places else set()


def _values(terms: Iterable[Term], *kinds: WordKind) -> set[str]:
    return {term.value for term in terms if term.kind in kinds}


def _places(terms: Iterable[Term]) -> set[Place]:
    return {PLACES[term.value] for term in terms if term.kind is WordKind.PLACE}


def _grapes(terms: Iterable[Term]) -> set[Term]:
    return {term for term in terms if term.kind in GRAPES}


def _only_colour(terms: Iterable[Term]) -> str:
    colours = _values(terms, WordKind.COLOUR)
    return colours.pop() if len(colours) == 1 else ""
