"""Makes the alert form of a wine's page, creates its alert, and finds the alerts that the reader already has.

An alert for a bottling that no shop lists is a wish for it. If any vintage will do, it watches a listed vintage.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from django.contrib.auth.base_user import AbstractBaseUser
from django.http import HttpRequest
from django.utils import timezone

from alerts import labels, services
from alerts.cover.twins import with_twins
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.services import AlertRequest
from alerts.views.forms import AlertForm, WineAlertForm
from alerts.views.selectors import AlertCard, list_alerts_on_wine
from alerts.views.widgets import YES
from pricing.models import Wine
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.selectors import WinePrices
from winecellar.cellars.my_wines.cellar_names import label_wine
from winecellar.cellars.my_wines.wine_alerts import search_for
from winecellar.cellars.wine_page.subject import WineSubject

FILLED_IN_BY = frozenset({"target", "kind", "currency"})  # an address with one of these parameters fills in the form


def is_filled_in(request: HttpRequest) -> bool:
    return request.method == "GET" and not FILLED_IN_BY.isdisjoint(request.GET)


def read_form(request: HttpRequest, prices: WinePrices | None, *, any_vintage: bool) -> WineAlertForm:
    """Reads the form that was sent, or that the address fills in. Without `prices`, it has only what a wish can do."""
    initial: dict[str, Any] = {"any_vintage": any_vintage or request.GET.get("any_vintage") == YES}
    if prices:
        initial["includes_untaxed"] = prices.shopper.includes_untaxed
    if is_filled_in(request):
        initial |= request.GET.dict()
    data = request.POST if request.method == "POST" else None
    today = timezone.localdate()
    if prices is None:
        return WineAlertForm(data, initial=initial, today=today)
    is_visitor = not request.user.is_authenticated
    return AlertForm(data, initial=initial, today=today, merchants=prices.merchant_names, visitor=is_visitor)


def create_alert(*, user: AbstractBaseUser, subject: WineSubject, wanted: AlertRequest, now: datetime) -> Alert:
    """Raises AlertRefusedError, or DuplicateAlertError."""
    wine = subject.listed
    if wine is None and wanted.any_vintage:
        other = _find_other_vintage(subject)
        # Those with a year may be another family than the one without, as in Champagne.
        wine = other if other and (other.vintage or not subject.opened.year) else None
    if wine is None:
        wish = _wish_for(subject.sought, any_vintage=wanted.any_vintage, has_price=wanted.target is not None)
        wanted = replace(wanted, search=wish, any_vintage=False)
    return services.create_alert(user=user, wine=wine, alert_request=wanted, now=now)


def list_alerts(*, user_id: int | None, subject: WineSubject, confirmed: bool, now: datetime) -> list[AlertCard]:
    """Returns the reader's alerts that watch the open bottling, or will once a shop lists it."""
    if subject.listed is None:
        return _list_waiting(user_id, subject, confirmed, now)
    cards = list_alerts_on_wine(user_id=user_id, wine=subject.listed, confirmed=confirmed, now=now)
    if subject.listed.is_private and not subject.opened.has_namesake:  # so other shops do not list it
        shown = {card.alert for card in cards}
        cards += [card for card in _list_waiting(user_id, subject, confirmed, now) if card.alert not in shown]
    return cards


def list_page_alerts(
    *, user_id: int | None, subject: WineSubject, shown: Sequence[AlertCard], confirmed: bool, now: datetime
) -> list[AlertCard]:
    """Returns the alerts for the reader's pages of other bottlings, unless they or their twins are `shown` already."""
    if user_id is None or not subject.watched:
        return []
    shown_ids = with_twins(user_id, (card.alert.pk for card in shown))
    alerts = Alert.live.filter(user=user_id, wine__in=subject.watched).exclude(pk__in=shown_ids)
    return [
        AlertCard(alert, alert.wine, labels.status(alert, confirmed=confirmed, now=now))
        for alert in alerts.select_related("wine", "merchant").order_by("pk")
    ]


def _list_waiting(user_id: int | None, subject: WineSubject, confirmed: bool, now: datetime) -> list[AlertCard]:
    cards = []
    if other := _find_other_vintage(subject):
        on_other = list_alerts_on_wine(user_id=user_id, wine=other, confirmed=confirmed, now=now)
        cards = [card for card in on_other if _is_for_any_vintage(card.alert)]
    searches = [
        _wish_for(subject.sought, any_vintage=any_vintage, has_price=has_price).to_json()
        for any_vintage in (True, False)
        for has_price in (True, False)
    ]
    wishes = Alert.live.filter(user=user_id, search__in=searches).exclude(pk__in=[card.alert.pk for card in cards])
    for wish in wishes.order_by("pk"):
        cards.append(AlertCard(wish, None, labels.status(wish, confirmed=confirmed, now=now)))
    # Only another bottling can have met them.
    return [replace(card, status=labels.ACTIVE) if card.status in labels.MET else card for card in cards]


def _is_for_any_vintage(alert: Alert) -> bool:
    wish = alert.saved_search.wish if alert.is_search else None
    return wish.vintage is None if wish else alert.any_vintage


def _find_other_vintage(subject: WineSubject) -> Wine | None:
    """Returns a listed wine of the open size, since an alert for any vintage keeps to its wine's size."""
    relative = subject.relative
    return relative if relative and relative.size_ml == subject.opened.size_ml and not relative.retired_at else None


def _wish_for(wine: Wine, *, any_vintage: bool, has_price: bool) -> SavedSearch:
    """Returns the saved search that looks for this wine.

    A price is for one size. Without one, a wish for a standard bottle takes any size.
    """
    vintage = None if any_vintage else wine.vintage
    size_ml = wine.size_ml if has_price or wine.size_ml != BOTTLE_ML else None
    return search_for(label_wine(wine), vintage=vintage, size_ml=size_ml)
