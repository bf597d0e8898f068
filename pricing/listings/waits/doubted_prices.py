"""Keeps a webhook's doubted prices from its listings, and lets the offers lapse that these put in doubt.

Call these functions in a transaction, unless they say otherwise. `listings` are the locked ones from before the
webhook, by system ID.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import chain

from django.db import transaction
from django.db.models import Exists, F, OuterRef, Q, QuerySet

from pricing.listings import removal, state
from pricing.listings.waits import list_waits, shown_price_rules
from pricing.listings.waits.appearances import Appearance
from pricing.listings.waits.early_readings import can_ask_for_products
from pricing.listings.waits.shown_prices import SettledPrices
from pricing.models import AnyOffer, Listing, ListWait, Merchant
from pricing.names.listed import ListedPrice, PricePair
from pricing.price_rules import WineTerms

UNCONFIRMED_REASON = "changed by a webhook, but the shop does not answer"
CHANGED_REASON = "changed to a price that may lack the VAT"
WINES_PER_LAPSE = 50  # in one transaction


def keep_offers(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing], *, now: datetime
) -> list[ListedPrice]:
    """Keeps the offers of the products, and saves the webhook's time with their listings.

    Returns the products that have no offer to keep, for the caller to record without a price.
    """
    unpriced = []
    for price in _find_new_doubts(merchant, doubted, listings):
        listing = listings.get(price.system_id)
        at = min(price.occurred_at, now)  # the shop's clock must not make the list's answer look old
        if listing and _offers_same_wine(listing, price):
            Listing.objects.filter(pk=listing.pk).update(occurred_at=at, price_digest=None)
        else:
            unpriced.append(replace(price, in_stock=False, pair=None, occurred_at=at))
    return unpriced


def save_quantities(merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> None:
    """Saves how many bottles the products have, unless we know a newer count. Call it after recording.

    The shop's list does not tell that number, so a webhook that the list has overtaken can still lower it.
    """
    for price in doubted:
        listing = Listing.objects.filter(merchant=merchant, source_id=price.source_id)
        miscounted = listing.exclude(quantity=price.quantity).exclude(counted_at__gt=price.occurred_at)
        if list_waits.is_late(price, listings):
            miscounted = miscounted.filter(quantity__gt=price.quantity or 0)
        miscounted.update(quantity=price.quantity, counted_at=price.occurred_at)


def lapse_changed(merchant: Merchant, settled: SettledPrices, *, now: datetime) -> None:
    """Lets the offers lapse whose price a doubted one has replaced, if we cannot ask the shop. Call it after recording.

    Otherwise the old price would stay until a webhook or an export has one that we believe. An offer that is another
    product's stays, unless the changed product's pair is assumed.
    """
    if settled.is_shop_asked or not settled.doubted:
        return
    doubted = {price.source_id: price for price in settled.doubted}
    offered = state.locking_rows().filter(merchant=merchant, source_id__any_of=list(doubted), price__isnull=False)
    changed = [each for each in offered if _is_replaced(each, doubted[each.source_id])]
    of_others = _find_offers_of_others(merchant, changed)
    untrusted = [each for each in changed if each.is_pair_assumed or (each.wine_id, each.terms) not in of_others]
    removal.lapse(merchant, untrusted, reason=CHANGED_REASON, now=now)


def _is_replaced(listing: Listing, doubted: ListedPrice) -> bool:
    """Returns whether the merchant has changed the price since the listing got its own."""
    assert listing.price is not None
    assert doubted.price is not None
    if state.is_older(doubted, listing):
        return False
    if listing.entered_price is not None:
        return doubted.price != listing.entered_price
    if listing.is_pair_assumed:
        return True
    return not shown_price_rules.is_same_or_taxed(doubted.price, listing.shown_price or listing.price)


def distrust_replaced_pairs(merchant: Merchant, listings: Iterable[Listing]) -> None:
    """Marks locked listings whose waiting webhooks have displayed VAT on a new price, if we no longer ask the shop.

    Their waits are about to end. After that, only the mark keeps a later price from being published without VAT.
    """
    by_system_id = {each.system_id: each for each in listings}
    waiting = list_waits.waiting_pairs(merchant, by_system_id.keys())
    if not waiting or can_ask_for_products(merchant):
        return
    for system_id, sent in waiting.items():
        listing = by_system_id[system_id]
        has_vat = sent.entered and sent.shown and sent.shown > sent.entered
        if has_vat and shown_price_rules.looks_changed(sent, state.price_pair(listing)):
            listing.is_pair_assumed = True
    state.save([by_system_id[system_id] for system_id in waiting])


def lapse_dropped(merchant: Merchant, *, now: datetime) -> None:
    """Lets the offers lapse whose waits we are about to give up. Call it outside a transaction.

    It sets no lock timeout: the job may be doing the same for seconds, and WooCommerce never repeats a failed webhook.
    """
    if list_waits.select_shops_to_give_up().filter(pk=merchant.pk).exists():
        lapse_unconfirmed(merchant, now=now)


def lapse_unconfirmed(merchant: Merchant, wine_ids: Collection[str | None] | None = None, *, now: datetime) -> None:
    """Lets the offers lapse that may be false, since the shop has not answered their waits.

    Without `wine_ids`, it looks at all the shop's wines. Call it outside a transaction: it commits in batches, since
    other shops' webhooks fail if a wine stays locked for long.
    """
    waits = ListWait.objects.filter(merchant=merchant, entered_price__isnull=False)
    is_waiting = Q(merchant=merchant, price__isnull=False, system_id__in=waits.values("system_id"))
    if wine_ids is not None:
        is_waiting &= Q(wine__in=wine_ids)

    for listing_ids in _batch_by_wine(Listing.objects.filter(is_waiting)):
        with transaction.atomic(savepoint=False):
            listings = list(state.locking_rows().filter(is_waiting, pk__in=listing_ids))
            _lapse_waiting(merchant, listings, now=now)


def _batch_by_wine(listings: QuerySet[Listing]) -> Iterator[list[int]]:
    """Yields the listings' IDs for a few wines at a time."""
    by_wine = defaultdict(list)
    for wine_id, listing_id in listings.order_by("wine_id").values_list("wine_id", "pk"):
        by_wine[wine_id].append(listing_id)
    groups = list(by_wine.values())
    for start in range(0, len(groups), WINES_PER_LAPSE):
        yield list(chain.from_iterable(groups[start : start + WINES_PER_LAPSE]))


