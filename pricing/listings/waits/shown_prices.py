"""Sorts the prices of a WooCommerce shop into those that visitors see, and those that must not be recorded.

In a followed shop, only its answer gives a price, for one product or its whole list. A webhook or an export can only
end an offer. In any other shop, shown_price_rules.py decides. Prices of other systems pass unchanged.

Webhooks and the importer call it with the listings that shop_products.py has locked, by source ID. Changes nothing.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from django.db.models import Count, F, Q

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED
from pricing.listings import state
from pricing.listings.waits import early_readings, list_waits, shown_price_rules
from pricing.listings.waits.shown_price_rules import ShopEvidence
from pricing.models import Listing, Merchant
from pricing.money.tax_rates import MIN_TAX_FACTOR, find_tax_factor
from pricing.names.listed import ListedPrice, PricePair


class SettledPrices(NamedTuple):
    """`doubted` are the prices that must not be recorded, as entered.

    `is_shop_asked`: we follow the shop, and its answer is going to replace them.
    """

    prices: list[ListedPrice]
    doubted: list[ListedPrice]
    is_shop_asked: bool = False


def doubt_all(prices: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> SettledPrices:
    """Settles a webhook of a followed shop: each price is in doubt, and only the end of an offer counts."""
    settled = SettledPrices([], [], is_shop_asked=True)
    for price in prices:
        _add_doubted(settled, price, listings.get(price.source_id))
    return settled


def settle_rows(
    merchant: Merchant, prices: Sequence[ListedPrice], listings: Mapping[str, Listing], *, is_export: bool = False
) -> SettledPrices:
    """Settles the rows of a shop's answer or list, of its export, or of any other price list."""
    if not is_export:
        return SettledPrices(_pair_listed_prices(merchant, prices, listings), [])
    if not early_readings.can_ask_for_products(merchant):
        return settle_without_list(merchant, prices, listings, is_export=True)

    settled = SettledPrices([], [], is_shop_asked=True)
    for price in prices:
        listing = listings.get(price.source_id)
        if listing and _repeats_offer(price, listing):
            settled.prices.append(_with_pair(price, state.price_pair(listing), listing, is_export=True))
        else:
            _add_doubted(settled, price, listing)
    return settled


def settle_without_list(
    merchant: Merchant, prices: Sequence[ListedPrice], listings: Mapping[str, Listing], *, is_export: bool = False
) -> SettledPrices:
    """Settles a webhook or an export of a shop that we cannot ask."""
    is_only_listed = any(each.shown_price and not each.entered_price for each in listings.values())
    shop = load_evidence(merchant) if is_export or is_only_listed else ShopEvidence()

    settled = SettledPrices([], [])
    for price in prices:
        listing = listings.get(price.source_id)
        if price.pair is None:
            if listing and listing.is_pair_assumed and listing.price is None:
                _add_doubted(settled, price, listing)  # such as a variation's stored price, which may lack the VAT
            else:
                settled.prices.append(price)
            continue

        known = _find_known_pair(price, listing)
        evidence = _evidence_for(price, known, shop, merchant)
        if pair := shown_price_rules.settle_without_list(price.pair, known, evidence, is_export=is_export):
            settled.prices.append(_with_pair(price, pair, listing, is_export=is_export))
        else:
            _add_doubted(settled, price, listing)
    return settled


def load_evidence(merchant: Merchant) -> ShopEvidence:
    counts = Listing.objects.filter(merchant=merchant).aggregate(
        as_entered=Count("pk", filter=Q(shown_price=F("entered_price"))),
        with_tax=Count("pk", filter=Q(shown_price__gte=F("entered_price") * MIN_TAX_FACTOR)),
    )
    return ShopEvidence(**counts)


