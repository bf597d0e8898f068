"""Shows the state and the reason of an offer or a listing in the admin."""

from django.contrib import admin
from django.utils.html import format_html

from pricing.models import AnyOffer, Listing
from pricing.sale_states import EndReason, SaleState


class SaleStateColumns:
    @admin.display(description="state", ordering="state")
    def sale_state(self, row: AnyOffer | Listing) -> str:
        return SaleState(row.state).label.capitalize()

    @admin.display(description="reason", ordering="reason")
    def end_reason(self, row: AnyOffer | Listing) -> str:
        if not row.reason:
            return "-"
        return format_html('<span class="nowrap">{}</span>', EndReason.read(row.reason, row.state).explanation)
