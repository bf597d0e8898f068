"""Orders from a merchant with a connected account, and reads what that holds."""

from datetime import timedelta

from django.core.management import call_command

from jobs.models import DeadLetter
from tests.helpers.purchases.cast import buy, buyer, cancel_and_accept, check_books, connect, stock, work
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases.models import Purchase

LATER = timedelta(hours=4)


def order(provider: PaymentServer, *, commission_percent: int = 10) -> Purchase:
    """Orders 2 of 3 bottles, for $308, from a merchant with a connected account."""
    item = stock(3)
    connect(commission_percent)
    return buy(buyer(provider), item, 2)


def paid(provider: PaymentServer, **given: int) -> Purchase:
    purchase = order(provider, **given)
    work(waits=True)
    purchase.refresh_from_db()
    return purchase


def cancel(purchase: Purchase) -> None:
    cancel_and_accept(purchase)
    work(waits=True)


def merchant_holds(provider: PaymentServer, purchase: Purchase) -> int:
    assert not DeadLetter.objects.exists()
    check_books(provider, bottles={purchase.item_id: 3})
    return provider.bank.net_transfers().get(purchase.reference, 0)


def reconcile() -> None:
    call_command("run_job", "payment-reconciliation")
    work(waits=True)
