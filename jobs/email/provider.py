"""Connects to the email provider of the project's settings. Unlike transport.py, it needs no django-anymail."""

from __future__ import annotations

from typing import Any

from django.core import mail
from django.core.mail.backends import smtp
from django.core.mail.backends.base import BaseEmailBackend

from jobs.conf import settings
from jobs.email.greeting import GreetingBackend
from jobs.email.provider_errors import error_from_smtp
from jobs.errors import AwayError
from jobs.lib.http.client import request

BREAKER = "mail"  # all subscriptions that send email share this circuit breaker, since they share the provider
SMTP_OPTIONS = ("host", "port", "username", "password", "use_tls", "use_ssl", "timeout", "ssl_keyfile", "ssl_certfile")


def create_backend() -> BaseEmailBackend:
    """Returns the project's backend. Django's own for SMTP is replaced by one that greets with a valid name."""
    mailers = getattr(mail, "mailers", None)  # from Django 6.1 on
    backend: BaseEmailBackend = mail.get_connection() if mailers is None else mailers.default
    if type(backend) is not smtp.EmailBackend:
        return backend
    options = {name: getattr(backend, name) for name in SMTP_OPTIONS}
    return GreetingBackend(alias=getattr(backend, "alias", None), **options)  # Django before 6.1 ignores the alias


def backend_path() -> str:
    """Returns the dotted path of the project's backend, without importing it."""
    mailers = getattr(settings, "MAILERS", None)
    if mailers is not None and hasattr(mail, "mailers"):
        return str(mailers["default"].get("BACKEND", "django.core.mail.backends.smtp.EmailBackend"))
    return str(settings.EMAIL_BACKEND)


def check_provider() -> None:
    """Raises an error unless an HTTP provider answers, or a mail server accepts our login. Sends no email."""
    backend: Any = create_backend()
    backend.timeout = seconds = settings.MAIL_TIMEOUT.total_seconds()
    if url := getattr(backend, "api_url", ""):  # anymail's backends do not connect when they open
        status = request("HEAD", url, seconds=seconds).status
        if status >= 500 and status != 501:  # 501: it does not know HEAD
            raise AwayError(f"The email provider answers with HTTP {status}.")
        return
    try:
        backend.open()
        backend.close()
    except OSError as error:
        raise error_from_smtp(error) from error
