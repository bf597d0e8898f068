"""Brings the prices in digests and summaries up to date: when they are created, and again before they are first sent.

A line that no longer holds is left out. If it was the only notification of an alert, that is withdrawn, as it would be
before an alert email (deliver/price_check.py).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal

from django.conf import settings
from django.db.models import Q, QuerySet

from alerts.cover.offers import AlertOffers
from alerts.deliver.digest import content, surplus
from alerts.deliver.digest.news import CurrentNews
from alerts.deliver.digest.parts import WantedParts
from alerts.deliver.price_check import check_prices, find_met, withdraw_unwanted
from alerts.deliver.same_offers import ReportedOffer, offer_of
from alerts.eligibility import is_on, is_still_wanted
from alerts.labels import ask_url, chosen_price, describe_shop, name_with_size, order_note, price_history, shop_url
from alerts.models import Alert, Digest, Notification
from pricing.history.price_drops import find_drops, is_reduced
from pricing.money.conversion import original_of
from pricing.offers.selectors import CurrentOffer
from pricing.regions.formats import written_for
from pricing.shopper import Shopper
from pricing.times import ALWAYS

COLLECTED = Notification.State.COLLECTED
UNSENT_LINES = 25  # of alerts that were in no other email


@dataclass
class FiredAlerts:
    """A person's alerts that are met now, in the order of their lines, and the ids of their notifications.

    `is_only_email`: some of them were in no email yet. `has_more_wines`: they have found more than they name.
    `surplus_count`: the number of further wines, whose notifications were not loaded.
    """

    alerts: list[content.SentAlert] = field(default_factory=list)
    notifications: list[int] = field(default_factory=list)
    is_only_email: bool = False
    has_more_wines: bool = False
    surplus_count: int = 0

    def add_to(self, week: content.Week) -> content.Week:
        line_count = UNSENT_LINES if self.is_only_email else settings.DIGEST_LINES
        surplus_count = week.surplus_count + self.surplus_count if self.alerts else 0
        return replace(
            week,
            fired=self.alerts[:line_count],
            fired_count=len(self.alerts) + surplus_count,
            surplus_count=surplus_count,
            notifications=self.notifications,
            has_more_wines=self.has_more_wines,
        )


@dataclass(frozen=True, slots=True)
class _Today:
    """The alerts that some weeks name, by id, and the current offers of these alerts and of the weeks' news."""

    alerts: Mapping[int, Alert]
    offers: AlertOffers
    news: CurrentNews


def load_fired_alerts(notifications: QuerySet[Notification], *, now: datetime) -> dict[int, FiredAlerts]:
    """Returns the alerts of these notifications that are still wanted and met, by user, with current prices."""
    # A collected notification with an open attempt may have been sent in another summary.
    available = notifications.filter(withdrawn=False).exclude(state=COLLECTED, open_attempts__gt=0)
    withdraw_unwanted(available.filter(state=COLLECTED), by_email=True, now=now)
    rows, surplus_counts = surplus.load_first(available.filter(is_still_wanted(now)))
    unsent = check_prices([row for row in rows if row.state == COLLECTED], by_email=True, now=now)
    decided_prices = {row.pk: row.new_price for row in rows}
    fired: dict[int, FiredAlerts] = defaultdict(FiredAlerts)
    listed: set[tuple[int, ReportedOffer]] = set()
    for row in find_met([row for row in rows if row.pk not in unsent], now=now):
        of_person = fired[row.alert.user_id]
        of_person.notifications.append(row.pk)
        of_person.is_only_email |= row.state == COLLECTED
        of_person.has_more_wines |= row.more_wines > 0
        of_person.surplus_count = surplus_counts.get(row.alert.user_id, 0)
        if (row.alert.user_id, offer_of(row)) not in listed:
            listed.add((row.alert.user_id, offer_of(row)))
            of_person.alerts.append(_make_line(row, decided_price=decided_prices[row.pk]))
    return fired


def _make_line(row: Notification, *, decided_price: Decimal) -> content.SentAlert:
    """Returns the digest's line for a notification.

    Without a target, the line gives the reason, unless that is about another price than today's.
    """
    with written_for(""):
        history = price_history(row)
    return content.SentAlert(
        alert_id=row.alert_id,
        name=name_with_size(row.wine),
        currency=row.currency,
        price=row.price,
        target=chosen_price(row),
        merchant=describe_shop(row.merchant_name, row.facts.last_seen_label),
        terms=row.facts.terms_label,
        title=row.facts.title,
        reason=row.reason if row.target is None and row.new_price == decided_price else "",
        history=history,
        shop_url=shop_url(row),
        ask_url=ask_url(row),
        order_note=order_note(row),
    )


