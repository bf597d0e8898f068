"""Moves one shop's offer, price history and held prices from one wine to another.

A shop has one offer of a wine on each set of terms, however many of its listings have them. So two offers may become
one, and one may have to be divided. An offer goes where the event of its price goes, and keeps its terms. The caller
holds the locks of listings and wines.

In the examples, a shop's listings “Lafite” at $900 and “Carruades” at $300 were matched to one wine, the source.
Carruades moves to the target.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple, TypedDict

from django.conf import settings
from django.db.models import QuerySet

from jobs.models import LoggedMessage
from pricing import callbacks
from pricing.callbacks import StockCount
from pricing.constants import CURRENCIES
from pricing.corrections import rules
from pricing.currencies import exchange_rates
from pricing.events import CORRECTION_ATTRIBUTE, SENT_WINE_ATTRIBUTE
from pricing.history.moved_prices import WinePriceEvent
from pricing.models import AnyOffer, HeldPrice, Listing, Merchant
from pricing.models.offer_details import UNKNOWN_DETAILS
from pricing.names.listed import observe
from pricing.offers.services import record_observations
from pricing.price_rules import PRICE_FIELDS, PriceObservation
from pricing.sale_states import EndReason, SaleState
from pricing.times import ALWAYS, INSTANT

# What a correction's record keeps of an offer.
OFFER_FIELDS = [field for field in AnyOffer._meta.concrete_fields if not field.primary_key]


class ShopKey(NamedTuple):
    """A shop and a set of terms, on which it has at most one offer of a wine."""

    merchant_id: str
    terms: str

    @classmethod
    def of(cls, row: Listing | AnyOffer | WinePriceEvent) -> ShopKey:
        return cls(row.merchant_id, row.terms)

    @classmethod
    def parse(cls, record_key: str) -> ShopKey:
        merchant_id, _, terms = record_key.partition(" ")
        return cls(merchant_id, terms)

    @property
    def record_key(self) -> str:
        """Returns the key of its ShopRecord in a correction: “mch_082”, or “mch_082 in_bond”."""
        return f"{self.merchant_id} {self.terms}".rstrip()


class ShopRecord(TypedDict):
    """What a correction has done at one shop on one set of terms, for undoing it."""

    moved: list[str]  # event IDs
    kept: list[str]  # the events that the target had of its own
    held: list[int]
    offers: dict[str, dict[str, str | None]]  # as they were before, by wine ID


@dataclass
class ShopSide:
    """What a shop has at one of the two wines. `listings` are those after the move, the rest is from before."""

    wine_id: str
    listings: list[Listing]
    offer: AnyOffer | None
    events: list[WinePriceEvent]

    def __post_init__(self) -> None:
        self.prices = _listed_prices(self.listings)


@dataclass
class ShopMove:
    """The move of a shop's prices on the `terms`. `listings` are those that move.

    `is_divided`: some of the shop's prices stay with the source. `earlier` is the record of the correction that is
    undone, which was made at `earlier_at`.
    """

    merchant: Merchant
    terms: str
    source: ShopSide
    target: ShopSide
    listings: list[Listing]
    is_divided: bool
    earlier: ShopRecord | None = None
    earlier_at: datetime | None = None
    moving_ids: Collection[str] = ()  # of all the shop's listings that move, whatever their terms

    def __post_init__(self) -> None:
        self._senders = {self.target.wine_id, *self.moving_ids}
        self.event_ids = self._choose_events()
        offer = self.source.offer
        self.takes_offer = offer is not None and (not self.is_divided or offer.event_id in self.event_ids)

    @property
    def key(self) -> str:
        return ShopKey(self.merchant.pk, self.terms).record_key

    def _choose_events(self) -> set[str]:
        """Returns the IDs of the source's events that move."""
        if not self.is_divided:
            return {event.event_id for event in self.source.events}
        moving_prices = _in_dollars(_listed_prices(self.listings))
        staying_prices = _in_dollars(self.source.prices)
        if moving_prices and staying_prices:
            chosen = self._find_events_nearer_to(moving_prices, than=staying_prices)
        else:
            chosen = self._find_events_of_moving_listings()

        # An undo takes back what the correction moved, even if Carruades has changed its price since.
        if self.earlier:
            chosen |= set(self.earlier["moved"])
            chosen -= set(self.earlier["kept"])

        # If Lafite has sold out, the offer in stock can only be that of Carruades, and the other way round.
        offer = self.source.offer
        if offer and not offer.withdrawn_at and self.source.listings:
            if moving_prices and not staying_prices:
                chosen.add(offer.event_id)
            elif staying_prices and not moving_prices:
                chosen.discard(offer.event_id)
        return chosen

    def _find_events_nearer_to(self, moving_prices: list[Decimal], *, than: list[Decimal]) -> set[str]:
        """Chooses by price: $320 moves and $850 stays. An event may name Lafite and have the cheaper one's price."""
        prices = {event.event_id: event.price_usd for event in self.source.events}
        if offer := self.source.offer:
            prices[offer.event_id] = offer.price_usd
        return {
            event_id for event_id, price in prices.items() if price and rules.is_nearer(price, moving_prices, than=than)
        }

    def _find_events_of_moving_listings(self) -> set[str]:
        """Chooses by name: the events that were sent for the listing Carruades, or for the target's ID."""
        senders = find_senders(self.source.events)
        return {event_id for event_id, sender in senders.items() if sender in self._senders}

    def apply(self, *, correction_id: int, now: datetime) -> ShopRecord:
        """Writes the offers and moves the held prices. The caller moves the events in `event_ids`."""
        source, target = self.source, self.target
        record = ShopRecord(
            moved=sorted(self.event_ids),
            kept=[event.event_id for event in target.events],
            held=self._move_held_prices(),
            offers={side.wine_id: _dump(side.offer) for side in (source, target) if side.offer},
        )
        offers = self._stored_offers(source.wine_id, target.wine_id)
        if not self.is_divided and target.offer is None:
            offers.update(wine=target.wine_id)
            return record
        offers.delete()
        leaving = [event for event in source.events if event.event_id in self.event_ids]
        staying = [event for event in source.events if event.event_id not in self.event_ids]
        source_history = [event for event in staying if not event.late]
        target_history = [event for event in (*target.events, *leaving) if not event.late]

        remaining = self._find_offer(source, source_history) if self.takes_offer else source.offer
        if remaining:
            remaining = _end_like_listings(remaining, source)
            self._save(remaining, source.wine_id, source_history, correction_id, now)
        self._count_stock(source, now)

        arriving = source.offer if self.takes_offer else self._find_offer(target, target_history)
        if arriving and self.is_divided:
            arriving = _end_like_listings(arriving, target)
        if best := _better(target.offer, arriving):
            published = self._save(best, target.wine_id, target_history, correction_id, now)
            record["kept" if best is target.offer else "moved"].extend(published)
        self._count_stock(target, now)
        return record

    def _stored_offers(self, *wine_ids: str) -> QuerySet[AnyOffer]:
        return AnyOffer.objects.filter(merchant=self.merchant, terms=self.terms, wine__in=wine_ids)

    def _move_held_prices(self) -> list[int]:
        held = HeldPrice.objects.filter(merchant=self.merchant, wine=self.source.wine_id, terms=self.terms).order_by(
            "pk"
        )
        returning = self.earlier["held"] if self.earlier else []
        ids = [
            price.pk
            for price in held.select_for_update()
            if not self.is_divided or price.pk in returning or _sender(price.attributes) in self._senders
        ]
        HeldPrice.objects.filter(pk__in=ids).update(wine=self.target.wine_id)
        return ids

    def _find_offer(self, side: ShopSide, history: Sequence[WinePriceEvent]) -> AnyOffer | None:
        """Returns the offer of the wine that does not get the shop's current one. A new price has no event yet."""
        current = self.source.offer
        if current is None:
            return None
        former = self._find_former_offer(side)

        # Carruades takes the offer at $300 along, so the source gets the $900 of Lafite.
        if listed := _find_plausible_price(side, current):
            # An undo brings back the offer with its event, if the listing still has that price.
            if former and not former.withdrawn_at and _observe(former).quoted_price == listed.quoted_price:
                return former
            return _offer_at_listed_price(listed, current)

        # An undo brings back an offer that had sold out, or that came by wine ID if no price has come since.
        is_unchanged = self.earlier_at is not None and current.updated_at <= self.earlier_at
        if former and (former.withdrawn_at or (is_unchanged and not side.listings)):
            return former

        # Lafite has sold out. Without an offer that has ended, its last price would count forever.
        return _ended_offer(history, current)

    def _find_former_offer(self, side: ShopSide) -> AnyOffer | None:
        """Returns the offer that the wine had before the correction that is undone."""
        saved = self.earlier["offers"].get(side.wine_id) if self.earlier else None
        if saved and saved.get("withdrawn_at") and "state" not in saved:  # recorded before offers had a state
            reason = EndReason.NOT_CONFIRMED if saved["withdrawn_at"] == saved.get("lapsed_at") else EndReason.ENDED
            saved = {**saved, "state": reason.state, "reason": reason}
        return _make_offer(self.terms, saved) if saved else None

    def _save(
        self, offer: AnyOffer, wine_id: str, history: Sequence[WinePriceEvent], correction_id: int, now: datetime
    ) -> list[str]:
        """Saves an offer, and publishes what its wine's history needs to end with it. Returns the events' IDs."""
        offer = AnyOffer(**{field.attname: getattr(offer, field.attname) for field in OFFER_FIELDS})
        offer.merchant = self.merchant
        offer.wine_id = wine_id
        last_event_at = max((event.at for event in history), default=offer.occurred_at)

        # An offer that sold out in March ends in May, if the history has a price from May.
        if offer.withdrawn_at:
            offer.withdrawn_at = max(offer.withdrawn_at, last_event_at)
            offer.lapsed_at = offer.withdrawn_at if offer.state == SaleState.UNCONFIRMED else offer.lapsed_at
            offer.seen_at = max(offer.seen_at, last_event_at)
            offer.save(force_insert=True)
            return []

        published = []
        after_history = max(offer.occurred_at, last_event_at + INSTANT)
        if offer.event_id and not _has_later_price(history, than=offer):
            offer.save(force_insert=True)
        else:
            published += self._publish(offer, after_history, correction_id, now)

        # It was the other listing that sold out. Only a withdrawn offer is published as back in stock.
        if _ends_out_of_stock(history):
            self._stored_offers(wine_id).update(**_ended_at(after_history))
            published += self._publish(offer, after_history + INSTANT, correction_id, now)
        return published

    def _publish(self, offer: AnyOffer, at: datetime, correction_id: int, now: datetime) -> list[str]:
        """Records the offer's price, and confirms it for when the shop last did. Returns the events' IDs."""
        price = replace(_observe(offer), occurred_at=at)
        confirmation = replace(price, occurred_at=max(at, offer.seen_at))
        results = record_observations(
            merchant=self.merchant,
            observations=[price, confirmation],
            attributes={CORRECTION_ATTRIBUTE: str(correction_id)},
            now=now,
            trusted=True,
        )
        return [result.event_id for result in results if result.event_id]

    def _count_stock(self, side: ShopSide, now: datetime) -> None:
        """Sets the stock to that of the listing whose price is offered. Only single bottles can be bought."""
        for listed in [] if self.terms else side.prices[:1]:
            currency, price = listed.quoted_price
            assert price is not None  # listings without a price have no observation
            count = StockCount(side.wine_id, listed.quantity, now, price, currency, False, listed.counted_at)
            callbacks.count_stock(merchant_id=self.merchant.pk, counts={side.wine_id: count})


