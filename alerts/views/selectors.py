"""Reads a person's alerts for the pages. Each function says how many queries it makes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from typing import NamedTuple

from django.db.models import F, Func, Q, QuerySet, TextField, Value
from django.db.models.expressions import OrderBy
from django.db.models.fields.json import KT
from django.db.models.functions import Coalesce, Collate
from django.urls import reverse
from django.utils.text import capfirst

from alerts import labels
from alerts.cover.offers import AlertOffers
from alerts.cover.reach import Reach, find_reach
from alerts.cover.twins import Twins, find_twins
from alerts.cover.wines import own_alerts_covering
from alerts.eligibility import EmailRoute
from alerts.events import ALERT_CREATED, CHECK_SEARCH
from alerts.models import Alert, Decision, Notification
from alerts.offer_facts import OfferFacts, marked
from alerts.views import sparklines
from alerts.views.sparklines import Sparkline
from alerts.wording import format_percent
from jobs.failed_work import Work, list_queued, select_dead_letters
from pricing.currencies.display_currency import latest_converter
from pricing.history.observations import load_observations
from pricing.models import Wine
from pricing.money.amounts import format_original
from pricing.money.conversion import Converted, original_of
from pricing.names.bottle_sizes import BOTTLE_ML, format_size
from pricing.names.display_names import missing_producer
from pricing.offers.price_steps import best_price_steps
from pricing.offers.selectors import CurrentOffer
from pricing.selectors import CHART_PERIOD

PAGE_SIZE = 24
LOG_LENGTH = 100
ENDED_OFFERS_SHOWN = 5
COUNTED_IN_LIST, COUNTED_ON_PAGE = 500, 10_000  # wines of a search
# Sorts wines as the wine list does, where Île comes before Zell. Retired wines have no search document.
COMPARABLE = Func("wine__name", function="pricing_comparable", output_field=TextField())
SEARCHED = Func(KT("search__text"), function="pricing_comparable", output_field=TextField())
WINE_PLACE = Collate(Coalesce("wine__document__place", COMPARABLE, SEARCHED, Value(""), output_field=TextField()), "C")
# The filters and orders of the list, by their names in the URL.
FILTERS = {
    "all": "All",
    "watching": "Active",
    "met": "At your price",
    "paused": "Paused",
    "expired": "Expired",
    "deleted": "Deleted",
}
OLD_FILTERS = {"checking": "watching", "snoozed": "paused"}  # in bookmarks and sent links
SORTS = {"met": "At your price first", "newest": "Newest first", "told": "Latest email first", "wine": "Wine name"}
DEFAULT_SORT = "met"


class EndedOffer(NamedTuple):
    """An offer that would count for an alert if it were on sale. It has an `other_wine` if that is not the alert's."""

    other_wine: Wine | None
    offer: CurrentOffer


