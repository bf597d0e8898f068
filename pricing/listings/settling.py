"""Derives a merchant's offers from its listings. Every change of a listing reaches its offer through `settle`.

The cheapest listing on sale sets the price. Without one, the offer has the state and the reason of the listing that
ended last. There are two exceptions:

1. A listing that we no longer believe does not compete. rivals.py says which these are.
2. While a listing waits for its shop's answer, the offer does not rise, sell out or pass to another. It waits too,
   since that answer would otherwise look like a drop or a return.

An offer only moves forward in time, so a price that is older than the offer enters just the history, and what the API
has had since stays. But an offer never keeps a price that its listings have lost: see `_put_in_order`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import NamedTuple

from django.db import transaction

from pricing.currencies import exchange_rates
from pricing.listings import rivals
from pricing.listings.rivals import Rival
from pricing.models import Listing, Merchant, Wine
from pricing.offers.services import ObservationResult, OfferChanges, record_observations
from pricing.offers.store import read_offers
from pricing.price_rules import OfferState, PriceObservation, WineTerms
from pricing.sale_states import EndReason, SaleState
from pricing.times import ALWAYS, INSTANT

AWAITING_SHOP = (EndReason.AWAITS_SHOP, EndReason.MAY_BE_WITHDRAWN)


@dataclass(frozen=True, slots=True)
class NewPrice:
    """A price that a listing has got. If its observation `is_late`, the listing has a newer one."""

    listing: Listing
    observation: PriceObservation
    is_row: bool = False  # it is from a list, whose rows share one time
    is_arrival: bool = False


@dataclass(frozen=True, slots=True)
class Ending:
    """A listing that is no longer on sale as this wine on these terms.

    Without `at`, the merchant has said nothing new: we only stop believing its price.
    """

    listing: Listing
    wine_terms: WineTerms
    reason: EndReason
    at: datetime | None


class Settled(NamedTuple):
    outcomes: dict[str, ObservationResult]  # by source ID; a price that waits for a shop's answer has none
    ended: int  # offers


class _Offer(NamedTuple):
    """An offer as it is stored, if it exists, with all its listings as they are now, and what has happened to them."""

    stored: OfferState | None
    listings: Sequence[Rival]
    prices: list[NewPrice]
    endings: list[Ending]

    @property
    def has_lost_its_price(self) -> bool:
        """Returns whether it is on sale at a price that none of its listings has."""
        if self.stored is None or self.stored.state != SaleState.ON_SALE:
            return False
        return not any(rivals.has_price_of(listing, self.stored) for listing in self.listings)

    @property
    def awaiting_reason(self) -> EndReason | None:
        """Returns the reason of a listing that waits for its shop's answer, if any does."""
        reasons = {listing.reason for listing in self.listings}
        return next((reason for reason in AWAITING_SHOP if reason in reasons), None)

    @property
    def would_rise(self) -> bool:
        """Returns whether it has lost its price, and no new one is lower."""
        repriced = {price.listing.source_id for price in self.prices}
        listings = [listing for listing in self.listings if listing.source_id in repriced]
        return self.has_lost_its_price and not any(rivals.undercuts(listing, self.stored) for listing in listings)


def lock_wines(wine_ids: Iterable[str | None]) -> dict[str, Wine]:
    rows = Wine.objects.select_for_update(no_key=True).filter(pk__any_of={id_ for id_ in wine_ids if id_})
    return {wine.pk: wine for wine in rows.order_by("id")}


