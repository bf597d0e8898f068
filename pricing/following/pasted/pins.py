"""Finds the variant that a user has confirmed on a later reading of its page. In doubt it is missing. Pure.

Its offer lapses if we cannot tell which variant it is, if the page shows another currency or market, or if the price
is PAGE_PRICE_FACTOR away from the confirmed one. It also lapses if the price changes beside a new notice of selling
out. “Almost sold out”, a notice about collection, and one that a sold-out variant explains are no such notices.

If a page begins to state attributes, the bottle is still found. If they show that it is not a standard bottle, its
price must be near the confirmed one, and is no longer public.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from decimal import Decimal
from operator import attrgetter
from typing import Literal

from pricing import labels
from pricing.constants import TAX_EXCLUDED
from pricing.following.pasted.bottles import describe_variant, read_bottle
from pricing.following.pasted.candidates import PinCandidates, is_near
from pricing.following.pasted.shown_pins import find_again
from pricing.following.product_pages.addresses import chosen_options, options_in, split_address
from pricing.following.product_pages.document import respace
from pricing.following.product_pages.doubts import is_heading_of
from pricing.following.product_pages.product import ATTRIBUTES, PageProduct, Variant
from pricing.following.product_pages.variants.codes import contradict, find_by_codes, read_codes
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from pricing.following.product_pages.variants.woocommerce_form import is_variation
from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.matching import SoughtWine
from pricing.names.rewording import is_reworded

_MARKET_FOLDER = re.compile(r"/([a-z]{2}(?:[-_][a-z]{2})?)(?:/|$)")
_MARKET_PARAMETERS = ("country", "market", "currency", "id_currency", "___store")


class MissingError(Exception):
    """The page does not offer the pinned variant. The message gives the user the reason."""


class UnreadPriceError(MissingError):
    """The page may still offer the pinned variant, but we cannot tell at which price."""


@dataclass(frozen=True, slots=True)
class Reading:
    """A page's product, and the page's address after redirects."""

    url: str
    product: PageProduct


@dataclass(frozen=True, slots=True)
class Pin:
    """A variant, with the reading in which it was chosen."""

    reading: Reading
    variant: Variant
    is_provisional: bool = False  # it was made from a listing, without reading the page
    has_met_rivals: bool = False  # since then, the page has had offers that only their prices told apart


def narrow(pin: Pin, reading: Reading) -> Reading:
    """Returns the reading with the variants that can be the pinned one."""
    return replace(reading, product=PinCandidates(pin.variant, pin.reading.product, reading.product).narrow())


def find_variant(pin: Pin, reading: Reading) -> Variant:
    """Raises MissingError."""
    old_name, name = pin.reading.product.name, reading.product.name
    if old_name != name and respace(old_name, like=name) == name:  # an older reading glued a subtitle to it
        pin = rename_pin(pin, old_name, name)
    if is_from_text(pin, reading):
        return _find_shown(pin, reading)
    return _find_candidate(pin, narrow(pin, reading))


def rename_pin(pin: Pin, old_text: str, new_text: str) -> Pin:
    """Replaces a text in the names of the product and its variants."""

    def rename(variant: Variant) -> Variant:
        return replace(variant, name=variant.name.replace(old_text, new_text))

    old = pin.reading.product
    product = replace(old, name=old.name.replace(old_text, new_text))
    return change_variants(replace(pin, reading=replace(pin.reading, product=product)), rename)


def change_variants(pin: Pin, change: Callable[[Variant], Variant]) -> Pin:
    """Changes the pinned variant and all those of its reading alike."""
    old = pin.reading.product
    product = replace(old, variants=tuple(map(change, old.variants)), selected=old.selected and change(old.selected))
    return replace(pin, reading=replace(pin.reading, product=product), variant=change(pin.variant))


def may_have_sold_out(pin: Pin, reading: Reading, variant: Variant) -> bool:
    """Returns whether a changed price comes with a notice of selling out that the user has not seen.

    The price and the button may then be those of the wine that the shop suggests instead. The markup's price cannot.
    """
    if pin.is_provisional or reading.product.is_as_marked_up or variant.price == pin.variant.price:
        return False
    if not all(each.in_stock for each in reading.product.variants):  # the notice is explained
        return False
    return bool(Counter(reading.product.notices) - Counter(pin.reading.product.notices))


def is_from_text(pin: Pin, reading: Reading) -> bool:
    """Returns whether the page had no price in its markup when the user confirmed it, or has none now."""
    return not (pin.reading.product.is_marked_up and reading.product.is_marked_up)


def _find_shown(pin: Pin, reading: Reading) -> Variant:
    """Returns the pinned variant among the prices that the page shows, or raises why it cannot.

    The error is UnreadPriceError if the page may still sell the wine, such as while it has the wine's heading and does
    not call it sold out. Otherwise it is MissingError.
    """
    before, product = pin.reading.product, reading.product
    if _market(reading.url) != _market(pin.reading.url) and not pin.is_provisional:
        raise UnreadPriceError(labels.OTHER_MARKET)
    found = None if before.is_marked_up else find_again(before, pin.variant, product)
    if found and _is_same_bottle(pin, product, found) and _has_same_tax(pin, product, found):
        if found.price and pin.variant.currency not in ("", found.currency):
            raise UnreadPriceError(labels.OTHER_CURRENCY)
        return found
    if not (is_heading_of(product.name, before.name) and any(variant.in_stock for variant in product.variants)):
        raise MissingError(labels.VARIANT_MISSING)
    raise UnreadPriceError(labels.NO_MARKUP if before.is_marked_up else labels.AMOUNT_IN_DOUBT)


def _has_same_tax(pin: Pin, product: PageProduct, variant: Variant) -> bool:
    old, new = read_details(pin.reading.product, pin.variant), read_details(product, variant)
    return (old.tax == TAX_EXCLUDED) == (new.tax == TAX_EXCLUDED)


def _find_candidate(pin: Pin, reading: Reading) -> Variant:
    if _lacks_attributes(pin, reading):
        return max(_find_without_attributes(pin, reading), key=attrgetter("in_stock"))
    if not pin.is_provisional and _market(reading.url) != _market(pin.reading.url):
        raise UnreadPriceError(labels.OTHER_MARKET)
    same = [each for each in reading.product.variants if _is_same_bottle(pin, reading.product, each)]
    priced = [each for each in same if each.price is None or each.currency == pin.variant.currency]
    if same and not priced:
        raise UnreadPriceError(labels.OTHER_CURRENCY)
    if pin.has_met_rivals:  # one of them may be all that is left
        priced = [each for each in priced if is_near(each, pin.variant) or _is_labelled(reading.product, each)]
    for rule in (_by_identifier, _by_label, _by_address if pin.is_provisional else _by_place, _by_price):
        if len(found := rule(pin, reading.product, priced)) == 1:
            return found[0]
    if any(_may_be_pinned(pin, variant) for variant in reading.product.variants):
        raise UnreadPriceError(labels.VARIANT_MISSING)
    raise MissingError(labels.VARIANT_MISSING)


def note_rivals(pin: Pin, reading: Reading) -> Pin:
    """Returns the pin, which remembers it if its variant has got namesakes that have no codes of their own."""
    product = reading.product
    namesakes = [each for each in _namesakes(product, pin.variant) if each.currency == pin.variant.currency]
    has_more = len(namesakes) > len(_namesakes(pin.reading.product, pin.variant))
    return replace(pin, has_met_rivals=True) if has_more and not _by_identifier(pin, product, namesakes) else pin


def renew(pin: Pin, reading: Reading) -> Pin:
    """Completes a pin from a reading that knew less about the page. That must not make its offer count as missing."""
    pin = _add_options(pin, reading)
    if not _lacks_attributes(pin, reading):
        return _add_shown_lines(pin, reading)
    pin = _add_shown_lines(pin, _without_attributes(pin, reading)[0])
    with suppress(MissingError):
        variant, *others = _find_without_attributes(pin, reading)
        if not others and is_near(variant, pin.variant):  # jumps are measured from the pin's price
            product = replace(reading.product, producer=pin.reading.product.producer)  # as the user confirmed it
            return replace(pin, reading=replace(reading, product=product), variant=variant)
    return pin


def _add_options(pin: Pin, reading: Reading) -> Pin:
    """Ties a pin without options to the only combination that fits it, so that its price is free to change."""
    old, product = pin.reading.product, narrow(pin, reading).product
    if options_in(pin.variant.url) or len(product.variants) != 1 or not chosen_options(product.variants[0].url):
        return pin
    [variant] = product.variants
    is_same_page = (product.name, _market(reading.url)) == (old.name, _market(pin.reading.url))
    is_same_vintage = read_details(old, pin.variant).vintage in (None, read_details(product, variant).vintage)
    if not (is_same_page and is_same_vintage and variant.price and variant.currency == pin.variant.currency):
        return pin
    return Pin(replace(reading, product=replace(product, producer=old.producer)), variant)


def _lacks_attributes(pin: Pin, reading: Reading) -> bool:
    had, has = (any(ATTRIBUTES in variant.name for variant in each.product.variants) for each in (pin.reading, reading))
    return has and not had


def _without_attributes(pin: Pin, reading: Reading) -> tuple[Reading, dict[Variant, list[Variant]]]:
    """Returns what the markup alone says, and the variants that each of its offers stands for.

    Of variations, the markup has only the lowest and the highest price.
    """
    product, old = reading.product, pin.reading.product
    prices = sorted({each.price for each in product.variants if each.price})
    plain: dict[Variant, list[Variant]] = {}
    if prices and all(map(is_variation, product.variants)):
        ends: dict[Literal["", "low", "high"], Decimal]
        ends = {"low": prices[0], "high": prices[-1]} if len(prices) > 1 else {"": prices[0]}
        for end, price in ends.items():
            same = [each for each in product.variants if each.price == price]
            offer = replace(pin.variant, name=product.name, price=price, currency=same[0].currency, range_end=end)
            plain[offer] = same
    else:
        for each in product.variants:
            plain.setdefault(replace(each, name=each.own_name), []).append(each)
    selected = next((offer for offer, same in plain.items() if product.selected in same), None)
    category = old.category if product.category.startswith(old.category) else product.category
    product = replace(product, variants=tuple(plain), selected=selected, category=category)
    return replace(reading, product=product), plain


def _find_without_attributes(pin: Pin, reading: Reading) -> list[Variant]:
    """Returns variants of one price. Another size counts only at a near price. Raises MissingError."""
    plain_reading, variants = _without_attributes(pin, reading)
    found = variants[_find_candidate(pin, plain_reading)]
    size = read_details(pin.reading.product, pin.variant).packing or Packing(1, BOTTLE_ML)
    same_size = [each for each in found if read_details(reading.product, each).packing in (None, size)]
    if not (same_size or is_near(found[0], pin.variant)):
        raise MissingError(labels.VARIANT_MISSING)
    return same_size or found


def _add_shown_lines(pin: Pin, reading: Reading) -> Pin:
    """Completes a pin from a reading that had neither the canonical address nor the lines around the price."""
    if pin.reading.product.canonical_url is not None:
        return pin
    offer = attrgetter("name", "price", "currency", "sku", "url")
    unchanged = [variant for variant in reading.product.variants if offer(variant) == offer(pin.variant)]
    if len(unchanged) == 1 and reading.url == pin.reading.url:
        return replace(pin, reading=reading, variant=unchanged[0])
    product = replace(pin.reading.product, canonical_url=reading.product.canonical_url)
    return replace(pin, reading=replace(pin.reading, product=product))


def is_unambiguous(pin: Pin) -> bool:
    """Returns whether the page alone says what the price is for, so that it does not rest on the user's word."""
    product, variant = pin.reading.product, pin.variant
    if not is_price_clear(variant):
        return False
    if pin.is_provisional or not product.is_marked_up or read_details(product, variant).unclear:
        return False
    return _is_only(pin, lambda each: read_bottle(product, each))


