"""A link gives its file, or a message that says what to do."""

import io
import zipfile
from email.message import Message

import pytest

from pricing.fetching.client import DisallowedError, Download, FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.links import labels
from pricing.following.links.downloads import download_file, is_page, name_file
from pricing.following.links.pages import list_file_links
from pricing.following.shops.price_lists import NoPriceListError
from security.safe_http import NOT_PUBLIC
from tests.helpers.catalogues.reading import workbook
from tests.helpers.pictures.shop import open_shop
from tests.helpers.sources.file_hosts import DRIVE, DROPBOX, HTML, SHEET_EXPORTS

pytestmark = pytest.mark.django_db(transaction=True)
LIST = b"name,price\nCuvee 1 2019,20.00\n"


def refusal(url, kind):
    with pytest.raises(kind) as raised:
        download_file(url)
    return raised.value


@pytest.mark.parametrize("kind", ["file", "script", "sheet", "published_sheet", "drive", "dropbox"])
def test_each_kind_of_link_gives_the_current_edition(file_hosts, kind):
    file_hosts.robots.clear()
    file = getattr(file_hosts, kind)(LIST)
    file.is_too_large_to_scan = True
    download = download_file(file.url)
    assert (download.body, name_file(download)) == (LIST, file.name)
    file.body = LIST.replace(b"20.00", b"18.00")
    assert download_file(file.url, etag=download.etag).body == file.body


def test_an_unchanged_file_is_not_sent_again(file_hosts):
    url = file_hosts.file(LIST).url
    assert download_file(url, etag=download_file(url).etag).body is None


def test_an_unchanged_sheet_comes_in_other_bytes(file_hosts):
    url = file_hosts.sheet(workbook([["name", "price"]])).url
    first, second = download_file(url).body, download_file(url).body
    assert first != second
    assert zipfile.ZipFile(io.BytesIO(second)).testzip() is None


@pytest.mark.parametrize(("kind", "host"), [("drive", DRIVE), ("dropbox", DROPBOX), ("sheet", SHEET_EXPORTS)])
def test_the_host_that_forbids_us_is_named_and_not_asked(file_hosts, kind, host):
    file_hosts.robots[SHEET_EXPORTS] = "User-agent: *\nDisallow: /"
    error = refusal(getattr(file_hosts, kind)(LIST).url, DisallowedError)
    assert str(error) == labels.FORBIDDEN.format(host=host)
    assert [path for path in file_hosts.services.paths if host in path] == [f"/{host}/robots.txt"]


@pytest.mark.parametrize(
    ("kind", "state", "message", "status"),
    [
        ("file", "private", labels.PRIVATE, None),
        ("file", "deleted", labels.DELETED, 404),
        ("sheet", "private", labels.DENIED.format(status=401), 401),
        ("sheet", "deleted", labels.DELETED, 410),
        ("sheet", "over quota", labels.OVER_QUOTA, 429),
        ("drive", "private", labels.PRIVATE, None),
        ("drive", "over quota", labels.OVER_QUOTA, None),
        ("dropbox", "private", labels.PRIVATE, None),
        ("dropbox", "deleted", labels.DELETED, None),
        ("dropbox", "over quota", labels.OVER_QUOTA, None),
    ],
)
def test_a_file_that_we_cannot_have_gets_advice(file_hosts, kind, state, message, status):
    file_hosts.robots.clear()
    file = getattr(file_hosts, kind)(LIST)
    file.state = state
    error = refusal(file.url, FetchError if status else NoPriceListError)
    assert (str(error), getattr(error, "status", None)) == (message, status)


def test_a_sign_in_page_that_is_closed_to_robots_means_a_private_file(file_hosts):
    file_hosts.site.shows("/robots.txt", b"User-agent: *\nDisallow: /login")
    file = file_hosts.file(LIST)
    file.state = "private"
    assert str(refusal(file.url, NoPriceListError)) == labels.PRIVATE


def test_a_busy_site_is_left_alone(file_hosts):
    url = file_hosts.site.shows("/list.csv", status=429, headers={"Retry-After": "3600"})
    assert refusal(url, FetchError).retry_after == 3600
    refusal(url, HostBusyError)


def test_a_pdf_a_page_and_a_folder_are_refused(file_hosts):
    assert str(refusal(file_hosts.file(b"%PDF-1.7\n").url, NoPriceListError)) == labels.PDF
    assert str(refusal(file_hosts.page({}), NoPriceListError)) == labels.WEB_PAGE
    assert str(refusal(f"https://{DROPBOX}/sh/k/h", NoPriceListError)) == labels.FOLDER


@pytest.mark.parametrize("body", [LIST, b'<?xml version="1.0"?><rss><channel/></rss>'])
def test_a_feed_that_is_sent_as_html_is_no_page(file_hosts, body):
    assert not is_page(download_file(file_hosts.site.shows("/feed", body, headers=HTML)))


@pytest.mark.slow
def test_neither_a_link_nor_a_redirect_reaches_a_private_address(file_hosts):
    with open_shop() as private:
        secret = private.shows("/list.csv", LIST)
        redirect = file_hosts.site.shows("/moved.csv", status=302, headers={"Location": secret})
        links = list_file_links(f'<a href="{secret}">A</a><a href="{redirect}">B</a>', file_hosts.site.url("/"))
        assert [str(refusal(link.url, FetchError)) for link in links] == [NOT_PUBLIC, NOT_PUBLIC]
        assert not private.requests


@pytest.mark.parametrize(
    ("disposition", "path", "name"),
    [
        ("attachment; filename*=UTF-8''Ros%C3%A9.csv; filename=Rose.csv", "/get", "Rosé.csv"),
        ('attachment; filename="RosÃ©.csv"', "/get", "Rosé.csv"),
        ('attachment; filename="../lists/a\x00.csv"', "/get", "a.csv"),
        ("inline", "/Fine%20wine.xlsx?v=2", "Fine wine.xlsx"),
        ("", "/", "price list"),
    ],
)
def test_a_file_is_named_by_its_server_or_its_address(disposition, path, name):
    headers = Message()
    headers["Content-Disposition"] = disposition
    assert name_file(Download(LIST, url=f"https://shop.example{path}", headers=headers)) == name


def test_a_file_has_a_name_although_some_pythons_cannot_parse_its_header():
    headers = Message()
    headers["Content-Disposition"] = "attachment; filename*=list; filename*0=list"
    assert name_file(Download(LIST, url="https://shop.example/list", headers=headers)) == "list"
