"""Lets operators make and undo corrections, and decide about likely duplicates and users' reports."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from django.contrib import admin, messages
from django.contrib.admin.views.main import ChangeList
from django.core.exceptions import BadRequest, PermissionDenied
from django.db import transaction
from django.db.models import Model, QuerySet
from django.http import HttpRequest, HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.template.loader import render_to_string
from django.template.response import TemplateResponse
from django.urls import path
from django.utils import timezone
from django.views.decorators.http import require_POST

from jobs.admin.base import ReadOnlyAdmin
from jobs.lib.plurals import count_of
from pricing.corrections import families, labels, reports, rules, selectors, services
from pricing.corrections.errors import CorrectionError
from pricing.listings.state import listing_details
from pricing.models import Correction, LikelyDuplicate, Wine
from pricing.names.matching import find_mismatch
from pricing.vintages import members_of

CORRECT = "pricing.add_correction"  # the permission for everything here
AT_ONCE = 50  # corrections in one request, which must end within seconds
LONGEST_TEXT = 500
Row = TypeVar("Row", bound=Model)
ROW_ID = re.compile(r"[0-9]{1,18}")


def _read(values: QueryDict, name: str) -> str:
    text = values.get(name, "").strip()[:LONGEST_TEXT]
    if "\x00" in text:
        raise BadRequest(f"NUL in {name}")
    return text


def _check_permission(request: HttpRequest) -> None:
    if not request.user.has_perm(CORRECT):
        raise PermissionDenied


class CorrectingAdmin(ReadOnlyAdmin):
    list_per_page = AT_ONCE

    class Media:
        css = {"all": ("pricing/corrections.css",)}

    def has_correct_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm(CORRECT)

    def has_view_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return self.has_correct_permission(request) or super().has_view_permission(request, obj)

    def selected(self, request: HttpRequest, queryset: QuerySet[Row]) -> list[Row]:
        """Returns the rows of an action, or none if they are too many."""
        rows = list(queryset[: AT_ONCE + 1])
        if len(rows) > AT_ONCE:
            self.message_user(request, labels.TOO_MANY_ROWS.format(limit=AT_ONCE), messages.ERROR)
            return []
        return rows

    def correct(self, request: HttpRequest, action: Callable[..., Correction]) -> Correction:
        """Makes or undoes a correction, together with its entry in the admin's log. Raises CorrectionError."""
        with transaction.atomic():
            correction = action(now=timezone.now())
            self.log_change(request, correction, "Undone." if correction.undone_at else correction.summary)
        return correction


