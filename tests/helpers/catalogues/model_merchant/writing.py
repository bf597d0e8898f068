"""Writes the model merchant's range as a file in a given layout."""

import csv
import io
from dataclasses import dataclass, replace
from decimal import Decimal
from random import Random
from typing import NamedTuple

from tests.helpers.catalogues.model_merchant import wines
from tests.helpers.catalogues.model_merchant.layouts import (
    FOR_CASE,
    IN_ONE_CELL,
    IN_OWN_COLUMN,
    WITHOUT_CASES,
    ListLayout,
    Prices,
    Sizes,
)
from tests.helpers.catalogues.model_merchant.wines import Stock
from tests.helpers.tables import workbooks

LANGUAGES = ("en", "de", "fr")
WORDS = {
    "name": ("Wine", "Wein", "Désignation"),
    "vintage": ("Vintage", "Jahrgang", "Millésime"),
    "size": ("Size", "Inhalt", "Contenance"),
    "unit": ("Unit", "Einheit", "Unité"),
    "count": ("Bottles per case", "VPE", "Colisage"),
    "pack": ("Pack", "VPE", "Colisage"),
    "unknown": ("Fmt", "Abf.", "Cond."),
    "type": ("Type", "Art", "Type"),
    "price": ("Price", "Preis", "Prix"),
    "bottle price": ("Bottle price", "Flaschenpreis", "Prix bouteille"),
    "case price": ("Case price", "Kistenpreis", "Prix caisse"),
    "terse price": ("EUR p/bt", "EUR p. Fl.", "EUR p/bt"),
    "past price": ("Last Offer Price EUR", "Letzter Preis EUR", "Dernier prix EUR"),
    "this year": ("Retail price this year", "Verkaufspreis dieses Jahr", "Prix de vente cette année"),
    "last year": ("Price last year", "Preis letztes Jahr", "Prix année dernière"),
    "per bottle": ("All prices per bottle", "Preise je Flasche", "Prix par bouteille"),
    "per case": ("All prices per case", "Preise je Karton", "Prix par caisse"),
    "id": ("SKU", "Artikelnummer", "Référence"),
    "stock": ("Stock", "Bestand", "Stock"),
    "score": ("Parker", "Punkte", "Note RVF"),
    "cost": ("Cost EUR", "Einkauf EUR", "Prix d'achat EUR"),
    "stock value": ("Value EUR", "Wert EUR", "Valeur EUR"),
    "duty": ("Deposit EUR", "Pfand EUR", "Consigne EUR"),
    "date": ("Price date", "Preisdatum", "Date du prix"),
    "expiry": ("Expiration date", "Ablaufdatum", "Date d'expiration"),
}
UNITS_ML = {"ml": 1, "cl": 10, "l": 1_000}
UNIT_SPELLINGS = {"ml": ("ml", "ML"), "cl": ("cl", "cl."), "l": ("l", "Ltr", "Liter")}
SIZE_NAMES = {375: ("Half", "halves"), 1_500: ("Magnum", "Mag", "Mags"), 3_000: ("Double Magnum",)}
UNREADABLE_SIZE = "Grd Fmt"
KNOWN_WORDS = {750: "Blle", 1_500: "Magnum"}
OWN_WORDS = {375: "DBt", 500: "Pot", 3_000: "DMg", 5_000: "Jé", 6_000: "Imp", 15_000: "Nab"}
Cell = str | int | Decimal


class WrittenRow(NamedTuple):
    """`release` tells two releases of a non-vintage wine apart. `bare_size` stands in place of the usual size.

    A row that is not `is_readable` may go without an offer, but must not get a false one.
    """

    stock: Stock
    remark: str = ""
    release: int | None = None
    is_readable: bool = True
    bare_size: str = ""


@dataclass(frozen=True)
class WrittenList:
    """A file, its rows by their lines, and the columns that its merchant would choose if we asked."""

    data: bytes
    rows: dict[int, WrittenRow]
    answers: dict[str, str]


def write_list(layout: ListLayout, random: Random) -> WrittenList:
    rows = _choose_rows(layout, random)
    cells = [_write_row(row, number, layout, random) for number, row in enumerate(rows)]
    columns = list(cells[0])
    random.shuffle(columns)
    if "unit" in columns:
        columns.remove("unit")
        columns.insert(columns.index("size") + 1, "unit")

    lines: list[list[Cell]] = []
    if layout.prices in (Prices.BOTTLE_BY_TITLE, Prices.CASE_BY_TITLE):
        lines.append([_word("per case" if layout.prices in FOR_CASE else "per bottle", layout)])
    lines.append([_write_header(column, layout) for column in columns])

    by_line = {}
    heading = ""
    for row, own_cells in zip(rows, cells, strict=True):
        if heading != _write_heading(row.stock, layout):
            heading = _write_heading(row.stock, layout)
            lines.append([heading])
        lines.append([own_cells[column] for column in columns])
        has_own_word = own_cells.get("type") in OWN_WORDS.values()
        is_readable = row.is_readable and not has_own_word and not _has_two_sizes(own_cells, layout)
        contradicts_heading = layout.has_case_headings and heading and layout.prices not in FOR_CASE
        by_line[len(lines)] = row._replace(is_readable=is_readable and not contradicts_heading)
    return WrittenList(_write_file(lines, layout), by_line, _list_answers(layout))


