"""Tells a number of bottles from the other things that shops count beside a price, such as instalments. Pure.

The patterns are for folded text.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from decimal import Decimal

from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.bottles_left import without_stock_count
from pricing.money import CENT
from pricing.names.bottle_sizes import MAX_TEXT_LENGTH, find_packing_words
from pricing.names.spans import Span, blank, fold_in_place
from pricing.names.stated_terms import NO_TERMS, split_terms

MAX_INTEREST = Decimal("1.25")  # what instalments add up to, as a multiple of the price
_COUNT = rf"(?:(?<![0-9][.,])[0-9]{{1,4}}(?![0-9]|[.,][0-9])|{shop_words.NUMBER_WORDS})"
_TIMES = rf"{_COUNT} ?(?:{shop_words.TIMES})"  # “6x”, “3 fois”
_TIMES_BEHIND = rf"x ?{_COUNT}(?= [^\W\d])"  # “x3 with Alma”
_INSTALMENTS = rf"{_COUNT} (?:[^\W\d]+ ){{0,3}}?(?:{shop_words.INSTALMENTS})"  # “4 interest-free payments”
_PAY_IN = rf"(?:{shop_words.PAY}) (?:\w+ )?(?:in|en|em|i) {_COUNT}(?: ?x)?"  # “Pay in 3”
_POINTS = rf"{_COUNT} ?(?:[^\W\d]+ )?(?:{shop_words.POINTS})"  # “40 loyalty points”
_EARNING = rf"(?:{shop_words.EARN}) (?:\w+ ){{0,4}}?(?:{shop_words.POINTS})[^()|·•;,]*"  # “Earn 3x points with…”
_PHRASE = re.compile(
    rf"(?<!\w)(?:(?:{shop_words.BEFORE_COUNT}) )*"
    rf"(?:{_EARNING}|{_PAY_IN}|{_INSTALMENTS}|{_POINTS}|{shop_words.CREDIT}|(?P<times>{_TIMES}|{_TIMES_BEHIND}))(?!\w)"
)
_BEFORE_INSTALMENT = re.compile(
    rf"(?<!\w)(?!1 ?x)(?:{_PAY_IN}|{_INSTALMENTS}|(?P<times>{_TIMES}))(?!\w)(?P<rest>[^0-9()|·•;,]{{0,35}})$"
)
_BEHIND_INSTALMENT = re.compile(rf"\W*(?:{_TIMES_BEHIND}|{shop_words.PER_MONTH})")
_COUNT_WITH_NOUN = re.compile(rf"(?<![\w.,])(?:[2-9]|[1-4][0-9])(?= (?!{shop_words.TIME})[^\W\d]{{3}}[^0-9]*$)")
# “€40 en 3 fois” may also be the whole price. Not two: a sale at half price may be paid in two instalments.
_COUNT_BEHIND = re.compile(rf"\W*(?:\w+ )?([3-9]|[1-4][0-9]) ?(?:{shop_words.TIMES}|{shop_words.INSTALMENTS})\b")
_MULTIPLIER = re.compile(r"\bx ?[0-9]+\b(?![.,][0-9]| ?[cm]?l)|\b[0-9]+ ?x\b")
_END_OF_CLAUSE = re.compile(r"[()|·•;]|,\s|$")
_COUNTS_NOTHING_ELSE = re.compile(rf" *(?:$|[^\w ]|[0-9]|(?:{shop_words.AFTER_BOTTLE_COUNT})\b)")


def without_other_counts(words: str) -> str:
    """Removes phrases such as “or 3 payments with your card” and “3 bottles left”. Cases, sizes and terms stay."""
    words = without_stock_count(words)
    text = re.sub(r"\s+", " ", words)
    phrases = _find_phrases(text)
    return blank(text, map(_find_extent, phrases)) if phrases else words


def has_other_counts(text: str) -> bool:
    return bool(_find_phrases(text))


def is_instalment(amount: Decimal, *, before: str, behind: str, totals: Collection[Decimal]) -> bool:
    """Returns whether an amount is one of several payments, by the folded words around it.

    Where the words leave a doubt, the payments must add up to one of the `totals` that the page shows above.
    """
    if _names_bottles(_END_OF_CLAUSE.split(behind)[0]):  # “6 x €20 a bottle”
        return False
    phrase = _BEFORE_INSTALMENT.search(before)
    if phrase and not (_multiplies_bottles(phrase) or _is_about_offer(phrase["rest"])):
        return True
    if _BEHIND_INSTALMENT.match(behind):
        return True
    if count := _COUNT_BEHIND.match(behind):
        return any(total <= (amount + CENT) * int(count[1]) <= total * MAX_INTEREST for total in totals)
    count = _COUNT_WITH_NOUN.search(before)  # in a language that we do not know
    if count is None or _names_bottles(before):
        return False
    return any(abs(total / int(count[0]) - amount) <= CENT for total in totals)


def is_count_of_bottles(number: re.Match[str]) -> bool:
    """Returns False if the word after a number in a folded text is for something else, as in “12 reviews”."""
    behind = number.string[number.end() :]
    if _COUNTS_NOTHING_ELSE.match(behind) or shop_words.PURCHASE.search(number.string):
        return True
    return _names_bottles(" ".join([number[0], *behind.split()[:2]]))


def _find_phrases(text: str) -> list[re.Match[str]]:
    phrases = _PHRASE.finditer(fold_in_place(text[:MAX_TEXT_LENGTH]))
    return [phrase for phrase in phrases if not _multiplies_bottles(phrase)]


def _multiplies_bottles(phrase: re.Match[str]) -> bool:
    """Returns True for “6 x 75cl” and “carton x6 TTC”, but not for “75cl 3x sans frais”."""
    if not phrase["times"]:
        return False
    before, behind = phrase.string[: phrase.start("times")].split(), phrase.string[phrase.end("times") :].split()
    beside = [*before[-1:], *behind[:2]] if phrase["times"].startswith("x") else behind[:2]
    return _names_bottles(" ".join(beside))


def _find_extent(phrase: re.Match[str]) -> Span:
    """Returns where a phrase begins and ends.

    A phrase goes on to the end of its clause, unless the rest of that is about the offer again.
    """
    rest = _END_OF_CLAUSE.split(phrase.string[phrase.end() :])[0]
    return phrase.start(), phrase.end() + (0 if _is_about_offer(rest) else len(rest))


def _is_about_offer(folded: str) -> bool:
    has_condition = shop_words.MEMBERS.search(folded) or shop_words.AT_LEAST.search(folded)
    return bool(has_condition) or split_terms(folded)[0] != NO_TERMS or _names_bottles(folded)


def _names_bottles(folded: str) -> bool:
    """Returns whether a text has a size, or a word for bottles or a case."""
    return bool(shop_words.BOTTLES.search(folded) or find_packing_words(_MULTIPLIER.sub("", folded)))
