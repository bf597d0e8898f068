"""Lists the amounts that may be the price on a page without a price in its markup, the likeliest first.

The likeliest is sometimes wrong. So this is only for pasted pages, whose users say which amount is the price.

It is the amount in an element with an ID such as `product-price`. Otherwise it is the first that stands outside a
sentence, has no condition, and has no lower price or price with tax beside it.

We read no style sheets. So if “De R$ 120” stands above “R$ 48”, we assume a sale, however deep the cut. An amount after
“+” or “1 l =”, or below a label such as “Delivery”, is listed last. If “Delivery” or “Coupon” stands only below a bare
amount, we cannot tell that amount from a sale.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import replace
from decimal import Decimal
from typing import NamedTuple

from selectolax.lexbor import LexborHTMLParser, LexborNode

from pricing import labels
from pricing.constants import LARGEST_NATIVE_PRICE
from pricing.following.product_pages.checks.doubtful_amounts import is_only_list_price
from pricing.following.product_pages.checks.stock import says_sold_out
from pricing.following.product_pages.checks.terms import find_price_with_tax
from pricing.following.product_pages.document import attribute, clean_text, words_of
from pricing.following.product_pages.product import CHARGE, AmountPlace, PageProduct
from pricing.following.product_pages.unmarked.category_pages import is_list
from pricing.following.product_pages.unmarked.places import find_place
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice, ShownPrices
from pricing.following.product_pages.visible.lines import ADD_TO_CART, Looks
from pricing.following.product_pages.visible.product_area import ProductArea, find_area, whole_page
from pricing.money.amount_text import NUMBER, amount_of, currencies_around

MAX_AMOUNTS = 8
MAX_LABEL_WORDS = 4  # more are a sentence about something else
MAX_HEADINGS = 50
MAX_LINES_TO_PRICE = 150  # further than with markup, since a person looks at the result
_TITLE_PARTS = re.compile(r"\s[|–—•:»-]+\s")
_OTHER_PRICE = re.compile(
    r"[0-9]|ship|deliver|total|cart|basket|sav|unit|tax|vat|net|used|member|min|max|filter|relat|recomm|similar|sell",
    re.IGNORECASE,
)
_BESIDE = "a *, aside *, nav *, footer *"


class ShownAmount(NamedTuple):
    price: ShownPrice
    place: AmountPlace


def find_heading(page: LexborHTMLParser, shown: ShownPrices) -> str:
    """Returns the product's name, or "". The main heading may be the shop's name, and the title may have both."""
    title = page.css_first("head title")
    parts = [words_of(part) for part in _TITLE_PARTS.split(_text(title))] if title else []
    title_words = frozenset[str]().union(*parts)
    main = [text for each in page.css("h1")[:MAX_HEADINGS] if (text := _text(each)) and not _is_logo(each)]
    if main and not words_of(main[0]) <= title_words:
        return main[0]
    lines = (line for line in shown.lines if not line.looks(Looks.LINK | Looks.MARGIN | Looks.HIDDEN))
    others = [line for line in lines if words_of(line.text) in filter(None, parts)]
    headings = [line.text for line in others if line.looks(Looks.HEADING)]
    names = [*main[:1], *headings] or [line.text for line in others]
    return clean_text(max(names, key=lambda name: len(words_of(name)), default=""))


def _is_logo(heading: LexborNode) -> bool:
    around = [each for each in (heading, heading.parent) if each is not None]
    return any("logo" in f"{attribute(each, 'id')} {attribute(each, 'class')}".lower() for each in around)


def _text(element: LexborNode) -> str:
    return clean_text(element.text(separator=" "))


def find_text_area(shown: ShownPrices, name: str, other_products: Collection[str]) -> ProductArea:
    """Ends the area at the name of another product that the markup describes."""
    area = find_area(shown, name, max_lines_to_price=MAX_LINES_TO_PRICE)
    names = set(filter(None, map(words_of, other_products)))
    below_heading = list(area.lines.items())[1:]
    end = next((number for number, line in below_heading if words_of(line.text) in names), len(shown.lines))
    lines = {number: line for number, line in area.lines.items() if number < end}
    amounts = [
        replace(price, kind=AmountKind.PRICE, caption=clean_text(lines[price.line_number].text))
        if is_only_list_price(price, area)
        else price
        for price in area.amounts
        if price.line_number in lines
    ]
    return ProductArea(lines, amounts)


def find_refusal(
    product: PageProduct,
    shown: ShownPrices,
    area: ProductArea,
    amounts: list[ShownAmount],
    *,
    other_products: Collection[str],
    shop_names: Collection[str],
) -> str:
    """Returns why none of the amounts can be watched, or ""."""
    has_id = any(amount.place.has_id for amount in amounts)
    is_named_after_shop = words_of(product.name) in map(words_of, shop_names)

    # Only a price's ID rules out a list: some shops mark up a category as a product.
    if not has_id and _shows_list(shown, area, has_amounts=bool(amounts), is_named_after_shop=is_named_after_shop):
        return labels.SEVERAL_PRODUCTS
    if any(amount.place.role == "price" for amount in amounts):
        return ""
    if amounts:  # “From €40”
        return labels.ONLY_RANGE
    return _explain_no_amounts(product, shown, area, other_products)


def _shows_list(shown: ShownPrices, area: ProductArea, *, has_amounts: bool, is_named_after_shop: bool) -> bool:
    heading = min(area.lines, default=0)
    if is_named_after_shop:  # the shop's name may stand below the list too
        return any(is_list(shown, heading=start, may_have_own_price=False) for start in (heading, 0))
    return is_list(shown, heading=heading, may_have_own_price=has_amounts)


def _explain_no_amounts(
    product: PageProduct, shown: ShownPrices, area: ProductArea, other_products: Collection[str]
) -> str:
    if len(other_products) > 1 and not product.is_marked_up:
        return labels.SEVERAL_PRODUCTS
    if says_sold_out(shown, area):
        return labels.SOLD_OUT_WITHOUT_PRICE
    if any(price.kind is AmountKind.FORMER and price.currencies for price in area.amounts):  # “Was €50”
        return labels.ONLY_LIST_PRICE
    if product.is_marked_up:
        return labels.NO_PRICE
    if not area.lines and any(price.currencies for price in shown.all):  # prices, but no heading
        return labels.NO_PRODUCT_NAME
    if _has_only_links(area):
        return labels.NO_PRODUCT
    return labels.NO_PRICE


def _has_only_links(area: ProductArea) -> bool:
    """Returns whether the heading is that of a home page or a menu."""
    below_heading = [line for line in area.lines.values() if not line.looks(Looks.TITLE | Looks.HEADING)]
    return bool(below_heading) and all(line.looks(Looks.LINK) for line in below_heading)


def find_price_by_id(page: LexborHTMLParser, shown: ShownPrices) -> ShownPrice | None:
    """Returns the price in elements with IDs such as `product-price`, if they agree.

    An ID is unique on a page, so lists of products use classes or numbered IDs.
    """
    if not (page.css("h1") and any(map(_adds_to_cart, page.css("button, input")))):
        return None
    beside = {each.mem_id for each in page.css(_BESIDE)}
    prices: dict[Decimal, ShownPrice] = {}
    for element in page.css('[id*="price" i]'):
        if element.mem_id not in beside and not _OTHER_PRICE.search(attribute(element, "id")):
            text = clean_text(element.text())
            number = NUMBER.search(text)
            is_alone = number and len(text) - len(number[0]) <= len("USD ")
            if number and is_alone and currencies_around(number):
                signed = [price for price in shown.current(amount_of(number)) if price.currencies]
                prices |= {price.amount: price for price in signed[:1]}
    return next(iter(prices.values())) if len(prices) == 1 else None


def _adds_to_cart(control: LexborNode) -> bool:
    names = " ".join(attribute(control, each) for each in ("id", "name", "class"))
    is_usable = "disabled" not in control.attrs and attribute(control, "type") != "hidden"
    return is_usable and bool(ADD_TO_CART.search(names))


def list_amounts(shown: ShownPrices, area: ProductArea, by_id: ShownPrice | None) -> list[ShownAmount]:
    """Returns each amount once. Leaves out what the page calls a former price, a saving or a charge."""
    id_amount = by_id.amount if by_id else None
    prices = [(price, area) for price in area.prices]
    if by_id and all(price.amount != id_amount for price in area.prices):
        prices.append((by_id, whole_page(shown)))
    heading = min(area.lines, default=0)
    ranked = []
    for price, around in prices:
        if 0 < price.amount <= LARGEST_NATIVE_PRICE:
            place = find_place(price, around, heading=heading, has_id=price.amount == id_amount)
            ranked.append((_rank(price, place, around), ShownAmount(price, place)))
    amounts: dict[Decimal, ShownAmount] = {}
    for _, amount in sorted(ranked, key=lambda each: each[0]):
        amounts.setdefault(amount.price.amount, amount)
    return list(amounts.values())[:MAX_AMOUNTS]


def _rank(price: ShownPrice, place: AmountPlace, area: ProductArea) -> tuple[bool, ...]:
    """Returns the sort key that puts the likeliest price first.

    Of amounts with the same rank, the first on the page is the likeliest.
    """
    return (
        place.role == "former",
        not place.has_id,
        place.label == CHARGE,
        place.has_condition,
        not price.caption or len(place.label.split()) > MAX_LABEL_WORDS,
        find_price_with_tax(price, area) is not None,
        bool(price.looks & Looks.CHOICE),
    )
