"""Applies results to purchases: the only code that changes purchases in progress.

It writes states, stock, money, log entries, emails and the next commands together in the caller's transaction, as
state_machine.py decides. A repeated result has no further effect. It locks the purchases in the order of their ids,
then their stock items in the same order. Never call it while waiting for the payment provider.

The statements use indexes only (see jobs.lib.database.by_index), so the server may keep their plans.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable, Sequence, Set
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from typing import Any, TypeVar

import structlog
from django.conf import settings
from django.db.backends.utils import CursorWrapper
from django.db.models import Model, QuerySet

from jobs.lib.database import by_index, pipelined, run
from jobs.messages import Message, NewMessage, dumps
from jobs.outbox import follow_up, publish
from winecellar.purchases import books, labels
from winecellar.purchases.events import (
    RECONCILE_PAYMENT,
    SEND_CANCELLATION_EMAIL,
    SEND_DELIVERY_EMAIL,
    SEND_PAYMENT_EMAIL,
    SEND_PURCHASE_EMAIL,
    SEND_REFUND_EMAIL,
)
from winecellar.purchases.models import Entry, Purchase, PurchaseMail, Seller, StockItem
from winecellar.purchases.payments.status import Charge, PaymentStatus
from winecellar.purchases.state_machine import (
    DISPUTE_EVENTS,
    OPERATOR_EVENTS,
    RESERVES,
    SOLD,
    DisputeState,
    EmailSet,
    Event,
    PurchaseState,
    StockChange,
    Transition,
    decide,
)
from winecellar.purchases.stock import move_bottles

log = structlog.get_logger(__name__)
Row = TypeVar("Row", bound=Model)
EMAILS = {
    EmailSet.NONE: (),
    EmailSet.SALE: (PurchaseMail.Kind.BOUGHT, PurchaseMail.Kind.SOLD),
    EmailSet.REFUND: (PurchaseMail.Kind.REFUNDED,),
    EmailSet.CANCELLATION: (PurchaseMail.Kind.CANCELED,),
    EmailSet.REFUND_BEFORE_SHIPPING: (PurchaseMail.Kind.REFUNDED, PurchaseMail.Kind.CANCELED),
    EmailSet.REFUND_AFTER_SHIPPING: (PurchaseMail.Kind.REFUNDED, PurchaseMail.Kind.REPAID),
    EmailSet.FAILURE: (PurchaseMail.Kind.FAILED,),
    EmailSet.HOLD: (PurchaseMail.Kind.HELD,),
    EmailSet.END_OF_HOLD: (PurchaseMail.Kind.RESUMED,),
    EmailSet.CHARGEBACK: (PurchaseMail.Kind.CHARGEBACK,),
}
# A purchase can have several of each of these emails.
REPEATED = {
    PurchaseMail.Kind.CREDITED,
    PurchaseMail.Kind.REFUNDED,
    PurchaseMail.Kind.UNREFUNDED,
    PurchaseMail.Kind.HELD,
    PurchaseMail.Kind.RESUMED,
}
# A refund in these states leads to no other state, and so needs an email of its own.
AFTER_FAILED_REFUND = {PurchaseState.REFUND_UNCLEAR, PurchaseState.RESOLVED}
# In these states the stock no longer changes.
STOCK_SETTLED = {
    PurchaseState.NOTIFYING,
    PurchaseState.COMPLETED,
    PurchaseState.REFUNDING,
    PurchaseState.REFUNDED,
    PurchaseState.REFUND_UNCLEAR,
    PurchaseState.RESOLVED,
}


def lock_statement(model: type[Model], ids: str) -> str:
    """Returns the statement that locks and reads rows, for `read_rows`. `ids`: SQL for an array of their ids."""
    columns = ", ".join(str(field.column) for field in model._meta.concrete_fields)
    return f"SELECT {columns} FROM {model._meta.db_table} WHERE id = ANY({ids}) ORDER BY id FOR NO KEY UPDATE"  # noqa: S608


def read_rows(model: type[Row], cursor: CursorWrapper) -> list[Row]:
    columns = [field.attname for field in model._meta.concrete_fields]
    return [model.from_db(cursor.db.alias, columns, row) for row in cursor.fetchall()]


def to_records(rows: Iterable[Model], columns: Sequence[str]) -> list[dict[str, Any]]:
    """Returns these columns of each row, for jsonb_to_recordset."""
    return [{name: getattr(row, name) for name in columns} for row in rows]


LOCK_PURCHASES = lock_statement(Purchase, "%s")
LOCK_STOCK = lock_statement(
    StockItem,
    "ARRAY(SELECT item_id FROM purchases_purchase"
    " WHERE id = ANY(%s) AND (state <> ALL(%s) OR canceled_at IS NOT NULL))",
)
PURCHASE_COLUMNS = (
    "id",
    "state",
    "changed_at",
    "asked_at",
    "intent_id",
    "reason",
    "bank_url",
    "dispute",
    "unsettled_since",
    "unchecked_since",
    "is_payment_unknown",
)
STOCK_COLUMNS = ("id", "on_hand", "reserved", "missing", "changed_at")
# Writes all tables at once: with the ORM, a statement for each table took most of a worker's time. Money that was
# already recorded only gets its fee, which may be known later. Emails that already exist are returned with their ids;
# emails.py does not send one again. One that was dropped as untrue is queued again.
SAVE = """
WITH purchase AS (
    UPDATE purchases_purchase SET state = new.state, changed_at = new.changed_at, asked_at = new.asked_at,
        intent_id = new.intent_id, reason = new.reason, bank_url = new.bank_url,
        dispute = new.dispute, unsettled_since = new.unsettled_since, unchecked_since = new.unchecked_since,
        is_payment_unknown = new.is_payment_unknown
    FROM jsonb_to_recordset(%(purchases)s::jsonb) AS new
        (id bigint, state text, changed_at timestamptz, asked_at timestamptz, intent_id text, reason text,
         bank_url text, dispute text, unsettled_since timestamptz,
         unchecked_since timestamptz, is_payment_unknown boolean)
    WHERE purchases_purchase.id = new.id
),
stock AS (
    UPDATE purchases_stockitem
    SET on_hand = new.on_hand, reserved = new.reserved, missing = new.missing, changed_at = new.changed_at
    FROM jsonb_to_recordset(%(stock)s::jsonb)
        AS new (id bigint, on_hand bigint, reserved bigint, missing bigint, changed_at timestamptz)
    WHERE purchases_stockitem.id = new.id
),
entry AS (
    INSERT INTO purchases_entry (purchase_id, kind, event, came_from, state, says, by, at)
    SELECT new.purchase, new.kind, new.event, new.came_from, new.state, new.detail, new.by, %(now)s
    FROM ROWS FROM (
        jsonb_to_recordset(%(entries)s::jsonb)
            AS (purchase bigint, kind text, event text, came_from text, state text, detail text, by text)
    ) WITH ORDINALITY AS new (purchase, kind, event, came_from, state, detail, by, position)
    ORDER BY new.position
),
money AS (
    INSERT INTO purchases_money (purchase_id, kind, amount, currency, provider_id, fee, at)
    SELECT new.purchase, new.kind, new.amount, new.currency, new.provider_id, new.fee, %(now)s
    FROM jsonb_to_recordset(%(money)s::jsonb)
        AS new (purchase bigint, kind text, amount numeric, currency text, provider_id text, fee numeric)
    ON CONFLICT (purchase_id, kind, provider_id) DO UPDATE SET fee = EXCLUDED.fee
        WHERE purchases_money.fee IS NULL AND EXCLUDED.fee IS NOT NULL
)
INSERT INTO purchases_purchasemail AS email (purchase_id, kind, state, created_at)
SELECT new.purchase, new.kind, 'queued', %(now)s
FROM jsonb_to_recordset(%(emails)s::jsonb) AS new (purchase bigint, kind text)
ON CONFLICT (purchase_id, kind) DO UPDATE SET
    state = CASE email.state WHEN 'unwanted' THEN 'queued' ELSE email.state END,
    settled_at = CASE WHEN email.state <> 'unwanted' THEN email.settled_at END
