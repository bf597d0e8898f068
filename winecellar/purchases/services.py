"""Places, cancels and ships orders, and lets operators intervene.

Each function is one transaction, and none calls the payment provider. Bottles are never reserved twice, a form that is
sent twice makes one purchase, and the buyer pays the total that they confirmed, with the card that they saw,
or nothing.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import transaction

from jobs.dead_letters.store import write_audit
from jobs.lib.database import by_index, pipelined, run
from jobs.lib.database.schemas import SCHEMA_KEY
from jobs.outbox import publish
from pricing.listings.identifying.same_rows import is_derived
from pricing.models import full_name
from pricing.names.bottle_sizes import format_size
from pricing.names.display_names import with_producer
from pricing.offers.store import IS_PAST_ITS_END
from winecellar.purchases import labels
from winecellar.purchases.delivery import (
    add_tax,
    commission_of,
    find_missing_parts,
    format_address,
    one_line,
    shipping_cost,
)
from winecellar.purchases.events import CHARGE_PURCHASE, CHECK_PAYMENT
from winecellar.purchases.models import (
    AWAITS_SHIPPING,
    ORDER_UNSENT,
    Entry,
    Purchase,
    PurchaseMail,
    Seller,
    StockItem,
    new_reference,
    order_url,
)
from winecellar.purchases.payments.minor_units import AmountError, check_total
from winecellar.purchases.selectors import find_open_order, select_owed_refunds
from winecellar.purchases.state_machine import ENDED, RESERVES, UNDONE, Event, PurchaseRefusedError, PurchaseState
from winecellar.purchases.stock import sell_out
from winecellar.purchases.transitions import (
    StepResult,
    apply,
    decide_for,
    lock_purchases,
    purchase_command,
    queue_new_email,
)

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


# One buyer's orders are placed one after the other, so that each sees and counts the ones before.
LOCK_BUYER = f"SELECT pg_advisory_xact_lock(hashtextextended('buyer ' || %(buyer)s::text, {SCHEMA_KEY}))"
# A statement of its own: one that waits for a lock still reads the other tables as they were before it waited.
LOCK_ITEM = "SELECT FROM purchases_stockitem WHERE id = %(item)s FOR NO KEY UPDATE"
# The price is the merchant's offer of a single bottle: there is one price, wherever it is shown. Only stock without an
# offer has a price of its own. The product is the listing that has this price, or else the only one. Draws the next
# purchase's id too, so that the statements that write the purchase can be sent together.
READ_ORDER = f"""
SELECT CASE WHEN item.counted IS NOT NULL AND offer.id IS NULL THEN 0
            WHEN offer.withdrawn_at IS NOT NULL OR {IS_PAST_ITS_END} THEN 0
            ELSE item.on_hand - item.reserved END,
    CASE WHEN offer.id IS NULL THEN item.price WHEN offer.native_currency = '' THEN offer.price_usd
         ELSE offer.native_price END,
    CASE WHEN offer.id IS NULL THEN item.currency WHEN offer.native_currency = '' THEN 'USD'
         ELSE offer.native_currency END,
    CASE WHEN offer.tax = 'excluded' THEN seller.tax_percent END, coalesce(seller.shipping_rates, ''),
    (SELECT delivery_address::text FROM accounts_user WHERE id = %(buyer)s),
    merchant.name, wine.name, wine.producer, wine.vintage, wine.vintage_unknown, wine.size_ml,
    coalesce(product.source_id, ''), coalesce(product.title, ''),
    wine.retired_at IS NOT NULL, coalesce(card.customer_id, ''), coalesce(card.method_id, ''), coalesce(card.label, ''),
    coalesce(seller.paused_because = '' AND seller.orders_to <> '', false),
    coalesce(seller.stripe_account, ''), coalesce(seller.commission_percent, 0),
    (SELECT id FROM purchases_purchase WHERE buyer_id = %(buyer)s AND token = %(token)s),
    own.unpaid, own.today, own.undone_today,
    EXISTS (SELECT FROM account_emailaddress WHERE user_id = %(buyer)s AND "primary" AND verified),
    nextval('purchases_purchase_id_seq')
