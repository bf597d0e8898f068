"""Does the work of a scheduled job in chunks, each in a fenced transaction, and reports its progress."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from django.db.models import QuerySet

from jobs.scheduler.job import Run


class Chunks:
    """The work of one run. `of` names a kind of work in the progress report, for example “sessions removed”."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._totals: dict[str, int] = {}

    def repeat(self, step: Callable[[], int], *, of: str) -> None:
        """Calls `step`, which does one chunk and returns its size, until it returns 0."""
        while self.once(step, of=of):
            pass

    def once(self, step: Callable[[], int], *, of: str) -> int:
        """Calls `step` once, and returns the size of its chunk."""
        with self._run.fenced():
            count = step()
        self._totals[of] = self._totals.get(of, 0) + count
        self._run.progress(sum(self._totals.values()), None, **self._totals)
        return count

    def delete(self, rows: QuerySet[Any], *, of: str, at_once: int) -> None:
        """Deletes the rows of a queryset, in its order."""
        self.repeat(lambda: delete_first(rows, at_once), of=of)


def delete_first(rows: QuerySet[Any], limit: int) -> int:
    """Deletes at most `limit` rows of a queryset. Returns their number, without the rows that cascade."""
    ids = list(rows.values_list("pk", flat=True)[:limit])
    rows.filter(pk__in=ids).delete()
    return len(ids)
