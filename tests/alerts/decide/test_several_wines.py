"""An alert for several wines remembers each of them, and reports together what it finds together."""

from datetime import timedelta

import pytest
from django.core import mail
from django.utils import timezone

from alerts.matching import searches
from alerts.matching.rechecks import recheck_held_back_wines
from jobs.testing import run_pending
from tests.helpers.alerts.market import ask
from tests.helpers.searches.shops import bottle, emails, offer, reported, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


def sell(name, price):
    return offer(bottle(name), price, at="US")


def watch_both(*, as_search):
    if as_search:
        return watch("hollin", 160, currency="USD")
    return ask(160, of=bottle("Hollin Swan"), currency="USD", similar_wine_ids=[bottle("Hollin Heron").pk])


def test_a_search_that_is_checked_in_parts_reports_its_wines_once_and_together(monkeypatch):
    monkeypatch.setattr(searches, "WINES_PER_CHECK", 1)
    sell("Hollin Swan", 150), sell("Hollin Heron", 100)
    emails()
    alert = watch_both(as_search=True)
    assert len(reported()) == 2
    assert alert.matches.count() == 2
    sell("Hollin Swan", 149), sell("Hollin Heron", 99)
    assert reported() == []


def test_news_that_has_waited_makes_an_alert_forget_no_other_wine(settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    sell("Hollin Heron", 100)
    watch_both(as_search=False)
    for price in (150, 170, 155):
        sell("Hollin Swan", price)
        emails()
    recheck_held_back_wines(now=timezone.now() + timedelta(days=1))
    emails()
    sell("Hollin Heron", 99)
    assert reported() == []


@pytest.mark.parametrize(
    ("as_search", "name", "is_at_once"),
    [
        pytest.param(True, "Hollin Heron", False, id="a search's next wine waits for more"),
        pytest.param(True, "Hollin Swan", True, id="a search's same wine"),
        pytest.param(False, "Hollin Heron", True, id="another chosen wine"),
    ],
)
def test_a_drop_just_after_an_email(as_search, name, is_at_once):
    sell("Hollin Swan", 150), sell("Hollin Heron", 170)
    emails()
    watch_both(as_search=as_search)
    assert len(reported()) == 1
    sell(name, 100)
    run_pending()
    assert bool(mail.outbox) is is_at_once
