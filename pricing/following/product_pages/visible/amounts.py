"""Finds the amounts that visitors see, and tells by the words around each what it is."""

from __future__ import annotations

import re
from collections import defaultdict, deque
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from decimal import Decimal
from enum import Enum, auto

from selectolax.lexbor import LexborHTMLParser

from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.visible.lines import Line, Looks, Piece, read_lines
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.bottles_left import without_stock_count
from pricing.following.product_pages.wording.counts import is_instalment, without_other_counts
from pricing.money.amount_text import NUMBER, amount_of, currencies_around
from pricing.text import fold

MAX_LINE_LENGTH = 120
LABEL_LENGTH = 30  # characters before an amount that can say what it is
AMOUNTS_TO_TOTAL = 3  # from an instalment back to the price
_MEASURE = re.compile(r"\s*(?:%|°|[cm]?l\b|lit|vol\b)", re.IGNORECASE)
_NEXT_PART = re.compile(r"[(|·•;]|(?<=\))|,\s|\s[-–—/]\s|\b(?:or|oder|ou|soit)\b")
_ONLY_NOW = re.compile(rf"\W*?\b({shop_words.NOW})\b\W*(?:[A-Z]{{1,3}}\W*)?", re.IGNORECASE)  # between two amounts
_SIGN_AT_START = re.compile(r"\s*(?:[$€£]|[A-Z]{3}\b|kr\b\.?|zł|Kč)")
_SIGN_AT_END = re.compile(r"(?:(?:\b[A-Z]{1,2})?[$]|[€£]|\b[A-Z]{3}|\bkr\.?)\s*$")
_CLAUSE = re.compile(r"(?=[(|·•;]|,\s|\s[-–—]\s|\smax)")
_COUNT = re.compile(r"(?<![0-9.,])[0-9]{1,2}(?![0-9.,]|\s?(?:%|[cm]?l\b))")
_MINUS = re.compile(r"[-−]\s?[$€£]?\s?")
_SIGN_OF_NEXT = re.compile(r"\s+[$€£](?:[0-9]|\s[0-9]+[.,][0-9]{2}(?!\s*[$€£%lL]))")


class AmountKind(Enum):
    PRICE = auto()
    FORMER = auto()  # also a list price
    OTHER = auto()  # such as the cost of delivery, a saving, or the price of a litre


@dataclass(frozen=True, slots=True)
class ShownPrice:
    amount: Decimal
    currencies: frozenset[str]  # empty without a sign
    kind: AmountKind
    looks: Looks
    caption: str  # its part of the line, with the amount
    line_number: int


class ShownPrices:
    def __init__(self, page: LexborHTMLParser) -> None:
        self.lines = list(read_lines(page))
        self.all: list[ShownPrice] = []
        for number, line in enumerate(self.lines):
            above = self.lines[number - 1].text if number else ""
            self.all += _read_prices(line, number, above=above, earlier=self.all[-AMOUNTS_TO_TOTAL:])
        self._by_amount: defaultdict[Decimal | None, list[ShownPrice]] = defaultdict(list)
        for price in self.all:
            self._by_amount[price.amount].append(price)

    def current(self, amount: Decimal | None) -> list[ShownPrice]:
        """Returns the places that show an amount, except as a former price."""
        return [price for price in self._by_amount[amount] if price.kind is not AmountKind.FORMER]

    def is_former(self, amount: Decimal | None) -> bool:
        return bool(self._by_amount[amount]) and not self.current(amount)


def _read_prices(line: Line, line_number: int, *, above: str, earlier: list[ShownPrice]) -> Iterator[ShownPrice]:
    """Yields a line's struck amounts, and then its others.

    `above` is the text of the line above, and `earlier` are the last amounts before this line.
    """
    pieces = [piece for piece in line.pieces if not piece.looks & Looks.MARGIN]
    struck = _find_amounts([piece for piece in pieces if piece.looks & Looks.FORMER])
    unstruck = _find_amounts([piece for piece in pieces if not piece.looks & Looks.FORMER])

    for number, looks in struck:
        yield ShownPrice(amount_of(number), currencies_around(number), AmountKind.FORMER, looks, "", line_number)

    if not unstruck:
        return
    in_line = _LineAmounts(
        numbers=[number for number, _ in unstruck],
        struck={amount_of(number) for number, _ in struck},
        above=above,
    )
    totals = deque((price.amount for price in earlier), maxlen=AMOUNTS_TO_TOTAL)
    for at, (number, looks) in enumerate(unstruck):
        amount = amount_of(number)
        kind = in_line.read_kind(at, totals=totals)
        caption = in_line.read_caption(at)
        yield ShownPrice(amount, currencies_around(number), kind, looks, caption, line_number)
        totals.append(amount)


