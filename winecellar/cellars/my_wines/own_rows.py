"""Reads the names of a cellar's bottles, also of finished ones, and of its notes without a bottle.

Each function makes 1 query. It reads facts, so call `describe_cellars` first.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from jobs.lib.database import fetch_tuples
from pricing.names.bottle_sizes import BOTTLE_ML
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, OwnName, Row

# Each row begins with a BottleLabel: that of a standard bottle in the latest vintage.
READ_NAMES = f"""
SELECT own.name, own.producer, max(own.vintage), bool_and(own.non_vintage), {BOTTLE_ML}, own.colour, own.country,
       own.region, facts.name_tag, wine.family_id, CASE WHEN wine.family_id IS NULL THEN wine.id END AS single_wine,
       array_agg(own.id ORDER BY own.id), facts.kind
FROM cellars_rowfacts facts
CROSS JOIN LATERAL (
    SELECT id, name, producer, vintage, non_vintage, colour, country, region FROM cellars_bottle
    WHERE id = facts.bottle_id
    UNION ALL SELECT id, name, producer, vintage, non_vintage, colour, country, region FROM cellars_consumption
    WHERE id = facts.entry_id
) own
LEFT JOIN pricing_wine linked ON linked.id = facts.wine_id
LEFT JOIN pricing_wine wine ON wine.id = coalesce(linked.merged_into_id, linked.id)
WHERE facts.cellar_id = %(cellar)s AND facts.kind <> 'entry' AND {{condition}}
GROUP BY facts.name_tag, facts.kind, own.name, own.producer, own.colour, own.country, own.region, wine.family_id,
         single_wine
"""  # noqa: S608  (constants)
# From the rows to their namesakes, to the families of those, and to all names that the cellar has for these families.
IS_RELATED = """facts.name_tag = ANY (ARRAY(
    WITH own AS NOT MATERIALIZED (
        SELECT * FROM cellars_rowfacts WHERE cellar_id = %(cellar)s
    ), tags AS (
        SELECT name_tag FROM own WHERE id = ANY (%(fact_ids)s::bigint[]) UNION SELECT unnest(%(tags)s::text[])
    ), linked AS (
        SELECT wine_id FROM own WHERE name_tag = ANY (ARRAY(TABLE tags)) UNION SELECT unnest(%(wine_ids)s::text[])
    ), wines AS (
        SELECT coalesce(merged_into_id, id) FROM pricing_wine WHERE id = ANY (ARRAY(TABLE linked))
    ), families AS (
        SELECT family_id FROM pricing_wine WHERE id = ANY (ARRAY(TABLE wines))
    ), members AS (
        TABLE wines UNION SELECT id FROM pricing_wine WHERE family_id = ANY (ARRAY(TABLE families))
    ), with_merged AS (
        TABLE members UNION SELECT id FROM pricing_wine WHERE merged_into_id = ANY (ARRAY(TABLE members))
    )
    TABLE tags UNION SELECT name_tag FROM own WHERE wine_id = ANY (ARRAY(TABLE with_merged))
))"""


def to_row(fact_id: int) -> Row:
    return (BOTTLE, fact_id) if fact_id > 0 else (NOTE, -fact_id)


def load_all_names(cellar_id: int) -> list[OwnName]:
    return _load("true", {"cellar": cellar_id})


def load_related_names(
    cellar_id: int, *, rows: Collection[Row], wine_ids: Collection[str], tags: Collection[str]
) -> list[OwnName]:
    """Returns the names that may be one wine with these rows, these wines of the catalogue, or these name tags."""
    fact_ids = [-pk if kind == NOTE else pk for kind, pk in rows if pk < 2**63]
    return _load(IS_RELATED, {"cellar": cellar_id, "fact_ids": fact_ids, "wine_ids": [*wine_ids], "tags": [*tags]})


def _load(condition: str, values: dict[str, Any]) -> list[OwnName]:
    names = []
    for *label, tag, family_id, wine_id, ids, kind in fetch_tuples(READ_NAMES.format(condition=condition), values):
        bottle_ids, note_ids = (tuple(ids), ()) if kind == BOTTLE else ((), tuple(ids))
        names.append(OwnName(BottleLabel(*label), tag, family_id or wine_id, bottle_ids, note_ids))
    return names
