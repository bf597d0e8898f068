"""A task that is in order loses no attempt to the deployment, and opens no alarm by waiting as it was asked to."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any
from unittest.mock import Mock

import pytest
from django.core.exceptions import ImproperlyConfigured
from django.db import OperationalError

from jobs.conf import settings as queue_settings
from jobs.incidents.rules.queue import check_queue
from jobs.lib import database
from jobs.lib.database.waiting import retrying_refused_connections
from jobs.metrics import reporter
from jobs.models import DeadLetter, Delivery
from jobs.queue import Partition, leases, settle
from jobs.tasks import enqueue_many, handlers
from jobs.tasks.backend import QueueBackend
from jobs.worker.external import connection_shortage
from jobs.worker.process.draining import drain
from tests.helpers.jobs.connections.roles import allow, role
from tests.helpers.jobs.metrics.counting import counting, pass_time
from tests.helpers.jobs.queue import effects, make_visible
from tests.helpers.jobs.tasks import examples
from tests.helpers.jobs.tasks.examples import write
from tests.helpers.jobs.tasks.outcomes import both_kinds, state
from tests.helpers.waiting import wait_until

__all__ = ["counting", "role"]
Alarms = Callable[[], dict[str, str]]
HALF_AN_HOUR = timedelta(minutes=30)


@pytest.fixture
def alarms(counting: Any) -> Alarms:
    def check() -> dict[str, str]:
        reporter.report_counts()
        found = check_queue(counting().subscriptions, database.now(), queue_settings)
        return {condition.alarm: condition.summary for condition in found}

    return check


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
@pytest.mark.all_rights("its task signs in with a role of its own")
def test_a_task_that_gets_no_connection_waits_for_one(
    role: str, alarms: Alarms, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database.outage, "out_of_connections_at", float("-inf"))  # restores it for later tests
    result = examples.query_as.enqueue(role)
    with retrying_refused_connections(), ThreadPoolExecutor(1) as worker:
        worker.submit(drain)
        worker.submit(database.close_connection)
        try:
            assert "too many connections" in wait_until(lambda: alarms().get("connection-refused"))
            assert state(result) == ("RUNNING", 1, [])
        finally:
            allow(role)
    assert (state(result), alarms()) == (("SUCCESSFUL", 1, []), {})


def test_tasks_make_room_when_another_part_of_their_worker_is_refused(
    role: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(database.outage, "out_of_connections_at", float("-inf"))
    monkeypatch.setattr(connection_shortage, "GROWTH_SECONDS", 3600)
    with pytest.raises(OperationalError) as refused:
        examples.query_as.call(role)
    listener = database.Recovery("listener")
    listener.failed(refused.value)
    listener.succeeded()
    claim = Mock(wraps=leases.claim)
    monkeypatch.setattr(leases, "claim", claim)
    enqueue_many(write, [(["a"], {})] * 3)
    assert drain() == 3
    assert {call.kwargs["batch"] for call in claim.call_args_list} == {1}


@pytest.mark.expensive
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
    settle.requeue(claim, claim.messages[:1], uses_attempt=False)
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
