"""Lets a person choose the columns of a merchant's sheet, and say what its price is for.

A small workbook is on one page. Of a large one, a page has one sheet, or a part of its columns.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any, NamedTuple
from zlib import crc32

from django import forms
from django.core.paginator import Paginator
from django.forms.boundfield import BoundField, BoundWidget

from pricing import labels
from pricing.catalogues.answers.column_choices import SheetChoice
from pricing.catalogues.readers.columns.kinds import (
    IDENTIFYING,
    LABELS,
    PRICE_KINDS,
    PRODUCER_KINDS,
    SEVERAL_KINDS,
    STOCK_KINDS,
)
from pricing.catalogues.readers.open_catalogue import TABLES
from pricing.catalogues.readers.options import ColumnKind, Format
from pricing.catalogues.rows import example_offers
from pricing.column_choice import ColumnChoiceForm, field_name
from pricing.tables.columns import Column, Evidence, Kind
from pricing.tables.headers import PER_BOTTLE, PER_CASE
from pricing.tables.sheets import Row

MAX_COLUMNS_ON_PAGE = 80
MAX_SHEETS_ON_PAGE = 20
COLUMNS_IN_PART = MAX_COLUMNS_ON_PAGE // 2  # of a wide sheet, beside those that each part shows
StoredSheet = Mapping[str, Any]  # see catalogues/readers/report/sheets.py
OPEN = "?"  # the value of a select that has no answer yet
REQUIRED = dict.fromkeys(("required", "invalid_choice"), labels.CHOOSE_ANSWER)
UNIT_LABELS = {PER_BOTTLE: "One bottle", PER_CASE: "The whole case"}
KIND_OF_ANSWER = {PER_BOTTLE: ColumnKind.BOTTLE_PRICE, PER_CASE: ColumnKind.CASE_PRICE}


class UnitAnswer(NamedTuple):
    """A radio button for what the price is for, and the offer that it would give one row."""

    button: BoundWidget
    offer: example_offers.ShownOffer | None


class SheetForm(ColumnChoiceForm):
    """Chooses the columns of one of `CatalogueFile.sheets`, and whether it is imported if there are others.

    No open question has an answer selected, since a wrong one gives false prices. The field `unit` answers the
    `unit_question`, and shows the `saved_answer`. The field `verdict` says whether a sheet in question is imported.
    Each word of the `stock_question` has a field too.
    """

    def __init__(self, data: Any, *, sheet: StoredSheet, is_only: bool, prefix: str, part: str | None = None) -> None:
        self.sheet = sheet
        self.unit_question: Mapping[str, Any] | None = sheet.get("unit_question")  # older reports have none
        self.saved_answer: str = sheet.get("unit_answer", "")
        self.all_columns = [
            Column(place, column["name"], column["used_as"]) for place, column in enumerate(sheet["columns"])
        ]
        self.open_kinds = {ColumnKind.PRICE}
        if self.asks_for_unit() and _has_bottle_price(self.all_columns):
            self.open_kinds.add(
                ColumnKind.BOTTLE_PRICE
            )  # a title or an answer has given it, so keeping it is no answer
        always, others = _split_columns(self.all_columns, sheet)
        self.part = Paginator(others, COLUMNS_IN_PART).get_page(part)
        columns = sorted((*always, *self.part), key=lambda column: column.place)
        examples = zip_longest(*(column["examples"] for column in sheet["columns"]), fillvalue="")
        rows = [Row(0, list(cells)) for cells in examples]
        super().__init__(data, columns=columns, rows=rows, kinds=_list_kinds(sheet), prefix=prefix)
        self.fields["unit"] = forms.ChoiceField(
            choices=list(UNIT_LABELS.items()), widget=forms.RadioSelect, initial=self.saved_answer, required=False
        )
        self.stock_question: Mapping[str, Any] = sheet.get("stock_question") or {}
        self._stock_words = {_name_word_field(word): word for word in self.stock_question.get("words", ())}
        for name, word in self._stock_words.items():
            choices = [("", labels.CHOOSE), *labels.STOCK_ANSWERS.items()]
            self.fields[name] = forms.ChoiceField(
                label=word["example"], choices=choices, initial=word["answer"], required=False
            )
        shown = [column for column in columns if field_name(column) in self.fields]
        self.open_columns = [column for column in shown if _is_in_question(sheet["columns"][column.place])]
        for column in self.open_columns:
            select = self.fields[field_name(column)]
            assert isinstance(select, forms.ChoiceField)
            select.choices = [(OPEN, labels.CHOOSE), *select.choices]  # type: ignore[misc]
            select.initial = OPEN
        if sheet.get("is_in_question") or self.add_prefix("verdict") in self.data:  # or it was, on the sent page
            self.fields["verdict"] = forms.ChoiceField(
                choices=list(labels.SHEET_ANSWERS.items()), widget=forms.RadioSelect, error_messages=REQUIRED
            )
        elif not is_only:
            is_offered = bool(sheet["questions"]) or not sheet["skipped"]
            self.fields["is_read"] = forms.BooleanField(label="Import this sheet", required=False, initial=is_offered)

    @property
    def answer(self) -> str:
        """Returns what the person has said that the price is for, or ""."""
        answer = str(self.cleaned_data.get("unit", "")) if self.is_bound else ""
        if answer and answer == self.saved_answer and not self._fits(answer):
            return ""  # they have changed the price's column instead
        return answer

    def asks_for_unit(self) -> bool:
        return bool(self.unit_question or self.saved_answer)

    def is_imported(self) -> bool:
        if "verdict" in self.fields:
            return bool(self["verdict"].value() != "no")
        return "is_read" not in self.fields or bool(self["is_read"].value())

    def questions(self) -> list[str]:
        """Returns the sheet's questions, except those that have their own fields."""
        with_fields = tuple(question["text"] for question in (self.unit_question, self.stock_question) if question)
        return [text for text in self.sheet["questions"][:MAX_COLUMNS_ON_PAGE] if not text.startswith(with_fields)]

    def stock_lines(self) -> Iterator[tuple[BoundField, Mapping[str, Any]]]:
        """Yields the select for each of the merchant's words for its stock, with that word."""
        for name, word in self._stock_words.items():
            yield self[name], word

    def unit_answers(self) -> Iterator[UnitAnswer]:
        offers = self.unit_question["offers"] if self.unit_question else {}
        for button in self["unit"]:
            offer = offers.get(button.data["value"])
            yield UnitAnswer(button, example_offers.show(offer) if offer else None)

    def choice(self, answer: str) -> SheetChoice | None:
        """Returns the columns with an answer for what the price is for. None leaves the sheet out."""
        columns = self._list_columns()
        if columns is None:
            return None
        if answer == PER_BOTTLE:
            columns = _change_kind(columns, ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE)
        elif answer == PER_CASE and self.sheet.get("title_unit") != PER_BOTTLE:
            columns = _change_kind(columns, ColumnKind.BOTTLE_PRICE, ColumnKind.PRICE)
        elif _has_bottle_price(columns) and not _has_bottle_price(self.all_columns):
            answer = PER_BOTTLE  # the person has said the same by changing the column
        return SheetChoice(columns, answer, self.open_kinds, self._read_stock_answers())

    def _read_stock_answers(self) -> dict[str, str]:
        sent = self.cleaned_data if self.is_bound else {}
        return {word["key"]: sent[name] for name, word in self._stock_words.items() if sent.get(name)}

    def _list_columns(self) -> list[Column] | None:
        """Returns what the person has sent, or else what the form proposes."""
        if not self.is_imported():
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
        unanswered = [name for name, kind in self.cleaned_data.items() if kind == OPEN]
        for name in unanswered:
            self.add_error(name, labels.CHOOSE_KIND)
        if unanswered:
            return
        super().clean()
        kinds = {column.kind for column in columns}
        if self.stock_question.get("is_required") and not kinds.isdisjoint(STOCK_KINDS):
            for name, word in self._stock_words.items():
                if not (self.cleaned_data.get(name) or word["answer"]):
                    self.add_error(name, labels.CHOOSE_ANSWER)
        if kinds.isdisjoint(IDENTIFYING):
            self.add_error(None, "Choose the column with the wine name.")
        if kinds.isdisjoint(PRICE_KINDS):
            self.add_error(None, "Choose the column with the price.")
        if {ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE} <= kinds:
            self.add_error(None, "Choose only one price. You can add a price per case beside it.")
        if set(PRODUCER_KINDS) <= kinds:
            self.add_error(None, "Choose only one column with the producer.")
        if self.answer and not self._fits(self.answer):
            self.add_error(None, "Your answer and the price’s column disagree. Use that column as “Price”.")

    def _fits(self, answer: str) -> bool:
        kinds = {column.kind for column in self._list_columns() or ()}
        price_kind = next((kind for kind in PRICE_KINDS if kind in kinds), ColumnKind.PRICE)
        return price_kind in (*self.open_kinds, KIND_OF_ANSWER[answer])


