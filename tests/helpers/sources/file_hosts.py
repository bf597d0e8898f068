"""A merchant's site, Google Sheets, Google Drive and Dropbox, all on localhost.

The services keep their real addresses: the fixture `file_hosts` sends their requests to a local server. Their answers
and their robots.txt follow what other projects reported of them in 2026. By those, Drive and Dropbox forbid us.
"""

from __future__ import annotations

import io
import zipfile
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from hashlib import sha256
from html import escape
from itertools import count
from typing import Any, Literal
from urllib.parse import parse_qsl, quote, urlsplit

import pytest

from jobs.lib.http.client import RemoteResponse
from security import safe_http
from tests.helpers.pictures.shop import Answer, Shop

SHEETS, SHEET_EXPORTS = "docs.google.com", "doc-0k-4c-sheets.googleusercontent.com"
DRIVE, GOOGLE_SIGN_IN = "drive.usercontent.google.com", "accounts.google.com"
DROPBOX, DROPBOX_DOWNLOADS = "www.dropbox.com", "uc4f1e.dl.dropboxusercontent.com"
HOSTS = (SHEETS, SHEET_EXPORTS, DRIVE, GOOGLE_SIGN_IN, DROPBOX, DROPBOX_DOWNLOADS)
ROBOTS = {
    SHEETS: "User-agent: *\nAllow: /spreadsheet\nDisallow: /\n",  # without its Crawl-delay of a second
    DRIVE: "User-agent: *\nDisallow: /\n",
    DROPBOX: "User-agent: *\nDisallow: /s/\nDisallow: /scl/\n",
}
HTML = {"Content-Type": "text/html; charset=utf-8"}


@dataclass
class HostedFile:
    """`url` is the link that people copy. Set `body` for a next edition, or `state` for a fault."""

    name: str
    body: bytes
    url: str = ""
    state: Literal["public", "private", "deleted", "over quota"] = "public"
    is_too_large_to_scan: bool = False  # on Drive


