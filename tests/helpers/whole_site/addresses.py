"""Lists the site's views, and finds out which accept a POST."""

import re
from collections.abc import Iterator

from django.contrib import admin
from django.test import Client, RequestFactory
from django.urls import URLResolver, get_resolver

from tests.helpers.whole_site.walking import undone


def list_views(patterns=None, *, prefix="/", namespace="") -> Iterator[tuple[str, str]]:
    """Yields the name and the route of each view. One without a name goes by its route."""
    for pattern in get_resolver().url_patterns if patterns is None else patterns:
        route = prefix + str(pattern.pattern)
        if isinstance(pattern, URLResolver):
            inner = f"{pattern.namespace}:" if pattern.namespace else namespace
            yield from list_views(pattern.url_patterns, prefix=route, namespace=inner)
        else:
            yield namespace + pattern.name if pattern.name else route, route


def find_views_that_accept_post(superuser) -> set[str]:
    """Returns all views but those that refuse a superuser's POST with 405 or 403, or that only redirect."""
    client, found = Client(), set()
    client.force_login(superuser)
    for name, route in list_views():
        with undone(client):
            response = client.post(re.sub("<[^>]+>", "1", route))
        only_redirects = response.status_code in {301, 302} and "RedirectView" in _name_class(response)
        if response.status_code not in {403, 405} and not only_redirects:
            found.add(name)
    return found - set(_list_idle_admin_views(superuser))


def _list_idle_admin_views(superuser) -> Iterator[str]:
    """Yields those of the views that Django makes for each model which have nothing to do with a POST."""
    request = RequestFactory().get("/admin/")
    request.user = superuser
    for model, model_admin in admin.site._registry.items():
        is_used = {
            "changelist": model_admin.get_actions(request),
            "change": model_admin.has_change_permission(request),
            "delete": model_admin.has_delete_permission(request),
            "history": False,
        }
        yield from (
            f"admin:{model._meta.app_label}_{model._meta.model_name}_{view}" for view in is_used if not is_used[view]
        )


def _name_class(response) -> str:
    return str(getattr(response.wsgi_request.resolver_match.func, "view_class", ""))
