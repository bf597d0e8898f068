"""Stores stock, cards, and purchases with their log, money and emails.

The log and the money are append-only, which the database enforces. transitions.py and services.py write purchases.
"""

from __future__ import annotations

import hashlib
import secrets

from django.conf import settings
from django.core.exceptions import ValidationError
from django.core.validators import MaxValueValidator, MinValueValidator, RegexValidator
from django.db import models
from django.db.models import F, Q
from django.db.models.functions import Now
from django.urls import reverse

from pricing.models import PRICE_DECIMALS, Merchant, Wine, validate_currency
from pricing.models.fields import NATIVE_DIGITS
from winecellar.purchases.delivery import check_rates
from winecellar.purchases.labels import STATES
from winecellar.purchases.payments.minor_units import AmountError, to_minor_units
from winecellar.purchases.state_machine import ENDED, SOLD, UNDONE, DisputeState, Event, PurchaseState

AMOUNT_DIGITS = NATIVE_DIGITS + 2  # for several bottles
HAS_ENDED = Q(state__in=[state.value for state in sorted(ENDED)])
# Paid orders that the merchant still has to ship, as Purchase.is_unshipped says.
AWAITS_SHIPPING = Q(state=PurchaseState.COMPLETED.value, shipped_at=None, arrived_at=None) & (
    ~Q(ship_to="") | Q(is_address_erased=True)
)
# Purchases that have ended, of which the merchant's account may hold too much or too little.
UNSETTLED = HAS_ENDED & Q(unsettled_since__isnull=False) & ~Q(state=PurchaseState.RELEASED.value)
# Purchases that an operator has ended because the provider does not know their payment.
GIVEN_UP = Q(state=PurchaseState.RESOLVED.value, is_payment_unknown=True)
ORDER_UNSENT = Q(mails__kind="sold", mails__state__in=["refused", "unwanted"])


def new_reference() -> str:
    """Returns a random reference. A counter would repeat after a restore, and the provider remembers references."""
    return f"pur_{secrets.token_hex(7)}{site_mark()}"


def site_mark() -> str:
    """Returns the end of this site's references. It tells our payments from others in the same provider account."""
    return hashlib.sha256(settings.SITE_URL.encode()).hexdigest()[:6]


def order_url(reference: str) -> str:
    """Returns the link to a purchase for emails and banks."""
    return f"{settings.SITE_URL}{reverse('purchases')}?order={reference}"


class Seller(models.Model):
    """A merchant who sells here, with the settings for orders, shipping, tax and payouts."""

    merchant = models.OneToOneField(Merchant, on_delete=models.CASCADE, primary_key=True, related_name="seller")
    orders_to = models.EmailField("email address for orders", help_text="Receives an email for each paid purchase.")
    # Off for sellers that are older than the column: they sell only what an operator has entered.
    stock_from_feed = models.BooleanField(
        "use stock from feeds",
        default=True,
        db_default=False,
        help_text="Updates the stock from the quantities in the merchant’s feeds and price lists.",
    )
    shipping_rates = models.TextField(
        "shipping costs",
        blank=True,
        default="",
        db_default="",
        validators=[check_rates],
        help_text="The cost per order, one line per group of countries: “DE, AT: 9.90 EUR”. Use “*” for all other "
        "countries. Leave empty if the merchant ships everywhere at no extra cost.",
    )
    tax_percent = models.DecimalField(
        max_digits=4,
        decimal_places=2,
        default=0,
        db_default=0,
        validators=[MinValueValidator(0)],
        help_text="Added to prices that the merchant lists without tax.",
    )
    stripe_account = models.CharField(
        "connected Stripe account",
        max_length=100,
        blank=True,
        default="",
        db_default="",
        validators=[RegexValidator(r"^acct_[A-Za-z0-9]+\Z", "Enter the account’s ID, which starts with acct_.")],
        help_text="Receives the money of each sale, less the commission. Without it, the money stays in the site’s "
        "account: the site is the seller, and you pay the merchant yourself.",
    )
    commission_percent = models.DecimalField(
        max_digits=4,
        decimal_places=2,
        default=0,
        db_default=0,
        validators=[MinValueValidator(0), MaxValueValidator(50)],
        help_text="The share of each total that the site keeps from a connected account. The site pays Stripe’s fees.",
    )
    paused_because = models.CharField(
        max_length=200,
        blank=True,
        default="",
        db_default="",
        editable=False,
        help_text="Nothing can be bought from this merchant until you fix the cause and save this page.",
    )

    def __str__(self) -> str:
        return f"{self.merchant_id}: {self.orders_to}"


