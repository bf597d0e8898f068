"""Builds the OpenAPI 3.1 document of the feeds from their endpoints and schemas."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import Any

from django.conf import settings

from pricing.feeds.errors import ERROR_CODES
from pricing.openapi.endpoints import ENDPOINTS, SECURITY, Endpoint
from pricing.openapi.schemas import SCHEMAS, Schema, ref

VERSION = "1.1.0"
DESCRIPTION = (
    "Send us your prices when they change, or your whole list as a file. You can safely retry a request with the same "
    "ID. If we refuse a request, the error names the first problem. Requests that are not valid HTTP get a 400, 414, "
    "417 or 431 without a JSON body."
)
HEADERS: dict[str, Schema] = {
    "X-Request-ID": {
        "description": "The ID of the request, as in the body.",
        "required": True,
        "schema": {"type": "string"},
    },
    "Cache-Control": {
        "description": "Responses must not be cached.",
        "required": True,
        "schema": {"const": "no-store"},
    },
    "WWW-Authenticate": {"description": "The accepted credentials.", "required": True, "schema": {"type": "string"}},
    "Retry-After": {
        "description": "How many seconds to wait before you send the same request again.",
        "required": True,
        "schema": {"type": "string", "pattern": "^[0-9]{1,3}$"},
    },
    "Allow": {"description": "The accepted methods.", "required": True, "schema": {"type": "string"}},
}
_COMMON_HEADERS = ("X-Request-ID", "Cache-Control")
_HEADERS_BY_STATUS = {401: ("WWW-Authenticate",), 405: ("Allow",), 429: ("Retry-After",), 503: ("Retry-After",)}


def build_document() -> dict[str, Any]:
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "Winecellar feeds",
            "version": VERSION,
            "summary": "How merchants send prices.",
            "description": DESCRIPTION,
            "license": {"name": "MIT", "identifier": "MIT"},
        },
        "servers": [{"url": settings.SITE_URL or "/"}],
        "paths": {
            endpoint.path: {method.lower(): _operation(endpoint, method) for method in endpoint.methods}
            for endpoint in ENDPOINTS
        },
        "components": {"schemas": SCHEMAS, "headers": HEADERS, "securitySchemes": SECURITY},
    }


def _operation(endpoint: Endpoint, method: str) -> dict[str, Any]:
    several = len(endpoint.methods) > 1
    operation: dict[str, Any] = {
        "operationId": f"{endpoint.name}-{method.lower()}" if several else endpoint.name,
        "summary": endpoint.summary,
        "description": endpoint.description,
        "security": [{name: []} for name in endpoint.credentials] + [{}] * bool(endpoint.unsigned_bodies),
        "parameters": list(endpoint.parameters),
        "responses": _responses(endpoint),
    }
    if endpoint.bodies:
        operation["requestBody"] = {"required": True, "content": endpoint.bodies}
    return operation


def _responses(endpoint: Endpoint) -> dict[str, Any]:
    responses = dict([*_success_responses(endpoint), *_error_responses(endpoint)])
    if any(parameter["in"] == "path" for parameter in endpoint.parameters):
        _add_not_found_page(responses)
    return dict(sorted(responses.items()))


def _success_responses(endpoint: Endpoint) -> Iterator[tuple[str, dict[str, Any]]]:
    for status, (schema, description) in endpoint.answers.items():
        headers = ("X-Request-ID",) if schema == "Nothing" else _COMMON_HEADERS
        yield str(status), _response(description, ref(schema), headers)


def _error_responses(endpoint: Endpoint) -> Iterator[tuple[str, dict[str, Any]]]:
    """Builds one response for each status, with its error codes."""
    codes = sorted(endpoint.errors, key=lambda code: (ERROR_CODES[code].status, endpoint.errors.index(code)))
    for status, group in groupby(codes, key=lambda code: ERROR_CODES[code].status):
        status_codes = list(group)
        description = "\n".join(f"- `{code}`: {ERROR_CODES[code].meaning}" for code in status_codes)
        schema = {
            "allOf": [
                ref("Error"),
                {"properties": {"error": {"properties": {"code": {"enum": status_codes}}}}},
            ]
        }
        yield str(status), _response(description, schema, (*_COMMON_HEADERS, *_HEADERS_BY_STATUS.get(status, ())))


def _add_not_found_page(responses: dict[str, Any]) -> None:
    """Adds the site's own 404, which is the response to a malformed id in the URL."""
    response = responses.setdefault("404", {"description": "", "headers": {}, "content": {}})
    description = "- an HTML page if the ID in the URL is malformed"
    response["description"] = "\n".join(filter(None, [response["description"], description]))
    response["headers"] = {"X-Request-ID": {"$ref": "#/components/headers/X-Request-ID"}}
    response["content"]["text/html"] = {"schema": {"type": "string"}}


def _response(description: str, schema: Schema, headers: tuple[str, ...]) -> dict[str, Any]:
    return {
        "description": description,
        "headers": {name: {"$ref": f"#/components/headers/{name}"} for name in headers},
        "content": {"application/json": {"schema": schema}},
    }
