"""Masks secrets in what operators see. The names of secrets are those that Django's error reports hide."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Any, NoReturn

from django.utils.module_loading import import_string
from django.views.debug import SafeExceptionReporterFilter

from jobs.conf import settings
from jobs.exact_json import dumps_readable

MASK = "••••"
# `name=`, `"name": ` or `'name': `, as in a call, a URL or a printed dictionary.
_NAME = re.compile(r"""\b([\w-]{1,100})(?:=(?!=)|["']:\s*)""")
_VALUE = re.compile(r"""b?"(?:[^"\\]|\\.)*"|b?'(?:[^'\\]|\\.)*'|\[[^]]*]|\{[^}]*}|[^\s"'&,;)\]}]+""")
_PASSWORD_IN_URL = re.compile(r"(://[^\s/:@]*:)[^\s/@]+(?=@)")


def is_secret_name(name: str) -> bool:
    """Returns whether a name matches `hidden_settings` of the project's DEFAULT_EXCEPTION_REPORTER_FILTER."""
    reporter_filter = import_string(settings.DEFAULT_EXCEPTION_REPORTER_FILTER)()
    return bool(getattr(reporter_filter, "hidden_settings", SafeExceptionReporterFilter.hidden_settings).search(name))


def mask_named_secrets(text: str) -> str:
    """Masks the values of secret names and the passwords in URLs. JSON stays JSON."""
    try:
        document = json.loads(text.removeprefix("\ufeff"), parse_float=Decimal, parse_constant=_refuse_constant)
    except (ValueError, ArithmeticError):  # the second for an exponent that no Decimal can have
        return mask_plain_text(text)
    masked = _mask_json(document)
    if masked == document:
        return text
    return dumps_readable(masked, multiline="\n" in text)


def _refuse_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not JSON")


def _mask_json(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: MASK if is_secret_name(name) else _mask_json(inner) for name, inner in value.items()}
    if isinstance(value, list):
        return [_mask_json(inner) for inner in value]
    return mask_plain_text(value) if isinstance(value, str) else value


def mask_plain_text(text: str) -> str:
    parts, copied_until = [], 0
    for name in _NAME.finditer(text):
        is_secret = name.start() >= copied_until and is_secret_name(name[1])
        if is_secret and (value := _VALUE.match(text, name.end())):
            parts += [text[copied_until : value.start()], MASK]
            copied_until = value.end()
    return _PASSWORD_IN_URL.sub(rf"\1{MASK}", "".join(parts) + text[copied_until:])


def mask_positional(body: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns a task's message without the secrets that were passed by position, and so have no name there."""
    if "hidden_args" not in body:
        return body
    args = [MASK if position in body["hidden_args"] else value for position, value in enumerate(body["args"])]
    return {**body, "args": args}
