"""Buying: concurrent buyers, repeated forms, changed prices and expired reservations."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from threading import Barrier
from typing import Any

import pytest
from django.core.exceptions import ValidationError
from django.core.management import call_command
from django.db import connection, transaction
from django.test import Client
from django.utils import timezone

from tests.helpers import cast, soak
from tests.helpers.purchases.cast import buy, buyer, check_books, state_of, stock, upkeep_now, work
from tests.helpers.waiting import wait_until
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import services
from winecellar.purchases.models import Purchase, Seller, StockItem
from winecellar.purchases.selectors import available_stock
from winecellar.purchases.services import BuyRefusedError, NotEnoughStockError, TotalChangedError
from winecellar.purchases.state_machine import PurchaseState

pytestmark = pytest.mark.django_db(transaction=True)
TOKEN = "0123456789abcdef" * 2


def at_once(count: int, call: Any) -> list[Any]:
    """Makes each call in its own thread. Returns what the calls returned, or the errors they raised."""
    together = Barrier(20)

    def run(number: int) -> Any:
        together.wait(60)
        try:
            return call(number)
        except Exception as error:
            return error
        finally:
            connection.close()

    with ThreadPoolExecutor(20) as threads:
        return [done.result(timeout=120) for done in [threads.submit(run, n) for n in range(count)]]


@pytest.mark.slow
@pytest.mark.sampled
def test_four_times_as_many_concurrent_buyers_as_bottles_get_them_all(provider: PaymentServer) -> None:
    bottles = soak.number(15, 50)
    item = stock(bottles)
    people = [buyer(provider, f"p{n}") for n in range(4 * bottles)]
    results = at_once(len(people), lambda n: buy(people[n], item))
    assert Counter(type(result) for result in results) == {Purchase: bottles, NotEnoughStockError: 3 * bottles}
    assert {str(result) for result in results if isinstance(result, NotEnoughStockError)} == {
        "This wine has just sold out. Nothing was bought."
    }
    work()
    assert Counter(Purchase.objects.values_list("state", flat=True)) == {PurchaseState.COMPLETED: bottles}
    check_books(provider, bottles={item.pk: bottles})


@pytest.mark.slow
def test_a_form_sent_twenty_times_makes_one_purchase(provider: PaymentServer) -> None:
    item = stock(50)
    user = buyer(provider)
    results = at_once(20, lambda _: buy(user, item, token=TOKEN))
    assert {result.pk for result in results} == {Purchase.objects.get().pk}
    assert StockItem.objects.get().reserved == 1


def test_a_form_for_the_last_bottle_sent_twice_at_once_shows_the_one_purchase_twice(provider: PaymentServer) -> None:
    """The second request begins while the first has reserved the bottle and not yet committed."""
    item, user = stock(1), buyer(provider)

    def second() -> Purchase:
        try:
            return buy(user, item, token=TOKEN)
        finally:
            connection.close()

    def is_waiting() -> bool:
        with connection.cursor() as cursor:
            cursor.execute("SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY(pg_blocking_pids(pid))")
            return cursor.rowcount > 0

    with ThreadPoolExecutor(1) as threads:
        with transaction.atomic():
            first = buy(user, item, token=TOKEN)
            answer = threads.submit(second)
            wait_until(is_waiting, what="the second request waits for the first")
        assert answer.result(timeout=60).pk == first.pk


@pytest.mark.slow
def test_simultaneous_orders_of_different_wines_keep_the_buyers_limit(provider: PaymentServer, settings: Any) -> None:
    items, user = [stock(1, number=f"90{n}") for n in range(10)], buyer(provider)
    at_once(20, lambda n: buy(user, items[n % 10]))
    assert Purchase.objects.count() == settings.PURCHASES_AT_ONCE


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["kept", "canceled", "declined"])
def test_a_buyer_has_a_limit_for_a_day_and_a_lower_one_for_orders_that_are_undone(
    provider: PaymentServer, settings: Any, ending: str
) -> None:
    settings.PURCHASES_PER_DAY, settings.UNDONE_PURCHASES_PER_DAY = 3, 2
    item, user = stock(9), buyer(provider, declines="expired_card" if ending == "declined" else "")
    for _ in range(3 if ending == "kept" else 2):
        last = buy(user, item)
        work()
        if ending == "canceled":
            services.cancel_order(buyer=user, purchase_id=last.pk, now=timezone.now())
    with pytest.raises(BuyRefusedError, match="try again tomorrow"):
        buy(user, item)
    assert buy(user, item, token=last.token) == last, "a form that was accepted is never refused"
    buy(user, item, now=timezone.now() + timedelta(hours=25))


@pytest.mark.slow
def test_canceling_twice_says_the_same_and_has_a_rate(provider: PaymentServer, client: Client) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(1))
    work()
    client.force_login(user)
    answers = [client.post(f"/purchases/{purchase.pk}/cancel", follow=True) for _ in range(7)]
    assert all("You asked to cancel this order." in answer.text for answer in answers[:6])
    assert answers[6].status_code == 429


def test_nothing_is_for_sale_without_a_seller(provider: PaymentServer, client: Client, capsys: Any) -> None:
    item, user = stock(1), buyer(provider)
    Seller.objects.all().delete()
    call_command("set_stock", item.merchant_id, item.wine_id, "5", "154.00")
    assert "not for sale" in capsys.readouterr().err
    assert available_stock(item.wine_id) == {}
    client.force_login(user)
    assert "isn’t taking orders" in client.get(f"/buy/{item.pk}").text
    with pytest.raises(BuyRefusedError, match="isn’t taking orders"):
        buy(user, item)


@pytest.mark.slow
def test_reservations_that_expire_during_their_charge_oversell_nothing(provider: PaymentServer) -> None:
    """Runs the scheduled job and the workers on the same purchases at the same time."""
    item = stock(20)
    for n in range(20):
        buy(buyer(provider, f"p{n}"), item)
    Purchase.objects.update(reserved_until=timezone.now() - timedelta(seconds=1))
    at_once(20, lambda n: work() if n % 2 else upkeep_now())
    work(waits=True)
    assert set(Purchase.objects.values_list("state", flat=True)) <= {
        PurchaseState.COMPLETED,
        PurchaseState.RELEASED,
        PurchaseState.REFUNDED,
    }
    check_books(provider, bottles={item.pk: 20})


def test_a_changed_price_is_never_charged(provider: PaymentServer) -> None:
    item = stock(5, "154.00")
    user = buyer(provider)
    stock(5, "149.00")
    with pytest.raises(TotalChangedError):
        buy(user, item)
    stock(5, "154.00", currency="EUR")
    with pytest.raises(TotalChangedError):
        buy(user, item)
    assert not Purchase.objects.exists()


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"quantity": 0}, "You can buy 1 to 12 bottles"),
        ({"quantity": 13}, "You can buy 1 to 12 bottles"),
        ({"quantity": 6}, "Only 5 bottles are left"),
        ({"token": "x"}, "reload the page"),
    ],
)
def test_impossible_purchases_are_refused_with_a_reason(
    provider: PaymentServer, given: dict[str, Any], expected: str
) -> None:
    item = stock(5)
    with pytest.raises(BuyRefusedError, match=expected):
        buy(buyer(provider), item, **given)
    assert StockItem.objects.get().reserved == 0


@pytest.mark.slow
def test_open_purchases_per_buyer_are_limited(provider: PaymentServer, settings: Any) -> None:
    item, user = stock(12), buyer(provider)
    for _ in range(settings.PURCHASES_AT_ONCE):
        buy(user, item)
    with pytest.raises(BuyRefusedError, match="Some of your orders are not paid yet"):
        buy(user, item)
    work()
    buy(user, item)


def test_buying_needs_a_card_and_a_listed_wine(provider: PaymentServer) -> None:
    item = stock(5)
    with pytest.raises(BuyRefusedError, match="Add a card"):
        buy(cast.person("bob"), item)
    type(item.wine).objects.update(retired_at=timezone.now())
    with pytest.raises(BuyRefusedError, match="no longer available"):
        buy(buyer(provider), item)


def test_reserved_bottles_cannot_be_removed_from_the_stock(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(5), 3)
    with pytest.raises(ValidationError):
        stock(2)
    stock(3)
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    assert StockItem.objects.get().on_hand == 0
