"""Lets a person choose what each column of a table is. Include pricing/_column_choice.html in a form to show it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from django import forms
from django.utils.text import Truncator

from pricing.tables.columns import Column, Evidence, Kind
from pricing.tables.sheets import Row

SHOWN_CELLS, SHOWN_LENGTH = 4, 60
UNUSED = "Not used"


class ColumnChoiceForm(forms.Form):
    """Has a select for each column of one sheet, with its present kind. `rows` are the sheet's first rows."""

    def __init__(
        self, data: Any = None, *, columns: Sequence[Column], rows: Sequence[Row], kinds: Sequence[Kind], **options: Any
    ) -> None:
        super().__init__(data, **options)
        self.columns, self.kinds = columns, kinds
        self.rows = [row for row in rows if not (row.heading or row.error)] or rows
        choices = [("", UNUSED), *((kind.key, kind.label) for kind in kinds)]
        for column in columns:
            if column.name or column.kind or self._examples(column):
                self.fields[field_name(column)] = forms.ChoiceField(
                    label=column.title, choices=choices, initial=column.kind, required=False
                )

    def lines(self) -> Iterator[tuple[forms.BoundField, list[str]]]:
        """Yields each select with some different cells of its column."""
        return (
            (self[field_name(each)], self._examples(each)) for each in self.columns if field_name(each) in self.fields
        )

    def clean(self) -> None:
        counts = Counter(column.kind for column in self.chosen())
        twice = {kind.key: kind.label for kind in self.kinds if counts[kind.key] > 1 and not kind.several}
        for column in self.chosen():
            if column.kind in twice:
                self.add_error(field_name(column), f"Choose “{twice[column.kind]}” for only one column.")

    def chosen(self) -> list[Column]:
        """Returns the columns with the kinds that the person chose."""
        plain = (replace(each, resembles="", tied=False, evidence=Evidence.CHOICE) for each in self.columns)
        return [replace(each, kind=self.cleaned_data.get(field_name(each), "")) for each in plain]

    def _examples(self, column: Column) -> list[str]:
        cells = dict.fromkeys(row.cells[column.place] for row in self.rows if row.cells[column.place])
        return [Truncator(cell).chars(SHOWN_LENGTH) for cell in list(cells)[:SHOWN_CELLS]]


def field_name(column: Column) -> str:
    return f"column_{column.place}"
