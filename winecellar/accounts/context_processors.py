"""Tells every template whether visitors can get an account, and whether emails are sent."""

from __future__ import annotations

from functools import cache

from django.conf import settings
from django.http import HttpRequest

from winecellar.accounts.emails import is_provider_away


def site_abilities(request: HttpRequest) -> dict[str, object]:
    return {
        "is_sign_up_open": settings.SIGN_UP_OPEN,
        "sends_emails": bool(settings.EMAIL_URL),
        "emails_wait": cache(is_provider_away),  # asked only by the templates that use it
    }
