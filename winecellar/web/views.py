"""Serves the home page and /.well-known/security.txt.

The home page reads from alerts and cellars, which may not import each other.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from decimal import Decimal
from typing import NamedTuple
from uuid import UUID

from django.conf import settings
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.http import require_safe

from alerts.cover.found import list_found_ids
from alerts.cover.wines import select_wines_of
from alerts.models import Alert
from alerts.views.selectors import AlertCard, list_met_alerts
from pricing.currencies.display_currency import current_reader
from pricing.family_lists import list_families
from pricing.feeds.credentials import has_merchant_with_credentials
from pricing.history.price_drops import StoredDrops, WinePriceDrop, biggest_drops
from pricing.models import IN_CATALOGUE, AnyOffer, Wine
from pricing.pictures.selectors import find_pictures
from pricing.search.my_producers import MyProducers, load_producers
from pricing.search.news import News, list_news, list_producers_news
from pricing.search.query import Query, find
from pricing.selectors import ListedWine, list_wines
from winecellar.cellars.bottles.bottle_list import HeldBottles
from winecellar.cellars.bottles.browsing import list_ready_bottles
from winecellar.cellars.bottles.labels import format_drink_window
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.user_cellars import cellar_id_of, find_cellar
from winecellar.cellars.valuation.values_now import sum_worth
from winecellar.cellars.valuation.worth import Worth
from winecellar.cellars.weekly_email import weekly_price_change

LIST_LENGTH = 5  # of each list; the others are on pages of their own
DROPS_SHOWN = 8
WINES_SHOWN = 8  # to fill a page without bottles that has fewer than DROPS_SHOWN drops and new wines
CANDIDATES = 48  # new and reduced wines each: some offers do not count for the reader
MAX_WINES = 2_000  # of one user, checked for price drops
WEEK, LONGEST_ABSENCE = timedelta(days=7), timedelta(days=30)
VISIT = timedelta(hours=1)  # pages opened within this time belong to one visit
VISITS = "visits"  # the session key of the times of the last two visits
SECURITY_TXT_LIFETIME = timedelta(days=180)  # RFC 9116 recommends less than a year


class HomeDrop(NamedTuple):
    """A price drop. It `is_mine` if the reader has the wine in an alert or in the cellar."""

    wine: Wine
    drop: WinePriceDrop
    is_mine: bool


@dataclass(frozen=True, slots=True)
class Home:
    """What a signed-in user sees. `price_change` is what prices have added to the cellar in a week."""

    alert_kinds: set[str]
    met_alerts: list[AlertCard]
    cellar: Cellar | None
    worth: Worth | None = None
    price_change: Decimal | None = None
    ready: Sequence[tuple[HeldBottles, str]] = ()  # with the window in words

    @property
    def has_only_alerts_without_price(self) -> bool:
        return self.alert_kinds == {Alert.Kind.ANY}

    @property
    def has_bottles(self) -> bool:
        return bool(self.worth and self.worth.bottles)

    @property
    def met_wine_ids(self) -> list[str]:
        return [card.wine.pk for card in self.met_alerts if card.wine]


@dataclass(frozen=True, slots=True)
class _Interests:
    """The wines and producers whose news a reader sees first. A visitor has none."""

    wine_ids: list[str]
    producers: MyProducers
    absent_since: datetime | None  # only after more than a week


@dataclass(frozen=True, slots=True)
class _HomeNews:
    """The price drops and new wines that were chosen for a reader."""

    drops: list[HomeDrop]
    new_wines: list[ListedWine]
    wines: list[Wine]  # of both lists
    of_my_producers: set[str]  # the IDs of wines


@require_safe
def home(request: HttpRequest) -> HttpResponse:
    """Shows the reader's alerts and cellar, price drops and new wines. The catalogue fills a page that has little."""
    now = timezone.now()
    candidates = list_news(limit=CANDIDATES, now=now)

    if request.user.is_authenticated:
        assert request.user.pk is not None
        own = read_home(request.user.pk, now=now)
        interests = _load_interests(request.user.pk, candidates, last_visit_at=last_visit(request, now), now=now)
    else:
        own = None
        interests = _Interests(wine_ids=[], producers=MyProducers([]), absent_since=None)

    news = _choose_news(candidates, interests, now=now)
    is_full = (own and own.has_bottles) or len(news.wines) >= DROPS_SHOWN
    first_wines = [] if is_full else _list_first_wines(besides=news.wines, now=now)

    met_ids = own.met_wine_ids if own else []
    news_ids = [wine.pk for wine in news.wines]
    first_ids = [row.wine.pk for row in first_wines]
    pictures = find_pictures([*met_ids, *news_ids, *first_ids])

    context = {
        "home": own,
        "drops": news.drops,
        "since": interests.absent_since,
        "has_reduced_wines": bool(candidates.reduced),
        "new_wines": news.new_wines,
        "of_my_producers": news.of_my_producers,
        "wines": first_wines,
        "pictures": pictures,
        "needs_first_shop": request.user.is_superuser and not AnyOffer.objects.exists(),
        "do_merchants_send_prices": has_merchant_with_credentials(now),
    }
    return render(request, "home.html", context)


