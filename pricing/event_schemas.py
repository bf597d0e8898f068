"""Defines the events of pricing as JSON Schema (2020-12), for consumers. Pure.

Consumers can rely on fields with `x-stability: contract`, which change only with a new major version. Fields marked
`convenience` can change or disappear with a minor one. Tests check every published event against its schema, and each
version against the one before (docs/schemas/).
"""

from __future__ import annotations

from typing import Any

from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY
from pricing.events import (
    CHECK_PRODUCTS,
    CHECK_SOURCE,
    FETCH_PICTURE,
    LATE_PRICE_OBSERVED,
    LONGEST_ID,
    OFFER_RETURNED,
    OFFER_WITHDRAWN,
    PRICE_CHANGED,
    READ_PAGE,
    REFRESH_CATALOGUE,
    SPECIAL_TERMS,
    WINE_CORRECTED,
    WINE_DESCRIBED,
    WINE_INDEXED,
    WINE_REGROUPED,
    WINE_REINDEXED,
)
from pricing.terms import KEY_PATTERN
from pricing.times import TIME_PATTERN

Schema = dict[str, Any]
CONTRACT, CONVENIENCE = "contract", "convenience"

_PRICE: Schema = {
    "type": "number",
    "exclusiveMinimum": 0,
    "maximum": float(LARGEST_PRICE),
    "multipleOf": 0.01,
}
_NATIVE_PRICE: Schema = {**_PRICE, "maximum": float(LARGEST_NATIVE_PRICE)}


def event(type_: str, version: str, description: str, fields: dict[str, Schema]) -> Schema:
    """Builds the schema of a message type. Fields are required if they are contract or marked `x-always`."""
    required = [name for name, field in fields.items() if field["x-stability"] == CONTRACT or field.get("x-always")]
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "$id": f"urn:winecellar:{type_}:{version}",
        "title": type_,
        "description": f"{description} Ignore unknown fields.",
        "x-version": version,
        "type": "object",
        "required": required,
        "properties": {name: {**field} for name, field in fields.items()},
    }


def contract(description: str, **limits: Any) -> Schema:
    return {"x-stability": CONTRACT, "description": description, **limits}


def convenience(description: str, **limits: Any) -> Schema:
    return {"x-stability": CONVENIENCE, "description": description, **limits}


_EVENT_ID = contract(
    "The unique ID of the event. It stays the same in redeliveries and redrives, so use it to skip duplicates.",
    type="string",
    minLength=1,
)
_WINE_ID = contract(
    "The ID of the wine. Events for the same wine arrive in the order in which they were published.",
    type="string",
    minLength=1,
    maxLength=LONGEST_ID,
)
_CURRENCY = convenience(
    "The currency of the `_usd` fields. Events with any other currency are rejected.",
    **{"x-always": True},
    const=PRICE_CURRENCY,
)


def _native_fields(prefix: str, *, converted: str) -> dict[str, Schema]:
    price = f"{prefix}native_price"
    return {
        price: convenience(
            f"The price in the merchant's currency, unless that is USD. `{converted}` is converted from it.",
            **_NATIVE_PRICE,
        ),
        f"{prefix}native_currency": convenience(
            f"The currency of `{price}`.", enum=sorted(CURRENCIES - {PRICE_CURRENCY})
        ),
    }


def _price_event(type_: str, version: str, description: str) -> Schema:
    return event(
        type_,
        version,
        description,
        {
            "event_id": _EVENT_ID,
            "wine_id": _WINE_ID,
            "new_price_usd": contract("The new price per bottle in US dollars, with two decimals.", **_PRICE),
            "occurred_at": contract("When the price took effect.", type="string", pattern=TIME_PATTERN),
            "currency": _CURRENCY,
            "type": convenience("The message type.", const=type_),
            "wine_name": convenience("The name and vintage of the wine in our catalogue.", type="string"),
            "merchant_id": convenience("The ID of the merchant.", type="string"),
            "old_price_usd": convenience(
                "The merchant's previous price, or null if this is the first one.", anyOf=[_PRICE, {"type": "null"}]
            ),
            **_native_fields("", converted="new_price_usd"),
            **_native_fields("old_", converted="old_price_usd"),
        },
    )


def _availability_event(type_: str, version: str, description: str, **more: Schema) -> Schema:
    return event(
        type_,
        version,
        description,
        {
            "event_id": _EVENT_ID,
            "wine_id": _WINE_ID,
            "merchant_id": contract("The ID of the merchant.", type="string", minLength=1, maxLength=LONGEST_ID),
            "price_usd": contract("The price per bottle in US dollars, with two decimals.", **_PRICE),
            "occurred_at": contract("When the change took effect.", type="string", pattern=TIME_PATTERN),
            "currency": _CURRENCY,
            "type": convenience("The message type.", const=type_),
            "wine_name": convenience("The name and vintage of the wine in our catalogue.", type="string"),
            **_native_fields("", converted="price_usd"),
            **more,
        },
    )


