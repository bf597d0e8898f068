"""How the pages write prices, sizes, percentages and times."""

import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from django.utils import timezone

from pricing.names.bottle_sizes import format_size
from winecellar.templatetags import cellar

NOON = datetime(2026, 3, 14, 12, 0, tzinfo=UTC)


@pytest.fixture(autouse=True)
def _at_noon(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cellar.timezone, "now", lambda: NOON)


@pytest.mark.parametrize(
    ("value", "written"),
    [
        (Decimal("1234.5"), "$1,234.50"),
        (Decimal("0.01"), "$0.01"),
        (Decimal("99999999.99"), "$99,999,999.99"),
        (None, "–"),
        ("", "–"),
    ],
)
def test_a_price(value: Any, written: str) -> None:
    assert cellar.price(value) == written


@pytest.mark.parametrize(
    ("value", "currency", "written"),
    [
        ("150", "USD", "$150.00"),
        ("150", "USD short", "$150"),
        ("150.00", "USD short", "$150"),
        ("2.50", "USD short", "$2.50"),
        ("1500", "EUR short", "€1,500"),
        ("1500.40", "JPY", "¥1,500"),  # yen have no cents
        ("92.5", "CHF", "CHF 92.50"),
        ("-12", "GBP", "−£12.00"),
    ],
)
def test_an_amount_in_a_currency(value: str, currency: str, written: str) -> None:
    assert cellar.in_money(Decimal(value), currency).replace("\u00a0", " ") == written


@pytest.mark.parametrize(
    ("value", "written"),
    [
        ("12.4", "12%"),
        ("12.5", "13%"),
        ("-12.5", "13%"),
        ("0.5", "1%"),
        ("0.4", "under 1%"),
        ("0", "0%"),
        ("-0.1", "under 1%"),
    ],
)
def test_a_percentage(value: str, written: str) -> None:
    assert cellar.percent(Decimal(value)) == written


@pytest.mark.parametrize(
    ("millilitres", "written"),
    [
        (750, "75 cl"),
        (375, "Half bottle, 37.5 cl"),
        (500, "50 cl"),
        (1_000, "1 l"),
        (1_500, "Magnum, 1.5 l"),
        (3_000, "Double magnum, 3 l"),
        (30_000, "30 l"),
        (50, "5 cl"),
    ],
)
def test_a_size(millilitres: int, written: str) -> None:
    assert format_size(millilitres).replace("\u00a0", " ") == written


def written_as(text: str) -> str:
    """Returns the text of a <time>, after checking that programs can read it too."""
    found = re.fullmatch(r'<time datetime="([^"]+)">([^<]+)</time>', text.replace("\u00a0", " "))
    assert found is not None
    assert datetime.fromisoformat(found[1]).tzinfo is not None
    return found[2]


@pytest.mark.parametrize(
    ("at", "zone", "written"),
    [
        (NOON, "UTC", "today, 12:00 PM"),
        (NOON - timedelta(hours=12), "UTC", "today, 12:00 AM"),
        (NOON - timedelta(hours=12, seconds=1), "UTC", "yesterday, 11:59 PM"),
        (NOON - timedelta(days=2), "UTC", "12 Mar, 12:00 PM"),
        (NOON - timedelta(days=90), "UTC", "14 Dec 2025, 12:00 PM"),
        (NOON + timedelta(minutes=122), "Europe/Berlin", "today, 3:02 PM"),
        (NOON - timedelta(hours=12), "America/New_York", "yesterday, 8:00 PM"),
        (NOON, "Asia/Tokyo", "today, 9:00 PM"),
        (NOON + timedelta(hours=-22), "Pacific/Auckland", "yesterday, 3:00 AM"),
    ],
)
def test_a_time_is_in_the_readers_time_zone(at: datetime, zone: str, written: str) -> None:
    with timezone.override(ZoneInfo(zone)):
        moment = cellar.moment(at)
    assert written_as(moment) == written
    assert f'datetime="{at:%Y-%m-%dT%H:%M:%SZ}"' in moment


@pytest.mark.parametrize(
    ("seconds", "written"),
    [
        (-5, "just now"),  # another server's clock is ahead
        (59, "just now"),
        (60, "1 minute ago"),
        (125, "2 minutes ago"),
        (3_599, "59 minutes ago"),
        (3_600, "1 hour ago"),
        (12 * 3_600, "12 hours ago"),
        (12 * 3_600 + 1, "yesterday"),
        (48 * 3_600, "12 Mar"),
        (400 * 86_400, "7 Feb 2025"),
    ],
)
def test_how_long_ago(seconds: int, written: str) -> None:
    assert written_as(cellar.ago(NOON - timedelta(seconds=seconds))) == written


@pytest.mark.parametrize(("count", "written"), [(0, "never"), (1, "once"), (2, "twice"), (3, "3 times")])
def test_how_often(count: int, written: str) -> None:
    assert cellar.times(count) == written
