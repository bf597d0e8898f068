"""Tells every template whether visitors can get an account, and whether emails are sent."""

from __future__ import annotations

from django.conf import settings
from django.http import HttpRequest


def site_abilities(request: HttpRequest) -> dict[str, bool | str]:
    return {
        "is_sign_up_open": settings.SIGN_UP_OPEN,
        "sends_emails": bool(settings.EMAIL_URL),
        "notify": "email" if settings.EMAIL_URL else "notify",  # as in “We’ll email you”
    }
