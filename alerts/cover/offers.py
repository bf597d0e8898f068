"""Loads the offers that count for alerts, for pages, summaries and corrections."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from alerts.cover.countries import find_countries
from alerts.cover.found import find_cheapest
from alerts.cover.wines import wines_of
from alerts.models import Alert
from pricing.models import Wine
from pricing.offers.selectors import CurrentOffer, load_offers
from pricing.shopper import Shopper


class AlertOffers:
    """The offers of some alerts' wines, with their prices at `earlier`.

    The wines of an alert for a search are the cheapest that it has found. Makes 1 query, and more only where other
    wines, the owners' countries or exchange rates matter.
    """

    def __init__(self, alerts: Collection[Alert], *, earlier: datetime | None = None) -> None:
        self._watched = wines_of(alerts)
        self._found = find_cheapest(alerts)
        wine_ids = sorted({wine_id for alert in alerts for wine_id in self.wine_ids(alert)})
        self.offers = load_offers(wine_ids, earlier=earlier)
        self._countries = find_countries([alert.pk for alert in alerts], self.offers.of(*wine_ids))

    def wine_ids(self, alert: Alert) -> tuple[str, ...]:
        if alert.is_search:
            return tuple(wine.pk for wine in self._other_wines(alert))
        return self._watched[alert.pk].ids

    def wine_of(self, alert: Alert, offer: CurrentOffer) -> Wine:
        """Returns the wine of one of the alert's offers, which may be another one than the alert's."""
        wine = next((wine for wine in self._other_wines(alert) if wine.pk == offer.wine_id), alert.wine)
        assert wine is not None, "a search has offers only for the wines that it has found"
        return wine

    def other_vintages(self, alert: Alert) -> list[Wine]:
        return [] if alert.is_search else self._watched[alert.pk].vintages

    def similar_wines(self, alert: Alert) -> list[Wine]:
        return [] if alert.is_search else self._watched[alert.pk].similar

    def count_found(self, alert: Alert) -> int:
        return self._found[alert.pk].total if alert.pk in self._found else 0

    def _other_wines(self, alert: Alert) -> list[Wine]:
        found = self._found[alert.pk].wines if alert.pk in self._found else []
        return [*self.other_vintages(alert), *self.similar_wines(alert), *found]

    def shopper(self, alert: Alert) -> Shopper:
        return alert.shopper(self._countries.get(alert.pk, ""))

    def best(self, alert: Alert) -> CurrentOffer | None:
        """Returns the cheapest offer that counts for an alert, priced in its currency."""
        return self.offers.best(self.shopper(alert), *self.wine_ids(alert))
