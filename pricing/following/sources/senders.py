"""Reads the merchants whose prices come as files, for their rows and pages under Shops."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain

from django.db.models import Exists, OuterRef, QuerySet, Subquery

from jobs.failed_work import FailedWork
from pricing.catalogues import files
from pricing.catalogues.missing import parts
from pricing.file_coverage import Coverage
from pricing.following.sources.selectors import count_offers
from pricing.models import CatalogueFile, Merchant, PriceSource

Status = CatalogueFile.Status


@dataclass(frozen=True, slots=True)
class Sender:
    """`last` is the merchant's newest file, `imported` the newest that was imported, and `draft` one in preview."""

    merchant: Merchant
    wines: int
    held_prices: int
    last: CatalogueFile | None
    imported: CatalogueFile | None
    draft: CatalogueFile | None
    may_send_parts: bool
    failure: FailedWork | None  # of the last file's import

    @property
    def name(self) -> str:
        return self.merchant.name

    @property
    def questions(self) -> list[str]:
        return _list_questions(self.last) if self.last and self.last.status in CatalogueFile.FINISHED else []

    @property
    def error(self) -> str:
        """Returns why the last file was not imported, unless it only waits for an answer."""
        return self.last.error if self.last and not self.questions else ""


def select_senders() -> QuerySet[Merchant]:
    has_file = Exists(files.select_sent().filter(merchant=OuterRef("pk")))
    has_draft = Exists(CatalogueFile.objects.filter(files.IS_DRAFT, merchant=OuterRef("pk")))
    is_followed = Exists(PriceSource.shops.filter(merchant=OuterRef("pk"), stopped_at=None))
    return Merchant.objects.filter(has_file | has_draft, ~is_followed)


def with_status(merchants: Sequence[Merchant]) -> list[Sender]:
    """Adds the counts and the files of some merchants: 5 queries, and more for each unfinished import."""
    if not merchants:
        return []
    merchant_ids = [merchant.pk for merchant in merchants]
    wines, held = count_offers(merchant_ids)
    newest = _find_newest_files(merchant_ids)
    in_doubt = set(parts.awaiting_answer().filter(merchant__in=merchant_ids).values_list("merchant", flat=True))
    senders = []
    for merchant in merchants:
        last, imported, draft = newest[merchant.pk]
        sender = Sender(
            merchant=merchant,
            wines=wines.get(merchant.pk, 0),
            held_prices=held.get(merchant.pk, 0),
            last=last,
            imported=imported,
            draft=draft,
            may_send_parts=merchant.pk in in_doubt,
            failure=files.find_import_failure(last) if last else None,
        )
        senders.append(sender)
    return senders


def find_file_to_answer(sender: Sender) -> CatalogueFile | None:
    """Returns the last file, or the last imported one if no answer can mend that."""
    return sender.imported if sender.error else sender.last


def _find_newest_files(merchant_ids: Sequence[str]) -> dict[str, list[CatalogueFile | None]]:
    """Returns each merchant's last file, last imported file and draft."""
    sent = files.select_sent().exclude(coverage=Coverage.LATE)
    kinds = (sent, sent.filter(status=Status.DONE), CatalogueFile.objects.filter(files.IS_DRAFT))
    newest = [Subquery(kind.filter(merchant=OuterRef("pk")).order_by("-pk").values("pk")[:1]) for kind in kinds]
    rows = Merchant.objects.filter(pk__in=merchant_ids).values_list("pk", *newest)
    file_ids = {merchant_id: ids for merchant_id, *ids in rows}
    by_id = CatalogueFile.objects.defer("changes").in_bulk(set(chain(*file_ids.values())) - {None})
    return {merchant_id: [by_id.get(pk) for pk in ids] for merchant_id, ids in file_ids.items()}


def _list_questions(file: CatalogueFile) -> list[str]:
    """Returns the questions of its sheets, also “bottle or case?” for a few rows."""
    questions = []
    for sheet in file.sheets or ():
        questions += sheet["questions"]
        unit_question = sheet.get("unit_question")
        if unit_question and not any(text.startswith(unit_question["text"]) for text in sheet["questions"]):
            questions.append(unit_question["text"])
    return list(dict.fromkeys(questions))
