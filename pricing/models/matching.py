"""Defines what the matcher remembers about wines: their other names, their keys, and likely duplicates."""

from django.db import models
from django.db.models.functions import Now


class WineAlias(models.Model):
    """A title and the codes under which a shop has listed a wine. It stays when the listing changes or ends."""

    wine = models.ForeignKey("pricing.Wine", on_delete=models.CASCADE, related_name="aliases")
    merchant_id = models.CharField(max_length=40, blank=True)  # empty for the name of a merged wine
    source_id = models.CharField(max_length=200, blank=True)  # of the listing
    title = models.CharField(max_length=500)
    producer = models.CharField(max_length=200, blank=True)
    category = models.CharField(max_length=500, blank=True)
    gtin = models.CharField(max_length=14, blank=True, verbose_name="GTIN")
    lwin = models.CharField(max_length=7, blank=True, verbose_name="LWIN")

    class Meta:
        verbose_name_plural = "wine aliases"

    def __str__(self) -> str:
        return self.title


class WineKey(models.Model):
    """A hash of a name or code, by which the matcher finds a wine. A key that is out of date does no harm."""

    pk = models.CompositePrimaryKey("key", "wine_id")
    key = models.BigIntegerField()
    wine = models.ForeignKey(
        "pricing.Wine", on_delete=models.DO_NOTHING, related_name="+", db_constraint=False, db_index=False
    )

    class Meta:
        indexes = (models.Index(name="pricing_winekey_of_wine", fields=["wine"]),)

    def __str__(self) -> str:
        return f"{self.key}: {self.wine_id}"


class LikelyDuplicate(models.Model):
    """A new wine that may be the same as an older one. The matcher was not sure, so both have their own prices.

    The page of each shows the other. Operators are asked about the pair unless it `is_remote`.
    """

    wine = models.ForeignKey("pricing.Wine", on_delete=models.CASCADE, related_name="+", db_index=False)
    other = models.ForeignKey("pricing.Wine", on_delete=models.CASCADE, related_name="+")
    is_remote = models.BooleanField(db_default=False, help_text="One name has words that the other lacks.")
    created_at = models.DateTimeField(db_default=Now())
    dismissed_at = models.DateTimeField(null=True, help_text="When an operator decided that they are different wines.")

    class Meta:
        constraints = (models.UniqueConstraint(name="pricing_likelyduplicate_identity", fields=["wine", "other"]),)

    def __str__(self) -> str:
        return f"{self.wine_id} may be {self.other_id}"
