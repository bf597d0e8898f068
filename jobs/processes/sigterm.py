"""Tells an error that a stop has caused from one that merely happens during a stop.

Heroku, and systemd by default, send SIGTERM to every process of a service. Ours go on, but the programs that a task has
started end, and the task fails. A child judges the error first, and then its worker judges the copy. So both must have
got the signal, and a task that signals its own processes cannot be repeated for ever.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from contextlib import suppress

with suppress(ImportError):  # Windows lacks it, and loads this module without ever starting a child
    import resource

EXIT_CODES = (-signal.SIGTERM, 128 + signal.SIGTERM)  # as Python reports it, and as a shell does
ARRIVAL_SECONDS = 0.2  # processes get the signal one after another, so ours may come after the error
AT_ONCE_SECONDS = 1.0
VERDICT = "_jobs_caused_by_sigterm"  # an attribute of errors, so that we wait for the signal only once


class _Seen:
    """What this process knows of the signal, and of the programs that it has started."""

    signal_at: float | None = None
    had_programs = False  # when the signal came
    usage_before: object = None  # of ended programs when the task began, if it has this process to itself


def note() -> None:
    """Notes that this process has got SIGTERM. Call it in the signal's handler."""
    if _Seen.signal_at is None:
        _Seen.had_programs = _has_programs()
        _Seen.signal_at = time.monotonic()


def watch_programs() -> None:
    """Starts to watch the programs that this process runs, as those of the task that begins now."""
    _Seen.signal_at, _Seen.had_programs = None, False
    _Seen.usage_before = resource.getrusage(resource.RUSAGE_CHILDREN)


def has_caused(error: BaseException) -> bool:
    """Returns whether SIGTERM has reached both this process and a program of the code that has failed."""
    if VERDICT not in vars(error):
        vars(error)[VERDICT] = _has_arrived() if is_named_by(error) else _has_reached_watched_program()
    return bool(vars(error)[VERDICT])


def is_named_by(error: BaseException) -> bool:
    """Returns whether an error, or one that led to it, has the `returncode` of a process that SIGTERM has ended."""
    codes = [vars(each).get("returncode") for each in _with_causes(error)]
    return any(isinstance(code, int) and code in EXIT_CODES for code in codes)


def _with_causes(error: BaseException) -> Iterator[BaseException]:
    waiting: list[BaseException | None] = [error]
    seen = set()
    while waiting:
        each = waiting.pop()
        if each is not None and id(each) not in seen:
            seen.add(id(each))
            yield each
            waiting += [each.__cause__, each.__context__]
            if isinstance(each, BaseExceptionGroup):
                waiting += each.exceptions


def _has_reached_watched_program() -> bool:
    """Returns whether SIGTERM has reached a program of the watched task.

    This covers programs that catch the signal and choose their exit code, and libraries that raise their own errors.
    """
    if _Seen.usage_before is None:
        return False
    has_used_programs = _has_programs() or resource.getrusage(resource.RUSAGE_CHILDREN) != _Seen.usage_before
    if not has_used_programs or not _has_arrived():
        return False
    # The task may collect its program's exit code before Python calls our handler, which then finds no program.
    has_failed_at_once = time.monotonic() - (_Seen.signal_at or 0.0) < AT_ONCE_SECONDS
    return _Seen.had_programs or has_failed_at_once


def _has_arrived() -> bool:
    deadline = time.monotonic() + ARRIVAL_SECONDS
    while _Seen.signal_at is None and time.monotonic() < deadline:
        time.sleep(0.01)
    return _Seen.signal_at is not None


def _has_programs() -> bool:
    if not hasattr(os, "waitid"):  # macOS before Python 3.13
        return False
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True
