"""Compares staged rows with the merchant's previous file and confirms the offers whose rows have not changed.

A row counts as unchanged only if its texts are the same, they are interpreted in the same way, and the wine's current
offer agrees with them. This is checked under the lock of the wine, as for feeds, so that a price that another sender
has changed meanwhile is never confirmed.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from enum import StrEnum
from typing import NamedTuple

from psycopg import sql

from jobs.lib.database import fetch_tuples, fetch_value
from jobs.messages import dumps
from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows.staging import DETAILS_IN_FILES
from pricing.constants import PRICE_CURRENCY
from pricing.listings.state import BEFORE_PACK, RowDigests


class RowState(StrEnum):
    """The state of a row that is not simply unchanged."""

    DIFFERS = "differs"
    UNMATCHED = "unmatched"
    KEPT = "kept"


class ChangedRow(NamedTuple):
    """A row that is not simply unchanged, with its number in the file.

    `same_details`: only its price or availability may differ. `reason`: why it is unmatched, see problems.py.
    """

    n: int
    state: RowState
    same_details: bool
    digests: RowDigests
    reason: str = ""


# `reading` identifies how texts are interpreted, so that all digests change when that does.
ROW_DIGESTS = rf"""
hashtextextended(concat_ws(E'\x1f', s.title, s.size, s.vintage, s.gtin, s.lwin, s.wine_id,
                           nullif(s.producer, ''), nullif(s.category, ''), s.tax, s.terms, s.price_per,
                           nullif(s.tags, ''), nullif(s.system_id, ''), nullif(s.handle, ''),
                           s.pack, s.unclear),
                 %(reading)s) AS details,
hashtextextended(concat_ws(E'\x1f', s.price, s.currency, s.availability, nullif(s.own_price, ''),
                           nullif(s.ends_at, ''),
                           {", ".join(f"s.{name}" for name in DETAILS_IN_FILES)}), %(reading)s) AS price_digest
"""
# The offer on a listing's terms, with the amount that the merchant asks for the listing.
CURRENCY = f"CASE native_currency WHEN '' THEN '{PRICE_CURRENCY}' ELSE native_currency END AS currency"
OFFER = f"""
SELECT ctid, wine_id, seen_at, withdrawn_at, coalesce(case_price, native_price, price_usd) AS price, {CURRENCY}
FROM pricing_anyoffer WHERE wine_id = l.wine_id AND merchant_id = l.merchant_id AND terms = l.terms
"""  # noqa: S608  (constants)
# If several listings in the file have the same offer, the cheapest sets it. If they have several currencies, it is
# the one that was cheapest when one of them last changed, since exchange rates move every day.
OFFER_AGREES = """
o.withdrawn_at IS NULL AND (o.price = l.price AND o.currency = l.currency
    OR (o.price < l.price OR o.currency <> l.currency) AND EXISTS (
        SELECT FROM pricing_listing other WHERE other.wine_id = l.wine_id AND other.merchant_id = l.merchant_id
           AND other.terms = l.terms AND other.in_file AND other.file_asked IS NOT NULL AND other.price = o.price
           AND other.currency = o.currency))
"""
# The listing has no price, but the wine has an older offer that is not from another listing: it came from a feed.
OFFER_IS_OLDER = """
o.withdrawn_at IS NULL AND o.seen_at < %(as_of)s AND NOT EXISTS (
    SELECT FROM pricing_listing other
    WHERE other.wine_id = l.wine_id AND other.merchant_id = l.merchant_id AND other.terms = l.terms
      AND other.price IS NOT NULL)
"""
UNMATCHED_REASON = "CASE WHEN l.unclear <> '' THEN l.unclear WHEN l.pack > 1 THEN 'pack' ELSE 'name' END"
# An unmatched listing is identified again if its merchant now adds wines, or a wine with its name or code was added.
MAY_BE_MATCHED = f"""
l.unclear = '' AND l.said_wine_id = '' AND (SELECT adds_wines FROM pricing_merchant WHERE id = %(merchant)s)
OR l.unclear = '' AND EXISTS (
    SELECT FROM pricing_wine w
    WHERE w.retired_at IS NULL AND (l.size_ml IS NULL OR w.size_ml = l.size_ml)
      AND (NOT l.non_vintage AND l.vintage IS NULL OR w.vintage IS NOT DISTINCT FROM l.vintage)
      AND w.id = ANY (ARRAY(
          SELECT id FROM pricing_wine WHERE id = l.said_wine_id
          UNION ALL SELECT id FROM pricing_wine WHERE l.said_wine_id = '' AND lwin = l.lwin AND lwin <> ''
          UNION ALL SELECT id FROM pricing_wine WHERE l.said_wine_id = '' AND gtin = l.gtin AND gtin <> ''
          UNION ALL SELECT id FROM pricing_wine WHERE l.said_wine_id = ''
              AND names @> ARRAY[split_part(l.name, '{BEFORE_PACK}', 1)]
      )))