def _load_interests(user_id: int, candidates: News, *, last_visit_at: datetime | None, now: datetime) -> _Interests:
    """Loads a user's wines, and their producers if the site has any news."""
    has_news = candidates.new or candidates.reduced
    return _Interests(
        wine_ids=_list_my_wine_ids(user_id),
        producers=load_producers([user_id]) if has_news else MyProducers([]),
        absent_since=_start_of_long_absence(last_visit_at, now),
    )


def _choose_news(candidates: News, interests: _Interests, *, now: datetime) -> _HomeNews:
    """Returns the news of the reader's wines and producers, followed by the `candidates` of the whole site."""
    my_news = list_producers_news(interests.producers, limit=CANDIDATES, now=now)
    since = interests.absent_since or now - WEEK
    drops = list_drops(interests.wine_ids, my_news.reduced, candidates.reduced, since=since, now=now)
    new_wines = _list_new_wines([*my_news.new, *candidates.new], now=now)
    wines = [row.wine for row in drops] + [row.wine for row in new_wines]

    of_my_producers = {*my_news.new, *my_news.reduced}
    for wine in wines:
        if interests.producers.find_people(wine.name, wine.producer, wine.family_id):
            of_my_producers.add(wine.pk)
    return _HomeNews(drops, new_wines, wines, of_my_producers)


def last_visit(request: HttpRequest, now: datetime) -> datetime | None:
    """Returns when the person was here before this visit, and remembers this one in the session."""
    times = [datetime.fromisoformat(text) for text in request.session.get(VISITS, [])]
    if not times or now - times[-1] > VISIT:
        times = [*times[-1:], now]
        request.session[VISITS] = [at.isoformat() for at in times]
    return times[0] if len(times) > 1 else None


def _start_of_long_absence(last_visit_at: datetime | None, now: datetime) -> datetime | None:
    """Returns since when to show a person's price drops, or None if the last week covers their absence."""
    if last_visit_at is None or now - last_visit_at <= WEEK:
        return None
    return timezone.localtime(max(last_visit_at, now - LONGEST_ABSENCE))


def _list_my_wine_ids(user_id: int) -> list[str]:
    """Returns the wines in the user's alerts and cellar, and then those that their searches have found: 2 queries."""
    watched = select_wines_of(Alert.live.filter(user_id=user_id))
    in_cellar = Bottle.objects.filter(cellar=cellar_id_of(user_id), quantity__gt=0, wine__isnull=False).order_by()
    both = watched.union(in_cellar.values_list("wine_id")).order_by()
    wine_ids = [wine_id for (wine_id,) in both[:MAX_WINES]]
    found_ids = list_found_ids(user_id=user_id, limit=MAX_WINES - len(wine_ids))
    return list(dict.fromkeys([*wine_ids, *found_ids]))


