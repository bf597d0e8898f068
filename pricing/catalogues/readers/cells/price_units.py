"""Reads what a price is for, in a cell such as “Case” or “12” and in a line such as “Per 12-bottle case”. Pure."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.cells.packs import is_pack_cell, try_read_packing
from pricing.tables.headers import BOTTLE, CASE, PER_BOTTLE, PER_CASE, normalize_name

PER_ITEM = "item"  # whatever the size names: a bottle, or “6 x 75cl”
UNCLEAR = "unclear"  # what a price is for, if its cell does not say
MAX_CELL_LENGTH = 40
_NUMBER_WORDS = {"three": "3", "six": "6", "twelve": "12", "half dozen": "6", "dozen": "12", "doz": "12"}
_NUMBER_WORD = re.compile(rf"\b(?:{'|'.join(_NUMBER_WORDS)})\b")
_GLUED_NUMBER = re.compile(r"(?<=[a-z])(?=[0-9])|(?<=[0-9])(?=[a-z])")
_CASE = rf"(?:(?:original|wooden|mixed|unmixed|full) ){{0,2}}(?:{CASE}|owc|oc|ohk|cbo|ctn|krt|kt|pk|colis|gebinde)"
_BOTTLES = rf"(?:{BOTTLE}|flaskor|flasker)"
_COUNT = r"([0-9]{1,2})(?![0-9]| [cm]?l\b)"
_OF = r"(?:of|de|da|a|van|mit|zu|med|om|con|x)"
_CASE_FORMS = (
    rf"{_COUNT}(?: er| x [0-9 ]+(?:[cm]?l)?)?(?: {_BOTTLES})? {_CASE}",  # “12-bottle case”, “6er Karton”
    rf"{_CASE}(?: {_OF})? {_COUNT}(?: {_BOTTLES}| x [0-9 ]+(?:[cm]?l)?)?",  # “case of 6”
    rf"{_COUNT}(?: {_BOTTLES}| x [0-9 ]+(?:[cm]?l)?)",  # “6 bottles”
    _CASE,
)
_CASE_CELL = re.compile("|".join((*_CASE_FORMS, _COUNT)))
_BOTTLE_CELL = re.compile(rf"(?:1 |single )?(?:{BOTTLE}|magnum|mag|half|bte|btg)|single|b")
_ITEM_CELL = re.compile(r"(?:1 )?(?:each|ea|unit|unite|unidad|piece|pcs?|stuck|stk|st|stuks?|pz|pezzo|kpl)")
_LEADING_PER = re.compile(r"^(?:(?:price|sold) )?(?:per|pro|je|par|por|al|alla|la|by the|by) ")
_PER = r"\b(?:per|pro|je|par|por|a|al|alla|la|pr|by the|for an?|for one|for) "
_PER_BOTTLE = re.compile(rf"{_PER}(?:[0-9 ]+[cm]?l |single )?(?:{BOTTLE})\b|\b(?:bottle prices|flaschenpreise)\b")
_PER_CASE = re.compile(
    rf"{_PER}(?:{'|'.join(_CASE_FORMS)})\b|\b(?:per|pro|par) {_COUNT}$"
    rf"|^(?:{CASE}) {_OF} {_COUNT}|\b(?:case prices|(?:karton|kisten)preise)\b"
)


class PriceUnit(NamedTuple):
    """`per` is PER_BOTTLE, PER_CASE, PER_ITEM, or "" if the text does not say. `pack` is the bottles in the case."""

    per: str = ""
    pack: str = ""


NOT_STATED = PriceUnit()


@lru_cache(maxsize=500)
def read_unit_cell(cell: str) -> PriceUnit:
    if len(cell) > MAX_CELL_LENGTH or "%" in cell:
        return NOT_STATED
    if not re.search(r"[^0-9.,]", cell):  # “6.0” from a spreadsheet
        return _with_count(re.split(r"[.,]", cell)[0]) if is_pack_cell(cell) else NOT_STATED
    words = _LEADING_PER.sub("", _spell(cell))
    if _BOTTLE_CELL.fullmatch(words):
        return PriceUnit(PER_BOTTLE)
    if _ITEM_CELL.fullmatch(words):
        return PriceUnit(PER_ITEM)
    if packing := try_read_packing(cell):
        return _with_count(str(packing.pack))
    case = _CASE_CELL.fullmatch(words)
    return _read_case(case) if case else NOT_STATED


def read_unit_line(sentence: str) -> PriceUnit:
    """Reads a sentence above or below a table. One that names both bottles and cases says nothing."""
    words = _spell(sentence)
    per_bottle, per_case = _PER_BOTTLE.search(words), _PER_CASE.search(words)
    if per_case and not per_bottle:
        return _read_case(per_case)
    if per_bottle and not per_case:
        return PriceUnit(PER_BOTTLE)
    return NOT_STATED


def _spell(text: str) -> str:
    words = _GLUED_NUMBER.sub(" ", normalize_name(text.replace("×", " x ")))
    return _NUMBER_WORD.sub(lambda word: _NUMBER_WORDS[word[0]] + (" bottles" if "doz" in word[0] else ""), words)


def _read_case(case: re.Match[str]) -> PriceUnit:
    count = next(filter(None, case.groups()), "")
    return _with_count(count) if count else PriceUnit(PER_CASE)


def _with_count(digits: str) -> PriceUnit:
    count = int(digits)
    if count == 0:
        return NOT_STATED
    return PriceUnit(PER_BOTTLE) if count == 1 else PriceUnit(PER_CASE, str(count))
