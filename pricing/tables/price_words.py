"""Splits a cell into its amount and what the words after it say of a price: “£120 IB”, “25 € per bottle”. Pure."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple

from pricing.money.currency_marks import split_currency
from pricing.names.bottle_sizes import UnclearSizeError, read_packing
from pricing.names.stated_terms import NO_TERMS, StatedTerms, split_terms
from pricing.tables.headers import BOTTLE, PER, PER_BOTTLE, PER_CASE, PIECE
from pricing.text import fold

_TAX_RATE = r"(?<![-–—−])(?<![-–—−] )[0-9]{1,2}(?:[.,][0-9])? ?%"  # “-10%” is a discount
_VOLUME = r"[0-9]{1,4}(?:[.,][0-9]{1,3})? ?(?i:[cm]?l)\b"
_WORDS = rf"[^0-9]{{1,40}}(?:{_VOLUME}[^0-9]{{0,20}})?(?:{_TAX_RATE}[^0-9]{{0,20}})?"
_AMOUNT_AND_WORDS = re.compile(rf"([^0-9]{{0,10}}[0-9](?:[0-9.,'’\s]{{0,30}}[0-9])?)({_WORDS})")
# Not “dozen”, which is also a number, nor “box” or “pack”, which may hold one bottle.
_CASE = r"case|cs|carton|karton|kiste|caisse|cassa|cartone|caja|doos"
_PER = rf"(?:{PER}) |p?/ ?|l['’]"
_UNIT = re.compile(rf"(?:{_PER})(?:(?P<bottle>{BOTTLE})|(?P<case>{_CASE}))|(?P<each>each|ea|(?:{_PER})(?:{PIECE}))|")
_PER_VOLUME = re.compile(
    rf"(?:/|\b(?:per|pro|par|por) ) ?(?:(?:{BOTTLE})\.? ?)?(?P<volume>{_VOLUME})\.?(?: ?(?:{BOTTLE})\b\.?)?",
    re.IGNORECASE,
)
_MEASURES_ML = (100, 1_000)  # of the prices that shops state for comparison
_PACK = re.compile(r"[0-9]{1,2}(?:/ ?| / )[0-9]")  # “6/75cl”
_CADAUNO = re.compile(r"/? ?\b[Cc]ad(?:\.|aun[oa]\b)")  # Italian for “each”; the Canadian dollar has no point


class WordedPrice(NamedTuple):
    """`amount` keeps its currency. `per` is PER_BOTTLE, PER_CASE or "". “Each” may mean either.

    `size_ml` is that of “/75cl”. The caller must compare it with the row's, since beside a magnum it is no price.
    """

    amount: str
    terms: StatedTerms = NO_TERMS
    per: str = ""
    says_each: bool = False
    size_ml: int | None = None


def split_price_words(cell: str) -> WordedPrice | None:
    """Returns None unless the cell has such words, and we know all of them."""
    found = _AMOUNT_AND_WORDS.fullmatch(cell)
    if found and not _PACK.match(cell) and (words := _read_words(found[2])):
        return words._replace(amount=f"{found[1]} {words.amount}".strip())
    return None


def drop_price_words(cell: str) -> str:
    worded = split_price_words(cell)
    return worded.amount if worded else cell


@lru_cache(maxsize=500)
def _read_words(words: str) -> WordedPrice | None:
    """Returns what follows a number. Its `amount` is only the currency."""
    size_ml = None
    if per_volume := _PER_VOLUME.search(words):
        try:
            size_ml = read_packing(per_volume["volume"]).size_ml
        except UnclearSizeError:
            return None
    if size_ml in _MEASURES_ML:
        return None
    words = _CADAUNO.sub(" each ", _PER_VOLUME.sub(" per bottle ", words))
    terms, without_terms = split_terms(words)
    currency, rest = split_currency(without_terms)
    if not currency:  # there is none, or they contradict each other
        rest = without_terms
    unit = _UNIT.fullmatch(" ".join(fold(rest).strip(" .,()").split()))
    if unit is None or (terms == NO_TERMS and not unit[0]):
        return None
    per = PER_BOTTLE if unit["bottle"] else PER_CASE if unit["case"] else ""
    return WordedPrice(currency, terms, per, says_each=bool(unit["each"]), size_ml=size_ml)
