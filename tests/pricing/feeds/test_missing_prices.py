"""One alarm says that a merchant's prices no longer arrive, whatever their way."""

from datetime import timedelta
from importlib import import_module
from io import StringIO

import pytest
from django.core import mail
from django.core.management import call_command
from django.urls import reverse
from django.utils import timezone

from jobs.incidents import monitor, notifications, prometheus
from jobs.incidents.snapshot import read_metrics
from jobs.lib.database import execute
from jobs.models import Incident
from jobs.testing import run_pending
from pricing.feeds import arrivals
from pricing.freshness.missing_prices import HEALTH_CHECK, find_missing_prices, find_remedy
from pricing.models import CatalogueFile, PriceSource, ShopRhythm
from tests.helpers import cast
from tests.helpers.catalogues.importing import at, csv, prices, received, row, shelf, taken
from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.catalogues.uploading import publish
from tests.helpers.feeds.client import observation
from tests.helpers.pages.html import Page

pytestmark = pytest.mark.django_db(transaction=True)
HOUR, DAY = timedelta(hours=1), timedelta(days=1)
GOOD = csv(row(1))
UNCLEAR = csv("Cuvée 1,2019,75cl,6,18", head="Wine,Vintage,Size,Bottles per case,Price USD")


@pytest.fixture(autouse=True)
def _only_this_check(monkeypatch, settings):
    monkeypatch.setattr(monitor, "health_checks", lambda: [HEALTH_CHECK])
    settings.ALARM_MAIL_TO = ["operator@winecellar.example"]
    shelf(1)


def summaries(now):
    return [condition.summary for condition in find_missing_prices(now)]


def emails_of_monitor(now):
    mail.outbox.clear()
    assert monitor.evaluate(now)
    notifications.send_pending(now)
    return mail.outbox


def sign_in_operator(client):
    operator = cast.with_app(cast.person("olivia"))
    operator.is_staff = operator.is_superuser = True
    operator.save()
    client.force_login(operator)


def put(feed, data):
    headers = {"Authorization": f"Bearer {feed.key}"}
    answer = feed.client.put("/feeds/v1/catalogues?name=stock.csv", data, content_type="text/csv", headers=headers)
    assert answer.status_code == 202
    run_pending()
    return answer.json()["id"]


@pytest.mark.expensive
def test_an_operator_hears_of_a_refused_list_and_ends_the_incident_by_choosing_its_columns(feed, merchant, client):
    put(feed, GOOD)
    assert emails_of_monitor(timezone.now()) == []
    columns_url = reverse("list-answers", args=[put(feed, UNCLEAR)])

    [email] = emails_of_monitor(timezone.now())
    assert email.subject == f"Prices from {merchant.name} no longer arrive"
    assert "“stock.csv”" in email.body
    assert "Is “Price USD” the price of one bottle" in email.body
    assert columns_url in email.body
    status = StringIO()
    with pytest.raises(SystemExit, match="1"):
        call_command("status", stdout=status)
    assert f"WARN  prices-missing, {merchant.pk} lists: The price list “stock.csv”" in status.getvalue()

    sign_in_operator(client)
    assert email.subject in client.get(reverse("admin:index")).text
    operations = client.get(reverse("admin:jobs_operations")).text
    assert columns_url in [link["href"] for link in Page(operations).all("a")]
    publish(client.get(columns_url, follow=True), tax="included", **{"sheet0-unit": "bottle"})
    run_pending()
    assert prices() == {"wn_1": "18.00"}
    [resolved] = emails_of_monitor(timezone.now() + HOUR)
    assert resolved.subject == f"Resolved: {email.subject}"


@pytest.mark.cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("data", "reason", "remedy"),
    [
        (UNCLEAR, "Is “Price USD”", "Answer question"),
        (csv("Cuvée 1,20", head="Foo,Bar"), "column", "Answer question"),
        (b"<html><body>Sign in</body></html>", "web page", "Show price list"),
        (csv(row(1, currency="XYZ")), "None of its rows could be used", "Show price list"),
    ],
)
def test_a_list_that_brings_no_price_is_an_alarm_until_the_next_is_imported(merchant, data, reason, remedy):
    taken(merchant, GOOD)
    taken(merchant, data, hours=1)
    [condition] = find_missing_prices(at(1))
    assert reason in condition.summary
    assert find_remedy(condition.subject)[0] == remedy
    received(merchant, GOOD, hours=2, send=True)
    assert summaries(at(2)) == [condition.summary]
    run_pending()
    assert summaries(at(2)) == []


@pytest.mark.slow
def test_an_import_that_does_not_finish_is_an_alarm(merchant):
    received(merchant, GOOD, send=True)
    assert summaries(at(0.9)) == []
    [summary] = summaries(at(1.1))
    assert "Its import has not finished" in summary


@pytest.mark.slow
def test_an_old_list_that_is_sent_again_is_no_alarm(merchant):
    taken(merchant, GOOD)
    taken(merchant, csv(row(1, 21)), hours=1)
    assert taken(merchant, GOOD).status == CatalogueFile.Status.REFUSED
    assert summaries(at(2)) == []


