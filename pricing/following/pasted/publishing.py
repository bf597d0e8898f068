"""Moves a followed bottle between its private wine and the public catalogue. Each function needs a transaction.

Only what we read ourselves on a trusted host, at an address that is the same for everybody, becomes public. What a
user has corrected stays private for good.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from django.conf import settings
from django.db import transaction

from pricing import callbacks
from pricing.corrections import services as corrections
from pricing.corrections.errors import CorrectionError
from pricing.currencies import exchange_rates
from pricing.feeds.errors import FeedError
from pricing.following.pasted import cleanup, hosts, prices, stored
from pricing.following.pasted.bottles import PageBottle, describe_bottle, describe_variant, read_bottle
from pricing.following.pasted.listed_prices import listed_price
from pricing.following.pasted.pins import is_unambiguous
from pricing.following.pasted.public_addresses import is_public_address
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.variants.listing_details import is_price_clear
from pricing.listings.identifying import identify
from pricing.listings.identifying.known_wines import KnownWines
from pricing.models import IN_CATALOGUE, FollowedBottle, Listing, Merchant, PastedPage, Wine, WineAlias
from pricing.names.details import Vintage
from pricing.names.listed import ListedPrice
from pricing.names.matching import SoughtWine, find_wine
from pricing.offers.selectors import load_offers
from pricing.price_rules import PriceObservation
from pricing.shopper import Shopper
from pricing.terms import PLAIN


class _StaysPrivateError(Exception):
    """Rolls back an attempt to publish."""


def may_be_public(followed: FollowedBottle) -> bool:
    """Returns whether the bottle's price can reach others. Its first publication needs more."""
    pin, confirmed = stored.load_pin(followed.pin), stored.load_bottle(followed.details)
    read = read_bottle(pin.reading.product, pin.variant)  # its attributes may have shown another size since
    is_clear = is_price_clear(pin.variant) and (read.size_ml, read.terms) == (confirmed.size_ml, confirmed.terms)
    return is_clear and not is_personal(followed) and hosts.may_publish(followed.host, prices.merchant_of(followed))


def is_personal(followed: FollowedBottle) -> bool:
    """Returns whether the bottle's address may be its user's own. So may one that we can no longer check."""
    reading = stored.load_pin(followed.pin).reading
    if reading.product.canonical_url is None and followed.missing_since:
        return True
    return not is_public_address(followed.source.address, reading)


def publish(followed: FollowedBottle, variant: Variant, *, now: datetime) -> Wine | None:
    """Gives the bottle a public listing if it may have one, and merges its private wine into that listing's."""
    merchant, pin = prices.merchant_of(followed), stored.load_pin(followed.pin)
    if not (may_be_public(followed) and _is_as_read(followed) and is_unambiguous(pin)):
        return None
    if not pin.variant.currency or merchant.currency not in ("", pin.variant.currency):  # one shop, one market
        return None
    private = followed.private_wine
    try:
        with transaction.atomic():
            price = listed_price(followed, variant, now=now)
            _check_listing(merchant, price, now)
            Merchant.objects.filter(pk=merchant.pk).update(currency=pin.variant.currency)
            followed.private_wine, followed.listing_id = None, price.source_id
            prices.record_price(followed, variant, now=now)
            wine = Wine.objects.get(listings__merchant=merchant, listings__source_id=price.source_id)
            if private:
                _merge(private, wine, now)
            followed.save()
    except (_StaysPrivateError, Wine.DoesNotExist, FeedError, CorrectionError):
        followed.private_wine, followed.listing_id = private, ""
        return None
    return wine


def make_private(followed: FollowedBottle, *, now: datetime) -> Wine:
    """Gives the bottle a new private wine without a price, and ends its listing. The caller sees to the alerts."""
    _end_listing(followed, now)
    category = stored.load_pin(followed.pin).reading.product.category
    wine = prices.add_private_wine(stored.load_bottle(followed.details), category=category)
    followed.private_wine, followed.listing_id = wine, ""
    followed.save()
    return wine


def take_back(page: PastedPage, *, now: datetime) -> list[FollowedBottle]:
    """Removes all that a page has published: its prices, their history and its link.

    Returns the bottles that were public, with new private wines. The caller sees to their prices and alerts.
    """
    bottles = list(page.bottles.exclude(listing_id="").order_by("pk"))
    heirs: dict[str, Wine] = {}
    for followed in bottles:
        listing_id = followed.listing_id
        heirs.setdefault(listing_id, make_private(followed, now=now))
    for listing in prices.listings_of(page).select_related("wine", "merchant"):
        if listing.wine:
            take_prices(listing, heirs.get(listing.source_id) or _add_private_copy(listing.wine), now=now)
    cleanup.delete_evidence([page])
    cleanup.delete_listings(page, now)
    return bottles


