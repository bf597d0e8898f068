"""Checks the prices in a page's markup against those in the product's area. What visitors see wins, or nothing does."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal

from pricing import labels
from pricing.following.product_pages.checks.charges import is_charge
from pricing.following.product_pages.checks.members_and_codes import (
    MAX_LINES_APART,
    has_condition,
    is_for_members,
    is_other_size,
    names_condition,
)
from pricing.following.product_pages.checks.quantity_tiers import find_tiers
from pricing.following.product_pages.checks.reductions import are_adjacent, is_reduced, shows_percentage
from pricing.following.product_pages.checks.stock import is_buy_button
from pricing.following.product_pages.checks.terms import find_price_with_tax
from pricing.following.product_pages.product import UnreadablePageError, Variant
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice, ShownPrices
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea, whole_page
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words, without_amount
from pricing.names.listed import read_listing
from pricing.names.stated_terms import split_terms
from pricing.text import fold

MAX_CHANGE = 2  # an amount further from the markup's is more likely for something else
MAX_LABEL_WORDS = 5
MAX_UNKNOWN_WORDS = 2  # so few may mean “our price” in a language that we do not know


class _ContradictedError(Exception):
    """The page shows that the markup's price is wrong, but not which is right."""


def check_prices(variants: list[Variant], shown: ShownPrices, area: ProductArea) -> list[Variant]:
    """Returns the variants with what a buyer pays. Raises UnreadablePageError if no price is left.

    A variant whose price is in doubt stays, without a price: otherwise another size could be taken for it.
    """
    variants = _join_prices_of_one_offer(variants, area)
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


def _join_prices_of_one_offer(variants: list[Variant], area: ProductArea) -> list[Variant]:
    """Drops the variants that are only other prices of the same offer.

    Markup may have an offer for each quantity, for members, or for the former price.
    """
    if not _may_be_one_offer(variants):
        return variants
    amounts = {variant.price for variant in variants}
    by_quantity = [tier.amount for tier in find_tiers(area)]
    if amounts.issubset(by_quantity):
        return [replace(variants[0], price=by_quantity[0], range_end="", quantity=1)]
    if len(amounts) == 1 or any(variant.range_end for variant in variants):
        return variants
    unpaid = _find_unpaid(amounts, area)
    return [variant for variant in variants if variant.price not in unpaid] or variants


def _may_be_one_offer(variants: list[Variant]) -> bool:
    kinds = {(variant.name, variant.in_stock) for variant in variants}
    skus = {variant.sku for variant in variants if variant.sku}
    return len(kinds) == 1 and len(skus) <= 1


def _find_unpaid(amounts: set[Decimal | None], area: ProductArea) -> set[Decimal]:
    """Returns the amounts that the page shows as former prices, or as lower ones with a condition."""
    shown = [price for price in map(area.find, amounts) if price]
    conditional = [price for price in shown if has_condition(price, area)]
    for_everybody = [price for price in shown if price not in conditional]
    unpaid: set[Decimal] = set()
    for price in for_everybody:
        unpaid |= {other.amount for other in conditional if other.amount < price.amount}
        unpaid |= {other.amount for other in area.amounts if _is_former_of(other, price, area)}
    return unpaid


def _is_former_of(other: ShownPrice, price: ShownPrice, area: ProductArea) -> bool:
    if other.kind is AmountKind.FORMER:
        return other.amount > price.amount and are_adjacent(other, price) and not area.find(other.amount)
    has_own_terms = is_other_size(other, price) or split_terms(other.caption)[0].tax
    return not has_own_terms and is_reduced(price, other, area)


def _find_paid_price(
    variant: Variant, marked_up: set[Decimal], shown: ShownPrices, area: ProductArea
) -> Decimal | None:
    if (amount := variant.price) is None:
        return None
    others = [price for price in area.prices if price.amount not in marked_up and not is_charge(price, area)]
    if own := area.find(amount):
        return _add_tax(variant, own, others, area) or _check_conditions(own, others, area)
    if area.find(amount, AmountKind.FORMER):
        return _find_reduced(amount, marked_up, area)
    if shown.is_former(amount):
        return _find_reduced(amount, marked_up, whole_page(shown))
    if not area.prices and _is_shown_only_for_members(amount, shown):
        raise _ContradictedError
    return _check_unseen(amount, marked_up, others, area)


def _add_tax(variant: Variant, own: ShownPrice, others: list[ShownPrice], area: ProductArea) -> Decimal | None:
    """Returns the price with tax, if the page shows it beside the markup's."""
    with_tax = find_price_with_tax(own, area)
    if with_tax is None or with_tax not in others or _is_former_of(with_tax, own, area):
        return None
    if read_listing(variant.name, terms=own.caption).basis:  # “In Bond” is meant to be without tax
        return None
    if has_condition(own, area) and not _is_ordinary(with_tax, area):
        raise _ContradictedError
    return with_tax.amount


