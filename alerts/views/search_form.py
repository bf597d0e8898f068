"""Validates the form of an alert for a search. Its filters have the names that they have on the search page."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from django import forms
from django.template.defaultfilters import truncatechars

from alerts import labels
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest
from alerts.views.forms import BaseAlertForm
from pricing import labels as pricing_labels
from pricing.currencies.price_field import PriceField, set_currency
from pricing.search.explanation import explain
from pricing.search.keywords import MAX_SEARCH_LENGTH
from pricing.search.price_limits import PriceLimit
from pricing.search.query import split_price_limit
from pricing.search.syntax import parse_search
from pricing.text import one_line
from pricing.views import WineFilterForm

FILTERS = ("vintage", "colour", "region", "shop")


class SearchAlertForm(BaseAlertForm):
    q = forms.CharField(label="Search", help_text=labels.SEARCH_HELP, required=False, max_length=MAX_SEARCH_LENGTH)
    is_wish = forms.BooleanField(label=labels.ONLY_THIS_WINE, required=False)
    low = PriceField(label="Price from", required=False)
    vintage = WineFilterForm.base_fields["vintage"]
    colour = WineFilterForm.base_fields["colour"]
    region = WineFilterForm.base_fields["region"]
    shop = WineFilterForm.base_fields["shop"]

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        set_currency(self["low"], self.default_currency, select=self["currency"])
        if not (self.alert and self.alert.wish):
            del self.fields["is_wish"]

    @staticmethod
    def initial_of(alert: Alert) -> dict[str, Any]:
        search = alert.saved_search
        filters = {name: getattr(search, name) for name in (*FILTERS, "low")}
        return BaseAlertForm.initial_of(alert) | filters | {"q": search.text, "is_wish": bool(search.wish)}

    @property
    def shows_options(self) -> bool:
        """Returns whether a field under “More options” has a value or an error."""
        has_filter = any(self[name].value() for name in (*FILTERS, "low"))
        return has_filter or bool(self.errors.keys() - {"q", "target", "email"})

    @property
    def explanation(self) -> str:
        """Returns how we understand the words."""
        _, words = split_price_limit(self["q"].value() or "", self.default_currency)
        return explain(parse_search(words))

    def clean(self) -> dict[str, Any]:
        data = super().clean()
        limit, data["q"] = split_price_limit(data.get("q", ""), data["currency"])
        if limit:
            self._apply_limit(limit)
        if data.get("low") and data.get("target") and data["low"] > data["target"]:
            self.add_error("target", pricing_labels.PRICE_RANGE_REVERSED)
        if not self.errors and self.saved_search().is_empty and not data["target"]:
            self.add_error("q", labels.EMPTY_SEARCH)
        if not self.errors and (ignored := self.saved_search().ignored_words):
            self.add_error("q", labels.LONG_SEARCH.format(ignored=truncatechars(ignored, 200)))
        return data

    def _apply_limit(self, limit: PriceLimit) -> None:
        """Narrows the prices by those in the words. The alert takes their currency, unless it has one already."""
        data = self.cleaned_data
        has_currency = self.alert or data.get("target") or data.get("low")
        if limit.unclear_sign:
            self.add_error("q", labels.UNCLEAR_SEARCH_CURRENCY.format(sign=limit.unclear_sign))
        elif has_currency and limit.currency != data["currency"]:
            self.add_error("q", pricing_labels.ENTER_IN_CURRENCY.format(currency=data["currency"]))
        else:
            data["currency"] = limit.currency
            data["low"] = max(filter(None, (data.get("low"), limit.low)), default=None)
            data["target"] = min(filter(None, (data.get("target"), limit.high)), default=None)

    def saved_search(self) -> SavedSearch:
        data = self.cleaned_data
        filters = {name: data[name] for name in (*FILTERS, "low")}
        before = self.alert.saved_search if self.alert and data.get("is_wish") else SavedSearch()
        return replace(before.with_text(one_line(data["q"])), **filters)

    def alert_request(self) -> AlertRequest:
        return replace(super().alert_request(), search=self.saved_search())

    def as_query(self) -> dict[str, str]:
        """Returns a valid form's values as query parameters. A price in the search text has moved to its own field."""
        read = {name: str(self.cleaned_data[name] or "") for name in ("q", "target", "low", "currency")}
        return {name: text for name, text in (super().as_query() | read).items() if text}
