"""Encrypts the secrets of second factors, and requires a second factor for the operators' pages."""

from __future__ import annotations

from typing import Any

from allauth.mfa.adapter import DefaultMFAAdapter
from allauth.mfa.models import Authenticator
from django.conf import settings
from django.contrib import messages
from django.contrib.admin import AdminSite
from django.contrib.auth.base_user import AbstractBaseUser
from django.contrib.auth.models import AnonymousUser
from django.core.exceptions import PermissionDenied
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.utils.http import url_has_allowed_host_and_scheme, urlencode

from security.encryption import UnreadableError, seal, unseal
from winecellar.accounts import labels, local_browsers


class SecondFactorAdapter(DefaultMFAAdapter):
    """Encrypts the secrets that allauth stores."""

    error_messages = DefaultMFAAdapter.error_messages | labels.SECOND_FACTOR_ERRORS

    def encrypt(self, text: str) -> str:
        return seal(text.encode())

    def decrypt(self, encrypted_text: str) -> str:
        try:
            return unseal(encrypted_text).decode()
        except UnreadableError as error:
            raise self.validation_error("unreadable") from error


def has_authenticator_app(user: AbstractBaseUser | AnonymousUser) -> bool:
    """Returns whether signing in asks this user for a code. One query."""
    return bool(Authenticator.objects.filter(user_id=user.pk, type=Authenticator.Type.TOTP).exists())


def lacks_second_factor(request: HttpRequest) -> bool:
    """Returns whether an operator has to set up a second factor first."""
    if not settings.STAFF_NEED_SECOND_FACTOR or local_browsers.is_recognised(request):
        return False
    return not has_authenticator_app(request.user)


class OperatorSite(AdminSite):
    """The admin site, whose `admin_view` guards all operators' pages. People sign in on the site's own page."""

    def has_permission(self, request: HttpRequest) -> bool:
        return super().has_permission(request) and not lacks_second_factor(request)

    def get_app_list(self, request: HttpRequest, app_label: str | None = None) -> list[Any]:
        """Lists the queue first, in the index and the sidebar, since operators come for dead letters."""
        apps = super().get_app_list(request, app_label)
        return sorted(apps, key=lambda app: app["app_label"] != "jobs")

    def login(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        """Redirects a user without permission to what is missing: signing in, or setting up a second factor."""
        next_url = request.GET.get("next", "")
        if not url_has_allowed_host_and_scheme(next_url, allowed_hosts=None):
            next_url = reverse("admin:index")
        if self.has_permission(request):
            return redirect(next_url)
        if not request.user.is_authenticated:
            return redirect(f"{reverse('account_login')}?{urlencode({'next': next_url})}")
        if not super().has_permission(request):
            raise PermissionDenied
        if local_browsers.may_be_local(request):
            messages.info(request, labels.ADMIN_NEEDS_A_SECOND_FACTOR_OR_LINK)
        else:
            messages.info(request, labels.ADMIN_NEEDS_A_SECOND_FACTOR)
        return redirect("mfa_index")
