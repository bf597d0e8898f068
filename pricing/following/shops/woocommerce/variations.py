"""Keeps WooCommerce's variations in step with their product.

Each variation has a webhook of its own and stays published when its product becomes a draft. So it is an offer only
while its product is published and lists it. Until then its price is stored with the product, since WooCommerce does
not send it again when the product is published.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from decimal import Decimal

from pricing.following.shops.webhook_fields import ProductFamily, ShopUpdate
from pricing.listings.state import listing_details
from pricing.models import Listing, Merchant, VariableProduct
from pricing.names.listed import ListedPrice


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
    if family.is_variation:
        adjusted = replace(update, prices=[_adjust_variation(product, price) for price in update.prices])
    elif product.changed_at and update.occurred_at < product.changed_at:
        return update
    else:
        adjusted = replace(update, prices=[*update.prices, *_changed_variations(product, family, update)])
        product.is_sold, product.changed_at = family.is_sold, update.occurred_at
    product.save(update_fields=["is_sold", "changed_at", "variations"])
    return adjusted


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


def _changed_variations(product: VariableProduct, family: ProductFamily, update: ShopUpdate) -> Iterator[ListedPrice]:
    """Yields the prices of the variations that are affected by a change of their product."""
    held_prices = product.variations
    listed = set(held_prices) if family.variations is None else family.variations
    rows = Listing.objects.filter(merchant=product.merchant_id, source_id__in=listed | set(held_prices)).order_by(
        "source_id"
    )
    product.variations = {source_id: held_prices.get(source_id) for source_id in sorted(listed)}
    for listing in rows:
        is_sold = family.is_sold and listing.source_id in listed
        price = None
        if is_sold:
            if listing.price is not None or not held_prices.get(listing.source_id):
                continue
            price = Decimal(held_prices[listing.source_id])
            product.variations[listing.source_id] = None
        elif listing.price is None:
            continue
        elif listing.source_id in listed:
            product.variations[listing.source_id] = str(listing.price)
        occurred_at = max(update.occurred_at, listing.occurred_at or update.occurred_at)
        yield ListedPrice(listing.source_id, listing_details(listing), price, listing.currency, occurred_at)
