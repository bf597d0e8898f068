"""Stores the nightly valuations, with the prices and exchange rates of each night."""

from __future__ import annotations

from decimal import Decimal

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Q
from django.db.models.functions import Now

from pricing.models import PRICE_DECIMALS, Wine
from winecellar.cellars.models.cellars import Cellar
from winecellar.cellars.value_sources import Source

VALUE_DIGITS = 16  # enough for a hundred thousand bottles at the highest price
# Prices in dollars, exact enough to convert back to the same price in their own currency.
EXACT_DIGITS, EXACT_DECIMALS = 18, 8
RATE_DIGITS, RATE_DECIMALS = 20, 10  # more than central banks publish


class Night(models.Model):
    """The exchange rates of a night, frozen so that an interrupted run continues with the same ones."""

    day = models.DateField(primary_key=True)
    slot = models.DateTimeField(help_text="The time of the prices.")
    rates = models.JSONField(help_text="How many units of each currency one US dollar costs.")
    frozen_at = models.DateTimeField()
    valued_to = models.BigIntegerField(
        default=0, help_text="Cellars up to this ID are valued. An interrupted run continues here."
    )

    def __str__(self) -> str:
        return f"{self.day}"


class FrozenPrice(models.Model):
    """The price of a wine on a night for some owners: of their best current offer, or of the last known one."""

    pk = models.CompositePrimaryKey("day", "wine_id", "country", "includes_untaxed")
    day = models.DateField()
    # Without a constraint, which would lock and check each wine each night.
    wine = models.ForeignKey(Wine, on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False)
    country = models.CharField(max_length=2, help_text="Where the owners get their deliveries. Empty for anywhere.")
    includes_untaxed = models.BooleanField(help_text="Whether prices without tax count for the owners.")
    size_ml = models.PositiveIntegerField()
    usd = models.DecimalField(max_digits=EXACT_DIGITS, decimal_places=EXACT_DECIMALS)
    currency = models.CharField(max_length=3, help_text="In which the shop stated the price.")
    last_seen_on = models.DateField(null=True, help_text="Set if the offer had ended.")
    merchant_id = models.CharField(max_length=40)
    lapsed_merchant_ids = ArrayField(models.CharField(max_length=40), help_text="Whose offers of the wine had lapsed.")
    previous_share = models.FloatField(
        null=True, help_text="The price of the night before, divided by this one. Null unless the market explains it."
    )

    def __str__(self) -> str:
        return f"{self.wine_id} {self.day}"


class Valuation(models.Model):
    """The value of a cellar on a day. Only `price_change` can change, if the night before it is valued later."""

    cellar = models.ForeignKey(Cellar, on_delete=models.CASCADE, related_name="valuations", db_index=False)
    day = models.DateField()
    currency = models.CharField(max_length=3)
    usd_rate = models.DecimalField(
        max_digits=RATE_DIGITS,
        decimal_places=RATE_DECIMALS,
        help_text="How many units of the currency one US dollar costs.",
    )
    value = models.DecimalField(max_digits=VALUE_DIGITS, decimal_places=PRICE_DECIMALS)
    bottles = models.PositiveIntegerField()
    without_value = models.PositiveIntegerField(
        help_text="Bottles without a known value. They are not part of the total."
    )
    is_converted = models.BooleanField(
        null=True, help_text="Whether a part of the value was in another currency. Null if it was valued in dollars."
    )
    price_change = models.DecimalField(
        max_digits=VALUE_DIGITS,
        decimal_places=PRICE_DECIMALS,
        null=True,
        help_text="What shop prices and exchange rates have added since the night before. Null if not recorded.",
    )
    valued_at = models.DateTimeField(db_default=Now())
    factor = Decimal(1)  # not a column: the conversion factor, if selectors changed the currency

    class Meta:
        ordering = ("day",)
        constraints = (
            models.UniqueConstraint(name="cellars_valuation_identity", fields=["cellar", "day"]),
            models.CheckConstraint(
                name="cellars_valuation_counts",
                condition=Q(without_value__lte=F("bottles")) & Q(value__gte=0) & Q(usd_rate__gt=0),
            ),
        )

    def __str__(self) -> str:
        return f"{self.cellar_id} {self.day}: {self.currency} {self.value}"


class ValuationLines(models.Model):
    """The bottles of a valuation, as arrays of the same length. Kept for VALUATION_DETAIL_RETENTION.

    One row per bottle and night would be fifty times the rows, for the sake of two pages.
    """

    pk = models.CompositePrimaryKey("cellar_id", "day")
    cellar = models.ForeignKey(Cellar, on_delete=models.CASCADE, related_name="+", db_constraint=False, db_index=False)
    day = models.DateField(db_index=True)
    bottle_ids = ArrayField(models.BigIntegerField())
    quantities = ArrayField(models.PositiveIntegerField())
    unit_values = ArrayField(models.DecimalField(max_digits=VALUE_DIGITS, decimal_places=PRICE_DECIMALS, null=True))
    sources = ArrayField(models.PositiveSmallIntegerField(choices=[(source.value, source.name) for source in Source]))
    seen_on = ArrayField(models.DateField(null=True))
    currencies = ArrayField(
        models.CharField(max_length=3, null=True),
        null=True,
        help_text="In which the prices or estimates were stated. Null if that was not recorded.",
    )

    class Meta:
        verbose_name_plural = "valuation lines"

    def __str__(self) -> str:
        return f"{self.cellar_id} {self.day}"
