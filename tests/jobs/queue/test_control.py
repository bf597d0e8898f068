"""What an operator does to a subscription while the system runs."""

import threading
import time
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from io import StringIO
from typing import Any

import pytest
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from django.utils import timezone

from jobs import maintenance, scheduled_jobs
from jobs.errors import PermanentError
from jobs.messages import Message, NewMessage
from jobs.models import AuditEntry, Delivery, JobRun, PastDelivery, ProcessedMessage, Subscription
from jobs.outbox import publish
from jobs.queue import Partition, leases
from jobs.queue import months as queue_months
from jobs.subscriptions import load_routes
from jobs.worker.consumers import Host, Mode
from jobs.worker.process.draining import drain
from jobs.worker.process.groups import groups
from tests.helpers.jobs import routes
from tests.helpers.jobs.queue import effects, rows
from tests.helpers.rights import acting_as
from winecellar.deployment.database_roles import Role


def subscription(name: str = "strict") -> Subscription:
    return Subscription.objects.get(name=name)


def run(*arguments: str) -> str:
    out = StringIO()
    call_command("subscriptions", *arguments, stdout=out, stderr=StringIO())
    return out.getvalue()


def in_order(key: str) -> bool:
    seen = [seq for k, seq in rows("SELECT key, seq FROM test_effect ORDER BY id") if k == key]
    return seen == sorted(seen)


def test_the_command_shows_each_subscription_with_its_depth_and_age(send: Any) -> None:
    send("a", "b")
    lines = run().splitlines()
    (strict,) = [line for line in lines if line.startswith("strict")]
    assert "active" in strict
    assert "2 waiting" in strict
    assert "oldest" in strict


def test_what_nobody_subscribes_to_is_counted(send: Any) -> None:
    send("a", "b", type_="thing.ignored")
    assert "No subscription received the 2 messages of type thing.ignored in the last day" in run()


@pytest.mark.slow
def test_pause_and_resume_by_command(send: Any) -> None:
    ids = send("a", type_="do_loosely")
    assert "paused" in run("pause", "loose")
    drain(["loose"])
    assert effects() == []
    run("resume", "loose")
    drain(["loose"])
    assert effects() == ids


def test_an_unknown_name_and_an_impossible_value_are_refused_in_words(queue_db: None) -> None:
    with pytest.raises(CommandError, match="There is no subscription nonsense"):
        run("pause", "nonsense")
    with pytest.raises(CommandError, match="batch must be greater than 0"):
        run("limit", "strict", "--batch", "0")
    with pytest.raises(CommandError, match="partitions must be from 1 to 1,024"):
        run("repartition", "strict", "0")


def test_only_a_subscription_that_the_code_no_longer_declares_is_removed(send: Any) -> None:
    with pytest.raises(CommandError, match="The code still declares strict"):
        run("remove", "strict")
    Subscription.objects.create(name="forgotten", message_types=["thing.happened"], ordered=True, partitions=2)
    ids = send("a", "b")
    assert "Removed forgotten with 2 waiting messages." in run("remove", "forgotten")
    assert not Subscription.objects.filter(name="forgotten").exists()
    drain(["strict"])
    assert sorted(effects()) == sorted(ids)


@pytest.mark.slow
def test_a_smaller_batch_takes_effect_without_a_restart_and_is_lifted_again(send: Any) -> None:
    sizes: list[int] = []
    routes.before_effect.append(lambda messages: sizes.append(len(messages)))
    send(*["a"] * 9, type_="do_loosely")
    run("limit", "loose", "--batch", "2")
    drain(["loose"])
    assert max(sizes) == 2
    run("limit", "loose", "--batch", "route")
    sizes.clear()
    send(*["a"] * 9, type_="do_loosely")
    drain(["loose"])
    assert max(sizes) == 9


def test_a_rate_is_held_over_all_workers(send: Any) -> None:
    """A bucket of one second's worth: two claims in the same moment get it once between them."""
    send(*["a"] * 50, type_="do_loosely")
    maintenance.limit(name="loose", rate_per_second=4.0)
    began = time.monotonic()
    for _ in range(6):
        drain(["loose"])
    assert 4 <= len(effects()) <= 4 + 4 * (time.monotonic() - began)


