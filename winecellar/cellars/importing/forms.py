"""Validates the forms for uploading a cellar, and for saying how to read it."""

from typing import Any

from django import forms
from django.conf import settings
from django.http import QueryDict

from pricing.column_choice import ColumnChoiceForm
from pricing.constants import CURRENCIES
from pricing.tables.limits import MAX_COLUMNS, MAX_SHEETS
from winecellar.cellars.bottles.cells import RATING_SCALES
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.read.column_kinds import CHOICES, FROM_PROGRAMS, SEVERAL
from winecellar.cellars.importing.read.column_pages import COLUMNS_PER_PAGE, ShownSheet
from winecellar.cellars.importing.read.date_cells import DAY_FIRST, MONTH_FIRST
from winecellar.cellars.importing.read.layout import NAMING
from winecellar.cellars.importing.read.words import Use

DETECT = "Detect automatically"
# With the names that spreadsheets use.
ENCODINGS = (
    ("", DETECT),
    ("cp1252", "Western European (Windows)"),
    ("cp1250", "Central European (Windows)"),
    ("cp1251", "Cyrillic (Windows)"),
    ("cp1253", "Greek (Windows)"),
    ("cp1254", "Turkish (Windows)"),
    ("mac-roman", "Western (Mac)"),
    ("cp850", "Western European (MS-DOS)"),
    ("gb18030", "Chinese, simplified"),
    ("big5", "Chinese, traditional"),
    ("cp932", "Japanese"),
    ("cp949", "Korean"),
)


class _FormatForm(forms.Form):
    decimal_sign = forms.ChoiceField(
        label="Decimal separator",
        required=False,
        choices=[("", DETECT), (".", "Point: 1,250.50"), (",", "Comma: 1.250,50")],
    )
    date_order = forms.ChoiceField(
        label="Date format",
        required=False,
        choices=[("", DETECT), (MONTH_FIRST, "Month first: 12/31/2025"), (DAY_FIRST, "Day first: 31/12/2025")],
    )


class FileForm(_FormatForm):
    file = forms.FileField(label="File", error_messages={"required": labels.CHOOSE_FILE, "empty": labels.FILE_EMPTY})
    encoding = forms.ChoiceField(label="Text encoding", required=False, choices=ENCODINGS)

    def clean_file(self) -> Any:
        file = self.cleaned_data["file"]
        max_bytes = settings.CELLAR_MAX_FILE_BYTES
        if file.size > max_bytes:
            raise forms.ValidationError(labels.FILE_TOO_LARGE.format(megabytes=max_bytes // 1_000_000))
        return file


class OptionsForm(_FormatForm):
    """What the columns of a file do not say."""

    field_order = ("is_additional", "currency", "rating_scale")
    is_additional = forms.TypedChoiceField(
        label="Wines that I already have",
        required=False,
        choices=[("", "Are the same bottles"), ("True", "Are additional bottles")],
        coerce=bool,
    )
    currency = forms.ChoiceField(
        label="Currency of prices that have none",
        required=False,
        choices=[("", "That of my cellar"), *((code, code) for code in sorted(CURRENCIES))],
    )
    rating_scale = forms.TypedChoiceField(
        label="Ratings",
        required=False,
        choices=[("", DETECT), *((scale, f"Out of {scale}") for scale in RATING_SCALES)],
        coerce=int,
    )

    def options(self) -> dict[str, Any]:
        data = self.cleaned_data
        return data | {"is_additional": bool(data["is_additional"]), "rating_scale": data["rating_scale"] or 0}


class MemberChoiceForm(forms.Form):
    """Whether a file lists the bottles of another member. Bottles that are nobody's have no `added_by`."""

    added_by = forms.IntegerField(required=False)
    is_same = forms.BooleanField(required=False)
    is_additional = forms.BooleanField(required=False)


class ColumnPageForm(forms.Form):
    """Where a page of columns begins, counted from 0."""

    sheet = forms.IntegerField(required=False, min_value=0, max_value=MAX_SHEETS)
    column = forms.IntegerField(required=False, min_value=0, max_value=MAX_COLUMNS)

    def start(self) -> tuple[int, int]:
        """Returns the sheet and the column; the first ones if the address is wrong."""
        data = self.cleaned_data if self.is_valid() else {}
        return data.get("sheet") or 0, data.get("column") or 0


class CellarSheetForm(forms.Form):
    """What a sheet is, and in `columns` what each of its columns on this page is."""

    use = forms.ChoiceField(label="These rows are", choices=labels.SHEET_USES.items())
    has_producers_above = forms.TypedChoiceField(
        label="A wine without a producer",
        required=False,
        choices=[("", "Has none"), ("True", "Has the one above it")],
        coerce=bool,
    )
    last_line = forms.IntegerField(
        label="Last line with bottles", required=False, min_value=1, widget=forms.NumberInput({"placeholder": DETECT})
    )

    def __init__(self, data: QueryDict | None, *, sheet: ShownSheet, use: Use) -> None:
        layout = sheet.layout
        initial = {"use": use, "has_producers_above": layout.has_producers_above or "", "last_line": layout.last_line}
        super().__init__(data, prefix=f"sheet{sheet.number}", initial=initial)
        self.sheet, self.number, self.sheet_name = sheet, sheet.number, layout.name
        if layout.program.marks:
            del self.fields["has_producers_above"], self.fields["last_line"]
        kinds = (*CHOICES, *(kind for kind in FROM_PROGRAMS if kind.key in layout.program.columns))
        self.columns = ColumnChoiceForm(
            data, columns=sheet.columns, rows=sheet.examples, kinds=kinds, prefix=f"columns{sheet.number}"
        )

    def other_pages(self) -> list[tuple[int, int]]:
        """Returns the start and the end of each range of columns that is not shown."""
        width, shown = len(self.sheet.layout.columns), {column.place for column in self.sheet.columns}
        starts = range(0, width, COLUMNS_PER_PAGE)
        return [(start, min(start + COLUMNS_PER_PAGE, width)) for start in starts if start not in shown]

    def is_valid(self) -> bool:
        return all([self.columns.is_valid(), super().is_valid()])

    def clean_use(self) -> str:
        use: str = self.cleaned_data["use"]
        if use != Use.UNUSED and self.columns.is_valid() and NAMING.isdisjoint(self._kinds()):
            raise forms.ValidationError(labels.CHOOSE_NAME_COLUMN)
        return use

    def choice(self) -> dict[str, Any]:
        return {
            "use": self.cleaned_data["use"],
            "columns": self._kinds(),
            "has_producers_above": bool(self.cleaned_data.get("has_producers_above")),
            "last_line": self.cleaned_data.get("last_line"),
        }

    def _kinds(self) -> list[str]:
        """Returns the kind of each of the sheet's columns.

        Columns on other pages keep their kind, unless it was given to one on this page.
        """
        chosen = {column.place: column.kind for column in self.columns.chosen()}
        taken = set(chosen.values()) - SEVERAL
        kept = {column.place: column.kind for column in self.sheet.layout.columns if column.kind not in taken}
        kinds = kept | chosen
        return [kinds.get(column.place, "") for column in self.sheet.layout.columns]
