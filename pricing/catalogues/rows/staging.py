"""Stores the rows of a catalogue file in an unlogged staging table while the file is imported.

A table belongs to one lease, whose token is in its name, so a worker that lost its lease cannot write into its
successor's table. After a crash of the server the table is missing or empty; it is then filled again from the file.
Workers cannot create or drop tables, so they call the SQL functions `pricing_stage_*`, which have their owner's rights.
"""

from __future__ import annotations

import csv
import io
from collections.abc import Collection, Sequence

from django.db import connection
from psycopg import sql

from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.lib.database.schemas import SCHEMA_ID
from pricing.catalogues.readers.rows import RawRow
from pricing.file_coverage import SAMPLE_SIZE
from pricing.listings.identifying.same_rows import DERIVED_ID_PREFIX
from pricing.models import CatalogueFile
from pricing.models.offer_details import OFFER_DETAILS
from pricing.sale_states import EndReason

PREFIX = "pricing_stage_"
# CSV is written and parsed in C on both sides. An empty cell is "", but NULL in the column `n`.
DETAILS_IN_FILES = tuple(name for name in OFFER_DETAILS if name in RawRow._fields)
COPY = f"COPY {{table}} FROM STDIN (FORMAT csv, FORCE_NOT_NULL ({', '.join(RawRow._fields)}))"
# Prices whose cell has neither a currency sign nor a code.
COUNT_WITHOUT_CURRENCY = """
SELECT count(*) FROM {table} WHERE n > 0 AND price <> '' AND currency = '' AND price !~ '[[:alpha:]$]|[^\\x01-\\x7f]'
"""
# Absent listings have negative numbers, in the order in which listings are locked.
ADD_ABSENT = """
INSERT INTO {table} (n, line, source_id, title)
SELECT -(%(after)s + row_number() OVER (ORDER BY l.source_id)), 0, l.source_id, ''
FROM pricing_listing l
WHERE l.merchant_id = %(merchant)s AND (l.in_file OR %(is_whole_shop)s AND l.system_id <> '' AND l.price IS NOT NULL)
  AND NOT EXISTS (SELECT FROM {table} s WHERE s.source_id = l.source_id)
"""
# Missing listings whose wine the file still has, if its ID or the other one's was made from a name: a further lot (see
# readers/building/duplicates.py), a row whose ID was damaged or repaired, or one that was stored without its case or
# with its ditto mark. After an upgrade, also those whose row has become unclear, and has another ID for that reason.
# With NOT EXISTS for EXCEPT, Postgres tests the other conditions first, which read the file again for each listing.
GONE_LOTS = """
SELECT l.source_id FROM (
    SELECT source_id FROM pricing_listing WHERE merchant_id = %(merchant)s AND in_file
    EXCEPT SELECT source_id FROM {table}
) missing, LATERAL (
    SELECT * FROM pricing_listing WHERE merchant_id = %(merchant)s AND source_id = missing.source_id OFFSET 0
) l
WHERE (l.source_id LIKE %(lot)s AND EXISTS (
           SELECT FROM {table} s WHERE s.source_id = regexp_replace(l.source_id, '/[0-9]+$', '') AND s.n > 0)
       OR l.source_id LIKE %(derived)s AND (l.title ~ %(ditto)s OR l.producer ~ %(ditto)s)
       OR EXISTS (
           SELECT FROM pricing_listing other JOIN {table} s ON s.source_id = other.source_id AND s.n > 0
           WHERE other.wine_id = l.wine_id AND other.merchant_id || '' = l.merchant_id
             AND (other.terms = l.terms OR other.price = l.price)
             AND (l.source_id LIKE %(derived)s OR other.source_id LIKE %(derived)s))
       OR %(is_read_anew)s AND l.source_id LIKE %(derived)s AND (l.title, l.producer, coalesce(l.vintage, 0)) IN (
           SELECT other.title, other.producer, coalesce(other.vintage, 0)
           FROM {table} s JOIN pricing_listing other ON other.source_id = s.source_id
           WHERE s.unclear <> '' AND other.merchant_id = %(merchant)s))
ORDER BY l.source_id
"""
# Rows whose title and vintage the last file had in a row that this one lacks.
SUCCESSORS = """
SELECT DISTINCT s.source_id FROM {table} s JOIN pricing_listing l ON l.title = s.title AND l.producer = s.producer
WHERE s.source_id = ANY(%(ids)s) AND (s.vintage = l.vintage::text OR s.vintage !~ '^[0-9]+$')
  AND l.merchant_id = %(merchant)s AND l.in_file AND l.price IS NOT NULL
  AND NOT EXISTS (SELECT FROM {table} t WHERE t.source_id = l.source_id)
"""
DITTO_MARK = """^["“”„″〃»«'’]+$"""
# Only where exactly one listing can be meant.
RESTORE_LEADING_ZEROS = """
UPDATE {table} s SET source_id = l.source_id
FROM (
    SELECT ltrim(source_id, '0') AS stripped, min(source_id) AS source_id FROM pricing_listing
    WHERE merchant_id = %(merchant)s AND in_file AND source_id ~ '^0[0-9]+$'
    GROUP BY 1 HAVING count(*) = 1
) l
WHERE s.source_id = l.stripped AND NOT EXISTS (SELECT FROM {table} t WHERE t.source_id = l.source_id)
  AND NOT EXISTS (SELECT FROM pricing_listing o WHERE o.merchant_id = %(merchant)s AND o.source_id = l.stripped)
"""
REPEATED_NAMES = """
SELECT min(title), count(*) FROM {table} WHERE n > 0 AND title <> '' AND wine_id = ''
GROUP BY lower(title), lower(producer), vintage HAVING count(*) > %s ORDER BY 2 DESC
"""
SAMPLE_IDS = "SELECT hashtext(source_id) FROM {table} WHERE n > 0 ORDER BY 1 LIMIT %s"
# No join, which would scan the file for each row if Postgres does not know yet that many have gone missing.
RETURNED_ROWS = """
SELECT source_id FROM pricing_listing
WHERE merchant_id = %(merchant)s AND (missing_since IS NOT NULL OR is_sent_apart AND %(is_whole)s)
INTERSECT
SELECT source_id FROM {table} WHERE n > 0 OR n IS NULL
ORDER BY 1
"""
UNREADABLE = """
SELECT source_id FROM {table} s
WHERE n IS NULL AND NOT EXISTS (SELECT FROM {table} other WHERE other.source_id = s.source_id AND other.n > 0)
ORDER BY source_id
"""
# The list includes the missing rows that may be another part, unless their wine has another row. Otherwise a part that
# comes twice would count as the whole list.
COUNT_KEPT_ROWS = f"""
SELECT count(s.source_id), count(*)
FROM pricing_listing l
LEFT JOIN (SELECT DISTINCT source_id FROM {{table}}) s ON s.source_id = l.source_id
WHERE l.merchant_id = %(merchant)s AND NOT l.is_sent_apart AND (
    l.in_file
    OR l.missing_since IS NOT NULL AND l.reason IN ('', '{EndReason.MISSING_FROM_PART}') AND NOT EXISTS (
        SELECT FROM pricing_listing other
        WHERE other.merchant_id = %(merchant)s AND other.wine_id = l.wine_id AND other.in_file))
"""  # noqa: S608  (constants)
LIST_TABLES = f"""
SELECT relname FROM pg_class WHERE relnamespace = {SCHEMA_ID} AND relkind = 'r' AND starts_with(relname, %s)
"""  # noqa: S608
# A row with its number in the file, from 1. None: unreadable, but its listing is in the file and therefore not absent.
NumberedRow = tuple[int | None, RawRow]


