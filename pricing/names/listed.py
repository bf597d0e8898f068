"""Describes a merchant's listing and its price, as every source of prices passes them on. Pure."""

from __future__ import annotations

import html
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from typing import Any, NamedTuple

from pricing.constants import TAX_EXCLUDED, TAX_UNKNOWN
from pricing.money import CENT
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, UnclearSizeError, names_one_bottle, read_packing
from pricing.names.codes import InvalidCodeError, Lwin, read_gtin, read_lwin
from pricing.names.details import UnclearVintageError, Vintage, read_name_and_vintage, read_title, read_vintage
from pricing.names.stated_terms import StatedTerms, split_terms, split_title
from pricing.names.stated_years import StatedYears, choose_year
from pricing.price_rules import PriceObservation
from pricing.terms import Basis, Terms
from pricing.text import fold

# Texts in `unclear` are stored and compared: with another wording, a listing's details count as changed.
DIFFERENT_SIZES = "The listing names different sizes."
MAX_TITLE_LENGTH = 500  # as in the table of listings
_DIGITS = re.compile("[0-9]{2}")
_TAG = re.compile(r"<[^<>]{1,200}>")


class MatchedBy(StrEnum):
    WINE_ID = "wine_id"
    LWIN = "lwin"
    GTIN = "gtin"
    NAME = "name"
    PERSON = "person"


@dataclass(frozen=True, slots=True)
class ListingDetails:
    """The merchant's description of a listing. Unknown values are None or "".

    `unclear` says why the size or the number of bottles is not certain. Such a listing is never matched automatically.
    """

    title: str
    name: str
    vintage: Vintage | None
    packing: Packing | None
    gtin: str = ""
    lwin: str = ""
    wine_id: str = ""
    unclear: str = ""
    producer: str = ""
    category: str = ""  # its kind and origin in the merchant's words: “Red wine, France”
    basis: Basis = Basis.ORDINARY
    gift_box: bool = False
    tax: str = TAX_UNKNOWN  # if the listing itself says whether its price includes tax
    tags: str = field(default="", compare=False)  # for search, never for matching: see origins/tags.py
    years: StatedYears | None = field(default=None, compare=False)  # None if `vintage` is that of a stored listing

    @property
    def terms(self) -> Terms:
        return Terms(self.basis, self.packing.pack if self.packing else 1, self.gift_box)


class PricePair(NamedTuple):
    """The price of a WooCommerce product as its merchant has entered it, and as visitors see it. None is unknown."""

    entered: Decimal | None = None
    shown: Decimal | None = None
    is_assumed: bool = False  # they came at different times, so their ratio is no evidence of a rate of VAT


@dataclass(frozen=True, slots=True)
class ListedPrice:
    """A listing with the merchant's own ID, and its price, which counts only while it is `in_stock`.

    The price is that of the whole listing: of a case, if it is one.
    """

    source_id: str
    listed: ListingDetails
    price: Decimal | None
    currency: str
    occurred_at: datetime
    in_stock: bool = True
    tax: str = ""  # of all the merchant's prices; see constants.TAXES
    quantity: int | None = None  # bottles in stock, if known
    # For fields of the model OfferDetails, as the merchant writes them: unchecked, links possibly relative.
    offer_details: Mapping[str, Any] = field(default_factory=dict, hash=False)
    # What else a shop system calls the product: see listings/shop_products.py.
    system_id: str = ""
    handle: str = ""
    sku: str = ""
    # See listings/shown_prices.py.
    pair: PricePair | None = None
    regular_price: Decimal | None = None  # as entered; it differs from the price during a sale
    is_restated: bool = False  # the shop has not changed the price; we have only learnt what visitors see

    @property
    def is_shop_product(self) -> bool:
        return bool(self.system_id or self.handle)


def observe(
    wine_id: str, price: Decimal, currency: str, occurred_at: datetime, *, terms: str, **more: Any
) -> PriceObservation:
    """Returns the observation of a listing's price, which for a case is that of all its bottles."""
    parsed = Terms.parse(terms)
    if parsed.is_case:
        price, more["case_price"] = max(parsed.per_bottle(price), CENT), price
    return PriceObservation.of(wine_id, price, currency, occurred_at, terms=terms, **more)


