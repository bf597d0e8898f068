"""Emails people whose alerts have heard from none of their shops for a week: a daily job.

Guarantee: a run sends a person at most one email, and an alert is in another only after one of its shops was heard.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db.models import Q, QuerySet
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from alerts import labels
from alerts.cover.reach import Reach, find_reach
from alerts.cover.twins import find_twins, with_twins
from alerts.deliver.email.found_wines import describe_alert
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.eligibility import gets_alert_emails, with_owner
from alerts.models import HAS_SIMILAR_WINES, Alert
from jobs.downtime.running_time import read_downtimes
from jobs.incidents.rules import Downtimes
from jobs.scheduler.job import Run
from pricing.models import AnyOffer, FollowedBottle, Listing, Wine
from pricing.regions.formats import written_for
from pricing.stockists import Stockist, list_all_stockists
from pricing.times import WEEK
from winecellar.accounts import services as accounts
from winecellar.accounts.emails import ComposedEmail

ALERTS_AT_ONCE = 500
FIRST_LOOK = 20  # wines of a search: nearly always, one of them has a shop that we can read
ALERTS_SHOWN = 30


def notify_of_silence(run: Run) -> None:
    now, downtimes = timezone.now(), read_downtimes()
    out = [stockist for stockist in list_all_stockists() if stockist.is_out_for(WEEK, downtimes, now=now)]
    if not out:
        return
    candidates = _select_active(now).filter(_may_depend_on(out)).order_by("pk")
    user_ids: set[int] = set()
    last_id = 0
    while alerts := list(candidates.filter(pk__gt=last_id)[:ALERTS_AT_ONCE]):
        reaches = find_reach(alerts, (), limit=FIRST_LOOK)
        user_ids |= {alert.user_id for alert in alerts if _may_be_due(alert, reaches[alert.pk], downtimes, now)}
        last_id = alerts[-1].pk
    for done, user_id in enumerate(sorted(user_ids), start=1):
        if due := _find_due(user_id, downtimes, now):
            with run.fenced():
                _notify(user_id, due, now)
        run.progress(done)


def _select_active(now: datetime) -> QuerySet[Alert]:
    alerts = Alert.live.filter(gets_alert_emails("user"), wine__retired_at=None).exclude(state=Alert.State.PAUSED)
    return alerts.exclude(expires_at__lte=now).exclude(snoozed_until__gt=now)


def _may_depend_on(stockists: Collection[Stockist]) -> Q:
    """Leaves out the alerts for one bottle that none of these shops has."""
    merchant_ids = {stockist.merchant_id for stockist in stockists}
    has_several_wines = Q(wine=None) | ~Q(vintage_name="") | HAS_SIMILAR_WINES
    is_listed = Q(wine__in=Listing.objects.filter(merchant__in=merchant_ids).values("wine"))
    is_offered = Q(wine__in=AnyOffer.objects.filter(merchant__in=merchant_ids).values("wine"))
    return has_several_wines | is_listed | is_offered | Q(wine__visibility=Wine.Visibility.PRIVATE)


def _may_be_due(alert: Alert, reach: Reach, downtimes: Downtimes, now: datetime) -> bool:
    """Returns whether all of an alert's shops are out, and its owner does not know. Certain unless `reach.has_more`."""
    if reach.is_empty or not all(stockist.is_out_for(WEEK, downtimes, now=now) for stockist in reach.stockists):
        return False
    emailed_at, heard_at = alert.silence_emailed_at, reach.heard_at
    return reach.has_more or emailed_at is None or (heard_at is not None and heard_at > emailed_at)


def _find_due(user_id: int, downtimes: Downtimes, now: datetime) -> dict[Alert, Reach]:
    """Returns a person's alerts for the email. Leaves out those whose pasted bottles were reported as missing."""
    twins = find_twins(user_id)
    own = _select_active(now).filter(user=user_id).exclude(pk__in=[pair.for_page.pk for pair in twins])
    alerts = list(with_owner(own.select_related("wine"), "user").order_by("pk"))
    for limit in (FIRST_LOOK, None):
        reaches = find_reach(alerts, twins, limit=limit)
        alerts = [alert for alert in alerts if _may_be_due(alert, reaches[alert.pk], downtimes, now)]
    reported = FollowedBottle.objects.filter(user=user_id).exclude(missing_emailed_at=None)
    reported_pages = set(reported.values_list("source", flat=True))
    return {
        alert: reaches[alert.pk]
        for alert in alerts
        if any(stockist.page_id not in reported_pages for stockist in reaches[alert.pk].stockists)
    }


def _notify(user_id: int, due: Mapping[Alert, Reach], now: datetime) -> None:
    """The email takes the place of those about the missing bottles of its pasted pages."""
    if not get_user_model().objects.select_for_update(no_key=True).filter(pk=user_id).values_list("pk"):
        return  # erased meanwhile
    page_ids = {stockist.page_id for reach in due.values() for stockist in reach.stockists if stockist.page_id}
    bottles = FollowedBottle.objects.filter(user=user_id, source__in=page_ids).select_for_update(skip_locked=True)
    FollowedBottle.objects.filter(pk__in=bottles).update(missing_emailed_at=now)
    alerts = Alert.objects.filter(pk__in=with_twins(user_id, [alert.pk for alert in due]))
    locked = list(alerts.select_for_update(no_key=True).order_by("pk").values_list("pk", flat=True))
    Alert.objects.filter(pk__in=locked).update(silence_emailed_at=now)
    user = next(iter(due)).user
    with written_for(user.format_region), timezone.override(user.time_zone or None):
        accounts.queue_email(to=user.email, user=user, email=_compose(due), now=now)


def _compose(due: Mapping[Alert, Reach]) -> ComposedEmail:
    alerts = list(due)
    subject = labels.silence_subject(len(alerts))
    context = {
        "heading": subject,
        "troubles": sorted({trouble for reach in due.values() for trouble in reach.troubles}),
        "alerts": [describe_alert(alert) for alert in alerts[:ALERTS_SHOWN]],
        "more": len(alerts[ALERTS_SHOWN:]),
        "alerts_url": settings.SITE_URL + reverse("alerts"),
        "stop_all_url": unsubscribe_url(request_for(Scope.ALERTS, alerts[0].user)),
    }
    return ComposedEmail(
        subject=subject,
        text=render_to_string("alerts/email/silence.txt", context),
        html=render_to_string("alerts/email/silence.html", context),
        lifetime=WEEK,
    )
