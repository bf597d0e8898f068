"""A handler's mistake costs only its own message, and the dead letter names the real error."""

import asyncio
from contextlib import suppress
from datetime import timedelta
from functools import partial
from types import SimpleNamespace

import pytest
from django.db import IntegrityError, connection, connections, transaction
from structlog.testing import capture_logs

from jobs.errors import AwayError, LeaseLostError, PermanentError, ThrottledError, TransientError
from jobs.models import DeadLetter, Delivery, ProcessedMessage, Subscription
from jobs.worker.external.effects import Effect
from jobs.worker.external.executor import _is_to_blame
from jobs.worker.process.draining import drain
from tests.helpers.jobs import routes
from tests.helpers.jobs.queue import effects, make_visible, rows
from tests.helpers.jobs.sessions import Open, elsewhere

TYPES = {"loose": "do_loosely", "outside": "do_outside"}
BOTH = pytest.mark.parametrize("name", TYPES)


def to_the_end(name, rounds=6):
    for _ in range(rounds):
        make_visible()
        drain([name], seconds=20)


def on_second(name, act):
    """Lets the handler of this subscription call `act` for the second message."""
    if name == "outside":
        routes.perform_with.append(lambda task: task["seq"] == 2 and act())
    else:
        routes.before_effect.append(lambda messages: any(m.body["seq"] == 2 for m in messages) and act())


def raising(error):
    def act(*_):
        raise error

    return act


@pytest.fixture
def performed(queue_db):
    seen = []
    routes.perform_with.append(lambda task: seen.append(task["seq"]))
    return seen


async def coroutine(argument):
    pass


def generator(argument):
    yield


async def async_generator(argument):
    yield


@pytest.mark.parametrize("function", [coroutine, generator, async_generator])
@pytest.mark.parametrize("part", ["handler", "prepare", "perform", "record"])
def test_work_that_a_handler_only_returns_is_never_acknowledged(send, declare, part, function):
    name = "loose" if part == "handler" else "outside"
    declare(name, **{part: lambda argument: function(argument)})  # noqa: PLW0108  (as a plain decorator hides it)
    send("a", "a", type_=TYPES[name])
    drain([name])
    assert not ProcessedMessage.objects.exists()
    assert [f"returned a {function.__name__}" in each.reason for each in DeadLetter.objects.all()] == [True, True]


@pytest.mark.parametrize(
    "wrong", [lambda tasks: tasks, lambda tasks: [*tasks, {}, {}], lambda tasks: None, lambda tasks: {0: 1, 2: 3, 4: 5}]
)
def test_a_wrong_number_of_tasks_fails_only_the_message_without_one(send, declare, performed, wrong):
    def prepare(messages):
        tasks = [message.body for message in messages if message.body["seq"] != 2]
        return tasks if len(tasks) == len(messages) else wrong(tasks)

    recorded = []
    declare(
        "outside", prepare=prepare, record=lambda pairs: recorded.extend((m.body["seq"], r["seq"]) for m, r in pairs)
    )
    ids = send(*"aaa", type_="do_outside")
    drain(["outside"])
    assert (sorted(performed), sorted(recorded)) == ([1, 3], [(1, 1), (3, 3)])
    dead_letter = DeadLetter.objects.get()
    assert (dead_letter.event_id, "prepare must return" in dead_letter.reason) == (ids[1], True)


def with_attributes(**attributes):
    return type("OddError", (Exception,), attributes)("odd")


class ForgetfulError(TransientError):
    def __init__(self):
        pass


ODD_ERRORS = {
    "no pause": TransientError("busy", retry_after=None),
    "a date as pause": with_attributes(retry_after="Wed, 21 Oct 2026 07:28:00 GMT"),
    "a timedelta": with_attributes(retry_after=timedelta(seconds=5)),
    "not a number": with_attributes(retry_after=float("nan")),
    "forever": with_attributes(retry_after=1e30),
    "a property that raises": with_attributes(retry_after=property(raising(KeyError()))),
    "no limit": with_attributes(max_receives=None),
    "no text": with_attributes(__str__=raising(KeyError())),
    "no constructor": ForgetfulError(),
    "the queue's own": LeaseLostError("not really"),
    "canceled": asyncio.CancelledError(),
}


@pytest.mark.slow
@BOTH
@pytest.mark.parametrize("error", ODD_ERRORS.values(), ids=ODD_ERRORS)
def test_any_error_is_charged_to_its_message_and_the_others_go_on(send, name, error):
    ids = send(*"aaa", type_=TYPES[name])
    on_second(name, raising(error))
    to_the_end(name)
    assert sorted(effects()) == sorted([ids[0], ids[2]])
    assert list(DeadLetter.objects.values_list("event_id", "error_class", "receive_count")) == [
        (ids[1], type(error).__name__, 5)
    ]


