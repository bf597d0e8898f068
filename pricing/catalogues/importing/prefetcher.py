"""Does an import's next task in the background.

While this process parses rows, the batch before is copied; while it records differences, the next rows are compared.
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, TypeVar

from jobs.lib.database import close_connection

Result = TypeVar("Result")


class Prefetcher:
    """Runs one task at a time. Its errors are raised by the next call. A result that is never taken does no harm."""

    def __init__(self) -> None:
        self._pool = ThreadPoolExecutor(max_workers=1, thread_name_prefix="catalogue-prefetch")
        self._task: Future[Any] | None = None
        self._key: object = None

    def begin(self, key: object, work: Callable[[], Result]) -> None:
        """Starts a task after the previous one has ended."""
        self.wait()
        self._task, self._key = self._pool.submit(work), key

    def take(self, key: object, work: Callable[[], Result]) -> Result:
        """Returns the result of the task with this key. If there is none, does the work now."""
        task, self._task = self._task, None
        if task is not None:
            result: Result = task.result()
            if self._key == key:
                return result
        return work()

    def wait(self) -> None:
        if self._task is not None:
            task, self._task = self._task, None
            task.result()

    def close(self) -> None:
        self._pool.submit(close_connection)
        self._pool.shutdown(wait=True, cancel_futures=False)
