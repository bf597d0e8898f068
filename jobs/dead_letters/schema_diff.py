"""Compares a message's body with its JSON Schema, field by field. Pure; imports no Django."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from jsonschema_rs import ValidationError

WHOLE_BODY = "(whole body)"


@dataclass(frozen=True)
class FieldDifference:
    """A field's expected value, its actual value and its error, or "". The names are keys of the JSON output."""

    name: str
    wanted: str
    found: str
    wrong: str
    stability: str = ""


def compare_with_schema(schema: dict[str, Any] | None, body: Any) -> list[FieldDifference]:
    """Returns every field of the schema, then those that only the body has, then errors that are of no one field."""
    if not isinstance(body, dict):
        return [FieldDifference(WHOLE_BODY, "an object", format_value(body), "not an object")]
    properties: dict[str, Any] = (schema or {}).get("properties", {})
    errors = _find_errors(schema, body) if schema else {}
    return [
        FieldDifference(
            name,
            _describe(properties[name]) if name in properties else "–",
            format_value(body[name]) if name in body else "–",
            errors.get(name, ""),
            properties.get(name, {}).get("x-stability", ""),
        )
        for name in dict.fromkeys([*properties, *body, *errors])
    ]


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


def _find_errors(schema: dict[str, Any], body: dict[str, Any]) -> dict[str, str]:
    """Returns one error for each wrong field. A wrong type says more than its other errors."""
    import jsonschema_rs  # noqa: PLC0415 (large, and most processes never need it)

    validator = jsonschema_rs.validator_for(schema, retriever=_refuse_download)
    errors: dict[str, str] = {}
    for error in sorted(validator.iter_errors(body), key=lambda error: error.kind.name != "type"):
        path = [*error.instance_path, *([error.kind.as_dict()["property"]] if error.kind.name == "required" else [])]
        name, *inside = map(str, path or [WHOLE_BODY])
        errors.setdefault(name, f"{'.'.join(inside)}: {_explain(error)}" if inside else _explain(error))
    return errors


def _refuse_download(url: str) -> Any:
    raise ValueError(f"The schema refers to {url}. Include that part instead.")


def _explain(error: ValidationError) -> str:
    """Says what is wrong without quoting the value, which may be a secret."""
    details: dict[str, Any] = error.kind.as_dict()
    match error.kind.name:
        case "required":
            return "missing"
        case "anyOf":
            return _explain(details["context"][0][0])
        case "type":
            return f"not {' or '.join(sorted(details['types'], key=lambda name: name == 'null'))}"
        case "const":
            return f"not {details['expected_value']!r}"
        case "enum":
            return "not one of the allowed values"
        case "minLength":
            return "too short" if error.instance else "empty"
        case "maxLength":
            return "too long"
        case "pattern":
            return "wrong format"
        case "exclusiveMinimum":
            return f"not greater than {details['limit']}"
        case "maximum":
            return f"greater than {details['limit']:,.15g}"
        case "multipleOf":
            return f"not a multiple of {details['multiple_of']}"
        case keyword:
            return f"violates “{keyword}”"
