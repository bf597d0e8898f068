"""Validates orders, delivery addresses and tracking numbers."""

from __future__ import annotations

import secrets
from decimal import Decimal
from typing import Any

from django import forms
from django.conf import settings

from pricing.constants import CURRENCIES
from pricing.countries import COUNTRIES
from pricing.models.fields import PRICE_DECIMALS
from winecellar.purchases import labels
from winecellar.purchases.delivery import find_missing_parts, one_line
from winecellar.purchases.models import AMOUNT_DIGITS, Card
from winecellar.purchases.selectors import Checkout

ORDER_FIELDS = ("quantity", "total", "currency", "ship_to", "card", "after", "token")


class BuyForm(forms.Form):
    """Holds the order as the buyer saw it, to be compared with the current price, address, card and orders."""

    quantity = forms.TypedChoiceField(
        coerce=int,
        widget=forms.HiddenInput,
        choices=[(number, number) for number in range(1, settings.PURCHASE_MAX_BOTTLES + 1)],
    )
    total = forms.DecimalField(
        max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS, min_value=Decimal("0.01"), widget=forms.HiddenInput
    )
    currency = forms.RegexField(r"^[A-Z]{3}$", widget=forms.HiddenInput)
    ship_to = forms.CharField(max_length=1_000, widget=forms.HiddenInput)
    card = forms.CharField(max_length=100, widget=forms.HiddenInput)
    after = forms.CharField(max_length=100, required=False, widget=forms.HiddenInput)
    token = forms.RegexField(r"^[0-9a-f]{32}$", widget=forms.HiddenInput)
    is_adult = forms.BooleanField(label=labels.OF_AGE)

    @property
    def order(self) -> dict[str, Any]:
        return {name: self.cleaned_data[name] for name in ORDER_FIELDS}

    @property
    def error(self) -> str:
        return labels.NO_AGE if self.errors.keys() == {"is_adult"} else labels.BAD_FORM


def new_form(checkout: Checkout, *, card: Card | None, after: str) -> BuyForm:
    """Returns a form with the current total and a new token."""
    return BuyForm(
        initial={
            "quantity": checkout.quantity,
            "total": checkout.total,
            "currency": checkout.item.currency,
            "ship_to": one_line(checkout.ship_to),
            "card": card.method_id if card else "",
            "after": after,
            "token": secrets.token_hex(16),
        }
    )


def _text(label: str, autocomplete: str, *, max_length: int = 100, required: bool = True) -> forms.CharField:
    widget = forms.TextInput({"autocomplete": f"shipping {autocomplete}"})
    return forms.CharField(label=label, max_length=max_length, required=required, widget=widget)


class DeliveryAddressForm(forms.Form):
    name = _text("Full name", "name")
    street = _text("Street and number", "address-line1")
    details = _text("Apartment, floor or company (optional)", "address-line2", required=False)
    postcode = _text("Postcode", "postal-code", max_length=20, required=False)
    city = _text("City", "address-level2")
    region = _text("State or province, if your address has one", "address-level1", required=False)
    country = forms.ChoiceField(
        label="Country",
        choices=[("", "Choose a country"), *COUNTRIES.items()],
        widget=forms.Select({"autocomplete": "shipping country"}),
    )
    phone = _text("Phone, for the carrier (optional)", "tel", max_length=30, required=False)

    def clean(self) -> dict[str, str]:
        for part in find_missing_parts(self.cleaned_data):
            if part not in self.errors:
                self.add_error(part, labels.ADDRESS_PART_NEEDED)
        return {name: " ".join(value.split()) for name, value in self.cleaned_data.items()}


class SeenPriceForm(forms.Form):
    """Reads the price that the wine's page showed, from its link to the checkout."""

    price = forms.DecimalField(max_digits=AMOUNT_DIGITS, decimal_places=PRICE_DECIMALS, min_value=Decimal("0.01"))
    currency = forms.ChoiceField(choices=[(code, code) for code in CURRENCIES])


class ShippingForm(forms.Form):
    tracking = forms.CharField(
        label="Tracking number (optional)",
        max_length=100,
        required=False,
        widget=forms.TextInput({"autocomplete": "off"}),
    )
