"""Describes each endpoint of the feeds.

Tests compare every entry with urls.py, with the methods that the endpoint accepts, and with each answer in the feeds'
tests. A new endpoint needs an entry in ENDPOINTS, its schemas in schemas.py, and its new error codes in errors.py.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from django.conf import settings

from jobs.lib import webhook_signatures
from pricing.feeds import cloudevents, fields, formats, observations
from pricing.feeds.views import catalogues
from pricing.following.shops.shopify import webhook as shopify
from pricing.following.shops.woocommerce import webhook as woocommerce
from pricing.openapi.schemas import SCHEMAS, Schema, ref
from pricing.times import TIME_PATTERN

KEY, SIGNED, SHOPIFY, WOOCOMMERCE = "feedKey", "standardWebhooks", "shopify", "woocommerce"
SECURITY: dict[str, Schema] = {
    KEY: {
        "type": "http",
        "scheme": "bearer",
        "bearerFormat": "wck_<8 characters>_<secret>",
        "description": "Send your feed key in the `Authorization` header: `Bearer wck_…`.",
    },
    SIGNED: {
        "type": "apiKey",
        "in": "header",
        "name": "webhook-signature",
        "description": "Or sign the request (https://www.standardwebhooks.com): the header `webhook-signature` is "
        "`v1,` and the base64 of the HMAC-SHA256 of `<webhook-id>.<webhook-timestamp>.<body>`. You can send up to "
        f"{webhook_signatures.MAX_SIGNATURES} signatures, separated by spaces. They are ignored if there is an "
        "`Authorization` header.",
    },
    SHOPIFY: {
        "type": "apiKey",
        "in": "header",
        "name": shopify.SIGNATURE,
        "description": f"Shopify signs its webhooks itself, in the header `{shopify.SIGNATURE}`.",
    },
    WOOCOMMERCE: {
        "type": "apiKey",
        "in": "header",
        "name": woocommerce.SIGNATURE,
        "description": f"WooCommerce signs its webhooks itself, in the header `{woocommerce.SIGNATURE}`.",
    },
}


@dataclass(frozen=True)
class Endpoint:
    """An endpoint. Any one of the `credentials` is enough; `answers` has a schema and a description by status; `errors`
    are the codes that it may return."""

    name: str
    path: str
    summary: str
    description: str
    credentials: tuple[str, ...]
    parameters: tuple[dict[str, Any], ...]
    bodies: dict[str, dict[str, Any]]
    answers: dict[int, tuple[str, str]]
    errors: tuple[str, ...]
    methods: tuple[str, ...] = ("POST",)
    unsigned_bodies: frozenset[str] = field(default_factory=frozenset)  # media types that need no credentials


_TRANSPORT = ("https_required", "method_not_allowed")
_LENGTH = ("length_required", "invalid_length", "payload_too_large", "incomplete_body")
_CREDENTIALS = ("missing_credentials", "invalid_credentials")
_LIMITS = ("rate_limited", "unsupported_media_type")
_JSON = ("invalid_encoding", "invalid_json", "duplicate_key", "too_deep", "forbidden_character", "expected_object")
_PRICES = ("invalid_price", "invalid_time", "time_out_of_range", "batch_too_large", "invalid_event_id", "id_conflict")
_OBSERVED = ("invalid_observations", "invalid_cloudevent", "invalid_wine_id", "invalid_currency", "unknown_wine")
_OPTIONS = ("invalid_tax", "invalid_terms", "invalid_withdrawn")
_BODY = (*_TRANSPORT, *_LENGTH, *_CREDENTIALS, *_LIMITS)
_CANONICAL_ERRORS = (*_BODY, "key_in_address", "forbidden_feed", *_JSON, *_PRICES, *_OBSERVED, *_OPTIONS, "unavailable")
# A signed webhook that we cannot read gets a 202: see UNREADABLE_CODES in errors.py.
_SHOP_ERRORS = (*_TRANSPORT, *_LENGTH, *_CREDENTIALS, "rate_limited", "unavailable")
_FILE_ERRORS = (*_BODY, "key_in_address", "invalid_name", "invalid_time", "time_out_of_range", "unavailable")
_REPORT_ERRORS = (*_TRANSPORT, *_CREDENTIALS, "key_in_address", "rate_limited", "unknown_file", "unavailable")


def _parameter(
    name: str, description: str, schema: Schema, place: str = "header", *, required: bool = False
) -> dict[str, Any]:
    """Describes a header, a query parameter or a part of the URL's path."""
    return {"name": name, "in": place, "required": required, "description": description, "schema": schema}


