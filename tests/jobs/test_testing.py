"""jobs.testing, in tests that commit and in tests that Django wraps in a transaction."""

from contextlib import ExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest
from django.contrib.auth.models import Group
from django.core.management import call_command
from django.core.management.sql import emit_post_migrate_signal
from django.db import IntegrityError, connection, transaction
from django.test import TestCase

from jobs import testing
from jobs.errors import PermanentError
from jobs.lib.database import fetch_tuples
from jobs.messages import NewMessage
from jobs.models import DeadLetter, Delivery, JobRun, ProcessedMessage, Subscription
from jobs.outbox import publish
from jobs.scheduler.job import load_schedule
from jobs.testing import published, run_job, run_pending
from tests.helpers.jobs import routes
from tests.helpers.jobs.queue import effects


@pytest.fixture(params=["commits", "in a transaction"])
def either(request, queue_db):
    with ExitStack() as stack:
        if request.param != "commits":
            stack.callback(TestCase._rollback_atomics, TestCase._enter_atomics())
        yield


def test_it_runs_pending_messages_and_those_that_follow(either, send) -> None:
    routes.before_effect.append(lambda messages: publish([NewMessage("do_outside", "a", {"seq": 9})]))
    [first] = send("a", type_="do_loosely", price=Decimal("1.50"))
    assert run_pending("strict") == 0
    assert run_pending() == 2
    cause, consequence = published()
    assert effects() == [first, consequence.event_id]
    assert (cause.type, cause.key, cause.body["price"]) == ("do_loosely", "a", Decimal("1.50"))
    assert published("do_outside") == [consequence]


@pytest.fixture
def handled(declare):
    """Notes the subscription and the number of each message, in the order in which they are handled."""
    noted = []

    def note_as(name):
        return lambda messages: noted.extend((name, message.body["seq"]) for message in messages)

    for name in ("strict", "second", "loose"):
        declare(name, handler=note_as(name))
    routes.perform_with.append(lambda task: noted.append(("outside", task["seq"])))
    return noted


def test_subscriptions_run_in_the_order_of_the_routes_and_external_ones_last(handled, send) -> None:
    send("a", type_="do_outside")
    send("a", type_="do_loosely")
    send("a")
    run_pending()
    assert handled == [("strict", 3), ("second", 3), ("loose", 2), ("outside", 1)]


def test_named_subscriptions_run_in_the_order_of_their_names(handled, send) -> None:
    send("a")
    run_pending("second", "strict")
    assert handled == [("second", 1), ("strict", 1)]


EACH_KIND = pytest.mark.parametrize(
    ("subscription", "type_"), [("strict", "thing.happened"), ("loose", "do_loosely"), ("outside", "do_outside")]
)


def keys(name, count=12):
    return [f"{name} {number}" for number in range(count)]


@EACH_KIND
@pytest.mark.slow
def test_messages_run_in_the_order_of_publication_whatever_their_keys(either, handled, send, subscription, type_):
    for run in range(4):
        send(*keys(run, 25), type_=type_)
        run_pending(subscription)
    assert [number for _, number in handled] == list(range(1, 101))


@EACH_KIND
def test_delayed_messages_keep_the_order_of_publication(handled, subscription, type_) -> None:
    with transaction.atomic():
        for number, key in enumerate(keys("delayed")):
            publish([NewMessage(type_, key, {"seq": number})], delay=timedelta(days=number % 3))
    run_pending(subscription, delayed=True)
    assert [number for _, number in handled] == list(range(12))


def test_messages_that_a_handler_publishes_keep_that_order_too(declare, send) -> None:
    def fan_out(messages):
        if messages[0].key == "first":
            send(*keys("follower"), type_="do_loosely")

    declare("loose", batch=1)
    routes.before_effect.append(fan_out)
    send("first", type_="do_loosely")
    assert run_pending() == 13
    assert effects() == [message.event_id for message in published()]


def test_failed_messages_and_their_subscription_keep_their_partitions(either, send) -> None:
    routes.before_effect.append(lambda _: 1 / 0)
    send(*"abcd")
    places = Delivery.objects.values_list("id", "part", "subscription__partitions")
    before = set(places.all())
    with pytest.raises(ZeroDivisionError):
        run_pending("strict")
    assert set(places.all()) == before


def test_it_does_not_write_to_subscriptions_without_work(send) -> None:
    versions = "SELECT xmin::text FROM jobs_subscription WHERE name <> 'loose' ORDER BY id"
    before = fetch_tuples(versions)
    send("a", type_="do_loosely")
    assert run_pending() == 1
    assert fetch_tuples(versions) == before


