"""Reads the setting `chosen_columns`, in which a sheet has the kinds of its columns by their keys. Pure.

`{"price": "price"}` also says that the price of a row with a case is for the whole case. If a person has chosen the
column without saying that, it is `{"UNANSWERED price": "price"}`. No column has such a key, since keys are lower case.
So it is for `bottle_price`, if a title has suggested that kind, and a heading such as “Cases of 6” puts it in doubt.
"""

from __future__ import annotations

from collections.abc import Mapping

UNANSWERED = "UNANSWERED "
SheetChoices = Mapping[str, str]


def find_sheet_choices(chosen_columns: Mapping[str, SheetChoices | None], sheet_name: str) -> SheetChoices:
    """Returns the choices for a sheet. One with a new name takes those of the other sheets."""
    if own := chosen_columns.get(sheet_name):
        return own
    of_others: dict[str, str] = {}
    for choices in chosen_columns.values():
        of_others.update(choices or {})
    return of_others


def find_kind(choices: SheetChoices, key: str) -> str | None:
    """Returns the kind that was chosen for a column, "" if it is to be ignored, or None without a choice."""
    return choices.get(UNANSWERED + key, choices.get(key))


def is_unanswered(choices: SheetChoices, key: str) -> bool:
    return UNANSWERED + key in choices
