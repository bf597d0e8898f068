"""What a refused connection costs each kind of code, and when the waiting ends."""

from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from django.db import OperationalError, connection

from jobs.lib import database
from jobs.lib.database import outage
from jobs.lib.database.waiting import ConnectionWait, RefusedConnection, retrying_refused_connections
from jobs.models import DeadLetter, Delivery
from jobs.scheduler import cron, store
from jobs.scheduler.job import Run
from jobs.scheduler.runner import RunResult, execute_run
from jobs.tasks import no_connection_wait
from jobs.worker.consumers import Host, Mode
from jobs.worker.external import connection_shortage
from jobs.worker.process.draining import drain
from jobs.worker.process.groups import groups
from tests.helpers.jobs.connections.roles import allow
from tests.helpers.jobs.queue import Publish, make_visible
from tests.helpers.jobs.scheduler.runs import schedule
from tests.helpers.jobs.tasks.examples import query_as
from tests.helpers.waiting import wait_until

__all__ = ["schedule"]
pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _as_in_a_worker(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(outage, "out_of_connections_at", float("-inf"))
    with retrying_refused_connections():
        yield


@pytest.fixture
def refusing_once(role: str, monkeypatch: pytest.MonkeyPatch) -> str:
    """A role that gets connections as soon as code waits for one."""
    pause = ConnectionWait.pause

    def allow_and_pause(*arguments: Any, **options: Any) -> bool:
        allow(role)
        return pause(*arguments, **options)

    monkeypatch.setattr(ConnectionWait, "pause", allow_and_pause)
    return role


@pytest.fixture
def query_second(role: str, settings: Any) -> Callable[..., None]:
    """Queries a second database, which refuses the connection."""
    settings.OUTAGE_LONGEST_WAIT = timedelta(seconds=0.1)  # so that code that wrongly waits fails its test soon

    def query(*_: object) -> None:
        with closing(connection.copy("second")) as second:
            second.settings_dict["USER"] = role
            second.cursor().execute("SELECT 1")

    return query


@pytest.mark.all_rights("the refusal raises a role's limit of connections")
def test_a_side_effect_waits_inside_its_call_and_fewer_run_at_once_afterwards(
    refusing_once: str, declare: Any, send: Publish, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connection_shortage, "GROWTH_SECONDS", 3600)
    calls = []
    declare("outside", perform=lambda task: calls.append(task) or query_as.call(refusing_once))
    (group,) = groups(["outside"], 1, Host(Mode.DRAIN))
    (consumer,) = group.consumers

    def run_until_recorded(count: int) -> int:
        """Returns the most side effects that ran at once."""
        running = []

        def step() -> bool:
            consumer.run_once()
            running.append(consumer.executor.count)
            return consumer.applied == count

        group.poller.poll_now()
        wait_until(step)
        return max(running)

    send("a", type_="do_outside")
    run_until_recorded(1)
    assert (len(calls), Delivery.objects.count()) == (1, 0)
    send(*"aaaa", type_="do_outside")
    assert run_until_recorded(5) == 1
    group.close()


def test_a_side_effect_that_gives_up_waiting_uses_an_attempt(role: str, declare: Any, send: Publish) -> None:
    declare("outside", perform=no_connection_wait()(lambda task: query_as.call(role)))
    send("a", type_="do_outside")
    drain(["outside"])
    assert Delivery.objects.get().receive_count == 1


def test_a_second_database_is_not_waited_for(query_second: Callable[..., None]) -> None:
    refusals = []
    with pytest.raises(OperationalError, match="too many connections"):
        ConnectionWait(refusals.append).call(query_second)
    assert refusals == []


@pytest.mark.parametrize(
    ("name", "part", "type_"),
    [
        ("outside", "prepare", "do_outside"),
        ("outside", "perform", "do_outside"),
        ("strict", "handler", "thing.happened"),
    ],
)
def test_a_handler_that_a_second_database_refuses_uses_an_attempt_for_each_call(
    query_second: Callable[..., None], declare: Any, send: Publish, name: str, part: str, type_: str
) -> None:
    calls = []
    declare(name, **{part: lambda argument: calls.append(argument) or query_second()})
    send("a", type_=type_)
    for _ in range(5):
        make_visible()
        drain([name])
    letter = DeadLetter.objects.get()
    assert (letter.cause, letter.error_class) == ("exhausted", "OperationalError")
    assert letter.receive_count == len(calls) == 5


def test_a_record_that_a_second_database_refuses_uses_up_its_tries_and_repeats_no_side_effect(
    query_second: Callable[..., None], declare: Any, send: Publish, settings: Any
) -> None:
    settings.OUTAGE_RETRY_PERIOD = timedelta(seconds=2)  # ends the test if the tries do not count
    performed, recorded = [], []
    declare("outside", perform=performed.append, record=lambda pairs: recorded.append(pairs) or query_second())
    send("a", type_="do_outside")
    drain(["outside"])
    assert DeadLetter.objects.get().reason.startswith("The effect was performed")
    assert (len(performed), len(recorded)) == (1, 5)


@pytest.mark.all_rights("the refusal raises a role's limit of connections")
def test_a_scheduled_job_waits_inside_its_call(refusing_once: str, schedule: Any) -> None:
    job = replace(next(iter(schedule.values())), handler=lambda: query_as.call(refusing_once))
    slot = cron.latest_slot(job.cron, database.now(), job.zone_name)
    claimed = store.claim_requested_run(job, slot, owner="host:1", by="alice")
    assert execute_run(job, Run(job, claimed)) is RunResult.RAN


@pytest.mark.parametrize(("holds_one", "limit"), [(False, "OUTAGE_RETRY_PERIOD"), (True, "OUTAGE_LONGEST_WAIT")])
def test_the_wait_ends_after_a_day_or_sooner_if_tasks_may_wait_for_each_other(
    role: str, settings: Any, holds_one: bool, limit: str
) -> None:
    def only_once(refusal: RefusedConnection) -> None:
        assert refusal.is_first

    setattr(settings, limit, timedelta(milliseconds=1))
    if not holds_one:
        connection.close()
    wait = ConnectionWait(only_once)
    with pytest.raises(OperationalError, match="too many connections"):
        wait.call(query_as.call, role)
    assert wait.seconds
