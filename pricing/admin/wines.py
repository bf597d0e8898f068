"""Lets operators edit merchants and wines, view prices, and release or reject held prices."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.core.exceptions import PermissionDenied
from django.db import models, transaction
from django.db.models import QuerySet
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import path, reverse
from django.utils import timezone
from django.utils.html import format_html
from django.utils.text import capfirst
from django.views.decorators.http import require_POST

from jobs.admin.base import ReadOnlyAdmin
from jobs.dead_letters.store import write_audit
from jobs.lib.plurals import count_of
from pricing import labels
from pricing.admin.editing import EditingAdmin
from pricing.countries import COUNTRIES
from pricing.listings import whole_list
from pricing.listings.identifying import wines
from pricing.models import Availability, HeldPrice, LikelyDuplicate, Merchant, PriceHistory, Wine
from pricing.names import codes
from pricing.offers import release_held_prices
from pricing.offers.selectors import is_on_sale
from pricing.offers.services import UnknownWineError
from pricing.price_rules import PriceVerdict
from pricing.vintages import members_of
from pricing.wine_tables import wine_tables

COUNTRY_GROUPS = {"EU": "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK", "UK": "GB"}


def _check_id(text: str, pattern: str, rule: str) -> str:
    if not re.fullmatch(pattern, text):
        raise forms.ValidationError(rule)
    return text


def _check_range(number: int | None, lowest: int, highest: int) -> int | None:
    if number is not None and not lowest <= number <= highest:
        raise forms.ValidationError(labels.NUMBER_RULE.format(lowest=lowest, highest=highest))
    return number


class MerchantForm(forms.ModelForm):  # type: ignore[type-arg]
    """Offers countries by their names, and accepts the codes of a list in any case and with any separator."""

    country = forms.ChoiceField(
        choices=[("", "Unknown"), *COUNTRIES.items()],
        required=False,
        help_text="Where the shop is.",
    )
    phone = forms.CharField(required=False, max_length=60, help_text="Shown with offers that have no link.")
    delivers_to = forms.CharField(
        required=False,
        widget=forms.TextInput(attrs={"class": "vTextField"}),
        help_text="Country codes, such as GB, IE. EU stands for its members. Leave it empty if you don’t know.",
    )

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.initial["delivers_to"] = ", ".join(self.instance.delivers_to)

    def clean_id(self) -> str:
        return _check_id(self.cleaned_data["id"], r"mch_[a-z0-9_]+", labels.MERCHANT_ID_RULE)

    def clean_delivers_to(self) -> list[str]:
        sent = re.findall(r"[^\s,;]+", self.cleaned_data["delivers_to"].upper())
        found = {code for each in sent for code in COUNTRY_GROUPS.get(each, each).split()}
        if unknown := sorted(found - COUNTRIES.keys()):
            raise forms.ValidationError(f"Not a country code: {', '.join(unknown)}. Use two letters, such as DE.")
        return sorted(found)


def _explain_refusal(request: HttpRequest, deleted: Any, counts: Any, lacking: set[str], protected: list[Any]) -> Any:
    """Names what keeps a record from being deleted. No permission helps with rows that only the system writes."""
    if protected:
        return deleted, counts, set(), protected
    if getattr(request.user, "is_superuser", False):
        return deleted, counts, set(), [capfirst(name) for name in sorted(lacking)]
    return deleted, counts, lacking, protected


@admin.register(Merchant)
class MerchantAdmin(EditingAdmin):
    form = MerchantForm
    list_display = ("name", "id", "website", "country")
    search_fields = ("id", "name")
    exclude = ("created_at",)
    formfield_overrides = {models.URLField: {"assume_scheme": "https"}}
    actions = ("end_offers",)

    @admin.action(description="End offers until the next prices arrive", permissions=["change"])
    def end_offers(self, request: HttpRequest, queryset: QuerySet[Merchant]) -> None:
        for merchant in queryset.order_by("pk"):
            with transaction.atomic():  # the change and its log entry
                offers = count_of(whole_list.end_all_offers(merchant=merchant, now=timezone.now()), "offer")
                self.log_change(request, merchant, f"Ended {offers}.")
            self.message_user(request, labels.OFFERS_ENDED.format(offers=offers, shop=merchant.name))

    def get_readonly_fields(self, request: HttpRequest, obj: Merchant | None = None) -> tuple[str, ...]:
        return ("id", "created_at") if obj else ()

    def get_deleted_objects(self, objs: Any, request: HttpRequest) -> Any:
        return _explain_refusal(request, *super().get_deleted_objects(objs, request))


class WineForm(forms.ModelForm):  # type: ignore[type-arg]
    """Accepts codes with spaces and in all their lengths."""

    gtin = forms.CharField(required=False, label="GTIN", help_text="The barcode of the bottle.")
    lwin = forms.CharField(required=False, label="LWIN", help_text="Only the first seven digits are used.")

    def clean_id(self) -> str:
        return _check_id(self.cleaned_data["id"], r"wn_[A-Za-z0-9_]+", labels.WINE_ID_RULE)

    def clean_vintage(self) -> int | None:
        return _check_range(self.cleaned_data["vintage"], 1700, 2200)

    def clean_size_ml(self) -> int | None:
        return _check_range(self.cleaned_data["size_ml"], 50, 30_000)

    def clean_gtin(self) -> str:
        text: str = self.cleaned_data["gtin"]
        return self._read(codes.read_gtin, text) if text else ""

    def clean_lwin(self) -> str:
        text: str = self.cleaned_data["lwin"]
        return self._read(lambda text: codes.read_lwin(text).wine, text) if text else ""

    def _read(self, read: Callable[[str], str], text: str) -> str:
        try:
            return read(text)
        except codes.InvalidCodeError as error:
            raise forms.ValidationError(str(error)) from None


@admin.register(Wine)
class WineAdmin(EditingAdmin):
    form = WineForm
    list_display = ("name", "vintage", "producer", "size_ml", "country", "region", "retired_at")
    list_filter = ("colour", "country", "visibility")
    exclude = ("created_at",)
    search_fields = ("id", "name", "producer", "region", "=gtin", "=lwin")

    def get_readonly_fields(self, request: HttpRequest, obj: Wine | None = None) -> tuple[str, ...]:
        if obj and obj.merged_into_id:  # only undoing the merge lists it again
            return ("id", "created_at", "retired_at", "merged_into")
        return ("id", "created_at") if obj else ()

    def get_deleted_objects(self, objs: Any, request: HttpRequest) -> Any:
        """Lets a wine's likely duplicates go with it, although nobody can delete them on their own page."""
        deleted, counts, lacking, protected = super().get_deleted_objects(objs, request)
        lacking -= {str(LikelyDuplicate._meta.verbose_name)}
        return _explain_refusal(request, deleted, counts, lacking, protected)

    def get_urls(self) -> list[Any]:
        view = require_POST(self.admin_site.admin_view(self.add_starter_wines))
        return [path("starter/", view, name="pricing_wine_starter"), *super().get_urls()]

    def add_starter_wines(self, request: HttpRequest) -> HttpResponse:
        if not self.has_add_permission(request):
            raise PermissionDenied
        result = wine_tables.add_starter_wines(now=timezone.now())
        summary = f"Added {count_of(result.added, 'wine')}."
        if result.added:
            by = str(request.user.pk)
            write_audit(by=by, action="wines-add", selection="starter wines", ids=[], note=summary, details={})
        self.message_user(request, summary)
        return redirect("wines")

    def save_model(self, request: HttpRequest, obj: Wine, form: forms.ModelForm, change: bool) -> None:  # type: ignore[type-arg]
        is_renamed = not {"name", "producer"}.isdisjoint(form.changed_data)
        if is_renamed and not members_of([obj.family_id]).exclude(pk=obj.pk).exists():
            obj.family_id = None  # the new name may be that of other vintages
        super().save_model(request, obj, form, change)
        wines.describe(wines=[obj], now=timezone.now())