def insert_twice(*_):
    row = Subscription.objects.get(name="loose")
    row.pk = None
    with suppress(IntegrityError):
        row.save()


def divide_by_zero(*_):
    with suppress(Exception):
        rows("SELECT 1 / 0")


@pytest.mark.parametrize("hook", [raising(KeyError("oops")), insert_twice, lambda message: coroutine(message)])  # noqa: PLW0108
def test_a_failure_is_settled_whatever_its_hook_does(send, declare, hook):
    declare("outside", on_failure=hook)
    ids = send(*"aaa", type_="do_outside")
    on_second("outside", raising(PermanentError("no such address")))
    drain(["outside"])
    assert sorted(effects()) == sorted([ids[0], ids[2]])
    assert DeadLetter.objects.get().reason == "no such address"


def test_a_dead_letter_is_written_although_the_hook_for_its_origin_breaks_the_transaction(send, monkeypatch):
    monkeypatch.setattr("jobs.worker.failures.origin_of", divide_by_zero)
    send("a", "a", type_="do_loosely")
    on_second("loose", raising(PermanentError("no such wine")))
    drain(["loose"])
    assert DeadLetter.objects.get().reason == "no such wine"


@pytest.mark.parametrize("part", ["handler", "record"])
def test_each_commit_callback_runs_although_one_raises(send, declare, part):
    ran = []

    def callback(seq):
        if seq == 2:
            raise ValueError("the cache is away")
        ran.append(seq)

    def register(items):
        for message in items if part == "handler" else dict(items):
            transaction.on_commit(partial(callback, message.body["seq"]))

    name = "loose" if part == "handler" else "outside"
    declare(name, **{part: register})
    send(*"aaaa", type_=TYPES[name])
    with capture_logs() as lines:
        drain([name])
    assert sorted(ran) == [1, 3, 4]
    assert [line["reason"] for line in lines if line["event"] == "on_commit.failed"] == ["the cache is away"]
    assert not Delivery.objects.exists()


BREAKS = pytest.mark.parametrize(
    ("mistake", "named"),
    [
        (insert_twice, "IntegrityError"),
        (divide_by_zero, "division by zero"),
        (lambda: transaction.set_rollback(True), "rolled back"),
    ],
)


@pytest.mark.slow
@BREAKS
def test_a_handler_that_breaks_its_transaction_fails_with_the_error_that_it_caught(send, declare, mistake, named):
    def handle(messages):
        routes.record_effects(messages)
        if any(message.body["seq"] == 2 for message in messages):
            mistake()

    declare("loose", handler=handle)
    ids = send(*"aaa", type_="do_loosely")
    to_the_end("loose")
    assert effects() == [ids[0], ids[2]]
    dead_letter = DeadLetter.objects.get()
    assert (dead_letter.cause, dead_letter.error_class) == ("exhausted", "BrokenTransactionError")
    assert named in dead_letter.reason


@pytest.mark.slow
@BREAKS
def test_if_record_breaks_its_transaction_the_effect_happens_once(send, declare, performed, mistake, named):
    def record(pairs):
        routes.record(pairs)
        if any(result["seq"] == 2 for _, result in pairs):
            mistake()

    declare("outside", record=record)
    ids = send(*"aaa", type_="do_outside")
    to_the_end("outside")
    assert (sorted(performed), sorted(effects())) == ([1, 2, 3], sorted([ids[0], ids[2]]))
    reason = DeadLetter.objects.get().reason
    assert reason.startswith("The effect was performed") and named in reason


@pytest.mark.slow
def test_if_record_fails_for_a_while_only_record_is_tried_again(send, declare, performed):
    errors = [KeyError("not yet")] * 4

    def record(pairs):
        if errors:
            raise errors.pop()
        routes.record(pairs)

    declare("outside", record=record)
    ids = send("a", type_="do_outside")
    to_the_end("outside")
    assert (performed, effects()) == ([1], ids)


@pytest.mark.parametrize("size", [1, 3])
def test_only_the_second_lost_connection_is_blamed_on_a_message_whatever_failed_before(size):
    group = [Effect(claim=None, message=None) for _ in range(size)]
    assert _is_to_blame(group, disconnected=False) == (size == 1)
    assert [_is_to_blame(group[:1], disconnected=True) for _ in range(2)] == [False, True]
    group[0].finish()
    assert not _is_to_blame(group[:1], disconnected=True)


@pytest.mark.slow
def test_a_result_waits_for_a_locked_table_for_more_tries_than_a_message_has(send, declare, performed, settings):
    settings.HANDLER_TIME_LIMIT, settings.MAX_RECEIVES = timedelta(seconds=1), 1
    ids = send("a", type_="do_outside")
    tries = []
    with elsewhere() as other:
        lock = Open(other, lambda: connection.cursor().execute("LOCK TABLE test_effect"))

        def record(pairs):
            tries.append(True)
            if len(tries) == 3:
                lock.end()
            with connection.cursor() as cursor:  # so that the test ends if the queue sets no limit
                cursor.execute("SET LOCAL statement_timeout = '3s'")
            routes.record(pairs)

        declare("outside", record=record)
        to_the_end("outside")
    assert (performed, effects(), len(tries)) == ([1], ids, 3)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["loose", "outside"])
