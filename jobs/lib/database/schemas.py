"""Finds the schema of this installation, and keeps it apart from others in the same database.

Advisory locks and the channels of NOTIFY belong to the whole database, so their names include the schema. In `public`
they do not, so that processes of all releases agree on them.
"""

from jobs.lib.database.statements import fetch_value

# The schema's name, quoted where SQL needs that: where the tables are, or else where `migrate` will create them.
SCHEMA = """coalesce(
    (pg_identify_object('pg_class'::regclass, to_regclass('jobs_message'), 0)).schema, quote_ident(current_schema()))"""
SCHEMA_ID = f"(SELECT to_regnamespace({SCHEMA}))"
# Combine the key of each advisory lock with this number.
SCHEMA_KEY = f"coalesce(hashtextextended(nullif({SCHEMA}, 'public'), 0), 0)"
CHANNEL_SUFFIX = f"coalesce('_' || to_hex(nullif({SCHEMA_KEY}, 0)), '')"


def find_schema() -> str:
    """Returns the value of SCHEMA; an empty text if the search path has no schema that this role may use."""
    return fetch_value(f"SELECT {SCHEMA}") or ""


def unquote(identifier: str) -> str:
    return identifier[1:-1].replace('""', '"') if identifier.startswith('"') else identifier


def take_lock(name: str) -> None:
    """Waits for this installation's advisory lock of that name, and holds it until the transaction ends."""
    fetch_value(f"SELECT pg_advisory_xact_lock(hashtextextended(%s, {SCHEMA_KEY}))", [name])
