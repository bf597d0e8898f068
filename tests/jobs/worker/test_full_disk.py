"""A full disk, and any failure of a claim, use no attempt."""

from datetime import timedelta
from typing import Any

import pytest
from django.db import Error, OperationalError, connection, transaction

from jobs.errors import PermanentError
from jobs.models import DeadLetter, Delivery
from jobs.queue import batches
from jobs.worker import full_disk
from jobs.worker.consumers import Host, Mode
from jobs.worker.process.draining import drain
from tests.helpers.downtimes import stay_on
from tests.helpers.jobs.consumers import make_consumer, partition, turn
from tests.helpers.jobs.queue import effects, key_of_part, make_visible, rows
from tests.helpers.jobs.refusals import refusing


def attempts(subscription: str) -> list[int]:
    return list(Delivery.objects.filter(subscription__name=subscription).values_list("receive_count", flat=True))


def lose_connection() -> None:
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_terminate_backend(pg_backend_pid())")


@pytest.mark.parametrize("code", ["53100", "42501"])
def test_a_claim_that_fails_uses_no_attempt(send: Any, code: str) -> None:
    ids = send(key_of_part(0))
    with refusing("processed_messages", code):
        for _ in range(7):
            with pytest.raises(Error, match="refused"):
                turn("strict")
    drain(["strict"])
    assert rows("SELECT event_id, receive_count FROM test_effect") == [(ids[0], 1)]


def test_a_claim_that_loses_its_connection_uses_no_attempt(send: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    send(key_of_part(0))
    with monkeypatch.context() as patched, pytest.raises(OperationalError):
        patched.setattr(batches, "read_messages", lambda _: lose_connection())
        turn("strict")
    drain(["strict"])
    assert rows("SELECT receive_count FROM test_effect") == [(1,)]


@pytest.mark.parametrize(("code", "used"), [("53100", 0), ("53200", 1)])
def test_of_a_handlers_database_errors_only_a_full_disk_uses_no_attempt(send: Any, code: str, used: int) -> None:
    ids = send("a")
    with refusing("test_effect", code):
        drain(["strict"])
    assert attempts("strict") == [used]
    make_visible()
    drain(["strict"])
    assert effects() == ids


@pytest.mark.slow
def test_a_handler_that_fills_the_disk_itself_ends_after_a_day(send: Any, settings: Any) -> None:
    send("a")
    with refusing("test_effect"):
        drain(["strict"])
        stay_on(settings.OUTAGE_RETRY_PERIOD + timedelta(minutes=1))
        for _ in range(settings.MAX_RECEIVES):
            make_visible()
            drain(["strict"])
    assert DeadLetter.objects.get().cause == "exhausted"


def test_a_handler_can_declare_a_full_disk_permanent(send: Any) -> None:
    with refusing("test_effect"), pytest.raises(OperationalError) as raised, transaction.atomic():
        rows("INSERT INTO test_effect DEFAULT VALUES RETURNING 1")
    permanent = PermanentError("too large")
    permanent.__cause__ = raised.value.__cause__
    assert (full_disk.has_caused(raised.value), full_disk.has_caused(permanent)) == (True, False)


@pytest.mark.parametrize(("is_full", "attempt"), [(True, 1), (False, 2)])
def test_a_batch_that_is_cut_off_counts_as_a_crash_unless_the_disk_is_full(
    send: Any, monkeypatch: pytest.MonkeyPatch, is_full: bool, attempt: int
) -> None:
    send(key_of_part(0))
    host = Host(Mode.DRAIN)
    with pytest.raises(OperationalError) as raised:
        make_consumer("strict", lambda _: lose_connection(), host=host)._serve(partition("strict"))
    monkeypatch.setattr(full_disk, "database_disk_is_full", lambda: is_full)
    host.full_disk.note(raised.value)
    make_consumer("strict", host=host)._serve(partition("strict"))
    assert rows("SELECT receive_count FROM test_effect") == [(attempt,)]
