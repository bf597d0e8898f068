"""A page's spreadsheets are listed, and the chosen one is found again only if there is no doubt."""

import pytest

from pricing.following.links import pages
from pricing.following.links.pages import MAX_FILE_LINKS, FileLink, find_again, links_pdf, list_file_links

SITE = "https://shop.example"
SHEET = "https://docs.google.com/spreadsheets/d"
DROPBOX = "https://www.dropbox.com/scl/fi"
KEYS = ("1aB3dE5fG7hI9jK2mN4pQ6rS8tU", "1zY9xW7vU5tS3rQ2pO4nM6lK8jI")


@pytest.mark.slow
def test_a_page_lists_each_of_its_spreadsheets_once():
    html = f"""<base href="/files/">
        <a href="Fine wine.XLSX"><img src="icon.png"></a> <a href="Fine%20wine.XLSX#top">Fine <b>wine</b></a>
        <a href="rosé.csv"></a> <a href="/list.php?output=csv">CSV</a> <a href="/get?file=a.ods">ODS</a>
        <a href="/xlsx/essai">Platform</a> <a href="/export-csv.php">Export</a>
        <a href="/one" download="one.xls"></a> <a href="/two" type="text/csv">Two</a>
        <a href="{SHEET}/K/edit#gid=1">Sheet</a> <a href="{SHEET}/K/htmlview">The same sheet</a>
        <iframe src="{SHEET}/e/P/pubhtml?widget=true&amp;headers=false"></iframe>
        <a href="https://drive.google.com/file/d/K/view">Drive</a>"""
    assert list_file_links(html, f"{SITE}/lists") == [
        (f"{SITE}/files/Fine%20wine.XLSX", "Fine wine"),
        (f"{SITE}/files/ros%C3%A9.csv", "rosé.csv"),
        (f"{SITE}/list.php?output=csv", "CSV"),
        (f"{SITE}/get?file=a.ods", "ODS"),
        (f"{SITE}/xlsx/essai", "Platform"),
        (f"{SITE}/export-csv.php", "Export"),
        (f"{SITE}/one", "one.xls"),
        (f"{SITE}/two", "Two"),
        (f"{SHEET}/K/edit", "Sheet"),
        (f"{SHEET}/e/P/pubhtml?widget=true&headers=false", "price list"),
        ("https://drive.google.com/file/d/K/view", "Drive"),
    ]
    assert not links_pdf(html, SITE)


@pytest.mark.slow
def test_other_links_are_left_out():
    html = """<a href="/list.pdf">List</a> <a href="/search?q=excel">Search</a> <a href="javascript:a.csv">Script</a>
        <a href="https://docs.google.com/forms/d/K/viewform">Order</a> <a href="http://[/a.csv">Broken</a>
        <a href="https://www.dropbox.com/s/k/logo.png">Logo</a> <a href="/share?u=https://shop.example/a.csv">Share</a>
        <a href="https://drive.google.com/file/d/K/view">List (PDF)</a> <!-- <a href="old.csv">Old</a> -->"""
    assert list_file_links(html, SITE) == []
    assert links_pdf(html, SITE)


@pytest.mark.slow
def test_a_hostile_page_is_read_within_limits(monkeypatch):
    many = "".join(f'<a href="/{number}.csv">List</a>' for number in range(2 * MAX_FILE_LINKS))
    assert len(list_file_links(many, SITE)) == MAX_FILE_LINKS
    monkeypatch.setattr(pages, "CPU_SECONDS", 1)
    assert list_file_links("<div>" * 900_000 + many, SITE) == []


def link(written):
    """Reads “path | text”."""
    path, _, text = written.partition(" | ")
    return FileLink(path if "://" in path else f"{SITE}/{path}", text or "Download")


def find(before, today):
    """Returns today's link for the first one of `before`."""
    chosen, *others = map(link, before)
    return find_again(chosen, others, list(map(link, today)))


NEXT_EDITIONS = [
    ("uploads/2026/02/list-23-02-2026.xlsx", "uploads/2026/03/list-02-03-2026.xlsx"),
    ("uploads/2026/02/list-05-02-2026.xlsx", "uploads/2026/03/list-02-03-2026.xlsx"),
    ("uploads/2026/12/list.xlsx", "uploads/2027/01/list.xlsx"),
    ("2026/list.xlsx", "2027/list.xlsx"),
    ("list_20261215.csv", "list_20270112.csv"),
    ("list230226.csv", "list020326.csv"),
    ("list-2.23.26.csv", "list-3.2.26.csv"),
    ("list-2026-02.csv", "list-2026-03.csv"),
    ("List%20December.xls", "List%20January.xls"),
    ("list-dec26.xls", "list-jan27.xls"),
    ("tarif-février-2026.xls", "tarif-mars-2026.xls"),
    ("list-feb-2026.xls | 23rd February 2026 (90 KB)", "list-march-2026.xls | 2nd March 2026 (1.1 MB)"),
    ("bordeaux-2019-01-02-2026.xls", "bordeaux-2019-01-03-2026.xls"),
    ("list-v9.xlsx", "list-v10.xlsx"),
    ("list.xlsx", "list%20(1).xlsx"),
    ("list-feb-2026.xlsx", "list-feb-2026-1.xlsx"),
    ("list-feb-v3.xlsx", "list-mar.xlsx"),
    ("list.xlsx?v=1771000000", "list.xlsx?v=1773000000"),
    ("x7k2m9qa/list-feb.xlsx", "p4d8w1zc/list-mar.xlsx"),
    (f"{DROPBOX}/qwertzuiop4asdfghjkly/list-may.csv?rlkey=a", f"{DROPBOX}/mnbvcxylkjhgfds7apoiu/list-june.csv?rlkey=b"),
    ("get.php?file=list-feb.csv", "get.php?file=list-mar.csv"),
    (f"{SHEET}/{KEYS[0]}/edit | List, May 2026", f"{SHEET}/{KEYS[1]}/edit | List, June 2026"),
]