class StockItem(models.Model):
    """Bottles of a wine that a merchant sells here. Purchases in progress reserve some of them. See stock.py."""

    merchant = models.ForeignKey(Merchant, on_delete=models.PROTECT, related_name="stock", db_index=False)
    wine = models.ForeignKey(Wine, on_delete=models.PROTECT, related_name="stock")
    on_hand = models.PositiveIntegerField(help_text="Unsold bottles, including reserved ones.")
    reserved = models.PositiveIntegerField(default=0, db_default=0, editable=False)
    price = models.DecimalField(
        max_digits=NATIVE_DIGITS,
        decimal_places=PRICE_DECIMALS,
        help_text="For one bottle, including tax.",
    )
    currency = models.CharField(max_length=3, default="USD", validators=[validate_currency])
    changed_at = models.DateTimeField(
        db_default=Now(), editable=False, help_text="When bottles were last sold, returned or entered by an operator."
    )
    missing = models.PositiveIntegerField(
        default=0, db_default=0, editable=False, help_text="Reserved bottles that the merchant no longer has."
    )
    counted = models.PositiveIntegerField(
        null=True, editable=False, help_text="The number in the merchant’s last feed. Empty if an operator entered it."
    )
    counted_at = models.DateTimeField(null=True, editable=False)

    class Meta:
        ordering = ("wine", "price", "id")
        constraints = (
            models.UniqueConstraint(name="purchases_stockitem_identity", fields=["merchant", "wine"]),
            models.CheckConstraint(name="purchases_stockitem_reserved", condition=Q(reserved__lte=F("on_hand"))),
            models.CheckConstraint(
                name="purchases_stockitem_price", condition=Q(price__gt=0, currency__regex="^[A-Z]{3}$")
            ),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id}"

    @property
    def free(self) -> int:
        return self.on_hand - self.reserved

    @property
    def actual(self) -> int:
        """Returns the number of unsold bottles that the merchant really has."""
        return self.on_hand - self.missing

    def clean(self) -> None:
        if self.price is not None and self.currency:
            try:
                to_minor_units(self.price, self.currency)
            except AmountError as error:
                raise ValidationError({"price": str(error)}) from error


class Card(models.Model):
    """A person's card, with the payment provider's ids. We never receive its number."""

    user = models.OneToOneField(
        settings.AUTH_USER_MODEL, on_delete=models.CASCADE, primary_key=True, related_name="card"
    )
    customer_id = models.CharField(max_length=100)
    method_id = models.CharField(max_length=100, blank=True, help_text="Empty without a card.")
    label = models.CharField(max_length=100, blank=True)
    changed_at = models.DateTimeField()

    def __str__(self) -> str:
        return self.label or "no card"


class Removal(models.Model):
    """A card or a customer that the payment provider still has to delete (payments/cards.py)."""

    customer_id = models.CharField(max_length=100)
    method_id = models.CharField(
        max_length=100, blank=True, help_text="The card to remove. Empty to remove the customer with all cards."
    )
    created_at = models.DateTimeField()
    ask_at = models.DateTimeField(help_text="When the payment provider is asked next.")

    class Meta:
        constraints = (models.UniqueConstraint(name="purchases_removal_identity", fields=["customer_id", "method_id"]),)

    def __str__(self) -> str:
        return f"removal {self.pk}"


