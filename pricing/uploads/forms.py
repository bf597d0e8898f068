"""Defines the upload of a price list, and the questions of its preview. No open question has an answer selected."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from django import forms
from django.forms.boundfield import BoundField

from pricing.catalogues.answers import changed_answers, column_choices
from pricing.catalogues.answers import labels as answers_labels
from pricing.catalogues.answers.column_choices import SheetChoice
from pricing.catalogues.answers.sheet_form import REQUIRED, SheetForm, StoredSheet, select_sheets
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS
from pricing.catalogues.reports import sheet_summaries
from pricing.column_choice import field_name
from pricing.constants import CURRENCIES
from pricing.following.sources.services import MAX_NAME_LENGTH
from pricing.labels import CHOOSE
from pricing.models import CatalogueFile, CatalogueSettings, Merchant, PriceSource
from pricing.tables.columns import Evidence
from pricing.uploads import labels, previews
from pricing.uploads.previews import DraftResult

ColumnLine = tuple[BoundField, list[str]]  # a column's select, and some of its cells


class ListUploadForm(forms.Form):
    """`merchant` is the one with the entered name, or None if it has to be added."""

    file = forms.FileField(
        label="Price list",
        help_text=labels.FILE_HELP,
        error_messages={"required": labels.CHOOSE_FILE, "empty": labels.EMPTY_FILE},
    )
    name = forms.CharField(
        label="Merchant",
        max_length=MAX_NAME_LENGTH,
        help_text=labels.NAME_HELP,
        error_messages={"required": labels.ENTER_NAME},
        widget=forms.TextInput(attrs={"list": "merchants", "autocomplete": "off"}),
    )

    def __init__(self, data: Any, uploads: Any, *, may_add_merchant: bool, initial_name: str = "") -> None:
        super().__init__(data, uploads, initial={"name": initial_name})
        self._may_add_merchant = may_add_merchant
        self.merchant: Merchant | None = None

    def clean_name(self) -> str:
        name = " ".join(self.cleaned_data["name"].split())
        named = Merchant.objects.filter(name__iexact=name)
        self.merchant = named.filter(name=name).first() or named.first()
        if self.merchant is None and not self._may_add_merchant:
            raise forms.ValidationError(labels.MAY_NOT_ADD_MERCHANT)
        if self.merchant and PriceSource.shops.filter(merchant=self.merchant, stopped_at=None).exists():
            raise forms.ValidationError(labels.IS_FOLLOWED.format(shop=self.merchant.name))
        return name


class AskingSheetForm(SheetForm):
    """Asks about the columns in question. Only those and the changed ones count as chosen, beside the price.

    So we still ask when a later file has a magnum in another column. `asked` has the questions that were answered.
    """

    def __init__(self, data: Any, *, sheet: StoredSheet, asked: Mapping[str, str], **options: Any) -> None:
        super().__init__(data, sheet=sheet, **options)
        [self.result] = sheet_summaries.summarize([sheet])
        self.examples = [offer._replace(note=labels.reword(offer.note)) for offer in self.result.examples]
        questions = {str(column.place): sheet["columns"][column.place]["question"] for column in self.open_columns}
        self.asked = {**asked, **questions}

    def sheet_questions(self) -> list[str]:
        of_columns = {column["question"] for column in self.sheet["columns"]}
        return [text for text in self.questions() if text not in of_columns] if "verdict" in self.fields else []

    def column_questions(self) -> Iterator[tuple[str, list[ColumnLine]]]:
        """Yields each question about columns with their selects."""
        by_question: dict[str, list[ColumnLine]] = {}
        for line in self.lines():
            if question := self.asked.get(line[0].name.removeprefix("column_")):
                by_question.setdefault(question, []).append(line)
        yield from by_question.items()

    def other_lines(self) -> list[ColumnLine]:
        return [line for line in self.lines() if line[0].name.removeprefix("column_") not in self.asked]

    def says_something(self) -> bool:
        return self.has_changed() or bool(self.unit_question and self.is_imported())

    def said(self) -> SheetChoice | None:
        """Returns what the person has chosen. None leaves the sheet out."""
        choice = self.choice(self.answer)
        if choice is None:
            return None
        columns = []
        for column in choice.columns:
            is_chosen = field_name(column) in self.changed_data or column.kind in PRICE_KINDS
            columns.append(column if is_chosen else replace(column, evidence=Evidence.NONE))
        return choice._replace(columns=columns)


class PriceQuestionsForm(forms.Form):
    """Asks what the file does not say of all its prices. Each field has the name of a setting."""

    def __init__(self, data: Any, *, result: DraftResult, stored: CatalogueSettings) -> None:
        super().__init__(data)
        if result.needs_currency:
            choices = [("", CHOOSE), *((code, code) for code in sorted(CURRENCIES))]
            self._ask("currency", labels.WHICH_CURRENCY, choices, stored.currency or stored.merchant.currency)
        if result.needs_tax:
            self._ask("tax", labels.IS_TAX_INCLUDED, labels.TAX_ANSWERS.items(), stored.tax or stored.merchant.tax)
        if result.unclear_prices or stored.decimal_sign:
            signs = CatalogueSettings._meta.get_field("decimal_sign").choices or ()
            choices = [(sign, f"With a decimal {text}") for sign, text in signs]
            self._ask("decimal_sign", labels.WHICH_DECIMAL_SIGN, choices, stored.decimal_sign)
        if result.unclear_prices:
            self.fields["decimal_sign"].help_text = labels.DECIMAL_SIGN_HELP.format(
                cells=" · ".join(result.unclear_prices)
            )
        ends_missing_rows = stored.absent in (stored.Absent.LAPSE, stored.Absent.WITHDRAW)
        if ends_missing_rows and (stored.short_files or lacks_many_rows(result, stored)):
            self._ask("short_files", labels.WHOLE_OR_PART, stored.ShortFiles.choices, stored.short_files)
            self.fields["short_files"].help_text = labels.WHOLE_HELP
        has_unknown_products = any(each["reason"] == labels.NO_SIGN_OF_WINE for each in result.without_offer)
        if has_unknown_products or stored.has_only_wines:
            self.fields["has_only_wines"] = forms.BooleanField(
                label=labels.ONLY_WINES, required=False, initial=stored.has_only_wines
            )

    def _ask(self, name: str, question: str, choices: Any, answer: str) -> None:
        widget = forms.Select if name == "currency" else forms.RadioSelect
        self.fields[name] = forms.ChoiceField(
            label=question, choices=list(choices), widget=widget, initial=answer, error_messages=REQUIRED
        )

    def is_open(self) -> bool:
        return not all(field.initial for field in self.fields.values() if field.required)


class SinceForm(forms.Form):
    """Asks whether a changed answer corrects earlier lists. It has no field if there is nothing to choose."""

    def __init__(self, data: Any, *, file: CatalogueFile) -> None:
        super().__init__(data)
        assert file.preview is not None
        alike = previews.find_lists_in_question(file)
        choices = changed_answers.list_choices(alike, for_next="" if file.is_copy else answers_labels.FROM_THIS_LIST)
        self.saved = file.preview.get("since", "") if file.preview.get("since") in dict(choices) else ""
        if alike and len(choices) > 1:
            self.fields["since"] = forms.ChoiceField(
                label=answers_labels.SINCE_WHEN,
                help_text=answers_labels.SINCE_HELP,
                choices=choices,
                widget=forms.RadioSelect,
                initial=self.saved,
                required=False,  # the operator may be taking the change back
            )

    def is_open(self) -> bool:
        return bool(self.fields) and not self.saved

    def changed_answer(self) -> str:
        answer: str = self.cleaned_data.get("since", "")
        return "" if answer == self.saved else answer


def lacks_many_rows(result: DraftResult, stored: CatalogueSettings) -> bool:
    return result.kept * 100 < result.listed * stored.smallest_share


class PreviewForms:
    """All questions of one preview. Of a large workbook, they are those of one `sheet`, or of a `part` of it."""

    def __init__(self, data: Any, *, file: CatalogueFile, result: DraftResult, sheet: str, part: str | None) -> None:
        assert file.preview is not None
        self._stored = previews.answered_settings(file)
        self._asked = file.preview["asked"]
        self.all_sheets = file.sheets or []
        self.numbers = select_sheets(self.all_sheets, sheet)
        self.prices = PriceQuestionsForm(data, result=result, stored=self._stored)
        self.since = SinceForm(data, file=file)
        self.lacks_many_rows = lacks_many_rows(result, self._stored)
        self.sheets = []
        for number in self.numbers:
            stored_sheet = self.all_sheets[number]
            options = {"is_only": len(self.all_sheets) == 1, "prefix": f"sheet{number}", "part": part}
            asked = self._asked.get(stored_sheet["name"], {})
            self.sheets.append(AskingSheetForm(data, sheet=stored_sheet, asked=asked, **options))
        self._has_result = result.rows > 0

    def is_valid(self) -> bool:
        results = [form.is_valid() for form in (self.prices, self.since, *self.sheets)]  # all show their errors
        return all(results)

    def has_other_sheets(self) -> bool:
        return len(self.sheets) < len(self.all_sheets)

    def imports_nothing(self) -> bool:
        """Returns whether all sheets are left out. A feed in XML has none."""
        is_whole_table = bool(self.sheets) and not self.has_other_sheets()
        return is_whole_table and not any(form.is_imported() for form in self.sheets)

    def is_open(self) -> bool:
        """Returns whether a question has to be answered before the list can be published."""
        if not self._has_result or self.prices.is_open() or self.since.is_open():
            return True
        return any(map(_has_open_question, self.all_sheets))

    def has_questions(self) -> bool:
        """Returns whether a question is open, or has been put off."""
        return self.is_open() or any(form.unit_question or form.stock_question.get("is_open") for form in self.sheets)

    def asked(self) -> dict[str, Mapping[str, str]]:
        return {**self._asked, **{form.sheet["name"]: form.asked for form in self.sheets}}

    def changed_answers(self) -> dict[str, Any]:
        """Returns the settings that differ from those with which the preview was made."""
        before = {name: getattr(self._stored, name) for name in column_choices.CHOICE_FIELDS}
        choices = {form.sheet["name"]: form.said() for form in self.sheets if form.says_something()}
        if choices:
            column_choices.update_settings(self._stored, choices, self.all_sheets)
        answers = {name: getattr(self._stored, name) for name in before if getattr(self._stored, name) != before[name]}
        return answers | {name: self.prices.cleaned_data[name] for name in self.prices.changed_data}


def _has_open_question(sheet: StoredSheet) -> bool:
    if (sheet.get("stock_question") or {}).get("is_required"):
        return True
    return sheet["waits"] or sheet["is_in_question"] or any(column["question"] for column in sheet["columns"])
