"""Checks that migrations have run, and that columns, indexes, constraints and triggers are as they left them."""

from __future__ import annotations

import re
from collections.abc import Iterator

from django.apps import apps

from jobs.lib.database import fetch_tuples
from winecellar.deployment.database_setup import find_search_path_problem
from winecellar.deployment.doctor.finding import Finding, fail, ok, warn
from winecellar.deployment.inventory import take_inventory
from winecellar.deployment.pending_migrations import compare_migrations
from winecellar.deployment.wording import shorten

# The triggers that no model declares: their table, and whether they must fire ALWAYS, also during replication.
TRIGGERS = {
    "jobs_audit_row": ("jobs_audit", True),
    "jobs_audit_whole": ("jobs_audit", True),
    "jobs_tally_inserted": ("jobs_deadletter", False),
    "jobs_tally_updated": ("jobs_deadletter", False),
    "jobs_tally_deleted": ("jobs_deadletter", False),
}
# Columns that no model has.
KEPT_COLUMNS = {
    # The SQL of pricing/catalogues/importing/diff.py and pricing/listings/identifying/known_wines.py reads them.
    "pricing_wine": {"names", "words"},
    # Remove after 0.16.0, with the columns: 0.15.0 reads them.
    "pricing_cataloguefile": {"lapsing", "lapsing_listings", "shrunken", "broken", "late"},
    "pricing_listing": {"is_pair_assumed", "entered_price", "discounted_price"},
    "pricing_listwait": {
        "discounted_price",
        "has_new_details",
        "replaced",
        "outdated",
        "entered_price",
        "displayed_price",
    },
    "pricing_variableproduct": {"is_sold", "changed_at"},
}
# What REINDEX CONCURRENTLY appends to the new index, and later to the old one. It adds a number if the name is taken.
REINDEX_COPY = re.compile(r"_cc(new|old)\d*$")

# information_schema.columns has only the columns that the role may use.
COLUMNS = """
SELECT relname, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND attnum > 0 AND NOT attisdropped AND pg_table_is_visible(c.oid)
"""
INDEXES = """
SELECT relname, indisvalid FROM pg_index JOIN pg_class ON oid = indexrelid WHERE indrelid = ANY(%s::oid[]) ORDER BY 1
"""
CONSTRAINTS = """
SELECT conrelid::regclass::text, conname, convalidated FROM pg_constraint WHERE conrelid = ANY(%s::oid[]) ORDER BY 1, 2
"""


def check_migrations() -> Iterator[Finding]:
    if problem := find_search_path_problem():
        yield fail("migrations", problem.message, problem.remedy)
        return
    found = compare_migrations()
    if found.missing:
        yield fail(
            "migrations",
            f"{len(found.missing)} required migrations are missing: {shorten(found.missing)}.",
            "Run manage.py migrate.",
        )
    if found.newer:
        message = f"This host runs an old release. The database has newer migrations: {shorten(found.newer)}."
        remedy = "Deploy the newer code here too (docs/hosting/upgrade.md)."
        yield warn("migrations", message, remedy)
    if not found.missing and not found.newer:
        yield ok("migrations", "all applied")


def check_columns() -> Iterator[Finding]:
    """Compares the names of all columns with the models, but not their types."""
    columns: dict[str, set[str]] = {}
    for table, column in fetch_tuples(COLUMNS):
        columns.setdefault(table, set()).add(column)
    has_problem = False
    for model in apps.get_models(include_auto_created=True):
        if model._meta.proxy or getattr(model, "TABLELESS", False):
            continue
        table = model._meta.db_table
        expected = {field.column for field in model._meta.local_concrete_fields if field.column}
        if table not in columns:
            has_problem = True
            yield fail(
                "schema",
                f"The table {table} was removed, so queries that use it fail.",
                "Restore this table from a backup (docs/hosting/backup.md).",
            )
            continue
        for column in sorted(expected - columns[table]):
            has_problem = True
            remedy = (
                f"Add it again with ALTER TABLE {table} ADD COLUMN. Its type is in the output of manage.py sqlmigrate."
            )
            yield fail("schema", f"{table} has no column {column}, so queries that use it fail.", remedy)
        unknown = columns[table] - expected - KEPT_COLUMNS.get(table, set())
        for column in sorted(unknown) if model._meta.managed else ():
            has_problem = True
            remedy = "Run manage.py migrate. If newer code is being deployed, do nothing."
            yield warn("schema", f"This code does not know the column {column} of {table}.", remedy)
    if not has_problem:
        yield ok("schema", "all tables and columns exist")


def check_indexes_and_constraints() -> Iterator[Finding]:
    ours = take_inventory().oids
    indexes = fetch_tuples(INDEXES, [ours])
    constraints = fetch_tuples(CONSTRAINTS, [ours])
    existing = {name for name, _ in indexes} | {name for _, name, _ in constraints}
    missing = sorted(
        f"{each.name} on {model._meta.db_table}"
        for model in apps.get_models()
        for each in (*model._meta.indexes, *model._meta.constraints)
        if each.name not in existing
    )
    for name in missing:
        remedy = "Create it with the SQL of manage.py sqlmigrate. Create indexes CONCURRENTLY."
        yield fail("indexes", f"Missing: {name}. Queries become slow, or wrong data is accepted.", remedy)
    invalid = [name for name, is_valid in indexes if not is_valid]
    for name in invalid:
        yield _explain_invalid_index(name)
    unchecked = [(table, name) for table, name, is_checked in constraints if not is_checked]
    for table, name in unchecked:
        remedy = f"Run ALTER TABLE {table} VALIDATE CONSTRAINT {name};"
        yield warn("indexes", f"The constraint {name} on {table} has not been checked for existing rows.", remedy)
    if not missing and not invalid and not unchecked:
        yield ok("indexes", "all are valid, and those that the models name exist")


def _explain_invalid_index(name: str) -> Finding:
    if REINDEX_COPY.search(name):
        message = f"The index {name} is an invalid copy of another, left by a REINDEX that was interrupted."
        return fail("indexes", message, f"Unless that REINDEX is still running, run DROP INDEX CONCURRENTLY {name};")
    message = f"The index {name} is invalid, because its creation was interrupted. Queries do not use it."
    return fail("indexes", message, f"Run REINDEX INDEX CONCURRENTLY {name};")


def check_triggers() -> Iterator[Finding]:
    found = {
        (name, table): enabled
        for name, table, enabled in fetch_tuples(
            "SELECT tgname, tgrelid::regclass::text, tgenabled FROM pg_trigger WHERE NOT tgisinternal"
        )
    }
    has_problem = False
    for name, (table, always) in TRIGGERS.items():
        enabled = found.get((name, table))
        if enabled not in (("A",) if always else ("A", "O")):
            has_problem = True
            effect = "The audit log can be changed." if always else "Dead letter counts will be wrong."
            message = f"The trigger {name} on {table} is disabled."
            remedy = f"Run ALTER TABLE {table} ENABLE {'ALWAYS ' if always else ''}TRIGGER {name};"
            if enabled is None:
                message = f"The trigger {name} on {table} is missing."
                remedy = "Create it again with the SQL of manage.py sqlmigrate jobs 0001."
            yield fail("triggers", f"{message} {effect}", remedy)
    if not has_problem:
        yield ok("triggers", "those of the audit log and the dead letters exist and are enabled")
