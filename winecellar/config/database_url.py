"""Turns DATABASE_URL into Django's settings. Pure.

postgres://user:password@host/winecellar                   one server
postgres://user:password@db-1,db-2/winecellar              the primary among them, also after a failover
postgres://user@/winecellar?host=%2Fsocket1,%2Fsocket2     the same with sockets
"""

from __future__ import annotations

from typing import Any
from urllib.parse import unquote, urlsplit

import environ

EXAMPLE = "postgres://user:password@host:5432/winecellar"
READ_WRITE = "read-write"  # libpq skips standbys and demoted primaries
SSL_MODES = {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}


def read(url: str) -> dict[str, Any]:
    """Returns the settings; none for an empty URL. Raises ValueError, without the URL, which has a password."""
    if not url:
        return {}
    scheme = url.partition("://")[0]
    if scheme not in environ.Env.POSTGRES_FAMILY:
        raise ValueError("Must begin with postgres://, without quotation marks around it.")
    try:
        config: dict[str, Any] = environ.Env.db_url_config(url)
    except ValueError:  # the part before a “/” in the password is taken for the port
        raise ValueError("The port must be a number. In a password, write %2F for / and %3F for ?.") from None
    options: dict[str, Any] = config.setdefault("OPTIONS", {})
    if not config["NAME"] and "service" not in options:
        raise ValueError("The name of the database is missing at the end.")
    if "pool" in options:  # Django's pool takes connections back after requests, which workers do not have
        raise ValueError(
            "Remove the option pool. To share connections, use a pooler such as PgBouncer"
            " (docs/hosting/connections.md)."
        )
    if options.get("sslmode", "prefer") not in SSL_MODES:
        raise ValueError(f"sslmode must be one of {', '.join(sorted(SSL_MODES))}.")
    hosts = str(options.get("host") or config.get("HOST") or "").split(",")
    if len(hosts) > 1:
        _check_ports(url)
        options.setdefault("target_session_attrs", READ_WRITE)
    return config


def read_each(urls: list[str]) -> list[dict[str, Any]]:
    return [read(url) for url in urls]


def _check_ports(url: str) -> None:
    """Refuses “a,b:5433”, where libpq would use the port for both hosts."""
    hosts = unquote(urlsplit(url).netloc).rpartition("@")[2].split(",")
    with_port = [host for host in hosts if host.rpartition("]")[2].rpartition(":")[2].isdigit()]
    if with_port and len(with_port) != len(hosts):
        raise ValueError("Specify a port for all hosts or for none.")