def _name_word_field(word: Mapping[str, Any]) -> str:
    """Names a field after its word, so that an older page cannot answer for another one."""
    return f"stock_{crc32(word['key'].encode()):08x}"


def _list_kinds(sheet: StoredSheet) -> list[Kind]:
    """Returns the kinds of the sheet's format. One that only this format has says itself whether it may repeat."""
    kinds = TABLES[Format(sheet["format"])].kinds
    return [replace(kind, several=kind.key in SEVERAL_KINDS) if kind.key in LABELS else kind for kind in kinds]


def _is_in_question(column: Mapping[str, Any]) -> bool:
    if "question" in column:
        return bool(column["question"])
    return not column.get("is_clear", True)  # all that older reports say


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


def select_sheets(sheets: Sequence[StoredSheet], wanted: str) -> list[int]:
    """Returns the numbers of the sheets on the page: all, the wanted one, or the first that needs an answer."""
    numbers = range(len(sheets))
    width = sum(len(sheet["columns"]) for sheet in sheets)
    if len(sheets) <= MAX_SHEETS_ON_PAGE and width <= MAX_COLUMNS_ON_PAGE:
        return list(numbers)
    if wanted in map(str, numbers):
        return [int(wanted)]
    return [min(numbers, key=lambda number: (not sheets[number]["questions"], bool(sheets[number]["skipped"])))]
