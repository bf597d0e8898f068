"""Creates stock, buyers with cards and purchases, and checks the books. The payment provider is simulated."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Collection
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any

from django.db import connection
from django.utils import timezone

from jobs.incidents.alarms import Condition
from jobs.models import Delivery
from jobs.worker.process.draining import drain
from pricing.models import Merchant
from tests.helpers import cast
from tests.helpers.purchases.bank import SteeredBank
from winecellar.accounts.models import User
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.payments_bank import CHARGEBACKS
from winecellar.purchases import incident_checks, scheduled_jobs, services, stock_counts
from winecellar.purchases.delivery import format_address, one_line
from winecellar.purchases.models import Card, Entry, Money, Purchase, PurchaseMail, Seller, StockItem
from winecellar.purchases.selectors import find_open_order, get_card
from winecellar.purchases.state_machine import ENDED, NEEDS_OPERATOR, RESERVES, SOLD, Event, PurchaseState

SUBSCRIPTIONS = ("purchase-payment", "purchase-mail")
ACCOUNT = "acct_1Merchant"


def stock(on_hand: int = 12, price: str = "154.00", *, number: str = "4417", currency: str = "USD") -> StockItem:
    merchant = cast.merchant()
    Seller.objects.get_or_create(merchant=merchant, defaults={"orders_to": "orders@merchant.example"})
    return stock_counts.set_stock(
        merchant=merchant,
        wine=cast.wine(number),
        on_hand=on_hand,
        price=Decimal(price),
        currency=currency,
        now=timezone.now(),
    )


def connect(commission_percent: int = 10) -> None:
    """Gives every seller a connected account."""
    Seller.objects.update(stripe_account=ACCOUNT, commission_percent=commission_percent)


def buyer(provider: PaymentServer, name: str = "alice", *, declines: str = "") -> User:
    user = cast.person(name)
    services.save_address(buyer=user, address=cast.ADDRESS)
    customer = provider.bank.add_customer({})
    card = provider.bank.add_card(customer["id"], declines=declines)
    Card.objects.update_or_create(
        user=user,
        defaults={
            "customer_id": customer["id"],
            "method_id": card["id"],
            "label": "Visa ending in 4242",
            "changed_at": timezone.now(),
        },
    )
    return user


def buy(user: User, item: StockItem, quantity: int = 1, **given: Any) -> Purchase:
    """Buys with the saved card. A buyer with an open order of the wine wants another."""
    card, open_order = get_card(user.pk), find_open_order(user_id=user.pk, item_id=item.pk)
    facts = {
        "card": card.method_id if card else "",
        "after": open_order.reference if open_order else "",
        "total": item.price * quantity,
        "currency": item.currency,
        "ship_to": one_line(format_address(cast.ADDRESS)),
        "token": secrets.token_hex(16),
        "now": timezone.now(),
    }
    return services.buy(buyer=user, item_id=item.pk, quantity=quantity, **{**facts, **given})


def cancel_and_accept(purchase: Purchase) -> None:
    """Cancels for the buyer. A merchant who is asked says that nothing was shipped."""
    services.cancel_order(buyer=purchase.buyer, purchase_id=purchase.pk, now=timezone.now())
    services.accept_cancellation(reference=purchase.reference, now=timezone.now())


def work(*, waits: bool = False) -> None:
    """Handles the messages that are due. `waits`: also delayed ones, until the queue is empty."""
    for _ in range(40):
        if waits:
            at_once()
        drain(SUBSCRIPTIONS)
        if not waits or not Delivery.objects.filter(subscription__name__in=SUBSCRIPTIONS).exists():
            return
    raise AssertionError("the queue does not empty")


def work_until_taken(provider: PaymentServer, purchase: Purchase) -> None:
    """Works until the provider has charged the card. On a busy machine some of its answers come too late."""
    for _ in range(40):
        work()
        if provider.bank.net_charges().get(purchase.reference):
            return
        at_once()
    raise AssertionError("the card is never charged")


def at_once() -> None:
    """Makes all messages due now, and closes the circuit breakers."""
    Delivery.objects.update(visible_at=timezone.now() - timedelta(seconds=1))
    with connection.cursor() as cursor:
        cursor.execute("DELETE FROM jobs_breaker")


def later(purchase: Purchase, **ago: float) -> None:
    """Moves the end of the reservation and the last change of state into the past."""
    at = timezone.now() - timedelta(**ago)
    Purchase.objects.filter(pk=purchase.pk).update(reserved_until=at, changed_at=at)


def upkeep_now(now: datetime | None = None) -> Counter[Event]:
    """Does what the scheduled job would do."""
    from django.db import transaction

    done = Counter[Event]()
    for event, due in scheduled_jobs.due(timezone.now()).items():
        with transaction.atomic():
            done[event] += scheduled_jobs.apply_due(event, due, now=now or timezone.now())
    return done


def alarms(after: timedelta = timedelta(0)) -> dict[str, Condition]:
    """Returns the alarms of purchases by name, as they will be after some time."""
    return {each.alarm: each for each in incident_checks.find_conditions(timezone.now() + after)}


def state_of(purchase: Purchase) -> PurchaseState:
    return PurchaseState(Purchase.objects.values_list("state", flat=True).get(pk=purchase.pk))


def wipe(provider: PaymentServer) -> None:
    """Deletes all purchases, which the product cannot do, and the provider's data."""
    provider.bank = SteeredBank()
    provider.keys.clear()
    with connection.cursor() as cursor:
        cursor.execute(
            "TRUNCATE purchases_purchase, purchases_entry, purchases_money, purchases_purchasemail,"
            " purchases_stockitem, purchases_providerreport, purchases_dispute"
        )
        cursor.execute("DELETE FROM jobs_delivery")
        cursor.execute("DELETE FROM jobs_message")
        cursor.execute("DELETE FROM processed_messages")
        cursor.execute("DELETE FROM jobs_breaker")


