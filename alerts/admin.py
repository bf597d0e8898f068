"""Shows alerts, notifications and channels in the admin, read-only except for suppressed email addresses.

Staff who may change a suppression can end it, with a reason that is kept in its history. Addresses and secrets of
channels are never shown.
"""

from __future__ import annotations

from typing import Any

from django import forms
from django.contrib import admin, messages
from django.core.exceptions import PermissionDenied
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import path
from django.utils import timezone

from alerts.deliver.email import suppressions
from alerts.models import Alert, Channel, ChannelDelivery, Decision, Notification, Suppression
from jobs.admin.base import ReadOnlyAdmin


@admin.register(Alert)
class AlertAdmin(ReadOnlyAdmin):
    list_display = ("id", "user", "wine", "merchant", "kind", "currency", "target", "state", "deleted_at", "created_at")
    list_filter = ("state", "kind", "currency")
    list_select_related = ("user", "wine", "merchant")
    search_fields = ("user__email", "wine__name", "=wine__id", "search__text")


@admin.register(Decision)
class DecisionAdmin(ReadOnlyAdmin):
    list_display = ("decided_at", "alert", "outcome", "price", "merchant_name", "reason", "event_id")
    list_filter = ("outcome",)
    list_select_related = ("alert",)
    search_fields = ("=event_id", "=alert__id")


@admin.register(Notification)
class NotificationAdmin(ReadOnlyAdmin):
    list_display = ("created_at", "alert", "state", "currency", "old_price", "new_price", "merchant_name", "settled_at")
    list_filter = ("state",)
    list_select_related = ("alert",)
    search_fields = ("=event_id", "=alert__id")


class UnsuppressForm(forms.Form):
    reason = forms.CharField(
        max_length=500,
        help_text="Saved in the history. After a spam report, also allow the address at the email provider.",
    )


class SuppressionStateFilter(admin.SimpleListFilter):
    title = "state"
    parameter_name = "state"

    def lookups(self, request: HttpRequest, model_admin: Any) -> list[tuple[str, str]]:
        return [("holds", "Blocked"), ("lifted", "Allowed again")]

    def queryset(self, request: HttpRequest, queryset: QuerySet[Suppression]) -> QuerySet[Suppression]:
        if self.value() not in {"holds", "lifted"}:
            return queryset
        return queryset.filter(lifted_at__isnull=self.value() == "holds")


@admin.register(Suppression)
class SuppressionAdmin(ReadOnlyAdmin):
    list_display = ("address", "why", "since", "lifted_at")
    list_filter = (SuppressionStateFilter, "why")
    search_fields = ("=address",)
    ordering = ("-since",)
    fields = ("user", "address", "why", "since", "lifted_at", "lift_again_at")
    change_form_template = "admin/alerts/suppression/change_form.html"

    def get_urls(self) -> list[Any]:
        unsuppress_view = self.admin_site.admin_view(self.unsuppress_view)
        return [path("<int:pk>/lift/", unsuppress_view, name="alerts_suppression_lift"), *super().get_urls()]

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        is_id = object_id.isdecimal() and len(object_id) < 19
        is_active = is_id and Suppression.objects.filter(pk=int(object_id), lifted_at=None).exists()
        context = {"unsuppress_form": UnsuppressForm()} if is_active and self._can_unsuppress(request) else {}
        return super().change_view(request, object_id, form_url, {**(extra_context or {}), **context})

    def unsuppress_view(self, request: HttpRequest, pk: int) -> HttpResponse:
        if request.method != "POST" or not self._can_unsuppress(request):
            raise PermissionDenied
        suppression = Suppression.objects.filter(pk=pk).first()
        if suppression is None:
            raise Http404
        form = UnsuppressForm(request.POST)
        if not form.is_valid():
            messages.error(request, "The address is still blocked. Please give a reason.")
        elif suppressions.unsuppress_as_staff(user_id=pk, by=str(request.user.pk), now=timezone.now()):
            self.log_change(request, suppression, f"Allowed again: {form.cleaned_data['reason']}")
            messages.success(request, f"Emails to {suppression.address} are allowed again.")
        else:
            messages.warning(request, "This address was already allowed again.")
        return redirect("admin:alerts_suppression_change", pk)

    def _can_unsuppress(self, request: HttpRequest) -> bool:
        return request.user.has_perm("alerts.change_suppression")


@admin.register(Channel)
class ChannelAdmin(ReadOnlyAdmin):
    list_display = ("id", "user", "kind", "shown", "last_delivery_at", "given_up", "off_at", "off_because")
    list_filter = ("kind", ("off_at", admin.EmptyFieldListFilter))
    list_select_related = ("user",)
    search_fields = ("user__email", "shown")
    fields = (
        *("user", "kind", "shown", "created_at", "last_delivery_at", "retry_at", "given_up", "off_at", "off_because"),
        *("signature", "old_secret_until"),
    )

    def signature(self, channel: Channel) -> str:
        return "signed with the owner's secret" if channel.sealed_secret else "not signed"


@admin.register(ChannelDelivery)
class ChannelDeliveryAdmin(ReadOnlyAdmin):
    list_display = ("created_at", "channel", "notification", "state", "tries", "answer", "settled_at")
    list_filter = ("state",)
    list_select_related = ("channel", "notification")
    search_fields = ("=channel__id", "=notification__event_id")
