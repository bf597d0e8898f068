"""Tasks that fail: retries, dead letters and redrives, and what their neighbours notice of it."""

import sys
from datetime import timedelta
from io import StringIO
from typing import Any

import pytest
from django.core.management import call_command
from django.db import OperationalError, connection
from django.utils import timezone
from structlog.testing import capture_logs

from jobs.dead_letters import services
from jobs.dead_letters.filters import Selection
from jobs.errors import BrokenTransactionError, PermanentError
from jobs.models import DeadLetter, Delivery, TaskRecord
from jobs.task_list.filters import TaskFilter
from jobs.task_list.services import RETRY, TaskRequest
from jobs.tasks import handlers, store
from jobs.tasks.api import task_finished, task_started
from jobs.testing import run_pending
from jobs.worker.error_copies import describe
from jobs.worker.failures import OutageError
from jobs.worker.process.draining import drain
from tests.helpers.jobs.queue import effects, make_visible, rows
from tests.helpers.jobs.refusals import refusing
from tests.helpers.jobs.tasks import examples
from tests.helpers.jobs.tasks.examples import WRITERS, write, write_atomic
from tests.helpers.jobs.tasks.outcomes import both_kinds, state


@pytest.mark.slow
@pytest.mark.parametrize("writer", WRITERS, ids=lambda each: each.name)
def test_a_result_follows_its_retry_dead_letter_and_redrive(writer: Any, signals: list[Any]) -> None:
    examples.broken.add("a")
    result = writer.enqueue("a")
    drain()
    assert state(result) == ("READY", 1, [ValueError])
    assert "a is broken" in result.errors[0].traceback
    first_start = result.started_at
    make_visible()
    drain()
    assert state(result) == ("FAILED", 2, [ValueError] * 2)
    assert (DeadLetter.objects.get().event_id, effects()) == (result.id, [])
    examples.broken.clear()
    call_command(
        "dead_letters",
        "redrive",
        f"--ids={DeadLetter.objects.get().pk}",
        "--note=fixed",
        "--by=dora",
        stdout=StringIO(),
    )
    assert state(result) == ("READY", 2, [ValueError] * 2)
    drain()
    assert state(result) == ("SUCCESSFUL", 3, [ValueError] * 2)
    assert first_start == result.started_at < result.last_attempted_at
    assert effects() == ["a"]
    sent = [("READY", 0), ("RUNNING", 1), ("RUNNING", 2), ("FAILED", 2), ("RUNNING", 3), ("SUCCESSFUL", 3)]
    assert [each[1:] for each in signals] == sent


@pytest.mark.slow
def test_a_failing_atomic_task_leaves_no_trace_on_the_others_of_its_batch(signals: list[Any]) -> None:
    examples.broken.add("30")
    results = [write_atomic.enqueue(str(number), "k" if number <= 30 else None) for number in range(25, 60)]
    drain()
    assert examples.calls.count("25") > 1, "the batch was repeated"
    assert sorted(effects()) == [str(number) for number in range(25, 60) if number != 30]
    for result in results[:5] + results[6:]:
        assert state(result) == ("SUCCESSFUL", 1, [])
        assert [status for id_, status, _ in signals if id_ == result.id] == ["READY", "RUNNING", "SUCCESSFUL"]
    assert state(results[5]) == ("READY", 1, [ValueError])


def test_later_tasks_of_a_key_wait_for_one_that_fails_or_is_delayed() -> None:
    examples.broken.add("a1")
    write_atomic.using(run_after=timezone.now() + timedelta(days=1)).enqueue("c1", "c")
    for name in ("a1", "b1", "a2", "b2", "c2"):
        write_atomic.enqueue(name, key=name[0])
    drain()
    assert effects() == ["b1", "b2"]
    examples.broken.clear()
    make_visible()
    drain()
    assert effects("key, id") == ["a1", "a2", "b1", "b2", "c1", "c2"]


def test_what_an_atomic_task_enqueues_is_committed_with_it() -> None:
    examples.broken.add("ab")
    good = examples.fan_out.enqueue("aa")
    examples.fan_out.enqueue("ab")
    drain()
    assert effects() == ["aa", "child of aa"]
    good.refresh()
    assert write.get_result(good.return_value).status == "SUCCESSFUL"


def test_errors_that_a_retry_cannot_help_fail_at_once() -> None:
    refused, unstorable = examples.refuse.enqueue(), examples.return_object.enqueue()
    drain()
    assert state(refused) == ("FAILED", 1, [PermanentError])
    assert state(unstorable) == ("FAILED", 1, [handlers.ReturnValueError])


@pytest.mark.slow
def test_a_hidden_database_error_is_named() -> None:
    result = examples.hide_a_conflict.enqueue()
    drain()
    assert state(result) == ("READY", 1, [BrokenTransactionError])


