"""Checks the prices in a page's markup against those in the product's area. What visitors see wins, or nothing does."""

from __future__ import annotations

import re
from dataclasses import replace
from decimal import Decimal

from pricing import labels
from pricing.following.product_pages import shop_words
from pricing.following.product_pages.captions import remove_known_words, shown_packing, without_amount
from pricing.following.product_pages.lines import Looks
from pricing.following.product_pages.product import UnreadablePageError, Variant
from pricing.following.product_pages.product_area import ProductArea
from pricing.following.product_pages.shown import AmountKind, ShownPrice, ShownPrices
from pricing.following.product_pages.shown_terms import find_price_with_tax
from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError
from pricing.names.listed import read_listing
from pricing.text import fold

MAX_CHANGE = 2  # an amount further from the markup's is more likely for something else
MAX_LINES_APART = 5  # of two prices for one product
MAX_LINES_TO_REDUCED = 2  # “−20%” may be between a former price and the new one
MAX_LABEL_WORDS = 5
# A number of bottles, in any language: not a size, a share or a part of a date.
_COUNT = re.compile(r"(?<![0-9.,/])(?:[2-6]|12|18|24|36)(?![0-9]|[.,/][0-9]| ?(?:%|[cm]?l\b|lit))")


class _ContradictedError(Exception):
    """The page shows that the markup's price is wrong, but not which is right."""


def check_prices(variants: list[Variant], shown: ShownPrices, area: ProductArea) -> list[Variant]:
    """Returns the variants with what a buyer pays. Raises UnreadablePageError if no price is left.

    A variant whose price is in doubt stays, without a price: otherwise another size could be taken for it.
    """
    marked_up = {variant.price for variant in variants if variant.price}
    checked = []
    for variant in variants:
        try:
            price = _find_paid_price(variant, marked_up, shown, area)
            # What the markup says about tax is for its own price.
            checked.append(variant if price == variant.price else replace(variant, price=price, shown_as=""))
        except _ContradictedError:
            checked.append(replace(variant, price=None))
    if marked_up and not any(variant.price for variant in checked):
        is_former = all(map(shown.is_former, marked_up))
        raise UnreadablePageError(labels.ONLY_LIST_PRICE if is_former else labels.PRICE_CONTRADICTED)
    return checked


def _find_paid_price(
    variant: Variant, marked_up: set[Decimal], shown: ShownPrices, area: ProductArea
) -> Decimal | None:
    if (amount := variant.price) is None:
        return None
    others = [price for price in area.prices if price.amount not in marked_up]
    if own := area.find(amount):
        with_tax = find_price_with_tax(own, area)
        # A variant such as “In Bond” is meant to be without tax.
        if with_tax and with_tax in others and not read_listing(variant.name, terms=own.caption).basis:
            return with_tax.amount
        return _check_conditions(own, others, area)
    if shown.is_former(amount) or area.find(amount, AmountKind.FORMER):
        return _find_reduced(amount, marked_up, shown)

    near = [price for price in others if _is_near(price.amount, amount) and not _has_condition(price, area)]
    shows_other_variant = any(price.amount in marked_up - {amount} for price in area.amounts)
    if shows_other_variant:  # pages often show only the chosen one
        if any(_nearest(price.amount, marked_up) == amount and _names_only_price(price, area) for price in near):
            raise _ContradictedError
        return amount
    stated = [price for price in others if _names_only_price(price, area)]
    if not (near or stated):
        return amount
    if len(marked_up) == 1 and len({price.amount for price in near}) == 1 and near[0] in stated:
        return near[0].amount
    raise _ContradictedError


def _check_conditions(own: ShownPrice, others: list[ShownPrice], area: ProductArea) -> Decimal:
    """The page shows the markup's price, but may show beside it what anybody pays for one bottle."""
    beside = [price for price in others if abs(price.line_number - own.line_number) <= MAX_LINES_APART]
    near = [price for price in beside if _is_near(price.amount, own.amount) and not _is_other_size(price, own)]
    higher = [price for price in near if price.amount > own.amount]
    if shop_words.CONDITION.search(fold(own.caption)) or (higher and _has_condition(own, area)):
        ordinary = {price.amount for price in higher if _is_ordinary(price, area)}
        if len(ordinary) == 1 and _is_condition(without_amount(own.caption, own.amount)):
            return ordinary.pop()
        raise _ContradictedError
    first = area.prices[0] if area.prices else own
    follows_ordinary = first in near and _is_ordinary(first, area) and not find_price_with_tax(first, area)
    # A style sheet may strike out the markup's price, or words that we do not know may set a condition.
    if follows_ordinary and (first.amount < own.amount or remove_known_words(without_amount(own.caption, own.amount))):
        raise _ContradictedError
    return own.amount


def _is_other_size(price: ShownPrice, own: ShownPrice) -> bool:
    try:
        packing, own_packing = shown_packing(price.caption), shown_packing(own.caption)
    except UnclearSizeError:
        return False
    return packing is not None and packing.size_ml != (own_packing.size_ml if own_packing else BOTTLE_ML)


def _find_reduced(amount: Decimal, marked_up: set[Decimal], shown: ShownPrices) -> Decimal:
    """Returns the price next to a former one, unless it could be the saving or there are two."""
    former = next(price for price in shown.all if price.amount == amount and price.kind is AmountKind.FORMER)
    beside = [price for price in shown.all if abs(price.line_number - former.line_number) <= MAX_LINES_TO_REDUCED]
    lower = {price.amount for price in beside if price.kind is AmountKind.PRICE and amount / 2 <= price.amount < amount}
    if len(lower) != 1 or lower <= marked_up:
        raise _ContradictedError
    return lower.pop()


def _is_near(amount: Decimal, other: Decimal) -> bool:
    return max(amount, other) < min(amount, other) * MAX_CHANGE


def _nearest(amount: Decimal, amounts: set[Decimal]) -> Decimal:
    return min(amounts, key=lambda other: abs(other - amount))


def _is_ordinary(price: ShownPrice, area: ProductArea) -> bool:
    return _names_only_price(price, area) and not _has_condition(price, area)


def _names_only_price(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether nothing says that an amount is for something other than the product."""
    if not price.caption or price.looks & Looks.BUTTON:
        return False
    labels_above = [note for note in area.notes_above(price) if len(note.split()) <= MAX_LABEL_WORDS]
    if any(shop_words.OTHER_AMOUNT.search(fold(label)) for label in labels_above):
        return False
    return not remove_known_words(without_amount(price.caption, price.amount))


def _has_condition(price: ShownPrice, area: ProductArea) -> bool:
    """An amount without words of its own has them in the line above or below."""
    words = without_amount(price.caption, price.amount)
    if any(map(str.isalpha, words)):
        return _is_condition(words)
    notes = [*area.notes_above(price), *area.notes_below(price)[:1]]
    return any(_is_condition(note) and not shop_words.ANOTHER_OFFER.search(fold(note)) for note in notes)


def _is_condition(words: str) -> bool:
    return bool(shop_words.CONDITION.search(fold(words)) or (_COUNT.search(words) and any(map(str.isalpha, words))))
