"""Serves the merchant guide at /feeds/, the API reference and openapi.json. Public; reads no database."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from django.conf import settings
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import render
from django.utils import timezone
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString, mark_safe
from django.views.decorators.http import require_safe

from pricing.feeds.errors import COMMON_ERRORS, ERROR_CODES
from pricing.openapi.document import build_document
from pricing.openapi.schemas import Schema

_CODE = re.compile(r"`([^`]+)`")
_TYPE_NAMES = {
    "string": "text",
    "integer": "a whole number",
    "number": "a number",
    "boolean": "true or false",
    "null": "null",
}


@require_safe
def openapi_json(request: HttpRequest) -> HttpResponse:
    response = JsonResponse(build_document(), json_dumps_params={"ensure_ascii": False, "indent": 1})
    response["Access-Control-Allow-Origin"] = "*"  # it is public, and tools in other pages read it
    return response


@require_safe
def guide(request: HttpRequest) -> HttpResponse:
    context = {
        "site": settings.SITE_URL or request.build_absolute_uri("/").rstrip("/"),
        "contact": settings.MERCHANT_CONTACT,
        "now": timezone.now().strftime("%Y-%m-%dT%H:%M:%SZ"),
        "minutes": settings.ALERT_PROMISE.seconds // 60,
        "factor": settings.FEED_HOLD_FACTOR,
        "errors": [(code, render_code(advice)) for code, advice in COMMON_ERRORS.items()],
    }
    return render(request, "feeds/guide.html", context)


@require_safe
def reference(request: HttpRequest) -> HttpResponse:
    """Renders the OpenAPI document as a page."""
    document = build_document()
    components = document["components"]
    context = {
        "info": document["info"],
        "description": render_code(document["info"]["description"]),
        "operations": [
            # All methods of a path do the same, so they are described together.
            _operation([method.upper() for method in operations], path, next(iter(operations.values())), components)
            for path, operations in document["paths"].items()
        ],
        "errors": [
            {"code": code, "status": error.status, "description": render_code(error.meaning)}
            for code, error in ERROR_CODES.items()
        ],
        "schemas": [_schema(name, schema) for name, schema in components["schemas"].items()],
    }
    return render(request, "feeds/reference.html", context)


def _operation(methods: list[str], path: str, operation: dict[str, Any], components: dict[str, Any]) -> dict[str, Any]:
    return {
        "id": operation["operationId"],
        "methods": methods,
        "path": path,
        "summary": operation["summary"],
        "description": render_code(operation["description"]),
        "credentials": [
            render_code(components["securitySchemes"][name]["description"])
            for each in operation["security"]
            for name in each
        ],
        "parameters": [
            {
                "name": each["name"],
                "place": "header" if each["in"] == "header" else "URL",
                "kind": describe_type(each["schema"]),
                "description": render_code(each["description"]),
            }
            for each in operation["parameters"]
        ],
        "bodies": [
            {
                "media_type": media_type,
                "kind": describe_type(body["schema"]),
                "example": _example(media_type, body.get("example")),
            }
            for media_type, body in operation.get("requestBody", {"content": {}})["content"].items()
        ],
        "answers": [
            {
                "status": status,
                "description": render_code(answer["description"]),
                "kind": describe_type(answer["content"]["application/json"]["schema"]),
            }
            for status, answer in operation["responses"].items()
            if status < "300"
        ],
    }


def _example(media_type: str, example: Any) -> str:
    if example is None or isinstance(example, str):
        return example or ""
    if media_type.endswith("ndjson"):
        return "\n".join(json.dumps(line, ensure_ascii=False) for line in example)
    if media_type.endswith("urlencoded"):
        return "&".join(f"{name}={value}" for name, value in example.items())
    return json.dumps(example, ensure_ascii=False, indent=2)


def _schema(name: str, schema: Schema) -> dict[str, Any]:
    return {
        "name": name,
        "description": render_code(schema.get("description", "")),
        "kind": "" if "properties" in schema else describe_type(schema),
        "fields": list(_fields(schema)),
    }


def _fields(schema: Schema, before: str = "") -> Iterator[dict[str, Any]]:
    """Yields each field and the fields in it, by path."""
    required = schema.get("required", [])
    for name, field in schema.get("properties", {}).items():
        path = f"{before}{name}"
        yield {
            "name": path,
            "required": name in required,
            "kind": describe_type(field),
            "description": render_code(field.get("description", "")),
        }
        items = field.get("items", {})
        yield from _fields(items, f"{path}[].") if "properties" in items else _fields(field, f"{path}.")


def describe_type(schema: Schema) -> SafeString:
    """Describes the type of a value, such as “text of 1 to 200 characters”, or links to its schema."""
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return format_html('<a href="#schema-{}">{}</a>', name, name)
    if "allOf" in schema:  # a list of several prices, and that it is a list
        return describe_type(schema["allOf"][0])
    for choice in ("oneOf", "anyOf"):
        if choice in schema and "type" not in schema:
            return _join_types([describe_type(each) for each in schema[choice]])
    if "const" in schema:
        return format_html("<code>{}</code>", schema["const"])
    if "enum" in schema:
        return _join_types([format_html("<code>{}</code>", each) for each in schema["enum"]])
    types = schema.get("type", "anything")
    return _join_types([_describe_simple_type(each, schema) for each in ([types] if isinstance(types, str) else types)])


def _join_types(kinds: list[SafeString]) -> SafeString:
    return format_html_join(" or ", "{}", ((each,) for each in kinds))


def _describe_simple_type(type_: str, schema: Schema) -> SafeString:
    if type_ == "array":
        items, at_most = describe_type(schema["items"]), schema.get("maxItems")
        limits = f" {schema.get('minItems', 0)} to {at_most:,}" if at_most else ""
        return format_html("a list of{} {}", limits, items)
    if type_ == "object":
        return mark_safe("an object") if "properties" in schema else mark_safe("an empty object")
    description = _TYPE_NAMES.get(type_, type_)
    if "maxLength" in schema:
        description += f" of {schema.get('minLength', 0)} to {schema['maxLength']:,} characters"
    if "exclusiveMinimum" in schema:
        description += f" above {schema['exclusiveMinimum']}"
    if "maximum" in schema:
        description += f" up to {schema['maximum']:.2f}"
    if "pattern" in schema:
        return format_html("{} like <code>{}</code>", description, schema["pattern"])
    return format_html("{}", description)


def render_code(text: str) -> SafeString:
    """Escapes a text, and marks what is between backticks as code."""
    pieces = _CODE.split(text)
    return format_html_join(
        "",
        "{}",
        ((format_html("<code>{}</code>", piece) if index % 2 else piece,) for index, piece in enumerate(pieces)),
    )
