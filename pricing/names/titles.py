"""Removes from a title what is not the wine's name: vintage, size, terms, scores, packaging and a shop's words. Pure.

>>> clean_title("SALE! Ch. Montrose 2016, 2ème Cru Classé, 75cl in gift box (95 pts)", has_vintage=True, size_ml=750)
'Ch. Montrose'
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterator
from functools import lru_cache

from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError, find_packing, find_packing_words
from pricing.names.details import (
    FOOTNOTE,
    NV_WORDS,
    OLDEST_USUAL_VINTAGE,
    RELEASE,
    SEVERAL_YEARS,
    SHORT_YEAR,
    YEAR,
    find_scores,
    find_years,
)
from pricing.names.spans import Span, blank, fold_in_place, remove
from pricing.names.stated_terms import find_term_words
from pricing.names.vocabulary import WORD, WordKind, find_terms, list_terms, spell
from pricing.names.wine_names import GRAPES

_ORDINAL = (
    r"(?:premier|first|deuxieme|second|troisieme|third|quatrieme|fourth|cinquieme|fifth"
    r"|[1-5](?:er?|eme|st|nd|rd|th|\.)?)"
)
# “2ème Grand Cru Classé” belongs to an estate, and “171ème édition” is a batch. Neither tells wines apart.
_ASIDE = re.compile(
    rf"""\b(?:
        (?:{_ORDINAL}\ )?(?:(?:grand\ )?crus?\ class(?:e|es|ified)|1?p?gcc)(?:\ superieur)?(?:\ (?:de|of)\ graves)?
            (?:\ ["“]?[ab]\b["”]?)?(?:,?\ (?:(?:en|de|in|of)\ )?1855)?
      | (?:premier|1er)\ (?:grand\ )?cru\ superieur | {_ORDINAL}\ growth
      | cru\ (?:bourgeois|artisan)(?:\ (?:superieur|exceptionnel))? | grand\ vin(?:\ de\ bordeaux)?
      | (?:second|2nd|2eme)\ (?:vin|wine)\ (?:du|de|of)\b.*
      | 1[0-9]{{2}}(?:e|eme|th|st|nd|rd|a)(?:\ edition)?
      | only\ [0-9]+\ left | [0-9]+\ ?%\ (?:off|rabatt) | [0-9]+(?:[.,][0-9])?\ ?%(?:\ ?(?:vol|abv)\.?)?
    )(?!\w)
    | ^(?:new|neu|nouveau|nuevo|nuovo)\ ?[!:] | [(\[](?:new|neu|nouveau|nuevo|nuovo)!?[)\]]""",
    re.VERBOSE,
)
_SHOP_WORDS = (WordKind.PACKAGING, WordKind.PROMOTION)
_WITH = frozenset({"in", "im", "with", "mit", "en", "avec", "con", "a"})  # before packaging
_BRACKETS = re.compile(r"[(\[][^()\[\]]*[)\]]")
# What makes another wine, or a bottle that is worth less, even in a note about packaging.
_TELLING_KINDS = frozenset(
    {*GRAPES, WordKind.PLACE, WordKind.COLOUR, WordKind.STYLE, WordKind.TIER, WordKind.SWEETNESS, WordKind.CLASS}
)
_TELLING_WORDS = re.compile(r"label|etiket|etiquet|capsule|kapsel|damage|shoulder|fill|ullage|empty|\b[0-9]{1,3}\b")


@lru_cache(maxsize=30_000)
def clean_title(title: str, *, has_vintage: bool, size_ml: int, is_non_vintage: bool = False) -> str:
    """Returns the name in a title, as it is written.

    Years stay unless the listing `has_vintage`, and so does a size that contradicts `size_ml`. They keep a listing
    such as “Ornellaia 09/10” apart from others. They also stay if the wine `is_non_vintage` or its title says so, since
    each release may be another blend.
    """
    title = " ".join(unicodedata.normalize("NFC", title).translate(FOOTNOTE).split())
    folded = fold_in_place(title)
    asides = [*find_scores(folded), *_ASIDE.finditer(folded)]
    spans = [found.span() for found in asides if has_vintage or not SEVERAL_YEARS.fullmatch(found[0])]  # 19/20
    spans += [*_find_shop_words(title), *find_term_words(folded)]
    if (sizes := find_packing_words(folded)) and _agrees(title, size_ml):
        spans += sizes
    non_vintage_words = [found.span() for found in NV_WORDS.finditer(folded)]
    drops_years = has_vintage and not (is_non_vintage or non_vintage_words)
    if drops_years:
        spans += [release.span() for release in RELEASE.finditer(folded)]
    spans += _find_notes(folded, spans, keeps_years=not drops_years)
    if drops_years:
        spans += _find_vintages(blank(folded, spans))
    elif has_vintage:
        spans += non_vintage_words
    return remove(title, spans)


def _find_shop_words(title: str) -> Iterator[Span]:
    if not any(term.kind in _SHOP_WORDS for term in list_terms(title)):
        return
    found = list(WORD.finditer(title))
    words = [spell(each[0]) for each in found]
    for start, end, term in find_terms(words):
        if term and term.kind in _SHOP_WORDS:
            first = start
            while term.kind is WordKind.PACKAGING and first and words[first - 1] in _WITH:
                first -= 1
            yield found[first].start(), found[end - 1].end()


def _find_notes(folded: str, removed: list[Span], *, keeps_years: bool) -> list[Span]:
    """Returns the brackets that are about terms, size or packaging: nothing is left of “(original case)”."""
    notes = []
    for brackets in _BRACKETS.finditer(blank(folded, removed)):
        is_note = any(brackets.start() < start < brackets.end() for start, _ in removed)
        if is_note and not (_is_telling(brackets[0]) or (keeps_years and YEAR.search(brackets[0]))):
            notes.append(brackets.span())
    return notes


def _is_telling(text: str) -> bool:
    kinds = {term.kind for term in list_terms(text)}
    return bool(kinds & _TELLING_KINDS or _TELLING_WORDS.search(text))


def _agrees(title: str, size_ml: int) -> bool:
    """Returns whether a title's size can be left out. Products with variants often name the standard bottle."""
    try:
        packing = find_packing(title)[0]
    except UnclearSizeError:
        return True  # a field has settled it
    return packing is None or packing.size_ml in (size_ml, BOTTLE_ML)


def _find_vintages(folded: str) -> list[Span]:
    years = find_years(folded) or list(SHORT_YEAR.finditer(folded))
    if len(years) > 1:
        years = [year for year in years if int(year[1]) >= OLDEST_USUAL_VINTAGE]
    return [found.span() for found in (*years, *SEVERAL_YEARS.finditer(folded))]
