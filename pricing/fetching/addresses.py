"""Writes web addresses as we request them: in ASCII, as browsers do, and without tracking. Pure."""

from __future__ import annotations

import re
from contextlib import suppress
from urllib.parse import quote, urljoin, urlsplit

import idna

RESERVED = "/#%[]=:;$&()+,!?*@'~"  # these have a meaning in an address, so they stay as they are
# Tracking parameters, which do not change the page.
_TRACKING = re.compile(
    r"utm_\w+|[a-z]*clk?id|gclsrc|[gw]braid|srsltid|igshi?d?|mc_[ce]id|_hs(?:enc|mi)|_g[al]"
    r"|_(?:pos|sid|ss|psq|fid)|pr_(?:prod_strat|rec_p?id|ref_pid|seq)",  # Shopify's
    re.IGNORECASE,
)


def to_ascii(url: str) -> str:
    """Converts the host by IDNA 2008 and percent-encodes the rest. What is invalid stays invalid."""
    with suppress(ValueError):  # also idna's errors
        netloc = urlsplit(url).netloc
        host, colon, port = netloc.partition(":")
        if not host.isascii():
            url = url.replace(netloc, idna.encode(host, uts46=True).decode() + colon + port, 1)
        return quote(url, safe=RESERVED, errors="surrogateescape")
    return url


def resolve_location(url: str, location: str) -> str:
    """Returns where a redirect leads. Raises ValueError.

    Headers are decoded as Latin-1, but servers write UTF-8 into this one. Other bytes are sent back unchanged.
    """
    return urljoin(url, location.encode("latin-1").decode(errors="surrogateescape"))


def without_tracking(query: str) -> list[str]:
    """Returns the parameters of an address that decide what it shows."""
    return [each for each in query.split("&") if not _TRACKING.fullmatch(each.partition("=")[0])]
