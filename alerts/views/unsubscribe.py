"""Serves the page behind an unsubscribe link."""

from __future__ import annotations

from django.contrib.auth import get_user_model
from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_http_methods

from alerts import labels
from alerts.deliver.email.unsubscribe import (
    Scope,
    UnsubscribeRequest,
    get_status,
    is_of_former_address,
    is_outdated,
    make_token,
    read_token,
    resubscribe,
    unsubscribe,
)


@csrf_exempt
@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def unsubscribe_page(request: HttpRequest, key: str) -> HttpResponse:
    """Unsubscribes by POST, without signing in. GET changes nothing, since scanners open every link.

    The signed link is checked instead of a CSRF token, which a mailbox's one-click request (RFC 8058) cannot have.
    """
    link = read_token(key)
    if link is None:
        return render(request, "alerts/unsubscribe/unknown.html", status=404)
    if is_outdated(link):  # the link's numbers may be another account's by now
        return _render_gone(request, link.user_id if link.scope is Scope.ALERT else None)
    if is_of_former_address(link):
        return render(request, "alerts/unsubscribe/former_address.html", status=410)
    done = ""
    if request.method == "POST":
        done = "undone" if "undo" in request.POST else "stopped"
        change = resubscribe if done == "undone" else unsubscribe
        change(link, now=timezone.now())
    status = get_status(link)
    if status is None:
        return _render_gone(request, link.user_id)
    all_alerts = make_token(UnsubscribeRequest(Scope.ALERTS, link.user_id)) if link.scope is Scope.ALERT else None
    context = {"scope": link.scope.value, "status": status, "done": done, "key": key, "all_alerts": all_alerts}
    context["title"] = labels.title(status.alert) if status.alert else ""
    context["other_key"] = _find_other_key(link) if status.stopped else None
    return render(request, "alerts/unsubscribe/page.html", context)


def _find_other_key(link: UnsubscribeRequest) -> str | None:
    """Returns the key that stops the other kind of email, if that goes on: the weekly summary, or alerts."""
    if link.scope is Scope.ALERT:
        return None
    other = UnsubscribeRequest(Scope.DIGEST if link.scope is Scope.ALERTS else Scope.ALERTS, link.user_id)
    status = get_status(other)
    return make_token(other) if status and not status.stopped else None


def _render_gone(request: HttpRequest, user_id: int | None) -> HttpResponse:
    account = get_user_model().objects.filter(pk=user_id).first() if user_id else None
    return render(request, "alerts/unsubscribe/gone.html", {"account": account})
