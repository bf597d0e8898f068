"""Run processes end in time and leave a run alone whose lock they have lost."""

import signal
import time
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import ANY, Mock

import pytest
from django.conf import settings

from jobs.lib import database
from jobs.processes.subprocesses import Subprocess
from jobs.scheduler import run_processes, store
from jobs.slots import SlotOutcome
from tests.helpers.jobs.refusals import refusing
from tests.helpers.jobs.scheduler.runs import DAY, Held, T, chunks, known_since, only, run_of, scheduler
from tests.helpers.jobs.scheduler.under_test import job

JOB = job("hourly")


@pytest.fixture
def process() -> Iterator[Subprocess]:
    idle = Subprocess("idle", partial(time.sleep, 3600), needs_project=False)
    yield idle
    idle.send(signal.SIGKILL)
    idle.wait()


def check(process: Subprocess, age: timedelta) -> None:
    """Checks a process that started so long ago."""
    processes = run_processes.RunProcesses(limit=1)
    processes._running.append(
        run_processes.RunProcess(JOB, ANY, process, "run-0", started=time.monotonic() - age.total_seconds())
    )
    processes.check()


def test_a_run_whose_process_begins_slowly_has_its_whole_time_all_the_same(process: Subprocess) -> None:
    check(process, settings.WORKER_START_LIMIT + JOB.time_limit + settings.WORKER_GRACE)
    assert process.poll() is None


def test_a_process_that_outlives_every_limit_is_killed(process: Subprocess) -> None:
    check(process, settings.WORKER_START_LIMIT + JOB.time_limit + 3 * settings.WORKER_GRACE)
    assert process.wait() == -signal.SIGKILL


def test_a_run_that_was_taken_away_before_its_process_began_does_nothing(schedule: Any) -> None:
    known_since("nightly", T - DAY)
    held = Held()
    scheduler(only(schedule, "nightly"), held).step(T)
    ((nightly, run),) = held.runs
    assert store.requeue(run.claimed, SlotOutcome.WAITING, uses_attempt=False)
    assert run_processes._run_if_ours(nightly, run.claimed) == 0
    assert (run_of("nightly").outcome, chunks()) == ("waiting", [])


def test_a_run_whose_result_finds_no_room_uses_no_attempt(schedule: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    known_since("nightly", T - DAY)
    held = Held()
    scheduler(only(schedule, "nightly"), held).step(T)
    ((nightly, run),) = held.runs
    claimed = replace(run.claimed, scheduled_for=database.now())
    monkeypatch.setattr(run_processes, "_stop_at_signals", lambda _: None)
    monkeypatch.setattr(run_processes.leftovers, "tag_sessions", lambda _: None)
    with refusing("jobs_run", statement="UPDATE"):
        code = run_processes._execute(claimed, "run-0")
    processes = run_processes.RunProcesses(limit=1)
    processes._running.append(run_processes.RunProcess(nightly, claimed, Mock(poll=lambda: code), "run-0"))
    processes.check()
    assert (run_of("nightly").outcome, run_of("nightly").attempt) == ("waiting", 0)
