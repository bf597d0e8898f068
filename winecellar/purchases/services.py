"""Places, cancels and ships orders, and lets operators intervene.

Each function is one transaction, and none calls the payment provider. Bottles are never reserved twice, a form that is
sent twice makes one purchase, and the buyer pays the total that they confirmed or nothing.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import IntegrityError, transaction

from jobs.dead_letters.store import write_audit
from jobs.lib.database import by_index, pipelined, run
from jobs.outbox import publish
from pricing.display_names import with_producer
from pricing.models import full_name
from winecellar.purchases import labels
from winecellar.purchases.delivery import add_tax, format_address, one_line, shipping_cost
from winecellar.purchases.events import CHARGE_PURCHASE, CHECK_PAYMENT
from winecellar.purchases.models import Entry, Purchase, PurchaseMail, StockItem
from winecellar.purchases.payments.minor_units import AmountError, check_total
from winecellar.purchases.state_machine import RESERVES, Event, PurchaseRefusedError, PurchaseState
from winecellar.purchases.transitions import StepResult, apply, email_command, lock_purchases, purchase_command

TOKEN = re.compile(r"[0-9a-f]{32}")


class BuyRefusedError(Exception):
    """The purchase is refused, and nothing was changed. The message tells the buyer why."""


class TotalChangedError(BuyRefusedError):
    """The price or the shipping cost is no longer the one that the buyer confirmed."""

    def __init__(self) -> None:
        super().__init__(labels.TOTAL_CHANGED)


class NotEnoughStockError(BuyRefusedError):
    def __init__(self, free: int) -> None:
        text = {0: labels.SOLD_OUT, 1: labels.ONE_LEFT}.get(free, labels.FEW_LEFT)
        super().__init__(text.format(count=free))


# The price is the merchant's offer of the wine: there is one price, wherever it is shown. Only stock without an offer
# has a price of its own. Draws the next purchase's id too, so that the statements that write the purchase can be sent
# together.
LOCK_ITEM = """
SELECT CASE WHEN item.counted IS NOT NULL AND offer.id IS NULL THEN 0 ELSE item.on_hand - item.reserved END,
    CASE WHEN offer.id IS NULL THEN item.price WHEN offer.native_currency = '' THEN offer.price_usd
         ELSE offer.native_price END,
    CASE WHEN offer.id IS NULL THEN item.currency WHEN offer.native_currency = '' THEN 'USD'
         ELSE offer.native_currency END,
    CASE WHEN offer.tax = 'excluded' THEN seller.tax_percent END, coalesce(seller.shipping_rates, ''),
    (SELECT delivery_address::text FROM accounts_user WHERE id = %(buyer)s),
    merchant.name, wine.name, wine.producer, wine.vintage, wine.vintage_unknown,
    wine.retired_at IS NOT NULL, coalesce(card.customer_id, ''), coalesce(card.method_id, ''), coalesce(card.label, ''),
    (SELECT id FROM purchases_purchase WHERE buyer_id = %(buyer)s AND token = %(token)s),
    (SELECT count(*) FROM purchases_purchase WHERE buyer_id = %(buyer)s AND state = ANY(%(reserves)s)),
    EXISTS (SELECT FROM account_emailaddress WHERE user_id = %(buyer)s AND "primary" AND verified),
    nextval('purchases_purchase_id_seq')
FROM purchases_stockitem item
JOIN pricing_wine wine ON wine.id = item.wine_id
JOIN pricing_merchant merchant ON merchant.id = item.merchant_id
LEFT JOIN pricing_offer offer
    ON offer.wine_id = item.wine_id AND offer.merchant_id = item.merchant_id AND offer.withdrawn_at IS NULL
LEFT JOIN purchases_seller seller ON seller.merchant_id = item.merchant_id
LEFT JOIN purchases_card card ON card.user_id = %(buyer)s
WHERE item.id = %(item)s
FOR NO KEY UPDATE OF item
"""
LONGEST_WINE_NAME = 215  # leaves room for the vintage in Purchase.wine_name
PURCHASE_COLUMNS = [field.attname for field in Purchase._meta.concrete_fields]
RESERVE = f"""
WITH item AS (UPDATE purchases_stockitem SET reserved = reserved + %(quantity)s WHERE id = %(item_id)s),
purchase AS (
    INSERT INTO purchases_purchase ({", ".join(PURCHASE_COLUMNS)})
    VALUES ({", ".join(f"%({column})s" for column in PURCHASE_COLUMNS)})
)
INSERT INTO purchases_entry (purchase_id, kind, event, came_from, state, says, by, at)
VALUES (%(id)s, 'begun', '', '', %(state)s, 'The buyer confirmed their age.', '', %(created_at)s)
"""  # noqa: S608  # the columns are the model's


@dataclass(frozen=True)
class StockLookup:
    """A locked stock item, and the buyer's data needed to check an order."""

    free: int
    listed_price: Decimal
    currency: str
    tax_percent: Decimal | None
    shipping_rates: str
    delivery_address: str  # JSON
    merchant_name: str
    wine: str
    producer: str
    vintage: int | None
    vintage_unknown: bool
    is_retired: bool
    customer_id: str
    method_id: str
    card_label: str
    existing_purchase_id: int | None  # of the same form
    open_purchases: int
    is_email_confirmed: bool
    next_purchase_id: int

    @property
    def wine_name(self) -> str:
        name = with_producer(self.wine, self.producer)[:LONGEST_WINE_NAME]
        return full_name(name, self.vintage, vintage_unknown=self.vintage_unknown)

    @property
    def price(self) -> Decimal:
        return add_tax(self.listed_price, self.tax_percent or Decimal(0), self.currency)

    @property
    def address(self) -> dict[str, str]:
        address: dict[str, str] = json.loads(self.delivery_address or "{}")
        return address

    @property
    def shipping(self) -> Decimal | None:
        country = self.address.get("country", "")
        return shipping_cost(self.shipping_rates, country=country, currency=self.currency)


