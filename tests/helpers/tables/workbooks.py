"""Writes the same sheets as .xlsx, .xls and .ods."""

import io
import zipfile
from dataclasses import dataclass
from datetime import date

import openpyxl
import xlwt

NAMESPACES = " ".join(
    f'xmlns:{name}="urn:oasis:names:tc:opendocument:xmlns:{name}:1.0"' for name in ("office", "table", "text", "style")
)
EURO_FORMAT = "#,##0.00 [$€-407]"


@dataclass
class Merged:
    value: object
    rows: int = 1
    columns: int = 1


class Euros(float):
    pass


def _cells(rows):
    for y, row in enumerate(rows):
        for x, cell in enumerate(row):
            if cell is not None:
                yield y, x, cell if isinstance(cell, Merged) else Merged(cell)


def xlsx(sheets, hidden=()):
    book = openpyxl.Workbook()
    book.remove(book.active)
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        sheet.sheet_state = "hidden" if name in hidden else "visible"
        for y, x, cell in _cells(rows):
            written = sheet.cell(y + 1, x + 1, cell.value)
            if isinstance(cell.value, Euros):
                written.number_format = EURO_FORMAT
            if cell.rows * cell.columns > 1:
                sheet.merge_cells(None, y + 1, x + 1, y + cell.rows, x + cell.columns)
    book.save(out := io.BytesIO())
    return out.getvalue()


def xls(sheets, hidden=()):
    book = xlwt.Workbook()
    for name, rows in sheets.items():
        sheet = book.add_sheet(name)
        sheet.visibility = int(name in hidden)
        for y, x, cell in _cells(rows):
            style = xlwt.easyxf(num_format_str={Euros: EURO_FORMAT, date: "DD.MM.YY"}.get(type(cell.value), "General"))
            sheet.write_merge(y, y + cell.rows - 1, x, x + cell.columns - 1, cell.value, style)
    book.save(out := io.BytesIO())
    return out.getvalue()


def ods(sheets, hidden=()):
    tables = (
        f'<table:table table:name="{name}" table:style-name="{"hidden" if name in hidden else "shown"}">'
        + "".join(ods_row(*map(ods_cell, row)) for row in rows)
        + ods_row('<table:table-cell table:number-columns-repeated="16384"/>', repeated=1_000_000)  # as LibreOffice
        + "</table:table>"
        for name, rows in sheets.items()
    )
    return ods_file("".join(tables))


def ods_file(tables):
    style = '<style:style style:name="hidden"><style:table-properties table:display="false"/></style:style>'
    content = (
        f"<office:document-content {NAMESPACES}>{style}<office:body>{tables}</office:body></office:document-content>"
    )
    with zipfile.ZipFile(out := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("content.xml", content)
    return out.getvalue()


def ods_row(*cells, repeated=1):
    return f'<table:table-row table:number-rows-repeated="{repeated}">{"".join(cells)}</table:table-row>'


def ods_cell(cell):
    if cell is None:
        return "<table:covered-table-cell/>"
    cell = cell if isinstance(cell, Merged) else Merged(cell)
    kind = {
        str: 'office:value-type="string"',
        date: f'office:value-type="date" office:date-value="{cell.value}"',
        Euros: f'office:value-type="currency" office:currency="EUR" office:value="{cell.value}"',
    }.get(type(cell.value), f'office:value-type="float" office:value="{cell.value}"')
    shown = cell.value.replace(" ", "<text:s/>") if isinstance(cell.value, str) else "1"  # rounded
    comment = "<office:annotation><text:p>A comment</text:p></office:annotation>"
    spans = f'table:number-rows-spanned="{cell.rows}"'
    return f"<table:table-cell {kind} {spans}>{comment}<text:p>{shown}</text:p></table:table-cell>"


def patched(data, part, old, new):
    """Returns a zipped workbook with a replacement in one of its parts."""
    with zipfile.ZipFile(io.BytesIO(data)) as source, zipfile.ZipFile(out := io.BytesIO(), "w", 8) as target:
        assert old in source.read(part)
        for name in source.namelist():
            target.writestr(name, source.read(name).replace(old, new) if name == part else source.read(name))
    return out.getvalue()
