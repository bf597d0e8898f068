"""The addresses to which merchants and their shop systems send prices.

Guarantee: 202 is sent only after everything in the request is committed, and any bad request gets a 4xx that names what
is wrong, never a 500. Checked in this order:

transport → method → length → size → credentials → rate → media type → UTF-8 → JSON → schema → meaning → database
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from datetime import datetime

import structlog
from django.conf import settings
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.http.request import UnreadablePostError
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.csrf import csrf_exempt

from pricing.catalogues import files, report
from pricing.events import parse_time
from pricing.feeds import formats, http, intake
from pricing.feeds.authentication import authenticate, authenticate_shop
from pricing.feeds.errors import FeedError
from pricing.feeds.idempotency import Answer
from pricing.feeds.raw_requests import FeedRequest
from pricing.feeds.shops import intake as shops_intake
from pricing.feeds.shops import woocommerce
from pricing.feeds.shops.common import ShopUpdate, UnknownTopicError
from pricing.models import CatalogueFile, SigningSecret

log = structlog.get_logger(__name__)


@http.feed_view("POST")
def price_changes(request: HttpRequest, merchant_id: str | None = None) -> Answer:
    """POST /feeds/v1/price-changes: one price observation or several, in any format of formats.py."""
    now = timezone.now()
    length = http.check_length(request)
    lookup = intake.guess_lookup(request, length)
    merchant, webhook_id, offer = authenticate(request, merchant_id, length, now, lookup)
    headers = http.get_headers(request)
    media_type = http.check_media_type(request, headers)
    feed_request = FeedRequest(
        merchant=merchant,
        source="price-changes",
        headers=headers,
        body=http.read_body(request, length),
        received_at=now,
        attributes={"request_id": http.get_request_id(request)},
        prefetched=(lookup, offer) if lookup and offer else None,
    )
    batches = formats.read(media_type, headers, feed_request.body, merchant_id=merchant.pk, now=now)
    # A request-level id takes precedence over the ids in the body.
    key = request.META.get("HTTP_IDEMPOTENCY_KEY")
    request_key = webhook_id if key is None else formats.check_delivery_id(key, "Idempotency-Key")
    if request_key is not None and batches:
        batches = [formats.merge(batches, key=request_key)]
    answer = intake.take(feed_request, batches)
    counts = {"observations": answer["accepted"], "events": len(answer["event_ids"])}
    log.info("feed.accepted", duplicate=answer["duplicate"], **counts)
    return answer


# --- Webhooks of shop systems -----------------------------------------------------------------------------------


@csrf_exempt  # called by machines; there is no cookie to abuse
def shop_webhook(request: HttpRequest, system: str, merchant_id: str) -> HttpResponse:
    """POST /feeds/v1/shopify/<merchant> and /feeds/v1/woocommerce/<merchant>: a webhook about a product.

    It is taken once, however often the shop system repeats it. One that is signed and cannot be read is answered with
    202 too, since the shop system would only send it again and then switch the webhook off; it becomes a dead letter.
    """
    if system == SigningSecret.Kind.WOOCOMMERCE and _is_ping(request):
        return JsonResponse({}, status=200)  # reveals nothing, since the ping is not signed
    return _take_webhook(request, system, merchant_id)


def _is_ping(request: HttpRequest) -> bool:
    if request.method != "POST" or request.content_type != "application/x-www-form-urlencoded":
        return False
    if len(request.META.get("CONTENT_LENGTH", "")) > len("99"):
        return False
    try:
        return bool(woocommerce.PING.fullmatch(request.body))
    except UnreadablePostError:
        return False


@http.feed_view("POST")
def _take_webhook(request: HttpRequest, system: str, merchant_id: str) -> Answer:
    adapter = shops_intake.SYSTEMS[system]
    now = timezone.now()
    body = http.read_body(request, http.check_length(request))
    merchant = authenticate_shop(
        request, system=system, header=adapter.SIGNATURE, merchant_id=merchant_id, body=body, now=now
    )
    headers = http.get_headers(request)
    delivery_id = headers.get(adapter.DELIVERY, "")
    shop_request = FeedRequest(merchant, system, headers, body, now, {"request_id": http.get_request_id(request)})
    update: ShopUpdate | FeedError
    try:
        adapter.check_topic(headers)
        http.check_media_type(request, headers, allowed=(formats.JSON,))
        shop_request.attributes["merchant_delivery_id"] = formats.check_delivery_id(delivery_id, adapter.DELIVERY)
        update = shops_intake.read(shop_request)
    except UnknownTopicError:
        return shops_intake.ignore(shop_request, headers.get(adapter.TOPIC, ""))
    except FeedError as error:
        update = error
    # WooCommerce gives the same id to everything that a webhook sends within a second, so the body is part of the key.
    key = f"{system}:" + hashlib.sha256(delivery_id.encode() + b"\n" + body).hexdigest()
    answer = shops_intake.take(shop_request, update, key=key)
    log.info("feed.accepted", duplicate=answer["duplicate"], observations=answer["accepted"])
    return answer


# --- Catalogue files --------------------------------------------------------------------------------------------

FILE_MEDIA_TYPES = (
    *("text/csv", "text/tab-separated-values", "text/plain", "application/xml", "text/xml", "application/rss+xml"),
    *("application/atom+xml", "application/gzip", "application/x-gzip", "application/octet-stream"),
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
)
LONGEST_FILE_NAME = 200


@http.feed_view("PUT", "POST")
def upload_catalogue(request: HttpRequest) -> Answer:
    """PUT or POST /feeds/v1/catalogues: stores a whole file and has it imported."""
    now = timezone.now()
    length = http.check_length(request, limit=settings.CATALOGUE_MAX_BYTES)
    merchant, *_ = authenticate(request, None, length, now)
    http.check_media_type(request, {}, allowed=FILE_MEDIA_TYPES, any_charset=True)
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


@http.feed_view("GET", "HEAD", status=200)
def catalogue_report(request: HttpRequest, file_id: str) -> Answer:
    """GET /feeds/v1/catalogues/<id>: the report of a file, so far."""
    merchant, *_ = authenticate(request, None, 0, timezone.now())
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
