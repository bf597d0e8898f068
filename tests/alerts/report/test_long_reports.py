"""However much a search finds, each transaction does a limited part of it, and its owner gets one email."""

from datetime import timedelta

import pytest
from django.db import transaction
from django.db.models import F
from django.utils import timezone

from alerts import services
from alerts.decide import engine
from alerts.matching import rechecks, reports, searches
from alerts.models import Alert, AlertMatch, Notification, ReportDraft
from alerts.report import drafts, lists, waiting
from jobs.models import Delivery
from jobs.scheduler.job import Run
from jobs.testing import run_job, run_pending
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.cast import person
from tests.helpers.jobs.consumers import turn
from tests.helpers.rows_read import analyze, believe_empty, counting_rows
from tests.helpers.searches.many_wines import copy_wine
from tests.helpers.searches.shops import bottle, emails, lines, offer, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
BEFORE_REPORTS = ("price-history", "search-index", "search-alerts", "alert-matching")


@pytest.fixture(autouse=True)
def _small_parts(db, monkeypatch):
    set_rates()
    monkeypatch.setattr(drafts, "PART_SIZE", 5)
    monkeypatch.setattr(drafts, "ROWS_AT_ONCE", 5)
    monkeypatch.setattr(lists, "ALERTS_AT_ONCE", 2)
    monkeypatch.setattr(lists, "SORT_KEYS_AT_ONCE", 7)


def on_sale(count, name="Barolo", price=40):
    """Returns the first of so many indexed wines."""
    wine = offer(bottle(name), price)
    run_pending(*BEFORE_REPORTS)
    copy_wine(wine.pk, count - 1)
    return wine


def barolos(count):
    wines = [bottle("Barolo", 2000 + number) for number in range(count)]
    send_list(dict.fromkeys(wines, 60))
    return wines


def report_once():
    """Runs one transaction of reports, and returns the emails that follow."""
    assert turn("found-wines", reports.report)
    return emails("notification-delivery")


def subjects():
    return [email.subject for email in emails()]


def test_a_long_report_counts_each_wine_once_and_puts_the_narrowest_alert_first():
    wines = barolos(16)
    watch("barolo", 50)
    watch("barolo", 46, filters={"low": 35})
    ask(50, of=wines[0], currency="GBP")
    emails()
    send_list({wine: 46 - number for number, wine in enumerate(wines)})
    [email] = emails()
    assert email.subject == "Barolo 2000 is £46.00, and 15 more wines"
    years = [int(line.split()[1]) for line in lines(email)]
    assert years == [2000, 2011, 2015, 2010, 2014, 2009, 2013, 2008, 2012, 2007]
    assert list(Notification.objects.values_list("state", "other_wines", "more_wines")) == [("sent", 15, 1)] * 21
    assert not ReportDraft.objects.exists()


@pytest.mark.cases(1)
@pytest.mark.parametrize("statistics", [analyze, believe_empty])
def test_a_transaction_reads_only_a_part_of_what_a_search_has_found(statistics):
    def count_rows(name, count):
        on_sale(count, name)
        watch(name, 50)
        run_pending(*BEFORE_REPORTS)
        statistics(["alerts_notification"])
        with transaction.atomic(), counting_rows() as counts:
            for _ in range(2):
                lists.report_lists([waiting.NO_MERCHANT], now=timezone.now())
        assert ReportDraft.objects.get().wine_count == 10
        return sum(count for sql, count in counts.items() if "alerts_notification" in sql)

    few = count_rows("Barolo", 15)
    emails()
    assert count_rows("Chianti", 600) < few + 600, "no statement has read them all"


def test_a_sale_that_meets_many_searches_is_reported_to_a_few_people_at_a_time(monkeypatch):
    monkeypatch.setattr(waiting, "PAUSE", timedelta(hours=1))
    monkeypatch.setattr(lists, "ALERTS_AT_ONCE", 100)
    monkeypatch.setattr(engine, "PAIRS_AT_ONCE", 4)
    wines = barolos(4)
    for number in range(5):
        watch("barolo", 50, owner=f"seeker{number}")
    emails()
    for part in (wines[:2], wines[2:]):  # the second is paused
        send_list(dict.fromkeys(part, 45))
        run_pending(*BEFORE_REPORTS)
    assert [[len(lines(email)) for email in report_once()] for _ in range(3)] == [[4, 4], [4, 4], [4]]


def test_other_peoples_emails_leave_during_long_reports():
    on_sale(25)
    chiantis = [offer(bottle("Chianti", vintage), 60) for vintage in (2019, 2020)]
    ask(50, of=chiantis[0], currency="GBP")
    for owner in ("bob", "charlie"):
        watch("barolo", 50, owner=owner)
    run_pending(*BEFORE_REPORTS)
    assert report_once() == report_once() == []

    send_list(dict.fromkeys(chiantis, 45))
    watch("chianti", 50, owner="dana")
    run_pending(*BEFORE_REPORTS)
    assert {email.to[0] for email in report_once()} == {person("alice").email, person("dana").email}
    assert subjects() == ["Barolo 2019 is £40.00, and 24 more wines"] * 2