@dataclass(frozen=True, slots=True)
class _LineAmounts:
    """The amounts that share the words of a line. `at` is a position in `numbers`."""

    numbers: list[re.Match[str]]  # without the struck ones
    struck: set[Decimal]
    above: str

    def read_kind(self, at: int, *, totals: Collection[Decimal]) -> AmountKind:
        """Returns what an amount is, by the first rule that fits. It may be an instalment of one of the `totals`."""
        number = self.numbers[at]
        amount = amount_of(number)
        is_first = at == 0
        previous_end = 0 if is_first else self.numbers[at - 1].end()
        before = _words_before(number, after=previous_end, length=LABEL_LENGTH)

        # Repeated for screen readers: “<del>€50</del> €50 €40”.
        if amount in self.struck and amount > amount_of(self.numbers[-1]):
            return AmountKind.FORMER

        # “Was €50”. In “Was <del>€50</del> €40”, the word is for the struck amount.
        is_another_struck = self.struck and amount not in self.struck
        if shop_words.FORMER_PRICE.search(before) and not is_another_struck:
            return AmountKind.FORMER

        if shop_words.OTHER_AMOUNT.search(before):  # “Save €10”
            return AmountKind.OTHER
        if shop_words.OTHER_AMOUNT_AFTER.match(_words_behind(number)):  # “€53.33 / l”
            return AmountKind.OTHER
        if _MINUS.fullmatch(number.string, 0, number.start()):  # “-€10”
            return AmountKind.OTHER
        if _is_instalment(number, after=previous_end, totals=totals):  # “€40 or 4 x €10”
            return AmountKind.OTHER
        if _is_lowest_of_30_days(number, previous_end, above=self.above if is_first else ""):  # “Last 30 days: €45”
            return AmountKind.OTHER
        return AmountKind.PRICE

    def read_caption(self, at: int) -> str:
        """Returns an amount with its share of the line's words, or "" if they are too many."""
        number = self.numbers[at]
        is_first = at == 0
        is_last = at == len(self.numbers) - 1
        start = 0 if is_first else _find_cut(self.numbers, at - 1)
        end = len(number.string) if is_last else _find_cut(self.numbers, at)

        caption = clean_text(_without_asides(number, start, end)).strip(" ,;|·•-–—/")
        return caption if len(caption) <= MAX_LINE_LENGTH else ""


def _without_asides(number: re.Match[str], start: int, end: int) -> str:
    """Returns an amount with its words, but not instalments, points, or “, free delivery from 12 bottles”."""
    behind, *clauses = _CLAUSE.split(without_other_counts(number.string[number.end() : end]))
    kept = [clause for clause in clauses if not (shop_words.ASIDE.search(fold(clause)) and _COUNT.search(clause))]
    before = without_stock_count(number.string[start : number.start()])
    return "".join([before, number[0], behind, *kept])


def _find_amounts(pieces: list[Piece]) -> list[tuple[re.Match[str], Looks]]:
    # A line break between pieces keeps “2016” and “154.00” apart, and still lets a number find its sign.
    text = "\n".join(piece.text for piece in pieces)
    amounts = []
    start = 0
    for piece in pieces:
        end = start + len(piece.text)
        for number in NUMBER.finditer(text, start, end):
            if (number["cents"] or _has_own_sign(number)) and not _MEASURE.match(text, number.end(), end):
                amounts.append((number, piece.looks))
        start = end + 1
    return amounts


def _has_own_sign(number: re.Match[str]) -> bool:
    """Returns whether a number has a currency sign of its own.

    In “from 6 €40.00”, the sign is that of the next number.
    """
    text = number.string
    start = number.start()
    if _SIGN_OF_NEXT.match(text, number.end()):
        return _SIGN_AT_END.search(text, max(start - LABEL_LENGTH, 0), start) is not None
    return bool(currencies_around(number))


def _words_before(number: re.Match[str], *, after: int, length: int) -> str:
    """Returns the words in the `length` characters before a number, from the position `after` at the earliest."""
    start = max(after, number.start() - length)
    return fold(" ".join(number.string[start : number.start()].split()))


def _words_behind(number: re.Match[str]) -> str:
    sign = _SIGN_AT_START.match(number.string, number.end())
    end = sign.end() if sign else number.end()
    return fold(" ".join(number.string[end : end + LABEL_LENGTH].split()))


def _is_instalment(number: re.Match[str], *, after: int, totals: Collection[Decimal]) -> bool:
    before = _words_before(number, after=after, length=MAX_LINE_LENGTH).replace("×", "x")
    return is_instalment(amount_of(number), before=before, behind=_words_behind(number), totals=totals)


def _is_lowest_of_30_days(number: re.Match[str], start: int, *, above: str) -> bool:
    """Reads the words from `start` to the amount, and the line above if that is their label."""
    label = above if above.endswith(":") else ""
    words = f"{label} {number.string[start : number.start()]}"[-MAX_LINE_LENGTH:]
    return shop_words.THIRTY_DAYS.search(fold(words)) is not None


def _find_cut(numbers: list[re.Match[str]], at: int) -> int:
    """Returns where the words of an amount end, and those of the next one in its line begin."""
    text = numbers[at].string
    start = numbers[at].end()
    end = numbers[at + 1].start()

    if separators := list(_NEXT_PART.finditer(text, start, end)):  # “€40 a bottle | €220 a case”
        return separators[-1].start()
    if now := _ONLY_NOW.fullmatch(text, start, end):  # “€50 now €40”
        return now.start(1)

    # Each amount keeps its sign. The line's last amount shows on which side the shop puts signs and words.
    last_sign = _SIGN_AT_START.match(text, numbers[-1].end())
    if last_sign and (sign := _SIGN_AT_START.match(text, start)):
        start = sign.end()
    elif sign := _SIGN_AT_END.search(text, start, end):
        end = sign.start()

    last_end = (last_sign or numbers[-1]).end()
    if text[last_end:].strip():  # “€40 a bottle €220 a case”
        return end
    if _is_instalment(numbers[at + 1], after=start, totals=()):  # “€40 a bottle 4 payments of €10”
        return end
    return start  # “Bottle €40 Case €220”
