"""Reads offers and their earlier prices, and prices them for a shopper."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from typing import Any
from urllib.parse import urlsplit

from django.db import router
from django.utils import timezone

from jobs.lib.database import fetch_all
from pricing.currencies.display_currency import latest_converter
from pricing.models import AnyOffer
from pricing.models.offer_details import OFFER_DETAILS
from pricing.money.conversion import CurrencyAmount, stated_price
from pricing.offers import labels
from pricing.offers.price_steps import ObservedPrice
from pricing.offers.store import SHOP_OFFERS
from pricing.sale_states import EndReason, SaleState
from pricing.shopper import CONDITIONS, OfferConditions, Shopper, assumed_conditions

# The price that each `offer` had at `earlier`, if it was in stock then. An offer that has not changed since had its
# price already: the history may not have it yet. An offer that has returned from a lapse has kept its price meanwhile.
EARLIER_PRICE = """LATERAL (
    SELECT offer.price_usd, offer.native_price, offer.native_currency
    WHERE offer.occurred_at <= %(earlier)s AND (offer.withdrawn_at <= %(earlier)s) IS NOT TRUE
    UNION ALL
    (SELECT price_usd, native_price, coalesce(native_currency, '') FROM pricing_pricehistory history
     WHERE offer.occurred_at > %(earlier)s AND history.wine_id = offer.wine_id AND observed_at <= %(earlier)s
       AND history.merchant_id = offer.merchant_id AND history.terms = offer.terms AND NOT late
       AND (SELECT change.price_usd IS NULL AND change.observed_at IS DISTINCT FROM offer.lapsed_at
            FROM pricing_availability change
            WHERE change.wine_id = offer.wine_id AND change.merchant_id = offer.merchant_id
              AND change.terms = offer.terms AND change.observed_at <= %(earlier)s
            ORDER BY change.observed_at DESC, change.id DESC LIMIT 1) IS NOT TRUE
     ORDER BY observed_at DESC, id DESC LIMIT 1)
) earlier"""
# In SQL, because Django needs longer to build this query than Postgres to run it, and most pages do.
OFFERS = f"""
SELECT wine_id, {", ".join(CONDITIONS)}, website,
       offer.price_usd, offer.native_price, offer.native_currency, occurred_at, withdrawn_at, state, reason,
       earlier.price_usd AS earlier_usd, earlier.native_price AS earlier_native,
       earlier.native_currency AS earlier_currency, {", ".join(OFFER_DETAILS)}
FROM {SHOP_OFFERS} offer LEFT JOIN {EARLIER_PRICE} ON true
WHERE wine_id = ANY(%(wine_ids)s) ORDER BY merchant_name, terms
"""  # noqa: S608  (constants)


@dataclass(frozen=True, slots=True, kw_only=True)
class CurrentOffer(OfferConditions):
    """A merchant's offer of a wine. `stated` is what the merchant asks, and `price` is that in the shopper's currency.

    `earlier` is its price at the time that was asked for, if it was in stock then. `url` leads to the wine's page at
    the merchant, or to the merchant's website. `details` are the fields of OfferDetails by name.
    """

    wine_id: str
    price: Decimal
    stated: CurrencyAmount
    current: ObservedPrice
    earlier: ObservedPrice | None
    seen_at: datetime
    withdrawn_at: datetime | None = None
    reason: EndReason | None = None  # why it has ended
    url: str = ""
    details: Mapping[str, Any] = field(default_factory=dict, hash=False)

    @property
    def is_lapsed(self) -> bool:
        return self.reason is not None and self.reason.state is SaleState.UNCONFIRMED

    @property
    def host(self) -> str:
        """Returns the name of the merchant's website, such as “shop.example”."""
        return (urlsplit(self.url).hostname or "").removeprefix("www.")

    @property
    def terms_label(self) -> str:
        return labels.describe_terms(self.terms, is_untaxed=self.is_untaxed)

    @property
    def last_seen_label(self) -> str:
        """Returns “last seen 24 Nov 2026”, or "" if the offer was confirmed recently."""
        return labels.describe_last_seen(labels.last_seen_day(self.seen_at, now=timezone.now()))

    @property
    def tax_label(self) -> str:
        return labels.describe_tax(self.tax, is_untaxed=self.is_untaxed)


