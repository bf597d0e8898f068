"""Gives Django the email provider of EMAIL_URL: as MAILERS from Django 6.1 on, and as EMAIL_… settings before.

Django 6.1 refuses a mixture of the two. So a site whose own module has an EMAIL_… setting keeps that form.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import django
from django.conf import settings

from winecellar.config.email_url import SMTP_BACKEND

HAS_MAILERS: bool = django.VERSION >= (6, 1)
# The options of a mail server in MAILERS, and the settings that they replace.
SMTP_OPTIONS = {
    "host": "EMAIL_HOST",
    "port": "EMAIL_PORT",
    "username": "EMAIL_HOST_USER",
    "password": "EMAIL_HOST_PASSWORD",
    "use_tls": "EMAIL_USE_TLS",
    "use_ssl": "EMAIL_USE_SSL",
    "timeout": "EMAIL_TIMEOUT",
}
OLD_SETTINGS = ("EMAIL_BACKEND", "EMAIL_FILE_PATH", "EMAIL_SSL_CERTFILE", "EMAIL_SSL_KEYFILE", *SMTP_OPTIONS.values())


def configure_mailer() -> None:
    """Completes what a site's own module has not set. Call it after that module has run."""
    is_overridden = settings.is_overridden  # type: ignore[misc]  # the stubs take every attribute for a setting
    if HAS_MAILERS and is_overridden("MAILERS"):
        return
    provider = {**settings.MAIL_PROVIDER, "EMAIL_TIMEOUT": settings.MAIL_TIMEOUT.total_seconds()}
    own = {name for name in OLD_SETTINGS if is_overridden(name)}
    if HAS_MAILERS and not own:
        settings.MAILERS = as_mailers(provider)
        return
    for name in provider.keys() - own:
        setattr(settings, name, provider[name])


def as_mailers(provider: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the value of MAILERS that means the same as these EMAIL_… settings."""
    backend = provider["EMAIL_BACKEND"]
    if backend != SMTP_BACKEND:
        return {"default": {"BACKEND": backend}}
    options = {option: provider[name] for option, name in SMTP_OPTIONS.items()}
    return {"default": {"BACKEND": backend, "OPTIONS": options}}