def test_a_slow_handler_changes_no_order(handled, declare, send, settings) -> None:
    settings.WORKER_POLL_INTERVAL = timedelta(microseconds=1)  # as if each batch took longer than the interval

    def publish_more(messages):
        handled.extend(("loose", message.body["seq"]) for message in messages)
        if len(handled) == 1:
            send("a")

    declare("loose", handler=publish_more, batch=1)
    send(*"aaaaaa", type_="do_loosely")
    run_pending()
    assert handled == [*(("loose", number) for number in range(1, 7)), ("strict", 7), ("second", 7)]


@pytest.mark.all_rights("its handler writes a group, in place of a project's model")
def test_an_outside_effect_sees_the_data_of_the_test_and_keeps_what_it_wrote_before_it_failed(either, send) -> None:
    def rename(task):
        Group.objects.filter(name="before").update(name="after")
        raise ValueError("too late")

    Group.objects.create(name="before")
    routes.perform_with.append(rename)
    send("a", type_="do_outside")
    with pytest.raises(ValueError, match="too late"):
        run_pending()
    assert Group.objects.get().name == "after"


@pytest.mark.parametrize("kind", ["do_loosely", "do_outside"])
@pytest.mark.all_rights("its handler writes a group, in place of a project's model")
def test_it_raises_the_error_of_a_handler_and_the_test_goes_on(either, send, kind) -> None:
    Group.objects.create(name="taken")
    for hooks in (routes.before_effect, routes.perform_with):
        hooks.append(lambda _: Group.objects.create(name="taken"))
    [event_id] = send("a", type_=kind)
    with pytest.raises(IntegrityError) as raised:
        run_pending()
    assert event_id in raised.value.__notes__[0]
    routes.before_effect.clear()
    routes.perform_with.clear()
    assert run_pending() == 0, "the retry waits"
    assert run_pending(delayed=True) == 1
    assert effects() == [event_id]


def test_a_test_can_look_at_the_dead_letter_instead(either, send) -> None:
    def refuse(messages):
        raise PermanentError("never")

    routes.before_effect.append(refuse)
    send("a", type_="do_loosely")
    run_pending(raise_errors=False)
    assert DeadLetter.objects.get().reason == "never"


def test_callbacks_of_a_handler_run_and_their_errors_are_raised(either, send) -> None:
    def follow():
        send("a", type_="do_outside")
        raise KeyError("after the commit")

    routes.before_effect.append(lambda _: transaction.on_commit(follow))
    send("a", type_="do_loosely")
    with pytest.raises(KeyError, match="after the commit"):
        run_pending()
    assert len(effects()) == 2


def test_a_delayed_message_runs_only_on_request(either) -> None:
    with transaction.atomic():
        publish([NewMessage("do_loosely", "a", {})], delay=timedelta(days=1))
    assert (run_pending(), run_pending("strict", delayed=True), run_pending(delayed=True)) == (0, 0, 1)


@pytest.mark.slow
def test_it_leaves_no_setting_of_the_queue_on_the_connection(either, send) -> None:
    before = fetch_tuples("SELECT name, setting FROM pg_settings")
    send("a")
    send("a", type_="do_outside")
    assert run_pending() == 3
    run_job("ledger-purge")
    assert fetch_tuples("SELECT name, setting FROM pg_settings") == before


def test_an_unknown_name_is_refused_with_the_known_ones(queue_db) -> None:
    with pytest.raises(LookupError, match=r"no subscription stritc\. .*strict"):
        run_pending("stritc")
    with pytest.raises(LookupError, match=r"no job purge\. .*ledger-purge"):
        run_job("purge")


@pytest.mark.all_rights("its handler writes a group, in place of a project's model")
def test_a_scheduled_job_gets_its_slot_and_raises_its_error(either, monkeypatch) -> None:
    def handler(run):
        with run.fenced():
            Group.objects.create(name=f"{run.scheduled_for:%F}")

    job = replace(load_schedule()["ledger-purge"], name="groups", handler=handler)
    monkeypatch.setattr(testing, "load_schedule", lambda: {"groups": job})
    slot = datetime(2026, 3, 14, tzinfo=UTC)
    run_job("groups", scheduled_for=slot)
    with pytest.raises(IntegrityError):
        run_job("groups", scheduled_for=slot)
    assert Group.objects.get().name == "2026-03-14"
    assert JobRun.objects.filter(outcome="failed").exists()


@pytest.mark.slow
def test_the_flush_after_a_test_empties_the_queue_and_nothing_else_does(send) -> None:
    send("a")
    run_pending("strict")
    emit_post_migrate_signal(0, False, connection.alias)  # as projects do to create permissions
    assert (len(published()), Delivery.objects.count(), ProcessedMessage.objects.count()) == (1, 1, 1)
    Subscription.objects.all().delete()
    call_command("migrate", verbosity=0)
    assert len(published()) == 1
    with transaction.atomic():
        call_command("flush", interactive=False, verbosity=0)
        assert (published(), Delivery.objects.count(), ProcessedMessage.objects.count()) == ([], 0, 0)
        send("a")
        assert run_pending() == 2
        transaction.set_rollback(True)
