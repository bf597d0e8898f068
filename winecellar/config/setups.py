"""Finds out how this installation is run, so that emails, runbooks and `doctor` name the commands that work here."""

from __future__ import annotations

import os
import shlex
import sys
from enum import StrEnum
from pathlib import Path

from winecellar import embedded_postgres

SETTINGS_FOLDER = Path("/etc/winecellar")
COMPOSE = "docker compose"  # in the folder deploy, as in docs/hosting/container.md
STARTS = ("start-worker", "start-scheduler", "start-monitor")


class Setup(StrEnum):
    TERMINAL = "terminal"  # `serve`, started by hand
    SERVER = "server"  # `serve` as the systemd unit winecellar.service
    CONTAINER = "container"  # `serve` in deploy/compose.yaml
    UNITS = "units"  # a systemd unit for each program
    OTHER = "other"  # each program by itself, under another process manager


def detect_setup(*, production: bool) -> Setup:
    """Recognizes the set-ups with systemd by their settings files. The container's image names its set-up itself."""
    # Unlike Path.exists(), this does not raise if the folder cannot be read.
    if production and os.path.exists(SETTINGS_FOLDER / "worker.env"):  # noqa: PTH110
        return Setup.UNITS
    if production and os.path.exists(SETTINGS_FOLDER / "common.env"):  # noqa: PTH110
        return Setup.SERVER
    return Setup.TERMINAL


def manage_command(setup: Setup) -> str:
    """Returns what an operator types before the name of a management command."""
    if setup is Setup.SERVER:
        return "winecellar manage"  # deploy/winecellar, which loads the settings
    if setup is Setup.CONTAINER:
        return f"{COMPOSE} exec site .venv/bin/python manage.py"
    return _program() if embedded_postgres.is_checkout() else f"{_program()} manage"


def runbook_commands(setup: Setup) -> dict[str, str]:
    """Returns the commands that start each program, show its log, and show why Postgres does not answer."""
    postgres = "pg_lsclusters\ndf -h /var/lib/postgresql\njournalctl -u 'postgresql*' -n 50"
    match setup:
        case Setup.TERMINAL:
            serve = f"# if the site is still running, stop it with Ctrl-C first\n{_program()} serve"
            found = {**dict.fromkeys(STARTS, serve), "logs": "# the log is in the terminal where `serve` runs"}
            if not os.environ.get("DATABASE_URL"):
                cluster = embedded_postgres.default()
                data, log = shlex.quote(str(cluster.data)), shlex.quote(str(cluster.log))
                found["database"] = f"df -h {data}\ntail -n 50 {log}\n# `serve` starts Postgres again by itself"
            return found
        case Setup.SERVER:
            starts = dict.fromkeys(STARTS, "systemctl restart winecellar")
            return {**starts, "logs": "journalctl -u winecellar -n 100", "database": postgres}
        case Setup.CONTAINER:
            return {
                **dict.fromkeys(STARTS, f"{COMPOSE} restart site"),
                "logs": f"{COMPOSE} logs --tail 100 site",
                "database": f"{COMPOSE} ps --all\ndf -h\n{COMPOSE} logs --tail 50 database",
            }
        case Setup.UNITS:
            return {
                "start-worker": "systemctl restart winecellar-worker@1",
                "start-scheduler": "systemctl restart winecellar-scheduler",
                "start-monitor": "systemctl restart winecellar-watchman",
                "logs": "journalctl -u 'winecellar-*' -n 100",
            }
        case Setup.OTHER:
            commands = ("run_worker", "run_scheduler", "run_watchman")
            return {key: f"{manage_command(setup)} {name}" for key, name in zip(STARTS, commands, strict=True)}


def _program() -> str:
    if embedded_postgres.is_checkout():
        return shlex.join([sys.executable, str(embedded_postgres.ROOT / "manage.py")])
    return shlex.quote(str(Path(sys.executable).with_name("winecellar")))
