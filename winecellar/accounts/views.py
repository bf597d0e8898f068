"""Serves the account pages for which allauth's views with our forms and templates are not enough.

No URL contains a user id, so users cannot request each other's pages.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any

from allauth.account.adapter import get_adapter
from allauth.account.decorators import reauthentication_required
from allauth.account.models import EmailAddress, get_emailconfirmation_model
from allauth.account.views import ConfirmEmailView, EmailView, PasswordChangeView, PasswordResetFromKeyView, SignupView
from allauth.mfa.totp.views import activate_totp
from django.conf import settings
from django.contrib import messages
from django.contrib.auth import logout
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import redirect_to_login
from django.core.exceptions import ValidationError
from django.db import transaction
from django.http import Http404, HttpRequest, HttpResponse, HttpResponseBase, StreamingHttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.debug import sensitive_post_parameters
from django.views.decorators.http import require_http_methods, require_safe

from winecellar.accounts import callbacks, labels, personal_data, services
from winecellar.accounts.emails import is_provider_away
from winecellar.accounts.forms import EraseForm
from winecellar.accounts.models import User
from winecellar.accounts.second_factor import has_authenticator_app

RETRY_AFTER_SECONDS = 60


def too_many_requests(request: HttpRequest, exception: Exception | None = None) -> HttpResponse:
    """Answers 429 for every rate limit."""
    response = render(request, "429.html", status=429)
    response["Retry-After"] = str(RETRY_AFTER_SECONDS)
    return response


class AtomicFormMixin:
    """Commits what a form changes together with the emails about it."""

    def form_valid(self, form: Any) -> HttpResponseBase:
        with transaction.atomic():
            response: HttpResponseBase = super().form_valid(form)  # type: ignore[misc]
        return response


class SignUpView(AtomicFormMixin, SignupView):
    def closed(self) -> HttpResponse:
        return render(self.request, "account/signup_closed.html", status=403)


class ConfirmAddressView(ConfirmEmailView):
    """Confirms an address. A link that no longer works is a 400, by GET and POST alike.

    Anybody who opens the link can confirm an account's first address. A changed address can only be confirmed by a user
    who is signed in to the account, since an intruder may have requested the change.
    """

    def dispatch(self, request: HttpRequest, *args: Any, **options: Any) -> HttpResponseBase:
        confirmation = get_emailconfirmation_model().from_key(self.kwargs["key"])
        is_change = confirmation is not None and not confirmation.email_address.primary
        if is_change and request.user.pk != confirmation.email_address.user_id:
            messages.info(request, labels.SIGN_IN_TO_CHANGE_ADDRESS)
            return redirect_to_login(request.path)
        response: HttpResponseBase = super().dispatch(request, *args, **options)
        return response

    def render_to_response(self, context: dict[str, Any], **options: Any) -> Any:
        if not context["confirmation"]:
            options["status"] = 400
        return super().render_to_response(context, **options)

    def post(self, *args: Any, **options: Any) -> Any:
        try:
            response = super().post(*args, **options)
        except Http404:
            return self.get(*args, **options)
        user = User.objects.get(pk=self.object.email_address.user_id)
        if not self.request.user.is_authenticated and not user.has_usable_password():
            messages.info(self.request, labels.PASSWORD_NEEDED)
        return response


class ChangePasswordView(AtomicFormMixin, PasswordChangeView):
    pass


class SetPasswordView(PasswordResetFromKeyView):
    """Resets a password. A link that no longer works is a 400."""

    def form_valid(self, form: Any) -> HttpResponseBase:
        """Commits the password, what it cancels and pauses, and the email about it together."""
        with transaction.atomic():
            response: HttpResponseBase = super().form_valid(form)
            callbacks.pause_channels(user_id=self.reset_user.pk, now=timezone.now())
            self._confirm_new_account()
        return response

    def _confirm_new_account(self) -> None:
        """Confirms the address that has got the link, since the new password would not work before that."""
        address = EmailAddress.objects.filter(user=self.reset_user, primary=True, verified=False).first()
        if address and settings.EMAIL_URL and self.reset_user.last_login is None:
            get_adapter().confirm_email(self.request, address)

    def render_to_response(self, context: dict[str, Any], **options: Any) -> Any:
        if context.get("token_fail"):
            options["status"] = 400
        elif get_adapter().may_be_takeover(self.reset_user):
            context["ends_household"] = callbacks.shares_cellar(user_id=self.reset_user.pk)
        return super().render_to_response(context, **options)


def redirect_if_unreadable(view: Callable[..., HttpResponseBase]) -> Callable[..., HttpResponseBase]:
    """Wraps a page that shows encrypted codes. If no key can decrypt them, it redirects with a message."""

    @wraps(view)
    def wrapped(request: HttpRequest) -> HttpResponseBase:
        try:
            return view(request)
        except ValidationError as error:
            messages.error(request, " ".join(error.messages))
            return redirect("mfa_index")

    return wrapped


def turn_on_two_step(request: HttpRequest) -> HttpResponseBase:
    """Sets up two-step sign-in, or says that it is on. After Back, allauth would ask to turn it off."""
    if has_authenticator_app(request.user):
        return redirect("mfa_index")
    response: HttpResponseBase = activate_totp(request)
    if request.method == "POST" and has_authenticator_app(request.user):
        services.end_other_sessions(request, user_id=_get_user(request).pk)
    return response


@login_required
@never_cache
@require_safe
def account(request: HttpRequest) -> HttpResponse:
    """Shows the account's settings, with links to change them."""
    user = _get_user(request)
    context = {"has_authenticator_app": has_authenticator_app(user), "requested_address": _requested_address(user)}
    return render(request, "account/account.html", context)


