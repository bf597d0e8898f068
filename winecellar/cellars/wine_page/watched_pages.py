"""Joins a household's wine with the private wines of the pages that the reader watches. Nobody else sees those.

No bottle is matched to a private wine. It belongs to a wine if it has the household's or the shops' name for that.
"""

from __future__ import annotations

from pricing.models import FollowedBottle, Wine
from winecellar.cellars.matching.note_links import link_notes
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine, label_wine
from winecellar.cellars.my_wines.own_names import Named, is_same_name


def list_watched(wine: MyWine, user_id: int | None) -> list[Wine]:
    """Returns the user's private wines that are vintages or sizes of this one: 1 query."""
    if user_id is None:
        return []
    followed = FollowedBottle.objects.filter(user=user_id).values("private_wine")
    private = Wine.objects.filter(pk__in=followed, retired_at=None).order_by("created_at", "pk")
    return [each for each in private if _belongs_to(each, wine)]


def find_wine_of(private: Wine, names: CellarNames) -> list[MyWine]:
    """Returns the household's wine, if any, for which `list_watched` has a private wine."""
    if found := names.find_by_name(private):
        return found
    label = label_wine(private)
    listed = Wine.objects.filter(pk=link_notes([label])[label].wine_id)
    return [wine for wine in names.find_listed(listed) if _belongs_to(private, wine)]


def _belongs_to(private: Wine, wine: MyWine) -> bool:
    names: list[Named] = [*(name.label for name in wine.names), *wine.listed]
    spellings = {(named.name, named.producer, named.colour): named for named in names}
    return any(is_same_name(private, named) for named in spellings.values())
