"""Decides whether this process may be forked, or whether its subprocesses have to start fresh.

A fork has no copies of its parent's threads, and shares its open files. So we fork only on Linux, and only if the
project holds neither, apart from those of its exporters. On macOS, system libraries crash in a fork, for example when
they look up a host or a proxy.
"""

from __future__ import annotations

import os
import socket
import stat
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

from django.conf import settings
from django.core.management import CommandError

from jobs.lib.logs import Logger
from jobs.processes import exporters, own_files

with suppress(ImportError):  # Windows lacks it, and loads this module without ever starting a process
    import fcntl

log = Logger(__name__)

VARIABLE = "JOBS_START_METHOD"  # of the environment: "fork" or "fresh" replaces our decision
OPEN_FILES = Path("/proc/self/fd")
EXPORT_SECONDS = 2.0  # how long we wait for an exporter to finish its request
POLL_SECONDS = 0.02


class _Decision:
    pid = 0  # of the process that has made it
    is_fresh = False  # also holds for all processes below that one
    overlooked: set[str] = set()  # sockets, as `_list_files` names them


def may_fork() -> bool:
    """Returns whether this process may be forked. It decides at the first call, and logs why not."""
    if _Decision.pid != os.getpid() and not _Decision.is_fresh:
        _Decision.is_fresh = _has_to_start_fresh()
        _Decision.pid = os.getpid()
    return not _Decision.is_fresh


def stay_fresh() -> None:
    """Takes over the decision of the process that has started this one fresh."""
    _Decision.is_fresh = True


def overlook_inherited_sockets() -> None:
    """Keeps the sockets that this new fork has from counting as obstacles.

    An exporter of the parent may have been in the middle of a request. Its socket then looks like any other for good,
    since the thread that would finish the request is gone.
    """
    _Decision.overlooked = {name for name in _list_files().values() if name.startswith("socket:")}


def system_can_fork() -> bool:
    """Returns whether this is Linux, and lets us see what a process holds."""
    try:
        next(OPEN_FILES.iterdir())
    except OSError:
        return False
    return sys.platform == "linux"


def _has_to_start_fresh() -> bool:
    if chosen := os.environ.get(VARIABLE):
        if chosen not in {"fork", "fresh"}:
            raise CommandError(f"{VARIABLE} is {chosen!r}. Set it to fork or fresh, or leave it out.")
        return chosen == "fresh"
    if not system_can_fork():
        reason, say = "forking is not safe on this system", log.info
    elif held := _find_obstacles():
        reason, say = f"a fork cannot use what the project has opened at its start: {', '.join(held)}", log.warning
    else:
        return False
    if not os.environ.get("DJANGO_SETTINGS_MODULE") and not settings.SETTINGS_MODULE:
        log.warning("processes.cannot_start_fresh", reason=reason, needs="DJANGO_SETTINGS_MODULE")
        return False
    say("processes.start_fresh", reason=reason)
    return True


def _find_obstacles() -> list[str]:
    if threads := _find_threads():
        return threads + _find_files()
    # During a request, an exporter's socket looks like any other.
    deadline = time.monotonic() + EXPORT_SECONDS
    while (files := _find_files()) and exporters.threads() and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    return files


def _find_threads() -> list[str]:
    running = threading.enumerate()
    harmless = {threading.current_thread(), *exporters.threads()}
    return [f"the thread {thread.name}" for thread in running if thread not in harmless]


def _find_files() -> list[str]:
    found = []
    harmless = {0, 1, 2, *exporters.sockets()}
    for file, name in _list_files().items():
        if file in harmless or name in _Decision.overlooked or own_files.has(file):
            continue
        with suppress(OSError):  # another thread has closed it
            if description := _describe_if_harmful(file, name):
                found.append(description)
    return found


def _list_files() -> dict[int, str]:
    """Returns the names of the open files by descriptor: a path, or a kind and an inode, such as `socket:[4711]`."""
    names = {}
    for entry in list(OPEN_FILES.iterdir()):
        with suppress(OSError):  # it was that of the listing
            names[int(entry.name)] = str(entry.readlink())
    return names


def _describe_if_harmful(file: int, name: str) -> str | None:
    """Returns what an open file is, unless several processes can use it at once."""
    mode = os.fstat(file).st_mode
    if stat.S_ISSOCK(mode):
        return _describe_socket(file)
    was_inherited = os.get_inheritable(file)  # from the shell, so a fresh process would have it too
    is_log = stat.S_ISREG(mode) and fcntl.fcntl(file, fcntl.F_GETFL) & os.O_APPEND
    if was_inherited or is_log or stat.S_ISCHR(mode) or stat.S_ISDIR(mode):
        return None
    return "a pipe" if stat.S_ISFIFO(mode) else f"the file {name}"


def _describe_socket(file: int) -> str | None:
    was_blocking = os.get_blocking(file)
    borrowed = socket.socket(fileno=file)  # applies the project's default timeout
    try:
        if borrowed.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            return None  # it only listens, and a fresh process could not have its address
        peer = borrowed.getpeername()
    except OSError:
        peer = None
    finally:
        borrowed.detach()
        os.set_blocking(file, was_blocking)
    if isinstance(peer, tuple):
        return f"a socket to {peer[0]}:{peer[1]}"
    return f"a socket to {peer}" if peer else "a socket"
