"""Keeps the circuit breakers that all workers share: one row for each service that we depend on, such as email.

closed     all effects may start
open       none may start until `probe_at`: a random wait around 5, 10, 20 … seconds, at most a minute
half-open  the worker with the token makes one probe, which closes the circuit or opens it again

Guarantee: while the circuit is half-open, one effect is tried at a time, over all workers on all hosts. The row holds a
lease for that probe, so another worker can take it if the first one dies. While nothing fails, nothing is written, and
one small row is read per poll that finds work.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from dataclasses import fields
from datetime import datetime, timedelta
from enum import Enum, auto

from django.db import transaction

from jobs.conf import settings
from jobs.lib import database
from jobs.lib.database import execute, fetch_tuples
from jobs.lib.logs import Logger
from jobs.worker.external.breaker_rules import BreakerRow

log = Logger(__name__)


COLUMNS = tuple(field.name for field in fields(BreakerRow))
READ = f"SELECT clock_timestamp(), {', '.join(COLUMNS)}, reason FROM jobs_breaker WHERE name = %s"  # noqa: S608
WRITE = f"UPDATE jobs_breaker SET reason = %s, {', '.join(f'{c} = %s' for c in COLUMNS)} WHERE name = %s"  # noqa: S608
CREATE = "INSERT INTO jobs_breaker (name) VALUES (%s) ON CONFLICT DO NOTHING"


class CircuitState(Enum):
    CLOSED = auto()  # all effects may start
    OPEN = auto()  # none may start yet
    HALF_OPEN = auto()  # one may start: the probe of the first worker that asks


class CircuitBreaker:
    """One consumer's copy of a shared breaker, read once per poll and after each change of its own."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._state = BreakerRow()
        self._now: datetime | None = None  # the database's time when the row was read
        self._read_at = float("-inf")  # our monotonic clock at that time

    def circuit_state(self) -> CircuitState:
        """Returns which effects may start now. Reads the row if the copy is older than a poll interval."""
        if time.monotonic() - self._read_at >= settings.WORKER_POLL_INTERVAL.total_seconds():
            self._remember(*_read(self.name)[:2])
        if not self._state.is_open:
            return CircuitState.CLOSED
        return CircuitState.HALF_OPEN if self._state.may_probe(self._database_time()) else CircuitState.OPEN

    def take_probe(self) -> int | None:
        """Returns the probe's token if we may make it. End the probe with `failed`, `succeeded` or `release`."""
        token = random.getrandbits(62)  # only tells the workers apart
        self._change(
            lambda state, now: state.with_probe(token, now) if state.is_open and state.may_probe(now) else state
        )
        return token if self._state.probe_token == token else None

    def release(self, token: int) -> None:
        """Releases the probe, as there was no message to make it with."""
        self._change(lambda state, now: state.without_probe(token))

    def failed(self, reason: str, *, retry_after: float, token: int | None) -> float:
        """Records a failure. Returns the seconds until the next probe, or 0 if the circuit is still closed."""
        before = self._change(
            lambda state, now: state.after_failure(now, timedelta(seconds=retry_after), token), reason=reason
        )
        if not self._state.is_open:
            return 0.0
        assert self._state.probe_at is not None
        wait = max((self._state.probe_at - self._database_time()).total_seconds(), 0.0)
        if not before.is_open:
            log.warning("breaker.opened", breaker=self.name, reason=reason, seconds=round(wait, 1))
        elif token is not None:
            log.info("breaker.still_open", breaker=self.name, reason=reason, seconds=round(wait, 1))
        return wait

    def succeeded(self, count: int, *, token: int | None) -> None:
        """Records successes. Writes nothing unless there was a failure lately."""
        if not self._state.failed and token is None:
            return
        before = self._change(lambda state, now: state.after_success(count, token))
        if before.is_open and not self._state.is_open:
            log.info("breaker.closed", breaker=self.name)

    def _change(self, change: Callable[[BreakerRow, datetime], BreakerRow], *, reason: str = "") -> BreakerRow:
        """Changes the row under its lock and returns the state before. An empty `reason` keeps the stored one."""
        with transaction.atomic():
            now, before, known = _read(self.name, lock=True)
            after = change(before, now)
            if after != before:
                execute(WRITE, [reason or known, *(getattr(after, c) for c in COLUMNS), self.name])
        self._remember(now, after)
        return before

    def _remember(self, now: datetime, state: BreakerRow) -> None:
        self._now, self._state, self._read_at = now, state, time.monotonic()

    def _database_time(self) -> datetime:
        assert self._now is not None
        return self._now + timedelta(seconds=time.monotonic() - self._read_at)


def close(name: str) -> bool:
    """Closes a circuit for an operator. Returns whether there is a breaker of this name."""
    return bool(execute(WRITE, ["", *(getattr(BreakerRow(), c) for c in COLUMNS), name]))


def _read(name: str, *, lock: bool = False) -> tuple[datetime, BreakerRow, str]:
    """Returns the database's time, the state and the last reason. Creates a missing row if it is to be changed."""
    sql = READ + (" FOR UPDATE" if lock else "")
    rows = fetch_tuples(sql, [name])
    if not rows and lock:
        execute(CREATE, [name])
        rows = fetch_tuples(sql, [name])
    if not rows:
        return database.now(), BreakerRow(), ""
    [(now, *state, reason)] = rows
    return now, BreakerRow(*state), reason
