"""Finds what a search covers today, for the form of its alert."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal

from alerts.cover.reach import Reach, make_reach
from alerts.cover.searches import list_cheapest_covered
from alerts.saved_search import SavedSearch
from pricing.models import Wine
from pricing.offers.selectors import CurrentOffer, load_offers
from pricing.selectors import ListedWine
from pricing.shopper import Shopper
from pricing.stockists import find_stockists

MAX_COUNTED = 300
WINES_SHOWN = 5


@dataclass(frozen=True, slots=True)
class SearchCoverage:
    """The bottles and shops that a search finds, and how many meet its alert. `cheapest` are those with an offer.

    With `reach.has_more`, only the cheapest MAX_COUNTED were looked at.
    """

    reach: Reach
    met: int
    cheapest: list[ListedWine]


def find_coverage(search: SavedSearch, *, shopper: Shopper, target: Decimal | None) -> SearchCoverage:
    """Makes 4 queries."""
    found = list_cheapest_covered(search, limit=MAX_COUNTED + 1)
    wine_ids = found[:MAX_COUNTED]
    offers = load_offers(wine_ids)
    best = [offers.best(shopper, wine_id) for wine_id in wine_ids]
    counted: list[CurrentOffer] = [offer for offer in best if offer and offer.price >= (search.low or 0)]
    shown = sorted(counted, key=lambda offer: offer.price)[:WINES_SHOWN]
    wines = Wine.objects.in_bulk([offer.wine_id for offer in shown])
    return SearchCoverage(
        reach=make_reach(wine_ids, find_stockists(wine_ids), shopper, has_more=len(found) > MAX_COUNTED),
        met=sum(target is None or offer.price <= target for offer in counted),
        cheapest=[ListedWine(wines[offer.wine_id], offer) for offer in shown],
    )
