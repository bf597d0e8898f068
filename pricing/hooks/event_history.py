"""Finds the events of a wine, and says where an event came from."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from django.conf import settings
from django.utils.http import urlencode

from jobs.admin.base import change_url
from jobs.hooks import Fact, FoundEvent, LoggedEvent
from jobs.lib.time_format import utc
from pricing.corrections.offers import list_offers
from pricing.feeds import raw_requests
from pricing.hooks.fields import read_id
from pricing.models import Availability, CatalogueFile, FeedAnswer, Merchant, PriceHistory, RawBody, Wine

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
    return [
        f"Original requests are deleted after {days} days, unless they have a dead letter. Repeated requests of"
        " merchants are not listed."
    ]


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
        yield catalogue_file_fact(message.attributes)
    for name, label in ATTRIBUTE_LABELS.items():
        if value := message.attributes.get(name):
            yield Fact(label, str(value))


def _raw_body_fact(text: str) -> Fact:
    raw = RawBody.objects.defer("body", "headers").filter(pk=read_id(text)).first()
    if raw is None:
        return Fact("Request body", f"number {text} (deleted)")
    about = f"{raw.source}, {raw.size:,} bytes, received at {utc(raw.received_at)}"
    return Fact("Request body", about, change_url(RawBody, raw.pk))


def catalogue_file_fact(attributes: Mapping[str, str]) -> Fact:
    """Links to the file, at the row of the listing."""
    file = CatalogueFile.objects.filter(pk=read_id(attributes["catalogue_file"])).first()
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
    for offer in list_offers([wine_id])[:limit]:
        yield FoundEvent(offer.event_id, f"current price at {offer.merchant_id}", offer.updated_at)
    for price in PriceHistory.objects.filter(wine=wine_id).order_by("-observed_at")[:limit]:
        yield FoundEvent(price.event_id, f"${price.price_usd} at {price.merchant_id}", price.recorded_at)
    for change in Availability.objects.filter(wine=wine_id).order_by("-observed_at")[:limit]:
        status = "out of stock" if change.price_usd is None else "back in stock"
        yield FoundEvent(change.event_id, f"{status} at {change.merchant_id}", change.recorded_at)