def test_a_delayed_message_waits_and_its_key_waits_behind_it(send: Any) -> None:
    with transaction.atomic():
        publish([NewMessage("thing.happened", "a", {"seq": 1})], delay=timedelta(hours=1))
    send("a", "b")
    drain(["strict"])
    assert rows("SELECT key FROM test_effect") == [("b",)]


@pytest.mark.slow
def test_raising_the_partitions_moves_the_backlog_and_keeps_every_keys_order(send: Any) -> None:
    send(*["a", "b", "c", "d", "e"] * 10)
    assert "Moved 50 waiting messages" in run("repartition", "strict", "32")
    send(*["a", "b", "c", "d", "e"] * 10)
    parts = {part for (part,) in Delivery.objects.filter(subscription=subscription()).values_list("part")}
    assert max(parts) >= 4
    drain(["strict"])
    assert len(effects()) == 100
    assert all(in_order(key) for key in "abcde")


@pytest.mark.slow
def test_repartitioning_waits_for_running_effects_so_that_their_worker_can_settle_them(send: Any) -> None:
    send("a", "a", type_="do_outside")
    (part,) = set(Delivery.objects.values_list("part", flat=True))
    claim = leases.claim(Partition(subscription("outside").pk, part), batch=1)
    acknowledged = []

    def finish(running: int) -> None:
        assert not leases.claim(claim.partition, batch=1).messages, "nothing new begins meanwhile"
        with transaction.atomic():
            acknowledged.append((running, leases.ack([(claim, claim.messages[0])], "outside")[0]))

    assert maintenance.repartition(name="outside", partitions=32, on_wait=finish) == 1
    assert acknowledged == [(1, 1)]
    assert (subscription("outside").partitions, subscription("outside").paused_at) == (32, None)


def test_a_publisher_in_the_middle_of_its_transaction_is_waited_for_and_one_that_comes_waits(send: Any) -> None:
    """Each key lives in one partition whatever happens around the change: nobody writes by the old number after it."""
    wrote, commit = threading.Event(), threading.Event()

    def publish_slowly() -> None:
        with transaction.atomic():
            publish([NewMessage("thing.happened", "a", {"seq": 1})])
            wrote.set()
            commit.wait(30)
        connection.close()

    def repartition() -> None:
        maintenance.repartition(name="strict", partitions=64)
        connection.close()

    def publish_meanwhile() -> None:
        with transaction.atomic():
            publish([NewMessage("thing.happened", "a", {"seq": 2})])
        connection.close()

    def waits_for_lock(count: int) -> bool:
        return rows("SELECT count(*) FROM pg_locks WHERE relation = 'jobs_delivery'::regclass AND NOT granted") == [
            (count,)
        ]

    threads = [threading.Thread(target=publish_slowly)]
    threads[0].start()
    assert wrote.wait(30)
    for count, target in enumerate((repartition, publish_meanwhile), 1):
        threads.append(threading.Thread(target=target))
        threads[-1].start()
        deadline = time.monotonic() + 30
        while not waits_for_lock(count):
            assert time.monotonic() < deadline
    commit.set()
    for thread in threads:
        thread.join()
    found = rows("SELECT DISTINCT part FROM jobs_delivery WHERE subscription_id = %s", subscription().pk)
    assert len(found) == 1
    drain(["strict"])
    assert in_order("a")
    assert len(effects()) == 2


@pytest.mark.slow
def test_a_tracker_that_has_moved_on_still_finds_what_was_moved_into_its_partition(send: Any) -> None:
    (group,), pk = groups(["strict"], 1, Host(Mode.WORKER)), subscription().pk
    (consumer,) = group.consumers

    def work() -> None:
        group.poller.poll_now()
        while not consumer.run_once():
            pass

    deadline = time.monotonic() + 60
    while not any(
        group.partitions.low_water_mark(Partition(pk, part)) for part in range(4)
    ):  # transactions elsewhere may hold them back
        assert time.monotonic() < deadline
        send(*"abcdefghijklmnop")
        work()
    send(*"abcdefghijklmnop")
    maintenance.repartition(name="strict", partitions=2)
    work()
    assert not Delivery.objects.filter(subscription_id=pk).exists()


