"""Serves the searchable list of wines, and the CSV export of a wine's prices."""

import re
from dataclasses import replace
from datetime import datetime
from typing import Any
from urllib.parse import urlencode

from django import forms
from django.core.exceptions import BadRequest
from django.http import HttpRequest, HttpResponse, StreamingHttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_safe

from pricing import labels
from pricing.currencies.display_currency import current_reader
from pricing.currencies.price_field import PriceField
from pricing.exports import price_history
from pricing.following.pasted import shop_lists
from pricing.following.sources.services import SourceRefusedError
from pricing.models import Wine
from pricing.pictures.selectors import find_pictures
from pricing.search import query as search_query
from pricing.search.news import NEW, REDUCED, find_my_news
from pricing.search.pages import BY_MATCH, BY_NAME, BY_PRICE, MAX_COUNT
from pricing.search.query import Query
from pricing.search.results import list_results
from pricing.search.syntax import parse_search
from pricing.search.unread import UnreadAtShop, find_unread
from pricing.visibility import get_visible_wine

WEB_ADDRESS = re.compile(r"(?:https?://|www\.)\S+", re.IGNORECASE)
SAVED_WITH_SEARCH = ("q", "vintage", "colour", "region", "shop", "low", "high")


class WineFilterForm(forms.Form):
    """The filters and the order. An invalid filter is shown with its error and not applied.

    Prices are in the reader's currency.
    """

    vintage = forms.IntegerField(
        required=False,
        min_value=1700,
        max_value=2200,
        widget=forms.TextInput(attrs={"inputmode": "numeric"}),
        error_messages=dict.fromkeys(("invalid", "min_value", "max_value"), labels.INVALID_YEAR),
    )
    colour = forms.ChoiceField(label="Colour", required=False, choices=[("", "Any"), *Wine.Colour.choices])
    region = forms.CharField(required=False, max_length=120, label="Region")
    shop = forms.CharField(required=False, max_length=120)
    low = PriceField(required=False, label="Price from")
    high = PriceField(required=False, label="Price to")
    order = forms.ChoiceField(
        required=False,
        choices=[(BY_MATCH, "Best match"), (BY_NAME, "Name"), (BY_PRICE, "Price")],
        label="Sort by",
    )
    stock = forms.BooleanField(required=False, label="In stock")
    only = forms.ChoiceField(required=False, choices=[(NEW, "New"), (REDUCED, "Reduced")], widget=forms.HiddenInput)

    def clean(self) -> dict[str, Any]:
        low, high = self.cleaned_data.get("low"), self.cleaned_data.get("high")
        if low is not None and high is not None and low > high:
            self.add_error("high", labels.PRICE_RANGE_REVERSED)
            del self.cleaned_data["low"]  # either of them may be wrong
        return self.cleaned_data

    @property
    def in_use(self) -> bool:
        return any(self.data.get(field.name) for field in self.visible_fields())

    def query(self, text: str) -> Query:
        """Returns the search with all valid filters."""
        self.is_valid()
        values = self.cleaned_data
        return Query(
            text=text,
            vintage=values.get("vintage"),
            colour=values.get("colour", ""),
            region=values.get("region", ""),
            in_stock=values.get("stock", False),
            shop=values.get("shop", ""),
            low=search_query.to_dollars(values.get("low")),
            high=search_query.to_dollars(values.get("high")),
            order=values.get("order") or BY_MATCH,
            one_per_family=True,
            only=values.get("only", ""),
        )


@require_safe
def wine_list(request: HttpRequest) -> HttpResponse:
    text = request.GET.get("q", "").strip()
    if "\x00" in text:
        raise BadRequest("NUL in the search")
    if WEB_ADDRESS.fullmatch(text):
        return _go_to_page(text)
    filters = WineFilterForm(request.GET)
    query, now = filters.query(text), timezone.now()
    if query.only:
        query = replace(query, first_ids=find_my_news(request.user.pk, now=now).of_kind(query.only))
    after = request.GET.get("after", "")
    results = list_results(query, user_id=request.user.pk, after=after, now=now)
    context = {
        "search": text,
        "filters": filters,
        "query": query,
        "found": results.found,
        "results": results,
        "unread_products": [] if after else _find_unread(query, results.found.corrected, now),
        "of_my_producers": query.first_ids,
        "pictures": find_pictures(results.wine_ids),
        "alert_url": _alert_url(request, results.found.corrected or text),
        "alert_url_as_typed": _alert_url(request, text),
        "max_count": MAX_COUNT,
        "has_wines": Wine.objects.exists,  # the template calls it only for an empty list
    }
    return render(request, "wines/list.html", context)


def _find_unread(query: Query, corrected: str, now: datetime) -> list[UnreadAtShop]:
    """Tries the words as typed first: what we take for a typo may be the name of a product that we could not read."""
    if query.only:
        return []
    shopper = current_reader()._replace(shop=query.shop)
    for text in dict.fromkeys((query.text, corrected or query.text)):
        words = parse_search(search_query.split_price_limit(text, shopper.currency)[1])
        if found := find_unread(
            words, shopper, region=query.region, vintage=query.vintage, colour=query.colour, now=now
        ):
            return found
    return []


def _alert_url(request: HttpRequest, text: str) -> str:
    """Returns the address of the form that saves this search as an alert, or "" if there is nothing to save."""
    given = request.GET.dict() | {"q": text}
    saved = {name: value for name in SAVED_WITH_SEARCH if (value := given.get(name, "").strip())}
    return reverse("alert-search", query=saved) if saved else ""


def _go_to_page(address: str) -> HttpResponse:
    """Redirects from a shop's URL to our page of that wine, or to the form that adds it."""
    try:
        wine = shop_lists.find_wine(address)
    except SourceRefusedError:
        wine = None
    return redirect("wine", wine.pk) if wine else redirect(f"{reverse('alert-add')}?{urlencode({'url': address})}")


@require_safe
def prices_csv(request: HttpRequest, wine_id: str) -> StreamingHttpResponse:
    wine = get_visible_wine(request, wine_id)
    return StreamingHttpResponse(
        price_history.write_csv(wine, all_terms=request.GET.get("terms") == "all"),
        content_type="text/csv; charset=utf-8",
        headers={"Content-Disposition": f'attachment; filename="{wine.pk}-prices.csv"'},
    )


def page_number(request: HttpRequest) -> int:
    """Returns the `page` parameter, or 1 if it is not a number. The selectors limit it to the existing pages."""
    try:
        return int(request.GET.get("page", "1"))
    except ValueError:
        return 1
