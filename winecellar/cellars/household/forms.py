"""Validates a person's name in a household, and the account of somebody who joins without one."""

from typing import Any

from django import forms

from winecellar.accounts.forms import SignUpForm
from winecellar.cellars.household import labels
from winecellar.cellars.models import MAX_NAME_LENGTH


class NameForm(forms.Form):
    name = forms.CharField(
        label=labels.NAME,
        help_text=labels.NAME_HELP,
        max_length=MAX_NAME_LENGTH,
        widget=forms.TextInput(attrs={"autocomplete": "given-name"}),
        error_messages={"required": labels.ENTER_NAME},
    )

    def clean_name(self) -> str:
        """Keeps the name on one line, and without characters that are invisible or turn the text around."""
        one_line = " ".join(self.cleaned_data["name"].split())
        name = "".join(filter(str.isprintable, one_line)).strip()
        if not name:
            raise forms.ValidationError(labels.ENTER_NAME)
        return name


class NewMemberForm(NameForm, SignUpForm):
    """Creates the account and joins in one step, on a site that sends no emails.

    It signs the person in at once, so it has to refuse an address that has an account.
    """

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.order_fields(["name", "email", "password1"])

    def validate_unique_email(self, value: str) -> str:
        super().validate_unique_email(value)
        if self.account_already_exists:
            raise forms.ValidationError(labels.ACCOUNT_EXISTS)
        return value
