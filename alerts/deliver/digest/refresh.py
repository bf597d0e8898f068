"""Brings the prices in digests and summaries up to date: when they are created, and again before they are first sent.

A line that no longer holds is left out. If it was the only notification of an alert, that is withdrawn, as it would be
before an alert email (deliver/price_check.py).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal

from django.conf import settings
from django.db.models import Q, QuerySet

from alerts.cover.offers import AlertOffers
from alerts.deliver.digest import content
from alerts.deliver.digest.news import CurrentNews
from alerts.deliver.price_check import check_prices, find_met
from alerts.deliver.same_offers import ReportedOffer, offer_of
from alerts.labels import chosen_price, describe_shop, name_with_size
from alerts.models import Alert, Digest, Notification
from pricing.history.price_drops import has_dropped
from pricing.money.conversion import original_of

COLLECTED = Notification.State.COLLECTED


@dataclass
class FiredAlerts:
    """A person's alerts that are met now, the last to fire first, and the ids of their notifications.

    `is_only_email`: some of them were in no email yet. `has_more_wines`: they have found more than they name.
    """

    alerts: list[content.SentAlert] = field(default_factory=list)
    notifications: list[int] = field(default_factory=list)
    is_only_email: bool = False
    has_more_wines: bool = False

    def add_to(self, week: content.Week) -> content.Week:
        lines = self.alerts if self.is_only_email else self.alerts[: settings.DIGEST_LINES]
        return replace(
            week,
            fired=lines,
            fired_count=len(self.alerts),
            notifications=self.notifications,
            has_more_wines=self.has_more_wines,
        )


def load_fired_alerts(notifications: QuerySet[Notification], *, now: datetime) -> dict[int, FiredAlerts]:
    """Returns the alerts of these notifications that are still met, by user, with current prices."""
    # A collected notification with an open attempt may have been sent in another summary.
    available = notifications.filter(withdrawn=False).exclude(state=COLLECTED, open_attempts__gt=0)
    rows = list(available.select_related("alert__wine", "vintage").order_by("-created_at", "-pk"))
    unsent = check_prices([row for row in rows if row.state == COLLECTED], by_email=True, now=now)
    fired: dict[int, FiredAlerts] = defaultdict(FiredAlerts)
    listed: set[tuple[int, ReportedOffer]] = set()
    for row in find_met([row for row in rows if row.pk not in unsent]):
        of_person = fired[row.alert.user_id]
        of_person.notifications.append(row.pk)
        of_person.is_only_email |= row.state == COLLECTED
        of_person.has_more_wines |= row.more_wines > 0
        if (row.alert.user_id, offer_of(row)) not in listed:
            listed.add((row.alert.user_id, offer_of(row)))
            wine, merchant = name_with_size(row.wine), describe_shop(row.merchant_name, row.facts.last_seen_label)
            alert = content.SentAlert(
                row.alert_id,
                wine,
                row.currency,
                row.price,
                chosen_price(row),
                merchant,
                row.facts.terms_label,
                row.facts.title,
            )
            of_person.alerts.append(alert)
    return fired


def refresh_digests(digests: Sequence[Digest], *, now: datetime) -> list[Digest]:
    """Returns the digests that still have news, with current prices. Deletes the others.

    Makes the same number of queries however many there are. The value of a cellar is that of its last night.
    """
    weeks = {digest.pk: content.from_json(digest.facts) for digest in digests}
    ids = [pk for week in weeks.values() for pk in week.notifications or ()]
    fired = load_fired_alerts(Notification.objects.filter(pk__in=ids), now=now)
    owners = Alert.live.filter(user__in={digest.user_id for digest in digests}).select_related("wine").order_by("pk")
    alert_ids = {line.alert_id for week in weeks.values() for lines in (week.close, week.drops) for line in lines}
    wine_ids = {drop.wine_id for week in weeks.values() for drop in week.drops if drop.alert_id is None}
    alerts = owners.filter(Q(pk__in=alert_ids) | Q(wine__in=wine_ids)).in_bulk() if alert_ids else {}
    offers = AlertOffers(alerts.values())
    news = CurrentNews(weeks.values(), {digest.user_id for digest in digests})
    current = []
    for digest in sorted(digests, key=lambda each: (each.days, each.monday), reverse=True):
        week = news.refresh(weeks[digest.pk], digest.user_id)
        drops = [drop for old in week.drops if (drop := _refresh_drop(old, digest.user_id, alerts, offers))]
        nearest = [find_close(alerts[line.alert_id], offers) for line in week.close if line.alert_id in alerts]
        week = replace(
            week,
            drops=sorted(drops, key=lambda drop: -drop.percent),
            drop_count=week.drop_count - len(week.drops) + len(drops),
            close=sorted((line for line in nearest if line and line.now > line.target), key=lambda line: line.percent),
        )
        if week.notifications is not None:
            # After a downtime, several summaries of a person may wait. Only the first lists their alerts.
            of_person = fired.pop(digest.user_id, FiredAlerts())
            if digest.days == 1 and not of_person.is_only_email:
                of_person = FiredAlerts()
            week = of_person.add_to(week)
        if week.is_news:
            digest.facts = content.to_json(week)
            current.append(digest)
    Digest.objects.bulk_update(current, ["facts"])
    Digest.objects.filter(pk__in=weeks.keys() - {digest.pk for digest in current}).delete()
    return current


def _refresh_drop(
    drop: content.DigestDrop, user_id: int, alerts: Mapping[int, Alert], offers: AlertOffers
) -> content.DigestDrop | None:
    """Updates a price drop with the current best price. Returns None if that is no longer lower."""
    if drop.alert_id is None:  # the stored drop names only its wine
        alert = next(
            (each for each in alerts.values() if (each.user_id, each.wine_id) == (user_id, drop.wine_id)), None
        )
    else:
        alert = alerts.get(drop.alert_id)
    if alert is None:
        return None
    before = offers.offers.converter.convert(original_of(drop.before, drop.currency), alert.currency)
    return find_drop(alert, offers, before=before)


def find_drop(alert: Alert, offers: AlertOffers, *, before: Decimal | None) -> content.DigestDrop | None:
    """Returns the drop of an alert's best price from `before`, or None if it has not dropped."""
    best = offers.best(alert)
    if best is None or before is None or not has_dropped(before, best.price):
        return None
    name = name_with_size(offers.wine_of(alert, best))
    merchant = describe_shop(best.merchant_name, best.last_seen_label)
    return content.DigestDrop(
        best.wine_id, name, before, best.price, merchant, alert.currency, best.terms_label, alert.pk
    )


def find_close(alert: Alert, offers: AlertOffers) -> content.NearTarget | None:
    """Compares the best price with the alert's target. Returns None if there is no target or no offer."""
    best = offers.best(alert)
    if alert.state != Alert.State.ARMED or alert.target is None or best is None:
        return None
    name = name_with_size(offers.wine_of(alert, best))
    conditions = ", ".join(filter(None, (best.terms_label, best.last_seen_label)))
    return content.NearTarget(alert.pk, name, alert.currency, best.price, alert.target, conditions)
