"""Decides what we ask about a list, and which questions are open."""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import Q

from pricing.catalogues.answers.sheet_form import StoredSheet
from pricing.models import CatalogueFile, CatalogueSettings, Listing
from pricing.previews import drafts, labels
from pricing.previews.reading import ListPreview
from pricing.sale_states import SaleState
from pricing.terms import Terms


def ask_about_prices(draft: CatalogueFile, found: ListPreview, answered: CatalogueSettings) -> dict[str, str]:
    """Returns the settings that the list leaves to an operator, each with its answer or ""."""
    asked = {}
    if found.needs_currency:
        asked["currency"] = answered.currency or answered.merchant.currency
    if found.needs_tax:
        asked["tax"] = answered.tax or answered.merchant.tax
    if not draft.is_sent:
        return asked
    if found.unclear_prices or answered.decimal_sign:
        asked["decimal_sign"] = answered.decimal_sign
    ends_missing_rows = draft.link_id or answered.absent in (answered.Absent.LAPSE, answered.Absent.WITHDRAW)
    if ends_missing_rows and (answered.short_files or lacks_many_rows(found, answered)):
        asked["short_files"] = answered.short_files
    return asked


def lacks_many_rows(found: ListPreview, answered: CatalogueSettings) -> bool:
    return found.counts.kept * 100 < found.counts.listed * answered.smallest_share


def list_open(draft: CatalogueFile, found: ListPreview) -> list[str]:
    """Returns the questions that an operator has to answer before publishing a draft."""
    sheets = [sheet for sheet in draft.sheets or () if draft.is_sent and _has_open_question(sheet)]
    return _list_questions(draft, found, sheets)


def list_new(draft: CatalogueFile, found: ListPreview) -> list[str]:
    """Returns the questions for which a link's new list waits.

    One that the merchant's offers have had all along does not count, since waiting would only keep old prices. Nor
    does the currency of only some rows: the import rejects these, and publishes the others.
    """
    questions = _list_questions(draft, found, [sheet for sheet in draft.sheets or () if sheet["waits"]])
    if labels.QUESTIONS["tax"] in questions and select_without_tax([draft.merchant_id]):
        questions.remove(labels.QUESTIONS["tax"])
    if labels.QUESTIONS["currency"] in questions and found.states_currency:
        questions.remove(labels.QUESTIONS["currency"])
    return questions


def _list_questions(draft: CatalogueFile, found: ListPreview, sheets: list[StoredSheet]) -> list[str]:
    asked = ask_about_prices(draft, found, drafts.answered_settings(draft))
    questions = [labels.QUESTIONS[name] for name, answer in asked.items() if not answer]
    for sheet in sheets:
        questions += sheet["questions"] or [labels.WHICH_COLUMNS]
    if not (questions or found.rows):
        questions.append(labels.WHICH_COLUMNS)
    return questions


def _has_open_question(sheet: StoredSheet) -> bool:
    if (sheet.get("stock_question") or {}).get("is_required"):
        return True
    return sheet["waits"] or sheet["is_in_question"] or any(column["question"] for column in sheet["columns"])


def list_of_published(file: CatalogueFile) -> list[str]:
    """Returns the questions of an imported or refused file's sheets, also “bottle or case?” for a few rows."""
    questions = []
    for sheet in file.sheets or ():
        questions += sheet["questions"]
        unit_question = sheet.get("unit_question")
        if unit_question and not any(text.startswith(unit_question["text"]) for text in sheet["questions"]):
            questions.append(unit_question["text"])
    return list(dict.fromkeys(questions))


def select_without_tax(merchant_ids: Collection[str]) -> set[str]:
    """Returns those of the merchants whose lists have prices of which nobody has said whether they include tax."""
    is_unanswered = Q(merchant__tax="", merchant__catalogue_settings__tax="")
    on_sale = Listing.objects.filter(merchant__in=merchant_ids, in_file=True, state=SaleState.ON_SALE)
    rows = on_sale.filter(is_unanswered, tax="").order_by().values_list("merchant", "terms").distinct()
    return {merchant_id for merchant_id, terms in rows if not Terms.parse(terms).basis}
