"""Shows offers to operators: those on plain terms and the others, each with a permission of its own."""

from django.contrib import admin

from jobs.admin.base import ReadOnlyAdmin
from pricing.models import Offer, SpecialOffer


@admin.register(Offer)
class OfferAdmin(ReadOnlyAdmin):
    list_display = (
        *("wine", "merchant", "price_usd", "native_price", "native_currency"),
        *("occurred_at", "seen_at", "withdrawn_at"),
    )
    list_filter = ("merchant",)
    list_select_related = ("wine", "merchant")
    search_fields = ("wine__id", "wine__name")


@admin.register(SpecialOffer)
class SpecialOfferAdmin(OfferAdmin):
    list_display = ("wine", "merchant", "terms", *OfferAdmin.list_display[2:], "case_price")  # type: ignore[assignment]