def _write_heading(stock: Stock, layout: ListLayout) -> str:
    if layout.sizes is Sizes.HEADING_ALONE:
        return _write_volume(stock.size_ml, layout)
    return f"Cases of {stock.count}" if layout.has_case_headings and stock.count > 1 else ""


def _choose_rows(layout: ListLayout, random: Random) -> list[WrittenRow]:
    stock = [*wines.BOTTLES, *random.sample(wines.OTHER_SIZES, 2)]
    if layout.sizes is not Sizes.BOTH_IN_NAME or layout.unit_in == "cell":  # names have no unit in common
        stock += random.sample(wines.RARE_SIZES, random.randint(0, 3))

    remarks = wines.KNOWN_REMARKS + (wines.OTHER_REMARKS if layout.has_vintage_column else ())
    rows = []
    for each in stock:
        has_remark = layout.has_remarks and random.random() < 0.3
        rows.append(WrittenRow(each, random.choice(remarks) if has_remark else ""))
    if layout.has_remarks:
        forms = [form for form in wines.RELEASE_REMARKS if layout.has_vintage_column or form != "Release {}"]
        form = random.choice(forms)
        rows += [WrittenRow(each, form.format(year), release=year) for year, each in wines.RELEASES.items()]
    if layout.has_unreadable_size:
        rows.append(WrittenRow(wines.RARE_SIZES[1]._replace(vintage=2014), is_readable=False))
    if layout.forgets_units:
        without_units = wines.WITHOUT_UNITS[layout.unit]
        rows += [WrittenRow(each, is_readable=False, bare_size=size) for size, each in without_units.items()]
    if layout.is_long:
        rows = _lengthen(rows, layout, random)

    random.shuffle(rows)
    if layout.sizes is Sizes.HEADING_ALONE:
        rows.sort(key=lambda row: row.stock.size_ml)
    if layout.has_case_headings:
        rows.sort(key=lambda row: row.stock.count)
    return rows


def _lengthen(rows: list[WrittenRow], layout: ListLayout, random: Random) -> list[WrittenRow]:
    """Makes all rows single bottles, and adds many more. Then adds the odd rows: two cases, and stray units."""
    rows = [row._replace(stock=row.stock._replace(count=1)) for row in rows]
    rows += map(WrittenRow, wines.OLD_VINTAGES)

    if layout.sizes in WITHOUT_CASES:  # only the name can say that there is a case
        for each in random.sample(wines.BOTTLES, 2):
            box = random.choice(wines.BOXES).format(each.count)
            rows.append(WrittenRow(each._replace(vintage=2005), box))
    else:
        for each in random.sample([*wines.BOTTLES, *wines.OTHER_SIZES[:2]], 2):
            rows.append(WrittenRow(each._replace(vintage=2005)))

    if layout.sizes in IN_OWN_COLUMN and layout.unit_in == "nowhere":
        for size, each in wines.STRAYS[layout.unit].items():
            rows.append(WrittenRow(each, bare_size=size))
    return rows


def _has_two_sizes(cells: dict[str, Cell], layout: ListLayout) -> bool:
    """Returns whether the size is a number such as `500`, in a column that may be in centilitres."""
    if layout.unit_in in ("cell", "header"):
        return False
    if layout.unit_in == "nowhere" and layout.unit != "cl":
        return False
    size = cells.get("size") or cells.get("pack") or cells.get("unknown") or ""
    number = str(size).rpartition(layout.times)[2]
    has_strays = layout.is_long and layout.sizes in IN_OWN_COLUMN and layout.unit_in == "nowhere"
    return number in wines.TWO_SIZES or (has_strays and number in wines.WITHOUT_USUAL_UNIT)


def _write_row(row: WrittenRow, number: int, layout: ListLayout, random: Random) -> dict[str, Cell]:
    """Returns the cells by the keys of WORDS."""
    stock = row.stock
    cells = _write_sizes(row, layout, random) | _write_prices(stock, layout)

    vintage: Cell = stock.vintage or "NV"
    name = [stock.name, row.remark, cells.get("name", "")]
    if layout.has_vintage_column:
        cells["vintage"] = vintage
    else:
        name.insert(1, vintage)
    cells["name"] = " ".join(str(part) for part in name if part)

    in_stock = random.randint(3, 90)
    further: dict[str, Cell] = {
        "id": f"W{1_000 + number}",
        "stock": in_stock,
        "score": random.randint(88, 99),
        "cost": stock.bottle_price * Decimal("0.7"),
        "stock value": stock.bottle_price * in_stock,
        "duty": Decimal("0.25"),
        "date": 45_300 + number,  # as Excel counts days
        "expiry": "1900-01-01",  # as stock systems write an empty date
    }
    return cells | {column: further[column] for column in layout.further_columns}


