"""Lets operators choose the columns and sheets of a merchant's files, beside the first values and offers of one.

A small workbook is on one page. Of a large one, a page has one sheet, or a part of its columns.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any, NamedTuple

from django import forms
from django.contrib import admin, messages
from django.core.paginator import Paginator
from django.forms.boundfield import BoundWidget
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.utils import timezone

from jobs.admin.base import redirect_to_record
from pricing import labels
from pricing.catalogues import column_choices, example_offers, sheet_summaries
from pricing.catalogues.column_choices import SheetChoice
from pricing.catalogues.readers.columns.kinds import IDENTIFYING, PRICE_KINDS, PRODUCER_KINDS, SEVERAL_KINDS
from pricing.catalogues.readers.open_catalogue import TABLES
from pricing.catalogues.readers.options import ColumnKind, Format
from pricing.catalogues.row_source import FileRefusedError
from pricing.column_choice import ColumnChoiceForm
from pricing.following.sources import services as source_services
from pricing.models import CatalogueFile, PriceSource
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import PER_BOTTLE, PER_CASE
from pricing.tables.sheets import Row

MAX_COLUMNS_ON_PAGE = 80
MAX_SHEETS_ON_PAGE = 20
COLUMNS_IN_PART = MAX_COLUMNS_ON_PAGE // 2  # of a wide sheet, beside those that each part shows
StoredSheet = Mapping[str, Any]  # see catalogues/readers/report/sheets.py
UNIT_LABELS = {PER_BOTTLE: "One bottle", PER_CASE: "The whole case"}
KIND_OF_ANSWER = {PER_BOTTLE: ColumnKind.BOTTLE_PRICE, PER_CASE: ColumnKind.CASE_PRICE}


class UnitAnswer(NamedTuple):
    """A radio button for what the price is for, and the offer that it would give one row."""

    button: BoundWidget
    offer: example_offers.ShownOffer | None


class SheetForm(ColumnChoiceForm):
    """Chooses the columns of one of `CatalogueFile.sheets`, and whether it is imported if there are others.

    The field `unit` answers the `unit_question`. It proposes no answer, since a wrong one gives false prices.
    """

    def __init__(self, data: Any, *, sheet: StoredSheet, is_only: bool, prefix: str, part: str | None = None) -> None:
        self.sheet = sheet
        self.result: sheet_summaries.SheetSummary | None = None  # of the present choice
        self.unit_question: Mapping[str, Any] | None = sheet.get("unit_question")  # older reports have none
        self.all_columns = [
            Column(place, column["name"], column.get("proposal") or column["used_as"])
            for place, column in enumerate(sheet["columns"])
        ]
        self.open_kinds = {ColumnKind.PRICE}
        if self.unit_question and _has_bottle_price(self.all_columns):
            self.open_kinds.add(ColumnKind.BOTTLE_PRICE)  # a title has suggested it, so keeping it is no answer
        always, others = _split_columns(self.all_columns, sheet)
        self.part = Paginator(others, COLUMNS_IN_PART).get_page(part)
        columns = sorted((*always, *self.part), key=lambda column: column.place)
        examples = zip_longest(*(column["examples"] for column in sheet["columns"]), fillvalue="")
        rows = [Row(0, list(cells)) for cells in examples]
        kinds = [replace(kind, several=kind.key in SEVERAL_KINDS) for kind in TABLES[Format(sheet["format"])].kinds]
        super().__init__(data, columns=columns, rows=rows, kinds=kinds, prefix=prefix)
        self.fields["unit"] = forms.ChoiceField(
            choices=list(UNIT_LABELS.items()), widget=forms.RadioSelect, initial="", required=False
        )
        if not is_only:
            is_offered = bool(sheet["questions"]) or not sheet["skipped"]
            self.fields["is_read"] = forms.BooleanField(label="Import this sheet", required=False, initial=is_offered)

    @property
    def answer(self) -> str:
        """Returns what the person has said that the price is for, or ""."""
        return str(self.cleaned_data.get("unit", "")) if self.is_bound else ""

    def questions(self) -> list[str]:
        """Returns the sheet's questions, except the one that has its own buttons."""
        questions: list[str] = self.sheet["questions"][:MAX_COLUMNS_ON_PAGE]
        if self.unit_question:
            return [text for text in questions if not text.startswith(self.unit_question["text"])]
        return questions

    def unit_answers(self) -> Iterator[UnitAnswer]:
        assert self.unit_question is not None
        for button in self["unit"]:
            offer = self.unit_question["offers"].get(button.data["value"])
            yield UnitAnswer(button, example_offers.show(offer) if offer else None)

    def choice(self, answer: str) -> SheetChoice | None:
        """Returns the columns with an answer for what the price is for. None leaves the sheet out."""
        columns = self._list_columns()
        if columns is None:
            return None
        if answer == PER_BOTTLE:
            columns = _change_kind(columns, ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE)
        elif _has_bottle_price(columns) and not _has_bottle_price(self.all_columns):
            answer = PER_BOTTLE  # the person has said the same by changing the column
        return SheetChoice(columns, answer, self.open_kinds)

    def lacks_answer(self) -> bool:
        """Returns whether the form has a price that needs an answer, and does not say what that is for."""
        return not self.answer and any(column.kind in self.open_kinds for column in self._list_columns() or ())

    def _list_columns(self) -> list[Column] | None:
        """Returns what the person has sent, or else what the form proposes."""
        if "is_read" in self.fields and not self["is_read"].value():
            return None
        if self.is_bound:
            shown = self.chosen()
        else:
            shown = [replace(column, evidence=Evidence.CHOICE) for column in self.columns]
        chosen = {column.place: column for column in shown}
        return [chosen.get(column.place, column) for column in self.all_columns]

    def clean(self) -> None:
        if (columns := self._list_columns()) is None:
            return
        super().clean()
        kinds = {column.kind for column in columns}
        if kinds.isdisjoint(IDENTIFYING):
            self.add_error(None, "Choose the column with the wine name.")
        if kinds.isdisjoint(PRICE_KINDS):
            self.add_error(None, "Choose the column with the price.")
        if {ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE} <= kinds:
            self.add_error(None, "Choose only one price. You can add a price per case beside it.")
        if set(PRODUCER_KINDS) <= kinds:
            self.add_error(None, "Choose only one column with the producer.")
        if self.answer and not self._fits_answer(kinds):
            self.add_error(None, "Your answer and the price’s column disagree. Use that column as “Price”.")

    def _fits_answer(self, kinds: set[str]) -> bool:
        price_kind = next((kind for kind in PRICE_KINDS if kind in kinds), ColumnKind.PRICE)
        return price_kind in (*self.open_kinds, KIND_OF_ANSWER[self.answer])


