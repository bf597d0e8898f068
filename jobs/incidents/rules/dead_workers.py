"""Finds the workers that have died and that no other worker has replaced."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import TYPE_CHECKING

from jobs.incidents.rules.processes import WORKER_SILENT_AFTER

if TYPE_CHECKING:
    from jobs.models import Process


def find_unreplaced(processes: Iterable[Process], now: datetime) -> list[Process]:
    """Returns the dead workers that are still missing, in the order of their starts.

    Each start replaces one worker that fell silent before it, even if the new worker has died too. So of seven crashes
    in a row, at most the last is left. An isolated process is no worker here: it is started only when it is needed.
    """
    workers = sorted((each for each in processes if not each.facts.get("isolated")), key=lambda each: each.started_at)
    first_starts: dict[str, datetime] = {}  # by host
    missing: list[Process] = []
    for worker in workers:
        first_start = first_starts.setdefault(worker.host, worker.started_at)
        if replaced := _find_replaced(worker, missing, host_known_since=first_start):
            missing.remove(replaced)
        if now - worker.beat_at > WORKER_SILENT_AFTER:
            missing.append(worker)
    return missing


def _find_replaced(worker: Process, dead: Sequence[Process], *, host_known_since: datetime) -> Process | None:
    """Returns the dead worker that this one replaces: the last that died on its host.

    A host that appeared after a death can also replace a worker of another host, since a new container has a new name.
    """
    candidates = [each for each in dead if each.beat_at < worker.started_at and _takes_over(worker, each)]
    on_its_host = [each for each in candidates if each.host == worker.host]
    before_its_host = [each for each in candidates if each.beat_at < host_known_since]
    return max(on_its_host or before_its_host, key=lambda each: each.beat_at, default=None)


def _takes_over(worker: Process, dead: Process) -> bool:
    """Returns whether a worker handles all subscriptions of a dead one. A worker that names none handles all."""
    handled, needed = worker.facts.get("subscriptions"), dead.facts.get("subscriptions")
    return handled is None or (needed is not None and set(needed) <= set(handled))
