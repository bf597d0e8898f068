"""Reads what operators compare before a correction: wines with their shops, likely duplicates and users' reports."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from datetime import datetime
from urllib.parse import urlsplit

from django.db.models import Count, Min, Q, QuerySet

from pricing.corrections.offers import list_offers
from pricing.listings.state import listing_details
from pricing.models import IN_CATALOGUE, AnyOffer, Correction, LikelyDuplicate, Listing, Wine, WrongWineReport
from pricing.names.matching import find_mismatch
from pricing.search import query as search_query
from pricing.search.syntax import without_operators
from pricing.vintages import members_of

MAX_REPORTS = 50
MAX_NEAR_NAMES = 6


@dataclass(frozen=True)
class ShopLine:
    """A shop's offer of a wine, and its listings on any terms. A merchant that sends our wine IDs has none."""

    offer: AnyOffer
    listings: list[Listing]

    @property
    def titles(self) -> list[Listing]:
        """Returns one listing for each different title."""
        return list({(listing.title, listing.producer): listing for listing in self.listings}.values())


@dataclass(frozen=True)
class WineCard:
    """A wine with its shops, the cheapest first."""

    wine: Wine
    shops: list[ShopLine] = field(default_factory=list)


@dataclass(frozen=True)
class ReportedPrice:
    card: WineCard
    shop: ShopLine
    users: int
    since: datetime


def load_cards(wine_ids: Collection[str]) -> dict[str, WineCard]:
    """Returns the cards of these wines by ID: 4 queries."""
    cards = {wine.pk: WineCard(wine) for wine in Wine.objects.filter(pk__in=wine_ids)}
    listings: dict[tuple[str | None, str], list[Listing]] = {}
    for listing in Listing.objects.filter(wine__in=wine_ids).order_by("price", "pk"):
        listings.setdefault((listing.wine_id, listing.merchant_id), []).append(listing)
    offers: dict[tuple[str, str], AnyOffer] = {}
    for offer in sorted(list_offers(wine_ids), key=lambda each: (bool(each.terms), each.price_usd)):
        offers.setdefault((offer.wine_id, offer.merchant_id), offer)  # the plain one, if there is one
    for offer in sorted(offers.values(), key=lambda each: (each.price_usd, each.pk)):
        cards[offer.wine_id].shops.append(ShopLine(offer, listings.get((offer.wine_id, offer.merchant_id), [])))
    return cards


def open_duplicates() -> QuerySet[LikelyDuplicate]:
    """Returns the pairs that operators are asked about."""
    return _open_pairs().filter(is_remote=False)


def find_near_names(wine_id: str) -> list[str]:
    """Returns the IDs of the wines that may be the same as this one, the likeliest first: 1 query."""
    pairs = _open_pairs().filter(Q(wine=wine_id) | Q(other=wine_id)).order_by("is_remote", "pk")
    paired_ids = (id_ for pair in pairs.values_list("wine", "other")[:MAX_NEAR_NAMES] for id_ in pair)
    return [id_ for id_ in dict.fromkeys(paired_ids) if id_ != wine_id]


def _open_pairs() -> QuerySet[LikelyDuplicate]:
    """Returns the pairs that nobody has decided about, and whose wines are both listed."""
    return LikelyDuplicate.objects.filter(dismissed_at=None, wine__retired_at=None, other__retired_at=None)


def reported_prices() -> list[ReportedPrice]:
    """Returns the prices that most users have reported: 5 queries."""
    grouped = WrongWineReport.objects.filter(wine__retired_at=None).values_list("wine", "merchant")
    rows = list(grouped.annotate(users=Count("*"), since=Min("created_at")).order_by("-users", "since")[:MAX_REPORTS])
    cards = load_cards({wine_id for wine_id, *_ in rows})
    return [
        ReportedPrice(cards[wine_id], shop, users, since)
        for wine_id, merchant_id, users, since in rows
        for shop in cards[wine_id].shops
        if shop.offer.merchant_id == merchant_id
    ]


def standing_corrections(wine_ids: Collection[str]) -> QuerySet[Correction]:
    """Returns the corrections of these wines that are not undone, the latest first."""
    return Correction.objects.filter(Q(source__in=wine_ids) | Q(target__in=wine_ids), undone_at=None).defer("moved")


def find_other_wines(wine: Wine, text: str, *, vintages: Iterable[int | None]) -> list[WineCard]:
    """Returns the wine with the ID or address `text`. For other texts: likely duplicates, then search results.

    Each of the `vintages` has a search of its own, so that other years do not fill the page. None stands for any.
    """
    ids = _find_by_id(text)
    if not ids:
        ids = find_near_names(wine.pk)
        for vintage in dict.fromkeys(vintages):
            ids += search_query.find(search_query.Query(text=text, vintage=vintage)).wine_ids
    cards = load_cards(set(ids) - {wine.pk})
    return [cards[id_] for id_ in dict.fromkeys(ids) if id_ in cards and not cards[id_].wine.retired_at]


def find_other_families(wine: Wine, text: str) -> list[WineCard]:
    """Returns the wine with the ID or address `text`, or else one wine of each other family that search finds."""
    ids = _find_by_id(text) or search_query.find(search_query.Query(text=text, one_per_family=True)).wine_ids
    own_ids = {wine.pk, *members_of([wine.family_id]).values_list("pk", flat=True)}
    cards = load_cards(set(ids) - own_ids)
    return [cards[id_] for id_ in ids if id_ in cards and not cards[id_].wine.retired_at]


def _find_by_id(text: str) -> list[str]:
    wine_id = urlsplit(text).path.rpartition("/")[2] if text.startswith(("http://", "https://")) else text
    return list(Wine.objects.filter(pk=wine_id).values_list("pk", flat=True))


def suggest_wines(listing: Listing, *, limit: int = 5) -> list[Wine]:
    """Returns the wines that search finds for a listing and that it can be matched to, the likeliest first."""
    listed = listing_details(listing)
    year = listed.vintage.year if listed.vintage else None
    results = search_query.find(search_query.Query(text=without_operators(listed.name), vintage=year))
    wine_ids = [*results.wine_ids, *results.similar_ids]
    wines = Wine.objects.filter(IN_CATALOGUE).in_bulk(wine_ids)
    in_order = [wines[wine_id] for wine_id in wine_ids if wine_id in wines]
    return [wine for wine in in_order if find_mismatch(listed, wine) is None][:limit]
