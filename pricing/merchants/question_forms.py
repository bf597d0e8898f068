"""Defines the questions of a preview. No open question has an answer selected."""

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
from pricing.currencies.display_currency import shown_currency
from pricing.following.sources import rates
from pricing.labels import CHOOSE
from pricing.merchants import adding, labels
from pricing.merchants.forms import NameField
from pricing.models import CatalogueFile, CatalogueSettings, Merchant, PriceSource, RatesFile
from pricing.previews import drafts, questions
from pricing.previews import labels as preview_labels
from pricing.previews.reading import ListPreview
from pricing.tables.columns import Evidence

DECIMAL_SIGNS = CatalogueSettings._meta.get_field("decimal_sign").choices or ()
CHOICES = {
    "currency": [("", CHOOSE), *((code, code) for code in sorted(CURRENCIES))],
    "tax": list(labels.TAX_ANSWERS.items()),
    "decimal_sign": [(sign, f"With a decimal {text}") for sign, text in DECIMAL_SIGNS],
    "short_files": CatalogueSettings.ShortFiles.choices,
}
ColumnLine = tuple[BoundField, list[str]]  # a column's select, and some of its cells


class AskingSheetForm(SheetForm):
    """Asks about the columns in question. Only those and the changed ones count as chosen, beside the price.

    So we still ask when a later file has a magnum in another column. `asked` has the questions that were answered.
    """

    def __init__(self, data: Any, *, sheet: StoredSheet, asked: Mapping[str, str], **options: Any) -> None:
        super().__init__(data, sheet=sheet, **options)
        [self.result] = sheet_summaries.summarize([sheet])
        shown = [] if self.open_columns else self.result.examples  # they would suggest our guess
        self.examples = [offer._replace(note=preview_labels.reword(offer.note)) for offer in shown]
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


class MerchantNameForm(forms.Form):
    """Asks what a new merchant is called, and whether a name like another's means that one. Otherwise it is empty."""

    def __init__(self, data: Any, *, file: CatalogueFile) -> None:
        super().__init__(data)
        assert file.preview is not None
        if not (file.is_draft and file.preview["adds_merchant"]):
            return
        merchant = file.merchant
        self.fields["name"] = NameField(
            label="Merchant",
            help_text=labels.NAME_HELP,
            initial=adding.read_name(merchant),
            widget=forms.TextInput(attrs={"list": "merchants", "autocomplete": "off"}),
        )
        namesakes = adding.find_namesakes(merchant.name, besides=merchant)
        if namesakes and file.preview.get("own_name") != merchant.name:
            choices = [(each.name, labels.SAME_MERCHANT.format(shop=each.name)) for each in namesakes]
            self.fields["meant"] = forms.ChoiceField(
                label=labels.DID_YOU_MEAN.format(shop=namesakes[0].name),
                choices=[*choices, (merchant.name, labels.OTHER_MERCHANT.format(shop=merchant.name))],
                widget=forms.RadioSelect,
                required=self["name"].data in (None, merchant.name),  # another name is an answer too
                error_messages=REQUIRED,
            )

    def is_open(self) -> bool:
        return "meant" in self.fields or ("name" in self.fields and not self.fields["name"].initial)

    def changed_answer(self) -> str:
        """Returns the name that the operator has entered or chosen now, or ""."""
        return str(self.cleaned_data["name"] if "name" in self.changed_data else self.cleaned_data.get("meant", ""))

    def means_other_merchant(self) -> bool:
        """Returns whether the answers to the other questions were given without knowing that merchant's."""
        name = self.changed_answer()
        return bool(name) and name != self.fields["name"].initial and Merchant.objects.filter(name=name).exists()


class PriceQuestionsForm(forms.Form):
    """Asks what the file does not say of all its prices. Each field has the name of a setting."""

    def __init__(self, data: Any, *, file: CatalogueFile, found: ListPreview, stored: CatalogueSettings) -> None:
        super().__init__(data)
        for name, answer in questions.ask_about_prices(file, found, stored).items():
            self.fields[name] = forms.ChoiceField(
                label=preview_labels.QUESTIONS[name],
                choices=CHOICES[name],
                widget=forms.Select if name == "currency" else forms.RadioSelect,
                initial=answer,
                error_messages=REQUIRED,
            )
        if found.unclear_prices and "decimal_sign" in self.fields:
            cells = " · ".join(found.unclear_prices)
            self.fields["decimal_sign"].help_text = labels.DECIMAL_SIGN_HELP.format(cells=cells)
        if "short_files" in self.fields:
            self.fields["short_files"].help_text = labels.WHOLE_HELP
        reasons = [each["reason"] for each in found.counts.without_offer]
        if file.is_sent and (preview_labels.NO_SIGN_OF_WINE in reasons or stored.has_only_wines):
            self.fields["has_only_wines"] = forms.BooleanField(
                label=labels.ONLY_WINES, required=False, initial=stored.has_only_wines
            )