def test_a_list_that_comes_during_a_long_report_gets_its_own_email():
    first, *wines, last = barolos(10)
    watch("barolo", 50)
    emails()
    send_list(dict.fromkeys(wines, 45))
    run_pending(*BEFORE_REPORTS)
    assert report_once() == []
    send_list({first: 40, last: 41})
    assert subjects() == ["Barolo 2001 is £45.00, and 7 more wines", "Barolo 2000 is £40.00, and 1 more wine"]


def test_a_check_that_ends_during_a_long_report_gets_its_own_email(monkeypatch):
    on_sale(8, "Barolo")
    on_sale(8, "Chianti")
    watch("barolo", 50)
    run_pending(*BEFORE_REPORTS)
    monkeypatch.setattr(searches, "WINES_PER_CHECK", 3)
    watch("chianti", 50)
    turn("search-alerts", searches.match)
    assert report_once() == []
    assert sorted(subjects()) == [f"{name} 2019 is £40.00, and 7 more wines" for name in ("Barolo", "Chianti")]


def test_a_check_that_takes_too_long_reports_all_that_it_has_in_one_email(monkeypatch):
    monkeypatch.setattr(searches, "WINES_PER_CHECK", 3)
    on_sale(8)
    watch("barolo", 50)
    turn("search-alerts", searches.match)
    Notification.objects.update(created_at=F("created_at") - waiting.LONGEST_WAIT)
    turn("search-alerts", searches.match)
    assert [len(lines(email)) for email in emails("found-wines", "notification-delivery")] == [6]


def test_a_long_report_ends_without_an_email_if_its_alert_is_deleted():
    on_sale(14)
    search = watch("barolo", 50)
    run_pending(*BEFORE_REPORTS)
    report_once()
    services.delete_alert(alert=search, now=timezone.now())
    report_once()
    search.delete()
    assert emails() == []
    assert not ReportDraft.objects.exists()
    assert not Delivery.objects.filter(subscription__name="found-wines").exists()


def test_notifications_without_sort_keys_and_without_a_command_are_reported_after_the_next_job():
    on_sale(20)
    watch("barolo", 50)
    run_pending(*BEFORE_REPORTS)
    Notification.objects.update(sort_owner_id=0, sort_wine_id="")
    Delivery.objects.all().delete()
    run_job("alert-snoozes")
    assert subjects() == ["Barolo 2019 is £40.00, and 19 more wines"]


def test_a_batch_checks_a_limited_number_of_wines_however_many_searches_are_new(monkeypatch):
    monkeypatch.setattr(searches, "WINES_PER_CHECK", 3)
    monkeypatch.setattr(searches, "WINES_PER_BATCH", 6)
    on_sale(4)
    for number in range(4):
        watch("barolo", 50, owner=f"seeker{number}")
    assert turn("search-alerts", searches.match) == 4
    assert AlertMatch.objects.count() == 6
    assert subjects() == ["Barolo 2019 is £40.00, and 3 more wines"] * 4


def test_held_back_news_is_checked_in_chunks_and_shares_one_email(monkeypatch):
    on_sale(1, "Chianti")
    watch("chianti", 50, owner="bob")
    on_sale(7)
    watch("barolo", 50)
    emails()
    AlertMatch.objects.update(state="armed", price=None, reported_at=None, recheck_at=timezone.now())
    monkeypatch.setattr(waiting, "PAUSE", timedelta(hours=1))
    monkeypatch.setattr(rechecks, "MATCHES_AT_ONCE", 3)
    Alert.objects.update(last_notified_at=F("last_notified_at") - timedelta(days=1))
    assert rechecks.recheck_held_back_wines(now=timezone.now()) == 3
    assert [email.to for email in emails()] == [[person("bob").email]]
    for size in (3, 2, 0):
        assert rechecks.recheck_held_back_wines(now=timezone.now()) == size
        assert emails() == []
    Notification.objects.update(report_after=F("report_after") - waiting.PAUSE)
    assert subjects() == ["Barolo 2019 is £40.00, and 6 more wines"]


def test_a_run_that_is_short_of_time_leaves_held_back_news_to_the_next(monkeypatch):
    on_sale(2)
    watch("barolo", 50)
    emails()
    AlertMatch.objects.update(recheck_at=timezone.now())
    with monkeypatch.context() as late:
        late.setattr(Run, "remaining", lambda _: timedelta(seconds=20))
        run_job("alert-snoozes")
    assert AlertMatch.objects.filter(recheck_at=None).count() == 0
    run_job("alert-snoozes")
    assert AlertMatch.objects.filter(recheck_at=None).count() == 2
