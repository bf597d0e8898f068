"""Finds out whether SECRET_KEY fits the encrypted secrets of the database or of a backup."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from security.encryption import UnreadableError, unseal

# The secrets that stay for long, by table.
SECRET_COLUMNS = {"mfa_authenticator": "data", "alerts_channel": "sealed_address", "pricing_signingsecret": "sealed"}
SEALED = re.compile(r"gAAAAA[\w=-]{94,}")  # a Fernet token: its version, the time's leading zeros, and the rest
REMEDY = (
    "Set SECRET_KEY to the key of the site that saved them, or add that key to SECRET_KEY_FALLBACKS. A site that made"
    " its own key has it in the file secret-key in its data folder."
)


@dataclass(frozen=True)
class SecretCount:
    readable: int
    unreadable: int

    def describe_problem(self) -> str:
        return (
            f"SECRET_KEY cannot decrypt {self.unreadable} of {self.readable + self.unreadable} stored secrets (second"
            " factors, channels and signing secrets)."
        )


def count_readable(secrets: Iterable[str]) -> SecretCount:
    readable = unreadable = 0
    for sealed in secrets:
        try:
            unseal(sealed)
            readable += 1
        except UnreadableError:
            unreadable += 1
    return SecretCount(readable, unreadable)
