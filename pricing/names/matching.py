"""Decides which wine a listing or a bottle is: for price lists, webhooks, product pages and cellars. Pure.

A wrong match emails a false price, so evidence against a match always wins, and a doubtful one is none. Wines are found
by keys, which are hashes of their words and codes: the work for a listing does not grow with the catalogue.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Literal, NamedTuple, Protocol
from uuid import UUID

from pricing import labels
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.details import NON_VINTAGE, Vintage
from pricing.names.famous_wines import is_non_vintage_champagne
from pricing.names.keys import Keys, make_keys
from pricing.names.likeness import Likeness, compare, contradict
from pricing.names.listed import ListingDetails, MatchedBy
from pricing.names.new_wines import WineProfile, describe_wine
from pricing.names.shop_names import find_shop_ending, is_producer
from pricing.names.stated_terms import NO_TERMS, split_title
from pricing.names.titles import clean_title
from pricing.names.wine_names import WineName, read_wine
from pricing.terms import Terms

# How far apart prices may be, as a factor. Taxes alone make up to 2 between countries.
MAX_PRICE_FACTOR = 2.0  # of a likely match
MAX_PRICE_FACTOR_OF_UNTAXED = 4.0  # of equal names, if the price is in bond, en primeur or without VAT
MAX_PRICE_FACTOR_OF_ONE_WORD = 4.0  # of equal names with one word: there are dozens of Château Bellevue
MAX_PRICE_FACTOR_OF_PACKING = 1.7  # of a bottle in a case or box, which may also be in bond
MAX_PRICE_FACTOR_OF_RELATED = 1.3  # of wines that an operator is asked about, although one name has more words


class Bottling(Protocol):
    """A `Wine`, or something else with its vintage and size."""

    @property
    def vintage(self) -> int | None: ...
    @property
    def vintage_unknown(self) -> bool: ...
    @property
    def size_ml(self) -> int: ...


@dataclass(frozen=True, slots=True)
class Match:
    wine_id: str
    by: MatchedBy


@dataclass(frozen=True)
class Description:
    """How a shop, a collector or our own catalogue describes a wine. A `vintage` of None is not stated."""

    title: str
    vintage: Vintage | None
    size_ml: int
    producer: str = ""
    category: str = ""
    gtin: str = ""
    lwin: str = ""

    @cached_property
    def clean_title(self) -> str:
        has_vintage, is_non_vintage = self.vintage is not None, self.vintage == NON_VINTAGE
        return clean_title(self.title, has_vintage=has_vintage, size_ml=self.size_ml, is_non_vintage=is_non_vintage)

    @cached_property
    def name(self) -> WineName:
        has_year = bool(self.vintage and self.vintage.year)
        return read_wine(self.clean_title, producer=self.producer, category=self.category, has_year=has_year)

    @cached_property
    def keys(self) -> Keys:
        year = self.vintage.year if self.vintage else None
        return make_keys(self.name, year=year, size_ml=self.size_ml, gtin=self.gtin, lwin=self.lwin)

    @property
    def facts(self) -> WineProfile:
        return describe_wine(self.clean_title, self.producer, self.name)


@dataclass(eq=False)
class KnownWine:
    """A wine with everything that speaks for or against a match.

    The first description is that of its own columns, and the others are its aliases. `prices` are those of its offers,
    by currency. `shop_names` are the names of what the listing's own shop sells as this wine, by source ID.
    """

    id: str
    facts: WineProfile
    vintage: int | None
    vintage_unknown: bool
    size_ml: int
    is_retired: bool = False
    family_id: UUID | None = None
    descriptions: list[Description] = field(default_factory=list)
    prices: dict[str, list[float]] = field(default_factory=dict)
    shop_names: dict[str, WineName] = field(default_factory=dict)

    @property
    def full_name(self) -> str:
        return self.facts.name if self.vintage_unknown else f"{self.facts.name} {self.vintage or 'NV'}"

    def add_alias(self, described: Description) -> None:
        """Adds a description, unless it repeats the last alias: a list may have one title in thousands of rows."""
        has_aliases = len(self.descriptions) > 1
        if not has_aliases or described != self.descriptions[-1]:
            self.descriptions.append(described)


@dataclass(frozen=True)
class SoughtWine:
    """A listing or bottle whose wine is looked for. `prices` has its price per bottle in each known currency."""

    description: Description
    source_id: str = ""
    has_size: bool = True
    prices: dict[str, float] = field(default_factory=dict)
    is_untaxed: bool = False
    price_leeway: float = 1  # multiplies how far apart prices may be


@dataclass(frozen=True, slots=True)
class FoundWine:
    """The wine of a product, if it is certain. Otherwise the wines that it may be, the most likely first.

    `related` wines have a word more or less, such as a village, a second grape or a second wine's name.
    """

    wine: KnownWine | None = None
    by: MatchedBy = MatchedBy.NAME
    doubtful: tuple[KnownWine, ...] = ()
    related: tuple[KnownWine, ...] = ()


def describe_listing(listed: ListingDetails, *, shop: str, default_size_ml: int | None) -> Description:
    """Returns the description by which a listing is matched, without the shop's name.

    `shop` is the merchant's name, which shop systems often put into the title or the field for the producer.
    """
    producer = listed.producer if is_producer(listed.producer, shop=shop) else ""
    ending = find_shop_ending(listed.title, shops=[shop], producer=producer)
    described = Description(
        title=listed.title.replace(ending, ""),
        vintage=listed.vintage,
        size_ml=listed.packing.size_ml if listed.packing else default_size_ml or BOTTLE_ML,
        producer=producer,
        category=listed.category,
        gtin=listed.gtin,
        lwin=listed.lwin,
    )
    if listed.vintage is None and is_non_vintage_champagne(described.name):
        return replace(described, vintage=NON_VINTAGE)
    return described


def describe_facts(facts: WineProfile, wine: Bottling, *, gtin: str = "", lwin: str = "") -> Description:
    """Describes a wine by its own columns. A producer that is part of the name may be a guess, and adds nothing."""
    producer = "" if facts.producer in facts.name else facts.producer
    vintage = None if wine.vintage is None and wine.vintage_unknown else Vintage(wine.vintage)
    category = f"{facts.colour}, {facts.region}, {facts.country}"
    return Description(facts.name, vintage, wine.size_ml, producer, category, gtin, lwin)


def find_mismatch(listed: ListingDetails, wine: Bottling) -> str | None:
    """Returns why the listing cannot be the wine, or None. The rules also apply to matches by people."""
    if listed.packing and listed.packing.size_ml != wine.size_ml:
        return labels.SIZE_MISMATCH.format(listing=listed.packing.size_ml, wine=wine.size_ml)
    if listed.vintage and listed.vintage.year != wine.vintage:
        other = wine.vintage or ("not stated" if wine.vintage_unknown else "NV")
        return labels.VINTAGE_MISMATCH.format(listing=listed.vintage.year or "NV", wine=other)
    return None


def find_wine(product: SoughtWine, candidates: Iterable[KnownWine]) -> FoundWine:
    """Chooses among the wines that share a key with the product, and have its vintage and size."""
    wines = keep_colours_apart(product, list(candidates))
    return choose_wine(product, (wine for wine in wines if is_same_bottling(product.description, wine)))


def choose_wine(product: SoughtWine, wines: Iterable[KnownWine]) -> FoundWine:
    """Chooses by names, codes and prices. If two wines fit equally well, neither is certain."""
    ratings = {wine: _rate(product, wine) for wine in wines}
    ranked = sorted(ratings, key=ratings.__getitem__, reverse=True)
    if ranked and (best := ratings[ranked[0]]).likeness >= Likeness.LIKELY:
        tied = [wine for wine in ranked if ratings[wine] == best]
        if chosen := _break_tie(product, tied, best):
            return FoundWine(chosen, best.code or MatchedBy.NAME)
    listed = [wine for wine in ranked if not wine.is_retired]
    doubtful = tuple(wine for wine in listed if ratings[wine].likeness >= Likeness.DOUBTFUL)
    related = tuple(
        wine
        for wine in listed[len(doubtful) :]
        if ratings[wine].likeness is Likeness.RELATED or _is_nearly_same(product.description, wine)
    )
    return FoundWine(doubtful=doubtful, related=related)


def _is_nearly_same(described: Description, wine: KnownWine) -> bool:
    """Finds names that the rules keep apart, but a person may not: with a second grape, or with two words as one."""
    one, other = described.name, wine.descriptions[-1].name
    if one.stated_colour and other.stated_colour and one.stated_colour != other.stated_colour:
        return False
    if one.sequence != other.sequence and "".join(one.sequence) == "".join(other.sequence):
        return not contradict(one, other)
    names = one.words | one.producer
    if names != other.words | other.producer or not names - one.common:
        return False
    has_same_grapes = bool(one.grapes) and (one.grapes <= other.grapes or other.grapes <= one.grapes)
    return has_same_grapes and (one.places, one.tiers) == (other.places, other.tiers)


def _break_tie(product: SoughtWine, tied: list[KnownWine], rating: _Rating) -> KnownWine | None:
    """Chooses one of the equally rated wines, or none.

    Wines with the product's very name were kept apart only by their prices, so the nearest price decides.
    """
    first, *others = tied
    if not others:
        return first
    are_namesakes = rating.likeness is Likeness.SAME and all(other.facts == first.facts for other in others)
    if not (are_namesakes and rating.has_near_price):
        return None
    return min(tied, key=lambda wine: price_factor(product, wine.prices) or math.inf)


def keep_colours_apart(product: SoughtWine, wines: list[KnownWine]) -> list[KnownWine]:
    """Leaves out the wines with a colour if the product's title fits several colours, in any vintages."""
    if _fits_several_colours(product, wines):
        return [wine for wine in wines if not wine.facts.colour]
    return wines


