"""Serves the settings for emails, channels and the Atom feed, and the pages behind unsubscribe links.

Another person's channel is a 404. Secrets and links are shown once, in the response to the form that created them: no
session or cookie contains them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from django.conf import settings
from django.contrib import messages
from django.contrib.auth import get_user_model
from django.contrib.auth.decorators import login_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.debug import sensitive_post_parameters
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from alerts import labels
from alerts.channels import apprise_services, services, telegram
from alerts.email import suppressions
from alerts.email.unsubscribe import (
    Scope,
    UnsubscribeRequest,
    get_status,
    make_token,
    read_token,
    resubscribe,
    unsubscribe,
)
from alerts.models import AtomFeed, Channel, ChannelDelivery, EmailPreference
from alerts.views.alerts import user_id
from alerts.views.forms import ChannelForm, ReaderForm
from pricing.currencies.display_currency import shown_currency


@login_required
@never_cache
@require_safe
def notification_settings(request: HttpRequest) -> HttpResponse:
    return _render_settings(request)


@login_required
@never_cache
@require_safe
def channel_review(request: HttpRequest) -> HttpResponse:
    """Asks the owner to check each channel and the feed link, after a new password or a first confirmed address."""
    person = user_id(request)
    if Channel.objects.filter(user_id=person).exists() or AtomFeed.objects.filter(user_id=person).exists():
        return _render_settings(request, review=True)
    return redirect("account")


def _render_settings(request: HttpRequest, **context: Any) -> HttpResponse:
    """Renders the page. `context` can have a bound form, `review`, or a new `secret`, `feed_url` or `ntfy_url`."""
    person = user_id(request)
    channels = list(Channel.objects.filter(user_id=person))
    tests = ChannelDelivery.objects.filter(channel__in=channels, notification=None).order_by("pk")
    last_test = {test.channel_id: test for test in tests}
    defaults = {
        "preferences": EmailPreference.objects.filter(pk=person).first(),
        "frequencies": EmailPreference.Frequency.choices,
        "reader_form": ReaderForm(
            initial={"time_zone": timezone.get_current_timezone_name(), "currency": shown_currency()}
        ),
        "channels": [(channel, last_test.get(channel.pk)) for channel in channels],
        "room": len(channels) < settings.CHANNELS_PER_USER,
        "feed": AtomFeed.objects.filter(user_id=person).first(),
        "services": apprise_services.available_services(),
        "telegram_url": telegram.connect_url(person),
        "form": ChannelForm(services=apprise_services.available_services()),
    }
    return render(request, "alerts/settings.html", {**defaults, **context})


@login_required
@require_POST
def save_email_preferences(request: HttpRequest) -> HttpResponse:
    """Saves which emails to send. `alerts` is a frequency, or missing for none; `digest` is a checkbox."""
    person, frequency = user_id(request), request.POST.get(Scope.ALERTS.value, "")
    for scope in (Scope.ALERTS, Scope.DIGEST):
        change = resubscribe if request.POST.get(scope.value) else unsubscribe
        change(UnsubscribeRequest(scope, person), now=timezone.now())
    if frequency in EmailPreference.Frequency:
        EmailPreference.objects.update_or_create(pk=person, defaults={"frequency": frequency})
    messages.success(request, labels.SAVED)
    return redirect("notification-settings")


@login_required
@require_POST
def save_reader_settings(request: HttpRequest) -> HttpResponse:
    """Saves the time zone and the currency that pages and emails use."""
    form = ReaderForm(request.POST)
    if not form.is_valid():
        return _render_settings(request, reader_form=form)
    get_user_model().objects.filter(pk=user_id(request)).update(**form.cleaned_data)
    messages.success(request, labels.SAVED)
    return redirect("notification-settings")


@sensitive_post_parameters("address")
@login_required
@never_cache
@require_POST
def add_channel(request: HttpRequest) -> HttpResponse:
    form = ChannelForm(request.POST, services=apprise_services.available_services())
    if not form.is_valid():
        return _render_settings(request, form=form)
    try:
        channel, secret = services.add_channel(
            user_id=user_id(request), address=form.cleaned_data["address"], now=timezone.now()
        )
    except services.ChannelRefusedError as error:
        form.add_error("address", str(error))
        return _render_settings(request, form=form)
    if secret:
        return _render_settings(request, channel=channel, secret=secret)
    messages.success(request, labels.CHANNEL_ADDED.format(channel=channel))
    return redirect("notification-settings")


@login_required
@never_cache
@require_POST
def add_ntfy(request: HttpRequest) -> HttpResponse:
    """Connects a phone in one step: shows the address of a new topic, which the ntfy app opens."""
    try:
        url = services.add_ntfy(user_id=user_id(request), now=timezone.now())
    except services.ChannelRefusedError as error:
        messages.error(request, str(error))
        return redirect("notification-settings")
    return _render_settings(request, ntfy_url=url)


ChannelAction = Callable[[HttpRequest, Channel], HttpResponse | None]


def _send_test(request: HttpRequest, channel: Channel) -> None:
    if services.send_test(channel=channel, now=timezone.now()):
        messages.info(request, labels.TEST_SENT)
    else:
        messages.info(request, labels.TEST_NOT_SENT)


def _replace_secret(request: HttpRequest, channel: Channel) -> HttpResponse | None:
    try:
        secret = services.rotate_secret(channel=channel, now=timezone.now())
    except services.ChannelRefusedError as error:
        messages.error(request, str(error))
        return None
    return _render_settings(request, channel=channel, secret=secret)


def _turn_off(request: HttpRequest, channel: Channel) -> None:
    services.switch_off(channel=channel, now=timezone.now())
    messages.success(request, labels.CHANNEL_TURNED_OFF.format(channel=channel))


def _turn_on(request: HttpRequest, channel: Channel) -> None:
    services.switch_on(channel=channel)
    messages.success(request, labels.CHANNEL_TURNED_ON.format(channel=channel))


def _remove(request: HttpRequest, channel: Channel) -> None:
    services.remove(channel=channel)
    messages.success(request, labels.CHANNEL_REMOVED.format(channel=channel))


ACTIONS: dict[str, ChannelAction] = {
    "test": _send_test,
    "secret": _replace_secret,
    "off": _turn_off,
    "on": _turn_on,
    "remove": _remove,
}


@login_required
@never_cache
@require_POST
def channel_action(request: HttpRequest, pk: int, action: str) -> HttpResponse:
    apply = ACTIONS.get(action)
    if apply is None:
        raise Http404("No such action")
    channel = get_object_or_404(Channel, pk=pk, user_id=user_id(request))
    try:
        return apply(request, channel) or redirect("notification-settings")
    except Channel.DoesNotExist as error:
        raise Http404("Removed meanwhile") from error


@login_required
@never_cache
@require_POST
def feed_open(request: HttpRequest) -> HttpResponse:
    token = services.open_feed(user_id=user_id(request), now=timezone.now())
    return _render_settings(request, feed_url=settings.SITE_URL + reverse("atom-feed", args=[token]))


@login_required
@require_POST
def feed_on(request: HttpRequest) -> HttpResponse:
    services.turn_feed_on(user_id=user_id(request))
    messages.success(request, labels.FEED_TURNED_ON)
    return redirect("notification-settings")


@login_required
@require_POST
def feed_close(request: HttpRequest) -> HttpResponse:
    services.close_feed(user_id=user_id(request))
    messages.success(request, labels.FEED_REMOVED)
    return redirect("notification-settings")


@login_required
@require_POST
def address_works(request: HttpRequest) -> HttpResponse:
    assert request.user.is_authenticated, "behind login_required"
    try:
        if suppressions.unsuppress(person=request.user, now=timezone.now()):
            messages.success(request, labels.ADDRESS_WORKS.format(email=request.user.email))
    except suppressions.TooSoonError:
        messages.error(request, labels.ADDRESS_WORKS_TOO_SOON)
    return redirect("account")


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
    done = ""
    if request.method == "POST":
        done = "undone" if "undo" in request.POST else "stopped"
        change = resubscribe if done == "undone" else unsubscribe
        change(link, now=timezone.now())
    status = get_status(link)
    if status is None:
        return render(
            request,
            "alerts/unsubscribe/gone.html",
            {"account": get_user_model().objects.filter(pk=link.user_id).first()},
        )
    all_alerts = make_token(UnsubscribeRequest(Scope.ALERTS, link.user_id)) if link.scope is Scope.ALERT else None
    context = {"scope": link.scope.value, "status": status, "done": done, "key": key, "all_alerts": all_alerts}
    return render(request, "alerts/unsubscribe/page.html", context)