def _market(url: str) -> tuple[str | None, ...]:
    path, parameters = split_address(url)
    folder = _MARKET_FOLDER.match(path)
    return folder and folder[1], *map(parameters.get, _MARKET_PARAMETERS)


def _is_same_bottle(pin: Pin, product: PageProduct, variant: Variant) -> bool:
    """Compares wine, vintage, size and terms. A caption counts only while visitors see the price."""
    if not pin.reading.product.producer:  # naming one now does not make it another wine
        product = replace(product, producer="")
    old, new = read_details(pin.reading.product, pin.variant), read_details(product, variant)
    before, now = describe_variant(pin.reading.product, pin.variant), describe_variant(product, variant)
    has_lost_caption = not any(map(str.isdigit, variant.shown_as)) and new.title == old.title
    is_same = (old.vintage, old.terms, old.unclear, before.size_ml) == (
        new.vintage,
        new.terms,
        new.unclear,
        now.size_ml,
    )
    if not (is_same or has_lost_caption) or variant.quantity != pin.variant.quantity:
        return False
    if now.clean_title == before.clean_title and now.producer == before.producer:
        return True
    prices = [{each.currency: float(each.price)} if each.price else {} for each in (variant, pin.variant)]
    return is_reworded(SoughtWine(now, prices=prices[0]), SoughtWine(before, prices=prices[1]))


