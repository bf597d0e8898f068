"""Reads observations from CloudEvents 1.0: structured, batched or binary. Pure.

`source` and `id` together identify an event, and its answer is stored under both: an intermediary may change its form
or batch. Rules of the specification, version 1.0.2:
- JSON event format, 2.2 and 3.1: a null attribute is an absent one; the data is JSON if the subtype of
  `datacontenttype` is `json` or ends in `+json`, whatever its parameters.
- JSON batch format, 4.3: a batch may be empty.
- HTTP binding, 3.1.3.2: a header's value is unquoted first, and then percent-decoded.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from typing import Any
from urllib.parse import unquote

from pricing.feeds.errors import FeedError
from pricing.feeds.fields import check_count, check_delivery_id, check_present, read_timestamp
from pricing.feeds.observations import JSON, ObservationBatch, adapt
from pricing.feeds.strict_json import parse_json
from pricing.price_rules import PriceObservation

CLOUDEVENT = "application/cloudevents+json"
CLOUDEVENTS = "application/cloudevents-batch+json"


EVENT_HEADER = "ce-"
LONGEST_TEXT = 500
# Including the tracing extension: https://github.com/cloudevents/spec/blob/main/cloudevents/extensions.
_ATTRIBUTES = frozenset(
    {
        *("specversion", "id", "source", "type", "time", "subject", "datacontenttype", "dataschema"),
        *("data", "data_base64", "traceparent", "tracestate"),
    }
)
_JSON_TYPE = re.compile(r"[^\s/;]+/(?:[^\s/;]+\+)?json", re.IGNORECASE)
_QUOTED = re.compile(r'"((?:[^"\\]|\\.)*)"')
_ESCAPED = re.compile(r"\\(.)")


def is_binary_event(headers: Mapping[str, str]) -> bool:
    """Returns whether a request is an event whose attributes are headers `ce-…` and whose data is the body."""
    return any(name.startswith(EVENT_HEADER) for name in headers)


def is_json_type(media_type: str) -> bool:
    """Returns whether a media type, with or without parameters, says that the data is JSON."""
    return bool(_JSON_TYPE.fullmatch(media_type.partition(";")[0].strip()))


def read_events(events: Any, merchant_id: str, now: datetime) -> list[ObservationBatch]:
    """Reads a list of events. Each has its own id, so it is a batch of its own."""
    if not isinstance(events, list):
        raise FeedError(422, "invalid_observations", "A batch must be a JSON array of events.")
    check_count(len(events), None)
    batches = [read_event(event, f"[{index}].", merchant_id, now) for index, event in enumerate(events)]
    check_count(sum(len(batch.observations) for batch in batches), None)
    return batches


def read_event(event: Any, at: str, merchant_id: str, now: datetime) -> ObservationBatch:
    """Reads an event whose attributes and data are one JSON object."""
    if not isinstance(event, dict):
        raise FeedError(422, "expected_object", "An event must be a JSON object.", field=at.rstrip(".") or None)
    event = {name: value for name, value in event.items() if value is not None}
    media_type = event.get("datacontenttype", JSON)
    if not isinstance(media_type, str) or not is_json_type(media_type):
        raise _invalid_event("`datacontenttype` must be a JSON type, such as application/json.", f"{at}datacontenttype")
    return _combine_event(event, _event_data(event, at), merchant_id, now, at=at, data_at=f"{at}data.")


def read_binary_event(headers: Mapping[str, str], body: bytes, merchant_id: str, now: datetime) -> ObservationBatch:
    event = {
        name.removeprefix(EVENT_HEADER): _decode_header(name, value)
        for name, value in headers.items()
        if name.startswith(EVENT_HEADER)
    }
    return _combine_event(event, parse_json(body), merchant_id, now, at=EVENT_HEADER, data_at="")


def _decode_header(name: str, value: str) -> str:
    value = _QUOTED.sub(lambda quoted: _ESCAPED.sub(r"\1", quoted[1]), value)
    try:
        return unquote(value, errors="strict")
    except UnicodeDecodeError:
        raise _invalid_event("This header's percent-encoding is not UTF-8.", name) from None


def _event_data(event: dict[str, Any], at: str) -> Any:
    check_present(event.get("data", event.get("data_base64")), f"{at}data", "invalid_cloudevent")
    if "data" in event and "data_base64" in event:
        raise _invalid_event("Send the observation either as `data` or as `data_base64`.", f"{at}data")
    if "data" in event:
        return event["data"]
    try:
        text = base64.b64decode(event["data_base64"], validate=True)
    except (TypeError, ValueError, binascii.Error):
        raise _invalid_event("`data_base64` is not valid base64.", f"{at}data_base64") from None
    try:
        return parse_json(text)
    except FeedError as error:
        field = f"{at}data_base64" if error.field is None else f"{at}data.{error.field}"
        raise FeedError(error.status, error.code, error.message, field=field) from None


def _combine_event(
    event: Mapping[str, Any], data: Any, merchant_id: str, now: datetime, *, at: str, data_at: str
) -> ObservationBatch:
    """Reads the observations in an event's data. `at` and `data_at` are the paths to its attributes and its data."""
    check_present(event.get("specversion"), f"{at}specversion", "invalid_cloudevent")
    if event["specversion"] != "1.0":
        raise _invalid_event("`specversion` must be 1.0.", f"{at}specversion")
    check_present(event.get("id"), f"{at}id", "invalid_event_id")
    id_ = check_delivery_id(event["id"], f"{at}id")
    source = _event_text(event.get("source"), f"{at}source")
    _event_text(event.get("type"), f"{at}type")
    data = _with_time(data, event.get("time"), f"{at}time")
    batch = adapt(data, merchant_id=merchant_id, now=now, at=data_at)
    trace = {name: event[name] for name in ("traceparent", "tracestate") if isinstance(event.get(name), str)}
    return replace(
        batch,
        delivery_id=id_,
        key="ce:" + hashlib.sha256(f"{source}\n{id_}".encode()).hexdigest(),
        content=json.dumps([_serialize(observation) for observation in batch.observations]).encode(),
        key_field=f"{at}id",
        ignored_fields=batch.ignored_fields + len(event.keys() - _ATTRIBUTES),
        attributes={"merchant_delivery_source": source, **trace},
    )


