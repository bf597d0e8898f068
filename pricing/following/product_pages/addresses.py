"""Compares the addresses in a page's markup with the page's own. Hosts are ignored: markup often names another one."""

from __future__ import annotations

import re
from collections.abc import Container
from functools import lru_cache
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

Parameters = dict[str, str]
# PrestaShop's link to a combination is /red/7-11-pomerol.html#/1-size-75_cl/5-vintage-2020, for product 7, combination
# 11, and the options 1 and 5. Its form chooses the same options with ?group[1]=1&group[2]=5.
_COMBINATION_IN_PATH = re.compile(r"(?<=/)([0-9]+)-[0-9]+-(?=[^/]*$)")
_PRODUCT_IN_PATH = re.compile(r"/([0-9]+)-[^/]*\.html$")
_OPTION_IN_FRAGMENT = re.compile(r"/([0-9]+)-\w+-")
OPTION_FIELD = re.compile(r"group\[[0-9]{1,10}\]")


def split_address(url: str) -> tuple[str, Parameters]:
    parts = urlsplit(url)
    return unquote(parts.path).rstrip("/").casefold(), dict(parse_qsl(parts.query))


def is_same_page(link: str, url: str) -> bool:
    """Ignores the folder, which may be a language or a collection, and parameters that choose a variant."""
    (path, parameters), (own_path, own_parameters) = split_address(link), split_address(url)
    name = path.rpartition("/")[2]
    if is_script(path):
        return path == own_path and parameters.items() <= own_parameters.items()
    return path == own_path or (name == own_path.rpartition("/")[2] and not name.isdigit())


def without_extras(url: str) -> str:
    """Returns an address without its parameters, unless `is_same_page` needs them to tell the product."""
    path, _ = split_address(url)
    return url if is_script(path) else url.partition("?")[0]


def is_script(path: str) -> bool:
    """Returns whether a path serves all products."""
    name = path.rpartition("/")[2]
    return not name or name.endswith((".php", ".asp", ".aspx", ".jsp", ".cfm"))


def names_variant(url: str, link: str) -> bool:
    """Returns whether the address that was asked for has everything that a variant's link has."""
    return is_same_page(link, url) and split_address(link)[1].items() <= split_address(url)[1].items()


def with_parameters(url: str, parameters: Parameters) -> str:
    """Adds or replaces parameters, and drops the fragment."""
    parts = urlsplit(url)
    query = urlencode(dict(parse_qsl(parts.query)) | parameters)
    return parts._replace(query=query, fragment="").geturl()


def with_options(url: str, options: Parameters) -> str:
    """Returns the address at which a PrestaShop page opens with these options, in place of any others."""
    return with_parameters(_without_parameters(url, chosen_options(url)), options)


def chosen_options(url: str) -> Parameters:
    return {name: value for name, value in split_address(url)[1].items() if OPTION_FIELD.fullmatch(name)}


@lru_cache(maxsize=1_000)  # each combination is compared with all others
def options_in(url: str) -> frozenset[str]:
    """Returns the IDs of the options that a link to a combination names, in either way."""
    return frozenset(chosen_options(url).values() or _OPTION_IN_FRAGMENT.findall(urlsplit(url).fragment))


def without_combination(url: str) -> str:
    """Returns the address of a combination's product, which stays when the shop changes its default."""
    if not options_in(url):
        return url
    parts = urlsplit(_without_parameters(url, ["id_product_attribute", *chosen_options(url)]))
    return parts._replace(path=_COMBINATION_IN_PATH.sub(r"\1-", parts.path), fragment="").geturl()


def product_number(url: str) -> str:
    """Returns the number by which PrestaShop finds a product, whatever the rest of its address is. "" without one."""
    path, parameters = split_address(url)
    in_path = _PRODUCT_IN_PATH.search(path)
    return in_path[1] if in_path else parameters.get("id_product", "")


def _without_parameters(url: str, names: Container[str]) -> str:
    parts = urlsplit(url)
    kept = [(name, value) for name, value in parse_qsl(parts.query) if name not in names]
    return parts._replace(query=urlencode(kept)).geturl()
