"""Moves listings from one wine to another, with everything that belongs to them. Merges, moves and undos all do this.

A correction is not a price change: offers and their history move as they are, and `wine.corrected` tells the
subscriptions. Stock, alerts and bottles belong to other apps, and move through pricing/callbacks.py.
The caller holds the locks of the source's pages, and of both wines and their listings.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db.models import Q

from jobs import outbox
from jobs.messages import NewMessage, new_event_id
from pricing import callbacks
from pricing.corrections.offers import ShopKey, ShopMove, ShopRecord, ShopSide, find_senders, list_offers
from pricing.events import WINE_CORRECTED
from pricing.history import moved_prices
from pricing.listings.identifying import wines
from pricing.models import (
    Correction,
    FollowedBottle,
    Listing,
    Merchant,
    PriceSource,
    Wine,
    WineAlias,
    WinePicture,
    WrongWineReport,
)
from pricing.names.listed import MatchedBy
from pricing.times import format_time

Moved = dict[str, Any]  # the IDs of moved rows, by their kind


class WineAtShops:
    """What all shops have at one wine, after the listings have moved and before anything else has."""

    def __init__(self, wine: Wine) -> None:
        self.wine = wine
        self.listings = list(Listing.objects.filter(wine=wine).order_by("pk"))
        self.offers = {ShopKey.of(offer): offer for offer in list_offers([wine.pk])}
        self.events = moved_prices.find_events(wine.pk)

    def find_keys_with_prices(self) -> set[ShopKey]:
        """Returns the shops and terms that have an offer, a held price or a history."""
        keys = set(self.offers)
        keys |= {ShopKey(*row) for row in self.wine.heldprice_set.values_list("merchant_id", "terms")}
        keys |= {ShopKey.of(event) for event in self.events}
        return keys

    def side(self, key: ShopKey) -> ShopSide:
        return ShopSide(
            wine_id=self.wine.pk,
            listings=[listing for listing in self.listings if ShopKey.of(listing) == key],
            offer=self.offers.get(key),
            events=[event for event in self.events if ShopKey.of(event) == key],
        )


@dataclass
class Transfer:
    """`everything`: the source is merged into the target, and keeps nothing. `undoing`: it reverses the correction."""

    correction: Correction
    source: Wine
    target: Wine
    listings: Sequence[Listing]
    now: datetime
    everything: bool = False
    undoing: bool = False

    def run(self) -> Moved:
        """Returns what was moved, for the transfer that undoes it."""
        moved: Moved = {"own_listings": list(self.target.listings.values_list("pk", flat=True))}
        moved |= {"listings": self._move_listings(), "aliases": self._move_aliases()}
        shops = self._plan_shops()
        event_ids = [event_id for shop in shops for event_id in shop.event_ids]
        moved_prices.move(event_ids, source_id=self.source.pk, target_id=self.target.pk)
        # An undo takes no stock away from a shop that sells the source too, unless the correction has brought it.
        taking = [shop for shop in shops if shop.takes_offer and not shop.terms]
        with_stock = [shop.merchant.pk for shop in taking if not (self.undoing and shop.is_divided)]
        moved["stock"] = callbacks.move_stock(
            source_id=self.source.pk, target_id=self.target.pk, ids=self._ids_to_move("stock"), merchant_ids=with_stock
        )
        moved["shops"] = {s.key: s.apply(correction_id=self.correction.pk, now=self.now) for s in shops}
        moved["picture"] = self._move_picture(shops)
        moved["pages"] = self._move_pages()
        self._close_reports(shops)
        # Before the checks of alerts, which must see the new offers.
        publish_corrected(self.source, self.target, merged=self.everything, now=self.now)
        moved["alerts"] = callbacks.move_alerts(
            source_id=self.source.pk,
            target_id=self.target.pk,
            ids=self._ids_to_move("alerts"),
            page_ids=moved["pages"],
            divided_shops=[shop.merchant.pk for shop in shops if shop.is_divided],
            now=self.now,
            wrong_since=self.correction.created_at if self.undoing else None,
        )
        moved["own_bottles"] = callbacks.list_bottles_matched_by_name(self.target.pk)
        moved["bottles"] = self._move_bottles()
        return moved

    def _move_bottles(self) -> list[int]:
        ids = self._ids_to_move("bottles")
        if ids and "own_bottles" in self.correction.moved:  # only the bottles of older merges do not know their wine
            ids = ()
        return callbacks.move_bottles(source_id=self.source.pk, target_id=self.target.pk, ids=ids)

    def _earlier(self, kind: str, default: Any = ()) -> Any:
        """Returns what the correction has moved, if it is being undone."""
        return self.correction.moved[kind] if self.undoing else default

    def _ids_to_move(self, kind: str) -> Sequence[int] | None:
        """Returns which of the source's rows another app has to move. None means all."""
        return None if self.everything else self._earlier(kind)

    def _move_listings(self) -> dict[str, str]:
        """Returns how each listing was matched before. A match by a person outlasts imports."""
        before = {str(listing.pk): listing.matched_by for listing in self.listings}
        for listing in self.listings:
            listing.wine = self.target
            listing.matched_by = self._find_matched_by(listing)
        Listing.objects.bulk_update(self.listings, ["wine", "matched_by"])
        return before

    def _find_matched_by(self, listing: Listing) -> str:
        """Returns who counts as having matched a moved listing.

        A person who undoes the matcher's correction has decided too.
        """
        if self.correction.is_automatic:
            return MatchedBy.PERSON.value if self.undoing else MatchedBy.NAME.value
        matched_by: str = self._earlier("listings", {}).get(str(listing.pk), "")
        return matched_by or (listing.matched_by if self.undoing else MatchedBy.PERSON.value)

    def _move_aliases(self) -> list[int]:
        aliases = WineAlias.objects.filter(wine=self.source)
        if not self.everything:
            of_listings = (Q(merchant_id=each.merchant_id, source_id=each.source_id) for each in self.listings)
            aliases = aliases.filter(Q(Q(pk__in=self._earlier("aliases")), *of_listings, _connector=Q.OR))
        ids = list(aliases.values_list("pk", flat=True))
        WineAlias.objects.filter(pk__in=ids).update(wine=self.target)
        return ids

    def _plan_shops(self) -> list[ShopMove]:
        """Returns a move for each shop and set of terms whose prices are affected."""
        source, target = WineAtShops(self.source), WineAtShops(self.target)
        with_prices = source.find_keys_with_prices()
        moving = self._find_moving_keys(source, with_prices)
        merchants = Merchant.objects.in_bulk({key.merchant_id for key in moving})
        # A listing that is now sold by the case also takes along the prices that it had as a single bottle.
        other_terms = {key for key in with_prices - moving if key.merchant_id in merchants}

        shops = []
        for key in sorted(moving | other_terms):
            source_side = source.side(key)
            record = self._earlier("shops", {}).get(key.record_key)
            shop = ShopMove(
                merchant=merchants[key.merchant_id],
                terms=key.terms,
                source=source_side,
                target=target.side(key),
                listings=[listing for listing in self.listings if ShopKey.of(listing) == key],
                is_divided=key in other_terms or self._keeps_prices(key, source_side, record),
                earlier=record,
                earlier_at=self.correction.created_at,
                moving_ids=self._list_moving_ids(key.merchant_id),
            )
            if key in moving or shop.event_ids:
                shops.append(shop)
        return shops

    def _list_moving_ids(self, merchant_id: str) -> set[str]:
        """Returns the IDs under which a shop's moving listings have sent their prices."""
        listings = [listing for listing in self.listings if listing.merchant_id == merchant_id]
        system_ids = {listing.system_id for listing in listings if listing.system_id}
        return system_ids | {listing.source_id for listing in listings}

    def _find_moving_keys(self, source: WineAtShops, with_prices: set[ShopKey]) -> set[ShopKey]:
        """Returns the shops and terms of the listings that move, and of all that a merge or an undo moves too."""
        keys = {ShopKey.of(listing) for listing in self.listings}
        keys |= {ShopKey.parse(record_key) for record_key in self._earlier("shops")}
        if self.everything:
            keys |= with_prices
        elif self.undoing:
            # After wn_2 was merged into wn_1, a shop began to send prices for wn_2. They go back with it.
            senders = find_senders(source.events)
            keys |= {ShopKey.of(event) for event in source.events if senders.get(event.event_id) == self.target.pk}
        return keys

    def _keeps_prices(self, key: ShopKey, source: ShopSide, record: ShopRecord | None) -> bool:
        """Returns whether some of a shop's prices stay with the source."""
        if self.everything:
            return False
        if source.listings:  # Carruades moves, and the shop's Lafite stays
            return True
        if not self.undoing:
            return False
        if record is not None:  # the shop may have sold both wines before
            return source.wine_id in record["offers"]
        prices = [event for event in source.events if not event.is_availability]
        senders, moving_ids = find_senders(prices), self._list_moving_ids(key.merchant_id)
        return not moving_ids or any(senders.get(event.event_id) not in moving_ids for event in prices)

    def _move_picture(self, shops: Sequence[ShopMove]) -> str:
        """Moves a picture of the bottle that leaves, unless the target has its own. Returns its URL."""
        picture = WinePicture.objects.filter(wine=self.source)
        if not self.everything:
            urls = {self._earlier("picture", ""), *(listing.image_url for listing in self.listings)}
            urls |= {shop.source.offer.image_url for shop in shops if shop.source.offer and shop.takes_offer}
            urls -= {offer.image_url for offer in list_offers([self.source.pk])}
            picture = picture.filter(url__in=urls)
        url = picture.values_list("url", flat=True).first() or ""
        if not WinePicture.objects.filter(wine=self.target).exists():
            picture.update(wine=self.target)
            return url
        if not self.everything:
            picture.delete()
        return ""

    def _move_pages(self) -> list[int]:
        """Moves the pages that users have pasted, if they show a listing that has moved."""
        returning = self._earlier("pages")
        ids = [
            page.pk
            for page in PriceSource.objects.filter(wine=self.source).defer("cached_pages")
            if self.everything or page.pk in returning or self._shows_target(page)
        ]
        PriceSource.objects.filter(pk__in=ids).update(wine=self.target)
        bottles = FollowedBottle.objects.filter(listing_id__in=[each.source_id for each in self.listings])
        return sorted({*ids, *bottles.values_list("source", flat=True)})

    def _shows_target(self, page: PriceSource) -> bool:
        return self.target in callbacks.find_wines_on_page(page.address)[:1]

    def _close_reports(self, shops: Sequence[ShopMove]) -> None:
        """Deletes the reports that the correction answers. Those about a merged wine stay open, at the target."""
        reports = WrongWineReport.objects.filter(wine=self.source, merchant__in=[shop.merchant for shop in shops])
        found = list(reports.select_for_update().order_by("pk"))
        reports.delete()
        if self.everything:
            for report in found:
                report.wine = self.target
            WrongWineReport.objects.bulk_create(found, ignore_conflicts=True)


def publish_corrected(source: Wine, target: Wine, *, merged: bool, now: datetime) -> None:
    """Tells the subscriptions that offers and their history have moved between two wines, or changed within one."""
    corrected = list(dict.fromkeys((source, target)))
    messages = []
    for wine in corrected:
        event_id = new_event_id()
        body = {
            "event_id": event_id,
            "type": WINE_CORRECTED,
            "occurred_at": format_time(now),
            "wine_id": wine.pk,
            "from_wine_id": source.pk,
            "to_wine_id": target.pk,
            "merged": merged,
        }
        messages.append(NewMessage(type=WINE_CORRECTED, key=wine.pk, body=body, event_id=event_id))
    outbox.publish(messages)
    wines.describe(wines=corrected, now=now)
