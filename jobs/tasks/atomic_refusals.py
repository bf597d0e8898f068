"""Keeps an atomic task from starting again for free, or in vain, after another database has refused its connection.

It cannot wait inside the call that connects, where it holds the locks of its batch. So the first refusal uses an
attempt, and from then on the task waits before its first line.
"""

from __future__ import annotations

import json

from django.db import OperationalError, connections

from jobs.errors import NoConnectionError
from jobs.lib.database import describe_error
from jobs.lib.database.waiting import refusal_note
from jobs.messages import Message
from jobs.tasks.bookkeeping import StartedTask

_unrecorded: dict[tuple[str, int], BaseException] = {}  # by event id and attempt


def keep_until_alone(message: Message, error: BaseException) -> None:
    """Keeps the error while the task's batch is halved, since only a task that fails alone uses an attempt."""
    _unrecorded[message.event_id, message.receive_count] = error


def raise_if_refused(started: StartedTask, *, is_alone: bool) -> None:
    """Raises the error that was kept, or NoConnectionError if a database still refuses as in an earlier attempt."""
    attempt = (started.message.event_id, started.message.receive_count)
    if attempt in _unrecorded:
        raise _unrecorded.pop(attempt) if is_alone else _unrecorded[attempt]
    for failure in json.loads(started.row.errors):
        for alias in connections:
            if refusal_note(alias) in failure["traceback"]:
                _connect(alias)


def _connect(alias: str) -> None:
    try:
        connections[alias].ensure_connection()
    except OperationalError as error:
        raise NoConnectionError(describe_error(error)) from error
