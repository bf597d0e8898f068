"""Reads what a person has said of a merchant's sheets: the settings `chosen_columns` and `sheet_answers`. Pure.

In `chosen_columns`, a sheet has the kinds of its columns by their keys. The kind of its price is also the answer to
“bottle or case?”: with `price`, a row with a case is priced as a whole, and with `bottle_price` by the bottle.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from pricing.catalogues.readers.options import ColumnKind, SheetAnswers

KINDS_TO_ANSWER = (ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE)
ChosenColumns = Mapping[str, Mapping[str, str] | None]


class SheetChoices(NamedTuple):
    """The chosen `kinds` by the keys of columns, those of them that are `unanswered` prices, and the `unit`."""

    kinds: Mapping[str, str]
    unanswered: Collection[str]
    unit: str


def find_sheet_choices(chosen: ChosenColumns, answers: Mapping[str, SheetAnswers], sheet_name: str) -> SheetChoices:
    """Returns the choices for a sheet. One with a new name takes those of the other sheets, and their doubts."""
    own = read_own_choices(chosen, answers, sheet_name)
    if own.kinds:
        return own

    of_absent: dict[str, str] = {}  # prices without an answer, which count only if no other sheet has the column
    kinds: dict[str, str] = {}
    unanswered = set()
    units = set()
    for name in chosen:
        other = read_own_choices(chosen, answers, name)
        units.add(other.unit)
        for key, kind in other.kinds.items():
            if key not in other.unanswered:
                kinds[key] = kind
            elif answers[name].get("is_absent"):
                of_absent[key] = kind
            else:
                kinds[key] = kind
                unanswered.add(key)

    unanswered |= of_absent.keys() - kinds.keys()
    kinds = of_absent | kinds
    units.discard("")
    common_unit = units.pop() if len(units) == 1 else ""
    return SheetChoices(kinds, {key for key in unanswered if kinds[key] in KINDS_TO_ANSWER}, common_unit)


def find_stock_words(chosen: ChosenColumns, answers: Mapping[str, SheetAnswers], sheet_name: str) -> dict[str, str]:
    """Returns what the merchant's words for its stock mean. A sheet's own answers beat those of the other sheets."""
    words: dict[str, str] = {}
    for name in sorted(chosen, key=lambda name: (name == sheet_name, name)):
        words |= answers.get(name, {}).get("stock_words", {})
    return words


def read_own_choices(chosen: ChosenColumns, answers: Mapping[str, SheetAnswers], sheet_name: str) -> SheetChoices:
    kinds = chosen.get(sheet_name)
    if kinds is None:  # the sheet is left out, or an operator has emptied the setting
        return SheetChoices({}, (), "")
    own = answers.get(sheet_name, {})
    unanswered = own.get("unanswered", {})
    return SheetChoices({**unanswered, **kinds}, unanswered.keys() - kinds.keys(), own.get("unit", ""))
