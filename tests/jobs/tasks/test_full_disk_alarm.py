"""A full disk gives no dead letter for a day, so an alarm names each task or handler that meets one."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any
from unittest.mock import Mock

import pytest
from django.db import OperationalError

from jobs.conf import settings as queue_settings
from jobs.errors import AwayError, ThrottledError
from jobs.incidents.rules.queue import check_queue
from jobs.lib import database
from jobs.metrics import reporter
from jobs.worker import full_disk
from jobs.worker.error_copies import describe
from jobs.worker.process.draining import drain
from tests.helpers.jobs.metrics.counting import counting, pass_time
from tests.helpers.jobs.queue import effects, make_visible
from tests.helpers.jobs.refusals import refusing
from tests.helpers.jobs.tasks import examples
from tests.helpers.jobs.tasks.examples import write, write_atomic
from tests.helpers.jobs.tasks.outcomes import both_kinds
from tests.helpers.waiting import wait_until

__all__ = ["counting"]
pytestmark = pytest.mark.slow
Alarms = Callable[[], dict[str, str]]


@pytest.fixture
def alarms(counting: Any) -> Alarms:
    def check() -> dict[str, str]:
        reporter.report_counts()
        found = check_queue(counting().subscriptions, database.now(), queue_settings)
        return {condition.alarm: condition.summary for condition in found}

    return check


@both_kinds
@pytest.mark.parametrize("has_failed_before", [False, True])
def test_the_alarm_names_a_task_and_its_error_until_it_succeeds(
    writer: Any, has_failed_before: bool, alarms: Alarms, settings: Any
) -> None:
    settings.TASKS = {"default": {**examples.TASKS["default"], "OPTIONS": {"MAX_WAIT": timedelta(hours=6)}}}
    writer.enqueue("a")
    if has_failed_before:
        with refusing("test_effect", "53200"):
            drain()
        assert alarms() == {}
        make_visible()
    with refusing("test_effect"):
        drain()
    assert alarms()["out-of-space"].endswith(f"a disk is full. The error in {writer.module_path}: refused")

    make_visible()
    drain()
    assert (effects(), alarms()) == (["a"], {})


def test_the_alarm_holds_while_an_ordered_task_blocks_its_key(alarms: Alarms) -> None:
    write_atomic.enqueue("a", key="same")
    write_atomic.enqueue("b", key="same")
    with refusing("test_effect"):
        for _ in range(3):
            make_visible()
            drain()
            assert "out-of-space" in alarms()
            pass_time(timedelta(minutes=5))
            database.execute("DELETE FROM jobs_occurrence")  # as if the counts were too old by now
    assert set(examples.calls) == {"a"}


def test_the_alarm_names_the_message_type_of_a_transactional_handler(send: Any, alarms: Alarms) -> None:
    send("a")
    with refusing("test_effect"):
        drain(["strict"])
    assert alarms()["out-of-space"].endswith("thing.happened: refused")


def test_the_alarm_opens_while_a_finished_task_cannot_be_recorded(alarms: Alarms) -> None:
    write.enqueue("a")
    with ThreadPoolExecutor(1) as worker, refusing("jobs_delivery", statement="DELETE"):
        worker.submit(drain)
        worker.submit(database.close_connection)
        assert write.module_path in wait_until(lambda: alarms().get("out-of-space"))
    assert (effects(), alarms()) == (["a"], {})


def test_a_full_disk_is_recognised_in_the_copy_that_a_child_sends() -> None:
    with refusing("test_effect"), pytest.raises(OperationalError) as raised:
        write.call("a")
    assert full_disk.has_caused(describe(raised.value).make_copy())
    assert not full_disk.has_caused(describe(AwayError("no answer")).make_copy())


@both_kinds
def test_a_throttled_or_delayed_task_opens_no_alarm(
    writer: Any, alarms: Alarms, monkeypatch: pytest.MonkeyPatch
) -> None:
    throttled = Mock(side_effect=ThrottledError("slow down", retry_after=3600))
    monkeypatch.setattr(examples, "_write", throttled)
    writer.enqueue("a")
    writer.using(run_after=database.now() + timedelta(hours=2)).enqueue("b")
    drain()
    pass_time(timedelta(minutes=30))
    assert (throttled.call_count, alarms()) == (1, {})
