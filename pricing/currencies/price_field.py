"""Asks for a price in a form: with the sign of its currency, and in the format of the reader's region."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import Any

from django import forms
from django.utils.html import format_html
from django.utils.safestring import SafeString

from pricing import labels
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE
from pricing.currencies.display_currency import shown_currency
from pricing.money.amounts import UnclearAmountError, currency_sign, names_other_currency, read_amount
from pricing.regions.formats import current_format

LONGEST_TEXT = 40
_PLAIN = re.compile(r"[0-9]+\.[0-9]{1,2}")
_SIGN = '<span class="sign" id="{}" data-follows="{}">{}</span>'


class PriceInput(forms.TextInput):
    """Shows the sign of `currency`, by default the reader's. static/prices.js updates it from the select `follows`."""

    currency = ""
    follows = ""

    def __init__(self) -> None:
        super().__init__({"inputmode": "decimal", "autocomplete": "off", "size": 12})

    def format_value(self, value: Any) -> str | None:
        text = super().format_value(value)
        return current_format().marks(text) if text and _PLAIN.fullmatch(text) else text

    def render(self, name: str, value: Any, attrs: dict[str, Any] | None = None, renderer: Any = None) -> SafeString:
        attrs = dict(attrs or {})
        sign_id = f"{attrs.get('id', name)}_sign"
        attrs["aria-describedby"] = f"{sign_id} {attrs.get('aria-describedby', '')}".strip()
        sign = format_html(_SIGN, sign_id, self.follows, currency_sign(self.currency or shown_currency()))
        parts = (sign, super().render(name, value, attrs, renderer))
        return format_html(
            '<span class="money">{}{}</span>', *(parts if current_format().is_sign_first else parts[::-1])
        )


class PriceField(forms.CharField):
    """A price above 0. Its value is a Decimal with two places, or None if it is empty."""

    widget = PriceInput

    def __init__(self, *, largest: Decimal = LARGEST_NATIVE_PRICE, **options: Any) -> None:
        self.largest = largest
        super().__init__(max_length=LONGEST_TEXT, **options)

    def clean(self, value: Any) -> Any:
        text = str(super().clean(value)).strip()
        if not text:
            return None
        amount = read_typed_price(text, self.widget.currency or shown_currency())
        if not amount:
            raise forms.ValidationError(labels.AMOUNT_NOT_POSITIVE)
        if amount > self.largest:
            raise forms.ValidationError(labels.AMOUNT_TOO_HIGH)
        return amount


def read_typed_price(text: str, currency: str, *, strict: bool = False) -> Decimal:
    """Reads an amount that must be in this currency. `strict` is that of `read_amount`. Raises ValidationError."""
    example = current_format().marks("149.50")
    try:
        amount = read_amount(text, strict=strict)
    except UnclearAmountError:
        raise forms.ValidationError(labels.UNCLEAR_AMOUNT.format(example=example)) from None
    except ValueError:
        raise forms.ValidationError(labels.INVALID_AMOUNT.format(example=example)) from None
    if names_other_currency(text, currency):
        raise forms.ValidationError(labels.ENTER_IN_CURRENCY.format(currency=currency))
    return amount


def set_currency(price: forms.BoundField, currency: str, *, select: forms.BoundField | None = None) -> None:
    """Makes a PriceField ask for this currency, or for the one that is chosen in another field of its form."""
    chosen = select.value() if select is not None else None
    price.field.widget.currency = chosen if chosen in CURRENCIES else currency
    price.field.widget.follows = select.auto_id if select is not None else ""
