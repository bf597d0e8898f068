"""A task that is in order loses no attempt to the deployment, and opens no alarm by waiting as it was asked to."""

from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any

import pytest
from django.core.exceptions import ImproperlyConfigured
from django.db import OperationalError, connection

from jobs.conf import settings as queue_settings
from jobs.incidents.rules.queue import check_queue
from jobs.lib import database
from jobs.metrics import reporter
from jobs.models import DeadLetter, Delivery
from jobs.queue import Partition, leases, settle
from jobs.tasks import enqueue_many, handlers
from jobs.tasks.backend import QueueBackend
from jobs.worker.error_copies import describe
from jobs.worker.retries import got_no_connection
from jobs.worker.worker import drain
from tests.jobs.conftest import effects, make_visible
from tests.jobs.metrics.conftest import counting, pass_time
from tests.jobs.tasks import examples
from tests.jobs.tasks.examples import write
from tests.jobs.tasks.test_failures import both_kinds, state

__all__ = ["counting"]
Alarms = Callable[[], dict[str, str]]
HALF_AN_HOUR = timedelta(minutes=30)


@pytest.fixture
def alarms(counting: Any) -> Alarms:
    def check() -> dict[str, str]:
        reporter.report_counts()
        found = check_queue(counting().subscriptions, database.now(), queue_settings)
        return {condition.alarm: condition.summary for condition in found}

    return check


@pytest.fixture
def full_role() -> Iterator[str]:
    role = f"full_{connection.settings_dict['NAME']}"[:63]
    database.execute(f'DROP ROLE IF EXISTS "{role}"')
    password = connection.settings_dict["PASSWORD"] or None
    database.execute(f'CREATE ROLE "{role}" LOGIN CONNECTION LIMIT 0 PASSWORD %s', [password])
    yield role
    database.execute(f'DROP ROLE "{role}"')


@pytest.mark.slow
@both_kinds
def test_a_task_that_this_code_lacks_waits_for_newer_code(writer: Any, alarms: Alarms, monkeypatch: Any) -> None:
    result = writer.enqueue("a")
    with monkeypatch.context() as older:
        older.delattr(examples, writer.name)
        for _ in range(3):  # it has two attempts
            make_visible()
            drain()
    assert state(result) == ("READY", 0, [])
    assert f"does not know {writer.module_path}" in alarms()["type-unknown"]
    make_visible()
    drain()
    assert (state(result), effects()) == (("SUCCESSFUL", 1, []), ["a"])


def test_a_task_that_no_code_has_becomes_a_dead_letter_after_a_day(monkeypatch: pytest.MonkeyPatch) -> None:
    result = examples.write_once.enqueue("a")
    with monkeypatch.context() as older:
        older.delattr(examples, "write_once")
        drain()
        pass_time(timedelta(hours=25))
        make_visible()
        drain()
    assert state(result) == ("FAILED", 1, [handlers.UnknownTaskError])
    assert DeadLetter.objects.count() == 1


@pytest.mark.slow
def test_a_task_that_gets_no_connection_waits_for_one(full_role: str, alarms: Alarms) -> None:
    result = examples.query_as.enqueue(full_role)
    drain()
    assert state(result) == ("READY", 0, [])
    assert "too many connections" in alarms()["connection-refused"]
    database.execute(f'ALTER ROLE "{full_role}" CONNECTION LIMIT -1')
    make_visible()
    drain()
    assert (state(result), alarms()) == (("SUCCESSFUL", 1, []), {})


def test_only_a_failure_to_connect_is_the_deployments_fault_also_in_a_child(full_role: str) -> None:
    with pytest.raises(OperationalError) as refused:
        examples.query_as.call(full_role)
    with pytest.raises(OperationalError) as timed_out, database.time_limited(timedelta(milliseconds=50)):
        database.execute("SELECT pg_sleep(60)")
    wrapped = RuntimeError("no report")
    wrapped.__cause__ = refused.value
    errors = [refused.value, wrapped, timed_out.value, ConnectionRefusedError()]
    copies = [describe(error).make_copy() for error in errors]
    assert [*map(got_no_connection, errors)] == [*map(got_no_connection, copies)] == [True, True, False, False]


@pytest.mark.slow
@pytest.mark.parametrize("writer", [examples.write_patiently, examples.write_patiently_atomic], ids=lambda t: t.name)
def test_a_backoff_is_no_lateness_until_it_has_ended(writer: Any, alarms: Alarms) -> None:
    names = [str(number) for number in range(20)]
    examples.broken.update(names)
    enqueue_many(writer, [([name], {}) for name in names])
    drain()
    pass_time(HALF_AN_HOUR)
    assert alarms() == {}
    make_visible()
    assert not {"queue-behind", "queue-late"} & alarms().keys()
    database.execute("UPDATE jobs_delivery SET visible_at = visible_at - %s", [HALF_AN_HOUR])
    assert "queue-late" in alarms()


@pytest.mark.slow
def test_long_tasks_are_not_late_while_they_run_or_when_a_stopping_worker_requeues_them(alarms: Alarms) -> None:
    enqueue_many(write, [(["a"], {})] * 11)
    claim = leases.claim(Partition(Delivery.objects.first().subscription_id, 0), batch=11)
    pass_time(HALF_AN_HOUR)
    assert alarms() == {}
    settle.put_back(claim, claim.messages[:1], charged=False)
    assert alarms() == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("max_wait", "late"),
    [(timedelta(hours=2), []), ({"emails": timedelta(hours=2)}, ["tasks-default"])],
    ids=["all queues", "one queue"],
)
def test_a_queue_can_say_how_long_its_tasks_may_wait(
    max_wait: Any, late: list[str], counting: Any, settings: Any
) -> None:
    settings.TASKS = {"default": {**examples.TASKS["default"], "OPTIONS": {"MAX_WAIT": max_wait}}}
    write.enqueue("a")
    write.using(queue_name="emails").enqueue("b")
    for expected, wait in [(late, HALF_AN_HOUR), (["tasks-default", "tasks-emails"], timedelta(hours=2))]:
        pass_time(wait)
        found = check_queue(counting().subscriptions, database.now(), queue_settings)
        assert [condition.subject for condition in found if condition.alarm == "queue-late"] == expected


@pytest.mark.parametrize(
    ("max_wait", "why"),
    [(600, "positive timedelta"), ({"default": 600}, "positive timedelta"), ({"email": HALF_AN_HOUR}, "names 'email'")],
)
def test_a_wrong_max_wait_is_refused(max_wait: Any, why: str) -> None:
    with pytest.raises(ImproperlyConfigured, match=why):
        QueueBackend("default", {"OPTIONS": {"MAX_WAIT": max_wait}})
