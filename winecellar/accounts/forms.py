"""Extends allauth's forms with our fields and error messages."""

from __future__ import annotations

from typing import Any

from allauth.account.adapter import get_adapter
from allauth.account.forms import (
    AddEmailForm,
    ChangePasswordForm,
    LoginForm,
    ReauthenticateForm,
    ResetPasswordForm,
    ResetPasswordKeyForm,
    SignupForm,
)
from allauth.account.models import EmailAddress
from allauth.core import context
from allauth.mfa.adapter import get_adapter as get_second_factor_adapter
from allauth.mfa.base.forms import AuthenticateForm, BaseAuthenticateForm
from allauth.mfa.base.forms import ReauthenticateForm as ReauthenticateByCodeForm
from allauth.mfa.models import Authenticator
from allauth.mfa.totp.forms import ActivateTOTPForm
from django import forms
from django.core.validators import RegexValidator
from django.db import IntegrityError, transaction
from django.http import HttpRequest

from winecellar.accounts import chosen_passwords, known_devices, labels, services
from winecellar.accounts.models import User

MAX_PASSWORD_LENGTH = 4_096
MAX_ADDRESS_LENGTH = 254  # RFC 5321, and the column
MAX_CODE_LENGTH = 20


def address_field(autocomplete: str = "email", label: str = "Email") -> forms.EmailField:
    """Accepts ASCII only: with letters that look alike, two accounts could have what people read as one address."""
    field = forms.EmailField(
        label=label,
        max_length=MAX_ADDRESS_LENGTH,
        widget=forms.EmailInput(attrs={"autocomplete": autocomplete, "autocapitalize": "none"}),
        error_messages={
            "required": labels.ENTER_EMAIL,
            "invalid": labels.INVALID_EMAIL,
        },
    )
    not_ascii = labels.EMAIL_NOT_ASCII
    field.validators.append(RegexValidator(r"\A[\x00-\x7f]*\Z", not_ascii, code="not_ascii"))
    return field


def password_field(label: str = "Password", *, new: bool = False) -> forms.CharField:
    autocomplete = "new-password" if new else "current-password"
    return forms.CharField(
        label=label,
        strip=False,
        max_length=MAX_PASSWORD_LENGTH,
        help_text=labels.PASSWORD_RULES if new else "",
        widget=forms.PasswordInput(attrs={"autocomplete": autocomplete}),
        error_messages={"required": labels.ENTER_NEW_PASSWORD if new else labels.ENTER_PASSWORD},
    )


def code_field(label: str) -> forms.CharField:
    widget = forms.TextInput(attrs={"autocomplete": "one-time-code", "inputmode": "numeric"})
    required = {"required": labels.ENTER_CODE}
    return forms.CharField(label=label, max_length=MAX_CODE_LENGTH, widget=widget, error_messages=required)


class SignInForm(LoginForm):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["login"] = address_field("username")
        self.fields["password"] = password_field()
        self.order_fields(["login", "password"])

    def clean(self) -> Any:
        """Shows errors about the address and password together beside the password."""
        try:
            return super().clean()
        except forms.ValidationError as error:
            self.add_error("password", error)
            return self.cleaned_data


class SignUpForm(SignupForm):
    """Gives the same answer, after the same time, whether or not the address already has an account."""

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["email"] = address_field()
        self.fields["password1"] = password_field(new=True)

    def validate_unique_email(self, value: str) -> str:
        """Ignores addresses that other people only requested to change to, so that their owner can sign up."""
        self.account_already_exists = User.objects.filter(email=value).exists()
        return value

    def try_save(self, request: HttpRequest) -> Any:
        if not self.account_already_exists:
            try:
                with transaction.atomic():
                    return super().try_save(request)
            except IntegrityError:  # another request has just created the account
                self.account_already_exists = True
        if user := self._sign_up_again(request):
            return user, None
        User().set_password(self.cleaned_data["password1"])  # takes as long as creating an account does
        return super().try_save(request)

    def _sign_up_again(self, request: HttpRequest) -> User | None:
        """Returns the address's account if it still waits for its link, so that it gets another."""
        with transaction.atomic():
            waiting = services.select_new_accounts(self.cleaned_data["email"]).filter(is_active=True)
            user = waiting.select_for_update(no_key=True, of=("self",)).first()
            if user:
                chosen_passwords.choose_again(request, user, self.cleaned_data["password1"])
        return user

    def save(self, request: HttpRequest) -> User:
        user = User.objects.create_user(self.cleaned_data["email"], self.cleaned_data["password1"])
        chosen_passwords.remember(request, user, user.password)
        return user


