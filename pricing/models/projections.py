"""Defines the tables derived from events, offers and wines: price history, daily prices and the search index.

Only workers and `manage.py rebuild` write them (pricing/history, pricing/search).
"""

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.contrib.postgres.search import SearchVectorField
from django.db import models
from django.db.models import Q
from django.db.models.functions import Now

from pricing.models.fields import PRICE_DECIMALS, PRICE_DIGITS, OptionalAmount, native_price_field, terms_field

MAX_SHOPS = 99  # more make no difference to the rank of a wine


def price_field() -> OptionalAmount:
    return models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS, null=True)


def native_currency_field() -> "models.CharField[str | None, str | None]":
    return models.CharField(
        max_length=3,
        null=True,
        default="",
        help_text="Empty for USD. Null until the job history-amounts has looked up the row's event.",
    )


class WineDocument(models.Model):
    """The searchable text and sort keys of a wine that is not retired.

    No index covers `offers` and `best_usd`, so that their frequent updates stay HOT. Wines are sorted by price within
    each `price_band`, which changes rarely.
    """

    wine = models.OneToOneField("pricing.Wine", on_delete=models.CASCADE, primary_key=True, related_name="document")
    words = SearchVectorField(help_text="Search terms by weight: A name and vintage, B producer, C region and country.")
    place = models.TextField(db_collation="C", unique=True, help_text="The sort key: name, vintage, size and ID.")
    vintage = models.PositiveSmallIntegerField(null=True)
    size_ml = models.PositiveIntegerField(db_default=750)
    colour = models.CharField(max_length=10)
    family_id = models.UUIDField(null=True)
    rank = models.PositiveSmallIntegerField(
        db_default=2 * MAX_SHOPS, help_text="The sort key: the more shops sell the family, the lower. 75 cl is first."
    )
    offers = models.PositiveIntegerField(default=0)
    best_usd = price_field()
    is_only_untaxed = models.BooleanField(db_default=False, help_text="Duty or VAT comes on top of all its prices.")
    price_band = models.PositiveSmallIntegerField(
        db_default=17, editable=False, help_text="The price range, for sorting. A trigger updates it."
    )

    class Meta:
        indexes = (
            GinIndex(name="pricing_document_words", fields=["words"], fastupdate=False),
            models.Index(name="pricing_document_vintage", fields=["vintage", "place"]),
            models.Index(name="pricing_document_price", fields=["price_band"]),
            models.Index(name="pricing_document_rank", fields=["rank", "place"]),
            models.Index(name="pricing_document_family", fields=["family_id"]),
        )
        constraints = (
            models.CheckConstraint(
                name="pricing_document_offers",
                condition=Q(offers=0, best_usd__isnull=True) | Q(offers__gt=0, best_usd__isnull=False),
            ),
        )

    def __str__(self) -> str:
        return self.wine_id


class UnreadDocument(models.Model):
    """The searchable text of a listing that has a price but no wine. See pricing/search/unread_index.py."""

    # Without a constraint, since a document without its listing is never found, and is deleted later.
    listing = models.OneToOneField(
        "pricing.Listing", on_delete=models.DO_NOTHING, primary_key=True, related_name="+", db_constraint=False
    )
    merchant_id = models.TextField()
    digest = models.BigIntegerField(help_text="A hash of the listing's details that it was built from.")
    version = models.TextField(help_text="The rules and data that it was built with.")
    words = SearchVectorField(help_text="As for a wine.")
    colour = models.TextField()
    has_link = models.BooleanField(help_text="Whether the listing has the address of a page.")
    reason = models.TextField(help_text="Why the listing has no wine.")
    is_wine = models.BooleanField(help_text="Whether it is surely a wine of a kind that we list.")

    class Meta:
        default_permissions = ()
        indexes = (GinIndex(name="pricing_unread_words", fields=["words"], fastupdate=False),)

    def __str__(self) -> str:
        return f"listing {self.listing_id}"


class SearchWord(models.Model):
    """A word that occurs in some wine, with the parts that it shares with most of its misspellings."""

    word = models.CharField(primary_key=True, max_length=200)
    parts = ArrayField(models.TextField())

    class Meta:
        indexes = (GinIndex(name="pricing_searchword_parts", fields=["parts"], fastupdate=False),)

    def __str__(self) -> str:
        return self.word


class DailyPrice(models.Model):
    """A wine's prices on a UTC day on which something changed. Stores a `daily_prices.Day`."""

    pk = models.CompositePrimaryKey("wine_id", "day")
    wine = models.ForeignKey(
        "pricing.Wine", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False
    )
    day = models.DateField()
    low = price_field()
    high = price_field()
    close = price_field()
    average = price_field()
    offers = models.PositiveIntegerField()
    merchant_prices = models.JSONField(
        db_column="asked", help_text="Each merchant's price and its time. Null if out of stock."
    )
    amounts = models.JSONField(
        null=True,
        help_text="The prices of each offer as the merchant stated them. Null until history-amounts has run.",
    )

    class Meta:
        indexes = (
            models.Index(name="pricing_dailyprice_outdated", fields=["wine"], condition=Q(amounts__isnull=True)),
        )
        constraints = (
            models.CheckConstraint(
                name="pricing_dailyprice_offers",
                condition=Q(offers=0, close__isnull=True, average__isnull=True)
                | Q(
                    offers__gt=0,
                    low__lte=models.F("close"),
                    close__lte=models.F("high"),
                    average__gte=models.F("close"),
                ),
            ),
        )

    def __str__(self) -> str:
        return f"{self.wine_id} {self.day}: {self.low} to {self.high}"


