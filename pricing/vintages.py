"""Finds the other vintages and sizes of wines. pricing/names/families.py has decided which belong together."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from uuid import UUID

from django.db.models import F, QuerySet

from pricing.models import IN_CATALOGUE, Wine


def members_of(family_ids: Collection[UUID | None]) -> QuerySet[Wine]:
    """Returns the wines of these families, the newest vintage first, and the smaller size."""
    members = Wine.objects.filter(IN_CATALOGUE, family_id__in=[id_ for id_ in family_ids if id_])
    return members.order_by(F("vintage").desc(nulls_last=True), "vintage_unknown", "size_ml", "pk")


def find_other_vintages(wines: Collection[Wine]) -> dict[str, list[Wine]]:
    """Returns each wine's other vintages in the same size, newest first: 1 query, or none."""
    by_size: dict[tuple[UUID | None, int], list[Wine]] = defaultdict(list)
    for member in members_of({wine.family_id for wine in wines}):
        by_size[member.family_id, member.size_ml].append(member)
    return {wine.pk: [other for other in by_size[wine.family_id, wine.size_ml] if other != wine] for wine in wines}
