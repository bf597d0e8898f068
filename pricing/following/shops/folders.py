"""Reads the folders of a shop's addresses, which can stand for a language, a market or a shop of its own. Pure."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from pricing.following import labels

_MARKET = re.compile(r"/[a-z]{2}(?:[-_][a-z]{2,4}){0,2}(?=/|$)", re.IGNORECASE)
_POSSIBLE_MARKET = re.compile(r"/(?:[a-z]{2}|[a-z]{2,3}(?:[-_][a-z0-9]+)+)(?=/|$)", re.IGNORECASE)


def market_of(url: str) -> str:
    """Returns the first folder if it names a language or a market, such as /de or /en-us, else ""."""
    found = _MARKET.match(urlsplit(url).path)
    return found[0].lower() if found else ""


def possible_market_of(url: str) -> str:
    """Returns the same, or a language with any word, such as /en-world.

    In a Shopify shop that is a market, since categories are under /collections. Elsewhere /en-primeur is a category.
    """
    found = _POSSIBLE_MARKET.match(urlsplit(url).path)
    return found[0].lower() if found else ""


def describe_missed_market(address: str, read_url: str) -> str:
    """Returns a note for the operator if the address that they have entered may be a market that we do not read."""
    entered = possible_market_of(address)
    is_read = f"{entered}/" in f"{read_url}/".lower()  # /en-primeur may lead to /collections/en-primeur
    if "-" not in entered or is_read:
        return ""
    read = urlsplit(read_url).netloc + possible_market_of(read_url)
    return labels.MARKET_NOT_READ.format(entered=entered, read=read)


def is_within(path: str, folder: str) -> bool:
    return f"{path}/".lower().startswith(f"{folder}/".lower())


def are_separate(folder: str, other: str) -> bool:
    """Returns whether two folders of a host are different shops, and not languages or parts of one."""
    folder, other = (each[len(market_of(each)) :] for each in (folder, other))
    return not (is_within(folder, other) or is_within(other, folder))
