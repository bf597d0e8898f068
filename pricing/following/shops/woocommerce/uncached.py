"""Downloads from WordPress's API past the caches in front of it, which may keep an answer for a week."""

from __future__ import annotations

import time

from pricing.fetching.client import BUSY, DisallowedError, Download, FetchError, load_robots
from pricing.following import labels
from pricing.following.shops.downloader import Downloader
from pricing.following.shops.price_lists import NoPriceListError, parse_json
from pricing.models import PriceSource

PARAMETER = "_"  # jQuery uses it for the same purpose, so few firewalls mind it
FAILURES_BEFORE_DOUBT = 2  # after so many failed checks in a row, a server error may be a firewall's answer to it


class UncachedDownloader(Downloader):
    """Adds the time to each request, so that no cache has the answer. Each address must have a query, and give a list.

    Documents are saved under their addresses without the time, so a paused check finds them again. If the shop refuses
    the parameter, the rest of the check does without it.
    """

    def __init__(self, source: PriceSource) -> None:
        super().__init__(source)
        self._plain = self.anew("without the time")
        self._is_parameter_refused = False

    def get(self, url: str, *, etag: str = "") -> Download:
        if not self._is_parameter_refused:
            download = self._get_with_time(url, etag)
            if download is not None:
                return download
            self._is_parameter_refused = True
            self.note = labels.LIST_MAY_BE_CACHED

        try:
            download = self._plain.get(url, etag=etag)
        except FetchError as error:
            if error.is_refusal:  # the shop is busy or down, so the check continues with the parameter
                self._forget_errors()
            raise
        self.began_at = min(self.began_at, self._plain.began_at)
        return download

    def _get_with_time(self, url: str, etag: str) -> Download | None:
        """Returns None if the shop refuses the request. Raises if it seems to be down: only its cache would answer."""
        try:
            download = super().get(url, etag=etag)
        except FetchError as error:
            if error.is_missing or error.is_denied or isinstance(error, DisallowedError):
                return None
            is_down = self._source.unanswered_since and self._source.note != labels.LIST_MAY_BE_CACHED
            if self._source.failures >= FAILURES_BEFORE_DOUBT and error.status not in BUSY and not is_down:
                self._save_as_missing(url, etag)
                return None
            raise

        is_unchanged = download.body is None
        if is_unchanged or _is_list(download):
            return download
        return None  # such as a firewall's page

    def _download(self, url: str, etag: str) -> Download:
        if not load_robots(url).allows(url):  # the parameter must not get us past a rule that ends with $
            raise DisallowedError
        microseconds = time.time_ns() // 1_000
        return super()._download(f"{url}&{PARAMETER}={microseconds}", etag)


def _is_list(download: Download) -> bool:
    try:
        return isinstance(parse_json(download), list)
    except NoPriceListError:
        return False
