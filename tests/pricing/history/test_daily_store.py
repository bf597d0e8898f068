"""Daily prices are updated by their subscription and rebuilt from the history."""

from collections.abc import Callable
from datetime import timedelta
from decimal import Decimal
from io import StringIO
from typing import Any

import pytest
from django.core.management import call_command
from django.db import transaction

from jobs.testing import run_pending
from pricing.history import daily_store
from pricing.history.chart import lowest_step
from pricing.models import DailyPrice
from pricing.offers import services as offers_services
from pricing.sale_states import EndReason
from tests.helpers.cast import NOW, merchant, price, wine
from tests.helpers.pricing.observed import received

pytestmark = pytest.mark.django_db(transaction=True)
DAY = 24 * 60
CountQueries = Callable[..., Any]


def table() -> list[tuple[Any, ...]]:
    rows = DailyPrice.objects.order_by("wine_id", "day")
    return [
        (row.wine_id, row.day.isoformat(), str(row.low), str(row.high), str(row.close), str(row.average), row.offers)
        for row in rows
    ]


def some_days() -> None:
    other = merchant("2", "Another")
    price("189.00")
    price("154.00", minutes=5)
    price("150.00", at=other, minutes=DAY)
    price("170.00", at=other, minutes=3 * DAY)
    price("20.00", of=wine("9"), minutes=DAY)
    at = NOW + timedelta(days=4)
    offers_services.withdraw_offers(merchant=merchant(), wine_ids=[wine().pk], at=at, reason=EndReason.SOLD_OUT, now=at)
    run_pending("price-history", "analytics-rollup")


WRITTEN = [
    ("wn_4417", "2026-03-14", "154.00", "189.00", "154.00", "154.00", 1),
    ("wn_4417", "2026-03-15", "150.00", "154.00", "150.00", "152.00", 2),
    ("wn_4417", "2026-03-17", "150.00", "154.00", "154.00", "162.00", 2),
    ("wn_4417", "2026-03-18", "154.00", "170.00", "170.00", "170.00", 1),
    ("wn_9", "2026-03-15", "20.00", "20.00", "20.00", "20.00", 1),
]


def test_prices_and_withdrawn_offers_update_their_day() -> None:
    some_days()
    assert table() == WRITTEN


def test_repeated_and_late_messages_change_nothing() -> None:
    first = price("189.00")
    some_days()
    with transaction.atomic():
        daily_store.record([received(first.as_message().body)])
    assert table() == WRITTEN


def test_the_days_are_rebuilt_from_the_history(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(daily_store, "WINES_PER_TRANSACTION", 1)
    some_days()
    DailyPrice.objects.filter(wine_id="wn_9").delete()
    DailyPrice.objects.update(low="1.00", merchant_prices={})
    call_command("rebuild", "analytics-rollup", stdout=StringIO(), stderr=StringIO())
    assert table() == WRITTEN
    price("140.00", minutes=5 * DAY)
    run_pending("analytics-rollup")
    assert table()[4] == ("wn_4417", "2026-03-19", "140.00", "170.00", "140.00", "155.00", 2)


def test_only_the_selected_days_are_rebuilt() -> None:
    some_days()
    DailyPrice.objects.all().delete()
    call_command("rebuild", "analytics-rollup", "--wine", "wn_9", stdout=StringIO(), stderr=StringIO())
    assert table() == WRITTEN[4:]


def test_all_days_take_one_query_and_have_the_lowest_price(django_assert_num_queries: CountQueries) -> None:
    some_days()
    with django_assert_num_queries(1):
        days = daily_store.all_days("wn_4417")
    lowest = lowest_step(days, [])
    assert (lowest.price, str(lowest.at.date())) == (Decimal("150.00"), "2026-03-15")
    assert daily_store.all_days("wn_9")[-1].close == Decimal("20.00")
    assert daily_store.all_days("wn_none") == []


@pytest.mark.publishes_malformed_events
def test_an_invalid_event_is_dead_lettered_and_the_others_are_recorded() -> None:
    from jobs.messages import NewMessage
    from jobs.outbox import publish

    price("189.00")
    with transaction.atomic():
        publish([NewMessage("wine.price_changed", "wn_4417", {"wine_id": "wn_4417"})])
    price("150.00", minutes=1)
    run_pending("analytics-rollup", raise_errors=False)
    assert [row[2:5] for row in table()] == [("150.00", "189.00", "150.00")]
