"""Fingerprints, the comparison with a schema, and selections; without a database."""

from datetime import UTC, datetime
from decimal import Decimal

import pytest

from jobs.dead_letters.filters import Selection, fingerprint, normalize_reason
from jobs.dead_letters.schema_diff import compare_with_schema


def test_dead_letters_whose_reasons_differ_in_ids_and_numbers_share_a_fingerprint() -> None:
    alike = [
        "wine wn_4417: price 154.00 above 1,000",
        "wine wn_0001: price 2 above 3.5",
    ]
    assert len({fingerprint("s", "t", "E", reason) for reason in alike}) == 1
    assert normalize_reason("currency 'USD ' not ISO-4217") == normalize_reason("currency 'EURO' not ISO-4217")
    different = {
        ("s", "t", "E", "a"),
        ("x", "t", "E", "a"),
        ("s", "x", "E", "a"),
        ("s", "t", "X", "a"),
        ("s", "t", "E", "b"),
    }
    assert len({fingerprint(*kind) for kind in different}) == 5


SCHEMA = {
    "required": ["price", "currency"],
    "properties": {
        "price": {"type": "number", "exclusiveMinimum": 0, "multipleOf": 0.01, "x-stability": "contract"},
        "currency": {"type": "string", "const": "USD"},
        "name": {"type": ["string", "null"], "maxLength": 5},
        "old": {"anyOf": [{"type": "number", "exclusiveMinimum": 0}, {"type": "null"}]},
    },
}


@pytest.mark.parametrize(
    ("body", "wrong"),
    [
        ({"price": Decimal("1.10"), "currency": "USD", "name": None}, {}),
        ({"currency": "USD "}, {"price": "missing", "currency": "not 'USD'"}),
        ({"price": True, "currency": 3}, {"price": "not number", "currency": "not string"}),
        (
            {"price": Decimal(0), "currency": "USD", "name": "longer"},
            {"price": "not greater than 0", "name": "too long"},
        ),
        ({"price": Decimal("1.005"), "currency": "USD"}, {"price": "not a multiple of 0.01"}),
        ({"price": 1, "currency": "USD", "old": None}, {}),
        ({"price": 1, "currency": "USD", "old": Decimal(-1)}, {"old": "not greater than 0"}),
        (["no", "object"], {"(whole body)": "not an object"}),
    ],
)
def test_each_field_that_violates_the_schema_is_reported(body: object, wrong: dict[str, str]) -> None:
    assert {field.name: field.wrong for field in compare_with_schema(SCHEMA, body) if field.wrong} == wrong


@pytest.mark.parametrize(
    ("wanted", "value", "wrong"),
    [
        ({"minimum": 5}, 4, "violates “minimum”"),
        ({"maximum": 1234.5}, Decimal("1234.51"), "greater than 1,234.5"),
        ({"multipleOf": 0.01}, Decimal("0.07"), ""),
        ({"multipleOf": 0.01}, Decimal("1E+400"), ""),
        ({"type": ["string", "null"]}, 1, "not string or null"),
        ({"minLength": 1}, "", "empty"),
        ({"pattern": "^wn_"}, "a secret", "wrong format"),
        ({"enum": ["red"]}, "blue", "not one of the allowed values"),
        ({"items": {"required": ["id"]}}, [{"id": 1}, {}], "1.id: missing"),
    ],
)
def test_every_keyword_of_a_schema_is_checked_exactly(wanted: dict[str, object], value: object, wrong: str) -> None:
    [field] = compare_with_schema({"properties": {"field": wanted}}, {"field": value})
    assert field.wrong == wrong


def test_an_error_of_no_one_field_is_reported_for_the_whole_body() -> None:
    fields = compare_with_schema({"maxProperties": 1}, {"a": 1, "b": 2})
    assert [(field.name, field.wrong) for field in fields if field.wrong] == [
        ("(whole body)", "violates “maxProperties”")
    ]


def test_a_selection_round_trips_through_a_query_string() -> None:
    chosen = Selection(
        ids=(3, 5), origin="mch_1", since=datetime(2026, 3, 13, 12, tzinfo=UTC), up_to=9, decision="open"
    )
    assert Selection.from_query(chosen.as_query()) == chosen


@pytest.mark.parametrize(
    "query",
    [
        {"ids": "1,x"},
        {"ids": "-1"},
        {"origin": "a\x00"},
        {"since": "yesterday"},
        {"until": "2026-01-01T00:00"},
        {"up_to": "9" * 30},
        {"ids": ",".join(map(str, range(1, 1_500)))},
    ],
)
def test_invalid_filters_are_refused_and_name_the_field(query: dict[str, str]) -> None:
    with pytest.raises(ValueError, match=f"{next(iter(query))}: .* is not valid"):
        Selection.from_query(query)
