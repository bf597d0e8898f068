"""Reads the product on a shop's page."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial

from selectolax.lexbor import LexborHTMLParser, SelectolaxError

from pricing import labels
from pricing.following.product_pages.addresses import names_variant, split_address
from pricing.following.product_pages.checks.doubtful_amounts import confirm_prices
from pricing.following.product_pages.checks.price import check_prices
from pricing.following.product_pages.checks.stock import check_stock, list_notices
from pricing.following.product_pages.checks.tax_flag import has_unreliable_flag
from pricing.following.product_pages.checks.terms import add_shown_terms, read_price_terms
from pricing.following.product_pages.document import parse
from pricing.following.product_pages.markup.offers import VariantReader
from pricing.following.product_pages.markup.shop_name import take_shop_name
from pricing.following.product_pages.markup.summary import PageMarkup
from pricing.following.product_pages.product import PageProduct, PageTooComplexError, UnreadablePageError, Variant
from pricing.following.product_pages.unmarked import likely_prices
from pricing.following.product_pages.variants.attributes import Attribute, read_attributes
from pricing.following.product_pages.variants.cases import read_minimum, sell_by, settle_case
from pricing.following.product_pages.variants.facts import read_description, read_facts, read_marked_up_tags
from pricing.following.product_pages.variants.names import add_facts, name_group
from pricing.following.product_pages.variants.prestashop_form import CombinationForm, find_form
from pricing.following.product_pages.variants.woocommerce_form import read_variations
from pricing.following.product_pages.visible.amounts import ShownPrice, ShownPrices
from pricing.following.product_pages.visible.own_part import OwnPart
from pricing.following.product_pages.visible.product_area import ProductArea, find_area
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.bottles_left import has_stock_count
from pricing.following.product_pages.wording.counts import has_other_counts
from pricing.following.product_pages.wording.described_sizes import names_other_size
from pricing.origins.tags import join_tags
from security.capped_process import CapExceededError, run_capped

MAX_BYTES = 5_000_000
CPU_SECONDS = 4
MEMORY_BYTES = 300_000_000
_PASSWORD_FORM = "body.single-product form.post-password-form"  # noqa: S105
_GROUP_FORM = "form.grouped_form"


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
    page = _parse_public_page(body, content_type)
    shown = ShownPrices(page)
    markup = PageMarkup(page, url)

    price_by_id = None
    if may_read_text and not markup.has_any_product:
        price_by_id = likely_prices.find_price_by_id(page, shown)

    heading = markup.subject.heading
    if may_read_text and not (markup.own_nodes or price_by_id):  # the first heading may be the shop's name
        heading = likely_prices.find_heading(page, shown) or heading
    visible = _find_product(page, url, markup, shown, heading=heading)

    variant_reader = VariantReader(url, shown)
    if variants := _read_markup(variant_reader, markup, visible.product.name, shown):
        return visible.check(variants)
    if variant_reader.has_seen_damaged:
        raise visible.without_price(labels.ONLY_DAMAGED, in_stock=False)
    if may_read_text and visible.has_readable_text:
        return visible.read_text(price_by_id)

    if visible.product.is_marked_up:
        raise visible.without_price(labels.NO_PRICE)
    if markup.has_several_products:
        raise visible.without_price(labels.SEVERAL_PRODUCTS)
    raise visible.without_price(labels.NO_PRODUCT)


def _parse_public_page(body: bytes, content_type: str) -> LexborHTMLParser:
    """Parses a page. Raises UnreadablePageError if it is too complex or asks for a password."""
    try:
        page = parse(body, content_type)
    except SelectolaxError as error:  # it accepts any text, so memory has run out
        raise PageTooComplexError(labels.PAGE_TOO_COMPLEX) from error
    if page.css_first(_PASSWORD_FORM):  # plugins leave the price in the markup
        raise UnreadablePageError(labels.PAGE_PROTECTED)
    return page


def _find_product(
    page: LexborHTMLParser, url: str, markup: PageMarkup, shown: ShownPrices, *, heading: str
) -> _VisiblePage:
    """Names the product, finds its part of the page, and reads everything about it except its variants."""
    name, shop_name = take_shop_name(markup.own_nodes, heading=heading, shops=markup.shop_names)

    area = find_area(shown, name)
    own_part = OwnPart(page, name)
    facts = read_facts(own_part, markup.own_nodes)
    form = find_form(own_part, url, facts) if markup.own_nodes else None
    if form:
        area = form.without_options(area)

    described = read_attributes(name, facts=facts)
    product = PageProduct(
        name=name,
        variants=(),
        producer=markup.find_producer(name, in_facts=described.producer),
        category=markup.join_categories(in_facts=described.category),
        tags=join_tags(described.tags, read_marked_up_tags(markup.own_nodes)),
        is_marked_up=bool(markup.own_nodes and name),
        delivers_to=markup.find_destinations(),
        canonical_url=markup.subject.canonical_url,
        shop_name=shop_name,
        notices=list_notices(shown, area),
        has_other_counts=any(has_other_counts(line.text) for line in area.lines.values()),
        has_stock_count=any(has_stock_count(line.text) for line in area.lines.values()),
        describes_other_size=not described.size and names_other_size(read_description(own_part, markup.own_nodes)),
    )
    return _VisiblePage(page, url, markup, shown, area, own_part, facts, form, product)


@dataclass(frozen=True, slots=True)
class _VisiblePage:
    """What visitors see of a product. It gives the `product` its variants."""

    page: LexborHTMLParser
    url: str
    markup: PageMarkup
    shown: ShownPrices
    area: ProductArea
    own_part: OwnPart
    facts: list[Attribute]
    form: CombinationForm | None
    product: PageProduct

    def check(self, variants: list[Variant]) -> PageProduct:
        """Replaces the markup's variants by the page's variations, or corrects them. Raises UnreadablePageError."""
        try:
            return self._read_variations(variants[0]) or self._correct(variants)
        except UnreadablePageError as error:
            in_stock = any(variant.in_stock for variant in variants)
            raise self.without_price(str(error), in_stock=in_stock) from error

    def _read_variations(self, in_markup: Variant) -> PageProduct | None:
        """Returns the product with WooCommerce's variations, if it has any. Raises UnreadablePageError."""
        offer = replace(in_markup, name=self.product.name)
        variations = read_variations(self.own_part, self.markup.subject, offer, self.facts, self.shown, self.area)
        if not variations:
            return None
        variants = [sell_by(_check_signs(each, self.shown), each.quantity) for each in variations]
        selected = _select(variants, self.url)
        return replace(self.product, variants=tuple(variants), selected=selected, is_as_marked_up=True)

    def _correct(self, variants: list[Variant]) -> PageProduct:
        """Corrects the markup's variants. Raises UnreadablePageError."""
        area = confirm_prices(self.area, [variant.price for variant in variants])
        ignores_tax_flag = has_unreliable_flag(self.page, variants, area)
        if ignores_tax_flag:
            variants = [replace(variant, shown_as="") for variant in variants]
        checked = check_prices(variants, self.shown, area)
        product = self._with_attributes(self._add_shown(checked, area))
        is_as_marked_up = _are_marked_up(checked, variants, area)
        return replace(product, is_as_marked_up=is_as_marked_up, ignores_tax_flag=ignores_tax_flag)

    @property
    def has_readable_text(self) -> bool:
        """Returns whether the page shows a name or an amount, and is not one of PrestaShop's combinations."""
        return bool(self.product.name or self.shown.all) and not self.form

    def read_text(self, price_by_id: ShownPrice | None) -> PageProduct:
        """Makes a variant of each amount that may be the price. Raises UnreadablePageError."""
        other_products = self.markup.list_other_products()
        area = likely_prices.find_text_area(self.shown, self.product.name, other_products)
        amounts = likely_prices.list_amounts(self.shown, area, price_by_id)
        reason = likely_prices.find_refusal(
            self.product, self.shown, area, amounts, other_products=other_products, shop_names=self.markup.shop_names
        )
        if reason:
            raise self.without_price(reason)

        variants: list[Variant] = []
        for price, _ in amounts:
            currency = min(price.currencies) if len(price.currencies) == 1 else ""
            variant = Variant(self.product.name, price.amount, currency, in_stock=True, image_url=self.markup.image_url)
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
            variants = [self.form.name_chosen(variants[0])]
            others = self.form.list_others(self.product.name)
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


