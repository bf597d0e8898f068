"""Saves a person's time zone, format, currency and country. Their form is on the page of settings."""

from __future__ import annotations

from django.contrib import messages
from django.contrib.auth import get_user_model
from django.contrib.auth.decorators import login_required
from django.db import transaction
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from alerts import labels, services
from alerts.views.forms import ReaderForm
from alerts.views.person import user_id
from alerts.views.settings import render_settings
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
    with transaction.atomic():
        get_user_model().objects.filter(pk=user_id(request)).update(**form.cleaned_data)
        if form.cleaned_data["country"] != country:  # other shops count now
            services.follow_new_country(user_id(request))
    messages.success(request, labels.SAVED)
    return redirect("notification-settings")