@login_required
@never_cache
@require_safe
def first_password(request: HttpRequest) -> HttpResponse:
    """Offers a link to set a password. Being signed in is not enough: it could be anybody at this browser."""
    if _get_user(request).has_usable_password():
        return redirect("account_change_password")
    return render(request, "account/password_first.html")


class AddressView(EmailView):
    """Changes the address, and sends the link that confirms the present or the requested one again."""

    def _action_send(self, request: HttpRequest, *args: Any, **options: Any) -> Any:
        address = self._get_email_address(request)
        if address is not None and not address.verified:
            is_sent = get_adapter().send_confirmation_link(request, address)
            _show_link_message(request, address, is_sent=is_sent)

    def _action_primary(self, request: HttpRequest, *args: Any, **options: Any) -> None:
        """Turns allauth's action off: an address becomes the account's only by being confirmed."""

    def form_valid(self, form: Any) -> HttpResponseBase:
        with transaction.atomic():
            response: HttpResponseBase = super().form_valid(form)
        _show_link_message(self.request, form.address, is_sent=form.is_link_sent)
        return response

    def get_context_data(self, **options: Any) -> dict[str, Any]:
        return {**super().get_context_data(**options), "requested_address": _requested_address(self.request.user)}


def _requested_address(user: Any) -> EmailAddress | None:
    """Returns the address to which the account changes once it is confirmed."""
    address: EmailAddress | None = EmailAddress.objects.filter(user=user, primary=False).first()
    return address


def _show_link_message(request: HttpRequest, address: EmailAddress, *, is_sent: bool) -> None:
    text = labels.LINK_SENT if is_sent else labels.LINK_SENT_BEFORE
    if not settings.EMAIL_URL:
        text = labels.LINK_NOT_SENT
    elif is_provider_away():
        text = labels.LINK_DELAYED
    messages.info(request, text.format(email=address.email))


@reauthentication_required(app="allauth.account")  # type: ignore[untyped-decorator]
@never_cache
@require_safe
def export_data(request: HttpRequest) -> HttpResponseBase:
    """Downloads the user's data. Asks for the password first, since the file holds everything in one place.

    Our links lead to a page first, or the browser would stay on the form for the password.
    """
    if "page" in request.GET:
        return render(request, "account/data.html")
    response = StreamingHttpResponse(
        personal_data.export(person=_get_user(request), now=timezone.now()),
        content_type="application/json; charset=utf-8",
    )
    response["Content-Disposition"] = 'attachment; filename="winecellar-data.json"'
    return response


@sensitive_post_parameters("password")
@login_required
@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def erase_account(request: HttpRequest) -> HttpResponse:
    user = _get_user(request)
    if not user.has_usable_password():
        return redirect("account_set_password")
    form = EraseForm(request.POST or None, user=user)
    if request.method == "POST" and form.is_valid():
        try:
            personal_data.erase_account(user=user)
        except personal_data.EraseRefusedError as error:
            form.add_error("password", str(error))
        else:
            logout(request)
            messages.success(request, labels.ERASED)
            return redirect("home")
    return render(request, "account/erase.html", {"form": form})


def _get_user(request: HttpRequest) -> User:
    assert isinstance(request.user, User), "behind login_required"
    return request.user