FROM purchases_stockitem item
JOIN pricing_wine wine ON wine.id = item.wine_id
JOIN pricing_merchant merchant ON merchant.id = item.merchant_id
LEFT JOIN pricing_anyoffer offer ON offer.wine_id = item.wine_id AND offer.merchant_id = item.merchant_id
    AND offer.terms = ''
LEFT JOIN LATERAL (
    SELECT source_id, title FROM (
        SELECT source_id, title, price, currency, count(*) OVER () AS listings FROM pricing_listing
        WHERE wine_id = item.wine_id AND merchant_id = item.merchant_id AND terms = '' AND coalesce(pack, 1) = 1
    ) listing
    WHERE listings = 1 OR price = coalesce(offer.native_price, offer.price_usd)
        AND currency = coalesce(nullif(offer.native_currency, ''), 'USD')
    ORDER BY source_id LIMIT 1
) product ON true
LEFT JOIN purchases_seller seller ON seller.merchant_id = item.merchant_id
LEFT JOIN purchases_card card ON card.user_id = %(buyer)s
CROSS JOIN (
    SELECT count(*) FILTER (WHERE state = ANY(%(reserves)s)) AS unpaid,
        count(*) FILTER (WHERE created_at > %(since)s) AS today,
        count(*) FILTER (
            WHERE changed_at > %(since)s
                AND (state = ANY(%(undone)s) OR canceled_at IS NOT NULL OR cancel_requested_at IS NOT NULL)
                AND reason <> %(sold_out)s AND NOT EXISTS (
                    SELECT FROM purchases_entry
                    WHERE purchase_id = purchases_purchase.id AND kind = '{Entry.Kind.UNDELIVERABLE}'
                )
        ) AS undone_today
    FROM purchases_purchase WHERE buyer_id = %(buyer)s
) own
WHERE item.id = %(item)s
"""  # noqa: S608  (constants)
LONGEST_WINE_NAME = 190  # leaves room for the vintage and the size in Purchase.wine_name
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
    size_ml: int
    source_id: str
    product_title: str
    is_retired: bool
    customer_id: str
    method_id: str
    card_label: str
    has_seller: bool  # who will get the order
    seller_account: str
    commission_percent: Decimal
    existing_purchase_id: int | None  # of the same form
    open_purchases: int
    purchases_today: int
    undone_today: int
    is_email_confirmed: bool
    next_purchase_id: int

    @property
    def wine_name(self) -> str:
        name = with_producer(self.wine, self.producer)[:LONGEST_WINE_NAME]
        name = full_name(name, self.vintage, vintage_unknown=self.vintage_unknown)
        return f"{name} ({format_size(self.size_ml)})"

    @property
    def product_id(self) -> str:
        """Leaves out an ID that we made up for a price list without IDs."""
        return "" if is_derived(self.source_id) else self.source_id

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
    card: str,
    after: str,
    token: str,
    now: datetime,
) -> Purchase:
    """Reserves the bottles and publishes the command to charge them.

    The buyer has confirmed `total`, `ship_to` and `card`, which is the provider's ID. `after` is the reference of their
    open order of this wine, if they have seen it and want another.

    Returns the existing purchase if the form with this token was sent before. Raises StockItem.DoesNotExist,
    BuyRefusedError, and IntegrityError if the buyer is being erased.

    It takes four round trips: lock the item, look for an open order, write the purchase with its command, commit.
    """
    if not TOKEN.fullmatch(token):
        raise BuyRefusedError(labels.BAD_TOKEN)
    with transaction.atomic():
        lookup = _lock_item(item_id=item_id, buyer_id=buyer.pk, token=token, now=now)
        if lookup.existing_purchase_id is not None:
            return Purchase.objects.get(pk=lookup.existing_purchase_id)
        open_order = find_open_order(user_id=buyer.pk, item_id=item_id)
        if open_order and open_order.reference != after:
            raise BuyRefusedError(labels.ALREADY_ORDERED)
        _check_parties(lookup, card)
        shipping = _check(lookup, quantity, total, currency, ship_to)
        reference, amount = new_reference(), lookup.price * quantity + shipping
        purchase = Purchase(
            id=lookup.next_purchase_id,
            reference=reference,
            buyer_id=buyer.pk,
            token=token,
            item_id=item_id,
            merchant_name=lookup.merchant_name,
            wine_name=lookup.wine_name,
            size_ml=lookup.size_ml,
            product_id=lookup.product_id,
            product_title=lookup.product_title,
            quantity=quantity,
            unit_price=lookup.price,
            shipping=shipping,
            amount=amount,
            currency=lookup.currency,
            ship_to=format_address(lookup.address),
            state=PurchaseState.CHARGING,
            reserved_until=now + settings.RESERVATION_TIME,
            created_at=now,
            changed_at=now,
            customer_id=lookup.customer_id,
            method_id=lookup.method_id,
            card_label=lookup.card_label,
            return_url=order_url(reference),
        )
        if lookup.seller_account:
            purchase.seller_account, purchase.unsettled_since = lookup.seller_account, now
            purchase.commission = commission_of(amount, lookup.commission_percent, lookup.currency)
        with pipelined():
            run(RESERVE, {column: getattr(purchase, column) for column in PURCHASE_COLUMNS})
            publish([purchase_command(purchase.pk, CHARGE_PURCHASE)])
        purchase._state.adding = False
    return purchase


def _lock_item(*, item_id: int, buyer_id: int, token: str, now: datetime) -> StockLookup:
    """Locks the buyer's orders and a stock item until the transaction ends. Raises StockItem.DoesNotExist."""
    values = {
        "item": item_id,
        "buyer": buyer_id,
        "token": token,
        "now": now,
        "since": now - timedelta(days=1),
        "reserves": sorted(state.value for state in RESERVES),
        "undone": sorted(state.value for state in UNDONE),
        "sold_out": labels.GONE_MEANWHILE,  # the shop's failures do not count against the buyer
    }
    with pipelined(), by_index():
        run(LOCK_BUYER, values)
        run(LOCK_ITEM, values)
        cursor = run(READ_ORDER, values)
    row = cursor.fetchone()
    if row is None:
        raise StockItem.DoesNotExist
    return StockLookup(*row)


