"""Creates an alert for each row of an imported wish list: for its wine if we know it, and else for its name.

An undo finds these alerts by their time, which is that of the import.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from datetime import datetime

from django.conf import settings
from django.contrib.auth.base_user import AbstractBaseUser

from alerts import labels
from alerts.cover.twins import find_twins
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRefusedError, AlertRequest, apply_delete, apply_to_alerts, create_alert
from alerts.wishes import Wish
from pricing.models import Wine
from pricing.names.bottle_sizes import BOTTLE_ML, format_volume
from pricing.names.display_names import with_producer
from pricing.text import one_line
from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.importing.plan import Plan
from winecellar.cellars.matching.candidates import read_label


def create_alerts(*, user: AbstractBaseUser, plan: Plan, currency: str, now: datetime) -> dict[str, int]:
    """Returns the number of wishes by the reason why they were refused; "" for those that got an alert.

    `currency` is that of prices for which the file names none.
    """
    wishes, limit = plan.parsed.wishes, settings.ALERTS_PER_USER
    results = Counter({labels.TOO_MANY_ALERTS.format(limit=limit): len(wishes[limit:])})
    wines = _find_wines(plan)
    for wish in wishes[:limit]:
        wine = wines.get(wish)
        request = _request_for_wine(wish) if wine else _request_for_name(wish)
        kind = Alert.Kind.THRESHOLD if wish.paid else Alert.Kind.ANY
        request = replace(request, kind=kind, target=wish.paid, currency=wish.paid_currency or currency)
        try:
            create_alert(user=user, wine=wine, alert_request=request, now=now)
        except AlertRefusedError as error:
            results[str(error)] += 1
        else:
            results[""] += 1
    return dict(+results)


def delete_alerts(*, user_id: int, imported_at: datetime, now: datetime) -> int:
    """Undoes `create_alerts`, except for alerts that their owner has changed since. Returns their number.

    An alert that has got a twin counts as changed, since its owner has asked for the same on a pasted page.
    """
    created = Alert.live.filter(user=user_id, created_at=imported_at)
    unedited = created.filter(edit_count=0, name="", expires_at=None)
    unchanged = unedited.filter(snoozed_until=None, snoozed_until_rise=False).exclude(state=Alert.State.PAUSED)
    twin_ids = [twins.for_all_shops.pk for twins in find_twins(user_id)]
    ids = unchanged.exclude(pk__in=twin_ids).values_list("pk", flat=True)
    apply_to_alerts(user_id=user_id, ids=ids, action=apply_delete, now=now)
    return created.count()


def _find_wines(plan: Plan) -> dict[BottleDetails, Wine]:
    """Leaves out a wine that is retired, or that we only know in another size."""
    wine_ids = {wish: match.wine_id for wish in plan.parsed.wishes if (match := plan.find_match(wish))}
    wines = Wine.objects.filter(retired_at=None).in_bulk(set(wine_ids.values()))
    found = {wish: wines[wine_id] for wish, wine_id in wine_ids.items() if wine_id in wines}
    return {wish: wine for wish, wine in found.items() if wine.size_ml == wish.size_ml}


def _request_for_wine(wish: BottleDetails) -> AlertRequest:
    return AlertRequest(any_vintage=not (wish.vintage or wish.non_vintage))


def _request_for_name(row: BottleDetails) -> AlertRequest:
    words = [with_producer(row.name, row.producer)]
    wish = Wish.read(row.name, producer=row.producer, category=read_label(row).category)
    if row.vintage:
        words.append(str(row.vintage))
    if row.vintage or row.non_vintage:
        wish = replace(wish, vintage=row.vintage, non_vintage=row.non_vintage)
    if row.paid or row.size_ml != BOTTLE_ML:  # a half bottle does not meet the price for a whole one
        words.append(format_volume(row.size_ml))
        wish = replace(wish, size_ml=row.size_ml)
    return AlertRequest(search=SavedSearch.for_wish(one_line(" ".join(words)), wish))
