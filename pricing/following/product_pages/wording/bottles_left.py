"""Tells the number of bottles that a shop has left from a case or a condition. Pure.

Unknown words must never make a price too low. So a count is a case only beside words for one, and it stops being a
condition only beside words for stock.
"""

from __future__ import annotations

import re

from pricing.following.product_pages.wording import shop_words
from pricing.names.bottle_sizes import MAX_TEXT_LENGTH
from pricing.names.spans import Span, blank, fold_in_place

WORDS_BEFORE = 3  # that can make a count part of an offer
COUNTED_BOTTLES = re.compile(rf"(?<![\w.,])[0-9]{{1,3}} ?(?:{shop_words.COUNTED})(?!\w)")
_END_OF_SENTENCE = re.compile(r"[!|·•]")
_STOCK = re.compile(
    rf"(?<!\w)(?P<before>(?:(?:{shop_words.LEFT_BEFORE})[ :]+){{0,4}})"
    rf"{COUNTED_BOTTLES.pattern}(?P<behind>\.? (?:{shop_words.LEFT_BEHIND})(?!\w))?"
)


def has_stock_count(text: str) -> bool:
    return bool(_find_stock_counts(text))


def without_stock_count(text: str) -> str:
    """Removes “Plus que 6 bouteilles” and “3 bottles left”."""
    return blank(text, _find_stock_counts(text))


def _find_stock_counts(text: str) -> list[Span]:
    folded = fold_in_place(text[:MAX_TEXT_LENGTH]).replace("\n", " ")
    return [phrase.span() for phrase in _STOCK.finditer(folded) if _is_stock(phrase)]


def _is_stock(phrase: re.Match[str]) -> bool:
    """Returns False for “Case of 6 bottles in stock”, “ab 6 Flaschen verfügbar” and “Buy only 6 bottles”."""
    if not (phrase["before"] or phrase["behind"]):
        return False
    sentence = _END_OF_SENTENCE.split(phrase.string[: phrase.start()])[-1]
    words_before = sentence.split()[-WORDS_BEFORE:]
    if shop_words.CASE.search(" ".join(words_before)) and not phrase["before"]:
        return False
    return not asks_for_quantity(" ".join([*words_before, phrase[0]]))


def asks_for_quantity(folded: str) -> bool:
    """Returns whether a text with a count is about how many bottles a buyer takes."""
    patterns = (shop_words.AT_LEAST, shop_words.PURCHASE, shop_words.FOR_OR_WITH, shop_words.MINIMUM)
    return any(pattern.search(folded) for pattern in patterns)
