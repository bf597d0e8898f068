"""Compares the addresses in a page's markup with the page's own. Hosts are ignored: markup often names another one."""

from __future__ import annotations

from urllib.parse import parse_qsl, unquote, urlsplit

Parameters = dict[str, str]


def split_address(url: str) -> tuple[str, Parameters]:
    parts = urlsplit(url)
    return unquote(parts.path).rstrip("/").casefold(), dict(parse_qsl(parts.query))


def is_same_page(link: str, url: str) -> bool:
    """Ignores the folder, which may be a language or a collection, and parameters that choose a variant."""
    (path, parameters), (own_path, own_parameters) = split_address(link), split_address(url)
    name = path.rpartition("/")[2]
    if _is_script(name):
        return path == own_path and parameters.items() <= own_parameters.items()
    return path == own_path or (name == own_path.rpartition("/")[2] and not name.isdigit())


def without_extras(url: str) -> str:
    """Returns an address without its parameters, unless `is_same_page` needs them to tell the product."""
    path, _ = split_address(url)
    return url if _is_script(path.rpartition("/")[2]) else url.partition("?")[0]


def _is_script(name: str) -> bool:
    """Returns whether a path with this last part serves all products."""
    return not name or name.endswith((".php", ".asp", ".aspx", ".jsp", ".cfm"))


def names_variant(url: str, link: str) -> bool:
    """Returns whether the address that was asked for has everything that a variant's link has."""
    return is_same_page(link, url) and split_address(link)[1].items() <= split_address(url)[1].items()
