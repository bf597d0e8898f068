"""Defines the form that creates a site's first operator."""

from __future__ import annotations

from typing import Any

from django import forms
from django.contrib.auth.password_validation import validate_password

from winecellar.accounts.forms import address_field, password_field
from winecellar.accounts.models import User
from winecellar.operators import labels, setup_links


class OperatorForm(forms.Form):
    code = forms.CharField(
        label="Setup code",
        help_text=labels.CODE_HELP,
        error_messages={"required": labels.ENTER_CODE},
        widget=forms.TextInput(attrs={"autocomplete": "off", "autocapitalize": "none"}),
    )
    email = address_field()
    password = password_field(new=True)
    downloads_rates = forms.BooleanField(
        label="Download exchange rates daily", help_text=labels.RATES_HELP, initial=True, required=False
    )

    def clean_code(self) -> str:
        code: str = self.cleaned_data["code"].rpartition("#")[2]
        if not setup_links.is_valid(code):
            raise forms.ValidationError(labels.WRONG_CODE)
        return code

    def clean_email(self) -> str:
        """Tells only those with the code whether an address has an account."""
        email: str = self.cleaned_data["email"].lower()
        if "code" in self.cleaned_data and User.objects.filter(email=email).exists():
            raise forms.ValidationError(labels.ADDRESS_TAKEN)
        return email

    def clean_password(self) -> Any:
        validate_password(self.cleaned_data["password"], User(email=self.cleaned_data.get("email", "")))
        return self.cleaned_data["password"]