def _on_special_terms(plain: Schema) -> Schema:
    """Returns the schema of an event's twin for offers on special terms."""
    type_ = plain["title"] + SPECIAL_TERMS
    terms = contract(
        "The terms of the offer, joined by commas: `ex_vat`, `in_bond` or `en_primeur`; `case_` with the number of "
        "bottles; `gift_box`. A merchant has one offer of a wine for each set of terms.",
        type="string",
        minLength=1,
        pattern=KEY_PATTERN,
    )
    fields = {**plain["properties"], "type": convenience("The message type.", const=type_), "terms": terms}
    version = "1.1" if plain["title"] == OFFER_WITHDRAWN else "1.0"
    return event(type_, version, f"Like `{plain['title']}`, for an offer on special terms.", fields)


_OFFER_SCHEMAS: dict[str, Schema] = {
    PRICE_CHANGED: _price_event(PRICE_CHANGED, "1.3", "A merchant changed the price of a wine."),
    LATE_PRICE_OBSERVED: _price_event(
        LATE_PRICE_OBSERVED,
        "1.3",
        "A price arrived after a newer one. It is added to the history and never becomes the current price.",
    ),
    OFFER_WITHDRAWN: _availability_event(
        OFFER_WITHDRAWN,
        "1.3",
        "A merchant no longer offers a wine. `price_usd` is its last price.",
        why=convenience("A human-readable reason.", type="string", minLength=1),
        is_lapse=convenience("True if we can no longer confirm the offer, which may still be on sale.", type="boolean"),
    ),
    OFFER_RETURNED: _availability_event(
        OFFER_RETURNED,
        "1.2",
        "A merchant offers a wine again. `price_usd` is its current price.",
        price_event_id=convenience(
            f"The ID of the `{PRICE_CHANGED}` event, if the price changed too.", type="string", minLength=1
        ),
    ),
}
SCHEMAS: dict[str, Schema] = {
    **_OFFER_SCHEMAS,
    **{type_ + SPECIAL_TERMS: _on_special_terms(schema) for type_, schema in _OFFER_SCHEMAS.items()},
    WINE_DESCRIBED: event(
        WINE_DESCRIBED,
        "1.1",
        "A wine was created, updated or retired.",
        {
            "event_id": _EVENT_ID,
            "wine_id": _WINE_ID,
            "occurred_at": contract("When the wine changed.", type="string", pattern=TIME_PATTERN),
            "type": convenience("The message type.", const=WINE_DESCRIBED),
            "wine_name": convenience("The current name and vintage of the wine in our catalogue.", type="string"),
        },
    ),
    WINE_CORRECTED: event(
        WINE_CORRECTED,
        "1.0",
        "An operator moved offers and their history from one wine to another. Published for both wines. "
        "No other events announce the moved offers, so read the wine's offers again.",
        {
            "event_id": _EVENT_ID,
            "wine_id": _WINE_ID,
            "occurred_at": contract("When the correction was made.", type="string", pattern=TIME_PATTERN),
            "from_wine_id": contract("The ID of the wine that lost offers.", type="string", maxLength=LONGEST_ID),
            "to_wine_id": contract("The ID of the wine that got them.", type="string", maxLength=LONGEST_ID),
            "merged": contract("Whether the first wine was merged into the second one and retired.", type="boolean"),
            "type": convenience("The message type.", const=WINE_CORRECTED),
        },
    ),
    WINE_REGROUPED: event(
        WINE_REGROUPED,
        "1.0",
        "A wine was joined with other vintages and sizes, or separated from them. Not published for a shop's new wine.",
        {
            "event_id": _EVENT_ID,
            "wine_id": _WINE_ID,
            "occurred_at": contract("When the wine was joined or separated.", type="string", pattern=TIME_PATTERN),
            "type": convenience("The message type.", const=WINE_REGROUPED),
        },
    ),
    WINE_INDEXED: event(
        WINE_INDEXED,
        "1.0",
        "Search finds a wine for the first time, or by other words than before.",
        {"wine_id": _WINE_ID},
    ),
    WINE_REINDEXED: event(
        WINE_REINDEXED,
        "1.0",
        "Search finds a wine by other places, grapes or tags than before.",
        {
            "wine_id": _WINE_ID,
            "price_event_ids": contract(
                "The events of the wine's prices that came with this change, or after it.",
                type="array",
                items={"type": "string"},
            ),
        },
    ),
    REFRESH_CATALOGUE: event(
        REFRESH_CATALOGUE,
        "1.1",
        "A command: start or resume the import of a merchant's catalogue file.",
        {"file_id": contract("The ID of the catalogue file.", type="integer", minimum=1)},
    ),
    FETCH_PICTURE: event(
        FETCH_PICTURE,
        "1.1",
        "A command: fetch a merchant's picture of a wine, unless the wine's picture URL has changed since.",
        {"wine_id": _WINE_ID, "url": contract("The URL of the picture.", type="string", pattern="^https?://")},
    ),
    CHECK_SOURCE: event(
        CHECK_SOURCE,
        "1.1",
        "A command: read the price list of a shop that we follow.",
        {"source_id": contract("The ID of the followed shop.", type="integer", minimum=1)},
    ),
    CHECK_PRODUCTS: event(
        CHECK_PRODUCTS,
        "1.0",
        "A command: ask a shop that we follow for the products that its webhooks have changed.",
        {"source_id": contract("The ID of the followed shop.", type="integer", minimum=1)},
    ),
    READ_PAGE: event(
        READ_PAGE,
        "1.1",
        "A command: read a shop's product page that a user added for an alert.",
        {"source_id": contract("The ID of the page.", type="integer", minimum=1)},
    ),
}
