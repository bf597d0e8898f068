"""Decides how alike the names of two wines are. Vintages, sizes and prices are the caller's business. Pure.

Every word that tells wines apart must be on both sides. Places, grapes and the like may be missing on one side if the
rest names the wine by itself, but must never conflict.
"""

from __future__ import annotations

from collections.abc import Iterator, Set
from enum import IntEnum
from functools import lru_cache

from rapidfuzz.distance import OSA

from pricing.names.vocabulary import PLACES, Place
from pricing.names.wine_names import WineName, Words

MIN_MISSPELLED = 5  # letters of a word that may be a misspelling of another
MIN_SURELY_MISSPELLED = 9  # shorter names often differ by one letter: Lafite and Lafitte
# Sparkling and fortified wines are dry unless they say otherwise, and most are called Réserve.
USUAL_SWEETNESS = frozenset({"brut", "dry"})
DRIER = frozenset({"extra brut", "brut nature"})
SWEET_TIERS = frozenset({"kabinett", "Spätlese", "Auslese"})  # unless they are called dry
HARMLESS = frozenset({"cuvée", "vintage"})
OWN_RANGES = frozenset({"organic", "classico"})  # optional words that often name a second range of a producer
# Many producers make wine from the same vineyards there.
SHARED_VINEYARDS = frozenset({"Burgundy", "Piedmont", "Germany", "Alsace", "Austria"})


class Likeness(IntEnum):
    CONTRADICTORY = 0  # not even an equal barcode makes them one wine
    DIFFERENT = 1
    RELATED = 2  # one name has words that the other lacks
    DOUBTFUL = 3  # only a person can tell
    LIKELY = 4  # the same, unless their prices are far apart
    SAME = 5


def compare(one: WineName, other: WineName) -> Likeness:
    """Returns how alike two names are. Their order does not matter."""
    if contradict(one, other):
        return Likeness.CONTRADICTORY
    missing, extra = _unexplained(one, other), _unexplained(other, one)
    spelling = Likeness.SAME
    if missing and extra:
        if (spelling := _compare_spelling(missing, extra)) is Likeness.DIFFERENT:
            return spelling
    elif missing or extra:
        return _compare_extra_words(missing or extra, one if missing else other, other if missing else one)
    has_cuvee = _has_cuvee(one, other)
    return min(
        spelling,
        _compare_identity(one, other, is_misspelled=bool(missing)),
        *_compare_producers(one, other, has_cuvee=has_cuvee),
        *_compare_producers(other, one, has_cuvee=has_cuvee),
        *_compare_details(one, other, has_cuvee=has_cuvee),
        *_compare_details(other, one, has_cuvee=has_cuvee),
    )


def contradict(one: WineName, other: WineName) -> bool:
    """Returns whether both names state something, and not the same."""
    return (
        _have_other_colours(one, other)
        or bool(one.style and other.style and {one.style, other.style} > {"sparkling"})
        or bool(one.grapes and other.grapes and one.grapes != other.grapes)
        or _differ(one.title_colours, other.title_colours)
        or _differ(one.tiers, other.tiers)
        or _differ(one.classes, other.classes)
        or _differ(one.sweetness, other.sweetness)
        or _are_far_apart(one.origins, one.producer_places, other.origins, other.producer_places)
        or _have_other_producers(one, other)
    )


def _differ(one: Words, other: Words) -> bool:
    return bool(one - other and other - one)


def _have_other_colours(one: WineName, other: WineName) -> bool:
    if "fortified" in (one.style, other.style):  # shops file tawny port and sherry under either colour
        return "white" in one.title_colours ^ other.title_colours and one.colour != other.colour
    return bool(one.colour and other.colour) and one.colour != other.colour


@lru_cache(maxsize=10_000)
def _are_far_apart(one: Words, of_producer: Words, other: Words, of_other_producer: Words) -> bool:
    """Returns whether each side has a place that is outside all places of the other, and not in its producer's name."""
    return all(
        any(not any(PLACES[place].overlaps(PLACES[each]) for each in others) for place in places)
        for places, others in ((one - of_other_producer, other), (other - of_producer, one))
    )


def _have_other_producers(one: WineName, other: WineName) -> bool:
    """Returns whether each names a producer that the other does not. One alone may be the owner of the estate."""
    given, other_given = (
        {name for name in a.given_names - b.spellings if not _has_initial(name, b.given_names)}
        for a, b in ((one, other), (other, one))
    )
    if given and other_given:
        return True
    missing, extra = one.producer - other.spellings, other.producer - one.spellings
    if not (missing and extra) or _is_owners(one, other) or _is_owners(other, one):
        return False
    return _compare_spelling(missing, extra) is Likeness.DIFFERENT