RETURNING id, purchase_id, kind
"""


@dataclass(frozen=True)
class StepResult:
    """An event of a purchase. `status`: the provider's answer, if there is one. `detail`: evidence for the log.

    `by`: the operator who decided. `cause`: the message that led to it, for the event history. `is_undeliverable`:
    whether a sale is cancelled because the merchant lacks its bottles.
    """

    purchase_id: int
    event: Event
    status: PaymentStatus | None = None
    detail: str = ""
    by: str = ""
    cause: Message | None = None
    is_undeliverable: bool = False

    @property
    def may_return_bottles(self) -> bool:
        """Returns whether it may undo a sale, as a person's decision, a refund and a lost dispute can."""
        return self.event in OPERATOR_EVENTS or bool(self.status and (self.status.refunds or self.status.disputes))


def lock_purchases(purchases: QuerySet[Purchase], *, limit: int | None = None, skip: bool = False) -> list[Purchase]:
    """Locks purchases in the order of their ids. `skip`: leaves out those that others have locked."""
    return list(purchases.select_for_update(no_key=True, of=("self",), skip_locked=skip).order_by("pk")[:limit])


def purchase_command(purchase_id: int, name: str, cause: Message | None = None) -> NewMessage:
    body = {"purchase_id": purchase_id}
    return NewMessage(name, f"purchase:{purchase_id}", body, attributes=_attributes(cause))


