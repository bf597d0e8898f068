"""Ranks the documents of wines: those whose family most shops sell come first, and 75 cl before other sizes."""

from __future__ import annotations

from collections.abc import Collection
from uuid import UUID

from jobs.lib.database import by_index, fetch_by_index, fetch_tuples, pipelined, run
from pricing.models.projections import MAX_SHOPS
from pricing.names.bottle_sizes import BOTTLE_ML


def _rank(shops: str) -> str:
    return f"2 * ({MAX_SHOPS} - least({shops}, {MAX_SHOPS})) + (size_ml <> {BOTTLE_ML})::int"


# Of a document that is written, with `shops` from `count_shops`. A wine without a family has only its own offers.
FIRST_RANK = _rank("coalesce(shops, offers)")
LAST_RANK = 2 * MAX_SHOPS + 1
COUNT_SHOPS = """
SELECT family_id, (
    SELECT count(DISTINCT merchant_id) FROM pricing_wine member, LATERAL (
        SELECT merchant_id FROM pricing_anyoffer WHERE wine_id = member.id AND withdrawn_at IS NULL OFFSET 0
    ) offer
    WHERE member.family_id = given.family_id AND member.retired_at IS NULL
) AS shops
FROM (SELECT DISTINCT family_id FROM pricing_wine WHERE id = ANY (%(wines)s::text[]) AND family_id IS NOT NULL) given
"""
# Another consumer may be writing one of a family's documents. Waiting for it could deadlock, so it is skipped.
UPDATE_RANKS = f"""
WITH families AS MATERIALIZED ({COUNT_SHOPS}),
outdated AS (
    SELECT document.* FROM families, LATERAL (
        SELECT wine_id, {_rank("shops")} AS rank FROM pricing_winedocument
        WHERE family_id = families.family_id AND rank <> {_rank("shops")} FOR NO KEY UPDATE SKIP LOCKED
    ) document
)
UPDATE pricing_winedocument d SET rank = outdated.rank FROM outdated WHERE d.wine_id = outdated.wine_id
"""  # noqa: S608  (constants)
FIND_UNEVEN = """
SELECT min(wine_id) FROM pricing_winedocument WHERE family_id IS NOT NULL
GROUP BY family_id HAVING min(rank / 2) < max(rank / 2)
"""


def count_shops(wine_ids: Collection[str]) -> dict[UUID | None, int]:
    """Returns the number of shops of these wines' families, so that their documents are written with the right rank.

    Changing a rank costs as much as writing the document, since Postgres then indexes all its words again.
    """
    return dict(fetch_by_index(COUNT_SHOPS, {"wines": list(wine_ids)}))


def update(wine_ids: Collection[str]) -> None:
    """Corrects the ranks in these wines' families. Call it last in a transaction that writes documents."""
    if wine_ids:
        with pipelined(), by_index():
            run(UPDATE_RANKS, {"wines": list(wine_ids)})


def find_uneven() -> list[str]:
    """Returns a wine of each family in which `update` has skipped a document."""
    return [wine_id for (wine_id,) in fetch_tuples(FIND_UNEVEN)]
