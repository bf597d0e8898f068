"""Which wines are reduced, and the job that stores them for lists."""

from collections.abc import Callable
from datetime import timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.utils import timezone

from jobs.testing import run_job
from pricing.history import price_drops, reduction_store, removing
from pricing.models import AnyOffer, Merchant, PriceHistory, Reduction, Wine
from pricing.search.news import list_news
from pricing.shopper import Shopper
from tests.helpers.cast import merchant, wine
from tests.helpers.pages.cellar import arrived, asked, came_back, days_ago, left, offered, project, refresh_price_drops
from winecellar.schedule import SCHEDULE

pytestmark = pytest.mark.django_db
CountQueries = Callable[..., Any]


def fell(number: str, before: str, now: str, *, days: float = 2) -> None:
    asked(before, days=40, by=merchant(), of=wine(number))
    offered(now, days=days, by=merchant(), of=wine(number))


def found() -> list[tuple[str, str, str, str]]:
    """Runs the job, and returns the wines that are reduced this week."""
    project()
    refresh_price_drops()
    wine_ids = list_news(limit=10, now=timezone.now()).reduced
    stored = price_drops.StoredDrops(wine_ids, now=timezone.now())
    drops = [stored.of(wine_id, Shopper()) for wine_id in wine_ids]
    return [(drop.wine_id, str(drop.usual), str(drop.now), f"{drop.percent:.1f}") for drop in drops]


def find_mine(reader: Shopper, *, limit: int = 1) -> list[tuple[str, Decimal]]:
    wine_ids = list(Wine.objects.values_list("pk", flat=True))
    drops = price_drops.biggest_drops(wine_ids, reader, since=days_ago(7), limit=limit, now=timezone.now())
    return [(drop.wine_id, drop.usual) for drop in drops]


def priced(*prices: tuple[str, float]) -> None:
    """Gives Montrose these prices, each so many days ago."""
    *earlier, (current, since) = prices
    for price, days in earlier:
        asked(price, days=days, by=merchant(), of=wine())
    offered(current, days=since, by=merchant(), of=wine())


def test_the_biggest_drops_come_first(django_assert_num_queries: CountQueries) -> None:
    for number, now in (("1", "90.00"), ("2", "50.00"), ("3", "66.67"), ("4", "100.00"), ("5", "130.00")):
        fell(number, "100.00", now)
    assert found() == [
        ("wn_2", "100.00", "50.00", "50.0"),
        ("wn_3", "100.00", "66.67", "33.3"),
        ("wn_1", "100.00", "90.00", "10.0"),
    ]
    with django_assert_num_queries(1):
        assert list_news(limit=2, now=timezone.now()).reduced == ["wn_2", "wn_3"]


@pytest.mark.parametrize(("now", "counts"), [("95.00", True), ("95.01", False)])
def test_a_drop_counts_from_five_percent(now: str, counts: bool) -> None:
    fell("1", "100.00", now)
    assert bool(found()) is counts


@pytest.mark.parametrize(
    ("prices", "is_listed"),
    [
        pytest.param([("40", 60), ("44", 8), ("40", 1)], False, id="back from a week's rise"),
        pytest.param([("150", 60), ("200", 10), ("180", 1)], False, id="still above the usual price"),
        pytest.param([("100", 60), ("120", 2), ("100", 1)], False, id="one list was a fifth higher"),
        pytest.param([("100", 13), ("50", 1)], False, id="too short a history"),
        pytest.param([("100", 15), ("50", 1)], True, id="two weeks of history"),
        pytest.param([("100", 60), ("50", 9)], False, id="fell last week"),
        pytest.param([("100", 60), ("50", 9), ("60", 1)], False, id="fell last week, and has risen"),
        pytest.param([("100", 60), ("50", 3), ("60", 1)], True, id="fell this week, and has risen"),
        pytest.param([("100", 60), ("60", 9), ("59", 1)], True, id="fell further"),
        pytest.param([("100", 60), ("96", 9), ("95", 1)], True, id="fell in small steps"),
    ],
)
def test_a_wine_is_listed_if_it_has_fallen_below_its_usual_price_this_week(prices, is_listed) -> None:
    priced(*prices)
    assert bool(found()) is is_listed


def test_the_return_of_the_cheapest_shop_reduces_no_wine() -> None:
    offered("52", days=60, by=merchant("083", "Dear"), of=wine())
    priced(("40", 60))
    came_back(left("082", days=8), days=1)
    assert found() == []


def test_a_wine_that_returns_at_a_lower_price_has_fallen_when_it_returns() -> None:
    priced(("100", 60))
    offer = left("082", days=10)
    offer.price_usd = 80
    offer.save()
    asked("80", days=1, by=merchant(), of=wine())
    came_back(offer, days=1)
    assert found() == [("wn_4417", "100.00", "80.00", "20.0")]


def test_only_the_best_price_counts() -> None:
    asked("40.00", days=20, by=merchant("083", "Cheap"), of=wine("1"))
    offered("40.00", days=19, by=merchant("083"), of=wine("1"))
    fell("1", "100.00", "50.00")
    assert found() == []


