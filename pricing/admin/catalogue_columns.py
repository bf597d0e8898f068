"""Lets operators choose the columns and sheets of a merchant's files, beside the first values and offers of one.

A small workbook is on one page. Of a large one, a page has one sheet, or a part of its columns.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from django import forms
from django.contrib import admin
from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.utils import timezone

from pricing import labels
from pricing.catalogues import column_choices, sheet_summaries
from pricing.catalogues.readers.columns.kinds import IDENTIFYING, PRICE_KINDS, PRODUCER_KINDS, SEVERAL_KINDS
from pricing.catalogues.readers.open_catalogue import TABLES
from pricing.catalogues.readers.options import ColumnKind, Format
from pricing.catalogues.row_source import FileRefusedError
from pricing.column_choice import ColumnChoiceForm
from pricing.following.sources import services as source_services
from pricing.models import CatalogueFile, PriceSource
from pricing.tables.columns import Column, Evidence
from pricing.tables.sheets import Row

MAX_COLUMNS_ON_PAGE = 80
MAX_SHEETS_ON_PAGE = 20
COLUMNS_IN_PART = MAX_COLUMNS_ON_PAGE // 2  # of a wide sheet, beside those that each part shows
StoredSheet = Mapping[str, Any]  # see catalogues/readers/report/sheets.py


class SheetForm(ColumnChoiceForm):
    """Chooses the columns of one of `CatalogueFile.sheets`, and whether it is imported if there are others."""

    def __init__(self, data: Any, *, sheet: StoredSheet, is_only: bool, prefix: str, part: str | None = None) -> None:
        self.sheet = sheet
        self.result: sheet_summaries.SheetSummary | None = None  # of the present choice
        self.questions = sheet["questions"][:MAX_COLUMNS_ON_PAGE]
        self.all_columns = [
            Column(place, column["name"], column["used_as"]) for place, column in enumerate(sheet["columns"])
        ]
        always, others = _split_columns(self.all_columns, sheet)
        self.part = Paginator(others, COLUMNS_IN_PART).get_page(part)
        columns = sorted((*always, *self.part), key=lambda column: column.place)
        examples = zip_longest(*(column["examples"] for column in sheet["columns"]), fillvalue="")
        rows = [Row(0, list(cells)) for cells in examples]
        kinds = [replace(kind, several=kind.key in SEVERAL_KINDS) for kind in TABLES[Format(sheet["format"])].kinds]
        super().__init__(data, columns=columns, rows=rows, kinds=kinds, prefix=prefix)
        if not is_only:
            is_offered = bool(sheet["questions"]) or not sheet["skipped"]
            self.fields["is_read"] = forms.BooleanField(label="Import this sheet", required=False, initial=is_offered)

    def choice(self) -> list[Column] | None:
        """Returns what the person has sent, or else what the form proposes. None leaves the sheet out."""
        if "is_read" in self.fields and not self["is_read"].value():
            return None
        if self.is_bound:
            shown = self.chosen()
        else:
            shown = [replace(column, evidence=Evidence.CHOICE) for column in self.columns]
        chosen = {column.place: column for column in shown}
        return [chosen.get(column.place, column) for column in self.all_columns]

    def clean(self) -> None:
        if (columns := self.choice()) is None:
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
    elif has_other_sheets or any(form.choice() for form in sheet_forms):
        return _save(model_admin, request, file, _collect_choices(sheet_forms))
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
    return {form.sheet["name"]: form.choice() for form in sheet_forms}


def _try_out(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> str:
    """Gives each form the result of its choice. Returns why there is none, or ""."""
    try:
        sheets = column_choices.try_out(file, _collect_choices(sheet_forms))
    except FileRefusedError as refusal:
        return str(refusal)
    results = {result.name: result for result in sheet_summaries.summarize(sheets)}
    for form in sheet_forms:
        form.result = results.get(form.sheet["name"])
    return ""


def _save(
    model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile, choices: column_choices.Choices
) -> HttpResponse:
    source = PriceSource.objects.filter(pk=(file.settings or {}).get("source", 0)).first()
    again = column_choices.choose(file, choices, now=timezone.now())
    model_admin.log_change(request, file, "Chose the columns.")
    if source and source.followed_at is None:
        source_services.renew_preview(source=source, now=timezone.now())
        model_admin.message_user(request, labels.COLUMNS_SAVED_FOR_PREVIEW)
        return redirect("followed-shop", source.pk)
    model_admin.message_user(request, labels.COLUMNS_IMPORTING if again else labels.COLUMNS_SAVED)
    if source:
        source_services.check_now(source=source)
        return redirect("followed-shop", source.pk)
    return redirect("admin:pricing_cataloguefile_change", (again or file).pk)
