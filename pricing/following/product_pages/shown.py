"""Finds the prices that visitors see, to check the markup against them."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from decimal import Decimal

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing.following.product_pages.document import attribute, clean_text
from pricing.money.amount_text import NUMBER, amount_of, currencies_around

MAX_LINE_LENGTH = 120
_UNSEEN = frozenset({"script", "style", "template", "noscript", "svg", "aside", "nav", "footer"})
_INLINE = frozenset(
    {"a", "b", "bdi", "del", "em", "font", "i", "ins", "s", "small", "span", "strike", "strong", "sup", "td", "th"}
)
_STRUCK_TAGS = frozenset({"del", "s", "strike"})
_FORMER = "old|was|original|compare|list|rrp|uvp|msrp|strike|crossed"
_STRUCK = re.compile(
    rf"(?<![a-z])(?:{_FORMER})[-_]*(?:at[-_]*)?price|price[-_]*(?:old|was|original|compare)|line-through"
)


@dataclass(frozen=True, slots=True)
class ShownPrice:
    amount: Decimal
    currencies: frozenset[str]  # empty without a sign
    is_struck: bool  # a former price or a list price
    line: str
    position: int  # among the page's prices


class ShownPrices:
    def __init__(self, page: LexborHTMLParser) -> None:
        self._all: list[ShownPrice] = []
        self._by_amount: defaultdict[Decimal, list[ShownPrice]] = defaultdict(list)
        for pieces in _lines(page.body):
            self._add_line(pieces)

    def _add_line(self, pieces: list[tuple[str, bool]]) -> None:
        # A line break between pieces keeps “2016” and “154.00” apart, and still lets a number find its sign.
        text = "\n".join(piece for piece, _ in pieces)
        struck = b"".join(bytes([is_struck]) * (len(piece) + 1) for piece, is_struck in pieces)
        line = None
        for number in NUMBER.finditer(text):
            if (currencies := currencies_around(number)) or number["cents"]:
                if line is None:
                    line = clean_text(" ".join(piece for piece, is_struck in pieces if not is_struck))
                    line = line if len(line) <= MAX_LINE_LENGTH else ""
                price = ShownPrice(amount_of(number), currencies, bool(struck[number.start()]), line, len(self._all))
                self._all.append(price)
                self._by_amount[price.amount].append(price)

    def current(self, amount: Decimal | None) -> list[ShownPrice]:
        """Returns the places that show an amount without striking it out."""
        return [each for each in self._by_amount.get(amount or Decimal(-1), []) if not each.is_struck]

    def is_former(self, amount: Decimal) -> bool:
        return amount in self._by_amount and not self.current(amount)

    def reduced_from(self, amount: Decimal) -> Decimal | None:
        """Returns the price next to a former one, unless it could be the saving or there are two."""
        former = self._by_amount[amount][0]
        near = self._all[max(former.position - 1, 0) : former.position + 2]
        lower = {each.amount for each in near if not each.is_struck and amount / 2 <= each.amount < amount}
        return lower.pop() if len(lower) == 1 else None


def _lines(body: LexborNode | None) -> Iterator[list[tuple[str, bool]]]:
    """Yields the pieces of text in each line, and whether they are struck out."""
    line: list[tuple[str, bool]] = []
    waiting: list[tuple[LexborNode | None, bool]] = [(None, False), (body, False)]  # None ends a line
    while waiting:
        node, is_struck = waiting.pop()
        if node is not None and node.is_text_node:
            if text := " ".join((node.text_content or "").split()):
                line.append((text, is_struck))
            continue
        if line and (node is None or node.tag not in _INLINE):
            yield line
            line = []
        if node is not None and node.is_element_node and node.tag not in _UNSEEN:
            if node.tag not in _INLINE:
                waiting.append((None, False))
            looks = f"{attribute(node, 'class')} {attribute(node, 'style')}".lower()
            is_struck = is_struck or node.tag in _STRUCK_TAGS or bool(_STRUCK.search(looks))
            waiting += [(child, is_struck) for child in reversed(list(node.iter(include_text=True)))]