def _check_parties(lookup: StockLookup, card: str) -> None:
    """Checks that the merchant can sell, and that the buyer can pay with this card. Raises BuyRefusedError."""
    if settings.PAYMENTS is None:
        raise BuyRefusedError(labels.NO_PAYMENTS)
    if not lookup.has_seller:
        raise BuyRefusedError(labels.NO_SELLER.format(shop=lookup.merchant_name))
    if not lookup.is_email_confirmed:
        raise BuyRefusedError(labels.EMAIL_UNCONFIRMED)
    if not lookup.method_id:
        raise BuyRefusedError(labels.NO_CARD)
    if card != lookup.method_id:
        raise BuyRefusedError(labels.CARD_CHANGED)


def _check(lookup: StockLookup, quantity: int, total: Decimal, currency: str, ship_to: str) -> Decimal:
    """Checks that the order can be placed, and returns the shipping cost. Raises BuyRefusedError."""
    if lookup.is_retired:
        raise BuyRefusedError(labels.WINE_RETIRED)
    if not 1 <= quantity <= settings.PURCHASE_MAX_BOTTLES:
        raise BuyRefusedError(labels.BAD_QUANTITY.format(maximum=settings.PURCHASE_MAX_BOTTLES))
    if not lookup.address or find_missing_parts(lookup.address):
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
    _check_limits(lookup)
    return shipping