def test_salting_spreads_one_hot_key_and_each_message_still_counts_once(send: Any) -> None:
    """For a consumer whose effects commute: a counter is right in any order."""
    Subscription.objects.filter(name="strict").update(salt=4)
    send(*["hot"] * 40)
    keys = {key for (key,) in Delivery.objects.filter(subscription=subscription()).values_list("key")}
    assert keys == {"hot#0", "hot#1", "hot#2", "hot#3"}
    stuck = rows("SELECT event_id FROM jobs_delivery WHERE key = 'hot#0' ORDER BY id LIMIT 1")[0][0]
    with connection.cursor() as cursor:
        cursor.execute(
            "UPDATE jobs_delivery SET visible_at = clock_timestamp() + interval '1 hour' WHERE event_id = %s"
            " AND subscription_id = %s",
            [stuck, subscription().pk],
        )
    drain(["strict"])
    assert len(effects()) == 30, "a failing message holds up a quarter of its key"


def test_a_replay_beyond_the_ledger_needs_consent(send: Any, settings: Any) -> None:
    ids = send("a", type_="do_loosely")
    drain(["loose"])
    settings.LEDGER_RETENTION = timedelta(0)
    ProcessedMessage.objects.all().delete()
    with pytest.raises(CommandError, match=r"1 message older than 0 days.*--told"):
        run("replay", "loose", "--since", "2020-01-01T00:00Z")
    assert (Delivery.objects.exists(), subscription("loose").paused_at) == (False, None)
    run("replay", "loose", "--since", "2020-01-01T00:00Z", "--told", "Alice")
    drain(["loose"])
    assert effects() == ids * 2


@pytest.mark.parametrize("decision", ["", "discard"])
def test_a_replay_leaves_dead_letters_to_their_decision(send: Any, decision: str) -> None:
    def refuse(messages: Any) -> None:
        raise PermanentError("no such wine")

    send("a", type_="do_loosely")
    routes.before_effect.append(refuse)
    drain(["loose"])
    if decision:
        call_command("dead_letters", decision, "--subscription", "loose", "--by", "Alice", "--note", "wrong")
    assert maintenance.replay(name="loose", since=timezone.now() - timedelta(days=1)) == 0


