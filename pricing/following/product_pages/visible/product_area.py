"""Finds the part of a page that offers its own product: from the heading to a little below the price."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from decimal import Decimal

from selectolax.lexbor import LexborHTMLParser

from pricing.following.product_pages.document import words_of
from pricing.following.product_pages.visible.amounts import MAX_LINE_LENGTH, AmountKind, ShownPrice, ShownPrices
from pricing.following.product_pages.visible.lines import Line, Looks
from pricing.following.product_pages.wording import shop_words
from pricing.text import fold

MAX_HTML_LENGTH = 4_000  # of a price; so little cannot take long to parse
MAX_LINES_TO_PRICE = 40
LINES_BELOW_PRICE = 25
LINES_ABOVE_HEADING = 2
NOTES_ABOVE, NOTES_BELOW = 1, 5  # lines beside a price that can be about it
ENOUGH_WORDS = 0.5  # of a heading and the product's name must be in both
_APART = Looks.HIDDEN | Looks.MARGIN | Looks.OTHER_PRODUCTS
_CONTROLS = Looks.CHOICE | Looks.BUTTON


@dataclass(frozen=True, slots=True)
class ProductArea:
    """`lines` are by their numbers on the page, without hidden ones. `amounts` are all those in these lines."""

    lines: dict[int, Line]
    amounts: list[ShownPrice]

    @property
    def prices(self) -> list[ShownPrice]:
        """Returns the amounts that have a currency and may be the product's price."""
        return [price for price in self.amounts if price.kind is AmountKind.PRICE and price.currencies]

    def find(self, amount: Decimal | None, kind: AmountKind = AmountKind.PRICE) -> ShownPrice | None:
        return next((price for price in self.amounts if (price.amount, price.kind) == (amount, kind)), None)

    def notes_above(self, price: ShownPrice) -> list[str]:
        return self._notes([number for number in reversed(self.lines) if number < price.line_number][:NOTES_ABOVE])

    def notes_below(self, price: ShownPrice) -> list[str]:
        return self._notes([number for number in self.lines if number > price.line_number][:NOTES_BELOW])

    def notes(self, price: ShownPrice) -> list[str]:
        return [*self.notes_above(price), *self.notes_below(price)]

    def _notes(self, line_numbers: list[int]) -> list[str]:
        """Returns the short texts without an amount, up to the next price. Options and buttons are none."""
        notes = []
        for number in line_numbers:
            line = self.lines[number]
            if line.looks(Looks.TITLE) or any(price.line_number == number for price in self.prices):
                break
            has_amount = any(price.line_number == number for price in self.amounts)
            if len(line.text) <= MAX_LINE_LENGTH and not (has_amount or line.looks(_CONTROLS)):
                notes.append(line.text)
        return notes


def area_of(price_html: str) -> ProductArea:
    """Returns the area of a price that a shop sends as a piece of HTML."""
    shown = ShownPrices(LexborHTMLParser(price_html[:MAX_HTML_LENGTH]))
    return ProductArea(dict(enumerate(shown.lines)), shown.all)


def whole_page(shown: ShownPrices) -> ProductArea:
    """Returns all of a page but the prices of other products, for a price that is far from the heading."""
    amounts = [price for price in shown.all if not price.looks & (Looks.OTHER_PRODUCTS | Looks.LINK)]
    return ProductArea(dict(enumerate(shown.lines)), amounts)


def find_area(shown: ShownPrices, name: str, *, max_lines_to_price: int = MAX_LINES_TO_PRICE) -> ProductArea:
    """Returns an empty area if no heading names the product."""
    start = _find_heading(shown.lines, name)
    if start is None:
        return ProductArea({}, [])
    apart = _APART & ~shown.lines[start].pieces[0].looks  # what the heading has too is of the whole page
    amounts = [price for price in shown.all if not price.looks & (apart | Looks.LINK)]
    priced_lines = {price.line_number for price in amounts if price.currencies and price.kind is AmountKind.PRICE}

    lines, room, has_price = {start: shown.lines[start]}, max_lines_to_price, False
    for number, line in enumerate(shown.lines[start + 1 :], start + 1):
        if line.looks(apart):
            continue
        if not room or _begins_other_products(line, lines.values(), has_price=has_price):
            break
        lines[number] = line
        room -= 1
        if number in priced_lines and not has_price:
            room, has_price = LINES_BELOW_PRICE, True
    if not has_price:
        above = range(max(start - LINES_ABOVE_HEADING, 0), start)
        lines = {number: shown.lines[number] for number in above} | lines
    return ProductArea(lines, [price for price in amounts if price.line_number in lines])


def _find_heading(lines: list[Line], name: str) -> int | None:
    own_words = words_of(name)
    for looks in (Looks.TITLE, Looks.HEADING):
        for number, line in enumerate(lines):
            words = words_of(line.text) if line.looks(looks) else frozenset()
            if words and len(words & own_words) >= ENOUGH_WORDS * min(len(words), len(own_words)):
                return number
    plain_lines = ((number, line) for number, line in enumerate(lines) if not line.looks(_APART | Looks.LINK))
    return next((number for number, line in plain_lines if words_of(line.text[:MAX_LINE_LENGTH]) == own_words), None)


def _begins_other_products(line: Line, lines_above: Iterable[Line], *, has_price: bool) -> bool:
    """Returns whether a line begins a section of other products.

    A heading does if it says so, links to another page, or follows the price and a button.
    """
    if not line.looks(Looks.HEADING):
        return False
    if has_price and (line.looks(Looks.LINK) or any(above.looks(Looks.BUTTON) for above in lines_above)):
        return True
    return shop_words.OTHER_PRODUCTS.search(fold(line.text)) is not None
