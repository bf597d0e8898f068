"""Tells a list of products, such as a category, from the page of one product, if neither has markup."""

from __future__ import annotations

from pricing.following.product_pages import shop_words
from pricing.following.product_pages.lines import Line, Looks
from pricing.following.product_pages.product_area import ProductArea
from pricing.following.product_pages.shown import AmountKind, ShownPrices
from pricing.following.product_pages.shown_stock import is_buy_button
from pricing.text import fold

LISTED_PRODUCTS = 3  # so many in a row make a list
LINES_TO_LINK = 3  # from the name of a listed product to its price
LINES_OF_CARD = 12  # the same, where we have another reason to expect a list
_APART = Looks.HIDDEN | Looks.MARGIN


def begins_with_list(shown: ShownPrices, area: ProductArea) -> bool:
    """Returns whether the first prices below the heading each come with a link, or a linked heading, of their own."""
    return _has_links_at_prices(shown, area) or _has_linked_headings(shown, area)


def has_only_listed_prices(shown: ShownPrices, area: ProductArea) -> bool:
    """For a page without a product's name or price: returns whether it lists products, and does not recommend them."""
    priced = _find_priced_lines(shown)
    names, name, distance = set[str](), "", 0
    for number, line in _list_lines_below(shown, area):
        if not names and (_recommends(line) or (is_buy_button(line) and not name)):
            return False
        distance += 1
        if line.pieces[0].looks & Looks.LINK and number not in priced:
            name, distance = f"{name} {line.text}" if distance <= LINES_OF_CARD else line.text, 0
        if number in priced and (line.looks(Looks.LINK) or (name and distance <= LINES_OF_CARD)):
            names.add(name or line.text)
            name = ""
    return len(names) >= LISTED_PRODUCTS


def _has_links_at_prices(shown: ShownPrices, area: ProductArea) -> bool:
    names = set()
    for number in sorted(_find_priced_lines(shown) & area.lines.keys())[:LISTED_PRODUCTS]:
        lines = [area.lines[near] for near in range(number - LINES_TO_LINK, number + 1) if near in area.lines]
        names.add(" ".join(line.text for line in lines if line.looks(Looks.LINK)))
    return len(names - {""}) == LISTED_PRODUCTS


def _has_linked_headings(shown: ShownPrices, area: ProductArea) -> bool:
    """A product's own price comes before any linked heading, and recommendations have a plain heading above them."""
    priced = _find_priced_lines(shown)
    names, name = set[str](), ""
    for number, line in _list_lines_below(shown, area):
        if line.looks(Looks.HEADING) and line.looks(Looks.LINK):
            name = line.text
        elif number in priced and name:
            names.add(name)
        elif number in priced or _recommends(line) or (name and line.looks(Looks.HEADING)):
            break
    return len(names) >= LISTED_PRODUCTS


def _find_priced_lines(shown: ShownPrices) -> set[int]:
    return {price.line_number for price in shown.all if price.currencies and price.kind is AmountKind.PRICE}


def _list_lines_below(shown: ShownPrices, area: ProductArea) -> list[tuple[int, Line]]:
    """Returns the lines from the heading to the end of the page, or all if it has no heading."""
    heading = min(area.lines, default=0)
    return [(number, line) for number, line in enumerate(shown.lines) if number >= heading and not line.looks(_APART)]


def _recommends(line: Line) -> bool:
    is_label = not line.looks(Looks.LINK | Looks.CHOICE | Looks.BUTTON)  # a list may be sorted by “Recommended”
    return is_label and shop_words.OTHER_PRODUCTS.search(fold(line.text)) is not None