def list_drops(
    my_wine_ids: Sequence[str], of_my_producers: Sequence[str], of_all: Sequence[str], *, since: datetime, now: datetime
) -> list[HomeDrop]:
    """Returns the biggest drops of the reader's wines `since` then, followed by the week's: usually up to 7 queries.

    Of the others, each family has one at most: a shop's sale on one wine would fill the list.
    """
    my_drops = biggest_drops(my_wine_ids, current_reader(), since=since, limit=DROPS_SHOWN, now=now)
    wines = Wine.objects.in_bulk([drop.wine_id for drop in my_drops])
    drops = [HomeDrop(wines[drop.wine_id], drop, is_mine=True) for drop in my_drops if drop.wine_id in wines]
    shown = {_family_of(row.wine) for row in drops}
    for wine, drop in _list_weeks_drops(of_my_producers, of_all, now=now):
        if _family_of(wine) not in shown:
            shown.add(_family_of(wine))
            drops.append(HomeDrop(wine, drop, is_mine=wine.pk in my_wine_ids))
    return drops[:DROPS_SHOWN]


def _family_of(wine: Wine) -> UUID | str:
    return wine.family_id or wine.pk


def _list_weeks_drops(
    of_my_producers: Sequence[str], of_all: Sequence[str], *, now: datetime
) -> list[tuple[Wine, WinePriceDrop]]:
    """Returns the drops of the reader's producers and then the others, each the biggest first: up to 3 queries.

    The stored list only names candidates. Order and threshold follow the prices that this reader sees now.
    """
    wines = Wine.objects.filter(IN_CATALOGUE).in_bulk({*of_my_producers, *of_all})
    drops = StoredDrops(wines.keys(), now=now).find(wines, current_reader(), since=now - WEEK)
    drops.sort(key=lambda drop: drop.wine_id not in of_my_producers)
    return [(wines[drop.wine_id], drop) for drop in drops]


def _list_new_wines(wine_ids: Sequence[str], *, now: datetime) -> list[ListedWine]:
    """Returns the first of these wines that the reader can buy, one of each family: usually 3 queries."""
    first: dict[UUID | str, ListedWine] = {}
    usually_enough = 3 * LIST_LENGTH
    for batch in (wine_ids[:usually_enough], wine_ids[usually_enough:]):
        for row in list_wines(batch, now=now):
            if row.best:
                first.setdefault(_family_of(row.wine), row)
        if len(first) >= LIST_LENGTH:
            break
    return list(first.values())[:LIST_LENGTH]


def _list_first_wines(*, besides: Sequence[Wine], now: datetime) -> list[ListedWine]:
    """Returns the wines with which the catalogue begins, without the families of `besides`: 6 queries."""
    wine_ids = find(Query(one_per_family=True)).wine_ids[: WINES_SHOWN + len(besides)]
    shown = {_family_of(wine) for wine in besides}
    rows = list_families(wine_ids, is_narrow=False, now=now)
    return [row for row in rows if _family_of(row.wine) not in shown][:WINES_SHOWN]


def read_home(user_id: int, *, now: datetime) -> Home:
    """Loads a person's alerts and cellar."""
    home = Home(
        alert_kinds=set(Alert.live.filter(user_id=user_id).order_by().values_list("kind", flat=True).distinct()),
        met_alerts=list_met_alerts(user_id=user_id, limit=LIST_LENGTH, now=now),
        cellar=find_cellar(user_id),
    )
    if home.cellar is None:
        return home
    year = timezone.localdate(now).year
    describe_cellars([home.cellar.pk])
    ready = list_ready_bottles(home.cellar, year=year, limit=LIST_LENGTH)
    return replace(
        home,
        worth=sum_worth(home.cellar, now=now),
        price_change=weekly_price_change(home.cellar, on=now.date()),
        ready=[(row, format_drink_window(row, year)) for row in ready],
    )


@require_safe
def security_txt(request: HttpRequest) -> HttpResponse:
    """Shows where to report vulnerabilities (RFC 9116). 404 unless SECURITY_CONTACT is set."""
    contact = settings.SECURITY_CONTACT
    if not contact:
        raise Http404
    expires = (timezone.now() + SECURITY_TXT_LIFETIME).replace(microsecond=0).isoformat().replace("+00:00", "Z")
    lines = [
        f"Contact: {contact if '://' in contact else f'mailto:{contact}'}",
        f"Expires: {expires}",
        "Preferred-Languages: en",
    ]
    return HttpResponse("\n".join(lines) + "\n", content_type="text/plain; charset=utf-8")
