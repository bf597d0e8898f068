"""Decides which amounts of a sheet are the price paid or the market value, and which are for a bottle or a row. Pure.

Headers such as “Cost” and “Value” do not say that, but the numbers often do: a total is the number of bottles times
another column.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import date
from decimal import Decimal
from enum import IntEnum
from itertools import permutations
from statistics import median, pstdev

from pricing.tables import kinds
from pricing.tables.columns import Column, Evidence, most
from pricing.tables.headers import BOTTLE, PER, PER_BOTTLE, PER_CASE, PER_LITRE, HeaderName, read_name
from pricing.tables.price_words import drop_price_words
from winecellar.cellars.bottles.cells import RowError
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.read import column_kinds, price_cells
from winecellar.cellars.importing.read.date_cells import find_date
from winecellar.cellars.importing.read.quantity_cells import without_exponent
from winecellar.cellars.importing.read.whole_sheet import WholeSheet, pick_typical

PAID, MARKET = "paid", "market_value"
TOTALS = {PAID: "paid_total", MARKET: "market_total"}
TOPICS = {PAID: PAID, MARKET: MARKET} | {total: topic for topic, total in TOTALS.items()}
MAX_COMPARED = 10  # columns of one sheet
MAX_AMOUNT = 10**12
ROUNDING = Decimal("0.02")  # people round the price of a bottle
MANY_BOTTLES = 3  # a value seldom grows by this factor
LEAST_KEPT = Decimal("0.7")  # of its price, by the typical wine of a cellar
SUM_WORDS = (*kinds.ROW_PRICE.words, "sum", "summe", "summa", "totaal", "montant", "betrag", "importo", "extended")
UNIT_WORDS = (*kinds.UNIT_PRICE.words, "average", "avg")
AVERAGE_PRICE, VIVINO_MARK = "average price", "average rating"
_PER_BOTTLE = re.compile(rf"\b(?:{PER}) (?:{BOTTLE})\b")

_Figures = tuple[Decimal, Decimal, Decimal]  # a row's bottles, and two of its amounts


class _Basis(IntEnum):
    """What an amount is for. We prefer the earlier ones."""

    BOTTLE = 0
    NOT_STATED = 1
    CASE = 2
    ROW = 3
    LITRE = 4


@dataclass(eq=False)
class _Money:
    """A column of amounts. Its `topic` is PAID, MARKET, or "" if its header has none."""

    column: Column
    topic: str
    basis: _Basis
    amounts: list[Decimal | None]

    @property
    def name(self) -> HeaderName:
        return read_name(self.column.name)

    @property
    def is_named(self) -> bool:
        """Returns whether its header shows that it is money."""
        return bool(self.topic or self.name.currency or self.basis in (_Basis.BOTTLE, _Basis.ROW))


def choose_money_columns(
    columns: Sequence[Column], sheet: WholeSheet, totals: Sequence[int], ignored: Collection[int]
) -> tuple[list[Column], list[str]]:
    """Returns the columns with corrected kinds, and our questions.

    `totals` are the indexes of the rows with sums, and `ignored` the places of columns that we know to be of no use.
    """
    candidates = [column for column in columns if column.place not in ignored and _is_money(column, sheet)]
    chooser = _Chooser(columns, sorted(candidates, key=_rank_candidate)[:MAX_COMPARED], sheet, totals)
    chosen = chooser.choose()
    corrected = list(columns)
    for column in columns:
        if column.place in chosen or column.kind in TOPICS or (column.resembles in TOPICS and column.tied):
            corrected[column.place] = replace(column, kind=chosen.get(column.place, ""), resembles="", tied=False)
    return corrected, chooser.questions


class _Chooser:
    def __init__(
        self, columns: Sequence[Column], candidates: Sequence[Column], sheet: WholeSheet, totals: Sequence[int]
    ) -> None:
        self.columns, self.sheet, self.totals = columns, sheet, totals
        self.questions: list[str] = []
        self.money = [self._read(column) for column in candidates]
        counted = [column for kind in ("bought", "quantity") for column in columns if column.kind == kind]
        self.counts = [_parse_counts(sheet.cells_of_wines(column.place)) for column in counted]
        self.has_several_bottles = any(count and count > 1 for counts in self.counts for count in counts)

    def _read(self, column: Column) -> _Money:
        topic = TOPICS.get(column.kind or column.resembles, "")
        basis = _read_basis(column, topic)
        return _Money(column, topic, basis, _parse_amounts(self.sheet.cells_of_wines(column.place)))

    def choose(self) -> dict[int, str]:
        """Returns the kinds by place."""
        self._place_average_price()
        for total, unit in permutations(self.money, 2):
            if self._is_total_of(total, unit):
                _link(total, unit)
        for money in self.money:
            if not money.topic and _is_price_without_topic(money, self.sheet):
                money.topic = PAID
        for topic in TOTALS:
            self._settle_basis(topic)
        chosen = {}
        for topic, total_kind in TOTALS.items():
            if per_bottle := self._choose_unit(topic):
                chosen[per_bottle.column.place] = topic
            if totals := self._list(topic, _Basis.ROW):
                chosen[totals[0].column.place] = total_kind
        return chosen

    def _list(self, topic: str, *bases: _Basis) -> list[_Money]:
        """Returns the columns of a topic, the best first: one with amounts, and the latest market value."""

        def rank(money: _Money) -> tuple[bool, date]:
            stated = find_date(money.column.name) if topic == MARKET else None
            return any(money.amounts), stated or date.max

        listed = [money for money in self.money if money.topic == topic and money.basis in bases]
        return sorted(listed, key=rank, reverse=True)

    def _place_average_price(self) -> None:
        """Takes a column of average prices for the price paid, and asks whether that is right.

        In Vivino's files, and beside another price paid, it remains the shops' average.
        """
        average = next((money for money in self.money if money.name.bare == AVERAGE_PRICE), None)
        is_vivino = any(read_name(column.name).whole == VIVINO_MARK for column in self.columns)
        if average and not is_vivino and all(money.topic != PAID for money in self.money):
            average.topic = PAID
            self._ask_unless_empty(average, labels.PAID_OR_MARKET)

    def _is_total_of(self, total: _Money, unit: _Money) -> bool:
        if total.basis not in (_Basis.NOT_STATED, _Basis.ROW) or unit.basis > _Basis.NOT_STATED:
            return False
        if not (total.is_named or unit.is_named) or (total.topic, unit.topic) == (PAID, MARKET):
            return False
        are_one_topic = total.is_named and unit.is_named and len({total.topic, unit.topic} - {""}) < 2
        needed_rows = 1 if total.is_named and unit.is_named else 2
        for counts in self.counts:
            rows = pick_typical(_list_filled_rows(counts, total, unit))
            several = [row for row in rows if row[0] > 1]
            if len(several) < needed_rows:
                continue
            if _multiply(several, may_be_more=are_one_topic) and _multiply(rows, may_be_more=are_one_topic):
                return True
        return False

    def _settle_basis(self, topic: str) -> None:
        """Decides about a topic's only column, if neither its header nor another column says what it is for."""
        stated, plain = self._list(topic, _Basis.BOTTLE, _Basis.ROW), self._list(topic, _Basis.NOT_STATED)
        if stated or not plain or not self.has_several_bottles:
            return
        money = plain[0]
        is_added_up = self._is_added_up(money)
        is_called_price = money.name.has_word(kinds.PRICE.words)  # people add up even the prices of single bottles
        if (is_added_up and not is_called_price) or (topic == MARKET and self._grows_with_bottles(money)):
            for rival in plain:
                rival.basis = _Basis.ROW
            self._ask_unless_empty(money, labels.AMOUNT_OF_ROW)
        elif is_added_up or topic == MARKET:
            self._ask_unless_empty(money, labels.AMOUNT_OF_BOTTLE)

    def _is_added_up(self, money: _Money) -> bool:
        """Returns whether a line of totals has the sum of the column."""
        cells = self.sheet.column(money.column.place)
        return sum(filter(None, money.amounts)) in _parse_amounts([cells[index] for index in self.totals])

    def _grows_with_bottles(self, value: _Money) -> bool:
        """Returns whether the wines have gained more plausibly, and more evenly, if the values are those of rows."""
        prices = self._list(PAID, _Basis.BOTTLE, _Basis.NOT_STATED)
        if not prices:
            return False
        rows = _list_filled_rows(self.counts[-1], value, prices[0])
        counts = {count for count, _, _ in rows}
        if_of_bottles = [worth / paid for _, worth, paid in rows]
        if_of_rows = [worth / paid / count for count, worth, paid in rows]
        if max(counts, default=0) < MANY_BOTTLES or median(if_of_rows) < LEAST_KEPT:
            return False
        return len(counts) == 1 or _spread(if_of_rows) < _spread(if_of_bottles)

    def _choose_unit(self, topic: str) -> _Money | None:
        """Returns the column for one bottle, or else for a case."""
        candidates = self._list(topic, _Basis.BOTTLE, _Basis.NOT_STATED) or self._list(topic, _Basis.CASE)
        if not candidates:
            return None
        best = candidates[0]
        per_bottle = [money for money in candidates if money.basis is _Basis.BOTTLE and any(money.amounts)]
        if best.basis is _Basis.NOT_STATED:
            best = next((money for money in per_bottle if _says_same(money, best)), best)
        if rival := next(_find_rivals(best, candidates), None):
            meaning = column_kinds.LABELS[topic]
            question = labels.COLUMNS_TIED.format(used=best.column.title, other=rival.column.title, meaning=meaning)
            self.questions.append(question)
        return best

    def _ask_unless_empty(self, money: _Money, question: str) -> None:
        if any(money.amounts):
            self.questions.append(question.format(column=money.column.title))


