"""Defines the JSON Schemas of requests and responses, from the constants by which requests are checked."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.conf import settings

from pricing.catalogues.reports import report
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY, TAXES
from pricing.feeds import cloudevents, intake
from pricing.feeds.errors import ERROR_CODES, UNREADABLE_CODES
from pricing.feeds.fields import BASES, LONGEST_DELIVERY_ID, PRICE_PATTERN, WINE_ID_PATTERN
from pricing.following.webhooks import intake as shops_intake
from pricing.labels import ROW_COUNT_DESCRIPTIONS
from pricing.listings.results import KeptReason
from pricing.models import CatalogueFile
from pricing.price_rules import PriceVerdict
from pricing.terms import MAX_BOTTLES
from pricing.times import TIME_PATTERN

Schema = dict[str, Any]


def ref(name: str, description: str = "") -> Schema:
    """Refers to one of SCHEMAS."""
    return {**_described(description), "$ref": f"#/components/schemas/{name}"}


def _described(description: str) -> Schema:
    return {"description": description} if description else {}


def _text(description: str = "", **limits: Any) -> Schema:
    return {**_described(description), "type": "string", **limits}


def _text_or_null(description: str = "") -> Schema:
    return {**_described(description), "type": ["string", "null"]}


def _count(description: str = "") -> Schema:
    return {**_described(description), "type": "integer", "minimum": 0}


def _list(items: Schema, description: str = "", **limits: Any) -> Schema:
    return {**_described(description), "type": "array", "items": items, **limits}


def _object(description: str, fields: dict[str, Schema], required: Iterable[str] | None = None, **rules: Any) -> Schema:
    """Describes an object. Without `required` it always has all `fields`."""
    names = list(fields if required is None else required)
    return {**_described(description), "type": "object", "required": names, "properties": fields, **rules}


def _or_null(description: str, schema: Schema) -> Schema:
    return {"description": description, "anyOf": [schema, {"type": "null"}]}


_TIME = _text(pattern=TIME_PATTERN)
_REQUEST_ID = _text("Include it when you ask us about this request.")
_CODE = "A machine-readable error code. Its meaning never changes."
_FIELD = _text_or_null("The item and field with the error, such as `observations[3].price`.")

# --- Observations -----------------------------------------------------------------------------------------------

_OBSERVATION_FIELDS: dict[str, Schema] = {
    "wine_id": _text("Our ID of the wine.", pattern=f"^{WINE_ID_PATTERN}$"),
    "price": {
        "description": "Text or a number, greater than 0, with at most two decimals and no exponent. At most "
        f"{LARGEST_PRICE} in {PRICE_CURRENCY} and {LARGEST_NATIVE_PRICE} in other currencies.",
        "anyOf": [
            {**_text(pattern=f"^{PRICE_PATTERN}$"), "not": {"pattern": "^[0.]+$"}},
            # No multipleOf: many validators would refuse 10.02.
            {"type": "number", "exclusiveMinimum": 0, "maximum": float(LARGEST_NATIVE_PRICE)},
        ],
    },
    "currency": ref("Currency", "The currency of the price."),
    "occurred_at": _text(
        f"When the price took effect: an RFC 3339 time with its offset, not before {settings.FEED_EARLIEST}, and at "
        f"most {settings.FEED_CLOCK_TOLERANCE.total_seconds() / 60:g} minutes ahead of our clock.",
        pattern=TIME_PATTERN,
    ),
    "tax": _or_null(
        "Whether the price includes value added tax. We show it with your offer. Without it, your merchant settings "
        "apply.",
        {"enum": list(TAXES)},
    ),
    "terms": _object(
        "Leave it out for one bottle at an ordinary price. You can offer a wine on several terms. Each is an offer of "
        "its own, so also send its terms when you mark it as out of stock.",
        {
            "basis": {"description": "What the price leaves out. The default is `ordinary`.", "enum": list(BASES)},
            "bottles": {
                **_count("The bottles in a case. `price` is for all of them."),
                "minimum": 1,
                "maximum": MAX_BOTTLES,
            },
            "gift_box": {"description": "Whether the wine comes in a gift box.", "type": "boolean"},
        },
        [],
    ),
    "withdrawn": {
        "description": "True, without a price, if you no longer sell the wine. To offer it again, send a price.",
        "type": "boolean",
    },
    "quantity": _count(
        "How many bottles you have in stock. If we sell your wines at our checkout, we never sell more than these."
    ),
    "url": _text("The wine's page in your shop, http or https. Alerts and our pages link to it."),
    "image_url": _text("A picture of the bottle, http or https. We store a copy."),
    "merchant_id": _text("Optional. It must be the merchant ID of your key or signature."),
}
_DELIVERY_ID = _text(
    "Your own ID for this request, in printable characters. A retry with the same ID gets the same response.",
    minLength=1,
    maxLength=LONGEST_DELIVERY_ID,
)
# The limit of a price depends on the currency. Client generators ignore `if`, but make a class of each branch of an
# `anyOf`.
_PRICED_OR_WITHDRAWN: Schema = {
    "if": {"required": ["withdrawn"], "properties": {"withdrawn": {"const": True}}},
    "then": {"not": {"required": ["price"]}},
    "else": {
        "required": ["price", "currency"],
        "if": {"properties": {"currency": {"const": PRICE_CURRENCY}}},
        "then": {
            "properties": {
                "price": {
                    "anyOf": [
                        _text(pattern=rf"^[0-9]{{1,{len(str(int(LARGEST_PRICE)))}}}(\.[0-9]{{1,2}})?$"),
                        {"type": "number", "maximum": float(LARGEST_PRICE)},
                    ]
                },
            },
        },
    },
}
_ONE = _object(
    "One observation.",
    {**_OBSERVATION_FIELDS, "delivery_id": _DELIVERY_ID},
    ["wine_id", "occurred_at"],
    **{"not": {"required": ["observations"]}},
    **_PRICED_OR_WITHDRAWN,
)
_OBSERVATIONS: dict[str, Schema] = {
    "Currency": {"description": "An ISO 4217 currency code.", "enum": sorted(CURRENCIES)},
    "Observation": _object(
        "Your price for a wine, or a notice that you no longer sell it. Unknown fields are ignored and counted.",
        _OBSERVATION_FIELDS,
        ["wine_id", "occurred_at"],
        **_PRICED_OR_WITHDRAWN,
    ),
    "One": _ONE,
    "Several": _object(
        "Several observations. We accept all of them or none.",
        {
            "observations": _list(ref("Observation"), minItems=1, maxItems=settings.FEED_MAX_BATCH),
            "merchant_id": _OBSERVATION_FIELDS["merchant_id"],
            "delivery_id": _DELIVERY_ID,
        },
        ["observations"],
        **{"not": {"anyOf": [{"required": [name]} for name in _OBSERVATION_FIELDS if name != "merchant_id"]}},
    ),
    "Lines": _list(ref("Observation"), "One observation in each line.", minItems=1, maxItems=settings.FEED_MAX_BATCH),
    "CloudEvent": _object(
        "A CloudEvent, version 1.0. If you send the same `source` and `id` again, in any format or batch, you get the "
        "same response.",
        {
            "specversion": {"const": "1.0"},
            "id": _text(minLength=1, maxLength=LONGEST_DELIVERY_ID),
            "source": _text(minLength=1, maxLength=cloudevents.LONGEST_TEXT),
            "type": _text("Any text.", minLength=1, maxLength=cloudevents.LONGEST_TEXT),
            "time": _or_null("The `occurred_at` of all observations without one.", _TIME),
            "datacontenttype": {
                **_text_or_null("Any media type for JSON. Leave it out for `application/json`."),
                "pattern": r"^\s*[^\s/;]+/([^\s/;]+\+)?[jJ][sS][oO][nN]\s*(;.*)?$",
            },
            "data": {
                "anyOf": [
                    ref("Several"),
                    _object("", _ONE["properties"], ["wine_id"], **{"not": _ONE["not"]}, **_PRICED_OR_WITHDRAWN),
                ]
            },
            "data_base64": _text("The same JSON as in `data`, encoded as base64.", contentEncoding="base64"),
        },
        ["specversion", "id", "source", "type"],
        **{
            "if": {"required": ["data_base64"]},
            "then": {"not": {"required": ["data"]}},
            "else": {"required": ["data"]},
        },
    ),
    "CloudEvents": _list(
        ref("CloudEvent"),
        f"Several events, with at most {settings.FEED_MAX_BATCH:,} observations in total.",
        maxItems=settings.FEED_MAX_BATCH,
    ),
}

# --- Products of shop systems -----------------------------------------------------------------------------------

_SHOP_PRICE: Schema = {
    "description": "In the merchant's currency, rounded to the cent. Empty, null or 0 means that there is no price.",
    "type": ["string", "number", "null"],
}
_VARIANT = _object(
    "",
    {
        "id": _count(),
        "price": _SHOP_PRICE,
        "barcode": _text_or_null(),
        "inventory_management": _text_or_null("Sent until API version 2024-07. Null if the stock is not tracked."),
        "inventory_policy": _text_or_null("`deny`: out of stock when `inventory_quantity` is 0 or less."),
        "inventory_quantity": {"type": ["integer", "null"]},
        **{f"option{number}": _text_or_null() for number in (1, 2, 3)},
    },
    ["id"],
)
_PRODUCTS: dict[str, Schema] = {
    "ShopifyProduct": _object(
        "A product with its variants, as Shopify sends it. A deleted product has only its ID.",
        {
            "id": _count(),
            "title": _text_or_null(),
            "status": _text("Only `active` products are for sale."),
            "published_at": _text_or_null(
                "Null if the online store does not show the product. Then it is not for sale."
            ),
            "updated_at": _TIME,
            "variant_gids": _list(
                {"type": "object", "properties": {"admin_graphql_api_id": _text()}},
                "All variants of the product. `variants` has at most 100 of them.",
            ),
            "variants": _list(_VARIANT, maxItems=settings.FEED_MAX_BATCH),
        },
        ["id"],
    ),
    "WooCommerceProduct": _object(
        "A product or variation, as WooCommerce sends it. A deleted one has only its ID.",
        {
            "id": _count(),
            "name": _text_or_null(),
            "type": _text("`simple` or `variation`. Other types have no price of their own."),
            "status": _text("Only products with the status `publish` are for sale."),
            "price": _SHOP_PRICE,
            "price_html": {
                "description": "The price as visitors see it. Its VAT counts, unless the shop’s list differs."
            },
            "stock_status": _text("`outofstock` if it is out of stock."),
            "manage_stock": {"description": "True if `stock_quantity` is tracked.", "type": ["boolean", "string"]},
            "stock_quantity": {"type": ["integer", "null"]},
            "date_modified_gmt": _text(),
            "global_unique_id": _text_or_null(),
            "attributes": {
                "type": ["array", "null"],
                "items": {"type": "object", "properties": {"option": _text_or_null()}},
            },
        },
        ["id"],
    ),
    "WooCommercePing": _object(
        "The unsigned test request that WooCommerce sends when you save a webhook.",
        {"webhook_id": _text(pattern="^[0-9]{1,20}$")},
    ),
}

# --- Answers ----------------------------------------------------------------------------------------------------

_EVENT_ID = _text(pattern="^evt_[0-9a-z]{26}$")


def _result(name: str, reasons: Iterable[str]) -> Schema:
    fields: dict[str, Schema] = {
        name: _text(),
        "wine_id": _text(),
        "applied": {
            "description": "True if this is now your current price, or if your offer is now out of stock.",
            "type": "boolean",
        },
        # Only sent if true. No "const" here, for which openapi-python-client generates broken code.
        "withdrawn": {"description": "True if your offer is now out of stock.", "type": "boolean"},
        "returned": {
            "description": "True if an offer that was out of stock or unconfirmed is back at its old price.",
            "type": "boolean",
        },
        "reason": {"description": "Why it was not applied.", "enum": sorted({*intake.REASONS.values(), *reasons})},
        "held": {
            "description": "`suspect`: we check the price first. `no rate`: we wait for an exchange rate.",
            "enum": list(intake.HELD.values()),
        },
        "event_id": {"description": "The ID of the event that we published.", **_EVENT_ID},
    }
    rules = {
        "if": {"properties": {"applied": {"const": True}}},
        "then": {
            "properties": {"withdrawn": {"const": True}, "returned": {"const": True}},
            "not": {"anyOf": [{"required": ["reason"]}, {"required": ["held"]}]},
        },
        "else": {
            "required": ["reason"],
            "not": {"anyOf": [{"required": ["returned"]}, {"required": ["withdrawn"]}]},
            "if": {"properties": {"reason": {"const": PriceVerdict.HELD.value}}},
            "then": {"required": ["held"]},
            "else": {"not": {"required": ["held"]}},
        },
    }
    return _object("", fields, [name, "applied"], **rules)


def _accepted(result: str, always: dict[str, Schema], sometimes: dict[str, Schema], **rules: Any) -> Schema:
    fields = {
        **always,
        "accepted": _count("The number of observations that we accepted."),
        "duplicate": {"description": "Whether this is the stored response to an earlier request.", "type": "boolean"},
        "results": _list(ref(result), "In the order of the observations."),
        "event_ids": _list(_EVENT_ID),
        "request_id": _REQUEST_ID,
    }
    return _object("The request was accepted and is stored.", fields | sometimes, fields, **rules)


_UNREADABLE = _object(
    "Why we could not read the webhook. Its prices were not used. Our team will check it.",
    {
        "code": {"description": _CODE, "enum": list(UNREADABLE_CODES)},
        "message": _text("A human-readable explanation."),
        "field": _FIELD,
    },
)
_ANSWERS: dict[str, Schema] = {
    "Result": _result("wine_id", ()),
    "ListingResult": _result("listing", [kept.value for kept in KeptReason]),
    "Taken": _accepted("Result", {"ignored_fields": _count("The number of fields that we ignored.")}, {}),
    "ListingsTaken": _accepted(
        "ListingResult",
        {},
        {
            "ignored": {
                "description": "Why the webhook was ignored.",
                "enum": [shops_intake.UNKNOWN_TOPIC, shops_intake.UNUSED_WEBHOOK],
            },
            "unreadable": _UNREADABLE,
        },
        **{
            "if": {"anyOf": [{"required": ["ignored"]}, {"required": ["unreadable"]}]},
            "then": {"properties": {"accepted": {"const": 0}}, "not": {"required": ["ignored", "unreadable"]}},
        },
    ),
    "Nothing": {"description": "An empty object.", "type": "object", "maxProperties": 0},
    "Error": _object(
        "The request was refused, and nothing from it was stored.",
        {
            "error": _object(
                "",
                {
                    "code": {"description": _CODE, "enum": sorted(ERROR_CODES)},
                    "message": _text("A human-readable explanation."),
                    "field": _FIELD,
                    "request_id": _REQUEST_ID,
                },
            )
        },
    ),
}

# --- Catalogue files --------------------------------------------------------------------------------------------

_FILE_ID: Schema = {"description": "The ID of the file.", "type": "integer", "minimum": 1}
_PROBLEM = _object(
    "A problem, the number of rows that have it, and the first of them.",
    {
        "field": _text("Empty if the problem is about the whole row."),
        "reason": _text(),
        "rows": _count(),
        "line": {"type": ["integer", "null"]},
        "listing": _text_or_null(),
        "value": _text("The value of the field in the first row."),
        "sheet": _text("The sheet of the first row. Only for a workbook."),
    },
    required=("field", "reason", "rows", "line", "listing", "value"),
)
_COLUMN = _object(
    "A column of a sheet.",
    {"name": _text(), "used_as": _text_or_null("A field such as `price`. Null if it is unused.")},
)
_EXAMPLE = _object(
    "A row of a sheet, as we have read it.",
    {
        "line": _count(),
        "wine": _text(),
        "vintage": _text_or_null("A year or `NV`."),
        "bottles": _or_null("How many bottles the row's price is for. Null if the size is unknown.", _count()),
        "size_ml": _or_null("The size of one bottle. Null if it is unknown.", _count()),
        "bottle_price": _text_or_null("The price of one bottle. Null if the row gives no offer."),
        "currency": _text_or_null(),
        "note": _text("Why the row gives no offer, or whether it is the cheapest or the dearest."),
    },
)
_SHEET = _object(
    "A table in the file.",
    {
        "name": _text_or_null("Null for a CSV file."),
        "rows": _count("Rows read."),
        "skipped": _text_or_null("Why the sheet was not read."),
        "columns": _list(_COLUMN),
        "notes": _list(_text(), "Human-readable notes, such as what a title says about the prices."),
        "questions": _list(_text(), "What is unclear. The file is refused, unless we can read it like your last one."),
        "examples": _list(_EXAMPLE, "The first rows, the cheapest, the dearest, and a few that name a case."),
    },
)
_CATALOGUES: dict[str, Schema] = {
    "CatalogueFile": _text(
        "A workbook (.xlsx, .xls or .ods), or a CSV, tab-separated or XML file. You can compress it with gzip.",
        format="binary",
    ),
    "CatalogueTaken": _object(
        "The file is stored and will be imported. The report shows the result.",
        {
            "id": _FILE_ID,
            "status": {"const": CatalogueFile.Status.UPLOADED.value},
            "sha256": _text("The SHA-256 of the file as you sent it.", pattern="^[0-9a-f]{64}$"),
            "report": _text("The URL of the report. Send your key there too.", format="uri"),
            "request_id": _REQUEST_ID,
        },
    ),
    "CatalogueReport": _object(
        "The progress and the result of an import.",
        {
            "id": _FILE_ID,
            "merchant_id": _text(),
            "name": _text("The name of the file."),
            "sha256": _text("The SHA-256 of the file as you sent it. Empty during the upload."),
            "bytes": _count(),
            "as_of": {"description": "The time of the prices.", **_TIME},
            "received_at": _TIME,
            "finished_at": _or_null("Null until the file is imported or refused.", _TIME),
            "status": {"enum": CatalogueFile.Status.values},
            "error": _text_or_null("Why the file was refused or imported only in part."),
            "progress": _or_null(
                "Null until the number of rows is known.", {"type": "number", "minimum": 0, "maximum": 1}
            ),
            "read": _count("Rows read so far. Once the file is imported, the sum of the counts below."),
            **{name: _count(ROW_COUNT_DESCRIPTIONS[name]) for name in report.COUNTS},
            "rejections": _list(ref("CatalogueRejection"), "The first rows that we could not read."),
            "rejections_not_shown": _count("The number of further rows that we could not read."),
            "problems": _list(_PROBLEM, "The problems with the rows, the most frequent first."),
            "absent": _or_null(
                "Listings of earlier files that are missing from this one. Null until they are counted.", _count()
            ),
            "absent_listings": _list(_text(), f"Your own IDs of the first {settings.CATALOGUE_REMARKS:,} of them."),
            "withdrawn": _count("Offers marked as out of stock because they are missing."),
            "lapsed": _count("Offers that this file has left unconfirmed because their rows are missing."),
            "notes": _list(_text(), "Human-readable notes about the whole file."),
            "sheets": _list(_SHEET, "How each sheet was read. A CSV file has one, an XML file none."),
            "request_id": _REQUEST_ID,
        },
    ),
    "CatalogueRejection": _object(
        "A row that we could not read.",
        {
            "sheet": _text("The sheet of the row. Only for a workbook."),
            "line": {"description": "The first line of the row.", "type": ["integer", "null"]},
            "field": _text("The field with the problem. Empty if it is about the whole row."),
            "reason": _text(),
            "listing": _text_or_null("Your own ID for the product."),
        },
        required=("line", "field", "reason", "listing"),
    ),
}

SCHEMAS: dict[str, Schema] = {**_OBSERVATIONS, **_PRODUCTS, **_ANSWERS, **_CATALOGUES}