def table_name(file: CatalogueFile) -> str:
    return f"{PREFIX}{file.pk}_{file.lease_token}"


def create(table: str) -> None:
    execute("SELECT pricing_stage_create(%s, %s)", [table, list(RawRow._fields[1:])])


def copy_rows(table: str, rows: Sequence[NumberedRow]) -> None:
    text = io.StringIO()
    csv.writer(text).writerows([(n, *row) for n, row in rows])
    with connection.cursor() as cursor, cursor.copy(_sql(COPY, table)) as target:
        target.write(text.getvalue())


def finish(table: str) -> int:
    """Adds the indexes after the last row. Returns how many prices have no currency."""
    execute("SELECT pricing_stage_finish(%s)", [table])
    return int(fetch_value(_sql(COUNT_WITHOUT_CURRENCY, table)))


def find_repeated_names(table: str, *, limit: int) -> list[tuple[str, int]]:
    """Returns each title that over `limit` rows have with one producer and vintage, and the number of these rows."""
    return [(title, rows) for title, rows in fetch_tuples(_sql(REPEATED_NAMES, table), [limit])]


def restore_leading_zeros(table: str, merchant_id: str) -> None:
    """Restores the IDs of listings that a spreadsheet has changed from `0012` to `12`."""
    execute(_sql(RESTORE_LEADING_ZEROS, table), {"merchant": merchant_id})