def _check_limits(lookup: StockLookup) -> None:
    if lookup.open_purchases >= settings.PURCHASES_AT_ONCE:
        raise BuyRefusedError(labels.TOO_MANY_UNPAID)
    if lookup.purchases_today >= settings.PURCHASES_PER_DAY:
        raise BuyRefusedError(labels.TOO_MANY_TODAY)
    if lookup.undone_today >= settings.UNDONE_PURCHASES_PER_DAY:
        raise BuyRefusedError(labels.TOO_MANY_UNDONE)


def save_address(*, buyer: Any, address: Mapping[str, str]) -> None:
    """Saves the delivery address for a user's future purchases. Existing purchases keep theirs."""
    get_user_model().objects.filter(pk=buyer.pk).update(delivery_address=dict(address))


def cancel_order(*, buyer: Any, purchase_id: int, now: datetime) -> bool:
    """Cancels a purchase for its buyer until it is shipped. Money that was charged is refunded.

    Returns False if the merchant has the order, and may have shipped it: then we hold it, and ask them. Repeating it
    changes nothing. Raises Purchase.DoesNotExist, also for another person's, and PurchaseRefusedError.
    """
    with transaction.atomic():
        purchase = _lock_purchase(pk=purchase_id, buyer_id=buyer.pk)
        if purchase.is_canceled:
            return True
        if purchase.awaits_cancellation:
            return False
        if purchase.is_in_doubt:
            raise PurchaseRefusedError(labels.NOT_CHECKED_YET)
        was_emailed = purchase.mails.filter(kind=PurchaseMail.Kind.SOLD, state=PurchaseMail.State.SENT).exists()
        if was_emailed and purchase.awaits_merchant:
            _request_cancellation(purchase, now)
            return False
        apply([StepResult(purchase_id, Event.COMPENSATE, detail="The buyer cancelled the order.")], now=now)
    return True


def _request_cancellation(purchase: Purchase, now: datetime) -> None:
    purchase.cancel_requested_at = now
    purchase.save(update_fields=["cancel_requested_at"])
    _log(purchase, Entry.Kind.CANCELLATION_REQUESTED, "", now)
    queue_new_email(purchase.pk, PurchaseMail.Kind.REQUESTED, now=now)


def accept_cancellation(*, reference: str, now: datetime) -> None:
    """Refunds an order that its buyer wants to cancel, since the merchant says that nothing was shipped.

    Any other purchase stays as it is. Raises Purchase.DoesNotExist.
    """
    with transaction.atomic():
        purchase = _lock_purchase(reference=reference)
        if purchase.awaits_merchant and purchase.awaits_cancellation:
            detail = "Nothing was shipped."
            apply([StepResult(purchase.pk, Event.COMPENSATE, detail=detail, by=Entry.BY_MERCHANT)], now=now)


def decline_order(*, reference: str, now: datetime) -> None:
    """Refunds an order that its merchant cannot deliver.

    Purchases that are cancelled, shipped or wait for the provider stay as they are. Raises Purchase.DoesNotExist.
    """
    with transaction.atomic():
        purchase = _lock_purchase(reference=reference)
        if purchase.awaits_merchant:
            _cancel_undeliverable(purchase, "", now, by=Entry.BY_MERCHANT)


def _cancel_undeliverable(purchase: Purchase, detail: str, now: datetime, by: str) -> None:
    """Cancels a sale, and ends the sales of its wine until the merchant has a new count."""
    item = StockItem.objects.select_for_update(no_key=True).get(pk=purchase.item_id)
    sell_out(item, now=now)
    item.save(update_fields=["on_hand", "missing", "changed_at"])
    _log(purchase, Entry.Kind.UNDELIVERABLE, "", now, by=by)
    apply([StepResult(purchase.pk, Event.COMPENSATE, detail=detail, by=by, is_undeliverable=True)], now=now)


class NotShippedError(Exception):
    """The merchant has not confirmed shipping, so the buyer has to be asked whether the order really has arrived."""


