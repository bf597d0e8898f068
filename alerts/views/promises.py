"""Tells how often we check the prices of a wine or of alerts, and when their emails arrive.

A page has one such statement. Merchants send each change at once, but we read followed shops and pages once a day.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import router
from django.db.models import Case, Exists, QuerySet, Subquery, Value, When
from django.db.models.functions import Least
from django.http import HttpRequest
from django.utils import timezone

from alerts import labels
from alerts.cover.wines import wines_of
from alerts.eligibility import EMAILING_ROUTES, EmailRoute, has_route, is_on
from alerts.labels import CheckInterval
from alerts.models import Alert, AlertMatch
from pricing.models import Wine
from pricing.stockists import WantedWine, find_intervals
from winecellar.accounts.emails import select_outages


class EmailOutlook(NamedTuple):
    """How a person hears of alerts. `held_until` is when the first news that has to wait is due."""

    route: EmailRoute
    held_until: datetime | None = None
    is_delayed: bool = False  # by the email provider
    held_wine: str = ""  # the name of that news' wine

    @property
    def is_emailed(self) -> bool:
        return bool(settings.EMAIL_URL) and self.route in EMAILING_ROUTES

    @property
    def is_emailed_at_once(self) -> bool:
        return self.is_emailed and self.route is EmailRoute.IMMEDIATE and not self.is_delayed

    @property
    def verb(self) -> str:
        return "email" if self.is_emailed else "notify"


def interval_of_wine(wine_id: str) -> CheckInterval:
    return _find_interval([WantedWine(wine_id)])


def interval_of_alert(alert: Alert) -> CheckInterval:
    return _find_interval(_list_wanted([alert]))


def interval_of_person(user_id: int) -> CheckInterval:
    active = Alert.live.filter(user=user_id).exclude(state=Alert.State.PAUSED)
    return _find_interval(_list_wanted(active.only("wine", "merchant", "vintage_name", "similar_wine_ids")))


def _list_wanted(alerts: Collection[Alert]) -> set[WantedWine]:
    watched = wines_of(alerts)
    wanted = set()
    for alert in alerts:
        if alert.is_search:
            wanted.add(WantedWine(None, awaits_others=True))
        else:
            wanted |= {WantedWine(wine_id, alert.merchant_id, alert.any_vintage) for wine_id in watched[alert.pk].ids}
    return wanted


def _find_interval(wanted: Collection[WantedWine]) -> CheckInterval:
    """Makes 1 query."""
    found = {CheckInterval(name) for name in find_intervals(wanted)}
    if len(found) > 1:
        found.discard(CheckInterval.NEVER)
    if len(found) > 1:
        return CheckInterval.MIXED if CheckInterval.CONTINUOUS in found else CheckInterval.DAILY
    return found.pop() if found else CheckInterval.CONTINUOUS


def find_outlook(user_id: int | None, *, alert_id: int | None = None) -> EmailOutlook:
    """Returns whether, how and when a person hears of their alerts, or of one of them: 1 query, and 1 if news is held.

    It asks the conditions by which the senders select people. A visitor has the default.
    """
    if user_id is None:
        return EmailOutlook(EmailRoute.IMMEDIATE)
    now = timezone.now()
    person = get_user_model().objects.filter(pk=user_id)
    alerts = Alert.objects.filter(is_on(now), user=user_id)
    if alert_id is not None:
        alerts = alerts.filter(pk=alert_id)

    routes = [When(Exists(person.filter(has_route(route))), then=Value(route.value)) for route in EmailRoute]
    matches = AlertMatch.objects.filter(alert__in=alerts)
    holds = [_select_first_hold(rows, now) for rows in (alerts, matches)]
    outlook = person.values_list(Case(*routes), Least(*holds), Exists(select_outages()))
    route, held_until, is_delayed = outlook.using(router.db_for_read(Alert)).get()  # a replica, like the alerts
    held_wine = _name_held_wine(alerts, matches, held_until) if held_until else ""
    return EmailOutlook(EmailRoute(route), held_until, is_delayed, held_wine)


def _name_held_wine(alerts: QuerySet[Alert], matches: QuerySet[AlertMatch], held_until: datetime) -> str:
    of_alerts, of_matches = (rows.filter(recheck_at=held_until).values("wine") for rows in (alerts, matches))
    wine = Wine.objects.filter(pk__in=of_alerts.order_by().union(of_matches.order_by())).first()
    return wine.display_name if wine else ""


def _select_first_hold(memories: QuerySet[Any], now: datetime) -> Subquery:
    return Subquery(memories.filter(recheck_at__gt=now).order_by("recheck_at").values("recheck_at")[:1])


def describe_promise(outlook: EmailOutlook, interval: CheckInterval) -> str:
    """Describes how often we check an active alert, and when its emails arrive."""
    checks = labels.CHECKS[interval]
    if interval is CheckInterval.NEVER:
        return checks
    if exception := describe_exception(outlook):
        return f"{exception} {checks}"
    return labels.PROMISES[interval].format(minutes=int(settings.ALERT_PROMISE.total_seconds() // 60))


def describe_exception(outlook: EmailOutlook) -> str:
    """Says why an active alert's next email does not follow its price at once, or returns ""."""
    hold = labels.on_hold(outlook.held_until, outlook.held_wine) if outlook.held_until else ""
    if not settings.EMAIL_URL:
        how = labels.NO_EMAIL_SERVER
    elif outlook.is_emailed and outlook.is_delayed:
        how = labels.EMAILS_DELAYED
    elif outlook.route is not EmailRoute.IMMEDIATE:
        how = labels.PROMISES_OF_ROUTES[outlook.route]
    elif hold:
        return f"{labels.ALERT_ACTIVE}{hold} {labels.EMAILED_AFTER_HOLD}"
    else:
        return ""
    return f"{how} {hold}".strip()


def email_outlook(request: HttpRequest) -> dict[str, Callable[[], object]]:
    """Adds `outlook` to every template, and `notify`, as in “We’ll email you”. Makes 1 query if one is used."""

    @cache
    def outlook() -> EmailOutlook:
        return find_outlook(request.user.pk)

    return {"outlook": outlook, "notify": lambda: outlook().verb}


def confirm_creation(alert: Alert, *, confirmed: bool) -> str:
    """Returns the message for a new alert. The minute would contradict a daily check on the same page."""
    if not confirmed:
        return labels.CREATED_UNCONFIRMED
    if interval_of_alert(alert) is CheckInterval.CONTINUOUS:
        return labels.CREATED_WITH_CHECK.format(period=labels.first_check())
    return labels.CREATED
