"""Finds out whether a Postgres really runs on a data directory, for embedded_postgres.py.

Its lock files cannot say that: after a power cut they may be empty, or name a process ID that another program has by
now. psutil asks each operating system in its own way. It is imported late, since it comes with the embedded Postgres.
"""

from __future__ import annotations

import os
from itertools import pairwise
from pathlib import Path

PROGRAMS = ("postgres", "postmaster")


def has_server_processes(data: Path) -> bool:
    """Returns whether any process is known to be a Postgres on this folder, also one whose main process has died."""
    import psutil  # type: ignore[import-untyped]  # noqa: PLC0415

    try:
        pids = psutil.pids()
    except OSError:  # the system lists no processes
        return False
    return any(is_server_process(pid, data, if_unknown=False) for pid in pids)


def is_server_process(pid: int, data: Path, *, if_unknown: bool) -> bool:
    """Returns whether a process is a Postgres on this folder, or `if_unknown` if the system does not tell us."""
    import psutil  # noqa: PLC0415

    try:
        process = psutil.Process(pid)
        if process.name() not in PROGRAMS or process.status() == psutil.STATUS_ZOMBIE:
            return False
        if process.uids().effective != data.stat().st_uid:  # Postgres runs only as the owner of its folder
            return False
        # A server changes to its folder before it writes a lock file. Until then, only its arguments name the folder.
        for option, value in pairwise(process.cmdline()):
            if option == "-D" and Path(value).is_absolute():
                return data.samefile(value)
        return data.samefile(process.cwd())
    except (psutil.ZombieProcess, FileNotFoundError, OverflowError):
        return False
    except psutil.NoSuchProcess:  # or the system hides it
        return if_unknown and _can_signal(pid)
    except (psutil.AccessDenied, PermissionError):  # as for root in a container
        return if_unknown


def is_alive(pid: int) -> bool:
    """Returns whether any process is known to run with this ID."""
    import psutil  # noqa: PLC0415

    try:
        return bool(psutil.Process(pid).status() != psutil.STATUS_ZOMBIE)
    except (psutil.Error, OSError):
        return False


def _can_signal(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except (OSError, OverflowError):
        return False
    return True