def confirm_arrival(*, buyer: Any, purchase_id: int, is_sure: bool, now: datetime) -> Purchase | None:
    """Records that a purchase has arrived. Returns None if that was already recorded, or if it is not paid.

    Raises Purchase.DoesNotExist, also for another person's, and NotShippedError unless the buyer `is_sure`.
    """
    with transaction.atomic():
        purchase = _lock_purchase(pk=purchase_id, buyer_id=buyer.pk)
        if not purchase.is_bought or purchase.arrived_at is not None:
            return None
        if purchase.is_unshipped and not is_sure:
            raise NotShippedError
        purchase.arrived_at = now
        purchase.save(update_fields=["arrived_at"])
        _log(purchase, Entry.Kind.ARRIVED, "", now)
    return purchase


def undo_arrival(*, buyer: Any, purchase_id: int, now: datetime) -> None:
    """Takes back the arrival of an order that was not shipped. Any other order stays as it is.

    Raises Purchase.DoesNotExist, also for another person's.
    """
    with transaction.atomic():
        purchase = _lock_purchase(pk=purchase_id, buyer_id=buyer.pk)
        if not purchase.can_undo_arrival:
            return
        purchase.arrived_at = None
        purchase.save(update_fields=["arrived_at"])
        _log(purchase, Entry.Kind.NOT_ARRIVED, "", now)
        dropped_request = purchase.mails.filter(kind=PurchaseMail.Kind.REQUESTED, state=PurchaseMail.State.UNWANTED)
        if purchase.awaits_cancellation and dropped_request.exists():
            queue_new_email(purchase.pk, PurchaseMail.Kind.REQUESTED, now=now)


def _lock_purchase(**filters: Any) -> Purchase:
    return Purchase.objects.select_for_update(no_key=True, of=("self",)).get(**filters)


def _log(purchase: Purchase, kind: Entry.Kind, detail: str, now: datetime, by: str = "") -> None:
    Entry.objects.create(purchase=purchase, kind=kind, state=purchase.state, detail=detail, by=by, at=now)


def check_payment_now(*, purchase: Purchase) -> None:
    """Queues an immediate payment check when the buyer returns from their bank's page."""
    if purchase.state in RESERVES:
        with transaction.atomic():
            publish([purchase_command(purchase.pk, CHECK_PAYMENT)])


def confirm_shipping(*, reference: str, tracking: str, now: datetime, is_correction: bool = False) -> Purchase:
    """Records that the merchant has sent the bottles, or a corrected tracking number, and emails the buyer.

    An empty number removes the saved one only if the merchant saw that one: `is_correction`. Repeating it changes
    nothing. Purchases that are cancelled, wait for the provider or have arrived stay as they are. Raises
    Purchase.DoesNotExist.
    """
    with transaction.atomic():
        purchase = _lock_purchase(reference=reference)
        is_held = purchase.is_on_hold or purchase.is_being_checked
        if not purchase.is_bought or is_held or purchase.arrived_at is not None:
            return purchase
        if purchase.shipped_at is None:
            _ship(purchase, tracking, now)
        elif tracking != purchase.tracking and (tracking or is_correction):
            purchase.tracking = tracking
            purchase.save(update_fields=["tracking"])
            _log(purchase, Entry.Kind.TRACKING, tracking, now)
            queue_new_email(purchase.pk, PurchaseMail.Kind.TRACKING, now=now)
    return purchase


def _ship(purchase: Purchase, tracking: str, now: datetime, by: str = "") -> None:
    purchase.shipped_at, purchase.tracking = now, tracking
    purchase.save(update_fields=["shipped_at", "tracking"])
    _log(purchase, Entry.Kind.SHIPPED, tracking, now, by=by)
    queue_new_email(purchase.pk, PurchaseMail.Kind.SHIPPED, now=now)


