"""Converts a person's alerts to another currency. Each then begins anew, as after a new price (edits.py)."""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from typing import NamedTuple

from django.db import transaction
from django.db.models import F

from alerts import edits, services
from alerts.cover.twins import with_twins
from alerts.models import Alert, AlertMatch

ROWS_AT_ONCE = 500


class ConvertedAlerts(NamedTuple):
    converted_count: int
    left_count: int


@transaction.atomic
def convert_alerts(*, user_id: int, currency: str, alert_id: int | None = None) -> ConvertedAlerts:
    """Converts all alerts of a person, or one with its twins, at the latest rate. A second call changes nothing.

    Leaves an alert that would repeat another, or that would lose news.
    """
    own = Alert.live.filter(user_id=user_id)
    chosen = own if alert_id is None else own.filter(pk__in=with_twins(user_id, [alert_id]))
    alerts = services.lock_alerts(chosen.exclude(currency=currency))
    busy_ids = _find_with_fragile_news(alerts)
    existing = {_identify(alert) for alert in own.filter(currency=currency)}

    before, after = [], []
    for alert in alerts:
        converted = _convert(alert, currency)
        if alert.pk not in busy_ids and _identify(converted) not in existing:
            existing.add(_identify(converted))
            before.append(alert)
            after.append(converted)

    edits.keep_currency_of_history(before)
    edits.start_all_anew(before)
    _save(after, currency)
    services.check_again([alert for alert in after if alert.state != Alert.State.PAUSED])
    return ConvertedAlerts(len(after), len(alerts) - len(after))


def _find_with_fragile_news(alerts: Sequence[Alert]) -> set[int]:
    """Returns the alerts without a price whose news waits. With a price, the check finds such news again."""
    without_price = [alert for alert in alerts if alert.target is None]
    unsent = edits.select_unsent(without_price).values_list("alert", flat=True)
    held = AlertMatch.objects.filter(alert__in=without_price, recheck_at__isnull=False).values_list("alert", flat=True)
    return {*unsent, *held, *(alert.pk for alert in without_price if alert.recheck_at)}


def _convert(alert: Alert, currency: str) -> Alert:
    """Returns a copy with all its amounts in this currency."""
    converted = copy(alert)
    converted.currency = currency
    converted.target = edits.convert_amount(alert.target, alert, currency)
    converted.price_when_created = edits.convert_amount(alert.price_when_created, alert, currency)
    if alert.search and (low := alert.saved_search.low):
        converted.search = {**alert.search, "low": f"{edits.convert_amount(low, alert, currency):f}"}
    return converted


def _identify(alert: Alert) -> tuple[object, ...]:
    """Returns what two alerts have in common if they are duplicates."""
    condition = [alert.serializable_value(name) for name in services.CONDITION]
    return *condition, alert.wine_id, repr(alert.saved_search), alert.any_vintage, tuple(alert.similar_wine_ids or ())


def _save(alerts: Sequence[Alert], currency: str) -> None:
    rows = Alert.objects.filter(pk__in=[alert.pk for alert in alerts])
    rows.exclude(state=Alert.State.PAUSED).update(**services.PENDING)  # a met alert must have its memory
    rows.update(currency=currency, edit_count=F("edit_count") + 1, **services.NO_MEMORY)
    Alert.objects.bulk_update(alerts, ["target", "price_when_created"], batch_size=ROWS_AT_ONCE)
    Alert.objects.bulk_update([alert for alert in alerts if alert.is_search], ["search"])
