"""Decides which variants of a page are clear enough to be listed. Pure.

Nobody confirms these prices, so a variant is listed only if we can tell its size. What a page had before counts too:
when a bottle sells out, the half bottle that takes its place often has the same name.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, replace
from decimal import ROUND_HALF_UP, Decimal
from hashlib import blake2b
from typing import Any
from urllib.parse import urlsplit

from pricing import labels
from pricing.constants import PAGE_PREFIX, TAX_UNKNOWN
from pricing.following.product_pages.addresses import chosen_options, options_in
from pricing.following.product_pages.document import respace
from pricing.following.product_pages.markup.prices import are_near
from pricing.following.product_pages.product import ATTRIBUTES, PageProduct, Variant
from pricing.following.product_pages.variants.codes import find_by_key, read_codes
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from pricing.following.product_pages.wording.captions import name_with_options
from pricing.money import CENT
from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.listed import read_listing
from pricing.names.matching import SoughtWine, describe_listing
from pricing.names.rewording import is_reworded
from pricing.names.stated_terms import StatedTerms, split_title

MAX_LISTINGS = 150  # of a page, with those that it no longer has
NAMES = ""  # the key in `SitemapPage.taxes`, which no product has, of the present names by the first ones
NEVER_CLEAR = "??"  # the identity of a listing whose variant was in doubt from its first reading
OLDER_NEVER_CLEAR = "?"  # the same from a reading that took the bottles left for a case

BOTTLE = Packing(1, BOTTLE_ML)


@dataclass(frozen=True, slots=True)
class PageListing:
    """A variant, known by its name. Unless it `is_current`, its fields are from when it last was, if ever."""

    name: str
    is_current: bool = False
    identity: str | None = None  # its codes, if they tell it from other variants of the same name
    price: str = ""
    currency: str = ""
    in_stock: bool = False
    gtin: str = ""
    url: str = ""
    image_url: str = ""
    producer: str = ""
    category: str = ""
    tax: str = TAX_UNKNOWN
    first_name: str = ""  # if it was first listed in other words or without its attributes; its ID stays
    doubt: str = ""  # why we have no price, if the page may still sell it
    tags: str = ""

    @property
    def key(self) -> str:
        return self.first_name or self.name


def load_listings(
    products: list[dict[str, Any]],
    taxes: dict[str, Any] | None,
    doubts: dict[str, str] | None = None,
    tags: dict[str, str] | None = None,
) -> list[PageListing]:
    listings = []
    for stored in products:
        tax = (taxes or {}).get(stored["name"], TAX_UNKNOWN)
        doubt = "" if stored["is_current"] else (doubts or {}).get(stored["name"], "")
        own_tags = (tags or {}).get(stored["name"], "")
        listings.append(PageListing(**stored, tax=tax, doubt=doubt, tags=own_tags))
    names = (taxes or {}).get(NAMES, {})
    return [_rename(listing, names.get(listing.name, listing.name)) for listing in listings]


def dump_listings(listings: Sequence[PageListing]) -> dict[str, Any]:
    """Returns the columns of a SitemapPage. Taxes, doubts and tags have their own, which are NULL in older rows."""
    products = [asdict(listing) | {"name": listing.key} for listing in listings]
    taxes = {product["name"]: product.pop("tax") for product in products}
    for product in products:
        del product["first_name"], product["doubt"], product["tags"]
    names = {listing.key: listing.name for listing in listings if listing.first_name}
    doubts = {listing.key: listing.doubt for listing in listings if listing.doubt}
    tags = {listing.key: listing.tags for listing in listings if listing.tags}
    return {"products": products, "taxes": taxes | {NAMES: names}, "doubts": doubts, "tags": tags}


def listing_id(page_key: str, listing: PageListing) -> str:
    return f"{PAGE_PREFIX}{page_key}/{blake2b(listing.key.encode(), digest_size=6).hexdigest()}"


def page_of_listing(source_id: str) -> str:
    return source_id.removeprefix(PAGE_PREFIX).partition("/")[0]


def read_listings(product: PageProduct, url: str, before: Sequence[PageListing]) -> list[PageListing]:
    """Returns a listing for each name among the variants, and then those that the page no longer has."""
    before = [listing for listing in before if not (_is_placeholder(listing) or _was_false_case(listing, product))]
    before = _separate_subtitles(before, product.name)
    by_name = _group(product, before)
    before = _follow_names(product, by_name, before)
    before = _follow_rewording(product, by_name, before)
    known = {each.name: each for each in before}

    listings: dict[str, PageListing] = {}
    for name, variants in by_name.items():
        old = known.get(name)
        is_clear = _has_clear_size(name, product.name, by_name, known)
        if old and all(variant.is_price_unread for variant in variants):
            listings[name] = replace(old, is_current=False, doubt=labels.VARIANT_PRICE_UNREAD)
        elif _may_be_other_size(product):
            placeholder = PageListing(name, in_stock=True)
            listings[name] = replace(old or placeholder, is_current=False, doubt=labels.PRICE_UNCLEAR)
        elif is_clear and (chosen := _choose(name, product, variants, old)):
            listings[name] = _listing(name, chosen, product, url, old)
        else:
            listings[name] = _listing_in_doubt(name, variants, product, old)

    # A variant without a price has no caption either, which may have given it another name.
    has_unread = any(variant.is_price_unread for variant in product.variants)
    missing = [listing for listing in before if listing.name not in listings]
    ended = end_listings(missing, doubt=labels.VARIANT_PRICE_UNREAD if has_unread else "")
    return [*listings.values(), *ended][:MAX_LISTINGS]


def list_without_prices(
    product: PageProduct, url: str, before: Sequence[PageListing], *, doubt: str
) -> list[PageListing]:
    """Returns the listings of a page with no price that we can read. A new product gets one, to find its wine."""
    has_offers = any(listing.is_current or listing.doubt for listing in before)
    return end_listings(before if has_offers else read_listings(product, url, before), doubt=doubt)


def end_listings(listings: Iterable[PageListing], *, doubt: str) -> list[PageListing]:
    """Returns the listings, marked as no longer current.

    Without a `doubt`, they are gone. Those that were gone before stay so.
    """
    return [replace(each, is_current=False, doubt=doubt if each.is_current or each.doubt else "") for each in listings]


def find_first_readable(before: Iterable[PageListing], listings: Iterable[PageListing]) -> list[PageListing]:
    """Returns the listings that are new to us only because we could read no price of theirs before."""
    old = list(before)
    if not any((each.doubt or each.in_stock) and not each.price for each in old):
        return []
    priced = {each.key for each in old if each.price}
    return [each for each in listings if each.price and each.key not in priced]


def without_shop_name(listings: Iterable[PageListing], shop_name: str) -> list[PageListing]:
    """Renames the listings that an earlier reading has named after the shop, so that they keep their IDs."""
    return [_rename(listing, listing.name.replace(shop_name, "")) for listing in listings]


def _separate_subtitles(listings: Sequence[PageListing], product_name: str) -> list[PageListing]:
    """Renames the listings whose names only lack a space, so that they keep their IDs."""
    taken = {listing.name for listing in listings}
    renamed = []
    for listing in listings:
        name = respace(listing.name, like=product_name)
        renamed.append(listing if name in taken else _rename(listing, name))
    return renamed


def _is_placeholder(listing: PageListing) -> bool:
    """Returns whether it was listed only to find its wine, without ever having a price that we could read."""
    return listing.in_stock and not listing.price


def _was_false_case(listing: PageListing, product: PageProduct) -> bool:
    """Returns whether it has had no price since a reading that took the page's instalments or stock for a case."""
    if product.has_stock_count and listing.identity in (None, OLDER_NEVER_CLEAR) and not listing.url:
        return len(product.variants) == 1
    return product.has_other_counts and listing.identity is None and not listing.url


