"""Injects the faults that the steady workers must bear (steady.py), and publishes their messages."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable
from contextlib import suppress

import psycopg

from jobs.messages import NewMessage
from jobs.tasks.messages import TaskCall, write_call
from tests.chaos.faults import FaultContext, NoTargetError, stop_postgres
from tests.chaos.load import Client, Target, insert
from tests.chaos.plan import Strike
from tests.chaos.routes import PERFORM, RECORD_LOCK, SLOWED, prompt_type
from tests.chaos.site import SupervisedProcess, descendants, send_signal
from tests.chaos.steady import LIMITED, STEADY_WORKERS
from tests.chaos.tasks import behave

TWO_CRASHES = "UPDATE jobs_delivery SET receive_count = 2, lease_token = 0 WHERE event_id = %s AND key = 'steady'"
ADD_RESULTS = "INSERT INTO jobs_task_result (event_id, enqueued_at) SELECT unnest(%s::text[]), now()"
HARMFUL_TASKS = ("hang", "leak", "out of memory", "keep the GIL", "leak", "segfault", "leak")
QUICK_TASKS = 40  # enough to be claimed ahead
CONNECTING_TASKS = 6
REFUSALS = """
SELECT coalesce(sum(count), 0) FROM jobs_occurrence WHERE kind = 'refused_connection' AND strpos(name, 'for role') > 0
"""


class SteadyPublisher(Client):
    """Publishes an outside effect each second, and a healthy message for each steady worker.

    Now and then the effect takes up to three leases, or has been in two crashes, or slow messages occupy all consumers.
    """

    def __init__(self, target: Target, seed: int, lease: float) -> None:
        super().__init__("steady-publisher", target, seed)
        self.lease = lease

    def step(self) -> None:
        is_suspect = self.count % 200 == 5
        seconds = self.source.uniform(1, 3) * self.lease if self.count % 20 == 3 or is_suspect else 0.2
        effect = NewMessage(PERFORM, "steady", {"seconds": seconds, "clumsy": self.count % 7 == 0})
        messages = [effect, *(NewMessage(prompt_type(number), "prompt", {}) for number in range(STEADY_WORKERS))]
        if self.count % 90 == 4:
            messages += [NewMessage(SLOWED, f"slow-{number}", {"seconds": 0.6 * self.lease}) for number in range(8)]
        with suppress(psycopg.Error), self.target.server.connect() as session, session.transaction():
            insert(session, messages)
            if is_suspect:
                session.execute(TWO_CRASHES, [effect.event_id])


class TaskEnqueuer(Client):
    """Enqueues a slow task and a harmful one four times in a lease, and once a burst of quick ones around them.

    Once in a lease, it also enqueues a few brief tasks for each of two keys. Now and then, one of those crashes.
    """

    def __init__(self, target: Target, seed: int, lease: float) -> None:
        super().__init__("task-enqueuer", target, seed)
        self.between = lease / 4

    def step(self) -> None:
        kinds = ["slow", HARMFUL_TASKS[self.count % len(HARMFUL_TASKS)]]
        if self.count % 4 == 0:
            kinds += ["quick"] * QUICK_TASKS
        self.source.shuffle(kinds)
        with suppress(psycopg.Error), self.target.server.connect() as session:
            _enqueue(session, kinds)
            if self.count % 4 == 2:
                _enqueue(session, ["brief"] * 4, key="a")
                _enqueue(session, ["brief" if self.count % 3 else "segfault", "brief", "brief"], key="b")


def _enqueue(session: psycopg.Connection, kinds: list[str], key: str | None = None) -> None:
    messages = [write_call(TaskCall(behave, [kind], {"key": key}), "default") for kind in kinds]
    with session.transaction():
        insert(session, messages)
        session.execute(ADD_RESULTS, [[message.event_id for message in messages]])


def limit_connections(context: FaultContext, strike: Strike) -> None:
    """Enqueues tasks whose role gets no connection. When one has been refused, all of them have to share two."""

    def query(sql: str) -> list[tuple[object, ...]] | None:
        with suppress(psycopg.Error):
            return context.site.execute(sql)
        return None

    if not context.limiting.acquire(blocking=False):
        raise NoTargetError("the connections are limited already")
    try:
        with context.superuser() as session:
            before = session.execute(REFUSALS).fetchall()
            session.execute(f"ALTER ROLE {LIMITED} CONNECTION LIMIT 0")
            _enqueue(session, ["connect"] * CONNECTING_TASKS)
        context.site.wait(lambda: query(REFUSALS) not in (None, before), 90, "a task is refused")
        context.pause(strike.seconds)
    finally:
        allow_two = f"ALTER ROLE {LIMITED} CONNECTION LIMIT 2"
        context.site.wait(lambda: query(allow_two) is not None, 90, "the role gets connections again")
        context.limiting.release()


def long_outage(context: FaultContext, strike: Strike) -> None:
    """Stops Postgres for longer than a lease."""
    stop_postgres(
        context, Strike(strike.at, strike.fault, strike.choice, (1.1 + strike.choice) * context.site.lease, "fast")
    )


def restart_steady(context: FaultContext, strike: Strike) -> None:
    """Deploys. The database is there meanwhile: without it, a worker can neither record nor give back anything."""
    kept = context.site.named("steady", strike.choice)
    with context.recording, context.site.alone:
        context.site.wait(context.site.database_answers, 60, "Postgres answers")
        since, (*below, supervisor) = time.time(), _processes(kept)
        send_signal(supervisor, signal.SIGTERM)
        context.site.wait(lambda: kept.pid not in (supervisor, None), 90, "the worker is replaced")
    context.history.note("nemesis", "away", "ok", kept.name, since=since, stopped=below)


def kill_steady(context: FaultContext, strike: Strike) -> None:
    kept = context.site.named("steady", strike.choice)
    since, (*below, worker, _) = time.time(), _processes(kept)
    send_signal(worker, signal.SIGKILL)
    context.history.note("nemesis", "away", "ok", kept.name, since=since, killed=[worker, *below])


def block_record(context: FaultContext, strike: Strike) -> None:
    """Holds a lock that `record` needs for longer than a lease, unless the session is ended before."""
    with context.recording, context.superuser() as session, suppress(psycopg.errors.LockNotAvailable):
        session.execute("SELECT pg_advisory_lock(%s)", [RECORD_LOCK])
        context.pause((1.1 + strike.choice) * context.site.lease)


def _processes(kept: SupervisedProcess) -> list[int]:
    """Returns the processes of a worker that has started: its helpers with theirs, itself, its supervisor."""
    found = descendants(kept.pid) if kept.pid else []
    if len(found) < 3:
        raise NoTargetError(f"{kept.name} is being started")
    return found


FAULTS: dict[str, Callable[[FaultContext, Strike], None]] = {
    fault.__name__: fault for fault in (long_outage, restart_steady, kill_steady, block_record, limit_connections)
}
