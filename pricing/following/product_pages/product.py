"""Defines what is read from a page."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import Literal

# In a variant's name, what its attributes add comes after this no-break space, which no text from a page has. It is no
# field of its own because readings are stored, and older ones have to be told from those that know the attributes.
ATTRIBUTES = "\u00a0"
CHARGE = "+"  # the label of an amount that seems to be for delivery or for a litre


class UnreadablePageError(Exception):
    """There is no single product with a price on the page. The message gives the user the reason.

    `product` is what the page is about, if we know that much.
    """

    def __init__(self, reason: str, product: PageProduct | None = None) -> None:
        super().__init__(reason)
        self.product = product


class PageTooComplexError(UnreadablePageError):
    """Reading took too much time or memory, so we do not know what is on the page."""


@dataclass(frozen=True, slots=True)
class Variant:
    """One offer of a product. Without a price, it is sold out or we cannot read its price."""

    name: str  # with the product's name
    price: Decimal | None
    currency: str  # "" if the page does not say
    in_stock: bool
    sku: str = ""
    gtin: str = ""
    url: str = ""
    image_url: str = ""
    # A range of prices becomes two variants. The page does not say which sizes they are.
    range_end: Literal["", "low", "high"] = ""
    # The page ties the price to this many bottles. The price can be for one of them or for all.
    quantity: int = 1
    # The price as visitors see it, with what the page says about it: “Case of 6: €240 · ex VAT”.
    shown_as: str = ""

    @property
    def is_price_unread(self) -> bool:
        return self.in_stock and self.price is None

    @property
    def own_name(self) -> str:
        """Returns the name without what the attributes add."""
        return self.name.partition(ATTRIBUTES)[0]


@dataclass(frozen=True, slots=True)
class AmountPlace:
    """Where and how a page without markup shows an amount."""

    text: str  # for the user to recognise it by
    label: str  # the words in its line that tell it from other amounts
    label_above: str  # those of the line above
    lines_down: int  # from the heading
    currencies: str  # that its sign can mean
    role: Literal["price", "former", "range"]  # "former": a lower price beside it seems to replace it
    is_reduced: bool
    has_condition: bool
    has_id: bool  # its element has an ID such as `product-price`


@dataclass(frozen=True, slots=True)
class PageProduct:
    name: str
    variants: tuple[Variant, ...]  # at least one
    selected: Variant | None = None  # the one that the address names, or the only one
    producer: str = ""
    category: str = ""
    is_marked_up: bool = True  # else its variants are the amounts in its text, and a person has to choose one
    delivers_to: frozenset[str] = frozenset()  # the countries in its shipping details, unchecked
    canonical_url: str | None = ""  # as the page names it. None in a stored reading that has not looked for it
    tags: str = ""  # see origins/tags.py
    other_combinations: tuple[Variant, ...] = ()  # without prices, which are on the pages at their links
    shop_name: str = ""  # with its separator, if the page has it in the product's name. Older readings have kept it
    places: tuple[AmountPlace, ...] = ()  # without markup: one for each variant. An old stored reading has none
    notices: tuple[str, ...] | None = ()  # words such as “sold out” near it. None in a stored reading that lacks them
    has_other_counts: bool = False  # such as instalments, near its price. It is not stored
    has_stock_count: bool = False  # such as “Last 6 bottles”, near its price. It is not stored
    describes_other_size: bool = False  # such as a magnum, and no attribute has a size. It is not stored
    ignores_tax_flag: bool = False  # see tax_flag.py. It is not stored
    is_as_marked_up: bool | None = False  # all its prices are the markup's. None in a stored reading that does not say