# --- Invariants ------------------------------------------------------------------------------------------------


def check_books(provider: PaymentServer, *, bottles: dict[int, int], ended: bool = True) -> None:
    """Checks that both ledgers, the stock, the log and the emails agree. `bottles`: the initial stock by item."""
    taken = provider.bank.net_charges()
    for item in StockItem.objects.all():
        mine = list(Purchase.objects.filter(item=item))
        sold = sum(row.quantity for row in mine if row.state in SOLD or row.is_shipped)
        held = sum(row.quantity for row in mine if row.state in RESERVES)
        assert item.on_hand == bottles[item.pk] - sold, "bottles that were sold, and no others, have left the stock"
        assert item.reserved == held, "what is reserved is what somebody still waits for"
    for row in Purchase.objects.all():
        state = PurchaseState(row.state)
        ours = balance(row, Money.PAID_BY_BUYER, Money.PAID_TO_BUYER)
        theirs = Decimal(taken.get(row.reference, 0)) / 100
        if ended:
            assert state in ENDED | NEEDS_OPERATOR, f"{row.reference} is left in {state}"
        if state in ENDED:
            assert ours == theirs, f"{row.reference}: our ledger says {ours}, the provider's {theirs}"
            kept = row.amount - Decimal(refunded_by_hand(provider, row)) / 100
            kept = kept if state is PurchaseState.COMPLETED else 0
            dispute = provider.bank.disputes.get(row.intent_id, {})
            charged_back = Decimal(dispute["amount"]) / 100 if dispute.get("status") in CHARGEBACKS else 0
            assert theirs == (
                row.amount - Decimal(refunded(provider, row)) / 100 - charged_back if charged_back else kept
            ), f"{row.reference}, {state}: {theirs}"
            assert not (row.dispute == "lost" and row.is_bought and row.is_unshipped), "it would be shipped unpaid"
            _check_transfer(provider, row, paid=0 if row.dispute == "lost" else kept)
        kinds = set(row.mails.filter(state=PurchaseMail.State.SENT).values_list("kind", flat=True))
        if row.entries.filter(came_from__in=SOLD, state__in=[PurchaseState.REFUNDING, PurchaseState.REFUNDED]):
            notice = "repaid" if row.is_shipped else "canceled"
            was_completed = row.entries.filter(state=PurchaseState.COMPLETED).exists()
            due = {"bought", "sold", notice} if was_completed else {notice}  # or those of the sale became untrue
            assert due <= kinds, f"{row.reference}: the merchant was not told"
        elif state not in SOLD:
            assert not kinds & {"bought", "sold"}, f"{row.reference}: told of a purchase that did not happen"
        if state is PurchaseState.COMPLETED:
            others = {"shipped", "tracking", *PurchaseMail.ABOUT_PAYMENT, *PurchaseMail.ABOUT_CANCELLATION}
            assert kinds - others == {"bought", "sold"}, f"{row.reference}: {kinds}"
        assert "failed" not in kinds or not taken.get(row.reference), f"{row.reference}: charged, and told otherwise"
        assert not (row.shipped_at and state not in SOLD and "repaid" not in kinds), (
            f"{row.reference}: shipped and cancelled"
        )
        _check_log(row)
    intents = Counter(each["metadata"].get("purchase") for each in provider.bank.intents.values())
    charged = Counter(
        each["metadata"].get("purchase") for each in provider.bank.intents.values() if each["amount_received"]
    )
    assert all(count == 1 for count in charged.values()), charged
    assert intents.keys() <= set(Purchase.objects.values_list("reference", flat=True)) | {None}