def count_rows(table: str) -> int | None:
    """Returns the number of readable rows, or None if the table does not exist or lacks a column of this release."""
    columns = "SELECT count(*) FROM pg_attribute WHERE attrelid = to_regclass(%s) AND attnum > 0"
    if not table or fetch_value(columns, [table]) != 1 + len(RawRow._fields):
        return None
    return int(fetch_value(_sql("SELECT count(*) FROM {table} WHERE n > 0", table)))


def add_absent(table: str, merchant_id: str, *, after: int, is_whole_shop: bool = False) -> int:
    """Adds the listings of earlier files that this one does not have. Returns their number.

    `after` is how many were processed before: the new ones are numbered from there. If the file `is_whole_shop`, the
    products on sale that only webhooks have brought can be absent too.
    """
    execute(_sql("DELETE FROM {table} WHERE n < 0", table))
    return execute(_sql(ADD_ABSENT, table), {"merchant": merchant_id, "after": after, "is_whole_shop": is_whole_shop})


def find_gone_lots(table: str, merchant_id: str, *, is_read_anew: bool) -> list[str]:
    derived = f"{DERIVED_ID_PREFIX}%"
    patterns = {"derived": derived, "lot": f"{derived}/%", "ditto": DITTO_MARK}
    parameters = {"merchant": merchant_id, "is_read_anew": is_read_anew, **patterns}
    return [source_id for (source_id,) in fetch_tuples(_sql(GONE_LOTS, table), parameters)]


def find_successors(table: str, merchant_id: str, source_ids: Collection[str]) -> list[str]:
    """Returns those of the rows that may be a row of the last file under another ID."""
    parameters = {"merchant": merchant_id, "ids": list(source_ids)}
    return [source_id for (source_id,) in fetch_tuples(_sql(SUCCESSORS, table), parameters)]


def read_absent(table: str, *, after: int, limit: int) -> list[str]:
    statement = "SELECT source_id FROM {table} WHERE n < %s AND n >= %s ORDER BY n DESC"
    return [source_id for (source_id,) in fetch_tuples(_sql(statement, table), [-after, -after - limit])]


def read_rows(table: str, numbers: Sequence[int]) -> dict[int, RawRow]:
    rows = fetch_tuples(_sql("SELECT * FROM {table} WHERE n = ANY(%s) ORDER BY n", table), [list(numbers)])
    return {n: RawRow(*values) for n, *values in rows}


def find_listed(table: str, source_ids: Collection[str]) -> list[str]:
    """Returns those of the listings that the file has."""
    statement = "SELECT source_id FROM {table} WHERE source_id = ANY(%s) AND (n > 0 OR n IS NULL)"
    return [source_id for (source_id,) in fetch_tuples(_sql(statement, table), [list(source_ids)])]


def sample_ids(table: str) -> list[int]:
    return [hashed for (hashed,) in fetch_tuples(_sql(SAMPLE_IDS, table), [SAMPLE_SIZE])]


def find_returned(table: str, merchant_id: str, *, is_whole: bool) -> list[str]:
    """Returns the missing listings that the file has, even unreadable. A whole list adds those that were sent apart."""
    parameters = {"merchant": merchant_id, "is_whole": is_whole}
    return [source_id for (source_id,) in fetch_tuples(_sql(RETURNED_ROWS, table), parameters)]


def count_kept_rows(table: str, merchant_id: str) -> tuple[int, int]:
    """Returns how many rows of the merchant's list the file still has, and how many that list had."""
    [(kept, listed)] = fetch_tuples(_sql(COUNT_KEPT_ROWS, table), {"merchant": merchant_id})
    return kept, listed


def find_unreadable(table: str) -> list[str]:
    """Returns the listings of which we could read only the ID."""
    return [source_id for (source_id,) in fetch_tuples(_sql(UNREADABLE, table))]


def drop(table: str) -> None:
    if table:
        execute("SELECT pricing_stage_drop(%s)", [table])


def drop_unused() -> None:
    """Drops tables that a crash left behind."""
    found = {table for (table,) in fetch_tuples(LIST_TABLES, [PREFIX])}
    used = CatalogueFile.objects.filter(status__in=CatalogueFile.RUNNING).values_list("stage", flat=True)
    for table in sorted(found - set(used)):
        drop(table)


def _sql(statement: str, table: str) -> sql.Composed:
    return sql.SQL(statement).format(table=sql.Identifier(table))  # type: ignore[arg-type]