def take_prices(listing: Listing, heir: Wine, *, now: datetime) -> bool:
    """Moves a listing's offer, history and picture to a private wine, as an operator would. Returns whether it could.

    The caller deletes the listing.
    """
    rows, has_moved = Wine.objects.filter(pk=heir.pk), False
    if listing.wine and not listing.wine.retired_at:
        try:
            with transaction.atomic():
                rows.update(visibility=Wine.Visibility.UNLISTED)  # corrections refuse a private wine
                corrections.move_listings(
                    listing_ids=[listing.pk], wine_id=listing.wine.pk, to_id=heir.pk, now=now
                ).delete()
                rows.update(visibility=Wine.Visibility.PRIVATE)
                has_moved = True
        except CorrectionError:
            prices.end_listing(listing.merchant, listing.source_id, now=now)
    WineAlias.objects.filter(merchant_id=listing.merchant_id, source_id=listing.source_id).delete()
    return has_moved


def end(followed: FollowedBottle, *, successor: Wine | None = None, now: datetime) -> None:
    """Stops following a bottle. The alerts and the address of its private wine go to the `successor`."""
    _end_listing(followed, now)
    if wine := followed.private_wine:
        wines = Wine.objects.filter(pk__in=[wine.pk, (successor or wine).pk])
        list(wines.select_for_update(no_key=True).order_by("pk").values_list("pk"))
        if successor:
            callbacks.move_alerts(
                source_id=wine.pk, target_id=successor.pk, ids=None, page_ids=(), divided_shops=(), now=now
            )
            wine.merged_wines.update(merged_into=successor)
        Wine.objects.filter(pk=wine.pk).update(retired_at=now, merged_into=successor)
    followed.delete()


def find_in_shop_list(followed: FollowedBottle, listed: Collection[Wine]) -> Wine | None:
    """Returns the bottle's wine if it is among those that the shop's whole list has for its page by now."""
    wine = find_public_wine(followed) if listed and _is_as_read(followed) else None
    return wine if wine in listed else None


def find_public_wine(followed: FollowedBottle) -> Wine | None:
    """Returns the wine of the catalogue that the bottle is, if that is certain. Stores nothing."""
    pin = stored.load_pin(followed.pin)
    described = describe_bottle(stored.load_bottle(followed.details), category=pin.reading.product.category)
    if _is_as_read(followed):
        described = describe_variant(pin.reading.product, pin.variant)
    known = KnownWines()
    known.load_near([described])
    found = find_wine(SoughtWine(described), known.near(described)).wine
    return Wine.objects.filter(IN_CATALOGUE, pk=found.id).first() if found else None


def _is_as_read(followed: FollowedBottle) -> bool:
    pin = stored.load_pin(followed.pin)
    return stored.load_bottle(followed.details) == read_bottle(pin.reading.product, pin.variant)


def _add_private_copy(wine: Wine) -> Wine:
    """Returns a wine for prices that nobody follows."""
    vintage = None if wine.vintage_unknown else Vintage(wine.vintage)
    return prices.add_private_wine(PageBottle(wine.name, "", vintage, wine.size_ml, PLAIN, ""), category="")


def _check_listing(merchant: Merchant, price: ListedPrice, now: datetime) -> None:
    """Refuses what is not surely a wine, and a price that is far from those of all other shops."""
    item = identify.item_of_price(price)._replace(price=None)  # or a price that is far off would make it another wine
    [found] = identify.Identifier(merchant, now=now).identify([item])
    if found.wine is None:
        raise _StaysPrivateError
    if price.price and (offers := load_offers([found.wine.id]).in_stock(Shopper(), found.wine.id)):
        observed = PriceObservation.of(found.wine.id, price.listed.terms.per_bottle(price.price), price.currency, now)
        usd, factor = exchange_rates.convert_to_usd([observed])[0].price_usd, settings.PAGE_PRICE_FACTOR
        if usd is None or not offers[0].price / factor < usd < offers[-1].price * factor:
            raise _StaysPrivateError


def _merge(private: Wine, public: Wine, now: datetime) -> None:
    """Merges as an operator would, but leaves nothing to undo. Corrections refuse a wine while it is private."""
    rows = Wine.objects.filter(pk=private.pk)
    rows.update(visibility=Wine.Visibility.UNLISTED)
    corrections.merge(wine_id=private.pk, into_id=public.pk, now=now).delete()
    rows.update(visibility=Wine.Visibility.PRIVATE)


def _end_listing(followed: FollowedBottle, now: datetime) -> None:
    others = FollowedBottle.objects.filter(source=followed.source_id, listing_id=followed.listing_id)
    if followed.listing_id and not others.exclude(pk=followed.pk).exists():
        prices.end_listing(prices.merchant_of(followed), followed.listing_id, now=now)
