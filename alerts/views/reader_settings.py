"""Saves a person's time zone, format, currency and country. Lets their alerts follow."""

from __future__ import annotations

from zoneinfo import ZoneInfo

from django.contrib import messages
from django.contrib.auth import get_user_model
from django.contrib.auth.decorators import login_required
from django.db import transaction
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.utils import timezone
from django.views.decorators.http import require_POST

from alerts import conversion, labels, services
from alerts.models import Alert
from alerts.views.alerts import find_alert, read_id
from alerts.views.forms import ReaderForm
from alerts.views.person import user_id
from alerts.views.settings import render_settings
from pricing.constants import CURRENCIES
from pricing.countries import ANYWHERE
from pricing.currencies.display_currency import current_reader


@login_required
@require_POST
def save_reader_settings(request: HttpRequest) -> HttpResponse:
    """Saves what pages, emails and alerts use."""
    form = ReaderForm(request.POST)
    if not form.is_valid():
        return render_settings(request, reader_form=form)
    country = current_reader().country or ANYWHERE
    old_zone, zone = timezone.get_current_timezone(), ZoneInfo(form.cleaned_data["time_zone"])
    with transaction.atomic():
        get_user_model().objects.filter(pk=user_id(request)).update(**form.cleaned_data)
        if form.cleaned_data["country"] != country:  # other shops count now
            services.follow_new_country(user_id(request))
        if zone != old_zone:
            services.follow_new_time_zone(user_id(request), old=old_zone, new=zone, now=timezone.now())
    in_others = Alert.live.filter(user=user_id(request)).exclude(currency=form.cleaned_data["currency"])
    messages.success(request, labels.SAVED_WITH_OTHER_CURRENCIES if in_others.exists() else labels.SAVED)
    return redirect("notification-settings")


@login_required
@require_POST
def convert_alerts(request: HttpRequest) -> HttpResponse:
    """Converts all alerts, or the one that `alert` names, to the currency that the button has named."""
    currency = request.POST.get("currency", "")
    if currency not in CURRENCIES:
        raise Http404("No such currency")
    alert_id = find_alert(request, read_id(request.POST["alert"]) or 0).alert.pk if "alert" in request.POST else None

    result = conversion.convert_alerts(user_id=user_id(request), currency=currency, alert_id=alert_id)
    if result.converted_count:
        messages.success(request, labels.converted(result.converted_count, currency))
    if result.left_count:
        messages.info(request, labels.not_converted(result.left_count))
    if not any(result):
        messages.info(request, labels.NOTHING_TO_CONVERT)
    return redirect("alert", pk=alert_id) if alert_id else redirect("notification-settings")
