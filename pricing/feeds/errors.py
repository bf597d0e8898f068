"""Defines the errors of the feeds: the exception, and the list of all codes with their meaning.

Every error has the body `{"error": {"code", "message", "field", "request_id"}}`: `code` is for programs and never
changes its meaning, `message` is for people, `field` names item and field, such as `observations[3].price`, or is null.
The API reference uses the texts of ERROR_CODES; a test compares it with every FeedError in the source.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple

from django.conf import settings
from django.http import JsonResponse

NO_HEADERS: Mapping[str, str] = MappingProxyType({})


class FeedError(Exception):
    """The request is refused and nothing of it is stored. Messages never repeat what the sender wrote."""

    def __init__(
        self, status: int, code: str, message: str, *, field: str | None = None, headers: Mapping[str, str] = NO_HEADERS
    ) -> None:
        super().__init__(f"{code} at {field}: {message}" if field else f"{code}: {message}")
        self.status = status
        self.code = code
        self.message = message
        self.field = field
        self.headers = headers

    def as_response(self, request_id: str) -> JsonResponse:
        error = {"code": self.code, "message": self.message, "field": self.field, "request_id": request_id}
        headers = {**self.headers, "Cache-Control": "no-store"}
        return JsonResponse({"error": error}, status=self.status, headers=headers)


def unavailable(*, retry_after: int) -> FeedError:
    """Creates the 503 that asks the sender to repeat the request. It does not reveal the cause."""
    return FeedError(
        503,
        "unavailable",
        "We cannot accept prices right now. Send the same request again later.",
        headers={"Retry-After": str(retry_after)},
    )


_CLOCK_TOLERANCE = f"{settings.FEED_CLOCK_TOLERANCE.total_seconds() / 60:g} minutes"
_SIGNATURE_TOLERANCE = f"{settings.FEED_SIGNATURE_TOLERANCE.total_seconds() / 60:g} minutes"


class ErrorCode(NamedTuple):
    status: int
    meaning: str


ERROR_CODES: dict[str, ErrorCode] = {
    "invalid_length": ErrorCode(400, "`Content-Length` is not a number"),
    "incomplete_body": ErrorCode(400, "the body is shorter than its `Content-Length`, or arrived too slowly"),
    "invalid_encoding": ErrorCode(400, "the body is not UTF-8, or starts with a byte order mark"),
    "invalid_json": ErrorCode(
        400, "the body is not JSON; the message says where. `NaN`, comments and trailing commas are not JSON"
    ),
    "duplicate_key": ErrorCode(400, "an object has the same key twice"),
    "too_deep": ErrorCode(400, f"nested deeper than {settings.FEED_MAX_DEPTH} levels"),
    "missing_credentials": ErrorCode(
        401, "the `Authorization` header is missing; a signed request needs your merchant ID in its URL"
    ),
    "invalid_credentials": ErrorCode(401, "the key is wrong, revoked or expired, or no signature matches"),
    "stale_or_invalid_timestamp": ErrorCode(
        401, f"`webhook-timestamp` is not a number, or more than {_SIGNATURE_TOLERANCE} away from our clock"
    ),
    "key_in_address": ErrorCode(401, "the URL contains a key, which ends up in logs; ask us for a new key"),
    "https_required": ErrorCode(403, "the request came over plain http; ask us for a new key"),
    "forbidden_feed": ErrorCode(403, "the merchant ID in the body or URL does not belong to this key"),
    "unknown_file": ErrorCode(404, "you have not sent a file with this ID, or its report has been deleted"),
    "method_not_allowed": ErrorCode(405, "the URL does not accept this method; `Allow` lists those it does"),
    "id_conflict": ErrorCode(409, "this ID was already used for a different request"),
    "length_required": ErrorCode(411, "`Content-Length` is missing; chunked bodies are not accepted"),
    "payload_too_large": ErrorCode(
        413,
        f"more than {settings.FEED_MAX_BODY_BYTES:,} bytes (a catalogue file: {settings.CATALOGUE_MAX_BYTES:,}); "
        "the connection is closed without reading them",
    ),
    "batch_too_large": ErrorCode(413, f"more than {settings.FEED_MAX_BATCH:,} observations"),
    "unsupported_media_type": ErrorCode(
        415, "the `Content-Type` is not accepted here, the text is not UTF-8, or the body is compressed"
    ),
    "expected_object": ErrorCode(422, "the body, an observation or an event is not an object"),
    "invalid_observations": ErrorCode(
        422, "`observations` is empty, not a list, or combined with a single observation"
    ),
    "invalid_product": ErrorCode(
        422,
        "only under `unreadable`: a shop's product has no ID, or a field of the wrong type; `field` names it",
    ),
    "invalid_cloudevent": ErrorCode(422, "an attribute of the event is missing or wrong; `field` names it"),
    "invalid_wine_id": ErrorCode(422, "the wine ID is missing or malformed"),
    "unknown_wine": ErrorCode(422, "we do not list the wines named in the message"),
    "invalid_name": ErrorCode(422, "a catalogue file's `name` is too long or not printable"),
    "invalid_price": ErrorCode(422, "the price is missing, 0 or not written like `1600.00`"),
    "invalid_currency": ErrorCode(422, "the currency is missing or not a current ISO 4217 code"),
    "invalid_terms": ErrorCode(422, "a field of `terms` has a value that we do not know"),
    "invalid_tax": ErrorCode(422, "`tax` is neither `included` nor `excluded`"),
    "invalid_withdrawn": ErrorCode(422, "`withdrawn` is neither true nor false, or comes with a price"),
    "invalid_time": ErrorCode(422, "the time is missing, or not RFC 3339 with an offset"),
    "time_out_of_range": ErrorCode(
        422, f"the time is more than {_CLOCK_TOLERANCE} ahead of our clock, or before {settings.FEED_EARLIEST}"
    ),
    "invalid_event_id": ErrorCode(
        422,
        "the `Idempotency-Key`, `webhook-id`, `delivery_id` or event `id` is missing, too long or not printable",
    ),
    "forbidden_character": ErrorCode(422, "a text contains NUL or half a surrogate pair"),
    "rate_limited": ErrorCode(
        429,
        f"more than {settings.FEED_REQUESTS_PER_MINUTE:,} requests in a minute; wait for `Retry-After` seconds, or"
        " send several prices in one",
    ),
    "unavailable": ErrorCode(
        503, "we cannot accept prices right now; send the same request again after `Retry-After` seconds"
    ),
}

# For a shop's signed webhook these are not errors: the answer is 202 and names them under `unreadable`.
UNREADABLE_CODES = (
    *("invalid_encoding", "invalid_json", "duplicate_key", "too_deep", "expected_object"),
    *("invalid_product", "invalid_price", "invalid_time", "time_out_of_range", "batch_too_large"),
    *("unsupported_media_type", "invalid_event_id"),
)

# The most frequent errors and how to fix them, for the merchant guide.
COMMON_ERRORS = {
    "missing_credentials": "Send the header `Authorization: Bearer wck_…` with your key.",
    "invalid_credentials": "Check that you copied the whole key. If you lost it, ask us for a new one.",
    "unknown_wine": "We do not list the wines named in the message. Leave them out and send the rest.",
    "invalid_price": "Write `1600.00`: no currency sign and no thousands separator. Leave out wines without a price.",
    "invalid_currency": "Use three capital letters, such as `EUR`.",
    "invalid_time": "Write the time with its time zone, such as `2026-03-14T09:12:04Z`.",
    "time_out_of_range": "Your clock is ahead. Set it, or send the current time.",
    "invalid_json": "The message says where the JSON breaks. Let a JSON library write it.",
    "unsupported_media_type": "Send the header `Content-Type: application/json`.",
    "payload_too_large": f"Send at most {settings.FEED_MAX_BATCH:,} prices at once, or the whole list as a file.",
}
