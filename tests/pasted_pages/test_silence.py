"""The owner of an alert for a pasted page learns once that we cannot read it."""

import pytest
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job
from pricing.models import FollowedBottle, PriceSource
from tests.alerts.market import page
from tests.pasted_pages.markup import offer, show
from tests.pasted_pages.user import follow_page, next_day, signed_in

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.mark.parametrize(
    ("jobs", "subject"),
    [
        (("silent-alerts", "pasted-pages"), "One of your alerts is getting no prices"),
        (("pasted-pages", "silent-alerts"), "We can’t find your bottle"),
    ],
)
def test_an_unreadable_page_gives_one_email(site, settings, jobs, subject):
    follow_page(signed_in(), show(site, offer()), target="120")
    alert = Alert.objects.get()
    assert "Watches 1 wine at 1 shop. Last heard from" in page(f"/alerts/{alert.pk}", user=alert.user)
    site.shows("/figeac", status=500)
    next_day()
    assert "We can’t read the page at" in page(f"/alerts/{alert.pk}", user=alert.user)

    long_ago = timezone.now() - settings.PAGE_MISSING_NOTICE
    PriceSource.objects.update(succeeded_at=long_ago, failures=20)
    FollowedBottle.objects.update(missing_since=long_ago)
    for job in jobs:
        run_job(job)
    [sent] = next_day()
    assert subject in sent
