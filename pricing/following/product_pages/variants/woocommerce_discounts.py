"""Reads a plugin's discount in `price_html`. Pure.

A discount plugin leaves the shop's own price in all other fields. It only strikes that out, and displays a lower one:

    <del>£40.00</del> <ins>£34.00</ins>

On top of WooCommerce's own sale, some plugins strike out the sale price, and others the regular one.
"""

from __future__ import annotations

import re
from decimal import Decimal
from itertools import pairwise

from pricing.following.product_pages.checks.members_and_codes import MAX_REDUCTION, has_condition
from pricing.following.product_pages.checks.reductions import PERCENTAGE
from pricing.following.product_pages.variants.woocommerce_price_html import list_prices, list_struck, read_area
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice
from pricing.following.product_pages.visible.product_area import MAX_HTML_LENGTH, ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words, shown_packing, without_amount
from pricing.money.amount_text import NUMBER, amount_of
from pricing.money.currency_marks import currencies_of
from pricing.money.tax_rates import round_to_cent
from pricing.names.bottle_sizes import UnclearSizeError
from pricing.text import fold

# The shop's words after each of its prices, such as “ex VAT (£48.00 inc VAT)”.
_SUFFIX = re.compile(r'<small class="woocommerce-price-suffix\b.*?</small>', re.DOTALL)


def find_listed_discount(own: Decimal, regular: Decimal, currency: str, price_html: str) -> Decimal | None:
    """Returns the lower price that replaces `own` in a list or a page's form. It has the VAT of `price_html`."""
    area = _read_without_suffix(price_html)
    if {round_to_cent(own), round_to_cent(regular)}.isdisjoint(list_struck(area)):
        return None
    price = _find_only_price(currency, price_html)
    if price and own / MAX_REDUCTION < price < round_to_cent(own):  # a lower one is rather for a bottle of a case
        return price
    return None


def _find_only_price(currency: str, price_html: str) -> Decimal | None:
    """Returns the current amount, if there is only one, and a single bottle costs that without a condition."""
    area = _read_without_suffix(price_html)
    amounts = {shown.amount for shown in area.amounts if shown.kind is AmountKind.PRICE}
    prices = list_prices(area, currency)
    if len(amounts) != 1 or not prices:
        return None
    if not (_comes_first(prices[0].amount, price_html) or _stands_bare(prices[0].amount, area, currency)):
        return None
    for price in prices:
        is_labelled = _has_unknown_label(price) and not _has_only_two_amounts(price_html, currency)
        if is_labelled or has_condition(price, area) or _is_for_several(price):
            return None
    return prices[0].amount


def _comes_first(amount: Decimal, price_html: str) -> bool:
    """Returns whether an amount is the first of all, or is marked as the new price. A later one may be a saving."""
    _, mark, rest = price_html.partition("<ins")
    return any(_find_first_amount(part) == amount for part in (price_html, mark + rest))


def _stands_bare(amount: Decimal, area: ProductArea, currency: str) -> bool:
    """Returns whether only currency signs are between an amount and the number before it. A saving has more."""
    text = _join_lines(area)
    for before, number in pairwise(NUMBER.finditer(text)):
        if amount_of(number) == amount:
            between = text[before.end() : number.start()]
            return all(currency in currencies_of(sign) for sign in between.split())
    return False


def _find_first_amount(price_html: str) -> Decimal | None:
    """Returns the first amount that is not struck out. A badge such as “Save £6.00” does not count."""
    for shown in _read_without_suffix(price_html).amounts:
        words = fold(_read_words_before(shown) or "")
        is_badge = shown.kind is AmountKind.OTHER and shop_words.SAVING.search(words)
        if shown.kind is not AmountKind.FORMER and not is_badge:
            return shown.amount
    return None


def _read_words_before(price: ShownPrice) -> str | None:
    """Returns None for an amount in a long sentence."""
    number = next((each for each in NUMBER.finditer(price.caption) if amount_of(each) == price.amount), None)
    if number is None:
        return None
    return without_amount(price.caption[: number.end()], price.amount)


def _has_unknown_label(price: ShownPrice) -> bool:
    """Returns whether a word before the amount may limit it, as “from” does in any language."""
    words = _read_words_before(price)
    if words is None:
        return True
    label = remove_known_words(PERCENTAGE.sub("", words))
    return bool(shop_words.SALE_LABEL.sub("", label).strip())


def _has_only_two_amounts(price_html: str, currency: str) -> bool:
    """Returns whether nothing is displayed but an old amount and one in `<ins>`, with the shop's own sign.

    The reader of pages takes a sign such as the rand's “R” for a word, and then misses the conditions of its amounts.
    """
    words, number_count = NUMBER.subn(" ", _join_lines(read_area(price_html)))
    has_only_signs = all(word.isalpha() and currency in currencies_of(word) for word in words.split())
    return has_only_signs and number_count == 2 and "<ins" in price_html


def _is_for_several(price: ShownPrice) -> bool:
    try:
        packing = shown_packing(without_amount(price.caption, price.amount))
    except UnclearSizeError:
        return True
    return packing is not None and packing.pack > 1


def _join_lines(area: ProductArea) -> str:
    return "\n".join(line.text for line in area.lines.values())


def _read_without_suffix(price_html: str) -> ProductArea:
    return read_area(_SUFFIX.sub("", price_html[:MAX_HTML_LENGTH]))
