"""Checks that every message published in a test matches its schema and has no other fields.

Imported by the conftest.py of each folder whose tests publish messages.
"""

import json
from collections.abc import Sequence
from functools import cache
from typing import Any

import jsonschema_rs
import pytest

from jobs import outbox
from jobs.messages import NewMessage, dumps
from winecellar.event_schemas import MESSAGES


@cache
def validator(type_: str) -> Any:
    return jsonschema_rs.Draft202012Validator({**MESSAGES[type_], "additionalProperties": False})


def check(message: NewMessage) -> None:
    assert message.type in MESSAGES, f"{message.type} has no schema"
    validator(message.type).validate(json.loads(dumps(message.body)))


@pytest.fixture(autouse=True)
def every_event_is_of_its_schema(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """A test that publishes a malformed event on purpose says so with a marker."""
    if request.node.get_closest_marker("publishes_malformed_events"):
        return
    write = outbox.write_messages

    def checked(sql: str, parameters: Any, messages: Sequence[NewMessage], *args: Any, **kwargs: Any) -> int:
        for message in messages:
            check(message)
        return write(sql, parameters, messages, *args, **kwargs)

    monkeypatch.setattr(outbox, "write_messages", checked)