class Reduction(models.Model):
    """How far a wine is below its usual price, among the offers that count for some readers. See reduction_store.py.

    Each wine in stock has a general row, without a `percent` unless it is reduced. Other rows are always reductions.
    """

    wine = models.ForeignKey("pricing.Wine", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False)
    offers = models.TextField(help_text="The merchants and terms of the offers that count.")
    is_general = models.BooleanField(help_text="These are the offers with tax of all shops.")
    percent = models.DecimalField(max_digits=4, decimal_places=1, null=True)
    usual_price = native_price_field("As the merchant stated it.")
    usual_currency = models.CharField(max_length=3, blank=True)
    fell_at = models.DateTimeField(null=True)
    checked_at = models.DateTimeField()

    class Meta:
        indexes = (
            models.Index(name="pricing_reduction_percent", fields=["percent"], condition=Q(percent__isnull=False)),
        )

    def __str__(self) -> str:
        return f"{self.wine_id}: {self.percent or 0}% less"


class PriceHistory(models.Model):
    """Every observed price, in the order of publication. It can be rebuilt from the message log."""

    wine = models.ForeignKey(
        "pricing.Wine", on_delete=models.DO_NOTHING, related_name="history", db_constraint=False, db_index=False
    )
    merchant_id = models.CharField(max_length=40)
    terms = terms_field()
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    native_price = native_price_field()
    native_currency = native_currency_field()
    observed_at = models.DateTimeField(help_text="The time of the price, according to the merchant.")
    event_id = models.TextField()
    late = models.BooleanField(
        default=False, help_text="Arrived after a newer price, so it is only part of the history."
    )
    recorded_at = models.DateTimeField(db_default=Now())

    class Meta:
        db_table = "pricing_pricehistory"
        verbose_name_plural = "price history"
        indexes = (
            models.Index(name="pricing_history_of_wine", fields=["wine", "observed_at"]),
            models.Index(name="pricing_history_outdated", fields=["wine"], condition=Q(native_currency__isnull=True)),
        )
        constraints = (models.CheckConstraint(name="pricing_history_price", condition=Q(price_usd__gt=0)),)

    def __str__(self) -> str:
        return f"{self.wine_id} {self.observed_at:%Y-%m-%d}: ${self.price_usd}"


class Availability(models.Model):
    """When a merchant withdrew an offer and when the offer returned: the gaps in the price history.

    Append-only; rebuilt from the message log together with the price history.
    """

    wine = models.ForeignKey(
        "pricing.Wine", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False
    )
    merchant_id = models.CharField(max_length=40)
    terms = terms_field()
    price_usd = models.DecimalField(
        max_digits=PRICE_DIGITS,
        decimal_places=PRICE_DECIMALS,
        null=True,
        help_text="The price when it came back in stock. Empty if it went out of stock.",
    )
    is_lapse = models.BooleanField(
        default=False, db_default=False, help_text="Whether we could no longer confirm it. It may have stayed on sale."
    )
    observed_at = models.DateTimeField(help_text="The time of the price, according to the merchant.")
    event_id = models.TextField()
    recorded_at = models.DateTimeField(db_default=Now())

    class Meta:
        verbose_name_plural = "availability"
        indexes = (models.Index(name="pricing_availability_of_wine", fields=["wine", "observed_at"]),)
        constraints = (
            models.CheckConstraint(
                name="pricing_availability_price", condition=Q(price_usd__isnull=True) | Q(price_usd__gt=0)
            ),
        )

    def __str__(self) -> str:
        status = "out of stock" if self.price_usd is None else "back in stock"
        return f"{self.wine_id} {self.observed_at:%Y-%m-%d}: {status}"


class RemovedPrice(models.Model):
    """A wrong price that an operator removed from the history. Rebuilds leave it out."""

    event_id = models.TextField(primary_key=True)
    wine_id = models.CharField(max_length=40, db_index=True)
    merchant_id = models.CharField(max_length=40)
    terms = terms_field()
    price_usd = models.DecimalField(max_digits=PRICE_DIGITS, decimal_places=PRICE_DECIMALS)
    native_price = native_price_field()
    native_currency = native_currency_field()
    observed_at = models.DateTimeField()
    late = models.BooleanField(default=False)
    removed_at = models.DateTimeField()

    class Meta:
        ordering = ("-removed_at",)

    def __str__(self) -> str:
        return f"{self.wine_id} {self.observed_at:%Y-%m-%d}: ${self.price_usd}"
