"""Reads the names of a cellar's bottles, also of finished ones, and of its notes without a bottle. 1 query each."""

from __future__ import annotations

from collections.abc import Collection

from jobs.lib.database import fetch_tuples
from pricing.names.bottle_sizes import BOTTLE_ML
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, FamilyKey, OwnName, Row, split_families

READ_TITLES = """
SELECT producer || ' ' || name FROM cellars_bottle WHERE cellar_id = %(cellar)s
UNION SELECT producer || ' ' || name FROM cellars_consumption WHERE cellar_id = %(cellar)s AND bottle_id IS NULL
"""
READ_TITLES_OF_ROWS = """
SELECT producer || ' ' || name FROM cellars_bottle WHERE cellar_id = %(cellar)s AND id = ANY (%(bottles)s)
UNION SELECT producer || ' ' || name FROM cellars_consumption WHERE cellar_id = %(cellar)s AND id = ANY (%(notes)s)
"""
# Each row begins with a BottleLabel: that of a standard bottle in the latest vintage.
READ_NAMES = f"""
SELECT b.name, b.producer, max(b.vintage), bool_and(b.non_vintage), {BOTTLE_ML}, b.colour, b.country, b.region,
       coalesce(w.family_id, b.family_id) AS family, CASE WHEN w.family_id IS NULL THEN b.wine_id END AS single_wine,
       array_agg(b.id ORDER BY b.id), '{{}}'::bigint[]
FROM cellars_bottle b LEFT JOIN pricing_wine w ON w.id = b.wine_id
WHERE b.cellar_id = %(cellar)s AND (
    b.producer || ' ' || b.name = ANY (%(titles)s::text[]) OR b.family_id = ANY (%(family_ids)s::uuid[])
    OR b.wine_id = ANY (%(wine_ids)s::text[])
    OR b.wine_id IN (SELECT id FROM pricing_wine WHERE family_id = ANY (%(family_ids)s::uuid[]))
)
GROUP BY b.name, b.producer, b.colour, b.country, b.region, family, single_wine
UNION ALL
SELECT name, producer, max(vintage), bool_and(non_vintage), {BOTTLE_ML}, colour, country, region,
       NULL, NULL, '{{}}', array_agg(id ORDER BY id)
FROM cellars_consumption
WHERE cellar_id = %(cellar)s AND bottle_id IS NULL AND producer || ' ' || name = ANY (%(titles)s::text[])
GROUP BY name, producer, colour, country, region
"""  # noqa: S608  (constants)


def list_titles(cellar_id: int) -> list[str]:
    return [title for (title,) in fetch_tuples(READ_TITLES, {"cellar": cellar_id})]


def list_titles_of_rows(cellar_id: int, rows: Collection[Row]) -> list[str]:
    """Returns the titles of those bottles and notes that the cellar has."""
    values = {
        "cellar": cellar_id,
        "bottles": [pk for kind, pk in rows if kind == BOTTLE],
        "notes": [pk for kind, pk in rows if kind == NOTE],
    }
    return [title for (title,) in fetch_tuples(READ_TITLES_OF_ROWS, values)]


def load_names(cellar_id: int, *, titles: Collection[str], families: Collection[FamilyKey]) -> list[OwnName]:
    """Returns the names that have one of these titles, and those of bottles in one of these families."""
    family_ids, wine_ids = split_families(families)
    values = {"cellar": cellar_id, "titles": list(titles), "family_ids": family_ids, "wine_ids": wine_ids}
    return [
        OwnName(BottleLabel(*label), family_id or wine_id, tuple(bottle_ids), tuple(note_ids))
        for *label, family_id, wine_id, bottle_ids, note_ids in fetch_tuples(READ_NAMES, values)
    ]
