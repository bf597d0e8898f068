"""Reads price observations in all formats that merchants may send: JSON, lines of JSON, and CloudEvents. Pure.

Guarantee: the same observations are checked by the same code and give the same result in every format. Errors name item
and field. Imports no models: whether a wine exists is checked when its price is recorded.
"""

from __future__ import annotations

import base64
import binascii
import codecs
import hashlib
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from typing import Any, NoReturn
from urllib.parse import unquote

from django.conf import settings

from jobs.messages import UNSTORABLE, replace_unstorable
from pricing.constants import (
    CURRENCIES,
    LARGEST_NATIVE_PRICE,
    LARGEST_PRICE,
    PRICE_CURRENCY,
    TAX_UNKNOWN,
    TAXES,
    read_link,
)
from pricing.events import parse_time
from pricing.feeds.errors import FeedError
from pricing.offers.rules import PriceObservation

JSON = "application/json"
NDJSON = "application/x-ndjson"
CLOUDEVENT = "application/cloudevents+json"
CLOUDEVENTS = "application/cloudevents-batch+json"
MEDIA_TYPES = (JSON, NDJSON, CLOUDEVENT, CLOUDEVENTS)

LONGEST_DELIVERY_ID = 200
# Plain digits: no sign, exponent, thousands separator or leading zeros. \d would match 600 other digits too.
PRICE_PATTERN = r"(?:0|[1-9][0-9]{0,11})(?:\.[0-9]{1,2})?"
WINE_ID_PATTERN = r"wn_[A-Za-z0-9_]{1,37}"
_PRICE, _WINE_ID = re.compile(PRICE_PATTERN), re.compile(WINE_ID_PATTERN)
_QUANTITY = re.compile(r"[0-9]{1,7}")
_LINK_FIELDS = frozenset({"url", "image_url"})
_LENIENT_FIELDS = _LINK_FIELDS | {"quantity"}  # ignored if they cannot be used
_OBSERVATION_FIELDS = _LENIENT_FIELDS | {
    "wine_id",
    "price",
    "currency",
    "tax",
    "withdrawn",
    "occurred_at",
    "merchant_id",
}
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


def read(
    media_type: str, headers: Mapping[str, str], body: bytes, *, merchant_id: str, now: datetime
) -> list[ObservationBatch]:
    """Reads a body: one batch, or one for each event in it. `headers` have lower-case names. Raises FeedError."""
    if media_type == CLOUDEVENTS:
        return _read_events(parse_json(body), merchant_id, now)
    if media_type == CLOUDEVENT:
        return [_read_event(parse_json(body), "", merchant_id, now)]
    if media_type == NDJSON:
        return [_read_lines(body, merchant_id, now)]
    if is_binary_event(headers):
        return [_read_binary_event(headers, body, merchant_id, now)]
    return [adapt(parse_json(body), merchant_id=merchant_id, now=now)]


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


# --- JSON: one observation, or several --------------------------------------------------------------------------


def adapt(document: Any, *, merchant_id: str, now: datetime, at: str = "") -> ObservationBatch:
    """Reads one observation, or a list of them under `observations`. Raises FeedError for the first error.

    `at` is the path to the document, such as `data.`, if it is part of another one.
    """
    if not isinstance(document, dict):
        raise FeedError(422, "expected_object", "The body must be a JSON object.", field=at.rstrip(".") or None)
    _check_merchant(document, at, merchant_id)
    delivery_id = None
    if "delivery_id" in document:
        delivery_id = check_delivery_id(document["delivery_id"], f"{at}delivery_id")
    if "observations" not in document:
        known = _OBSERVATION_FIELDS | {"delivery_id"}
        observation = _observation(document, at, now)
        return ObservationBatch([observation], [at], delivery_id, _count_ignored(document, known), key=delivery_id)
    items = [(f"{at}observations[{index}].", item) for index, item in enumerate(_items(document, at))]
    batch = _read_items(items, merchant_id, now)
    ignored = batch.ignored_fields + _count_ignored(document, _REQUEST_FIELDS)
    return replace(batch, delivery_id=delivery_id, ignored_fields=ignored, key=delivery_id)


def _items(document: dict[str, Any], at: str) -> list[Any]:
    items, path = document["observations"], f"{at}observations"
    both = sorted((_OBSERVATION_FIELDS - _REQUEST_FIELDS - _LENIENT_FIELDS) & document.keys())
    if both:
        message = "Send either one observation or the list `observations`, not both."
        raise FeedError(422, "invalid_observations", message, field=f"{at}{both[0]}")
    if not isinstance(items, list) or not items:
        raise FeedError(422, "invalid_observations", "Send a list with at least one observation.", field=path)
    check_count(len(items), path)
    return items


