"""Reads the variants of a product from its offers. Leaves out list prices, prices for members and damaged bottles."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from decimal import Decimal

from pricing.constants import TAX_EXCLUDED
from pricing.following.product_pages.document import absolute_url, clean_text, words_of
from pricing.following.product_pages.markup.formats import Node, list_of, nodes_of, term_of, text_of
from pricing.following.product_pages.markup.own_product import name_of
from pricing.following.product_pages.markup.prices import PLAIN, read_amounts
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.visible.amounts import ShownPrices
from pricing.money.amount_text import NUMBER, currencies_around
from pricing.money.currency_marks import currencies_of
from pricing.names.damage import DAMAGED
from pricing.names.stated_terms import StatedTerms

MAX_VARIANTS = 100
_OUT_OF_STOCK = re.compile(
    "outofstock|soldout|discontinued|^oos$|unavailable|not(available|instock)|nostock|^reserved|^false$|^no$|^0$"
    "|ausverkauft|nicht|[eé]puis[eé]|rupture|indisponible|esaurito|agotado|esgotado|uitverkocht"
)
_NOT_NEW = re.compile("damaged|used|refurbished")
_PAID_PRICES = frozenset({"", "saleprice", "regularprice"})  # the other types are list prices
_PIECES = frozenset({"", "c62", "h87", "ea", "bo", "bottle", "bottles"})  # units that count bottles
_GTINS = ("gtin13", "gtin", "gtin14", "gtin12", "gtin8")


class VariantReader:
    def __init__(self, url: str, shown: ShownPrices) -> None:
        self._url, self._shown = url, shown
        self.has_seen_damaged = False

    def read(self, products: list[Node], *, name: str) -> list[Variant]:
        """Returns the variants of nodes that describe one product. `name` is for nodes without one."""
        variants: list[Variant] = []
        for product in products:
            for model in nodes_of(product.get("hasvariant"))[:MAX_VARIANTS] or [product]:
                for offer in _offers(model):
                    for variant in self._read_offer(offer, model, product, name):
                        _add(variants, variant)
        read = [variant for variant in variants if not variant.is_price_unread]
        # An offer without a price is often a plugin's second description. One with a name of its own is a variant.
        taken = {name, *(variant.name for variant in read)}
        kept = [variant for variant in variants[:MAX_VARIANTS] if variant in read or variant.name not in taken]
        return kept if read else []

    def _read_offer(self, offer: Node, model: Node, product: Node, name: str) -> Iterator[Variant]:
        offered = next(iter(nodes_of(offer.get("itemoffered"))), {})
        nodes = (offer, offered, model)
        name = name_of(product) or name
        for part in (
            name_of(model),
            name_of(offered),
            name_of(offer),
            clean_text(_first(nodes, "size", within="name")),
        ):
            name = _join_names(name, part)
        condition = term_of(offer.get("itemcondition") or model.get("itemcondition"))
        if _NOT_NEW.match(condition) or DAMAGED.search(name):
            self.has_seen_damaged = True
            return
        if offer.get("validformembertier"):
            return
        image = _first((*nodes, product), "image", within="url") or _first(nodes, "image", within="contenturl")
        variant = Variant(
            name=name,
            price=None,
            currency=_currency(offer, offer),
            in_stock=not _OUT_OF_STOCK.search(term_of(offer.get("availability", model.get("availability")))),
            sku=clean_text(_first(nodes, "sku")),
            gtin=clean_text(_first(nodes, *_GTINS)),
            url=absolute_url(self._url, _first(nodes, "url")),
            image_url=absolute_url(self._url, image),
        )
        priced = list(self._read_prices(offer, variant))
        yield from priced or [variant]

    def _read_prices(self, offer: Node, variant: Variant) -> Iterator[Variant]:
        low, high = (self._amount(offer.get(key)) for key in ("lowprice", "highprice"))
        if low and low != high and (high or (_count(offer.get("offercount")) > 1 and not offer.get("price"))):
            yield replace(variant, price=low, range_end="low")
            yield from [replace(variant, price=high, range_end="high")] if high else []
            return
        specifications = [each for each in nodes_of(offer.get("pricespecification")) if _is_paid(each)]
        former = [
            self._amount(each.get("price")) for each in nodes_of(offer.get("pricespecification")) if _is_list(each)
        ]
        prices = [(price, each) for each in (offer, *specifications) if (price := self._amount(each.get("price")))]

        def rank(pair: tuple[Decimal, Node]) -> tuple[bool, ...]:
            price, node = pair
            return price in former, _quantity(node) > 1, term_of(node.get("pricetype")) != "saleprice", _is_net(node)

        if prices := prices or ([(low, offer)] if low else []):
            price, node = min(prices, key=rank)
            quantity = max(_quantity(node), _quantity(offer))
            is_net = any(_is_net(other) for amount, other in prices if amount == price)
            shown_as = StatedTerms(tax=TAX_EXCLUDED).words if is_net else ""
            yield replace(variant, price=price, currency=_currency(node, offer), quantity=quantity, shown_as=shown_as)

    def _amount(self, value: object) -> Decimal | None:
        """Lets what visitors see decide between several readings."""
        for text in (clean_text(text_of(each, "value")) for each in list_of(value)):
            amounts = read_amounts(text)
            shown = [each for each in amounts if self._shown.current(each)]
            if len(shown) == 1:
                return shown[0]
            if amounts and (PLAIN.fullmatch(text) or len(amounts) == 1):
                return amounts[0]
        return None


def _offers(product: Node) -> list[Node]:
    found = []
    for offer in nodes_of(product.get("offers")) or [product]:  # some shops put the price on the product
        inherited = {key: offer[key] for key in ("pricecurrency", "availability") if key in offer}
        found += [inherited | inner for inner in nodes_of(offer.get("offers"))] or [offer]
    return found[:MAX_VARIANTS]


def _first(nodes: tuple[Node, ...], *keys: str, within: str = "@id") -> str:
    return next((text for node in nodes for key in keys if (text := text_of(node.get(key), within))), "")


def _join_names(name: str, part: str) -> str:
    """Adds an option such as “Magnum” to a name. A part that repeats most of the name replaces it."""
    words, new = words_of(name), words_of(part)
    if new <= words or part == "Default Title":  # Shopify's name for the only variant
        return name
    return part if len(words & new) * 2 > len(words) else clean_text(f"{name} {part}")


def _is_net(specification: Node) -> bool:
    return term_of(specification.get("valueaddedtaxincluded")) == "false"


def _is_list(specification: Node) -> bool:
    return term_of(specification.get("pricetype")) not in _PAID_PRICES


def _is_paid(specification: Node) -> bool:
    """Returns False for a list price, a price for members, a price per litre and a charge for delivery."""
    units = (term_of(each.get("unitcode") or each.get("unittext")) for each in _measures(specification))
    is_charge = term_of(specification.get("@type")).endswith("chargespecification")
    is_special = is_charge or specification.get("validformembertier") or specification.get("pricecomponenttype")
    return not (_is_list(specification) or is_special) and (_PIECES.issuperset(units) or _is_for_content(specification))


def _measures(specification: Node) -> list[Node]:
    return [specification, *nodes_of(specification.get("referencequantity"))]


def _is_for_content(specification: Node) -> bool:
    """Returns whether a unit price is for the bottle's whole content.

    Google asks for the bottle's price with its content, and the litre as `valueReference`.
    """
    return any(each.get("valuereference") for each in _measures(specification))


def _quantity(node: Node) -> int:
    keys = ("eligiblequantity", "referencequantity", "includesobject")
    counted = [each for key in keys for each in nodes_of(node.get(key)) if term_of(each.get("unitcode")) in _PIECES]
    return max(
        (_count(each.get(key)) for each in counted for key in ("minvalue", "value", "amountofthisgood")), default=1
    )


def _count(value: object) -> int:
    return max(int(found[1]), 1) if (found := re.fullmatch(r"([0-9]{1,3})(?:\.0+)?", text_of(value))) else 1


def _currency(node: Node, offer: Node) -> str:
    named = currencies_of(_first((node, offer), "pricecurrency", "currency"))
    number = NUMBER.search(text_of(node.get("price")))
    possible = named or (currencies_around(number) if number else frozenset())
    return min(possible) if len(possible) == 1 else ""


def _add(variants: list[Variant], new: Variant) -> None:
    """Joins two descriptions of one offer. Themes and their plugins often each write one."""
    for index, old in enumerate(variants[:MAX_VARIANTS]):
        pairs = ((old.sku, new.sku), (old.gtin, new.gtin), (old.currency, new.currency))
        differ = any(a and b and a != b for a, b in pairs) or ("?" in old.url and "?" in new.url and old.url != new.url)
        is_same = old.name == new.name or (old.sku and old.sku == new.sku and old.url == new.url)
        if is_same and not differ and (old.price, old.quantity) == (new.price, new.quantity):
            known = {name: getattr(old, name) or getattr(new, name) for name in ("sku", "gtin", "url", "currency")}
            variants[index] = replace(old, in_stock=old.in_stock and new.in_stock, **known)
            return
    variants.append(new)
