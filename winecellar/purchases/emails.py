"""Sends the emails about a purchase to its buyer and its merchant: the handler of the subscription `purchase-mail`.

This is a purchase's last step, since it cannot be undone. An email is skipped if it no longer applies, for example
because the sale was cancelled. Each attempt sends the same bytes and Message-ID. The purchase is completed when each of
its emails was sent or permanently rejected.

A merchant must not get an order after its cancellation. So the cancellation is skipped while the order's email is
queued, and is queued again once that is settled.
"""

from __future__ import annotations

from collections.abc import Sequence, Set
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.db.models import Exists, F, OuterRef, QuerySet, Subquery, Sum
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from alerts.eligibility import with_owner
from jobs.email.assembly import assemble_email
from jobs.email.message_ids import stable_message_id
from jobs.email.transport import REFUSED, SENT
from jobs.lib.database import by_index, pipelined, run
from jobs.lib.plurals import count_of
from jobs.messages import Message
from pricing.regions.formats import choose_region, written_for
from security.signed_links import LinkSigner
from winecellar.purchases import labels
from winecellar.purchases.models import Entry, Money, Purchase, PurchaseMail, order_url
from winecellar.purchases.state_machine import CHARGE, RESERVES, SOLD, DisputeState, Event, PurchaseState
from winecellar.purchases.transitions import StepResult, apply, lock_statement, pause_seller, queue_new_email, read_rows
from winecellar.templatetags.cellar import bottle_count, in_money

Kind = PurchaseMail.Kind
STATE_OF_RESULT = {
    SENT: PurchaseMail.State.SENT,
    REFUSED: PurchaseMail.State.REFUSED,
    None: PurchaseMail.State.UNWANTED,
}
AFTER_SALE = {PurchaseState.REFUNDING, PurchaseState.REFUNDED, PurchaseState.REFUND_UNCLEAR, PurchaseState.RESOLVED}
# The states of a purchase in which each email is true.
TRUE_IN: dict[Kind, Set[PurchaseState]] = {
    **dict.fromkeys((Kind.BOUGHT, Kind.SOLD, Kind.SHIPPED, Kind.TRACKING, Kind.HELD, Kind.RESUMED), SOLD),
    Kind.REQUESTED: SOLD,
    Kind.UNREFUNDED: SOLD | {PurchaseState.REFUND_UNCLEAR},
    Kind.CONFIRM: RESERVES,
    Kind.FAILED: {PurchaseState.RELEASED},
    Kind.CREDITED: set(PurchaseState) - {PurchaseState.REFUNDED},  # which has an email of its own
    Kind.CHARGEBACK: set(PurchaseState),
    Kind.REFUNDED: {PurchaseState.REFUNDED},
    Kind.CANCELED: AFTER_SALE,
    Kind.REPAID: AFTER_SALE,
}
TRUE_IN_DISPUTE = {Kind.HELD: DisputeState.OPEN, Kind.RESUMED: DisputeState.NONE, Kind.CHARGEBACK: DisputeState.LOST}
TO_MERCHANT = (Kind.SOLD, Kind.CANCELED, Kind.HELD, Kind.RESUMED, Kind.CHARGEBACK, Kind.REPAID, Kind.REQUESTED)
# Signs the link in the merchant's email. It has no timestamp, so that each attempt has the same bytes.
SIGNER = LinkSigner("purchases.shipping")
# Locks the purchases first, as all writers do. So of two workers that finish a purchase's last two emails at the same
# time, the second one sees the first one's.
LOCK_PURCHASES = lock_statement(Purchase, "ARRAY(SELECT purchase_id FROM purchases_purchasemail WHERE id = ANY(%s))")
SAVE_STATES = """
UPDATE purchases_purchasemail SET state = new.state, settled_at = %s
FROM unnest(%s::bigint[], %s::text[]) AS new (id, state)
WHERE purchases_purchasemail.id = new.id AND purchases_purchasemail.state = 'queued'
RETURNING purchase_id, kind, purchases_purchasemail.state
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
    nonce: str = ""
    reason: str = ""
    dispute: str = ""
    is_transferred: bool = False  # whether the money goes to the merchant's connected account
    commission: Decimal = Decimal(0)
    refunded: Decimal = Decimal(0)  # all refunds that have not failed
    last_refund: Decimal = Decimal(0)  # the latest of those
    last_failed_refund: Decimal = Decimal(0)
    buyer_region: str = ""
    product_id: str = ""
    product_title: str = ""
    is_shipped: bool = False
    is_cancellation_requested: bool = False
    is_undeliverable: bool = False
    is_order_queued: bool = False  # the email that gives the merchant the order

    @property
    def refund(self) -> Decimal:
        """Returns the amount that an email about a refund reports as paid back, or as having failed."""
        left = self.amount - self.refunded
        if self.kind == Kind.UNREFUNDED:
            return self.last_failed_refund if self.state in SOLD else left
        if self.kind == Kind.REFUNDED and left > 0:  # the buyer's bank took it back
            return left
        return self.last_refund

    @property
    def is_true(self) -> bool:
        kind = Kind(self.kind)
        if kind in (Kind.CREDITED, Kind.UNREFUNDED) and self.refund <= 0:
            return False
        if kind is Kind.REQUESTED and self.is_shipped:
            return False
        if kind is Kind.CANCELED and self.is_order_queued:
            return False
        if kind is Kind.RESUMED and self.is_cancellation_requested:
            return False
        return self.state in TRUE_IN[kind] and self.dispute == TRUE_IN_DISPUTE.get(kind, self.dispute)

    @property
    def message_name(self) -> str:
        if self.nonce:
            return f"{self.reference}-{self.nonce}-{self.kind}"
        # One without a nonce may already have been sent under this name.
        return f"{self.reference}-{self.id}-tracking" if self.kind == Kind.TRACKING else f"{self.reference}-{self.kind}"


def check(message: Message) -> None:
    """Raises PermanentError for a command without an email's id."""
    message.number("purchase_mail_id")


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command; None if it was already sent, is no longer true, or has no recipient."""
    ids = [message.number("purchase_mail_id") for message in messages]
    emails = _load_queued(ids)
    return [compose(emails[pk]) if pk in emails else None for pk in ids]


def _load_queued(ids: Sequence[int]) -> dict[int, PurchaseEmail]:
    """Makes 1 query, so that a purchase's state and its refunds are of the same moment."""
    money = Money.objects.filter(purchase=OuterRef("purchase"))
    failed = money.filter(kind=Money.Kind.RETURNED)
    has_failed = Exists(failed.filter(provider_id=OuterRef("provider_id")))
    refunds = money.filter(~has_failed, kind=Money.Kind.REFUND)
    queued = PurchaseMail.objects.filter(pk__in=ids, state=PurchaseMail.State.QUEUED)
    orders = PurchaseMail.objects.filter(purchase=OuterRef("purchase"), kind=Kind.SOLD)
    mails = with_owner(queued, "purchase__buyer").annotate(
        orders_to=F("purchase__item__merchant__seller__orders_to"),
        refunded=Subquery(refunds.values("purchase").annotate(total=Sum("amount")).values("total")),
        last_refund=_sum_latest(refunds),
        last_failed_refund=_sum_latest(failed),
        is_undeliverable=Exists(Entry.objects.filter(purchase=OuterRef("purchase"), kind=Entry.Kind.UNDELIVERABLE)),
        is_order_queued=Exists(orders.filter(state=PurchaseMail.State.QUEUED)),
    )
    return {mail.pk: _describe(mail) for mail in mails}


