"""The way of a picture: from a merchant's offer to the page."""

from datetime import timedelta
from decimal import Decimal
from io import StringIO
from typing import Any

import psycopg
import pytest
from django.core.management import call_command
from django.db import connection
from django.test import Client
from django.utils import timezone

from jobs.models import DeadLetter, Delivery, JobRun
from jobs.testing import run_pending
from pricing.fetching.robots import find_robots, save_robots
from pricing.models import AnyOffer, FetchHost, Merchant, Picture, Wine, WinePicture
from pricing.offers.services import record_observations
from pricing.pictures import scheduled_jobs
from pricing.pictures.selectors import email_picture_url, find_pictures
from pricing.price_rules import PriceObservation
from tests.helpers.cast import merchant, price, wine
from tests.helpers.pages.cellar import project
from tests.helpers.pictures.shop import Shop, bottle_photo

pytestmark = pytest.mark.django_db(transaction=True)


def offer(image_url: str, *, of: Wine | None = None, at: Merchant | None = None, usd: str = "20.00") -> None:
    """Offers a wine with a picture."""
    event = price(usd, of=of, at=at)
    AnyOffer.objects.filter(wine=event.wine_id, merchant=event.merchant_id).update(image_url=image_url)


def run_job(name: str = "due-pictures") -> None:
    call_command("run_job", name, stdout=StringIO(), stderr=StringIO())
    assert JobRun.objects.filter(job=name).latest("id").outcome == "ran"


def fetch_pictures() -> None:
    run_job()
    run_pending("picture-fetching")


def state(number: str = "4417") -> WinePicture:
    return WinePicture.objects.get(wine=f"wn_{number}")


def make_due() -> None:
    WinePicture.objects.update(due_at=timezone.now() - timedelta(seconds=1))


@pytest.mark.slow
def test_a_wine_that_is_sold_only_by_the_case_has_a_picture(shop: Shop) -> None:
    url, now = shop.shows("/bottle.jpg", bottle_photo()), timezone.now()
    case = PriceObservation.of(wine().pk, Decimal(20), "USD", now, terms="case_6", image_url=url)
    record_observations(merchant=merchant(), observations=[case], attributes={}, now=now)
    fetch_pictures()
    assert state().picture_id


@pytest.mark.slow
def test_a_merchants_picture_is_shown_in_the_list_and_on_the_wines_page(shop: Shop) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo()))
    fetch_pictures()
    project()
    found = find_pictures(["wn_4417", "wn_none"])["wn_4417"]
    for page, url in (("/wines", found.url(height=72)), ("/wines/wn_4417", found.url(height=200))):
        assert f'src="{url}"' in Client().get(page).content.decode()
        image = Client().get(url)
        assert (image.status_code, image["Content-Type"]) == (200, "image/webp")
        assert image["Cache-Control"] == "public, max-age=31536000, immutable"
        assert not image.cookies


@pytest.mark.slow
def test_emails_get_an_absolute_address_of_a_jpeg(shop: Shop, settings: Any) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo()))
    fetch_pictures()
    url = email_picture_url(wine(), find_pictures(["wn_4417"])["wn_4417"])
    assert url.startswith(f"{settings.SITE_URL}/pictures/")
    image = Client().get(url.removeprefix(settings.SITE_URL))
    assert (image["Content-Type"], image.content[:2]) == ("image/jpeg", b"\xff\xd8")


def test_an_unknown_picture_is_a_404_that_is_not_stored(db: None) -> None:
    answer = Client().get(f"/pictures/{'0' * 32}-small.webp")
    assert (answer.status_code, answer["Cache-Control"]) == (404, "no-store")
    assert Client().get(f"/pictures/{'0' * 32}-huge.webp").status_code == 404


@pytest.mark.expensive
def test_the_same_file_of_two_merchants_is_stored_once(shop: Shop) -> None:
    offer(shop.shows("/a.jpg", bottle_photo()), of=wine("1"))
    offer(shop.shows("/b.jpg", bottle_photo()), of=wine("2"), at=merchant("083", "Merchant Y"))
    fetch_pictures()
    assert state("1").picture_id == state("2").picture_id == Picture.objects.get().pk


@pytest.mark.slow
def test_a_picture_is_fetched_once(shop: Shop) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo()))
    fetch_pictures()
    price("19.00")
    fetch_pictures()
    assert shop.paths == ["/bottle.jpg"]


