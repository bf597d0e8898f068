"""Defines who gets emails and notifications, and which news they still want. Matching and every sender use it."""

from __future__ import annotations

from datetime import datetime
from typing import TypeVar

from django.contrib.auth import get_user_model
from django.db.models import F, Model, Q, QuerySet

Row = TypeVar("Row", bound=Model)
# The only columns of a person that workers may read (see database_roles.py).
EMAIL_COLUMNS = {"id", "email", "name", "is_active", "time_zone", "currency", "country", "region", "random_id"}

# has_confirmed_address() in SQL, for `alert`. Not joined (OFFSET 0): that might read everybody's address.
CONFIRMED_SQL = """EXISTS (
    SELECT FROM account_emailaddress address
    WHERE address.user_id = alert.user_id AND address."primary" AND address.verified OFFSET 0)"""


def _condition(prefix: str, **lookups: object) -> Q:
    """Builds a condition on a person or an alert. `prefix` leads there from the queryset's model, here and below."""
    return Q(**{f"{prefix}__{path}" if prefix else path: value for path, value in lookups.items()})


def has_confirmed_address(prefix: str = "") -> Q:
    """Selects people with a confirmed primary address. Each has at most one, so the join adds no rows."""
    return _condition(prefix, emailaddress__primary=True, emailaddress__verified=True)


def gets_alert_emails(prefix: str = "") -> Q:
    return _can_be_emailed(prefix) & _condition(prefix, email_preference__alerts_off_at__isnull=True)


def gets_summaries(prefix: str = "") -> Q:
    """Selects people who get their alerts in a daily or weekly summary, and not one by one."""
    return _condition(prefix, email_preference__frequency__in=["daily", "weekly"])


def gets_digests(prefix: str = "") -> Q:
    return _can_be_emailed(prefix) & _condition(prefix, email_preference__digest_off_at__isnull=True)


def _can_be_emailed(prefix: str) -> Q:
    """Selects active accounts whose address is confirmed and not suppressed."""
    address = F(f"{prefix}__email" if prefix else "email")
    is_suppressed = _condition(prefix, mail_suppression__lifted_at__isnull=True, mail_suppression__address=address)
    return has_confirmed_address(prefix) & _condition(prefix, is_active=True) & ~is_suppressed


def is_on(now: datetime, prefix: str = "") -> Q:
    """Selects alerts that are not paused, snoozed or deleted. Unsubscribing from an alert pauses it."""
    is_awake = _condition(prefix, snoozed_until__isnull=True) | _condition(prefix, snoozed_until__lte=now)
    is_awake &= _condition(prefix, snoozed_until_rise=False)
    return is_awake & _condition(prefix, deleted_at__isnull=True) & ~_condition(prefix, state="paused")


def is_still_wanted(now: datetime) -> Q:
    """Selects notifications whose alert is on, and which no edit has taken back. Every sender asks this."""
    return is_on(now, "alert") & Q(is_outdated=False)


def is_wanted_at_once(now: datetime) -> Q:
    """Selects notifications for an email, push or webhook. Only a summary still has the news of an alert's last day."""
    owner = has_confirmed_address("alert__user") & Q(alert__user__is_active=True)
    not_expired = Q(alert__expires_at__isnull=True) | Q(alert__expires_at__gt=now)
    return is_still_wanted(now) & owner & not_expired


def with_owner(rows: QuerySet[Row], path: str) -> QuerySet[Row]:
    """Loads the person at `path` too, with the columns that an email needs."""
    others = [field.name for field in get_user_model()._meta.concrete_fields if field.name not in EMAIL_COLUMNS]
    return rows.select_related(path).defer(*(f"{path}__{name}" for name in others))
