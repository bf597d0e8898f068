"""Creates the weekly digests (the job `weekly-digest`) and daily summaries of alerts (the job `daily-summaries`).

Guarantees one digest for each person and week, saved together with the command that sends it. Works through people in
chunks, each with a fixed number of queries and a bounded number of alerts and wines, and continues an interrupted run
after the last saved chunk.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime, time
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo

from django.conf import settings
from django.contrib.auth import get_user_model
from django.db.models import Max, Q, QuerySet
from django.utils import timezone

from alerts.cover.offers import AlertOffers
from alerts.deliver.digest import content
from alerts.deliver.digest.news import WeeksNews, find_own_news
from alerts.deliver.digest.parts import find_wanted_parts
from alerts.deliver.digest.refresh import COLLECTED, FiredAlerts, find_alerts_drops, find_close, load_fired_alerts
from alerts.deliver.digest.surplus import Fenced, is_earlier_surplus, is_fresh_surplus, settle_surplus
from alerts.eligibility import (
    EmailRoute,
    gets_alert_emails,
    gets_monday_email,
    has_route,
    is_on,
    is_unexpired,
)
from alerts.events import SEND_DIGEST_EMAIL
from alerts.models import Alert, Digest, DigestWeek, Notification
from jobs.messages import NewMessage
from jobs.models import JobRun
from jobs.outbox import publish
from jobs.scheduler.job import Run
from jobs.slots import SlotOutcome
from pricing.times import WEEK

SUMMARY_HOUR = 8
ROWS_AT_ONCE = 2_500  # each of a chunk's alerts, notifications and wines in the news; one takes over 10 kB with offers
CellarValue = tuple[str, Decimal, Decimal | None]  # currency, value, and value a week ago
LoadCellarValues = Callable[..., Mapping[int, CellarValue]]  # takes user ids and `on`, a day
LoadDrinkReminders = Callable[[Sequence[int]], Mapping[int, content.DrinkReminder]]  # takes user ids


def run(run: Run, *, cellar_values: LoadCellarValues, drinks: LoadDrinkReminders) -> None:
    """Creates the digests of the week that ends with the run's slot."""
    make_digests(
        slot=run.scheduled_for,
        fenced=run.fenced,
        progress=run.progress,
        cellar_values=cellar_values,
        drinks=drinks,
        now=timezone.now(),
    )


def make_digests(
    *,
    slot: datetime,
    fenced: Fenced,
    progress: Callable[..., object],
    cellar_values: LoadCellarValues,
    now: datetime,
    drinks: LoadDrinkReminders = lambda _: {},
) -> int:
    """Continues the slot's week until nobody is left. Returns the number of new digests."""
    monday = slot.date()
    people = get_user_model().objects.order_by("pk")
    with fenced():
        week, _ = DigestWeek.objects.get_or_create(monday=monday)
    readers = people.filter(gets_monday_email(), gets_alert_emails(), pk__gt=week.done_to)
    settle_surplus(_select_notifications(slot).filter(alert__user__in=readers), fenced)
    done, total, created = people.filter(pk__lte=week.done_to).count(), people.count(), 0
    while True:
        with fenced():
            # Locks the week, so that two runs take turns even if both believe that they hold the job's lock.
            week = DigestWeek.objects.select_for_update(no_key=True).get(pk=monday)
            chunk = list(people.filter(pk__gt=week.done_to).values_list("pk", flat=True)[: settings.DIGEST_CHUNK])
            if not chunk:
                return created
            chunk = _shorten(chunk, _select_alerts(now), owner="user")
            chunk = _shorten(chunk, _select_notifications(slot), owner="alert__user")
            users = list(people.filter(gets_monday_email(), pk__in=chunk).values_list("pk", flat=True))
            own_news = find_own_news(users, max_wines=ROWS_AT_ONCE, slot=slot)
            if len(own_news) < len(users):
                users = list(own_news)
                chunk = [pk for pk in chunk if pk <= users[-1]]
            created += _create_digests(
                users,
                monday=monday,
                slot=slot,
                cellar_values=cellar_values,
                drinks=drinks(users),
                news=WeeksNews(own_news, slot=slot),
                now=now,
            )
            DigestWeek.objects.filter(pk=monday).update(done_to=chunk[-1])
        done += len(chunk)
        progress(done, max(total, done), digests=created)


def _select_alerts(now: datetime) -> QuerySet[Alert]:
    return Alert.objects.filter(is_on(now)).exclude(wine=None)


def _select_notifications(slot: datetime) -> QuerySet[Notification]:
    """Selects the news for the weekly emails. What waits for a daily summary comes at that summary's own hour."""
    reported = Notification.objects.filter(report_after=None, created_at__lt=slot)
    reported = reported.exclude(state=COLLECTED, alert__user__email_preference__frequency=EmailRoute.DAILY.value)
    return reported.filter(Q(created_at__gte=slot - WEEK) | Q(state=COLLECTED))


def _shorten(user_ids: list[int], rows: QuerySet[Any], *, owner: str) -> list[int]:
    """Returns the first of these ascending ids that own at most ROWS_AT_ONCE of the rows together, and at least one."""
    owners = rows.filter(**{f"{owner}__in": user_ids}).order_by(f"{owner}_id").values_list(owner, flat=True)
    first_too_many = owners[ROWS_AT_ONCE : ROWS_AT_ONCE + 1].first()
    if first_too_many is None:
        return user_ids
    return [pk for pk in user_ids if pk < first_too_many] or user_ids[:1]


