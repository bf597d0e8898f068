"""Finds the raw body of a dead letter, and says whether it is superseded and what discarding it loses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime

from django.utils.text import get_text_list

from jobs.admin.base import change_url
from jobs.hooks import DeadLetterMessage, RawSource
from jobs.lib.time_format import utc
from pricing import labels
from pricing.catalogues.rows.row_source import read_excerpt
from pricing.corrections.offers import list_offers
from pricing.events import AVAILABILITY_TYPES, LATE_TYPES
from pricing.feeds import raw_requests
from pricing.following.webhooks import intake
from pricing.hooks.event_history import catalogue_file_fact
from pricing.hooks.fields import PRICES, raw_body_id, read_id, read_time_of, terms_of
from pricing.models import AnyOffer, CatalogueFile, RawBody

MAX_SHOWN_LENGTH = 20_000
FROM_MERCHANTS = (*PRICES, *AVAILABILITY_TYPES, intake.UNREADABLE)


def find_raw_body(attributes: Mapping[str, str]) -> RawSource | None:
    """Returns the request or file that an event was made from, without secrets, if it is still stored."""
    raw = RawBody.objects.filter(pk=raw_body_id(attributes)).first()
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
    file = CatalogueFile.objects.filter(pk=read_id(attributes.get("catalogue_file", ""))).first()
    if file is None or not (text := read_excerpt(file, source_id=attributes.get("listing", ""))):
        return None
    fact = catalogue_file_fact(attributes)
    return RawSource(raw_requests.mask_secrets(text), fact.value, fact.url, "pricing.view_cataloguefile")


def superseded(dead_letters: Sequence[DeadLetterMessage]) -> set[int]:
    """Returns the IDs of the dead letters whose merchant has changed the wine's offer since."""
    return {id_ for id_, (changed_at, at) in _offer_changes(dead_letters).items() if changed_at > at}


def describe_loss(dead_letters: Sequence[DeadLetterMessage]) -> str:
    """Explains what discarding these dead letters loses, and whether the merchant has to send the prices again.

    Returns "" if some are not from a merchant. A late price changes no offer, and a repeated one publishes nothing.
    """
    if not all(dead_letter.type in FROM_MERCHANTS for dead_letter in dead_letters):
        return ""
    current = [dead_letter for dead_letter in dead_letters if dead_letter.type not in LATE_TYPES]
    times = _offer_changes(current)
    is_single = len(dead_letters) == 1
    if len(times) < len(current) or any(changed_at < at for changed_at, at in times.values()):
        return labels.RESEND_ONE if is_single else labels.RESEND_SEVERAL
    subscriptions = get_text_list(sorted({dead_letter.subscription for dead_letter in dead_letters}), "and")
    return (labels.MISSED_ONE if is_single else labels.MISSED_SEVERAL).format(subscriptions=subscriptions)


def _offer_changes(dead_letters: Sequence[DeadLetterMessage]) -> dict[int, tuple[datetime, datetime]]:
    """Returns when the offer of each dead letter was last changed, and the time of its event. Leaves out others."""
    events: dict[int, tuple[tuple[str, str, str], datetime]] = {}
    for dead_letter in dead_letters:
        body = dead_letter.body
        if dead_letter.type in LATE_TYPES or not isinstance(body, Mapping):
            continue  # a late price does not change the offer
        wine, merchant, at = body.get("wine_id"), body.get("merchant_id"), read_time_of(body.get("occurred_at"))
        if isinstance(wine, str) and isinstance(merchant, str) and at:
            events[dead_letter.id] = ((wine, merchant, terms_of(body)), at)
    if not events:
        return {}
    wines = {wine for (wine, *_), _ in events.values()}
    offers = {(offer.wine_id, offer.merchant_id, offer.terms): offer for offer in list_offers(wines)}
    return {id_: (_last_change(offers[offer]), at) for id_, (offer, at) in events.items() if offer in offers}


def _last_change(offer: AnyOffer) -> datetime:
    return max(offer.occurred_at, offer.withdrawn_at or offer.occurred_at)