class Purchase(models.Model):
    """A purchase, from the reservation to its end. It is kept without the buyer after they erase their account."""

    class Doubt(models.TextChoices):
        """What only the merchant or an operator can clear up after a restore. It matters until shipping."""

        SHIPPED = "shipped", "It may have been shipped after the backup."
        CANCELED = "canceled", "It was cancelled after the backup."

    # Read by accounts/personal_data/, which exports purchases, and keeps them when it erases the buyer.
    KEPT_WHEN_ERASED = "the merchant's and our books; without the person"

    reference = models.CharField(max_length=24, unique=True, default=new_reference, editable=False)
    buyer = models.ForeignKey(
        settings.AUTH_USER_MODEL, on_delete=models.SET_NULL, null=True, related_name="purchases", db_index=False
    )
    # Set only if the buyer erased their account before the purchase ended: the merchant still needs it.
    buyer_email = models.EmailField(blank=True, default="", db_default="")
    token = models.CharField(
        max_length=32, help_text="The ID of the form, so that submitting it twice makes one purchase."
    )
    item = models.ForeignKey(StockItem, on_delete=models.PROTECT, related_name="purchases", db_index=False)
    merchant_name = models.CharField(max_length=120)
    # Ends with the size, except in purchases that are older than `size_ml`.
    wine_name = models.CharField(max_length=220)
    size_ml = models.PositiveIntegerField("bottle size (ml)", null=True)
    # The merchant's own ID and title of the product. Each is empty if they sent none.
    product_id = models.TextField("merchant’s ID", blank=True, default="", db_default="")
    product_title = models.TextField("merchant’s title", blank=True, default="", db_default="")
    quantity = models.PositiveSmallIntegerField()
    unit_price = models.DecimalField(max_digits=NATIVE_DIGITS, decimal_places=PRICE_DECIMALS)
    shipping = models.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS, default=0, db_default=0)
    amount = models.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS)
    currency = models.CharField(max_length=3)
    # Empty in purchases that are older than the column. Their merchants ask for it.
    ship_to = models.TextField("delivery address", blank=True, default="", db_default="")
    is_address_erased = models.BooleanField(default=False, db_default=False)
    shipped_at = models.DateTimeField(null=True, help_text="When the merchant confirmed that the bottles were sent.")
    tracking = models.CharField("tracking number", max_length=100, blank=True, default="", db_default="")
    arrived_at = models.DateTimeField(null=True, help_text="When the buyer confirmed that the bottles arrived.")
    # When the buyer cancelled an order that the merchant already had. We then ask whether it was shipped.
    cancel_requested_at = models.DateTimeField(null=True)
    # Only in stored purchases. It takes effect once their emails are sent.
    canceled_at = models.DateTimeField(
        null=True, help_text="When it was cancelled, if the emails about the sale were still being sent."
    )
    state = models.CharField(max_length=20, choices=[(state.value, STATES[state]) for state in PurchaseState])
    reserved_until = models.DateTimeField()
    created_at = models.DateTimeField()
    changed_at = models.DateTimeField(help_text="When the state last changed.")
    reason = models.CharField(max_length=200, blank=True, help_text="Why the purchase failed, as shown to the buyer.")
    customer_id = models.CharField(max_length=100)
    method_id = models.CharField(max_length=100)
    card_label = models.CharField(max_length=100)
    intent_id = models.CharField(max_length=100, blank=True)
    bank_url = models.TextField(
        blank=True,
        default="",
        db_default="",
        help_text="Where the buyer confirms the payment with the bank (3-D Secure).",
    )
    # Fixed when the order is placed, because a request to the provider must be the same each time it is sent.
    return_url = models.TextField(blank=True, default="", db_default="")
    seller_account = models.CharField(max_length=100, blank=True, default="", db_default="")
    commission = models.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS, default=0, db_default=0)
    unsettled_since = models.DateTimeField(
        null=True, help_text="Since when the merchant’s account is not known to hold its share of the payment."
    )
    # The provider repeats its refusal under this idempotency key, so the next try needs another.
    refused_reversal_key = models.TextField(blank=True, default="", db_default="")
    dispute = models.CharField(max_length=10, blank=True, default="", db_default="")  # a DisputeState
    unchecked_since = models.DateTimeField(
        null=True, help_text="Since when nobody can ship or cancel it until the provider confirms its payment."
    )
    # Remove after 0.16.0: this note. For 0.15.0, a trigger stores “requested” here while `cancel_requested_at` is set.
    doubt = models.TextField(choices=Doubt, blank=True, default="", db_default="")
    is_payment_unknown = models.BooleanField(
        default=False, db_default=False, help_text="Whether the provider last answered that it has no such payment."
    )
    attempts = models.PositiveIntegerField(
        default=0, db_default=0, help_text="The number of requests to the payment provider."
    )
    asked_at = models.DateTimeField(null=True, help_text="The time of the last request to the payment provider.")

    class Meta:
        ordering = ("-id",)
        permissions = (
            ("resume_purchase", "Can resume a purchase"),
            ("compensate_purchase", "Can cancel and refund a purchase"),
            ("resolve_purchase", "Can mark a purchase as resolved"),
        )
        constraints = (
            models.UniqueConstraint(name="purchases_purchase_token", fields=["buyer", "token"]),
            models.CheckConstraint(
                name="purchases_purchase_state", condition=Q(state__in=[s.value for s in PurchaseState])
            ),
            models.CheckConstraint(
                name="purchases_purchase_total",
                condition=Q(quantity__gt=0, shipping__gte=0, amount=F("unit_price") * F("quantity") + F("shipping"))
                & Q(amount__gt=0),
            ),
        )
        indexes = (
            models.Index(name="purchases_of_buyer", fields=["buyer", "-id"], condition=Q(buyer__isnull=False)),
            # Purchases in progress, for the scheduled job and the alarms: a few rows of many.
            models.Index(
                name="purchases_under_way",
                fields=["changed_at"],
                condition=~HAS_ENDED,
            ),
            # Purchases that were completed despite a cancellation, for the job `cancelled-sales`.
            models.Index(
                name="purchases_canceled",
                fields=["id"],
                condition=Q(state=PurchaseState.COMPLETED.value, canceled_at__isnull=False),
            ),
            # For the alarms.
            models.Index(name="purchases_unshipped", fields=["created_at"], condition=AWAITS_SHIPPING),
            models.Index(
                name="purchases_unsettled", fields=["unsettled_since"], condition=Q(unsettled_since__isnull=False)
            ),
            # For the provider's webhooks.
            models.Index(name="purchases_by_intent", fields=["intent_id"], condition=~Q(intent_id="")),
            # For the bottles that were sold since a merchant counted them.
            models.Index(name="purchases_of_item", fields=["item", "changed_at"]),
            # Purchases that still name an erased buyer: few rows, and none for long (erasure.py).
            models.Index(
                name="purchases_to_forget_address", fields=["id"], condition=Q(buyer__isnull=True) & ~Q(ship_to="")
            ),
            models.Index(
                name="purchases_to_forget", fields=["id"], condition=Q(buyer__isnull=True) & ~Q(customer_id="")
            ),
            models.Index(
                name="purchases_to_forget_tracking", fields=["id"], condition=Q(buyer__isnull=True) & ~Q(tracking="")
            ),
        )

    def __str__(self) -> str:
        return f"{self.reference}: {self.quantity} of {self.wine_name}"

    @property
    def description(self) -> str:
        """Returns the text by which the provider lists its payment."""
        return f"{self.quantity} × {self.wine_name}, {self.merchant_name}"

    @property
    def is_unshipped(self) -> bool:
        """Returns whether the merchant still has the bottles. False for a purchase without a delivery address."""
        return (bool(self.ship_to) or self.is_address_erased) and not self.is_shipped

    @property
    def is_shipped(self) -> bool:
        """Returns whether the merchant or the buyer has confirmed that the bottles left the shop."""
        return self.shipped_at is not None or self.arrived_at is not None

    @property
    def is_on_hold(self) -> bool:
        """Returns whether the order must not be shipped until a dispute has ended."""
        return self.is_bought and self.is_unshipped and self.dispute == DisputeState.OPEN

    @property
    def is_being_checked(self) -> bool:
        """Returns whether the order must not be shipped until the provider or an operator has confirmed it."""
        is_unconfirmed = self.unchecked_since is not None or self.doubt == self.Doubt.CANCELED
        return self.is_bought and self.is_unshipped and is_unconfirmed

    @property
    def awaits_cancellation(self) -> bool:
        """Returns whether the buyer has cancelled, and the merchant has yet to say that nothing was shipped."""
        return self.is_bought and self.is_unshipped and self.cancel_requested_at is not None

    @property
    def awaits_merchant(self) -> bool:
        """Returns whether the merchant can now say that the order was shipped, or will not be."""
        return self.is_bought and self.is_unshipped and not self.is_on_hold and not self.is_being_checked

    @property
    def can_undo_arrival(self) -> bool:
        """Returns whether only the buyer's word says that the bottles have left the shop."""
        return self.is_bought and self.arrived_at is not None and self.shipped_at is None and not self.dispute

    @property
    def is_in_doubt(self) -> bool:
        """Returns whether we know too little about the order to let its buyer cancel it."""
        return self.unchecked_since is not None or (bool(self.doubt) and self.is_bought and self.is_unshipped)

    @property
    def is_canceled(self) -> bool:
        """Returns whether the order is being undone, or has ended without a sale."""
        return self.state in UNDONE or (self.state in SOLD and not self.is_bought)

    @property
    def is_bought(self) -> bool:
        """Returns whether the purchase is paid and not cancelled."""
        return self.state in SOLD and not (self.state == PurchaseState.NOTIFYING and self.canceled_at)


