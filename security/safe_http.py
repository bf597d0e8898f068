"""Sends a request to a URL that a user or a merchant chose, without letting it reach our own network (SSRF).

Connects only to public addresses, and to the very addresses that were checked, so that a changed DNS record makes no
difference. The client follows no redirects and uses no proxy. A caller can name `own_servers`, which are exempt for
that request alone. Tests and the demo name their servers in settings.ALLOWED_PRIVATE_SERVERS.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from urllib.parse import SplitResult, urlsplit

from django.conf import settings

from jobs.lib.http.client import RemoteResponse, request

HTTP, HTTPS = 80, 443
LOWEST_OTHER_PORT = 1_024  # lower ports belong to services that must not receive our requests
LONGEST_URL, LONGEST_DOWNLOAD_URL = 500, 2_000  # signed addresses of pictures are long
NAT64 = ipaddress.ip_network("64:ff9b::/96")  # contains an IPv4 address, which may be private
# Addresses that we never connect to, from IANA's special-purpose registries, with multicast and 240.0.0.0/4. Our own
# list, since the one in Python's `ipaddress` changes between versions.
RESERVED_IPV4 = tuple(
    ipaddress.IPv4Network(network)
    for network in (
        "0.0.0.0/8",  # this network
        "10.0.0.0/8",  # private
        "100.64.0.0/10",  # carrier-grade NAT
        "127.0.0.0/8",  # loopback
        "169.254.0.0/16",  # link-local, among them clouds' metadata services
        "172.16.0.0/12",  # private
        "192.0.0.0/24",  # IETF protocols
        "192.0.2.0/24",  # documentation
        "192.88.99.0/24",  # 6to4 relays, retired
        "192.168.0.0/16",  # private
        "198.18.0.0/15",  # benchmarks
        "198.51.100.0/24",  # documentation
        "203.0.113.0/24",  # documentation
        "224.0.0.0/4",  # multicast
        "240.0.0.0/4",  # unassigned, and broadcast
    )
)
UNICAST = ipaddress.IPv6Network("2000::/3")  # every IPv6 address on the internet; loopback, private and others are not
RESERVED_IPV6 = tuple(
    ipaddress.IPv6Network(network)
    for network in (
        "2001::/23",  # IETF protocols
        "2001:db8::/32",  # documentation
        "3fff::/20",  # documentation
    )
)


class RefusedAddressError(Exception):
    """We do not connect to this address. The message tells its owner why."""


def read_url(text: str, *, allow_http: bool = False, own_servers: Sequence[str] = ()) -> SplitResult:
    """Returns the parts of a URL. Raises RefusedAddressError for a URL that we would never send a request to."""
    longest = LONGEST_DOWNLOAD_URL if allow_http else LONGEST_URL
    if len(text) > longest:
        raise RefusedAddressError(f"The address is too long. Use at most {longest:,} characters.")
    if not text.isascii() or any(letter <= " " or letter == "\x7f" for letter in text) or "\\" in text:
        raise RefusedAddressError("The address contains an invalid character. Percent-encode it.")
    try:
        parts = urlsplit(text)
        host, port = parts.hostname or "", port_of(parts)
    except ValueError:
        raise RefusedAddressError("This is not a valid web address.") from None
    if parts.username is not None or parts.password is not None:
        raise RefusedAddressError("Remove the user name and password from the address. Requests are signed instead.")
    if is_on_server(text, own_servers):
        return parts
    if parts.scheme != "https" and not (allow_http and parts.scheme == "http"):
        raise RefusedAddressError("The address must start with https://.")
    if not host:
        raise RefusedAddressError("The address has no host name.")
    usual = default_port(parts.scheme)
    if port != usual and port < LOWEST_OTHER_PORT:
        raise RefusedAddressError(f"Port {port} is not allowed. Use {usual}, or a port from {LOWEST_OTHER_PORT} up.")
    if _is_literal(host) and not is_public(host) and not _is_allowed(host, port):
        raise RefusedAddressError(NOT_PUBLIC)
    if "%" in host:
        raise RefusedAddressError("Do not percent-encode the host name. Use its ASCII form, which begins with xn--.")
    return parts


def is_on_server(url: str, servers: Sequence[str]) -> bool:
    """Returns whether a URL has the scheme, host and port of one of `servers`, such as `http://nas:8080`."""
    try:
        return _origin(url) in map(_origin, servers)
    except ValueError:
        return False


def _origin(url: str) -> tuple[str, str | None, int]:
    parts = urlsplit(url)
    return parts.scheme, parts.hostname, port_of(parts)


def port_of(parts: SplitResult) -> int:
    """Returns the URL's port, or the default one of its scheme. Raises ValueError if it is not a port."""
    return parts.port or default_port(parts.scheme)


def default_port(scheme: str) -> int:
    return HTTP if scheme == "http" else HTTPS


NOT_PUBLIC = "The address is not on the public internet."


def is_public(address: str) -> bool:
    """Returns whether an IP address is public, and the IPv4 address that it may contain is too."""
    found = ipaddress.ip_address(address.partition("%")[0])
    if isinstance(found, ipaddress.IPv4Address):
        return not any(found in network for network in RESERVED_IPV4)
    inside = found.ipv4_mapped or found.sixtofour or (found.teredo or (None, None))[1]
    if found in NAT64:
        inside = ipaddress.IPv4Address(int(found) & 0xFFFFFFFF)
    if inside is not None:
        return is_public(str(inside))
    return found in UNICAST and not any(found in network for network in RESERVED_IPV6)


def post(
    url: str, body: bytes, headers: Mapping[str, str], *, seconds: float, own_servers: Sequence[str] = ()
) -> RemoteResponse:
    """Returns the response, whatever its status, without its body. Raises RefusedAddressError or NoAnswerError."""
    read_url(url, own_servers=own_servers)
    check = None if is_on_server(url, own_servers) else _check_addresses
    return request("POST", url, body=body, headers=headers, seconds=seconds, check_addresses=check)


def get(url: str, headers: Mapping[str, str], *, seconds: float, max_bytes: int) -> RemoteResponse:
    """Returns the response, whatever its status, and its body if it is a 200. The URL may begin with http://.

    Raises RefusedAddressError, or NoAnswerError, also for a body that is incomplete or longer than `max_bytes`.
    """
    read_url(url, allow_http=True)
    return request("GET", url, headers=headers, seconds=seconds, max_bytes=max_bytes, check_addresses=_check_addresses)


def _check_addresses(host: str, port: int, addresses: Sequence[str]) -> None:
    """Refuses a host if any of its addresses is private, which suggests an attack."""
    if not all(map(is_public, addresses)) and not _is_allowed(host, port):
        raise RefusedAddressError(NOT_PUBLIC)


def _is_allowed(host: str, port: int) -> bool:
    """Returns whether the settings allow this server although its address is not public."""
    return f"{host}:{port}" in settings.ALLOWED_PRIVATE_SERVERS


def _is_literal(host: str) -> bool:
    try:
        ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return False
    return True
