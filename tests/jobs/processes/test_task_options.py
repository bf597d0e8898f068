"""Time limits, priorities and unique tasks with real workers."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from django.db import connection, transaction

from jobs.errors import TimeLimitError
from jobs.models import Delivery, TaskRecord
from tests.helpers.jobs.tasks import examples
from tests.helpers.processes import child_settings
from tests.helpers.processes import child_tasks as tasks
from tests.helpers.processes.running import Processes, is_running
from tests.helpers.processes.task_workers import Start, file, finished, go_on, notes, outcome, start
from tests.helpers.waiting import wait_until

__all__ = ["file", "start"]
pytestmark = [pytest.mark.processes, pytest.mark.slow]


def test_a_tasks_own_time_limit_replaces_a_longer_or_shorter_one_of_its_backend(start: Start, file: str) -> None:
    start("single")
    start("hasty")
    patient = tasks.wait_for_long.using(backend="hasty").enqueue(f"{file}.patient")
    notes(f"{file}.patient", 1)
    plain = tasks.wait.using(backend="hasty").enqueue(f"{file}.plain")
    killed = tasks.hang_briefly.using(backend="single").enqueue(file)
    cancelled = tasks.hang_briefly_async.using(backend="single").enqueue(f"{file}.async")
    for result, seconds in [(killed, 1), (cancelled, 1), (plain, 2)]:
        assert outcome(result) == ("FAILED", 1, [TimeLimitError])
        assert f"time limit of {seconds} s" in result.errors[0].traceback
    assert not any(is_running(int(child)) for child in notes(file))
    assert notes(f"{file}.async") == ["cleaned up"]
    go_on(f"{file}.patient")
    assert outcome(patient) == ("SUCCESSFUL", 1, [])


@pytest.mark.expensive
def test_tasks_that_are_claimed_ahead_begin_by_priority(start: Start, file: str) -> None:
    chosen = [number * 7 % 5 - 2 for number in range(300)]
    with transaction.atomic():
        for priority in chosen:
            tasks.quick.using(backend="single", priority=priority).enqueue(file, priority)
    start("single")
    assert list(map(int, notes(file, 300))) == sorted(chosen, reverse=True)
    assert len(set(TaskRecord.objects.values_list("last_attempted_at"))) < 100, "they were claimed together"


@pytest.mark.expensive
def test_urgent_atomic_tasks_overtake_a_backlog(start: Start, file: str, processes: Processes) -> None:
    with transaction.atomic():
        for priority in [0] * 1000 + [5] * 3:
            tasks.quick_atomic.using(priority=priority).enqueue(file, priority)
    processes.worker("atomic-tasks-default", DJANGO_SETTINGS_MODULE=child_settings.__name__)
    assert "5" not in notes(file, 1003)[500:], "other consumers take lower tasks meanwhile, but not most of them"


@pytest.mark.cases(1)
@pytest.mark.parametrize("kind", ["tasks", "atomic-tasks"])
def test_a_unique_task_sees_the_write_of_each_transaction_that_has_enqueued_it(
    start: Start, processes: Processes, kind: str
) -> None:
    unique = examples.count_effects if kind == "tasks" else examples.count_effects_atomic
    for _ in range(2):
        processes.worker(f"{kind}-default", DJANGO_SETTINGS_MODULE=child_settings.__name__)

    def write_and_enqueue(_: int) -> object:
        with transaction.atomic(), connection.cursor() as cursor:
            result = unique.enqueue("a")
            cursor.execute("SELECT pg_sleep(0.02)")
            examples.write.call("a change")
            cursor.execute("SELECT count(*) FROM test_effect")
            (written,) = cursor.fetchone()
        connection.close()
        return result, written

    with ThreadPoolExecutor(4) as sessions:
        calls = list(sessions.map(write_and_enqueue, range(100)))
    assert all(finished(result).return_value >= written for result, written in calls)
    wait_until(lambda: not Delivery.objects.exists(), what="the queue is empty")
    assert {outcome(result)[:2] for result, _ in calls} == {("SUCCESSFUL", 1)}
