"""Keeps WooCommerce's variations in step with their product.

Each variation has a webhook of its own and stays published when its product becomes a draft. So it is an offer only
while its product is published and lists it. Until then its price is stored with the product, since WooCommerce does
not send it again when the product is published.

A variation's webhook also lacks the attributes, brand and categories of its product. So the texts of both are stored,
and whichever comes later completes the listing.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from decimal import Decimal
from typing import Any

from pricing.following.product_pages.attributes import Attribute
from pricing.following.shops.webhook_fields import ProductFamily, ProductTexts, ShopUpdate, describe
from pricing.listings.state import detail_values, listing_details
from pricing.models import Listing, Merchant, VariableProduct
from pricing.names.listed import ListedPrice

TEXTS = "texts"  # in `VariableProduct.variations`, beside the IDs: ProductTexts by the ID of the product or variation


def apply_product_state(merchant: Merchant, update: ShopUpdate) -> ShopUpdate:
    """Adjusts a webhook's prices to the state of the product, and stores the new state. Locks the product's row."""
    family = update.family
    if family is None:
        return update
    if family.is_variation or family.variations:
        VariableProduct.objects.bulk_create(
            [VariableProduct(merchant=merchant, source_id=family.product)], ignore_conflicts=True
        )
    product = VariableProduct.objects.select_for_update().filter(merchant=merchant, source_id=family.product).first()
    if product is None:
        return update
    texts = {source_id: _load_texts(*each) for source_id, each in product.variations.pop(TEXTS, {}).items()}
    if family.is_variation:
        [variation] = update.prices
        is_newer = not product.changed_at or variation.occurred_at > product.changed_at
        if is_newer and not family.is_sold:  # a variation repeats that its product is hidden
            product.is_sold = False
        if family.texts and not _is_outdated(product, variation):
            texts[variation.source_id] = family.texts
        completed = _complete(variation, family.texts, texts.get(product.source_id))
        adjusted = replace(update, prices=[_adjust_variation(product, completed)])
    elif product.changed_at and update.occurred_at < product.changed_at:
        return update
    else:
        if family.texts:
            texts[product.source_id] = family.texts
        adjusted = replace(update, prices=[*update.prices, *_changed_variations(product, family, update, texts)])
        product.is_sold, product.changed_at = family.is_sold, update.occurred_at
    known = {product.source_id, *product.variations}
    product.variations[TEXTS] = {source_id: each for source_id, each in texts.items() if source_id in known}
    product.save(update_fields=["is_sold", "changed_at", "variations"])
    return adjusted


def _load_texts(title: str, gtin: str, producer: str, category: str, *attributes: list[Any]) -> ProductTexts:
    options, facts = ([Attribute(name, tuple(values)) for name, values in each] for each in attributes)
    return ProductTexts(title, gtin, producer, category, options, facts)


def _is_outdated(product: VariableProduct, variation: ListedPrice) -> bool:
    listings = Listing.objects.filter(merchant=product.merchant_id, source_id=variation.source_id)
    return listings.filter(occurred_at__gt=variation.occurred_at).exists()


def _complete(variation: ListedPrice, own: ProductTexts | None, of_product: ProductTexts | None) -> ListedPrice:
    """Adds to a variation what only its product says."""
    if own is None or of_product is None:
        return variation
    producer, category = own.producer or of_product.producer, own.category or of_product.category
    listed, is_price_clear = describe(own._replace(producer=producer, category=category, facts=of_product.facts))
    return replace(variation, listed=listed, price=variation.price if is_price_clear else None)


def _adjust_variation(product: VariableProduct, variation: ListedPrice) -> ListedPrice:
    """Removes the price of a variation while its product is not sold or does not list it."""
    is_listed = (
        variation.source_id in product.variations
        or not product.changed_at
        or variation.occurred_at > product.changed_at
    )
    if not is_listed:
        return replace(variation, price=None)
    if product.is_sold:
        product.variations[variation.source_id] = None
        return variation
    product.variations[variation.source_id] = str(variation.price) if variation.price and variation.in_stock else None
    return replace(variation, price=None)


def _changed_variations(
    product: VariableProduct, family: ProductFamily, update: ShopUpdate, texts: dict[str, ProductTexts]
) -> Iterator[ListedPrice]:
    """Yields the prices of the variations that are affected by a change of their product."""
    held_prices = product.variations
    listed = set(held_prices) if family.variations is None else family.variations
    rows = Listing.objects.filter(merchant=product.merchant_id, source_id__in=listed | set(held_prices)).order_by(
        "source_id"
    )
    product.variations = {source_id: held_prices.get(source_id) for source_id in sorted(listed)}
    for listing in rows:
        source_id, price = listing.source_id, listing.price
        if not (family.is_sold and source_id in listed):
            if price is not None and source_id in listed:
                product.variations[source_id] = str(price)
            price = None
        elif price is None and held_prices.get(source_id):
            price = Decimal(held_prices[source_id])
            product.variations[source_id] = None
        details = listing_details(listing)
        occurred_at = max(update.occurred_at, listing.occurred_at or update.occurred_at)
        stored = ListedPrice(source_id, details, price, listing.currency, occurred_at, quantity=listing.quantity)
        completed = _complete(stored, texts.get(source_id), texts.get(product.source_id))
        has_new_details = detail_values(completed.listed) != detail_values(details)
        has_new_tags = completed.listed.tags != details.tags
        if completed.price != listing.price or (price is not None and (has_new_details or has_new_tags)):
            yield completed
