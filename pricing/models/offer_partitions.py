"""Defines the two partitions of AnyOffer, under the names that released programs, permissions and admin pages use.

Use AnyOffer everywhere else: each of these models lacks some offers. `makemigrations` ignores them, since Postgres
gives them the columns of their parent. To change a constraint, write its SQL for both tables.
"""

from django.db import models
from django.db.models import Q

from pricing.models.fields import native_price_constraint, native_price_field, tax_constraint, terms_field
from pricing.models.offers import CASE_PRICE, BaseOffer
from pricing.terms import KEY_PATTERN, PLAIN


class Offer(BaseOffer):
    """An offer on plain terms: a single bottle at an ordinary price."""

    merchant = models.ForeignKey("pricing.Merchant", on_delete=models.PROTECT, related_name="offers")
    wine = models.ForeignKey("pricing.Wine", on_delete=models.PROTECT, related_name="offers", db_index=False)
    terms = PLAIN
    case_price = None

    class Meta:
        managed = False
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
        managed = False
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
