"""Keeps the test processes from looking up or contacting other hosts. Postgres is exempt: libpq has its own sockets."""

import ipaddress
import socket
import sys

# tests/hosts builds a network of its own on this machine.
OWN_NETWORKS = [ipaddress.ip_network(each) for each in ("127.0.0.0/8", "::1", "10.77.0.0/24")]
OWN_NAMES = {None, "", "localhost", socket.gethostname()}
EVENTS = {"socket.getaddrinfo", "socket.gethostbyname", "socket.connect", "socket.sendto"}
refused: list[str] = []


def refuse_other_hosts() -> None:
    sys.addaudithook(check)


def check(event: str, arguments: tuple) -> None:
    """Raises OSError before anything is sent."""
    if event not in EVENTS:
        return
    is_lookup = event.startswith("socket.get")
    address = arguments if is_lookup else arguments[1]
    if not isinstance(address, tuple) or address[0] in OWN_NAMES:  # the address of a Unix socket is a path
        return
    number = parse_address(address[0])
    if number is None or not (is_lookup or any(number in network for network in OWN_NETWORKS)):
        refused.append(address[0])
        raise OSError(f"Tests may not reach {address[0]}.")


def parse_address(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Returns None for a name. Looking up a number, even one written as `127.1`, asks no server."""
    try:
        return ipaddress.ip_address(host if ":" in host else socket.inet_aton(host))
    except (OSError, ValueError):
        return None
