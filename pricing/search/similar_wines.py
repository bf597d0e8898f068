"""Finds wines that may be the same as a wine, or another vintage of it, although the matcher has not joined them."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.models import Wine
from pricing.search.query import Query, find
from pricing.search.same_producer import keep_same_producer
from pricing.search.syntax import without_operators
from pricing.vintages import members_of

MAX_SIMILAR = 5
MAX_FAMILIES = 10  # of the results; some have no bottle of the size


def find_similar_wines(wine: Wine, *, likeliest: Sequence[str] = ()) -> list[str]:
    """Returns one wine of the same size from each of its producer's other families, after the wines `likeliest`.

    That is the same vintage if the family has it, or else the one that search shows.
    """
    results = find(Query(text=without_operators(wine.name), one_per_family=True))
    of_producer = keep_same_producer([*results.wine_ids, *results.similar_ids], wine.name, wine.producer, wine.country)
    found_ids = [*likeliest, *of_producer[:MAX_FAMILIES]]
    families = dict(Wine.objects.filter(pk__in=found_ids).values_list("pk", "family_id"))
    members = list(members_of(set(families.values())).filter(size_ml=wine.size_ml))
    similar = list(likeliest)
    seen = {wine.family_id, *(families.get(wine_id) for wine_id in likeliest)}
    for found_id in found_ids:
        family_id = families.get(found_id)
        of_family = [member for member in members if member.family_id == family_id and member.pk != wine.pk]
        if of_family and family_id not in seen:
            seen.add(family_id)
            similar.append(_choose_member(of_family, vintage=wine.vintage, found_id=found_id).pk)
    return similar[:MAX_SIMILAR]


def _choose_member(members: Sequence[Wine], *, vintage: int | None, found_id: str) -> Wine:
    return min(members, key=lambda member: (member.vintage != vintage, member.pk != found_id))
