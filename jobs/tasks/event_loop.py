"""Runs the async tasks of a process in one event loop, so that they can keep a client and its connections.

Guarantee: an attempt ends as if the loop were its own. Its asyncio tasks are cancelled, and its threads are waited for,
so that none of them runs beside the next attempt.

Only `async_to_sync` brings a task's queries back to the calling thread, and it has no public way to name a loop. So we
set the two attributes of asgiref by which it finds the loop of an ASGI server.
"""

from __future__ import annotations

import asyncio
import os
import threading
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from contextvars import Context, ContextVar
from functools import partial
from typing import Any

from asgiref.sync import SyncToAsync, async_to_sync

from jobs.tasks.attempt_threads import AttemptThreads

# By process id. A fork keeps its parent's loop, since closing it would unregister the parent's sockets.
_loops: dict[int, asyncio.AbstractEventLoop] = {}
_starting = threading.Lock()


class _AsyncAttempt:
    """Holds what one attempt has started."""

    def __init__(self) -> None:
        self.tasks: set[asyncio.Task[Any]] = set()
        self.threads = AttemptThreads()
        self.has_ended = False

    async def run(self, function: Callable[[], Awaitable[Any]]) -> Any:
        token = _attempt.set(self)
        try:
            return await function()
        finally:
            _attempt.reset(token)
            for task in self.tasks:
                task.cancel()
            await asyncio.gather(*self.tasks, return_exceptions=True)
            self.has_ended = True


_attempt: ContextVar[_AsyncAttempt | None] = ContextVar("async_attempt", default=None)


def run(function: Callable[[], Awaitable[Any]]) -> Any:
    """Awaits a function in the loop of this process. What it passes to `sync_to_async` runs in the calling thread."""
    attempt = _AsyncAttempt()
    try:
        with _as_main_loop(_loop_of_this_process()):
            return async_to_sync(attempt.run)(function)
    finally:
        attempt.has_ended = True  # also if a signal's handler has raised an error here, and the function goes on
        attempt.threads.end()


@contextmanager
def _as_main_loop(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    state = vars(SyncToAsync.threadlocal)
    before = dict(state)
    state.update(main_event_loop=loop, main_event_loop_pid=os.getpid())
    try:
        yield
    finally:
        state.clear()
        state.update(before)


def _loop_of_this_process() -> asyncio.AbstractEventLoop:
    with _starting:
        if os.getpid() not in _loops:
            loop = asyncio.new_event_loop()
            loop.set_task_factory(_create_task)
            loop.set_default_executor(_ThreadsByAttempt())
            threading.Thread(target=_run_forever, args=(loop,), name="event-loop", daemon=True).start()
            _loops[os.getpid()] = loop
        return _loops[os.getpid()]


def _run_forever(loop: asyncio.AbstractEventLoop) -> None:
    asyncio.set_event_loop(loop)
    while True:
        with suppress(SystemExit, KeyboardInterrupt):  # of an asyncio task. Whoever awaits it gets them too
            loop.run_forever()


def _create_task(
    loop: asyncio.AbstractEventLoop, coroutine: Any, context: Context | None = None, **options: Any
) -> asyncio.Task[Any]:
    task: asyncio.Task[Any] = asyncio.Task(coroutine, loop=loop, context=context, **options)
    attempt = _attempt.get() if context is None else context.get(_attempt)
    if attempt:
        attempt.tasks.add(task)
        task.add_done_callback(attempt.tasks.discard)
    return task


class _ThreadsByAttempt(ThreadPoolExecutor):
    """Is behind `asyncio.to_thread`. Its own threads serve only what belongs to no attempt."""

    def submit(self, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        attempt = _attempt.get()
        if attempt and not attempt.has_ended:
            return attempt.threads.submit(partial(function, *args, **kwargs))
        return super().submit(function, *args, **kwargs)