def _read_lines(body: bytes, merchant_id: str, now: datetime) -> ObservationBatch:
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
        _check_merchant(item, path, merchant_id)
        observations.append(_observation(item, path, now))
        paths.append(path)
        ignored_fields += _count_ignored(item, _OBSERVATION_FIELDS)
    return ObservationBatch(observations, paths, ignored_fields=ignored_fields)


# --- Fields -----------------------------------------------------------------------------------------------------


def check_count(observations: int, field: str | None) -> None:
    """Raises FeedError if a request has more observations than allowed."""
    if observations > settings.FEED_MAX_BATCH:
        message = f"Send at most {settings.FEED_MAX_BATCH:,} observations per request."
        raise FeedError(413, "batch_too_large", message, field=field)


def check_delivery_id(value: Any, field: str) -> str:
    """Returns a sender's id for a request: 1 to 200 printable characters."""
    if not isinstance(value, str) or not 1 <= len(value) <= LONGEST_DELIVERY_ID or not value.isprintable():
        raise FeedError(
            422, "invalid_event_id", f"Use 1 to {LONGEST_DELIVERY_ID} printable characters as text.", field=field
        )
    return value


def _check_merchant(item: dict[str, Any], path: str, merchant_id: str) -> None:
    if "merchant_id" in item and item["merchant_id"] != merchant_id:
        raise FeedError(
            403, "forbidden_feed", "This merchant ID does not belong to your key.", field=f"{path}merchant_id"
        )


def _observation(item: dict[str, Any], path: str, now: datetime) -> PriceObservation:
    wine_id = _wine_id(item.get("wine_id"), f"{path}wine_id")
    if withdrawn := _is_withdrawn(item, path):
        price = None
    else:
        price = read_price(item.get("price"), f"{path}price", item.get("currency"))
    if not withdrawn or "currency" in item:
        currency = _currency(item.get("currency"), f"{path}currency")
    tax = _tax(item.get("tax"), f"{path}tax")
    when = read_time(item.get("occurred_at"), f"{path}occurred_at", now)
    if price is None:
        return PriceObservation(wine_id, None, when, withdrawn=True)
    return PriceObservation.of(wine_id, price, currency, when, tax=tax, quantity=_quantity(item), **_links(item))


def _is_withdrawn(item: dict[str, Any], path: str) -> bool:
    value = item.get("withdrawn", False)
    if not isinstance(value, bool):
        raise FeedError(
            422, "invalid_withdrawn", "`withdrawn` must be true or false, without quotes.", field=f"{path}withdrawn"
        )
    if value and "price" in item:
        message = "A withdrawn offer has no price. Leave out either `price` or `withdrawn`."
        raise FeedError(422, "invalid_withdrawn", message, field=f"{path}price")
    return value


def _tax(value: Any, field: str) -> str:
    if value is None:
        return TAX_UNKNOWN
    if not isinstance(value, str) or value not in TAXES:
        raise FeedError(422, "invalid_tax", f"`tax` must be {' or '.join(TAXES)}. You can leave it out.", field=field)
    return value


def _wine_id(value: Any, field: str) -> str:
    if not isinstance(value, str) or not _WINE_ID.fullmatch(value):
        message = "A wine ID starts with wn_, followed by up to 37 letters, digits or underscores."
        raise FeedError(422, "invalid_wine_id", message, field=field)
    return value


def read_price(value: Any, field: str, currency: Any = PRICE_CURRENCY) -> Decimal:
    """Reads a price above 0 in any currency, without rounding. Raises FeedError."""
    text = value.text if isinstance(value, Number) else value
    largest = LARGEST_NATIVE_PRICE if _is_foreign(currency) else LARGEST_PRICE
    if not isinstance(text, str) or not _PRICE.fullmatch(text) or Decimal(text) > largest:
        digits = len(str(int(largest)))
        message = f"Write the price like 1600.00, with at most {digits} digits before the point and 2 after it."
        raise FeedError(422, "invalid_price", message, field=field)
    price = Decimal(text).quantize(Decimal("0.01"))
    if price <= 0:
        raise FeedError(
            422, "invalid_price", "`price` must be greater than 0. Leave out wines without a price.", field=field
        )
    return price


def _is_foreign(currency: Any) -> bool:
    return isinstance(currency, str) and currency in CURRENCIES and currency != PRICE_CURRENCY


