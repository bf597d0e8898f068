"""Runs all programs of a small site under one supervisor: `winecellar serve`, `manage.py serve` and the demo.

On Linux, all processes share the code that is loaded here. Larger sites start the same programs one by one (deploy/).
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Collection
from dataclasses import replace
from functools import partial
from importlib import import_module

import structlog
from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import connection

from jobs.management.commands import run_scheduler, run_watchman, run_worker
from jobs.processes.command import ProcessCommand, run_command
from jobs.processes.loops import StopSignal, retry_until_database_answers
from jobs.processes.subprocesses import set_up_processes
from jobs.processes.supervisor import BEAT_SECONDS, Heartbeat, Program, Supervisor
from jobs.worker.process.preloading import import_task_modules, index_urls
from winecellar import embedded_postgres
from winecellar.config.log_config import show_only_problems
from winecellar.config.setups import Setup
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.saving import check_folder
from winecellar.deployment.database_roles import Role, role_name
from winecellar.deployment.database_setup import find_collation_problem
from winecellar.deployment.grants import make_roles
from winecellar.deployment.web_server import run_web_server
from winecellar.operators.greeting import announce_start
from winecellar.postgres_processes import is_alive

log = structlog.get_logger(__name__)
POSTGRES_RETRY_SECONDS = 5
POSTGRES_RECHECK_SECONDS = 10  # whether its process ID is still that of a Postgres, which is costly to find out


def serve(names: Collection[str] = (), *, first: Collection[Program] = (), lifeline: int | None = None) -> int:
    """Runs the named programs, by default all, until a signal stops them. Returns the exit code.

    Migrates first. Without DATABASE_URL, keeps the embedded Postgres running, and stops it unless it ran before.
    `first` are other programs, which start before those of the site and stop after them.
    """
    if settings.SERVE_IS_QUIET:
        set_up_processes(show_only_problems)
    announce_start()
    if settings.NIGHTLY_BACKUP and ("scheduler" in names or not names):
        _warn_of_backup_folder()
    programs = [Program(name, run) for name, run in PROGRAMS.items() if name in names or not names]
    postgres = [] if os.environ.get("DATABASE_URL") else [Program("keep-postgres", _keep_postgres_running)]
    services = [replace(program, stops_last=True) for program in (*postgres, *first)]
    supervisor = Supervisor(*services, Program("migrate", _migrate, once=True), *programs, lifeline=lifeline)
    started_postgres = embedded_postgres.start_unless_external()
    for module in ("winecellar.wsgi", settings.ROOT_URLCONF, settings.QUEUE_ROUTES, settings.SCHEDULE, settings.HOOKS):
        import_module(module)  # so that the processes share it
    import_task_modules()
    index_urls()
    code = supervisor.run()
    if started_postgres:
        embedded_postgres.default().stop()
    return code


def _keep_postgres_running(heartbeat: Heartbeat) -> int:
    """Restarts the embedded Postgres and trims its log. Other commands share it, so it is no child of ours."""
    stop = StopSignal()
    heartbeat.beat_in_background()
    cluster = embedded_postgres.default()
    pid, recheck_at = None, 0.0
    while not stop.wait(BEAT_SECONDS):
        if pid and time.monotonic() < recheck_at and is_alive(pid):
            continue
        cluster.trim_log()
        if cluster.has_process():
            pid, recheck_at = cluster.read_pid(), time.monotonic() + POSTGRES_RECHECK_SECONDS
            continue
        log.error("postgres.died", log=str(cluster.log))
        try:
            cluster.start()
        except (OSError, RuntimeError) as error:  # its disk is full, or its other processes have not ended yet
            log.warning("postgres.not_started", reason=str(error).strip().splitlines()[-1])
            stop.wait(POSTGRES_RETRY_SECONDS)
    return 0


def _migrate(heartbeat: Heartbeat) -> int:
    heartbeat.beat_in_background()
    retry_until_database_answers(connection.ensure_connection, heartbeat)
    # Our upgrade replaces the image of Postgres, and nothing has been written with the new one yet.
    if settings.SETUP is Setup.CONTAINER and (problem := find_collation_problem()):
        log.error("migrate.refused", reason=str(problem))
        return 1
    try:
        call_command("migrate", verbosity=0, interactive=False)
    except CommandError as error:
        log.error("migrate.refused", reason=str(error))  # noqa: TRY400  # a traceback would bury the remedy
        return 1
    if not os.environ.get("DATABASE_URL"):
        make_roles(settings.DATABASE_ROLES)
    return 0


def _warn_of_backup_folder() -> None:
    try:
        check_folder()
    except BackupError as error:
        log.warning("backup.folder_not_writable", reason=str(error))


def _run_command(command: type[ProcessCommand], heartbeat: Heartbeat) -> int:
    set_up_processes(partial(_use_role, Role.WORKER))
    return run_command(command, heartbeat)


def _run_web_server(heartbeat: Heartbeat) -> int:
    _use_role(Role.WEB)
    run_web_server(heartbeat)
    return 0


def _use_role(role: Role) -> None:
    """Limits the rights of this process in the embedded Postgres. In another one, DATABASE_URL names the role."""
    if not os.environ.get("DATABASE_URL"):
        settings.DATABASES["default"]["USER"] = role_name(settings.DATABASE_ROLES, role)


# In the order in which they start.
PROGRAMS: dict[str, Callable[[Heartbeat], int]] = {
    "worker": partial(_run_command, run_worker.Command),
    "scheduler": partial(_run_command, run_scheduler.Command),
    "monitor": partial(_run_command, run_watchman.Command),
    "web": _run_web_server,
}
