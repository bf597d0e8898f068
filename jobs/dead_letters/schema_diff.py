"""Compares a message's body with its JSON Schema, field by field. Pure; imports no Django.

Our schemas are flat objects of typed, bounded fields (pricing/event_schemas.py). Other keywords are ignored.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

_TYPES: dict[str, tuple[type, ...]] = {
    "string": (str,),
    "number": (int, Decimal, float),
    "integer": (int,),
    "boolean": (bool,),
    "null": (type(None),),
    "object": (dict,),
    "array": (list,),
}


@dataclass(frozen=True)
class FieldDifference:
    """A field's expected value, its actual value and its error, or "". The names are keys of the JSON output."""

    name: str
    wanted: str
    found: str
    wrong: str
    stability: str = ""


def compare_with_schema(schema: dict[str, Any] | None, body: Any) -> list[FieldDifference]:
    """Returns every field of the schema, then the fields that only the body has."""
    if not isinstance(body, dict):
        return [FieldDifference("(whole body)", "an object", format_value(body), "not an object")]
    properties: dict[str, Any] = (schema or {}).get("properties", {})
    required = (schema or {}).get("required", ())
    fields = []
    for name, wanted in properties.items():
        if name in body:
            found, error = format_value(body[name]), _find_error(wanted, body[name])
        else:
            found, error = "–", "missing" if name in required else ""
        fields.append(FieldDifference(name, _describe(wanted), found, error, wanted.get("x-stability", "")))
    unknown = [name for name in body if name not in properties]
    return fields + [FieldDifference(name, "–", format_value(body[name]), "") for name in unknown]


def format_value(value: Any) -> str:
    """Formats a value of up to 200 characters. Texts have quotes, which make a trailing space visible."""
    text = repr(value) if isinstance(value, str) else str(value)
    return text if len(text) <= 200 else text[:199] + "…"


def _describe(schema: dict[str, Any]) -> str:
    if "anyOf" in schema:
        return " or ".join(_describe(option) for option in schema["anyOf"])
    types = schema.get("type", "")
    parts = [" or ".join(types) if isinstance(types, list) else str(types)]
    if "const" in schema:
        parts.append(f"exactly {schema['const']!r}")
    if "enum" in schema:
        values = schema["enum"]
        parts.append("one of " + ", ".join(map(repr, values)) if len(values) <= 5 else f"one of {len(values)} values")
    for keyword, words in (("exclusiveMinimum", "greater than"), ("maximum", "at most"), ("maxLength", "length up to")):
        if keyword in schema:
            parts.append(f"{words} {schema[keyword]:,.15g}")
    return ", ".join(part for part in parts if part)


def _find_error(schema: dict[str, Any], value: Any) -> str:
    if "anyOf" in schema:
        errors = [_find_error(option, value) for option in schema["anyOf"]]
        return "" if "" in errors else errors[0]
    types = schema.get("type")
    names = [types] if isinstance(types, str) else list(types or ())
    if names and not any(_has_type(value, name) for name in names):
        return f"not {' or '.join(names)}"
    if "const" in schema and value != schema["const"]:
        return f"not {schema['const']!r}"
    if "enum" in schema and value not in schema["enum"]:
        return "not one of the allowed values"
    if isinstance(value, str):
        return _find_text_error(schema, value)
    if isinstance(value, int | Decimal | float) and not isinstance(value, bool):
        return _find_number_error(schema, Decimal(str(value)))
    return ""


def _find_text_error(schema: dict[str, Any], value: str) -> str:
    if len(value) < schema.get("minLength", 0):
        return "empty" if not value else "too short"
    if len(value) > schema.get("maxLength", len(value)):
        return "too long"
    if "pattern" in schema and not re.search(schema["pattern"], value):
        return "wrong format"
    return ""


def _find_number_error(schema: dict[str, Any], value: Decimal) -> str:
    if "exclusiveMinimum" in schema and value <= Decimal(str(schema["exclusiveMinimum"])):
        return f"not greater than {schema['exclusiveMinimum']}"
    if "maximum" in schema and value > Decimal(str(schema["maximum"])):
        return f"greater than {schema['maximum']:,.15g}"
    if "multipleOf" in schema and value % Decimal(str(schema["multipleOf"])):
        return f"not a multiple of {schema['multipleOf']}"
    return ""


def _has_type(value: Any, name: str) -> bool:
    if isinstance(value, bool):
        return name == "boolean"
    return isinstance(value, _TYPES.get(name, (object,)))
