"""Keeps the alerts of a pasted bottle as their owner meant them, when its prices turn out to have been misread."""

from __future__ import annotations

from django.db.models import F

from alerts import services
from alerts.cover.twins import with_twins
from alerts.models import Alert


def correct_page_alerts(*, user_id: int, source_id: str, target_id: str, factor: int) -> None:
    """Moves the alerts to the corrected wine, and multiplies the amounts that they have from the wrong prices.

    So the right price is no news, and a drop from it is.
    """
    alerts = Alert.objects.filter(wine=source_id)
    locked = list(alerts.select_for_update(no_key=True).order_by("pk"))
    by_percentage = with_twins(user_id, [alert.pk for alert in locked if alert.kind == Alert.Kind.PERCENT])
    Alert.objects.filter(pk__in=by_percentage).update(target=F("target") * factor)
    alerts.update(
        wine=target_id,
        last_notified_price=F("last_notified_price") * factor,
        highest_price=F("highest_price") * factor,
        known_offer_id="",
    )
    # The check of a pending alert is queued under the wine that it had.
    services.check_again(list(Alert.live.filter(wine=target_id, state=Alert.State.PENDING)))
