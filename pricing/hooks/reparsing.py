"""Reads raw bodies again with the current adapters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from functools import cache
from typing import NamedTuple

from jobs.hooks import DeadLetterMessage, ReadaptError
from jobs.messages import NewMessage
from pricing.currencies import exchange_rates
from pricing.events import parse_number
from pricing.feeds import formats
from pricing.feeds.errors import FeedError
from pricing.feeds.observations import JSON
from pricing.feeds.raw_requests import FeedRequest
from pricing.following.pasted import documents
from pricing.following.shops.registry import WEBHOOKS
from pricing.following.shops.webhook_fields import ShopUpdate, UnknownTopicError
from pricing.following.webhooks import intake, unused_webhooks, updates
from pricing.hooks.fields import NOT_A_REQUEST, PRICES, merchant_of, raw_body_id, read_time_of, terms_of
from pricing.listings import recording
from pricing.models import RawBody, Wine
from pricing.offers.services import price_event
from pricing.price_rules import PriceObservation


class ReparsedBody(NamedTuple):
    """The observations in a body. For a shop's webhook, those of listings that are matched, and the whole update."""

    observations: list[PriceObservation]
    update: intake.WebhookContent | None = None


def reparse(raw_body_id: int) -> ReparsedBody:
    """Reads a stored body with the current adapters, as of the time it was received. Raises ReadaptError."""
    if not raw_body_id:
        raise ReadaptError("the original request is not stored", is_final=True)
    raw = RawBody.objects.select_related("merchant").filter(pk=raw_body_id).first()
    if raw is None:
        raise ReadaptError("the original request has been deleted", is_final=True)
    if not raw.is_whole:
        stored = f"only the first {len(raw.body):,} of {raw.size:,} bytes of the original request are stored"
        raise ReadaptError(stored, is_final=True)
    request = _to_request(raw)
    try:
        if raw.source == documents.SYSTEM:
            price = documents.read_evidence(request.body, currency=raw.merchant.currency, now=raw.received_at)
            return ReparsedBody(recording.observations_of(raw.merchant, [price]))
        if raw.source in WEBHOOKS:
            update = intake.read(request)
            return ReparsedBody(
                updates.observations_of(raw.merchant, update) if isinstance(update, ShopUpdate) else [], update
            )
        media_type = raw.headers.get("content-type", JSON).partition(";")[0].strip().lower()
        batches = formats.read(media_type, raw.headers, request.body, merchant_id=raw.merchant.pk, now=raw.received_at)
    except UnknownTopicError:
        raise ReadaptError("the request is not about a product and would be ignored today") from None
    except FeedError as error:
        raise ReadaptError(f"the request still cannot be read: {error.message}") from error
    return ReparsedBody([observation for batch in batches for observation in batch.observations])


def _to_request(raw: RawBody) -> FeedRequest:
    return FeedRequest(raw.merchant, raw.source, raw.headers, bytes(raw.body), raw.received_at)


def readapt_dead_letters(dead_letters: Sequence[DeadLetterMessage]) -> list[NewMessage | ReadaptError]:
    """Returns the message that the current adapters make of each dead letter's raw body, or an error."""

    @cache  # several dead letters may come from one body
    def read(raw_body_id: int) -> ReparsedBody | ReadaptError:
        try:
            return reparse(raw_body_id)
        except ReadaptError as error:
            return error

    messages: list[NewMessage | ReadaptError] = []
    for dead_letter in dead_letters:
        found = (
            NOT_A_REQUEST if "catalogue_file" in dead_letter.attributes else read(raw_body_id(dead_letter.attributes))
        )
        try:
            messages.append(found if isinstance(found, ReadaptError) else _rebuild_event(dead_letter, found))
        except ReadaptError as error:
            messages.append(error)
    return messages


def _rebuild_event(dead_letter: DeadLetterMessage, readapted: ReparsedBody) -> NewMessage:
    """Returns the same event with the price that is read now. Converts other currencies at the rate of its day."""
    if dead_letter.type == intake.UNREADABLE:
        return NewMessage(dead_letter.type, dead_letter.key, dead_letter.body, dead_letter.event_id)
    if dead_letter.type not in PRICES:
        raise ReadaptError(f"{dead_letter.type} cannot be made from the original request alone")
    [price] = exchange_rates.convert_to_usd([_observation(dead_letter, readapted.observations)])
    if price.price_usd is None:
        raise ReadaptError(f"there is no exchange rate for {price.native_currency}")
    event = price_event(
        price,
        event_id=dead_letter.event_id,
        wine_name=_wine_name(dead_letter, price.wine_id),
        merchant_id=merchant_of(dead_letter.type, dead_letter.body),
        old_price_usd=parse_number(dead_letter.body.get("old_price_usd")),
    )
    return event.as_message(dead_letter.type)


def _observation(dead_letter: DeadLetterMessage, observations: Sequence[PriceObservation]) -> PriceObservation:
    """Returns the observation of the dead letter's wine and terms, at the same time if there are several."""
    of_wine = [price for price in observations if price.wine_terms == (dead_letter.key, terms_of(dead_letter.body))]
    at = read_time_of(dead_letter.body.get("occurred_at")) if isinstance(dead_letter.body, Mapping) else None
    same_time = [price for price in of_wine if price.occurred_at == at]
    chosen = same_time or of_wine
    if not chosen:
        raise ReadaptError("the request has no price for this wine", is_final=True)
    if len({(price.occurred_at, price.quoted_price) for price in chosen}) > 1:
        raise ReadaptError("the request has several prices for this wine, and it is unclear which one to use")
    return chosen[0]


def _wine_name(dead_letter: DeadLetterMessage, wine_id: str) -> str:
    named = dead_letter.body.get("wine_name")
    if isinstance(named, str) and named:
        return named
    wine = Wine.objects.filter(pk=wine_id).first()
    return wine.name_in_events if wine else ""


def reprocess_webhook(dead_letter: DeadLetterMessage, now: datetime) -> None:
    """Processes an unreadable webhook as if it had just arrived. Raises ReadaptError."""
    raw_id = raw_body_id(dead_letter.attributes)
    update = reparse(raw_id).update
    if update is None:
        raise ReadaptError("the original request is not a shop's webhook")
    request = _to_request(RawBody.objects.select_related("merchant").get(pk=raw_id))
    if not unused_webhooks.note_if_unused(request, now=now):
        intake.record_content(request, update, dead_letter.attributes, now=now)