@dataclass(frozen=True, slots=True)
class AlertCard:
    """An alert with its best offer, priced in its currency. `wine` is that of the offer, or the alert's."""

    alert: Alert
    wine: Wine | None
    status: str
    offer: CurrentOffer | None = None
    has_other_offers: bool = False
    has_lapsed_offer: bool = False
    ended_offers: Sequence[EndedOffer] = ()
    spark: Sparkline | None = None
    other_vintages: Sequence[Wine] = ()  # that the alert covers
    similar_wines: Sequence[Wine] = ()
    found_count: int = 0  # of a search
    reach: Reach | None = None  # only in the list of alerts

    @property
    def title(self) -> str:
        return labels.title(self.alert)

    @property
    def byline(self) -> str:
        """Returns the line below the title: “Raveneau · Magnum”."""
        wine = self.alert.wine
        if wine is None:
            return ""
        credit = missing_producer(wine.name, wine.producer) if self.alert.any_vintage else wine.credit
        size = "" if wine.size_ml == BOTTLE_ML else format_size(wine.size_ml)
        return " · ".join(filter(None, (credit, size)))

    @property
    def search_url(self) -> str:
        """Returns the address of the search page with an alert's search."""
        search = self.alert.saved_search.to_json()
        limits = labels.price_limits(self.alert)
        words = " ".join(filter(None, (search.pop("text", ""), limits)))
        search.pop("low", None)
        return reverse("wines", query={"q": words, **search})

    @property
    def price(self) -> Decimal | None:
        return self.offer.price if self.offer else None

    @property
    def scope(self) -> str:
        return labels.scope(self.alert)

    @property
    def offer_note(self) -> str:
        """Returns what the price alone does not say, such as “2022 vintage, £115.00 in bond”."""
        if self.offer is None or self.wine is None:
            return ""
        vintage = f"{self.wine.vintage_label} vintage" if self.alert.any_vintage and self.wine.vintage else ""
        if self.alert.is_search or self.wine in self.similar_wines:
            vintage = str(self.wine)
        stated = " ".join(filter(None, (format_original(self.offer.price), self.offer.terms_label)))
        note = ", ".join(filter(None, (vintage, stated)))
        comma = "," if self.offer.terms_label else ""
        return note and capfirst(f"{note}{comma} at {self.offer.merchant_name}")

    @property
    def chip(self) -> str:
        """Returns the CSS class of the status."""
        if self.status.startswith(labels.INACTIVE):
            return "calm"
        return {labels.UNCONFIRMED: "pending", labels.ACTIVE: "armed"}.get(self.status, self.alert.state)

    @property
    def is_paused(self) -> bool:
        return self.status.startswith((labels.PAUSED, labels.SNOOZED))

    @property
    def target_label(self) -> str:
        """Returns “Your price”, or “10% less” for a target that we calculated."""
        return "Your price" if self.alert.percent is None else f"{format_percent(self.alert.percent)} less"

    @property
    def condition(self) -> str:
        return labels.condition(self.alert)

    @property
    def above(self) -> Decimal | None:
        """Returns how far the price has to fall: zero or less if the target is reached."""
        if self.price is None or self.alert.target is None:
            return None
        above = self.price - self.alert.target
        return Converted(above) if isinstance(self.price, Converted) else above

    @property
    def is_met(self) -> bool:
        return self.above is not None and self.above <= 0

    @property
    def percent_above(self) -> Decimal | None:
        return None if self.above is None or not self.alert.target else self.above / self.alert.target * 100


@dataclass(frozen=True, slots=True)
class AlertPage:
    """One page of a user's alerts.

    `next_after` is the id of the last alert if there is another page. `counts` are by filter.
    """

    cards: list[AlertCard]
    next_after: int | None
    counts: dict[str, int]

    @property
    def has_charts(self) -> bool:
        return any(card.spark for card in self.cards)


@dataclass(frozen=True, slots=True)
class LogEntry:
    """What was decided about an alert for one event, and the notification that followed, if any."""

    at: datetime
    amount: Decimal | None
    currency: str
    facts: OfferFacts
    merchant_name: str
    event_id: str
    decision: Decision | None
    notification: Notification | None
    route: EmailRoute  # of the alert's owner, now

    @property
    def price(self) -> Decimal | None:
        return self.amount and marked(self.amount, self.facts.original)

    @property
    def wine(self) -> Wine | None:
        """Returns the wine of the price, if it is not that of the alert."""
        decided = self.decision.wine if self.decision else None
        return decided or (self.notification.vintage if self.notification else None)

    @property
    def reason(self) -> str:
        if self.notification and (self.notification.is_found_wine or not self.decision):
            return self.notification.reason
        return self.decision.reason if self.decision else ""

    @property
    def terms_label(self) -> str:
        return self.facts.terms_label

    @property
    def email_status(self) -> str:
        if self.notification is None:
            return ""
        is_comparable = self.currency == self.notification.currency
        return labels.email_status(self.notification, self.route, decided_price=self.price if is_comparable else None)


class _ShownOffer(NamedTuple):
    """The wine and the offer on an alert's card."""

    wine: Wine | None
    offer: CurrentOffer | None


def list_alerts(
    *, user_id: int, confirmed: bool, filter_name: str, sort: str, after: int | None, now: datetime
) -> AlertPage:
    """Returns a page of a person's alerts: 6 queries, and a few more for later pages, currencies and searches.

    Pages by the last alert instead of an offset, so that every page costs the same.
    """
    twins = find_twins(user_id)
    own = Alert.objects.filter(user_id=user_id).exclude(pk__in=[pair.hidden.pk for pair in twins])
    if sort == "wine":
        own = own.annotate(wine_place=WINE_PLACE, wine_key=Coalesce("wine_id", Value(""), output_field=TextField()))
    elif sort == "met":
        own = own.annotate(is_met=_filter("met", now))
    rows = own.filter(_filter(filter_name, now)).select_related("wine", "merchant").order_by(*_order(sort))
    if after is not None:
        rows = rows.filter(_is_after(own.filter(pk=after).select_related("wine").first(), sort))
    alerts = list(rows[: PAGE_SIZE + 1])
    next_after = alerts[PAGE_SIZE - 1].pk if len(alerts) > PAGE_SIZE else None
    cards = _make_cards(alerts[:PAGE_SIZE], twins, confirmed=confirmed, now=now, spark=True)
    reaches = find_reach(alerts[:PAGE_SIZE], twins, limit=COUNTED_IN_LIST)
    cards = [replace(card, reach=reaches[card.alert.pk]) for card in cards]
    return AlertPage(cards, next_after, _count_by_filter(own, now))


