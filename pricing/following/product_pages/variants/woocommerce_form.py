"""Reads the variations in the form of a WooCommerce page, whose markup has only their lowest and highest price.

With more than 30 variations, the form has none and asks the shop for the one that a visitor chooses.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

from selectolax.lexbor import LexborNode

from pricing.following.product_pages.addresses import Parameters, split_address
from pricing.following.product_pages.checks.terms import find_page_tax, read_price_terms
from pricing.following.product_pages.document import absolute_url, attribute, clean_text
from pricing.following.product_pages.markup.formats import Node, nodes_of, text_of
from pricing.following.product_pages.markup.offers import MAX_VARIANTS
from pricing.following.product_pages.markup.own_product import PageSubject
from pricing.following.product_pages.markup.prices import PLAIN, read_amounts
from pricing.following.product_pages.product import ATTRIBUTES, Variant
from pricing.following.product_pages.variants.attributes import Attribute, read_attributes
from pricing.following.product_pages.variants.names import name_variation
from pricing.following.product_pages.variants.woocommerce_discounts import find_listed_discount
from pricing.following.product_pages.visible.amounts import ShownPrices
from pricing.following.product_pages.visible.own_part import OwnPart
from pricing.following.product_pages.visible.product_area import ProductArea, area_of
from pricing.names.damage import DAMAGED
from pricing.names.stated_terms import NO_TERMS, StatedTerms, split_terms

OPTION_PREFIX = "attribute_"  # begins the name of an option's field, and of its parameter in a link
_OF_PAGE = ("product", "post_type", "p", "lang", "currency")  # parameters that are part of a product's address
_MINIMUM = re.compile("[0-9]{1,3}")


def chosen_attributes(url: str) -> Parameters:
    """Returns the options that an address chooses, such as `attribute_pa_size=magnum`."""
    return {name: value for name, value in split_address(url)[1].items() if name.startswith(OPTION_PREFIX)}


def is_variation(variant: Variant) -> bool:
    parameters = parse_qsl(urlsplit(variant.url).query)
    return ATTRIBUTES in variant.name and any(
        name == "variation_id" or name.startswith(OPTION_PREFIX) for name, _ in parameters
    )


def read_variations(
    own_part: OwnPart,
    subject: PageSubject,
    product: Variant,
    facts: Sequence[Attribute],
    shown: ShownPrices,
    area: ProductArea,
) -> list[Variant]:
    """Returns nothing if the page has no variation with a price. `product` is an offer of the markup."""
    form = _find_form(own_part, subject)
    if form is None:
        return []
    fields = _OptionLists(form)
    page_price = next((each.html or "" for each in own_part.select("p.price")), "")
    variants = []
    for variation in _decode(attribute(form, "data-product_variations")):
        chosen = _read_choices(variation)
        price, terms, caption = _read_price(variation, area, page_price, product.currency)
        options = [fields.read(name, value) for name, value in chosen.items()]
        described = read_attributes(product.name, options=options, facts=[*fields.all(), *facts], price_words=caption)
        name, minimum = name_variation(product.name, described), text_of(variation.get("min_qty"))
        if price is None or DAMAGED.search(name):
            continue
        is_sold = all(variation.get(each, True) for each in ("is_in_stock", "is_purchasable", "variation_is_active"))
        variant = Variant(
            name=name,
            price=price,
            currency=product.currency,
            in_stock=is_sold,
            sku=clean_text(text_of(variation.get("sku"))),
            url=_link(subject.url, chosen or {"variation_id": text_of(variation.get("variation_id"))}),
            image_url=absolute_url(subject.url, text_of(variation.get("image"), "url")) or product.image_url,
            quantity=max(int(minimum), 1) if _MINIMUM.fullmatch(minimum) else 1,
            shown_as=terms.words,
        )
        variants.append(variant)
    page_tax = StatedTerms(tax=find_page_tax(variants, shown, area)).words
    return [each if each.shown_as else replace(each, shown_as=page_tax) for each in variants]


def _find_form(own_part: OwnPart, subject: PageSubject) -> LexborNode | None:
    """Returns the form with the variations of the page's own product, or None.

    The form of another product, such as in a quick view, is sent to that product's page.
    """
    for form in own_part.select("form[data-product_variations]"):
        action = absolute_url(subject.url, attribute(form, "action"))
        if not action or subject.is_here(action):
            return form
    return None


def _decode(text: str) -> list[Node]:
    try:
        return nodes_of(json.loads(text, parse_float=Decimal))[:MAX_VARIANTS]
    except (ValueError, ArithmeticError, RecursionError):
        return []


def _read_choices(variation: Node) -> dict[str, str]:
    """Returns the values by the names of their fields. An empty value stands for any."""
    attributes = next(iter(nodes_of(variation.get("attributes"))), {})
    return {clean_text(name): clean_text(text_of(value)) for name, value in attributes.items() if text_of(value)}


class _OptionLists:
    """The form's lists of options. Variations have only their slugs, such as `1-5-l` for “1.5 l”."""

    def __init__(self, form: LexborNode) -> None:
        labels = {attribute(each, "for"): clean_text(each.text()).rstrip(" :") for each in form.css("label[for]")}
        self._labels: dict[str, str] = {}
        self._texts: dict[str, dict[str, str]] = {}
        for select in form.css(f'select[name^="{OPTION_PREFIX}"]'):
            name = attribute(select, "name")
            self._labels[name] = labels.get(attribute(select, "id"), "")
            options = ((clean_text(attribute(each, "value")), clean_text(each.text())) for each in select.css("option"))
            self._texts[name] = {value: text for value, text in options if value}

    def read(self, name: str, value: str) -> Attribute:
        return Attribute(self._label(name), (self._texts.get(name, {}).get(value, value),))

    def all(self) -> list[Attribute]:
        return [Attribute(self._label(name), tuple(texts.values())) for name, texts in self._texts.items()]

    def _label(self, name: str) -> str:
        return self._labels.get(name) or unquote(name).removeprefix(OPTION_PREFIX).removeprefix("pa_").replace("-", " ")


def _read_price(
    variation: Node, page_area: ProductArea, page_price: str, currency: str
) -> tuple[Decimal | None, StatedTerms, str]:
    """Returns the price, its terms and its words. If all variations have one price, only the page shows them."""
    own = _read_amount(variation.get("display_price"))
    if own is None:
        return None, NO_TERMS, ""
    price_html = text_of(variation.get("price_html"))
    regular = _read_amount(variation.get("display_regular_price")) or own
    amount = find_listed_discount(own, regular, currency, price_html or page_price) or own
    area = area_of(price_html) if price_html else page_area
    price, terms = read_price_terms(amount, area) or (amount, split_terms(clean_text(price_html))[0])
    shown = area.find(amount)
    return price, terms, shown.caption if shown else ""


def _read_amount(value: object) -> Decimal | None:
    text = text_of(value)
    return next(iter(read_amounts(text)), None) if PLAIN.fullmatch(text) else None


def _link(url: str, chosen: dict[str, str]) -> str:
    """Returns the address at which the page opens with these options."""
    parts = urlsplit(url)
    page = [(name, value) for name, value in parse_qsl(parts.query) if name in _OF_PAGE]
    query = urlencode([*page, *((unquote(name), unquote(value)) for name, value in chosen.items())])
    return absolute_url(url, parts._replace(query=query, fragment="").geturl())