def read_listing(
    title: str,
    *,
    size: str = "",
    vintage: str = "",
    gtin: str = "",
    lwin: str = "",
    wine_id: str = "",
    producer: str = "",
    category: str = "",
    tags: str = "",
    terms: str = "",
    tax: str = TAX_UNKNOWN,
    is_per_bottle: bool = False,
    is_vintage_selected: bool = False,
) -> ListingDetails:
    """Combines a listing's title and fields. A field beats the title, and an invalid one is left out. Never raises.

    The exception is the title's year, unless a person has selected the vintage: see stated_years.py.
    `size` is a text about the size only, such as the name of a variant. `terms` are the merchant's words from a
    column header, section or cell. `is_per_bottle`: the price is for one bottle, whatever pack the texts name.
    """
    title, unclear, from_vintage = strip_html(title), "", None
    try:
        from_vintage = read_vintage(vintage) if vintage else None
    except UnclearVintageError:
        if _DIGITS.search(vintage) and vintage not in title:  # “2019/20” tells this wine from “2021/22”
            title = f"{title[: MAX_TITLE_LENGTH - 21]} {vintage[:20]}"
    (in_title, bare_title), (in_size, size) = split_title(title), split_terms(size)
    try:
        from_title = read_title(bare_title)
    except UnclearSizeError as error:
        from_title = read_name_and_vintage(fold(bare_title))
        unclear = f"size: {error}"
    from_size, from_lwin, valid_gtin = None, Lwin(""), ""
    try:
        from_size = read_packing(size) if size.strip() else None
    except UnclearSizeError as error:
        unclear = f"size: {error}"
    if from_size and unclear and _is_explained(bare_title, from_size):
        unclear = ""
    if from_size == Packing(1, BOTTLE_ML) and from_title.packing and from_title.packing.pack == 1:
        from_size = from_title.packing  # some shops fill in the standard bottle for every product
    with suppress(InvalidCodeError):
        from_lwin = read_lwin(lwin) if lwin else from_lwin
    with suppress(InvalidCodeError):
        valid_gtin = read_gtin(gtin) if gtin else ""
    packing, is_certain = _choose_packing(from_size, from_lwin.packing, from_title.packing)
    if packing and packing.pack > 1 and is_per_bottle:
        packing = Packing(1, packing.size_ml)
    elif packing and packing.pack > 1 and names_one_bottle(size):  # a variant of a product that is named after its case
        packing, is_certain = None, False
    around = (split_terms(terms)[0], split_title(category.partition(",")[0])[0])
    basis, tax, gift_box = _choose_terms((in_size, in_title), around, tax)
    from_field = from_vintage or from_lwin.vintage
    years = StatedYears(_year(from_title.vintage), _year(from_field), is_vintage_selected or bool(wine_id))
    return ListingDetails(
        title=title,
        name=from_title.name,
        vintage=Vintage(choose_year(years)) if years.disagree else from_field or from_title.vintage,
        packing=packing,
        gtin=valid_gtin,
        lwin=from_lwin.wine,
        wine_id=wine_id,
        unclear=unclear or ("" if is_certain else DIFFERENT_SIZES),
        producer=producer,
        category=category,
        tags=tags,
        basis=basis,
        gift_box=gift_box,
        tax=tax,
        years=years,
    )


def with_terms_of_title(listed: ListingDetails) -> ListingDetails:
    """Adds the terms that a stored listing has only in its title."""
    read = read_listing(listed.title, category=listed.category)
    gift_box = listed.gift_box or read.gift_box
    return replace(listed, basis=listed.basis or read.basis, tax=listed.tax or read.tax, gift_box=gift_box)


def _year(vintage: Vintage | None) -> int | None:
    return vintage.year if vintage else None


def _choose_terms(own: Sequence[StatedTerms], around: Sequence[StatedTerms], tax: str) -> tuple[Basis, str, bool]:
    """Returns basis, tax and gift box from a listing's `own` words, those `around` it, and its field for `tax`.

    Only its own words make EX_VAT a basis: a whole list without tax has ordinary offers.
    """
    if not any(map(any, (*own, *around))):  # nearly always
        return Basis.ORDINARY, tax, False
    own_tax = next((each.tax for each in own if each.tax), TAX_UNKNOWN)
    bases = {each.basis for each in own} | {each.basis for each in around if not own_tax or each.basis != Basis.IN_BOND}
    if own_tax == TAX_EXCLUDED:
        bases.add(Basis.EX_VAT)
    basis = next((each for each in (Basis.EN_PRIMEUR, Basis.IN_BOND, Basis.EX_VAT) if each in bases), Basis.ORDINARY)
    if bases & {Basis.IN_BOND, Basis.EX_VAT}:
        tax = TAX_EXCLUDED
    tax = tax or own_tax or next((each.tax for each in around if each.tax), TAX_UNKNOWN)
    return basis, tax, any(each.gift_box for each in (*own, *around))


def strip_html(text: str) -> str:
    """Converts HTML, which shop systems put into names, to text: `Ch&acirc;teau <b>Montrose</b>`."""
    if "&" in text:
        text = html.unescape(html.unescape(text))  # some feeds escape twice
    return " ".join(_TAG.sub(" ", text).split()) if "<" in text else text


def _is_explained(title: str, stated: Packing) -> bool:
    """Returns whether a field settles the unclear size of a title: “Jeroboam” with 3 l, or “OWC” with 6 x 75cl."""
    count = f"{stated.pack} x " if stated.pack > 1 else ""
    try:
        return read_title(f"{title}, {count}{stated.size_ml} ml").packing == stated
    except UnclearSizeError:
        return False


def _choose_packing(*found: Packing | None) -> tuple[Packing | None, bool]:
    """Returns the first packing, and whether it is certain. A pack never loses against a single bottle."""
    packings = [each for each in found if each]
    pack = next((each for each in packings if each.pack > 1), None)
    if pack is None:
        return next(iter(packings), None), True
    is_certain = all(each in (pack, Packing(1, pack.size_ml)) for each in packings)
    return pack if is_certain else None, is_certain
