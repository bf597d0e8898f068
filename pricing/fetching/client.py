"""Downloads one URL of a merchant's site, with limits on its size and time, and only from public addresses."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from email.message import Message
from urllib.parse import SplitResult, urljoin

from django.conf import settings
from django.db.transaction import TransactionManagementError

from jobs.lib import tracing
from jobs.lib.database import in_transaction
from jobs.lib.http.client import NoAnswerError, RemoteResponse, TooLongError
from pricing import labels
from pricing.fetching import shopify_pace, signing
from pricing.fetching.addresses import resolve_location, to_ascii
from pricing.fetching.cookies import Cookies
from pricing.fetching.hosts import HostLease, host_key, lease_host, spend_budget
from pricing.fetching.robots import MAX_ROBOTS_BYTES, Robots, decode_robots, find_robots, save_robots
from security import safe_http

MAX_REDIRECTS = 8  # RFC 9309 asks for five. With their pauses, they fit into FETCH_TURN_LIMIT.
REDIRECTS = {301, 302, 303, 307, 308}
NOT_MODIFIED = 304
BUSY = (429, 430)  # Shopify answers 430 to a client that it takes for a bot
DENIED = (401, 403)
UNAVAILABLE = 503
MAX_HEADER_LENGTH = 200
MAX_CRAWL_DELAY = 30.0  # seconds; with longer pauses, a list of many pages could not be read in one go


class FetchError(Exception):
    """The URL could not be downloaded. The message gives the reason.

    `status` is the HTTP status, or 0 without a response. `retry_after`: seconds that the host asked us to wait.
    """

    def __init__(self, reason: str, *, status: int = 0, retry_after: float = 0.0) -> None:
        super().__init__(reason)
        self.status = status
        self.retry_after = retry_after

    @property
    def is_missing(self) -> bool:
        """Returns whether the site has nothing at this address, as opposed to being busy, down or refusing us."""
        return 200 < self.status < 500 and self.status not in (401, 402, 403, 408, 451, *BUSY) and not self.retry_after

    @property
    def is_unreachable(self) -> bool:
        """Returns whether nothing answered, which may as well be the fault of our own network."""
        return isinstance(self.__cause__, NoAnswerError) and not isinstance(self, OversizedError)

    @property
    def is_refusal(self) -> bool:
        """Returns whether the site asks us to come back later."""
        return _is_refusal(self.status, self.retry_after)

    @property
    def is_denied(self) -> bool:
        """Returns whether the site has closed this address to us."""
        return self.status in DENIED and not self.is_refusal


class OversizedError(FetchError):
    """The response is longer than the caller accepts. `beginning` is as much of it as the caller accepts."""

    def __init__(self, error: TooLongError) -> None:
        super().__init__(str(error))
        self.beginning = error.beginning


class DisallowedError(FetchError):
    """The host's robots.txt forbids us to read the URL. `url` is the forbidden one, which a redirect may have named."""

    def __init__(self, reason: str = "The site’s robots.txt does not allow us to read it.", *, url: str = "") -> None:
        super().__init__(reason)
        self.url = url


@dataclass(frozen=True, slots=True)
class Download:
    """A response, without a body if nothing has changed.

    `etag` and `last_modified` are for the next request for the same URL. `url` is the address after all redirects.
    """

    body: bytes | None
    etag: str = ""
    last_modified: str = ""
    url: str = ""
    headers: Message = field(default_factory=Message)


def fetch(
    url: str,
    *,
    accept: str,
    max_bytes: int,
    etag: str = "",
    last_modified: str = "",
    obeys_robots: bool = False,
    priority: bool = False,
    max_crawl_delay: float = MAX_CRAWL_DELAY,
) -> Download:
    """Downloads a URL and follows its redirects, all within FETCH_TIMEOUT.

    With `obeys_robots`, robots.txt must allow it, since the merchant did not send us the URL, and it counts towards
    the host's daily budget. With `priority`, it is a page or a list: it skips ahead of waiting picture downloads, and
    keeps the pace of all Shopify shops. Call it outside a transaction, since it takes seconds. Raises FetchError, or
    HostBusyError if the host has to be left alone for now.
    """
    if in_transaction():
        raise TransactionManagementError("fetch() must not be called in a transaction")
    conditions = {"If-None-Match": etag, "If-Modified-Since": last_modified}
    headers = {
        "User-Agent": settings.FETCH_USER_AGENT,
        "Accept": accept,
        "Accept-Encoding": "gzip",
        **{name: value for name, value in conditions.items() if value},
    }
    seconds, delay = settings.FETCH_TIMEOUT.total_seconds(), 0.0
    cookies = Cookies()
    lease: HostLease | None = None
    try:
        for _ in range(MAX_REDIRECTS + 1):
            url = to_ascii(url)
            parts = _read_url(url)
            if lease is not None and lease.host != host_key(parts):
                lease.release(retry_after=delay)
                lease = None
            if obeys_robots:
                delay = min(_check_robots(url, priority=priority), max_crawl_delay)
            if lease is None:
                lease = lease_host(parts, priority=priority)
                if priority and lease.is_shopify:
                    shopify_pace.wait_for_turn()
            else:  # A redirect on the same host keeps its lease, so that no other request comes in between.
                time.sleep(settings.FETCH_PAUSE.total_seconds())
            if obeys_robots:
                spend_budget(lease.host)
            own_headers = cookies.headers_for(url) | signing.signature_headers(parts)
            began_at = time.monotonic()
            response = _request(lease, url, headers | own_headers, max_bytes, seconds=max(seconds, 0.1))
            seconds -= time.monotonic() - began_at
            _adjust_pace(lease, response, priority=priority)
            location = response.headers.get("Location")
            if response.status not in REDIRECTS or not location:
                return _read(response, url)
            cookies.remember(url, response.headers)
            url = _join(url, location)
    finally:
        if lease is not None:
            lease.release(retry_after=delay)
    raise FetchError(f"There were more than {MAX_REDIRECTS} redirects.", status=response.status)