class Entry(models.Model):
    """A line in a purchase's log. The database refuses to change or delete a row, except to erase a tracking number."""

    class Kind(models.TextChoices):
        STARTED = "begun", "started"
        REQUESTED = "asked", "request sent to the provider"
        ANSWERED = "answered", "answer from the provider"
        CHANGED = "changed", "state changed"
        LOST = "lost", "no answer from the provider"
        SHIPPED = "shipped", "shipped by the merchant"
        TRACKING = "tracking", "tracking number corrected by the merchant"
        ARRIVED = "arrived", "received by the buyer"
        DISPUTE = "dispute", "dispute changed"
        SETTLED = "settled", "settled with the merchant by hand"
        HELD = "held", "held for a check"
        CLEARED = "cleared", "confirmed as still to be shipped"
        NOT_ARRIVED = "unarrived", "arrival taken back by the buyer"
        CANCELLATION_REQUESTED = "requested", "cancellation requested by the buyer"
        UNDELIVERABLE = "no_bottles", "the merchant cannot deliver"
        REFUND_PAID = "paid", "failed refund paid by hand"

    BY_MERCHANT = "merchant"  # in place of an operator's ID

    purchase = models.ForeignKey(Purchase, on_delete=models.PROTECT, related_name="entries", db_index=False)
    kind = models.CharField(max_length=10, choices=Kind)
    event = models.CharField(max_length=20, blank=True, choices=[(event.value, event.value) for event in Event])
    came_from = models.CharField(max_length=20, blank=True)
    state = models.CharField(max_length=20, help_text="The state after this entry.")
    detail = models.CharField(max_length=500, blank=True, db_column="says")
    by = models.CharField(max_length=40, blank=True, help_text="The user ID of the operator, if one decided.")
    at = models.DateTimeField()

    class Meta:
        ordering = ("id",)
        verbose_name_plural = "entries"
        indexes = (models.Index(name="purchases_entries_of", fields=["purchase", "id"]),)

    def __str__(self) -> str:
        return f"{self.purchase_id} {self.kind}: {self.state}"