@pytest.mark.slow
@both_kinds
def test_receivers_see_the_error_and_cannot_change_the_outcome(writer: Any) -> None:
    seen = []

    def fail(task_result: Any, **_: Any) -> None:
        seen.append((task_result.status, sys.exc_info()[0]))
        raise RuntimeError

    examples.broken.add("b")
    good, bad = writer.enqueue("a"), writer.enqueue("b")
    for signal in (task_started, task_finished):
        signal.connect(fail)
    try:
        drain()
        make_visible()
        drain()
    finally:
        for signal in (task_started, task_finished):
            signal.disconnect(fail)
    assert (state(good), state(bad)) == (("SUCCESSFUL", 1, []), ("FAILED", 2, [ValueError] * 2))
    assert ("FAILED", ValueError) in seen


def test_a_failure_is_settled_even_if_its_result_cannot_be_written(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(store, "FAIL", "SELECT 1 / 0")
    examples.refuse.enqueue()
    drain()
    assert (DeadLetter.objects.get().error_class, Delivery.objects.count()) == ("PermanentError", 0)


@both_kinds
def test_a_task_runs_even_if_its_result_was_purged(writer: Any) -> None:
    writer.enqueue("a")
    TaskRecord.objects.all().delete()
    drain()
    assert effects() == ["a"]


@pytest.mark.slow
@pytest.mark.parametrize(("max_age", "sessions"), [(None, 2), (0, 4)])
@pytest.mark.all_rights("a receiver ends the task's session")
def test_threads_keep_connections_as_django_is_set_and_replace_a_broken_one(
    max_age: int | None, sessions: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(connection.settings_dict, "CONN_MAX_AGE", max_age)
    monkeypatch.setattr("jobs.worker.external.effect_threads.IDLE_SECONDS", 600)
    monkeypatch.setattr("jobs.worker.external.effect_threads.TRUST_SECONDS", 600)
    seen = []

    def end_the_second(task_result: Any, **_: Any) -> None:
        seen.append(task_result.return_value)
        if len(seen) == 2:
            rows("SELECT pg_terminate_backend(%s, 60000)", seen[-1])

    for _ in range(4):
        examples.session_id.using(backend="any").enqueue()
    task_finished.connect(end_the_second)
    try:
        drain()
    finally:
        task_finished.disconnect(end_the_second)
    assert (len(seen), len(set(seen))) == (4, sessions)


@both_kinds
def test_an_error_is_logged_once_with_its_task_and_announced_in_the_context_of_the_attempt(writer: Any) -> None:
    seen = []

    def note_log_line(logger: Any, level: str, line: Any) -> Any:
        if level == "error":
            seen.append((line["event"], line.get("task"), examples.customer.get("")))
        return line

    def note_signal(task_result: Any, **_: Any) -> None:
        seen.append((task_result.status, task_result.task.module_path, examples.customer.get("")))

    examples.broken.add("b")
    writer.enqueue("b")
    task_finished.connect(note_signal)
    try:
        with capture_logs(processors=[note_log_line]):
            run_pending(raise_errors=False)
            run_pending(raise_errors=False, delayed=True)
    finally:
        task_finished.disconnect(note_signal)
    assert seen == [(event, writer.module_path, "b") for event in ("task.failed", "task.failed", "FAILED")]


@both_kinds
def test_a_full_disk_costs_a_task_no_attempt(writer: Any) -> None:
    result = writer.enqueue("a")
    with refusing("test_effect"):
        for _ in range(3):
            drain()
            make_visible()
    assert Delivery.objects.get().receive_count == 0
    drain()
    assert (state(result)[0], effects()) == ("SUCCESSFUL", ["a"])


def test_a_full_disk_is_an_outage_also_in_the_copy_that_a_child_sends() -> None:
    with refusing("test_effect"), pytest.raises(OperationalError) as raised:
        write.call("a")
    assert isinstance(describe(raised.value).make_copy(), OutageError)


@pytest.mark.slow
def test_a_quarantined_task_is_retried_only_if_it_is_named() -> None:
    examples.broken.update("ab")
    quarantined, _ = write.enqueue("a"), write.enqueue("b")
    for _ in range(2):
        drain()
        make_visible()
    now = timezone.now()
    selection = Selection(event_id=quarantined.id)
    services.quarantine(selection=selection, by="bob", note="asking", wake_at=now + timedelta(days=1), now=now)

    def retry(**filters: Any) -> tuple[int, int]:
        tasks = TaskFilter(**filters)
        return RETRY.count(tasks).total(), sum(RETRY.run(TaskRequest(tasks, by="alice", note="fixed")))

    assert retry(status="failed") == (1, 1)
    assert retry(ids=(quarantined.id,), as_of=now) == (0, 0)
    assert retry(ids=(quarantined.id,)) == (1, 1)