@pytest.mark.expensive
@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        ({"status": 404}, "The page was not found (HTTP 404)."),
        ({"status": 500}, "The site is unavailable (HTTP 500)."),
        ({"body": b"<html>"}, "not a JPEG"),
        ({"body": bottle_photo()[:2_000]}, "broken"),
    ],
)
def test_a_failure_is_recorded_and_tried_again_with_growing_pauses(
    shop: Shop, settings: Any, answer: dict[str, Any], reason: str
) -> None:
    settings.PICTURE_RETRY_DELAYS = (timedelta(hours=1), timedelta(hours=10))
    offer(shop.shows("/bottle.jpg", **answer))
    for failures, hours in ((1, 1), (2, 10), (3, 10)):
        fetch_pictures()
        assert reason in state().error
        assert state().failures == failures
        assert state().due_at - timezone.now() > timedelta(hours=hours - 0.5)
        make_due()
        FetchHost.objects.update(free_at=timezone.now(), next_start_at=timezone.now())
    assert len(shop.requests) == 3
    assert not DeadLetter.objects.exists()
    shop.shows("/bottle.jpg", bottle_photo())
    fetch_pictures()
    assert (state().failures, state().error, state().picture_id is None) == (0, "", False)


@pytest.mark.expensive
def test_a_changed_url_is_fetched_at_once_and_the_old_picture_stays_until_then(shop: Shop) -> None:
    offer(shop.shows("/old.jpg", bottle_photo()))
    fetch_pictures()
    old = state().picture_id
    offer(shop.url("/missing.jpg"))
    fetch_pictures()
    assert (state().picture_id, state().error) == (old, "The page was not found (HTTP 404).")
    offer(shop.shows("/new.jpg", bottle_photo(colour="#225511")))
    fetch_pictures()
    assert state().picture_id not in (None, old)
    assert shop.paths == ["/old.jpg", "/missing.jpg", "/new.jpg"]


@pytest.mark.expensive
def test_the_cheapest_merchants_picture_is_kept_while_it_is_offered(shop: Shop) -> None:
    cheap, dear = merchant("1", "Cheap"), merchant("2", "Dear")
    offer(shop.shows("/cheap.jpg", bottle_photo()), at=cheap, usd="10.00")
    offer(shop.shows("/dear.jpg", bottle_photo()), at=dear, usd="20.00")
    fetch_pictures()
    price("30.00", at=cheap, minutes=1)
    fetch_pictures()
    assert shop.paths == ["/cheap.jpg"]
    AnyOffer.objects.filter(merchant=cheap).update(withdrawn_at=timezone.now())
    fetch_pictures()
    assert shop.paths == ["/cheap.jpg", "/dear.jpg"]


@pytest.mark.slow
def test_after_a_failure_another_merchants_picture_is_tried(shop: Shop) -> None:
    offer(shop.url("/missing.jpg"), at=merchant("1", "Cheap"), usd="10.00")
    offer(shop.shows("/dear.jpg", bottle_photo()), at=merchant("2", "Dear"), usd="20.00")
    fetch_pictures()
    make_due()
    fetch_pictures()
    assert shop.paths == ["/missing.jpg", "/dear.jpg"]
    assert state().picture_id


@pytest.mark.slow
def test_an_old_picture_is_refreshed_with_a_conditional_request(shop: Shop) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo(), headers={"ETag": '"1"'}))
    fetch_pictures()
    before = state()
    make_due()
    shop.shows("/bottle.jpg", status=304)
    fetch_pictures()
    assert shop.requests[-1][1]["If-None-Match"] == '"1"'
    assert (state().picture_id, state().error) == (before.picture_id, "")
    assert state().due_at > timezone.now() + timedelta(days=1)
    assert state().etag == '"1"'


@pytest.mark.slow
def test_pictures_of_a_busy_host_wait_in_the_queue(shop: Shop, settings: Any) -> None:
    settings.FETCH_PAUSE, settings.FETCH_MAX_WAIT = timedelta(hours=1), timedelta(0)
    for number in range(3):
        offer(shop.shows(f"/{number}.jpg", bottle_photo()), of=wine(str(number)))
    fetch_pictures()
    assert len(shop.requests) == 1
    waiting = Delivery.objects.filter(subscription__name="picture-fetching").order_by("visible_at")
    first, second = (delivery.visible_at for delivery in waiting)
    assert first > timezone.now() + timedelta(minutes=30)
    assert second > first + timedelta(minutes=30)
    assert WinePicture.objects.filter(failures=0, error="").count() == 3


