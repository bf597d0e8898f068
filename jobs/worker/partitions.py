"""Tracks in memory which partitions may have work, and from which delivery id to scan each of them.

Guarantee: the low-water mark of a partition never passes a delivery that may still appear. A publisher can draw a low
id and commit late; its message would then be overtaken by the next one of its key. So the lowest id that a scan saw
becomes the mark only when a later scan's `xmin` has reached the first scan's own transaction id. Every transaction
that ran at that time has ended by then. (The snapshot's `xmax` is not enough, as it is one above the highest
transaction that had ended.) After a failover that lost commits, ids and transactions start again lower, so the marks
are dropped after a lost connection, and when the server turns out to be another.
"""

from __future__ import annotations

import random
import threading
import time
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from jobs.queue import Partition
from jobs.queue.scans import ScanResult

# At most this many keys are skipped. Beyond that, the next poll starts at the front again.
MAX_BLOCKED_KEYS = 20_000
# Another worker is busy with a partition: leave it alone for the time of a few batches, if there is other work.
CROWDED_SECONDS = 0.05


@dataclass
class _State:
    low_water_mark: int = 0
    candidate: tuple[int, int] | None = None  # the lowest id that a scan saw, and that scan's transaction id
    blocked_keys: set[str] = field(default_factory=set)
    crowded_until: float = 0.0
    acquired_at: float = 0.0
    scan_wider: bool = False  # the last scan found fewer ready deliveries than it asked for


