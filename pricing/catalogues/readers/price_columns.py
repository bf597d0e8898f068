"""Chooses the price among the columns of a price list, and decides whether it is for a bottle or a case. Pure."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from pricing.catalogues.readers.columns import PRICE_KINDS, STOCK_KINDS
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.packs import is_pack_cell
from pricing.money.currency_marks import currencies_of
from pricing.names.stated_terms import NO_TERMS
from pricing.tables.columns import Column, Evidence, most
from pricing.tables.headers import PER_BOTTLE, PER_CASE, PER_LITRE, read_name
from pricing.tables.kinds import is_amount
from pricing.tables.sheets import Sheet

KIND_OF_UNIT = {PER_BOTTLE: ColumnKind.BOTTLE_PRICE, PER_CASE: ColumnKind.CASE_PRICE}


def choose_prices(columns: Sequence[Column], sheet: Sheet, settings: FileSettings, per: str) -> list[Column]:
    """Leaves one price, a case price beside it and one sale price. A price that is as likely as the first is `tied`.

    `per` is what the title says that prices are for.
    """
    columns = [_as_price(each) if _is_unnamed_price(each, sheet) else each for each in columns]
    found = [each for each in columns if (each.kind in PRICE_KINDS and each.per != PER_LITRE) or _is_chosen_price(each)]
    cases = [each for each in found if each.per == PER_CASE]
    sales = [each for each in columns if each.kind == ColumnKind.SALE_PRICE]
    if chosen := [each for each in found if each.evidence is Evidence.CHOICE]:
        found = chosen
    prices = _narrow([each for each in found if each not in cases] or found or sales, settings)
    kinds: dict[int, str] = {}
    if prices:
        price = prices[0]
        unit = price.per or (PER_BOTTLE if cases and price not in cases else per)
        kinds[price.place] = KIND_OF_UNIT.get(unit, ColumnKind.PRICE)
        same_cases = [each for each in cases if each != price and _have_same_terms(each, price)]
        if len(same_cases) == 1:
            kinds[same_cases[0].place] = ColumnKind.CASE_PRICE
        same_sales = [each for each in sales if each != price and _is_sale_of(each, price)]
        kinds |= {each.place: ColumnKind.SALE_PRICE for each in _narrow(same_sales, settings)[:1]}
    return [
        replace(each, kind=kinds[each.place])
        if each.place in kinds
        else replace(each, kind="", resembles=ColumnKind.PRICE, tied=each in prices)
        if each.kind in (*PRICE_KINDS, ColumnKind.SALE_PRICE)
        else each
        for each in columns
    ]


def _is_chosen_price(column: Column) -> bool:
    return column.kind in PRICE_KINDS and column.evidence is Evidence.CHOICE


def _is_unnamed_price(column: Column, sheet: Sheet) -> bool:
    """Returns whether the name says only how a price is meant, such as “Per bottle”, “£ IB” or “Case”."""
    name, cells = read_name(column.name), sheet.values(column.place)
    if name.bare or column.evidence is Evidence.CHOICE or name.per == PER_LITRE or not most(cells, is_amount):
        return False
    if column.kind in (*PRICE_KINDS, *STOCK_KINDS, ColumnKind.PRICE_PER) and column.evidence is not Evidence.CELLS:
        return False
    if name.is_price_without_word:
        return True
    is_money = not most(cells, is_pack_cell) and column.kind != ColumnKind.SIZE
    return is_money and bool(name.per or name.terms != NO_TERMS)


def _as_price(column: Column) -> Column:
    return replace(column, kind=ColumnKind.PRICE, resembles="", tied=False, evidence=Evidence.WORD)


def _narrow(prices: list[Column], settings: FileSettings) -> list[Column]:
    """Applies the preferences in turn, each only if some column meets it."""
    preferences: tuple[Callable[[Column], object], ...] = (
        lambda each: each.evidence <= Evidence.NAME,
        lambda each: each.evidence <= Evidence.WORD,
        lambda each: settings.tax and read_name(each.name).terms.tax == settings.tax,
        lambda each: each.per == PER_BOTTLE,
        lambda each: read_name(each.name).terms == NO_TERMS,
        lambda each: not each.currency or settings.currency in currencies_of(each.currency),
    )
    for is_preferred in preferences:
        prices = list(filter(is_preferred, prices)) or prices
    return prices


def _have_same_terms(one: Column, other: Column) -> bool:
    return one.currency == other.currency and read_name(one.name).terms == read_name(other.name).terms


def _is_sale_of(sale: Column, price: Column) -> bool:
    """Returns whether nothing in its name sets the sale price apart from the price."""
    if sale.evidence is Evidence.CHOICE:
        return True
    same_currency = not (sale.currency and price.currency) or sale.currency == price.currency
    same_unit = (sale.per == PER_CASE) == (price.per == PER_CASE) or not sale.per
    return same_currency and same_unit and read_name(sale.name).terms in (NO_TERMS, read_name(price.name).terms)
