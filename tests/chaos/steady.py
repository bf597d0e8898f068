"""Checks what workers promise while they live: no finished effect repeats, and no subscription waits for another.

The other workers are killed too often to show that. So two steady ones serve subscriptions of their own, with long
effects, slow handlers and suspects (routes.py), and with tasks (tasks.py). They are restarted in an orderly way, and
killed only seldom. Uses no database.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, NamedTuple

STEADY_WORKERS = 2
# How long a healthy message may wait outside the times in which its worker or the database was away. A spare consumer
# starts within two seconds; the rest is for two busy cores.
LONGEST_WAIT = 10.0
RECONNECT_SECONDS = 6.0
LIMITED = "limited"  # the role with which tasks connect. No limit applies to a superuser
EVERYBODY = "server"
# The kinds of tasks whose first attempt fails, with its error. All others are healthy.
TASK_ERRORS = {"out of memory": "ChildDiedError", "segfault": "ChildDiedError", "hang": "TimeLimitError"}


class Call(NamedTuple):
    """A call of `perform`, as it wrote down itself. `what` is "began" or "finished"."""

    what: str
    event_id: str
    pid: int
    receive: int


class TaskNote(NamedTuple):
    """What a task wrote down itself. `what` is "began" or "finished", and `worker` a process id."""

    what: str
    event_id: str
    kind: str
    worker: int
    attempt: int
    key: str | None = None  # by which it runs one at a time


class Wait(NamedTuple):
    """A message of the healthy subscription that only this worker serves."""

    worker: str
    event_id: str
    published_at: float
    handled_at: float


@dataclass
class SteadyState:
    calls: Sequence[Call] = ()
    waits: Sequence[Wait] = ()
    tasks: Sequence[TaskNote] = ()
    task_errors: Mapping[str, Sequence[str]] = field(default_factory=dict)  # the classes in each result


@dataclass
class SteadyHistory:
    killed: set[int] = field(default_factory=set)  # process ids
    stopped: set[int] = field(default_factory=set)  # in an orderly way
    away: list[tuple[str, float, float]] = field(default_factory=list)  # a worker or EVERYBODY, from, until

    def take(self, line: Mapping[str, Any]) -> None:
        self.killed.update(line.get("killed", ()))
        self.stopped.update(line.get("stopped", ()))
        self.away.append((line["id"], line["since"], line["at"] + RECONNECT_SECONDS))


def repeated_effects(story: SteadyHistory, facts: SteadyState) -> list[str]:
    """I9: an effect that has finished does not begin again, unless its worker was killed."""
    finished: dict[str, int] = {}
    found = []
    for call in facts.calls:
        if call.what == "finished" and call.pid not in story.killed:
            finished[call.event_id] = call.pid
        elif call.what == "began" and call.event_id in finished:
            found.append(f"{call.event_id} began in {call.pid} after it had finished in {finished[call.event_id]}")
    return found


def charged_restarts(story: SteadyHistory, facts: SteadyState) -> list[str]:
    """I7: an effect that did not fail is charged a receive only if its worker was killed."""
    begun = defaultdict(list)
    for call in facts.calls:
        if call.what == "began":
            begun[call.event_id].append(call)
    return [
        f"{first.event_id} was charged receive {first.receive}, although {first.pid} was not killed"
        for calls in begun.values()
        for first, second in pairwise(calls)
        if second.receive > first.receive and first.pid not in story.killed
    ]


def repeated_tasks(story: SteadyHistory, facts: SteadyState) -> list[str]:
    """A healthy task begins once, unless its own worker was killed, or was stopped before the task had finished."""
    last_notes: dict[str, TaskNote] = {}
    violations = []
    for note in facts.tasks:
        last = last_notes.get(note.event_id)
        last_notes[note.event_id] = note
        if last is None or note.what != "began" or note.kind in TASK_ERRORS:
            continue
        was_interrupted = last.what == "began" and last.worker in story.stopped
        if last.worker not in story.killed and not was_interrupted:
            violations.append(f"{note.event_id}, {note.kind}, began again, although {last.worker} was not killed")
    return violations


def wrong_task_errors(story: SteadyHistory, facts: SteadyState) -> list[str]:
    """A crash or a time limit is in the result of the task that has caused it, and in no other."""
    violations = []
    for note in facts.tasks:
        if note.what != "began" or note.attempt > 1 or note.worker in story.killed | story.stopped:
            continue
        expected = [TASK_ERRORS[note.kind]] if note.kind in TASK_ERRORS else []
        errors = [error for error in facts.task_errors[note.event_id] if error in TASK_ERRORS.values()]
        if errors != expected:
            violations.append(f"{note.event_id}, {note.kind}, has the errors {errors} instead of {expected}")
    return violations


def overlapping_tasks(facts: SteadyState) -> list[str]:
    """No task finishes after another one with its key has begun, whichever workers are killed or stopped."""
    last_begun: dict[str, str] = {}
    violations = []
    for note in facts.tasks:
        if note.key and note.what == "began":
            last_begun[note.key] = note.event_id
        elif note.key and last_begun[note.key] != note.event_id:
            violations.append(f"{last_begun[note.key]} began while {note.event_id} was running with the key {note.key}")
    return violations


def held_up_messages(story: SteadyHistory, facts: SteadyState) -> list[str]:
    """I10: a healthy subscription waits for no other."""
    return [
        f"{wait.event_id} waited for {seconds:.0f} s, although {wait.worker} and the database were there"
        for wait in facts.waits
        if (seconds := unexplained_seconds(story, wait)) > LONGEST_WAIT
    ]


def unexplained_seconds(story: SteadyHistory, wait: Wait) -> float:
    seconds, at = 0.0, wait.published_at
    for since, until in sorted((since, until) for who, since, until in story.away if who in (wait.worker, EVERYBODY)):
        seconds += max(min(since, wait.handled_at) - at, 0.0)
        at = max(at, until)
    return seconds + max(wait.handled_at - at, 0.0)
