"""Emails people whose alerts are silent: a daily job.

An alert is silent if it has heard from none of its shops for a week, or covers only products that we could not read.

Guarantee: a run sends a person at most one email, and an alert is in another only after one of its shops was heard.
"""

from __future__ import annotations

import random
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from typing import NamedTuple

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db.models import Exists, OuterRef, Q, QuerySet
from django.db.models.expressions import RawSQL
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from alerts import labels
from alerts.cover.reach import Reach, find_reach
from alerts.cover.twins import Twins, find_twins, with_twins
from alerts.cover.unread import unread_of_alert
from alerts.deliver.email.found_wines import describe_alert
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.eligibility import gets_alert_emails, with_owner
from alerts.models import HAS_SIMILAR_WINES, Alert
from jobs.downtime.running_time import read_downtimes
from jobs.incidents.rules import Downtimes
from jobs.scheduler.job import Run
from pricing.countries import delivery_country
from pricing.models import AnyOffer, FollowedBottle, Listing, UnreadDocument, Wine
from pricing.regions.formats import written_for
from pricing.search.unread import UnreadAtShop
from pricing.stockists import Stockist, list_all_stockists
from pricing.times import WEEK
from winecellar.accounts import services as accounts
from winecellar.accounts.emails import ComposedEmail

ALERTS_AT_ONCE = 500
FIRST_LOOK = 20  # wines of a search: nearly always, one of them has a shop that we can read
WINES_PER_PERSON = 500_000  # that a run reads after the first look. Further searches wait for another run
ALERTS_SHOWN = 30
NEVER = datetime.min.replace(tzinfo=UTC)
# The searches whose words are in an unread product, whatever its shop.
HAS_UNREAD_WORDS = """
SELECT alert_id FROM alerts_searchkey WHERE coalesce(wish_query, query) IN (
    SELECT query FROM (SELECT DISTINCT coalesce(wish_query, query) AS query FROM alerts_searchkey) search
    WHERE EXISTS (SELECT FROM pricing_unreaddocument WHERE words @@ search.query OFFSET 0)
)
"""


class Silence(NamedTuple):
    """Why an alert is silent: all shops of its `reach` are out, or it has none, and only `unread` products."""

    reach: Reach
    unread: Sequence[UnreadAtShop] = ()


def notify_of_silence(run: Run) -> None:
    now, downtimes = timezone.now(), read_downtimes()
    candidates = _select_candidates(downtimes, now).select_related("wine").order_by("pk")
    user_ids: set[int] = set()
    last_id = 0
    while alerts := list(with_owner(candidates, "user").filter(pk__gt=last_id)[:ALERTS_AT_ONCE]):
        user_ids |= {alert.user_id for alert in _take_first_look(alerts, (), downtimes, now)}
        last_id = alerts[-1].pk
    for done, user_id in enumerate(sorted(user_ids), start=1):
        if due := _find_due(user_id, downtimes, now):
            with run.fenced():
                _notify(user_id, due, now)
        run.progress(done)


def _select_candidates(downtimes: Downtimes, now: datetime) -> QuerySet[Alert]:
    may_be_silent = Q(pk__in=[])
    if out := [stockist for stockist in list_all_stockists() if stockist.is_out_for(WEEK, downtimes, now=now)]:
        may_be_silent |= _may_depend_on(out)
    if UnreadDocument.objects.exists():
        may_be_silent |= _may_cover_only_unread()
    return _select_active(now).filter(may_be_silent)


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


def _may_cover_only_unread() -> Q:
    """Leaves out the searches that find no such product, and the alerts for a bottle that surely have a shop."""
    has_words = Q(pk__in=RawSQL(HAS_UNREAD_WORDS, []))  # noqa: S611  (a constant)
    sold_everywhere = AnyOffer.objects.filter(wine=OuterRef("wine"), merchant__delivers_to=[])
    may_lack_shops = Q(wine__isnull=False) & (Q(merchant__isnull=False) | ~Q(Exists(sold_everywhere)))
    return Q(silence_emailed_at=None) & (has_words | may_lack_shops)


def _take_first_look(
    alerts: Collection[Alert], twins: Iterable[Twins], downtimes: Downtimes, now: datetime
) -> dict[Alert, Silence]:
    """Returns the alerts that seem silent. A search with more than FIRST_LOOK wines may prove not to be."""
    reaches = find_reach(alerts, twins, limit=FIRST_LOOK)
    suspected = {}
    for alert in alerts:
        if silence := _find_silence(alert, reaches[alert.pk], downtimes, now):
            suspected[alert] = silence
    return suspected


def _find_silence(alert: Alert, reach: Reach, downtimes: Downtimes, now: datetime) -> Silence | None:
    """Returns why an alert is silent, or None if it is not, or if its owner knows."""
    if not reach.is_empty:
        return Silence(reach) if _may_be_cut_off(alert, reach, downtimes, now) else None
    if alert.silence_emailed_at is not None:
        return None

    country = delivery_country(alert.user.country, alert.user.time_zone)
    unread = unread_of_alert(alert, country=country, now=now)
    return Silence(reach, unread) if unread else None


