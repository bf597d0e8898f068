"""Reads a plugin's discount in `price_html`. Pure.

A discount plugin leaves the shop's own price in all other fields. It only strikes that out, and displays a lower one:

    <del>£40.00</del> <ins>£34.00</ins>

On top of WooCommerce's own sale, some plugins strike out the sale price, and others the regular one.
"""

from __future__ import annotations

import operator
import re
from decimal import Decimal
from itertools import pairwise

from pricing.following.product_pages.checks.members_and_codes import MAX_REDUCTION, has_condition
from pricing.following.product_pages.checks.reductions import PERCENTAGE
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice
from pricing.following.product_pages.visible.product_area import MAX_HTML_LENGTH, ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words, shown_packing, without_amount
from pricing.following.shops.woocommerce.price_html import list_prices, list_struck, read_area
from pricing.money import CENT
from pricing.money.amount_text import NUMBER, amount_of
from pricing.money.currency_marks import currencies_of
from pricing.money.tax_rates import TAX_RATES, differ_by_tax_rate, may_differ_by_tax, round_to_cent
from pricing.names.bottle_sizes import UnclearSizeError
from pricing.text import fold

MIN_DISCOUNT = Decimal("0.005")  # of a price. A smaller difference comes from rounding
ROUNDING_STEPS = (Decimal(1), Decimal("0.05"))  # to which shops round the prices that they display
# The shop's words after each of its prices, such as “ex VAT (£48.00 inc VAT)”.
_SUFFIX = re.compile(r'<small class="woocommerce-price-suffix\b.*?</small>', re.DOTALL)
_RECOMMENDED = re.compile(r"\b(?:rrp|m?srp|uvp|pvp|recommended|conseillé|adviesprijs|listino)\b", re.IGNORECASE)


def find_listed_discount(own: Decimal, regular: Decimal, currency: str, price_html: str) -> Decimal | None:
    """Returns the lower price that replaces `own` in a shop's list, whose fields have the same VAT as `price_html`."""
    area = _read_without_suffix(price_html)
    if {round_to_cent(own), round_to_cent(regular)}.isdisjoint(list_struck(area)):
        return None
    price = find_only_price(currency, price_html)
    if price and own / MAX_REDUCTION < price < round_to_cent(own):  # a lower one is rather for a bottle of a case
        return price
    return None


def find_struck_price(entered: Decimal, regular: Decimal, currency: str, price_html: str) -> Decimal | None:
    """Returns the shop's own price with the VAT that a webhook displays, if a lower price replaces it."""
    area = _read_without_suffix(price_html)
    struck, prices = list_struck(area), list_prices(area, currency)
    if not (struck and prices):
        return None
    current = prices[0].amount
    if entered < regular and _are_displayed_alike([(regular, struck[0]), (entered, current)]):
        return None  # WooCommerce's own sale

    # The struck amount is the regular price, or the entered one. Or it is a recommended price beside the shop's own.
    readings = [(regular, struck[0]), (entered, struck[0]), (entered, current)]
    if _RECOMMENDED.search(price_html):
        readings.reverse()
    own = round_to_cent(entered * _choose_tax_factor(readings))
    return own if own - current > max(CENT, own * MIN_DISCOUNT) else None


def _are_displayed_alike(pairs: list[tuple[Decimal, Decimal]]) -> bool:
    """Returns whether one rate of VAT, or none, and a shop's rounding turn each entered amount into the displayed."""
    tolerance = _find_rounding_step([displayed for _, displayed in pairs]) / 2
    for rate in (0, *TAX_RATES):
        factor = 1 + Decimal(rate) / 100
        if all(abs(entered * factor - displayed) <= tolerance for entered, displayed in pairs):
            return True
    return False


def _find_rounding_step(amounts: list[Decimal]) -> Decimal:
    """Returns the largest step to which a shop may have rounded these amounts."""
    for step in ROUNDING_STEPS:
        if all(amount % step == 0 for amount in amounts):
            return step
    return CENT


def _choose_tax_factor(readings: list[tuple[Decimal, Decimal]]) -> Decimal:
    """Returns the factor from an entered to a displayed amount, in the first reading that VAT explains best."""
    for fits in (operator.eq, differ_by_tax_rate, may_differ_by_tax):
        for entered, displayed in readings:
            if fits(entered, displayed):
                return displayed / entered
    return Decimal(1)


def find_only_price(currency: str, price_html: str) -> Decimal | None:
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
