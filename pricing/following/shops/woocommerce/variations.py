"""Keeps WooCommerce's variations in step with their product.

Each variation has a webhook of its own, but sends none when its product becomes a draft, or when the stock that it
shares with the product runs out or returns. So it is an offer only while its product is published, lists it, and has
that stock. Until then its price is stored with the product, since WooCommerce does not send it again.

A variation's webhook also lacks the attributes, brand and categories of its product. So the texts of both are stored,
and whichever comes later completes the listing.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from typing import Any

from pricing.following.product_pages.attributes import Attribute
from pricing.following.shops.webhook_fields import ProductFamily, ProductTexts, ShopUpdate, describe
from pricing.listings import list_checks, shop_products, state
from pricing.models import Listing, Merchant, VariableProduct
from pricing.names.listed import ListedPrice, PricePair

TEXTS = "texts"  # in `VariableProduct.variations`, beside the IDs: ProductTexts by the ID of the product or variation
Texts = dict[str, ProductTexts]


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
        adjusted = _apply_variation(merchant, product, family, update, texts)
    elif product.changed_at and update.occurred_at < product.changed_at:
        return update
    else:
        adjusted = _apply_product(product, family, update, texts)
    known = {product.source_id, *product.variations}
    product.variations[TEXTS] = {source_id: each for source_id, each in texts.items() if source_id in known}
    product.save(update_fields=["is_sold", "changed_at", "variations"])
    return adjusted


def _load_texts(title: str, gtin: str, producer: str, category: str, *attributes: list[Any]) -> ProductTexts:
    options, facts = ([Attribute(name, tuple(values)) for name, values in each] for each in attributes)
    return ProductTexts(title, gtin, producer, category, options, facts)


def _apply_variation(
    merchant: Merchant, product: VariableProduct, family: ProductFamily, update: ShopUpdate, texts: Texts
) -> ShopUpdate:
    """Removes the price of a variation while its product is not sold or does not list it."""
    [variation] = update.prices
    listing = shop_products.by_system_id(merchant.pk, [variation.system_id]).first()
    is_outdated = listing is not None and state.is_older(variation, listing)
    if family.texts and not is_outdated:
        texts[variation.system_id] = family.texts
    variation = _complete(variation, family.texts, texts.get(product.source_id))
    unpriced = replace(update, prices=[replace(variation, price=None)])

    is_newer = not product.changed_at or variation.occurred_at > product.changed_at
    if not is_newer and variation.system_id not in product.variations:
        return unpriced  # the product has removed it since
    if is_newer and not family.is_sold:  # a variation repeats that its product is hidden or a draft
        product.is_sold = False
    elif _is_on_sale_since(listing, product):
        product.is_sold = True

    product.variations[variation.system_id] = None
    is_public = product.is_sold and not _is_unknown_to_list(merchant, product, listing)
    if is_public and variation.in_stock:
        return replace(update, prices=[variation])
    if variation.price and (variation.in_stock or family.shares_stock):  # its product's webhook may bring it back
        product.variations[variation.system_id] = str(variation.price)
    if is_public:
        return replace(update, prices=[variation])
    return replace(unpriced, needs_list=variation.in_stock and family.is_sold)


def _is_on_sale_since(listing: Listing | None, product: VariableProduct) -> bool:
    """Returns whether a file has offered the variation since its product's webhook. A scheduled product sends none."""
    if listing is None or listing.price is None or listing.occurred_at is None:
        return False
    return product.changed_at is None or listing.occurred_at > product.changed_at


def _is_unknown_to_list(merchant: Merchant, product: VariableProduct, listing: Listing | None) -> bool:
    """Returns whether neither a webhook of the product nor the shop's list says that the variation is public."""
    is_listed = listing is not None and listing.in_file and listing.missing_since is None
    return product.changed_at is None and not is_listed and list_checks.has_list(merchant)


def _apply_product(product: VariableProduct, family: ProductFamily, update: ShopUpdate, texts: Texts) -> ShopUpdate:
    """Adds the prices of the variations that are affected by a change of their product."""
    if family.texts:
        texts[product.source_id] = family.texts
    held_prices = product.variations
    listed = set(held_prices) if family.variations is None else family.variations
    product.variations = {system_id: held_prices.get(system_id) for system_id in sorted(listed)}
    product.is_sold, product.changed_at = family.is_sold, update.occurred_at

    rows = shop_products.by_system_id(product.merchant_id, listed | set(held_prices))
    listings = {listing.system_id or listing.source_id: listing for listing in rows.order_by("occurred_at")}
    prices = list(update.prices)
    has_offer = False
    for system_id, listing in sorted(listings.items()):
        price = _hold_or_release(product, family, system_id, listing)
        has_offer = has_offer or price is not None
        stored = _stored_variation(system_id, listing, price, update.occurred_at)
        completed = _complete(stored, texts.get(system_id), texts.get(product.source_id))
        if _has_changed(completed, listing):
            prices.append(completed)

    # The list knows the prices that we lack, and which variations have a stock of their own.
    lacks_prices = family.in_stock and not has_offer
    has_run_out = family.shares_stock and not family.in_stock
    return replace(update, prices=prices, needs_list=family.is_sold and (lacks_prices or has_run_out))


def _hold_or_release(
    product: VariableProduct, family: ProductFamily, system_id: str, listing: Listing
) -> Decimal | None:
    """Returns a variation's price if it can be bought. Otherwise stores it with the product."""
    if system_id not in product.variations:
        return None
    has_run_out = family.shares_stock and not family.in_stock and listing.quantity is None
    if has_run_out or not family.is_sold:
        if listing.price is not None:
            product.variations[system_id] = str(listing.price)
        return None
    held_price = product.variations[system_id]
    product.variations[system_id] = None
    if listing.price is None and held_price:
        return Decimal(held_price)
    return listing.price


def _stored_variation(system_id: str, listing: Listing, price: Decimal | None, at: datetime) -> ListedPrice:
    pair = None
    is_released = price is not None and listing.price is None
    if is_released and price != listing.shown_price:
        pair = PricePair(entered=price)  # it was held as it came, perhaps without VAT
    return ListedPrice(
        system_id,
        state.listing_details(listing),
        price,
        listing.currency,
        max(at, listing.occurred_at or at),
        quantity=listing.quantity,
        system_id=system_id,
        pair=pair,
    )


def _has_changed(variation: ListedPrice, listing: Listing) -> bool:
    if variation.price != listing.price:
        return True
    stored = state.listing_details(listing)
    has_new_details = state.detail_values(variation.listed) != state.detail_values(stored)
    return variation.price is not None and (has_new_details or variation.listed.tags != stored.tags)


def _complete(variation: ListedPrice, own: ProductTexts | None, of_product: ProductTexts | None) -> ListedPrice:
    """Adds to a variation what only its product says, and keeps the terms beside its price."""
    if own is None or of_product is None:
        return variation
    producer, category = own.producer or of_product.producer, own.category or of_product.category
    listed, is_price_clear = describe(own._replace(producer=producer, category=category, facts=of_product.facts))
    listed = state.keep_suffix(listed, variation.listed)
    return replace(variation, listed=listed, price=variation.price if is_price_clear else None)
