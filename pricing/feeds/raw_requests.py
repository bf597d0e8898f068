"""Reads the raw bodies of merchants' requests, and stores them so that a corrected adapter can parse them again.

Guarantee: a body is committed together with what was made of it, bounded in size and time, and without credentials:
only headers that describe the body are kept.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from django.conf import settings
from django.db.models.fields.json import KT
from django.http.request import HttpRequest, RawPostDataException, UnreadablePostError

from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.lib.database import execute, run
from jobs.messages import dumps, replace_unstorable
from jobs.models import DeadLetter
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from pricing.feeds.errors import FeedError
from pricing.models import Merchant, RawBody

ATTRIBUTE = "raw_body"  # of events: the id of the body that they were made from
ROWS_AT_ONCE = 5_000
LONGEST_HEADER = 500
_HEADERS = frozenset(
    {"content-type", "idempotency-key", "traceparent", "user-agent", "webhook-id", "webhook-timestamp"}
)
_PREFIXES = ("ce-", "x-shopify-", "x-wc-webhook-")
_SECRET_HEADER = re.compile(r"hmac|signature|secret|token|authorization")
# Our keys and secrets, wherever a merchant has put them, and JSON fields whose names suggest a secret.
_SECRET = re.compile(r"(wck_[0-9a-f]{1,12}_|whsec_)[A-Za-z0-9+/=_-]+")
_NAMED_SECRET = re.compile(
    r'("[^"\\]{0,40}(?:secret|password|token|authorization|api_?key)[^"\\]{0,40}"\s*:\s*)"(?:[^"\\]|\\.)*"',
    re.IGNORECASE,
)
MASK = "••••"

INSERT = """
INSERT INTO pricing_rawbody (merchant_id, source, headers, body, size, received_at)
VALUES (%(merchant)s::text, %(source)s, %(headers)s::jsonb, %(body)s, %(size)s, %(received_at)s) RETURNING id
"""
DELETE_OLD = """
DELETE FROM pricing_rawbody WHERE id = ANY(ARRAY(
    SELECT id FROM pricing_rawbody WHERE received_at < %(before)s AND id::text <> ALL (%(needed)s::text[])
    ORDER BY received_at LIMIT %(limit)s))
"""


@dataclass(frozen=True, slots=True)
class FeedRequest:
    """A request from an authenticated merchant. Header names are in lower case.

    `source` is `price-changes` or the name of a shop system; `attributes` go with every event made from the request.
    """

    merchant: Merchant
    source: str
    headers: Mapping[str, str]
    body: bytes
    received_at: datetime
    attributes: dict[str, str] = field(default_factory=dict)


def read_body(request: HttpRequest, length: int) -> bytes:
    """Returns the whole body. Raises FeedError if the sender disconnected or was too slow."""
    try:
        body = request.body
    except (UnreadablePostError, RawPostDataException):  # the second if it was tried before
        body = b""
    if len(body) != length:
        raise FeedError(400, "incomplete_body", "The body is shorter than its Content-Length. Send the request again.")
    return body


def save_body(request: FeedRequest) -> dict[str, str]:
    """Stores up to FEED_RAW_BODY_BYTES of the body. Returns the attribute that links events to it."""
    [body_id] = run(INSERT, insert_parameters(request)).fetchone()
    return {ATTRIBUTE: str(body_id)}


def insert_parameters(request: FeedRequest) -> dict[str, Any]:
    headers = {  # which may contain any bytes
        name: replace_unstorable(mask_secrets(value[:LONGEST_HEADER]))
        for name, value in request.headers.items()
        if (name in _HEADERS or name.startswith(_PREFIXES)) and not _SECRET_HEADER.search(name)
    }
    return {
        "merchant": request.merchant.pk,
        "source": request.source,
        "headers": dumps(headers),
        "body": request.body[: settings.FEED_RAW_BODY_BYTES],
        "size": len(request.body),
        "received_at": request.received_at,
    }


def delete_old_bodies(run: Run) -> None:
    """Deletes bodies older than FEED_RAW_BODY_RETENTION, except those of dead letters. A scheduled job.

    Downtimes do not count, since a message that has waited through one can still become a dead letter.
    """
    before = read_downtimes().before(database.now(), settings.FEED_RAW_BODY_RETENTION)
    body_ids = DeadLetter.objects.order_by().values_list(KT(f"attributes__{ATTRIBUTE}"), flat=True).distinct()
    needed = [body_id for body_id in body_ids if body_id is not None]
    parameters = {"before": before, "needed": needed, "limit": ROWS_AT_ONCE}
    Chunks(run).repeat(lambda: execute(DELETE_OLD, parameters), of="raw bodies removed")


def masked_body(raw: RawBody) -> str:
    """Returns the body as text for people, with secrets masked."""
    return mask_secrets(bytes(raw.body).decode(errors="replace"))


def mask_secrets(text: str) -> str:
    """Masks whatever looks like a secret."""
    text = _SECRET.sub(rf"\1{MASK}", text)
    return _NAMED_SECRET.sub(rf'\1"{MASK}"', text)