def email_command(purchase_id: int, email_id: int, kind: str, cause: Message | None = None) -> NewMessage:
    name = SEND_PURCHASE_EMAIL
    if kind in PurchaseMail.ABOUT_DELIVERY:
        name = SEND_DELIVERY_EMAIL
    elif kind in PurchaseMail.ABOUT_PAYMENT:
        name = SEND_PAYMENT_EMAIL
    elif kind == PurchaseMail.Kind.REPAID:
        name = SEND_REFUND_EMAIL
    elif kind in PurchaseMail.ABOUT_CANCELLATION:
        name = SEND_CANCELLATION_EMAIL
    return NewMessage(name, f"purchase:{purchase_id}", {"purchase_mail_id": email_id}, attributes=_attributes(cause))


def queue_new_email(purchase_id: int, kind: str, *, now: datetime, cause: Message | None = None) -> None:
    """Queues an email in place of an earlier one of its kind, which may be on its way. Lock the purchase first."""
    PurchaseMail.objects.filter(purchase=purchase_id, kind=kind).delete()
    email = PurchaseMail.objects.create(purchase_id=purchase_id, kind=kind, nonce=secrets.token_hex(8), created_at=now)
    publish([email_command(purchase_id, email.pk, kind, cause)])


def pause_seller(purchase: Purchase, reason: str) -> None:
    """Stops the sales of a purchase's merchant until an operator has seen the reason."""
    Seller.objects.filter(merchant__stock=purchase.item_id).update(paused_because=reason[:200])


def _attributes(cause: Message | None) -> dict[str, str]:
    return follow_up(cause.attributes, caused_by=cause.event_id) if cause else {}


def apply(results: Sequence[StepResult], *, now: datetime, rows: Sequence[Purchase] | None = None) -> None:
    """Decides and saves the transition for each result. `rows`: the purchases, if the caller has locked them already.

    Raises PurchaseRefusedError, and changes nothing, if an operator requested an action that the state does not allow.
    """
    if not results:
        return
    may_return = any(each.may_return_bottles for each in results)
    locked, stock = _lock(sorted({each.purchase_id for each in results}), rows, set() if may_return else STOCK_SETTLED)
    purchases, items = {row.pk: row for row in locked}, {row.pk: row for row in stock}
    changes = _Changes(now)
    for result in results:
        purchase = purchases[result.purchase_id]
        item = items.get(purchase.item_id)
        if (status := result.status) and status.disputes:
            if not books.save_disputes(purchase, status.disputes):  # a later answer is recorded already
                _step(purchase, item, replace(result, event=Event.CHECKED), changes)
                continue
            if status.dispute != purchase.dispute:
                _step(purchase, item, replace(result, event=DISPUTE_EVENTS[status.dispute], status=None), changes)
                purchase.dispute = status.dispute
        _step(purchase, item, result, changes)
    changes.save(purchases.values(), items.values())


