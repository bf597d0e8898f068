"""Runs what one attempt of an async task passes to `asyncio.to_thread`, for event_loop.py.

Guarantee: each thread closes its database connections when the attempt has ended and its own call has returned.

Django lets only a connection's own thread close it, and a ThreadPoolExecutor calls nothing when a thread ends.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any

from jobs.lib.database import close_connection
from jobs.lib.database.waiting import current_wait
from jobs.worker.external.effect_threads import IDLE_SECONDS, Work

MAX_THREADS = min(32, (os.cpu_count() or 1) + 4)  # as in asyncio's own executor


class AttemptThreads:
    """Starts threads as they are needed. Create it in the context of the attempt."""

    def __init__(self) -> None:
        self._work: SimpleQueue[Work | None] = SimpleQueue()  # None ends all threads
        self._threads: list[threading.Thread] = []
        self._idle = threading.Semaphore(0)
        self._wait = current_wait()

    def submit(self, function: Callable[[], Any]) -> Future[Any]:
        """Lets a thread call the function. Only the thread of the event loop calls this."""
        if not self._idle.acquire(blocking=False) and len(self._threads) < MAX_THREADS:
            thread = threading.Thread(target=self._serve, name=f"asyncio_{len(self._threads)}", daemon=True)
            thread.start()
            self._threads.append(thread)
        future: Future[Any] = Future()
        self._work.put((future, function))
        return future

    def end(self) -> None:
        """Ends the idle threads at once, and waits for the others."""
        self._work.put(None)
        for thread in self._threads:
            thread.join()

    def _serve(self) -> None:
        while work := self._next_work():
            self._call(*work)
        self._work.put(None)  # for the next thread
        close_connection()

    def _next_work(self) -> Work | None:
        while True:
            with suppress(Empty):
                return self._work.get(timeout=IDLE_SECONDS)
            if self._wait and self._wait.seconds:  # another thread of this attempt may be waiting for our connection
                close_connection()

    def _call(self, future: Future[Any], function: Callable[[], Any]) -> None:
        if not future.set_running_or_notify_cancel():
            self._idle.release()
            return
        try:
            finish = partial(future.set_result, function())
        except BaseException as error:
            finish = partial(future.set_exception, error)
        self._idle.release()  # before the task goes on, so that its next call finds this thread and its connection
        finish()
