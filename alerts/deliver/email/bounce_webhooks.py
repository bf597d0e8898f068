"""Receives the email provider's reports of bounces and complaints. Anymail parses them.

A report without the secret gets a 401 and changes nothing; an invalid one gets a 400. While the database is unavailable
the answer is a 503, and the provider sends the report again.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import structlog
from anymail.exceptions import AnymailWebhookValidationFailure
from anymail.signals import AnymailTrackingEvent, EventType
from anymail.webhooks.base import AnymailCoreWebhookView
from anymail.webhooks.postmark import PostmarkTrackingWebhookView
from anymail.webhooks.resend import ResendTrackingWebhookView
from django.conf import settings
from django.http import Http404, HttpRequest, HttpResponse
from django.utils import timezone
from django.utils.decorators import method_decorator
from django.views.decorators.csrf import csrf_exempt

from alerts.deliver.email import suppressions
from alerts.models import Suppression
from jobs.email.provider import backend_path
from jobs.errors import PermanentError
from jobs.lib import webhook_signatures
from jobs.lib.webhook_signatures import SignatureError, Signed, TimestampError
from jobs.messages import NewMessage
from jobs.models import DeadLetter
from jobs.worker.failures import dead_letter_unpublished

log = structlog.get_logger(__name__)
PARSE_ERRORS = (ValueError, KeyError, TypeError, AttributeError, IndexError)
# Postmark's types of permanent bounces. Anymail reports temporary ones as bounced too.
POSTMARK_PERMANENT = {"HardBounce", "BadEmailAddress", "ManuallyDeactivated"}
# The recipient's spam filter has refused one email. Anymail reports that as a complaint.
POSTMARK_FILTERED = "SpamNotification"
# Resend's events that anymail does not know: an address on Resend's own suppression list, and an email that it accepted
# and could not send, for example because of a quota or an unverified domain.
RESEND_SUPPRESSED, RESEND_FAILED = "email.suppressed", "email.failed"
CONSUMER = "email-provider"  # the dead letters of emails that failed at the provider


def suppression_reason(event: AnymailTrackingEvent) -> Suppression.Reason | None:
    """Returns why to suppress the address, or None if it may accept the next email."""
    raw: Any = event.esp_event
    if raw.get("Type") == POSTMARK_FILTERED:
        return None
    if event.event_type == EventType.COMPLAINED:
        return Suppression.Reason.COMPLAINED
    if raw.get("type") == RESEND_SUPPRESSED:
        return Suppression.Reason.BOUNCED
    if event.event_type not in {EventType.BOUNCED, EventType.REJECTED}:
        return None
    if "RecordType" in raw:
        return Suppression.Reason.BOUNCED if raw.get("Type") in POSTMARK_PERMANENT else None
    bounce_type = (raw.get("data") or {}).get("bounce", {}).get("type", "Permanent")
    return Suppression.Reason.BOUNCED if bounce_type == "Permanent" else None


def record_failure(event: AnymailTrackingEvent) -> None:
    """Creates a dead letter for an email that the provider accepted and then failed to send, so that an alarm fires."""
    raw: Any = event.esp_event
    data = raw.get("data") or {}
    reason = (data.get("failed") or {}).get("reason", "no reason given")
    message = NewMessage(
        type=RESEND_FAILED,
        key=str(event.message_id or ""),
        body={"email_id": event.message_id, "reason": reason},
        event_id=str(event.event_id or event.message_id),
    )
    if not DeadLetter.objects.filter(subscription_name=CONSUMER, event_id=message.event_id).exists():
        dead_letter_unpublished(
            CONSUMER, message, PermanentError(f"the provider accepted the email and failed to send it: {reason}")
        )


class BounceWebhook(AnymailCoreWebhookView):
    """Handles reports directly, since Anymail's signals would fire for every kind of event."""

    def __init__(self, **options: Any) -> None:
        # Skips Anymail's own classes, which would warn that they have no secret.
        AnymailCoreWebhookView.__init__(self, **options)

    @method_decorator(csrf_exempt)
    def dispatch(self, request: HttpRequest, *args: Any, **options: Any) -> Any:
        if not settings.MAIL_WEBHOOK_SECRET or self.esp_name not in backend_path():
            raise Http404("This provider is not configured, or its webhook secret is not")
        return super().dispatch(request, *args, **options)

    def post(self, request: HttpRequest, *args: Any, **options: Any) -> HttpResponse:
        try:
            self.validate_request(request)
        except AnymailWebhookValidationFailure:
            log.warning("email.report_refused", provider=self.esp_name)
            return HttpResponse("The signature or password is wrong.\n", status=401, content_type="text/plain")
        try:
            events = [(event, suppression_reason(event)) for event in self.parse_events(request)]
        except PARSE_ERRORS as error:
            log.warning("email.report_invalid", provider=self.esp_name, error=type(error).__name__)
            return HttpResponse("The request body could not be read.\n", status=400, content_type="text/plain")
        for event, why in events:
            if event.esp_event.get("type") == RESEND_FAILED:
                record_failure(event)
            if why is not None and isinstance(event.recipient, str) and "\x00" not in event.recipient:
                suppressions.suppress(
                    address=event.recipient,
                    why=why,
                    at=event.timestamp or timezone.now(),
                    event_id=str(event.event_id or ""),
                )
        return HttpResponse()


class ResendBounceWebhook(BounceWebhook, ResendTrackingWebhookView):
    """Checks Resend's signature, which follows Standard Webhooks with other header names."""

    def validate_request(self, request: HttpRequest) -> None:
        signed = Signed(*(request.headers.get(f"svix-{name}", "") for name in ("id", "timestamp", "signature")))
        try:
            webhook_signatures.check_timestamp(signed, now=timezone.now(), tolerance=settings.FEED_SIGNATURE_TOLERANCE)
            secret = webhook_signatures.read_secret(settings.MAIL_WEBHOOK_SECRET)
            webhook_signatures.check_signature(signed, request.body, secrets=[secret])
        except (TimestampError, SignatureError, ValueError) as error:
            raise AnymailWebhookValidationFailure from error


class PostmarkBounceWebhook(BounceWebhook, PostmarkTrackingWebhookView):
    """Checks the user and password of the webhook's URL, since Postmark signs nothing."""

    def validate_request(self, request: HttpRequest) -> None:
        self.basic_auth = [settings.MAIL_WEBHOOK_SECRET]
        PostmarkTrackingWebhookView.validate_request(self, request)


WEBHOOKS: dict[str, Callable[..., Any]] = {
    "resend": ResendBounceWebhook.as_view(),
    "postmark": PostmarkBounceWebhook.as_view(),
}
