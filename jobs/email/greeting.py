"""Greets mail servers with a name that RFC 5321 allows (4.1.4): a full domain name, or else our IP address.

Django greets with the computer's name, which in a container or at home is no domain. Strict servers then refuse every
email. Needs no django-anymail.
"""

from __future__ import annotations

import re
import smtplib
from collections.abc import Iterable
from contextlib import suppress
from email.utils import parseaddr
from urllib.parse import urlsplit

from django.core.mail.backends import smtp

from jobs.conf import settings

LABEL = r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?"
DOMAIN = re.compile(rf"(?:{LABEL}\.)+(?![0-9]+$){LABEL}")
# Every computer has these names. macOS calls itself after its reverse lookup if it has no other.
NOBODYS_NAME = re.compile(r"^localhost\.|\.(?:localhost|localdomain|in-addr\.arpa|ip6\.arpa)$")


class GreetingBackend(smtp.EmailBackend):
    """Sends as Django's backend does, apart from the name in EHLO and HELO."""

    @property
    def connection_class(self) -> type[smtplib.SMTP]:
        base = super().connection_class

        class GreetingConnection(base):  # type: ignore[misc, valid-type]
            def ehlo(self, name: str = "") -> tuple[int, bytes]:
                return super().ehlo(name or _name_ourselves(self))  # type: ignore[no-any-return]

            def helo(self, name: str = "") -> tuple[int, bytes]:
                return super().helo(name or _name_ourselves(self))  # type: ignore[no-any-return]

        return GreetingConnection


def _name_ourselves(connection: smtplib.SMTP) -> str:
    if connection.sock is None:
        raise smtplib.SMTPServerDisconnected
    sender_domain = parseaddr(settings.MAIL_FROM)[1].partition("@")[2]
    site_host = urlsplit(settings.SITE_URL).hostname or ""
    names = (connection.local_hostname, sender_domain, site_host)
    return choose_greeting(names, ip_address=connection.sock.getsockname()[0])


def choose_greeting(names: Iterable[str], *, ip_address: str) -> str:
    """Returns the first of the names that is a full domain name, or else the address literal."""
    for name in names:
        with suppress(UnicodeError):  # a label is empty or too long
            domain = name.removesuffix(".").encode("idna").decode().lower()
            if DOMAIN.fullmatch(domain) and not NOBODYS_NAME.search(domain):
                return domain
    without_interface = ip_address.partition("%")[0]
    return f"[IPv6:{without_interface}]" if ":" in ip_address else f"[{ip_address}]"
