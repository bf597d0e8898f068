"""Creates the alert for a household's wine: for any vintage if shops list it, and else a wish for it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from django.contrib.auth.base_user import AbstractBaseUser

from alerts.cover.wines import own_alerts_covering
from alerts.labels import one_line
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest, DuplicateAlertError, create_alert
from alerts.wishes import Wish
from pricing.names.display_names import with_producer
from pricing.names.titles import clean_title
from pricing.selectors import ListedWine
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.my_wines.cellar_names import MyWine


def find_alert(*, user_id: int, wine: MyWine) -> Alert | None:
    """Returns the user's alert that watches any vintage of the wine, or else that for its name.

    An alert for its name still counts after a shop has listed the wine.
    """
    covering = own_alerts_covering(user_id, wine.listed) if wine.listed else []
    for_any_vintage = next((alert for alert in covering if alert.any_vintage), None)
    for_name = Alert.live.filter(user=user_id, search=search_for(wine.label).to_json()).order_by("pk")
    return for_any_vintage or for_name.first()


def create_wine_alert(
    *, user: AbstractBaseUser, wine: MyWine, prices: Sequence[ListedWine], currency: str, now: datetime
) -> Alert:
    """Creates an alert for arrivals and price drops. `prices` are those of `list_shop_prices`.

    Raises AlertRefusedError, and DuplicateAlertError if the user has one.
    """
    if existing := find_alert(user_id=user.pk, wine=wine):
        raise DuplicateAlertError(existing)
    if not prices:
        for_search = AlertRequest(Alert.Kind.ANY, currency=currency, search=search_for(wine.label))
        return create_alert(user=user, wine=None, alert_request=for_search, now=now)
    for_wine = AlertRequest(Alert.Kind.ANY, currency=currency, any_vintage=True)
    return create_alert(user=user, wine=prices[0].wine, alert_request=for_wine, now=now)


def search_for(label: BottleLabel) -> SavedSearch:
    """Returns a wish for any vintage. Leaves out a vintage that was typed into the name."""
    title = with_producer(label.name, label.producer)
    title = one_line(clean_title(title, has_vintage=True, size_ml=label.size_ml) or title)
    wish = Wish.read(label.name, producer=label.producer, category=label.category)
    return SavedSearch.for_wish(title, replace(wish, vintage=None, non_vintage=label.non_vintage))
