"""Describes a household's wine as a wish, for an alert that waits until a shop lists it, and corrects such wishes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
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
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.own_names import COLOURS

Named = BottleLabel | Bottle | Wine


def search_for(label: BottleLabel, *, vintage: int | None = None, size_ml: int | None = None) -> SavedSearch:
    """Returns a wish for this vintage and size, or else for any. Leaves out a vintage that was typed into the name."""
    bottling = Wish("", vintage=vintage, non_vintage=label.non_vintage, size_ml=size_ml)
    return SavedSearch(wish=bottling).with_wine(label.name, label.producer, label.category)


def rename_wishes(cellar: Cellar, names: Iterable[Named], *, to: Named, now: datetime) -> None:
    """Makes the household's wishes for these names wait for another. Each keeps its vintage, size and price."""
    colours = {make_name_tag(named.name, named.producer): named.colour for named in names}
    in_household = Q(user=cellar.owner_id) | Q(user__in=cellar.memberships.values("user"))
    for alert in Alert.live.filter(in_household, wish__isnull=False).order_by("pk"):
        wish = alert.saved_search.wish
        if wish and _is_for_any(wish, colours):
            with suppress(Alert.DoesNotExist):
                _rename(alert, to, now)


def leaves_alert_behind(user_id: int, *, former: Wine, chosen: Wine | None) -> bool:
    """Returns whether the user has an alert for the listed wine that their bottles were matched to before.

    Such an alert does not follow the match, since its price was set for that wine, which the user may still want.
    """
    former_ids = {former.pk, *(wine.pk for wine in members_of([former.family_id]))}
    if chosen and chosen.pk in former_ids:
        return False
    return Alert.live.filter(user=user_id, wine__in=former_ids).exists()


def _is_for_any(wish: Wish, colours: Mapping[str, str]) -> bool:
    """Returns whether a wish has one of these names, which are given by their tags, and no other colour."""
    colour = colours.get(make_name_tag(wish.name, wish.producer))
    return colour is not None and len({colour, read_category(wish.category).colour} & COLOURS) < 2


def _rename(alert: Alert, to: Named, now: datetime) -> None:
    search = alert.saved_search.with_wine(to.name, to.producer, f"{to.colour}, {to.region}, {to.country}")
    try:
        services.change_coverage(alert=alert, now=now, search=search)
    except services.DuplicateAlertError:
        services.delete_alert(alert=alert, now=now)