@pytest.mark.expensive
def test_one_host_gets_a_limited_number_of_requests_at_a_time(shop: Shop, settings: Any) -> None:
    settings.PICTURES_PER_HOST = 2
    for number in range(5):
        offer(shop.shows(f"/{number}.jpg", bottle_photo()), of=wine(str(number)))
    fetch_pictures()
    assert len(shop.requests) == 2
    fetch_pictures()
    fetch_pictures()
    assert len(shop.requests) == len(set(shop.paths)) == 5


def move_last_run(*, hours: int) -> None:
    """Moves the last run into the past, so that the next one gets a slot of its own."""
    run = JobRun.objects.latest("scheduled_for")
    JobRun.objects.filter(pk=run.pk).update(scheduled_for=run.scheduled_for - timedelta(hours=hours))


@pytest.mark.expensive
def test_a_run_looks_at_a_part_of_the_wines_and_the_next_one_goes_on(
    shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(scheduled_jobs, "WINES_AT_ONCE", 1)
    monkeypatch.setattr(scheduled_jobs, "CHUNKS", 2)
    for number in range(3):
        offer(shop.shows(f"/{number}.jpg", bottle_photo()), of=wine(str(number)))
    fetch_pictures()
    assert len(shop.requests) == 2
    move_last_run(hours=2)
    fetch_pictures()
    assert len(shop.requests) == 3
    move_last_run(hours=1)
    offer(shop.shows("/new.jpg", bottle_photo()), of=wine("0"))
    fetch_pictures()
    assert len(shop.requests) == 4


def test_a_wine_is_queued_once(shop: Shop) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo()))
    run_job()
    run_job()
    assert Delivery.objects.filter(subscription__name="picture-fetching").count() == 1


@pytest.mark.expensive
def test_pictures_without_a_wine_are_deleted_after_a_while(shop: Shop, settings: Any) -> None:
    offer(shop.shows("/old.jpg", bottle_photo()))
    fetch_pictures()
    offer(shop.shows("/new.jpg", bottle_photo(colour="#225511")))
    fetch_pictures()
    run_job("unused-pictures")
    assert Picture.objects.count() == 2
    settings.PICTURE_RETENTION = timedelta(0)
    run_job("unused-pictures")
    assert Picture.objects.get().pk == state().picture_id


@pytest.mark.slow
def test_a_picture_that_a_wine_has_again_is_kept(shop: Shop, settings: Any) -> None:
    offer(shop.shows("/bottle.jpg", bottle_photo()))
    fetch_pictures()
    Picture.objects.update(unused_since=timezone.now() - timedelta(days=400))
    run_job("unused-pictures")
    assert Picture.objects.get().unused_since is None


@pytest.mark.slow
def test_old_pictures_and_hosts_stay_while_a_download_has_locked_them() -> None:
    long_ago = timezone.now() - timedelta(days=400)
    for name, since in {"old": long_ago, "locked": long_ago, "recent": timezone.now()}.items():
        Picture.objects.create(hash=name, width=1, height=1, unused_since=since)
        FetchHost.objects.create(host=name, free_at=since, next_start_at=since, failures=0)
    with psycopg.connect(**connection.get_connection_params()) as download:
        download.execute("SELECT FROM pricing_picture WHERE hash = 'locked' FOR KEY SHARE")
        download.execute("SELECT FROM pricing_fetchhost WHERE host = 'locked' FOR UPDATE")
        run_job("unused-pictures")
    assert set(Picture.objects.values_list("pk", flat=True)) == {"locked", "recent"}
    assert set(FetchHost.objects.values_list("pk", flat=True)) == {"locked", "recent"}


def test_robots_txt_is_kept_for_a_day_and_renewing_it_keeps_the_hosts_pause() -> None:
    save_robots("shop.example", "")
    assert (find_robots("shop.example"), find_robots("other.example")) == ("", None)
    later = timezone.now() + timedelta(hours=1)
    FetchHost.objects.update(free_at=later, failures=3, robots_at=timezone.now() - timedelta(hours=25))
    assert find_robots("shop.example") is None
    save_robots("shop.example", "Disallow: /")
    assert find_robots("shop.example") == "Disallow: /"
    assert FetchHost.objects.values_list("free_at", "failures").get() == (later, 3)