class RatesForm(forms.Form):
    """Offers exchange rates for a new shop or link whose currency is not the reader's."""

    def __init__(self, data: Any, *, source: PriceSource | None, currency: str) -> None:
        super().__init__(data)
        if source and currency not in ("", shown_currency()) and not rates.subscriptions().exists():
            self.fields["subscribes"] = forms.BooleanField(
                label="Subscribe to daily exchange rates",
                help_text=labels.RATES_HELP,
                required=False,
                initial=not RatesFile.objects.filter(followed_at__isnull=False).exists(),  # nobody has declined
                show_hidden_initial=True,
            )

    def is_declined(self) -> bool:
        """Returns whether the operator has cleared the checkbox. A page with open questions does not have it."""
        return "subscribes" in self.changed_data and not self.cleaned_data["subscribes"]


class SinceForm(forms.Form):
    """Asks whether a changed answer corrects earlier lists. It has no field if there is nothing to choose."""

    def __init__(self, data: Any, *, file: CatalogueFile) -> None:
        super().__init__(data)
        assert file.preview is not None
        alike = drafts.find_lists_in_question(file)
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


class PreviewForms:
    """All questions of one preview. Of a large workbook, they are those of one `sheet`, or of a `part` of it."""

    def __init__(self, data: Any, *, file: CatalogueFile, found: ListPreview, sheet: str, part: str | None) -> None:
        assert file.preview is not None
        self._stored = drafts.answered_settings(file)
        self._answers, self._asked = file.preview["answers"], file.preview["asked"]
        self.all_sheets = (file.sheets or []) if file.is_sent else []  # we have written a shop's table ourselves
        self.numbers = select_sheets(self.all_sheets, sheet)
        self.name = MerchantNameForm(data, file=file)
        self.prices = PriceQuestionsForm(data, file=file, found=found, stored=self._stored)
        self.rates = RatesForm(data, source=adding.find_new_source(file), currency=found.counts.currency)
        self.since = SinceForm(data, file=file)
        self.lacks_many_rows = questions.lacks_many_rows(found, self._stored)
        self.sheets = []
        for number in self.numbers:
            stored_sheet = self.all_sheets[number]
            options = {"is_only": len(self.all_sheets) == 1, "prefix": f"sheet{number}", "part": part}
            asked = self._asked.get(stored_sheet["name"], {})
            self.sheets.append(AskingSheetForm(data, sheet=stored_sheet, asked=asked, **options))
        self._has_open_question = bool(questions.list_open(file, found))

    def is_valid(self) -> bool:
        results = [form.is_valid() for form in (self.name, self.prices, self.rates, self.since, *self.sheets)]
        return all(results)  # all show their errors

    def has_other_sheets(self) -> bool:
        return len(self.sheets) < len(self.all_sheets)

    def imports_nothing(self) -> bool:
        """Returns whether all sheets are left out. A feed in XML has none."""
        is_whole_table = bool(self.sheets) and not self.has_other_sheets()
        return is_whole_table and not any(form.is_imported() for form in self.sheets)

    def is_open(self) -> bool:
        """Returns whether a question has to be answered before the list can be published."""
        return self._has_open_question or self.name.is_open() or self.since.is_open()

    def has_questions(self) -> bool:
        """Returns whether a question is open, or has been put off."""
        return self.is_open() or any(form.unit_question or form.stock_question.get("is_open") for form in self.sheets)

    def asked(self) -> dict[str, Mapping[str, str]]:
        return {**self._asked, **{form.sheet["name"]: form.asked for form in self.sheets}}

    def all_answers(self) -> dict[str, Any]:
        return {**self._answers, **self.changed_answers()}

    def changed_answers(self) -> dict[str, Any]:
        """Returns the settings that differ from those with which the preview was made."""
        before = {name: getattr(self._stored, name) for name in column_choices.CHOICE_FIELDS}
        choices = {form.sheet["name"]: form.said() for form in self.sheets if form.says_something()}
        if choices:
            column_choices.update_settings(self._stored, choices, self.all_sheets)
        answers = {name: getattr(self._stored, name) for name in before if getattr(self._stored, name) != before[name]}
        return answers | {name: self.prices.cleaned_data[name] for name in self.prices.changed_data}
