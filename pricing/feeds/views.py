"""Serves the endpoints to which merchants and their shop systems send prices.

Guarantee: 202 is sent only after everything in the request is committed, and any bad request gets a 4xx that names what
is wrong, never a 500. Checked in this order:

transport → method → length → size → credentials → rate → media type → UTF-8 → JSON → schema → meaning → database
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import wraps
from typing import Any

import structlog
from django.conf import settings
from django.db import Error as DatabaseError
from django.db import connection
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.http.request import UnreadablePostError
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.csrf import csrf_exempt

from jobs.lib.database import connection_is_lost, is_locked, is_unavailable, outage
from pricing.catalogues import files, report
from pricing.events import parse_time
from pricing.feeds import cloudevents, fields, formats, intake, observations, raw_requests
from pricing.feeds.authentication import authenticate, authenticate_shop
from pricing.feeds.errors import FeedError, unavailable
from pricing.feeds.idempotency import Answer
from pricing.feeds.raw_requests import FeedRequest
from pricing.feeds.shops import intake as shops_intake
from pricing.feeds.shops import woocommerce
from pricing.feeds.shops.common import ShopUpdate, UnknownTopicError
from pricing.models import CatalogueFile, SigningSecret

log = structlog.get_logger(__name__)

MAX_LENGTH_DIGITS = 12  # a longer Content-Length is refused without converting it
RETRY_SOON_SECONDS, RETRY_LATER_SECONDS = 1, 5


def feed_view(*methods: str, status: int = 202) -> Callable[[Callable[..., Answer]], Callable[..., HttpResponse]]:
    """Turns a function that returns an answer into a view that accepts these methods.

    FeedErrors become responses, and 503 if the database is unavailable. Guarantee: 202 is sent only after the function
    has returned, and so has committed.
    """

    def decorate(answer_request: Callable[..., Answer]) -> Callable[..., HttpResponse]:
        @csrf_exempt  # called by machines with a key or a signature; there is no cookie to abuse
        @wraps(answer_request)
        def view(request: HttpRequest, *args: Any, **kwargs: Any) -> HttpResponse:
            request_id = _request_id(request)
            with structlog.contextvars.bound_contextvars(merchant_id=None):
                try:
                    _check_transport_and_method(request, methods)
                    answer = answer_request(request, *args, **kwargs)
                except FeedError as error:
                    log.info("feed.refused", status=error.status, code=error.code, field=error.field)
                    return error.as_response(request_id)
                except DatabaseError as error:
                    if not is_unavailable(error):
                        raise
                    outage.failed("web", error)
                    if connection_is_lost(error):
                        connection.close()  # outside a transaction Django does not notice
                    wait = RETRY_SOON_SECONDS if is_locked(error) else RETRY_LATER_SECONDS
                    return unavailable(retry_after=wait).as_response(request_id)
            return JsonResponse(
                {**answer, "request_id": request_id}, status=status, headers={"Cache-Control": "no-store"}
            )

        return view

    return decorate


# --- Prices ---------------------------------------------------------------------------------------------------


@feed_view("POST")
def price_changes(request: HttpRequest, merchant_id: str | None = None) -> Answer:
    """Accepts one price observation or several, in any format of formats.py."""
    now = timezone.now()
    length = _check_length(request)
    merchant, webhook_id = authenticate(request, merchant_id, length, now)
    headers = _headers(request)
    media_type = _check_media_type(request, headers)
    feed_request = FeedRequest(
        merchant=merchant,
        source="price-changes",
        headers=headers,
        body=raw_requests.read_body(request, length),
        received_at=now,
        attributes={"request_id": _request_id(request)},
    )
    batches = formats.read(media_type, headers, feed_request.body, merchant_id=merchant.pk, now=now)
    # A request-level id takes precedence over the ids in the body.
    key = request.META.get("HTTP_IDEMPOTENCY_KEY")
    request_key = webhook_id if key is None else fields.check_delivery_id(key, "Idempotency-Key")
    if request_key is not None and batches:
        batches = [observations.merge(batches, key=request_key)]
    answer = intake.accept(feed_request, batches)
    counts = {"observations": answer["accepted"], "events": len(answer["event_ids"])}
    log.info("feed.accepted", duplicate=answer["duplicate"], **counts)
    return answer


# --- Webhooks of shop systems -----------------------------------------------------------------------------------


@csrf_exempt  # called by machines; there is no cookie to abuse
def shop_webhook(request: HttpRequest, system: str, merchant_id: str) -> HttpResponse:
    """Accepts a product webhook from Shopify or WooCommerce.

    It is recorded once, however often the shop system repeats it. A signed webhook that cannot be read gets a
    202 too, since the shop system would only send it again and then switch the webhook off; it becomes a dead letter.
    """
    if system == SigningSecret.Kind.WOOCOMMERCE and _is_ping(request):
        return JsonResponse({}, status=200)  # reveals nothing, since the ping is not signed
    return _accept_webhook(request, system, merchant_id)


def _is_ping(request: HttpRequest) -> bool:
    if request.method != "POST" or request.content_type != "application/x-www-form-urlencoded":
        return False
    if len(request.META.get("CONTENT_LENGTH", "")) > len("99"):
        return False
    try:
        return bool(woocommerce.PING.fullmatch(request.body))
    except UnreadablePostError:
        return False


@feed_view("POST")
def _accept_webhook(request: HttpRequest, system: str, merchant_id: str) -> Answer:
    adapter = shops_intake.SYSTEMS[system]
    now = timezone.now()
    body = raw_requests.read_body(request, _check_length(request))
    merchant = authenticate_shop(
        request, system=system, header=adapter.SIGNATURE, merchant_id=merchant_id, body=body, now=now
    )
    headers = _headers(request)
    delivery_id = headers.get(adapter.DELIVERY, "")
    shop_request = FeedRequest(merchant, system, headers, body, now, {"request_id": _request_id(request)})
    update: ShopUpdate | FeedError
    try:
        adapter.check_topic(headers)
        _check_media_type(request, headers, allowed=(observations.JSON,))
        shop_request.attributes["merchant_delivery_id"] = fields.check_delivery_id(delivery_id, adapter.DELIVERY)
        update = shops_intake.read(shop_request)
    except UnknownTopicError:
        return shops_intake.ignore(shop_request, headers.get(adapter.TOPIC, ""))
    except FeedError as error:
        update = error
    # WooCommerce gives the same id to everything that a webhook sends within a second, so the body is part of the key.
    key = f"{system}:" + hashlib.sha256(delivery_id.encode() + b"\n" + body).hexdigest()
    answer = shops_intake.accept(shop_request, update, key=key)
    log.info("feed.accepted", duplicate=answer["duplicate"], observations=answer["accepted"])
    return answer


# --- Catalogue files --------------------------------------------------------------------------------------------

FILE_MEDIA_TYPES = (
    *("text/csv", "text/tab-separated-values", "text/plain", "application/xml", "text/xml", "application/rss+xml"),
    *("application/atom+xml", "application/gzip", "application/x-gzip", "application/octet-stream"),
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
)
LONGEST_FILE_NAME = 200


@feed_view("PUT", "POST")
def upload_catalogue(request: HttpRequest) -> Answer:
    """Stores a catalogue file and queues its import."""
    now = timezone.now()
    length = _check_length(request, limit=settings.CATALOGUE_MAX_BYTES)
    merchant, _ = authenticate(request, None, length, now)
    _check_media_type(request, {}, allowed=FILE_MEDIA_TYPES, any_charset=True)
    file = files.receive(
        merchant=merchant,
        name=_file_name(request),
        data=_read_chunks(request, length),
        as_of=_prices_at(request, now),
        send=True,
        by="feed key",
        now=now,
        charset=(request.content_params or {}).get("charset", ""),
    )
    report_url = request.build_absolute_uri(reverse("feed-catalogue", args=[file.pk]))
    return {"id": file.pk, "status": file.status, "sha256": file.sha256, "report": report_url}


@feed_view("GET", "HEAD", status=200)
def catalogue_report(request: HttpRequest, file_id: str) -> Answer:
    """Returns the current import report of a file."""
    merchant, _ = authenticate(request, None, 0, timezone.now())
    file = CatalogueFile.objects.filter(pk=int(file_id), merchant=merchant).first()
    if file is None:
        raise FeedError(404, "unknown_file", "There is no file with this ID, or its report has been deleted.")
    return report.as_json(file)


def _file_name(request: HttpRequest) -> str:
    name = request.GET.get("name", "").strip()
    if len(name) > LONGEST_FILE_NAME or not name.isprintable():
        message = f"Use a file name of at most {LONGEST_FILE_NAME} printable characters."
        raise FeedError(422, "invalid_name", message, field="name")
    return name or "catalogue"


def _prices_at(request: HttpRequest, now: datetime) -> datetime:
    """Returns the time of the prices; now, if the URL does not have it."""
    text = request.GET.get("as_of")
    if text is None:
        return now
    try:
        as_of = parse_time(text.replace(" ", "+"))  # a plus sign in a URL is a space
    except ValueError:
        message = "Write `as_of` with its time zone, such as 2030-05-17T09:30:00Z."
        raise FeedError(422, "invalid_time", message, field="as_of") from None
    if as_of > now + settings.FEED_CLOCK_TOLERANCE or as_of.year < settings.FEED_EARLIEST:
        raise FeedError(
            422, "time_out_of_range", f"`as_of` is in the future or before {settings.FEED_EARLIEST}.", field="as_of"
        )
    return as_of


def _read_chunks(request: HttpRequest, length: int) -> Iterator[bytes]:
    remaining = length
    while remaining:
        try:
            chunk = request.read(min(remaining, settings.CATALOGUE_PIECE_BYTES))
        except UnreadablePostError:
            chunk = b""
        if not chunk:
            raise FeedError(400, "incomplete_body", "The body is shorter than its Content-Length. Send the file again.")
        remaining -= len(chunk)
        yield chunk


# --- Headers: checked before the body is parsed ---------------------------------------------------------------


def _request_id(request: HttpRequest) -> str:
    return getattr(request, "request_id", "")


def _headers(request: HttpRequest) -> dict[str, str]:
    """Returns the headers by their names in lower case. Faster than `request.headers`, which finds them in any case."""
    return {
        name.removeprefix("HTTP_").replace("_", "-").lower(): value
        for name, value in request.META.items()
        if name.startswith("HTTP_") or name in ("CONTENT_TYPE", "CONTENT_LENGTH")
    }


def _check_transport_and_method(request: HttpRequest, methods: Sequence[str]) -> None:
    # A key that came over plain HTTP has been readable for others: a redirect would hide that.
    if settings.SECURE_SSL_REDIRECT and not request.is_secure():
        raise FeedError(403, "https_required", "Use https. Your key was sent unencrypted, so ask us for a new one.")
    if request.method not in methods:
        message = f"Use the method {' or '.join(methods)} for this URL."
        raise FeedError(405, "method_not_allowed", message, headers={"Allow": ", ".join(methods)})


def _check_length(request: HttpRequest, *, limit: int | None = None) -> int:
    """Returns the declared length of the body, at most `limit` bytes, or FEED_MAX_BODY_BYTES."""
    declared = request.META.get("CONTENT_LENGTH", "")
    if not declared or "HTTP_TRANSFER_ENCODING" in request.META:
        raise FeedError(411, "length_required", "Send the Content-Length header. Chunked bodies are not accepted.")
    if not (declared.isascii() and declared.isdigit()):
        raise FeedError(400, "invalid_length", "Content-Length is not a number.")
    limit = limit or settings.FEED_MAX_BODY_BYTES
    if len(declared) > MAX_LENGTH_DIGITS or int(declared) > limit:
        raise FeedError(413, "payload_too_large", f"The body is too large. Send at most {limit:,} bytes per request.")
    return int(declared)


def _check_media_type(
    request: HttpRequest,
    headers: Mapping[str, str],
    allowed: Sequence[str] = formats.MEDIA_TYPES,
    *,
    any_charset: bool = False,
) -> str:
    """Returns the media type of the body, which is one of those `allowed`. `headers` have lower-case names.

    The data of a binary CloudEvent may have any media type for JSON, such as `application/vnd.shop.price+json`.
    """
    media_type = checked = request.content_type or ""
    charset = (request.content_params or {}).get("charset", "utf-8").lower()
    is_compressed = request.META.get("HTTP_CONTENT_ENCODING", "identity").lower() != "identity"
    is_binary_event = cloudevents.is_binary_event(headers)
    if media_type not in formats.MEDIA_TYPES and is_binary_event and cloudevents.is_json_type(media_type):
        checked = observations.JSON
    if checked not in allowed or is_compressed or not (any_charset or charset in ("utf-8", "utf8")):
        message = (
            f"Use one of these content types, without Content-Encoding: {', '.join(allowed)}."
            if any_charset
            else f"Send {' or '.join(allowed)} as uncompressed UTF-8."
        )
        raise FeedError(415, "unsupported_media_type", message)
    if media_type == formats.NDJSON and is_binary_event:
        raise FeedError(
            415, "unsupported_media_type", f"Use the Content-Type {observations.JSON} for an event in binary mode."
        )
    return media_type
