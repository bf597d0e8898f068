"""Lists the spreadsheets that a page links, and finds the chosen one again when the page has changed. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple
from urllib.parse import parse_qsl, urlsplit

from selectolax.lexbor import LexborHTMLParser, LexborNode, SelectolaxError

from pricing.fetching.addresses import to_ascii
from pricing.following.links import labels
from pricing.following.links.editions import Edition, read_edition
from pricing.following.links.file_hosts import find_problem, is_shared_file, to_download_url
from pricing.following.links.file_names import SPREADSHEET_FORMATS, find_spreadsheet_name, is_spreadsheet, name_in_path
from pricing.following.product_pages.document import absolute_url, attribute, clean_text
from pricing.following.product_pages.links import MAX_LINKS
from pricing.following.product_pages.reader import CPU_SECONDS, MAX_BYTES, MEMORY_BYTES
from security.capped_process import CapExceededError, run_capped

MAX_FILE_LINKS = 200
MAX_TEXT_LENGTH = 200
_FORMATS = (*SPREADSHEET_FORMATS, "excel")
_SPREADSHEET_TYPE = re.compile(r"spreadsheet|excel|csv|tab-separated", re.IGNORECASE)
_SCRIPT_SUFFIXES = ("", "php", "asp", "aspx", "ashx", "cfm", "jsp", "cgi")
_FORMAT_PARAMETER = re.compile(r".*(?:format|type|output|export|download)|ext|fmt|f|as|action|mode", re.IGNORECASE)
_PDF = re.compile(r"\bpdf\b", re.IGNORECASE)


class FileLink(NamedTuple):
    url: str
    text: str  # the link's text, or else its file's name


class _LinkedFiles(NamedTuple):
    spreadsheets: list[FileLink]
    has_pdf: bool


def list_file_links(html: str, url: str) -> list[FileLink]:
    """Returns the spreadsheets that a page links or embeds, in its order. A page that is too complex has none."""
    return _read_page(html, url).spreadsheets


def links_pdf(html: str, url: str) -> bool:
    return _read_page(html, url).has_pdf


def _read_page(html: str, url: str) -> _LinkedFiles:
    """Parses the page in a child process, since even a small one can take minutes or gigabytes."""
    try:
        return run_capped(
            _extract_files, html[:MAX_BYTES], url, cpu_seconds=CPU_SECONDS, memory_bytes=MEMORY_BYTES, preload=__name__
        )
    except (CapExceededError, SelectolaxError):
        return _LinkedFiles([], has_pdf=False)


def _extract_files(html: str, url: str) -> _LinkedFiles:
    page = LexborHTMLParser(html)
    page.strip_tags(["script", "style"])
    base = page.css_first("base[href]")
    base_url = (base and absolute_url(url, attribute(base, "href"))) or url
    found: dict[str, FileLink] = {}
    has_pdf = False
    for element in page.css("a[href], area[href], iframe[src]")[:MAX_LINKS]:
        address = attribute(element, "src" if element.tag == "iframe" else "href").partition("#")[0]
        target = to_ascii(absolute_url(base_url, address))
        if not target:
            continue
        if _gives_spreadsheet(element, target):
            key = to_download_url(target)
            if key not in found or not found[key].text:  # an icon often comes before the link with the words
                found[key] = FileLink(target, _read_text(element))
        elif _gives_pdf(element, target):
            has_pdf = True
    links = [FileLink(link.url, link.text or _name_link(link.url)) for link in list(found.values())[:MAX_FILE_LINKS]]
    return _LinkedFiles(links, has_pdf)


def _gives_spreadsheet(element: LexborNode, url: str) -> bool:
    if is_shared_file(url):
        return not find_problem(url) and _may_be_spreadsheet(element, url)
    if element.tag == "iframe":
        return False
    if is_spreadsheet(name_in_path(url)) or is_spreadsheet(attribute(element, "download")):
        return True
    return bool(_SPREADSHEET_TYPE.search(attribute(element, "type"))) or _is_export_script(url)


def _may_be_spreadsheet(element: LexborNode, url: str) -> bool:
    """Returns whether a shared file may be one. The address of a file on Google Drive has neither name nor type."""
    if "/spreadsheets/" in url or find_spreadsheet_name(url):
        return True
    return not _read_suffix(url) and not _gives_pdf(element, url)


def _is_export_script(url: str) -> bool:
    """Returns whether an address is like `/get.php?file=list.xlsx`, `/list?output=csv` or `/xlsx/merchant`."""
    if _read_suffix(url) not in _SCRIPT_SUFFIXES:
        return False
    parts = urlsplit(url.lower())
    parameters = parse_qsl(parts.query)
    if any(is_spreadsheet(value) and "://" not in value for _, value in parameters):  # not a viewer or a share button
        return True
    values = [value for name, value in parameters if _FORMAT_PARAMETER.fullmatch(name)]
    if any(value in _FORMATS for value in [*values, *parts.path.split("/")]):
        return True
    words = set(re.findall("[a-z]+", " ".join([name_in_path(url).lower(), *values])))
    return bool(words & set(_FORMATS) and words & {"export", "download"})


def _gives_pdf(element: LexborNode, url: str) -> bool:
    parts = urlsplit(url)
    hints = (name_in_path(url), parts.query, attribute(element, "type"), attribute(element, "download"))
    return any(map(_PDF.search, (*hints, _read_text(element))))


def _read_suffix(url: str) -> str:
    _, dot, suffix = name_in_path(url).rpartition(".")
    return suffix.lower() if dot else ""


def _read_text(element: LexborNode) -> str:
    shown = "" if element.tag == "iframe" else clean_text(element.text(separator=" "))
    names = (clean_text(attribute(element, name)) for name in ("aria-label", "title", "download"))
    return (shown or next(filter(None, names), ""))[:MAX_TEXT_LENGTH]


def _name_link(url: str) -> str:
    name = find_spreadsheet_name(url) or ("" if is_shared_file(url) else name_in_path(url))
    return clean_text(name)[:MAX_TEXT_LENGTH] or labels.UNNAMED_FILE


def find_again(chosen: FileLink, others: Sequence[FileLink], links: Sequence[FileLink]) -> FileLink | None:
    """Returns which of today's `links` is the chosen list, or None if we cannot tell.

    `chosen` is the link that we followed last time, and `others` are the page's other file links at that time. We stay
    with the chosen address until a new one resembles it. We move to that only if it is the list's next edition.
    """
    today = {to_download_url(link.url): link for link in links}
    same = today.get(to_download_url(chosen.url))
    if same and _has_changed_role(chosen, same, others, links):
        same = None

    old, known = read_edition(*chosen), [read_edition(*link) for link in others]
    known_urls = {to_download_url(link.url) for link in (chosen, *others)}
    new = {link: read_edition(*link) for url, link in today.items() if url not in known_urls}
    similar = {link: edition for link, edition in new.items() if _may_replace(old, edition, known)}
    if not similar:
        return same

    if not all(each.is_before(old) for each in known if each.is_same_list(old)):
        return None  # the page had two lists that we can tell apart only by their exact addresses
    candidates = [link for link, edition in similar.items() if edition.is_same_list(old)]
    if len(candidates) != 1:
        return None
    edition = similar[candidates[0]]
    has_only_moved = edition == old and not same and not edition.is_anonymous
    return candidates[0] if edition.is_after(old) or has_only_moved else None


def _has_changed_role(chosen: FileLink, same: FileLink, others: Sequence[FileLink], links: Sequence[FileLink]) -> bool:
    """Returns whether another link now has the chosen one's text, such as “Retail”, or the chosen one has another's."""
    if same.text == chosen.text:
        return False
    return any(link.text == chosen.text for link in links) or any(link.text == same.text for link in others)


def _may_replace(old: Edition, new: Edition, known: Sequence[Edition]) -> bool:
    """Returns whether a new link resembles the chosen one, and is not accounted for by the page's other links."""
    if new.is_same_list(old):
        return new == old or new not in known  # a known edition may have moved, such as to a newly signed address
    return new.resembles(old) and not any(map(new.is_same_list, known))
