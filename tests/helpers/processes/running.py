"""Starts real processes on the test's database, and watches them."""

import contextlib
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import psutil
import pytest
from django.db import connection

from tests.helpers import loaded, rights
from tests.helpers.loaded import StartedProcess
from tests.helpers.waiting import wait_until


def database_url() -> str:
    """Returns the DATABASE_URL of this test process's database."""
    params = connection.get_connection_params()
    user, password = params.get("user", ""), params.get("password", "")
    host, port = str(params.get("host", "")), params.get("port", "")
    who = f"{quote(user)}:{quote(password)}@" if password else f"{quote(user)}@"
    if host.startswith("/") or not host:
        return f"postgres://{who}/{params['dbname']}?host={quote(host)}"
    return f"postgres://{who}{host}{f':{port}' if port else ''}/{params['dbname']}"


def children(process: StartedProcess, *, recursive: bool = False) -> list[int]:
    try:
        return [child.pid for child in psutil.Process(process.pid).children(recursive=recursive)]
    except psutil.NoSuchProcess:  # it has just ended
        return []


def is_running(pid: int) -> bool:
    """Returns whether the process exists and is no zombie."""
    try:
        return bool(psutil.Process(pid).status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False


class Processes:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.running: list[StartedProcess] = []

    def start(self, *command: str, new: bool = False, **environment: str) -> Any:
        """Runs `python COMMAND`: forked from a process that has loaded the same settings, or as a `new` Python."""
        environment = {
            **os.environ,
            "DATABASE_URL": database_url(),
            "WORKER_LISTEN": "true",
            "LOG_LEVEL": "INFO",
            **environment,
        }
        environment["DATABASE_URL"] = rights.url_for(command, environment["DATABASE_URL"])
        with (self.folder / f"{len(self.running)}.log").open("wb") as log:
            process = (loaded.start_new if new else loaded.start)(command, environment, log)
        self.running.append(process)
        return process

    def worker(self, *subscriptions: str, new: bool = False, **environment: str) -> Any:
        process = self.start("manage.py", "run_worker", *subscriptions, new=new, **environment)
        wait_until(lambda: "worker.started" in self.log(process), what="the worker starts")
        return process

    def log(self, process: StartedProcess) -> str:
        return (self.folder / f"{self.running.index(process)}.log").read_text()

    def end(self) -> None:
        """Kills the processes and their descendants, and waits for them: an orphan would work in the next test."""
        alive = [process for process in self.running if process.poll() is None]
        pids = [pid for process in alive for pid in (process.pid, *children(process, recursive=True))]
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        for process in self.running:
            process.wait()
        wait_until(lambda: not any(map(is_running, pids)), what="the processes and their descendants end")


@pytest.fixture
def processes(tmp_path: Path) -> Iterator[Processes]:
    made = Processes(tmp_path)
    yield made
    made.end()