def _with_time(data: Any, time: Any, field: str) -> Any:
    """Uses the event's time as the `occurred_at` of each observation without one."""
    if time is None:
        return data
    read_timestamp(time, field)
    if isinstance(data, dict) and isinstance(several := data.get("observations"), list):
        return {**data, "observations": [_with_default_time(each, time) for each in several]}
    return data if isinstance(data, dict) and "observations" in data else _with_default_time(data, time)


def _with_default_time(observation: Any, time: str) -> Any:
    if not isinstance(observation, dict) or observation.get("occurred_at") is not None:
        return observation
    return {**observation, "occurred_at": time}


def _serialize(observation: PriceObservation) -> list[str | float]:
    """Returns the observation as it is hashed, so that an event has the same digest in every format."""
    currency, price = observation.quoted_price
    values: list[str | float] = [observation.wine_id, str(price), observation.occurred_at.timestamp()]
    if observation.native_currency:
        values.append(currency)
    if observation.tax:
        values.append(f"tax {observation.tax}")
    if observation.withdrawn:
        values.append("withdrawn")
    return values


def _event_text(value: Any, field: str) -> str:
    check_present(value, field, "invalid_cloudevent")
    if not isinstance(value, str) or not 1 <= len(value) <= LONGEST_TEXT or not value.isprintable():
        raise _invalid_event(f"Use 1 to {LONGEST_TEXT} printable characters.", field)
    return value


def _invalid_event(message: str, field: str) -> FeedError:
    return FeedError(422, "invalid_cloudevent", message, field=field)
