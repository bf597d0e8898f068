"""Gives the site's code the database rights that `serve` gives it, in every test.

A test's own statements have a superuser's rights. Before each statement, we look who has called it: if that is a
request, the session becomes the web server's role, and if it is a handler, task or scheduled job, the worker's. So it
does not matter whether a test runs a handler through the queue or calls it. Real processes sign in with their role.

A test in which the site needs more says why: `@pytest.mark.all_rights("…")`.
"""

from __future__ import annotations

import os
import secrets
import sys
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from importlib import import_module
from inspect import unwrap
from types import CodeType
from typing import Any
from urllib.parse import quote, urlsplit

import psycopg
from django.conf import settings
from django.core.handlers.base import BaseHandler
from django.db import DatabaseError, connection, connections
from django.db.backends.signals import connection_created
from django.test.client import closing_iterator_wrapper
from psycopg.conninfo import conninfo_to_dict
from psycopg.pq import TransactionStatus

from jobs import testing
from jobs.incidents import monitor
from jobs.lib.database import execute, sqlstate
from jobs.scheduler import runner
from jobs.scheduler.job import load_schedule
from jobs.scheduler.scheduler import Scheduler
from jobs.subscriptions import External, load_routes
from jobs.tasks.api import Task
from jobs.worker.external.consumer import ExternalConsumer
from jobs.worker.external.thread_runner import ThreadRunner
from jobs.worker.process.draining import drain
from jobs.worker.transactional.consumer import TransactionalConsumer
from pricing.catalogues.importing import importer
from pricing.following import handler as sources_handler
from tests import ROOT
from tests.helpers import server
from winecellar.deployment.database_roles import EVERYTHING, Role, role_name
from winecellar.deployment.grants import make_roles

# Roles are the whole server's, so each test process has its own.
PREFIX = f"wctest_{os.environ.get('PYTEST_XDIST_WORKER', 'main')}"
RANDOM_PASSWORD = secrets.token_hex()
INSUFFICIENT_PRIVILEGE = "42501"
TESTS_FOLDER = f"{ROOT / 'tests'}{os.sep}"
PROGRAMS = {"gunicorn": Role.WEB, "run_worker": Role.WORKER, "run_scheduler": Role.WORKER, "run_watchman": Role.WORKER}

refused: list[str] = []  # what Postgres has refused the site in this test, even if the site handled the error
has_all_rights = False  # in this test
_databases_with_roles: set[str] = set()
_roles_by_code: dict[int, Role] = {}
_chosen = threading.local()


def install() -> None:
    """Makes the roles in this process's database, and lets all connections use them."""
    make_roles(PREFIX)
    _use_roles_in(connection.settings_dict["NAME"])
    # The tables that tests create are open to the site, like any table without a rule.
    programs = f"{role_name(PREFIX, Role.WEB)}, {role_name(PREFIX, Role.WORKER)}"
    execute(f"ALTER DEFAULT PRIVILEGES GRANT {EVERYTHING} ON TABLES TO {programs}")
    execute(f"ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO {programs}")
    connection_created.connect(_watch_statements)
    _watch_statements(connection)


@contextmanager
def using_roles_in(name: str) -> Iterator[None]:
    """Uses the roles in another database of the tests' server too. Run `make_roles` with PREFIX there first."""
    _use_roles_in(name)
    try:
        yield
    finally:
        _databases_with_roles.remove(name)


def read_password() -> str:
    """Returns the roles' password: the one in DATABASE_URL if it has one, since some tasks sign in as another role."""
    return str(connection.settings_dict["PASSWORD"] or RANDOM_PASSWORD)


def _use_roles_in(name: str) -> None:
    with psycopg.connect(server.url(), autocommit=True, cursor_factory=psycopg.ClientCursor) as session:
        for role in (Role.WEB, Role.WORKER):
            session.execute(f"ALTER ROLE {role_name(PREFIX, role)} PASSWORD %s", [read_password()])
    _databases_with_roles.add(name)


@contextmanager
def acting_as(role: Role) -> Iterator[None]:
    """Gives all statements of this thread the rights of one role, also the test's own."""
    before, _chosen.role = getattr(_chosen, "role", None), role
    try:
        yield
    finally:
        _chosen.role = before


