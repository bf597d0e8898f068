"""Requests for reports do not multiply, and none is left out that is needed."""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
from django.db import OperationalError, connection, transaction

from alerts.matching import reports
from alerts.report import waiting
from jobs.models import DeadLetter, Delivery
from jobs.testing import run_job, run_pending
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.jobs.consumers import turn
from tests.helpers.searches.shops import SUBSCRIPTIONS, bottle, emails, offer, reported, send_list

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
COMMANDS = Delivery.objects.filter(subscription__name="found-wines")


def test_a_command_that_keeps_failing_stays_alone_and_is_repeated_by_the_job(monkeypatch, settings):
    def fail(*_, **__):
        raise RuntimeError("a bug")

    set_rates()
    settings.RETRY_BACKOFF_BASE = timedelta(hours=10)
    wine, unwatched = offer(bottle("Barolo"), 60), offer(bottle("Chianti"), 60)
    ask(50, of=wine, currency="GBP")
    emails()
    with monkeypatch.context() as faulty:
        faulty.setattr(reports, "report_lists", fail)
        for price in (48, 44, 40, 36, 32):
            send_list({wine: price, unwatched: price})
            run_pending("alert-matching")
            assert COMMANDS.count() == 1
            run_pending("found-wines", delayed=True, raise_errors=False)
        offer(unwatched, 31)
        run_pending(*SUBSCRIPTIONS)
    assert (COMMANDS.count(), DeadLetter.objects.count()) == (0, 1)

    run_job("alert-snoozes")
    assert reported() == ["Barolo 2019 £32.00 at Shop GB, below your £50.00"]


@transaction.atomic
def request():
    waiting.request_reports(["mch_1"])


def in_other_session(work):
    with ThreadPoolExecutor(1) as thread:
        try:
            thread.submit(work).result()
        finally:
            thread.submit(lambda: connection.close()).result()  # noqa: PLW0108  (that thread's connection)


@pytest.mark.django_db(transaction=True)
def test_a_running_command_gets_one_successor_since_it_may_miss_what_is_new():
    def hang(_):
        for _ in range(3):
            in_other_session(request)

    request()
    assert turn("found-wines", hang) == 1
    assert COMMANDS.count() == 1


@pytest.mark.django_db(transaction=True)
def test_a_queued_command_cannot_be_taken_before_a_transaction_that_relies_on_it_has_ended():
    @transaction.atomic
    def take():
        list(Delivery.objects.select_for_update(nowait=True))

    request()
    with transaction.atomic():
        request()
        with pytest.raises(OperationalError, match="could not obtain lock"):
            in_other_session(take)
    assert COMMANDS.count() == 1
