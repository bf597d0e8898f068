"""Defines merchants' current prices, and the prices that wait before they are published."""

from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from pricing.models.fields import (
    PRICE_DECIMALS,
    PRICE_DIGITS,
    native_price_constraint,
    native_price_field,
    tax_constraint,
    tax_field,
    terms_field,
)
from pricing.models.offer_details import OfferDetails
from pricing.terms import KEY_PATTERN, PLAIN

CASE_PRICE = "What the merchant asks for the whole case, in the merchant's currency."


class BaseOffer(OfferDetails):
    """A merchant's current price of a bottle of a wine on one set of terms, and the source of truth for it.

    `occurred_at` is the merchant's time. An older price never replaces a newer one; it only enters the history.
    There are two tables, because `beb14174` needs a merchant to have one row for a wine. `offers.store.ALL_OFFERS`
    reads both.
    """

    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    occurred_at = models.DateTimeField(help_text="The time of the price, according to the merchant.")
    event_id = models.TextField(help_text="The event that announced this price.")
    updated_at = models.DateTimeField(db_default=Now(), help_text="When we last changed this offer.")
    seen_at = models.DateTimeField(
        help_text="When the merchant last confirmed the price or that the wine is out of stock."
    )
    native_price = native_price_field()
    native_currency = models.CharField(max_length=3, blank=True, db_default="")
    withdrawn_at = models.DateTimeField(
        null=True, blank=True, help_text="When the wine went out of stock. The offer keeps its last price."
    )
    tax = tax_field("Whether the price includes tax. Empty if unknown.")

    class Meta:
        abstract = True


class Offer(BaseOffer):
    """An offer on plain terms: a single bottle at an ordinary price."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.PROTECT, related_name="offers")
    wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT, related_name="offers", db_index=False)
    terms = PLAIN
    case_price = None

    class Meta:
        constraints = (
            tax_constraint("pricing_offer_tax"),
            models.UniqueConstraint(name="pricing_offer_identity", fields=["wine", "merchant"]),
            models.CheckConstraint(name="pricing_offer_price", condition=Q(price_usd__gt=0)),
            native_price_constraint("pricing_offer_native"),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id}: ${self.price_usd}"


class SpecialOffer(BaseOffer):
    """An offer on any other terms, such as in bond or by the case."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.PROTECT, related_name="special_offers")
    wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT, related_name="special_offers", db_index=False)
    terms = terms_field()
    case_price = native_price_field(CASE_PRICE)

    class Meta:
        verbose_name = "offer on special terms"
        verbose_name_plural = "offers on special terms"
        constraints = (
            tax_constraint("pricing_specialoffer_tax"),
            models.UniqueConstraint(name="pricing_specialoffer_identity", fields=["wine", "merchant", "terms"]),
            models.CheckConstraint(name="pricing_specialoffer_price", condition=Q(price_usd__gt=0)),
            models.CheckConstraint(
                name="pricing_specialoffer_terms", condition=Q(terms__regex=KEY_PATTERN) & ~Q(terms=PLAIN)
            ),
            native_price_constraint("pricing_specialoffer_native"),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id} ({self.terms}): ${self.price_usd}"


def offers_on(terms: str) -> "models.QuerySet[Offer] | models.QuerySet[SpecialOffer]":
    """Returns all offers on these terms."""
    return SpecialOffer.objects.filter(terms=terms) if terms else Offer.objects.all()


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
        return f"{self.wine_id} at {self.merchant_id}: {price}{after}"
