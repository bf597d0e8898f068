"""Defines the forms with which operators add a shop and follow it."""

from __future__ import annotations

from typing import Any

from django import forms

from pricing import labels
from pricing.constants import CURRENCIES
from pricing.currencies.display_currency import shown_currency
from pricing.following.sources import rates, selectors, services
from pricing.models import PriceSource


class ShopAddressForm(forms.Form):
    address = forms.CharField(
        label="Web address of the shop",
        help_text=labels.SHOP_ADDRESS_HELP,
        error_messages={"required": labels.ENTER_SHOP_ADDRESS},
        widget=forms.TextInput(
            attrs={"inputmode": "url", "autocapitalize": "none", "placeholder": "https://shop.example"}
        ),
    )


class FollowForm(forms.Form):
    """Confirms or corrects what a shop says about itself. Offers exchange rates if its currency is not the reader's."""

    name = forms.CharField(max_length=services.MAX_NAME_LENGTH, error_messages={"required": labels.ENTER_SHOP_NAME})
    currency = forms.ChoiceField(
        choices=[("", "Choose…"), *((code, code) for code in sorted(CURRENCIES))],
        error_messages=dict.fromkeys(("required", "invalid_choice"), labels.CHOOSE_CURRENCY),
    )
    subscribes = forms.BooleanField(
        label="Subscribe to daily exchange rates", help_text=labels.RATES_HELP, required=False, initial=True
    )

    def __init__(self, data: Any, *, source: PriceSource) -> None:
        assert source.merchant is not None
        currency = selectors.find_currency(source)
        super().__init__(data, initial={"name": source.merchant.name, "currency": currency})
        if not currency:
            self.fields["currency"].help_text = labels.CURRENCY_NOT_NAMED
        if currency == shown_currency() or rates.subscriptions().exists():
            del self.fields["subscribes"]
