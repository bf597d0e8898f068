"""Reads wines and their prices for the reader of a page. Each function states its number of queries."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal

from django.db.models import CharField
from django.db.models.functions import Coalesce
from django.urls import reverse

from pricing.currencies.display_currency import current_reader
from pricing.history.observations import load_observations
from pricing.history.price_drops import StoredDrops, WinePriceDrop
from pricing.models import AnyOffer, Wine
from pricing.offers.price_steps import ObservedPrice, PriceStep, best_price_steps
from pricing.offers.selectors import CurrentOffer, WineOffers, load_offers
from pricing.shopper import Shopper
from pricing.terms import PLAIN

CHART_PERIOD = timedelta(days=90)


@dataclass(frozen=True, slots=True)
class ListedWine:
    """A wine with the reader's best offer, and its `drop` if it is reduced. `offers` are in stock, but may not count.

    In a list of families, `found_id` is the member that search has found, and `vintages` are those of the family, if it
    has several. `stands_for_all`: the wine was chosen among them for its price, and not for its vintage.
    `is_any_vintage`: the reader has not asked for a vintage.
    """

    wine: Wine
    best: CurrentOffer | None
    offers: Sequence[CurrentOffer] = ()
    drop: WinePriceDrop | None = None
    found_id: str = ""
    vintages: str = ""
    stands_for_all: bool = False
    lapsed: CurrentOffer | None = None
    is_any_vintage: bool = False

    @property
    def url(self) -> str:
        """Returns the address of the wine's page, whose form is then for any vintage or for this one."""
        has_vintages = self.wine.vintage or self.wine.vintage_unknown
        query = {"any_vintage": "yes"} if self.is_any_vintage and has_vintages else None
        return reverse("wine", args=[self.wine.pk], query=query)

    @property
    def has_untaxed_offer(self) -> bool:
        return any(offer.is_untaxed and current_reader().gets_delivery(offer) for offer in self.offers)


@dataclass(frozen=True, slots=True)
class WinePrices:
    """A wine's offers in stock, cheapest first, and its observed prices in a period.

    `merchant_names` includes merchants that have withdrawn their offers. `price_of` gives an observed price in the
    shopper's currency, or None if it does not count for them. `all_offers` includes those that have `ended`.
    """

    shopper: Shopper
    offers: list[CurrentOffer]
    merchant_names: dict[str, str]
    observations: list[ObservedPrice]
    price_of: Callable[[ObservedPrice], Decimal | None]
    since: datetime
    until: datetime
    all_offers: WineOffers
    lapsed: CurrentOffer | None = None
    ended: Sequence[CurrentOffer] = ()

    @property
    def best(self) -> CurrentOffer | None:
        return next(filter(self.shopper.counts, self.offers), None)

    @property
    def deliverable(self) -> list[CurrentOffer]:
        """Returns the offers of the shops that may deliver to the shopper, those that count first."""
        offers = filter(self.shopper.gets_delivery, self.offers)
        return sorted(offers, key=lambda offer: not self.shopper.counts(offer))

    @property
    def undeliverable(self) -> list[CurrentOffer]:
        return [offer for offer in self.offers if not self.shopper.gets_delivery(offer)]

    @property
    def has_untaxed_offer(self) -> bool:
        return any(offer.is_untaxed for offer in self.deliverable)

    def steps(self, *, since: datetime | None = None) -> list[PriceStep]:
        """Returns the shopper's best price in the period, or in its end."""
        return best_price_steps(self.observations, since=since or self.since, until=self.until, price_of=self.price_of)


def list_wines(wine_ids: Sequence[str], *, now: datetime) -> list[ListedWine]:
    """Returns these wines in this order, with the reader's best prices: 3 queries."""
    wines = Wine.objects.in_bulk(wine_ids)
    drops = StoredDrops(wine_ids, now=now)
    return [price_for_reader(wines[wine_id], drops.offers, drops) for wine_id in wine_ids if wine_id in wines]


def price_for_reader(wine: Wine, offers: WineOffers, drops: StoredDrops | None = None) -> ListedWine:
    reader = current_reader()
    in_stock = offers.in_stock(reader, wine.pk)
    best = next(filter(reader.counts, in_stock), None)
    drop = drops.of(wine.pk, reader) if drops else None
    return ListedWine(wine, best, in_stock, drop, lapsed=offers.last_lapsed(wine.pk))


def merchant_names(wine_id: str) -> dict[str, str]:
    """Returns the merchants that offer a wine or have offered it, by ID: 1 query."""
    return {offer.merchant_id: offer.merchant_name for offer in load_offers([wine_id]).of(wine_id)}


def read_prices(wine_id: str, offers: WineOffers, shopper: Shopper, *, since: datetime, now: datetime) -> WinePrices:
    """Returns the offers and the observed prices of a period, for a shopper: 1 query.

    Load `offers` with their prices at `since`.
    """
    return WinePrices(
        shopper=shopper,
        offers=offers.in_stock(shopper, wine_id),
        merchant_names={offer.merchant_id: offer.merchant_name for offer in offers.of(wine_id)},
        observations=load_observations([wine_id], offers, since=since, until=now)[wine_id],
        price_of=offers.price_for(shopper, wine_id),
        since=since,
        until=now,
        all_offers=offers,
        lapsed=offers.last_lapsed(wine_id),
        ended=offers.ended(wine_id),
    )


def shop_url(*, wine_id: str, merchant_name: str, terms: str = PLAIN) -> str:
    """Returns the address of an offer's page at a merchant, or of its website; "" without either: 1 query."""
    wine = Wine.objects.filter(pk=wine_id).values(current=Coalesce("merged_into", "pk", output_field=CharField()))
    offers = AnyOffer.objects.filter(wine__in=wine, merchant__name=merchant_name, terms=terms)
    offer = offers.select_related("merchant").first()
    return (offer.url or offer.merchant.website) if offer else ""