def _rename(listing: PageListing, name: str) -> PageListing:
    return replace(listing, name=name, first_name="" if name == listing.key else listing.key)


def _follow_names(
    product: PageProduct, by_name: dict[str, list[Variant]], before: Sequence[PageListing]
) -> list[PageListing]:
    """Renames the listings whose variants differ from them only in their attributes, so that they keep their IDs."""
    with_attributes = _find_names_with_attributes(product, by_name, before)
    has_combinations = any(chosen_options(variant.url) for variant in product.variants)
    taken = {listing.name for listing in before} | {listing.key for listing in before}

    renamed = []
    for listing in before:
        if listing.key in by_name:  # the page has its first name, still or again
            name = listing.key
        elif listing.name in by_name:
            name = listing.name
        elif has_combinations and options_in(listing.url):  # its link ends in “#/2-size-magnum”
            heirs = [each for each in by_name if each not in taken and _is_heir(by_name[each], listing, product)]
            name = min(heirs, default=listing.name)
        elif ATTRIBUTES not in listing.key:  # “Barolo” has become “Barolo 2016”, by the page's facts
            heirs = [each for each in with_attributes.get(listing.key, []) if each not in taken]
            name = _prefer_same_size(heirs, listing) if heirs else listing.name
        else:
            name = listing.name
        taken.add(name)
        renamed.append(_rename(listing, name))
    return renamed