class Money(models.Model):
    """Money that moved, as the provider reports it. The first five kinds are the buyer's, the others the merchant's.

    Append-only, except that a `fee` and `settled_at` can each be filled in once.
    """

    class Kind(models.TextChoices):
        CHARGE = "charge", "Charge"
        REFUND = "refund", "Refund"
        RETURNED = "returned", "Refund failed"
        CHARGEBACK = "chargeback", "Taken back by the bank"
        REINSTATED = "reinstated", "Charged again by the bank"
        TRANSFER = "transfer", "Transfer to the merchant"
        REVERSAL = "reversal", "Transfer taken back"
        COMMISSION = "commission", "Commission"
        REBATE = "rebate", "Commission returned"

    PAID_BY_BUYER = (Kind.CHARGE, Kind.RETURNED, Kind.REINSTATED)
    PAID_TO_BUYER = (Kind.REFUND, Kind.CHARGEBACK)

    purchase = models.ForeignKey(Purchase, on_delete=models.PROTECT, related_name="money", db_index=False)
    kind = models.CharField(max_length=10, choices=Kind)
    amount = models.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS)
    currency = models.CharField(max_length=3)
    provider_id = models.CharField(max_length=100)
    fee = models.DecimalField(
        max_digits=AMOUNT_DIGITS,
        decimal_places=PRICE_DECIMALS,
        null=True,
        blank=True,
        help_text="The fee of the provider, which it keeps after a refund.",
    )
    at = models.DateTimeField()
    settled_at = models.DateTimeField(null=True)  # when an operator marked a failed refund as paid

    class Meta:
        ordering = ("id",)
        verbose_name_plural = "money"
        constraints = (
            models.UniqueConstraint(name="purchases_money_identity", fields=["purchase", "kind", "provider_id"]),
            models.CheckConstraint(name="purchases_money_amount", condition=Q(amount__gt=0)),
        )
        # For the alarm about failed refunds.
        indexes = (models.Index(name="purchases_money_returned", fields=["purchase"], condition=Q(kind="returned")),)

    def __str__(self) -> str:
        return f"{self.purchase_id} {self.kind} {self.currency} {self.amount}"