@pytest.mark.parametrize("error", [AwayError("away"), ThrottledError("429")], ids=repr)
def test_an_unavailable_service_costs_no_receive_without_a_breaker_either(send, name, error, settings):
    send("a", "a", type_=TYPES[name])
    on_second(name, raising(error))
    to_the_end(name)
    assert list(Delivery.objects.values_list("receive_count", flat=True)) == [0]
    settings.OUTAGE_RETRY_PERIOD = timedelta(0)
    to_the_end(name)
    assert DeadLetter.objects.get().error_class == type(error).__name__


@pytest.mark.slow
@BOTH
def test_a_route_sets_its_own_retries(send, declare, name):
    declare(name, max_receives=8, retry_backoff=timedelta(minutes=1))
    send("a", "a", type_=TYPES[name])
    on_second(name, raising(TransientError("503")))
    to_the_end(name, rounds=7)
    ((receives, minutes),) = rows(
        "SELECT receive_count, extract(epoch FROM visible_at - now()) / 60 FROM jobs_delivery"
    )
    assert (receives, round(minutes)) == (7, 64)
    to_the_end(name, rounds=1)
    assert DeadLetter.objects.get().receive_count == 8


@pytest.fixture
def second_database(queue_db, monkeypatch, django_db_blocker):
    """Adds the alias "second" for the same database."""
    monkeypatch.setitem(connections.settings, "second", {**connection.settings_dict, "CONN_HEALTH_CHECKS": True})
    monkeypatch.setattr(type(connections["second"]), "ensure_connection", django_db_blocker._real_ensure_connection)
    yield
    connections["second"].close()
    del connections["second"]


def session_of(alias):
    with connections[alias].cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return cursor.fetchone()[0]


@pytest.mark.slow
def test_a_second_database_is_reconnected_between_batches(send, second_database):
    sessions = []
    routes.before_effect.append(lambda messages: sessions.append(session_of("second")))
    ids = send("a", type_="do_loosely")
    drain(["loose"])
    rows("SELECT pg_terminate_backend(%s, 20000)", sessions[0])
    ids += send("a", type_="do_loosely")
    drain(["loose"])
    assert effects() == ids


@pytest.mark.slow
@pytest.mark.all_rights("its handler ends a session")
def test_losing_a_second_database_in_a_handler_is_an_ordinary_failure(send, second_database):
    def lose():
        with connections["second"].cursor() as cursor:
            cursor.execute("SELECT pg_terminate_backend(pg_backend_pid())")

    ids = send(*"aaa", type_="do_loosely")
    on_second("loose", lose)
    to_the_end("loose")
    assert effects() == [ids[0], ids[2]]
    assert list(DeadLetter.objects.values_list("cause", "error_class")) == [("exhausted", "OperationalError")]


@pytest.mark.slow
@pytest.mark.all_rights("its handler ends a session")
def test_an_effect_that_uses_the_orm_gets_a_working_connection_each_time(send, declare):
    sessions = []
    declare("outside", at_once=1, perform=lambda task: sessions.append(session_of("default")) or task)

    def record(pairs):
        rows("SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity WHERE pid = %s", sessions[-1])
        routes.record(pairs)

    declare("outside", record=record)
    ids = send(*"aaa", type_="do_outside")
    drain(["outside"])
    assert effects() == ids


@pytest.mark.parametrize("way", ["in its loop", "between statements", "and hides the error"])
def test_a_batch_that_is_too_slow_is_given_up_uncharged_and_comes_in_smaller_ones(send, declare, monkeypatch, way):
    clock = SimpleNamespace(now=0.0, monotonic=lambda: clock.now)
    for module in ("batch_sizes", "executor"):
        monkeypatch.setattr(f"jobs.worker.transactional.{module}.time", clock)
    sizes = []

    def handle(messages):
        sizes.append(len(messages))
        for _ in messages if way == "in its loop" else range(len(messages)):
            clock.now += 2
            if way != "in its loop":
                with suppress(Exception if way == "and hides the error" else ()):
                    rows("SELECT 1")
        routes.record_effects(messages)

    declare("loose", handler=handle)
    ids = send(*"a" * 20, type_="do_loosely")
    drain(["loose"])
    assert rows("SELECT event_id, receive_count FROM test_effect ORDER BY id") == [(each, 1) for each in ids]
    assert sizes[0] == 20 and max(sizes[1:]) <= 3
