"""Builds the results of the Tasks API."""

from __future__ import annotations

import json
from datetime import datetime
from typing import Any

from jobs.tasks.api import TaskError, TaskResult, TaskResultStatus
from jobs.tasks.messages import TaskCall
from jobs.tasks.store import TaskRow


def build_result(call: TaskCall, row: TaskRow) -> TaskResult[Any]:
    result: TaskResult[Any] = TaskResult(
        task=call.task,
        id=row.event_id,
        status=TaskResultStatus[row.status],
        enqueued_at=_read_time(row.enqueued_at),
        started_at=_read_time(row.started_at),
        last_attempted_at=_read_time(row.last_attempted_at),
        finished_at=_read_time(row.finished_at),
        args=call.args,
        kwargs=call.kwargs,
        backend=call.task.backend,
        errors=[TaskError(**error) for error in json.loads(row.errors)],
        worker_ids=json.loads(row.worker_ids),
    )
    if row.status == TaskResultStatus.SUCCESSFUL:
        mark_successful(result, json.loads(row.return_value), row.finished_at)
    return result


def mark_successful(result: TaskResult[Any], return_value: Any, finished_at: str | None) -> None:
    """Changes a result although it is frozen, as Django's own backends do."""
    object.__setattr__(result, "status", TaskResultStatus.SUCCESSFUL)
    object.__setattr__(result, "finished_at", _read_time(finished_at))
    object.__setattr__(result, "_return_value", return_value)


def _read_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None