def refresh_digests(digests: Sequence[Digest], parts: Mapping[int, WantedParts], *, now: datetime) -> list[Digest]:
    """Returns the digests that still have news, with current prices and only the wanted `parts`. Deletes the others.

    Makes the same number of queries however many there are, unless they lack usual prices. The value of a cellar is
    that of its last night.
    """
    user_ids = {digest.user_id for digest in digests}
    weeks = {digest.pk: parts[digest.user_id].limit(content.from_json(digest.facts)) for digest in digests}
    fired = load_fired_alerts(_select_notifications(weeks.values()), now=now)
    today = _load_today(weeks.values(), user_ids, now)

    with_news = []
    for digest in sorted(digests, key=lambda each: (each.days, each.monday), reverse=True):
        week = _refresh_prices(weeks[digest.pk], digest.user_id, today, now=now)
        if week.notifications is not None:
            # After a downtime, several summaries of a person may wait. Only the first lists their alerts.
            of_person = fired.pop(digest.user_id, FiredAlerts())
            week = _refresh_fired(week, digest, of_person, now)
        if week.is_news:
            digest.facts = content.to_json(week)
            with_news.append(digest)

    Digest.objects.bulk_update(with_news, ["facts"])
    ids_without_news = weeks.keys() - {digest.pk for digest in with_news}
    Digest.objects.filter(pk__in=ids_without_news).delete()
    return with_news


def _select_notifications(weeks: Collection[content.Week]) -> QuerySet[Notification]:
    ids: list[int] = []
    for week in weeks:
        ids += week.notifications or ()
    return Notification.objects.filter(pk__in=ids)


def _load_today(weeks: Collection[content.Week], user_ids: Collection[int], now: datetime) -> _Today:
    alerts = _load_named_alerts(weeks, user_ids, now)
    return _Today(alerts, AlertOffers(alerts.values()), CurrentNews(weeks, user_ids))


def _load_named_alerts(weeks: Collection[content.Week], user_ids: Collection[int], now: datetime) -> dict[int, Alert]:
    """Returns the alerts of the weeks' near targets and drops, by id. Leaves out those that are off."""
    alert_ids: set[int | None] = set()
    for week in weeks:
        alert_ids.update(line.alert_id for line in week.close)
        alert_ids.update(drop.alert_id for drop in week.drops)
    if not alert_ids:
        return {}

    is_named = Q(pk__in=alert_ids) | Q(wine__in=_find_wines_of_older_drops(weeks))
    named = Alert.objects.filter(is_on(now), is_named, user__in=user_ids)
    return named.select_related("wine").order_by("pk").in_bulk()


def _refresh_prices(week: content.Week, user_id: int, today: _Today, *, now: datetime) -> content.Week:
    """Updates a week's drops, its new and reduced wines, and its near targets."""
    week = _refresh_drops(week, today) if week.by_usual_prices else _convert_older_week(week, user_id, today, now=now)
    week = today.news.refresh(week, user_id)
    return _refresh_close(week, today)


def _refresh_drops(week: content.Week, today: _Today) -> content.Week:
    """Keeps the drops whose wines are still reduced."""
    drops = []
    for stored in week.drops:
        if drop := _refresh_drop(stored, today.alerts, today.offers):
            drops.append(drop)

    ended_count = len(week.drops) - len(drops)
    return replace(week, drops=_largest_first(drops), drop_count=week.drop_count - ended_count)


def _refresh_drop(
    drop: content.DigestDrop, alerts: Mapping[int, Alert], offers: AlertOffers
) -> content.DigestDrop | None:
    """Updates a drop with the current best price. Returns None if the wine is no longer reduced."""
    alert = alerts.get(drop.alert_id) if drop.alert_id else None
    if alert is None:
        return None

    best = offers.offers.best(offers.shopper(alert), drop.wine_id)
    if best is None:
        return None

    usual = offers.offers.converter.convert(original_of(drop.before, drop.currency), alert.currency)
    return _make_drop(alert, offers, best, usual) if is_reduced(best.price, usual=usual) else None


def _largest_first(drops: Collection[content.DigestDrop]) -> list[content.DigestDrop]:
    return sorted(drops, key=lambda drop: -drop.percent)


