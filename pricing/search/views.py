"""Suggests wines to static/suggestions.js while somebody types into the search field."""

from __future__ import annotations

from django.conf import settings
from django.http import HttpRequest, JsonResponse
from django.utils import timezone
from django.utils.cache import patch_cache_control
from django.views.decorators.http import require_safe

from pricing import labels
from pricing.currencies.display_currency import shown_currency
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import missing_producer
from pricing.search.results import ResultRow, list_suggestions
from pricing.selectors import ListedWine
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
    rows = list_suggestions(text, user_id=request.user.pk, now=timezone.now())
    response = JsonResponse({"wines": list(map(_describe, rows))})
    patch_cache_control(response, private=True, max_age=CACHE_SECONDS)
    return response


def _describe(row: ResultRow) -> dict[str, str]:
    listed, own = row
    if own is None:
        assert listed, "a row has one or both"
        return _describe_listed(listed)
    price = ""
    about = [own.held, *own.notes[:1]]
    if listed and listed.best:
        price = _describe_listed(listed)["price"]
        for_sale = (listed.wine.vintage_label, format_size(listed.wine.size_ml), listed.best.terms_label)
        about.append(labels.PRICE_OF.format(bottling=", ".join(filter(None, for_sale))))
    return {"url": own.url, "name": own.name, "about": " · ".join(about), "price": price}


def _describe_listed(row: ListedWine) -> dict[str, str]:
    wine = row.wine
    size = "" if wine.size_ml == BOTTLE_ML else format_size(wine.size_ml)
    terms = row.best.terms_label if row.best else ""
    price = format_money(row.best.price, shown_currency()) if row.best else ""
    if row.stands_for_all:
        name, about = wine.name, (missing_producer(wine.name, wine.producer), row.vintages)
        price = price and f"from {price}"
    else:
        name, about = wine.full_name, (wine.credit or wine.origin, "")
    return {
        "url": row.url,
        "name": name,
        "about": " · ".join(filter(None, (*about, size, terms))),
        "price": price,
    }
