"""Sends an operator a test email. Unlike other emails it skips the queue, so that the page can show the result."""

from __future__ import annotations

from uuid import uuid4

from django.conf import settings
from django.contrib import messages
from django.http import HttpRequest

from jobs.email.assembly import assemble_email
from jobs.email.message_ids import stable_message_id
from jobs.email.provider import backend_path
from jobs.email.transport import send_email
from jobs.errors import PermanentError, TransientError
from winecellar.accounts.emails import compose
from winecellar.config.checks import BACKENDS_WITHOUT_DELIVERY
from winecellar.config.smtp_tls import find_wrong_tls
from winecellar.operators import labels


def send_test_email(request: HttpRequest) -> bool:
    """Adds a message with the result. Returns False if the provider did not accept the email."""
    if wrong_tls := find_wrong_tls():
        problem, remedy = wrong_tls
        messages.error(request, labels.TEST_WRONG_TLS.format(problem=problem, remedy=remedy))
        return False
    address, composed = request.user.get_username(), compose("test", {})
    email = assemble_email(
        message_id=stable_message_id(f"test-{uuid4().hex}"),
        to=[address],
        subject=composed.subject,
        text=composed.text,
        html=composed.html,
    )
    try:
        send_email(email)
    except (PermanentError, TransientError) as error:
        messages.error(request, labels.TEST_FAILED.format(reason=error))
        return False
    if not settings.EMAIL_URL:
        messages.info(request, labels.TEST_STORED)
    elif any(f".{name}." in backend_path() for name in BACKENDS_WITHOUT_DELIVERY):
        messages.info(request, labels.TEST_NOT_DELIVERED)
    else:
        messages.success(request, labels.TEST_SENT.format(email=address))
    return True
