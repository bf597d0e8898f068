"""The biggest price drops among all wines and among some, which the home page shows."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from pricing.currencies.display_currency import shown_to
from pricing.history import price_drops
from pricing.models import Availability, BiggestDrop, Merchant, Offer, Wine
from pricing.search.news import list_news
from pricing.shopper import Shopper
from tests.cast import merchant, wine
from tests.pages.cellar import arrived, asked, came_back, days_ago, offered, project, refresh_price_drops
from winecellar.schedule import SCHEDULE

pytestmark = pytest.mark.django_db
CountQueries = Callable[..., Any]


def fell(number: str, before: str, now: str, *, days: float = 2) -> None:
    asked(before, days=20, by=merchant(), of=wine(number))
    offered(now, days=days, by=merchant(), of=wine(number))


def found() -> list[tuple[str, str, str, str]]:
    project()
    refresh_price_drops()
    return [
        (drop.wine_id, str(drop.earlier_price_usd), str(drop.price_usd), str(drop.percent))
        for drop in BiggestDrop.objects.all()
    ]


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


def test_an_old_drop_does_not_count() -> None:
    fell("1", "100.00", "50.00", days=9)
    assert found() == []


def test_a_new_wine_has_not_fallen() -> None:
    offered("50.00", days=2, by=merchant(), of=wine("1"))
    assert found() == []


def test_a_wine_that_is_younger_than_a_week_is_compared_with_its_first_price() -> None:
    asked("400.00", days=0.4, by=merchant(), of=wine("1"), late=True)
    asked("100.00", days=0.3, by=merchant(), of=wine("1"))
    asked("120.00", days=0.2, by=merchant(), of=wine("1"))
    offered("60.00", days=0.1, by=merchant(), of=wine("1"))
    assert found() == [("wn_1", "100.00", "60.00", "40.0")]


def test_a_cheaper_shop_is_no_drop_of_a_young_wine_until_it_lowers_its_own_price() -> None:
    for number in ("1", "2"):
        asked("100.00", days=3, by=merchant(), of=wine(number))
        offered("90.00", days=2, by=merchant(), of=wine(number))
    offered("50.00", days=1, by=merchant("083", "Cheap"), of=wine("1"))
    asked("50.00", days=1, by=merchant("083"), of=wine("2"))
    offered("40.00", days=0.5, by=merchant("083"), of=wine("2"))
    assert found() == [("wn_2", "50.00", "40.00", "20.0")]


def test_an_offer_that_ended_long_ago_is_not_the_first_price() -> None:
    offered("30.00", days=300, by=merchant("083", "Cheap"), of=wine("1"))
    Offer.objects.update(withdrawn_at=days_ago(200))
    asked("100.00", days=2, by=merchant(), of=wine("1"))
    offered("60.00", days=1, by=merchant(), of=wine("1"))
    assert found() == [("wn_1", "100.00", "60.00", "40.0")]


def test_only_the_best_price_counts() -> None:
    asked("40.00", days=20, by=merchant("083", "Cheap"), of=wine("1"))
    offered("40.00", days=19, by=merchant("083"), of=wine("1"))
    fell("1", "100.00", "50.00")
    assert found() == []


def test_wines_that_cannot_be_bought_are_left_out() -> None:
    fell("1", "100.00", "50.00")
    fell("2", "100.00", "50.00")
    Offer.objects.filter(wine="wn_1").update(withdrawn_at=timezone.now())
    Wine.objects.filter(pk="wn_2").update(retired_at=timezone.now())
    assert found() == []


def test_each_run_replaces_the_list() -> None:
    fell("1", "100.00", "50.00")
    assert [row[0] for row in found()] == ["wn_1"]
    asked("99.00", days=0.01, by=merchant(), of=wine("1"))
    Offer.objects.update(price_usd="99.00")
    fell("2", "100.00", "70.00")
    assert [row[0] for row in found()] == ["wn_2"]


def test_the_list_has_the_drops_of_all_chunks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(price_drops, "WINES_AT_ONCE", 2)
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
    mine = price_drops.biggest_drops(["wn_1", "wn_2", "wn_3"], earlier=days_ago(7), limit=3)
    assert [drop.wine_id for drop in mine] == ["wn_2"]


@pytest.mark.parametrize(("returns_at", "lowered_to"), [("50.00", None), ("40.00", None), ("50.00", "40.00")])
def test_a_shop_that_returns_has_a_drop_only_if_it_lowers_a_price_afterwards(returns_at, lowered_to) -> None:
    offered("100.00", days=40, by=merchant(), of=wine())
    offer = offered("50.00", days=40, by=merchant("083", "Cheap"), of=wine())
    offer.lapsed_at, offer.price_usd = days_ago(30), returns_at
    offer.save()
    Availability.objects.create(wine=wine(), merchant_id="mch_083", observed_at=offer.lapsed_at, event_id="evt_1")
    came_back(offer, days=3)
    if lowered_to:
        Offer.objects.filter(merchant="mch_083").update(price_usd=lowered_to, occurred_at=days_ago(1))
    assert found() == ([("wn_4417", "50.00", "40.00", "20.0")] if lowered_to else [])


def test_the_job_runs_every_quarter_of_an_hour() -> None:
    (job,) = [job for job in SCHEDULE if job.handler is price_drops.refresh]
    assert job.cron == "*/15 * * * *"


def test_the_biggest_drops_among_some_wines_come_first_in_two_queries(django_assert_num_queries: CountQueries) -> None:
    for number, (before, now) in enumerate([("100", "90"), ("50", "40"), ("10", "12"), ("30", "29.99"), ("9", "1")]):
        fell(str(number), before, now)
    project()
    with django_assert_num_queries(2):
        drops = price_drops.biggest_drops(
            ["wn_0", "wn_1", "wn_2", "wn_3"], earlier=timezone.now() - timedelta(days=7), limit=2
        )
    assert [(drop.wine_id, drop.percent) for drop in drops] == [("wn_1", 20), ("wn_0", 10)]


def find_biggest(reader: Shopper) -> str:
    with shown_to(lambda: reader):
        (drop,) = price_drops.biggest_drops(Wine.objects.values_list("pk", flat=True), earlier=days_ago(7), limit=1)
    return drop.wine_id


def test_a_sale_on_all_my_wines_needs_no_further_batch(django_assert_num_queries: CountQueries) -> None:
    for number in range(6):
        fell(str(number), "100", "80")
    with django_assert_num_queries(1 + 2):
        assert find_biggest(Shopper()) == "wn_0"


@pytest.mark.slow
def test_a_sale_that_is_not_delivered_to_me_hides_no_drop_of_mine() -> None:
    abroad = merchant("083", "Abroad")
    Merchant.objects.filter(pk=abroad.pk).update(delivers_to=["US"])
    for number in map(str, range(6)):
        fell(number, "100", "98")
        asked("100", days=20, by=abroad, of=wine(number))
        offered("50", days=2, by=abroad, of=wine(number))
    fell("6", "100", "97")
    assert find_biggest(Shopper(country="US")) == "wn_0"
    assert find_biggest(Shopper(country="DE")) == "wn_6"


def test_a_cheap_arrival_beats_a_sale() -> None:
    for number in range(6):
        fell(str(number), "100", "80")
    arrived("50", days=1, by=merchant("083", "Cheap"), of=wine("5"))
    assert find_biggest(Shopper()) == "wn_5"