def _is_owners(one: WineName, other: WineName) -> bool:
    """Returns whether the first name has an owner in its field, and the other one's producer in its title."""
    return not one.producer & other.spellings and bool(one.own_words & other.producer - one.common)


def _has_initial(name: str, others: Words) -> bool:
    """Returns whether “Jean” may be the J of “J.L.”, or the other way round."""
    return any((len(name) <= 2 and each[0] in name) or (len(each) <= 2 and name[0] in each) for each in others)


def _unexplained(one: WineName, other: WineName) -> Words:
    """Returns the words of the first title that the other name lacks. Without others, those of its producer count."""
    words = (one.own_words or one.words) - other.spellings
    return frozenset(word for word in words if not other.spellings.issuperset(word.split()))


def _compare_spelling(missing: Words, extra: Words) -> Likeness:
    """Compares the words that only one side has: they may be misspelled, or written as one."""
    if len(missing) + len(extra) > 3:
        return Likeness.DIFFERENT
    if len(missing) != len(extra):
        [whole], (first, second) = sorted((missing, extra), key=len)
        return Likeness.LIKELY if whole in (first + second, second + first) else Likeness.DIFFERENT
    [one], [other] = missing, extra
    length = min(len(one), len(other))
    if length >= MIN_MISSPELLED and f"{min(one, other)}er" == max(one, other):  # Kiedrich and Kiedricher
        return Likeness.LIKELY
    if length < MIN_MISSPELLED or not (one + other).isalpha() or OSA.distance(one, other) > 1:
        return Likeness.DIFFERENT
    return Likeness.LIKELY if length >= MIN_SURELY_MISSPELLED else Likeness.DOUBTFUL


def _compare_extra_words(words: Words, longer: WineName, shorter: WineName) -> Likeness:
    """Weighs the words that only one name has. People leave out common ones, and the village of a German vineyard."""
    if not (longer.words | longer.producer) & (shorter.words | shorter.producer) - longer.common:
        return Likeness.DIFFERENT
    is_german = "Riesling" in longer.grapes and bool(shorter.own_words - shorter.common)
    are_minor = all(word in longer.common or word.isdigit() or (is_german and word.endswith("er")) for word in words)
    is_lesser_wine = "petit" in words or longer.is_second_wine != shorter.is_second_wine
    appellations = {place for place in shorter.places - longer.origins if PLACES[place].kind in ("appellation", "cru")}
    if (
        (appellations and not are_minor)
        or (longer.tiers ^ shorter.tiers) - {"reserva"}
        or shorter.classes - longer.classes
    ):
        return Likeness.DIFFERENT  # each name has something that the other lacks
    return Likeness.DOUBTFUL if are_minor and not is_lesser_wine else Likeness.RELATED


def _has_cuvee(one: WineName, other: WineName) -> bool:
    """Returns whether the wine has a name besides its producer's, such as that of a vineyard."""
    words, producer = one.words | other.words, one.producer | other.producer
    if producer & one.spellings & other.spellings:
        return bool(words - producer)
    return max(one.groups, other.groups) > 1 or len(words) > 2


def _compare_identity(one: WineName, other: WineName, *, is_misspelled: bool) -> Likeness:
    """Requires a shared word that is somebody's name: “Barolo Riserva” is not one wine."""
    shared = (one.words | one.producer) & other.spellings | (other.words | other.producer) & one.spellings
    # A number is a name in “Cuvée 7”, but not in “10 Year Old Tawny”.
    has_kind = any(each.places or each.tiers or each.classes or each.style for each in (one, other))
    names = {word for word in shared - one.common - other.common if not (word.isdigit() and has_kind)}
    if not names and not is_misspelled:
        return Likeness.LIKELY if len(shared) > 1 and (one.estates or other.estates) else Likeness.DIFFERENT
    has_producer = any(each.producer or each.estates or each.given_names for each in (one, other))
    is_premier_cru = any("premier cru" in each.classes and _shares_vineyards(each) for each in (one, other))
    if len(one.words | other.words) == 1 and is_premier_cru and not has_producer:
        return Likeness.DOUBTFUL  # the one word is a vineyard
    if not (one.words | one.producer and other.words | other.producer):
        return Likeness.LIKELY  # “Margaux” and “Château Margaux”
    return Likeness.DOUBTFUL if {"château", "domaine"} <= one.estates ^ other.estates else Likeness.SAME


