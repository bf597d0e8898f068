"""Sends the emails about a purchase to its buyer and its merchant: the handler of the subscription `purchase-mail`.

This is a purchase's last step, since it cannot be undone. An email is skipped if it no longer applies, for example
because the sale was canceled. Each attempt sends the same bytes and Message-ID. The purchase is completed when each of
its emails was sent or permanently rejected.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from jobs.email.transport import REFUSED, SENT, stable_message_id
from jobs.lib.database import by_index, pipelined, run
from jobs.messages import Message
from security.signed_links import LinkSigner
from winecellar.purchases import labels
from winecellar.purchases.models import Purchase, PurchaseMail
from winecellar.purchases.state_machine import CHARGE, Event, PurchaseState
from winecellar.purchases.transitions import StepResult, apply, lock_statement, read_rows
from winecellar.templatetags.cellar import bottle_count, in_money

Kind = PurchaseMail.Kind
STATE_OF_RESULT = {
    SENT: PurchaseMail.State.SENT,
    REFUSED: PurchaseMail.State.REFUSED,
    None: PurchaseMail.State.UNWANTED,
}
# The states of a purchase in which each email is true.
TRUE_IN = {
    Kind.BOUGHT: {PurchaseState.NOTIFYING, PurchaseState.COMPLETED},
    Kind.SOLD: {PurchaseState.NOTIFYING, PurchaseState.COMPLETED},
    Kind.REFUNDED: {PurchaseState.REFUNDED},
    Kind.SHIPPED: {PurchaseState.NOTIFYING, PurchaseState.COMPLETED},
    Kind.TRACKING: {PurchaseState.NOTIFYING, PurchaseState.COMPLETED},
    Kind.CANCELED: {
        PurchaseState.REFUNDING,
        PurchaseState.REFUNDED,
        PurchaseState.REFUND_UNCLEAR,
        PurchaseState.RESOLVED,
    },
}
TO_MERCHANT = (Kind.SOLD, Kind.CANCELED)
# Signs the link in the merchant's email. It has no timestamp, so that each attempt has the same bytes.
SIGNER = LinkSigner("purchases.shipping")
READ_QUEUED = """
SELECT email.id, email.kind, purchase.id, purchase.reference, purchase.state, purchase.merchant_name,
    purchase.wine_name, purchase.quantity, purchase.unit_price, purchase.amount, purchase.currency, purchase.card_label,
    coalesce(buyer.email, ''), coalesce(seller.orders_to, ''),
    coalesce(buyer.email, purchase.buyer_email), purchase.shipping, purchase.ship_to,
    purchase.tracking
FROM purchases_purchasemail email
JOIN purchases_purchase purchase ON purchase.id = email.purchase_id
JOIN purchases_stockitem item ON item.id = purchase.item_id
LEFT JOIN purchases_seller seller ON seller.merchant_id = item.merchant_id
LEFT JOIN accounts_user buyer ON buyer.id = purchase.buyer_id
WHERE email.id = ANY(%s) AND email.state = 'queued'
"""
# Locks the purchases first, as all writers do. So of two workers that finish a purchase's last two emails at the same
# time, the second one sees the first one's.
LOCK_PURCHASES = lock_statement(Purchase, "ARRAY(SELECT purchase_id FROM purchases_purchasemail WHERE id = ANY(%s))")
SAVE_STATES = """
UPDATE purchases_purchasemail SET state = new.state, settled_at = %s
FROM unnest(%s::bigint[], %s::text[]) AS new (id, state)
WHERE purchases_purchasemail.id = new.id AND purchases_purchasemail.state = 'queued'
"""
READ_UNFINISHED = """
SELECT purchase_id FROM purchases_purchasemail
WHERE purchase_id = ANY(ARRAY(SELECT purchase_id FROM purchases_purchasemail WHERE id = ANY(%s))) AND state = 'queued'
"""


@dataclass(frozen=True)
class PurchaseEmail:
    """A queued email with its purchase. An address is empty if the account was erased or the merchant has none."""

    id: int
    kind: str
    purchase_id: int
    reference: str
    state: str
    merchant_name: str
    wine_name: str
    quantity: int
    unit_price: Decimal
    amount: Decimal
    currency: str
    card_label: str
    buyer_email: str
    merchant_email: str
    buyer_contact: str = ""  # the buyer's address for the merchant, even after the buyer erased their account
    shipping: Decimal = Decimal(0)
    ship_to: str = ""
    tracking: str = ""


def check(message: Message) -> None:
    """Raises PermanentError for a command without an email's id."""
    message.number("purchase_mail_id")


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command; None if it was already sent, is no longer true, or has no recipient."""
    ids = [message.number("purchase_mail_id") for message in messages]
    with pipelined(), by_index():
        cursor = run(READ_QUEUED, [ids])
    emails = {row[0]: PurchaseEmail(*row) for row in cursor.fetchall()}
    return [compose(emails[pk]) if pk in emails else None for pk in ids]


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Saves the result of each email, and completes the purchases that have no other email to send."""
    now = timezone.now()
    states = {message.number("purchase_mail_id"): STATE_OF_RESULT[result].value for message, result in results}
    ids = list(states)
    with pipelined(), by_index():
        locked = run(LOCK_PURCHASES, [ids])
        run(SAVE_STATES, [now, ids, list(states.values())])
        unfinished = run(READ_UNFINISHED, [ids])
    unfinished_ids = {pk for (pk,) in unfinished.fetchall()}
    purchases = [
        row
        for row in read_rows(Purchase, locked)
        if row.state == PurchaseState.NOTIFYING and row.pk not in unfinished_ids
    ]
    apply([StepResult(row.pk, Event.NOTIFIED) for row in purchases], now=now, rows=purchases)


def compose(email: PurchaseEmail) -> EmailMultiAlternatives | None:
    """Returns the same bytes each time, since the email provider compares them for a repeated idempotency key."""
    kind = Kind(email.kind)
    to = email.merchant_email if kind in TO_MERCHANT else email.buyer_email
    if not to or email.state not in TRUE_IN[kind]:
        return None
    bottles = bottle_count(email.quantity)
    total = in_money(email.amount, email.currency)
    context: dict[str, Any] = {
        "kind": kind.value,
        "purchase": email,
        "bottles": bottles,
        "unit": in_money(email.unit_price, email.currency),
        "shipping": in_money(email.shipping, email.currency) if email.shipping else "",
        "total": total,
        "residue": CHARGE.residue,
        "url": settings.SITE_URL + reverse("purchase", args=[email.purchase_id]),
        "ship_url": settings.SITE_URL + reverse("ship-order", args=[SIGNER.sign(email.reference)]),
        "buyer": email.buyer_contact or email.buyer_email or labels.ERASED_BUYER,
    }
    # There is an email for each corrected tracking number.
    name = f"{email.reference}-{email.id}" if kind is Kind.TRACKING else email.reference
    wine = " ".join(email.wine_name.split())  # a line break would end the header
    subject = labels.EMAIL_SUBJECTS[kind].format(bottles=bottles, wine=wine, total=total)
    message = EmailMultiAlternatives(
        subject=subject[: settings.MAIL_SUBJECT_LONGEST],
        body=render_to_string(f"purchases/mail/{kind.value}.txt", context),
        from_email=settings.MAIL_FROM,
        to=[to],
        headers={
            "Message-ID": stable_message_id(f"{name}-{kind.value}"),
            "Auto-Submitted": "auto-generated",
        },
    )
    message.attach_alternative(render_to_string("purchases/mail/purchase.html", context), "text/html")
    return message
