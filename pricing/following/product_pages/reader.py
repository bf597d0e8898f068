"""Reads the product on a shop's page."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial
from urllib.parse import urlsplit

from selectolax.lexbor import LexborHTMLParser, SelectolaxError

from pricing import labels
from pricing.following.product_pages import markup, shop_words, unmarked
from pricing.following.product_pages.addresses import names_variant, split_address
from pricing.following.product_pages.attributes import Attribute, read_attributes
from pricing.following.product_pages.bottles_left import has_stock_count
from pricing.following.product_pages.cases import read_minimum, sell_by, settle_case
from pricing.following.product_pages.combination_form import CombinationForm, find_form
from pricing.following.product_pages.counts import has_other_counts
from pricing.following.product_pages.document import absolute_url, clean_text, parse, words_of
from pricing.following.product_pages.facts import read_facts, read_marked_up_tags
from pricing.following.product_pages.marked_up import confirm_prices
from pricing.following.product_pages.markup import Node, list_of, nodes_of, term_of, text_of
from pricing.following.product_pages.own_part import OwnPart
from pricing.following.product_pages.own_product import PageSubject, name_of
from pricing.following.product_pages.product import PageProduct, PageTooComplexError, UnreadablePageError, Variant
from pricing.following.product_pages.product_area import ProductArea, find_area
from pricing.following.product_pages.shop_name import take_shop_name
from pricing.following.product_pages.shown import ShownPrice, ShownPrices
from pricing.following.product_pages.shown_price import check_prices
from pricing.following.product_pages.shown_stock import check_stock, list_notices
from pricing.following.product_pages.shown_terms import add_shown_terms, read_price_terms
from pricing.following.product_pages.tax_flag import has_unreliable_flag
from pricing.following.product_pages.variant_names import add_facts, name_group
from pricing.following.product_pages.variants import VariantReader
from pricing.following.product_pages.variations import read_variations
from pricing.names.shop_names import is_producer
from pricing.origins.tags import join_tags
from security.capped_process import CapExceededError, run_capped

MAX_BYTES = 5_000_000
CPU_SECONDS = 4
MEMORY_BYTES = 300_000_000
_PASSWORD_FORM = "body.single-product form.post-password-form"  # noqa: S105
_GROUP_FORM = "form.grouped_form"
_SHOPS = frozenset({"organization", "website", "store", "onlinestore", "liquorstore", "localbusiness"})


def read_product(body: bytes, *, content_type: str, url: str, may_read_text: bool = False) -> PageProduct:
    """Returns the product that a page is about. `url` is its address after redirects. Raises UnreadablePageError.

    With `may_read_text`, a page without a price in its markup has the amounts below its heading as variants.

    It runs in a child process: by the HTML standard, a small page can take minutes or gigabytes to parse.
    """
    try:
        extract = partial(extract_product, may_read_text=may_read_text)
        return run_capped(
            extract, body, content_type, url, cpu_seconds=CPU_SECONDS, memory_bytes=MEMORY_BYTES, preload=__name__
        )
    except CapExceededError as error:
        raise PageTooComplexError(labels.PAGE_TOO_COMPLEX) from error


def extract_product(body: bytes, content_type: str, url: str, *, may_read_text: bool = False) -> PageProduct:
    """Does the work of `read_product`, without its limits."""
    try:
        page = parse(body, content_type)
    except SelectolaxError as error:  # it accepts any text, so memory has run out
        raise PageTooComplexError(labels.PAGE_TOO_COMPLEX) from error
    if page.css_first(_PASSWORD_FORM):  # plugins leave the price in the markup
        raise UnreadablePageError(labels.PAGE_PROTECTED)
    tags = markup.read_meta_tags(page)
    formats = [markup.read_json_ld(page), markup.read_microdata(page), markup.read_rdfa(page)]
    found = [markup.find_products(each) for each in formats]
    subject, shown = PageSubject(page, tags, url), ShownPrices(page)
    own = [nodes for each in (*found, markup.read_open_graph(tags)) if (nodes := subject.choose(each))]
    by_id = unmarked.find_price_by_id(page, shown) if may_read_text and not (own or any(found)) else None
    if may_read_text and not (own or by_id):
        subject.heading = unmarked.find_heading(page, shown) or subject.heading
    nodes = [node for each in own for node in each]
    shops = _shop_names(formats[0], nodes, tags, url)
    name, shop_name = take_shop_name(nodes, heading=subject.heading, shops=shops)
    area, own_part = find_area(shown, name), OwnPart(page, name)
    facts = read_facts(own_part, nodes)
    form = find_form(own_part, url, facts) if own else None
    if form:
        area = form.without_options(area)
    described = read_attributes(name, facts=facts)
    categories = [text_of(each, "name") for node in nodes for each in list_of(node.get("category"))]
    product = PageProduct(
        name=name,
        variants=(),
        producer=_producer(nodes, described.producer, name, shops),
        category=clean_text(", ".join(dict.fromkeys(filter(None, [*categories, described.category])))),
        tags=join_tags(described.tags, read_marked_up_tags(nodes)),
        is_marked_up=bool(own and name),
        delivers_to=_destinations(nodes),
        canonical_url=subject.canonical_url,
        shop_name=shop_name,
        notices=list_notices(shown, area),
        has_other_counts=any(has_other_counts(line.text) for line in area.lines.values()),
        has_stock_count=any(has_stock_count(line.text) for line in area.lines.values()),
    )
    visible = _VisiblePage(page, url, shown, area, own_part, facts, form, product)
    image_url = absolute_url(url, tags.get("og:image", ""))
    reader = VariantReader(url, shown)
    variants = _read_markup(reader, own, name, shown, image_url=image_url) if name else []
    if not variants and reader.has_seen_damaged:
        raise visible.without_price(labels.ONLY_DAMAGED, in_stock=False)
    if not variants and may_read_text and (name or shown.all) and not form:
        others = [name_of(node) for each in found for node in each if not any(node is same for same in nodes)]
        return visible.read_text(by_id, other_products=others, shops=shops, image_url=image_url)
    if not product.is_marked_up:
        raise visible.without_price(labels.SEVERAL_PRODUCTS if max(map(len, found)) > 1 else labels.NO_PRODUCT)
    if not variants:
        raise visible.without_price(labels.NO_PRICE)
    try:
        if variations := read_variations(own_part, subject, replace(variants[0], name=name), facts, shown, area):
            variants = [sell_by(_check_signs(variant, shown), variant.quantity) for variant in variations]
            return replace(product, variants=tuple(variants), selected=_select(variants, url), is_as_marked_up=True)
        return visible.check(variants)
    except UnreadablePageError as error:
        raise visible.without_price(str(error), in_stock=any(variant.in_stock for variant in variants)) from error


@dataclass(frozen=True, slots=True)
class _VisiblePage:
    """What visitors see of a product. It gives the `product` its variants."""

    page: LexborHTMLParser
    url: str
    shown: ShownPrices
    area: ProductArea
    own_part: OwnPart
    facts: list[Attribute]
    form: CombinationForm | None
    product: PageProduct

    def check(self, variants: list[Variant]) -> PageProduct:
        """Corrects the markup's variants. Raises UnreadablePageError."""
        area = confirm_prices(self.area, [variant.price for variant in variants])
        ignores_tax_flag = has_unreliable_flag(self.page, variants, area)
        if ignores_tax_flag:
            variants = [replace(variant, shown_as="") for variant in variants]
        checked = check_prices(variants, self.shown, area)
        product = self._with_attributes(self._add_shown(checked, area))
        is_as_marked_up = _are_marked_up(checked, variants, area)
        return replace(product, is_as_marked_up=is_as_marked_up, ignores_tax_flag=ignores_tax_flag)

    def read_text(
        self, by_id: ShownPrice | None, *, other_products: list[str], shops: set[str], image_url: str
    ) -> PageProduct:
        """Makes a variant of each amount that may be the price. Raises UnreadablePageError."""
        area = unmarked.find_text_area(self.shown, self.product.name, other_products)
        amounts = unmarked.list_amounts(self.shown, area, by_id)
        reason = unmarked.find_refusal(
            self.product, self.shown, area, amounts, other_products=other_products, shop_names=shops
        )
        if reason:
            raise self.without_price(reason)
        variants: list[Variant] = []
        for price, _ in amounts:
            currency = min(price.currencies) if len(price.currencies) == 1 else ""
            variant = Variant(self.product.name, price.amount, currency, in_stock=True, image_url=image_url)
            variants += self._with_attributes(self._add_shown([variant], area)).variants
        return replace(
            self.product,
            variants=tuple(variants),
            selected=variants[0] if amounts[0].place.has_id else None,
            is_marked_up=False,
            notices=list_notices(self.shown, area),
            places=tuple(amount.place for amount in amounts),
        )

    def without_price(self, reason: str, *, in_stock: bool = True) -> UnreadablePageError:
        unpriced = check_stock([Variant(self.product.name, None, "", in_stock)], self.page, self.shown, self.area)
        return UnreadablePageError(reason, self._with_attributes(unpriced))

    def _add_shown(self, variants: list[Variant], area: ProductArea) -> list[Variant]:
        """Adds their terms, currency and stock. Raises UnreadablePageError."""
        variants = add_shown_terms(variants, self.shown, area)
        variants = [_check_signs(variant, self.shown) for variant in variants]
        return check_stock(variants, self.page, self.shown, area)

    def _with_attributes(self, variants: list[Variant]) -> PageProduct:
        others: tuple[Variant, ...] = ()
        if any(self.own_part.select(_GROUP_FORM)):
            variants = list(map(name_group, variants))
        elif self.form and len(variants) == 1:
            variants, others = [self.form.name_chosen(variants[0])], self.form.list_others(self.product.name)
        else:
            variants = add_facts(variants, self.facts)
        if len(variants) == 1:
            variants = [settle_case(variants[0], self.area, minimum=read_minimum(self.own_part))]
        selected = _select(variants, self.url)
        return replace(self.product, variants=tuple(variants), selected=selected, other_combinations=others)


