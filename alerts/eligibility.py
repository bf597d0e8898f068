"""Defines who gets emails and notifications, and which news they still want. Senders and pages use it."""

from __future__ import annotations

from datetime import datetime, timedelta
from enum import StrEnum, auto
from typing import TypeVar

from django.contrib.auth import get_user_model
from django.db.models import F, Model, Q, QuerySet

from alerts.constants import ONLY_COUNTED

Row = TypeVar("Row", bound=Model)
LAST_NEWS_WAITS = timedelta(days=8)  # after an alert has expired: until the next weekly summary, and a day to send it
# The only columns of a person that workers may read (see database_roles.py).
EMAIL_COLUMNS = {
    *("id", "email", "name", "is_active", "time_zone", "currency", "country", "region"),
    *("random_id", "address_changes"),
}

# has_confirmed_address() in SQL, for `alert`. Not joined (OFFSET 0): that might read everybody's address.
CONFIRMED_SQL = """EXISTS (
    SELECT FROM account_emailaddress address
    WHERE address.user_id = alert.user_id AND address."primary" AND address.verified OFFSET 0)"""


class EmailRoute(StrEnum):
    """How a person's alerts reach their mailbox. Everybody has exactly one route."""

    IMMEDIATE = auto()
    DAILY = auto()
    WEEKLY = auto()
    TURNED_OFF = auto()
    UNREACHABLE = auto()  # the address is suppressed or not confirmed, or the account is closed


EMAILING_ROUTES = (EmailRoute.IMMEDIATE, EmailRoute.DAILY, EmailRoute.WEEKLY)


def _condition(prefix: str, **lookups: object) -> Q:
    """Builds a condition on a person or an alert. `prefix` leads there from the queryset's model, here and below."""
    return Q(**{f"{prefix}__{path}" if prefix else path: value for path, value in lookups.items()})


def has_confirmed_address(prefix: str = "") -> Q:
    """Selects people with a confirmed primary address. Each has at most one, so the join adds no rows."""
    return _condition(prefix, emailaddress__primary=True, emailaddress__verified=True)


def has_route(route: EmailRoute, prefix: str = "") -> Q:
    """Selects the people whose alerts take this route. Senders select by it, and pages ask it (views/promises.py)."""
    match route:
        case EmailRoute.UNREACHABLE:
            return ~_can_be_emailed(prefix)
        case EmailRoute.TURNED_OFF:
            return _can_be_emailed(prefix) & _condition(prefix, email_preference__alerts_off_at__isnull=False)
        case EmailRoute.IMMEDIATE:
            return gets_alert_emails(prefix) & ~gets_summaries(prefix)
    return gets_alert_emails(prefix) & _condition(prefix, email_preference__frequency=route.value)


def gets_alert_emails(prefix: str = "") -> Q:
    """Selects the people with any of EMAILING_ROUTES."""
    return _can_be_emailed(prefix) & _condition(prefix, email_preference__alerts_off_at__isnull=True)


def gets_summaries(prefix: str = "") -> Q:
    """Selects people who get their alerts in a daily or weekly summary, and not one by one."""
    return _condition(prefix, email_preference__frequency__in=["daily", "weekly"])


def gets_digests(prefix: str = "") -> Q:
    return _can_be_emailed(prefix) & _condition(prefix, email_preference__digest_off_at__isnull=True)


def gets_monday_email(prefix: str = "") -> Q:
    """Selects people who get the weekly summary, their alerts of the week, or both in one email."""
    return gets_digests(prefix) | has_route(EmailRoute.WEEKLY, prefix)


def _can_be_emailed(prefix: str) -> Q:
    """Selects active accounts whose address is confirmed and not suppressed."""
    address = F(f"{prefix}__email" if prefix else "email")
    is_suppressed = _condition(prefix, mail_suppression__lifted_at__isnull=True, mail_suppression__address=address)
    return has_confirmed_address(prefix) & _condition(prefix, is_active=True) & ~is_suppressed


def is_on(now: datetime, prefix: str = "") -> Q:
    """Selects alerts that are not paused, snoozed, deleted or expired. Unsubscribing from an alert pauses it."""
    return _is_left_on(now, prefix) & is_unexpired(now, prefix)


def _is_left_on(now: datetime, prefix: str) -> Q:
    """Selects alerts that their owners have not paused, snoozed or deleted."""
    is_awake = _condition(prefix, snoozed_until__isnull=True) | _condition(prefix, snoozed_until__lte=now)
    is_awake &= _condition(prefix, snoozed_until_rise=False)
    return is_awake & _condition(prefix, deleted_at__isnull=True) & ~_condition(prefix, state="paused")


def is_unexpired(at: datetime, prefix: str = "") -> Q:
    """Selects alerts whose last day has not ended at this time."""
    return _condition(prefix, expires_at__isnull=True) | _condition(prefix, expires_at__gt=at)


def is_still_wanted(now: datetime) -> Q:
    """Selects notifications whose alert is on, and which no edit has taken back. Every sender asks this.

    News that was waiting for a summary when its alert expired is wanted too, for that summary.
    """
    is_last_news = _waits_for_summary() & is_unexpired(now - LAST_NEWS_WAITS, "alert")
    is_in_time = is_unexpired(now, "alert") | is_last_news
    return _is_left_on(now, "alert") & is_in_time & Q(is_outdated=False)


def _waits_for_summary() -> Q:
    will_be_collected = Q(state="queued") & gets_summaries("alert__user")
    return will_be_collected | Q(state="collected") | Q(unsent_reason=ONLY_COUNTED)


def is_wanted_at_once(now: datetime) -> Q:
    """Selects notifications for an email, push or webhook."""
    owner = has_confirmed_address("alert__user") & Q(alert__user__is_active=True)
    return is_on(now, "alert") & Q(is_outdated=False) & owner


def with_owner(rows: QuerySet[Row], path: str) -> QuerySet[Row]:
    """Loads the person at `path` too, with the columns that an email needs."""
    others = [field.name for field in get_user_model()._meta.concrete_fields if field.name not in EMAIL_COLUMNS]
    return rows.select_related(path).defer(*(f"{path}__{name}" for name in others))