def _add_doubted(settled: SettledPrices, price: ListedPrice, listing: Listing | None) -> None:
    """Adds a price that we do not believe. If its product is not on sale, that still ends the offer."""
    known = state.price_pair(listing) if listing else PricePair()
    if state.has_price(price):
        pair = price.pair or _find_entered(price, known)
        settled.doubted.append(replace(price, price=pair.entered, pair=pair))
    elif price.pair:
        pair = known if known.shown else known._replace(entered=price.pair.entered)
        settled.prices.append(replace(price, pair=pair))
    else:
        settled.prices.append(price)


def _find_entered(price: ListedPrice, known: PricePair) -> PricePair:
    """Returns how a bare amount was entered. It is a variation's stored price, or its webhook has displayed none."""
    if price.price not in (known.shown, known.discounted):
        return PricePair(price.price)
    return PricePair(known.entered or known.shown, discounted=known.discounted)


def _repeats_offer(price: ListedPrice, listing: Listing) -> bool:
    """Returns whether an export's row has the wine and the price that the shop's list has given its listing."""
    known = _find_known_pair(price, listing)
    if price.pair is None or listing.price != known.paid:
        return False
    return shown_price_rules.is_own_price_unchanged(price.pair, known) and not state.contradicts(price.listed, listing)


def _find_known_pair(price: ListedPrice, listing: Listing | None) -> PricePair:
    """Returns a listing's pair of prices, unless its list may only have converted the price to another currency."""
    if listing is None or (listing.is_pair_assumed and listing.currency != price.currency):
        return PricePair()
    return state.price_pair(listing)


def _pair_listed_prices(
    merchant: Merchant, prices: Sequence[ListedPrice], listings: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Adds to the rows of a shop's list what only its webhooks tell: the entered price and the quantity."""
    waiting = list_waits.waiting_pairs(merchant, [price.system_id for price in prices if price.pair])
    paired = []
    for price in prices:
        listing = listings.get(price.source_id)
        if price.pair is None or listing is None:
            paired.append(price)
            continue

        known = state.price_pair(listing)
        if unpublished := waiting.get(price.system_id) or _find_unpublished(listing):
            pair = shown_price_rules.pair_answer(unpublished, price.pair, known)
        else:
            pair = shown_price_rules.pair_listed_price(price.pair, known)
        paired.append(_with_pair(replace(price, quantity=listing.quantity), pair, listing, is_export=False))
    return paired


def _find_unpublished(listing: Listing) -> PricePair | None:
    """Returns an entered price that has been neither shown nor offered, such as that of a draft."""
    if listing.shown_price is not None or listing.entered_price in (None, listing.price):
        return None
    return PricePair(listing.entered_price)


def _evidence_for(price: ListedPrice, known: PricePair, shop: ShopEvidence, merchant: Merchant) -> ShopEvidence:
    """Ignores the shop's other products for a price that is published as one without tax, and replaces no shown one."""
    is_labelled = (price.listed.tax or price.tax or merchant.tax) == TAX_EXCLUDED
    if is_labelled and known.shown is None:
        return ShopEvidence()
    return shop


def _with_pair(price: ListedPrice, pair: PricePair, listing: Listing | None, *, is_export: bool) -> ListedPrice:
    """Returns the price with the amount that visitors see, and with what we know of its tax."""
    settled = replace(price, pair=pair, tax=_infer_tax(pair) or price.tax)
    if listing is None:
        return settled
    if shown_price_rules.is_restated(listing.price, state.price_pair(listing), pair):
        settled = replace(settled, is_restated=True)
    if price.price is not None and pair.paid not in (None, price.price):
        # What the source says about tax is true of the entered price only.
        settled = replace(settled, price=pair.paid, listed=replace(price.listed, tax=listing.tax))
    if is_export:
        settled = replace(settled, listed=state.keep_suffix(settled.listed, state.listing_details(listing)))
    return settled


def _infer_tax(pair: PricePair) -> str:
    if pair.entered is None or pair.shown is None or pair.is_assumed:
        return ""
    if find_tax_factor(pair.entered, pair.shown):
        return TAX_INCLUDED
    if find_tax_factor(pair.shown, pair.entered):
        return TAX_EXCLUDED
    return ""