def _are_marked_up(checked: list[Variant], in_markup: list[Variant], area: ProductArea) -> bool:
    """Returns whether the visible text has changed no price, except by adding its tax."""
    prices = {variant.price for variant in in_markup if variant.price}
    with_tax = {paid[0] for price in prices if (paid := read_price_terms(price, area))}
    return {variant.price for variant in checked if variant.price} <= prices | with_tax


def _read_markup(
    reader: VariantReader, formats: list[list[Node]], name: str, shown: ShownPrices, *, image_url: str
) -> list[Variant]:
    """Returns the variants as the markup has them. `formats` has the product's nodes in each format."""
    readings = []
    for nodes in formats:
        if variants := reader.read(nodes, name=name):
            readings.append(variants)
        if reader.has_seen_damaged:  # the next format may have the same offer without its condition
            break
    if not readings:
        return []
    return [_complete(variant, readings, image_url) for variant in _choose_reading(readings, shown)]


def _choose_reading(readings: list[list[Variant]], shown: ShownPrices) -> list[Variant]:
    """Takes the first format. If it has one price and another format differs, visitors must see it to settle that.

    Prices that remain in doubt become variants.
    """
    first, *others = readings
    if len(first) > 1 or (price := first[0].price) is None:
        return first
    rivals = {each[0].price: each[0] for each in others if len(each) == 1 and each[0].price not in (None, price)}
    candidates = [first[0], *rivals.values()]
    seen = [each for each in candidates if shown.current(each.price)]
    if seen and (len(seen) == 1 or "?" in first[0].url):  # other formats have the price of the default variant
        return [replace(first[0], price=seen[0].price, currency=seen[0].currency, shown_as=seen[0].shown_as)]
    return first if shown.is_former(price) else seen or candidates