@transaction.atomic(savepoint=False)
def settle(
    merchant: Merchant,
    wines: Mapping[str, Wine],
    *,
    prices: Sequence[NewPrice] = (),
    endings: Sequence[Ending] = (),
    attributes: Mapping[str, str],
    now: datetime,
    trusted: bool = False,
) -> Settled:
    """Brings the offers of changed listings up to date, and publishes their events.

    The caller has saved the listings, and then locked their `wines`. So the last of several callers sees all changes.
    `trusted` means that a person vouches for the prices.
    """
    late = [price for price in prices if price.observation.is_late]
    offers = _load_offers(merchant, [price for price in prices if not price.observation.is_late], endings)
    offers = _drop_waiting(merchant, offers)
    offers = {key: _hold_back_rise(offer) for key, offer in offers.items()}

    repriced = {key: offer for key, offer in offers.items() if offer.prices}
    heirs = {key: _list_heirs(offer) for key, offer in offers.items() if not offer.prices}
    ended = {key: offers[key] for key, listings in heirs.items() if not listings}
    inherited = {key: listings for key, listings in heirs.items() if listings and not wines[key[0]].retired_at}

    ended_count = _end(merchant, ended, wines, attributes, now)
    _pass_on(merchant, inherited, offers, attributes, now)
    outcomes = _record(merchant, [*_choose_cheapest(repriced, now), *late], attributes, now, trusted=trusted)
    return Settled(outcomes, ended_count)


def _load_offers(merchant: Merchant, prices: Sequence[NewPrice], endings: Sequence[Ending]) -> dict[WineTerms, _Offer]:
    keys = [price.observation.wine_terms for price in prices] + [ending.wine_terms for ending in endings]
    if not keys:
        return {}
    wine_ids = list({wine_id for wine_id, _ in keys})
    stored, listings = read_offers(merchant, wine_ids), rivals.load(merchant, wine_ids)
    offers = {key: _Offer(stored.get(key), listings[key], [], []) for key in keys}
    for price in prices:
        offers[price.observation.wine_terms].prices.append(price)
    for ending in endings:
        offers[ending.wine_terms].endings.append(ending)
    return offers


def _drop_waiting(merchant: Merchant, offers: dict[WineTerms, _Offer]) -> dict[WineTerms, _Offer]:
    """Leaves out the unconfirmed offers that wait for the shop's answer about another listing than the changed ones."""
    unconfirmed = [key for key, offer in offers.items() if offer.stored and offer.stored.is_unconfirmed]
    unanswered = rivals.find_unanswered(merchant, [wine_id for wine_id, _ in unconfirmed]) if unconfirmed else set()

    waiting = set()
    for key in unconfirmed:
        _, listings, prices, endings = offers[key]
        changed = {price.listing.source_id for price in prices} | {ending.listing.source_id for ending in endings}
        if any(listing.source_id in unanswered and listing.source_id not in changed for listing in listings):
            waiting.add(key)
    return {key: offer for key, offer in offers.items() if key not in waiting}


def _hold_back_rise(offer: _Offer) -> _Offer:
    """Leaves out new prices that would raise an offer while one of its listings waits. It then ends as unconfirmed."""
    return offer._replace(prices=[]) if offer.awaiting_reason and offer.would_rise else offer


def _choose_cheapest(offers: Mapping[WineTerms, _Offer], now: datetime) -> list[NewPrice]:
    """Replaces each new price by the lowest of its offer, so that the order of a list's rows does not matter."""
    competing = [observed for offer in offers.values() for observed in _list_competing(offer, now)]
    cheapest = exchange_rates.cheapest_by_offer(competing)
    chosen = []
    for key, offer in offers.items():
        for price in offer.prices:
            lowest, own = cheapest[key], price.observation
            observed = replace(lowest, occurred_at=own.occurred_at, tax=lowest.tax or own.tax)
            observed = _put_in_order(observed, offer, is_row=price.is_row)
            chosen.append(replace(price, observation=observed))
    return chosen


def _list_competing(offer: _Offer, now: datetime) -> list[PriceObservation]:
    new = {price.listing.source_id: price.observation for price in offer.prices}

    def competes(rival: Rival, price: NewPrice) -> bool:
        at = price.observation.occurred_at
        return rivals.competes(rival, price.listing, is_row=price.is_row, at=at, offer=offer.stored)

    competing = []
    for listing in offer.listings:
        if listing.source_id in new:
            competing.append(new[listing.source_id])
        elif listing.is_on_sale and any(competes(listing, price) for price in offer.prices):
            competing.append(listing.observe(now=now))
    return competing


