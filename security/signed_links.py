"""Signs and verifies the data in all links that work without signing in.

People follow links from emails that are years old. So a link survives the replacement of SECRET_KEY: it is read with
each key in SECRET_KEY_FALLBACKS, and with the `old_keys` of a signer whose links never expire.
"""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from datetime import timedelta

from django.conf import settings
from django.core.signing import BadSignature, Signer, TimestampSigner, b62_decode, b64_encode


@dataclass(frozen=True)
class LinkSigner:
    """Signs the links of one purpose. `salt` and `separator` are part of each link that was sent: never change them.

    `lifetime`: how long a link works, if that is part of the link. `old_keys` returns results of `derive_key`.
    """

    salt: str
    separator: str = ":"
    lifetime: timedelta | None = None
    old_keys: Callable[[], Iterable[bytes]] = tuple

    def bound_to(self, row: str) -> LinkSigner:
        """Returns a signer whose links work for one row only. `row` is something that no other row has.

        Use it for each link that names a row by its number: after a restore, numbers are given out again.
        """
        return replace(self, salt=f"{self.salt} {row}") if row else self

    def sign(self, value: str) -> str:
        return self._signer().sign(value)

    def read(self, text: str) -> str | None:
        """Returns the signed value. None if we did not sign it, or if it has expired."""
        signer = self._signer()
        try:
            if isinstance(signer, TimestampSigner):
                return signer.unsign(text, max_age=self.lifetime)
            return signer.unsign(text)
        except BadSignature:
            return self._read_old(text)

    def derive_key(self, secret_key: str) -> bytes:
        """Returns the key that a SECRET_KEY gives this purpose. It signs and reads these links, and nothing else."""
        return hashlib.sha256(f"{self.salt}signer{secret_key}".encode()).digest()

    def _signer(self) -> Signer:
        # Made for each link, so that it has the keys of the settings.
        return (TimestampSigner if self.lifetime else Signer)(salt=self.salt, sep=self.separator)

    def _read_old(self, text: str) -> str | None:
        value, _, signature = text.rpartition(self.separator)
        for key in self.old_keys() if value else ():
            expected = b64_encode(hmac.new(key, value.encode(), hashlib.sha256).digest())
            if hmac.compare_digest(expected, signature.encode()):
                return value
        return None


def fallback_keys(signer: LinkSigner) -> list[bytes]:
    """Returns a signer's keys from SECRET_KEYs that are being replaced, except those that anybody knows."""
    secret_keys = [key for key in settings.SECRET_KEY_FALLBACKS if key not in settings.DECRYPTION_ONLY_KEYS]
    return [signer.derive_key(secret_key) for secret_key in secret_keys]


def signed_at(text: str) -> int:
    """Returns the Unix time in a valid link of Django's TimestampSigner."""
    return b62_decode(text.split(":")[-2])