def _sum_latest(money: QuerySet[Money]) -> Subquery:
    """Adds up the rows that were booked last, which one email reports together."""
    return Subquery(money.values("at").annotate(total=Sum("amount")).order_by("-at").values("total")[:1])


def _describe(mail: Any) -> PurchaseEmail:
    """Converts a PurchaseMail with the annotations of `_load_queued`."""
    purchase = mail.purchase
    buyer = purchase.buyer
    return PurchaseEmail(
        id=mail.pk,
        kind=mail.kind,
        nonce=mail.nonce,
        purchase_id=purchase.pk,
        reference=purchase.reference,
        state=purchase.state,
        reason=purchase.reason,
        dispute=purchase.dispute,
        merchant_name=purchase.merchant_name,
        wine_name=purchase.wine_name,
        product_id=purchase.product_id,
        product_title=purchase.product_title,
        quantity=purchase.quantity,
        unit_price=purchase.unit_price,
        shipping=purchase.shipping,
        amount=purchase.amount,
        commission=purchase.commission,
        currency=purchase.currency,
        card_label=purchase.card_label,
        ship_to=purchase.ship_to,
        tracking=purchase.tracking,
        is_shipped=purchase.is_shipped,
        is_transferred=bool(purchase.seller_account),
        is_cancellation_requested=purchase.cancel_requested_at is not None,
        is_undeliverable=mail.is_undeliverable,
        is_order_queued=mail.is_order_queued,
        refunded=mail.refunded or Decimal(0),
        last_refund=mail.last_refund or Decimal(0),
        last_failed_refund=mail.last_failed_refund or Decimal(0),
        merchant_email=mail.orders_to or "",
        buyer_email=buyer.email if buyer else "",
        buyer_contact=buyer.email if buyer else purchase.buyer_email,
        buyer_region=choose_region(buyer.region, buyer.time_zone, buyer.country) if buyer else "",
    )


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Saves the result of each email, and completes the purchases that have no other email to send."""
    now = timezone.now()
    states = {message.number("purchase_mail_id"): STATE_OF_RESULT[result].value for message, result in results}
    ids = list(states)
    with pipelined(), by_index():
        locked = run(LOCK_PURCHASES, [ids])
        saved = run(SAVE_STATES, [now, ids, list(states.values())])
        unfinished = run(READ_UNFINISHED, [ids])
    unfinished_ids = {pk for (pk,) in unfinished.fetchall()}
    settled = saved.fetchall()
    refused = {pk for pk, kind, state in settled if kind in TO_MERCHANT and state == PurchaseMail.State.REFUSED}
    with_settled_order = {pk for pk, kind, _ in settled if kind == Kind.SOLD}
    rows = read_rows(Purchase, locked)
    purchases = [row for row in rows if row.state == PurchaseState.NOTIFYING and row.pk not in unfinished_ids]
    apply([StepResult(row.pk, Event.NOTIFIED) for row in purchases], now=now, rows=purchases)
    for row in rows:
        if row.pk in with_settled_order and row.state in AFTER_SALE and row.mails.filter(kind=Kind.CANCELED).exists():
            queue_new_email(row.pk, Kind.CANCELED, now=now)
        if row.pk in refused:
            pause_seller(row, labels.ORDER_EMAIL_REFUSED.format(reference=row.reference))


def compose(email: PurchaseEmail) -> EmailMultiAlternatives | None:
    """Returns the same bytes each time, since the email provider compares them for a repeated idempotency key."""
    kind = Kind(email.kind)
    to = email.merchant_email if kind in TO_MERCHANT else email.buyer_email
    if not to or not email.is_true:
        return None
    region = "" if kind in TO_MERCHANT else email.buyer_region
    with written_for(region):
        return _compose(email, kind, to)


def _compose(email: PurchaseEmail, kind: Kind, to: str) -> EmailMultiAlternatives:
    bottles = bottle_count(email.quantity)
    total = in_money(email.amount, email.currency)
    refund = in_money(email.refund, email.currency)
    earlier_refunds = email.amount - email.refund if kind is Kind.REFUNDED else None
    context: dict[str, Any] = {
        "kind": kind.value,
        "purchase": email,
        "bottles": bottles,
        "product_id": email.product_id if kind in TO_MERCHANT else "",
        "product_title": email.product_title if kind in TO_MERCHANT else "",
        "unit": in_money(email.unit_price, email.currency),
        "shipping": in_money(email.shipping, email.currency) if email.shipping else "",
        "total": total,
        "refund": refund,
        "earlier_refunds": in_money(earlier_refunds, email.currency) if earlier_refunds else "",
        "residue": CHARGE.residue,
        "url": order_url(email.reference),
        "ship_url": settings.SITE_URL + reverse("ship-order", args=[SIGNER.sign(email.reference)]),
        "buyer": email.buyer_contact or email.buyer_email or labels.ERASED_BUYER,
        "payout": in_money(email.amount - email.commission, email.currency) if email.is_transferred else "",
    }
    text_template, html_template = f"{kind.value}.txt", "purchase.html"
    if kind in labels.NOTICES:
        text_template, html_template = "notice.txt", "notice.html"
        context |= _notice(email, total=total, refund=refund)
        context["url"] = context["ship_url" if kind in TO_MERCHANT else "url"]
    wine = " ".join(email.wine_name.split())  # a line break would end the header
    subject = labels.EMAIL_SUBJECTS[kind]
    if kind is Kind.TRACKING and not email.tracking:
        subject = labels.TRACKING_REMOVED_SUBJECT
    subject = subject.format(bottles=bottles, wine=wine, total=total, refund=refund)
    return assemble_email(
        message_id=stable_message_id(email.message_name),
        to=[to],
        subject=subject[: settings.MAIL_SUBJECT_LONGEST],
        text=render_to_string(f"purchases/mail/{text_template}", context),
        html=render_to_string(f"purchases/mail/{html_template}", context),
        reply_to=[settings.MERCHANT_CONTACT] if kind in TO_MERCHANT and "://" not in settings.MERCHANT_CONTACT else [],
    )


def _notice(email: PurchaseEmail, *, total: str, refund: str) -> dict[str, str]:
    heading, text, button = labels.NOTICES[email.kind]
    in_all = labels.REFUNDED_IN_ALL.format(refunded=in_money(email.refunded, email.currency))
    text = text.format(
        total=total,
        refund=refund,
        in_all=in_all if email.refunded > email.refund else "",
        undeliverable=f"{labels.UNDELIVERABLE} " if email.is_undeliverable else "",
        shop=email.merchant_name,
        reason=email.reason,
        residue=CHARGE.residue,
        reserved=count_of(int(settings.RESERVATION_TIME.total_seconds() // 60), "minute"),
        unshipped="" if email.is_shipped else labels.UNSHIPPED_NOTE,
        reversal=labels.REVERSAL_NOTE if email.is_transferred else "",
    )
    return {"heading": heading, "text": text.strip(), "button": button}
