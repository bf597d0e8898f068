"""Corrects a bottle that was confirmed on an older reading, such as one that took instalments or stock for a case."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from pricing import callbacks
from pricing.constants import TAX_EXCLUDED, TAX_UNKNOWN
from pricing.following.pasted import prices, publishing, stored
from pricing.following.pasted.bottles import read_bottle
from pricing.following.pasted.pins import Pin, Reading, change_variants
from pricing.following.pasted.shown_pins import can_find_again, has_lost_sale_label
from pricing.following.product_pages.checks.tax_flag import WITHOUT_TAX
from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.product import AmountPlace, Variant
from pricing.following.product_pages.unmarked.places import read_label
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.following.product_pages.wording.bottles_left import has_stock_count
from pricing.following.product_pages.wording.captions import shown_packing, without_amount
from pricing.following.product_pages.wording.counts import without_other_counts
from pricing.models import AnyOffer, FollowedBottle, Wine
from pricing.names.bottle_sizes import UnclearSizeError, find_packing
from pricing.sale_states import EndReason
from pricing.terms import Terms


def forget_other_counts(followed: FollowedBottle, *, now: datetime) -> bool:
    """Takes instalments and stock out of the pin, and ends the case that they have made. Returns whether there was one.

    Call it in a transaction.
    """
    old_pin = stored.load_pin(followed.pin)
    knows_instalments = old_pin.reading.product.notices is not None
    if knows_instalments and not has_stock_count(old_pin.variant.shown_as):
        return False
    pin = _correct_pin(old_pin)
    followed.pin = stored.dump(pin)
    bottle = stored.load_bottle(followed.details)
    terms, read_terms = Terms.parse(bottle.terms), Terms.parse(read_bottle(pin.reading.product, pin.variant).terms)
    is_false_case = terms.is_case and terms.bottles == _find_false_count(old_pin.variant) and not read_terms.is_case
    if not (is_false_case and followed.private_wine):  # such a price was never clear enough to be public
        return False
    followed.details = stored.dump(replace(bottle, terms=replace(terms, bottles=1).key))
    _replace_wine(followed, followed.private_wine, factor=terms.bottles, now=now)
    return True


def forget_tax_flag(followed: FollowedBottle, reading: Reading, variant: Variant) -> None:
    """Takes “ex VAT” out of the pin and its offer if only an unreliable flag says so. The caller saves the pin.

    A price that says nothing about tax would leave both as they are. No event is published, since the price stays.
    """
    pin = stored.load_pin(followed.pin)
    is_unlabelled = reading.product.ignores_tax_flag and not read_details(reading.product, variant).tax
    if not (is_unlabelled and pin.variant.shown_as.endswith(WITHOUT_TAX)):
        return
    followed.pin = stored.dump(change_variants(pin, _without_tax_flag))
    offers = AnyOffer.objects.filter(
        wine=prices.wine_of(followed),
        merchant=prices.merchant_of(followed),
        terms=stored.load_bottle(followed.details).terms,
    )
    offers.filter(tax=TAX_EXCLUDED).update(tax=TAX_UNKNOWN)


def _without_tax_flag(variant: Variant) -> Variant:
    return replace(variant, shown_as=variant.shown_as.removesuffix(WITHOUT_TAX).rstrip(" ·"))


def update_reading(followed: FollowedBottle, reading: Reading, variant: Variant) -> None:
    """Gives the pin the notices of a page that still has the price of its offer. The caller saves the pin.

    Without markup, it takes the whole reading: an instalment may have counted as a condition, or a charge as a price.
    A sentence for screen readers may have been its label.
    """
    pin, product = stored.load_pin(followed.pin), reading.product
    old = pin.reading.product
    is_up_to_date = old.notices is not None and (old.is_marked_up or old.is_as_marked_up is not None)
    if is_up_to_date and not has_lost_sale_label(old, pin.variant, product, variant):
        return
    if not (variant.in_stock and _is_known_price(followed, pin, variant)):
        return
    if product.places and variant.price == pin.variant.price and can_find_again(product, variant):
        followed.pin = stored.dump(Pin(reading, variant))
    elif old.notices is None:
        with_notices = replace(old, notices=product.notices)
        followed.pin = stored.dump(replace(pin, reading=replace(pin.reading, product=with_notices)))


def _is_known_price(followed: FollowedBottle, pin: Pin, variant: Variant) -> bool:
    offers = AnyOffer.objects.filter(wine=prices.wine_of(followed), merchant=prices.merchant_of(followed))
    asked = [offer.case_price or offer.native_price or offer.price_usd for offer in offers]
    return variant.price == pin.variant.price or variant.price in asked


def _correct_pin(pin: Pin) -> Pin:
    """Returns the pin without the counts that an older release took for numbers of bottles.

    Only the pinned amount gets a new label, or an instalment among the others would look like the price.
    """
    old = pin.reading.product
    places = zip(old.places, old.variants, strict=False)  # a page with markup has none
    product = replace(
        old,
        places=tuple(_correct_place(place, each) if each == pin.variant else place for place, each in places),
    )
    return change_variants(replace(pin, reading=replace(pin.reading, product=product)), _correct_variant)


def _correct_variant(variant: Variant) -> Variant:
    shown_as = clean_text(without_other_counts(variant.shown_as))
    if shown_as == variant.shown_as:
        return variant
    quantity = 1 if variant.quantity == _find_false_count(variant) else variant.quantity
    return replace(variant, shown_as=shown_as.strip(" ·"), quantity=quantity)


def _correct_place(place: AmountPlace, variant: Variant) -> AmountPlace:
    text = clean_text(without_other_counts(place.text))
    if text == place.text or not (place.label and variant.price):
        return place
    label = read_label(without_amount(text, variant.price))
    return replace(place, text=text, label=label, has_condition=place.has_condition and bool(label))


def _find_false_count(variant: Variant) -> int | None:
    """Returns the number of bottles that the variant's caption has only if its other counts are taken for them."""
    with suppress(UnclearSizeError):
        with_counts, without = find_packing(variant.shown_as)[0], shown_packing(variant.shown_as)
        if with_counts and (without is None or without.pack == 1):
            return with_counts.pack
    return None


def _replace_wine(followed: FollowedBottle, old: Wine, *, factor: int, now: datetime) -> None:
    """Gives the bottle a new private wine, moves its alerts there, and retires the old wine.

    All prices of the old wine were too low by the factor, so the new one starts without a history.
    """
    prices.end_offer(followed, EndReason.BOTTLE_UNCLEAR, now=now)
    wine = publishing.make_private(followed, now=now)
    callbacks.correct_page_alerts(user_id=followed.user_id, source_id=old.pk, target_id=wine.pk, factor=factor)
    old.merged_wines.update(merged_into=wine)
    Wine.objects.filter(pk=old.pk).update(retired_at=now, merged_into=wine)
