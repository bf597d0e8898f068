"""Downloads one URL of a merchant's site, with limits on its size and time, and only from public addresses."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from email.message import Message
from urllib.parse import SplitResult, urljoin

from django.conf import settings
from django.utils.encoding import iri_to_uri

from jobs.email.provider_errors import parse_retry_after
from jobs.errors import NotInTransactionError
from jobs.lib import safe_http, tracing
from jobs.lib.database import in_transaction
from jobs.lib.safe_http import DownloadResponse
from pricing import labels
from pricing.fetching import robots
from pricing.fetching.hosts import HostTurn, host_key, take_turn

MAX_REDIRECTS = 3
REDIRECTS = {301, 302, 303, 307, 308}
NOT_MODIFIED, TOO_MANY_REQUESTS = 304, 429
LONGEST_HEADER = 200


class FetchError(Exception):
    """The URL could not be downloaded. The message says why.

    `status` is that of the answer, if there was one. `retry_after`: seconds that the host asked us to wait.
    """

    def __init__(self, reason: str, *, status: int = 0, retry_after: float = 0.0) -> None:
        super().__init__(reason)
        self.status = status
        self.retry_after = retry_after


class DisallowedError(FetchError):
    """The host's robots.txt forbids us to read the URL."""

    def __init__(self) -> None:
        super().__init__("The site’s robots.txt does not allow us to read it.")


@dataclass(frozen=True, slots=True)
class Download:
    """`etag` and `last_modified` are for the next request for the same URL. If nothing changed, there is no body.

    `url` is the address after all redirects.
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
    most_bytes: int,
    etag: str = "",
    last_modified: str = "",
    obeys_robots: bool = False,
    goes_first: bool = False,
) -> Download:
    """Downloads a URL and follows its redirects, all within FETCH_TIMEOUT.

    With `obeys_robots`, robots.txt must allow it, since the merchant did not send us the URL. With `goes_first` it does
    not wait in line behind pictures. Call it outside a transaction, since it takes seconds. Raises FetchError, or
    HostBusyError if other requests to the host come first.
    """
    if in_transaction():
        raise NotInTransactionError("fetch() must not be called in a transaction")
    conditions = {"If-None-Match": etag, "If-Modified-Since": last_modified}
    headers = {
        "User-Agent": settings.FETCH_USER_AGENT,
        "Accept": accept,
        "Accept-Encoding": "identity",
        **{name: value for name, value in conditions.items() if value},
    }
    seconds, delay = settings.FETCH_TIMEOUT.total_seconds(), 0.0
    turn: HostTurn | None = None
    try:
        for _ in range(MAX_REDIRECTS + 1):
            url = iri_to_uri(url)
            delay = _check_robots(url, goes_first=goes_first) if obeys_robots else 0.0
            turn = _turn_for(url, turn, goes_first=goes_first)
            began_at = time.monotonic()
            response = _request(turn, url, headers, most_bytes, seconds=max(seconds, 0.1))
            seconds -= time.monotonic() - began_at
            location = response.headers.get("Location")
            if response.status not in REDIRECTS or not location:
                return _read(response, url)
            url = _join(url, location)
    finally:
        if turn is not None:
            turn.end(retry_after=delay)
    raise FetchError(f"There were more than {MAX_REDIRECTS} redirects.")


def _join(url: str, location: str) -> str:
    try:
        return urljoin(url, location)
    except ValueError as error:
        raise FetchError("The server redirects to an invalid address.") from error


def _check_robots(url: str, *, goes_first: bool) -> float:
    """Returns the pause in seconds that the host's robots.txt asks for. Raises FetchError if it forbids the URL.

    A host without the file allows everything. One that cannot show it allows nothing for now (RFC 9309, 2.3.1).
    """
    host = host_key(_read_url(url))
    rules = robots.find_rules(host)
    if rules is None:
        try:
            robots_url = urljoin(url, "/robots.txt")
            found = fetch(robots_url, accept="text/plain", most_bytes=robots.MOST_BYTES, goes_first=goes_first)
            text = (found.body or b"").decode(errors="replace")
        except FetchError as error:
            if not error.status:  # The site cannot be reached at all.
                raise
            if not 400 <= error.status < 500 or error.status == TOO_MANY_REQUESTS:
                reason = f"The site’s robots.txt could not be read. {error}"
                raise FetchError(reason, status=error.status, retry_after=error.retry_after) from error
            text = ""
        rules = robots.save_rules(host, text)
    if not rules.allow(url):
        raise DisallowedError
    return rules.delay


def _read_url(url: str) -> SplitResult:
    try:
        return safe_http.read_url(url, allow_http=True)
    except safe_http.RefusedAddressError as error:
        raise FetchError(str(error)) from error


def _turn_for(url: str, turn: HostTurn | None, *, goes_first: bool) -> HostTurn:
    """Keeps the turn after a redirect on the same host, so that nobody comes in between, and takes one at any other."""
    parts = _read_url(url)
    if turn is not None and turn.host == host_key(parts):
        time.sleep(settings.FETCH_PAUSE.total_seconds())
        return turn
    if turn is not None:
        turn.end()
    return take_turn(parts, goes_first=goes_first)


def _request(turn: HostTurn, url: str, headers: dict[str, str], most_bytes: int, *, seconds: float) -> DownloadResponse:
    """Sends one request. If the host fails, ends its turn with a longer pause."""
    try:
        with tracing.outside("GET", **{"http.request.method": "GET"}):
            response = safe_http.get(url, headers, seconds=seconds, most_bytes=most_bytes)
    except safe_http.TooLongError as error:
        raise FetchError(str(error)) from error
    except (safe_http.RefusedAddressError, safe_http.NoAnswerError) as error:
        turn.end(failed=True)
        raise FetchError(str(error)) from error
    if response.status >= 500 or response.status == TOO_MANY_REQUESTS:
        turn.end(failed=True, retry_after=parse_retry_after(response.headers))
    return response


def _read(response: DownloadResponse, url: str) -> Download:
    if response.status == NOT_MODIFIED:
        return Download(None, url=url)
    if response.status != 200:
        retry_after = parse_retry_after(response.headers)
        reason = labels.describe_http_error(response.status)
        raise FetchError(reason, status=response.status, retry_after=retry_after)
    etag, last_modified = _header(response, "ETag"), _header(response, "Last-Modified")
    return Download(response.body, etag, last_modified, url, response.headers)


def _header(response: DownloadResponse, name: str) -> str:
    """Returns a header that we can store and send back, or "" if it is missing or odd."""
    value = response.headers.get(name, "")
    return value if value.isascii() and value.isprintable() and len(value) <= LONGEST_HEADER else ""
