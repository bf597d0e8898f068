"""Serves the page of a cellar's household: its members and invitations, and the copies of former members."""

from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.contrib import messages
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from security.sent_forms import shown_once
from winecellar.cellars.bottles import labels as cellar_labels
from winecellar.cellars.bottles.services import CellarRefusedError
from winecellar.cellars.household import departures, invitations, labels, members
from winecellar.cellars.household.forms import NameForm
from winecellar.cellars.household.selectors import describe_own_cellar, load_household
from winecellar.cellars.import_steps import Kind
from winecellar.cellars.models import Cellar
from winecellar.cellars.user_cellars import find_own_cellar
from winecellar.cellars.views.helpers import FORM_METHODS, own_cellar, signed_in_user
from winecellar.cellars.views.import_steps import after_last_step, follow, start
from winecellar.config.published_key import is_local


@own_cellar
@require_http_methods(FORM_METHODS)
def household_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    """Shows the household, and changes the user's name in it."""
    if request.method != "POST":
        return _render_household(request, cellar)
    form = NameForm(request.POST)
    if form.is_valid():
        try:
            members.set_name(cellar=cellar, user_id=signed_in_user(request).pk, name=form.cleaned_data["name"])
        except members.NameTakenError as error:
            form.add_error("name", str(error))
        else:
            messages.success(request, cellar_labels.SAVED)
            return redirect("household")
    return _render_household(request, cellar, form=form)


def _render_household(request: HttpRequest, cellar: Cellar, **shown: Any) -> HttpResponse:
    user = signed_in_user(request)
    household = load_household(cellar, user_id=user.pk)
    context = {
        "household": household,
        "form": NameForm(initial={"name": household.me.name if household.me else ""}),
        "invitations": invitations.list_invitations(user_id=user.pk, now=timezone.now()),
        "lifetime": settings.CELLAR_INVITATION_LIFETIME,
        "may_create_account": invitations.may_create_account(user),
        "must_confirm": invitations.must_confirm_address(user),
        "departures": departures.select_departures(user.pk),
        "own_cellar": "" if household.is_owner else describe_own_cellar(user.pk),
        **shown,
    }
    return render(request, "cellar/household/household.html", context)


@own_cellar
@require_POST
def invite(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    """Shows a new link, this one time."""
    if invitations.must_confirm_address(signed_in_user(request)):
        messages.error(request, labels.CONFIRM_BEFORE_INVITING)
        return redirect("household")
    form = NameForm(request.POST)
    if not form.is_valid():
        return _render_household(request, cellar, form=form)
    try:
        key = invitations.invite(
            cellar=cellar, user_id=signed_in_user(request).pk, name=form.cleaned_data["name"], now=timezone.now()
        )
    except CellarRefusedError as error:
        messages.error(request, str(error))
        return redirect("household")
    link = settings.SITE_URL + reverse("household-join", args=[key])
    page = _render_household(request, cellar, link=link, is_link_local=is_local(urlsplit(link).hostname or ""))
    return shown_once(page, afterwards="household")


@own_cellar
@require_POST
def revoke(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    if invitations.revoke(user_id=signed_in_user(request).pk, invitation_id=pk):
        messages.success(request, labels.REVOKED)
    else:
        messages.info(request, labels.REVOKED_TOO_LATE)
    return redirect("household")


@own_cellar
@require_POST
def remove(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    try:
        author = members.remove(cellar=cellar, author_id=pk, by_id=signed_in_user(request).pk, now=timezone.now())
    except CellarRefusedError as error:
        messages.error(request, str(error))
    else:
        messages.success(request, labels.REMOVED.format(name=author.name))
    return redirect("household")


@own_cellar
@require_POST
def leave(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    try:
        members.leave(
            cellar=cellar, user_id=signed_in_user(request).pk, now=timezone.now(), may_delete="delete" in request.POST
        )
    except CellarRefusedError as error:
        messages.error(request, str(error))
        return redirect("household")
    messages.success(request, labels.LEFT)
    return redirect("cellar")


@own_cellar
@require_POST
@after_last_step
def copy_own_bottles(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    """Previews an import of the member's own cellar into the shared one."""
    own = find_own_cellar(signed_in_user(request).pk)
    if own == cellar:
        raise Http404("This user has joined no cellar")
    return follow(request, cellar, start(request, cellar, Kind.PREVIEW_OWN))


@own_cellar
@require_safe
def export_departure(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    """Downloads the bottles that the user had added to a cellar when they left it."""
    departure = departures.select_departures(signed_in_user(request).pk).get(pk=pk)
    name = f"{labels.DEPARTURE_FILE.format(day=departure.left_at)}.csv"
    return HttpResponse(
        departure.copy,
        content_type="text/csv; charset=utf-8",
        headers={"Content-Disposition": f'attachment; filename="{name}"'},
    )


@own_cellar
@require_POST
def dismiss_departure(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    departures.dismiss_notice(user_id=signed_in_user(request).pk, departure_id=pk)
    return redirect("cellar")
