"""Creates alerts for visitors: by their email address, and a link that activates the alert on any device.

The alert waits as a PendingAlert until the link is opened and its button is pressed; link scanners press none. Then the
address is known to be theirs, so it gets an account if it has none.
"""

from __future__ import annotations

import re
import secrets
from datetime import timedelta

from allauth.account.adapter import get_adapter
from allauth.account.models import EmailAddress
from django.conf import settings
from django.contrib import messages
from django.contrib.auth import login
from django.db import transaction
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.utils.text import Truncator
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from alerts import labels
from alerts import services as alerts
from alerts.models import Alert, PendingAlert
from alerts.views.forms import AlertForm, BaseAlertForm
from alerts.views.promises import confirm_creation, describe_promise, find_outlook, interval_of_alert
from alerts.views.search_form import SearchAlertForm
from alerts.views.searches import render_search_form
from pricing.models import Wine
from pricing.selectors import merchant_names
from pricing.text import one_line
from security import rate_limits
from security.sent_forms import mark_as_result
from security.signed_links import LinkSigner
from winecellar.accounts import chosen_passwords, mailboxes
from winecellar.accounts import labels as account_labels
from winecellar.accounts import services as accounts
from winecellar.accounts.emails import compose
from winecellar.accounts.forms import address_field
from winecellar.accounts.models import User
from winecellar.accounts.second_factor import has_authenticator_app
from winecellar.cellars.household.personal_data import stop_sharing
from winecellar.cellars.views.wine import load_wine_page, render_wine_page
from winecellar.web.reader import browser_timezone

LIFETIME = timedelta(days=settings.ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS)
SIGNER = LinkSigner("alerts.pending")
ROW_NUMBER = re.compile(r"([0-9]{1,18}):")
LONGEST_NAME = 100  # characters of a wine's name in the subject


@require_POST
def create_alert(request: HttpRequest, wine_id: str) -> HttpResponse:
    """Saves a visitor's alert, and emails the link that activates it."""
    if request.user.is_authenticated or not settings.SIGN_UP_OPEN:
        return redirect("wine", wine_id)
    page = load_wine_page(request, wine_id)
    again_url = reverse("wine", args=[page.subject.wine.pk], fragment="watch")
    return _request_alert(request, page.form, page.subject.wine, again_url) or render_wine_page(request, page)


@require_POST
def create_search_alert(request: HttpRequest) -> HttpResponse:
    """Does the same for a search."""
    if request.user.is_authenticated or not settings.SIGN_UP_OPEN:
        return redirect("alert-search")
    form = SearchAlertForm(request.POST, visitor=True, today=timezone.localdate())
    return _request_alert(request, form, None, reverse("alert-search")) or render_search_form(request, form)


def _request_alert(request: HttpRequest, form: BaseAlertForm, wine: Wine | None, again_url: str) -> HttpResponse | None:
    """Returns None if the form has errors. `again_url` is the address of the form."""
    form.fields["email"].validators = address_field().validators  # the address will be an account's
    if not form.is_valid():
        return None
    email = form.cleaned_data["email"].lower()
    mailbox = mailboxes.hash_mailbox(email)
    if not rate_limits.consume(request, action="visitor-alert", key=mailbox, rates=settings.ACTION_RATES):
        return rate_limits.too_many_requests(request)
    now = timezone.now()
    with transaction.atomic():
        pending = PendingAlert.objects.create(
            email=email,
            wine=wine,
            fields=form.as_query() | {"currency": form.cleaned_data["currency"]},
            time_zone=browser_timezone(request),
            nonce=secrets.token_hex(16),
            created_at=now,
        )
        url = settings.SITE_URL + reverse("alert-activate", args=[SIGNER.bound_to(pending.nonce).sign(str(pending.pk))])
        # Anybody can have this email sent to any address, so it does not repeat the words of a search.
        wine_name = Truncator(one_line(wine.display_name)).chars(LONGEST_NAME) if wine else labels.YOUR_SEARCH
        text = compose("alert_requested", {"wine": wine_name, "activate_url": url}, to=email)
        if accounts.queue_email(to=email, user=None, email=text, now=now) is None:
            pending.delete()
            form.add_error("email", account_labels.NO_MORE_EMAILS)
            return None
    context = {"email": email, "title": _title(pending), "again_url": again_url}
    return mark_as_result(render(request, "alerts/check_email.html", context), afterwards=again_url)


