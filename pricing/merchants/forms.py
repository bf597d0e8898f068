"""Defines the form that adds a merchant or gives it a list, and the one for its details."""

from __future__ import annotations

from typing import Any

from django import forms

from pricing.following.sources.services import MAX_NAME_LENGTH
from pricing.merchants import adding, labels
from pricing.models import Merchant


class NameField(forms.CharField):
    def __init__(self, **options: Any) -> None:
        super().__init__(max_length=MAX_NAME_LENGTH, error_messages={"required": labels.ENTER_NAME}, **options)

    def to_python(self, value: Any) -> str:
        return " ".join((super().to_python(value) or "").split())


class AddMerchantForm(forms.Form):
    """Has only the ways that the operator may use."""

    address = forms.CharField(
        label="Web address",
        required=False,
        help_text=labels.ADDRESS_HELP,
        widget=forms.TextInput(attrs={"inputmode": "url", "autocapitalize": "none", "placeholder": "https://"}),
    )
    file = forms.FileField(
        label="File", required=False, help_text=labels.FILE_HELP, error_messages={"empty": labels.EMPTY_FILE}
    )
    name = NameField(
        label="Merchant",
        required=False,
        help_text=labels.OPTIONAL_NAME_HELP,
        widget=forms.TextInput(attrs={"list": "merchants", "autocomplete": "off"}),
    )

    def __init__(self, *sent: Any, may_follow: bool, may_upload: bool, **options: Any) -> None:
        super().__init__(*sent, **options)
        if not may_follow:
            del self.fields["address"]
        if not may_upload:
            del self.fields["file"]

    def clean(self) -> None:
        ways = [name for name in ("address", "file") if name in self.fields]
        used = [name for name in ways if self.cleaned_data.get(name)]
        if len(used) != 1 and not self.errors:
            self.add_error(ways[0], labels.NOT_BOTH if used else labels.ADDRESS_OR_FILE)


class DetailsForm(forms.ModelForm):  # type: ignore[type-arg]
    name = NameField(help_text=labels.NAME_HELP)
    phone = forms.CharField(
        required=False,
        max_length=40,
        help_text=Merchant._meta.get_field("phone").help_text,
        widget=forms.TextInput(attrs={"type": "tel"}),
    )
    website = forms.URLField(required=False, max_length=200, assume_scheme="https")

    class Meta:
        model = Merchant
        fields = ("name", "order_email", "phone", "website")

    def clean_name(self) -> str:
        name: str = self.cleaned_data["name"]
        if "name" in self.changed_data and (others := adding.find_namesakes(name, besides=self.instance)):
            raise forms.ValidationError(labels.NAME_TAKEN.format(shop=others[0].name))
        return name
