"""Shows purchases, payments without an order, stock and sellers in the admin.

Operators edit the stock. They cannot edit a purchase, but resume it, compensate it or mark it as resolved.
"""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.core.exceptions import PermissionDenied
from django.db.models import Count, Min, Q, QuerySet
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.urls import path
from django.utils import timezone

from jobs.admin.base import ReadOnlyAdmin
from jobs.dead_letters.selectors import usernames
from jobs.lib.plurals import count_of
from jobs.lib.time_format import span
from pricing.admin.editing import EditingAdmin, EditingForm
from pricing.currencies.price_field import LONGEST_TEXT, read_typed_price
from pricing.listings.services import expect_changes
from winecellar.purchases import labels, services, stock_counts
from winecellar.purchases.delivery import standardize_rates
from winecellar.purchases.models import (
    AWAITS_SHIPPING,
    HAS_ENDED,
    UNSETTLED,
    Dispute,
    Entry,
    LostPayment,
    Money,
    Purchase,
    PurchaseMail,
    Seller,
    StockItem,
)
from winecellar.purchases.selectors import (
    PurchaseStatus,
    get_item,
    is_selling,
    select_orders_in_doubt,
    select_owed_refunds,
    status_label,
)
from winecellar.purchases.state_machine import NEEDS_OPERATOR, Event, PurchaseRefusedError

RUNBOOK = "docs/runbooks/purchases.md"


@dataclass(frozen=True)
class PurchaseAction:
    event: Event
    label: str
    description: str

    @property
    def permission(self) -> str:
        return f"purchases.{self.event.value}_purchase"


ACTIONS = {
    action.event.value: action
    for action in (
        PurchaseAction(Event.RESUME, "Resume", "Ask the payment provider again and continue with its answer."),
        PurchaseAction(
            Event.COMPENSATE,
            "Cancel and refund",
            "Cancel the purchase: release the bottles, and cancel or refund the charge.",
        ),
        PurchaseAction(
            Event.RESOLVE,
            "Mark as resolved",
            "You have solved the problem manually. Nothing more happens automatically.",
        ),
    )
}
# In their place, for an order that its buyer wants to cancel.
ANSWERS_FOR_MERCHANT = {
    Event.COMPENSATE: PurchaseAction(
        Event.COMPENSATE, "Cancel and refund", "The merchant has not shipped the order: refund the buyer."
    ),
    Event.RESOLVE: PurchaseAction(
        Event.RESOLVE, "Mark as shipped", "The merchant has shipped the order, so it stands. We email the buyer."
    ),
}
MARK_REFUND_AS_PAID = PurchaseAction(
    Event.RESOLVE, "Mark refund as paid", "You have paid the buyer for each refund that failed. This moves no money."
)


def _adapt(action: PurchaseAction, purchase: Purchase) -> PurchaseAction:
    if action.event is Event.RESOLVE and services.find_mark(purchase) is Entry.Kind.REFUND_PAID:
        return MARK_REFUND_AS_PAID
    return ANSWERS_FOR_MERCHANT.get(action.event, action) if purchase.awaits_cancellation else action


class PurchaseStateFilter(admin.SimpleListFilter):
    title = "progress"
    parameter_name = "standing"

    def lookups(self, request: HttpRequest, model_admin: Any) -> list[tuple[str, str]]:
        return [
            ("person", "Needs a decision"),
            ("open", "In progress"),
            ("unshipped", "Paid, not shipped"),
            ("unsettled", "Not settled with the merchant"),
            ("ended", "Finished"),
        ]

    def queryset(self, request: HttpRequest, queryset: QuerySet[Purchase]) -> QuerySet[Purchase]:
        match self.value():
            case "person":
                is_unclear = Q(state__in=[state.value for state in NEEDS_OPERATOR])
                owed = list(select_owed_refunds().values_list("purchase", flat=True))
                in_doubt = list(select_orders_in_doubt(timezone.now()).values_list("pk", flat=True))
                return queryset.filter(is_unclear | Q(pk__in=owed + in_doubt)).order_by("changed_at")
            case "open":
                return queryset.exclude(HAS_ENDED).order_by("changed_at")
            case "unshipped":
                return queryset.filter(AWAITS_SHIPPING).order_by("created_at")
            case "unsettled":
                return queryset.filter(UNSETTLED).order_by("unsettled_since")
            case "ended":
                return queryset.filter(HAS_ENDED)
        return queryset


class ReasonForm(forms.Form):
    note = forms.CharField(label="Reason", max_length=500, widget=forms.Textarea(attrs={"rows": 3, "cols": 60}))


class CancelSaleForm(ReasonForm):
    is_undeliverable = forms.BooleanField(
        label="The merchant can’t deliver, so stop selling this wine until its next count", required=False
    )


