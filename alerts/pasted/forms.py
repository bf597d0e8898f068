"""Asks for the address of a bottle's page, and lets the user confirm or correct what we have read on it."""

from __future__ import annotations

from dataclasses import dataclass, replace
from hashlib import blake2b
from itertools import zip_longest
from typing import Any

from django import forms

from alerts import labels
from alerts.models import PageRequest
from pricing.constants import CURRENCIES
from pricing.currencies.price_field import PriceField, set_currency
from pricing.following.pasted.bottles import PageBottle, read_bottle
from pricing.following.pasted.pins import Pin
from pricing.following.pasted.shown_pins import can_find_again
from pricing.following.product_pages.product import PageProduct, Variant
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.money.amounts import format_money
from pricing.names.bottle_sizes import format_size
from pricing.names.details import UnclearVintageError, Vintage, read_vintage
from pricing.names.new_wines import MAX_NAME_LENGTH
from pricing.names.products import is_wine
from pricing.regions.formats import current_format
from pricing.terms import Basis, Terms

SIZES = (187, 200, 250, 375, 500, 620, 700, 750, 1_000, 1_500, 3_000, 4_500, 5_000, 6_000, 9_000, 12_000, 15_000)
COUNTS = (1, 2, 3, 4, 6, 12, 18, 24)
BASES = {
    Basis.ORDINARY: "None",
    Basis.EX_VAT: "Without VAT",
    Basis.IN_BOND: "In bond",
    Basis.EN_PRIMEUR: "En primeur",
}


class PageForm(forms.Form):
    url = forms.CharField(
        label="Web address",
        max_length=1_000,
        error_messages={"required": labels.ENTER_PAGE},
        widget=forms.URLInput(attrs={"autocomplete": "off"}),
    )
    target = PriceField(label="Your price", required=False, help_text=labels.TARGET_HELP)


@dataclass(frozen=True, slots=True)
class VariantChoice:
    """`key` changes with anything that the user sees, so that they confirm what they saw."""

    key: str
    variant: Variant
    price: str
    is_selected: bool
    can_be_watched: bool
    context: str  # what a page without markup says at the amount


def list_choices(product: PageProduct) -> list[VariantChoice]:
    return [
        VariantChoice(
            key=blake2b(repr(variant).encode(), digest_size=6).hexdigest(),
            variant=variant,
            price=_price(variant),
            is_selected=variant == product.selected,
            can_be_watched=can_find_again(product, variant),
            context=place.text if place else variant.shown_as,
        )
        for variant, place in zip_longest(product.variants, product.places)
    ]


def _price(variant: Variant, bottles: int = 1) -> str:
    if variant.price is None:
        return ""
    amount = Terms(bottles=bottles).per_bottle(variant.price)
    return format_money(amount, variant.currency) if variant.currency else current_format().marks(f"{amount:,}")


class ConfirmationForm(forms.Form):
    name = forms.CharField(label="Wine", max_length=MAX_NAME_LENGTH)
    producer = forms.CharField(required=False, max_length=MAX_NAME_LENGTH)
    vintage = forms.CharField(required=False, max_length=20, help_text="A year, NV, or empty if the shop doesn’t say.")
    size_ml = forms.TypedChoiceField(label="Bottle size", coerce=int)
    bottles = forms.TypedChoiceField(label="The price is for", coerce=int)
    basis = forms.ChoiceField(label="Special terms", required=False, choices=BASES.items())
    currency = forms.ChoiceField(
        label="The shop’s currency",
        choices=[("", "Choose"), *((code, code) for code in sorted(CURRENCIES))],
        help_text="The page doesn’t say which it is.",
    )
    target = PriceField(label="Your price per bottle", required=False, help_text=labels.TARGET_HELP)
    other_shops = forms.BooleanField(label="Also create this alert for other shops that sell the wine", required=False)

    def __init__(self, data: Any, *, pin: Pin, request: PageRequest) -> None:
        product, variant = pin.reading.product, pin.variant
        self.read = read = read_bottle(product, variant)
        self.terms = terms = Terms.parse(read.terms)
        initial = {"name": read.name, "producer": read.producer, "size_ml": read.size_ml, "bottles": terms.bottles}
        initial |= {"vintage": str(read.vintage.year or "NV") if read.vintage else "", "basis": terms.basis.value}
        super().__init__(data, initial=initial | {"target": request.target, "other_shops": True})
        self.doubts = _find_doubts(pin)
        set_currency(self["target"], request.currency)
        self._set_choices("size_ml", {size: format_size(size) for size in sorted({*SIZES, read.size_ml})})
        counts = sorted({*COUNTS, terms.bottles, variant.quantity})
        self._set_choices("bottles", {count: _count_label(variant, count) for count in counts})
        if variant.currency:
            del self.fields["currency"]
        if _has_unknown_size(pin):  # a default would be confirmed without a look
            self._set_choices("size_ml", {"": "Choose"} | {size: format_size(size) for size in SIZES})
            del self.initial["size_ml"]

    def _set_choices(self, name: str, choices: dict[Any, str]) -> None:
        self.fields[name].choices = list(choices.items())  # type: ignore[attr-defined]

    def clean_vintage(self) -> Vintage | None:
        try:
            return read_vintage(self.cleaned_data["vintage"])
        except UnclearVintageError:
            raise forms.ValidationError(labels.INVALID_VINTAGE) from None

    def bottle(self) -> PageBottle:
        data = self.cleaned_data
        terms = replace(self.terms, basis=Basis(data["basis"]), bottles=data["bottles"])
        name, producer = (" ".join(data[each].split()) for each in ("name", "producer"))
        currency = data.get("currency", self.read.currency)
        return PageBottle(name, producer, data["vintage"], data["size_ml"], terms.key, currency)


def _count_label(variant: Variant, count: int) -> str:
    if count == 1:
        return "One bottle"
    return f"A case of {count}" + (f" ({_price(variant, count)} a bottle)" if variant.price else "")


def _has_unknown_size(pin: Pin) -> bool:
    return bool(read_details(pin.reading.product, pin.variant).unclear)


def _find_doubts(pin: Pin) -> list[str]:
    """Returns what the user should check with care."""
    product, variant = pin.reading.product, pin.variant
    details = read_details(product, variant)
    has_other_sizes = product.is_marked_up and len(product.variants) > 1
    doubts = {
        labels.MAYBE_NOT_WINE: not is_wine(details),
        labels.SIZE_IN_DOUBT: details.unclear or (details.packing is None and has_other_sizes),
        labels.QUANTITY_IN_DOUBT.format(count=variant.quantity): variant.quantity > 1,
        labels.PRICE_FROM_TEXT: not product.is_marked_up,
    }
    return [text for text, applies in doubts.items() if applies]
