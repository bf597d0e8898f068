"""Reads the attributes of a shop's product, whether they come from an API, a webhook, an export or a page. Pure.

An attribute is read like a column of a price list with one cell. Options are what a buyer chooses, so they say what
the price is for. Facts describe the whole product, and count only where its title and options are silent.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.cells.availability import NO, YES
from pricing.catalogues.readers.cells.packs import try_read_packing
from pricing.catalogues.readers.columns.kinds import KINDS, SIDE_FIELDS
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.rows import FROM_OPTION, RawRow
from pricing.following.product_pages.variants.sizes import (
    SizeInDoubtError,
    add_volume,
    choose_size,
    is_unknown_size,
    states_volume,
)
from pricing.following.product_pages.wording import shop_words
from pricing.names.details import OLDEST_USUAL_VINTAGE, sort_options
from pricing.names.listed import read_listing
from pricing.names.spans import fold_in_place, remove
from pricing.names.stated_terms import NO_TERMS, split_terms
from pricing.origins.tags import join_tags, write_tags
from pricing.tables import kinds
from pricing.tables.columns import Column, Evidence, recognize
from pricing.tables.headers import read_name
from pricing.text import fold

MAX_ATTRIBUTES = 100
MAX_LENGTH = 255  # of a name or a value
_LOT = re.compile(r"(?:lote? de|par) ([2-9]|1[0-9]|24)", re.ASCII)
_COUNT = re.compile(r"[1-9][0-9]?", re.ASCII)


class Attribute(NamedTuple):
    """An option has one value. A fact may have several. The name is "" if the shop does not send it."""

    name: str
    values: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DescribedProduct:
    """A product as texts for the fields of a listing. `words` belong to its name, after the title.

    With `is_size_in_doubt` we cannot tell what the price is for, and no size can be read from `size`.
    """

    title: str
    words: tuple[str, ...]
    size: str
    vintage: str
    producer: str
    category: str
    tags: str
    is_size_in_doubt: bool
    is_vintage_selected: bool = False
    second_vintage: str = ""  # of a fact, beside the one in the title

    @property
    def full_title(self) -> str:
        return " ".join([self.title, *self.words]) if self.title else ""

    def fill(self, row: RawRow) -> RawRow:
        """Completes a row. In doubt it loses its price, which ends an offer that it had before."""
        return row._replace(
            title=self.full_title,
            size=row.size or self.size,
            vintage=row.vintage or self.vintage or self.second_vintage,
            vintage_from=FROM_OPTION if self.is_vintage_selected else "",
            producer=row.producer or self.producer,
            category=", ".join(filter(None, (row.category, self.category))),
            tags=join_tags(self.tags, row.tags),
            price="" if self.is_size_in_doubt else row.price,
        )


def read_attributes(
    title: str, *, options: Sequence[Attribute] = (), facts: Sequence[Attribute] = (), price_words: str = ""
) -> DescribedProduct:
    """Reads a product or one of its variants. `price_words` are those beside the price, such as “per bottle”."""
    options = [Attribute(each.name, each.values[:1]) for each in _usable(options)]
    chosen_names = {fold(option.name) for option in options}
    facts = [fact for fact in _usable(facts) if fold(fact.name) not in chosen_names]
    stated = _sort_facts(facts)
    values = [_read_option(option) for option in options]
    sizes, vintage, words = _sort_values(filter(None, values))
    title = without_single_bottle(_without_options(title, options, values, has_vintage=bool(vintage)))
    words = [word for word in words if not re.search(rf"(?<!\w){re.escape(word)}(?!\w)", title, re.IGNORECASE)]
    name = " ".join([title, *words])
    try:
        _check_size_options(options, values)
        size = choose_size(
            name,
            chosen=sizes,
            sizes=stated.get(ColumnKind.SIZE, []),
            packs=stated.get(ColumnKind.PACK, []),
            price_words=price_words,
            is_variant=bool(options),
        )
        words, is_in_doubt = [*words, *add_volume(name, size)], False
    except SizeInDoubtError as doubt:
        size, is_in_doubt = str(doubt), True
    stated_vintage = _only(stated, ColumnKind.VINTAGE)
    return DescribedProduct(
        title=title,
        words=tuple(words),
        size=size,
        vintage=vintage or ("" if stated_vintage and _names_vintage(name) else stated_vintage),
        producer=_only(stated, ColumnKind.PRODUCER),
        category=", ".join(filter(None, (_only(stated, kind) for kind in SIDE_FIELDS))),
        tags=write_tags((fact.name, value) for fact in facts for value in fact.values),
        is_size_in_doubt=is_in_doubt,
        is_vintage_selected=bool(vintage),
        second_vintage=stated_vintage if _have_years(title, stated_vintage) else "",
    )


def without_single_bottle(title: str) -> str:
    """Shortens “Single bottle” to a size, which no wine is named after. Beside a case it stays, and casts doubt."""
    found = kinds.SINGLE_BOTTLE.search(fold_in_place(title))
    if not found:
        return title
    rest = remove(title, [found.span()])
    listed = read_listing(rest)
    if listed.unclear or listed.terms.is_case:
        return title
    return rest if listed.packing else f"{rest} bottle"


def _usable(attributes: Sequence[Attribute]) -> list[Attribute]:
    trimmed = (
        Attribute(name[:MAX_LENGTH], tuple(value[:MAX_LENGTH] for value in values[:MAX_ATTRIBUTES] if value))
        for name, values in attributes[:MAX_ATTRIBUTES]
    )
    return [attribute for attribute in trimmed if attribute.values]


@dataclass(frozen=True, slots=True)
class _OneColumn:
    header: Sequence[str]
    cells: Sequence[str]

    def values(self, place: int) -> list[str]:
        return list(self.cells)


@lru_cache(maxsize=5_000)  # a shop repeats its attributes
def _recognize(attribute: Attribute) -> Column:
    return recognize(_OneColumn([attribute.name], attribute.values), KINDS)[0]


def _sort_facts(facts: Iterable[Attribute]) -> dict[str, list[str]]:
    """Returns the values by their ColumnKind. Only sizes and packs count without a known name."""
    stated: dict[str, list[str]] = {}
    for fact in facts:
        column = _recognize(fact)
        kind = column.kind or (ColumnKind.PACK if column.resembles == ColumnKind.PACK else "")
        if column.evidence is Evidence.NAME or (kind in (ColumnKind.SIZE, ColumnKind.PACK) and _is_own(fact)):
            values = list(fact.values)
            if kind in (ColumnKind.SIZE, ColumnKind.PACK):
                values = [column.size(value) for value in values if not shop_words.ANOTHER_OFFER.search(fold(value))]
            stated.setdefault(kind, []).extend(values)
    return {kind: list(dict.fromkeys(values)) for kind, values in stated.items()}


def _is_own(fact: Attribute) -> bool:
    """Returns False for “Also available: Magnum”, and for “Magnum: 1.5 l” in a guide to sizes."""
    is_guide = any(map(str.isdigit, fact.name)) or states_volume(fact.name)
    return not (is_guide or shop_words.ANOTHER_OFFER.search(fold(fact.name)))


def _only(stated: dict[str, list[str]], kind: str) -> str:
    values = stated.get(kind, [])
    return values[0] if len(values) == 1 else ""


@lru_cache(maxsize=5_000)
def _read_option(option: Attribute) -> str:
    """Returns words that are clear without the option's name: “6 bottles” for “Quantity: 6”. They may be empty."""
    [value], column = option.values, _recognize(option)
    folded = fold(value)
    counts_bottles = column.kind == ColumnKind.PACK or kinds.QUANTITY.is_suggested(read_name(option.name))
    is_about_size = counts_bottles or ColumnKind.SIZE in (column.kind, column.resembles)
    if counts_bottles and _COUNT.fullmatch(value) and not column.unit:
        return "bottle" if value == "1" else f"{value} bottles"
    if lot := _LOT.fullmatch(folded):
        return f"{lot[1]} bottles"
    if kinds.SINGLE.fullmatch(folded) or (is_about_size and kinds.STANDARD_SIZE.fullmatch(folded)):
        return "bottle"
    if folded in YES | NO and (terms := split_terms(option.name)[0]) != NO_TERMS:  # “Gift box: No”
        return terms.words if folded in YES else ""
    if (single := kinds.SINGLE.search(fold_in_place(value))) and (
        one := try_read_packing(remove(value, [single.span()]))
    ):
        return f"1 x {one.size_ml} ml" if one.pack == 1 else value
    return column.size(value)


