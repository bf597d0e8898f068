"""Raises an alarm for the questions about price lists that no operator is looking at."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from django.conf import settings
from django.db.models import Count, F, OuterRef, Subquery
from django.urls import reverse

from jobs.incidents.alarms import WARN, Alarm, Condition, HealthCheck
from pricing import labels
from pricing.catalogues.missing import parts
from pricing.models import CatalogueFile, CatalogueSettings, PriceSource
from pricing.previews import drafts, questions
from pricing.previews import labels as preview_labels

ALARM = "columns-unclear"


def find_open_questions(now: datetime) -> Iterator[Condition]:
    """Asks one question of each merchant at a time. That of the size comes first, since offers are offline for it."""
    conditions = {}
    for condition in (*_ask_about_links(), *_ask_about_columns(now), *_ask_about_size()):
        conditions[condition.subject] = condition
    yield from conditions.values()


def _ask_about_links() -> Iterator[Condition]:
    links = PriceSource.shops.checked().filter(kind=PriceSource.Kind.FEED)
    names = dict(links.values_list("merchant", "merchant__name"))
    summaries = {}
    # A link that an earlier release has followed has no list to answer for until its next check.
    with_list = links.filter(merchant__in=names).exclude(digest="").values_list("merchant", flat=True)
    for merchant_id in questions.select_without_tax(list(with_list)):
        summaries[merchant_id] = preview_labels.TAX_UNKNOWN.format(shop=names[merchant_id])
    for merchant_id, name in drafts.select_of_links().filter(merchant__in=names).values_list("merchant", "name"):
        summaries[merchant_id] = preview_labels.LIST_WAITS.format(shop=names[merchant_id], name=name)
    for merchant_id in links.filter(merchant__in=names, link_choices__isnull=False).values_list("merchant", flat=True):
        summaries[merchant_id] = preview_labels.WHICH_LINK.format(shop=names[merchant_id])
    for merchant_id, summary in sorted(summaries.items()):
        yield Condition(
            ALARM, merchant_id, WARN, summary, preview_labels.ANSWER_ON_PAGE.format(shop=names[merchant_id])
        )


def _ask_about_size() -> Iterator[Condition]:
    counts = parts.awaiting_answer().values_list("merchant", "merchant__name").annotate(Count("pk"))
    for merchant_id, shop, count in counts.order_by("merchant"):
        summary = labels.WHOLE_OR_PART.format(shop=shop, count=count)
        yield Condition(ALARM, merchant_id, WARN, summary, preview_labels.ANSWER_ON_PAGE.format(shop=shop))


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
    return "Answer question", reverse("list-merchant", args=[merchant_id])


HEALTH_CHECK = HealthCheck(
    {ALARM: Alarm("A price list may be misread: {subject}", WARN, "unclear-columns")},
    find_open_questions,
    remedy=find_remedy,
    can_wait=True,
)