def buy(
    *,
    buyer: Any,
    item_id: int,
    quantity: int,
    total: Decimal,
    currency: str,
    ship_to: str,
    token: str,
    now: datetime,
) -> Purchase:
    """Reserves the bottles and publishes the command to charge them. The buyer has confirmed `total` and `ship_to`.

    Returns the existing purchase if the form with this token was sent before. Raises StockItem.DoesNotExist,
    BuyRefusedError, and IntegrityError if the buyer is being erased.

    It takes three round trips: lock the item, write the purchase with its command, commit.
    """
    if not TOKEN.fullmatch(token):
        raise BuyRefusedError(labels.BAD_TOKEN)
    try:
        with transaction.atomic():
            lookup = _lock_item(item_id=item_id, buyer_id=buyer.pk, token=token)
            if lookup.existing_purchase_id is not None:
                return Purchase.objects.get(pk=lookup.existing_purchase_id)
            shipping = _check(lookup, quantity, total, currency, ship_to)
            purchase = Purchase(
                id=lookup.next_purchase_id,
                buyer_id=buyer.pk,
                token=token,
                item_id=item_id,
                merchant_name=lookup.merchant_name,
                wine_name=lookup.wine_name,
                quantity=quantity,
                unit_price=lookup.price,
                shipping=shipping,
                amount=lookup.price * quantity + shipping,
                currency=lookup.currency,
                ship_to=format_address(lookup.address),
                state=PurchaseState.CHARGING,
                reserved_until=now + settings.RESERVATION_TIME,
                created_at=now,
                changed_at=now,
                customer_id=lookup.customer_id,
                method_id=lookup.method_id,
                card_label=lookup.card_label,
            )
            with pipelined():
                run(RESERVE, {column: getattr(purchase, column) for column in PURCHASE_COLUMNS})
                publish([purchase_command(purchase.pk, CHARGE_PURCHASE)])
            purchase._state.adding = False
    except IntegrityError:
        existing = Purchase.objects.filter(buyer=buyer, token=token).first()
        if existing is None:  # the buyer has just been erased
            raise
        return existing  # of the same form, sent at the same moment
    return purchase


def _lock_item(*, item_id: int, buyer_id: int, token: str) -> StockLookup:
    """Locks a stock item until the transaction ends. Raises StockItem.DoesNotExist.

    The buyer's data is not locked. If the same form is sent at the same moment, the unique key (buyer, token) finds it.
    """
    reserves = sorted(state.value for state in RESERVES)
    with pipelined(), by_index():
        cursor = run(LOCK_ITEM, {"item": item_id, "buyer": buyer_id, "token": token, "reserves": reserves})
    row = cursor.fetchone()
    if row is None:
        raise StockItem.DoesNotExist
    return StockLookup(*row)


def _check(lookup: StockLookup, quantity: int, total: Decimal, currency: str, ship_to: str) -> Decimal:
    """Checks that the order can be placed, and returns the shipping cost. Raises BuyRefusedError."""
    if settings.PAYMENTS is None:
        raise BuyRefusedError(labels.NO_PAYMENTS)
    if not lookup.is_email_confirmed:
        raise BuyRefusedError(labels.EMAIL_UNCONFIRMED)
    if not lookup.method_id:
        raise BuyRefusedError(labels.NO_CARD)
    if lookup.is_retired:
        raise BuyRefusedError(labels.WINE_RETIRED)
    if not 1 <= quantity <= settings.PURCHASE_MAX_BOTTLES:
        raise BuyRefusedError(labels.BAD_QUANTITY.format(maximum=settings.PURCHASE_MAX_BOTTLES))
    if not lookup.address:
        raise BuyRefusedError(labels.NO_ADDRESS)
    if ship_to != one_line(format_address(lookup.address)):
        raise BuyRefusedError(labels.ADDRESS_CHANGED)
    if (shipping := lookup.shipping) is None:
        raise BuyRefusedError(labels.NOT_SHIPPED.format(shop=lookup.merchant_name))
    if lookup.free < quantity:
        raise NotEnoughStockError(lookup.free)
    if (total, currency) != (lookup.price * quantity + shipping, lookup.currency):
        raise TotalChangedError
    try:
        check_total(total, lookup.currency)
    except AmountError as error:
        raise BuyRefusedError(f"{error} {labels.CHANGE_QUANTITY}") from error
    if lookup.open_purchases >= settings.PURCHASES_AT_ONCE:
        raise BuyRefusedError(labels.TOO_MANY_UNPAID)
    return shipping