def _join(url: str, location: str) -> str:
    try:
        return resolve_location(url, location)
    except ValueError as error:
        raise FetchError("The server redirects to an invalid address.") from error


def _check_robots(url: str, *, priority: bool) -> float:
    """Returns the host's crawl delay in seconds. Raises FetchError if its robots.txt forbids the URL."""
    robots = load_robots(url, priority=priority)
    if not robots.allows(url):
        raise DisallowedError(url=url)
    return robots.crawl_delay


def load_robots(url: str, *, priority: bool = True) -> Robots:
    """Returns the robots.txt of the URL's host, downloaded at most a day ago. Raises as fetch() does."""
    host = host_key(_read_url(url))
    text = find_robots(host)
    if text is None:
        text = decode_robots(_download_robots(urljoin(url, "/robots.txt"), priority=priority))
        save_robots(host, text)
    return Robots(text)


def _download_robots(url: str, *, priority: bool) -> bytes:
    """Downloads a robots.txt. An unavailable one allows everything; an unreachable one raises (RFC 9309, 2.3.1)."""
    try:
        return fetch(url, accept="text/plain", max_bytes=MAX_ROBOTS_BYTES, priority=priority).body or b""
    except OversizedError as error:
        return error.beginning[: max(map(error.beginning.rfind, b"\r\n")) + 1]  # half a rule would be another rule
    except FetchError as error:
        if not error.status:  # The site cannot be reached at all.
            raise
        if error.status < 500 and error.status not in BUSY:
            return b""
        reason = f"The site’s robots.txt could not be read. {error}"
        raise FetchError(reason, status=error.status, retry_after=error.retry_after) from error


def _read_url(url: str) -> SplitResult:
    try:
        return safe_http.read_url(url, allow_http=True)
    except safe_http.RefusedAddressError as error:
        raise FetchError(str(error)) from error


def _request(lease: HostLease, url: str, headers: dict[str, str], max_bytes: int, *, seconds: float) -> RemoteResponse:
    """Sends one request. If the host does not answer, releases its lease with a longer pause."""
    try:
        with tracing.client_span("GET", **{"http.request.method": "GET"}):
            return safe_http.get(url, headers, seconds=seconds, max_bytes=max_bytes)
    except TooLongError as error:
        raise OversizedError(error) from error
    except (safe_http.RefusedAddressError, NoAnswerError) as error:
        lease.release(failed=True)
        raise FetchError(str(error)) from error


def _adjust_pace(lease: HostLease, response: RemoteResponse, *, priority: bool) -> None:
    """Pauses a host that fails or refuses us for longer than usual. Shopify's limit pauses all its shops."""
    is_shopify = priority and (lease.is_shopify or shopify_pace.is_from_shopify(response))
    if is_shopify and not lease.is_shopify:
        shopify_pace.add_host(lease.host)
    if _is_refusal(response.status, response.retry_after):
        pause = lease.release(refused=True, retry_after=response.retry_after)
        if is_shopify and response.status in BUSY:
            shopify_pace.slow_down(pause)
    elif response.status >= 500:
        lease.release(failed=True)


def _is_refusal(status: int, retry_after: float) -> bool:
    return status in (*BUSY, UNAVAILABLE) or (status >= 400 and retry_after > 0)


def _read(response: RemoteResponse, url: str) -> Download:
    if response.status == NOT_MODIFIED:
        return Download(None, url=url, headers=response.headers)
    if response.status != 200:
        reason = labels.describe_http_error(response.status)
        raise FetchError(reason, status=response.status, retry_after=response.retry_after)
    etag, last_modified = _header(response, "ETag"), _header(response, "Last-Modified")
    return Download(response.body, etag, last_modified, url, response.headers)


def _header(response: RemoteResponse, name: str) -> str:
    """Returns a header that we can store and send back, or "" if it is missing or invalid."""
    value = response.headers.get(name, "")
    return value if value.isascii() and value.isprintable() and len(value) <= MAX_HEADER_LENGTH else ""
