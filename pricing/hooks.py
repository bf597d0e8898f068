"""Adds merchants, raw bodies, prices and files to the pages of dead letters and event histories.

winecellar/hooks.py registers these functions. Only `reprocess_webhook` writes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from django.conf import settings
from django.utils.http import urlencode
from django.utils.text import get_text_list

from jobs.admin.base import change_url
from jobs.hooks import DeadLetterMessage, Fact, FoundEvent, LoggedEvent, RawSource, ReadaptError
from jobs.lib.time_format import utc
from jobs.messages import NewMessage
from pricing import labels
from pricing.catalogues.row_source import read_excerpt
from pricing.currencies import exchange_rates
from pricing.events import LATE_PRICE_OBSERVED, OFFER_RETURNED, OFFER_WITHDRAWN, PRICE_CHANGED, parse_number, parse_time
from pricing.feeds import formats, raw_requests
from pricing.feeds.errors import FeedError
from pricing.feeds.observations import JSON
from pricing.feeds.raw_requests import FeedRequest
from pricing.feeds.shops import intake
from pricing.feeds.shops.common import ShopUpdate, UnknownTopicError
from pricing.listings import services as listings_services
from pricing.models import Availability, CatalogueFile, FeedAnswer, Merchant, Offer, PriceHistory, RawBody, Wine
from pricing.offers.rules import PriceObservation
from pricing.offers.services import price_event

MAX_SHOWN_LENGTH = 20_000
MAX_NUMBER_LENGTH = 18
PRICES = (PRICE_CHANGED, LATE_PRICE_OBSERVED)
FROM_MERCHANTS = (*PRICES, OFFER_WITHDRAWN, OFFER_RETURNED, intake.UNREADABLE)
NOT_A_REQUEST = ReadaptError("it comes from a price list, which is only read as a whole", is_final=True)


def merchant_of(message_type: str, body: Any) -> str:
    """Returns the ID of a message's merchant, or ""."""
    merchant = body.get("merchant_id") if isinstance(body, Mapping) else None
    return merchant if isinstance(merchant, str) else ""


def find_raw_body(attributes: Mapping[str, str]) -> RawSource | None:
    """Returns the request or file that an event was made from, without secrets, if it is still stored."""
    raw = RawBody.objects.filter(pk=_raw_id(attributes)).first()
    if raw is None:
        return _find_catalogue_file(attributes)
    text = raw_requests.masked_body(raw)
    return RawSource(
        text if len(text) <= MAX_SHOWN_LENGTH else text[:MAX_SHOWN_LENGTH] + " …",
        f"{raw.source} request from {raw.merchant_id}, {raw.size:,} bytes, received at {utc(raw.received_at)}",
        change_url(RawBody, raw.pk),
        "pricing.view_rawbody",
    )


def _find_catalogue_file(attributes: Mapping[str, str]) -> RawSource | None:
    file = CatalogueFile.objects.filter(pk=_number(attributes.get("catalogue_file", ""))).first()
    if file is None or not (text := read_excerpt(file, source_id=attributes.get("listing", ""))):
        return None
    fact = _catalogue_file_fact(attributes)
    return RawSource(raw_requests.mask_secrets(text), fact.value, fact.url, "pricing.view_cataloguefile")


def _raw_id(attributes: Mapping[str, str]) -> int:
    return _number(attributes.get(raw_requests.ATTRIBUTE, ""))


def _number(text: str) -> int:
    """Reads the id in an attribute; 0 if there is none."""
    return int(text) if text.isdecimal() and len(text) <= MAX_NUMBER_LENGTH else 0


def superseded(dead_letters: Sequence[DeadLetterMessage]) -> set[int]:
    """Returns the IDs of the dead letters whose merchant has changed the wine's offer since."""
    return {id_ for id_, (changed_at, at) in _offer_changes(dead_letters).items() if changed_at > at}


