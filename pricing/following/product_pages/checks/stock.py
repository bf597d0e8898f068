"""Reads whether a page says that its product has sold out, whatever the markup says.

A disabled button alone does not say so: many shops enable theirs with a script.
"""

from __future__ import annotations

import re
from dataclasses import replace

from selectolax.lexbor import LexborHTMLParser

from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.visible.amounts import ShownPrices
from pricing.following.product_pages.visible.lines import Line, Looks
from pricing.following.product_pages.visible.product_area import LINES_ABOVE_HEADING, ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.text import fold

MAX_NOTICE_WORDS = 8
MAX_NOTICE_LENGTH = 200  # of a sentence that may say so too
_END_OF_CLAUSE = re.compile(r"[.,;!|·•(]|\s[-–—]\s")
_SOLD_OUT_STATUS = re.compile(
    rf"{shop_words.STOCK_LABEL.pattern}\W+(?:en )?{shop_words.SOLD_OUT.pattern}(?: de stock)?\W*"
)
_ZERO_COUNT = re.compile(r"^0 |: ?0$")  # “0 Units in Stock”, “In stock: 0”
_MAGENTO_SOLD_OUT = ".product-info-main .product-info-stock-sku > .stock.unavailable"  # its markup does not say so


def check_stock(
    variants: list[Variant], page: LexborHTMLParser, shown: ShownPrices, area: ProductArea
) -> list[Variant]:
    """Marks a variant as out of stock if the page says that it is sold out.

    Among several variants, the page speaks of the one whose price it shows first.
    """
    if len(variants) == 1:
        if page.css_first(_MAGENTO_SOLD_OUT) or says_sold_out(shown, area):
            return [replace(variants[0], in_stock=False)]
    elif area.prices and says_sold_out(shown, area):
        chosen = [variant for variant in variants if variant.price == area.prices[0].amount]
        return [replace(variant, in_stock=False) if [variant] == chosen else variant for variant in variants]
    return variants


def says_sold_out(shown: ShownPrices, area: ProductArea) -> bool:
    """Returns whether the page shows a notice that the product is sold out.

    Themes hide such a notice by style sheets that we do not read, so a button that works outweighs it. A labelled
    status outweighs the button, which some shops never remove.
    """
    lines = [line for line in area.lines.values() if not line.looks(Looks.CHOICE | Looks.LINK | Looks.TITLE)]
    if _has_sold_out_status(lines) and not _says_in_stock(area):
        return True
    notices = [line for line in lines if _is_notice(line)]
    if not notices or any(map(_can_buy, lines)):
        return False
    if any(line.looks(Looks.BUTTON) for line in notices):
        return True
    own_lines = (line for line in shown.lines if not line.looks(Looks.OTHER_PRODUCTS | Looks.MARGIN))
    return not (_says_in_stock(area) or any(map(_can_buy, own_lines)))


def _has_sold_out_status(lines: list[Line]) -> bool:
    """Returns whether a line says just “Availability: Out of stock”, and no other with such a label differs."""
    texts = [fold(line.text) for line in lines]
    statuses = [text for text in texts if shop_words.STOCK_LABEL.match(text)]
    return bool(statuses) and all(map(_SOLD_OUT_STATUS.fullmatch, statuses))


def list_notices(shown: ShownPrices, area: ProductArea) -> tuple[str, ...]:
    """Returns each mention of selling out near the product, or on a badge above its heading."""
    heading = min(area.lines, default=0)
    lines = [*shown.lines[max(heading - LINES_ABOVE_HEADING, 0) : heading], *area.lines.values()]
    elsewhere = Looks.CHOICE | Looks.LINK | Looks.HIDDEN | Looks.MARGIN
    texts = (line.text for line in lines if not line.looks(elsewhere) and len(line.text) <= MAX_NOTICE_LENGTH)
    return tuple(notice for text in texts for notice in _find_notices(text))


def _find_notices(text: str) -> list[str]:
    """Returns the words that can mean that the bottle has gone: not “almost sold out” or “pickup unavailable”."""
    notices = []
    for clause in map(fold, _END_OF_CLAUSE.split(text)):
        if shop_words.BY_POST.search(clause) or not shop_words.SERVICE.search(clause):
            notices += shop_words.SOLD_OUT.findall(shop_words.NOT_YET_SOLD_OUT.sub("", clause))
    return notices


def _is_notice(line: Line) -> bool:
    return len(line.text.split()) <= MAX_NOTICE_WORDS and bool(_find_notices(line.text))


def is_buy_button(line: Line) -> bool:
    return line.looks(Looks.BUTTON) and (line.looks(Looks.BUYS) or _says(line, shop_words.BUY))


def _can_buy(line: Line) -> bool:
    if not is_buy_button(line) or line.looks(Looks.DISABLED):
        return False
    return _says(line, shop_words.BUY) or not _says(line, shop_words.SOLD_OUT)


def _says_in_stock(area: ProductArea) -> bool:
    lines = (line for line in area.lines.values() if not _ZERO_COUNT.search(line.text))
    return any(_says(line, shop_words.IN_STOCK) and not _says(line, shop_words.SOLD_OUT) for line in lines)


def _says(line: Line, words: re.Pattern[str]) -> bool:
    return len(line.text.split()) <= MAX_NOTICE_WORDS and words.search(fold(line.text)) is not None
