"""Lets operators choose the columns and sheets of a merchant's files, beside the first values of one."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import zip_longest
from typing import Any

from django import forms
from django.contrib import admin
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.utils import timezone

from pricing import labels
from pricing.catalogues import column_choices
from pricing.catalogues.readers.columns import IDENTIFYING, PRICE_KINDS
from pricing.catalogues.readers.open_catalogue import TABLES
from pricing.catalogues.readers.options import ColumnKind, Format
from pricing.column_choice import ColumnChoiceForm
from pricing.following.sources import services as source_services
from pricing.models import CatalogueFile, PriceSource
from pricing.tables.columns import Column
from pricing.tables.sheets import Row


class SheetForm(ColumnChoiceForm):
    """Chooses the columns of one of `CatalogueFile.sheets`, and whether it is imported if there are others."""

    def __init__(self, data: Any, *, sheet: Mapping[str, Any], is_only: bool, prefix: str) -> None:
        self.sheet = sheet
        columns = [Column(place, each["name"], each["used_as"]) for place, each in enumerate(sheet["columns"])]
        examples = zip_longest(*(each["examples"] for each in sheet["columns"]), fillvalue="")
        rows = [Row(0, list(cells)) for cells in examples]
        super().__init__(data, columns=columns, rows=rows, kinds=TABLES[Format(sheet["format"])].kinds, prefix=prefix)
        if not is_only:
            is_offered = bool(sheet["questions"]) or not sheet["skipped"]
            self.fields["is_read"] = forms.BooleanField(label="Import this sheet", required=False, initial=is_offered)

    def choice(self) -> list[Column] | None:
        return self.chosen() if self.cleaned_data.get("is_read", True) else None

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


def choose_columns(model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile) -> HttpResponse:
    sheets = file.sheets or []
    data = request.POST if request.method == "POST" else None
    sheet_forms = [
        SheetForm(data, sheet=sheet, is_only=len(sheets) == 1, prefix=f"sheet{number}")
        for number, sheet in enumerate(sheets)
    ]
    error = ""
    if data is not None:
        if not all([form.is_valid() for form in sheet_forms]):  # noqa: C419  (every form shows its errors)
            error = labels.COLUMNS_NOT_SAVED
        elif any((choices := {form.sheet["name"]: form.choice() for form in sheet_forms}).values()):
            return _save(model_admin, request, file, choices)
        else:
            error = labels.NO_SHEET_CHOSEN
    context = {
        **model_admin.admin_site.each_context(request),
        "title": "Choose columns",
        "file": file,
        "forms": sheet_forms,
        "error": error,
    }
    return TemplateResponse(request, "admin/pricing/cataloguefile/columns.html", context)


def _save(
    model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile, choices: column_choices.Choices
) -> HttpResponse:
    source = PriceSource.objects.filter(pk=(file.settings or {}).get("source", 0)).first()
    again = column_choices.choose(file, choices, now=timezone.now())
    model_admin.log_change(request, file, "Chose the columns.")
    model_admin.message_user(request, labels.COLUMNS_IMPORTING if again else labels.COLUMNS_SAVED)
    if source:
        source_services.check_now(source=source)
        return redirect("followed-shop", source.pk)
    return redirect("admin:pricing_cataloguefile_change", (again or file).pk)
