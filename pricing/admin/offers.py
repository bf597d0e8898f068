"""Shows offers to operators."""

from django.contrib import admin
from django.http import HttpRequest

from jobs.admin.base import ReadOnlyAdmin
from pricing.models import AnyOffer


@admin.register(AnyOffer)
class OfferAdmin(ReadOnlyAdmin):
    list_display = (
        *("wine", "merchant", "terms", "price_usd", "native_price", "native_currency", "case_price"),
        *("occurred_at", "seen_at", "withdrawn_at"),
    )
    list_filter = ("merchant",)
    list_select_related = ("wine", "merchant")
    search_fields = ("wine__id", "wine__name")

    def has_view_permission(self, request: HttpRequest, obj: AnyOffer | None = None) -> bool:
        return request.user.has_perm("pricing.view_offer")
