"""Records the prices in a feed request and builds the response.

Guarantee: everything in a request is committed in one transaction with its stored answers, or nothing is. What the
merchant has sent before is answered as it was then.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import structlog

from jobs.lib import tracing
from pricing.feeds import idempotency, raw_requests
from pricing.feeds.errors import FeedError
from pricing.feeds.idempotency import Answer
from pricing.feeds.observations import ObservationBatch
from pricing.feeds.raw_requests import FeedRequest
from pricing.offers import services as offers_services
from pricing.offers.rules import PriceVerdict
from pricing.offers.services import (
    ObservationResult,
    UnknownWineError,
    record_observations,
)

log = structlog.get_logger(__name__)
APPLIED = frozenset({PriceVerdict.APPLIED, PriceVerdict.RETURNED, PriceVerdict.WITHDRAWN})
HELD = {PriceVerdict.HELD: "suspect", PriceVerdict.NO_RATE: "no rate"}  # with the value of `held`
# The `reason` for the verdicts that are not in APPLIED.
REASONS = {
    verdict: (PriceVerdict.HELD if verdict in HELD else verdict).value
    for verdict in PriceVerdict
    if verdict not in APPLIED
}


def accept(request: FeedRequest, batches: Sequence[ObservationBatch]) -> Answer:
    """Records the batches of a request. Raises FeedError, and what idempotency.once raises."""
    if not batches:
        return _render_batch([], 0)  # an empty list of events

    def prepare() -> Any:
        wine_ids = (observation.wine_id for batch in batches for observation in batch.observations)
        return raw_requests.save_body(request), offers_services.lock_wines(request.merchant, wine_ids)

    def record(new: Sequence[int], prepared: Any) -> list[Answer]:
        raw_body, locked = prepared
        return _record_batches(request, [batches[index] for index in new], raw_body(), locked)

    return _merge(idempotency.once(request, batches, record, prepare))


def _record_batches(
    request: FeedRequest,
    batches: Sequence[ObservationBatch],
    raw_body: dict[str, str],
    locked: offers_services.LockedOffers,
) -> list[Answer]:
    """Records all observations in one call, and answers each batch by itself."""
    try:
        results = record_observations(
            merchant=request.merchant,
            observations=[observation for batch in batches for observation in batch.observations],
            attributes={**request.attributes, **raw_body},
            own_attributes=[own for batch in batches for own in [_own_attributes(batch)] * len(batch.observations)],
            now=request.received_at,
            locked=locked,
        )
    except UnknownWineError as error:
        log.info("feed.unknown_wine", wine_id=error.wine_id, count=len(error.wine_ids))
        paths = [path for batch in batches for path in batch.paths]
        message = f"We do not list these wines: {', '.join(error.wine_ids)}. Leave them out and send the rest."
        raise FeedError(422, "unknown_wine", message, field=f"{paths[error.index]}wine_id") from None
    remaining = iter(results)
    return [_render_batch([next(remaining) for _ in batch.observations], batch.ignored_fields) for batch in batches]


def _own_attributes(batch: ObservationBatch) -> dict[str, str]:
    """Returns the attributes of a batch's events alone. The request's own trace is added by jobs/lib/tracing.py."""
    attributes = {name: value for name, value in batch.attributes.items() if name not in tracing.TRACE_CONTEXT}
    if batch.delivery_id is not None:
        attributes["merchant_delivery_id"] = batch.delivery_id
    return {**attributes, **tracing.parse_context(*(batch.attributes.get(name) for name in tracing.TRACE_CONTEXT))}


def _merge(answers: list[Answer]) -> Answer:
    """Makes one answer for a request with several batches. It is a duplicate only if all of them are."""
    if len(answers) == 1:
        return answers[0]
    return {
        "accepted": sum(answer["accepted"] for answer in answers),
        "duplicate": all(answer["duplicate"] for answer in answers),
        "results": [result for answer in answers for result in answer["results"]],
        "event_ids": [event_id for answer in answers for event_id in answer["event_ids"]],
        "ignored_fields": sum(answer["ignored_fields"] for answer in answers),
    }


def _render_batch(results: list[ObservationResult], ignored_fields: int) -> Answer:
    return {
        "accepted": len(results),
        "duplicate": False,
        "results": [render_result(result) for result in results],
        "event_ids": [result.event_id for result in results if result.event_id],
        "ignored_fields": ignored_fields,
    }


def render_result(result: ObservationResult) -> dict[str, Any]:
    """Returns the result of an observation as the sender gets it."""
    rendered: dict[str, Any] = {"wine_id": result.wine_id, "applied": result.verdict in APPLIED}
    if result.verdict in REASONS:
        rendered["reason"] = REASONS[result.verdict]
    if result.verdict in HELD:
        rendered["held"] = HELD[result.verdict]
    if result.verdict in (PriceVerdict.RETURNED, PriceVerdict.WITHDRAWN):
        rendered[result.verdict.value] = True
    if result.event_id:
        rendered["event_id"] = result.event_id
    return rendered
