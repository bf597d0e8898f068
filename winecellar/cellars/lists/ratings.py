"""Finds the reader's last rating for many rows of bottles at once, as `find_last_rating` does for a wine's page.

Sorting needs the ratings of a whole cellar. So this reads no names and no texts, and passes over the ratings once.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cache

from jobs.lib.database import fetch_tuples
from pricing.names.bottle_sizes import BOTTLE_ML
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.own_names import FamilyKey, OwnName, group_names
from winecellar.cellars.my_wines.own_rows import IS_RELATED
from winecellar.cellars.notes.selectors import OwnRating, list_own_ratings

MAX_LOOKED_UP = 1_000  # rows; for more, it is faster to read the whole cellar
# Only what `group_names` goes by. The IDs are those of the facts, so they are negative for notes.
READ_NAMES = """
SELECT facts.name_tag, coalesce(bottle.colour, note.colour), coalesce(wine.family_id::text, wine.id),
       facts.id > 0, array_agg(abs(facts.id))
FROM cellars_rowfacts facts
LEFT JOIN cellars_bottle bottle ON bottle.id = facts.bottle_id AND bottle.cellar_id = %(cellar)s
LEFT JOIN cellars_consumption note ON note.id = facts.entry_id AND note.cellar_id = %(cellar)s
LEFT JOIN pricing_wine linked ON linked.id = facts.wine_id
LEFT JOIN pricing_wine wine ON wine.id = coalesce(linked.merged_into_id, linked.id)
WHERE facts.cellar_id = %(cellar)s AND facts.kind <> 'entry' AND {condition}
GROUP BY 1, 2, 3, 4
"""


def find_last_ratings(cellar: Cellar, vintages: Mapping[int, str]) -> dict[int, OwnRating]:
    """Returns the last rating for each row of bottles that has one, given their vintages by ID: 2 queries."""
    if not vintages:
        return {}
    is_few = len(vintages) <= MAX_LOOKED_UP
    wines = _identify_wines(cellar, list(vintages) if is_few else None)
    latest = _keep_latest(list_own_ratings(cellar, wines.keys() if is_few else None), wines)
    ratings = {}
    for bottle_id, vintage in vintages.items():
        wine = wines.get(bottle_id)
        if rating := latest.get((wine, vintage)) or latest.get((wine, None)):
            ratings[bottle_id] = rating
    return ratings


def _identify_wines(cellar: Cellar, bottle_ids: list[int] | None) -> dict[int, FamilyKey]:
    """Returns the wine of each row by the ID of its facts: of the whole cellar, or at least of these bottles' wines."""
    statement = READ_NAMES.format(condition="true" if bottle_ids is None else IS_RELATED)
    rows = fetch_tuples(statement, {"cellar": cellar.pk, "fact_ids": bottle_ids, "wine_ids": [], "tags": []})
    names = [
        OwnName(_label(colour), tag, family, tuple(ids) if are_bottles else (), () if are_bottles else tuple(ids))
        for tag, colour, family, are_bottles, ids in rows
    ]
    wines = {}
    for wine, its_names in group_names(names).items():
        for name in its_names:
            for bottle_id in name.bottle_ids:
                wines[bottle_id] = wine
            for note_id in name.note_ids:
                wines[-note_id] = wine
    return wines


@cache
def _label(colour: str) -> BottleLabel:
    return BottleLabel("", "", None, False, BOTTLE_ML, colour, "", "")


def _keep_latest(
    oldest_first: Iterable[OwnRating], wines: Mapping[int, FamilyKey]
) -> dict[tuple[FamilyKey | None, str | None], OwnRating]:
    """Returns the latest rating by wine and vintage. That of any vintage is under None."""
    latest: dict[tuple[FamilyKey | None, str | None], OwnRating] = {}
    seen = set()
    for rating in oldest_first:
        wine = wines.get(rating.fact_id)
        if wine is None or (wine, rating.content) in seen:
            continue
        if rating.content:
            seen.add((wine, rating.content))
        latest[wine, rating.vintage_label] = latest[wine, None] = rating
    return latest
