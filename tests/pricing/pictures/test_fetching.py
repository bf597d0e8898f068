"""Downloads from merchants' servers: polite, limited, and never from our own network."""

import gzip
import threading
import zlib
from datetime import timedelta
from typing import Any

import pytest
from django.db import connection, transaction
from django.db.transaction import TransactionManagementError

from pricing.fetching.addresses import to_ascii
from pricing.fetching.client import MAX_REDIRECTS, Download, FetchError, fetch
from pricing.fetching.hosts import HostBusyError, lease_host
from pricing.models import FetchHost
from tests.helpers.pictures.shop import Shop, open_shop

pytestmark = pytest.mark.django_db(transaction=True)


def get(url: str, **options: Any) -> Download:
    return fetch(url, **{"accept": "*/*", "max_bytes": 1_000, **options})


def wait_for(url: str) -> timedelta:
    """Returns how long the next request to the host has to wait."""
    with pytest.raises(HostBusyError) as busy:
        get(url)
    return busy.value.wait


def test_a_host_gets_one_request_at_a_time(shop: Shop, settings: Any) -> None:
    settings.FETCH_MAX_WAIT = timedelta(0)
    has_begun, may_end = threading.Event(), threading.Event()
    url = shop.shows("/slow", b"slow", before=lambda: (has_begun.set(), may_end.wait(60)))

    def first() -> None:
        try:
            assert get(url).body == b"slow"
        finally:
            connection.close()

    thread = threading.Thread(target=first)
    thread.start()
    assert has_begun.wait(60)
    try:
        wait_for(url)
        with open_shop() as other:
            settings.ALLOWED_PRIVATE_SERVERS = [shop.host, other.host]
            assert get(other.shows("/quick", b"quick")).body == b"quick"
    finally:
        may_end.set()
        thread.join()
    assert len(shop.requests) == 1
    assert get(url).body == b"slow"


def test_those_who_wait_come_back_one_after_another(shop: Shop, settings: Any) -> None:
    settings.FETCH_PAUSE = timedelta(hours=1)
    url = shop.shows("/", b"here")
    get(url)
    waits = [wait_for(url) for _ in range(3)]
    assert len(shop.requests) == 1
    assert waits[1] - waits[0] > timedelta(hours=1)
    assert waits[2] - waits[1] > timedelta(hours=1)


def test_the_pause_grows_while_a_host_fails(shop: Shop, settings: Any) -> None:
    settings.FETCH_PAUSE, settings.FETCH_LONGEST_PAUSE = timedelta(hours=1), timedelta(hours=10)
    url = shop.shows("/", status=503)
    pauses = []
    for _ in range(4):
        FetchHost.objects.update(free_at="2026-01-01T00:00Z", next_start_at="2026-01-01T00:00Z")
        with pytest.raises(FetchError, match="HTTP 503"):
            get(url)
        pauses.append(round(wait_for(url) / timedelta(hours=1)))
    assert FetchHost.objects.get().failures == 4
    assert pauses == [2, 4, 8, 10]
    shop.shows("/", b"well again")
    FetchHost.objects.update(free_at="2026-01-01T00:00Z", next_start_at="2026-01-01T00:00Z")
    get(url)
    assert FetchHost.objects.get().failures == 0


def test_a_missing_page_is_no_failure_of_its_host(shop: Shop) -> None:
    with pytest.raises(FetchError, match="HTTP 404"):
        get(shop.url("/none"))
    assert FetchHost.objects.get().failures == 0


def test_a_host_is_left_alone_as_long_as_it_asks(shop: Shop) -> None:
    url = shop.shows("/", status=429, headers={"Retry-After": "7200"})
    with pytest.raises(FetchError) as refused:
        get(url)
    assert refused.value.retry_after == 7200
    assert wait_for(url) > timedelta(hours=1)


@pytest.mark.slow
def test_a_worker_that_died_does_not_block_the_host(shop: Shop, settings: Any) -> None:
    from security.safe_http import read_url

    url = shop.shows("/", b"here")
    settings.FETCH_TURN_LIMIT = timedelta(0)
    lease_host(read_url(url, allow_http=True))
    settings.FETCH_TURN_LIMIT = timedelta(minutes=1)
    assert get(url).body == b"here"


def test_redirects_are_followed_up_to_the_limit(shop: Shop) -> None:
    for number in range(MAX_REDIRECTS + 1):
        shop.shows(f"/{number}", status=302, headers={"Location": f"{number + 1}"})
    shop.shows(f"/{MAX_REDIRECTS + 1}", b"the end")
    assert get(shop.url("/1")).body == b"the end"
    with pytest.raises(FetchError, match="redirects"):
        get(shop.url("/0"))


def test_a_redirect_into_our_own_network_is_refused(shop: Shop) -> None:
    with open_shop() as private:  # it is on the same machine, and the settings do not allow it
        url = shop.shows("/", status=302, headers={"Location": private.shows("/admin", b"secret")})
        with pytest.raises(FetchError, match="public"):
            get(url)
        assert private.requests == []


