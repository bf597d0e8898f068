"""Reads single bottles, those on order, and those of a wine."""

from __future__ import annotations

from django.db.models import Q

from pricing.models import Wine
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.user_cellars import cellar_id_of


def list_orders(cellar: Cellar) -> list[Bottle]:
    """Returns the bottles that are not delivered yet: 1 query."""
    return list(Bottle.objects.filter(cellar=cellar, on_order__gt=0))


def find_bottle(cellar: Cellar, bottle_id: int) -> Bottle:
    """Raises Bottle.DoesNotExist, also for other users' bottles. 1 query."""
    return Bottle.objects.select_related("wine", "author", "added_by").get(pk=bottle_id, cellar=cellar)


def is_bottle_of(wine: Wine) -> Q:
    """Selects the bottles of a wine, in all its vintages and sizes."""
    if wine.family_id is None:
        return Q(wine=wine)
    return Q(wine__in=Wine.objects.filter(family_id=wine.family_id)) | Q(wine=None, family_id=wine.family_id)


def bottles_of_wine(*, user_id: int, wine: Wine) -> list[Bottle]:
    """Returns a user's bottles of a wine, its own vintage first and then the oldest: 1 query."""
    bottles = Bottle.objects.filter(is_bottle_of(wine), cellar=cellar_id_of(user_id), quantity__gt=0)
    return sorted(bottles.order_by("vintage", "-quantity", "pk"), key=lambda bottle: bottle.vintage != wine.vintage)
