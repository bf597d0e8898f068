"""Logs sign-ins and credential changes by user ID. Never logs email addresses or user input.

Listens to the signals of Django and allauth.
"""

from __future__ import annotations

from functools import partial
from typing import Any

import structlog
from allauth.account import signals as account
from allauth.mfa import signals as mfa
from django.contrib.auth.signals import user_logged_in, user_logged_out, user_login_failed
from django.dispatch import Signal

log = structlog.get_logger(__name__)
EVENTS: dict[str, Signal] = {
    "account.signed_in": user_logged_in,
    "account.signed_out": user_logged_out,
    "account.password_changed": account.password_changed,
    "account.password_reset": account.password_reset,
    "account.email_changed": account.email_changed,
    "account.second_factor_added": mfa.authenticator_added,
    "account.second_factor_removed": mfa.authenticator_removed,
}


def connect() -> None:
    for event, signal in EVENTS.items():
        signal.connect(partial(_log_event, event), weak=False, dispatch_uid=event)
    user_login_failed.connect(_log_failure, dispatch_uid="account.sign_in_failed")


def _log_event(event: str, user: Any = None, **_: Any) -> None:
    log.info(event, user=getattr(user, "pk", None))


def _log_failure(**_: Any) -> None:
    """Logs a failure without the account: the user may have typed their password in the wrong field."""
    log.warning("account.sign_in_failed")