def get_alert(*, user_id: int, pk: int, confirmed: bool, now: datetime) -> AlertCard:
    """Returns a person's alert, deleted or not: 3 queries. Raises Alert.DoesNotExist for another person's."""
    alert = Alert.objects.select_related("wine", "merchant").get(user_id=user_id, pk=pk)
    return _make_cards([alert], find_twins(user_id), confirmed=confirmed, now=now)[0]


def get_reach(alert: Alert) -> Reach:
    """Makes 2 queries, and more for other vintages and for countries."""
    twins = [] if alert.is_search else find_twins(alert.user_id)
    return find_reach([alert], twins, limit=COUNTED_ON_PAGE)[alert.pk]


def list_met_alerts(*, user_id: int, limit: int, now: datetime) -> list[AlertCard]:
    """Returns one alert for each offer that meets any right now, the last to fire first: 3 queries."""
    fired = Alert.live.filter(user_id=user_id, state=Alert.State.FIRED, wine__retired_at=None)
    alerts = list(fired.select_related("wine", "merchant").order_by("-last_notified_at", "-pk")[: 2 * limit])
    twins = find_twins(user_id) if alerts else []
    hidden_ids = {pair.hidden.pk for pair in twins}
    cards = _make_cards([alert for alert in alerts if alert.pk not in hidden_ids], twins, confirmed=True, now=now)
    by_offer: dict[tuple[str, str, str], AlertCard] = {}
    for card in cards:
        if card.offer and (card.is_met or card.alert.target is None):
            by_offer.setdefault((card.offer.wine_id, card.offer.merchant_id, card.offer.terms), card)
    return list(by_offer.values())[:limit]


def list_alerts_on_wine(*, user_id: int | None, wine: Wine, confirmed: bool, now: datetime) -> list[AlertCard]:
    """Returns a person's alerts that watch a wine, without prices: 1 query, and more for alerts for other wines.

    The wine's own alerts are first and searches last, each with the highest target first.
    """
    if user_id is None:
        return []
    alerts = own_alerts_covering(user_id, [wine])
    if any(alert.wine and alert.wine.is_private and alert.wine != wine for alert in alerts):
        shown_by_twin = {pair.for_page for pair in find_twins(user_id)}
        alerts = [alert for alert in alerts if alert not in shown_by_twin]
    alerts.sort(key=lambda alert: (alert.wine != wine, alert.is_search, -(alert.target or 0), -alert.pk))
    cards = []
    for alert in alerts:
        status = labels.status(alert, confirmed=confirmed, now=now)
        if status in labels.MET and alert.wine != wine:
            status = labels.ACTIVE  # another wine may have met it
        cards.append(AlertCard(alert, alert.wine, status))
    return cards


def get_log(alert: Alert, route: EmailRoute) -> list[LogEntry]:
    """Returns the last LOG_LENGTH events of an alert, newest first: 2 queries."""
    decisions = {row.event_id: row for row in Decision.objects.filter(alert=alert).select_related("wine")[:LOG_LENGTH]}
    notifications = {
        row.event_id: row for row in Notification.objects.filter(alert=alert).select_related("vintage")[:LOG_LENGTH]
    }
    entries = [
        LogEntry(
            row.decided_at,
            row.price,
            row.currency or alert.currency,
            OfferFacts.from_json(row.offer),
            row.merchant_name,
            event_id,
            row,
            notifications.get(event_id),
            route,
        )
        for event_id, row in decisions.items()
    ]
    entries += [
        LogEntry(row.created_at, row.new_price, row.currency, row.facts, row.merchant_name, event_id, None, row, route)
        for event_id, row in notifications.items()
        if event_id not in decisions
    ]
    return sorted(entries, key=lambda entry: entry.at, reverse=True)[:LOG_LENGTH]


def last_alert_price(alert: Alert, log: Sequence[LogEntry]) -> Decimal | None:
    """Returns the price of the last notification, with the shop's own amount if the log still has it."""
    sent = (entry.notification for entry in log if entry.notification and not entry.notification.withdrawn)
    for row in sent:
        if row.currency != alert.currency and not row.is_outdated:
            return latest_converter().convert(original_of(row.price, row.currency), alert.currency)
        if row.new_price == alert.last_notified_price:
            return row.price
    price: Decimal | None = alert.last_notified_price
    return price


