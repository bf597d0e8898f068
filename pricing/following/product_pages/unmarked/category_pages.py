"""Tells a list of products, such as a category, from the page of one product, if neither has markup.

A list repeats one card: a link, and then a price. A product's page begins with a price that is unlike what follows.

A search with one or two results can pass for a product's page. Its user sees the name and the amount before confirming.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice, pairwise

from pricing.following.product_pages.checks.stock import is_buy_button
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrices
from pricing.following.product_pages.visible.lines import Line, Looks
from pricing.following.product_pages.wording import shop_words
from pricing.text import fold, is_text

LISTED_PRODUCTS = 3  # so many cards in a row make a list
COMPARED_CARDS = 4
LINES_TO_PRICE = 12  # from a card's link
LINES_TO_FIRST_PRICE = 6  # the same where it may be the product's own, which has links above it too
EXTRA_LINES = 3  # that a card may have besides twice those of another, for badges and a former price
_APART = Looks.HIDDEN | Looks.MARGIN
_NUMBER_OF_RESULTS = re.compile(r"\( ?[0-9]+ ?\)$")


def is_list(shown: ShownPrices, *, heading: int, may_have_own_price: bool) -> bool:
    """Returns whether cards follow the line `heading`. Unless `may_have_own_price`, other amounts may come first."""
    cards = list(islice(_find_cards(shown, heading, may_have_own_price=may_have_own_price), COMPARED_CARDS))
    return len(cards) >= LISTED_PRODUCTS and _are_alike([shown.lines[start:end] for start, end in pairwise(cards)])


def _find_cards(shown: ShownPrices, heading: int, *, may_have_own_price: bool) -> Iterator[int]:
    """Yields the line of each card's first price. Stops at what only a product's page has."""
    priced = {price.line_number for price in shown.all if price.currencies and price.kind is AmountKind.PRICE}
    link, has_card = None, False
    for number, line in enumerate(shown.lines[heading:], heading):
        if line.looks(_APART | Looks.TITLE):
            continue
        if _recommends(line) or (is_buy_button(line) and not has_card):
            return
        if line.pieces[0].looks & Looks.LINK and is_text(line.text):
            link = number
        if number not in priced or _is_filter(line):
            continue
        may_be_own = may_have_own_price and not has_card
        if link is not None and number - link <= (LINES_TO_FIRST_PRICE if may_be_own else LINES_TO_PRICE):
            link, has_card = None, True
            yield number
        elif may_be_own:
            return


def _are_alike(cards: list[list[Line]]) -> bool:
    """Returns whether the cards are alike in length and headings, as those of one list are.

    On a product's own page, other products follow after a longer gap, or after a heading.
    """
    lengths = [len(lines) for lines in cards]
    have_heading = {any(line.looks(Looks.HEADING) and not line.looks(Looks.LINK) for line in lines) for lines in cards}
    return len(have_heading) == 1 and max(lengths) <= 2 * min(lengths) + EXTRA_LINES


def _is_filter(line: Line) -> bool:
    """Returns True for an option or a link such as “€10 to €20 (44)”."""
    return line.looks(Looks.CHOICE | Looks.BUTTON) or _NUMBER_OF_RESULTS.search(line.text) is not None


def _recommends(line: Line) -> bool:
    """Returns whether the line is a heading above recommended products.

    Only a heading counts: a list may be sorted by “Recommended”, or recommend a wine in a sentence.
    """
    return line.looks(Looks.HEADING) and shop_words.OTHER_PRODUCTS.search(fold(line.text)) is not None
