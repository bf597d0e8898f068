"""Suggests wines to static/suggestions.js while somebody types into the search field."""

from __future__ import annotations

from django.conf import settings
from django.http import HttpRequest, JsonResponse
from django.urls import reverse
from django.utils import timezone
from django.utils.cache import patch_cache_control
from django.views.decorators.http import require_safe

from pricing.currencies.display_currency import shown_currency
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.search.query import suggest
from pricing.selectors import ListedWine, list_wines
from security import rate_limits

MIN_LENGTH = 2
CACHE_SECONDS = 60  # deleting a letter asks for the same text again


@require_safe
def suggestions(request: HttpRequest) -> JsonResponse:
    text = request.GET.get("q", "")
    if len(text.strip()) < MIN_LENGTH or "://" in text:
        return JsonResponse({"wines": []})
    if not rate_limits.consume(request, action="suggestions", key="", rates={"suggestions": settings.SUGGESTION_RATE}):
        return JsonResponse({"wines": []}, status=429)
    wine_ids = suggest(text)
    listed = list_wines(wine_ids, now=timezone.now()) if wine_ids else []
    response = JsonResponse({"wines": [_describe(row) for row in listed]})
    patch_cache_control(response, private=True, max_age=CACHE_SECONDS)
    return response


def _describe(row: ListedWine) -> dict[str, str]:
    wine = row.wine
    size = "" if wine.size_ml == BOTTLE_ML else format_size(wine.size_ml)
    terms = row.best.terms_label if row.best else ""
    return {
        "url": reverse("wine", args=[wine.pk]),
        "name": wine.full_name,
        "about": " · ".join(filter(None, (wine.credit or wine.origin, size, terms))),
        "price": format_money(row.best.price, shown_currency()) if row.best else "",
    }