@pytest.mark.slow
def test_other_prices_end_the_alarm_only_if_the_merchant_never_depended_on_lists(merchant):
    taken(merchant, UNCLEAR)
    assert len(summaries(at(1))) == 1
    arrivals.record_arrival(merchant=merchant, system="shopify", now=at(1))
    assert summaries(at(1)) == []
    taken(merchant, GOOD, hours=2)
    taken(merchant, UNCLEAR, hours=3)
    arrivals.record_arrival(merchant=merchant, system="shopify", now=at(4))
    assert len(summaries(at(4))) == 1


@pytest.mark.expensive
def test_regular_lists_are_missed_after_twice_their_longest_pause(merchant):
    for day in (0, 7):
        taken(merchant, GOOD, hours=24 * day)
    assert summaries(at(24 * 60)) == []
    taken(merchant, GOOD, hours=24 * 14)
    assert summaries(at(24 * 28)) == []
    assert summaries(at(24 * 29)) == [
        f"No price list from {merchant.name} has arrived for 15 d. The longest pause before was 7 d."
    ]
    assert summaries(at(24 * (14 + 90))) == []


@pytest.mark.slow
def test_requests_that_are_all_refused_are_an_alarm_until_one_is_accepted(feed, merchant, wine):
    later = timezone.now() + 2 * HOUR
    for _ in range(2):
        assert feed.post(observation("12,50")).status_code == 422
    assert summaries(later) == []
    assert feed.post(b"a,b", content_type="image/png", address="/feeds/v1/catalogues").status_code == 415
    assert summaries(timezone.now()) == []
    [summary] = summaries(later)
    assert f"all 3 requests from {merchant.name}" in summary
    assert "unsupported_media_type" in summary
    assert feed.post(observation()).status_code == 202
    assert summaries(later) == []


def test_an_accepted_request_ends_the_refusals_also_right_after_another(feed, merchant, wine):
    assert feed.post(observation()).status_code == 202
    for _ in range(3):
        assert feed.post(observation("12,50")).status_code == 422
    later = timezone.now() + 2 * HOUR
    assert len(summaries(later)) == 1
    assert feed.post(observation()).status_code == 202
    assert summaries(later) == []


def test_requests_with_a_wrong_key_are_nobodys(feed, merchant):
    for _ in range(3):
        assert feed.post(observation(), Authorization=f"Bearer {feed.key[:-4]}AAAA").status_code == 401
    assert summaries(timezone.now() + 2 * HOUR) == []


def test_regular_requests_are_missed(feed, merchant, wine):
    now = timezone.now()
    for days in range(8, 0, -1):
        arrivals.record_arrival(merchant=merchant, system=arrivals.API, now=now - days * DAY)
    assert feed.post(observation()).status_code == 202
    assert summaries(now + 2 * DAY - HOUR) == []
    [summary] = summaries(now + 2 * DAY + HOUR)
    assert f"No prices from {merchant.name} have reached the API for 2 d" in summary


@pytest.fixture
def released_incidents(merchant):
    """A silent webhook and a failing shop, with the incidents that an earlier release has opened for them."""
    now = timezone.now()
    for days in range(20, 4, -1):
        arrivals.record_arrival(merchant=merchant, system="shopify", now=now - days * DAY)
    source = PriceSource.objects.create(
        address="https://shop.example", kind="feed", merchant=merchant, followed_at=now - 9 * DAY
    )
    names = [("shop-silent", f"{merchant.pk} shopify"), ("source-failing", str(source.pk))]
    times = {"since": now, "opened_at": now, "notified_at": now, "last_true_at": now}
    for alarm, subject in names:
        Incident.objects.create(alarm=alarm, subject=subject, severity="warn", summary="No prices.", **times)
    execute(import_module("pricing.migrations.0093_one_alarm_for_missing_prices").RENAME_INCIDENTS)
    return [f"{merchant.pk} shopify", f"source {source.pk}"]


def test_incidents_of_an_earlier_release_go_on_under_the_alarms_present_name(released_incidents):
    before = set(Incident.objects.values_list("pk", flat=True))
    assert emails_of_monitor(timezone.now() + HOUR) == []
    assert set(Incident.objects.values_list("pk", "alarm", "closed_at")) == {
        (pk, "prices-missing", None) for pk in before
    }
    exported = prometheus.render_metrics(read_metrics(timezone.now())).decode()
    for subject in released_incidents:
        assert f'jobs_incident_open_seconds{{alarm="prices-missing",subject="{subject}"' in exported


@pytest.mark.slow
def test_incidents_of_an_earlier_release_close_if_their_problem_is_over(released_incidents, client):
    ShopRhythm.objects.update(last_at=timezone.now())
    PriceSource.objects.update(succeeded_at=timezone.now())
    sign_in_operator(client)
    operations = client.get(reverse("admin:jobs_operations")).text
    assert reverse("followed-shop", args=[PriceSource.objects.get().pk]) in operations
    monitor.evaluate(timezone.now() + HOUR)
    assert not Incident.objects.filter(closed_at=None).exists()


@pytest.mark.parametrize("name", ["silent-shop", "followed-shops"])
def test_the_runbooks_of_earlier_releases_lead_to_the_new_one(client, name):
    sign_in_operator(client)
    answer = client.get(reverse("admin:jobs_runbook", args=[name]))
    assert answer["Location"] == reverse("admin:jobs_runbook", args=["missing-prices"])
    assert name not in client.get(reverse("admin:jobs_runbooks")).text
