"""Reads price observations in all formats that merchants may send: JSON, lines of JSON, and CloudEvents. Pure.

Guarantee: the same observations are checked by the same code and give the same result in every format. Errors name item
and field. Imports no models: whether a wine exists is checked when its price is recorded.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from pricing.feeds.cloudevents import (
    CLOUDEVENT,
    CLOUDEVENTS,
    is_binary_event,
    read_binary_event,
    read_event,
    read_events,
)
from pricing.feeds.observations import JSON, ObservationBatch, adapt, read_lines
from pricing.feeds.strict_json import parse_json

NDJSON = "application/x-ndjson"
MEDIA_TYPES = (JSON, NDJSON, CLOUDEVENT, CLOUDEVENTS)


def read(
    media_type: str, headers: Mapping[str, str], body: bytes, *, merchant_id: str, now: datetime
) -> list[ObservationBatch]:
    """Reads a body: one batch, or one for each event in it. `headers` have lower-case names. Raises FeedError."""
    if media_type == CLOUDEVENTS:
        return read_events(parse_json(body), merchant_id, now)
    if media_type == CLOUDEVENT:
        return [read_event(parse_json(body), "", merchant_id, now)]
    if media_type == NDJSON:
        return [read_lines(body, merchant_id, now)]
    if is_binary_event(headers):
        return [read_binary_event(headers, body, merchant_id, now)]
    return [adapt(parse_json(body), merchant_id=merchant_id, now=now)]