def test_an_unchanged_page_is_not_sent_again(shop: Shop) -> None:
    first = get(shop.shows("/", b"here", headers={"ETag": '"1"', "Last-Modified": "Sat, 14 Mar 2026 09:00:00 GMT"}))
    shop.shows("/", status=304)
    assert get(shop.url("/"), etag=first.etag, last_modified=first.last_modified).body is None
    _, headers = shop.requests[-1]
    assert headers["If-None-Match"] == '"1"'
    assert headers["If-Modified-Since"] == "Sat, 14 Mar 2026 09:00:00 GMT"


@pytest.mark.parametrize("location", ["http://[", "https://", "ftp://shop.example/", "http://shop.example:x/", "//\\"])
def test_a_redirect_to_nowhere_is_refused(shop: Shop, location: str) -> None:
    with pytest.raises(FetchError):
        get(shop.shows("/", status=302, headers={"Location": location}))
    assert len(shop.requests) == 1


def test_an_odd_header_is_not_sent_back(shop: Shop) -> None:
    odd = get(shop.shows("/", b"here", headers={"ETag": '"1\x07"', "Last-Modified": "x" * 1_000}))
    assert (odd.etag, odd.last_modified) == ("", "")


def test_a_folded_header_is_sent_back_without_its_line_break(shop: Shop) -> None:
    assert get(shop.shows("/", b"here", headers={"ETag": '"1"\r\n folded'})).etag == '"1" folded'


def test_requests_name_the_site_and_whom_to_write_to(shop: Shop, settings: Any) -> None:
    get(shop.shows("/", b"here"))
    _, headers = shop.requests[0]
    assert settings.SITE_URL in headers["User-Agent"]
    assert settings.MERCHANT_CONTACT in headers["User-Agent"]


def test_a_long_answer_is_refused(shop: Shop) -> None:
    with pytest.raises(FetchError, match="longer than 1,000 bytes"):
        get(shop.shows("/", b"x" * 1_001))
    assert FetchHost.objects.get().failures == 0


@pytest.mark.slow
def test_an_answer_that_takes_too_long_ends_at_the_time_limit(shop: Shop, settings: Any) -> None:
    settings.FETCH_TIMEOUT = timedelta(seconds=0.3)
    never = threading.Event()
    with pytest.raises(FetchError, match="did not answer in time"):
        get(shop.shows("/", before=lambda: never.wait(60)))
    never.set()


@pytest.mark.parametrize(
    ("rules", "allowed"),
    [
        ("", True),
        ("User-agent: *\nDisallow: /cart", True),
        ("User-agent: *\nDisallow: /products", False),
        ("User-agent: *\nDisallow: /*.json$", False),
        ("User-agent: *\nDisallow: /\nAllow: /products", True),
        ("User-agent: Winecellar\nDisallow: /\n\nUser-agent: *\nAllow: /", False),
        ("User-agent: Otherbot\nDisallow: /", True),
        ("<!doctype html><title>No such page</title>", True),
        ("\ufeffUser-agent: *\nDisallow: /", False),
        ("User-agent: *\rDisallow: /\r", False),
        ("user-agent: WINECELLAR/1.0\nDisallow: /", False),
        ("User-agent: Wine\nAllow: /\n\nUser-agent: *\nDisallow: /", False),
        pytest.param("User-agent: *\n" + "# wine\n" * 73_000 + "Disallow: /\n", False, id="a rule near 500 KiB"),
        pytest.param("User-agent: *\n#".ljust(511_988) + "\nDisallow: /cart\n", True, id="a rule that is cut off"),
    ],
)
def test_robots_txt_has_to_allow_what_no_merchant_sent_us(shop: Shop, rules: str, allowed: bool) -> None:
    url = shop.shows("/products.json", b"{}")
    if rules:
        shop.shows("/robots.txt", rules.encode())
    for _ in range(2):  # it is read once
        if allowed:
            assert get(url, obeys_robots=True).body == b"{}"
        else:
            with pytest.raises(FetchError, match=r"robots\.txt does not allow us"):
                get(url, obeys_robots=True)
    assert shop.paths == ["/robots.txt", *["/products.json"] * (2 * allowed)]
    assert get(url).body == b"{}", "a merchant sent us this address"


def test_robots_txt_is_found_behind_five_redirects(shop: Shop) -> None:
    for path, target in zip(("/robots.txt", "/1", "/2", "/3", "/4"), "12345", strict=True):
        shop.shows(path, status=301, headers={"Location": target})
    shop.shows("/5", b"User-agent: *\nDisallow: /cart")
    assert get(shop.shows("/wine", b"here"), obeys_robots=True).body == b"here"
    with pytest.raises(FetchError, match="does not allow us"):
        get(shop.url("/cart"), obeys_robots=True)


