"""Gives the site's search a household's wines, each with its bottles and last notes."""

from __future__ import annotations

from collections.abc import Sequence

from django.contrib.postgres.aggregates import BoolOr
from django.db.models import Case, Max, Min, Q, When

from pricing.callbacks import FoundOwnWine, OwnMatches
from pricing.models import Wine
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.search import keywords
from pricing.search.documents import STYLE_MARK
from winecellar.cellars.bottles.typed_names import TypedName, split_name
from winecellar.cellars.models import Cellar, RowFacts
from winecellar.cellars.my_wines import labels
from winecellar.cellars.my_wines.cellar_names import CellarNames
from winecellar.cellars.my_wines.own_names import Row
from winecellar.cellars.my_wines.own_rows import to_row
from winecellar.cellars.my_wines.search import CellarSearch, FoundRows, has_words
from winecellar.cellars.my_wines.selectors import WineRecord, load_records
from winecellar.cellars.user_cellars import find_cellar

NAMES_PER_WINE = 3  # a wine seldom has more, so that this many fill a list


def open_own_wines(user_id: int) -> HouseholdWines | None:
    cellar = find_cellar(user_id)
    return HouseholdWines(cellar) if cellar else None


class HouseholdWines:
    """Implements `OwnWines` of pricing/callbacks.py."""

    def __init__(self, cellar: Cellar) -> None:
        self._cellar = cellar
        self._names = CellarNames(cellar.pk)

    def search(
        self, text: str, *, colour: str, region: str, vintage: int | None, limit: int, is_unfinished: bool
    ) -> OwnMatches:
        rows = self._cellar.facts.exclude(kind=RowFacts.Kind.ENTRY)
        if colour:
            rows = rows.filter(Q(colour=colour) | has_words(f"'{STYLE_MARK}{colour}'"))
        if places := keywords.read_search(region):
            rows = rows.filter(has_words(keywords.query(places, weights="C")))
        if vintage:
            rows = rows.filter(vintage=str(vintage))
        found = CellarSearch(self._cellar, is_unfinished=is_unfinished).find(text, among=rows)
        return OwnMatches(_list_best(found, limit=NAMES_PER_WINE * limit), found.corrected, found.is_partial)

    def describe(self, rows: Sequence[Row], listed: Sequence[Wine], *, text: str) -> list[FoundOwnWine]:
        owned = self._names.find(rows=rows, listed=listed)
        matching = list(owned.by_row.values())
        wines = list(dict.fromkeys([*matching, *owned.by_wine_id.values()]))
        typed = split_name(text)
        return [
            describe_record(record, url=_link(record, typed), is_match=record.wine in matching)
            for record in load_records(self._cellar, wines)
        ]


def _list_best(found: FoundRows, *, limit: int) -> list[Row]:
    """Returns a row for each name. As among the shops' wines, a whole title comes first; a word in a note is last."""
    queries = found.search.rank_queries()
    if not queries:
        return []
    rank = Case(*(When(has_words(query), then=place) for place, query in enumerate(queries)), default=len(queries))
    names = found.rows.values("name_tag", "colour").annotate(
        rank=Min(rank), is_held=BoolOr(Q(bottle__quantity__gt=0), default=False), name=Min("sort_name"), row=Max("pk")
    )
    best_first = names.order_by("rank", "-is_held", "name", "row")
    return [to_row(pk) for pk in best_first.values_list("row", flat=True)[:limit]]


def _link(record: WineRecord, typed: TypedName) -> str:
    """Opens the household's bottle, or the year and size that were typed. A year that nobody has may be a name."""
    years = {bottle.vintage_label for bottle in record.all_bottles}
    years |= {note.vintage_label for note in record.notes}
    years |= {listed.vintage_label for listed in record.wine.listed}
    vintage = typed.vintage if typed.vintage in years else None
    return record.link(vintage=vintage, size=typed.size_ml if typed.size_ml != BOTTLE_ML else None)


def describe_record(record: WineRecord, *, url: str, is_match: bool = True) -> FoundOwnWine:
    wine = record.wine
    return FoundOwnWine(
        name=wine.title,
        colour=wine.label.colour,
        country=wine.label.country,
        region=wine.label.region,
        url=url,
        anchor=wine.anchor,
        held=labels.describe_held(record),
        notes=[labels.summarise_note(note) for note in record.last_notes],
        wine_ids=[member.pk for member in wine.listed],
        is_match=is_match,
    )
