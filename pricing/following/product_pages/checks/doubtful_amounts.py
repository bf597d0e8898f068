"""Lets the markup settle what an amount on the page is, where its class or its words have only suggested it."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import replace
from decimal import Decimal

from pricing.following.product_pages.checks.members_and_codes import names_condition
from pricing.following.product_pages.checks.reductions import are_adjacent
from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.money.amount_text import NUMBER, amount_of
from pricing.text import fold


def confirm_prices(area: ProductArea, marked_up: Collection[Decimal | None]) -> ProductArea:
    """Returns the area in which the markup's amounts are prices, unless they clearly are something else."""
    unseen = {amount for amount in marked_up if not area.find(amount)}
    amounts = []
    for price in _join_cents(area.amounts, {amount for amount in unseen if amount and amount % 1}):
        if price.amount in unseen and (is_only_list_price(price, area) or _is_reduced_price(price, area)):
            caption = price.caption or clean_text(area.lines[price.line_number].text)
            amounts.append(replace(price, kind=AmountKind.PRICE, caption=caption))
        else:
            amounts.append(price)
    return replace(area, amounts=amounts)


def _join_cents(amounts: list[ShownPrice], unseen: set[Decimal]) -> list[ShownPrice]:
    """Takes “$24” for the markup's 24.99, and “99 €” for its cents: only a style sheet may join the two."""
    joined = []
    for price in amounts:
        has_cents = any(number["cents"] for number in NUMBER.finditer(price.caption) if _is_of(number, price))
        same_whole = [amount for amount in unseen if amount // 1 == price.amount and not has_cents]
        if len(same_whole) == 1:
            joined.append(_restate(price, same_whole[0]))
        elif has_cents or not (same_whole or any(amount % 1 * 100 == price.amount for amount in unseen)):
            joined.append(price)
    return joined


def _is_of(number: re.Match[str], price: ShownPrice) -> bool:
    return amount_of(number) == price.amount


def _restate(price: ShownPrice, amount: Decimal) -> ShownPrice:
    parts = {amount % 1 * 100: "", price.amount: str(amount)}
    caption = NUMBER.sub(lambda number: parts.get(amount_of(number), number[0]), price.caption)
    return replace(price, amount=amount, caption=clean_text(caption))


def is_only_list_price(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether only its class calls it a list price, and no lower price is there to replace it."""
    if price.looks & Looks.FORMER != Looks.LIST_PRICE:
        return False
    is_called_former = shop_words.FORMER_PRICE.search(fold(area.lines[price.line_number].text))
    return not is_called_former and not any(other.amount < price.amount for other in area.prices)


def _is_reduced_price(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether an amount that looked like a saving or a charge is a reduced price.

    Examples are “Save 25%: €36” and “€36 free delivery” beside a higher price.
    """
    has_higher = any(other.amount > price.amount and are_adjacent(other, price) for other in area.amounts)
    if price.kind is not AmountKind.OTHER or not has_higher:
        return False
    words = fold(price.caption)
    if shop_words.PER_UNIT.search(words) or shop_words.THIRTY_DAYS.search(
        fold(" ".join([*area.notes_above(price), words]))
    ):
        return False
    start = next((number.start() for number in NUMBER.finditer(words) if amount_of(number) == price.amount), None)
    if start is None:
        return False
    label = words[:start]
    return not any(map(str.isalpha, label)) or bool(shop_words.SAVING.search(label)) or names_condition(price, area)
