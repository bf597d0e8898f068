"""The links that people copy from Google and Dropbox lead to the file itself."""

import pytest

from pricing.following.links import labels
from pricing.following.links.file_hosts import find_problem, is_shared_file, to_download_url
from pricing.following.sources.services import read_address

SHEETS = "https://docs.google.com/spreadsheets"
DRIVE_FILE = "https://drive.usercontent.google.com/download?id=K-1&export=download&confirm=t"
DROPBOX = "https://www.dropbox.com"


@pytest.mark.parametrize(
    ("link", "expected"),
    [
        (f"{SHEETS}/d/K-1/edit?gid=7#gid=7", f"{SHEETS}/d/K-1/export?format=xlsx"),
        (f"{SHEETS}/u/1/d/K-1/htmlview", f"{SHEETS}/d/K-1/export?format=xlsx"),
        (f"{SHEETS}/d/K-1", f"{SHEETS}/d/K-1/export?format=xlsx"),
        (f"{SHEETS}/d/K-1/export?format=pdf", f"{SHEETS}/d/K-1/export?format=xlsx"),
        (f"{SHEETS}/d/e/2PACX-1/pubhtml?widget=true", f"{SHEETS}/d/e/2PACX-1/pub?output=xlsx"),
        (f"{SHEETS}/d/e/2P/pubhtml?gid=7&single=true", f"{SHEETS}/d/e/2P/pub?gid=7&single=true&output=csv"),
        ("https://drive.google.com/file/d/K-1/view?usp=sharing", DRIVE_FILE),
        ("https://drive.google.com/a/shop.example/file/d/K-1/view?resourcekey=0-a", f"{DRIVE_FILE}&resourcekey=0-a"),
        ("drive.google.com/open?id=K-1", DRIVE_FILE),
        ("https://drive.google.com/u/0/uc?export=download&id=K-1", DRIVE_FILE),
        (f"{DROPBOX}/scl/fi/k/a.xlsx?rlkey=r&st=s&dl=0", f"{DROPBOX}/scl/fi/k/a.xlsx?rlkey=r&dl=1"),
        (f"{DROPBOX}/scl/fo/k/h/a.xlsx?rlkey=r", f"{DROPBOX}/scl/fo/k/h/a.xlsx?rlkey=r&dl=1"),
        ("https://dropbox.com/s/k/a%20b.csv?raw=1", f"{DROPBOX}/s/k/a%20b.csv?dl=1"),
    ],
)
def test_a_copied_link_leads_to_its_file(link, expected):
    address = read_address(link)
    assert is_shared_file(address)
    assert not find_problem(address)
    assert to_download_url(address) == to_download_url(expected) == expected


@pytest.mark.parametrize(
    "path", ["d/K/export?format=csv&gid=7", "d/e/K/pub?gid=7&output=csv", "d/K/gviz/tq?tqx=out:csv&sheet=Retail"]
)
def test_an_export_keeps_the_sheet_that_it_selects(path):
    assert to_download_url(f"{SHEETS}/{path}") == f"{SHEETS}/{path}"


@pytest.mark.parametrize("url", ["https://docs.google.com.shop.example/spreadsheets/d/K/edit", "https://[", ""])
def test_other_addresses_stay_as_they_are(url):
    assert not is_shared_file(url)
    assert to_download_url(url) == url


@pytest.mark.parametrize(
    ("url", "problem"),
    [
        ("https://drive.google.com/drive/u/0/folders/K", labels.FOLDER),
        (f"{DROPBOX}/scl/fo/k/h?rlkey=r&dl=0", labels.FOLDER),
        ("https://docs.google.com/document/d/K/edit", labels.NO_SPREADSHEET),
        (f"{DROPBOX}/home/Lists", labels.NO_SPREADSHEET),
    ],
)
def test_a_folder_or_a_text_gets_advice(url, problem):
    assert is_shared_file(url)
    assert find_problem(url) == problem