def _has_bottle_price(columns: Sequence[Column]) -> bool:
    return any(column.kind == ColumnKind.BOTTLE_PRICE for column in columns)


def _change_kind(columns: Sequence[Column], old: ColumnKind, new: ColumnKind) -> list[Column]:
    return [replace(column, kind=new) if column.kind == old else column for column in columns]


def _split_columns(columns: Sequence[Column], sheet: StoredSheet) -> tuple[list[Column], list[Column]]:
    """Returns the columns that each part of a sheet shows, such as those with a question, and the others."""
    if len(columns) <= MAX_COLUMNS_ON_PAGE:
        return list(columns), []

    def rank(column: Column) -> tuple[bool, ...]:
        is_essential = column.kind in (*IDENTIFYING, *PRICE_KINDS)
        return not is_essential, sheet["columns"][column.place].get("is_clear", True), not column.kind

    ranked = sorted(columns, key=rank)
    return ranked[:COLUMNS_IN_PART], ranked[COLUMNS_IN_PART:]


def _select_sheets(sheets: Sequence[StoredSheet], wanted: str) -> list[int]:
    """Returns the numbers of the sheets on the page: all, the wanted one, or the first that needs an answer."""
    numbers = range(len(sheets))
    width = sum(len(sheet["columns"]) for sheet in sheets)
    if len(sheets) <= MAX_SHEETS_ON_PAGE and width <= MAX_COLUMNS_ON_PAGE:
        return list(numbers)
    if wanted in map(str, numbers):
        return [int(wanted)]
    return [min(numbers, key=lambda number: (not sheets[number]["questions"], bool(sheets[number]["skipped"])))]


