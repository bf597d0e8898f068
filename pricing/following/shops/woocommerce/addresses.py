"""Compares the address from which a WooCommerce webhook comes with that of the shop's list. Pure.

WordPress makes both from its home address, which a copy of the shop changes.

A folder such as /de is another address too. It may be a translation or a copy, and reading the list only delays a
true price.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlsplit

from jobs.messages import replace_unstorable
from pricing.fetching.addresses import to_ascii

SENDER = "x-wc-webhook-source"
STORE_API = "/wc/store/v1/products"
LONGEST_ADDRESS = 200  # as shown to operators
USUAL_PORTS = (None, 80, 443)


def find_other_sender(headers: Mapping[str, str], *, list_url: str) -> str:
    """Returns the sender of a webhook, such as “shop.example/staging”, or "" if it is the list's shop or unnamed."""
    named = headers.get(SENDER, "").strip()
    if not named:
        return ""

    address = to_ascii(_decode_header(named))
    try:
        sender = _describe_site(address)
    except ValueError:
        sender = ""
    if sender == _describe_site(find_home(list_url)):
        return ""
    shown: str = replace_unstorable(sender or address)
    return shown[:LONGEST_ADDRESS]


def _decode_header(value: str) -> str:
    """Reads a header as UTF-8, in which WordPress sends it. Django has read it as Latin-1."""
    return value.encode("latin-1", errors="replace").decode(errors="replace")


def find_home(list_url: str) -> str:
    """Returns a list's address up to its API, which is at /wp-json, /index.php/wp-json or /index.php?rest_route=."""
    parts = urlsplit(to_ascii(list_url))
    path = parts.path
    if path.endswith(STORE_API):
        api_root = path.removesuffix(STORE_API)
        path = api_root.rpartition("/")[0]  # a shop can rename “wp-json”
    return parts._replace(path=path.removesuffix("/index.php"), query="").geturl()


def _describe_site(url: str) -> str:
    """Returns a host with its folder, and without what one site may write in two ways. Raises ValueError."""
    parts = urlsplit(url)
    host = (parts.hostname or "").removeprefix("www.")
    if parts.port not in USUAL_PORTS:
        host = f"{host}:{parts.port}"
    return host + parts.path.rstrip("/").lower()