def describe_loss(dead_letters: Sequence[DeadLetterMessage]) -> str:
    """Explains what discarding these dead letters loses, and whether the merchant has to send the prices again.

    Returns "" if some are not from a merchant. A late price changes no offer, and a repeated one publishes nothing.
    """
    if not all(dead_letter.type in FROM_MERCHANTS for dead_letter in dead_letters):
        return ""
    current = [dead_letter for dead_letter in dead_letters if dead_letter.type != LATE_PRICE_OBSERVED]
    times = _offer_changes(current)
    is_single = len(dead_letters) == 1
    if len(times) < len(current) or any(changed_at < at for changed_at, at in times.values()):
        return labels.RESEND_ONE if is_single else labels.RESEND_SEVERAL
    subscriptions = get_text_list(sorted({dead_letter.subscription for dead_letter in dead_letters}), "and")
    return (labels.MISSED_ONE if is_single else labels.MISSED_SEVERAL).format(subscriptions=subscriptions)


def _offer_changes(dead_letters: Sequence[DeadLetterMessage]) -> dict[int, tuple[datetime, datetime]]:
    """Returns when the offer of each dead letter was last changed, and the time of its event. Leaves out others."""
    events: dict[int, tuple[tuple[str, str], datetime]] = {}
    for dead_letter in dead_letters:
        body = dead_letter.body
        if dead_letter.type == LATE_PRICE_OBSERVED or not isinstance(body, Mapping):
            continue  # a late price does not change the offer
        wine, merchant, at = body.get("wine_id"), body.get("merchant_id"), _time(body.get("occurred_at"))
        if isinstance(wine, str) and isinstance(merchant, str) and at:
            events[dead_letter.id] = ((wine, merchant), at)
    if not events:
        return {}
    wines = {wine for (wine, _), _ in events.values()}
    offers = {(offer.wine_id, offer.merchant_id): offer for offer in Offer.objects.filter(wine__in=wines)}
    return {id_: (_last_change(offers[offer]), at) for id_, (offer, at) in events.items() if offer in offers}


def _last_change(offer: Offer) -> datetime:
    return max(offer.occurred_at, offer.withdrawn_at or offer.occurred_at)


def _time(text: Any) -> datetime | None:
    try:
        return parse_time(text if isinstance(text, str) else "")
    except ValueError:
        return None


# --- Reading raw bodies again ----------------------------------------------------------------------------------


class ReparsedBody(NamedTuple):
    """The observations in a body. For a shop's webhook, those of listings that are matched, and the whole update."""

    observations: list[PriceObservation]
    update: ShopUpdate | None = None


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
    request = FeedRequest(raw.merchant, raw.source, raw.headers, bytes(raw.body), raw.received_at)
    try:
        if raw.source in intake.SYSTEMS:
            update = intake.read(request)
            return ReparsedBody(listings_services.observations_of(raw.merchant, update.prices), update)
        media_type = raw.headers.get("content-type", JSON).partition(";")[0].strip().lower()
        batches = formats.read(media_type, raw.headers, request.body, merchant_id=raw.merchant.pk, now=raw.received_at)
    except UnknownTopicError:
        raise ReadaptError("the request is not about a product and would be ignored today") from None
    except FeedError as error:
        raise ReadaptError(f"the request still cannot be read: {error.message}") from error
    return ReparsedBody([observation for batch in batches for observation in batch.observations])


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
        found = NOT_A_REQUEST if "catalogue_file" in dead_letter.attributes else read(_raw_id(dead_letter.attributes))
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
    [price] = exchange_rates.convert_to_usd([_observation(dead_letter, readapted.observations)], any_age=True)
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
    """Returns the observation of the dead letter's wine, at the same time if there are several."""
    of_wine = [price for price in observations if price.wine_id == dead_letter.key]
    at = _time(dead_letter.body.get("occurred_at")) if isinstance(dead_letter.body, Mapping) else None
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
    return wine.full_name if wine else ""


def reprocess_webhook(dead_letter: DeadLetterMessage, now: datetime) -> None:
    """Processes an unreadable webhook as if it had just arrived. Raises ReadaptError."""
    raw_id = _raw_id(dead_letter.attributes)
    update = reparse(raw_id).update
    if update is None:
        raise ReadaptError("the original request is not a shop's webhook")
    merchant = Merchant.objects.get(rawbody=raw_id)
    intake.record_update(merchant, update, dead_letter.attributes, now)