class WineOffers:
    """The offers of some wines, including withdrawn ones. All prices are converted by the same rates."""

    def __init__(self, offers: Iterable[CurrentOffer]) -> None:
        self.converter = latest_converter()
        self._by_wine: dict[str, list[CurrentOffer]] = defaultdict(list)
        for offer in offers:
            self._by_wine[offer.wine_id].append(offer)

    def of(self, *wine_ids: str) -> list[CurrentOffer]:
        """Returns all offers of these wines. Their prices are as stated."""
        return [offer for wine_id in wine_ids for offer in self._by_wine.get(wine_id, ())]

    def in_stock(self, shopper: Shopper, *wine_ids: str) -> list[CurrentOffer]:
        """Returns the offers that are in stock, whether or not they count for the shopper, cheapest first."""
        priced = (self.priced(offer, shopper.currency) for offer in self.of(*wine_ids) if not offer.withdrawn_at)
        return sorted(priced, key=lambda offer: (offer.price, offer.terms != ""))

    def last_lapsed(self, *wine_ids: str) -> CurrentOffer | None:
        """Returns the lapsed offer that we saw last. With one, we cannot say that the wines are out of stock."""
        lapsed = [offer for offer in self.of(*wine_ids) if offer.is_lapsed]
        return max(lapsed, key=lambda offer: offer.seen_at, default=None)

    def ended(self, *wine_ids: str) -> list[CurrentOffer]:
        """Returns the unconfirmed offers and then those that are out of stock, each with the last to end first."""
        ended = (offer for offer in self.of(*wine_ids) if offer.reason)
        return sorted(ended, key=lambda offer: (offer.is_lapsed, offer.withdrawn_at), reverse=True)

    def priced(self, offer: CurrentOffer, currency: str) -> CurrentOffer:
        if offer.stated.currency == currency:
            return offer
        return replace(offer, price=self.converter.convert(offer.stated, currency))

    def best(self, shopper: Shopper, *wine_ids: str) -> CurrentOffer | None:
        """Returns the cheapest offer in stock that counts for the shopper."""
        offers = [offer for offer in self.of(*wine_ids) if not offer.withdrawn_at and shopper.counts(offer)]
        if not offers:
            return None

        def rank(offer: CurrentOffer) -> tuple[Decimal, bool]:
            return self.converter.convert(offer.stated, shopper.currency), offer.terms != ""

        return self.priced(min(offers, key=rank), shopper.currency)

    def price_for(self, shopper: Shopper, wine_id: str) -> Callable[[ObservedPrice], Decimal | None]:
        """Returns a function that converts a wine's observed prices. It gives None for those that do not count."""
        counts = {offer.key: shopper.counts(offer) for offer in self.of(wine_id)}
        converted: dict[CurrencyAmount, Decimal] = {}

        def price_of(observed: ObservedPrice) -> Decimal | None:
            key = observed.key
            if key not in counts:
                counts[key] = shopper.counts(assumed_conditions(key))
            if observed.price_usd is None or not counts[key]:
                return None
            stated = stated_price(observed)
            if stated not in converted:
                converted[stated] = self.converter.convert(stated, shopper.currency)
            return converted[stated]

        return price_of


def load_offers(wine_ids: Iterable[str], *, earlier: datetime | None = None) -> WineOffers:
    """Loads the offers of these wines, with their prices at `earlier`: 1 query, or none without wines."""
    wanted = list(wine_ids)
    values = {"wine_ids": wanted, "earlier": earlier}
    rows = fetch_all(OFFERS, values, using=router.db_for_read(AnyOffer)) if wanted else []
    return WineOffers(_current_offer(row, earlier) for row in rows)


def is_on_sale(*, merchant_id: str, wine_id: str, terms: str) -> bool:
    return AnyOffer.objects.filter(merchant=merchant_id, wine=wine_id, terms=terms, state=SaleState.ON_SALE).exists()


def _current_offer(row: Any, earlier_at: datetime | None) -> CurrentOffer:
    price = (row.price_usd, row.native_price, row.native_currency)
    current, earlier = ObservedPrice(row.occurred_at, row.merchant_id, *price, row.terms), None
    if earlier_at and row.earlier_usd is not None:
        price = (row.earlier_usd, row.earlier_native, row.earlier_currency)
        earlier = ObservedPrice(earlier_at, row.merchant_id, *price, row.terms)
    stated = stated_price(current)
    return CurrentOffer(
        **{name: getattr(row, name) for name in CONDITIONS},
        wine_id=row.wine_id,
        price=stated.amount,
        stated=stated,
        current=current,
        earlier=earlier,
        withdrawn_at=row.withdrawn_at,
        reason=EndReason.read(row.reason, row.state) if row.reason else None,
        url=row.url or row.website,
        details={name: getattr(row, name) for name in OFFER_DETAILS},
    )