def _lapse_waiting(merchant: Merchant, listings: Sequence[Listing], *, now: datetime) -> None:
    """Lets those offers of locked listings lapse that their waits put in doubt.

    While we ask the shop, an offer outlasts a cut. One that is another product's stays for CACHE_TIME: it is still
    true, and until then no answer with the old price could bring it back.
    """
    by_system_id = list_waits.load(merchant, [listing.system_id for listing in listings])
    is_asked = can_ask_for_products(merchant)
    unconfirmed = [
        each for each in listings if _may_be_false(each, by_system_id.get(each.system_id), is_asked=is_asked)
    ]
    of_others = _find_offers_of_others(merchant, unconfirmed) if is_asked else set()

    def is_spared(listing: Listing) -> bool:
        is_recent = now < by_system_id[listing.system_id].began_at + list_waits.CACHE_TIME
        return is_recent and (listing.wine_id, listing.terms) in of_others

    removal.lapse(merchant, [each for each in unconfirmed if not is_spared(each)], reason=UNCONFIRMED_REASON, now=now)


def _find_offers_of_others(merchant: Merchant, unconfirmed: Sequence[Listing]) -> set[WineTerms]:
    """Returns the offers of the listings' wines that link to another product of the shop."""
    products = Listing.objects.filter(merchant=merchant, price__isnull=False).exclude(system_id="")
    others = products.filter(wine__in=[each.wine_id for each in unconfirmed])
    others = others.exclude(url__in=[each.url for each in unconfirmed])
    offer = AnyOffer.objects.filter(
        merchant=merchant, wine=OuterRef("wine"), terms=OuterRef("terms"), url=OuterRef("url"), withdrawn_at=None
    )
    return set(others.filter(Exists(offer)).values_list("wine_id", "terms"))


def _may_be_false(listing: Listing, wait: ListWait | None, *, is_asked: bool) -> bool:
    if wait is None:
        return False
    if listing.discounted_price not in (None, wait.discounted_price):  # its discount may have ended
        return True
    sent = PricePair(wait.entered_price, wait.displayed_price)
    known = state.price_pair(listing)
    if wait.has_new_details and not shown_price_rules.is_own_price_unchanged(sent, known):
        return True
    if is_asked:
        return shown_price_rules.is_raised(sent, known)
    return shown_price_rules.looks_changed(sent, known)


def _find_new_doubts(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Returns the doubted prices that are neither late nor waiting already."""
    if not doubted:
        return []
    waiting = list_waits.waiting_prices(merchant, listings.keys())
    new_doubts = []
    for price in doubted:
        old = Appearance.of_listing(listings.get(price.system_id), waiting.get(price.system_id))
        new = Appearance.of_price(price, is_entered=True)
        if new != old and not list_waits.is_late(price, listings):
            new_doubts.append(price)
    return new_doubts


def _offers_same_wine(listing: Listing, price: ListedPrice) -> bool:
    is_on_sale = listing.price is not None or _has_lapsed(listing)
    return is_on_sale and not state.contradicts(price.listed, listing)


def _has_lapsed(listing: Listing) -> bool:
    offer = AnyOffer.objects.filter(merchant=listing.merchant_id, wine=listing.wine_id, terms=listing.terms)
    return offer.filter(withdrawn_at=F("lapsed_at")).exists()
