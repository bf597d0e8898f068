"""Tests a whole purchase at each crash point and with random failures of the payment provider.

After every crash, money charged equals bottles sold plus refunds, to the cent, in both ledgers. Every saga ends, and
emails report only what happened.
"""

import random
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from copy import deepcopy
from dataclasses import fields, replace
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
import requests
from django.test import Client
from django.utils import timezone

from jobs.models import DeadLetter, Delivery, Subscription
from jobs.subscriptions import External, load_routes
from jobs.worker.process.draining import drain
from pricing.listings.recording import record_prices
from pricing.models import AnyOffer
from pricing.names.listed import ListedPrice, read_listing
from tests.faults import mail_server
from tests.faults.crash import Points, sweep
from tests.helpers import cast
from tests.helpers.mailers import use_email_backend
from tests.helpers.purchases.bank import RandomFailures, SteeredBank
from tests.helpers.purchases.cast import (
    at_once,
    buy,
    buyer,
    cancel_and_accept,
    check_books,
    connect,
    later,
    state_of,
    stock,
    upkeep_now,
    wipe,
    work,
    work_until_taken,
)
from tests.helpers.purchases.provider import provider as provider  # noqa: PLC0414  (a fixture)
from tests.helpers.purchases.webhooks import send
from tests.helpers.soak import choose
from winecellar.cellars.models import Bottle
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.payments_bank import PaymentError
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import services
from winecellar.purchases.models import Purchase, Seller, StockItem
from winecellar.purchases.state_machine import Event, PurchaseRefusedError, PurchaseState

pytestmark = [
    pytest.mark.sampled,
    pytest.mark.django_db(transaction=True),
    pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning"),
    pytest.mark.slow,
]


