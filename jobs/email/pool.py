"""Shares the connections to the email provider among all threads of a process, whatever kind of email they send.

Guarantee: there are at most settings.MAIL_AT_ONCE connections, including idle ones. Only a connection whose reply is
overdue does not count. Emails get a connection in the order in which they asked, so no kind of email starves another.

A server that is too busy for a connection gets fewer (connection_limit.py). The refused email then waits for one of the
other connections, and fails only if there is none.
"""

from __future__ import annotations

import os
import threading
import time
from collections import deque
from contextlib import suppress
from functools import partial
from typing import Any

from django.core.mail import EmailMessage
from django.core.signals import setting_changed
from django.dispatch import receiver

from jobs.conf import settings
from jobs.email.connection_limit import AdaptiveLimit
from jobs.email.kept_connections import KeptConnection, create_connection

IDLE_SECONDS = 5.0  # short, since a provider counts an idle connection against the limit that all processes share


class EmailPool:
    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._busy: set[KeptConnection] = set()
        self._idle: dict[KeptConnection, float] = {}  # with the time to close each, the earliest first
        self._waiting: deque[threading.Thread] = deque()
        self._closer: threading.Timer | None = None
        self._limit = AdaptiveLimit()

    def send(self, email: EmailMessage) -> int:
        """Waits for a connection, and sends an email over it. Returns 1 if the provider has accepted it."""
        connection = self._take()
        while True:
            try:
                accepted = connection.send(email, on_overdue=partial(self._free_place, connection))
            except BaseException as error:
                if not connection.is_server_busy(error):
                    self._give_back(connection, is_usable=connection.survives(error))
                    raise
                connection = self._exchange(connection, refusal=error)
            else:
                self._note_accepted()
                self._give_back(connection, is_usable=True)
                return accepted

    def _take(self, *, is_first_in_line: bool = False) -> KeptConnection:
        with self._changed:
            self._wait_for_turn(is_first_in_line=is_first_in_line)
            if self._idle:
                connection, _ = self._idle.popitem()  # the last one used, so that spare ones expire
            else:
                connection = create_connection()
            self._busy.add(connection)
            return connection

    def _wait_for_turn(self, *, is_first_in_line: bool) -> None:
        thread = threading.current_thread()
        if is_first_in_line:
            self._waiting.appendleft(thread)
        else:
            self._waiting.append(thread)
        try:
            while True:
                self._changed.wait_for(lambda: self._waiting[0] is thread and self._has_room())
                pause = self._limit.seconds_to_pause(time.monotonic())
                if not pause:
                    return
                self._changed.wait(pause)
        finally:
            self._waiting.remove(thread)
            self._changed.notify_all()

    def _has_room(self) -> bool:
        return self._limit.has_room(len(self._busy), at_most=settings.MAIL_AT_ONCE)

    def _exchange(self, refused: KeptConnection, refusal: BaseException) -> KeptConnection:
        """Lowers the limit, and waits for one of the other connections. Raises the refusal if there is none."""
        with suppress(Exception):
            refused.close()
        with self._changed:
            was_overdue = refused not in self._busy  # a second long wait would exceed the email's time limit
            self._free_place(refused)
            remaining = len(self._busy) + len(self._idle)
            self._limit.note_refused(remaining=remaining, now=time.monotonic())
            if was_overdue or not remaining:
                raise refusal
            return self._take(is_first_in_line=True)

    def _note_accepted(self) -> None:
        with self._changed:
            self._limit.note_accepted()

    def _give_back(self, connection: KeptConnection, *, is_usable: bool) -> None:
        """Keeps a usable connection for the next email, unless it was overdue, and so has lost its place."""
        with self._changed:
            if is_usable and connection in self._busy:
                self._idle[connection] = time.monotonic() + IDLE_SECONDS
                self._free_place(connection)
                self._plan_closing()
                return
        self._close(connection)

    def _close(self, connection: KeptConnection) -> None:
        with suppress(Exception):
            connection.close()
        self._free_place(connection)

    def _free_place(self, connection: KeptConnection) -> None:
        with self._changed:
            self._busy.discard(connection)
            self._changed.notify_all()

    def _plan_closing(self) -> None:
        if self._idle and self._closer is None:
            seconds = min(self._idle.values()) - time.monotonic()
            closer = threading.Timer(seconds, self._close_expired)
            closer.daemon = True
            with suppress(RuntimeError):  # no thread can start, which must not fail an email that was sent
                closer.start()
                self._closer = closer

    def _close_expired(self) -> None:
        while connection := self._take_expired():
            self._close(connection)
        with self._changed:
            self._closer = None
            self._plan_closing()

    def _take_expired(self) -> KeptConnection | None:
        with self._changed:
            oldest = next(iter(self._idle), None)
            if oldest is None or time.monotonic() < self._idle[oldest]:
                return None
            del self._idle[oldest]
            self._busy.add(oldest)  # it counts until it is closed
            return oldest


_pool = EmailPool()


def send(email: EmailMessage) -> int:
    """Sends an email through this process's pool. Returns 1 if the provider has accepted it."""
    return _pool.send(email)


def _replace_pool() -> None:
    global _pool  # noqa: PLW0603
    _pool = EmailPool()


@receiver(setting_changed)
def _follow_settings(setting: str, **_: Any) -> None:
    """Starts a new pool when a test changes the provider."""
    if setting.startswith(("EMAIL_", "MAILERS", "ANYMAIL")):
        _replace_pool()


if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=_replace_pool)  # two processes cannot share a session