"""  # noqa: S608  (constants)
#   compared   the window's rows with their listings, offers and states. The LIMIT 1 on unique rows keeps the planner
#              from joining by a scan of all listings for each window. `is_newer`: the row confirms its offer, unless
#              the list only repeats it from an earlier reading
#   locked     the wines whose offers are confirmed, locked in the same order everywhere
#   confirmed  those offers, except the ones that changed while we waited for a lock. A ctid is unique only in the
#              partition of its terms
# The result has all rows that are not simply unchanged, and those whose offer could not be confirmed.
COMPARE = f"""
WITH compared AS MATERIALIZED (
    SELECT s.n, s.details, s.price_digest, o.ctid AS offer_ctid, o.wine_id, o.seen_at, l.terms,
           l.file_said IS NOT DISTINCT FROM s.details AS same_details,
           o.seen_at < %(as_of)s AND (
               %(fresh_ids)s::text[] IS NULL OR s.source_id = ANY (%(fresh_ids)s::text[]) AND o.price = l.price
           ) AS is_newer,
           CASE WHEN l.file_said IS DISTINCT FROM s.details OR l.file_asked IS DISTINCT FROM s.price_digest
                    THEN 'differs'
                WHEN l.set_aside_at IS NOT NULL THEN 'kept'
                WHEN l.wine_id IS NULL THEN CASE WHEN {MAY_BE_MATCHED} THEN 'differs' ELSE 'unmatched' END
                WHEN l.price IS NULL THEN CASE WHEN {OFFER_IS_OLDER} THEN 'differs' ELSE 'kept' END
                WHEN {OFFER_AGREES} THEN 'same'
                ELSE 'differs' END AS state,
           CASE WHEN l.wine_id IS NULL THEN {UNMATCHED_REASON} END AS reason
    FROM (SELECT s.n, s.source_id, {ROW_DIGESTS} FROM {{table}} s WHERE s.n > %(after)s AND s.n <= %(until)s) s
    LEFT JOIN LATERAL (SELECT * FROM pricing_listing l
        WHERE l.merchant_id = %(merchant)s AND l.source_id = s.source_id LIMIT 1) l ON true
    LEFT JOIN LATERAL ({OFFER} LIMIT 1) o ON true
),
locked AS MATERIALIZED (
    SELECT id FROM pricing_wine WHERE id = ANY (ARRAY(
        SELECT wine_id FROM compared WHERE state = 'same' AND is_newer))
    ORDER BY id FOR NO KEY UPDATE
),
confirmed AS (
    UPDATE pricing_anyoffer o SET seen_at = %(as_of)s, listed_at = %(as_of)s
    FROM compared c
    WHERE o.terms = c.terms AND o.ctid = c.offer_ctid AND c.state = 'same' AND o.seen_at = c.seen_at
      AND c.is_newer AND (SELECT count(*) FROM locked) >= 0
    RETURNING o.wine_id, o.terms
)
SELECT n, CASE state WHEN 'same' THEN 'differs' ELSE state END, same_details, details, price_digest,
       CASE state WHEN 'unmatched' THEN reason ELSE '' END
FROM compared
WHERE state <> 'same'
   OR (is_newer AND NOT EXISTS (
       SELECT FROM confirmed c WHERE c.wine_id = compared.wine_id AND c.terms = compared.terms))
ORDER BY n
"""  # noqa: S608  (constants)
COUNT_SAME = f"""
SELECT count(*) FROM (SELECT s.source_id, {ROW_DIGESTS} FROM {{table}} s WHERE s.n > 0) s
JOIN pricing_listing l ON l.merchant_id = %(merchant)s AND l.source_id = s.source_id
WHERE l.file_said = s.details AND l.file_asked = s.price_digest
"""  # noqa: S608
FIND_SAME = f"""
SELECT s.source_id FROM (
    SELECT s.source_id, {ROW_DIGESTS}
    FROM jsonb_to_recordset(%(rows)s::jsonb) AS s ({", ".join(f"{name} text" for name in RawRow._fields)})
) s, LATERAL (SELECT * FROM pricing_listing WHERE merchant_id = %(merchant)s AND source_id = s.source_id LIMIT 1) l
WHERE l.file_said = s.details AND l.file_asked = s.price_digest
"""  # noqa: S608


def compare(
    table: str, *, merchant_id: str, reading: int, as_of: datetime, fresh_ids: list[str] | None, after: int, until: int
) -> list[ChangedRow]:
    """Compares the rows after+1 … until and confirms unchanged offers, in one statement.

    With `fresh_ids`, only these rows confirm their offers.
    Call it in a short transaction of its own: it locks the wines of the window.
    """
    rows = fetch_tuples(
        sql.SQL(COMPARE).format(table=sql.Identifier(table)),  # type: ignore[arg-type]
        {
            "merchant": merchant_id,
            "reading": reading,
            "as_of": as_of,
            "fresh_ids": fresh_ids,
            "after": after,
            "until": until,
        },
    )
    return [
        ChangedRow(n, RowState(state), same_details, RowDigests(details, price, n), reason)
        for n, state, same_details, details, price, reason in rows
    ]


def count_same(table: str, *, merchant_id: str, reading: int) -> int:
    """Counts the rows that the merchant's list has in just this way. Confirms nothing."""
    statement = sql.SQL(COUNT_SAME).format(table=sql.Identifier(table))  # type: ignore[arg-type]
    return int(fetch_value(statement, {"merchant": merchant_id, "reading": reading}))


def find_same(rows: Sequence[RawRow], *, merchant_id: str, reading: int) -> set[str]:
    """Returns the IDs of those rows, for a preview, which has no staging table."""
    parameters = {"rows": dumps([row._asdict() for row in rows]), "merchant": merchant_id, "reading": reading}
    return {source_id for (source_id,) in fetch_tuples(FIND_SAME, parameters)}
