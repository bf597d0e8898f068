"""Shows offers to operators."""

from django.contrib import admin
from django.http import HttpRequest
from django.utils import formats, timezone
from django.utils.html import format_html

from jobs.admin.base import ReadOnlyAdmin
from pricing.admin.sale_states import SaleStateColumns
from pricing.models import AnyOffer


@admin.register(AnyOffer)
class OfferAdmin(SaleStateColumns, ReadOnlyAdmin):
    list_display = (
        *("wine", "merchant", "sale_state", "terms", "price_usd", "native_price", "native_currency", "case_price"),
        *("occurred_at", "seen_at", "ended_at", "end_reason"),
    )
    list_filter = ("merchant",)
    list_select_related = ("wine", "merchant")
    search_fields = ("wine__id", "wine__name")
    exclude = ("withdrawn_at", "lapsed_at")
    readonly_fields = ("sale_state", "end_reason", "ended_at")

    @admin.display(description="not on sale since", ordering="withdrawn_at")
    def ended_at(self, offer: AnyOffer) -> str:
        if offer.withdrawn_at is None:
            return self.get_empty_value_display()
        since = formats.date_format(timezone.localtime(offer.withdrawn_at), "DATETIME_FORMAT")
        return format_html('<span class="nowrap">{}</span>', since)

    def has_view_permission(self, request: HttpRequest, obj: AnyOffer | None = None) -> bool:
        return request.user.has_perm("pricing.view_offer")