def _may_be_pinned(pin: Pin, variant: Variant) -> bool:
    """Returns whether a variant in stock may be the pinned one, by its name and price.

    With the same name and a very different price, it is more likely another size.
    """
    is_namesake = variant.in_stock and variant.name == pin.variant.name
    return is_namesake and (is_near(variant, pin.variant) or not is_price_clear(variant))


def _namesakes(product: PageProduct, variant: Variant) -> list[Variant]:
    return [each for each in product.variants if each.name == variant.name]


def _is_labelled(product: PageProduct, variant: Variant) -> bool:
    return read_details(product, variant).packing is not None


def _rivals(pin: Pin) -> list[Variant]:
    variants = pin.reading.product.variants
    return [each for each in variants if each != pin.variant and each.currency in ("", pin.variant.currency)]


def _is_only(pin: Pin, feature: Callable[[Variant], object]) -> bool:
    """Returns whether a feature told the variant from the others when it was chosen."""
    return feature(pin.variant) not in map(feature, _rivals(pin))


def _by_identifier(pin: Pin, product: PageProduct, candidates: list[Variant]) -> list[Variant]:
    if pin.variant.range_end:
        return []
    old = pin.reading.product
    rivals = [read_codes(rival, old) for rival in _rivals(pin)]
    exact = [variant for variant in candidates if not variant.range_end]
    same = find_by_codes(read_codes(pin.variant, old), rivals, product, exact)
    return [same] if same else []


