"""Turns a link that people copy from Google Sheets, Google Drive or Dropbox into the address of its file. Pure."""

from __future__ import annotations

import re
from typing import NamedTuple
from urllib.parse import SplitResult, parse_qsl, urlencode, urlsplit

from pricing.following.links import labels
from pricing.following.links.file_names import SPREADSHEET_FORMATS, is_spreadsheet

_GOOGLE_HOSTS = ("docs.google.com", "drive.google.com", "drive.usercontent.google.com")
_DROPBOX_HOSTS = ("dropbox.com", "www.dropbox.com")
_DROPBOX_DOWNLOAD_HOSTS = ("dl.dropbox.com", "dl.dropboxusercontent.com")
_GOOGLE_ACCOUNT = re.compile(r"^/a/[^/]+|/u/[0-9]+(?=/)")  # the company or account of the person who copied the link
_SHEET = re.compile(r"/spreadsheets/d/(?P<published>e/)?(?P<key>[\w-]+)(?:/(?P<action>.*))?")
_DRIVE_FILE = re.compile(r"/file/d/(?P<key>[\w-]+)(?:/.*)?")
_DRIVE_SCRIPTS = ("/open", "/uc", "/download")
_DRIVE_FOLDERS = ("/drive", "/folderview", "/embeddedfolderview")
_DROPBOX_FILES = ("/s/", "/scl/fi/")
_DROPBOX_FOLDERS = ("/sh/", "/scl/fo/")


class _SharedLink(NamedTuple):
    download_url: str
    problem: str = ""


def is_shared_file(url: str) -> bool:
    """Returns whether a link is to one of the services. That includes a folder, for which `find_problem` has advice."""
    return _read_link(url) is not None


def to_download_url(url: str) -> str:
    """Returns the address of a shared file itself, and any other URL unchanged."""
    link = _read_link(url)
    return link.download_url if link else url


def find_problem(url: str) -> str:
    """Returns what to do about a shared link that cannot lead to a price list, or an empty string."""
    link = _read_link(url)
    return link.problem if link else ""


def _read_link(url: str) -> _SharedLink | None:
    try:
        parts = urlsplit(url)
    except ValueError:
        return None
    if parts.hostname in _GOOGLE_HOSTS:
        return _read_google_link(url, parts)
    if parts.hostname in _DROPBOX_HOSTS:
        return _read_dropbox_link(url, parts)
    return _SharedLink(url) if parts.hostname in _DROPBOX_DOWNLOAD_HOSTS else None


def _read_google_link(url: str, parts: SplitResult) -> _SharedLink:
    path, query = _GOOGLE_ACCOUNT.sub("", parts.path), dict(parse_qsl(parts.query))
    if sheet := _SHEET.fullmatch(path):
        return _SharedLink(url if _is_export(sheet["action"], query) else _to_export_url(sheet, query))
    if file := _DRIVE_FILE.fullmatch(path):
        return _SharedLink(_to_drive_url(file["key"], query))
    if path in _DRIVE_SCRIPTS and "id" in query:
        return _SharedLink(_to_drive_url(query["id"], query))
    return _SharedLink(url, labels.FOLDER if path.startswith(_DRIVE_FOLDERS) else labels.NO_SPREADSHEET)


def _is_export(action: str | None, query: dict[str, str]) -> bool:
    """Returns whether a link gives a file already. It may select one sheet, so we must not change it."""
    if action == "gviz/tq":
        return "out:csv" in query.get("tqx", "")
    file_format = query.get("format") or query.get("exportFormat") or query.get("output")
    return action in ("export", "pub") and file_format in SPREADSHEET_FORMATS


def _to_export_url(sheet: re.Match[str], query: dict[str, str]) -> str:
    if not sheet["published"]:
        return _to_google_url(f"docs.google.com/spreadsheets/d/{sheet['key']}/export", query, format="xlsx")
    address = f"docs.google.com/spreadsheets/d/e/{sheet['key']}/pub"
    if query.get("single") == "true" and "gid" in query:  # the rest of the workbook may not be published
        return _to_google_url(address, query, gid=query["gid"], single="true", output="csv")
    return _to_google_url(address, query, output="xlsx")


def _to_drive_url(key: str, query: dict[str, str]) -> str:
    # Without `confirm`, Drive sends a warning in place of a file that is too large for its virus scan.
    return _to_google_url("drive.usercontent.google.com/download", query, id=key, export="download", confirm="t")


def _to_google_url(address: str, query: dict[str, str], **parameters: str) -> str:
    if "resourcekey" in query:  # older files cannot be opened without it
        parameters["resourcekey"] = query["resourcekey"]
    return f"https://{address}?{urlencode(parameters)}"


def _read_dropbox_link(url: str, parts: SplitResult) -> _SharedLink:
    if not parts.path.startswith(_DROPBOX_FILES + _DROPBOX_FOLDERS):
        return _SharedLink(url, labels.NO_SPREADSHEET)
    if parts.path.startswith(_DROPBOX_FOLDERS) and not is_spreadsheet(parts.path):
        return _SharedLink(url, labels.FOLDER)
    key = [(name, value) for name, value in parse_qsl(parts.query) if name == "rlkey"]
    return _SharedLink(f"https://www.dropbox.com{parts.path}?{urlencode([*key, ('dl', '1')])}")