def is_last_alert_unsent(log: Sequence[LogEntry]) -> bool:
    """Returns whether the last notification has had no email, and will get none."""
    for entry in log:
        if (row := entry.notification) and not row.withdrawn:
            is_settled_unsent = row.state in (Notification.State.UNWANTED, Notification.State.REFUSED)
            return is_settled_unsent or bool(labels.why_no_summary(row, entry.route))
    return False


def _make_cards(
    alerts: Sequence[Alert], twins: Sequence[Twins], *, confirmed: bool, now: datetime, spark: bool = False
) -> list[AlertCard]:
    """Returns a card for each alert. With `spark`, the cards have a chart of their wine's best price."""
    since = now - CHART_PERIOD
    shown_twins = [pair for pair in twins if pair.for_all_shops in alerts or pair.for_page in alerts]
    others = {alert for pair in shown_twins for alert in pair}.difference(alerts)
    found = AlertOffers([*alerts, *others], earlier=since if spark else None)

    shown = _choose_offers(alerts, shown_twins, found)
    sparks = _draw_sparklines(shown, found, since=since, until=now) if spark else {}

    statuses = {
        alert.pk: _find_status(alert, offer, confirmed=confirmed, now=now) for alert, (_, offer) in shown.items()
    }
    for alert_id in _find_failed_checks([pk for pk, status in statuses.items() if status == labels.CHECKING]):
        statuses[alert_id] = labels.CHECK_FAILED

    return [
        AlertCard(
            alert=alert,
            wine=wine,
            status=statuses[alert.pk],
            offer=offer,
            has_lapsed_offer=_is_unconfirmed(alert, found),
            ended_offers=_list_ended(alert, found, has_offer=offer is not None),
            has_other_offers=_is_in_stock(alert, found),
            spark=sparks.get(alert),
            other_vintages=found.other_vintages(alert),
            similar_wines=found.similar_wines(alert),
            found_count=found.count_found(alert),
        )
        for alert, (wine, offer) in shown.items()
    ]


def _find_failed_checks(alert_ids: Sequence[int]) -> set[int]:
    """Returns the pending alerts whose check is a dead letter, and was not queued again. No query without alerts."""
    types = [ALERT_CREATED, CHECK_SEARCH]
    dead_letters = select_dead_letters(Work(types)).filter(body__alert_id__in=alert_ids)
    checks = set(dead_letters.values_list("key", "body__alert_id"))
    return {alert_id for key, alert_id in checks if not list_queued(Work(types, key, {"alert_id": alert_id}))}


def _choose_offers(alerts: Sequence[Alert], twins: Sequence[Twins], found: AlertOffers) -> dict[Alert, _ShownOffer]:
    """Returns each alert's best offer, or its twin's if that is cheaper."""
    shown = {}
    for alert in alerts:
        best = found.best(alert)
        wine = found.wine_of(alert, best) if best else alert.wine
        shown[alert] = _ShownOffer(wine, best)

    for pair in twins:
        offers = filter(None, (found.best(pair.for_all_shops), found.best(pair.for_page)))
        cheapest = min(offers, key=lambda offer: offer.price, default=None)
        for alert in shown.keys() & pair:
            best = shown[alert].offer
            if cheapest and (best is None or cheapest.price < best.price):
                shown[alert] = _ShownOffer(pair.for_all_shops.wine, cheapest)
    return shown


def _draw_sparklines(
    shown: Mapping[Alert, _ShownOffer], found: AlertOffers, *, since: datetime, until: datetime
) -> dict[Alert, Sparkline | None]:
    """Draws the best price of each alert's shown wine: 1 query. An alert for a search has no chart."""
    wine_ids = sorted({each.wine.pk for each in shown.values() if each.wine})
    observations = load_observations(wine_ids, found.offers, since=since, until=until)

    sparks = {}
    for alert, (wine, _) in shown.items():
        if wine and not alert.is_search:
            price_of = found.offers.price_for(found.shopper(alert), wine.pk)
            steps = best_price_steps(observations.get(wine.pk, ()), since=since, until=until, price_of=price_of)
            sparks[alert] = sparklines.draw(steps, until=until)
    return sparks


