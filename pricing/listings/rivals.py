"""Says which of a merchant's listings compete for one offer, when several are the same wine on the same terms.

Not each listing on sale may set the price: it may be an older copy of another, or its shop may have deleted it without
telling us. So one listing's change never lowers the offer to the price of another that we have no fresh word of.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from typing import NamedTuple

from django.conf import settings
from django.db.models import Exists, F, OuterRef

from pricing.constants import CURRENCIES
from pricing.listings import state
from pricing.models import Listing, ListWait, Merchant
from pricing.models.offer_details import OFFER_DETAILS
from pricing.names.listed import observe
from pricing.price_rules import OfferState, PriceObservation, WineTerms
from pricing.sale_states import SaleState
from pricing.times import ALWAYS


class Rival(NamedTuple):
    """A stored listing of an offer."""

    source_id: str
    wine_id: str
    terms: str
    system_id: str
    handle: str
    state: str
    reason: str
    state_since: datetime | None
    price: Decimal | None
    currency: str
    tax: str
    occurred_at: datetime | None
    quantity: int | None
    counted_at: datetime | None
    in_file: bool
    price_digest: int | None
    last_list_at: datetime | None  # the time of its merchant's last whole list
    has_wait: bool  # a webhook has named it since
    details: Mapping[str, object]

    @property
    def is_on_sale(self) -> bool:
        return self.state == SaleState.ON_SALE and self.currency in CURRENCIES

    @property
    def confirmed_at(self) -> datetime:
        """Returns the time of its last data, or of the last whole list if that had its row unchanged."""
        listed_at = self.last_list_at if self.price_digest is not None else None
        return max(self.occurred_at or ALWAYS, listed_at or ALWAYS)

    def observe(self, *, now: datetime) -> PriceObservation:
        """Returns its price. `now` is the time of a listing without one."""
        assert self.price is not None
        at = self.occurred_at or now
        stock = {"quantity": self.quantity, "counted_at": self.counted_at or at}
        return observe(
            self.wine_id, self.price, self.currency, at, terms=self.terms, tax=self.tax, **stock, **self.details
        )


def load(merchant: Merchant, wine_ids: Collection[str]) -> dict[WineTerms, list[Rival]]:
    """Returns the merchant's listings of these wines by offer, and an empty list for any other offer."""
    listings = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids).annotate(
        last_list_at=F("merchant__catalogue_settings__as_of"),
        has_wait=Exists(ListWait.objects.filter(merchant=merchant, system_id=OuterRef("system_id"))),
    )
    columns = Rival._fields[:-1]
    by_offer = defaultdict(list)
    for row in listings.order_by("source_id").values_list(*columns, *OFFER_DETAILS):
        details = dict(zip(OFFER_DETAILS, row[len(columns) :], strict=True))
        rival = Rival._make((*row[: len(columns)], details))
        by_offer[rival.wine_id, rival.terms].append(rival)
    return by_offer


def competes(rival: Rival, listing: Listing, *, is_row: bool, at: datetime, offer: OfferState | None) -> bool:
    """Returns whether a listing on sale may undercut another's new price. Otherwise the new price replaces it."""
    if is_row and has_price_of_row(rival):
        return True
    return are_two_products(rival, listing) and _is_recent(rival, at) and not undercuts(rival, offer)


def list_heirs(rivals: Sequence[Rival], ended: Listing, offer: OfferState | None) -> list[Rival]:
    """Returns the listings that may take over an offer. From a shop system's product, no older copy does."""
    heirs = [rival for rival in rivals if rival.is_on_sale and not _may_be_older_copy(rival, ended)]
    return [heir for heir in heirs if not undercuts(heir, offer)] or heirs


def has_price_of_row(listing: Rival | Listing) -> bool:
    return listing.in_file and listing.price_digest is not None


def has_price_of(rival: Rival, offer: OfferState) -> bool:
    return (rival.currency, rival.price) == offer.asked_price


def find_unanswered(merchant: Merchant, wine_ids: Collection[str]) -> set[str]:
    """Returns the source IDs of these wines' listings that are not on sale, and wait for their shop's answer."""
    unanswered = state.select_unanswered(merchant).filter(wine__pk__any_of=wine_ids, price=None)
    return set(unanswered.values_list("source_id", flat=True))


def are_two_products(one: Rival | Listing, other: Listing) -> bool:
    """Returns whether a shop system tells them apart. A row of another price list may be a copy of any product."""
    if one.system_id and other.system_id:
        return one.system_id != other.system_id
    return bool(one.handle and other.handle) and one.handle != other.handle


def _may_be_older_copy(rival: Rival, ended: Listing) -> bool:
    is_newer = rival.confirmed_at > (ended.occurred_at or ALWAYS)
    return bool(ended.system_id) and not (is_newer or are_two_products(rival, ended))


def _is_recent(rival: Rival, at: datetime) -> bool:
    """Returns whether a listing was confirmed lately, and the last whole list did not lack it."""
    occurred_at, last_list_at = rival.occurred_at or ALWAYS, rival.last_list_at or ALWAYS
    is_listed = rival.in_file or occurred_at > last_list_at
    return rival.has_wait or (is_listed and max(occurred_at, last_list_at) >= at - settings.SOURCE_GRACE_PERIOD)


def undercuts(rival: Rival, offer: OfferState | None) -> bool:
    if offer is None or offer.state == SaleState.OUT_OF_STOCK or rival.price is None:
        return False
    currency, price = offer.asked_price
    return rival.currency == currency and rival.price < price