def list_offers(wine_ids: Collection[str]) -> list[AnyOffer]:
    """Returns the wines' offers with their merchants, those on plain terms first: 1 query."""
    return list(AnyOffer.objects.filter(wine__in=wine_ids).select_related("merchant").order_by("terms"))


def find_senders(events: Sequence[WinePriceEvent]) -> dict[str, str]:
    """Returns the listing, or the ID of a merged wine, that each event in the log was sent for: 1 query."""
    logged = LoggedMessage.objects.filter(event_id__in=[event.event_id for event in events])
    return {event_id: _sender(attributes) for event_id, attributes in logged.values_list("event_id", "attributes")}


def _sender(attributes: Mapping[str, str]) -> str:
    return attributes.get("listing") or attributes.get(SENT_WINE_ATTRIBUTE, "")


def _listed_prices(listings: Sequence[Listing]) -> list[PriceObservation]:
    """Returns the listings' prices per bottle, the lowest first."""
    observations = [
        observe(
            "",
            listing.price,
            listing.currency,
            listing.occurred_at,
            terms=listing.terms,
            tax=listing.tax,
            quantity=listing.quantity,
            counted_at=listing.counted_at or listing.occurred_at,
            **listing.offer_details,
        )
        for listing in listings
        if listing.price is not None and listing.occurred_at and listing.currency in CURRENCIES
    ]
    converted = exchange_rates.convert_to_usd(observations)
    return sorted((price for price in converted if price.price_usd), key=lambda price: price.price_usd or 0)