def _find_names_with_attributes(
    product: PageProduct, by_name: dict[str, list[Variant]], before: Sequence[PageListing]
) -> dict[str, list[str]]:
    """Returns the page's present names, by the names that a reading without attributes would give them."""
    plain = {variant: replace(variant, name=variant.own_name) for variant in product.variants}
    plain_product = replace(product, variants=tuple(plain.values()))
    first_listings = [_rename(listing, listing.key) for listing in before]

    plain_names: dict[Variant, str] = {}
    for plain_name, variants in _group(plain_product, first_listings).items():
        plain_names |= dict.fromkeys(variants, plain_name)

    present_names = defaultdict(list)
    for name, variants in by_name.items():
        plain_variant = plain[variants[0]]
        present_names[plain_names[plain_variant]].append(name)
    return present_names


def _prefer_same_size(names: list[str], listing: PageListing) -> str:
    """Returns the first name with the listing's size, or else the first."""
    size = read_listing(listing.name).packing or BOTTLE
    for name in names:
        if (read_listing(name).packing or BOTTLE) == size:
            return name
    return names[0]


def _is_heir(variants: list[Variant], listing: PageListing, product: PageProduct) -> bool:
    """Returns whether they are the combination of a listing that knew its options only from the end of its link."""
    [variant, *namesakes] = variants
    if namesakes or variant.price is None or chosen_options(listing.url):
        return False
    is_same_vintage = read_listing(listing.key).vintage in (None, read_details(product, variant).vintage)
    return (
        options_in(variant.url) == options_in(listing.url) and listing.key.startswith(product.name) and is_same_vintage
    )


def _group(product: PageProduct, before: Sequence[PageListing]) -> dict[str, list[Variant]]:
    """Groups the variants in the page's first currency by their names, with the size wherever the page tells it."""
    currency = next(filter(None, (each.currency for each in product.variants)), "")
    variants = [each for each in product.variants if each.currency in (currency, "")]
    names = [_name_with_terms(product, variant) for variant in variants]
    namesakes = Counter(names)
    by_name: dict[str, list[Variant]] = defaultdict(list)
    for name, variant in zip(names, variants, strict=True):
        by_name[_add_size(name, product, variant, before, has_namesakes=namesakes[name] > 1)].append(variant)
    return by_name


def _follow_rewording(
    product: PageProduct, by_name: dict[str, list[Variant]], before: Sequence[PageListing]
) -> list[PageListing]:
    """Renames the listings whose variants the shop has only reworded, so that they keep their IDs."""
    new_names = by_name.keys() - {name for listing in before for name in (listing.name, listing.key)}
    gone = [listing for listing in before if listing.name not in by_name and (listing.is_current or listing.doubt)]
    pairs = [(old, name) for old in gone for name in new_names if _is_reworded(old, name, by_name[name], product)]
    uses = Counter(each for pair in pairs for each in pair)
    renamed = {old: _rename(old, name) for old, name in pairs if uses[old] == uses[name] == 1}
    return [renamed.get(listing, listing) for listing in before]


def _is_reworded(old: PageListing, name: str, variants: list[Variant], product: PageProduct) -> bool:
    if len(variants) > 1 or old.identity != read_codes(variants[0], product).key:
        return False
    one, other = read_listing(name), read_listing(old.name)
    if one.unclear or (one.vintage, one.packing, one.terms) != (other.vintage, other.packing, other.terms):
        return False
    if old.gtin and old.gtin == variants[0].gtin:  # it keeps its ID, and listings/identifying/ decides about its wine
        return True
    return is_reworded(_as_sought(name, _price(variants[0]), old), _as_sought(old.name, old.price, old))


def _as_sought(name: str, price: str, listing: PageListing) -> SoughtWine:
    listed = read_listing(name, producer=listing.producer, category=listing.category)
    prices = {listing.currency: float(price)} if price and float(price) else {}
    return SoughtWine(describe_listing(listed, shop="", default_size_ml=None), prices=prices)


def _name_with_terms(product: PageProduct, variant: Variant) -> str:
    """Adds the vintage and the terms that only the variant's caption has."""
    name, details = name_with_options(variant), read_details(product, variant)
    named = read_listing(name, category=product.category)
    words = [name]
    if details.vintage and not named.vintage:
        words.append(str(details.vintage.year or "NV"))
    if details.basis != named.basis:
        words.append(StatedTerms(basis=details.basis).words)
    if details.gift_box and not named.gift_box:
        words.append(StatedTerms(gift_box=True).words)
    return " ".join(words)


