"""Derives the site's address from BIND and its host names from SITE_URL, and tells who can reach them. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit

from winecellar.config.published_key import is_local

DEFAULT_PORT = "8000"  # gunicorn's, for an address without one
EVERYWHERE = {"", "0", "0.0.0.0", "[::]"}  # noqa: S104
THIS_COMPUTER = ("localhost", "127.0.0.1", "[::1]")
# 100.64.0.0/10 and .ts.net are what Tailscale uses.
PRIVATE_NETWORKS = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10", "fc00::/7")
PRIVATE_DOMAINS = (".local", ".lan", ".home", ".home.arpa", ".internal", ".localdomain", ".fritz.box", ".ts.net")
_ADDRESS = re.compile(r"(?:tcp://)?(\[[^]]+\]|[^:]*)(?::(\d+))?")


def default_bind(variables: Mapping[str, str]) -> str:
    """Returns where a site without BIND listens: on the port that Heroku or Dokku assigns, or on this computer only.

    Both set DYNO. PORT alone must not open the site to the network, since honcho and other projects set it too.
    """
    if variables.get("DYNO") and variables.get("PORT"):
        return f"0.0.0.0:{variables['PORT']}"
    return "127.0.0.1:8000"


def host_and_port(bind: str) -> tuple[str, str]:
    """Returns the first host and port of BIND. The host is empty for a socket, which only a proxy can use."""
    found = _ADDRESS.fullmatch(bind.partition(",")[0].strip())
    return (found[1], found[2] or DEFAULT_PORT) if found else ("", DEFAULT_PORT)


def default_url(bind: str, allowed_hosts: Sequence[str]) -> str:
    """Returns the address at which a browser finds the web server.

    If that listens on all addresses, the first of the `allowed_hosts` that is no pattern names it.
    """
    host, port = host_and_port(bind)
    if host in EVERYWHERE:
        host = next((each for each in allowed_hosts if not each.startswith(("*", "."))), "127.0.0.1")
    return f"http://{host}" if port == "80" else f"http://{host}:{port}"


def default_hosts(site_url: str, *, production: bool) -> list[str]:
    hosts = [] if production else list(THIS_COMPUTER)
    if site_url and host_of(site_url) not in hosts:
        hosts.append(host_of(site_url))
    return hosts


def host_of(url: str) -> str:
    """Returns the URL's host as ALLOWED_HOSTS needs it."""
    host = (urlsplit(url).hostname or "").removesuffix(".")
    return f"[{host}]" if ":" in host else host


def is_bound_locally(bind: str) -> bool:
    return all(is_local(host_and_port(address)[0]) for address in bind.split(","))


def is_private(host: str) -> bool:
    """Returns whether a host, or a pattern of ALLOWED_HOSTS, exists only in private networks. Looks nothing up."""
    if is_local(host):
        return True
    try:
        address = ip_address(host.strip("[]"))
    except ValueError:
        is_bare_name = re.fullmatch(r"[a-z][\w-]*", host.lower()) is not None
        return is_bare_name or host.lower().endswith(PRIVATE_DOMAINS)
    return any(address in ip_network(network) for network in PRIVATE_NETWORKS)
