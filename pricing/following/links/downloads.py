"""Downloads the file at a link, and says what to do if the link gives something else."""

from __future__ import annotations

import re
from contextlib import suppress
from email.utils import collapse_rfc2231_value
from http import HTTPStatus
from urllib.parse import urlsplit

from pricing.catalogues.readers.detect_format import is_web_page
from pricing.fetching.client import DisallowedError, Download, FetchError
from pricing.following.links import labels
from pricing.following.links.file_hosts import find_problem, is_shared_file, to_download_url
from pricing.following.links.file_names import name_in_path
from pricing.following.product_pages.document import decode, encoding_in
from pricing.following.shops.downloader import download_document
from pricing.following.shops.price_lists import NoPriceListError

HEAD_BYTES = 1 << 16  # enough to recognize a web page
MAX_NAME_LENGTH = 200
_PAGE_TAG = re.compile(r"<(?:html|head|body)[\s>]", re.IGNORECASE)
_TITLE = re.compile(r"<title[^<>]{0,200}>([^<]{1,500})</title>", re.IGNORECASE)
_PASSWORD_FIELD = re.compile(r"""<input[^<>]{1,300}type=["']?password""", re.IGNORECASE)
_SIGN_IN_PATH = re.compile(r"/(?:wp-|service)?(?:log|sign)[-_]?in(?:\.php|\.aspx|\.html?)?(?:/|$)", re.IGNORECASE)
# File hosts send these pages with the status 200.
_PROBLEMS_BY_TITLE = {
    "google drive - quota exceeded": labels.OVER_QUOTA,
    "google drive - virus scan warning": labels.NOT_SCANNED,
    "google drive - access denied": labels.PRIVATE,
    "dropbox - link temporarily disabled": labels.OVER_QUOTA,
    "dropbox - file deleted": labels.DELETED,
    "dropbox - invalid link": labels.DELETED,
    "dropbox - error": labels.DELETED,
}


def download_file(url: str, *, etag: str = "", last_modified: str = "") -> Download:
    """Returns the file at a link, without a body if it has not changed.

    Raises NoPriceListError, FetchError or HostBusyError.
    """
    if problem := find_problem(url):
        raise NoPriceListError(problem)
    try:
        download = download_document(to_download_url(url), etag=etag, last_modified=last_modified)
    except DisallowedError as error:
        if _is_sign_in(error.url):  # many sites close their sign-in page to robots
            raise NoPriceListError(labels.PRIVATE) from error
        raise DisallowedError(labels.FORBIDDEN.format(host=urlsplit(error.url).hostname), url=error.url) from error
    except FetchError as error:
        if advice := _explain_status(error, url):
            raise FetchError(advice, status=error.status, retry_after=error.retry_after) from error
        raise
    require_file(download)
    return download


def _explain_status(error: FetchError, url: str) -> str:
    if error.is_denied:
        return labels.DENIED.format(status=error.status)
    if error.status in (HTTPStatus.NOT_FOUND, HTTPStatus.GONE):
        return labels.DELETED
    if error.status == HTTPStatus.TOO_MANY_REQUESTS and is_shared_file(url):
        return labels.OVER_QUOTA
    return ""


def require_file(download: Download) -> None:
    """Raises NoPriceListError for a PDF or a web page."""
    if _read_head(download).lstrip().startswith("%PDF-"):
        raise NoPriceListError(labels.PDF)
    if is_page(download):
        raise NoPriceListError(_explain_page(download))


def is_page(download: Download) -> bool:
    """Returns whether a document is an HTML page. Some servers send their feeds as text/html."""
    head = _read_head(download)
    is_html = "html" in download.headers.get_content_type() and head.lstrip().startswith("<") and _PAGE_TAG.search(head)
    return bool(is_html) or is_web_page(head)


def _read_head(download: Download) -> str:
    return decode((download.body or b"")[:HEAD_BYTES], encoding_in(download.headers.get("Content-Type", "")))


def _explain_page(download: Download) -> str:
    head = _read_head(download)
    title = found[1].strip().lower() if (found := _TITLE.search(head)) else ""
    for beginning, problem in _PROBLEMS_BY_TITLE.items():
        if title.startswith(beginning):
            return problem
    return labels.PRIVATE if _is_sign_in(download.url) or _PASSWORD_FIELD.search(head) else labels.WEB_PAGE


def _is_sign_in(url: str) -> bool:
    parts = urlsplit(url)
    return parts.hostname == "accounts.google.com" or bool(_SIGN_IN_PATH.search(parts.path))


def name_file(download: Download) -> str:
    """Returns the name that the server gives a file, or else the one in its address."""
    return _clean_name(_read_stated_name(download)) or _clean_name(name_in_path(download.url)) or labels.UNNAMED_FILE


def _read_stated_name(download: Download) -> str:
    try:
        parameters = download.headers.get_params([], header="Content-Disposition")
        names = [value for name, value in parameters if name.lower() == "filename"]
        name = collapse_rfc2231_value(names[-1]) if names else ""  # `filename*`, which has the accents, comes last
    except (TypeError, ValueError):  # Python's parser fails on some malformed headers
        return ""
    with suppress(UnicodeError):  # headers are decoded as Latin-1, but servers write UTF-8 into this one
        name = name.encode("latin-1").decode()
    return name


def _clean_name(name: str) -> str:
    """Removes folders and control characters. Of a long name, keeps the end, which has the file's type."""
    name = " ".join(name.replace("\\", "/").rpartition("/")[2].split())
    return "".join(filter(str.isprintable, name))[-MAX_NAME_LENGTH:]
