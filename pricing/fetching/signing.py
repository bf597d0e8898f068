"""Signs a public site's requests to shops with Web Bot Auth, and keeps its key. views.py publishes the public half."""

from __future__ import annotations

import base64
import secrets
from contextlib import suppress
from datetime import timedelta
from urllib.parse import SplitResult, urlsplit

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from django.conf import settings
from django.utils import timezone
from http_message_signatures import HTTPMessageSignaturesException

from pricing.fetching.addresses import to_ascii
from pricing.models import BotKey
from security import safe_http, web_bot_auth
from security.encryption import UnreadableError, reseal, seal, unseal

LIFETIME = timedelta(minutes=5)  # of a request's signature; it allows for clocks that differ
NONCE_BYTES = 64  # the size that Cloudflare's library expects
HOME_DOMAINS = (".localhost", ".local", ".lan", ".home", ".home.arpa", ".internal", ".localdomain", ".fritz.box")


def public_origin() -> str | None:
    """Returns the site's origin if shops can fetch our key there: by HTTPS, from the internet."""
    site = urlsplit(to_ascii(settings.SITE_URL))
    if site.scheme != "https" or not _is_public(site.hostname or ""):
        return None
    return f"https://{site.netloc.lower().removesuffix(':443')}"


def _is_public(host: str) -> bool:
    try:
        return safe_http.is_public(host)
    except ValueError:  # a name
        return "." in host and not host.endswith(HOME_DOMAINS)


def signature_headers(url: SplitResult) -> dict[str, str]:
    """Returns the headers that sign a request, or none for a site at home."""
    agent = public_origin()
    if agent is None:
        return {}
    now = timezone.now()
    try:
        return web_bot_auth.sign_request(
            load_key(),
            origin=f"{url.scheme}://{url.netloc}",
            agent=agent,
            created=now,
            expires=now + LIFETIME,
            nonce=base64.b64encode(secrets.token_bytes(NONCE_BYTES)).decode(),
        )
    except HTTPMessageSignaturesException:  # The host name is not valid, which the request will report.
        return {}


def load_key() -> Ed25519PrivateKey:
    """Returns the oldest key that SECRET_KEY can decrypt. Makes one if there is none."""
    for sealed in BotKey.objects.order_by("pk").values_list("sealed", flat=True):
        with suppress(UnreadableError):
            return Ed25519PrivateKey.from_private_bytes(unseal(sealed))
    key = Ed25519PrivateKey.generate()
    BotKey.objects.create(sealed=seal(key.private_bytes_raw()))
    return key


def reseal_keys() -> None:
    """Encrypts the keys with the current SECRET_KEY. An unreadable one stays, in case its SECRET_KEY returns."""
    for row in BotKey.objects.all():
        with suppress(UnreadableError):
            BotKey.objects.filter(pk=row.pk).update(sealed=reseal(row.sealed))
