"""Authenticates merchants by API key or signature, and limits their requests per minute.

Guarantee: unknown, wrong, revoked and expired credentials are refused after the same work and with the same error.

Requests are counted in an UNLOGGED table, in a commit of their own: this needs no disk flush and includes refused
requests, and a crash of the database loses at most a minute. The minute is that of the database's clock.
"""

from __future__ import annotations

import hashlib
import hmac
import re
import secrets
from datetime import datetime
from urllib.parse import unquote_plus

import structlog
from django.conf import settings
from django.db import DEFAULT_DB_ALIAS
from django.http import HttpRequest

from jobs.lib import webhook_signatures
from jobs.lib.database import run
from pricing.feeds import fields, raw_requests
from pricing.feeds.credentials import KEY_PREFIX, is_active
from pricing.feeds.errors import FeedError
from pricing.models import Merchant, SigningSecret
from security import encryption

log = structlog.get_logger(__name__)

CHALLENGE = {"WWW-Authenticate": 'Bearer realm="winecellar feeds"'}
_KEY_HEADER = re.compile(r"(?i:bearer) +wck_(?P<prefix>[0-9a-z]{8})_(?P<secret>[A-Za-z0-9_-]{43})")
# Without a stored key or secret, the request is compared with one that nobody knows.
_UNKNOWN_SECRET = secrets.token_bytes(32)
_UNKNOWN_DIGEST = hashlib.sha256(_UNKNOWN_SECRET).hexdigest()
_MERCHANT_FIELDS = [field.attname for field in Merchant._meta.concrete_fields]
_MERCHANT_COLUMNS = [field.column for field in Merchant._meta.concrete_fields]


def _count_sql(merchant: str) -> str:
    """Returns the statement that counts a request of the merchant whose id this SQL selects, if it selects one."""
    return f"""
    INSERT INTO pricing_feedrate AS rate (merchant_id, minute, requests)
    SELECT merchant_id, date_trunc('minute', clock_timestamp()), 1 FROM ({merchant}) AS counted (merchant_id)
    ON CONFLICT (merchant_id) DO UPDATE SET
        requests = CASE WHEN rate.minute = excluded.minute THEN rate.requests + 1 ELSE 1 END,
        minute = excluded.minute
    RETURNING requests,
        greatest(1, ceil(extract(epoch FROM minute + interval '1 minute' - clock_timestamp())))::int AS seconds_left
    """  # noqa: S608 (both callers pass constants)


COUNT_REQUEST = _count_sql("SELECT %s")
# Finds a key with its merchant and, if the key is valid, counts the request. The server compares digests too, which
# reveals nothing: a digest does not help to find its secret.
AUTHENTICATE = f"""
WITH found AS MATERIALIZED (
    SELECT key.secret_sha256, key.revoked_at IS NULL AND (key.expires_at IS NULL OR key.expires_at > %(now)s) AS active,
           {", ".join(f"merchant.{name}" for name in _MERCHANT_COLUMNS)}
    FROM pricing_feedkey AS key JOIN pricing_merchant AS merchant ON merchant.id = key.merchant_id
    WHERE key.prefix = %(prefix)s
),
usage AS ({_count_sql("SELECT id FROM found WHERE active AND secret_sha256 = %(digest)s")})
SELECT found.secret_sha256, found.active, usage.requests, usage.seconds_left,
       {", ".join(f"found.{name}" for name in _MERCHANT_COLUMNS)}
FROM found LEFT JOIN usage ON true
"""  # noqa: S608 (the names are those of our own columns)


def authenticate(
    request: HttpRequest, merchant_id: str | None, length: int, now: datetime
) -> tuple[Merchant, str | None]:
    """Authenticates by API key or signature, and counts the request. `merchant_id` is the one in the URL, if any.

    Returns the merchant, and the id under which the request is signed. A key is checked before the body is read; a
    signature needs the body, and the merchant in the URL to know whose secrets to try.
    """
    if KEY_PREFIX in unquote_plus(request.META.get("QUERY_STRING", "")):
        message = (
            "Your key was in the URL, which ends up in logs. Ask us for a new one and send it in the Authorization "
            "header."
        )
        raise FeedError(401, "key_in_address", message, headers=CHALLENGE)
    if "HTTP_AUTHORIZATION" not in request.META and "HTTP_WEBHOOK_SIGNATURE" in request.META and merchant_id:
        return _authenticate_signature(request, merchant_id, length, now)
    merchant, usage = authenticate_key(request.META.get("HTTP_AUTHORIZATION"), now=now)
    if merchant_id not in (None, merchant.pk):
        raise FeedError(403, "forbidden_feed", "This key does not belong to the merchant in the URL.")
    _check_rate(merchant, *usage)
    return merchant, None


def authenticate_key(header: str | None, *, now: datetime) -> tuple[Merchant, tuple[int, int]]:
    """Returns the merchant whose key is in an Authorization header, and its usage of the rate. Raises FeedError."""
    if not header:
        message = (
            "Send your feed key in the header “Authorization: Bearer wck_…”, "
            "or sign the request and use the URL that ends with your merchant ID."
        )
        raise FeedError(401, "missing_credentials", message, headers=CHALLENGE)
    found = _KEY_HEADER.fullmatch(header)
    if found is None:
        raise _invalid_key("")
    digest = hashlib.sha256(found["secret"].encode()).hexdigest()
    row = run(AUTHENTICATE, {"now": now, "prefix": found["prefix"], "digest": digest}).fetchone()
    secret_sha256, is_valid, requests, seconds_left, *columns = row or (_UNKNOWN_DIGEST, False, 0, 0)
    is_same = hmac.compare_digest(digest, secret_sha256)
    if not (is_same and is_valid):
        raise _invalid_key(found["prefix"])
    return Merchant.from_db(DEFAULT_DB_ALIAS, _MERCHANT_FIELDS, columns), (requests, seconds_left)