def _complete(variant: Variant, readings: list[list[Variant]], image_url: str) -> Variant:
    """Adds what other formats say about a price."""
    same = [variant, *(other for reading in readings for other in reading if other.price == variant.price)]
    is_only = all(len(reading) == 1 for reading in readings)
    return replace(
        variant,
        currency=next((other.currency for other in same if other.currency), ""),
        in_stock=all(other.in_stock for other in same) if is_only else variant.in_stock,
        image_url=variant.image_url or image_url,
    )


def _check_signs(variant: Variant, shown: ShownPrices) -> Variant:
    """Reads the currency and a “from” beside the visible price. Raises UnreadablePageError."""
    signs = frozenset().union(*(place.currencies for place in shown.current(variant.price)))
    if variant.currency and signs and variant.currency not in signs:
        raise UnreadablePageError(labels.TWO_CURRENCIES)
    if not variant.currency and len(signs) == 1:
        variant = replace(variant, currency=min(signs))
    if not variant.range_end and shop_words.FROM_PRICE.match(variant.shown_as):
        variant = replace(variant, range_end="low")
    return variant


def _select(variants: list[Variant], url: str) -> Variant | None:
    if len(variants) == 1:
        [only] = variants
        asked, own = split_address(url)[1], split_address(only.url)[1]
        is_other = any(asked.get(name, value) != value for name, value in own.items())
        return None if is_other or only.range_end else only
    named = [each for each in variants if each.url and names_variant(url, each.url)]
    # A link without parameters tells a variant from the others only if they have links too.
    named = [each for each in named if split_address(each.url)[1]] or (named if all(v.url for v in variants) else [])
    return named[0] if len(named) == 1 and not named[0].range_end else None


def _destinations(products: list[Node]) -> frozenset[str]:
    offers = (offer for each in products for offer in nodes_of(each.get("offers")))
    rates = (rate for each in offers for rate in nodes_of(each.get("shippingdetails")))
    served = (each for each in rates if term_of(each.get("doesnotship")) != "true")
    regions = (region for each in served for region in nodes_of(each.get("shippingdestination")))
    countries = (each for region in regions for each in list_of(region.get("addresscountry")))
    return frozenset(clean_text(text_of(each, "name")).upper() for each in countries)


def _shop_names(documents: list[Node], products: list[Node], tags: dict[str, str], url: str) -> set[str]:
    nodes = [node for document in documents for node in (document, *nodes_of(document.get("@graph")))]
    names = [name_of(node) for node in nodes if term_of(node.get("@type")) in _SHOPS]
    names += [text_of(offer.get("seller"), "name") for each in products for offer in nodes_of(each.get("offers"))]
    host_parts = (urlsplit(url).hostname or "").split(".")
    return {*names, clean_text(tags.get("og:site_name", "")), *host_parts[:-1]}


def _producer(products: list[Node], stated: str, name: str, shop_names: set[str]) -> str:
    """Returns the brand, or else the producer that the facts state, unless it is the shop.

    A brand in the product's name is that of its maker.
    """
    brands = [clean_text(text_of(node.get(key), "name")) for node in products for key in ("brand", "manufacturer")]
    for brand in (*brands, stated):
        words = words_of(brand)
        if words and (words <= words_of(name) or all(is_producer(brand, shop=shop) for shop in shop_names)):
            return brand
    return ""
