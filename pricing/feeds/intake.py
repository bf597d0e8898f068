"""Records the prices in a feed request and builds the response.

Guarantee: everything in a request is committed in one transaction with its stored answers, or nothing is. What the
merchant has sent before is answered as it was then.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import structlog
from django.conf import settings
from django.db import IntegrityError
from django.http import HttpRequest
from django.http.request import UnreadablePostError

from jobs import outbox
from jobs.lib import tracing
from jobs.lib.database import run
from jobs.messages import dumps
from pricing.currencies import exchange_rates
from pricing.feeds import idempotency, raw_requests
from pricing.feeds.errors import FeedError
from pricing.feeds.fields import LONGEST_DELIVERY_ID, WINE_ID_PATTERN
from pricing.feeds.idempotency import Answer
from pricing.feeds.observations import ObservationBatch
from pricing.feeds.raw_requests import FeedRequest
from pricing.models import full_name
from pricing.offers import services as offers_services
from pricing.offers.rules import OfferState, PriceVerdict
from pricing.offers.services import (
    COLUMNS,
    LOOKUP_COLUMNS,
    ObservationResult,
    OfferChanges,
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
    if len(batches) == len(batches[0].observations) == 1 and (answer := _record_single_price(request, batches[0])):
        return answer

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


# --- A single price: one statement to read, one to write, and no transaction ------------------------------------

# Nearly every request brings a single price. Its offer is read without a lock, usually along with the merchant's key,
# by a guess at what the request is about. Guarantee: `write_price` writes everything, or nothing if something has
# changed since it was read. It takes its locks in the same order as the slow path: the idempotency key, then the wine.
LONGEST_BODY = 2_048  # bytes; a single price has about 120
# The same patterns as in formats.py, minus the characters that JSON can encode in more than one way.
_WINE_ID = re.compile(rf'"wine_id"\s{{0,8}}:\s{{0,8}}"({WINE_ID_PATTERN})"'.encode())
_DELIVERY_ID = re.compile(rf'"delivery_id"\s{{0,8}}:\s{{0,8}}"([ !#-\[\]-~]{{1,{LONGEST_DELIVERY_ID}}})"'.encode())
_KEY = re.compile(rf"[ -~]{{1,{LONGEST_DELIVERY_ID}}}")
# Uses the indexes without being planned each time: see migration 0017. The versions are the `xmin` of the rows.
READ_OFFER = f"""
SELECT {", ".join(LOOKUP_COLUMNS)} FROM pricing_lookup(%(merchant)s, %(wine)s, %(key)s)
"""  # noqa: S608 (the names are those of our own columns)
# If a row has changed since it was read, a NULL goes where the table takes none: a changed wine has no id, a changed
# offer no price. So the statement fails, as it does when the idempotency key has been used in the meantime, and writes
# nothing. Each part reads from the one that must come before it.
WRITE_PRICE = f"""
WITH lock_timeout AS MATERIALIZED ({idempotency.SET_LOCK_TIMEOUT}),
answer AS (
    INSERT INTO pricing_feedanswer (merchant_id, key, body_sha256, answer)
    SELECT %(merchant)s, %(key)s::text, %(digest)s, %(answer)s::jsonb FROM lock_timeout WHERE %(key)s::text IS NOT NULL
    RETURNING id
),
reserved AS MATERIALIZED (SELECT is_set, (SELECT count(*) FROM answer) FROM lock_timeout),
wine AS MATERIALIZED (
    SELECT wine.id FROM reserved, pricing_wine AS wine
    WHERE wine.id = %(wine)s AND wine.xmin = %(wine_version)s::xid AND wine.retired_at IS NULL
    FOR NO KEY UPDATE OF wine
),
offer AS (
    INSERT INTO pricing_offer AS offer (merchant_id, wine_id, {", ".join(COLUMNS)})
    VALUES (%(merchant)s, (SELECT id FROM wine), {", ".join(f"%({name})s" for name in COLUMNS)})
    ON CONFLICT (wine_id, merchant_id) DO UPDATE SET
        {", ".join(f"{name} = excluded.{name}" for name in COLUMNS if name != "price_usd")},
        price_usd = CASE WHEN offer.xmin = %(offer_version)s::xid THEN excluded.price_usd END
    RETURNING wine_id
),
body AS ({raw_requests.INSERT_WITH_ID}),
{outbox.PUBLISHING.format(first=" FROM offer")}
{outbox.REACHED}
"""  # noqa: S608 (as above)


def guess_lookup(request: HttpRequest, length: int) -> tuple[str, str | None] | None:
    """Guesses from a small body which wine and which idempotency key a request is about, before the sender is known.

    Returns None for a larger body, for one that the client sends only after “100 Continue”, and if it has no wine id.
    Nothing relies on the guess: `read_offer` compares it with the parsed request. Errors are reported later.
    """
    if not 0 < length <= LONGEST_BODY or "HTTP_EXPECT" in request.META or "HTTP_AUTHORIZATION" not in request.META:
        return None
    try:
        return find_lookup(request.META.get("HTTP_IDEMPOTENCY_KEY"), request.body)
    except UnreadablePostError:
        return None


def find_lookup(key: str | None, body: bytes) -> tuple[str, str | None] | None:
    """Finds the first wine id in a body, and the idempotency key: `key`, or else the delivery id in the body."""
    wine = _WINE_ID.search(body)
    if wine is None or b'"observations"' in body or not (key is None or _KEY.fullmatch(key)):
        return None
    if key is None and (delivery_id := _DELIVERY_ID.search(body)):
        key = delivery_id[1].decode("ascii")
    return wine[1].decode("ascii"), key


def _record_single_price(request: FeedRequest, batch: ObservationBatch) -> Answer | None:
    """Records a price with two statements, or returns None and writes nothing if it needs the slow path.

    It does if it changes nothing, must be held or has a quantity, or if a row changed between the two statements.
    """
    [observation] = batch.observations
    if observation.quantity is not None:
        return None
    wine_id = observation.wine_id
    found = read_offer(request, wine_id, batch.key)
    if found is None:
        return None
    wine_name, offer, versions = found
    offers = {wine_id: offer} if offer else {}
    changes = OfferChanges(
        request.merchant, {wine_id: wine_name}, offers, request.received_at, settings.FEED_HOLD_FACTOR
    )
    if observation.native_currency:
        [observation] = exchange_rates.convert_to_usd([observation])
    raw_body = {raw_requests.ATTRIBUTE: str(versions["raw_body"])}
    result = changes.add(observation, {**request.attributes, **raw_body, **_own_attributes(batch)})
    if changes.held_prices or not changes.changed:
        return None
    answer = _render_batch([result], batch.ignored_fields)
    return answer if write_price(request, batch, changes, versions, answer) else None


def read_offer(
    request: FeedRequest, wine_id: str, key: str | None
) -> tuple[str, OfferState | None, dict[str, Any]] | None:
    """Reads a wine's name, the merchant's offer of it, and the parameters by which `write_price` recognizes both.

    Returns None if the wine is not listed or the idempotency key has been used: both need the slow path.
    """
    if request.prefetched and request.prefetched[0] == (wine_id, key):
        row = request.prefetched[1]
    else:
        row = run(READ_OFFER, {"merchant": request.merchant.pk, "key": key, "wine": wine_id}).fetchone()
    is_key_used, raw_body_id, name, vintage, wine_version, offer_version, *offer = row
    if is_key_used or wine_version is None:
        return None
    versions = {"raw_body": raw_body_id, "wine_version": wine_version, "offer_version": offer_version}
    return full_name(name, vintage), OfferState(*offer) if offer_version else None, versions


def write_price(
    request: FeedRequest, batch: ObservationBatch, changes: OfferChanges, versions: dict[str, Any], answer: Answer
) -> bool:
    """Writes the changed offer, its events, the body and the answer.

    Returns False if nothing was written because something has changed: the slow path has to decide again, with locks.
    """
    [wine_id] = changes.changed
    parameters = {
        "lock_seconds": settings.FEED_LOCK_TIMEOUT.total_seconds(),
        "key": batch.key,
        "digest": batch.digest(request.body),
        "answer": dumps(answer),
        "wine": wine_id,
        **versions,
        **raw_requests.insert_parameters(request),
        **{name: getattr(changes.offers[wine_id], name) for name in COLUMNS},
    }
    try:
        outbox.write_messages(WRITE_PRICE, parameters, changes.messages)
    except IntegrityError:
        return False
    return True


# --- Answers ----------------------------------------------------------------------------------------------------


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
