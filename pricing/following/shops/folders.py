"""Reads the folders of a shop's addresses, which can stand for a language, a market or a shop of its own. Pure."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

_MARKET = re.compile(r"/[a-z]{2}(?:[-_][a-z]{2,4}){0,2}(?=/|$)", re.IGNORECASE)


def market_of(url: str) -> str:
    """Returns the first folder if it names a language or a market, such as /de or /en-us, else ""."""
    found = _MARKET.match(urlsplit(url).path)
    return found[0].lower() if found else ""


def is_within(path: str, folder: str) -> bool:
    return f"{path}/".lower().startswith(f"{folder}/".lower())


def are_separate(folder: str, other: str) -> bool:
    """Returns whether two folders of a host are different shops, and not languages or parts of one."""
    folder, other = (each[len(market_of(each)) :] for each in (folder, other))
    return not (is_within(folder, other) or is_within(other, folder))