def _currency(value: Any, field: str) -> str:
    if not isinstance(value, str) or value not in CURRENCIES:
        message = "Use a currency code of three capital letters, such as USD."
        raise FeedError(422, "invalid_currency", message, field=field)
    return value


def read_time(value: Any, field: str, now: datetime) -> datetime:
    """Reads a time with its offset, not before FEED_EARLIEST and not ahead of our clock. Raises FeedError."""
    when = _parse_time(value, field)
    if when.year < settings.FEED_EARLIEST:
        message = f"The time is before {settings.FEED_EARLIEST}."
        raise FeedError(422, "time_out_of_range", message, field=field)
    if when > now + settings.FEED_CLOCK_TOLERANCE:
        minutes = settings.FEED_CLOCK_TOLERANCE.total_seconds() / 60
        message = f"The time is more than {minutes:g} minutes in the future. Check your clock."
        raise FeedError(422, "time_out_of_range", message, field=field)
    return when


def _parse_time(value: Any, field: str) -> datetime:
    try:
        return parse_time(value if isinstance(value, str) else "")
    except ValueError:
        message = "Write the time with its time zone, such as 2030-05-17T09:30:00Z."
        raise FeedError(422, "invalid_time", message, field=field) from None


def _links(item: dict[str, Any]) -> dict[str, Any]:
    """Returns the usable links. An unusable one does not cost the merchant the price: it counts as an ignored field."""
    texts = {name: item[name] for name in _LINK_FIELDS if isinstance(item.get(name), str)}
    return {name: link for name, text in texts.items() if (link := read_link(text))}


def _quantity(item: dict[str, Any]) -> int | None:
    """Returns the number of bottles. Like a link, an unusable one counts as an ignored field."""
    value = item.get("quantity")
    text = value.text if isinstance(value, Number) else value
    return int(text) if isinstance(text, str) and _QUANTITY.fullmatch(text) else None


def _count_ignored(item: dict[str, Any], known: frozenset[str]) -> int:
    unusable = (known & _LINK_FIELDS & item.keys()) - _links(item).keys()
    if "quantity" in known & item.keys() and _quantity(item) is None:
        unusable |= {"quantity"}
    return len(item.keys() - known) + len(unusable)


# --- CloudEvents 1.0 --------------------------------------------------------------------------------------------

# `source` and `id` together identify an event, and its answer is stored under both: an intermediary may change its form
# or batch. Rules of the specification, version 1.0.2:
# - JSON event format, 2.2 and 3.1: a null attribute is an absent one; the data is JSON if the subtype of
#   `datacontenttype` is `json` or ends in `+json`, whatever its parameters.
# - JSON batch format, 4.3: a batch may be empty.
# - HTTP binding, 3.1.3.2: a header's value is unquoted first, and then percent-decoded.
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


def _read_events(events: Any, merchant_id: str, now: datetime) -> list[ObservationBatch]:
    """Reads a list of events. Each has its own id, so it is a batch of its own."""
    if not isinstance(events, list):
        raise FeedError(422, "invalid_observations", "A batch must be a JSON array of events.")
    check_count(len(events), None)
    batches = [_read_event(event, f"[{index}].", merchant_id, now) for index, event in enumerate(events)]
    check_count(sum(len(batch.observations) for batch in batches), None)
    return batches


def _read_event(event: Any, at: str, merchant_id: str, now: datetime) -> ObservationBatch:
    """Reads an event whose attributes and data are one JSON object."""
    if not isinstance(event, dict):
        raise FeedError(422, "expected_object", "An event must be a JSON object.", field=at.rstrip(".") or None)
    event = {name: value for name, value in event.items() if value is not None}
    media_type = event.get("datacontenttype", JSON)
    if not isinstance(media_type, str) or not is_json_type(media_type):
        raise _invalid_event("`datacontenttype` must be a JSON type, such as application/json.", f"{at}datacontenttype")
    return _combine_event(event, _event_data(event, at), merchant_id, now, at=at, data_at=f"{at}data.")


def _read_binary_event(headers: Mapping[str, str], body: bytes, merchant_id: str, now: datetime) -> ObservationBatch:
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
    if ("data" in event) == ("data_base64" in event):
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
    if event.get("specversion") != "1.0":
        raise _invalid_event("`specversion` must be 1.0.", f"{at}specversion")
    id_ = check_delivery_id(event.get("id"), f"{at}id")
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
    _parse_time(time, field)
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
    if not isinstance(value, str) or not 1 <= len(value) <= LONGEST_TEXT or not value.isprintable():
        raise _invalid_event(f"Use 1 to {LONGEST_TEXT} printable characters.", field)
    return value


