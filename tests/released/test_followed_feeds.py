"""A product feed that a release has followed goes on as a link. No dump has one, so the tests store it as they did."""

import gzip
from datetime import timedelta

import pytest
from django.utils import timezone
from django.utils.http import http_date

from jobs.testing import run_job
from pricing.catalogues import files
from pricing.catalogues.importing import importer
from pricing.catalogues.rows import row_source
from pricing.following.sources import services
from pricing.import_settings import Origin
from pricing.models import PriceSource
from pricing.previews.open_questions import find_open_questions
from tests.helpers.catalogues.importing import csv, prices, row, shelf
from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.catalogues.uploading import offers, press, publish, sign_in
from tests.helpers.sources.following import check
from tests.helpers.sources.servers import site

__all__ = ["site"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.promise, pytest.mark.slow]
FEED = csv(row(1), row(2))
DAY = timedelta(days=1)


def followed_by_release(url, *, last_read, **fields):
    shelf(2)
    merchant = services.create_merchant(website="", name="Quay Wines", currency="USD")
    source = PriceSource.objects.create(
        address=url, url=url, kind="feed", format="csv", merchant=merchant, followed_at=last_read, **fields
    )
    file = files.receive(
        merchant=merchant, name=url, data=[gzip.compress(FEED)], as_of=last_read, send=False, by="", now=last_read
    )
    file.settings = row_source.snapshot_settings(row_source.load_settings(merchant))
    file.settings.origin, file.settings.source, file.settings.absent = Origin.DOWNLOAD, source.pk, "withdraw"
    file.save()
    importer.run(file_id=file.pk, now=last_read)
    PriceSource.objects.update(file=file)
    assert len(prices()) == 2
    return PriceSource.objects.get()


def list_questions():
    return [condition.summary for condition in find_open_questions(timezone.now())]


@pytest.mark.parametrize("status", [200, 304])
def test_it_keeps_its_offers_is_imported_and_its_operator_is_asked_about_vat_once(site, client, status):
    changed_at = http_date((timezone.now() - 30 * DAY).timestamp())
    url = site.shows("/feed.csv", FEED if status == 200 else b"", status=status, headers={"Last-Modified": changed_at})
    source = followed_by_release(url, last_read=timezone.now() - DAY, last_modified=changed_at)
    assert list_questions() == [], "its page has nothing to answer yet"

    assert (check(source).error, prices()) == ("", {"wn_1": "20.00", "wn_2": "20.00"})
    site.shows("/feed.csv", csv(row(1, 18), row(2)))
    assert (check(source).error, prices()) == ("", {"wn_1": "18.00", "wn_2": "20.00"})
    [question] = list_questions()
    assert "include VAT" in question

    page = sign_in(client).get(f"/shops/{source.pk}", follow=True)
    publish(press(page, "Answer question"), tax="included", since="start")
    site.shows("/feed.csv", csv(row(1, 17), row(2)))
    assert (check(source).error, offers()) == ("", ["17.00 USD included", "20.00 USD included"])
    assert list_questions() == []


def test_its_offers_end_if_it_has_failed_since_before_the_upgrade(site):
    source = followed_by_release(site.shows("/feed.csv", status=404), last_read=timezone.now() - 20 * DAY)
    assert "has been deleted" in check(source).error
    PriceSource.objects.update(failures=30)
    run_job("unconfirmed-offers")
    assert prices() == {}


def test_its_offers_end_when_we_stop_following_it(site):
    source = followed_by_release(site.shows("/feed.csv", FEED), last_read=timezone.now() - DAY)
    services.stop(source=source, now=timezone.now())
    assert prices() == {}
