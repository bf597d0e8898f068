"""Keeps the default SECRET_KEY of earlier releases, which is in the source, away from sites that others can reach."""

from __future__ import annotations

from collections.abc import Iterable
from ipaddress import ip_address
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured

PUBLISHED_KEY = "development-only-" + "0123456789abcdef" * 3
NEW_KEY = "the output of python3 -c 'import secrets; print(secrets.token_urlsafe(50))'"
PROBLEM = (
    "Other computers can reach this site, so set a SECRET_KEY of your own. To keep your encrypted secrets, see"
    " “The old default SECRET_KEY” in docs/hosting/older-releases.md."
)


def is_local(host: str) -> bool:
    """Returns whether a name or an IP address means this computer only."""
    try:
        return ip_address(host.strip("[]")).is_loopback
    except ValueError:
        return f".{host.lower()}".endswith(".localhost")


def check_addresses(addresses: Iterable[Any]) -> None:
    """Raises ImproperlyConfigured if a web server with the published key would listen to other computers."""
    hosts = [address[0] for address in addresses if isinstance(address, tuple)]  # the others are Unix sockets
    if PUBLISHED_KEY in (settings.SECRET_KEY, *settings.SECRET_KEY_FALLBACKS) and not all(map(is_local, hosts)):
        raise ImproperlyConfigured(f"BIND: {PROBLEM} Example: {NEW_KEY}")