@admin.display(description="event", ordering="event_id")
def event(row: PriceHistory | Availability) -> str:
    """Links to the event's history, which leads to what the merchant sent or the shop published."""
    return format_html('<a href="{}?q={}">{}</a>', reverse("admin:jobs_journey_changelist"), row.event_id, row.event_id)


@admin.register(PriceHistory)
class PriceHistoryAdmin(ReadOnlyAdmin):
    list_display = ("wine_id", "merchant_id", "terms", "price_usd", "observed_at", "late", event)
    search_fields = ("=wine__id",)
    ordering = ("-id",)


@admin.register(Availability)
class AvailabilityAdmin(ReadOnlyAdmin):
    list_display = ("wine_id", "merchant_id", "terms", "observed_at", "price_usd", event)
    search_fields = ("=wine__id",)
    ordering = ("-id",)


@admin.register(HeldPrice)
class HeldPriceAdmin(ReadOnlyAdmin):
    list_display = (
        *("wine", "merchant", "price_usd", "last_price_usd", "cause", "terms"),
        *("native_price", "native_currency", "occurred_at", "held_at"),
    )
    list_filter = ("cause", "merchant")
    list_select_related = ("wine", "merchant")
    actions = ("release", "reject")

    def has_review_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("pricing.change_heldprice")

    def _selected(self, request: HttpRequest, queryset: QuerySet[HeldPrice]) -> list[HeldPrice]:
        """Returns the selected prices. Warns if another operator has already reviewed them all."""
        selected = list(queryset)
        if not selected:
            self.message_user(request, labels.HELD_ALREADY_REVIEWED, messages.WARNING)
        return selected

    @admin.action(description="Release (the price is right)", permissions=["review"])
    def release(self, request: HttpRequest, queryset: QuerySet[HeldPrice]) -> None:
        for held in self._selected(request, queryset):
            try:
                with transaction.atomic():  # the change and its log entry
                    outcome = release_held_prices.release(held_id=held.pk, by=str(request.user.pk), now=timezone.now())
                    if outcome and outcome.verdict is not PriceVerdict.NO_RATE:
                        self.log_change(request, held, f"Released: {outcome.verdict.value}.")
            except UnknownWineError:
                self.message_user(request, labels.HELD_WINE_RETIRED.format(price=held), messages.ERROR)
                continue
            if outcome and outcome.verdict is PriceVerdict.NO_RATE:
                message = labels.HELD_NO_RATE.format(price=held, currency=held.native_currency)
                self.message_user(request, message, messages.ERROR)
            elif outcome:
                result = labels.PRICE_VERDICTS[outcome.verdict]
                self.message_user(request, f"{labels.HELD_RELEASED.format(price=held)} {result}")

    @admin.action(description="Reject (the price is wrong)", permissions=["review"])
    def reject(self, request: HttpRequest, queryset: QuerySet[HeldPrice]) -> None:
        for held in self._selected(request, queryset):
            with transaction.atomic():
                rejected = release_held_prices.reject(held_id=held.pk)
                if rejected:
                    self.log_change(request, held, "Rejected.")
            if rejected:
                has_offer = is_on_sale(merchant_id=held.merchant_id, wine_id=held.wine_id, terms=held.terms)
                message = labels.HELD_REJECTED_OFFER_STAYS if has_offer else labels.HELD_REJECTED
                self.message_user(request, message.format(price=held))