def _add_size(
    name: str, product: PageProduct, variant: Variant, before: Sequence[PageListing], *, has_namesakes: bool
) -> str:
    """Takes the size from the caption, or from an earlier listing. The only variant needs none to be a bottle."""
    if read_listing(name).packing:
        return name
    sized = _sizes_of(name, (listing.name for listing in before))
    packing = read_details(product, variant).packing
    if packing and packing.pack == 1 and (has_namesakes or sized or packing != BOTTLE):
        return f"{name} {packing.size_ml} ml"
    key = read_codes(variant, product).key
    same = [listing.name for listing in before if listing.name in sized and key and listing.identity == key]
    return same[0] if len(same) == 1 else name


def _sizes_of(name: str, names: Iterable[str]) -> list[str]:
    """Returns those of the names that are the same wine with a size."""
    own = read_listing(name)
    others = ((each, read_listing(each)) for each in names)
    return [each for each, other in others if other.packing and (other.name, other.vintage) == (own.name, own.vintage)]


def _has_clear_size(name: str, product_name: str, names: Iterable[str], known: Iterable[str]) -> bool:
    """Returns whether we can tell a variant's size.

    A variant without a size is the standard bottle, unless another one is, or something unknown sets it apart.
    """
    listed, others = read_listing(name), set(names) - {name}
    if listed.packing:
        return True
    if any(read_listing(each).packing == BOTTLE for each in _sizes_of(name, [*others, *known])):
        return False
    return not others or len({read_listing(split_title(each)[1]).name for each in (name, product_name)}) == 1


def _may_be_other_size(product: PageProduct) -> bool:
    """Returns whether the page sells one variant, and only its description names a size: not the standard one."""
    if not product.describes_other_size or len(product.variants) != 1:
        return False
    [variant] = product.variants
    return variant.in_stock and read_details(product, variant).packing is None


def _choose(name: str, product: PageProduct, variants: list[Variant], old: PageListing | None) -> Variant | None:
    """Returns the variant that a name stands for, or None if that is in doubt."""
    if not all(map(is_price_clear, variants)):
        return None
    if len({each.price for each in variants}) == 1:
        only = max(variants, key=lambda each: each.in_stock)
        if old is None or read_listing(name).packing or _is_same_variant(old, only, product):
            return only
    return find_by_key(old.identity, product, variants) if old and old.identity else None


def _is_same_variant(old: PageListing, variant: Variant, product: PageProduct) -> bool:
    """Returns whether it has the listing's codes or price. For a listing without an identity, a near price will do."""
    if old.identity == read_codes(variant, product).key:
        return True
    if not (old.price and variant.price):
        return False
    if old.price == _price(variant):
        return True
    return old.identity is None and are_near(Decimal(old.price), variant.price)


def _listing(name: str, variant: Variant, product: PageProduct, url: str, old: PageListing | None) -> PageListing:
    price, currency = (old.price, old.currency) if old and not variant.price else (_price(variant), variant.currency)
    return PageListing(
        name=name,
        is_current=not variant.is_price_unread,
        identity=read_codes(variant, product).key,
        price=price,
        currency=currency,
        in_stock=variant.in_stock,
        gtin=variant.gtin,
        url=variant.url if urlsplit(variant.url).netloc == urlsplit(url).netloc else url,
        image_url=variant.image_url,
        producer=product.producer,
        category=product.category,
        tags=product.tags,
        tax=read_details(product, variant).tax,
        first_name=old.first_name if old else "",
        doubt=labels.VARIANT_PRICE_UNREAD if variant.is_price_unread else "",
    )


def _listing_in_doubt(name: str, variants: list[Variant], product: PageProduct, old: PageListing | None) -> PageListing:
    """Returns the listing for a name whose size or price we cannot tell."""
    doubt = labels.PRICE_UNCLEAR if any(variant.in_stock for variant in variants) else ""
    if old is None:
        return PageListing(name, identity=NEVER_CLEAR, doubt=doubt)

    # If its codes have not settled the doubt, several sizes may share them.
    keys = [read_codes(variant, product).key for variant in variants]
    is_shared = not old.identity or old.identity in keys
    return replace(old, is_current=False, identity=None if is_shared else old.identity, doubt=doubt)


def _price(variant: Variant) -> str:
    return str(variant.price.quantize(CENT, ROUND_HALF_UP)) if variant.price else ""
