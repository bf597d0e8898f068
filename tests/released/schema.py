"""Describes what `migrate` has made of a database, as lines that can be compared."""

import re
from typing import Any

# The months of the message log come and go, so they are left out with their parts.
TABLES = """
WITH relation AS (
    SELECT * FROM pg_class WHERE relnamespace = current_schema()::regnamespace AND relname NOT LIKE 'jobs_message_2%'
)
"""
PARTS = {
    "relation": """
        SELECT relname, relkind, relpersistence, ARRAY(SELECT unnest(reloptions) ORDER BY 1), pg_get_partkeydef(oid),
               pg_get_expr(relpartbound, oid), (SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = oid),
               pg_get_viewdef(oid, true)
        FROM relation""",
    "column": """
        SELECT relname, attname, format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull, attidentity,
               attgenerated, attstorage, attoptions, pg_get_expr(adbin, adrelid, true)
        FROM relation JOIN pg_attribute ON attrelid = relation.oid
        LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
        WHERE relkind IN ('r', 'p', 'v', 'm') AND attnum > 0 AND NOT attisdropped""",
    # Only Postgres 18 lists NOT NULL here, under names that depend on the history of the table.
    "constraint": """
        SELECT relname, conname, pg_get_constraintdef(pg_constraint.oid, true)
        FROM relation JOIN pg_constraint ON conrelid = relation.oid WHERE contype <> 'n'""",
    "index": """
        SELECT pg_get_indexdef(indexrelid, 0, true), indisvalid
        FROM relation JOIN pg_index ON indrelid = relation.oid""",
    "trigger": """
        SELECT pg_get_triggerdef(pg_trigger.oid, true), tgenabled
        FROM relation JOIN pg_trigger ON tgrelid = relation.oid WHERE NOT tgisinternal""",
    "sequence": """
        SELECT relname, seqtypid::regtype, seqstart, seqincrement, seqmin, seqmax, seqcache, seqcycle
        FROM relation JOIN pg_sequence ON seqrelid = relation.oid""",
    "function": "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = current_schema()::regnamespace",
    "migration": "SELECT app, name FROM django_migrations",
}
# The other tables that have rows in a new database, with what identifies these.
ROWS = {
    "django_content_type": "SELECT app_label, model FROM django_content_type",
    "auth_permission": """
        SELECT app_label, codename FROM auth_permission JOIN django_content_type type ON type.id = content_type_id""",
    "jobs_job": "SELECT name FROM jobs_job WHERE retired_at IS NULL",
    "jobs_lock": "SELECT job FROM jobs_lock",
    "jobs_subscription": "SELECT name, partitions FROM jobs_subscription",
    "jobs_partition": "SELECT name, part FROM jobs_partition JOIN jobs_subscription ON id = subscription_id",
}
# In a condition that it restores, Postgres casts each element of an array instead of the array.
CAST_TO_TEXT = re.compile(r"(?<=::character varying)::text|(?<=\])::text\[\]")


def describe_schema(session: Any) -> set[str]:
    lines = {f"{kind} {row}" for kind, query in PARTS.items() for row in session.execute(TABLES + query).fetchall()}
    return {CAST_TO_TEXT.sub("", line) for line in lines}


def describe_rows(session: Any) -> set[str]:
    return {f"{table} {row}" for table, query in ROWS.items() for row in session.execute(query).fetchall()}


def find_filled_tables(session: Any) -> set[str]:
    tables = [name for (name,) in session.execute(f"{TABLES} SELECT relname FROM relation WHERE relkind = 'r'")]
    return {table for table in tables if session.execute(f'SELECT 1 FROM "{table}" LIMIT 1').fetchone()}
