"""Joins the families that one shop sells under one title, producer and category: the subscription `family-joining`.

A wine gets its family when it is added, and a doubt may have kept it from the right one. `wine.described` follows each
listing that could settle that, and comes for every wine after an upgrade of the matcher. Operators can undo each join.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from itertools import combinations
from uuid import UUID

from django.db.models import Q
from django.utils import timezone

from jobs.messages import Message
from pricing.corrections import families
from pricing.listings.identifying.equal_titles import find_split_titles
from pricing.listings.identifying.known_wines import KnownWines
from pricing.models import Correction, LikelyDuplicate, Wine
from pricing.names.family_conflicts import are_different_wines
from pricing.names.matching import KnownWine

Kind = Correction.Kind


def join_by_titles(messages: Sequence[Message]) -> None:
    """Joins the families that share a shop's title with the wines that are the messages' keys."""
    split_titles = find_split_titles({message.key for message in messages})
    if not split_titles:
        return
    # For all titles at once, so that the wines are locked in the order of their IDs.
    wines = families.lock_families({wine_id for wine_ids in split_titles for wine_id in wine_ids})
    known = KnownWines()
    known.load(wines)
    decisions = OperatorDecisions(wines)
    for wine_ids in split_titles:
        one_of_each = {wines[wine_id].family_id: wines[wine_id] for wine_id in wine_ids}
        family_ids = one_of_each.keys() - decisions.list_separated()
        members = _group_by_family([wine for wine in wines.values() if wine.family_id in family_ids], known)
        if len(members) < 2 or decisions.tell_apart(family_ids) or _have_conflict(members.values()):
            continue
        largest_first = sorted(members, key=lambda family_id: len(members[family_id]), reverse=True)
        staying, *moving = (one_of_each[family_id] for family_id in largest_first)
        families.join_locked(moving, staying, members=wines.values(), now=timezone.now(), is_automatic=True)


def _group_by_family(wines: Collection[Wine], known: KnownWines) -> dict[UUID | None, list[KnownWine]]:
    members = defaultdict(list)
    for wine in wines:
        members[wine.family_id].append(known.by_id[wine.pk])
    return members


def _have_conflict(members: Collection[Sequence[KnownWine]]) -> bool:
    """Returns whether any two of these families are different wines.

    A title that stands for two wines does not tell to which of them a third family belongs, so it joins none.
    """
    return any(are_different_wines(one, other) for one, other in combinations(members, 2))


class OperatorDecisions:
    """What people have decided about some locked wines, or about duplicates that were merged into them later."""

    def __init__(self, wines: Mapping[str, Wine]) -> None:
        merged = Wine.objects.filter(merged_into__pk__any_of=wines).values_list("pk", "merged_into")
        self._wines = {**wines, **{old_id: wines[new_id] for old_id, new_id in merged if new_id}}
        self._separations = _load_separations(list(self._wines))
        self._different = _load_different(list(self._wines))

    def list_separated(self) -> set[UUID | None]:
        """Returns the families of the wines that a person has taken out of a family, and not put back."""
        return {
            self._family_of(wine_id)
            for wine_id, left_id in self._separations
            if self._family_of(wine_id) != self._family_of(left_id)
        }

    def tell_apart(self, family_ids: Collection[UUID | None]) -> bool:
        """Returns whether two of the families have wines that a person has called different."""
        pairs = ((self._family_of(one_id), self._family_of(other_id)) for one_id, other_id in self._different)
        return any(one != other and one in family_ids and other in family_ids for one, other in pairs)

    def _family_of(self, wine_id: str) -> UUID | None:
        return self._wines[wine_id].family_id if wine_id in self._wines else None


def _load_separations(wine_ids: Sequence[str]) -> list[tuple[str, str]]:
    """Returns the wines that have left a family, each with a wine that stayed. To undo a join is to separate."""
    is_separation = Q(kind=Kind.PART, undone_at=None) | Q(kind=Kind.JOIN, undone_at__isnull=False)
    return [
        (wine_id, correction.source_id if correction.kind == Kind.PART else correction.target_id)
        for correction in Correction.objects.filter(is_separation, moved__members__has_any_keys=wine_ids)
        for wine_id in correction.moved["members"]
    ]


def _load_different(wine_ids: Sequence[str]) -> list[tuple[str, str]]:
    """Returns the pairs that a person has marked as different, has moved a listing between, or has unmerged."""
    is_move = Q(kind__in=(Kind.MOVE, Kind.SPLIT), is_automatic=False, undone_at=None)
    is_undone_merge = Q(kind=Kind.MERGE, undone_at__isnull=False)
    corrected = Correction.objects.filter(is_move | is_undone_merge, source__pk__any_of=wine_ids)
    dismissed = LikelyDuplicate.objects.filter(dismissed_at__isnull=False, wine__pk__any_of=wine_ids)
    return [*corrected.values_list("source", "target"), *dismissed.values_list("wine", "other")]
