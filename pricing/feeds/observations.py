"""Reads one observation or several, from JSON or lines of JSON, into a batch. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from pricing.feeds.errors import FeedError
from pricing.feeds.fields import (
    LENIENT_FIELDS,
    OBSERVATION_FIELDS,
    check_count,
    check_delivery_id,
    check_merchant,
    count_ignored,
    read_observation,
)
from pricing.feeds.strict_json import parse_json
from pricing.price_rules import PriceObservation

JSON = "application/json"
_REQUEST_FIELDS = frozenset({"observations", "merchant_id", "delivery_id"})


@dataclass(frozen=True)
class ObservationBatch:
    """Observations that are recorded and answered together: those of a request, or of one of the events in it.

    `paths[i]` is put before the names of fields of observation i; `ignored_fields` counts unknown fields.

    `key` is the idempotency key under which the answer is stored, None if there is none, and `key_field` its field in
    the request. `content` must be the same when the key is used again; None means the request's body.
    """

    observations: list[PriceObservation] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)
    delivery_id: str | None = None
    ignored_fields: int = 0
    key: str | None = None
    key_field: str | None = None
    content: bytes | None = None
    attributes: Mapping[str, str] = field(default_factory=dict)

    def digest(self, body: bytes) -> str:
        """Returns the hash of what must be the same when the key is used again. `body` is the request's."""
        return hashlib.sha256(body if self.content is None else self.content).hexdigest()


def merge(batches: list[ObservationBatch], *, key: str) -> ObservationBatch:
    """Merges the batches of a request that has an idempotency key of its own."""
    only = batches[0] if len(batches) == 1 else ObservationBatch()
    return ObservationBatch(
        observations=[observation for batch in batches for observation in batch.observations],
        paths=[path for batch in batches for path in batch.paths],
        delivery_id=only.delivery_id or key,
        ignored_fields=sum(batch.ignored_fields for batch in batches),
        key=key,
        attributes=only.attributes,
    )


def adapt(document: Any, *, merchant_id: str, now: datetime, at: str = "") -> ObservationBatch:
    """Reads one observation, or a list of them under `observations`. Raises FeedError for the first error.

    `at` is the path to the document, such as `data.`, if it is part of another one.
    """
    if not isinstance(document, dict):
        raise FeedError(422, "expected_object", "The body must be a JSON object.", field=at.rstrip(".") or None)
    check_merchant(document, at, merchant_id)
    delivery_id = None
    if "delivery_id" in document:
        delivery_id = check_delivery_id(document["delivery_id"], f"{at}delivery_id")
    if "observations" not in document:
        known = OBSERVATION_FIELDS | {"delivery_id"}
        observation = read_observation(document, at, now)
        return ObservationBatch([observation], [at], delivery_id, count_ignored(document, known), key=delivery_id)
    items = [(f"{at}observations[{index}].", item) for index, item in enumerate(_items(document, at))]
    batch = _read_items(items, merchant_id, now)
    ignored = batch.ignored_fields + count_ignored(document, _REQUEST_FIELDS)
    return replace(batch, delivery_id=delivery_id, ignored_fields=ignored, key=delivery_id)


def _items(document: dict[str, Any], at: str) -> list[Any]:
    items, path = document["observations"], f"{at}observations"
    both = sorted((OBSERVATION_FIELDS - _REQUEST_FIELDS - LENIENT_FIELDS) & document.keys())
    if both:
        message = "Send either one observation or the list `observations`, not both."
        raise FeedError(422, "invalid_observations", message, field=f"{at}{both[0]}")
    if not isinstance(items, list) or not items:
        raise FeedError(422, "invalid_observations", "Send a list with at least one observation.", field=path)
    check_count(len(items), path)
    return items


def read_lines(body: bytes, merchant_id: str, now: datetime) -> ObservationBatch:
    """Reads NDJSON: one observation in each line; empty lines are skipped. Errors name the line."""
    lines = [(f"line {number}: ", line) for number, line in enumerate(body.split(b"\n"), start=1) if line.strip()]
    if not lines:
        raise FeedError(422, "invalid_observations", "The body is empty. Send at least one observation.")
    check_count(len(lines), None)
    return _read_items(((path, _parse_line(line, path)) for path, line in lines), merchant_id, now)


def _parse_line(line: bytes, path: str) -> Any:
    try:
        return parse_json(line)
    except FeedError as error:
        field = f"{path}{error.field or ''}".removesuffix(": ")
        raise FeedError(error.status, error.code, error.message, field=field) from None


def _read_items(items: Iterable[tuple[str, Any]], merchant_id: str, now: datetime) -> ObservationBatch:
    """Reads several observations, each with its path."""
    observations, paths, ignored_fields = [], [], 0
    for path, item in items:
        if not isinstance(item, dict):
            raise FeedError(422, "expected_object", "An observation must be a JSON object.", field=path.rstrip(".: "))
        check_merchant(item, path, merchant_id)
        observations.append(read_observation(item, path, now))
        paths.append(path)
        ignored_fields += count_ignored(item, OBSERVATION_FIELDS)
    return ObservationBatch(observations, paths, ignored_fields=ignored_fields)
