"""Sends a request to a URL that a user or a merchant chose, without letting it reach our own network (SSRF).

Connects only to public addresses, and to the very addresses that were checked, so that a changed DNS record makes no
difference. Follows no redirects, uses no proxy, limits the size of the response, and ends in time however slowly the
server responds. Tests and the demo name their own servers in settings.ALLOWED_PRIVATE_SERVERS.
"""

from __future__ import annotations

import http.client
import ipaddress
import socket
import ssl
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPMessage
from urllib.parse import SplitResult, urlsplit

from django.conf import settings

from jobs.lib.retry_after import parse_retry_after

HTTP, HTTPS = 80, 443
LOWEST_OTHER_PORT = 1_024  # lower ports belong to services that must not receive our requests
LONGEST_URL, LONGEST_DOWNLOAD_URL = 500, 2_000  # signed addresses of pictures are long
MAX_ADDRESSES = 4  # addresses tried per host name, all within one time limit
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


class NoAnswerError(Exception):
    """There was no complete response. The message tells its owner why.

    `may_have_happened`: the request was sent, so the server may have processed it.
    """

    def __init__(self, reason: str, *, may_have_happened: bool = False) -> None:
        super().__init__(reason)
        self.may_have_happened = may_have_happened


class TooLongError(NoAnswerError):
    """The response is longer than the caller accepts."""


@dataclass(frozen=True, slots=True)
class RemoteResponse:
    status: int
    headers: HTTPMessage
    body: bytes = b""

    @property
    def retry_after(self) -> float:
        return parse_retry_after(self.headers)


def read_url(text: str, *, allow_http: bool = False) -> SplitResult:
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
    if parts.scheme != "https" and not (allow_http and parts.scheme == "http"):
        raise RefusedAddressError("The address must start with https://.")
    if not host:
        raise RefusedAddressError("The address has no host name.")
    if parts.username is not None or parts.password is not None:
        raise RefusedAddressError("Remove the user name and password from the address. Requests are signed instead.")
    usual = default_port(parts.scheme)
    if port != usual and port < LOWEST_OTHER_PORT:
        raise RefusedAddressError(f"Port {port} is not allowed. Use {usual}, or a port from {LOWEST_OTHER_PORT} up.")
    if _is_literal(host) and not is_public(host) and not _is_allowed(host, port):
        raise RefusedAddressError(NOT_PUBLIC)
    if "%" in host:
        raise RefusedAddressError("Do not percent-encode the host name. Use its ASCII form, which begins with xn--.")
    return parts


def port_of(parts: SplitResult) -> int:
    """Returns the URL's port, or the default one of its scheme. Raises ValueError if it is not a port."""
    return parts.port or default_port(parts.scheme)


def default_port(scheme: str) -> int:
    return HTTP if scheme == "http" else HTTPS


Addresses = list[tuple[socket.AddressFamily, str]]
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


def post(url: str, body: bytes, headers: Mapping[str, str], *, seconds: float) -> RemoteResponse:
    """Returns the response, whatever its status, without its body. Raises RefusedAddressError or NoAnswerError."""
    with _exchange("POST", read_url(url), body, headers, seconds) as response:
        return RemoteResponse(response.status, response.headers)


def get(url: str, headers: Mapping[str, str], *, seconds: float, max_bytes: int) -> RemoteResponse:
    """Returns the response, whatever its status, and its body if it is a 200. The URL may begin with http://.

    Raises RefusedAddressError, or NoAnswerError, also for a body that is incomplete or longer than `max_bytes`.
    """
    with _exchange("GET", read_url(url, allow_http=True), None, headers, seconds) as response:
        if response.status != http.client.OK:
            return RemoteResponse(response.status, response.headers)
        body = response.read(max_bytes + 1)
        if len(body) > max_bytes:
            raise TooLongError(f"The answer is longer than {max_bytes:,} bytes.")
        if response.length:  # http.client raises no error for this
            raise NoAnswerError("The connection was lost.")
        return RemoteResponse(response.status, response.headers, body)


