"""Saves a person's time zone and currency. Their form is on the page of notification settings."""

from __future__ import annotations

from django.contrib import messages
from django.contrib.auth import get_user_model
from django.contrib.auth.decorators import login_required
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from alerts import labels
from alerts.views.forms import ReaderForm
from alerts.views.person import user_id
from alerts.views.settings import render_settings


@login_required
@require_POST
def save_reader_settings(request: HttpRequest) -> HttpResponse:
    """Saves the time zone and the currency that pages and emails use."""
    form = ReaderForm(request.POST)
    if not form.is_valid():
        return render_settings(request, reader_form=form)
    get_user_model().objects.filter(pk=user_id(request)).update(**form.cleaned_data)
    messages.success(request, labels.SAVED)
    return redirect("notification-settings")