def _create_digests(
    user_ids: list[int],
    *,
    monday: date,
    slot: datetime,
    cellar_values: LoadCellarValues,
    drinks: Mapping[int, content.DrinkReminder],
    news: WeeksNews,
    now: datetime,
) -> int:
    alerts: dict[int, list[Alert]] = defaultdict(list)
    for alert in _select_alerts(now).filter(user__in=user_ids).select_related("wine").order_by("user_id", "pk"):
        alerts[alert.user_id].append(alert)
    every_alert = [alert for of_user in alerts.values() for alert in of_user]
    offers = AlertOffers(every_alert)
    first_of_wine = {(alert.user_id, alert.wine_id): alert for alert in reversed(every_alert)}
    drops = find_alerts_drops(first_of_wine.values(), offers, since=slot - WEEK, now=slot)
    # The last news of an expired alert comes in one summary, also if a daily one has only counted it.
    is_over = is_earlier_surplus(now) & ~is_unexpired(now, "alert")
    parts = find_wanted_parts(user_ids)
    with_alerts = [pk for pk in user_ids if parts[pk].has_alerts]
    notifications = _select_notifications(slot).filter(alert__user__in=with_alerts).exclude(is_over)
    fired, values = load_fired_alerts(notifications, now=now), cellar_values(user_ids, on=monday)
    weeks = {
        pk: _make_content(alerts[pk], offers, drops, fired.get(pk, FiredAlerts()), values.get(pk), drinks.get(pk))
        for pk in user_ids
    }
    weeks = {pk: parts[pk].limit(news.add_to(week, pk)) for pk, week in weeks.items()}
    digests = Digest.objects.bulk_create(
        Digest(user_id=user_id, monday=monday, facts=content.to_json(week), created_at=now)
        for user_id, week in weeks.items()
        if week.is_news
    )
    _publish_commands(digests)
    return len(digests)


def run_daily(run: Run) -> None:
    """Creates the summaries of people who get them daily, at the first run from 8 AM of their day. Runs each hour.

    Their own time zones decide which day it is. People who have changed to immediate emails get a last summary, if
    news was still waiting for one.
    """
    with_news = get_user_model().objects.filter(pk__in=_select_waiting(timezone.now()).values("alert__user"))
    daily = with_news.filter(has_route(EmailRoute.DAILY) | has_route(EmailRoute.IMMEDIATE))
    completed = JobRun.objects.filter(job=run.job, outcome=SlotOutcome.RAN, scheduled_for__lt=run.scheduled_for)
    previous_slot = completed.aggregate(last=Max("scheduled_for"))["last"]
    zones: dict[date, list[str]] = defaultdict(list)
    for zone in daily.order_by("time_zone").values_list("time_zone", flat=True).distinct():
        local = run.scheduled_for.astimezone(ZoneInfo(zone or "UTC"))
        due_at = datetime.combine(local.date(), time(SUMMARY_HOUR), local.tzinfo)
        # Alerts that fire after the first run wait for the next morning, also if there was nothing to send today.
        if due_at <= local and (previous_slot is None or previous_slot < due_at):
            zones[local.date()].append(zone)
    created = 0
    for day, due in zones.items():
        people = daily.filter(time_zone__in=due).order_by("pk")
        without_summary = people.exclude(pk__in=_select_readers_of(day))
        settle_surplus(Notification.objects.filter(alert__user__in=without_summary), run.fenced)
        left = list(people.values_list("pk", flat=True))
        while left:
            chunk = _shorten(
                left[: settings.DIGEST_CHUNK], Notification.objects.filter(state=COLLECTED), owner="alert__user"
            )
            with run.fenced():
                created += create_summaries(chunk, day=day, now=timezone.now())
            left = left[len(chunk) :]
            run.progress(created, summaries=created)


def create_summaries(user_ids: list[int], *, day: date, now: datetime) -> int:
    """Creates a summary for each of these people with alerts that wait for one. Returns their number."""
    known = _select_readers_of(day).filter(user__in=user_ids)
    waiting = _select_waiting(now).filter(alert__user__in=set(user_ids) - set(known))
    digests = Digest.objects.bulk_create(
        Digest(user_id=pk, monday=day, days=1, facts=content.to_json(fired.add_to(content.Week())), created_at=now)
        for pk, fired in load_fired_alerts(waiting, now=now).items()
    )
    _publish_commands(digests)
    return len(digests)


def _select_readers_of(day: date) -> QuerySet[Digest, int]:
    """Selects the IDs of the people who have this day's summary."""
    return Digest.objects.filter(monday=day, days=1).values_list("user_id", flat=True)


def _select_waiting(now: datetime) -> QuerySet[Notification]:
    """Selects the notifications for the next daily summaries. An index has them, apart from all older ones."""
    return Notification.objects.filter(Q(state=COLLECTED) | is_fresh_surplus(now))


def _publish_commands(digests: Sequence[Digest]) -> None:
    publish([NewMessage(SEND_DIGEST_EMAIL, f"digest:{digest.pk}", {"digest_id": digest.pk}) for digest in digests])


def _make_content(
    alerts: list[Alert],
    offers: AlertOffers,
    drops_by_alert: Mapping[int, content.DigestDrop],
    fired: FiredAlerts,
    value: CellarValue | None,
    drink: content.DrinkReminder | None,
) -> content.Week:
    drops = [drops_by_alert.get(alert.pk) for alert in reversed(alerts)]
    close = [find_close(alert, offers) for alert in alerts]
    week = content.select_content(
        drops={drop.wine_id: drop for drop in drops if drop}.values(),
        close=[each for each in close if each],
        cellar=content.CellarChange(*value) if value else None,
        drink=drink,
        lines=settings.DIGEST_LINES,
    )
    return fired.add_to(week)
