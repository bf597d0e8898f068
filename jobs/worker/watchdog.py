"""Finds consumers that are stuck, and tells a database that does not answer from a handler that hangs.

It cuts the connection of a stuck consumer. One that waited for the database then gets an error and reconnects, and
keeps the results of its effects. One that is still in its handler afterwards hangs, and its process has to end.
"""

from __future__ import annotations

import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

import psycopg
from django.db import DEFAULT_DB_ALIAS, connections

from jobs.conf import settings
from jobs.lib.logs import Logger

log = Logger(__name__)
AFTER_CUT_SHARE = 1 / 6  # of VISIBILITY_TIMEOUT: how long a handler has to return once its connection is cut


@dataclass
class _Step:
    database: Any  # Django's connection of the consumer's thread
    event_id: str | None
    limit: float
    began_at: float
    cuts: list[float] = field(default_factory=list)  # their times


class Activity:
    """What a consumer is doing, and since when. Its thread writes it, and the worker's main thread reads it."""

    def __init__(self) -> None:
        self._step: _Step | None = None

    def start(self, event_id: str | None = None, limit: timedelta | None = None) -> None:
        """Begins a step that may take `limit`, by default VISIBILITY_TIMEOUT."""
        seconds = (limit or settings.VISIBILITY_TIMEOUT).total_seconds()
        self._step = _Step(connections[DEFAULT_DB_ALIAS], event_id, seconds, time.monotonic())

    def stop(self) -> None:
        """Notes that the consumer waits for work."""
        self._step = None

    @contextmanager
    def in_handler(self, event_id: str, limit: timedelta | None = None) -> Iterator[None]:
        self.start(event_id, limit)
        try:
            yield
        finally:
            self.start()

    @property
    def event_id(self) -> str | None:
        """Returns the first event of the handler that is running."""
        step = self._step
        return step.event_id if step else None

    def seconds_in_handler(self) -> float:
        step = self._step
        return time.monotonic() - step.began_at if step and step.event_id else 0.0

    def cut_if_stuck(self) -> None:
        step = self._step
        if step and time.monotonic() - max([step.began_at, *step.cuts]) > step.limit:
            log.warning("consumer.stuck", event_id=step.event_id, seconds=round(time.monotonic() - step.began_at))
            step.cuts.append(time.monotonic())
            self.cut()

    def cut(self) -> None:
        """Breaks the consumer's connection. The server rolls its transaction back."""
        step = self._step
        if step and (session := step.database.connection):
            with suppress(OSError, psycopg.Error):  # it is closed already
                borrowed = socket.socket(fileno=session.fileno())
                try:
                    borrowed.shutdown(socket.SHUT_RDWR)
                finally:
                    borrowed.detach()

    def leaves_handler_within(self, seconds: float) -> bool:
        """Waits until no handler runs. One that only waited for the database returns as soon as it is cut."""
        deadline = time.monotonic() + seconds
        while self.event_id and time.monotonic() < deadline:
            time.sleep(0.01)
        return self.event_id is None

    def find_hung(self) -> str | None:
        """Returns the event whose handler has not returned although its connection was cut."""
        step, patience = self._step, AFTER_CUT_SHARE * settings.VISIBILITY_TIMEOUT.total_seconds()
        return step.event_id if step and step.cuts and time.monotonic() - step.cuts[0] > patience else None
