"""Converts a person's alerts to another currency.

They keep what they remember, which is stored as the shops stated it. News that waits gets the new currency when its
price is checked before it is sent (deliver/price_check.py).
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from typing import NamedTuple

from django.db import transaction

from alerts import edits, services
from alerts.cover.twins import with_twins
from alerts.models import Alert
from jobs.lib.database import run
from jobs.messages import dumps

CONVERTED_COLUMNS = ("currency", "target", "price_when_created", "last_notified_price", "search")
# `bulk_update` takes seconds for some thousand alerts, while their wines are locked.
SAVE = """
UPDATE alerts_alert alert SET currency = converted.currency, target = converted.target, search = converted.search,
    price_when_created = converted.price_when_created, last_notified_price = converted.last_notified_price,
    edit_count = alert.edit_count + 1
FROM jsonb_populate_recordset(NULL::alerts_alert, %s::jsonb) converted WHERE alert.id = converted.id
"""


class ConvertedAlerts(NamedTuple):
    converted_count: int
    left_count: int


@transaction.atomic
def convert_alerts(*, user_id: int, currency: str, alert_id: int | None = None) -> ConvertedAlerts:
    """Converts all alerts of a person, or one with its twins, at the latest rate. A second call changes nothing.

    Leaves an alert that would repeat another.
    """
    own = Alert.live.filter(user_id=user_id)
    chosen = own if alert_id is None else own.filter(pk__in=with_twins(user_id, [alert_id]))
    alerts = services.lock_alerts(chosen.exclude(currency=currency))
    existing = {_identify(alert) for alert in own.filter(currency=currency)}

    before, after = [], []
    for alert in alerts:
        converted = _convert(alert, currency)
        if _identify(converted) not in existing:
            existing.add(_identify(converted))
            before.append(alert)
            after.append(converted)

    edits.keep_currency_of_history(before)
    _save(after)
    services.check_again([alert for alert in after if _needs_check(alert)])
    return ConvertedAlerts(len(after), len(alerts) - len(after))


def _needs_check(alert: Alert) -> bool:
    """Returns whether an offer may be news now: one that an exchange rate alone had brought to the alert's price."""
    is_told = alert.state == Alert.State.FIRED and not alert.has_matches
    return alert.state != Alert.State.PAUSED and not is_told


def _convert(alert: Alert, currency: str) -> Alert:
    """Returns a copy with all its amounts in this currency."""
    converted = copy(alert)
    converted.currency = currency
    converted.target = edits.convert_amount(alert.target, alert, currency)
    converted.price_when_created = edits.convert_amount(alert.price_when_created, alert, currency)
    converted.last_notified_price = edits.convert_amount(alert.last_notified_price, alert, currency)
    if alert.search and (low := alert.saved_search.low):
        converted.search = {**alert.search, "low": f"{edits.convert_amount(low, alert, currency):f}"}
    return converted


def _identify(alert: Alert) -> tuple[object, ...]:
    """Returns what two alerts have in common if they are duplicates."""
    condition = [alert.serializable_value(name) for name in services.CONDITION]
    return *condition, alert.wine_id, repr(alert.saved_search), alert.any_vintage, tuple(alert.similar_wine_ids or ())


def _save(alerts: Sequence[Alert]) -> None:
    rows = []
    for alert in alerts:
        rows.append({name: getattr(alert, name) for name in ("id", *CONVERTED_COLUMNS)})
    run(SAVE, [dumps(rows)], keep_plan=False)
