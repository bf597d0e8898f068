"""Shops are read even if comparing their wines with the saved searches takes too long."""

from datetime import timedelta

import pytest
from django.utils import timezone

from alerts.cover import searches
from jobs.testing import run_job, run_pending
from pricing.following.shops import alerted
from pricing.following.sources.scheduled_jobs import SEARCH_DELAY
from pricing.models import PriceSource
from tests.helpers.searches.shops import emails, watch
from tests.helpers.sources.following import check, follow, quoted
from tests.helpers.sources.sitemap_visits import _without_child_processes, go_forward, sell, stock

__all__ = ["_without_child_processes"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
FAILS_UNLESS_CUT_OFF = "SELECT %(shop)s::text, 1 / length(pg_sleep(20)::text)"
SHORT_LIMIT = timedelta(milliseconds=200)


def save_slow_search(monkeypatch):
    watch("barolo")
    emails()
    monkeypatch.setattr(searches, "COVERED_AT_SHOP", FAILS_UNLESS_CUT_OFF)


def test_the_pages_of_a_shop_are_read_without_the_searches(site, monkeypatch):
    monkeypatch.setattr(alerted, "RANKING_TIME_LIMIT", SHORT_LIMIT)
    source = follow(stock(site, 1))
    save_slow_search(monkeypatch)
    sell(site, 1, "18.00")
    go_forward(hours=25)

    check(source)
    assert quoted() == {"wn_1": "18.00 EUR"}


def test_a_shop_counts_as_watched_and_is_read_early(site, monkeypatch):
    monkeypatch.setattr(alerted, "RANKING_TIME_LIMIT", SHORT_LIMIT)
    monkeypatch.setattr(alerted, "SCHEDULING_TIME_LIMIT", SHORT_LIMIT)
    follow(stock(site, 1))
    save_slow_search(monkeypatch)
    PriceSource.objects.update(early_at=timezone.now() - SEARCH_DELAY)

    run_job("due-sources")
    assert run_pending("source-checking") == 1