def _body(schemas: tuple[str, ...], example: Any = None) -> dict[str, Any]:
    """Describes a request body of one media type: the names of its schemas, and an example."""
    refs = [ref(name) for name in schemas]
    described: dict[str, Any] = {"schema": refs[0] if len(refs) == 1 else {"oneOf": refs}}
    if SCHEMAS[schemas[0]].get("type") == "array":
        # openapi-python-client generates broken code for an operation that takes objects or a list. It skips this.
        described["schema"] = {"allOf": [*refs, {"type": "array"}]}
    return described if example is None else {**described, "example": example}


_MINUTES = f"{settings.FEED_SIGNATURE_TOLERANCE.total_seconds() / 60:g}"
_TIME: Schema = {"type": "string", "pattern": TIME_PATTERN}
_PRINTABLE: Schema = {"type": "string", "minLength": 1, "maxLength": fields.LONGEST_DELIVERY_ID}
_TRACE = _parameter(
    "traceparent", "W3C Trace Context. The trace continues until the alert emails are sent.", {"type": "string"}
)
_MERCHANT = _parameter(
    "merchant_id", "Your merchant ID.", {"type": "string", "pattern": "^mch_[a-z0-9_]{1,36}$"}, "path", required=True
)
_IDEMPOTENCY = _parameter(
    "Idempotency-Key",
    "Your own ID for this request. Use it again for a retry. It overrides an ID in the body.",
    _PRINTABLE,
)
_BINARY = tuple(
    _parameter(f"{cloudevents.EVENT_HEADER}{name}", f"The `{name}` of a CloudEvent in binary mode.", {"type": "string"})
    for name in ("specversion", "id", "source", "type", "time")
)
_SIGNED_HEADERS = (
    _parameter(
        "webhook-id", "Only for signed requests: your own ID for the request. Use it again for a retry.", _PRINTABLE
    ),
    _parameter(
        "webhook-timestamp",
        f"Only for signed requests: the current Unix time in seconds, at most {_MINUTES} minutes off our clock.",
        {"type": "string", "pattern": "^[0-9]{1,12}$"},
    ),
)
_PRICE = {"wine_id": "wn_4417", "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
_OTHER = {**_PRICE, "wine_id": "wn_4418", "price": 21.5}
_EVENT = {"specversion": "1.0", "id": "7f9c1e52", "source": "https://shop.example", "type": "price", "data": _PRICE}
_CANONICAL = {
    observations.JSON: _body(("One", "Several"), _PRICE),
    formats.NDJSON: _body(("Lines",), [_PRICE, _OTHER]),
    cloudevents.CLOUDEVENT: _body(("CloudEvent",), _EVENT),
    cloudevents.CLOUDEVENTS: _body(("CloudEvents",), [_EVENT, {**_EVENT, "id": "7f9c1e53", "data": _OTHER}]),
}
_PRICES_ACCEPTED = {202: ("Taken", "All prices are stored.")}
_WEBHOOK_ACCEPTED = {
    202: (
        "ListingsTaken",
        "The prices are stored, with a result for each variant. A signed webhook that we cannot read, or that is not "
        "about a product, gets a 202 too, so that your shop does not switch it off.",
    )
}
_FILES = {
    "text/csv": "sku,wine name,size,price,currency\nM16,Ch. Montrose 2016,75cl,154.00,USD\n",
    "text/tab-separated-values": "sku\twine name\tsize\tprice\tcurrency\nM16\tCh. Montrose 2016\t75cl\t154.00\tUSD\n",
    "application/rss+xml": '<rss version="2.0" xmlns:g="http://base.google.com/ns/1.0"><channel><item><g:id>M16</g:id>'
    "<g:title>Ch. Montrose 2016 75cl</g:title><g:price>154.00 USD</g:price>"
    "<g:availability>in_stock</g:availability></item></channel></rss>",
}


def _shop_parameters(adapter: Any, delivery: str, *more: dict[str, Any]) -> tuple[dict[str, Any], ...]:
    topics = ", ".join(f"`{topic}`" for topic in sorted({*adapter.CHANGED, adapter.DELETED}))
    return (
        _MERCHANT,
        _parameter(adapter.TOPIC, f"{topics}. Other topics are ignored.", {"type": "string"}),
        _parameter(adapter.DELIVERY, delivery, _PRINTABLE, required=True),
        *more,
        _TRACE,
    )


ENDPOINTS: tuple[Endpoint, ...] = (
    Endpoint(
        name="price-changes",
        path="/feeds/v1/price-changes",
        summary="Send prices with a key",
        description="Send one price or several, in one of four formats. We accept all of them or none.",
        credentials=(KEY,),
        parameters=(_IDEMPOTENCY, _TRACE, *_BINARY),
        bodies=_CANONICAL,
        answers=_PRICES_ACCEPTED,
        errors=_CANONICAL_ERRORS,
    ),
    Endpoint(
        name="price-changes-of-merchant",
        path="/feeds/v1/price-changes/{merchant_id}",
        summary="Send signed prices",
        description="Like `/feeds/v1/price-changes`, but you can sign requests instead of sending a key.",
        credentials=(KEY, SIGNED),
        parameters=(_MERCHANT, *_SIGNED_HEADERS, _IDEMPOTENCY, _TRACE, *_BINARY),
        bodies=_CANONICAL,
        answers=_PRICES_ACCEPTED,
        errors=(*_CANONICAL_ERRORS, "stale_or_invalid_timestamp"),
    ),
    Endpoint(
        name="shopify",
        path="/feeds/v1/shopify/{merchant_id}",
        summary="Shopify webhooks",
        description="We match your products to wines by barcode, or by name, vintage and bottle size.",
        credentials=(SHOPIFY,),
        parameters=_shop_parameters(
            shopify,
            "Shopify's ID of the webhook.",
            _parameter(
                shopify.TRIGGERED, "When the webhook was triggered. If it is missing, we use `updated_at`.", _TIME
            ),
        ),
        bodies={
            observations.JSON: _body(
                ("ShopifyProduct",),
                {
                    "id": 7,
                    "title": "Ch. Montrose 2016 75cl",
                    "updated_at": "2026-03-14T05:12:04-04:00",
                    "variants": [{"id": 11, "price": "154.00", "option1": "Default Title"}],
                },
            )
        },
        answers=_WEBHOOK_ACCEPTED,
        errors=_SHOP_ERRORS,
    ),
    Endpoint(
        name="woocommerce",
        path="/feeds/v1/woocommerce/{merchant_id}",
        summary="WooCommerce webhooks",
        description="A webhook makes us ask your shop for the product’s price, or ends its offer.",
        credentials=(WOOCOMMERCE,),
        parameters=_shop_parameters(woocommerce, "WooCommerce's ID of the delivery."),
        bodies={
            observations.JSON: _body(
                ("WooCommerceProduct",),
                {
                    "id": 794,
                    "name": "Ch. Montrose 2016 75cl",
                    "type": "simple",
                    "price": "154.00",
                    "date_modified_gmt": "2026-03-14T09:12:04",
                },
            ),
            "application/x-www-form-urlencoded": _body(("WooCommercePing",), {"webhook_id": "12"}),
        },
        answers={
            200: ("Nothing", "The response to the test request that WooCommerce sends when you save a webhook."),
            **_WEBHOOK_ACCEPTED,
        },
        errors=_SHOP_ERRORS,
        unsigned_bodies=frozenset({"application/x-www-form-urlencoded"}),
    ),
    Endpoint(
        name="catalogues",
        path="/feeds/v1/catalogues",
        summary="Send your whole list as a file",
        description="We store the file immediately and import it soon after. It can have up to "
        f"{settings.CATALOGUE_MAX_BYTES:,} bytes. You can compress it with gzip.",
        credentials=(KEY,),
        parameters=(
            _parameter(
                "name",
                "The name of the file, in printable characters.",
                {"type": "string", "maxLength": catalogues.LONGEST_FILE_NAME},
                "query",
            ),
            _parameter("as_of", "The time of the prices. Default: the current time.", _TIME, "query"),
        ),
        bodies={
            media_type: _body(("CatalogueFile",), _FILES.get(media_type)) for media_type in catalogues.FILE_MEDIA_TYPES
        },
        answers={202: ("CatalogueTaken", "The file is stored.")},
        errors=_FILE_ERRORS,
        methods=("PUT", "POST"),
    ),
    Endpoint(
        name="catalogue",
        path="/feeds/v1/catalogues/{file_id}",
        summary="Get the report on a file",
        description="Shows the progress and the result of an import. Use a key of the merchant who sent the file.",
        credentials=(KEY,),
        parameters=(
            _parameter(
                "file_id",
                "The `id` in the response to the upload.",
                {"type": "string", "pattern": "^[0-9]{1,18}$"},
                "path",
                required=True,
            ),
        ),
        bodies={},
        answers={200: ("CatalogueReport", "The report so far.")},
        errors=_REPORT_ERRORS,
        methods=("GET", "HEAD"),
    ),
)