class Dispute(models.Model):
    """A charge that the buyer disputes with their bank. An operator responds in the provider's dashboard."""

    dispute_id = models.CharField(primary_key=True, max_length=100)
    purchase = models.ForeignKey(Purchase, on_delete=models.PROTECT, related_name="disputes")
    status = models.CharField(max_length=50)
    respond_by = models.DateTimeField(null=True)
    reported_at = models.DateTimeField(help_text="The time of the latest report from the provider.")
    checked_at = models.DateTimeField(null=True, help_text="When it was last looked up and booked.")

    class Meta:
        ordering = ("respond_by",)

    def __str__(self) -> str:
        return f"{self.dispute_id}: {self.status}"


class PurchaseMail(models.Model):
    """An email about a purchase's outcome. Each kind is sent once, unless it is queued again with a new `nonce`."""

    class Kind(models.TextChoices):
        BOUGHT = "bought", "purchase confirmation to the buyer"
        SOLD = "sold", "order to the merchant"
        REFUNDED = "refunded", "refund confirmation to the buyer"
        CANCELED = "canceled", "cancellation to the merchant"
        SHIPPED = "shipped", "shipping confirmation to the buyer"
        TRACKING = "tracking", "corrected tracking number to the buyer"
        CONFIRM = "confirm", "the bank’s request for a confirmation, to the buyer"
        FAILED = "failed", "failed payment, to the buyer"
        CREDITED = "credited", "refund in the provider’s dashboard, to the buyer"
        HELD = "held", "hold to the merchant"
        RESUMED = "resumed", "end of the hold to the merchant"
        CHARGEBACK = "chargeback", "lost dispute to the merchant"
        REPAID = "repaid", "refund after shipping, to the merchant"
        REQUESTED = "requested", "the buyer’s wish to cancel, to the merchant"
        UNREFUNDED = "unrefunded", "failed refund, to the buyer"

    ABOUT_DELIVERY = (Kind.CANCELED, Kind.SHIPPED, Kind.TRACKING)
    ABOUT_PAYMENT = (Kind.CONFIRM, Kind.FAILED, Kind.CREDITED, Kind.HELD, Kind.RESUMED, Kind.CHARGEBACK)
    ABOUT_CANCELLATION = (Kind.REQUESTED, Kind.UNREFUNDED)

    class State(models.TextChoices):
        QUEUED = "queued", "sending"
        SENT = "sent", "sent"
        REFUSED = "refused", "not sent, because the address does not accept email"
        UNWANTED = "unwanted", "not sent, because the account or address was deleted"

    purchase = models.ForeignKey(Purchase, on_delete=models.PROTECT, related_name="mails", db_index=False)
    kind = models.CharField(max_length=10, choices=Kind)
    state = models.CharField(max_length=10, choices=State, default=State.QUEUED)
    created_at = models.DateTimeField()
    settled_at = models.DateTimeField(null=True)
    nonce = models.CharField(
        max_length=16, blank=True, default="", db_default="", help_text="Random; a part of the Message-ID."
    )

    class Meta:
        ordering = ("id",)
        constraints = (
            models.UniqueConstraint(name="purchases_mail_identity", fields=["purchase", "kind"]),
            models.CheckConstraint(
                name="purchases_mail_settled",
                condition=Q(state="queued", settled_at__isnull=True)
                | (~Q(state="queued") & Q(settled_at__isnull=False)),
            ),
        )

    def __str__(self) -> str:
        return f"{self.purchase_id} {self.kind}: {self.state}"


