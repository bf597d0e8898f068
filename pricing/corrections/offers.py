"""Moves one shop's offer, price history and held prices from one wine to another.

A shop has one offer of a wine on each set of terms, however many of its listings have them. So two offers may become
one, and one may have to be divided. An offer goes where the event of its price goes, and keeps its terms. The caller
holds the locks of listings and wines.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any, TypedDict

from django.conf import settings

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

INSTANT = timedelta(microseconds=1)
# What a correction's record keeps of an offer.
OFFER_FIELDS = [field for field in AnyOffer._meta.concrete_fields if field.name != "id_in_partition"]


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
        self.event_ids = self._choose_events() if self.is_divided else {each.event_id for each in self.source.events}
        offer = self.source.offer
        self.takes_offer = offer is not None and (not self.is_divided or offer.event_id in self.event_ids)

    @property
    def key(self) -> str:
        return record_key(self.merchant.pk, self.terms)

    def _choose_events(self) -> set[str]:
        """Chooses by the listings' prices if it can: an event may name one listing, and have a cheaper one's price."""
        moving = [price.price_usd for price in _listed_prices(self.listings) if price.price_usd]
        staying = [price.price_usd for price in self.source.prices if price.price_usd]
        events, offer = self.source.events, self.source.offer
        if moving and staying:
            prices = {each.event_id: each.price_usd for each in events} | (
                {offer.event_id: offer.price_usd} if offer else {}
            )
            chosen = {id_ for id_, price in prices.items() if price and rules.is_nearer(price, moving, than=staying)}
        else:
            chosen = {id_ for id_, sender in find_senders(events).items() if sender in self._senders}
        if self.earlier:
            chosen = (chosen | set(self.earlier["moved"])) - set(self.earlier["kept"])
        if offer and not offer.withdrawn_at and bool(moving) != bool(staying) and self.source.listings:
            chosen = chosen | {offer.event_id} if moving else chosen - {offer.event_id}
        return chosen

    def apply(self, *, correction_id: int, now: datetime) -> ShopRecord:
        """Writes the offers and moves the held prices. The caller moves the events in `event_ids`."""
        source, target = self.source, self.target
        record = ShopRecord(
            moved=sorted(self.event_ids),
            kept=[each.event_id for each in target.events],
            held=self._move_held_prices(),
            offers={side.wine_id: dump(side.offer) for side in (source, target) if side.offer},
        )
        offers = AnyOffer.objects.filter(
            merchant=self.merchant, terms=self.terms, wine__in=[source.wine_id, target.wine_id]
        )
        if not self.is_divided and target.offer is None:
            offers.update(wine=target.wine_id)
            return record
        offers.delete()
        leaving = [each for each in source.events if each.event_id in self.event_ids]
        staying = [each for each in source.events if each.event_id not in self.event_ids]
        for side, own, events in ((source, None, staying), (target, target.offer, [*target.events, *leaving])):
            prices = [each for each in events if not each.late]
            gets_current = self.takes_offer == (side is target)
            offer = _better(own, source.offer if gets_current else self._find_offer(side, prices))
            published = self._save(offer, side.wine_id, prices, correction_id, now) if offer else []
            if side is target:
                record["kept" if offer is own else "moved"].extend(published)
            self._count_stock(side, now)
        return record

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

    def _find_offer(self, side: ShopSide, events: Sequence[WinePriceEvent]) -> AnyOffer | None:
        """Returns the offer of the wine that does not get the shop's current one. A new price has no event yet."""
        current = self.source.offer
        if current is None:
            return None
        saved = self.earlier["offers"].get(side.wine_id) if self.earlier else None
        former = make_offer(self.terms, saved) if saved else None
        # A price this far below an offer was held or rejected, and nobody has confirmed it.
        suspect = max(current.price_usd, (side.offer or current).price_usd) / settings.FEED_HOLD_FACTOR
        if listed := next((each for each in side.prices if each.price_usd and each.price_usd > suspect), None):
            if former and not former.withdrawn_at and _observe(former).quoted_price == listed.quoted_price:
                return former
            price = {name: getattr(listed, name) for name in PRICE_FIELDS} | {"tax": listed.tax or current.tax}
            times = {"occurred_at": listed.occurred_at, "seen_at": max(listed.occurred_at, current.seen_at)}
            return make_offer(self.terms, {**times, **price, **UNKNOWN_DETAILS, **listed.details})
        is_unchanged = self.earlier_at is not None and current.updated_at <= self.earlier_at
        if former and (former.withdrawn_at or (is_unchanged and not side.listings)):
            return former
        last = max((each for each in events if each.price_usd), key=lambda each: each.at, default=None)
        if last is None or last.price_usd is None:
            return None
        # Without an offer that has ended, the wine's last price at this shop would count forever.
        ended = max(last.at, current.occurred_at)
        price = {name: getattr(last, name) for name in ("price_usd", "native_price", "native_currency", "event_id")}
        return make_offer(self.terms, {**price, "occurred_at": last.at, "seen_at": ended, "withdrawn_at": ended})

    def _save(
        self, offer: AnyOffer, wine_id: str, events: Sequence[WinePriceEvent], correction_id: int, now: datetime
    ) -> list[str]:
        """Saves an offer, and publishes what its wine's history needs to end with it. Returns the events' IDs."""
        offer = AnyOffer(**{field.attname: getattr(offer, field.attname) for field in OFFER_FIELDS})
        offer.merchant, offer.wine_id = self.merchant, wine_id
        last_at = max((each.at for each in events), default=offer.occurred_at)
        if offer.withdrawn_at:
            offer.withdrawn_at, offer.seen_at = max(offer.withdrawn_at, last_at), max(offer.seen_at, last_at)
            offer.save()
            return []

        def publish(at: datetime) -> list[str]:
            results = record_observations(
                merchant=self.merchant,
                observations=[replace(_observe(offer), occurred_at=each) for each in (at, max(at, offer.seen_at))],
                attributes={CORRECTION_ATTRIBUTE: str(correction_id)},
                now=now,
                trusted=True,
            )
            return [result.event_id for result in results if result.event_id]

        published, since = [], max(offer.occurred_at, last_at + INSTANT)
        if not offer.event_id or any(e.at >= offer.occurred_at and e.price_usd != offer.price_usd for e in events):
            published += publish(since)
        else:
            offer.save()
        availability = max((each for each in events if each.is_availability), key=lambda each: each.at, default=None)
        if availability and availability.price_usd is None:  # it was the other listing that went out of stock
            saved = AnyOffer.objects.filter(merchant=self.merchant, terms=self.terms, wine=wine_id)
            saved.update(withdrawn_at=since, seen_at=since)
            published += publish(since + INSTANT)
        return published

    def _count_stock(self, side: ShopSide, now: datetime) -> None:
        """Sets the stock to that of the listing whose price is offered. Only single bottles can be bought."""
        for listed in [] if self.terms else side.prices[:1]:
            currency, price = listed.quoted_price
            assert price is not None  # listings without a price have no observation
            count = StockCount(side.wine_id, listed.quantity, now, price, currency, False, listed.counted_at)
            callbacks.count_stock(merchant_id=self.merchant.pk, counts={side.wine_id: count})