def _may_be_cut_off(alert: Alert, reach: Reach, downtimes: Downtimes, now: datetime) -> bool:
    """Returns whether all of an alert's shops are out, and its owner does not know. Certain unless `reach.has_more`."""
    if not all(stockist.is_out_for(WEEK, downtimes, now=now) for stockist in reach.stockists):
        return False
    emailed_at, heard_at = alert.silence_emailed_at, reach.heard_at
    return reach.has_more or emailed_at is None or (heard_at is not None and heard_at > emailed_at)


def _find_due(user_id: int, downtimes: Downtimes, now: datetime) -> dict[Alert, Silence]:
    """Returns a person's alerts for the email. Leaves out those whose pasted bottles were reported as missing."""
    twins = find_twins(user_id)
    own = _select_active(now).filter(user=user_id).exclude(pk__in=[pair.for_page.pk for pair in twins])
    alerts = list(with_owner(own.select_related("wine"), "user").order_by("pk"))
    suspected = _take_first_look(alerts, twins, downtimes, now)
    silent = _confirm(suspected, downtimes, now)

    reported = FollowedBottle.objects.filter(user=user_id).exclude(missing_emailed_at=None)
    reported_pages = set(reported.values_list("source", flat=True))
    return {
        alert: silence
        for alert, silence in silent.items()
        if silence.unread or any(stockist.page_id not in reported_pages for stockist in silence.reach.stockists)
    }


def _confirm(suspected: Mapping[Alert, Silence], downtimes: Downtimes, now: datetime) -> dict[Alert, Silence]:
    """Returns the alerts that are surely silent, in the same order. Reads all wines of one search at a time.

    Searches that an email has named come last, and the others in a random order, so that a later run gets to each.
    """
    confirmed = {alert: silence for alert, silence in suspected.items() if not silence.reach.has_more}
    in_doubt = [alert for alert in suspected if alert not in confirmed]
    random.shuffle(in_doubt)
    in_doubt.sort(key=lambda alert: alert.silence_emailed_at or NEVER)

    wines_read = 0
    for alert in in_doubt:
        reach = find_reach([alert], (), limit=None)[alert.pk]
        if silence := _find_silence(alert, reach, downtimes, now):
            confirmed[alert] = silence
        wines_read += reach.known
        if wines_read >= WINES_PER_PERSON:
            break

    return {alert: confirmed[alert] for alert in suspected if alert in confirmed}


def _notify(user_id: int, due: Mapping[Alert, Silence], now: datetime) -> None:
    """Queues one email about the user's silent alerts, and records that on the alerts.

    It replaces the emails about the missing bottles of these alerts' pasted pages.
    """
    if not get_user_model().objects.select_for_update(no_key=True).filter(pk=user_id).values_list("pk"):
        return  # erased meanwhile
    page_ids = {stockist.page_id for each in due.values() for stockist in each.reach.stockists if stockist.page_id}
    bottles = FollowedBottle.objects.filter(user=user_id, source__in=page_ids).select_for_update(skip_locked=True)
    FollowedBottle.objects.filter(pk__in=bottles).update(missing_emailed_at=now)
    alerts = Alert.objects.filter(pk__in=with_twins(user_id, [alert.pk for alert in due]))
    locked = list(alerts.select_for_update(no_key=True).order_by("pk").values_list("pk", flat=True))
    Alert.objects.filter(pk__in=locked).update(silence_emailed_at=now)
    user = next(iter(due)).user
    with written_for(user.format_region), timezone.override(user.time_zone or None):
        accounts.queue_email(to=user.email, user=user, email=_compose(due), now=now)


def _compose(due: Mapping[Alert, Silence]) -> ComposedEmail:
    alerts = list(due)
    subject = labels.silence_subject(len(alerts))
    cut_off = [alert for alert in alerts if not due[alert].unread]
    unread = [alert for alert in alerts if due[alert].unread]
    context = {
        "heading": subject,
        "troubles": sorted({trouble for each in due.values() for trouble in each.reach.troubles}),
        "cut_off": [describe_alert(alert) for alert in cut_off[:ALERTS_SHOWN]],
        "more_cut_off": len(cut_off[ALERTS_SHOWN:]),
        "unread": [(describe_alert(alert), due[alert].unread) for alert in unread[:ALERTS_SHOWN]],
        "more_unread": len(unread[ALERTS_SHOWN:]),
        "alerts_url": settings.SITE_URL + reverse("alerts"),
        "stop_all_url": unsubscribe_url(request_for(Scope.ALERTS, alerts[0].user)),
    }
    return ComposedEmail(
        subject=subject,
        text=render_to_string("alerts/email/silence.txt", context),
        html=render_to_string("alerts/email/silence.html", context),
        lifetime=WEEK,
    )