def url_for(command: Sequence[str], url: str) -> str:
    """Returns the DATABASE_URL for a real process: with its program's role, if that database has the roles."""
    roles = [PROGRAMS[word] for word in command if word in PROGRAMS]
    parts = urlsplit(url)
    if has_all_rights or not roles or not _has_roles(url):
        return url
    address = parts.netloc.rpartition("@")[2]
    password = quote(read_password(), safe="")
    return parts._replace(netloc=f"{role_name(PREFIX, roles[0])}:{password}@{address}").geturl()


def _has_roles(url: str) -> bool:
    known = [conninfo_to_dict(server.url(name)) for name in _databases_with_roles]
    return conninfo_to_dict(url) in known


def find_entry_points() -> None:
    """Notes the functions with which a request or a worker's work begins. Call it before a test replaces any."""
    for function in (BaseHandler.get_response, closing_iterator_wrapper):  # the second streams a response
        _roles_by_code[id(function.__code__)] = Role.WEB
    for function in _list_workers_functions():
        _roles_by_code[id(_code_of(function))] = Role.WORKER


def _list_workers_functions() -> Iterator[Any]:
    yield from (drain, TransactionalConsumer.run_once, ExternalConsumer.run_once, ThreadRunner._perform)
    yield from (Scheduler.step, runner.execute_run, testing.run_job, monitor.Monitor.step, monitor.evaluate)
    yield from (importer.run, sources_handler.check_products, *sources_handler.CHECKS.values())  # handlers' bodies
    yield from (job.handler for job in load_schedule().values() if not job.task)
    for route in load_routes().values():
        if isinstance(route.handler, External):
            steps = (route.handler.prepare, route.handler.perform, route.handler.record, route.handler.on_failure)
            yield from filter(None, steps)
        else:
            yield route.handler
    import_module(settings.ROOT_URLCONF)
    yield from _list_tasks()


def _list_tasks() -> Iterator[Any]:
    for name, module in list(sys.modules.items()):
        if name.startswith(("alerts.", "pricing.", "winecellar.")):
            yield from (value.func for value in vars(module).values() if issubclass(type(value), Task))


def _code_of(function: Any) -> CodeType:
    function = getattr(function, "func", function)  # of a `partial`
    return unwrap(function).__code__


def _watch_statements(connection: Any, **_: Any) -> None:
    if _run_with_rights not in connection.execute_wrappers:
        connection.execute_wrappers.insert(0, _run_with_rights)  # a `with execute_wrapper()` removes the last one


def _run_with_rights(run: Callable[..., Any], sql: Any, params: Any, many: bool, context: dict[str, Any]) -> Any:
    database = context["connection"]
    is_copy = database is not connections[database.alias]  # a backup signs in with a role of its own
    if is_copy or database.settings_dict["NAME"] not in _databases_with_roles:
        return run(sql, params, many, context)
    chosen = getattr(_chosen, "role", None)
    role = chosen or _find_callers_role()
    with database.wrap_database_errors:
        _become(database.connection, role)
    try:
        return run(sql, params, many, context)
    except DatabaseError as error:
        if role and not chosen and sqlstate(error) == INSUFFICIENT_PRIVILEGE:
            refused.append(f"{role}: {error}")
        raise


def _find_callers_role() -> Role | None:
    """Returns the role of the outermost entry point since the tests' own code. A request may call a task's function."""
    if has_all_rights:
        return None
    role = None
    frame: Any = sys._getframe()
    while frame:
        if role and frame.f_code.co_filename.startswith(TESTS_FOLDER):
            break
        role = _roles_by_code.get(id(frame.f_code), role)
        frame = frame.f_back
    return role


def _become(session: Any, role: Role | None) -> None:
    """Changes the session's user. Unlike its role, the server reports that to us, also after a rollback."""
    info = session.info
    if info.transaction_status in (TransactionStatus.INERROR, TransactionStatus.UNKNOWN):
        return
    user = role_name(PREFIX, role) if role else info.user
    if info.parameter_status("session_authorization") != user:
        session.execute(f'SET SESSION AUTHORIZATION "{user}"', prepare=False)
