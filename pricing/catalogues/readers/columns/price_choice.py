"""Chooses the price among the columns of a price list, and decides whether it is for a bottle or a case. Pure."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from pricing.catalogues.readers.cells.packs import is_pack_cell
from pricing.catalogues.readers.columns.kinds import PRICE_KINDS, STOCK_KINDS
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.money.currency_marks import currencies_of
from pricing.names.stated_terms import NO_TERMS
from pricing.tables.columns import Column, Evidence, most
from pricing.tables.headers import PER_BOTTLE, PER_CASE, PER_LITRE, read_name
from pricing.tables.kinds import is_amount, is_price
from pricing.tables.sheets import Sheet

KIND_OF_UNIT = {PER_BOTTLE: ColumnKind.BOTTLE_PRICE, PER_CASE: ColumnKind.CASE_PRICE}


def choose_prices(columns: Sequence[Column], sheet: Sheet, settings: FileSettings, per: str) -> list[Column]:
    """Leaves one price, a case price beside it and one sale price. A price that is as likely as the first is `tied`.

    `per` is what the title says that prices are for.
    """
    columns = [_as_price(each) if _is_unnamed_price(each, sheet) else each for each in columns]
    prices = [each for each in columns if _is_usable_price(each)]
    cases = [each for each in prices if each.per == PER_CASE]
    sales = [each for each in columns if each.kind == ColumnKind.SALE_PRICE]
    candidates = _find_candidates(prices) or sales  # a list may have only a sale price, such as “Our price”
    likeliest = _narrow(candidates, settings)

    kinds: dict[int, str] = {}
    if likeliest:
        price = likeliest[0]
        kinds[price.place] = _choose_kind(price, per, has_case_price=bool(cases))
        case = _find_case_price(price, cases)
        if kinds[price.place] == ColumnKind.CASE_PRICE:
            # other_readings.py asks about a second case price. A tie would refuse the lists that we already import.
            likeliest = [each for each in likeliest if each != case]
        elif case:
            kinds[case.place] = ColumnKind.CASE_PRICE
        if sale := _find_sale_price(price, sales, settings):
            kinds[sale.place] = ColumnKind.SALE_PRICE

    return [_settle(each, kinds, likeliest) for each in columns]


def _is_unnamed_price(column: Column, sheet: Sheet) -> bool:
    """Returns whether the name says only how a price is meant, such as “Per bottle”, “£ IB” or “Case”."""
    name = read_name(column.name)
    cells = sheet.values(column.place)
    if name.bare or column.evidence is Evidence.CHOICE or name.per == PER_LITRE or not most(cells, is_price):
        return False
    if column.kind in (*PRICE_KINDS, *STOCK_KINDS, ColumnKind.PRICE_PER) and column.evidence is not Evidence.CELLS:
        return False
    if name.is_price_without_word:
        return True
    is_money = most(cells, is_amount) and not most(cells, is_pack_cell) and column.kind != ColumnKind.SIZE
    return is_money and bool(name.per or name.terms != NO_TERMS)


def _as_price(column: Column) -> Column:
    return replace(column, kind=ColumnKind.PRICE, resembles="", tied=False, evidence=Evidence.WORD)


def _is_usable_price(column: Column) -> bool:
    """Returns whether a column is a price. One per litre counts only if a person has chosen it."""
    return column.kind in PRICE_KINDS and (column.per != PER_LITRE or column.evidence is Evidence.CHOICE)


def _find_candidates(prices: list[Column]) -> list[Column]:
    """Returns the prices that a person has chosen, or else all. Case prices count only if there are no others."""
    chosen = [each for each in prices if each.evidence is Evidence.CHOICE]
    candidates = chosen or prices
    without_cases = [each for each in candidates if each.per != PER_CASE]
    return without_cases or candidates


def _narrow(prices: list[Column], settings: FileSettings) -> list[Column]:
    """Applies the preferences in turn, each only if some column meets it."""
    preferences: tuple[Callable[[Column], object], ...] = (
        lambda each: each.evidence <= Evidence.NAME,
        lambda each: each.evidence <= Evidence.WORD,
        lambda each: settings.usual_tax and read_name(each.name).terms.tax == settings.usual_tax,
        lambda each: each.per == PER_BOTTLE,
        lambda each: read_name(each.name).terms == NO_TERMS,
        lambda each: not each.currency or settings.currency in currencies_of(each.currency),
    )
    for is_preferred in preferences:
        prices = list(filter(is_preferred, prices)) or prices
    return prices


def _choose_kind(price: Column, per_in_title: str, *, has_case_price: bool) -> ColumnKind:
    """Decides whether the price is for a bottle or a case. Returns PRICE if nothing tells."""
    if price.evidence is Evidence.CHOICE and price.kind in KIND_OF_UNIT.values():
        return ColumnKind(price.kind)
    if price.per:  # “Price per case”
        return KIND_OF_UNIT.get(price.per, ColumnKind.PRICE)
    if has_case_price:  # “Price” beside “Case price”
        return ColumnKind.BOTTLE_PRICE
    return KIND_OF_UNIT.get(per_in_title, ColumnKind.PRICE)


def _find_case_price(price: Column, cases: list[Column]) -> Column | None:
    """Returns the case price with the currency and terms of the price, if there is exactly one."""
    fitting = [each for each in cases if each != price and _have_same_terms(each, price)]
    return fitting[0] if len(fitting) == 1 else None


def _have_same_terms(one: Column, other: Column) -> bool:
    return one.currency == other.currency and read_name(one.name).terms == read_name(other.name).terms


def _find_sale_price(price: Column, sales: list[Column], settings: FileSettings) -> Column | None:
    fitting = [each for each in sales if each != price and _is_sale_of(each, price)]
    return _narrow(fitting, settings)[0] if fitting else None


def _is_sale_of(sale: Column, price: Column) -> bool:
    """Returns whether nothing in its name sets the sale price apart from the price."""
    if sale.evidence is Evidence.CHOICE:
        return True
    if sale.currency and price.currency and sale.currency != price.currency:
        return False
    is_either_per_case = PER_CASE in (sale.per, price.per)
    if sale.per and sale.per != price.per and is_either_per_case:  # “Sale price per case” beside “Price”
        return False
    return read_name(sale.name).terms in (NO_TERMS, read_name(price.name).terms)


def _settle(column: Column, kinds: Mapping[int, str], likeliest: list[Column]) -> Column:
    """Gives a column the kind that was chosen for its place. Any other price becomes unused."""
    if column.place in kinds:
        return replace(column, kind=kinds[column.place])
    if column.kind in (*PRICE_KINDS, ColumnKind.SALE_PRICE):
        return replace(column, kind="", resembles=ColumnKind.PRICE, tied=column in likeliest)
    return column