def record_key(merchant_id: str, terms: str) -> str:
    """Returns the key of a ShopRecord in a correction. It begins with the merchant's ID and a space, if it is more."""
    return f"{merchant_id} {terms}".rstrip()


def list_offers(wine_ids: Collection[str]) -> list[AnyOffer]:
    """Returns the wines' offers with their merchants, those on plain terms first: 1 query."""
    return list(AnyOffer.objects.filter(wine__in=wine_ids).select_related("merchant").order_by("terms"))


def find_senders(events: Sequence[WinePriceEvent]) -> dict[str, str]:
    """Returns the listing, or the ID of a merged wine, that each event in the log was sent for: 1 query."""
    logged = LoggedMessage.objects.filter(event_id__in=[each.event_id for each in events])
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
    return sorted((each for each in converted if each.price_usd), key=lambda each: each.price_usd or 0)


def _better(own: AnyOffer | None, other: AnyOffer | None) -> AnyOffer | None:
    """Returns the other offer only if it is in stock, and the wine's own one is not or costs more."""
    if own is None or other is None:
        return own or other
    return other if not other.withdrawn_at and (own.withdrawn_at or other.price_usd < own.price_usd) else own


def _observe(offer: AnyOffer) -> PriceObservation:
    price: dict[str, Any] = {name: getattr(offer, name) for name in PRICE_FIELDS}
    return PriceObservation(
        offer.wine_id, occurred_at=offer.occurred_at, terms=offer.terms, details=offer.offer_details, **price
    )


def make_offer(terms: str, values: Mapping[str, Any]) -> AnyOffer:
    """Returns an unsaved offer with those of the values that it has fields for."""
    known = {field.attname: field.to_python(values[field.attname]) for field in OFFER_FIELDS if field.attname in values}
    return AnyOffer(**known | {"terms": terms})


def dump(offer: AnyOffer) -> dict[str, str | None]:
    values = {field.attname: getattr(offer, field.attname) for field in OFFER_FIELDS}
    return {name: None if value is None else str(value) for name, value in values.items()}