def _invalid_event(message: str, field: str) -> FeedError:
    return FeedError(422, "invalid_cloudevent", message, field=field)


# --- Strict JSON parsing, for all formats and for shops' webhooks ---------------------------------------------

# Guarantee: any input takes linear time and raises only FeedError. Refuses encodings other than UTF-8, a byte order
# mark, duplicate keys, NaN and Infinity, nesting deeper than FEED_MAX_DEPTH, and text that Postgres cannot store (NUL,
# lone surrogates).
BYTE_ORDER_MARKS = (codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
# A whole string, or a bracket outside of strings. An unterminated string extends to the end of the text, so that no
# character is read twice.
_NESTING = re.compile(r'"[^"\\]*+(?:\\.[^"\\]*+)*+"?|[\[\]{}]', re.DOTALL)
_MAY_BE_UNSTORABLE = re.compile(r"\\u(?:0000|[dD][89a-fA-F])")
_PLAIN_NAME = re.compile(r"[A-Za-z0-9_-]{1,40}")


@dataclass(frozen=True, slots=True)
class Number:
    """A JSON number as it was written: not rounded to a float, and without expanding an exponent."""

    text: str


def parse_json(body: bytes, *, drop_unstorable: bool = False) -> Any:
    """Parses a JSON document. Objects become dicts, numbers become Number.

    `drop_unstorable` removes characters that cannot be stored instead of refusing the document: shop systems cut long
    descriptions in the middle of an emoji.
    """
    text = _decode(body)
    _refuse_depth(text)
    try:
        document = json.loads(
            text,
            parse_int=Number,
            parse_float=Number,
            parse_constant=_refuse_constant,
            object_pairs_hook=_object_without_duplicates,
        )
    except json.JSONDecodeError as error:
        raise _invalid_json(f"{error.msg} at line {error.lineno}, column {error.colno}.") from None
    if _MAY_BE_UNSTORABLE.search(text):
        if drop_unstorable:
            return replace_unstorable(document, "")
        _refuse_unstorable(document)
    return document


def _decode(body: bytes) -> str:
    if body.startswith(BYTE_ORDER_MARKS):
        raise FeedError(400, "invalid_encoding", "The body starts with a byte order mark. Send UTF-8 without it.")
    if b"\x00" in body:
        raise FeedError(400, "invalid_encoding", "The body contains NUL bytes, so it may be UTF-16. Send UTF-8.")
    try:
        return body.decode("utf-8")
    except UnicodeDecodeError as error:
        raise FeedError(400, "invalid_encoding", f"The body is not valid UTF-8 at byte {error.start:,}.") from None


def _refuse_depth(text: str) -> None:
    depth = 0
    for token in _NESTING.finditer(text):
        first = token.group()[0]
        if first in "[{":
            depth += 1
            if depth > settings.FEED_MAX_DEPTH:
                raise FeedError(400, "too_deep", f"The body has more than {settings.FEED_MAX_DEPTH} nested levels.")
        elif first in "]}":
            depth -= 1


def _object_without_duplicates(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) != len(pairs):
        seen: set[str] = set()
        twice = next(name for name, _ in pairs if name in seen or seen.add(name))  # type: ignore[func-returns-value]
        raise FeedError(400, "duplicate_key", "An object has the same key twice.", field=_safe_key(twice))
    return found


def _refuse_constant(name: str) -> NoReturn:
    raise _invalid_json(f"{name} is not allowed.")


def _refuse_unstorable(document: Any) -> None:
    """Raises FeedError for text that cannot be stored. Called only if there are escapes that can mean such text."""
    for path, text in _walk_strings("", document):
        if UNSTORABLE.search(text):
            raise FeedError(
                422, "forbidden_character", "Remove NUL characters and incomplete surrogate pairs.", field=path or None
            )


def _walk_strings(path: str, value: Any) -> Iterator[tuple[str, str]]:
    """Yields every key and string with its path. FEED_MAX_DEPTH limits the recursion."""
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _walk_strings(f"{path}[{index}]", item)
    elif isinstance(value, dict):
        for name, item in value.items():
            yield path, name
            step = _safe_key(name) or "?"
            yield from _walk_strings(f"{path}.{step}" if path else step, item)


def _safe_key(name: str) -> str | None:
    """Returns a sender's key if it is safe to repeat in a message."""
    return name if _PLAIN_NAME.fullmatch(name) else None


def _invalid_json(message: str) -> FeedError:
    return FeedError(400, "invalid_json", f"The body is not valid JSON. {message}")
