"""Follows up the list waits that no list has answered, for the job `due-sources`. See listings/list_waits.py."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from jobs.scheduler.job import Run
from pricing.listings import list_waits, recording, shown_price_rules, shown_prices, state
from pricing.models import Listing, ListWait, Merchant, PriceSource
from pricing.names.listed import ListedPrice, PricePair
from pricing.offers.services import INSTANT

WAITS_AT_ONCE = 500


def follow_up(run: Run, now: datetime) -> None:
    """Gives up the waits whose list we cannot read, and asks the shops again that have not answered."""
    for source in PriceSource.shops.exclude(asked_at=None).defer("cached_pages"):
        with run.fenced():
            list_waits.adopt_stored_doubts(source)

    hopeless = list_waits.select_hopeless(now)
    for merchant in Merchant.objects.filter(pk__in=hopeless.values("merchant")):
        system_ids = sorted(hopeless.filter(merchant=merchant).values_list("system_id", flat=True))
        for start in range(0, len(system_ids), WAITS_AT_ONCE):
            with run.fenced():
                _give_up(merchant, system_ids[start : start + WAITS_AT_ONCE], now)

    for merchant in list_waits.select_shops_to_ask_again():
        with run.fenced():
            list_waits.ask_again(merchant, now=now)


def _give_up(merchant: Merchant, system_ids: Sequence[str], now: datetime) -> None:
    """Ends the waits that are still hopeless, and records those of their prices that we can tell without a list."""
    locked = state.locking_rows().filter(merchant=merchant, system_id__any_of=system_ids)
    listings = {listing.source_id: listing for listing in locked}
    waits = list_waits.select_hopeless(now).filter(merchant=merchant, system_id__any_of=system_ids)
    by_system_id = {wait.system_id: wait for wait in waits}

    prices = []
    for listing in listings.values():
        wait = by_system_id.get(listing.system_id)
        if wait and wait.entered_price and not (wait.has_new_details or _repeats_discount(wait, listing)):
            prices.append(_read_waiting_price(wait, listing, now))

    settled = shown_prices.settle_without_list(merchant, prices, listings, has_lost_list=True)
    recording.record_prices(merchant=merchant, prices=settled.prices, has_arrivals=True, attributes={}, now=now)
    list_waits.give_up(merchant, by_system_id.keys())


def _repeats_discount(wait: ListWait, listing: Listing) -> bool:
    """Returns whether the webhook has displayed the discounted price that the shop's list has given us."""
    return wait.discounted_price is not None and wait.discounted_price == listing.discounted_price


def _read_waiting_price(wait: ListWait, listing: Listing, now: datetime) -> ListedPrice:
    sent = PricePair(wait.entered_price, wait.displayed_price)
    pair = shown_price_rules.keep_new_rate(sent, state.price_pair(listing))
    return ListedPrice(
        listing.source_id,
        state.listing_details(listing),
        pair.shown or pair.entered,
        listing.currency,
        (listing.occurred_at or now) + INSTANT,
        system_id=listing.system_id,
        pair=pair,
    )