def test_a_replay_queues_what_the_log_holds_and_was_not_applied_before_what_came_meanwhile(
    send: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(maintenance, "REPLAY_BATCH", 2)
    since = timezone.now()
    ids = send("a", "b", "a")
    Delivery.objects.filter(subscription=subscription("second")).delete()  # as if it had been declared only now
    ProcessedMessage.objects.create(consumer_name="second", event_id=ids[1], processed_at=since)

    def publish_during(queued: int) -> None:
        send("a")

    assert maintenance.replay(name="second", since=since, progress=publish_during) == 2
    drain(["second"])
    assert effects()[:2] == [ids[0], ids[2]]
    assert len(effects()) >= 3
    assert in_order("a")
    assert subscription("second").paused_at is None


def test_a_replay_over_a_backlog_is_refused_and_leaves_it_running(send: Any) -> None:
    send("a")
    with pytest.raises(CommandError, match="strict has 1 waiting message"):
        run("replay", "strict", "--since", "2026-01-01T00:00Z")
    assert subscription().paused_at is None


@pytest.mark.slow
def test_one_subscriptions_failures_and_backlog_stall_no_other(send: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    failed: list[str] = []

    def broken(messages: Sequence[Message]) -> None:
        failed.extend(message.event_id for message in messages)
        raise RuntimeError("strict is broken")

    monkeypatch.setitem(load_routes(), "strict", replace(load_routes()["strict"], handler=broken))
    ids = send(*"abc")
    drain()
    assert set(failed) == set(ids)
    assert sorted(effects()) == sorted(ids), "the other subscription's"
    maintenance.pause(name="strict")
    ids += send(*"abc")
    drain()
    assert sorted(effects()) == sorted(ids)
    assert Delivery.objects.filter(subscription=subscription()).count() == 6


@pytest.mark.slow
def test_retention_removes_what_is_past_its_time_and_nothing_else(
    send: Any, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(scheduled_jobs, "BATCH", 1)
    now = timezone.now()
    with connection.cursor() as cursor:
        for days in (6, 8, 9):
            cursor.execute(
                "INSERT INTO processed_messages VALUES ('c', %s, %s)", [f"e{days}", now - timedelta(days=days)]
            )
            PastDelivery.objects.create(
                subscription_name="c",
                event_id=f"e{days}",
                settled_at=now - timedelta(days=days),
                suppressed=False,
                receive_count=2,
                failures=[],
            )
        for days in (1, 13, 15, 16):
            cursor.execute(
                "INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body,"
                " attributes, cause, error_class, reason, traceback, failures, receive_count, published_at,"
                " dead_lettered_at, waits_from, decision, decided_by, note, decided_at)"
                " VALUES ('s', 1, %s, 't', 'k', '{}', '{}', 'permanent', 'E', 'r', '', '[]', 1, now(), %s,"
                " NULL, 'discard', 'alice', 'a test', %s)",
                [f"d{days}", now - timedelta(days=30), now - timedelta(days=days)],
            )
    for name in ("ledger-purge", "dead-letter-retention", "message-months"):
        call_command("run_job", name, stdout=StringIO(), stderr=StringIO())
    assert rows("SELECT event_id FROM processed_messages") == [("e6",)]
    assert rows("SELECT event_id FROM jobs_past_delivery") == [("e6",)]
    assert rows("SELECT event_id FROM jobs_deadletter ORDER BY id") == [("d1",), ("d13",)]
    assert JobRun.objects.get(job="ledger-purge").counts == {
        "ledger rows removed": 2,
        "retries removed": 2,
    }
    assert JobRun.objects.get(job="dead-letter-retention").counts == {"dead letters removed": 2}
    assert f"jobs_message_{timezone.now():%Y_%m}" in {name for (name,) in rows("SELECT relname FROM pg_class")}


@pytest.mark.slow
def test_months_of_the_log_are_made_ahead_and_dropped_after_their_time(queue_db: None) -> None:
    with acting_as(Role.OWNER), connection.cursor() as cursor:
        cursor.execute(
            "CREATE TABLE jobs_message_2020_01 PARTITION OF jobs_message"
            " FOR VALUES FROM ('2020-01-01T00:00Z') TO ('2020-02-01T00:00Z')"
        )
    assert queue_months.drop_message_partitions(datetime(2020, 1, 31, tzinfo=UTC)) == []
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)"
            " VALUES (%s, 0, 1, '2020-01-15T00:00Z', 'evt_old', 'k')",
            [subscription().pk],
        )
    assert queue_months.drop_message_partitions(datetime(2020, 2, 1, tzinfo=UTC)) == [], (
        "one of its messages still waits"
    )
    Delivery.objects.all().delete()
    assert queue_months.drop_message_partitions(datetime(2020, 2, 1, tzinfo=UTC)) == ["jobs_message_2020_01"]
    months = [
        name for (name,) in rows("SELECT relname FROM pg_class WHERE relname ~ '^jobs_message_[0-9_]+$' ORDER BY 1")
    ]
    today = timezone.now()
    assert f"jobs_message_{today:%Y_%m}" in months
    assert len(months) >= 4
    queue_months.ensure_message_partitions()


def test_an_operators_pause_is_in_the_audit_log_once(send: Any) -> None:
    for action in ("pause", "pause", "resume", "resume"):
        run(action, "strict", "--by", "pausing dora")
    entries = AuditEntry.objects.filter(by="pausing dora").order_by("id").values_list("action", "selection")
    assert list(entries) == [(f"subscription-{action}", "subscription strict") for action in ("pause", "resume")]