# --- Event history ----------------------------------------------------------------------------------------------

SEARCH_ATTRIBUTES = ("merchant_delivery_id",)
# Attributes that are shown as they are, with their labels.
ATTRIBUTE_LABELS = {
    "merchant_delivery_id": "Merchant’s ID",
    "merchant_delivery_source": "Merchant’s source",
    "listing": "Listing",
    "matched_by": "Matched by",
    "released_by": "Released by",
}


def retention_notes() -> list[str]:
    days = settings.FEED_RAW_BODY_RETENTION.days
    return [f"Original requests are deleted after {days} days. Repeated requests of merchants are not listed."]


def event_origin(message: LoggedEvent) -> Iterator[Fact]:
    """Yields the merchant, wine, raw body and file of a message: at most 4 queries."""
    merchant_id, wine_id = message.body.get("merchant_id"), message.body.get("wine_id")
    if isinstance(merchant_id, str) and (merchant := Merchant.objects.filter(pk=merchant_id).first()):
        yield Fact("Merchant", merchant.name, change_url(Merchant, merchant.pk))
    if isinstance(wine_id, str) and (wine := Wine.objects.filter(pk=wine_id).first()):
        yield Fact("Wine", f"{wine.full_name} ({wine.pk})", change_url(Wine, wine.pk))
    if raw_id := message.attributes.get(raw_requests.ATTRIBUTE, ""):
        yield _raw_body_fact(raw_id)
    if "catalogue_file" in message.attributes:
        yield _catalogue_file_fact(message.attributes)
    for name, label in ATTRIBUTE_LABELS.items():
        if value := message.attributes.get(name):
            yield Fact(label, str(value))


def _raw_body_fact(text: str) -> Fact:
    raw = RawBody.objects.defer("body", "headers").filter(pk=_number(text)).first()
    if raw is None:
        return Fact("Request body", f"number {text} (deleted)")
    about = f"{raw.source}, {raw.size:,} bytes, received at {utc(raw.received_at)}"
    return Fact("Request body", about, change_url(RawBody, raw.pk))


def _catalogue_file_fact(attributes: Mapping[str, str]) -> Fact:
    """Links to the file, at the row of the listing."""
    file = CatalogueFile.objects.filter(pk=_number(attributes["catalogue_file"])).first()
    if file is None:
        return Fact("Catalogue file", f"number {attributes['catalogue_file']} (deleted)")
    about = f"{file.name or 'Unnamed file'}, received at {utc(file.received_at)}"
    listing = urlencode({"listing": attributes.get("listing", "")})
    return Fact("Catalogue file", about, f"{change_url(CatalogueFile, file.pk)}?{listing}#file")


def find_events(text: str) -> Sequence[FoundEvent]:
    """Returns the latest events of a wine, or those of a merchant's request by the merchant's own ID."""
    if text.startswith("wn_"):
        return sorted(_wine_events(text), key=lambda found: (found.at is not None, found.at), reverse=True)
    merchants = Merchant.objects.values_list("pk", flat=True)
    answers = FeedAnswer.objects.filter(merchant__in=list(merchants), key=text)[: settings.EVENT_HISTORY_PAGE]
    return [
        FoundEvent(event_id, f"from a request of {answer.merchant_id} with this ID", answer.created_at)
        for answer in answers
        for event_id in (answer.answer or {}).get("event_ids", [])
    ]


def _wine_events(wine_id: str) -> Iterator[FoundEvent]:
    limit = settings.EVENT_HISTORY_PAGE
    for offer in Offer.objects.filter(wine=wine_id)[:limit]:
        yield FoundEvent(offer.event_id, f"current price at {offer.merchant_id}", offer.updated_at)
    for price in PriceHistory.objects.filter(wine=wine_id).order_by("-observed_at")[:limit]:
        yield FoundEvent(price.event_id, f"${price.price_usd} at {price.merchant_id}", price.recorded_at)
    for change in Availability.objects.filter(wine=wine_id).order_by("-observed_at")[:limit]:
        status = "out of stock" if change.price_usd is None else "back in stock"
        yield FoundEvent(change.event_id, f"{status} at {change.merchant_id}", change.recorded_at)