def _compare_producers(one: WineName, other: WineName, *, has_cuvee: bool) -> Iterator[Likeness]:
    """Weighs the parts of the first producer's name that the other side lacks."""
    if missing := one.producer - other.spellings:
        if missing != one.producer:  # “Catena” for “Catena Zapata”
            yield Likeness.LIKELY if one.words - one.common else Likeness.DOUBTFUL
        elif other.producer or (len(one.words - one.common) > 1 and one.groups > 1):  # the owner of the estate
            yield Likeness.LIKELY
        else:
            yield Likeness.DOUBTFUL if _shares_vineyards(one) or _shares_vineyards(other) else Likeness.LIKELY
    is_one_word = len(one.words) == 1 and not (one.places or one.grapes or one.tiers)
    if is_one_word and one.words < one.producer <= other.words:
        yield Likeness.DOUBTFUL  # a second wine may be called by a part of its estate's name
    if not other.given_names and (names := one.given_names - other.spellings):
        is_initial = all(len(name) <= 2 for name in names)
        has_two_names = len(other.words - other.common) > 1 and not (other.places - {"Champagne"} or other.grapes)
        yield _likely_if(is_initial or has_cuvee or has_two_names)


def _shares_vineyards(name: WineName) -> bool:
    return _is_from(name, SHARED_VINEYARDS) or "Riesling" in name.grapes


def _is_from(name: WineName, regions: Set[str]) -> bool:
    return any(not regions.isdisjoint((place, *PLACES[place].within)) for place in name.origins)


def _compare_details(one: WineName, other: WineName, *, has_cuvee: bool) -> Iterator[Likeness]:
    """Weighs each detail of the first name that the other one lacks."""
    # Nobody lists a wine by its producer alone, so such a name is complete: “Guigal La Mouline”, “Château Montrose”.
    is_bare = not (other.places or other.grapes or other.tiers or other.title_colours or "cuvée" in other.optional)
    is_named = has_cuvee or is_bare
    is_blend = bool({one.style, other.style} & {"sparkling", "fortified"})
    for place in one.places - other.origins - other.producer_places:
        yield _weigh_place(PLACES[place], other, has_cuvee=has_cuvee, is_named=is_named)
    if one.grapes and not other.grapes:
        usual = {grape for place in other.places for grape in PLACES[place].grapes}
        is_other_grape = usual and not usual & one.grapes and not other.places & one.places
        yield Likeness.DIFFERENT if is_other_grape else _likely_if(is_named or is_blend or one.grapes <= usual)
    if tiers := one.tiers - other.tiers:
        is_usual = is_blend and tiers == {"reserva"}
        yield _likely_if(is_usual) if is_named or is_usual else Likeness.RELATED
    if one.classes - other.classes and not _is_from(one, {"Bordeaux"}):  # there it is a class of the estate
        yield _likely_if(has_cuvee or (is_bare and not one.places) or (is_blend and any(map(str.isdigit, one.words))))
    if (sweetness := one.sweetness - other.sweetness) and not (is_blend and sweetness <= USUAL_SWEETNESS):
        yield _likely_if(sweetness <= USUAL_SWEETNESS | DRIER and not (one.tiers & SWEET_TIERS))
    if optional := one.optional - other.optional - HARMLESS:
        has_another = other.optional - one.optional - HARMLESS or other.tiers - one.tiers
        yield _likely_if(not has_another and (is_named or not optional & OWN_RANGES))
    if one.colour not in ("", "red") and not other.colour and other.style != "sweet":
        yield Likeness.RELATED if one.title_colours else _likely_if(one.colour == "white")
    if one.style == "sparkling" and not other.style:
        yield Likeness.DIFFERENT if other.stated_colour and other.grapes else Likeness.LIKELY


def _weigh_place(place: Place, other: WineName, *, has_cuvee: bool, is_named: bool) -> Likeness:
    """Weighs a place in one title that the other name lacks."""
    if place.kind == "country" or any(place.name in PLACES[each].within for each in other.places):
        return Likeness.SAME  # the other one is more precise, and is weighed in its turn
    if place.kind == "region":
        return Likeness.LIKELY if other.places or other.grapes else Likeness.SAME
    if not has_cuvee and any(each in place.within and PLACES[each].kind != "region" for each in other.places):
        return Likeness.DIFFERENT  # Chianti Classico and Chianti
    return _likely_if(is_named)


def _likely_if(condition: bool) -> Likeness:
    return Likeness.LIKELY if condition else Likeness.DOUBTFUL
