"""Finds the wines of the catalogue, and those that the user's household owns or drank, that a label may belong to."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import combinations
from statistics import fmean

from django.db.models import Max

from pricing import text
from pricing.models import IN_CATALOGUE, Wine
from pricing.search import closest, spelling
from pricing.search.keywords import code_tag
from winecellar.cellars.models import RowFacts
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine, family_key
from winecellar.cellars.my_wines.own_names import OwnName
from winecellar.cellars.my_wines.own_rows import to_row
from winecellar.cellars.photos import ranking
from winecellar.cellars.photos.label_words import LabelWords, list_words
from winecellar.cellars.photos.ranking import LabelCandidate
from winecellar.cellars.photos.reading import LabelLine

SHOWN = 5
RAREST_WORDS = 30  # a candidate has one of these, or two of the common words
COMMON_WORDS = 5
OWN_TITLES = 20  # of a cellar, that are ranked


@dataclass(frozen=True, slots=True)
class LabelMatches:
    """The likeliest first. `is_by_barcode`: the first has the barcode in the photo."""

    candidates: list[LabelCandidate]
    is_sure: bool
    is_by_barcode: bool = False


def find_matches(lines: Sequence[LabelLine], barcode: str, *, cellar_id: int | None = None) -> LabelMatches:
    """Returns up to five wines, each family once. Those of the cellar are also found by their owner's words."""
    read = list(list_words(lines))
    counts = spelling.count_wines({*read, *spelling.find_misread(read)}, limit=closest.MAX_FREQUENCY)
    label = LabelWords(lines, known={word for word in read if counts[word]})
    own = _load_own_wines(label, cellar_id) if cellar_id else []
    candidates = own + _load_wines(_search_wines(label, counts))
    words = {word for candidate in candidates for word in _list_words_of(candidate)}
    counts |= spelling.count_wines(words - counts.keys(), limit=closest.MAX_FREQUENCY)
    ranked = ranking.rank(label, candidates, {word: closest.weigh(counts[word] or 1) for word in words})
    ranked = ranking.put_first(ranked, groups={candidate.group for candidate in own})

    by_name = [result.candidate for result in ranked]
    if coded := _load_wines(_search_barcode(barcode)):
        first = _choose_coded(coded, by_name)
        others = [candidate for candidate in by_name if candidate.group != first.group]
        return LabelMatches([first, *others][:SHOWN], is_sure=True, is_by_barcode=True)
    return LabelMatches(by_name[:SHOWN], is_sure=bool(ranked) and ranked[0].is_sure)


def _choose_coded(coded: list[LabelCandidate], by_name: list[LabelCandidate]) -> LabelCandidate:
    """Lets the label decide if shops have given one barcode to several wines."""
    places = {candidate.group: place for place, candidate in enumerate(by_name)}
    return min(coded, key=lambda candidate: places.get(candidate.group, len(places)))


def _list_words_of(candidate: LabelCandidate) -> list[str]:
    return [word for word, _, _ in ranking.list_name_words(candidate)] + text.words(candidate.region)


def _search_wines(label: LabelWords, counts: dict[str, int]) -> list[str]:
    """Returns the wines that have most of the label's words, as far as the search index can tell."""
    weights = {word: closest.weigh(count) * label.find(word).certainty for word, count in counts.items() if count}
    words = sorted((word for word in weights if weights[word] and len(word) > 1), key=lambda word: -weights[word])
    common = [word for word in words if counts[word] > closest.MAX_CANDIDATES][:COMMON_WORDS]
    seeds = [f"'{word}'" for word in words[:RAREST_WORDS]]
    seeds += [f"'{first}' & '{second}'" for first, second in combinations(common, 2)]
    wines = closest.score_wines(seeds, {f"'{word}'": round(weights[word], 2) for word in words})
    return [wine.wine_id for wine in wines]


def _search_barcode(barcode: str) -> list[str]:
    if not barcode:
        return []
    query = f"'{code_tag(barcode)}'"
    return [wine.wine_id for wine in closest.score_wines([query], {query: 1})]


def _load_wines(wine_ids: Sequence[str]) -> list[LabelCandidate]:
    by_id = Wine.objects.filter(IN_CATALOGUE).in_bulk(wine_ids)
    return [
        LabelCandidate(wine.name, wine.producer, wine.region, str(family_key(wine)), wine_id=wine.pk)
        for wine in filter(None, map(by_id.get, wine_ids))
    ]


def _load_own_wines(label: LabelWords, cellar_id: int) -> list[LabelCandidate]:
    """Returns the wines of the cellar's bottles and notes that the label has most of, under each of their names."""
    cellar_names = CellarNames(cellar_id)
    facts = RowFacts.objects.filter(cellar=cellar_id).exclude(kind=RowFacts.Kind.ENTRY)
    names = facts.values_list("sort_name", "colour").annotate(row=Max("pk"))
    shares = {to_row(row): share for name, _, row in names if (share := _share_on_label(name, label))}
    wines = cellar_names.find_by_rows(sorted(shares, key=lambda row: (-shares[row], row))[:OWN_TITLES])
    return [_describe_own(wine, name) for wine in dict.fromkeys(wines.values()) for name in wine.names]


def _share_on_label(name: str, label: LabelWords) -> float:
    words = text.words(text.join_initials(name))
    return fmean(label.find(word).certainty for word in words) if words else 0


def _describe_own(wine: MyWine, name: OwnName) -> LabelCandidate:
    return LabelCandidate(
        name.label.name,
        name.label.producer,
        name.label.region,
        group=str(wine.key),
        wine_id=wine.listed[0].pk if wine.listed else "",
        bottle_id=min(wine.bottle_ids, default=None),
        note_id=min(wine.note_ids, default=None),
    )