def may_name_price(column: Column) -> bool:
    """Returns whether the header of an unused column is one that we take for money if its cells are amounts."""
    name = read_name(column.name)
    is_sum_or_unit = name.bare in (*SUM_WORDS, *kinds.UNIT_PRICE.words)
    return not name.is_date and (column.resembles in TOPICS or name.is_price_without_word or is_sum_or_unit)


def _is_money(column: Column, sheet: WholeSheet) -> bool:
    if column.kind:
        return column.kind in TOPICS
    if read_name(column.name).is_date or _is_another_count(column, sheet):
        return False
    return bool(column.name) and most(sheet.values(column.place), kinds.is_price)


def _is_another_count(column: Column, sheet: WholeSheet) -> bool:
    """Returns whether an unused column has the header of a quantity, and nothing in it says money."""
    if column.resembles != "quantity" or column.evidence is not Evidence.NAME or column.currency:
        return False
    return most(sheet.values(column.place), kinds.is_count)


def _rank_candidate(column: Column) -> tuple[bool, bool, Evidence]:
    return not column.kind, column.resembles not in TOPICS, column.evidence


def _read_basis(column: Column, topic: str) -> _Basis:
    name = read_name(column.name)
    if name.per == PER_LITRE:
        return _Basis.LITRE
    if _PER_BOTTLE.search(name.whole):
        return _Basis.BOTTLE
    if name.has_word(SUM_WORDS) or column.kind in TOTALS.values():
        return _Basis.ROW
    if name.per == PER_CASE:
        return _Basis.CASE
    is_market_price = topic == MARKET and name.has_word(kinds.PRICE.words)
    if name.per == PER_BOTTLE or name.has_word(UNIT_WORDS) or is_market_price:
        return _Basis.BOTTLE
    return _Basis.NOT_STATED


