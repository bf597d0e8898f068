"""Checks the order of a purchase's steps, and finds incomplete or insecure payment settings."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.conf import settings
from django.core.checks import CheckMessage, Error, Tags, Warning, register

from winecellar.purchases import state_machine

LOCAL = ("http://127.0.0.1", "http://localhost", "http://[::1]")


@register()
def check_saga_steps(**_: Any) -> Iterable[CheckMessage]:
    for error in state_machine.find_step_errors(state_machine.SAGA):
        yield Error(error, hint="See winecellar/purchases/state_machine.py.", id="purchases.E001")


@register()
def check_payment_timeout(**_: Any) -> Iterable[CheckMessage]:
    if 4 * settings.PAYMENT_TIMEOUT > settings.EXTERNAL_TIME_LIMIT:
        yield Error(
            "PAYMENT_TIMEOUT must be at most a quarter of EXTERNAL_TIME_LIMIT. One step can send four requests.",
            id="purchases.E002",
        )


@register()
def check_payment_url(**_: Any) -> Iterable[CheckMessage]:
    base = settings.PAYMENTS.api_base if settings.PAYMENTS else ""
    if base.startswith("http://") and not base.startswith(LOCAL):
        yield Error(
            "PAYMENTS_URL has tls=false, so the secret key would be sent unencrypted.",
            hint="Remove tls=false. It is meant for test servers on this machine.",
            id="purchases.E003",
        )


@register(Tags.security, deploy=True)
def check_webhook_secret(**_: Any) -> Iterable[CheckMessage]:
    if settings.PAYMENTS and not settings.PAYMENTS_WEBHOOK_SECRET:
        yield Warning(
            "PAYMENTS_WEBHOOK_SECRET is not set, so later changes to charges and refunds are not received.",
            hint="Set up the provider's webhook (docs/operating/purchases.md).",
            id="purchases.W001",
        )