def _fits_several_colours(product: SoughtWine, wines: Iterable[KnownWine]) -> bool:
    """Returns whether a product has no colour, and would be one or another of these wines if it had theirs."""
    name = product.description.name
    if name.colour or name.style:
        return False
    colours = set()
    for known in (description.name for wine in wines for description in wine.descriptions):
        coloured = name._replace(colour=known.colour, title_colours=known.title_colours)
        if known.colour and compare(coloured, known) >= Likeness.LIKELY:
            colours.add(known.colour)
    return len(colours) > 1


def doubt_price(product: SoughtWine, terms: Terms, wine: KnownWine) -> str | None:
    """Returns why the price may not be for what the terms say, judging by the wine's other prices, or None.

    Some shops name the case that a single bottle comes from, and some sell an empty box as a variant of the wine.
    """
    is_lowest = all(price < min(wine.prices.get(code, [math.inf])) for code, price in product.prices.items())
    factor = price_factor(product, wine.prices)
    if not (factor and is_lowest and factor > MAX_PRICE_FACTOR_OF_PACKING):
        return None
    whole = replace(product, prices={code: price * terms.bottles for code, price in product.prices.items()})
    if (price_factor(whole, wine.prices) or factor) < factor:
        return labels.CASE_PRICE_UNCLEAR
    return labels.BOX_PRICE_UNCLEAR if terms.gift_box else None