@contextmanager
def _exchange(
    method: str, parts: SplitResult, body: bytes | None, headers: Mapping[str, str], seconds: float
) -> Iterator[http.client.HTTPResponse]:
    """Sends a request and yields the response, whose body can be read inside the block."""
    host, port = parts.hostname or "", port_of(parts)
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    addresses = _resolve(host, port)
    ends_at, is_sent = time.monotonic() + seconds, False
    try:
        with _connect(addresses, port, seconds) as plain, _time_limit(plain, ends_at), ExitStack() as stack:
            connection = http.client.HTTPConnection(host, port)
            connection.default_port = default_port(parts.scheme)  # which the Host header leaves out
            connection.auto_open = 0  # connected already, so that the host is not resolved again
            connection.sock = plain
            if parts.scheme == "https":
                encrypted = ssl.create_default_context().wrap_socket(plain, server_hostname=host)
                connection.sock = stack.enter_context(encrypted)
            is_sent = True
            connection.request(method, path, body, dict(headers))
            yield connection.getresponse()
    except ssl.SSLCertVerificationError as error:
        raise NoAnswerError(f"The server’s certificate is not valid: {error.verify_message}.") from error
    except (OSError, http.client.HTTPException) as error:
        raise NoAnswerError(_describe(error), may_have_happened=is_sent) from error


def _resolve(host: str, port: int) -> Addresses:
    """Returns the addresses of a host. Refuses the host if any of them is private, which suggests an attack."""
    try:
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        raise NoAnswerError("The host name was not found.") from error
    addresses: Addresses = [(family, str(address[0])) for family, _, _, _, address in found]
    if not all(is_public(address) for _, address in addresses) and not _is_allowed(host, port):
        raise RefusedAddressError(NOT_PUBLIC)
    return addresses


def _is_allowed(host: str, port: int) -> bool:
    """Returns whether the settings allow this server although its address is not public."""
    return f"{host}:{port}" in settings.ALLOWED_PRIVATE_SERVERS


def _connect(addresses: Addresses, port: int, seconds: float) -> socket.socket:
    """Connects to the first address that accepts, without resolving the host again."""
    ends_at = time.monotonic() + seconds
    failure: OSError = OSError("no address")
    for family, address in addresses[:MAX_ADDRESSES]:
        plain = socket.socket(family, socket.SOCK_STREAM)
        try:
            plain.settimeout(max(ends_at - time.monotonic(), 0.01))
            plain.connect((address, port))
        except OSError as error:
            failure = error
            plain.close()
        else:
            plain.settimeout(seconds)
            return plain
    raise failure


@contextmanager
def _time_limit(plain: socket.socket, ends_at: float) -> Iterator[None]:
    """Shuts the connection down when the time is up. A timeout would start anew with every byte of a slow response."""
    same = plain.dup()  # the TLS wrapper takes the descriptor of the first one
    is_late = threading.Event()

    def shut_down() -> None:
        is_late.set()
        with suppress(OSError):
            same.shutdown(socket.SHUT_RDWR)

    timer = threading.Timer(max(ends_at - time.monotonic(), 0.01), shut_down)
    timer.daemon = True
    timer.start()
    try:
        yield
    except Exception as error:
        if is_late.is_set():  # whichever error the shutdown caused in the reader
            raise TimeoutError from error
        raise
    else:
        if is_late.is_set():  # headers that were cut off look complete
            raise TimeoutError
    finally:
        timer.cancel()
        same.close()


def _is_literal(host: str) -> bool:
    try:
        ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return False
    return True


def _describe(error: Exception) -> str:
    if isinstance(error, TimeoutError):
        return "The server did not answer in time."
    if isinstance(error, ConnectionRefusedError):
        return "The server refused the connection."
    if isinstance(error, http.client.HTTPException) and not isinstance(error, http.client.RemoteDisconnected):
        return "The server’s response is not valid HTTP."
    return "The connection was lost."