def _find_status(alert: Alert, offer: CurrentOffer | None, *, confirmed: bool, now: datetime) -> str:
    """Returns the alert's status, but not “At your price” beside an offer that misses the target."""
    status = labels.status(alert, confirmed=confirmed, now=now)
    misses_target = alert.target and (offer is None or offer.price > alert.target)
    if status == labels.AT_YOUR_PRICE and misses_target:
        return labels.ACTIVE  # matching is behind, or an exchange rate has moved
    return status


def _is_in_stock(alert: Alert, found: AlertOffers) -> bool:
    """Returns whether a shop that the alert watches has one of its wines, even if that offer does not count."""
    offers = found.offers.of(*found.wine_ids(alert))
    if alert.merchant_id is not None:
        offers = [offer for offer in offers if offer.merchant_id == alert.merchant_id]
    return any(not offer.withdrawn_at for offer in offers)


def _is_unconfirmed(alert: Alert, found: AlertOffers) -> bool:
    """Returns whether one of an alert's wines may still be on sale. Other offers decide only if none would count."""
    ended = found.offers.ended(*found.wine_ids(alert))
    counting = list(filter(found.shopper(alert).counts, ended))
    return any(offer.is_lapsed for offer in counting or ended)


def _list_ended(alert: Alert, found: AlertOffers, *, has_offer: bool) -> list[EndedOffer]:
    """Returns the offers that explain an alert's silence. Beside an offer on sale, only unconfirmed ones do."""
    counting = filter(found.shopper(alert).counts, found.offers.ended(*found.wine_ids(alert)))
    shown = [offer for offer in counting if offer.is_lapsed or not has_offer][:ENDED_OFFERS_SHOWN]
    return [
        EndedOffer(None if offer.wine_id == alert.wine_id else found.wine_of(alert, offer), offer) for offer in shown
    ]


def _filter(name: str, now: datetime) -> Q:
    """Returns the condition of one of FILTERS. An alert that is not deleted has exactly one besides “all”."""
    live = Q(deleted_at__isnull=True)
    is_expired = Q(expires_at__isnull=False, expires_at__lte=now)
    is_snoozed = Q(snoozed_until__isnull=False, snoozed_until__gt=now) | Q(snoozed_until_rise=True)
    is_active = live & ~is_expired & ~is_snoozed
    return {
        "all": live,
        "watching": is_active & Q(state__in=[Alert.State.PENDING, Alert.State.ARMED]),
        "met": is_active & Q(state=Alert.State.FIRED),
        "paused": live & ~is_expired & (is_snoozed | Q(state=Alert.State.PAUSED)),
        "expired": live & is_expired,
        "deleted": ~live,
    }[name]


def _count_by_filter(alerts: QuerySet[Alert], now: datetime) -> dict[str, int]:
    """Returns the number of alerts for each of FILTERS: 1 query."""
    rows = alerts.order_by().values_list("state", "deleted_at", "expires_at", "snoozed_until", "snoozed_until_rise")
    counts: Counter[str] = Counter()
    for state, deleted_at, expires_at, snoozed_until, until_rise in rows:
        if deleted_at is not None:
            counts["deleted"] += 1
            continue
        counts["all"] += 1
        if expires_at is not None and expires_at <= now:
            counts["expired"] += 1
        elif state == Alert.State.PAUSED or until_rise or (snoozed_until is not None and snoozed_until > now):
            counts["paused"] += 1
        else:
            counts["met" if state == Alert.State.FIRED else "watching"] += 1
    return dict(counts)


def _order(sort: str) -> tuple[str | OrderBy, ...]:
    if sort == "wine":
        return ("wine_place", "wine_key", "-pk")
    if sort == "met":
        return ("-is_met", "-pk")
    return (F("last_notified_at").desc(nulls_last=True), "-pk") if sort == "told" else ("-pk",)


def _is_after(last: Alert | None, sort: str) -> Q:
    """Selects the alerts after `last` in this order, or all if it is gone."""
    if last is None:
        return Q()
    is_older = Q(pk__lt=last.pk)
    if sort == "wine":
        place, key = last.wine_place, last.wine_id or ""  # type: ignore[attr-defined]
        return Q(wine_place__gt=place) | Q(wine_place=place) & (Q(wine_key__gt=key) | Q(wine_key=key) & is_older)
    if sort == "met":
        is_met = last.is_met  # type: ignore[attr-defined]
        return Q(is_met__lt=is_met) | Q(is_met=is_met) & is_older
    if sort == "told":
        at = last.last_notified_at
        if at is None:
            return Q(last_notified_at__isnull=True) & is_older
        return Q(last_notified_at__isnull=True) | Q(last_notified_at__lt=at) | Q(last_notified_at=at) & is_older
    return is_older