def _write_sizes(row: WrittenRow, layout: ListLayout, random: Random) -> dict[str, Cell]:
    size_ml, count = row.stock.size_ml, row.stock.count
    unit = _choose_unit(size_ml, layout, random)
    size = number = _write_volume(size_ml, replace(layout, unit=unit))
    if row.bare_size:
        size = row.bare_size
    elif not row.is_readable:
        size = UNREADABLE_SIZE
    elif layout.sizes is Sizes.OWN_WORDS:
        size = (KNOWN_WORDS | OWN_WORDS)[size_ml]
    elif layout.has_size_names and size_ml in SIZE_NAMES:
        is_in_name = layout.sizes is Sizes.NAME_AND_COLUMN
        size = SIZE_NAMES[size_ml][0] if is_in_name else random.choice(SIZE_NAMES[size_ml])
    if layout.sizes in IN_ONE_CELL:
        size = f"{count}{layout.times}{size}"

    count_cell = f"{count}{layout.after_count}" if layout.after_count else count
    by_place: dict[Sizes, dict[str, Cell]] = {
        Sizes.SIZE_ALONE: {"size": size},
        Sizes.HEADING_ALONE: {},
        Sizes.TWO_COLUMNS: {"size": size, "count": count_cell},
        Sizes.NAME_AND_COLUMN: {"name": size, "count": count_cell},
        Sizes.BOTH_UNDER_SIZE: {"size": size},
        Sizes.BOTH_UNDER_PACK: {"pack": size},
        Sizes.BOTH_UNDER_UNKNOWN_NAME: {"unknown": size},
        Sizes.BOTH_IN_NAME: {"name": size},
        Sizes.OWN_WORDS: {"type": size},
    }
    cells = by_place[layout.sizes]
    if layout.unit_in == "next column":
        is_implied = layout.names_only_other_units and unit == layout.unit
        cells["unit"] = random.choice(UNIT_SPELLINGS[unit]) if size == number and not is_implied else ""
    return cells


def _choose_unit(size_ml: int, layout: ListLayout, random: Random) -> str:
    if layout.names_only_other_units:
        return "ml" if size_ml in (500, 1_500) else layout.unit
    return random.choice(list(UNITS_ML)) if layout.unit_in == "next column" else layout.unit


def _write_volume(size_ml: int, layout: ListLayout) -> str:
    number = f"{Decimal(size_ml) / UNITS_ML[layout.unit]:f}".replace(".", layout.decimal_sign)
    unit = f"{layout.unit}." if layout.has_point_after_unit else layout.unit
    return number + unit if layout.unit_in == "cell" else number


def _write_prices(stock: Stock, layout: ListLayout) -> dict[str, Cell]:
    bottle, case = stock.bottle_price, stock.bottle_price * stock.count
    if layout.has_past_price and layout.names_prices_by_year:
        return {"this year": bottle, "last year": bottle * Decimal("0.8")}
    if layout.has_past_price:
        return {"terse price": bottle, "past price": bottle * Decimal("0.8")}
    if layout.prices is Prices.BOTTLE:
        return {"bottle price": bottle}
    if layout.prices is Prices.CASE:
        return {"case price": case}
    if layout.prices is Prices.BOTTLE_AND_CASE:
        return {"bottle price": bottle, "case price": case}
    return {"price": case if layout.prices in FOR_CASE else bottle}


def _list_answers(layout: ListLayout) -> dict[str, str]:
    """Returns the kinds of the columns that a question may be about, by their headers in lower case."""
    kinds = {
        "terse price": "bottle_price",
        "past price": "",
        "this year": "bottle_price",
        "last year": "",
        "price": "price" if layout.prices in FOR_CASE else "bottle_price",
        "unknown": "size",
        "type": "size",
        "count": "pack",
        "pack": "pack",
    }
    return {_word(column, layout).casefold(): kind for column, kind in kinds.items()}


def _write_header(column: str, layout: ListLayout) -> str:
    if column == "size" and layout.unit_in == "header":
        return f"{_word(column, layout)} ({layout.unit})"
    return _word(column, layout)


def _word(key: str, layout: ListLayout) -> str:
    return WORDS[key][LANGUAGES.index(layout.language)]


def _write_file(lines: list[list[Cell]], layout: ListLayout) -> bytes:
    if layout.file_type in ("xlsx", "xls", "ods"):
        rows = [[float(cell) if isinstance(cell, Decimal) else cell for cell in line] for line in lines]
        return getattr(workbooks, layout.file_type)({"List": rows})

    delimiter = ";" if layout.decimal_sign == "," else ","
    text = io.StringIO()
    writer = csv.writer(text, delimiter="\t" if layout.file_type == "tsv" else delimiter)
    for line in lines:
        writer.writerow(_write_amount(cell, layout) if isinstance(cell, Decimal) else cell for cell in line)
    return text.getvalue().encode()


def _write_amount(amount: Decimal, layout: ListLayout) -> str:
    text = f"{amount:,.2f}" if layout.has_thousands else f"{amount:.2f}"
    if layout.decimal_sign == ",":
        text = text.translate(str.maketrans(",.", ".,"))
    return f"{text} €" if layout.has_currency_sign else text