def _put_in_order(price: PriceObservation, offer: _Offer, *, is_row: bool) -> PriceObservation:
    """Moves a price to just after the offer's last change by other listings, if it has to replace that.

    That is so if the offer has lost its price, and if both have the same time, as the rows of a list do. Of two
    webhooks with the same time, though, the first stays, unless it has only left a doubt.
    """
    stored, at = offer.stored, price.occurred_at
    if stored is None or stored.listed_at is None or at > stored.seen_at:
        return replace(price, listed_at=at)
    wins_tie = at >= stored.listed_at and (is_row or stored.is_unconfirmed)
    if not (wins_tie or offer.has_lost_its_price):
        return replace(price, listed_at=at)
    is_unchanged = stored.state == SaleState.ON_SALE and price.quoted_price == stored.quoted_price
    after = stored.seen_at if is_unchanged else stored.seen_at + INSTANT
    return replace(price, occurred_at=after, listed_at=max(at, stored.listed_at))


def _list_heirs(offer: _Offer) -> list[Rival]:
    heirs = set()
    for ending in offer.endings:
        for heir in rivals.list_heirs(offer.listings, ending.listing, offer.stored):
            has_the_offer = offer.stored is not None and rivals.has_price_of(heir, offer.stored)
            if has_the_offer or not offer.awaiting_reason:
                heirs.add(heir.source_id)
    return [listing for listing in offer.listings if listing.source_id in heirs]


def _pass_on(
    merchant: Merchant,
    heirs: Mapping[WineTerms, Sequence[Rival]],
    offers: Mapping[WineTerms, _Offer],
    attributes: Mapping[str, str],
    now: datetime,
) -> None:
    """Gives each offer the price of its cheapest heir, at the same time at which `time_of_end` would end it."""
    prices = [heir.observe(now=now) for listings in heirs.values() for heir in listings]
    observations = []
    for key, price in exchange_rates.cheapest_by_offer(prices).items():
        offer = offers[key]
        times = [ending.at for ending in offer.endings if ending.at]
        at = max([price.occurred_at, *times])
        if offer.stored is None or at > offer.stored.seen_at:
            observations.append(replace(price, occurred_at=at, listed_at=at))
        elif offer.has_lost_its_price and (offer.stored.listed_at or not times):
            observations.append(
                replace(price, occurred_at=offer.stored.seen_at + INSTANT, listed_at=offer.stored.seen_at)
            )
    if observations:
        record_observations(merchant=merchant, observations=observations, attributes=attributes, now=now)


def _end(
    merchant: Merchant,
    offers: Mapping[WineTerms, _Offer],
    wines: Mapping[str, Wine],
    attributes: Mapping[str, str],
    now: datetime,
) -> int:
    """Returns how many of the offers have ended now."""
    stored = {key: offer.stored for key, offer in offers.items() if offer.stored}
    if not stored:
        return 0
    changes = OfferChanges(merchant, {wine_id: wines[wine_id].name_in_events for wine_id, _ in stored}, stored, now)
    for key in sorted(stored):
        at = max((ending.at for ending in offers[key].endings if ending.at), default=None)
        reason = offers[key].awaiting_reason or _find_last_reason(offers[key], now)
        changes.end(key, reason, at, attributes, is_listed=True)
    changes.write()
    return len(changes.messages)


def _find_last_reason(offer: _Offer, now: datetime) -> EndReason:
    reasons: dict[datetime, list[EndReason]] = defaultdict(list)
    for ending in offer.endings:
        reasons[ending.at or now].append(ending.reason)
    changed = {ending.listing.source_id for ending in offer.endings}
    for listing in offer.listings:
        if listing.reason and listing.source_id not in changed:
            reasons[listing.state_since or ALWAYS].append(EndReason.read(listing.reason, listing.state))
    return reasons[max(reasons)][0]


def _record(
    merchant: Merchant, prices: Sequence[NewPrice], attributes: Mapping[str, str], now: datetime, *, trusted: bool
) -> dict[str, ObservationResult]:
    if not prices:
        return {}
    source_ids = [price.listing.source_id for price in prices]
    outcomes = record_observations(
        merchant=merchant,
        observations=[price.observation for price in prices],
        attributes=attributes,
        own_attributes=[{"listing": source_id} for source_id in source_ids],
        trusted=trusted,
        newly_listed=[price.observation.wine_terms for price in prices if price.is_arrival],
        now=now,
    )
    return dict(zip(source_ids, outcomes, strict=True))