def balance(purchase: Purchase, plus: Collection[str], minus: Collection[str]) -> Decimal:
    return sum((((m.kind in plus) - (m.kind in minus)) * m.amount for m in purchase.money.all()), Decimal(0))


def _check_transfer(provider: PaymentServer, row: Purchase, *, paid: Decimal | int) -> None:
    """Checks that the merchant holds what the buyer has paid, less the commission on it, in both ledgers."""
    theirs = Decimal(provider.bank.net_transfers().get(row.reference, 0)) / 100
    ours = balance(row, ("transfer", "rebate"), ("reversal", "commission"))
    assert ours == theirs, f"{row.reference}: our ledger says that the merchant holds {ours}, the provider's {theirs}"
    share = paid * (1 - row.commission / row.amount) if row.seller_account else 0
    is_right = abs(theirs - share) <= (Decimal("0.01") if paid else 0)
    assert is_right == (row.unsettled_since is None), f"{row.reference}: the merchant holds {theirs} of {share}"


def refunded(provider: PaymentServer, purchase: Purchase) -> int:
    refunds = [each for each in provider.bank.refunds.values() if each["payment_intent"] == purchase.intent_id]
    return sum(each["amount"] for each in refunds if each["status"] == "succeeded")


def refunded_by_hand(provider: PaymentServer, purchase: Purchase) -> int:
    """Returns the cents that somebody refunded in the provider's dashboard."""
    refunds = [each for each in provider.bank.refunds.values() if each["payment_intent"] == purchase.intent_id]
    return sum(each["amount"] for each in refunds if each["status"] == "succeeded" and not each["metadata"])


def _check_log(row: Purchase) -> None:
    """Checks that the log has every change of state, without gaps."""
    state = PurchaseState.CHARGING.value
    for entry in row.entries.filter(kind__in=[Entry.Kind.CHANGED, Entry.Kind.LOST, Entry.Kind.DISPUTE]):
        if entry.came_from:
            assert entry.came_from == state, f"{row.reference}: {entry.came_from} does not follow {state}"
            state = entry.state
    assert state == row.state


def merchant() -> Merchant:
    return cast.merchant()
