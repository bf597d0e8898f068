"""Asks if a sheet can be read in another way that gives other offers, and no setting or choice decides. Pure.

The other reading has another column as the price or the name, or takes the price for one bottle instead of a case.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pricing.catalogues.readers.building.unclear_cases import CaseRows
from pricing.catalogues.readers.cells.packs import read_count
from pricing.catalogues.readers.cells.prices import estimate_amount
from pricing.catalogues.readers.cells.sections import read_size
from pricing.catalogues.readers.columns.kinds import LABELS, NOT_THE_PRICE
from pricing.catalogues.readers.columns.layout import MAX_LISTED, Layout
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.questions.about_columns import Question, give_examples, list_price_answers
from pricing.catalogues.readers.questions.unknown_numbers import MAX_PRICE_FACTOR, may_be_lower_price
from pricing.money.currency_marks import currencies_of
from pricing.names.bottle_sizes import has_unknown_size
from pricing.names.details import YEAR
from pricing.tables import kinds
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import PER_BOTTLE, PER_CASE, PER_LITRE, read_name
from pricing.text import is_text


def ask_about_price(sheet: ScannedSheet, layout: Layout, settings: FileSettings) -> Iterator[Question]:
    """Asks which column is the price, if only a preference of ours has chosen it."""
    price = layout.price
    if price is None or price.evidence is Evidence.CHOICE:
        return

    currencies = _find_currencies(sheet, layout, settings)
    rivals = []
    for column in layout.columns:
        if not _may_be_price_instead(column, price, sheet):
            continue
        if _is_in_other_currency(column, price, currencies):
            continue
        if _is_ruled_out_by_tax(column, price, settings.usual_tax):
            continue
        if _has_other_amounts(column, price, sheet):
            rivals.append(column)

    if rivals:
        yield _ask_which_price(price, rivals)


def ask_about_tie(layout: Layout) -> Question | None:
    """Asks which column is the price, if several are equally likely. An import cannot read such a sheet."""
    rivals = [column for column in layout.columns if column.tied and column.resembles == ColumnKind.PRICE]
    return _ask_which_price(layout.price, rivals) if layout.price and layout.is_price_list and rivals else None


def _ask_which_price(price: Column, rivals: Sequence[Column]) -> Question:
    titles = " or ".join(f"“{column.title}”" for column in (price, *rivals[:MAX_LISTED]))
    text = f"Which column is the price that customers pay: {titles}?"
    places = tuple(column.place for column in rivals)
    return Question(price.place, text, is_about_reading=True, rivals=places, answers=list_price_answers(price, rivals))


def ask_about_lower_prices(sheet: ScannedSheet, layout: Layout, settings: FileSettings) -> Iterator[Question]:
    """Asks about the columns that may have a sale price under a name that we do not know."""
    price = layout.price
    if price is None or ColumnKind.SALE_PRICE in layout.places or ColumnKind.PRICE in settings.columns:
        return

    currencies = _find_currencies(sheet, layout, settings)
    for column in layout.columns:
        if column.kind or column.evidence is not Evidence.NONE or _may_be_unnamed_price(column, price, sheet):
            continue
        if _is_in_other_currency(column, price, currencies) or not _is_for_same_bottles(column, price):
            continue
        if may_be_lower_price(column, price, sheet):
            question = f"Is “{column.title}” a lower price that customers pay?"
            advice = f"If so, choose “{LABELS[ColumnKind.SALE_PRICE]}”."
            text = f"{question} {give_examples(sheet.values(column.place))} {advice}"
            yield Question(column.place, text, answers=({column.place: ColumnKind.SALE_PRICE},))


def ask_about_name(sheet: ScannedSheet, layout: Layout) -> Iterator[Question]:
    """Asks which column is the name, if ours has only the header of one: “Item” above 1, 2 and 3."""
    if ColumnKind.TITLE not in layout.places:
        return
    name = layout.columns[layout.places[ColumnKind.TITLE]]
    cells = sheet.values(name.place)
    if name.evidence is Evidence.CHOICE or not cells or _are_names(cells):
        return

    others = [column for column in layout.columns if column.kind in ("", ColumnKind.TITLE_REST)]
    if any(_are_names(sheet.values(column.place)) for column in others):
        text = f"Is “{name.title}” the wine name, or is the name in another column? {give_examples(cells)}"
        yield Question(name.place, text, is_about_reading=True)


def ask_about_unit(cases: CaseRows, price: Column, *, rows: int, is_put_off: bool) -> Iterator[Question]:
    """Asks whether the price is for a bottle or a case, if more than a few rows wait for that."""
    if cases.is_documented or cases.are_few(rows):
        return
    text = f"{write_unit_question(cases, price)} Without an answer, rows with a case get no offer."
    yield Question(cases.column.place, text, is_about_reading=True, has_own_field=True, is_put_off=is_put_off)


def write_unit_question(cases: CaseRows, price: Column) -> str:
    if read_count(cases.cell):
        return f"Is “{price.title}” the price of one bottle, or of all bottles in “{cases.column.title}”?"
    return f"Is “{price.title}” the price of one bottle or of the whole case, in a row with “{cases.cell[:60]}”?"


def _may_be_price_instead(column: Column, price: Column, sheet: ScannedSheet) -> bool:
    """Returns whether an unused column is another price of the same thing."""
    if column.kind:  # “Vintage”
        return False
    if not (_is_named_price(column) or _may_be_unnamed_price(column, price, sheet)):
        return False
    if column.tied:  # about_columns.py asks about it
        return False
    if read_name(column.name).has_word(kinds.COST.names):  # “Precio coste”
        return False
    return _is_for_same_bottles(column, price)


def _is_for_same_bottles(column: Column, price: Column) -> bool:
    if column.per == PER_LITRE or has_unknown_size(column.name):  # “Price per litre”, “Price 175ml”
        return False
    if column.per == PER_CASE:  # “Case price” competes with “Member case price”, but not with a bottle's price
        return price.kind == ColumnKind.CASE_PRICE
    if column.per == PER_BOTTLE:
        return True
    size = read_size(column.name)
    if size:  # “Magnum price”
        return size == read_size(price.name)
    return True


def _is_named_price(column: Column) -> bool:
    """Returns False for “Cost price”, “Glass price”, and “Price note” above texts."""
    return column.resembles == ColumnKind.PRICE and column.evidence is not Evidence.NONE


def _may_be_unnamed_price(column: Column, price: Column, sheet: ScannedSheet) -> bool:
    """Returns whether a column such as “CHF p/bt” competes with a price whose name may mean a past one.

    That is a name with a year, or with words that we don't know: “Last Offer Price”. A duty, a margin or the value of
    the stock has a currency too, but other amounts.
    """
    if price.evidence is Evidence.NAME and not YEAR.search(price.name):
        return False
    name = read_name(column.name)
    if not (name.currency or name.per == PER_BOTTLE) or name.is_date or name.has_word(NOT_THE_PRICE):
        return False
    return _has_near_amounts(column, price, sheet)


def _has_near_amounts(column: Column, price: Column, sheet: ScannedSheet) -> bool:
    """Returns whether most rows that have both amounts could have them as two prices of their wine."""
    near = compared = 0
    for cells in sheet.product_cells():
        lower, higher = sorted((estimate_amount(cells[column.place]), estimate_amount(cells[price.place])))
        if lower > 0:
            compared += 1
            near += higher <= lower * MAX_PRICE_FACTOR
    return near * 2 > compared


def _find_currencies(sheet: ScannedSheet, layout: Layout, settings: FileSettings) -> set[str]:
    """Returns the currencies that the prices may be in."""
    marks = {layout.context.currency or settings.currency}
    if ColumnKind.CURRENCY in layout.places:
        marks = set(sheet.values(layout.places[ColumnKind.CURRENCY])) or marks
    currencies: set[str] = set()
    for mark in filter(None, marks):
        currencies |= currencies_of(mark, own=settings.currency)
    return currencies


def _is_in_other_currency(column: Column, price: Column, currencies: set[str]) -> bool:
    """Returns whether a column only repeats the price in another currency: “Price EUR” beside “Price” in dollars."""
    if not column.currency:
        return False
    if not currencies:  # we don't know the list's own
        return False
    if not read_name(price.name).bare and not price.currency:  # beside “Btl”, “HKD” may be the only price
        return False
    return currencies.isdisjoint(currencies_of(column.currency))


def _is_ruled_out_by_tax(column: Column, price: Column, usual_tax: str) -> bool:
    """Returns whether the merchant's setting for tax has decided between a net and a gross price."""
    ours, other = read_name(price.name), read_name(column.name)
    if not usual_tax:
        return False
    if other.terms.tax == usual_tax:  # the setting speaks for the other column
        return False
    if ours.terms.tax == usual_tax:  # “with tax” has chosen “Price incl. VAT”
        return True
    if other.terms.tax:  # “without tax” has chosen “Price” over “Price incl. VAT”, but not over “Shop price incl. VAT”
        return other.bare == ours.bare
    return False


def _has_other_amounts(column: Column, price: Column, sheet: ScannedSheet) -> bool:
    for cells in sheet.product_cells():
        amount = estimate_amount(cells[column.place])
        if amount and amount != estimate_amount(cells[price.place]):
            return True
    return False


def _are_names(cells: Sequence[str]) -> bool:
    names = [cell for cell in cells if is_text(cell) and not _is_code(cell)]
    return len(names) * 2 > len(cells)


def _is_code(cell: str) -> bool:
    """Returns True for “BDX-0412”."""
    return " " not in cell and any(map(str.isdigit, cell))
