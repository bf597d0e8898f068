"""Orders wines by how well their names fit a label. Pure.

A wine gains for each of its words on the label: more for a rare word and for tall letters. It loses for each that is
missing, so that “Château Palmer” wins against “Alter Ego de Palmer” on its own label.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from pricing import text
from pricing.names.vocabulary import Term, WordKind, list_terms, spell
from pricing.search.keywords import TermRole, read_terms
from winecellar.cellars.photos.label_words import MIN_GUESSED_LENGTH, LabelWords

# What a missing word costs, as a share of what it would have gained. Labels often leave out the colour.
COST_OF_MISSING = {TermRole.OWN: 0.5, TermRole.ORIGIN: 0.4, TermRole.DETAIL: 0.4, TermRole.TYPE: 0.15}
# Many wines share these words, however rare they are in a small catalogue.
MINOR_WEIGHT = 0.5  # “de”, “château”
MAX_TRADE_WEIGHT = 4.5  # places, grapes and other words of the trade
# Labels have “Grand Cru” or “Estate” much more often than the names in shops.
USUAL_ON_LABELS, USUAL_SHARE = {WordKind.CLASS, WordKind.OPTIONAL, WordKind.COMMON}, 0.5
DOUBT_OF_PART = 0.5  # for a word that is only a part of another: it cannot name a wine by itself
SMALL_PRINT = 0.4  # what the smallest letters gain, as a share of the tallest
REGION_SHARE = 0.3  # for a region that the name does not have
MIN_GAIN = 2.0  # a little more than the commonest word gains
SURE_SHARE = 0.8  # of a name's weight that the label must have
MIN_SHARE = 1 / 3  # of the best score, below which a wine is left out
HEADLINE_SIZE = 0.9
CLOSE_SHARE = 0.8  # of the best score, with which one of the user's own wines comes first


@dataclass(frozen=True, slots=True)
class LabelCandidate:
    """A wine of the catalogue, or else the user's by a bottle or a note. Those of one `group` are shown once."""

    name: str
    producer: str
    region: str
    group: str
    wine_id: str = ""
    bottle_id: int | None = None
    note_id: int | None = None


class NameWord(NamedTuple):
    word: str
    role: TermRole
    meaning: Term | None


class RankedCandidate(NamedTuple):
    """`is_sure`: the label has nearly all of the name, and more than a place or a grape.

    `is_near`: it has a word that tells the wine from others, or nearly all of a name without such words.
    `is_in_headline`: its tallest letters have the producer, or the beginning of the name.
    """

    candidate: LabelCandidate
    gained: float
    score: float
    is_sure: bool
    is_near: bool
    is_in_headline: bool


def list_name_words(candidate: LabelCandidate) -> list[NameWord]:
    by_word = {spell(word.word): word for word in _read(candidate.producer) + _read(candidate.name)}
    return list(by_word.values())


@lru_cache(maxsize=2_000)
def _read(name: str) -> tuple[NameWord, ...]:
    terms = [term for term in read_terms(name) if term.role not in {TermRole.SIZE, TermRole.CODE}]
    return tuple(NameWord(word, term.role, term.meaning) for term in terms for word in term.words)


def rank(
    label: LabelWords, candidates: Iterable[LabelCandidate], weights: Mapping[str, float]
) -> list[RankedCandidate]:
    """Returns the best candidate of each group, the best first, without far-off ones. `weights` has all their words."""
    scored = [_score(label, candidate, weights) for candidate in candidates]
    near = [ranked for ranked in scored if ranked.is_near and ranked.gained >= MIN_GAIN]
    near.sort(key=lambda ranked: ranked.score, reverse=True)
    best_of_group: dict[str, RankedCandidate] = {}
    for ranked in near:
        # Beside a sure wine, a headline speaks only for wines that have more on the label than they lack.
        is_possible = ranked.is_in_headline and (ranked.score > 0 or not near[0].is_sure)
        if is_possible or ranked.score > max(MIN_SHARE * near[0].score, 0):
            best_of_group.setdefault(ranked.candidate.group, ranked)
    return list(best_of_group.values())


def put_first(ranked: Sequence[RankedCandidate], *, groups: Collection[str]) -> list[RankedCandidate]:
    """Moves these groups to the front if they fit almost as well as the best, and no less surely."""

    def comes_first(result: RankedCandidate) -> bool:
        is_close = result.score >= CLOSE_SHARE * ranked[0].score and result.is_sure >= ranked[0].is_sure
        return is_close and result.candidate.group in groups

    return sorted(ranked, key=comes_first, reverse=True)


def _score(label: LabelWords, candidate: LabelCandidate, weights: Mapping[str, float]) -> RankedCandidate:
    words = list_name_words(candidate)
    gained = missing = possible = 0.0
    is_named = False
    own_word_sizes = {}
    for name_word in words:
        word, role, meaning = name_word
        weight = _weigh(name_word, weights)
        gain = weight * USUAL_SHARE if meaning and meaning.kind in USUAL_ON_LABELS else weight
        cost = weight * COST_OF_MISSING.get(role, COST_OF_MISSING[TermRole.TYPE])
        certainty, size, inside = label.find(word, meaning)
        if inside and not _is_joined(word, inside, words):
            certainty *= DOUBT_OF_PART
        gained += gain * certainty * (SMALL_PRINT + (1 - SMALL_PRINT) * size)
        missing += cost * (1 - certainty)
        possible += cost
        is_named |= role in {TermRole.OWN, TermRole.ESTATE} and certainty > 0.5
        if role is TermRole.OWN and certainty > 0.5:
            own_word_sizes[word] = size
    score = gained - missing + _score_region(label, candidate.region, words, weights)
    is_whole = missing <= (1 - SURE_SHARE) * possible
    return RankedCandidate(
        candidate,
        gained,
        score,
        is_sure=is_named and is_whole,
        is_near=bool(own_word_sizes) or is_whole,
        is_in_headline=any(own_word_sizes.get(word, 0) >= HEADLINE_SIZE for word in _list_leading_words(candidate)),
    )


def _list_leading_words(candidate: LabelCandidate) -> list[str]:
    """Returns the producer's words, and the first of the name's others. A label NEGRO is not that of Gato Negro."""
    of_producer = [word for word, _, _ in _read(candidate.producer)]
    others = [word for word, role, _ in _read(candidate.name) if role is TermRole.OWN and word not in of_producer]
    return [*of_producer, *others[:1]]


def _is_joined(word: str, read: str, name: Sequence[NameWord]) -> bool:
    """Returns whether a read word has lost a space, like MOUTONCADET. FENOCCHIO has nothing to do with Occhio."""
    rest = read.replace(word, " ")
    others = (other.word for other in name if other.word != word)
    if any(other in rest.split() or (len(other) >= MIN_GUESSED_LENGTH and other in rest) for other in others):
        return True
    return all(part.isdigit() or list_terms(part) for part in rest.split())


def _weigh(name_word: NameWord, weights: Mapping[str, float]) -> float:
    word, role, meaning = name_word
    if role not in COST_OF_MISSING or len(word) == 1:
        return MINOR_WEIGHT
    if meaning and meaning.kind not in {WordKind.NAME, WordKind.GIVEN_NAME}:
        return min(weights[word], MAX_TRADE_WEIGHT)
    return weights[word]


def _score_region(label: LabelWords, region: str, in_name: Sequence[NameWord], weights: Mapping[str, float]) -> float:
    words = set(text.words(region)) - {word for word, _, _ in in_name}
    return REGION_SHARE * max((weights[word] * label.find(word).certainty for word in words), default=0)