def decide_for(purchase: Purchase, result: StepResult, *, in_stock: bool) -> Transition:
    """Returns the transition that a result would cause, and changes nothing. Raises PurchaseRefusedError."""
    return decide(
        PurchaseState(purchase.state),
        result.event,
        in_stock=in_stock,
        is_unshipped=purchase.is_unshipped,
        is_canceled=purchase.canceled_at is not None,
        is_refund_pending=result.status is not None and result.status.is_refund_pending,
        is_payment_unknown=purchase.is_payment_unknown,
        is_undeliverable=result.is_undeliverable,
        dispute=DisputeState(purchase.dispute),
    )


def _step(purchase: Purchase, item: StockItem | None, result: StepResult, changes: _Changes) -> None:
    in_stock = item is not None and purchase.quantity <= (item.actual if purchase.state in RESERVES else item.free)
    transition = decide_for(purchase, result, in_stock=in_stock)
    changes.add(purchase, result, transition)
    if item is not None:
        move_bottles(item, purchase.quantity, transition.bottles, now=changes.now)
    purchase.state = transition.state


def _explain_failure(purchase: Purchase, result: StepResult, transition: Transition) -> str:
    """Returns why an order fails with this transition, for its buyer. The provider's reason takes its place."""
    is_money_gone = bool(purchase.dispute) or (result.status is not None and result.status.is_refund_pending)
    if is_money_gone:
        return ""
    return labels.FAILURE_REASONS.get((PurchaseState(purchase.state), transition.state), "")


def _lock(
    ids: list[int], rows: Sequence[Purchase] | None, settled: Set[PurchaseState]
) -> tuple[Sequence[Purchase], Sequence[StockItem]]:
    """Locks the purchases, then the stock items of those whose bottles may still move."""
    if rows is not None and all(row.state in settled and row.canceled_at is None for row in rows):
        return rows, []
    with pipelined(), by_index():
        purchases = run(LOCK_PURCHASES, [ids])
        stock = run(LOCK_STOCK, [ids, [state.value for state in settled]])
    return read_rows(Purchase, purchases), read_rows(StockItem, stock)


