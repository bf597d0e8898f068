"""Guards the operators' pages of shops, and records what operators do there in the admin's log."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from django.contrib import admin
from django.contrib.admin.models import CHANGE, LogEntry
from django.core.exceptions import PermissionDenied
from django.db.models import Model
from django.http import HttpRequest, HttpResponse

View = Callable[..., HttpResponse]


def require(request: HttpRequest, *permissions: str) -> None:
    """Raises PermissionDenied unless the user has one of these permissions of the app."""
    if not any(request.user.has_perm(f"pricing.{name}") for name in permissions):
        raise PermissionDenied


def may_upload(request: HttpRequest) -> bool:
    """Returns whether the user may upload price lists, and answer our questions about them."""
    return request.user.has_perms(("pricing.add_cataloguefile", "pricing.change_cataloguesettings"))


def operator_page(*permissions: str) -> Callable[[View], View]:
    """Asks for signing in and a second factor as the admin does, and for one of the permissions."""

    def guard(view: View) -> View:
        def checked(request: HttpRequest, **arguments: Any) -> HttpResponse:
            require(request, *permissions)
            return view(request, **arguments)

        return admin.site.admin_view(checked)

    return guard


def log_action(request: HttpRequest, row: Model, text: str) -> None:
    assert request.user.pk is not None
    LogEntry.objects.log_actions(request.user.pk, type(row)._default_manager.filter(pk=row.pk), CHANGE, text)