@admin.register(Correction)
class CorrectionAdmin(CorrectingAdmin):
    list_display = ("summary", "is_automatic", "created_at", "undone_at")
    list_filter = ("is_automatic", "kind")
    fields = ("summary", "source", "target", "is_automatic", "created_at", "undone_at")
    search_fields = ("summary", "=source__id", "=target__id")
    actions = ("undo",)

    def get_queryset(self, request: HttpRequest) -> QuerySet[Correction]:
        return super().get_queryset(request).defer("moved")

    def get_urls(self) -> list[Any]:
        protect = self.admin_site.admin_view
        return [
            path("merge/<slug:wine_id>/", protect(self.merge_view), name="pricing_correction_merge"),
            path("move/<slug:wine_id>/", protect(self.move_view), name="pricing_correction_move"),
            path("family/<slug:wine_id>/", protect(self.family_view), name="pricing_correction_family"),
            path("<int:pk>/undo/", require_POST(protect(self.undo_view)), name="pricing_correction_undo"),
            *super().get_urls(),
        ]

    def merge_view(self, request: HttpRequest, wine_id: str) -> HttpResponse:
        """Finds a wine's duplicate. The button that is pressed says which of the two stays."""
        _check_permission(request)
        wine = get_object_or_404(Wine, pk=wine_id)
        if request.method == "POST":
            absorbed = _read(request.POST, "absorb")
            ids = (absorbed, wine.pk) if absorbed else (wine.pk, _read(request.POST, "into"))
            if correction := self._try(request, partial(services.merge, wine_id=ids[0], into_id=ids[1])):
                return redirect("wine", correction.target_id)
        text = _read(request.GET, "q") or wine.producer or wine.name
        found = selectors.find_other_wines(wine, text, vintages=[wine.vintage, None])
        rows = [(card, rules.find_obstacle(card.wine, wine), rules.find_obstacle(wine, card.wine)) for card in found]
        possible = [row for row in rows if not (row[1] and row[2])]
        return self._render(request, "merge", "Merge wines", wine, text=text, rows=possible)

    def move_view(self, request: HttpRequest, wine_id: str) -> HttpResponse:
        """Finds the right wine for some of a wine's listings. `shop` limits the choice to a merchant's."""
        _check_permission(request)
        wine = get_object_or_404(Wine, pk=wine_id)
        shop = _read(request.GET, "shop")
        listings = wine.listings.select_related("merchant").order_by("merchant__name", "price", "pk")
        choices = list(listings.filter(merchant=shop) if shop else listings)
        if request.method == "POST":
            ids = [int(id_) if ROW_ID.fullmatch(id_) else 0 for id_ in request.POST.getlist("listing")]
            to_id = None if "new" in request.POST else _read(request.POST, "to")
            if self._try(request, partial(services.move_listings, listing_ids=ids, wine_id=wine.pk, to_id=to_id)):
                return redirect("wine", wine.pk)
        only = choices[0] if len(choices) == 1 else None
        text = _read(request.GET, "q") or (only and only.producer) or wine.producer or wine.name
        found = selectors.find_other_wines(wine, text, vintages=[*(each.vintage for each in choices), None])
        cards = [card for card in found if not all(find_mismatch(listing_details(e), card.wine) for e in choices)]
        return self._render(
            request, "move", "Move a listing", wine, text=text, shop=shop, listings=choices, cards=cards
        )

    def family_view(self, request: HttpRequest, wine_id: str) -> HttpResponse:
        """Separates some of a wine's vintages and sizes, or joins them all with those of another wine."""
        _check_permission(request)
        wine = get_object_or_404(Wine, pk=wine_id)
        if request.method == "POST":
            if other_id := _read(request.POST, "join"):
                action = partial(families.join, wine_id=wine.pk, other_id=other_id)
            else:
                action = partial(families.separate, wine_ids=request.POST.getlist("member"), from_id=wine.pk)
            if self._try(request, action):
                return redirect("wine", wine.pk)
        member_ids = list(members_of([wine.family_id]).values_list("pk", flat=True))
        cards = selectors.load_cards(member_ids)
        members = [cards[member_id] for member_id in member_ids]
        text = _read(request.GET, "q") or wine.producer or wine.name
        others = selectors.find_other_families(wine, text)
        return self._render(request, "family", "Vintages and sizes", wine, text=text, members=members, others=others)

    def undo_view(self, request: HttpRequest, pk: int) -> HttpResponse:
        _check_permission(request)
        correction = get_object_or_404(Correction, pk=pk)
        self._try(request, partial(services.undo, correction_id=pk))
        return redirect("wine", correction.source_id)

    @admin.action(description="Undo", permissions=["correct"])
    def undo(self, request: HttpRequest, queryset: QuerySet[Correction]) -> None:
        for correction in self.selected(request, queryset.order_by("-pk")):
            self._try(request, partial(services.undo, correction_id=correction.pk))

    def _try(self, request: HttpRequest, action: Callable[..., Correction]) -> Correction | None:
        """Shows the result of an action. Returns None if it was refused."""
        try:
            correction = self.correct(request, action)
        except CorrectionError as error:
            self.message_user(request, str(error), messages.ERROR)
            return None
        text = labels.UNDONE.format(correction=correction) if correction.undone_at else correction.summary
        self.message_user(request, text, messages.SUCCESS)
        return correction

    def _render(self, request: HttpRequest, template: str, title: str, wine: Wine, **context: Any) -> HttpResponse:
        context |= {"title": title, "opts": self.opts, "card": selectors.load_cards([wine.pk])[wine.pk]}
        context |= self.admin_site.each_context(request)
        return TemplateResponse(request, f"admin/pricing/correction/{template}.html", context)


