"""Reads settings from environment variables. All wrong ones are reported together, with one line for each.

No message contains the value of a URL or a text, which may be secret.
"""

from __future__ import annotations

import logging
import os
import re
from collections.abc import Callable, Sequence
from email.utils import parseaddr
from pathlib import Path
from typing import TypeVar
from urllib.parse import urlsplit

import environ
from django.core.exceptions import ImproperlyConfigured
from django.core.mail.message import sanitize_address

from jobs.lib.webhook_signatures import read_secret

T = TypeVar("T")
YES = {"true", "on", "ok", "y", "yes", "1"}  # as in django-environ
NO = {"false", "off", "n", "no", "0", "f", "none", "never", "disabled", ""}
# What Django compares with the host of a request: a domain, all its subdomains, an IP address, or anything.
HOST = re.compile(r"\*|\.?[^\s:/*.,][^\s:/*,]*|\[[0-9a-fA-F:.]+\]")
# What gunicorn listens at. A port alone would be taken for a host.
BIND = re.compile(r"(unix:|fd://).+|(tcp://)?(\[[^]\s]+\]|[^\s:]*[^\s:\d][^\s:]*)?(:\d{1,5})?")


class SettingsError(ImproperlyConfigured):
    """Environment variables are wrong. The text has a line for each."""


class Environment:
    """Reads variables. A wrong one gets its default for now, and `finish` raises SettingsError."""

    def __init__(self) -> None:
        self.problems: dict[str, str] = {}  # by variable

    def finish(self) -> None:
        if self.problems:
            raise SettingsError("\n".join(f"{name}: {text}" for name, text in self.problems.items()))

    def refuse(self, name: str, problem: str, *, example: str) -> None:
        self.problems.setdefault(name, f"{problem} Example: {example}")

    def read(self, name: str, parse: Callable[[str], T], *, default: T, example: str) -> T:
        """Returns the parsed variable. `parse` raises ValueError with a sentence that says what is wrong."""
        try:
            value = self._resolve(name)
            return default if value is None else parse(value)
        except ValueError as error:
            self.refuse(name, str(error), example=f"{name}={example}")
            return default

    def _resolve(self, name: str) -> str | None:
        """Returns the variable's text. A value such as $OTHER stands for that of another variable."""
        value, seen = os.environ.get(name), {name}
        while value is not None and value.startswith("$"):
            other = value.lstrip("$")
            if other in seen or other not in os.environ:
                raise ValueError("A value that begins with $ refers to another variable, but that variable is not set.")
            seen.add(other)
            value = os.environ[other]
        return value

    # --- Kinds of values ----------------------------------------------------------------------------------------------

    def text(self, name: str, *, default: str = "") -> str:
        return self.read(name, str, default=default, example="a-value-without-$-at-the-beginning")

    def choice(self, name: str, choices: Sequence[str], *, default: str) -> str:
        def parse(value: str) -> str:
            if value not in choices:
                raise ValueError(f"Must be {' or '.join(choices)}, not “{value}”.")
            return value

        return self.read(name, parse, default=default, example=choices[0])

    def flag(self, name: str, *, default: bool) -> bool:
        def parse(value: str) -> bool:
            word = value.strip().lower()
            if word not in YES | NO and not re.fullmatch(r"[+-]?\d+", word):
                raise ValueError(f"Must be true or false, not “{value}”.")
            parsed: bool = environ.Env.parse_value(value, bool)
            return parsed

        return self.read(name, parse, default=default, example="true")

    def number(self, name: str, *, default: int, at_least: int = 0) -> int:
        def parse(value: str) -> int:
            try:
                number = int(value) if value.strip() else default
            except ValueError:
                raise ValueError(f"Must be a whole number, not “{value}”.") from None
            if number < at_least:
                raise ValueError(f"Must be {at_least} or more, not {number}.")
            return number

        return self.read(name, parse, default=default, example=f"{default or 1}")

    def decimal(self, name: str, *, default: float) -> float:
        def parse(value: str) -> float:
            try:
                number: float = environ.Env.parse_value(value, float) if value.strip() else default
            except ValueError:
                raise ValueError(f"Must be a number, not “{value}”.") from None
            if number < 0:
                raise ValueError(f"Must be 0 or more, not {number:g}.")
            return number

        return self.read(name, parse, default=default, example=f"{default or 10:g}")

    def parts(self, name: str, parse: Callable[[list[str]], list[T]], *, default: list[T], example: str) -> list[T]:
        """Returns the items of a comma-separated list, without surrounding spaces."""

        def parse_parts(value: str) -> list[T]:
            found = [part.strip() for part in value.split(",") if part.strip()]
            return parse(found) if found else default

        return self.read(name, parse_parts, default=default, example=example)


# --- Parsers --------------------------------------------------------------------------------------------------------


def parse_hosts(hosts: list[str]) -> list[str]:
    """Refuses a list in which no entry can match. `manage.py doctor` names single entries that cannot."""
    if not any(map(HOST.fullmatch, hosts)):
        raise ValueError("Must be host names without https://, port or path, separated by commas.")
    return hosts


def parse_http_url(url: str) -> str:
    """Returns the URL without the slash at its end."""
    try:
        parts = urlsplit(url)
        is_valid = parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        is_valid = False
    if url and (not is_valid or re.search(r"\s", url)):
        raise ValueError("Must be an address that begins with https:// or http://.")
    return url.rstrip("/")


def parse_email_address(text: str) -> str:
    """Accepts “Name <address>”, and a name without a domain, which a mail server on this machine may know."""
    try:
        is_valid = not text or " " not in parseaddr(sanitize_address(text, "utf-8"))[1]
    except (ValueError, TypeError):  # TypeError: “Name <>”
        is_valid = False
    if not is_valid:
        raise ValueError("Must be one email address.")
    return text


def parse_email_addresses(addresses: list[str]) -> list[str]:
    try:
        return [parse_email_address(address) for address in addresses]
    except ValueError:
        raise ValueError("Must be email addresses, separated by commas.") from None


def parse_contact(text: str) -> str:
    if text and "@" not in text and "://" not in text:
        raise ValueError("Must be an email address or a URL.")
    return text


def parse_folder(text: str) -> Path:
    folder = Path(text)
    if folder.exists() and not folder.is_dir():
        raise ValueError("Must be a folder, not a file.")
    return folder


def parse_role_prefix(prefix: str) -> str:
    """Refuses a prefix that would make names longer than Postgres keeps, or that is a URL or a list of roles."""
    if not re.fullmatch(r"[^\s,;:/@]{1,56}", prefix):
        raise ValueError("Must be a prefix for role names: 1 to 56 letters, digits or underscores.")
    return prefix


def parse_webhook_secret(secret: str) -> str:
    if secret:
        read_secret(secret)
    return secret


def parse_telegram_bot(text: str) -> str:
    if text and not re.fullmatch(r"@?\w+:\d+:[\w-]+", text):
        raise ValueError("Must be the bot's name and its token, with a colon between them.")
    return text


def parse_log_level(level: str) -> str:
    if level.strip().upper() not in logging.getLevelNamesMapping():
        raise ValueError(f"Must be DEBUG, INFO, WARNING, ERROR or CRITICAL, not “{level}”.")
    return level.strip().upper()


def parse_bind(addresses: str) -> str:
    if addresses and not all(BIND.fullmatch(address.strip()) for address in addresses.split(",")):
        raise ValueError("Must be a host and a port, or unix: and a path.")
    return addresses