def _title(pending: PendingAlert) -> str:
    if pending.wine:
        return pending.wine.display_name
    return f"“{pending.fields['q']}”" if "q" in pending.fields else labels.YOUR_SEARCH


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def activate_alert(request: HttpRequest, key: str) -> HttpResponse:
    """Shows a visitor's alert with a button, which creates it. Somebody who is signed in chooses whether to switch."""
    pending = _find(key)
    if pending is None:
        return render(request, "alerts/activate.html", {"pending": None}, status=404)
    is_for_another = isinstance(request.user, User) and request.user.email != pending.email
    owner = User.objects.filter(email=pending.email).first() if is_for_another else None
    can_switch = is_for_another and (owner is None or not owner.address_is_confirmed or _signs_in_by_link(owner))
    context = {
        "pending": pending,
        "wine": pending.wine,
        "title": _title(pending),
        "is_for_another": is_for_another,
        "can_switch": can_switch,
    }
    if request.method != "POST":
        return render(request, "alerts/activate.html", context)
    try:
        alert = _activate(request, pending)
    except alerts.AlertRefusedError as error:
        return render(request, "alerts/activate.html", context | {"error": str(error)})
    if _signs_in_by_link(alert.user) and (not is_for_another or "switch" in request.POST):
        login(request, alert.user, backend=settings.AUTHENTICATION_BACKENDS[0])
    if request.user.pk != alert.user_id:
        promise = describe_promise(find_outlook(alert.user_id), interval_of_alert(alert))
        return render(request, "alerts/activate.html", context | {"alert": alert, "promise": promise})
    messages.success(request, confirm_creation(alert, confirmed=True))
    return redirect("alert", pk=alert.pk)


def _signs_in_by_link(user: User) -> bool:
    """Returns False for an account with a password or a second factor: the link replaces neither."""
    return not user.has_usable_password() and user.is_active and not has_authenticator_app(user)


def _find(key: str) -> PendingAlert | None:
    """Returns None for a link that we did not sign, that was used, or that is too old."""
    found = ROW_NUMBER.match(key)
    if found is None:
        return None
    waiting = PendingAlert.objects.filter(pk=found[1], created_at__gt=timezone.now() - LIFETIME)
    pending = waiting.select_related("wine").first()
    if pending is None or not SIGNER.bound_to(pending.nonce).read(key):
        return None
    if pending.wine and pending.wine.merged_into:
        pending.wine = pending.wine.merged_into
    return pending


def _activate(request: HttpRequest, pending: PendingAlert) -> Alert:
    """Creates the alert, and the account if the address has none. Raises AlertRefusedError."""
    now = timezone.now()
    form: BaseAlertForm
    if pending.wine_id:
        form = AlertForm(pending.fields, merchants=merchant_names(pending.wine_id), today=timezone.localdate(now))
    else:
        form = SearchAlertForm(pending.fields, today=timezone.localdate(now))
    if not form.is_valid():
        raise alerts.AlertRefusedError(" ".join(str(error) for errors in form.errors.values() for error in errors))
    with transaction.atomic():
        if not PendingAlert.objects.select_for_update().filter(pk=pending.pk):  # the button was pressed twice
            raise alerts.AlertRefusedError(labels.ALREADY_EXISTS)
        user = _confirmed_user(request, pending)
        try:
            alert = alerts.create_alert(user=user, wine=pending.wine, alert_request=form.alert_request(), now=now)
        except alerts.DuplicateAlertError as error:
            alert = error.alert
        PendingAlert.objects.filter(pk=pending.pk).delete()
    return alert


def _confirmed_user(request: HttpRequest, pending: PendingAlert) -> User:
    """Returns the account of the address, which the person has just shown to be theirs.

    Anybody could have signed up with the address before, and would still know the password. So an account that was not
    confirmed loses its password, unless this browser has chosen it or is signed in to it, and its household as after a
    password reset.
    """
    user = User.objects.filter(email=pending.email).first()
    if user is None and not settings.SIGN_UP_OPEN:
        raise alerts.AlertRefusedError(account_labels.SIGN_UP_CLOSED)
    if user is None:
        return User.objects.create_user(pending.email, confirmed=True, time_zone=pending.time_zone)
    if not user.address_is_confirmed:
        if get_adapter(request).may_be_takeover(user):
            stop_sharing(user_id=user.pk, now=timezone.now())
        get_adapter(request).confirm_email(request, EmailAddress.objects.get(user=user, primary=True))
        del user.address_is_confirmed  # cached
        user.refresh_from_db(fields=["password"])
        is_own_password = request.user.pk == user.pk or chosen_passwords.is_chosen_here(request, user)
        if not is_own_password:
            if user.has_usable_password():
                messages.info(request, account_labels.SIGN_UP_ELSEWHERE_ENDED)
            accounts.set_password(user=user, password=None)
    return user
