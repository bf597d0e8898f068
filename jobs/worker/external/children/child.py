"""Is the loop of a child process: it answers the worker's requests until the worker closes its channels.

Guarantee: an effect starts in a fresh context, with working database connections. In a child of its own, it also finds
no alarm and no subprocess of an earlier one.
"""

from __future__ import annotations

import faulthandler
import os
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import Context
from functools import partial
from typing import Any, cast

from django.db import connections

from jobs.conf import settings
from jobs.lib import contexts, tracing
from jobs.lib.database import close_connection, leftovers
from jobs.lib.database.waiting import ConnectionWait
from jobs.messages import Message
from jobs.processes import exporters, sigterm
from jobs.processes.launcher import kill_others_of_our_group
from jobs.processes.own_files import open_socket
from jobs.subscriptions import load_routes
from jobs.worker.error_copies import describe
from jobs.worker.external.children.handler import ChildLimits, InChildren
from jobs.worker.external.children.protocol import (
    IN_MAIN_THREAD,
    TIME_LIMIT_SIGNAL,
    ChildAnswer,
    ChildChannel,
    ChildReady,
    ConcludeRequest,
    EndOfRequest,
    MoreTime,
    PerformRequest,
    encode,
)
from jobs.worker.external.effect_threads import IDLE_SECONDS, is_in_atomic_block, with_usable_connections

with suppress(ImportError):  # Windows lacks it, and loads this module without ever starting a child
    import resource

MEGABYTE = 2**20 if sys.platform == "darwin" else 2**10  # in the unit of ru_maxrss
# Of one request, the child writes so much before it wakes the worker. More might not fit into the socket.
UNREAD_BYTES = 2**16 if sys.platform == "linux" else 2**12
_this_thread = threading.local()


def ask_for_more_time(seconds: float) -> None:
    """Lets this thread's effect outlast its time limit, in order to clean up. Does nothing outside a child."""
    if server := getattr(_this_thread, "server", None):
        server.send(MoreTime(seconds))


@contextmanager
def outside_limits() -> Iterator[None]:
    """Counts an import's time and memory towards no limit of this thread's effect. Does nothing outside a child."""
    server: _ChannelServer | None = getattr(_this_thread, "server", None)
    if server is None:
        yield
        return
    allowed = settings.WORKER_START_LIMIT.total_seconds()
    began_at, memory_before = time.monotonic(), _peak_memory()
    server.send(MoreTime(allowed))
    try:
        yield
    finally:
        server.wear.most_memory += _peak_memory() - memory_before
        server.send(MoreTime(time.monotonic() - began_at - allowed))


def run_child(limits: ChildLimits, session_tag: str, door_file: int, stacks_file: int) -> int:
    """Serves each channel that arrives at the door. Where the threads were at a crash is written to `stacks_file`."""
    faulthandler.enable(stacks_file)
    faulthandler.register(signal.Signals[TIME_LIMIT_SIGNAL], stacks_file, chain=True)
    _leave_stopping_to_the_worker()
    _keep_connections()
    os.register_at_fork(after_in_child=exporters.detach_from_parent)  # for the forks of tasks
    leftovers.tag_sessions(session_tag)
    load_routes()  # a fresh child imports all handlers here, before any limit counts
    wear, door = _Wear(limits), open_socket(door_file)
    while True:
        place, files, _, _ = socket.recv_fds(door, 1, 2)
        if not files:
            return 0
        channel = ChildChannel(data=open_socket(files[0]), bell=open_socket(files[1]))
        server = _ChannelServer(channel, wear, is_alone=place == IN_MAIN_THREAD)
        if place == IN_MAIN_THREAD:
            server.run()
        else:
            threading.Thread(target=server.run, name="task", daemon=True).start()


def _leave_stopping_to_the_worker() -> None:
    """Makes a child note SIGTERM and go on. The signal still ends the processes that a task starts."""
    # systemd sends it to every process of a service.
    signal.signal(signal.SIGTERM, lambda *_: sigterm.note())
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))


def _keep_connections() -> None:
    """Replaces Django's default of a connection for each request. A child closes its own when it is idle."""
    for database in connections.settings.values():
        if database["CONN_MAX_AGE"] == 0:
            database["CONN_MAX_AGE"] = None