def resume_selling(*, seller: Seller, now: datetime) -> int:
    """Ends a seller's pause, and sends the orders again that did not reach the merchant. Returns their number."""
    unsent = Purchase.objects.filter(AWAITS_SHIPPING, ORDER_UNSENT, item__merchant=seller.pk, dispute="")
    with transaction.atomic():
        purchases = lock_purchases(unsent.exclude(ship_to=""))
        for purchase in purchases:
            queue_new_email(purchase.pk, PurchaseMail.Kind.SOLD, now=now)
        Seller.objects.filter(pk=seller.pk).update(paused_because="")
    return len(purchases)


def can_intervene(purchase: Purchase, event: Event) -> bool:
    """Returns whether `intervene` would accept this event now."""
    if event is Event.COMPENSATE and purchase.unchecked_since:
        return False
    if event is Event.RESOLVE and find_mark(purchase):
        return True
    try:
        decide_for(purchase, StepResult(purchase.pk, event), in_stock=True)
    except PurchaseRefusedError:
        return False
    return True


def intervene(
    *, purchase_id: int, event: Event, by: str, note: str, now: datetime, is_undeliverable: bool = False
) -> None:
    """Resumes, compensates or resolves a purchase for an operator, and writes it to the audit log.

    `is_undeliverable`: whether a sale is cancelled because the merchant lacks the bottles. The caller checks the
    permission. Raises PurchaseRefusedError and Purchase.DoesNotExist.
    """
    if not by.strip():
        raise PurchaseRefusedError(labels.ENTER_NAME)
    if not note.strip():
        raise PurchaseRefusedError(labels.ENTER_REASON)
    with transaction.atomic():
        purchase = _lock_purchase(pk=purchase_id)
        if event is Event.COMPENSATE and purchase.unchecked_since:
            raise PurchaseRefusedError(labels.NOT_CHECKED_YET)
        if event is Event.RESOLVE and (mark := find_mark(purchase)):
            _clear_mark(purchase, mark, note[:500], now, by=by)
        elif event is Event.COMPENSATE and is_undeliverable and purchase.is_bought:
            _cancel_undeliverable(purchase, note[:500], now, by=by)
        else:
            apply([StepResult(purchase_id, event, detail=note[:500], by=by)], now=now)
        write_audit(
            by=by,
            action=f"purchase-{event.value}",
            selection=f"purchase {purchase.reference}",
            ids=[],  # of dead letters
            note=note,
            details={"purchase_id": purchase_id, "state": purchase.state},
        )


def find_mark(purchase: Purchase) -> Entry.Kind | None:
    """Returns what resolving an ended purchase would record; None if nothing about it waits for an operator."""
    if purchase.state not in ENDED or (purchase.is_bought and purchase.is_payment_unknown):
        return None
    if purchase.awaits_cancellation:
        return Entry.Kind.SHIPPED
    if select_owed_refunds().filter(purchase=purchase).exists():
        return Entry.Kind.REFUND_PAID
    if purchase.doubt and purchase.is_bought and purchase.is_unshipped:
        return Entry.Kind.CLEARED
    if purchase.unsettled_since:
        return Entry.Kind.SETTLED
    return None


def _clear_mark(purchase: Purchase, mark: Entry.Kind, note: str, now: datetime, by: str) -> None:
    if mark is Entry.Kind.SHIPPED:
        _ship(purchase, "", now, by=by)
        return
    if mark is Entry.Kind.REFUND_PAID:
        for refund in select_owed_refunds().filter(purchase=purchase):
            refund.settled_at = now
            refund.save(update_fields=["settled_at"])
            # 0.15.0 finds a paid refund by this start of its entry. Remove after 0.16.0: this note.
            _log(purchase, mark, f"{refund.provider_id}: {note}"[:500], now, by=by)
        return
    if mark is Entry.Kind.CLEARED:
        Purchase.objects.filter(pk=purchase.pk).update(doubt="")
    else:
        Purchase.objects.filter(pk=purchase.pk).update(unsettled_since=None)
    _log(purchase, mark, note, now, by=by)
