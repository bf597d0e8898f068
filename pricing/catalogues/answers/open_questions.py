"""Asks operators about price lists that are imported although we have a question: of their columns, or their size."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.db.models import Count, F, OuterRef, Subquery
from django.urls import reverse

from jobs.incidents.alarms import WARN, Alarm, Condition, HealthCheck
from pricing import labels
from pricing.catalogues.missing import parts
from pricing.catalogues.rows.row_source import imported_files
from pricing.models import CatalogueFile, CatalogueSettings

ALARM = "columns-unclear"


def find_open_questions(now: datetime) -> Iterator[Condition]:
    """Asks one question of each merchant at a time. That of the size comes first, since offers are offline for it."""
    questions = {}
    for condition in (*_ask_about_columns(now), *_ask_about_size()):
        questions[condition.subject] = condition
    yield from questions.values()


def _ask_about_size() -> Iterator[Condition]:
    counts = parts.awaiting_answer().values_list("merchant", "merchant__name").annotate(Count("pk"))
    for merchant_id, shop, count in counts.order_by("merchant"):
        summary = labels.WHOLE_OR_PART.format(shop=shop, count=count)
        yield Condition(ALARM, merchant_id, WARN, summary, labels.ANSWER_WHOLE_OR_PART.format(shop=shop))


def _ask_about_columns(now: datetime) -> Iterator[Condition]:
    """Finds the merchants whose last imported file has a question, unless a person has chosen columns since."""
    done = CatalogueFile.objects.filter(merchant=OuterRef("merchant"), status=CatalogueFile.Status.DONE)
    last_ids = CatalogueSettings.objects.values(file_id=Subquery(done.order_by("-pk").values("pk")[:1]))
    files = CatalogueFile.objects.filter(
        pk__in=last_ids,
        received_at__gt=now - settings.SHOP_GONE_AFTER,
        settings__has_key="question",
        settings__chosen_columns=F("merchant__catalogue_settings__chosen_columns"),
    )
    rows = (
        files.exclude(settings__question="")
        .annotate(without_offer=F("unmatched") + F("rejected") + F("unread"), all_rows=F("rows") + F("unread"))
        .order_by("merchant")
        .values_list("merchant", "merchant__name", "name", "settings__question", "without_offer", "all_rows")
    )
    for merchant_id, shop, name, question, without_offer, all_rows in rows:
        summary = labels.COLUMNS_IN_QUESTION.format(
            name=name, shop=shop, count=without_offer, rows=all_rows, question=question
        )
        yield Condition(ALARM, merchant_id, WARN, summary, labels.CHECK_COLUMNS.format(shop=shop))


def find_remedy(merchant_id: str) -> tuple[str, str]:
    if parts.awaiting_answer().filter(merchant=merchant_id).exists():
        return "Answer the question", reverse("admin:pricing_cataloguesettings_change", args=[merchant_id])
    file_id = imported_files(merchant_id).values_list("pk", flat=True).first()
    if file_id is None:
        return "Show price lists", reverse("admin:pricing_cataloguefile_changelist")
    return "Choose columns", reverse("admin:pricing_cataloguefile_columns", args=[file_id])


HEALTH_CHECK = HealthCheck(
    {ALARM: Alarm("A price list may be misread: {subject}", WARN, "unclear-columns")},
    find_open_questions,
    remedy=find_remedy,
    can_wait=True,
)