class ProviderReport(models.Model):
    """A received webhook event, stored so that duplicates are ignored."""

    event_id = models.CharField(primary_key=True, max_length=100)
    kind = models.CharField(max_length=100)
    received_at = models.DateTimeField(db_index=True)

    def __str__(self) -> str:
        return f"{self.event_id} {self.kind}"


class LostPayment(models.Model):
    """A payment of this site whose purchase is not in the database, usually after a restore. See lost_payments.py."""

    reference = models.TextField(primary_key=True)
    intent_id = models.TextField("payment at the provider")
    description = models.TextField(blank=True)
    amount = models.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS, null=True)
    currency = models.TextField(blank=True)
    is_charged = models.BooleanField("charged and not refunded")
    found_at = models.DateTimeField()
    checked_at = models.DateTimeField(null=True, help_text="When it was last looked up at the provider.")
    resolution = models.TextField(
        blank=True, help_text="If the buyer gets the bottles, say so here. That ends the alarm, as a full refund does."
    )

    class Meta:
        ordering = ("-found_at", "reference")
        verbose_name = "payment without an order"
        verbose_name_plural = "payments without an order"

    def __str__(self) -> str:
        amount = f"{self.currency} {self.amount}" if self.amount else ""
        return ", ".join(filter(None, (self.reference, amount, self.description)))


class PaymentSearch(models.Model):
    """The one row that says how far the provider's payments were searched for lost ones. A restore sets it back."""

    id = models.BigIntegerField(primary_key=True)
    searched_until = models.DateTimeField()

    def __str__(self) -> str:
        return f"searched until {self.searched_until}"
