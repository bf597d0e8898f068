"""Checks the rights of the database's roles."""

from __future__ import annotations

import re
from collections.abc import Iterator

from django.conf import settings

from jobs.lib.database import fetch_tuples, fetch_value
from winecellar.deployment.database_roles import Role, declared_rights, role_name
from winecellar.deployment.doctor.finding import Finding, fail, note, ok
from winecellar.deployment.grants import PROCESSES, TABLES
from winecellar.deployment.inventory import take_inventory
from winecellar.deployment.wording import shorten

MAKE_ROLES = (
    "Run manage.py make_roles as a superuser, and use the right role in the DATABASE_URL of each process"
    " (docs/hosting/database-roles.md)."
)
COLUMN_RIGHTS = re.compile(r"\w+ \([^)]*\)")
RIGHTS = ("SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE")


def check_own_role() -> Iterator[Finding]:
    ((user, superuser, owns),) = fetch_tuples(
        "SELECT current_user, (SELECT rolsuper FROM pg_roles WHERE rolname = current_user), EXISTS"
        " (SELECT FROM pg_class WHERE oid = to_regclass('jobs_audit') AND pg_has_role(relowner, 'USAGE'))"
    )
    if not settings.PRODUCTION:
        yield ok("role", f"{user}, which is fine in development")
    elif superuser or owns:
        problem = (
            f"The database role {user} is a superuser." if superuser else f"The database role {user} owns the tables."
        )
        message = f"{problem} An intruder in a process that uses it could change the audit log."
        yield note("role", message, MAKE_ROLES)
    elif user in {role_name(settings.DATABASE_ROLES, role) for role in Role}:
        yield ok("role", f"{user}, which is no superuser and does not own the tables")
    else:
        yield from _check_rights(user)


def _check_rights(user: str) -> Iterator[Finding]:
    """Checks a role that make_roles did not create: it needs what web servers and workers have together."""
    inventory = take_inventory()
    tables = {table for (table,) in fetch_tuples(TABLES)} & {each.name for each in inventory.ours}
    needed = {table: rights for table in sorted(tables) if (rights := _needed_rights(table))}
    has = {table: _rights(user, table) for table in needed}
    if not any("INSERT" in rights for rights in has.values()):
        message = f"The database role {user} can only read. A process that uses it fails."
        yield note(
            "role",
            message,
            "Use another role in the DATABASE_URL of web servers and workers (docs/hosting/database-roles.md).",
        )
        return
    if lacking := [table for table in needed if not needed[table] <= has[table]]:
        message = f"The database role {user} cannot read or change {shorten(lacking)}, so some queries fail."
        remedy = f"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {inventory.schema} TO {user};"
        yield fail("role", message, f"Run {remedy} Repeat it after each upgrade, or use manage.py make_roles once.")
        return
    if not fetch_value("SELECT has_function_privilege('jobs_make_months(integer)', 'EXECUTE')"):
        message = f"The database role {user} reads and writes all tables. Workers also need some functions."
        yield note("role", message, MAKE_ROLES)
    else:
        yield ok("role", f"{user}, which owns nothing")


def _needed_rights(table: str) -> set[str]:
    """Returns what web servers and workers need together."""
    return _plain_rights(", ".join(declared_rights(table, role) for role in PROCESSES))


def check_grants() -> Iterator[Finding]:
    """Checks the roles' rights. Roles are server-wide, so they only apply if the owner role owns these tables."""
    prefix = settings.DATABASE_ROLES
    owner = fetch_tuples("SELECT pg_get_userbyid(relowner) FROM pg_class WHERE oid = to_regclass('jobs_audit')")
    if owner != [(role_name(prefix, Role.OWNER),)]:
        yield ok("roles", "no separate roles per process (optional, docs/hosting/database-roles.md)")
        return
    differences = list(_differences(prefix))
    for table, role, excess, missing in differences:
        sentences = []
        if excess:
            sentences.append(
                f"{role} has too many rights ({', '.join(excess)}) on {table}. An intruder could use them."
            )
        if missing:
            sentences.append(f"{role} is missing rights ({', '.join(missing)}) on {table}. Its processes fail.")
        yield fail("roles", " ".join(sentences), "Run manage.py make_roles as a superuser.")
    if not differences:
        yield ok("roles", "the rights on whole tables are correct. Those on single columns were not checked")


def _differences(prefix: str) -> Iterator[tuple[str, str, list[str], list[str]]]:
    """Yields each table and role whose rights differ, with the excess rights and the missing ones."""
    for (table,) in fetch_tuples(TABLES):
        for role in (*PROCESSES, Role.READ):
            wanted = _plain_rights(declared_rights(table, role))
            has = _rights(role_name(prefix, role), table)
            if has != wanted:
                yield table, role_name(prefix, role), sorted(has - wanted), sorted(wanted - has)


def _plain_rights(declared: str) -> set[str]:
    """Returns the rights on whole rows, without those on single columns."""
    return {right.strip() for right in COLUMN_RIGHTS.sub("", declared).split(",") if right.strip()}


def _rights(role: str, table: str) -> set[str]:
    found = fetch_tuples(
        "SELECT r FROM unnest(%s::text[]) r WHERE has_table_privilege(%s, %s::regclass, r)", [list(RIGHTS), role, table]
    )
    return {right for (right,) in found}