@admin.register(Purchase)
class PurchaseAdmin(ReadOnlyAdmin):
    list_display = (
        "reference",
        "status",
        "age",
        "wine_name",
        "merchant_name",
        "quantity",
        "amount",
        "currency",
        "attempts",
    )
    list_filter = (PurchaseStateFilter, "state")
    search_fields = ("=reference", "=intent_id", "=buyer__email", "=item__merchant__id")

    @admin.display(ordering="state")
    def status(self, purchase: Purchase) -> str:
        return status_label(purchase)

    @admin.display(description="in this state for", ordering="changed_at")
    def age(self, purchase: Purchase) -> str:
        return span(timezone.now() - purchase.changed_at)

    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [
            path("<int:pk>/act/<slug:name>/", wrap(self.action_view), name="purchases_purchase_decide"),
            *super().get_urls(),
        ]

    def changelist_view(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        """Shows above the list how many purchases are in progress in each state, and since when."""
        in_progress = Purchase.objects.order_by().exclude(HAS_ENDED)
        rows = in_progress.values("state").annotate(count=Count("pk"), oldest=Min("changed_at")).order_by("oldest")
        states = [(row["state"], row["count"], row["oldest"], row["state"] in NEEDS_OPERATOR) for row in rows]
        return super().changelist_view(request, {"states": states, "runbook": RUNBOOK, **(extra_context or {})})

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        """Shows a purchase with its log, money, emails and disputes."""
        purchase = self._get_purchase(request, object_id)
        entries = list(Entry.objects.filter(purchase=purchase))
        names = usernames([entry.by for entry in entries])
        allowed = [action for action in ACTIONS.values() if request.user.has_perm(action.permission)]
        return self._render(
            request,
            "detail",
            purchase,
            entries=[(entry, names[entry.by]) for entry in entries],
            money=Money.objects.filter(purchase=purchase),
            emails=PurchaseMail.objects.filter(purchase=purchase),
            disputes=Dispute.objects.filter(purchase=purchase),
            actions=[_adapt(action, purchase) for action in allowed if services.can_intervene(purchase, action.event)],
            label=status_label(purchase),
            canceled_by=PurchaseStatus(purchase, entries, []).canceled_by,
            dispute_note=labels.DISPUTE_STATES.get(purchase.dispute, ""),
            owed_refunds=select_owed_refunds().filter(purchase=purchase),
            needs_operator=purchase.state in NEEDS_OPERATOR,
            keys=[f"{purchase.reference}-{step}" for step in ("open", "confirm", "refund-1")],
        )

    def action_view(self, request: HttpRequest, pk: int, name: str) -> HttpResponse:
        """Asks the operator for a reason, then performs the action."""
        purchase = self._get_purchase(request, str(pk))
        action = ACTIONS.get(name)
        if action is None:
            raise Http404
        if not request.user.has_perm(action.permission):
            raise PermissionDenied
        action = _adapt(action, purchase)
        if request.POST.get("button", action.label) != action.label:  # the same address now does something else
            messages.warning(request, labels.CHANGED_MEANWHILE)
            return redirect("admin:purchases_purchase_change", pk)
        cancels_sale = action.event is Event.COMPENSATE and purchase.is_bought
        form = (CancelSaleForm if cancels_sale else ReasonForm)(request.POST or None)
        if request.method == "POST" and form.is_valid():
            try:
                services.intervene(
                    purchase_id=pk,
                    event=action.event,
                    by=str(request.user.pk),
                    note=form.cleaned_data["note"],
                    is_undeliverable=form.cleaned_data.get("is_undeliverable", False),
                    now=timezone.now(),
                )
            except PurchaseRefusedError as error:
                form.add_error(None, str(error))
            else:
                done = labels.REFUND_MARKED if action is MARK_REFUND_AS_PAID else labels.ACTION_DONE[action.event]
                messages.success(request, done.format(reference=purchase.reference))
                return redirect("admin:purchases_purchase_change", pk)
        return self._render(request, "action", purchase, action=action, form=form)

    def _get_purchase(self, request: HttpRequest, object_id: str) -> Purchase:
        if not self.has_view_permission(request):
            raise PermissionDenied
        found = Purchase.objects.select_related("buyer", "item").filter(pk=object_id if object_id.isdecimal() else 0)
        purchase = found.first() if len(object_id) <= 18 else None
        if purchase is None:
            raise Http404
        return purchase

    def _render(self, request: HttpRequest, name: str, purchase: Purchase, **context: Any) -> HttpResponse:
        return TemplateResponse(
            request,
            f"admin/purchases/purchase/{name}.html",
            {
                **self.admin_site.each_context(request),
                "title": str(purchase),
                "opts": self.opts,
                "purchase": purchase,
                "runbook": RUNBOOK,
                **context,
            },
        )


@admin.register(LostPayment)
class LostPaymentAdmin(EditingAdmin):
    list_display = ("reference", "description", "amount", "currency", "is_charged", "resolution")
    list_filter = ("is_charged",)
    search_fields = ("=reference", "=intent_id")
    readonly_fields = ("reference", "intent_id", "description", "amount", "currency", "is_charged", "checked_at")
    fields = (*readonly_fields, "resolution")

    def has_add_permission(self, request: HttpRequest) -> bool:
        return False

    def has_delete_permission(self, request: HttpRequest, obj: LostPayment | None = None) -> bool:
        return False


class StockForm(EditingForm):
    edited_together = frozenset({"price", "currency"})
    price = forms.CharField(max_length=LONGEST_TEXT, help_text=StockItem._meta.get_field("price").help_text)

    def __init__(self, *args: Any, **options: Any) -> None:
        """Shows the price that buyers pay now: the merchant's feeds may have changed it."""
        super().__init__(*args, **options)
        if self.instance.pk:
            item = get_item(self.instance.pk)
            self.initial.update(price=item.price, currency=item.currency)

    def clean_on_hand(self) -> int:
        on_hand: int = self.cleaned_data["on_hand"]
        if on_hand < self.instance.reserved:
            raise forms.ValidationError(labels.BELOW_RESERVED.format(count=self.instance.reserved))
        return on_hand

    def clean_price(self) -> Decimal:
        return read_typed_price(self.cleaned_data["price"], self["currency"].value() or "", strict=True)


@admin.register(StockItem)
class StockItemAdmin(EditingAdmin):
    form = StockForm
    list_display = ("wine", "merchant", "on_hand", "reserved", "price", "currency", "counted", "changed_at")
    list_filter = ("merchant",)
    list_select_related = ("wine", "merchant")
    search_fields = ("wine__id", "wine__name")
    autocomplete_fields = ("wine", "merchant")
    fields = ("merchant", "wine", "on_hand", "reserved", "price", "currency", "counted", "counted_at", "changed_at")

    def get_fields(self, request: HttpRequest, obj: StockItem | None = None) -> tuple[str, ...]:
        return self.fields if obj else ("merchant", "wine", "on_hand", "price", "currency")

    def get_readonly_fields(self, request: HttpRequest, obj: StockItem | None = None) -> tuple[str, ...]:
        return ("reserved", "counted", "counted_at", "changed_at", *(("merchant", "wine") if obj else ()))

    def has_delete_permission(self, request: HttpRequest, obj: StockItem | None = None) -> bool:
        return False  # purchases refer to it; set the bottles on hand to 0 instead

    def save_model(self, request: HttpRequest, obj: StockItem, form: Any, change: bool) -> None:
        """Saves under the item's lock, so that reservations and sales since the page was loaded are kept."""
        saved = stock_counts.set_stock(
            merchant=obj.merchant,
            wine=obj.wine,
            on_hand=obj.on_hand if not change or "on_hand" in form.changed_data else None,
            price=obj.price,
            currency=obj.currency,
            now=timezone.now(),
        )
        obj.pk = saved.pk
        if not is_selling(obj.merchant_id):
            messages.warning(request, labels.NOT_FOR_SALE)


class SellerForm(EditingForm):
    seen_pause = forms.CharField(required=False, widget=forms.HiddenInput)

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.initial["seen_pause"] = self.instance.paused_because

    def clean_shipping_rates(self) -> str:
        return standardize_rates(self.cleaned_data["shipping_rates"])


@admin.register(Seller)
class SellerAdmin(EditingAdmin):
    form = SellerForm
    list_display = ("merchant", "orders_to", "stripe_account", "paused_because")
    list_select_related = ("merchant",)
    search_fields = ("merchant__name", "orders_to")
    autocomplete_fields = ("merchant",)

    def get_readonly_fields(self, request: HttpRequest, obj: Seller | None = None) -> tuple[str, ...]:
        if obj is None:
            return ()
        return ("merchant", "paused_because") if obj.paused_because else ("merchant",)

    def save_model(self, request: HttpRequest, obj: Seller, form: Any, change: bool) -> None:
        """Ends a pause that the page showed, and treats the next price list as new if feeds now set the stock."""
        if obj.paused_because and obj.paused_because.split() != request.POST.get("seen_pause", "").split():
            messages.warning(request, labels.PAUSED_MEANWHILE.format(reason=obj.paused_because))
        # Locks purchases before the seller, as workers do.
        elif unsent := services.resume_selling(seller=obj, now=timezone.now()):
            messages.info(request, labels.ORDERS_SENT_AGAIN.format(orders=count_of(unsent, "order")))
        super().save_model(request, obj, form, change)
        if obj.stock_from_feed and (not change or "stock_from_feed" in form.changed_data):
            expect_changes(obj.merchant)