def _by_label(pin: Pin, product: PageProduct, candidates: list[Variant]) -> list[Variant]:
    """Trusts a stated size, or a name of the variant's own."""
    old = pin.reading.product
    stated = [each for each in candidates if _is_labelled(product, each)]
    if stated and _is_labelled(old, pin.variant) and _is_only(pin, lambda each: read_bottle(old, each)):
        return stated
    if (pin.variant.own_name != old.name or is_variation(pin.variant)) and _is_only(pin, lambda each: each.name):
        return [each for each in candidates if each.name == pin.variant.name and not each.range_end]
    return []


def _by_place(pin: Pin, product: PageProduct, candidates: list[Variant]) -> list[Variant]:
    """Trusts the order of the variants of one name if they look as they did."""
    old = _namesakes(pin.reading.product, pin.variant)
    new = [each for each in product.variants if any(each.name == candidate.name for candidate in candidates)]
    if [each.range_end for each in old] != [each.range_end for each in new]:
        return []
    if (len(old) > 1 or pin.variant.range_end) and not all(map(is_near, old, new)):
        return []
    found = new[old.index(pin.variant)]
    return [found] if found in candidates and not _contradict(pin, product, found) else []


def _by_address(pin: Pin, product: PageProduct, candidates: list[Variant]) -> list[Variant]:
    return [each for each in candidates if each == product.selected]


def _by_price(pin: Pin, product: PageProduct, candidates: list[Variant]) -> list[Variant]:
    """Returns the candidates that have the pinned price and do not contradict the pin.

    An unchanged price cannot be a false drop.
    """
    return [each for each in candidates if each.price == pin.variant.price and not _contradict(pin, product, each)]


def _contradict(pin: Pin, product: PageProduct, variant: Variant) -> bool:
    has_other_path = len(pin.reading.product.variants) > 1 and pin.variant.url != variant.url
    return has_other_path or contradict(read_codes(pin.variant, pin.reading.product), read_codes(variant, product))
