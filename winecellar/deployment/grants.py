"""Creates the roles and grants their rights. Granting again is safe.

Used by `manage.py make_roles`, after each migrate, by the demo and by the tests.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from typing import Any

from django.conf import settings
from django.db import transaction
from django.db.utils import ProgrammingError
from psycopg import sql

from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.lib.database.schemas import find_schema, unquote
from jobs.queue import markers
from winecellar.deployment.database_roles import EVERYTHING, Role, declared_rights, role_name
from winecellar.deployment.inventory import Inventory, take_inventory

# Admin is a member of both.
PROCESSES = (Role.WEB, Role.WORKER)
# Functions that run with the owner's rights, and who may call them. All roles may call the others.
OWNERS_FUNCTIONS = {
    "jobs_make_months(integer)": (Role.WEB, Role.WORKER),
    "jobs_drop_months(timestamptz)": (Role.WORKER,),
    "jobs_move_month()": (Role.WORKER,),
    "jobs_analyze(regclass[])": (Role.WORKER,),
    "accounts_hash_sessions(integer)": (Role.WORKER,),
    "pricing_move_history(text[])": PROCESSES,
    "pricing_restore_amounts(text[])": (Role.WORKER,),
    "pricing_blank_private_names(timestamptz, timestamptz)": (Role.WORKER,),
    "pricing_stage_create(text, text[])": PROCESSES,
    "pricing_stage_finish(text)": PROCESSES,
    "pricing_stage_drop(text)": PROCESSES,
}


# The months of the message log are used only through their parent. The partitions of offers have rights of their own.
IS_MONTH = "oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = to_regclass('jobs_message'))"
# After make_roles, the owner role has all that is ours, and nothing of other programs.
IS_OWNERS = """
(relnamespace, relowner) = (SELECT relnamespace, relowner FROM pg_class WHERE oid = to_regclass('jobs_audit'))
"""
TABLES = f"""
SELECT relname FROM pg_class WHERE {IS_OWNERS} AND relkind IN ('r', 'p', 'v', 'm') AND NOT {IS_MONTH} ORDER BY 1
"""  # noqa: S608
MONTHS = f"SELECT relname FROM pg_class WHERE {IS_MONTH}"  # noqa: S608
SEQUENCES = f"SELECT relname FROM pg_class WHERE {IS_OWNERS} AND relkind = 'S'"  # noqa: S608
HAS_OTHER_SCHEMAS = """
SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname NOT IN ('public', 'information_schema'))
"""
OTHER_SITE = """
SELECT min(relnamespace::regnamespace::text) FROM pg_class
WHERE relname = 'jobs_audit' AND NOT pg_table_is_visible(oid) AND pg_get_userbyid(relowner) = %s
"""


def find_other_site_of(prefix: str) -> str | None:
    """Returns the schema of another site in this database that has these roles."""
    schema: str | None = fetch_value(OTHER_SITE, [role_name(prefix, Role.OWNER)])
    return schema


def make_roles(prefix: str) -> list[str]:
    """Creates the missing roles, makes the owner role own what is ours, and grants rights. Returns the new roles.

    Must run as a superuser, or as the database's owner with CREATEROLE. New roles can log in, but have no password.
    """
    created = []
    inventory = take_inventory()
    with transaction.atomic():
        for role in Role:
            if not fetch_tuples("SELECT FROM pg_roles WHERE rolname = %s", [role_name(prefix, role)]):
                _run("CREATE ROLE {} LOGIN", role_name(prefix, role))
                created.append(role_name(prefix, role))
        owner = role_name(prefix, Role.OWNER)
        _run("GRANT {}, {} TO {}", *(role_name(prefix, each) for each in (*PROCESSES, Role.ADMIN)))
        _run("GRANT {} TO CURRENT_USER", owner)
        _run("GRANT USAGE, CREATE ON SCHEMA {} TO {}", unquote(inventory.schema), owner)
        for each in inventory.ours:
            follows_its_table = each.kind == "SEQUENCE" and each.parent
            if each.owner != owner and not follows_its_table:
                execute(f"ALTER {each.kind} {each.identifier} OWNER TO {sql.Identifier(owner).as_string()}")
        _restrict_access(prefix, inventory)
        grant_rights(prefix)
    _allow_statistics(prefix)
    return created


def grant_rights(prefix: str, *, only_add_to: Collection[str] = ()) -> None:
    """Grants every role its rights on all tables, also on those that the owner will create. Must run as the owner.

    Revokes no rights on the tables `only_add_to`.
    """
    with transaction.atomic():
        owner = role_name(prefix, Role.OWNER)
        process_roles = [role_name(prefix, role) for role in PROCESSES]
        for objects, rights in (("TABLES", EVERYTHING), ("SEQUENCES", "USAGE, SELECT")):
            default = f"ALTER DEFAULT PRIVILEGES FOR ROLE {{}} IN SCHEMA {{}} GRANT {rights} ON {objects} TO {{}}, {{}}"
            _run(default, owner, unquote(find_schema()), *process_roles)
        for (sequence,) in fetch_tuples(SEQUENCES):
            _run("GRANT USAGE, SELECT ON SEQUENCE {} TO {}, {}", sequence, *process_roles)
            if sequence.startswith(markers.SEQUENCE_PREFIX):  # workers set these with setval
                _run("GRANT UPDATE ON SEQUENCE {} TO {}", sequence, role_name(prefix, Role.WORKER))
        for (table,) in fetch_tuples(TABLES):
            _grant_table(prefix, table, only_add=table in only_add_to)
        for (month,) in fetch_tuples(MONTHS):
            for role in (*PROCESSES, Role.ADMIN, Role.READ):
                _run("REVOKE ALL ON {} FROM {}", month, role_name(prefix, role))
        for function, roles in OWNERS_FUNCTIONS.items():
            for role in roles:
                _run(f"GRANT EXECUTE ON FUNCTION {function} TO {{}}", role_name(prefix, role))


_tables_before_migrate: set[str] = set()


def remember_tables_before_migrate(**_: Any) -> None:
    _tables_before_migrate.update(table for (table,) in fetch_tuples(TABLES))


def grant_after_migrate(**_: Any) -> None:
    """Grants rights on new tables after each migrate, if the roles exist and we are the owner.

    Revokes nothing on older tables, since the previous release may still need it. `make_roles` does that later.
    """
    older_tables = frozenset(_tables_before_migrate)
    _tables_before_migrate.clear()
    prefix = settings.DATABASE_ROLES
    is_owner = fetch_value(
        "SELECT count(*) = %s AND bool_or(rolname = %s AND pg_has_role(oid, 'MEMBER')"
        "   AND (SELECT relowner FROM pg_class WHERE oid = to_regclass('jobs_audit')) = oid)"
        " FROM pg_roles WHERE rolname = ANY(%s)",
        [len(Role), role_name(prefix, Role.OWNER), [role_name(prefix, role) for role in Role]],
    )
    has_functions = fetch_value(
        "SELECT bool_and(to_regprocedure(f) IS NOT NULL) FROM unnest(%s::text[]) f", [list(OWNERS_FUNCTIONS)]
    )  # False after migrating backwards
    if is_owner and has_functions:
        grant_rights(prefix, only_add_to=older_tables)


def _grant_table(prefix: str, table: str, *, only_add: bool) -> None:
    for role in (*PROCESSES, Role.ADMIN, Role.READ):
        rights = declared_rights(table, role)
        if not only_add:
            _run("REVOKE ALL ON {} FROM {}", table, role_name(prefix, role))
        if rights:
            _run(f"GRANT {rights} ON {{}} TO {{}}", table, role_name(prefix, role))


def _restrict_access(prefix: str, inventory: Inventory) -> None:
    """Lets only our roles connect, only the owner create tables, and limits the web server's statements.

    In a shared schema or database, everybody's rights stay, since other programs may rely on them.
    """
    database = fetch_value("SELECT current_database()")
    schema = unquote(inventory.schema)
    if not inventory.other_table_names:
        _run("REVOKE CREATE ON SCHEMA {} FROM PUBLIC", schema)
        if not fetch_value(HAS_OTHER_SCHEMAS):
            _run("REVOKE ALL ON DATABASE {} FROM PUBLIC", database)
    for role in Role:
        _run("GRANT CONNECT ON DATABASE {} TO {}", database, role_name(prefix, role))
        _run("GRANT USAGE ON SCHEMA {} TO {}", schema, role_name(prefix, role))
        if schema != "public":
            _run("ALTER ROLE {} IN DATABASE {} SET search_path = {}", role_name(prefix, role), database, schema)
    for role in (Role.WORKER, Role.OWNER):  # rebuilt projections are compared in temporary tables
        _run("GRANT TEMPORARY ON DATABASE {} TO {}", database, role_name(prefix, role))
    web_limit = int(settings.WEB_STATEMENT_LIMIT.total_seconds() * 1000)
    _run(
        f"ALTER ROLE {{}} IN DATABASE {{}} SET statement_timeout = {web_limit}",
        role_name(prefix, Role.WEB),
        database,
    )
    _run(
        "ALTER ROLE {} IN DATABASE {} SET default_transaction_read_only = on",
        role_name(prefix, Role.READ),
        database,
    )


def _allow_statistics(prefix: str) -> None:
    """Allows metrics to name the session that blocks vacuum. Skipped without the right to grant it."""
    for role in (Role.WEB, Role.WORKER, Role.READ):
        with suppress(ProgrammingError), transaction.atomic():
            _run("GRANT pg_read_all_stats TO {}", role_name(prefix, role))


def _run(statement: str, *names: str) -> None:
    execute(sql.SQL(statement).format(*map(sql.Identifier, names)))