def _in_dollars(observations: Sequence[PriceObservation]) -> list[Decimal]:
    return [observation.price_usd for observation in observations if observation.price_usd]


def _find_plausible_price(side: ShopSide, current: AnyOffer) -> PriceObservation | None:
    """Returns the lowest price of the side's listings. Skips $9 beside an offer at $900: it was held or rejected."""
    highest_offer = max(offer.price_usd for offer in (current, side.offer) if offer)
    too_low = highest_offer / settings.FEED_HOLD_FACTOR
    return next((listed for listed in side.prices if listed.price_usd and listed.price_usd > too_low), None)


def _offer_at_listed_price(listed: PriceObservation, current: AnyOffer) -> AnyOffer:
    values = {name: getattr(listed, name) for name in PRICE_FIELDS}
    values["tax"] = listed.tax or current.tax
    values["occurred_at"] = listed.occurred_at
    values["seen_at"] = max(listed.occurred_at, current.seen_at)
    return _make_offer(current.terms, {**values, **UNKNOWN_DETAILS, **listed.details})


def _ended_offer(history: Sequence[WinePriceEvent], current: AnyOffer) -> AnyOffer | None:
    """Returns a withdrawn offer at the last price of the history, or None if it has no price."""
    prices = [event for event in history if event.price_usd]
    if not prices:
        return None
    last = max(prices, key=lambda event: event.at)
    ended_at = max(last.at, current.occurred_at)
    values = {name: getattr(last, name) for name in ("price_usd", "native_price", "native_currency", "event_id")}
    values |= {"occurred_at": last.at, **_ended_at(ended_at)}
    if current.state == SaleState.UNCONFIRMED:
        values |= {"state": current.state, "reason": current.reason}
    return _make_offer(current.terms, values)