class FileHosts:
    """`site` is the merchant's own server. `robots` has the robots.txt of each service, which a test may change."""

    def __init__(self) -> None:
        self.site, self.services = Shop(), Shop()
        self.robots = dict(ROBOTS)
        self._on_site: dict[str, HostedFile] = {}
        self._shared: dict[str, HostedFile] = {}
        self._exports = count()
        self.site.otherwise = self._answer_as_site
        self.services.in_front = self._answer_as_service

    def page(self, links: Mapping[str, str], path: str = "/price-lists") -> str:
        """Shows a page with a link for each text, in place of an earlier one. Returns its URL."""
        body = "".join(f'<p><a href="{escape(url)}">{escape(text)}</a></p>' for text, url in links.items())
        return self.site.shows(path, _html("Price lists | Essai Fine Wines", body), headers=HTML)

    def file(self, body: bytes, path: str = "/downloads/list.xlsx") -> HostedFile:
        file = HostedFile(path.rpartition("/")[2], body, self.site.url(quote(path)))
        self._on_site[quote(path)] = file
        return file

    def script(self, body: bytes, name: str = "list.csv", path: str = "/list.php?output=csv") -> HostedFile:
        """Serves a file whose name is only in Content-Disposition, without an ETag."""
        self._on_site[path] = HostedFile(name, body, self.site.url(path))
        return self._on_site[path]

    def sheet(self, body: bytes, name: str = "Price list.xlsx") -> HostedFile:
        return self._share(name, body, "https://docs.google.com/spreadsheets/d/{key}/edit?usp=sharing#gid=0")

    def published_sheet(self, body: bytes, name: str = "Price list.xlsx") -> HostedFile:
        return self._share(name, body, "https://docs.google.com/spreadsheets/d/e/{key}/pubhtml")

    def drive(self, body: bytes, name: str = "list.xlsx") -> HostedFile:
        return self._share(name, body, "https://drive.google.com/file/d/{key}/view?usp=sharing")

    def dropbox(self, body: bytes, name: str = "list.xlsx") -> HostedFile:
        return self._share(name, body, "https://www.dropbox.com/scl/fi/{key}/{name}?rlkey=k7q2&st=a1b2&dl=0")

    def close(self) -> None:
        self.site.close()
        self.services.close()

    def _share(self, name: str, body: bytes, link: str) -> HostedFile:
        key = sha256(str(len(self._shared)).encode()).hexdigest()[:32]
        self._shared[key] = HostedFile(name, body, link.format(key=key, name=quote(name)))
        return self._shared[key]

    def _answer_as_site(self, path: str) -> Answer:
        if path == "/login":
            return _page("Your account", body='<input type="password">')
        file = self._on_site.get(path)
        if file is None or file.state == "deleted":
            return _page("Not found", 404)
        if file.state == "private":
            return _redirect("/login")
        if file.state == "over quota":
            return Answer(status=429, headers={"Retry-After": "60"})
        if not path.endswith(quote(file.name)):
            return _attachment(file.name, file.body)
        etag = f'"{sha256(file.body).hexdigest()[:16]}"'
        if self.site.requests[-1][1].get("If-None-Match") == etag:
            return Answer(status=304)
        return Answer(file.body, headers={"ETag": etag})

    def _answer_as_service(self, requested: str) -> Answer:
        url = urlsplit(f"https:/{requested}")
        host, query = url.netloc, dict(parse_qsl(url.query))
        if url.path == "/robots.txt":
            return Answer(self.robots[host].encode()) if host in self.robots else Answer(status=404)
        if host == GOOGLE_SIGN_IN:
            return _page("Sign in - Google Accounts")
        key = next((key for key in self._shared if key in requested), "")
        if not key:
            return _page("Not found", 404)
        answer: Callable[[str, dict[str, str]], Answer] = {
            SHEETS: self._answer_as_sheets,
            SHEET_EXPORTS: self._export_sheet,
            DRIVE: self._answer_as_drive,
            DROPBOX: self._answer_as_dropbox,
            DROPBOX_DOWNLOADS: self._send_shared_file,
        }[host]
        return answer(key, query)

    def _answer_as_sheets(self, key: str, query: dict[str, str]) -> Answer:
        if status := {"private": 401, "deleted": 410, "over quota": 429}.get(self._shared[key].state):
            return _page("Google Sheets", status)
        if "format" not in query and "output" not in query:
            return _page("Price list - Google Sheets")
        return _redirect(f"https://{SHEET_EXPORTS}/export/{key}", 307)

    def _export_sheet(self, key: str, _query: dict[str, str]) -> Answer:
        """Packs a workbook anew for each request, so that the same cells come in other bytes."""
        file = self._shared[key]
        if not file.body.startswith(b"PK"):
            return _attachment(file.name, file.body)
        packed = io.BytesIO()
        with zipfile.ZipFile(io.BytesIO(file.body)) as source, zipfile.ZipFile(packed, "w") as target:
            minutes, seconds = divmod(2 * next(self._exports), 60)
            for name in source.namelist():
                target.writestr(zipfile.ZipInfo(name, (2026, 1, 1, 0, minutes % 60, seconds)), source.read(name))
        return _attachment(file.name, packed.getvalue())

    def _answer_as_drive(self, key: str, query: dict[str, str]) -> Answer:
        file = self._shared[key]
        if file.state == "private":
            return _redirect(f"https://{GOOGLE_SIGN_IN}/ServiceLogin?service=wise")
        if file.state == "deleted":
            return _page("Not found", 404)
        if file.state == "over quota":
            return _page("Google Drive - Quota exceeded")
        if file.is_too_large_to_scan and "confirm" not in query:
            return _page("Google Drive - Virus scan warning")
        return _attachment(file.name, file.body)

    def _answer_as_dropbox(self, key: str, query: dict[str, str]) -> Answer:
        file = self._shared[key]
        if file.state == "private" or "rlkey" not in query:
            return _page("Dropbox", body='<input type="password">')
        if file.state == "deleted":
            return _page("Dropbox - File Deleted - Simplify your life")
        if file.state == "over quota":
            return _page("Dropbox - Link Temporarily Disabled")
        if query.get("dl") != "1":
            return _page(file.name)
        return _redirect(f"https://{DROPBOX_DOWNLOADS}/cd/0/get/{key}/file")

    def _send_shared_file(self, key: str, _query: dict[str, str]) -> Answer:
        return _attachment(self._shared[key].name, self._shared[key].body)


def _html(title: str, body: str) -> bytes:
    return f"<!DOCTYPE html><html><head><title>{title}</title></head><body>{body}</body></html>".encode()


def _page(title: str, status: int = 200, body: str = "") -> Answer:
    return Answer(_html(title, body), status, HTML)


def _redirect(url: str, status: int = 302) -> Answer:
    return Answer(status=status, headers={"Location": url})


def _attachment(name: str, body: bytes) -> Answer:
    plain = name.encode("ascii", errors="ignore").decode().replace(" ", "")
    disposition = f"attachment; filename=\"{plain}\"; filename*=UTF-8''{quote(name)}"
    return Answer(body, headers={"Content-Type": "application/octet-stream", "Content-Disposition": disposition})


@pytest.fixture
def file_hosts(settings: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[FileHosts]:
    """Starts the servers, which only this test may reach."""
    hosts, send = FileHosts(), safe_http.get

    def get(url: str, headers: Mapping[str, str], *, seconds: float, max_bytes: int) -> RemoteResponse:
        if urlsplit(url).hostname in HOSTS:
            url = hosts.services.url(f"/{url.partition('://')[2]}")
        return send(url, headers, seconds=seconds, max_bytes=max_bytes)

    monkeypatch.setattr(safe_http, "get", get)
    settings.FETCH_PAUSE = timedelta(0)
    settings.ALLOWED_PRIVATE_SERVERS = [*settings.ALLOWED_PRIVATE_SERVERS, hosts.site.host, hosts.services.host]
    yield hosts
    hosts.close()