def _without_options(title: str, options: Sequence[Attribute], values: Sequence[str], *, has_vintage: bool) -> str:
    """Removes the options that WooCommerce has added to a variation's name, if they would be misread there.

    That is so with “Musar Rouge - 6”, and with “Montrose 2016 75cl - 2015, Magnum”, which contradicts itself.
    """
    if not options or " - " not in title:
        return title
    named = read_listing(title)
    is_mixed = named.unclear or (has_vintage and not named.vintage)
    for option, value in zip(options, values, strict=True):
        if is_mixed or value != option.values[0]:
            written = re.escape(option.values[0])
            title = re.sub(rf" - {written}, ", " - ", title)
            title = re.sub(rf"(?: -|,) {written}(?=, |$)", "", title)
    return title


def _sort_values(values: Iterable[str]) -> tuple[list[str], str, list[str]]:
    """Returns the sizes, the vintage and the other words. One option may name the bottle, and another the case."""
    size, vintage, rest = sort_options(values)
    sizes = []
    while size:
        sizes.append(size)
        size, other_vintage, rest = sort_options(rest)
        rest += filter(None, [other_vintage])
    return sizes, vintage, rest


def _check_size_options(options: Sequence[Attribute], values: Sequence[str]) -> None:
    """Raises SizeInDoubtError for “Size: Large”, which is not the standard bottle of another wine."""
    for option, value in zip(options, values, strict=True):
        column = _recognize(option)
        if column.kind == ColumnKind.SIZE and column.evidence is Evidence.NAME and is_unknown_size(value):
            raise SizeInDoubtError(value)


def _have_years(title: str, vintage: str) -> bool:
    """Returns whether both a title and an attribute have a year."""
    years = read_listing(title, vintage=vintage).years if vintage else None
    return bool(years and years.title and years.field)


def _names_vintage(name: str) -> bool:
    vintage = read_listing(name).vintage
    return vintage is not None and (vintage.year is None or vintage.year >= OLDEST_USUAL_VINTAGE)
