"""Provides the base classes and helpers for the admin pages of all apps."""

from collections.abc import Callable
from datetime import UTC
from functools import wraps
from typing import Any

from django.contrib import admin
from django.contrib.admin.utils import quote
from django.core.exceptions import PermissionDenied
from django.db.models import Model
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.urls import URLPattern, reverse
from django.utils import timezone

from jobs.lib.database import is_postgres


class ReadOnlyAdmin(admin.ModelAdmin):  # type: ignore[type-arg]
    """The base class for tables that only the system writes: nobody can add, change or delete rows.

    Actions of a subclass need permissions of their own.
    """

    show_full_result_count = False  # counting all rows of a large table takes longer than showing a page of them

    def has_add_permission(self, request: HttpRequest) -> bool:
        return False

    def has_change_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return False

    def has_delete_permission(self, request: HttpRequest, obj: Any = None) -> bool:
        return False


class QueueAdmin(ReadOnlyAdmin):
    """The base class for the queue's pages. They read and show times in UTC, as schedules and commands do."""

    @property
    def urls(self) -> list[URLPattern]:
        patterns = self.get_urls()
        for pattern in patterns:
            pattern.callback = _in_utc(pattern.callback)
        return patterns

    def has_module_permission(self, request: HttpRequest) -> bool:
        return is_postgres() and super().has_module_permission(request)

    def check_view_permission(self, request: HttpRequest) -> None:
        if not self.has_view_permission(request):
            raise PermissionDenied

    def render(self, request: HttpRequest, template: str, title: str, **context: Any) -> HttpResponse:
        context = {**self.admin_site.each_context(request), "title": title, "opts": self.opts, **context}
        return TemplateResponse(request, f"admin/jobs/{template}.html", context)


def _in_utc(view: Callable[..., HttpResponse]) -> Callable[..., HttpResponse]:
    @wraps(view)
    def wrapper(request: HttpRequest, *args: Any, **kwargs: Any) -> HttpResponse:
        if not is_postgres():
            raise Http404("The queue's pages need PostgreSQL.")
        with timezone.override(UTC):
            response = view(request, *args, **kwargs)
            return response.render() if isinstance(response, TemplateResponse) else response

    return wrapper


def may_view(request: HttpRequest, model: type[Model]) -> bool:
    return admin.site.get_model_admin(model).has_view_or_change_permission(request)


def redirect_to_record(request: HttpRequest, model: type[Model], pk: Any) -> HttpResponse:
    """Ends an action on its record's page, or on the admin's first page if this person may not see the record."""
    return redirect(change_url(model, pk) if may_view(request, model) else "admin:index")


def change_url(model: type[Model], pk: Any) -> str:
    """Returns the path of a record's page. The admin expects quoted ids: it would read `mch_231` as `mch#1`."""
    return reverse(f"admin:{model._meta.app_label}_{model._meta.model_name}_change", args=[quote(pk)])
