"""Turns DATABASE_URL into Django's settings.

postgres://user:password@host/winecellar                   one server
postgres://user:password@db-1,db-2/winecellar              the primary among them, also after a failover
postgres://user@/winecellar?host=%2Fsocket1,%2Fsocket2     the same with sockets
"""

from __future__ import annotations

import re
import string
from typing import Any
from urllib.parse import quote, unquote

import environ

from winecellar.config.paths import expand_home
from winecellar.config.url_passwords import ADVICE, INVALID_PORT, UNCLEAR_PASSWORD

EXAMPLE = "postgres://user:password@host:5432/winecellar"
READ_WRITE = "read-write"  # libpq skips standbys and demoted primaries
SSL_MODES = {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}
PATH_OPTIONS = {"host", "passfile", "sslcert", "sslcrl", "sslcrldir", "sslkey", "sslrootcert"}
OPTION = re.compile(r"[?&][A-Za-z_]{4,}=[^&#]*")
ADVISED_ESCAPE = re.compile(r"%(?:2F|3F|23|25|2C)", re.IGNORECASE)
PLAIN_IN_LOGIN = string.punctuation.replace("[", "").replace("]", "")
LEFT_UNESCAPED = re.compile(r"#|%(?![0-9A-F]{2})", re.IGNORECASE)


def read(url: str) -> dict[str, Any]:
    """Returns the settings; none for an empty URL. Raises ValueError, without the URL, which has a password."""
    if not url:
        return {}
    scheme = url.partition("://")[0]
    if scheme not in environ.Env.POSTGRES_FAMILY:
        raise ValueError("Must begin with postgres://, without quotation marks around it.")
    try:
        config: dict[str, Any] = environ.Env.db_url_config(_complete_escapes(url))
    except ValueError:  # the part before a “/” in the password is taken for the port
        raise ValueError(INVALID_PORT) from None
    has_false_escape = "\N{REPLACEMENT CHARACTER}" in config["PASSWORD"]  # as in “100%beef”
    if has_false_escape or _has_cut_password(url):
        raise ValueError(UNCLEAR_PASSWORD)
    options: dict[str, Any] = config.setdefault("OPTIONS", {})
    if not config["NAME"] and "service" not in options:
        raise ValueError(f"The name of the database is missing at the end. {ADVICE}")
    if "pool" in options:  # Django's pool takes connections back after requests, which workers do not have
        raise ValueError(
            "Remove the option pool. To share connections, use a pooler such as PgBouncer"
            " (docs/hosting/connections.md)."
        )
    if options.get("sslmode", "prefer") not in SSL_MODES:
        raise ValueError(f"sslmode must be one of {', '.join(sorted(SSL_MODES))}.")
    for name in PATH_OPTIONS.intersection(options):
        options[name] = expand_home(str(options[name]))
    hosts = str(options.get("host") or config.get("HOST") or "").split(",")
    if len(hosts) > 1:
        _check_ports(url)
        options.setdefault("target_session_attrs", READ_WRITE)
    return config


def read_each(urls: list[str]) -> list[dict[str, Any]]:
    if any("@" in url and "://" not in url for url in urls[1:]):
        raise ValueError(f"Each address must begin with postgres://. {ADVICE} Write %2C for a comma in it.")
    return [read(url) for url in urls]


def _split_after_server(url: str) -> tuple[str, str]:
    """Returns the login with the hosts, and the rest. Unlike urllib, django-environ allows #, [ and ] in the login."""
    address = url.partition("://")[2]
    server = re.split(r"[/?]", address)[0]
    return server, address.removeprefix(server)


def _complete_escapes(url: str) -> str:
    """Rewrites a URL that follows our advice, so that django-environ decodes it.

    That decodes nothing if the login has a bracket or a #, or if the path is missing. Any other URL stays as it is, so
    a password such as “a#b%23” can still be written without escapes.
    """
    server, rest = _split_after_server(url)
    login, at_sign, hosts = server.rpartition("@")
    has_our_escapes = ADVISED_ESCAPE.search(url) and not LEFT_UNESCAPED.search(login)
    needs_no_escapes = not re.search("[%#]", url) and "+" not in rest  # decoding would turn a + into a space
    if not (has_our_escapes or needs_no_escapes):
        return url
    scheme = url.partition("://")[0]
    escaped = quote(login, safe=PLAIN_IN_LOGIN, errors="surrogateescape")
    return f"{scheme}://{escaped}{at_sign}{hosts}/{rest.removeprefix('/')}"


def _has_cut_password(url: str) -> bool:
    """Returns whether “@host/” follows the server. A database's name, an option or a socket's path may have an @."""
    server, rest = _split_after_server(url)
    is_socket = server.endswith("@") and rest.startswith("//")
    if ":" not in server or is_socket:
        return False
    return re.search("@.*/", OPTION.sub("", rest)) is not None


def _check_ports(url: str) -> None:
    """Refuses “a,b:5433”, where libpq would use the port for both hosts."""
    server, _ = _split_after_server(url)
    hosts = unquote(server).rpartition("@")[2].split(",")
    with_port = [host for host in hosts if host.rpartition("]")[2].rpartition(":")[2].isdigit()]
    if with_port and len(with_port) != len(hosts):
        raise ValueError("Specify a port for all hosts or for none.")