class _Wear:
    """Knows whether this process has reached its limits."""

    def __init__(self, limits: ChildLimits) -> None:
        self.tasks = 0
        self._most_tasks = limits.tasks
        self.most_memory = _peak_memory() + limits.megabytes * MEGABYTE

    def is_too_high(self) -> bool:
        has_run_enough = self._most_tasks is not None and self.tasks >= self._most_tasks
        return has_run_enough or _peak_memory() > self.most_memory


class _ChannelServer:
    """Answers the requests of one channel. `is_alone`: in the main thread of a child that has no other channel."""

    def __init__(self, channel: ChildChannel, wear: _Wear, *, is_alone: bool) -> None:
        self._channel = channel
        self.wear = wear
        self._is_alone = is_alone
        self._pid = os.getpid()
        self._performed: Message | None = None  # the last one, which the next two belong to
        self._context = Context()
        self._error: BaseException | None = None
        self._is_spent = False
        self._written = 0  # bytes of this request
        self._has_rung = True

    def run(self) -> None:
        _this_thread.server = self
        contexts.keep_cache_clients()
        with suppress(EOFError, ConnectionError):
            self.send(ChildReady(threading.get_ident()))
            while True:
                if self._channel.stays_silent_for(IDLE_SECONDS):
                    close_connection()
                self._serve(self._channel.receive())
        self._channel.close()
        close_connection()

    def send(self, value: object) -> None:
        data = encode(value)
        self._written += len(data)
        if not self._has_rung and (self._written > UNREAD_BYTES or isinstance(value, EndOfRequest)):
            self._channel.bell.sendall(b".")
            self._has_rung = True
        self._channel.data.sendall(data)

    def _serve(self, request: PerformRequest | ConcludeRequest) -> None:
        self._written, self._has_rung = 0, False
        handler = cast(InChildren, load_routes()[request.subscription].handler)
        if isinstance(request, ConcludeRequest):
            self._conclude(handler, request)
        else:
            self._perform(handler, request)
        with suppress(OSError, ValueError):
            sys.stdout.flush()  # or a later crash would lose what these tasks have printed
        self.send(EndOfRequest(self._is_spent))

    def _perform(self, handler: InChildren, request: PerformRequest) -> None:
        for message, task in request.tasks:
            self.wear.tasks += 1
            if self._is_alone:
                sigterm.watch_programs()
            self._performed, self._context, self._error = message, contexts.new_context(), None
            began_at, cpu_before = time.monotonic(), time.thread_time()
            result = self._call(tracing.wrap_perform(request.subscription, message, handler.perform), task)
            error = None if self._error is None else describe(self._error)
            awaits_conclusion = error is not None or handler.needs_conclusion(result)
            seconds, cpu_seconds = time.monotonic() - began_at, time.thread_time() - cpu_before
            self.send(ChildAnswer(result, error, awaits_conclusion, seconds, cpu_seconds))
            if awaits_conclusion or self._is_spent or time.monotonic() >= request.begin_by or self._channel.has_rung():
                return

    def _conclude(self, handler: InChildren, request: ConcludeRequest) -> None:
        if request.message != self._performed:
            self._context = contexts.new_context()
            self._error = request.error.make_copy() if request.error else None
        self._call(handler.conclude, request.message, self._error)

    def _call(self, function: Callable[..., Any], *arguments: object) -> Any:
        """Calls the project's code, keeps its error, and cleans up after it."""
        result, wait = None, ConnectionWait(self.send)
        try:
            result = with_usable_connections(partial(self._context.run, wait.call, function, *arguments))
        except BaseException as error:
            self._error = error
        if os.getpid() != self._pid:  # the code has forked, and this is the copy
            os._exit(0 if self._error is None else 1)
        if wait.seconds:  # other tasks are probably waiting too
            close_connection()
        if self._is_alone:
            signal.alarm(0)
            if kill_others_of_our_group():
                self._is_spent = True  # a library may still count on its helper
        if is_in_atomic_block() or self.wear.is_too_high():
            self._is_spent = True
        return result


def _peak_memory() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