def test_wines_that_cannot_be_bought_are_left_out() -> None:
    fell("1", "100.00", "50.00")
    fell("2", "100.00", "50.00")
    AnyOffer.objects.filter(wine="wn_1").update(withdrawn_at=timezone.now())
    Wine.objects.filter(pk="wn_2").update(retired_at=timezone.now())
    assert found() == []


def test_a_run_checks_the_wines_that_have_changed() -> None:
    fell("1", "100.00", "50.00")
    assert [row[0] for row in found()] == ["wn_1"]
    asked("99.00", days=0.01, by=merchant(), of=wine("1"))
    AnyOffer.objects.update(price_usd="99.00", updated_at=timezone.now())
    fell("2", "100.00", "70.00")
    assert [row[0] for row in found()] == ["wn_2"]


def test_the_list_has_the_drops_of_all_chunks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reduction_store, "HISTORIES_AT_ONCE", 2)
    for number in range(5):
        fell(str(number), "100.00", str(50 + number))
    assert [row[0] for row in found()] == [f"wn_{number}" for number in range(5)]


def test_a_cheaper_shop_is_a_drop_if_the_wine_arrives_there_and_none_in_its_first_import() -> None:
    for number in ("1", "2"):
        offered("100.00", days=20, by=merchant(), of=wine(number))
    fell("3", "100.00", "90.00")
    for number in ("1", "3"):
        offered("50.00", days=1, by=merchant("083", "Cheap"), of=wine(number))
    arrived("50.00", days=1, by=merchant("084", "Known"), of=wine("2"))
    assert found() == [("wn_2", "100.00", "50.00", "50.0")]
    assert find_mine(Shopper(), limit=3) == [("wn_2", 100)]


def test_a_run_checks_a_limited_number_of_wines_and_the_next_one_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reduction_store, "WINES_IN_A_RUN", 2)
    for number in range(3):
        fell(str(number), "100", "50")
    assert [len(found()), len(found())] == [2, 3]


def test_a_run_that_is_short_of_time_completes_and_the_next_one_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reduction_store, "HISTORIES_AT_ONCE", 1)
    for number in range(3):
        fell(str(number), "100", "50")

    with monkeypatch.context() as short_of_time:
        short_of_time.setattr(reduction_store, "TIME_FOR_CHUNK", timedelta.max)
        run_job("price-drops")
    assert Reduction.objects.count() == 1

    run_job("price-drops")
    assert Reduction.objects.count() == 3


def test_an_unchanged_wine_is_checked_once_a_day() -> None:
    fell("1", "100", "50")
    AnyOffer.objects.update(updated_at=days_ago(2))
    assert found()
    PriceHistory.objects.update(price_usd=50)
    assert found()
    Reduction.objects.update(checked_at=days_ago(1.1))
    assert found() == []


def test_a_removed_price_is_no_longer_the_usual_one() -> None:
    fell("1", "1000", "100")
    assert found()
    wrong = PriceHistory.objects.get(price_usd=1000)
    removing.remove_prices(wine_id="wn_1", event_ids=[wrong.event_id], now=timezone.now())
    assert find_mine(Shopper()) == []


def test_a_shop_that_was_found_since_the_last_run_makes_no_bigger_drop() -> None:
    fell("1", "100", "90")
    assert found()
    offered("50", days=0, by=merchant("083", "Cheap"), of=wine("1"))
    assert find_mine(Shopper()) == []


def test_the_job_runs_every_quarter_of_an_hour() -> None:
    (job,) = [job for job in SCHEDULE if job.handler is reduction_store.refresh]
    assert job.cron == "*/15 * * * *"


def test_only_the_most_promising_of_my_wines_are_priced(django_assert_num_queries: CountQueries) -> None:
    for number in range(6):
        fell(str(number), "100", str(90 - number))
    refresh_price_drops()
    with django_assert_num_queries(1 + 3):
        assert find_mine(Shopper()) == [("wn_5", 100)]


def abroad() -> Merchant:
    shop = merchant("083", "Abroad")
    Merchant.objects.filter(pk=shop.pk).update(delivers_to=["US"])
    return shop


@pytest.mark.slow
def test_a_sale_that_is_not_delivered_to_me_hides_no_drop_of_mine() -> None:
    for number in map(str, range(6)):
        fell(number, "100", "98")
        asked("100", days=20, by=abroad(), of=wine(number))
        offered("50", days=2, by=abroad(), of=wine(number))
    fell("6", "100", "90")
    refresh_price_drops()
    assert find_mine(Shopper(country="US")) == [("wn_0", 100)]
    assert find_mine(Shopper(country="DE")) == [("wn_6", 100)]


def test_the_usual_price_is_that_of_the_shops_that_deliver_to_me() -> None:
    fell("1", "100", "80")
    offered("60", days=40, by=abroad(), of=wine("1"))
    assert found() == []
    assert find_mine(Shopper(country="US")) == []
    assert find_mine(Shopper(country="DE")) == [("wn_1", 100)]
