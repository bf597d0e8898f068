"""A route that `migrate` has not created or updated gets its messages all the same, and is reported."""

from io import StringIO

import pytest
from django.core.management import call_command
from django.db import transaction
from structlog.testing import CapturingLogger

from jobs.apps import sync_after_migrate
from jobs.lib.database import pipelined
from jobs.messages import NewMessage
from jobs.models import Delivery, Subscription
from jobs.outbox import publish
from jobs.queue import declared
from jobs.testing import run_pending
from tests.helpers.jobs.tasks import examples

pytestmark = pytest.mark.slow


@pytest.fixture
def warnings(queue_db, monkeypatch):
    """Returns the routes in each warning so far, in a process that has not published yet."""
    monkeypatch.setattr(declared, "comparison", declared.RouteComparison())
    logger = CapturingLogger()
    monkeypatch.setattr(declared, "log", logger)
    return lambda: [call.kwargs["routes"] for call in logger.calls]


def reported():
    output = StringIO()
    with pytest.raises(SystemExit):
        call_command("status", stdout=output)
    return [line for line in output.getvalue().splitlines() if "route-not-migrated" in line]


def count_waiting():
    return Delivery.objects.filter(subscription__name="second").count()


def test_a_new_type_reaches_its_route_and_is_logged_once_and_reported_until_migrate(send, warnings):
    Subscription.objects.filter(name="second").update(message_types=["thing.changed"])
    send("a", "b")
    send("a")
    send("a", type_="nobody.listens")
    assert (count_waiting(), warnings()) == (3, ["second"])
    (line,) = reported()
    assert line.startswith("WARN  route-not-migrated, second: Its route declares thing.happened, but")

    sync_after_migrate()
    send("a")
    assert (count_waiting(), reported()) == (4, [])


def test_a_new_route_gets_its_messages_although_the_first_transaction_fails(warnings):
    Subscription.objects.filter(name="second").delete()
    for is_failing in (True, False):
        with transaction.atomic():
            with pipelined():
                publish([NewMessage("thing.happened", "a", {})])
                publish([NewMessage("thing.happened", "b", {})])
            transaction.set_rollback(is_failing)
    assert (count_waiting(), warnings()) == (2, ["second"])
    run_pending("second")
    assert count_waiting() == 0


def test_routes_that_are_migrated_give_no_warning_and_cost_one_query_once(send, warnings, django_assert_num_queries):
    Subscription.objects.create(name="of-newer-code", message_types=["thing.happened"], ordered=False, partitions=1)
    for queries in (4, 3):  # with BEGIN and COMMIT
        with django_assert_num_queries(queries):
            send("a", "b")
    send("a", type_="do_loosely")
    send("a", type_="nobody.listens")
    assert (warnings(), declared.find_unmigrated_types()) == ([], {})


def test_a_running_process_stops_sending_a_type_that_newer_code_has_removed(send, warnings):
    send("a")
    Subscription.objects.filter(name="second").update(message_types=[])
    send("b")
    assert count_waiting() == 1


def test_a_new_queue_of_tasks_misses_nothing(warnings, settings):
    settings.TASKS = examples.TASKS
    assert declared.find_unmigrated_types() == {}
    examples.write.enqueue("a")
    assert warnings() == []
