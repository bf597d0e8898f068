"""Signs webhooks and checks their signatures, according to https://www.standardwebhooks.com. Pure; imports no Django.

A signature is the HMAC-SHA256 of `id.timestamp.body`, in base64 after `v1,`. While a sender replaces its secret, it
sends several of them, separated by spaces. Guarantee: any headers are checked in linear time and raise only the two
errors below.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import hmac
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

MARK = "whsec_"
SCHEME = "v1"
MAX_SIGNATURES = 10  # a sender in the middle of a rotation sends two
SHORTEST_SECRET, LONGEST_SECRET = 24, 64  # bytes, according to the standard
_TIMESTAMP = re.compile(r"[0-9]{1,12}")


class TimestampError(Exception):
    """The timestamp is invalid, or too far from our clock."""


class SignatureError(Exception):
    """No signature was made with a secret that we know."""


@dataclass(frozen=True, slots=True)
class Signed:
    """The headers of a signed request."""

    id: str
    timestamp: str
    signatures: str


def check_timestamp(signed: Signed, *, now: datetime, tolerance: timedelta) -> None:
    """Raises TimestampError unless the request was signed within `tolerance` of our clock."""
    if not _TIMESTAMP.fullmatch(signed.timestamp):
        raise TimestampError
    if abs(now.timestamp() - int(signed.timestamp)) > tolerance.total_seconds():
        raise TimestampError


def check_signature(signed: Signed, body: bytes, *, secrets: Iterable[bytes]) -> None:
    """Raises SignatureError unless one of the signatures was made with one of the secrets for exactly this body."""
    given = signed.signatures.split(" ")
    if len(given) > MAX_SIGNATURES:
        raise SignatureError
    _one_is_right(given, [sign(secret, signed, body) for secret in secrets])


def check_body_signature(signature: str, body: bytes, *, secrets: Iterable[bytes]) -> None:
    """Checks one signature of the body alone, in base64, as Shopify and WooCommerce send it. Raises SignatureError."""
    _one_is_right([signature], [_base64_hmac(secret, body) for secret in secrets])


def _one_is_right(given: Iterable[str], right: Iterable[str]) -> None:
    # Bytes, because compare_digest raises an error for text beyond ASCII.
    theirs = [signature.encode(errors="replace") for signature in given]
    ours = [signature.encode() for signature in right]
    # All are compared, so that the time taken does not reveal which one matched.
    if not sum(hmac.compare_digest(mine, other) for mine in ours for other in theirs):
        raise SignatureError


def _base64_hmac(secret: bytes, content: bytes) -> str:
    return base64.b64encode(hmac.new(secret, content, hashlib.sha256).digest()).decode("ascii")


def sign(secret: bytes, signed: Signed, body: bytes) -> str:
    """Returns the signature of a request: `v1,` and 44 characters of base64."""
    content = f"{signed.id}.{signed.timestamp}.".encode(errors="replace") + body
    return f"{SCHEME},{_base64_hmac(secret, content)}"


def read_secret(text: str) -> bytes:
    """Returns the bytes of a `whsec_…` secret. Raises ValueError with a text for the person who entered it."""
    if not text.startswith(MARK):
        raise ValueError(f"A signing secret starts with {MARK}.")
    try:
        secret = base64.b64decode(text.removeprefix(MARK), validate=True)
    except (binascii.Error, ValueError):
        raise ValueError(f"The part after {MARK} is not valid base64. Copy the whole secret.") from None
    if not SHORTEST_SECRET <= len(secret) <= LONGEST_SECRET:
        raise ValueError(
            f"A signing secret has {SHORTEST_SECRET} to {LONGEST_SECRET} bytes. This one has {len(secret)}."
        )
    return secret


def write_secret(secret: bytes) -> str:
    return MARK + base64.b64encode(secret).decode("ascii")
