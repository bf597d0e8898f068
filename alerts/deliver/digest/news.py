"""Makes the weekly digest's lines about new and reduced wines, at each reader's prices, and brings them up to date."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from uuid import UUID

from django.conf import settings
from django.contrib.auth import get_user_model

from alerts.deliver.digest.content import NewsLine, Week
from alerts.deliver.digest.parts import find_wanted_parts
from alerts.labels import describe_shop, name_with_size
from pricing.constants import PRICE_CURRENCY
from pricing.countries import country_of_zone, currency_of_country, delivery_country
from pricing.history.price_drops import StoredDrops, find_drops, is_reduced
from pricing.models import IN_CATALOGUE, Wine
from pricing.money.conversion import original_of
from pricing.offers.selectors import CurrentOffer, load_offers
from pricing.search.news import News, find_peoples_news, list_news
from pricing.shopper import Shopper
from pricing.times import WEEK

CANDIDATES = 48  # of each kind: some offers do not count for a reader, and some wines are of one family


def find_own_news(user_ids: Sequence[int], *, max_wines: int, slot: datetime) -> dict[int, News]:
    """Returns the news of their producers for the first of these ascending ids: up to 5 queries.

    Takes as many people as have `max_wines` together, and at least one. Alerts whose emails are off do not count.
    """
    unsubscribed = {user_id for user_id, parts in find_wanted_parts(user_ids).items() if not parts.has_alerts}
    own: dict[int, News] = {}
    wine_ids: set[str] = set()
    for user_id, found in find_peoples_news(user_ids, now=slot, only_owned_by=unsubscribed).items():
        news = News(found.new[:CANDIDATES], found.reduced[:CANDIDATES])
        wine_ids.update(news.new, news.reduced)
        if own and len(wine_ids) > max_wines:
            break
        own[user_id] = news
    return own


class WeeksNews:
    """The news of some people's producers and the first of all others, with their offers: up to 6 queries."""

    def __init__(self, own: Mapping[int, News], *, slot: datetime) -> None:
        self._own = own
        self._general = list_news(limit=CANDIDATES, now=slot)
        wine_ids = {wine_id for news in (self._general, *own.values()) for wine_id in (*news.new, *news.reduced)}
        self._wines = _load_wines(wine_ids)
        self._drops = StoredDrops(self._wines.keys(), now=slot)
        self._since = slot - WEEK
        self._shoppers = _load_shoppers(own.keys()) if wine_ids else {}
        self._general_lines: dict[Shopper, tuple[list[NewsLine], list[NewsLine]]] = {}

    def add_to(self, week: Week, user_id: int) -> Week:
        """Adds the lines of a person's producers, and then others. Leaves out the drops that the week has already."""
        if (shopper := self._shoppers.get(user_id)) is None:
            return week
        if shopper not in self._general_lines:
            self._general_lines[shopper] = self._make_lines(self._general, shopper, is_mine=False)
        general_new, general_reduced = self._general_lines[shopper]
        own_new, own_reduced = self._make_lines(self._own[user_id], shopper, is_mine=True)
        listed = {drop.wine_id for drop in week.drops}
        reduced = [line for line in (*own_reduced, *general_reduced) if line.wine_id not in listed]
        return replace(
            week, new=self._first_of_families(own_new + general_new), reduced=self._first_of_families(reduced)
        )

    def _make_lines(self, news: News, shopper: Shopper, *, is_mine: bool) -> tuple[list[NewsLine], list[NewsLine]]:
        offers = filter(None, (self._drops.offers.best(shopper, wine_id) for wine_id in news.new))
        drops = self._drops.find(news.reduced, shopper, since=self._since)
        return (
            [_make_line(self._wines[offer.wine_id], offer, shopper, None, is_mine) for offer in offers],
            [_make_line(self._wines[drop.wine_id], drop.offer, shopper, drop.usual, is_mine) for drop in drops],
        )

    def _first_of_families(self, lines: Iterable[NewsLine]) -> list[NewsLine]:
        first: dict[UUID | str, NewsLine] = {}
        for line in lines:
            first.setdefault(self._wines[line.wine_id].family_id or line.wine_id, line)
        return list(first.values())[: settings.DIGEST_LINES]


class CurrentNews:
    """The current offers of the new and reduced wines in some people's weeks: up to 4 queries."""

    def __init__(self, weeks: Iterable[Week], user_ids: Collection[int]) -> None:
        self._wines = _load_wines({line.wine_id for week in weeks for line in (*week.new, *week.reduced)})
        self._offers = load_offers(self._wines)
        self._shoppers = _load_shoppers(user_ids) if self._wines else {}

    def refresh(self, week: Week, user_id: int) -> Week:
        """Leaves out the wines that the reader can no longer buy, or that are no longer reduced."""
        shopper = self._shoppers.get(user_id, Shopper())
        reduced = sorted(self._refresh(week.reduced, shopper), key=lambda line: (not line.is_mine, -line.percent))
        return replace(week, new=list(self._refresh(week.new, shopper)), reduced=reduced)

    def find_usual_prices(self, lines: Iterable[NewsLine], user_id: int, *, now: datetime) -> list[NewsLine]:
        """Returns the lines of an older week whose wines are reduced, with their usual prices: 1 query."""
        shopper = self._shoppers.get(user_id, Shopper())
        by_wine = {line.wine_id: line for line in lines}
        drops = find_drops(dict.fromkeys(by_wine, (shopper,)), self._offers, now=now)
        return [replace(by_wine[drop.wine_id], currency=shopper.currency, before=drop.usual) for _, drop in drops]

    def _refresh(self, lines: Iterable[NewsLine], shopper: Shopper) -> Iterator[NewsLine]:
        convert = self._offers.converter.convert
        for line in lines:
            best = self._offers.best(shopper, line.wine_id)
            before = line.before and convert(original_of(line.before, line.currency), shopper.currency)
            if best and (before is None or is_reduced(best.price, usual=before)):
                yield _make_line(self._wines[line.wine_id], best, shopper, before, line.is_mine)


def _load_wines(wine_ids: Collection[str]) -> dict[str, Wine]:
    return {wine.pk: wine for wine in Wine.objects.filter(IN_CATALOGUE, pk__in=wine_ids)}


def _load_shoppers(user_ids: Collection[int]) -> dict[int, Shopper]:
    """Returns what these people's settings ask of an offer, as on the pages: 1 query."""
    people = get_user_model().objects.filter(pk__in=user_ids)
    shoppers = {}
    for pk, currency, chosen, zone, includes_untaxed in people.values_list(
        "pk", "currency", "country", "time_zone", "includes_untaxed"
    ):
        country = delivery_country(chosen, zone)
        usual_currency = currency_of_country(country_of_zone(zone) or country) or PRICE_CURRENCY
        shoppers[pk] = Shopper(currency or usual_currency, country, includes_untaxed=includes_untaxed)
    return shoppers


def _make_line(wine: Wine, offer: CurrentOffer, shopper: Shopper, before: Decimal | None, is_mine: bool) -> NewsLine:
    return NewsLine(
        wine_id=wine.pk,
        name=name_with_size(wine),
        currency=shopper.currency,
        now=offer.price,
        before=before,
        merchant=describe_shop(offer.merchant_name, offer.last_seen_label),
        terms=offer.terms_label,
        is_mine=is_mine,
    )