def is_same_bottling(description: Description, wine: KnownWine) -> bool:
    """Compares size and vintage. Shops leave out “NV” for sparkling and fortified wines, and the year for others."""
    if description.size_ml != wine.size_ml or (description.vintage and description.vintage.year) != wine.vintage:
        return False
    if wine.vintage or (description.vintage is None) == wine.vintage_unknown:
        return True
    return bool({description.name.style, wine.facts.colour} & {"sparkling", "fortified"})


class _Rating(NamedTuple):
    """How well a wine fits: from LIKELY on it is the product's, and if it is DOUBTFUL, a person should look."""

    likeness: Likeness
    is_listed: bool = True
    code: MatchedBy | Literal[""] = ""
    is_plain: bool = True  # not a wine such as “Montrose In Bond”, which is named after terms
    has_near_price: bool = False


def _rate(product: SoughtWine, wine: KnownWine) -> _Rating:
    """Rates a wine by its names. A shared code, the prices and the shop's other listings then adjust that in turn."""
    described = product.description
    own, *aliases = wine.descriptions
    to_aliases = [compare(described.name, each.name) for each in aliases]
    if aliases and max(to_aliases) is Likeness.CONTRADICTORY:  # most candidates, whose own name then need not be read
        return _Rating(Likeness.DIFFERENT)

    to_all = [compare(described.name, own.name), *to_aliases]
    by_name = max(to_all)
    code = _shared_code(described, wine)
    if by_name < Likeness.RELATED and not code:
        return _Rating(Likeness.DIFFERENT)
    if _is_contradicted(wine, to_all) or any(have_other_lwins(described, each) for each in wine.descriptions):
        return _Rating(Likeness.DIFFERENT)

    likeness = by_name
    if code and not all(_is_other_cuvee(described.name, each.name) for each in wine.descriptions):
        likeness = max(likeness, Likeness.LIKELY)
    if factor := price_factor(product, wine.prices):
        likeness = _adjust_for_price(product, likeness, factor, has_code=bool(code))
    if has_other_name_in_shop(product, wine):
        likeness = Likeness.DOUBTFUL if by_name is Likeness.SAME else Likeness.DIFFERENT

    terms_in_name, _ = split_title(own.title)
    return _Rating(
        likeness,
        is_listed=not wine.is_retired,
        code=code,
        is_plain=terms_in_name == NO_TERMS,
        has_near_price=factor is not None and factor <= MAX_PRICE_FACTOR,
    )