def _parse_counts(cells: list[str]) -> list[Decimal | None]:
    return _parse_amounts([without_exponent(cell) for cell in cells])


def _parse_amounts(cells: list[str]) -> list[Decimal | None]:
    """Returns None for the cells that cannot be read, or that no price or count can have."""
    amounts: dict[str, Decimal | None] = dict.fromkeys(cells)
    with suppress(UnreadableCellarFileError):
        parse = price_cells.make_amount_parser(amounts, "")
        for cell in amounts:
            with suppress(RowError):
                amount = parse(drop_price_words(cell))
                amounts[cell] = amount if amount and 0 < amount < MAX_AMOUNT else None
    return [amounts[cell] for cell in cells]


def _list_filled_rows(counts: Sequence[Decimal | None], first: _Money, second: _Money) -> list[_Figures]:
    rows = zip(counts, first.amounts, second.amounts, strict=True)
    return [(count, one, other) for count, one, other in rows if count and one and other]


def _multiply(rows: Sequence[_Figures], *, may_be_more: bool) -> bool:
    """Returns whether most totals are their count times their unit. Some of the bottles may be drunk, or in cases."""
    fitting = 0
    for count, total, unit in rows:
        bottles = max(count, (total / unit).to_integral_value()) if may_be_more else count
        fitting += abs(total - bottles * unit) <= total * ROUNDING
    return fitting * 3 >= len(rows) * 2


def _spread(factors: Sequence[Decimal]) -> float:
    return pstdev(map(math.log, factors))


def _link(total: _Money, unit: _Money) -> None:
    """Notes that one column is the other times the bottles. A “Value” of this kind is what the row cost."""
    is_cost = unit.topic == PAID and total.name.has_word(column_kinds.PLAIN_VALUE)
    if is_cost and not total.name.has_word(column_kinds.OF_THE_MARKET):
        total.topic = PAID
    unit.topic = unit.topic or total.topic or PAID
    total.topic = total.topic or unit.topic
    total.basis, unit.basis = _Basis.ROW, _Basis.BOTTLE


def _is_price_without_topic(money: _Money, sheet: WholeSheet) -> bool:
    """Returns whether a header is like “€”, “Per bottle” or “Est. CHF/bottle”, or like “Total” above money."""
    name = money.name
    if money.column.resembles not in ("", "quantity", "size"):
        return False
    if name.is_price_without_word or (name.currency and name.per == PER_BOTTLE):
        return True
    has_currency = name.currency or most(sheet.values(money.column.place), price_cells.has_currency)
    return bool(has_currency) and name.bare in (*SUM_WORDS, *kinds.UNIT_PRICE.words)


def _says_same(per_bottle: _Money, plain: _Money) -> bool:
    """Returns whether the headers are like “Per bottle” or “Cost per bottle”, and “Cost”."""
    return set(per_bottle.name.bare.split()) <= {*plain.name.bare.split(), *UNIT_WORDS}


def _find_rivals(best: _Money, candidates: Sequence[_Money]) -> Iterator[_Money]:
    """Yields the columns that are about as likely, and have other amounts."""
    for money in candidates:
        if not any(money.amounts) or money.amounts == best.amounts:
            continue
        if best.topic == MARKET and (find_date(best.column.name) or find_date(money.column.name)):
            continue
        if money.column.tied or money.basis != best.basis:
            yield money
