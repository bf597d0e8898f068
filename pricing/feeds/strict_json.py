"""Parses the JSON of all formats and of shops' webhooks. Pure.

Guarantee: any input takes linear time and raises only FeedError. Refuses encodings other than UTF-8, a byte order
mark, duplicate keys, NaN and Infinity, nesting deeper than FEED_MAX_DEPTH, and text that Postgres cannot store (NUL,
lone surrogates).
"""

from __future__ import annotations

import codecs
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NoReturn

from django.conf import settings

from jobs.messages import UNSTORABLE, replace_unstorable
from pricing.feeds.errors import FeedError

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
