"""Finds what makes a database unfit for the site: its encoding, a changed collation, or a wrong search path.

The doctor reports each of them. `migrate` and `restore` refuse the encoding and the path, and a container does not
start with a changed collation.
"""

from __future__ import annotations

from dataclasses import dataclass
from urllib.parse import quote

from jobs.lib.database import fetch_tuples, fetch_value

CREATEDB = "createdb --encoding UTF8 --locale C.UTF-8 --template template0"
SEARCH_PATH = """
SELECT quote_ident(current_user), current_setting('search_path'), quote_ident(current_schema()),
       (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('django_migrations'))
"""
# Nobody has chosen `public` if the search path is Postgres's default. But a role that may create tables there, and may
# not use the other schema, is that of a separate site.
OVERLOOKED_SITES = """
SELECT relnamespace::regnamespace::text FROM pg_class
WHERE relname = 'pricing_winedocument' AND to_regclass('pricing_winedocument') IS NULL
  AND (coalesce(current_schema(), 'pg_catalog') = 'pg_catalog'
       OR current_schema() = 'public' AND current_setting('search_path') = '"$user", public')
  AND (has_schema_privilege(relnamespace, 'USAGE') OR has_schema_privilege(current_schema(), 'CREATE') IS NOT TRUE)
ORDER BY 1
"""
# Postgres records no version for the locale C, whose order never changes.
CHANGED_COLLATION = """
SELECT datcollversion, pg_database_collation_actual_version(oid) FROM pg_database
WHERE datname = current_database() AND datcollversion <> pg_database_collation_actual_version(oid)
"""


@dataclass(frozen=True)
class SetupProblem:
    message: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.message} {self.remedy}"


def find_encoding_problem() -> SetupProblem | None:
    encoding = fetch_value("SELECT current_setting('server_encoding')")
    if encoding == "UTF8":
        return None
    message = f"The database has the encoding {encoding}, but search and imports need UTF8."
    if fetch_value("SELECT to_regclass('pricing_winedocument')"):
        remedy = "Run manage.py backup, and restore it to a new database: docs/hosting/database.md#convert-to-utf-8."
    else:
        owner = fetch_value("SELECT current_user")
        remedy = f"Create another one, and name it in DATABASE_URL: {CREATEDB} --owner {owner} NAME"
    return SetupProblem(message, remedy)


def find_collation_problem() -> SetupProblem | None:
    """Finds a server whose system library may sort text in another order than the database's indexes have."""
    changed = fetch_tuples(CHANGED_COLLATION)
    if not changed:
        return None
    ((recorded, actual),) = changed
    return SetupProblem(
        f"The database was created with collation version {recorded}, but its server now has {actual}. Its indexes can"
        " miss rows and accept duplicates.",
        "Go back to the earlier image or system, or rebuild the indexes: docs/hosting/database.md#a-changed-collation.",
    )


def find_search_path_problem() -> SetupProblem | None:
    """Checks that new tables have a schema to go to, and that Django takes no other schema's migrations for ours."""
    if overlooked := find_overlooked_site():
        return overlooked
    ((role, path, first, migrated),) = fetch_tuples(SEARCH_PATH)
    if first is None:
        return SetupProblem(
            f"The search path ({path}) has no schema that the database role {role} may use.",
            f"Correct the path, or create the schema: CREATE SCHEMA name AUTHORIZATION {role};",
        )
    if migrated not in {None, first}:
        return SetupProblem(
            f"New tables would go to the schema {first}, but the search path also leads to Django's tables in"
            f" {migrated}.",
            f"If those belong to another site or program, add {format_url_option(first)} to DATABASE_URL. If they are"
            f" this site's, add {format_url_option(migrated)}.",
        )
    return None


def find_overlooked_site() -> SetupProblem | None:
    """Finds a site that this role misses, as a superuser misses the schema that is named after the site's role."""
    schemas = [schema for (schema,) in fetch_tuples(OVERLOOKED_SITES)]
    if not schemas:
        return None
    role = fetch_value("SELECT quote_ident(current_user)")
    remedy = f"Add {' or '.join(map(format_url_option, schemas))} to DATABASE_URL."
    if not fetch_value("SELECT has_schema_privilege(%s::regnamespace::oid, 'USAGE')", schemas[:1]):
        remedy += f" The role also needs GRANT USAGE ON SCHEMA {schemas[0]} TO {role};"
    if "public" not in schemas:
        remedy += f" For a separate site in public, add {format_url_option('public')} instead."
    message = f"The tables are in the schema {' or '.join(schemas)}, which the database role {role} does not use."
    return SetupProblem(message, remedy)


def format_url_option(schema: str) -> str:
    """Returns the query of a DATABASE_URL that chooses a schema, whose name is quoted where SQL needs that."""
    escaped = schema.replace("\\", "\\\\").replace(" ", "\\ ")
    return "?options=" + quote(f"-csearch_path={escaped}", safe="")
