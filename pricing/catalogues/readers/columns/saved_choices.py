"""Reads the setting `chosen_columns`, in which a sheet has the kinds of its columns by their keys. Pure.

A price's entry also has the answer to “bottle or case?”. Its marks cannot be keys of columns, which are lower case.

{"price": "price"}             The price of a row with a case is for the whole case.
{"price": "bottle_price"}      Prices are for one bottle. A row below a heading such as “Cases of 6” waits, unless the
                               kind only repeats the sheet's title. Then the heading counts.
the same and "ONE BOTTLE"      A person has said “one bottle”, so such a row waits in spite of the title.
{"UNANSWERED price": "price"}  A person has chosen the column, but given no answer. Its kind may be either of these.
"""

from __future__ import annotations

from collections.abc import Mapping

from pricing.catalogues.readers.options import ColumnKind

UNANSWERED = "UNANSWERED "
ONE_BOTTLE = "ONE BOTTLE"
ABSENT = "ABSENT SHEET"  # the list no longer had this sheet, so its lack of an answer holds up no other
SheetChoices = Mapping[str, str]


def find_sheet_choices(chosen_columns: Mapping[str, SheetChoices | None], sheet_name: str) -> SheetChoices:
    """Returns the choices for a sheet. One with a new name takes those of the other sheets, and their doubts."""
    if own := chosen_columns.get(sheet_name):
        return own

    of_absent: dict[str, str] = {}  # prices without an answer, which count only if no other sheet has the column
    kinds: dict[str, str] = {}
    unanswered = set()
    for choices in filter(None, chosen_columns.values()):
        for marked_key, kind in choices.items():
            key = marked_key.removeprefix(UNANSWERED)
            if key == marked_key:
                kinds[key] = kind
            elif ABSENT in choices:
                of_absent[key] = kind
            else:
                kinds[key] = kind
                unanswered.add(key)

    unanswered |= of_absent.keys() - kinds.keys()
    of_others = {}
    for key, kind in (of_absent | kinds).items():
        needs_answer = key in unanswered and kind in (ColumnKind.PRICE, ColumnKind.BOTTLE_PRICE)
        of_others[UNANSWERED + key if needs_answer else key] = kind
    return of_others


def find_kind(choices: SheetChoices, key: str) -> str | None:
    """Returns the kind that was chosen for a column, "" if it is to be ignored, or None without a choice."""
    return choices.get(UNANSWERED + key, choices.get(key))


def is_unanswered(choices: SheetChoices, key: str) -> bool:
    return UNANSWERED + key in choices