class PartitionTracker:
    """Hands partitions to the consumers of this process, each to one consumer at a time.

    If a scan finds that another worker is busy with a partition, the partition is avoided for a moment. Most scans
    would otherwise look at deliveries that another worker has locked.
    """

    def __init__(self, promises: Mapping[int, float] | None = None) -> None:
        self._promises = promises or {}  # in seconds, by subscription
        self.server = 0  # changes when we may be connected to another server
        self.identity: str | None = None  # of the server where the marks were found; read it before a mark
        self._states: dict[Partition, _State] = {}
        self._limits: dict[int, int] = {}
        self._open: set[int] | None = None  # subscriptions that are not paused; None until the first poll
        self._ready: set[Partition] = set()
        self._busy: set[Partition] = set()
        self._lock = threading.RLock()
        self._work = threading.Condition(self._lock)  # idle consumers wait here
        self._pause = threading.Condition(self._lock)  # pausing consumers wait here, even if there is work
        self._woken = False
        self._wakes = 0  # so that a wake-up reaches all waiting consumers, although the first one resets `_woken`

    def acquire(
        self, preferred: Partition | None = None, *, least_recent: bool = False, only_unserved: bool = False
    ) -> Partition | None:
        """Returns a partition that may have work and that no other consumer here has. Free it with `release`.

        Subscriptions that no consumer here serves come first, or with `only_unserved` alone. `least_recent` chooses
        the partition whose turn was longest ago, as a share of its promise. So those with equal promises take strict
        turns, and one with six times the promise gets a sixth as many.
        """
        with self._lock:
            free = self._free()
            served = self.served()
            unserved = {each for each in free if each.subscription not in served}
            free = unserved if unserved or only_unserved else free
            if not free:
                return None
            partition = preferred
            if partition not in free:
                now = time.monotonic()
                quiet = [each for each in free if self._state(each).crowded_until <= now]
                candidates = quiet or list(free)
                if least_recent:
                    waited = {each: self._share_waited(each, now) for each in candidates}
                    longest = max(waited.values())
                    candidates = [each for each in candidates if waited[each] == longest]
                partition = random.choice(candidates)  # noqa: S311  (for fairness, not for secrecy)
            self._state(partition).acquired_at = time.monotonic()
            self._ready.discard(partition)
            self._busy.add(partition)
            return partition

    def acquire_this(self, partition: Partition) -> bool:
        """Takes this partition unless another consumer here has it, and returns whether it did.

        Free it with `release`.
        """
        with self._lock:
            is_free = partition not in self._busy
            self._busy.add(partition)
            return is_free

    def has_work(self) -> bool:
        """Returns whether `acquire` would find a partition."""
        with self._lock:
            return bool(self._free())

    def served(self) -> set[int]:
        """Returns the subscriptions of which a consumer here has a partition."""
        with self._lock:
            return {partition.subscription for partition in self._busy}

    def release(self, partition: Partition, *, has_more: bool) -> None:
        with self._lock:
            self._busy.discard(partition)
            if has_more and (self._open is None or partition.subscription in self._open):
                self._ready.add(partition)
                self._work.notify()

    def mark_ready(self, partitions: Iterable[Partition]) -> None:
        """Records that these partitions may have work, after a poll or a notification."""
        with self._lock:
            found = [p for p in partitions if self._open is None or p.subscription in self._open]
            if found:
                self._ready.update(found)
                self._work.notify(len(found))

    def restrict(self, subscriptions: set[int], limits: dict[int, int]) -> None:
        """Hands out only these subscriptions, as the others are paused, and at most `limits` partitions of each."""
        with self._lock:
            self._open = subscriptions
            self._ready = {partition for partition in self._ready if partition.subscription in subscriptions}
            self._limits = limits

    def wait_for_work(self, seconds: float) -> None:
        """Waits until a partition may be ready or `wake` is called, but at most this many seconds."""
        with self._lock:
            wakes = self._wakes
            self._work.wait_for(lambda: self._woken or self._wakes != wakes or bool(self._free()), timeout=seconds)
            self._woken = False

    def pause(self, seconds: float) -> None:
        """Waits this many seconds or until `wake` is called, even if partitions are ready."""
        with self._lock:
            self._pause.wait_for(lambda: self._woken, timeout=seconds)
            self._woken = False

    def wake(self) -> None:
        """Wakes a waiting consumer, because something other than a partition needs it."""
        with self._lock:
            self._woken = True
            self._wakes += 1
            self._work.notify_all()
            self._pause.notify_all()

    def low_water_mark(self, partition: Partition) -> int:
        return self._state(partition).low_water_mark

    def low_water_marks(self) -> dict[Partition, int]:
        with self._lock:
            return {
                partition: state.low_water_mark for partition, state in self._states.items() if state.low_water_mark
            }

    def raise_marks(self, marks: Mapping[Partition, int], *, server: int) -> None:
        """Takes over marks that are higher. `server` is the value of `self.server` before they were read."""
        with self._lock:
            if server == self.server:
                for partition, mark in marks.items():
                    state = self._state(partition)
                    state.low_water_mark = max(state.low_water_mark, mark)

    def window(self, partition: Partition, batch: int) -> int:
        """Returns how many deliveries to scan for a batch: twice as many if some were not ready the last time."""
        return 2 * batch if self._state(partition).scan_wider else batch

    def blocked_keys(self, partition: Partition) -> list[str]:
        """Returns the keys to skip in this partition until the next poll."""
        return list(self._state(partition).blocked_keys)

    def reset(self) -> None:
        """Forgets everything after a lost connection, as the next one may lead to another server."""
        with self._lock:
            self.server += 1
            self._states = {}

    def note_server(self, identity: str) -> None:
        """Forgets everything if the database server is another than before."""
        with self._lock:
            if identity != self.identity:
                self.reset()
                self.identity = identity

    def record_scan(
        self,
        partition: Partition,
        scan: ScanResult,
        *,
        claimed: int,
        batch: int = 1,
        skipped_keys: bool = False,
        server: int | None = None,
    ) -> bool:
        """Records what a scan saw. Returns whether to scan the partition again at once.

        `server` is the value of `self.server` before the scan. If a full window has nothing ready, its keys are skipped
        next time. So keys in backoff, or one key with a huge backlog, delay the others only by the time of a scan.
        """
        state = self._state(partition)
        # A scan that skipped keys has not seen the oldest deliveries, so it says nothing about the mark.
        if scan.first_id is not None and not skipped_keys and server in {None, self.server}:
            if state.candidate and scan.xmin >= state.candidate[1]:
                state.low_water_mark = max(state.low_water_mark, min(state.candidate[0], scan.first_id))
                state.candidate = None
            if state.candidate is None and scan.xid is not None and scan.first_id > state.low_water_mark:
                state.candidate = (scan.first_id, scan.xid)
        state.scan_wider = claimed < min(scan.seen, batch)
        is_crowded = 2 * claimed < min(scan.seen, batch)
        state.crowded_until = time.monotonic() + CROWDED_SECONDS if is_crowded else 0.0
        if scan.blocked_keys and len(state.blocked_keys) < MAX_BLOCKED_KEYS:
            state.blocked_keys.update(scan.blocked_keys)
            return True
        if scan.put_aside:
            return True
        # A smaller batch than asked for was the last one. A later commit sends a notification.
        return claimed > 0 and (scan.seen >= batch or claimed < scan.seen)

    def forget_blocked_keys(self) -> None:
        """Scans from the front again. Called by each poll, as the blocked keys may be ready by now."""
        with self._lock:
            for state in self._states.values():
                state.blocked_keys = set()

    def _share_waited(self, partition: Partition, now: float) -> float:
        return (now - self._state(partition).acquired_at) / self._promises.get(partition.subscription, 1.0)

    def _free(self) -> set[Partition]:
        free = self._ready - self._busy
        if self._limits:
            held = Counter(p.subscription for p in self._busy)
            free = {p for p in free if held[p.subscription] < self._limits.get(p.subscription, len(self._busy) + 1)}
        return free

    def _state(self, partition: Partition) -> _State:
        with self._lock:
            return self._states.setdefault(partition, _State())
