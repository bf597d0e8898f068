"""Keeps Django 6 from encoding headers that programs read, such as List-Unsubscribe and References.

Django 6 writes emails with Python's `EmailPolicy`, which turns any word that is longer than a line into
`=?utf-8?q?…?=`. Mailboxes decode that only in texts for people. The policy leaves the folding to a value that has the
header's `name` and a method `fold`.
"""

from __future__ import annotations

from collections.abc import Mapping
from email.policy import Policy


class _VerbatimHeader(str):
    name: str

    def fold(self, *, policy: Policy) -> str:
        return f"{self.name}: {self}{policy.linesep}"


def verbatim_headers(headers: Mapping[str, str]) -> dict[str, str]:
    """Returns headers that are sent on one line each. Django still encodes or refuses what is not printable ASCII."""
    return {name: _keep_verbatim(name, value) for name, value in headers.items()}


def _keep_verbatim(name: str, value: str) -> str:
    if not (value.isascii() and value.isprintable()):
        return value
    header = _VerbatimHeader(value)
    header.name = name
    return header