def _read_markup(reader: VariantReader, markup: PageMarkup, name: str, shown: ShownPrices) -> list[Variant]:
    """Returns the variants as the markup has them. A product without a name has none."""
    if not name:
        return []
    readings = []
    for nodes in markup.own_nodes_by_format:
        if variants := reader.read(nodes, name=name):
            readings.append(variants)
        if reader.has_seen_damaged:  # the next format may have the same offer without its condition
            break
    if not readings:
        return []
    return [_complete(variant, readings, markup.image_url) for variant in _choose_reading(readings, shown)]


def _choose_reading(readings: list[list[Variant]], shown: ShownPrices) -> list[Variant]:
    """Takes the first format. If it has one price and another format differs, visitors must see it to settle that.

    Prices that remain in doubt become variants.
    """
    first, *others = readings
    variant = first[0]
    if len(first) > 1 or variant.price is None:
        return first

    sole_variants = [reading[0] for reading in others if len(reading) == 1]
    rivals = {each.price: each for each in sole_variants if each.price not in (None, variant.price)}
    candidates = [variant, *rivals.values()]
    seen = [each for each in candidates if shown.current(each.price)]

    has_own_link = "?" in variant.url  # then other formats have the price of the default variant
    if len(seen) == 1 or (seen and has_own_link):
        return [replace(variant, price=seen[0].price, currency=seen[0].currency, shown_as=seen[0].shown_as)]
    if shown.is_former(variant.price):
        return first
    return seen or candidates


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
    """Returns the one variant that the address means, unless it is only an end of a range of prices."""
    meant = _list_meant_variants(variants, url)
    if len(meant) == 1 and not meant[0].range_end:
        return meant[0]
    return None


def _list_meant_variants(variants: list[Variant], url: str) -> list[Variant]:
    if len(variants) == 1:
        return [] if _asks_for_another(url, variants[0]) else variants

    named = [each for each in variants if each.url and names_variant(url, each.url)]
    if with_parameters := [each for each in named if split_address(each.url)[1]]:
        return with_parameters
    # A link without parameters tells a variant from the others only if they have links too.
    return named if all(each.url for each in variants) else []


def _asks_for_another(url: str, variant: Variant) -> bool:
    """Returns whether the address contradicts the variant's link, as `?variant=1` does `?variant=2`."""
    _, asked = split_address(url)
    _, own = split_address(variant.url)
    return any(name in asked and asked[name] != value for name, value in own.items())