def _is_shown_only_for_members(amount: Decimal, shown: ShownPrices) -> bool:
    places = [price for price in shown.current(amount) if price.kind is AmountKind.PRICE]
    return bool(places) and all(map(is_for_members, places))


def _check_unseen(amount: Decimal, marked_up: set[Decimal], others: list[ShownPrice], area: ProductArea) -> Decimal:
    """Returns the price to use when the page does not show the markup's price.

    The markup's counts unless the product clearly has another. Raises _ContradictedError if that leaves a doubt.
    """
    near = [price for price in others if _is_near(price.amount, amount) and not has_condition(price, area)]
    if chosen := [price for price in area.amounts if price.amount in marked_up - {amount}]:
        # Pages often show only the chosen variant.
        rivals = [price for price in near if not any(_is_former_of(price, each, area) for each in chosen)]
        if any(_nearest(price.amount, marked_up) == amount and _names_only_price(price, area) for price in rivals):
            raise _ContradictedError
        return amount
    own = [price for price in others if _is_clearly_own(price, area, is_near=price in near)]
    if not own:
        return amount
    is_only = len(marked_up) == 1 and len({price.amount for price in near}) == 1
    if is_only and near[0] in own and _names_only_price(near[0], area):
        return near[0].amount
    raise _ContradictedError


def _is_clearly_own(price: ShownPrice, area: ProductArea, *, is_near: bool) -> bool:
    """Returns whether an amount is the product's price, and not that of an extra or of another product."""
    if any(number < price.line_number and is_buy_button(line) for number, line in area.lines.items()):
        return False
    is_first = price is area.prices[0]
    if _names_only_price(price, area):
        return is_first or is_near
    unknown_words = remove_known_words(without_amount(price.caption, price.amount)).split()
    return is_first and is_near and 0 < len(unknown_words) <= MAX_UNKNOWN_WORDS


def _check_conditions(own: ShownPrice, others: list[ShownPrice], area: ProductArea) -> Decimal:
    """Returns the price to use when the page shows the markup's price.

    The markup's counts unless it has a condition, or the page leads with a lower one. Raises _ContradictedError if that
    leaves a doubt.
    """
    tiers = find_tiers(area)
    if tiers and tiers[0].amount == own.amount and not is_for_members(own):
        return own.amount
    beside = [price for price in others if abs(price.line_number - own.line_number) <= MAX_LINES_APART]
    near = [price for price in beside if _is_near(price.amount, own.amount) and not is_other_size(price, own)]
    ordinary = [price for price in near if _is_ordinary(price, area)]
    if has_condition(own, area):
        higher = {price.amount for price in ordinary if price.amount > own.amount}
        if len(higher) == 1 and names_condition(own, area):
            return higher.pop()
        raise _ContradictedError
    first = area.prices[0] if area.prices else own
    if first in ordinary and first.amount < own.amount and not find_price_with_tax(first, area):
        raise _ContradictedError  # a style sheet may strike out the markup's price
    return own.amount


def _find_reduced(amount: Decimal, marked_up: set[Decimal], area: ProductArea) -> Decimal:
    """Returns the price next to a former one, unless it could be the saving, has a condition, or there are two."""
    former = area.find(amount, AmountKind.FORMER)
    if former is None:  # it is another product's
        return amount
    beside = [price for price in area.amounts if price.kind is AmountKind.PRICE and are_adjacent(price, former)]
    confirmed = [price for price in beside if shows_percentage(price, former, area)]
    lower = confirmed or [price for price in beside if amount / 2 <= price.amount < amount]
    reduced = {price.amount for price in lower if not (has_condition(price, area) or is_charge(price, area))}
    if len(reduced) != 1:
        raise _ContradictedError
    # Another variant may be reduced from what this one still costs.
    return amount if reduced <= marked_up else reduced.pop()


def _is_near(amount: Decimal, other: Decimal) -> bool:
    return max(amount, other) < min(amount, other) * MAX_CHANGE


def _nearest(amount: Decimal, amounts: set[Decimal]) -> Decimal:
    return min(amounts, key=lambda other: abs(other - amount))


def _is_ordinary(price: ShownPrice, area: ProductArea) -> bool:
    return _names_only_price(price, area) and not has_condition(price, area)


def _names_only_price(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether nothing says that an amount is for something other than the product."""
    if not price.caption or price.looks & Looks.BUTTON:
        return False
    labels_above = [note for note in area.notes_above(price) if len(note.split()) <= MAX_LABEL_WORDS]
    if any(shop_words.OTHER_AMOUNT.search(fold(label)) for label in labels_above):
        return False
    return not remove_known_words(without_amount(price.caption, price.amount))
