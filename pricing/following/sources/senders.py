"""Reads the merchants whose prices come as files, for their rows and pages under Shops."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from django.db.models import Exists, OuterRef, QuerySet, Subquery

from pricing.catalogues import files, missing_rows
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
    """Adds the counts and the files of some merchants: 6 queries."""
    merchant_ids = [merchant.pk for merchant in merchants]
    wines, held = count_offers(merchant_ids)
    sent = files.select_sent().filter(late=False)
    last = _find_newest(sent, merchant_ids)
    imported = _find_newest(sent.filter(status=Status.DONE), merchant_ids)
    drafts = _find_newest(CatalogueFile.objects.filter(files.IS_DRAFT), merchant_ids)
    in_doubt = set(missing_rows.awaiting_answer().filter(merchant__in=merchant_ids).values_list("merchant", flat=True))
    return [
        Sender(
            merchant=merchant,
            wines=wines.get(merchant.pk, 0),
            held_prices=held.get(merchant.pk, 0),
            last=last.get(merchant.pk),
            imported=imported.get(merchant.pk),
            draft=drafts.get(merchant.pk),
            may_send_parts=merchant.pk in in_doubt,
        )
        for merchant in merchants
    ]


def find_file_to_answer(sender: Sender) -> CatalogueFile | None:
    """Returns the last file, or the last imported one if no answer can mend that."""
    return sender.imported if sender.error else sender.last


def _find_newest(among: QuerySet[CatalogueFile], merchant_ids: Sequence[str]) -> dict[str, CatalogueFile]:
    newest = among.filter(merchant=OuterRef("pk")).order_by("-pk").values("pk")[:1]
    file_ids = Merchant.objects.filter(pk__in=merchant_ids).values(file_id=Subquery(newest))
    return {file.merchant_id: file for file in CatalogueFile.objects.filter(pk__in=file_ids).defer("changes")}


def _list_questions(file: CatalogueFile) -> list[str]:
    """Returns the questions of its sheets, also “bottle or case?” for a few rows."""
    questions = []
    for sheet in file.sheets or ():
        questions += sheet["questions"]
        unit_question = sheet.get("unit_question")
        if unit_question and not any(text.startswith(unit_question["text"]) for text in sheet["questions"]):
            questions.append(unit_question["text"])
    return list(dict.fromkeys(questions))
