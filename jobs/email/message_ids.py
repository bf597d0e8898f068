"""Names emails so that a repeated one can be recognised."""

from email.utils import parseaddr
from functools import cache

from jobs.conf import settings


def stable_message_id(name: str) -> str:
    """Returns the Message-ID `<name@domain>`. With the same name on every attempt, a mailbox shows one email."""
    return f"<{name}@{_domain(settings.MAIL_FROM)}>"


@cache
def _domain(address: str) -> str:
    return parseaddr(address)[1].rpartition("@")[2] or "localhost"