def _refresh_close(week: content.Week, today: _Today) -> content.Week:
    """Keeps the alerts whose wines are still above their targets, the nearest first."""
    close = []
    for stored in week.close:
        alert = today.alerts.get(stored.alert_id)
        line = find_close(alert, today.offers) if alert else None
        if line and line.now > line.target:
            close.append(line)
    return replace(week, close=sorted(close, key=lambda line: line.percent))


def _refresh_fired(week: content.Week, digest: Digest, fired: FiredAlerts, now: datetime) -> content.Week:
    """Lists the alerts that are still met. If it lists none, it leaves the week's surplus to the next summary."""
    is_daily = digest.days == 1
    if is_daily and not fired.is_only_email:  # it would only repeat other emails
        fired = FiredAlerts()

    if week.surplus_count and not fired.alerts:
        surplus.collect_again(digest, now=now)
    elif week.surplus_count and surplus.has_unwanted(digest, _select_notifications([week]), now=now):
        week = replace(week, surplus_count=surplus.count_again(digest, listed_ids=fired.notifications, now=now))
    return fired.add_to(week)


def find_alerts_drops(
    alerts: Collection[Alert], offers: AlertOffers, *, since: datetime, now: datetime
) -> dict[int, content.DigestDrop]:
    """Returns a drop, by alert, for each alert whose cheapest wine is reduced and has fallen since then.

    Reads the wines' histories, because an alert can count other offers than any stored usual price does.
    """
    best_offers = {alert: best for alert in alerts if (best := offers.best(alert))}
    shoppers: dict[str, set[Shopper]] = defaultdict(set)
    for alert, best in best_offers.items():
        if best.current.at > since:  # otherwise the wine has cost no more all that time
            shoppers[best.wine_id].add(offers.shopper(alert))
    found = {(shopper, drop.wine_id): drop for shopper, drop in find_drops(shoppers, offers.offers, now=now)}
    drops = {}
    for alert, best in best_offers.items():
        drop = found.get((offers.shopper(alert), best.wine_id))
        if drop and drop.fell_at > since:
            drops[alert.pk] = _make_drop(alert, offers, best, drop.usual)
    return drops


def _make_drop(alert: Alert, offers: AlertOffers, best: CurrentOffer, usual: Decimal) -> content.DigestDrop:
    name = name_with_size(offers.wine_of(alert, best))
    merchant = describe_shop(best.merchant_name, best.last_seen_label)
    return content.DigestDrop(
        best.wine_id, name, usual, best.price, merchant, alert.currency, best.terms_label, alert.pk
    )


def find_close(alert: Alert, offers: AlertOffers) -> content.NearTarget | None:
    """Compares the best price with the alert's target. Returns None if there is no target or no offer."""
    best = offers.best(alert)
    if alert.state != Alert.State.ARMED or alert.target is None or best is None:
        return None
    name = name_with_size(offers.wine_of(alert, best))
    conditions = ", ".join(filter(None, (best.terms_label, best.last_seen_label)))
    return content.NearTarget(alert.pk, name, alert.currency, best.price, alert.target, conditions)


def _convert_older_week(week: content.Week, user_id: int, today: _Today, *, now: datetime) -> content.Week:
    """Finds the drops and reduced wines again for a week that has the prices of a week before, not the usual ones."""
    alerts = []
    for stored in week.drops:
        if alert := _find_alert_of_older_drop(stored, user_id, today.alerts):
            alerts.append(alert)

    drops = find_alerts_drops(alerts, today.offers, since=ALWAYS, now=now).values()
    reduced = today.news.find_usual_prices(week.reduced, user_id, now=now)
    return replace(week, drops=_largest_first(drops), drop_count=len(drops), reduced=reduced, by_usual_prices=True)


def _find_wines_of_older_drops(weeks: Collection[content.Week]) -> set[str]:
    """Returns the ids of the wines whose drops were stored without an alert."""
    wine_ids: set[str] = set()
    for week in weeks:
        wine_ids.update(drop.wine_id for drop in week.drops if drop.alert_id is None)
    return wine_ids


def _find_alert_of_older_drop(drop: content.DigestDrop, user_id: int, alerts: Mapping[int, Alert]) -> Alert | None:
    if drop.alert_id is not None:
        return alerts.get(drop.alert_id)

    # The stored drop names only its wine.
    for alert in alerts.values():
        if alert.user_id == user_id and alert.wine_id == drop.wine_id:
            return alert
    return None
