"""Brings a shop's page from the browser to the form that adds a bottle: by a bookmarklet, or a phone's share menu."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from urllib.parse import quote

from django.conf import settings
from django.urls import reverse

# Android has no field for an address, and puts it into `text`, often after some words.
SHARED_FIELDS = ("url", "text", "title")
_ADDRESS = re.compile(r"https?://[^\s<>\"“”«»]+", re.IGNORECASE)


def find_shared_address(shared: Mapping[str, object]) -> str:
    """Returns `url` as it is, or else the first address in a text, without the punctuation after it, or ""."""
    if url := shared.get("url"):
        return str(url)
    found = _ADDRESS.search(" ".join(str(shared.get(name, "")) for name in SHARED_FIELDS))
    address = found[0].rstrip(".,;:!?…'’") if found else ""
    return address if "(" in address else address.removesuffix(")")


def bookmarklet() -> str:
    """Returns a bookmark's address. It leaves the page, since phones block new windows and shops forbid our scripts."""
    form = json.dumps(f"{settings.SITE_URL}{reverse('alert-add')}?url=")
    return "javascript:" + quote(f"void(location.href={form}+encodeURIComponent(location.href))", safe="():/?=+")
