"""Defines merchants' current prices, and the prices that wait before they are published."""

from datetime import UTC

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now, TruncMinute

from pricing.models.fields import (
    ENDED_STATES,
    PRICE_DECIMALS,
    PRICE_DIGITS,
    native_price_constraint,
    native_price_field,
    reason_field,
    state_field,
    tax_constraint,
    tax_field,
    terms_field,
)
from pricing.models.offer_details import OfferDetails
from pricing.sale_states import SaleState
from pricing.terms import KEY_PATTERN, PLAIN

CASE_PRICE = "What the merchant asks for the whole case, in the merchant's currency."


# Remove after 0.16.0: the table's partitions, pricing_offer and pricing_specialoffer, since 0.15.0 restores no backup
# without the first. They have the foreign keys and the primary keys, and pricing_restore_amounts() reads the first.
class AnyOffer(OfferDetails):
    """A merchant's current price of a bottle of a wine on one set of terms, and the source of truth for it.

    `occurred_at` is the merchant's time. An older price never replaces a newer one; it only enters the history.
    """

    wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT, related_name="all_offers", db_index=False)
    merchant = models.ForeignKey(
        "pricing.Merchant", on_delete=models.PROTECT, related_name="all_offers", db_index=False
    )
    terms = terms_field()
    case_price = native_price_field(CASE_PRICE)
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    occurred_at = models.DateTimeField(help_text="The time of the price, according to the merchant.")
    event_id = models.TextField(help_text="The event that announced this price.")
    updated_at = models.DateTimeField(db_default=Now(), help_text="When we last changed this offer.")
    seen_at = models.DateTimeField(
        help_text="When the merchant last confirmed the price or that the wine is out of stock."
    )
    native_price = native_price_field()
    native_currency = models.CharField(max_length=3, blank=True, db_default="")
    state = state_field()
    reason = reason_field()
    withdrawn_at = models.DateTimeField(
        null=True, blank=True, help_text="Since when it is out of stock or unconfirmed. It keeps its last price."
    )
    lapsed_at = models.DateTimeField(
        null=True, blank=True, help_text="When it last became unconfirmed. Older rows of the history do not say that."
    )
    listed_at = models.DateTimeField(
        null=True,
        editable=False,
        help_text="The time of its listings’ last data. Empty if the last word was the API’s.",
    )
    tax = tax_field("Whether the price includes tax. Empty if unknown.")

    class Meta:
        verbose_name = "offer"
        default_permissions = ()
        permissions = (("view_offer", "Can view offer"),)
        constraints = (
            models.UniqueConstraint(name="pricing_anyoffer_key", fields=["wine", "merchant", "terms"]),
            models.CheckConstraint(name="pricing_anyoffer_price", condition=Q(price_usd__gt=0)),
            models.CheckConstraint(
                name="pricing_anyoffer_terms", condition=Q(terms=PLAIN) | Q(terms__regex=KEY_PATTERN)
            ),
            models.CheckConstraint(
                name="pricing_anyoffer_state",
                condition=Q(state=SaleState.ON_SALE.value, reason="", withdrawn_at=None)
                | (Q(state__in=ENDED_STATES, withdrawn_at__isnull=False) & ~Q(reason="")),
            ),
            native_price_constraint("pricing_anyoffer_native"),
            tax_constraint("pricing_anyoffer_tax"),
        )

    def __str__(self) -> str:
        terms = f" ({self.terms})" if self.terms else ""
        return f"{self.wine_id} at {self.merchant_id}{terms}: ${self.price_usd}"


class Arrival(models.Model):
    """When a merchant newly put a wine on sale. pricing/offers/arrivals.py says which offers have such a row."""

    pk = models.CompositePrimaryKey("wine", "merchant", "terms")
    wine = models.ForeignKey(
        "pricing.Wine", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False
    )
    merchant = models.ForeignKey(
        "pricing.Merchant", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False
    )
    terms = terms_field()
    arrived_at = models.DateTimeField(help_text="By our clock.")

    class Meta:
        default_permissions = ()
        indexes = (
            models.Index(name="pricing_arrival_time", fields=["arrived_at"]),
            models.Index(TruncMinute("arrived_at", tzinfo=UTC), name="pricing_arrival_minute"),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id}: {self.arrived_at:%Y-%m-%d}"


class HeldPrice(OfferDetails):
    """A price that is not published yet: it is too far from the last one, or its currency has no exchange rate.

    A person releases or rejects it. Without a rate, it is also released when the rate is loaded.
    """

    class Cause(models.TextChoices):
        JUMP = "jump", "Very different from the last price"
        NO_RATE = "no_rate", "No exchange rate"

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.PROTECT)
    wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT)
    cause = models.CharField(max_length=10, choices=Cause, default=Cause.JUMP, db_default="jump")
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS, null=True, blank=True)
    native_price = native_price_field()
    native_currency = models.CharField(max_length=3, blank=True, db_default="")
    terms = terms_field()
    case_price = native_price_field(CASE_PRICE)
    tax = tax_field("Whether the price includes tax. Empty if unknown.")
    last_price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS, null=True, blank=True)
    occurred_at = models.DateTimeField()
    seen_at = models.DateTimeField(null=True, blank=True, help_text="When the merchant last sent this price again.")
    reason = models.CharField(max_length=200)
    attributes = models.JSONField(
        default=dict, db_default={}, help_text="Attributes of the event, used when the price is released."
    )
    held_at = models.DateTimeField(db_default=Now())

    class Meta:
        ordering = ("-held_at",)
        indexes = (models.Index(name="pricing_heldprice_of_wine", fields=["merchant", "wine"]),)
        constraints = (
            native_price_constraint("pricing_heldprice_native"),
            tax_constraint("pricing_heldprice_tax"),
            models.CheckConstraint(
                name="pricing_heldprice_price",
                condition=Q(price_usd__isnull=False) | Q(native_price__isnull=False),
            ),
        )

    def __str__(self) -> str:
        price = f"{self.native_currency} {self.native_price}" if self.native_currency else f"${self.price_usd}"
        after = f" after ${self.last_price_usd}" if self.last_price_usd is not None else ""
        return f"{self.wine} at {self.merchant}: {price}{after}"
