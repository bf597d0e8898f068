"""Reports insecure settings in `manage.py check --deploy`."""

from collections.abc import Iterable
from typing import Any

from django.conf import settings
from django.core.checks import CheckMessage, Error, Tags, Warning, register


@register(Tags.security, deploy=True)
def check_staff_second_factor(**_: Any) -> Iterable[CheckMessage]:
    if not settings.STAFF_NEED_SECOND_FACTOR:
        yield Error(
            "STAFF_NEED_SECOND_FACTOR is off, so the admin needs only a password.",
            hint="Remove the variable. It is meant for the demo only.",
            id="accounts.E001",
        )


@register(Tags.security, deploy=True)
def check_trusted_proxies(**_: Any) -> Iterable[CheckMessage]:
    if settings.SECURE_PROXY_SSL_HEADER and not settings.ALLAUTH_TRUSTED_PROXY_COUNT:
        yield Warning(
            "BEHIND_TLS_PROXY is set but TRUSTED_PROXY_COUNT is not, so all visitors seem to have the proxy's address.",
            hint="Set it to the number of your proxies that add to X-Forwarded-For. Otherwise all visitors share one "
            "limit, such as twenty sign-ups per hour.",
            id="accounts.W001",
        )
