"""Runs the current command in a new Python, and again whenever a Python file of the project changes.

Django's own reloader does not fit: it runs the command in a thread, which can neither fork safely nor handle signals,
and it knows only the modules of its own process, while tasks are imported in others.
"""

from __future__ import annotations

import os
import signal
import site
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import FrameType

from django.core.management import CommandError

from jobs.lib.logs import Logger
from jobs.lib.task_discovery import task_modules
from jobs.processes import own_files
from jobs.processes.subprocesses import STOP_SIGNALS

log = Logger(__name__)

LIFELINE = "JOBS_RELOADER_LIFELINE"  # the environment variable with the end of a pipe, which closes when we end
POLL_MILLISECONDS = 200


def is_reloaded() -> bool:
    """Returns whether a reloader has started this process."""
    return LIFELINE in os.environ


def join_reloader() -> int:
    """Returns the lifeline for the supervisor of a reloaded process.

    It first imports the project's tasks, so that a broken module stops the start, instead of failing waiting tasks.
    """
    lifeline = int(os.environ.pop(LIFELINE))
    own_files.add(lifeline)
    libraries, project = _library_folders(), _project_folders()
    for module, file in task_modules().items():
        if _is_within(file, project) and not _is_within(file, libraries):
            import_module(module)
    return lifeline


class Reloader:
    def __init__(self) -> None:
        self._process: subprocess.Popen[bytes] | None = None
        self._is_stopping = False
        self._lifeline, self._our_end = os.pipe()

    def run(self) -> int:
        """Returns the exit code of the last process, after a signal has stopped it."""
        changes = _watch_project()
        next(changes)  # from here on, no change is missed
        for number in STOP_SIGNALS:
            signal.signal(number, self._on_signal)
        self._start()
        while not self._is_stopping:
            if files := next(changes):
                log.info("reload.changed", file=min(files))
                self._stop()
                self._start()
            elif self._process and self._process.poll() is not None:
                log.error("reload.waiting_for_a_change", exit_code=self._process.returncode)
                self._process = None
        return self._stop()

    def _start(self) -> None:
        if not self._is_stopping:
            self._process = subprocess.Popen(  # noqa: S603
                [sys.executable, *sys.orig_argv[1:]],
                env={**os.environ, LIFELINE: str(self._lifeline)},
                pass_fds=[self._lifeline],
                start_new_session=True,  # Ctrl-C reaches it only through us
            )

    def _stop(self) -> int:
        if self._process is None:
            return 0
        self._process.terminate()
        code = self._process.wait()
        return 0 if code == -signal.SIGTERM else code  # it had not set its handlers yet

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        """Passes on a second Ctrl-C, and SIGQUIT. The first request to stop is left to `run`."""
        if self._process and (self._is_stopping or signum == signal.SIGQUIT):
            self._process.send_signal(signum)
        self._is_stopping = True


def _watch_project() -> Iterator[list[str]]:
    """Yields the changed files several times a second, mostly none."""
    try:
        import watchfiles  # noqa: PLC0415
    except ImportError:
        raise CommandError("--reload needs the package watchfiles: pip install watchfiles") from None
    for changes in watchfiles.watch(
        *_project_folders(),
        watch_filter=watchfiles.PythonFilter(ignore_paths=_library_folders()),
        rust_timeout=POLL_MILLISECONDS,
        yield_on_timeout=True,
        ignore_permission_denied=True,
    ):
        yield [file for _, file in changes]


def _project_folders() -> list[Path]:
    """Returns the folders from which Python imports, except those of Python itself and of installed libraries."""
    folders = {Path(entry).resolve() for entry in sys.path}
    libraries = _library_folders()
    return sorted(folder for folder in folders if folder.is_dir() and not _is_within(folder, libraries))


def _library_folders() -> list[Path]:
    python = [sysconfig.get_path("stdlib"), sysconfig.get_path("scripts")]
    return [Path(folder).resolve() for folder in [*python, *site.getsitepackages(), site.getusersitepackages()]]


def _is_within(path: Path, folders: list[Path]) -> bool:
    return any(path.resolve().is_relative_to(folder) for folder in folders)
