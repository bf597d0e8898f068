"""Recognises a row of a price list that has only got another ID, or more or fewer of its cells into its name. Pure.

Neither makes it another product. If a list repeats an ID, its first row has it. An ID that we have made changes with
the columns that we use. A name gains a grape when a merchant fills that column, or when we learn to read it.

A new tier or sweetness, such as “Auslese”, does make another wine. A reworded row without an ID is matched by its name,
or takes the wine of the row that it replaces at the same price in a complete list. If only its price tells it from
another row, it gets the wine with the nearest price. If a grape shows that two shops' listings of one wine are two
wines, the shop that listed it first keeps the wine.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import replace
from decimal import Decimal
from functools import cached_property
from typing import NamedTuple

from pricing.names.likeness import USUAL_SWEETNESS, contradict
from pricing.names.matching import MAX_PRICE_FACTOR, Description, KnownWine, SoughtWine, price_factor
from pricing.names.vocabulary import spell_words
from pricing.names.wine_names import WineName, Words

DERIVED_ID_PREFIX = "row/"  # of an ID that we have made from the cells of a row
MIN_PRICE_FACTOR_OF_SIZES = 1.3  # between two sizes of one wine


class RowName(NamedTuple):
    """A row's name without its cells for brand, appellation, grapes and style, and those cells."""

    short: str
    details: str


class AliasSource(NamedTuple):
    """The listing that gave a wine an alias."""

    merchant_id: str
    source_id: str


class Alias(NamedTuple):
    source: AliasSource
    description: Description


class ListedRow:
    """Compares a row with what a wine remembers. Its methods take the aliases of one wine, the oldest first."""

    def __init__(self, name: RowName, product: SoughtWine, merchant_id: str) -> None:
        self._name, self._product, self._merchant_id = name, product, merchant_id
        self._full = product.description

    @cached_property
    def short(self) -> Description:
        is_complete = self._name.short == self._full.title
        return self._full if is_complete else replace(self._full, title=self._name.short)

    def may_have_given(self, old: Description) -> bool:
        """Returns whether the same cells, read otherwise, give that description. Ignores vintage and size."""
        new = self._full
        if (new.producer, new.gtin, new.lwin) != (old.producer, old.gtin, old.lwin):
            return False
        words = _words(self._name.short)
        if not words <= _words(old.title) <= words | _words(self._name.details):
            return False
        is_contradicted = contradict(new.name, old.name) and contradict(self.short.name, old.name)
        return _find_style(new.name) == _find_style(old.name) and not is_contradicted

    def is_remembered(self, aliases: Sequence[Alias], *, exactly: bool) -> bool:
        """Returns whether the merchant has listed this row as the wine, under an ID that may have changed since."""
        own = [alias for alias in aliases if alias.source.merchant_id == self._merchant_id]
        fitting = [old for source, old in own if self._may_have_had(source.source_id) and self.may_have_given(old)]
        if exactly:
            return any(_words(old.title) == _words(self._full.title) for old in fitting)
        longer = (old for _, old in own if any(_words(each.title) < _words(old.title) for each in fitting))
        return bool(fitting) and all(map(self.may_have_given, longer))  # or another row has completed the name

    def is_misplaced(self, wine: KnownWine, aliases: Sequence[Alias]) -> bool:
        """Returns whether the row's grape shows that it is not the wine, which was matched without that grape."""
        if self._has_other_grape(wine.descriptions[0]):
            return True
        earlier = self._find_earlier_merchants(aliases)
        return any(
            self._has_other_grape(old) or (source.merchant_id in earlier and self._has_other_colour(old))
            for source, old in aliases
            if source.merchant_id in (self._merchant_id, *earlier)
        )

    def find_misplaced_others(self, aliases: Sequence[Alias]) -> list[Alias]:
        """Returns the aliases with another grape. Call it for a row that is not misplaced itself."""
        return [alias for alias in aliases if alias.source.merchant_id and self._has_other_grape(alias.description)]

    def may_be_other_lot_than(self, wine: KnownWine) -> bool:
        factor = price_factor(self._product, wine.prices)
        return is_derived(self._product.source_id) and (factor or 1) > MAX_PRICE_FACTOR

    def choose_by_price(self, wines: Iterable[KnownWine]) -> KnownWine | None:
        """Returns the wine with the nearest price, or the first of equally near ones.

        Only their prices tell equal rows apart.
        """
        return min(wines, key=lambda wine: price_factor(self._product, wine.prices) or math.inf, default=None)

    def _may_have_had(self, source_id: str) -> bool:
        own_id = self._product.source_id
        return source_id == own_id or is_derived(source_id) or is_derived(own_id)

    def _find_earlier_merchants(self, aliases: Sequence[Alias]) -> list[str]:
        merchants = list(dict.fromkeys([*(source.merchant_id for source, _ in aliases), self._merchant_id]))
        return merchants[: merchants.index(self._merchant_id)]

    def _has_other_grape(self, other: Description) -> bool:
        """Returns whether the grapes in the row's cells contradict the description.

        A list may name only the main grape of a blend, so one shared grape is enough to agree.
        """
        is_from_cell = self._full.name.grapes != self.short.name.grapes
        return is_from_cell and bool(other.name.grapes) and self._full.name.grapes.isdisjoint(other.name.grapes)

    def _has_other_colour(self, other: Description) -> bool:
        """Returns whether the row's cells imply a colour that contradicts the description.

        A Sancerre is taken for white until it is called Pinot Noir.
        """
        colour = self._full.name.colour
        return colour != self.short.name.colour and other.name.colour not in ("", colour)


def is_derived(source_id: str) -> bool:
    return source_id.startswith(DERIVED_ID_PREFIX)


def may_be_other_lot(source_id: str, price: Decimal | None, old_price: Decimal | None) -> bool:
    """Returns whether a listing's ID may now belong to another row with the same cells.

    Equal rows without IDs are numbered in their order, so a very different price may be that of another row.
    """
    if not (price and is_derived(source_id)):
        return False
    return old_price is None or max(price / old_price, old_price / price) > MAX_PRICE_FACTOR


def may_be_other_size(source_id: str, price: Decimal | None, old_price: Decimal) -> bool:
    """Returns whether a listing with a new size may be another row now, rather than the same one read better.

    The ID of a row may lack the size in its column for the pack, so a bottle can take that of the magnum below it.
    """
    if not (price and is_derived(source_id)):
        return False
    return max(price / old_price, old_price / price) > MIN_PRICE_FACTOR_OF_SIZES


def _words(text: str) -> set[str]:
    return set(spell_words(text))


def _find_style(name: WineName) -> Words:
    """Returns a name's words for its quality tier and for an unusual sweetness.

    A row that has become an Auslese is another wine, in whichever cell it says so.
    """
    return name.tiers | (name.sweetness - USUAL_SWEETNESS)
