"""Event ids and bodies."""

import json
from collections import OrderedDict, namedtuple
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum, StrEnum
from types import MappingProxyType
from unittest import mock
from uuid import UUID

import pytest
from django.db import transaction
from django.utils.translation import gettext_lazy
from hypothesis import given
from hypothesis import strategies as st

from jobs import testing
from jobs.exact_json import dumps_readable
from jobs.messages import NewMessage, dumps, is_command, new_event_id
from jobs.outbox import follow_up, publish

Row = namedtuple("Row", "id inner")
DOCUMENTS = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text() | st.integers() | st.booleans() | st.none(), inner),
    max_leaves=10,
)


def test_event_ids_are_unique_short_and_sort_by_time() -> None:
    with mock.patch("jobs.messages.time.time_ns", side_effect=lambda: next(clock)):
        clock = iter(range(1_700_000_000_000_000_000, 1_900_000_000_000_000_000, 10**14))
        ids = [new_event_id() for _ in range(1_000)]
    assert ids == sorted(ids)
    assert len(set(ids)) == 1_000
    assert all(len(i) == 30 and i.startswith("evt_") for i in ids)


def test_ids_of_one_millisecond_differ() -> None:
    assert len({new_event_id() for _ in range(10_000)}) == 10_000


def test_money_is_written_with_all_its_digits() -> None:
    row = NewMessage("t", "k", {"price": Decimal("189.00"), "big": Decimal("12345678.90")}).as_row()
    assert dumps(row["body"]) == '{"price":189.00,"big":12345678.90}'


def test_times_are_written_in_iso_8601_and_what_json_does_not_know_is_refused() -> None:
    assert dumps([datetime(2026, 3, 14, 9, 12, tzinfo=UTC), date(2026, 3, 14)]) == (
        '["2026-03-14T09:12:00+00:00","2026-03-14"]'
    )
    with pytest.raises(TypeError, match="set"):
        dumps({"wines": {"wn_4417"}})


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ([Decimal("1E+3"), Decimal("-0.00"), Decimal("1.50E-30")], "[1E+3,-0.00,1.50E-30]"),
        (Decimal("0." + "123456789" * 5), "0." + "123456789" * 5),
        ({"n": 10**30}, '{"n":1' + "0" * 30 + "}"),
        ({"rows": [Row(1, Row(2, (3,)))]}, '{"rows":[{"id":1,"inner":{"id":2,"inner":[3]}}]}'),
        (MappingProxyType({"a": OrderedDict(b=True)}), '{"a":{"b":true}}'),
        ({Decimal("1.50"): 0, 2.5: 0, IntEnum("Size", "ONE").ONE: 0}, '{"1.50":0,"2.5":0,"1":0}'),
        ([IntEnum("Size", "ONE").ONE, StrEnum("Size", "ONE").ONE], '[1,"one"]'),
        ([Enum("Fee", {"LOW": "1.50"}, type=Decimal).LOW, Enum("Fee", {"LOW": 1.5}, type=float).LOW], "[1.50,1.5]"),
        ("é".encode(), '"é"'),
        ("é\x00\ud800", '"é\\u0000\ud800"'),
    ],
    ids=["exponents", "digits", "huge", "tuples", "mappings", "keys", "enums", "number enums", "bytes", "characters"],
)
def test_a_value_is_written_exactly(value, text) -> None:
    assert dumps(value) == text


@given(DOCUMENTS)
def test_what_python_can_write_is_written_as_python_does(document) -> None:
    assert dumps(document) == json.dumps(document, ensure_ascii=False, separators=(",", ":"))
    assert dumps_readable(document) == json.dumps(document, ensure_ascii=False, indent=2)
    assert dumps_readable(document, multiline=False) == json.dumps(document, ensure_ascii=False)


@pytest.mark.parametrize("value", [frozenset(), range(2), NewMessage("t", "k", {}), {UUID(int=7): 1}])
def test_other_objects_and_keys_are_refused(value) -> None:
    with pytest.raises(TypeError):
        dumps({"value": value})


@pytest.mark.parametrize("number", [float("nan"), float("inf"), Decimal("NaN"), Decimal("-Infinity")])
def test_numbers_that_json_lacks_are_refused(number) -> None:
    with pytest.raises(ValueError, match="cannot be written as JSON"):
        dumps({"value": number})


@pytest.mark.usefixtures("deep_recursion")
def test_a_body_that_contains_itself_is_refused() -> None:
    body = {}
    body["again"] = [body]
    with pytest.raises(ValueError, match="contains itself"):
        dumps(body)


def test_commands_and_events_are_told_apart_by_their_names() -> None:
    assert is_command("send_alert_email")
    assert not is_command("wine.price_changed")


@pytest.mark.django_db
def test_ordinary_values_come_back_as_the_reference_says():
    values = [
        (UUID(int=7), "00000000-0000-0000-0000-000000000007"),
        (timedelta(minutes=5), 300),
        (timedelta(days=-1, microseconds=1), Decimal("-86399.999999")),
        (time(9, 30), "09:30:00"),
        (gettext_lazy("Hello"), "Hello"),
        (Enum("Size", {"SMALL": "s"}).SMALL, "s"),
        (0.1, Decimal("0.1")),
        (Decimal("10.00"), Decimal("10.00")),
        (Decimal(10), 10),
        ((1, 2), [1, 2]),
        ({1: None}, {"1": None}),
    ]
    with transaction.atomic():
        publish([NewMessage("thing.happened", UUID(int=7), {"values": [value for value, _ in values]})])
    (message,) = testing.published()
    assert repr(message.body["values"]) == repr([back for _, back in values])
    assert message.key == values[0][1]


def test_what_follows_from_a_corrected_message_is_not_bound_to_its_subscription() -> None:
    corrected = {"tenant": "north", "only_for": "strict", "readapted_from": "7"}
    assert follow_up(corrected, caused_by="evt_1") == {"tenant": "north", "caused_by": "evt_1"}
