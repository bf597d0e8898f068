"""Changes the email provider in a test, on every version of Django. `settings` is the fixture."""

from datetime import timedelta

from winecellar.config import email_url
from winecellar.config.mailers import HAS_MAILERS, as_mailers


def use_email_url(settings, url: str, *, timeout: float | None = None) -> None:
    """Sends emails as EMAIL_URL would. Give a `timeout` in seconds only to test that limit."""
    if timeout is not None:
        settings.MAIL_TIMEOUT = timedelta(seconds=timeout)
    found = email_url.read(url, timeout=settings.MAIL_TIMEOUT.total_seconds())
    settings.ANYMAIL = found.pop("ANYMAIL")
    _use(settings, found)


def use_email_backend(settings, backend: str) -> None:
    _use(settings, {"EMAIL_BACKEND": backend})


def _use(settings, provider: dict) -> None:
    if HAS_MAILERS:
        settings.MAILERS = as_mailers(provider)
        return
    for name, value in provider.items():
        setattr(settings, name, value)