@pytest.fixture(autouse=True)
def _world(transactional_db: None, tmp_path: Path, settings: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    use_email_backend(settings, mail_server.BACKEND)
    mail_server.begin(tmp_path / "accepted")
    # One effect at a time and one partition, so that each run meets the same points in the same order.
    Subscription.objects.filter(name__startswith="purchase-").update(partitions=1)
    for name in ("purchase-payment", "purchase-mail"):
        route = load_routes()[name]
        assert isinstance(route.handler, External)
        monkeypatch.setitem(load_routes(), name, replace(route, handler=replace(route.handler, at_once=1)))
    send = requests.Session.send

    def counted_send(self: Any, *given: Any, **more: Any) -> Any:
        """Makes each request to the provider a crash point: before it is sent, and after the response."""
        points = mail_server.points
        return points.wrap(lambda: send(self, *given, **more)) if points else send(self, *given, **more)

    monkeypatch.setattr(requests.Session, "send", counted_send)
    yield
    mail_server.begin(None)


def emails_by_kind() -> Counter[str]:
    ids = mail_server.accepted()
    return Counter(each.partition(".")[0].strip("<").rpartition("-")[2].partition("@")[0] for each in ids)


def run_under(these: Points, act: Callable[[], object]) -> None:
    mail_server.points = these
    act()


def restores(provider: PaymentServer) -> Callable[[], None]:
    """Returns a function that resets the provider to its current state and forgets all emails."""
    names = [each.name for each in fields(provider.bank) if each.name not in {"log", "on_event"}]
    books, keys = deepcopy({name: getattr(provider.bank, name) for name in names}), deepcopy(provider.keys)

    def restore() -> None:
        provider.bank, provider.keys = SteeredBank(**deepcopy(books)), deepcopy(keys)
        mail_server.forget()

    return restore


def sweep_purchase(
    provider: PaymentServer,
    *,
    act: Callable[[], object],
    ends: set[PurchaseState],
    bottles: int = 3,
    again: Callable[[], object] = lambda: None,
    email: tuple[str, PurchaseState] = ("sold", PurchaseState.COMPLETED),
) -> None:
    """Dies at the points of `act`. Then the workers continue, and both ledgers must agree.

    `again`: what a person repeats without an answer. `email`: an email, and the end of which it tells.
    """

    def check_end(where: str) -> None:
        assert not DeadLetter.objects.exists(), where
        for row in Purchase.objects.all():
            assert state_of(row) in ends, (where, row.state)
        check_books(provider, bottles={StockItem.objects.get().pk: bottles})
        happened = Counter(Purchase.objects.values_list("state", flat=True))
        assert bool(emails_by_kind()[email[0]]) == bool(happened[email[1]]), where

    def no_half_truth() -> None:
        for item in StockItem.objects.all():
            held = Purchase.objects.filter(state__in=["charging", "asking"])
            assert item.reserved == sum(row.quantity for row in held)

    def recover() -> None:
        again()
        work(waits=True)

    sweep(
        act=lambda these: run_under(these, act),
        check_after_crash=no_half_truth,
        recover=recover,
        check_end=check_end,
        reset=restores(provider),
    )


def test_a_purchase_dies_at_every_point(provider: PaymentServer) -> None:
    buy(buyer(provider), stock(3), 2)
    sweep_purchase(provider, act=work, ends={PurchaseState.COMPLETED})


@pytest.mark.expensive
def test_a_purchase_that_is_refunded_dies_at_every_point(provider: PaymentServer) -> None:
    """The response is lost, the reservation expires and the bottles are gone: the purchase is looked up, refunded and
    reported.
    """
    provider.script = PaymentScript("confirm: taken-reset")
    purchase = buy(buyer(provider), stock(3), 2)
    work_until_taken(provider, purchase)
    later(purchase, minutes=1)
    upkeep_now()
    stock(0)
    at_once()
    provider.script = PaymentScript()
    # The test above covers emails.
    sweep_purchase(provider, act=lambda: drain(["purchase-payment"]), ends={PurchaseState.REFUNDED}, bottles=0)


@pytest.mark.cases(1)
@pytest.mark.parametrize("is_reported", [True, False])
def test_a_paid_purchase_that_is_canceled_dies_at_every_point(provider: PaymentServer, is_reported: bool) -> None:
    """The refund, the returned bottles and the email to the merchant follow from the cancellation, or nothing does.

    It is canceled after or before the emails about the sale are sent. A part was refunded by hand before,
    without reversing the transfer.
    """
    alice = buyer(provider)
    item = stock(3)
    connect()
    purchase = buy(alice, item, 2)
    drain(["purchase-payment"])
    if is_reported:
        work()
    purchase.refresh_from_db()
    provider.bank.refund(purchase.intent_id, amount=5000)

    def cancel() -> None:
        with suppress(PurchaseRefusedError):  # it is canceled already
            cancel_and_accept(Purchase.objects.get(pk=purchase.pk))  # a cached buyer would save later runs a point

    def cancel_and_work() -> None:
        cancel()
        work()

    end = PurchaseState.REFUNDED
    sweep_purchase(provider, act=cancel_and_work, again=cancel, ends={end}, email=("canceled", end))


@pytest.mark.expensive
def test_a_lost_dispute_dies_at_every_point(provider: PaymentServer) -> None:
    """The loss is booked, the bottles return and the merchant's share is taken back, each of them once."""
    item = stock(3)
    connect()
    purchase = buy(buyer(provider), item, 2)
    work()
    purchase.refresh_from_db()
    provider.bank.dispute(purchase.intent_id, "lost")
    send(provider.bank.events[-1])
    end = PurchaseState.REFUNDED
    sweep_purchase(provider, act=work, ends={end}, email=("canceled", end))
    assert provider.bank.net_transfers() == {purchase.reference: 0}


def test_confirming_shipping_dies_at_every_point(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(3), 2)
    work()

    def ship() -> None:
        """Corrects the tracking number at once."""
        for tracking in ("1Z998", "1Z999"):
            services.confirm_shipping(reference=purchase.reference, tracking=tracking, now=timezone.now())

    def ship_and_work() -> None:
        ship()
        work()

    end = PurchaseState.COMPLETED
    sweep_purchase(provider, act=ship_and_work, again=ship, ends={end}, email=("shipped", end))
    purchase.refresh_from_db()
    assert purchase.tracking == "1Z999"


def test_an_arrival_dies_at_every_point(provider: PaymentServer) -> None:
    """The bottles are on the way, or in the cellar once."""
    alice = buyer(provider)
    purchase = buy(alice, stock(3), 2)
    work()
    client = Client()
    client.force_login(alice)

    def arrive() -> None:
        client.post(f"/purchases/{purchase.pk}/arrived", {"is_sure": "yes"})

    def moved(where: str = "") -> bool:
        purchase.refresh_from_db()
        bottles = list(Bottle.objects.values_list("quantity", flat=True))
        assert bottles == ([2] if purchase.arrived_at else []), where
        return bool(bottles)

    sweep(
        act=lambda these: run_under(these, arrive),
        check_after_crash=lambda: moved() and None,
        recover=arrive,
        check_end=lambda where: None if moved(where) else pytest.fail(where),
        reset=restores(provider),
    )


def test_a_feed_with_a_number_of_bottles_dies_at_every_point(provider: PaymentServer) -> None:
    """The price and the stock are recorded together, also if another listing of the wine replaces the first."""
    merchant, now = cast.merchant(), timezone.now()
    cast.wine()
    Seller.objects.create(merchant=merchant, orders_to="orders@merchant.example")
    listed = read_listing("Ch. Montrose", size="75cl", vintage="2016")
    prices = [
        ListedPrice("A", listed, Decimal("154.00"), "USD", now, quantity=5),
        ListedPrice("B", listed, Decimal("171.00"), "USD", now, quantity=2),
    ]

    def send() -> None:
        record_prices(merchant=merchant, prices=prices, attributes={}, now=now)
        record_prices(merchant=merchant, prices=[], attributes={}, now=timezone.now(), removed="A")

    def offered() -> list[tuple[str, int]]:
        bottles = StockItem.objects.values_list("on_hand", flat=True)
        return [(str(offer.price_usd), on_hand) for offer, on_hand in zip(AnyOffer.objects.all(), bottles, strict=True)]

    def together() -> None:
        assert offered() in ([], [("154.00", 5)], [("171.00", 2)])

    def check_end(where: str) -> None:
        assert offered() == [("171.00", 2)], where

    sweep(
        act=lambda these: run_under(these, send),
        check_after_crash=together,
        recover=send,
        check_end=check_end,
        reset=restores(provider),
    )


def test_the_answer_to_each_request_is_lost_once(provider: PaymentServer, monkeypatch: pytest.MonkeyPatch) -> None:
    """The provider carries out the request, but the response never arrives. The process lives on."""
    send, asked, lost = requests.Session.send, 0, 0

    def forgetful(self: Any, *given: Any, **more: Any) -> Any:
        nonlocal asked
        answer = send(self, *given, **more)
        asked += 1
        if asked == lost:
            raise requests.ConnectionError("the answer was lost")
        return answer

    monkeypatch.setattr(requests.Session, "send", forgetful)

    def refund_without_answer_to(request: int) -> None:
        nonlocal asked, lost
        wipe(provider)
        provider.script = PaymentScript("confirm: taken-reset")
        purchase, asked, lost = buy(buyer(provider), stock(3), 2), 0, request
        work()
        later(purchase, minutes=1)
        upkeep_now()
        buy(buyer(provider, "bob"), StockItem.objects.get(), 2)
        work(waits=True)
        # It is not confirmed without a response to its creation.
        assert state_of(purchase) is (PurchaseState.RELEASED if lost == 1 else PurchaseState.REFUNDED), lost
        assert not DeadLetter.objects.exists()
        check_books(provider, bottles={StockItem.objects.get().pk: 3})

    refund_without_answer_to(0)
    assert asked >= 8
    for request in choose(range(1, asked + 1), 2):
        refund_without_answer_to(request)


def test_buying_dies_at_every_point(provider: PaymentServer) -> None:
    """Nothing is reserved before the COMMIT, and sending the form again repeats the same purchase."""
    token = "0123456789abcdef" * 2
    stock(3)
    user = buyer(provider)

    def send() -> None:
        buy(user, StockItem.objects.get(), 2, token=token)

    def check_end(where: str) -> None:
        assert Purchase.objects.count() == 1, where
        check_books(provider, bottles={StockItem.objects.get().pk: 3})

    def half() -> None:
        reserved = StockItem.objects.get().reserved
        assert reserved == 2 * Purchase.objects.count()

    def recover() -> None:
        send()
        work(waits=True)

    sweep(
        act=lambda these: run_under(these, send),
        check_after_crash=half,
        recover=recover,
        check_end=check_end,
        reset=restores(provider),
    )


@pytest.mark.cases(2)
@pytest.mark.parametrize("seed", range(6))
def test_whatever_the_provider_does_both_ledgers_agree_in_the_end(provider: PaymentServer, seed: int) -> None:
    """Combines declines, lost responses before and after the effect, stored 500s, failing refunds, expiring
    reservations, operators and buyers who cancel purchases or refund a part, merchants who ship them, and disputes.

    The merchant connects an account half way.
    """
    dice = random.Random(seed)
    kinds = ["decline", "reset", "taken-reset", "500", "taken-error", "503:0", "429:0", "pending", "refund-fails"]
    provider.script = RandomFailures(seed, 0.5, kinds, until=150)
    item = stock(12)
    people = [buyer(provider, f"p{n}") for n in range(12)]
    for user in people:
        if user == people[4]:
            connect()
        purchase = buy(user, item, dice.choice((1, 1, 2))) if item.free >= 2 else None
        item.refresh_from_db()
        if dice.random() < 0.4:
            work()
        if purchase and dice.random() < 0.5:
            later(purchase, minutes=1)
        if purchase and dice.random() < 0.2:
            with_person(purchase, Event.COMPENSATE)
        if purchase and dice.random() < 0.3:
            refund_a_part(provider, purchase)
        if purchase and dice.random() < 0.3:
            services.confirm_shipping(reference=purchase.reference, tracking="", now=timezone.now())
        if purchase and dice.random() < 0.3:
            with suppress(PurchaseRefusedError):
                cancel_and_accept(purchase)
        if purchase and dice.random() < 0.4:
            dispute(provider, purchase, dice.choice(["needs_response", "warning_needs_response"]))
        upkeep_now()
    for purchase in Purchase.objects.filter(intent_id__in=list(provider.bank.disputes)).order_by("pk"):
        if dice.random() < 0.5:
            work()
        dispute(provider, purchase, dice.choice(["won", "lost"]))
    rounds = 0
    while Delivery.objects.filter(subscription__name__startswith="purchase-").exists():
        rounds += 1
        assert rounds < 100, "it does not come to an end"
        for pk in list(provider.bank.intents):
            if provider.bank.intents[pk]["status"] == "processing":
                provider.bank.succeed(pk)
        for refund in list(provider.bank.refunds.values()):
            if refund["status"] == "pending":
                provider.bank.end_refund(refund["id"], "succeeded")
        at_once()
        work()
        for row in Purchase.objects.filter(state__in=["charge_unclear", "refund_unclear"]):
            with_person(row, Event.RESUME)
    states = Counter(Purchase.objects.values_list("state", flat=True))
    assert set(states) <= {PurchaseState.COMPLETED, PurchaseState.RELEASED, PurchaseState.REFUNDED}, states
    check_books(provider, bottles={item.pk: 12})
    assert not Purchase.objects.exclude(unsettled_since=None).exists()


def dispute(provider: PaymentServer, purchase: Purchase, status: str) -> None:
    purchase.refresh_from_db()
    if provider.bank.intents.get(purchase.intent_id, {}).get("amount_received"):
        provider.bank.dispute(purchase.intent_id, status)
        assert send(provider.bank.events[-1]).status_code == 200


def refund_a_part(provider: PaymentServer, purchase: Purchase) -> None:
    """Somebody refunds a dollar in the provider's dashboard, which reports it."""
    purchase.refresh_from_db()
    with suppress(PaymentError):  # nothing is charged yet, or all is refunded
        provider.bank.refund(purchase.intent_id, amount=100)
        assert send(provider.bank.events[-1]).status_code == 200


def with_person(purchase: Purchase, event: Event) -> None:
    with suppress(PurchaseRefusedError):  # it has already ended
        services.intervene(purchase_id=purchase.pk, event=event, by="1", note="n", now=timezone.now())