@pytest.mark.parametrize(("old", "new"), NEXT_EDITIONS)
def test_the_next_edition_is_found_also_beside_the_old_one(old, new):
    assert find([old], [new]) == link(new)
    assert find([old, "trade.csv"], [old, "trade.csv", new]) == link(new)
    assert find([new, old], [old, new]) == link(new)


@pytest.mark.parametrize(("old", "new"), NEXT_EDITIONS)
def test_we_never_go_back_to_an_older_edition(old, new):
    assert find([new, old], [old]) is None
    assert find([new], [old]) is None


@pytest.mark.parametrize(
    ("before", "today"),
    [
        (["list.csv | Spring list"], ["list.csv | Summer list"]),
        (["retail.csv"], ["retail.csv", "trade.csv"]),
        (["x7k2m9qa/list.csv"], ["p4d8w1zc/list.csv"]),
        (["9f86d081884c7d65/list.csv"], ["2c26b46b68ffc68f/list.csv"]),
        (["export?format=csv&token=a"], ["export?format=csv&token=b"]),
        (["list-feb.csv?sig=a", "list-jan.csv?sig=a"], ["list-feb.csv?sig=b", "list-jan.csv?sig=b"]),
        (["list-feb.csv", "list-jan.csv"], ["list-mar.csv", "list-feb.csv", "list-jan.csv"]),
        (["retail-feb.csv", "trade-feb.csv"], ["retail-mar.csv", "trade-mar.csv"]),
        (["retail-feb.csv", "trade-feb.csv"], ["retail-feb.csv", "trade-mar.csv"]),
        (["10001/a.csv | Retail", "10002/a.csv | Trade"], ["10004/a.csv | Retail", "10003/a.csv | Trade"]),
        (["bordeaux-2019.csv", "bordeaux-2020.csv"], ["bordeaux-2019.csv", "bordeaux-2020.csv"]),
        (["bdx-2019-feb.csv", "bdx-2020-feb.csv"], ["bdx-2019-mar.csv", "bdx-2020-mar.csv"]),
        (["bdx-2019-feb.csv", "bdx-2020-feb.csv"], ["bdx-2019-feb.csv", "bdx-2020-mar.csv"]),
    ],
)
def test_the_chosen_list_is_told_from_the_others(before, today):
    assert find(before, today) == find(before, today[::-1]) == link(today[0])


@pytest.mark.parametrize(
    ("before", "today"),
    [
        (["list.csv"], []),
        (["retail-feb.csv", "trade-feb.csv"], ["trade-mar.csv"]),
        (["retail23feb2026/list.csv"], ["trade23mar2026/list.csv"]),
        (["list-feb.csv | Retail"], ["list-mar.csv | Trade"]),
        (["get?format=csv&id=120101"], ["get?format=csv&id=120102"]),
        (["list.csv?t=retail"], ["list.csv?t=trade"]),
        (["list-1.csv"], ["list-2.csv"]),
        (["bordeaux-2019.csv", "bordeaux-2020.csv"], ["bordeaux-2020.csv"]),
        (["bordeaux-2019.csv"], ["bordeaux-2020.csv"]),
        (["bordeaux-2019-02.csv"], ["bordeaux-2020-02.csv"]),
        (["list-2026.csv"], ["list-2026.csv", "list-2027.csv"]),
        (["2019/offer-feb.csv", "2020/offer-feb.csv"], ["2020/offer-mar.csv"]),
        (["2020/offer-feb.csv", "2019/offer-feb.csv"], ["2019/offer-mar.csv"]),
        (["list-05-02-2026.csv"], ["list-02-03-2026.csv"]),
        (["list-jan.csv"], ["list-feb.csv", "list-mar.csv"]),
        (["x7k2m9qa/list.csv"], ["x7k2m9qa/list.csv", "p4d8w1zc/list.csv"]),
        (["x7k2m9qa/list.csv", "b3n5v7c1/list.csv"], ["p4d8w1zc/list.csv"]),
        (["9f86d081884c7d65.csv"], ["2c26b46b68ffc68f.csv"]),
        ([f"{SHEET}/{KEYS[0]}/edit"], [f"{SHEET}/{KEYS[1]}/edit"]),
        (["a.csv | Retail", "b.csv | Trade"], ["a.csv | Trade", "b.csv | Retail"]),
        (["a.csv | Retail", "b.csv | Trade"], ["a.csv | Trade"]),
        (["a.csv | Current list"], ["a.csv | Last list", "b.csv | Current list"]),
        (["list-feb.csv"], ["https://other.example/list-mar.csv"]),
    ],
)
def test_we_ask_if_we_cannot_tell(before, today):
    assert find(before, today) is None