def test_robots_txt_that_redirects_for_ever_counts_as_missing(shop: Shop) -> None:
    shop.shows("/robots.txt", status=302, headers={"Location": "/robots.txt"})
    assert get(shop.shows("/", b"here"), obeys_robots=True).body == b"here"


def test_a_host_gets_no_more_requests_a_day_than_its_budget(shop: Shop, settings: Any) -> None:
    settings.FETCH_DAILY_BUDGET = 2
    url = shop.shows("/", b"here")
    for _ in range(2):
        get(url, obeys_robots=True)
    with pytest.raises(HostBusyError) as busy:
        get(url, obeys_robots=True)
    assert timedelta(0) < busy.value.wait <= timedelta(days=1)
    assert shop.paths == ["/robots.txt", "/", "/"]
    FetchHost.objects.update(day="2026-01-01")
    assert get(url, obeys_robots=True).body == b"here"


@pytest.mark.parametrize(
    ("coding", "body"), [("gzip", gzip.compress(b"here")), ("deflate", zlib.compress(b"here")), ("UTF-8", b"here")]
)
def test_a_compressed_answer_is_unpacked(shop: Shop, coding: str, body: bytes) -> None:
    assert get(shop.shows("/", body, headers={"Content-Encoding": coding})).body == b"here"
    assert shop.requests[0][1]["Accept-Encoding"] == "gzip"


@pytest.mark.parametrize(
    ("coding", "body", "reason"),
    [
        ("gzip", gzip.compress(b"154.00")[:-10], "damaged or incomplete"),
        ("gzip", b"plain", "damaged or incomplete"),
        ("deflate", b"plain", "damaged or incomplete"),
        ("deflate", zlib.compress(bytes(100_000)), "longer than 1,000 bytes"),
    ],
)
def test_a_compressed_answer_is_whole_and_short_or_refused(shop: Shop, coding: str, body: bytes, reason: str) -> None:
    with pytest.raises(FetchError, match=reason):
        get(shop.shows("/", body, headers={"Content-Encoding": coding}))


def test_cookies_follow_the_redirects_of_one_download_within_their_path(shop: Shop) -> None:
    shop.shows("/", status=302, headers={"Location": "/wine/1", "Set-Cookie": "adult=yes; Path=/wine"})
    shop.shows("/wine/1", status=302, headers={"Location": "/other"})
    shop.shows("/other", b"here")
    get(shop.url("/"))
    get(shop.url("/wine/1"))
    assert [headers.get("Cookie") for _, headers in shop.requests] == [None, "adult=yes", None, None, None]


@pytest.mark.parametrize(
    ("location", "path"),
    [
        ("/château".encode(), "/ch%C3%A2teau"),
        ("/Åland/voilà".encode(), "/%C3%85land/voil%C3%A0"),
        ("/château".encode("latin-1"), "/ch%E2teau"),
        (b"/ch%C3%A2teau rouge", "/ch%C3%A2teau%20rouge"),
    ],
)
def test_a_redirect_with_accents_is_followed_byte_for_byte(shop: Shop, location: bytes, path: str) -> None:
    shop.shows(path, b"here")
    assert get(shop.shows("/", status=301, headers={"Location": location.decode("latin-1")})).body == b"here"


def test_an_international_address_is_written_as_browsers_do() -> None:
    assert to_ascii("https://Faß.example:8443/rosé?q=é") == "https://xn--fa-hia.example:8443/ros%C3%A9?q=%C3%A9"


def test_a_host_that_cannot_show_its_robots_txt_allows_nothing_for_now(shop: Shop) -> None:
    shop.shows("/robots.txt", status=503)
    with pytest.raises(FetchError, match=r"robots\.txt could not be read\. The site is unavailable \(HTTP 503\)"):
        get(shop.shows("/", b"here"), obeys_robots=True)
    assert shop.paths == ["/robots.txt"]


def test_the_pause_that_robots_txt_asks_for_is_kept(shop: Shop) -> None:
    shop.shows("/robots.txt", b"User-agent: *\nCrawl-delay: 20\n")
    url = shop.shows("/", b"here")
    get(url, obeys_robots=True)
    assert timedelta(seconds=15) < wait_for(url) < timedelta(seconds=21)


@pytest.mark.slow
def test_a_price_list_goes_before_pictures_that_wait_in_line(shop: Shop, settings: Any) -> None:
    settings.FETCH_PAUSE, settings.FETCH_MAX_WAIT = timedelta(seconds=1), timedelta(0)
    url = shop.shows("/", b"here")
    get(url)
    assert [wait_for(url) for _ in range(20)][-1] > timedelta(seconds=20)
    assert get(url, obeys_robots=True, priority=True).body == b"here"


def test_nothing_is_fetched_in_a_transaction(shop: Shop) -> None:
    with transaction.atomic(), pytest.raises(TransactionManagementError):
        get(shop.shows("/", b"here"))
    assert shop.requests == []