def _is_contradicted(wine: KnownWine, found: list[Likeness]) -> bool:
    """Returns whether any description of the wine speaks against the product. `found` is the likeness to each.

    An operator may have merged aliases that contradict each other. Then it is enough to be the same as one of them,
    unless we had guessed its colour wrongly.
    """
    pairs = list(zip(wine.descriptions, found, strict=True))
    same = [alias.name for alias, likeness in pairs[1:] if likeness is Likeness.SAME]
    if colour := wine.descriptions[0].name.stated_colour:
        same = [name for name in same if name.stated_colour or name.colour in ("", colour)]
    return any(
        likeness is Likeness.CONTRADICTORY and not any(contradict(each.name, name) for name in same)
        for each, likeness in pairs
    )


def _adjust_for_price(product: SoughtWine, likeness: Likeness, factor: float, *, has_code: bool) -> Likeness:
    """Makes a related wine doubtful if its price is near, and a match doubtful if its price is far off."""
    if likeness is Likeness.RELATED and factor <= MAX_PRICE_FACTOR_OF_RELATED:
        return Likeness.DOUBTFUL
    is_far_off = factor > product.price_leeway * _max_price_factor(product, likeness, has_code=has_code)
    if is_far_off:
        return Likeness.DOUBTFUL if likeness >= Likeness.LIKELY else Likeness.RELATED
    return likeness


def _max_price_factor(product: SoughtWine, likeness: Likeness, *, has_code: bool) -> float:
    if likeness is not Likeness.SAME:
        return MAX_PRICE_FACTOR
    if not product.has_size:
        return MAX_PRICE_FACTOR_OF_UNTAXED if product.is_untaxed else MAX_PRICE_FACTOR
    name = product.description.name
    has_one_word = len((name.words | name.producer) - name.common) < 2
    return MAX_PRICE_FACTOR_OF_ONE_WORD if has_one_word and not has_code else math.inf


def _shared_code(described: Description, wine: KnownWine) -> MatchedBy | Literal[""]:
    if described.lwin and any(each.lwin == described.lwin for each in wine.descriptions):
        return MatchedBy.LWIN
    if described.gtin and any(each.gtin == described.gtin for each in wine.descriptions):
        return MatchedBy.GTIN
    return ""


def have_other_lwins(one: Description, other: Description) -> bool:
    """Returns whether both have an LWIN, and these differ.

    Barcodes say nothing against a match: a wine has another one in each market.
    """
    return bool(one.lwin and other.lwin) and one.lwin != other.lwin


def _is_other_cuvee(one: WineName, other: WineName) -> bool:
    """Returns whether names differ too much for one code. Shops also copy the barcode of an estate's first wine."""
    missing, extra = one.words - other.name_words, other.words - one.name_words
    if missing and extra:
        return compare(one, other) < Likeness.DOUBTFUL
    is_second_wine = one.is_second_wine != other.is_second_wine or any(len(word) == 1 for word in missing | extra)
    return bool((missing or extra) and one.words and other.words and is_second_wine)


def has_other_name_in_shop(product: SoughtWine, wine: KnownWine) -> bool:
    """Returns whether the shop sells the wine under other words. Packaging, punctuation and order do not count."""
    name = product.description.name
    others = {other for source_id, other in wine.shop_names.items() if source_id != product.source_id}
    return any(other.name_words != name.name_words or contradict(name, other) for other in others)


def price_factor(product: SoughtWine, prices: dict[str, list[float]]) -> float | None:
    """Returns how many times higher or lower the nearest of the prices is, or None if none can be compared."""
    factors = (
        max(price / other, other / price)
        for currency, price in product.prices.items()
        for other in set(prices.get(currency, ()))
    )
    return min(factors, default=None)
