"""Serves the endpoint for the webhooks of shop systems."""

from __future__ import annotations

import hashlib

import structlog
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.http.request import UnreadablePostError
from django.utils import timezone
from django.views.decorators.csrf import csrf_exempt

from pricing.feeds import fields, observations, raw_requests
from pricing.feeds.authentication import authenticate_shop
from pricing.feeds.errors import FeedError
from pricing.feeds.idempotency import Answer
from pricing.feeds.raw_requests import FeedRequest
from pricing.feeds.views.base import check_length, check_media_type, feed_view, get_request_id, read_headers
from pricing.following.shops.registry import WEBHOOKS
from pricing.following.shops.webhook_fields import UnknownTopicError
from pricing.following.shops.woocommerce import webhook as woocommerce
from pricing.following.webhooks import intake as shops_intake
from pricing.models import SigningSecret

log = structlog.get_logger(__name__)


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
    adapter = WEBHOOKS[system]
    now = timezone.now()
    body = raw_requests.read_body(request, check_length(request))
    merchant = authenticate_shop(
        request, system=system, header=adapter.SIGNATURE, merchant_id=merchant_id, body=body, now=now
    )
    headers = read_headers(request)
    delivery_id = headers.get(adapter.DELIVERY, "")
    shop_request = FeedRequest(merchant, system, headers, body, now, {"request_id": get_request_id(request)})
    update: shops_intake.WebhookContent | FeedError
    try:
        adapter.check_topic(headers)
        check_media_type(request, headers, allowed=(observations.JSON,))
        fields.check_present(headers.get(adapter.DELIVERY), adapter.DELIVERY, "invalid_event_id")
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
