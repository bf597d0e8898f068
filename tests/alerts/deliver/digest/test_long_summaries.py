"""A summary names some wines and counts the others, and loads a limited number of them at once."""

from datetime import timedelta

import pytest
from django.core import mail
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.digest import generate, refresh, surplus
from alerts.models import AlertMatch, Digest, Notification
from jobs.testing import run_pending
from tests.helpers.alerts.digests import fenced, make
from tests.helpers.alerts.market import ask, page, set_rates
from tests.helpers.alerts.summaries import FRIDAY, DailyRun, subscriber
from tests.helpers.cast import person
from tests.helpers.searches.shops import bottle, emails, offer, send_list, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture(autouse=True)
def checked(db, monkeypatch):
    """Lets a summary load four notifications and name three. Has the size of each check of prices."""
    sizes = []
    check_prices = refresh.check_prices

    def note(rows, **options):
        sizes.append(len(rows))
        return check_prices(rows, **options)

    set_rates()
    monkeypatch.setattr(surplus, "NOTIFICATIONS_PER_SUMMARY", 4)
    monkeypatch.setattr(refresh, "UNSENT_LINES", 3)
    for module in (refresh, surplus):
        monkeypatch.setattr(module, "check_prices", note)
    return sizes


def find_barolos():
    wines = [bottle("Barolo", 2000 + number) for number in range(10)]
    send_list({wine: 30 + number for number, wine in enumerate(wines)})
    emails()
    watch("barolo", 50)
    emails()
    return wines


def summarize(frequency):
    if frequency == "daily":
        generate.run_daily(DailyRun(FRIDAY + timedelta(hours=8)))
    else:
        make(slot=timezone.now(), now=timezone.now())
    run_pending("digest-delivery")
    [summary] = mail.outbox
    return summary


@pytest.mark.cases(1)
@pytest.mark.parametrize("frequency", ["daily", "weekly"])
def test_it_names_each_alerts_wines_in_turn_and_links_to_the_rest(frequency, checked):
    subscriber(frequency)
    ask(250, of=offer(bottle("Sassicaia"), 200), currency="GBP")
    find_barolos()
    summary = summarize(frequency)

    assert summary.body.count(", your price £") == 3
    assert "Sassicaia 2019\n  £200.00 at Shop GB, your price" in summary.body
    assert "/notifications\n" in summary.body
    for text in (summary.body, summary.alternatives[0][0], page(digest_address(), user=person())):
        assert "See 8 more" in text
    assert max(checked) == 4
    assert not Notification.objects.filter(state="collected").exists()


def digest_address():
    return reverse("digest", args=[Digest.objects.get().pk])


def test_wines_whose_sale_has_ended_neither_count_nor_take_the_place_of_others():
    subscriber("daily")
    wines = find_barolos()
    send_list(dict.fromkeys(wines[:5], 55))
    assert summarize("daily").subject == "Barolo 2005 and 4 more are at your price"
    assert AlertMatch.objects.filter(state="armed").count() == 5


def test_the_week_counts_the_wines_that_had_their_own_email_and_are_still_on_sale():
    send_list(dict.fromkeys(find_barolos()[:4], 55))
    emails()
    summary = summarize("weekly")
    assert summary.subject == "Your week: 6 alerts"
    assert "See 2 more" in summary.body


def test_the_next_summary_has_the_others_if_all_its_wines_end_before_it_is_sent():
    subscriber("daily")
    wines = find_barolos()
    generate.run_daily(DailyRun(FRIDAY - timedelta(hours=16)))
    send_list(dict.fromkeys(wines[:4], 55))
    assert emails("digest-delivery") == []
    assert summarize("daily").subject.startswith("Barolo 2004 and")


def test_a_run_that_is_retried_after_it_has_settled_the_surplus_still_counts_it():
    subscriber("daily")
    find_barolos()
    surplus.settle_surplus(Notification.objects.all(), fenced)
    assert summarize("daily").subject == "Barolo 2000 and 9 more are at your price"


def test_a_run_that_is_retried_when_only_the_surplus_is_left_hands_it_to_the_next_summary():
    subscriber("daily")
    find_barolos()
    surplus.settle_surplus(Notification.objects.all(), fenced)
    Notification.objects.filter(state="collected").update(state="unwanted", withdrawn=True)
    generate.run_daily(DailyRun(FRIDAY - timedelta(hours=16)))
    assert emails("digest-delivery") == []
    assert summarize("daily").subject.startswith("Barolo 2004 and")