def _end_like_listings(offer: AnyOffer, side: ShopSide) -> AnyOffer:
    """Gives an ended offer the state and the reason of the last of its listings, if all have ended."""
    if not (offer.withdrawn_at and side.listings and all(listing.reason for listing in side.listings)):
        return offer
    last = max(side.listings, key=lambda listing: listing.state_since or ALWAYS)
    ended = copy(offer)
    ended.state, ended.reason = last.state, last.reason
    return ended


def _ended_at(at: datetime) -> dict[str, Any]:
    return {"state": SaleState.OUT_OF_STOCK, "reason": EndReason.ENDED, "withdrawn_at": at, "seen_at": at}


def _has_later_price(history: Sequence[WinePriceEvent], *, than: AnyOffer) -> bool:
    """Returns True for an offer at $300 from March if the history has $320 from May, or sold out in May."""
    return any(event.at >= than.occurred_at and event.price_usd != than.price_usd for event in history)


def _ends_out_of_stock(history: Sequence[WinePriceEvent]) -> bool:
    changes = [event for event in history if event.is_availability]
    return bool(changes) and max(changes, key=lambda event: event.at).price_usd is None


def _better(own: AnyOffer | None, other: AnyOffer | None) -> AnyOffer | None:
    """Returns the other offer if it is in stock, and the wine's own one is not or costs more.

    Of two that have ended, returns the one with the later price, since their joined history ends with that price.
    """
    if own is None or other is None:
        return own or other
    if own.withdrawn_at and other.withdrawn_at:
        return other if other.occurred_at > own.occurred_at else own
    return other if not other.withdrawn_at and (own.withdrawn_at or other.price_usd < own.price_usd) else own


def _observe(offer: AnyOffer) -> PriceObservation:
    price: dict[str, Any] = {name: getattr(offer, name) for name in PRICE_FIELDS}
    return PriceObservation(
        offer.wine_id, occurred_at=offer.occurred_at, terms=offer.terms, details=offer.offer_details, **price
    )


def _make_offer(terms: str, values: Mapping[str, Any]) -> AnyOffer:
    """Returns an unsaved offer with those of the values that it has fields for."""
    known = {field.attname: field.to_python(values[field.attname]) for field in OFFER_FIELDS if field.attname in values}
    return AnyOffer(**known | {"terms": terms})


def _dump(offer: AnyOffer) -> dict[str, str | None]:
    values = {field.attname: getattr(offer, field.attname) for field in OFFER_FIELDS}
    return {name: None if value is None else str(value) for name, value in values.items()}