class DuplicateList(ChangeList):
    def get_results(self, request: HttpRequest) -> None:
        """Loads the shops and prices of a whole page at once."""
        super().get_results(request)
        cards = selectors.load_cards({id_ for pair in self.result_list for id_ in (pair.wine_id, pair.other_id)})
        for pair in self.result_list:
            pair.cards = (cards[pair.wine_id], cards[pair.other_id])


@admin.register(LikelyDuplicate)
class LikelyDuplicateAdmin(CorrectingAdmin):
    list_display = ("newer_wine", "older_wine")
    list_display_links = None
    list_select_related = ("wine", "other")
    search_fields = ("wine__name", "wine__producer", "other__name", "other__producer")
    ordering = ("other__name", "other__vintage", "pk")
    actions = ("merge", "dismiss")

    def get_queryset(self, request: HttpRequest) -> QuerySet[LikelyDuplicate]:
        return selectors.open_duplicates()

    def get_changelist(self, request: HttpRequest, **kwargs: Any) -> type[ChangeList]:
        return DuplicateList

    def get_urls(self) -> list[Any]:
        view = require_POST(self.admin_site.admin_view(self.dismiss_report_view))
        name = "pricing_likelyduplicate_dismiss_report"
        return [path("reports/<slug:wine_id>/<slug:merchant_id>/dismiss/", view, name=name), *super().get_urls()]

    def changelist_view(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        return super().changelist_view(request, {"title": "Likely duplicates", "reports": selectors.reported_prices})

    @admin.display(description="newer wine")
    def newer_wine(self, pair: Any) -> str:
        return render_to_string("admin/pricing/correction/_card.html", {"card": pair.cards[0]})

    @admin.display(description="older wine")
    def older_wine(self, pair: Any) -> str:
        return render_to_string("admin/pricing/correction/_card.html", {"card": pair.cards[1]})

    @admin.action(description="Merge (they are the same wine)", permissions=["correct"])
    def merge(self, request: HttpRequest, queryset: QuerySet[LikelyDuplicate]) -> None:
        merged = 0
        for pair in self.selected(request, queryset):
            if ids := services.choose_direction(newer_id=pair.wine_id, older_id=pair.other_id):
                try:
                    self.correct(request, partial(services.merge, wine_id=ids[0], into_id=ids[1]))
                except CorrectionError as error:
                    text = labels.NOT_MERGED.format(wine=pair.wine, other=pair.other, reason=error)
                    self.message_user(request, text, messages.ERROR)
                    continue
            merged += 1
        if merged:
            self.message_user(request, labels.PAIRS_MERGED.format(pairs=count_of(merged, "pair")))

    @admin.action(description="Mark as different wines", permissions=["correct"])
    def dismiss(self, request: HttpRequest, queryset: QuerySet[LikelyDuplicate]) -> None:
        pairs = list(queryset)
        with transaction.atomic():
            count = reports.dismiss_duplicates(ids=[pair.pk for pair in pairs], now=timezone.now())
            for pair in pairs:
                self.log_change(request, pair, "Marked as different wines.")
        self.message_user(request, labels.PAIRS_DISMISSED.format(pairs=count_of(count, "pair")))

    def dismiss_report_view(self, request: HttpRequest, wine_id: str, merchant_id: str) -> HttpResponse:
        _check_permission(request)
        wine = get_object_or_404(Wine, pk=wine_id)
        with transaction.atomic():
            dismissed = reports.dismiss_reports(wine_id=wine_id, merchant_id=merchant_id)
            if dismissed:
                self.log_change(request, wine, f"Dismissed the reports about {merchant_id}.")
        if dismissed:
            self.message_user(request, labels.REPORT_DISMISSED)
        else:
            self.message_user(request, labels.REPORT_IS_GONE, messages.WARNING)
        return redirect("admin:pricing_likelyduplicate_changelist")