class _Changes:
    """Collects the rows and messages of one transaction, to write them at once."""

    def __init__(self, now: datetime) -> None:
        self.now = now
        self.entries: list[dict[str, Any]] = []
        self.money: dict[tuple[int, str, str], dict[str, Any]] = {}  # by identity: two answers may report the same
        self.emails: dict[tuple[int, PurchaseMail.Kind], None] = {}  # an ordered set
        self.commands: list[NewMessage] = []
        self.delayed_commands: list[NewMessage] = []
        self.causes: dict[int, Message | None] = {}  # by purchase
        self.has_stock_changes = False

    def add(self, purchase: Purchase, result: StepResult, transition: Transition) -> None:
        is_changed = transition.state != purchase.state
        if result.event is Event.NO_ANSWER:
            kind = Entry.Kind.LOST
        elif result.event in DISPUTE_EVENTS.values():
            kind = Entry.Kind.DISPUTE
        else:
            kind = Entry.Kind.CHANGED if is_changed else Entry.Kind.ANSWERED
        self.entries.append(
            {
                "purchase": purchase.pk,
                "kind": kind.value,
                "event": result.event.value,
                "came_from": purchase.state if is_changed else "",
                "state": transition.state.value,
                "detail": result.detail,
                "by": result.by,
            }
        )
        if is_changed:
            log.info("purchase.changed", purchase=purchase.pk, by=result.event.value, state=transition.state.value)
        if is_changed or (kind is Entry.Kind.DISPUTE and transition.command):  # the time for a refund begins again
            purchase.changed_at = self.now
        if transition.state is PurchaseState.RESOLVED and purchase.is_payment_unknown:
            purchase.unsettled_since = purchase.unchecked_since = None
        purchase.reason = purchase.reason or _explain_failure(purchase, result, transition)
        if result.status is not None:
            self._add_refund_emails(purchase, result.event, result.status, transition.state)
            self._add_status(purchase, result.status, transition.state)
            self._compare_transfer(purchase, result, result.status, transition.state)
        self.has_stock_changes |= transition.bottles is not StockChange.KEEP
        self.emails |= {(purchase.pk, email): None for email in EMAILS[transition.emails]}
        self.causes[purchase.pk] = result.cause
        if transition.command:
            command = purchase_command(purchase.pk, transition.command, result.cause)
            (self.delayed_commands if transition.later else self.commands).append(command)

    def _add_refund_emails(self, purchase: Purchase, event: Event, status: PaymentStatus, state: PurchaseState) -> None:
        """Tells the buyer of a refund that does not end the purchase, and of one that has failed."""
        stays_sold = purchase.is_bought and state in SOLD
        if (stays_sold or state in AFTER_FAILED_REFUND) and books.has_new_refund(purchase, status):
            self.emails[purchase.pk, PurchaseMail.Kind.CREDITED] = None
        has_failed = event is Event.REFUND_FAILED and state != purchase.state
        if has_failed or books.has_newly_returned_refund(purchase, status):
            self.emails[purchase.pk, PurchaseMail.Kind.UNREFUNDED] = None

    def _add_status(self, purchase: Purchase, status: PaymentStatus, state: PurchaseState) -> None:
        if status.bank_url and not purchase.bank_url and state in RESERVES:
            self.emails[purchase.pk, PurchaseMail.Kind.CONFIRM] = None
        if status.seller_error and status.charge is Charge.CANCELLED:
            pause_seller(purchase, labels.ACCOUNT_REFUSED.format(error=status.seller_error))
        purchase.asked_at = None
        purchase.is_payment_unknown = status.charge is Charge.UNKNOWN
        stays_held = purchase.is_payment_unknown and state in SOLD and purchase.is_unshipped
        purchase.unchecked_since = (purchase.unchecked_since or self.now) if stays_held else None
        purchase.intent_id = status.intent_id or purchase.intent_id
        purchase.reason = (status.reason or purchase.reason)[:200]
        purchase.bank_url = status.bank_url
        for each in books.movements(purchase, status):
            self.money[purchase.pk, each.kind, each.provider_id] = {"purchase": purchase.pk, **asdict(each)}

    def _compare_transfer(
        self, purchase: Purchase, result: StepResult, status: PaymentStatus, state: PurchaseState
    ) -> None:
        """Notes whether the merchant holds their share, and has an excess taken back."""
        if not purchase.seller_account or not (status.taken or state is PurchaseState.RELEASED):
            return
        is_short = state in SOLD and bool(status.left) and (status.transfer is None or status.excess_units < 0)
        is_settled = not is_short and status.excess_units <= 0
        purchase.unsettled_since = None if is_settled else purchase.unsettled_since or self.now
        # If reconciling has just failed, the scheduled job tries again.
        if status.excess_units > 0 and not (result.cause and result.cause.type == RECONCILE_PAYMENT):
            self.commands.append(purchase_command(purchase.pk, RECONCILE_PAYMENT, result.cause))

    def save(self, purchases: Iterable[Purchase], items: Iterable[StockItem]) -> None:
        tables = {
            "purchases": to_records(purchases, PURCHASE_COLUMNS),
            "stock": to_records(items, STOCK_COLUMNS) if self.has_stock_changes else [],
            "entries": self.entries,
            "money": list(self.money.values()),
            "emails": [{"purchase": pk, "kind": kind.value} for pk, kind in self.emails if kind not in REPEATED],
        }
        with pipelined(), by_index():
            saved = run(SAVE, {"now": self.now, **{table: dumps(rows) for table, rows in tables.items()}})
        self.commands += [
            email_command(purchase_id, email_id, kind, self.causes[purchase_id])
            for email_id, purchase_id, kind in saved.fetchall()
        ]
        publish(self.commands)
        publish(self.delayed_commands, delay=settings.PAYMENT_POLL_INTERVAL)
        for purchase_id, kind in self.emails:
            if kind in REPEATED:
                queue_new_email(purchase_id, kind, now=self.now, cause=self.causes[purchase_id])
