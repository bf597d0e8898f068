"""Shows offers to operators."""

from datetime import datetime

from django.contrib import admin
from django.http import HttpRequest

from jobs.admin.base import ReadOnlyAdmin
from pricing.admin.sale_states import SaleStateColumns
from pricing.models import AnyOffer


@admin.register(AnyOffer)
class OfferAdmin(SaleStateColumns, ReadOnlyAdmin):
    list_display = (
        *("wine", "merchant", "terms", "price_usd", "native_price", "native_currency", "case_price"),
        *("occurred_at", "seen_at", "sale_state", "end_reason", "ended_at"),
    )
    list_filter = ("merchant",)
    list_select_related = ("wine", "merchant")
    search_fields = ("wine__id", "wine__name")
    exclude = ("withdrawn_at", "lapsed_at")
    readonly_fields = ("sale_state", "end_reason", "ended_at")

    @admin.display(description="not on sale since", ordering="withdrawn_at")
    def ended_at(self, offer: AnyOffer) -> datetime | None:
        return offer.withdrawn_at

    def has_view_permission(self, request: HttpRequest, obj: AnyOffer | None = None) -> bool:
        return request.user.has_perm("pricing.view_offer")
