"""Creates and revokes the merchants' API keys ("feed keys") and the secrets with which they sign requests.

Guarantee: a new key or secret is shown once. Of a key only the SHA-256 is stored; a secret is stored encrypted, since
HMAC needs its text. To rotate either: create the second one, let the merchant change over, revoke the first.
"""

from __future__ import annotations

import hashlib
import secrets
from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.db.models import Q

from jobs.lib import webhook_signatures
from pricing.models import FeedKey, Merchant, SigningSecret
from security import encryption

Kind = SigningSecret.Kind
# wck_<prefix>_<secret>: the prefix finds the row and may be shown, the secret is 256 random bits in base64url.
KEY_PREFIX = "wck_"
_PREFIX_ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz"
_PREFIX_LENGTH = 8
SHORTEST_SHOP_SECRET, LONGEST_SHOP_SECRET = 16, 200  # characters; shop systems generate 32 or more


class TooManyKeysError(Exception):
    """The merchant has as many active keys as allowed; the message says what to do."""


def is_active(now: datetime) -> Q:
    """Returns the condition for keys, or signing secrets, that are valid at `now`."""
    return Q(revoked_at__isnull=True) & (Q(expires_at__isnull=True) | Q(expires_at__gt=now))


def has_merchant_with_credentials(now: datetime) -> bool:
    """Returns whether any merchant can send us prices: 1 query."""
    keys = FeedKey.objects.filter(is_active(now)).values("merchant").order_by()
    signing_secrets = SigningSecret.objects.filter(is_active(now)).values("merchant").order_by()
    return keys.union(signing_secrets, all=True).exists()


def check_key_limit(*, merchant: Merchant, now: datetime, kind: str | None = None) -> None:
    """Raises TooManyKeysError if the merchant has as many active keys as allowed, or signing secrets of this `kind`.

    Locks the merchant until the transaction ends, so that two people creating keys at once cannot both pass.
    """
    Merchant.objects.select_for_update(no_key=True).get(pk=merchant.pk)
    if kind is None:
        count = FeedKey.objects.filter(is_active(now), merchant=merchant).count()
        message = "{merchant} already has {count} active keys. Revoke an unused one, then create another."
    else:
        count = SigningSecret.objects.filter(is_active(now), merchant=merchant, kind=kind).count()
        message = "{merchant} already has {count} active signing secrets. Revoke an unused one, then create another."
    if count >= settings.FEED_MAX_LIVE_KEYS:
        raise TooManyKeysError(message.format(merchant=merchant.name, count=count))


@transaction.atomic
def create_key(
    *, merchant: Merchant, note: str, now: datetime, expires_at: datetime | None = None
) -> tuple[FeedKey, str]:
    """Creates a key and returns it with its text. Raises TooManyKeysError."""
    check_key_limit(merchant=merchant, now=now)
    prefix, secret = _new_prefix(), secrets.token_urlsafe(32)
    key = FeedKey.objects.create(
        merchant=merchant,
        prefix=prefix,
        secret_sha256=hashlib.sha256(secret.encode()).hexdigest(),
        note=note,
        expires_at=expires_at,
    )
    return key, f"{KEY_PREFIX}{prefix}_{secret}"


@transaction.atomic
def create_secret(
    *,
    merchant: Merchant,
    note: str,
    now: datetime,
    expires_at: datetime | None = None,
    text: str | None = None,
    kind: str = Kind.STANDARD,
) -> tuple[SigningSecret, str]:
    """Stores a signing secret and returns it with its text.

    `text` is a secret that the sender has created, as shop systems do; without it we create one. Raises
    TooManyKeysError, and ValueError for a text that is not a valid secret.
    """
    if text is None:
        text = webhook_signatures.write_secret(secrets.token_bytes(32))
    secret = read_secret(text, kind)
    check_key_limit(merchant=merchant, now=now, kind=kind)
    stored = SigningSecret.objects.create(
        merchant=merchant,
        kind=kind,
        prefix=_new_prefix(),
        sealed=encryption.seal(secret),
        note=note,
        expires_at=expires_at,
    )
    return stored, text


def read_secret(text: str, kind: str) -> bytes:
    """Returns the bytes to sign with. Shop systems use the text itself. Raises ValueError with a message for people."""
    if kind == Kind.STANDARD:
        return webhook_signatures.read_secret(text)
    if not SHORTEST_SHOP_SECRET <= len(text) <= LONGEST_SHOP_SECRET:
        raise ValueError(
            f"A secret has {SHORTEST_SHOP_SECRET} to {LONGEST_SHOP_SECRET} characters. This one has {len(text)}."
        )
    return text.encode()


def _new_prefix() -> str:
    """Returns a random name for a credential, independent of its secret."""
    return "".join(secrets.choice(_PREFIX_ALPHABET) for _ in range(_PREFIX_LENGTH))


def revoke(credential: FeedKey | SigningSecret, *, now: datetime) -> bool:
    """Revokes a key or secret at once. Returns False, and keeps the first time, if it was revoked before."""
    active = type(credential)._default_manager.filter(pk=credential.pk, revoked_at__isnull=True)
    return active.update(revoked_at=now) == 1


def describe_state(credential: FeedKey | SigningSecret, *, now: datetime) -> str:
    """Describes whether a key or signing secret is valid."""
    if credential.revoked_at:
        return f"revoked {credential.revoked_at:%Y-%m-%d %H:%M} UTC"
    if credential.expires_at and credential.expires_at <= now:
        return f"expired {credential.expires_at:%Y-%m-%d %H:%M} UTC"
    if credential.expires_at:
        return f"active until {credential.expires_at:%Y-%m-%d %H:%M} UTC"
    return "active"