def choose_columns(model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile) -> HttpResponse:
    sheets = file.sheets or []
    data = request.POST if request.method == "POST" else None
    shown = _select_sheets(sheets, request.GET.get("sheet", ""))
    part = request.GET.get("part")
    sheet_forms = [
        SheetForm(data, sheet=sheets[number], is_only=len(sheets) == 1, prefix=f"sheet{number}", part=part)
        for number in shown
    ]
    has_other_sheets = len(shown) < len(sheets)
    is_saving = data is not None and "show" not in data
    error = trial_error = ""
    if data is not None and not all([form.is_valid() for form in sheet_forms]):  # noqa: C419  (all show their errors)
        error = labels.COLUMNS_NOT_SAVED if is_saving else labels.COLUMNS_NOT_SHOWN
    elif not is_saving:
        trial_error = _try_out(file, sheet_forms)
    elif has_other_sheets or any(_collect_choices(sheet_forms).values()):
        return _save(model_admin, request, file, sheet_forms)
    else:
        error = labels.NO_SHEET_CHOSEN
    context = {
        **model_admin.admin_site.each_context(request),
        "title": "Choose columns",
        "file": file,
        "forms": sheet_forms,
        "all_sheets": sheets if has_other_sheets else (),
        "sheet_number": shown[0],
        "error": error,
        "trial_error": trial_error,
    }
    return TemplateResponse(request, "admin/pricing/cataloguefile/columns.html", context)


def _collect_choices(sheet_forms: Sequence[SheetForm]) -> column_choices.Choices:
    return {form.sheet["name"]: form.choice(form.answer) for form in sheet_forms}


def _try_out(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> str:
    """Gives each form the result of its choice, and the question that its columns raise. Returns why not, or ""."""
    without_answers = {form.sheet["name"]: form.choice("") for form in sheet_forms}
    try:
        sheets = unanswered = column_choices.try_out(file, without_answers)
        if any(form.answer for form in sheet_forms):
            sheets = column_choices.try_out(file, _collect_choices(sheet_forms))
    except FileRefusedError as refusal:
        return str(refusal)
    results = {result.name: result for result in sheet_summaries.summarize(sheets)}
    unit_questions = {sheet["name"]: sheet["unit_question"] for sheet in unanswered}
    for form in sheet_forms:
        form.result = results.get(form.sheet["name"])
        form.unit_question = unit_questions.get(form.sheet["name"])
    return ""


def _leaves_rows_waiting(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> bool:
    """Returns whether some rows will wait because nobody has said what their price is for."""
    unanswered = [form for form in sheet_forms if form.lacks_answer()]
    if unanswered:
        _try_out(file, sheet_forms)  # other columns may raise the question
    return any(form.unit_question for form in unanswered)


def _save(
    model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile, sheet_forms: Sequence[SheetForm]
) -> HttpResponse:
    source = PriceSource.objects.filter(pk=(file.settings or {}).get("source", 0)).first()
    if _leaves_rows_waiting(file, sheet_forms):
        model_admin.message_user(request, labels.UNIT_NOT_CHOSEN, messages.WARNING)
    again = column_choices.choose(file, _collect_choices(sheet_forms), now=timezone.now())
    model_admin.log_change(request, file, "Chose the columns.")
    if source and source.followed_at is None:
        source_services.renew_preview(source=source, now=timezone.now())
        model_admin.message_user(request, labels.COLUMNS_SAVED_FOR_PREVIEW)
        return redirect("followed-shop", source.pk)
    model_admin.message_user(request, labels.COLUMNS_IMPORTING if again else labels.COLUMNS_SAVED)
    if source:
        source_services.check_now(source=source)
        return redirect("followed-shop", source.pk)
    return redirect_to_record(request, CatalogueFile, (again or file).pk)