def _invalid_key(prefix: str) -> FeedError:
    """Creates the error for any key that is not valid. Only the log says which key it was."""
    log.info("feed.invalid_credentials", key_prefix=prefix)
    headers = {"WWW-Authenticate": f'{CHALLENGE["WWW-Authenticate"]}, error="invalid_token"'}
    return FeedError(
        401,
        "invalid_credentials",
        "This key is wrong, expired or revoked. Check that you copied all of it.",
        headers=headers,
    )


def _authenticate_signature(request: HttpRequest, merchant_id: str, length: int, now: datetime) -> tuple[Merchant, str]:
    """Authenticates a request that is signed by Standard Webhooks. Returns the merchant and the request's id."""
    signed = webhook_signatures.Signed(
        id=request.META.get("HTTP_WEBHOOK_ID", ""),
        timestamp=request.META.get("HTTP_WEBHOOK_TIMESTAMP", ""),
        signatures=request.META["HTTP_WEBHOOK_SIGNATURE"],
    )
    body = raw_requests.read_body(request, length)
    try:
        merchant = find_signer(merchant_id, signed, body, now=now)
    except webhook_signatures.TimestampError:
        minutes = settings.FEED_SIGNATURE_TOLERANCE.total_seconds() / 60
        message = f"webhook-timestamp must be the current Unix time in seconds, at most {minutes:g} minutes off."
        if not signed.timestamp:
            message = "The header webhook-timestamp is missing."
        raise FeedError(401, "stale_or_invalid_timestamp", message, headers=CHALLENGE) from None
    except webhook_signatures.SignatureError:
        log.info("feed.invalid_signature", merchant_id=merchant_id)
        message = "The signature does not match. Sign “id.timestamp.body” with the exact bytes of the body."
        if not signed.id:
            message = "The header webhook-id is missing."
        raise FeedError(401, "invalid_credentials", message, headers=CHALLENGE) from None
    _check_rate(merchant, *run(COUNT_REQUEST, [merchant.pk]).fetchone())
    fields.check_present(signed.id or None, "webhook-id", "invalid_event_id")
    return merchant, fields.check_delivery_id(signed.id, "webhook-id")


def authenticate_shop(
    request: HttpRequest, *, system: str, header: str, merchant_id: str, body: bytes, now: datetime
) -> Merchant:
    """Authenticates the merchant in the URL by their shop system's signature in `header`, and counts the request."""
    signature = request.headers.get(header)
    if not signature:
        raise FeedError(401, "missing_credentials", f"The header {header} is missing.", headers=CHALLENGE)
    try:
        merchant = find_signer(merchant_id, signature, body, kind=system, now=now)
    except webhook_signatures.SignatureError:
        log.info("feed.invalid_signature", merchant_id=merchant_id)
        message = "The signature does not match the request body. Check the signing secret."
        raise FeedError(401, "invalid_credentials", message, headers=CHALLENGE) from None
    _check_rate(merchant, *run(COUNT_REQUEST, [merchant.pk]).fetchone())
    return merchant


def find_signer(
    merchant_id: str,
    signature: webhook_signatures.Signed | str,
    body: bytes,
    *,
    now: datetime,
    kind: str = SigningSecret.Kind.STANDARD,
) -> Merchant:
    """Returns the merchant if one of their active secrets of this kind has signed the body, and recently.

    Shop systems sign only the body, and send the signature alone. Raises webhook_signatures.SignatureError, or
    TimestampError.
    """
    if isinstance(signature, webhook_signatures.Signed):
        webhook_signatures.check_timestamp(signature, now=now, tolerance=settings.FEED_SIGNATURE_TOLERANCE)
    rows = SigningSecret.objects.filter(is_active(now), merchant_id=merchant_id, kind=kind).select_related("merchant")
    readable = [(row.merchant, secret) for row in rows if (secret := _unseal(row)) is not None]
    active = [secret for _, secret in readable] or [_UNKNOWN_SECRET]
    if isinstance(signature, webhook_signatures.Signed):
        webhook_signatures.check_signature(signature, body, secrets=active)
    else:
        webhook_signatures.check_body_signature(signature, body, secrets=active)
    if not readable:  # the signature matched the unknown secret, which cannot happen
        raise webhook_signatures.SignatureError
    return readable[0][0]


def _unseal(secret: SigningSecret) -> bytes | None:
    try:
        return encryption.unseal(secret.sealed)
    except encryption.UnreadableError:
        log.exception("feed.secret_unreadable", prefix=secret.prefix, merchant_id=secret.merchant_id)
        return None


def _check_rate(merchant: Merchant, requests: int, seconds_left: int) -> None:
    """Raises FeedError 429 above FEED_REQUESTS_PER_MINUTE, with the seconds until the minute ends."""
    structlog.contextvars.bind_contextvars(merchant_id=merchant.pk)
    if requests > settings.FEED_REQUESTS_PER_MINUTE:
        raise FeedError(
            429,
            "rate_limited",
            f"Too many requests. Send at most {settings.FEED_REQUESTS_PER_MINUTE:,} per minute, with several prices in "
            "each.",
            headers={"Retry-After": str(seconds_left)},
        )