class AddressForm(AddEmailForm):
    """Requests a change of the account's address."""

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["email"] = address_field(label="New email address")

    def save(self, request: HttpRequest) -> EmailAddress:
        self.address = services.request_address_change(user=self.user, email=self.cleaned_data["email"])
        self.is_link_sent = get_adapter().send_confirmation_link(request, self.address)
        if self.user.address_is_confirmed:  # an unconfirmed address may be a stranger's
            values = {"new_email": self.address.email}
            get_adapter().send_notification_mail("address_change_requested", self.user, values)
        return self.address


class PasswordForm(ChangePasswordForm):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["oldpassword"] = password_field("Current password")
        _ask_once_for_new_password(self)


class ForgottenPasswordForm(ResetPasswordForm):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["email"] = address_field("username")

    def clean_email(self) -> str:
        """Finds accounts by their own address only. A requested new one may be mistyped, and belong to a stranger."""
        email = str(super().clean_email()).lower()
        self.users: list[User] = [user for user in self.users if user.email == email]
        return email


class NewPasswordForm(ResetPasswordKeyForm):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        _ask_once_for_new_password(self)


def _ask_once_for_new_password(form: Any) -> None:
    """Removes the second password field, since a mistyped password can be reset through an email.

    Changes allauth's first field instead of replacing it: its validators compare the password with the user's data.
    """
    field = form.fields["password1"]
    ours = password_field("New password", new=True)
    field.label, field.help_text, field.widget = ours.label, ours.help_text, ours.widget
    field.error_messages |= ours.error_messages
    field.max_length, field.validators = MAX_PASSWORD_LENGTH, ours.validators
    del form.fields["password2"]


class ConfirmPasswordForm(ReauthenticateForm):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["password"] = password_field()


class EraseForm(forms.Form):
    """Asks for the password again. A wrong one counts as a failed sign-in."""

    password = password_field()

    def __init__(self, *args: Any, user: User, **options: Any) -> None:
        super().__init__(*args, **options)
        self.user = user

    def clean_password(self) -> str:
        password = str(self.cleaned_data["password"])
        if not get_adapter().reauthenticate(self.user, password):
            raise get_adapter().validation_error("incorrect_password")
        return password


class KnownDeviceCodeForm(BaseAuthenticateForm):
    """Counts wrong codes from a known device separately, as the adapter does with wrong passwords.

    Otherwise an attacker who knows the password could lock the owner out with wrong codes.
    """

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["code"] = code_field("Code from your app, or a recovery code")

    def clean_code(self) -> str:
        counter = known_devices.find_counter(context.request, self.user.email)
        if counter is None:
            return str(super().clean_code())
        attempt = known_devices.count_attempt(context.request, f"code:{counter}")
        if not attempt:
            raise get_adapter().validation_error("too_many_login_attempts")
        code = str(self.cleaned_data["code"])
        for factor in Authenticator.objects.filter(user=self.user):
            if factor.wrap().validate_code(code):
                attempt.rollback()
                self.authenticator = factor
                return code
        raise get_second_factor_adapter().validation_error("incorrect_code")


class CodeForm(KnownDeviceCodeForm, AuthenticateForm):
    pass


class ConfirmCodeForm(KnownDeviceCodeForm, ReauthenticateByCodeForm):
    pass


class AppForm(ActivateTOTPForm):
    """Adds an authenticator app with its first code.

    Requires a confirmed address, since an unconfirmed one may be a stranger's, who would be locked out of it.
    """

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.fields["code"] = code_field("Code from your app")

    def clean_code(self) -> str:
        if not self.user.address_is_confirmed:
            raise get_second_factor_adapter().validation_error("unverified_email")
        try:
            return str(super().clean_code())
        except forms.ValidationError as error:
            if error.code != "incorrect_code":
                raise
            # The usual text offers recovery codes, and there are none yet.
            raise get_second_factor_adapter().validation_error("incorrect_first_code") from error