def save_address(*, buyer: Any, address: Mapping[str, str]) -> None:
    """Saves the delivery address for a user's future purchases. Existing purchases keep theirs."""
    get_user_model().objects.filter(pk=buyer.pk).update(delivery_address=dict(address))


def cancel_order(*, buyer: Any, purchase_id: int, now: datetime) -> None:
    """Cancels a purchase for its buyer until it is shipped. Money that was charged is refunded.

    Raises Purchase.DoesNotExist, also for another person's, and PurchaseRefusedError.
    """
    with transaction.atomic():
        _lock_purchase(pk=purchase_id, buyer_id=buyer.pk)
        apply([StepResult(purchase_id, Event.COMPENSATE, detail="The buyer canceled the order.")], now=now)


def confirm_arrival(*, buyer: Any, purchase_id: int, now: datetime) -> Purchase | None:
    """Records that a purchase has arrived. Returns None if that was already recorded, or if it is not paid.

    Raises Purchase.DoesNotExist, also for another person's.
    """
    with transaction.atomic():
        purchase = _lock_purchase(pk=purchase_id, buyer_id=buyer.pk)
        if not purchase.is_bought or purchase.arrived_at is not None:
            return None
        purchase.arrived_at = now
        purchase.save(update_fields=["arrived_at"])
        _log(purchase, Entry.Kind.ARRIVED, "", now)
    return purchase


def _lock_purchase(**filters: Any) -> Purchase:
    return Purchase.objects.select_for_update(no_key=True, of=("self",)).get(**filters)


def _log(purchase: Purchase, kind: Entry.Kind, detail: str, now: datetime) -> None:
    Entry.objects.create(purchase=purchase, kind=kind, state=purchase.state, detail=detail, at=now)


def check_payment_now(*, purchase: Purchase) -> None:
    """Queues an immediate payment check when the buyer returns from their bank's page."""
    if purchase.state in RESERVES:
        with transaction.atomic():
            publish([purchase_command(purchase.pk, CHECK_PAYMENT)])


def confirm_shipping(*, reference: str, tracking: str, now: datetime) -> Purchase:
    """Records that the merchant has sent the bottles, or a corrected tracking number, and emails the buyer.

    Repeating it changes nothing. Canceled purchases and those that have arrived stay as they are. Raises
    Purchase.DoesNotExist.
    """
    with transaction.atomic():
        purchase = _lock_purchase(reference=reference)
        is_correction = purchase.shipped_at is not None
        is_new = tracking not in ("", purchase.tracking) if is_correction else True
        if purchase.is_bought and purchase.arrived_at is None and is_new:
            purchase.shipped_at, purchase.tracking = purchase.shipped_at or now, tracking
            purchase.save(update_fields=["shipped_at", "tracking"])
            _log(purchase, Entry.Kind.TRACKING if is_correction else Entry.Kind.SHIPPED, tracking, now)
            kind = PurchaseMail.Kind.TRACKING if is_correction else PurchaseMail.Kind.SHIPPED
            # An earlier correction has an email of its own, which may be on its way.
            PurchaseMail.objects.filter(purchase=purchase, kind=kind).delete()
            email = PurchaseMail.objects.create(purchase=purchase, kind=kind, created_at=now)
            publish([email_command(purchase.pk, email.pk, email.kind)])
    return purchase


def intervene(*, purchase_id: int, event: Event, by: str, note: str, now: datetime) -> None:
    """Resumes, compensates or resolves a purchase for an operator, and writes it to the audit log.

    The caller checks the permission. Raises PurchaseRefusedError and Purchase.DoesNotExist.
    """
    if not by.strip():
        raise PurchaseRefusedError(labels.ENTER_NAME)
    if not note.strip():
        raise PurchaseRefusedError(labels.ENTER_REASON)
    with transaction.atomic():
        before = lock_purchases(Purchase.objects.filter(pk=purchase_id))
        if not before:
            raise Purchase.DoesNotExist
        apply([StepResult(purchase_id, event, detail=note[:500], by=by)], now=now)
        write_audit(
            by=by,
            action=f"purchase-{event.value}",
            selection=f"purchase {before[0].reference}",
            ids=[],  # of dead letters
            note=note,
            details={"purchase_id": purchase_id, "state": before[0].state},
        )
