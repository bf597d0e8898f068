"""Lets bottles follow an operator's correction of wines, and its undo. Both wines are locked.

A merged bottle remembers its wine in `merged_from`. Rows that are split off or take over its match copy that, and a
new choice by its owner clears it.
"""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import Q, QuerySet

from pricing.models import Wine
from pricing.names.listed import MatchedBy
from winecellar.cellars.matching.links import match_changed_bottles
from winecellar.cellars.matching.own_vintage import is_other_vintage
from winecellar.cellars.models import Bottle


def move_to_wine(*, source_id: str, target_id: str, ids: Collection[int] | None) -> list[int]:
    """Merges all bottles of a wine into another. With `ids`, gives back those, and the ones that were the target."""
    # With a relative, the wine is only what matching has found in its family.
    chosen = Bottle.objects.filter(Q(relative=source_id) | Q(wine=source_id, relative=None))
    if ids is None:
        _lock(Bottle.objects.filter(Q(wine=source_id) | Q(relative=source_id)))
        moved = _lock(chosen)
        chosen.filter(merged_from="").update(merged_from=source_id)
        bottles = Bottle.objects.all()
    else:
        former_wines = Wine.objects.filter(Q(pk=target_id) | Q(merged_into=target_id)).values("pk")
        moved = _lock(chosen.filter(Q(pk__in=ids) | Q(merged_from__in=former_wines)))
        bottles = Bottle.objects.filter(pk__in=moved)
        bottles.filter(merged_from=target_id).update(merged_from="")
        _drop_doubts(bottles, Wine.objects.get(pk=target_id))
    bottles.filter(wine=source_id).update(wine=target_id)
    bottles.filter(relative=source_id).update(relative=target_id)
    return moved


def list_matched_by_name(wine_id: str) -> list[int]:
    return list(_select_matched_by_name(wine_id).values_list("pk", flat=True))


def match_again(*, wine_id: str, except_ids: Collection[int]) -> None:
    """Matches a wine's bottles anew if only their name has led to it."""
    ids = _lock(_select_matched_by_name(wine_id).exclude(pk__in=except_ids))
    Bottle.objects.filter(pk__in=ids).update(wine=None, linked_by="", wants_wine=True, merged_from="")
    match_changed_bottles(ids)


def _select_matched_by_name(wine_id: str) -> QuerySet[Bottle]:
    return Bottle.objects.filter(wine=wine_id, linked_by=MatchedBy.NAME, relative=None)


def _drop_doubts(bottles: QuerySet[Bottle], wine: Wine) -> None:
    """Restores the choice of a wine without a stated vintage, which the merge had given another year than theirs."""
    ids = [bottle.pk for bottle in bottles.filter(doubts_relative=True) if not is_other_vintage(bottle, wine)]
    Bottle.objects.filter(pk__in=ids).update(
        wine=wine, linked_by=MatchedBy.PERSON.value, relative=None, doubts_relative=False, guess=None
    )


def _lock(bottles: QuerySet[Bottle]) -> list[int]:
    return list(bottles.select_for_update(no_key=True).order_by("pk").values_list("pk", flat=True))
