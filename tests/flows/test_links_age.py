"""A file at a link is as old as its last change, however often we check it."""

from dataclasses import replace
from datetime import timedelta

import pytest
from django.utils import timezone

from alerts.cover.unread import unread_of_search
from alerts.labels import CheckInterval, describe_trouble
from alerts.saved_search import SavedSearch
from alerts.views.promises import interval_of_wine
from jobs.testing import run_pending
from pricing.models import AnyOffer, CatalogueFile, Merchant, PriceSource
from pricing.regions.dates import format_date
from pricing.shopper import Shopper
from pricing.stockists import Trouble, list_all_stockists
from tests.helpers.cast import NOW
from tests.helpers.catalogues.importing import csv, taken

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
DAY = timedelta(days=1)


def follow(*, days_old, product_url="https://essai.example/p"):
    """Imports a file of that age from a source that we have just checked, and returns it."""
    now = timezone.now()
    merchant = Merchant.objects.create(id="mch_1", name="Cave Essai", default_size_ml=750)
    rows = ("1,Zuccardi Q Malbec 2019,20,USD,", f"2,Zuccardi Concreto Malbec 2019 Jeroboam,90,USD,{product_url}")
    hours = (now - days_old * DAY - NOW) / timedelta(hours=1)
    file = taken(merchant, csv(*rows, head="id,title,price,currency,link"), hours=hours)
    source = PriceSource.objects.create(
        address="list", kind="feed", merchant=merchant, followed_at=file.as_of, succeeded_at=now, checked_at=now
    )
    CatalogueFile.objects.update(settings=replace(file.settings, source=source.pk), link_id=source.pk)
    run_pending()
    return file


def test_we_last_heard_from_it_when_its_file_changed():
    file = follow(days_old=40)
    [stockist] = list_all_stockists()
    assert (stockist.heard_at, stockist.trouble) == (file.as_of, None)


def test_that_holds_when_the_report_of_its_file_has_expired():
    file = follow(days_old=40)
    CatalogueFile.objects.all().delete()
    assert list_all_stockists()[0].heard_at == file.as_of


def test_it_is_silent_after_its_warning():
    file = follow(days_old=40)
    Merchant.objects.update(silence_warned_at=timezone.now() - DAY)
    [stockist] = list_all_stockists()
    assert describe_trouble(stockist) == f"We’ve had no usable prices from Cave Essai since {format_date(file.as_of)}."


def test_a_failing_link_is_unreadable_since_its_last_check():
    follow(days_old=40)
    yesterday = timezone.now() - DAY
    PriceSource.objects.update(failures=1, succeeded_at=yesterday)
    [stockist] = list_all_stockists()
    assert (stockist.trouble, stockist.trouble_since) == (Trouble.UNREADABLE, yesterday)
    assert f"We last read it on {format_date(yesterday)}" in describe_trouble(stockist)


def test_we_promise_to_check_it_daily():
    follow(days_old=40)
    assert interval_of_wine(AnyOffer.objects.get().wine_id) is CheckInterval.DAILY


def test_its_unread_products_stay_with_their_date():
    file = follow(days_old=20)
    [shop] = unread_of_search(SavedSearch("zuccardi"), Shopper(), now=timezone.now())
    assert shop.products[0].note == f"last seen {format_date(file.as_of)}"


def test_its_unread_products_without_a_page_are_not_shown():
    follow(days_old=1, product_url="")
    assert unread_of_search(SavedSearch("zuccardi"), Shopper(), now=timezone.now()) == []
