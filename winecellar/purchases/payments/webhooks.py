"""Receives the payment provider's webhooks. They only trigger a payment check; their content is not trusted.

A report without a valid signature is a 401 and changes nothing, one that cannot be read a 400. The same report again
changes nothing, and the order of reports does not matter. A report and what follows from it are one transaction; if the
database is unavailable, the answer is 503 and the provider sends the report again.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

import structlog
from django.conf import settings
from django.db import transaction
from django.db.models import Q
from django.http import Http404, HttpRequest, HttpResponse
from django.utils import timezone
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_POST

from jobs.outbox import publish
from winecellar.purchases.events import CHECK_PAYMENT
from winecellar.purchases.models import Dispute, ProviderReport, Purchase
from winecellar.purchases.transitions import purchase_command

log = structlog.get_logger(__name__)
MAX_BYTES = 200_000  # a report is some kilobytes
_ID = re.compile(r"[A-Za-z0-9_]{1,100}")
_KIND = re.compile(r"[a-z0-9_.]{1,100}")


@dataclass(frozen=True)
class DisputeReport:
    dispute_id: str
    status: str
    respond_by: datetime | None
    at: datetime


@dataclass(frozen=True)
class Report:
    """`reference` or `intent_id` identifies the purchase; both are empty if the report is about none."""

    event_id: str
    kind: str
    reference: str
    intent_id: str
    dispute: DisputeReport | None = None


@csrf_exempt
@require_POST
def payment_reports(request: HttpRequest) -> HttpResponse:
    if not settings.PAYMENTS_WEBHOOK_SECRET:
        raise Http404("We know no secret of the reports")
    if int(request.headers.get("Content-Length") or 0) > MAX_BYTES:
        return _text_response("The request body is too large.", 413)
    if not _is_signed(request.body, request.headers.get("Stripe-Signature", "")):
        log.warning("payment.report_refused")
        return _text_response("The signature does not match the request body.", 401)
    report = parse_report(request.body)
    if report is None:
        return _text_response("The request body could not be read.", 400)
    save_report(report, now=timezone.now())
    return HttpResponse()


def _is_signed(body: bytes, signature: str) -> bool:
    import stripe  # noqa: PLC0415  (a second to load, and no page needs it)

    if not signature.isascii():  # the comparison would raise TypeError
        return False
    tolerance = int(settings.PAYMENT_REPORT_TOLERANCE.total_seconds())
    try:
        stripe.WebhookSignature.verify_header(body, signature, settings.PAYMENTS_WEBHOOK_SECRET, tolerance)
    except (stripe.SignatureVerificationError, UnicodeDecodeError):
        return False
    return True


def parse_report(body: bytes) -> Report | None:
    """Returns None if the body is no report."""
    try:
        document: Any = json.loads(body)
        resource = document["data"]["object"]
        event_id, kind = document["id"], document["type"]
        is_intent = resource.get("object") == "payment_intent"
        intent_id = resource.get("id") if is_intent else resource.get("payment_intent")
        reference = (resource.get("metadata") or {}).get("purchase")
        dispute = _parse_dispute(resource, document["created"]) if resource.get("object") == "dispute" else None
    except (ValueError, KeyError, TypeError, AttributeError, OverflowError, OSError, RecursionError):
        return None
    if not (isinstance(event_id, str) and _ID.fullmatch(event_id) and isinstance(kind, str) and _KIND.fullmatch(kind)):
        return None
    return Report(event_id, kind, _valid_id(reference), _valid_id(intent_id), dispute)


def _parse_dispute(resource: dict[str, Any], created: int) -> DisputeReport:
    """Raises ValueError, KeyError, TypeError or the like if the document is no dispute."""
    respond_by = (resource.get("evidence_details") or {}).get("due_by")
    return DisputeReport(
        dispute_id=_valid_id(resource["id"]),
        status=str(resource["status"])[:50],
        respond_by=datetime.fromtimestamp(respond_by, UTC) if respond_by else None,
        at=datetime.fromtimestamp(created, UTC),
    )


def _valid_id(value: Any) -> str:
    return value if isinstance(value, str) and _ID.fullmatch(value) else ""


def save_report(report: Report, *, now: datetime) -> None:
    """Queues a check of the purchase's payment if the webhook is new."""
    is_reported = Q(reference=report.reference) if report.reference else Q(intent_id=report.intent_id)
    with transaction.atomic():
        _, is_new = ProviderReport.objects.get_or_create(
            event_id=report.event_id, defaults={"kind": report.kind, "received_at": now}
        )
        purchase = None
        if is_new and (report.reference or report.intent_id):
            purchase = Purchase.objects.filter(is_reported).values_list("pk", flat=True).first()
        if purchase is not None:
            publish([purchase_command(purchase, CHECK_PAYMENT)])
            if report.dispute:
                _save_dispute(purchase, report.dispute)
    log.info("payment.reported", kind=report.kind, purchase=purchase, new=is_new)


def _save_dispute(purchase_id: int, report: DisputeReport) -> None:
    """Keeps the latest report of a dispute, since reports may arrive in any order."""
    values = {"status": report.status, "respond_by": report.respond_by, "reported_at": report.at}
    dispute = Dispute(dispute_id=report.dispute_id, purchase_id=purchase_id, **values)
    Dispute.objects.bulk_create([dispute], ignore_conflicts=True)
    Dispute.objects.filter(pk=report.dispute_id, reported_at__lt=report.at).update(**values)


def _text_response(text: str, status: int) -> HttpResponse:
    return HttpResponse(f"{text}\n", status=status, content_type="text/plain")
