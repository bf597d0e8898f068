"""Describes a household's wine as a wish, for an alert that waits until a shop lists it, and corrects such wishes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from datetime import datetime

from django.db.models import Q

from alerts import services
from alerts.models import Alert
from alerts.saved_search import SavedSearch
from alerts.wishes import Wish
from pricing.models import Wine
from pricing.names.wine_names import read_category
from pricing.vintages import members_of
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.matching.fact_rules import make_name_tag
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.own_names import Named, is_other_colour


def search_for(label: BottleLabel, *, vintage: int | None = None, size_ml: int | None = None) -> SavedSearch:
    """Returns a wish for this vintage and size, or else for any. Leaves out a vintage that was typed into the name."""
    bottling = Wish("", vintage=vintage, non_vintage=label.non_vintage, size_ml=size_ml)
    return SavedSearch(wish=bottling).with_wine(label.name, label.producer, label.category)


def rename_wishes(cellar: Cellar, renames: Iterable[tuple[Iterable[Named], Named]], *, now: datetime) -> list[Alert]:
    """Makes the household's wishes for some names wait for another, and returns those whose words have changed.

    Each keeps its vintage, size and price.
    """
    by_tag: defaultdict[str, list[tuple[Named, Named]]] = defaultdict(list)
    for olds, new in renames:
        for old in olds:
            by_tag[make_name_tag(old.name, old.producer)].append((old, new))
    in_household = Q(user=cellar.owner_id) | Q(user__in=cellar.memberships.values("user"))
    renamed = []
    for alert in Alert.live.filter(in_household, wish__isnull=False).order_by("pk"):
        wish = alert.saved_search.wish
        assert wish, "the query asks for wishes"
        colour = read_category(wish.category).colour
        namesakes = by_tag[make_name_tag(wish.name, wish.producer)]
        if to := next((new for old, new in namesakes if not is_other_colour(old.colour, colour)), None):
            # A name such as “Barolo” makes the wish a search, of which its owner may have too many.
            with suppress(Alert.DoesNotExist, services.AlertRefusedError):
                _rename(alert, to, now)
                if not _is_for(wish, to):
                    renamed.append(alert)
    return renamed


def leaves_alert_behind(user_id: int, *, former: Wine, chosen: Wine | None) -> bool:
    """Returns whether the user still has an alert for the listed wine that their bottles were matched to before.

    Such an alert has not followed the match, since it was made for that wine, which the user may still want.
    """
    former_ids = {former.pk, *(wine.pk for wine in members_of([former.family_id]))}
    if chosen and chosen.pk in former_ids:
        return False
    alerts = Alert.live.filter(Q(wine__in=former_ids) | Q(wish__isnull=False), user=user_id)
    wishes = (alert.saved_search.wish for alert in alerts)
    return any(wish is None or _is_for(wish, former) for wish in wishes)


def _is_for(wish: Wish, named: Named) -> bool:
    return make_name_tag(wish.name, wish.producer) == make_name_tag(named.name, named.producer)


def _rename(alert: Alert, to: Named, now: datetime) -> None:
    search = alert.saved_search.with_wine(to.name, to.producer, f"{to.colour}, {to.region}, {to.country}")
    try:
        services.change_coverage(alert=alert, now=now, search=search)
    except services.DuplicateAlertError:
        services.delete_alert(alert=alert, now=now)
