"""Defines the tables that only hold what earlier releases have matched."""

from __future__ import annotations

from django.db import models

from alerts.models.fields import money
from pricing.models import Merchant, Wine
from pricing.models.fields import PRICE_DECIMALS, PRICE_DIGITS, terms_field


class BaseSeenPrice(models.Model):
    """The last price of an offer that an earlier release has matched. Nothing reads it, but its name is released."""

    wine = models.ForeignKey(Wine, on_delete=models.CASCADE, db_index=False)
    merchant = models.ForeignKey(Merchant, on_delete=models.CASCADE, db_index=False)
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    withdrawn = models.BooleanField(
        default=False, db_default=False, help_text="Whether it is out of stock. The price is the last one."
    )
    native_price = money(null=True, help_text="The price in the merchant's currency, if that is not USD.")
    native_currency = models.CharField(max_length=3, blank=True, db_default="", default="")
    occurred_at = models.DateTimeField()
    event_id = models.TextField()

    class Meta:
        abstract = True

    def __str__(self) -> str:
        return f"{self.wine_id} at {self.merchant_id}: ${self.price_usd}"


class SeenPrice(BaseSeenPrice):
    class Meta:
        constraints = (models.UniqueConstraint(name="alerts_seenprice_identity", fields=["wine", "merchant"]),)


class SeenSpecialPrice(BaseSeenPrice):
    terms = terms_field()

    class Meta:
        constraints = (
            models.UniqueConstraint(name="alerts_seenspecialprice_identity", fields=["wine", "merchant", "terms"]),
        )


class UnsearchedEvent(models.Model):
    """An offer's event that was matched with the alerts for wines, but not with searches.

    The migration of 0.5.0 lists those that were queued between the two. The backfill `unsearched-events` takes them.
    """

    event_id = models.TextField()

    class Meta:
        default_permissions = ()

    def __str__(self) -> str:
        return self.event_id
