"""Parts the families in which an earlier matcher has joined the vintages of different wines."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from datetime import datetime
from itertools import product
from typing import NamedTuple
from uuid import UUID

from pricing.corrections import families
from pricing.listings.identifying.known_wines import KnownWines
from pricing.listings.identifying.same_rows import AliasSource
from pricing.models import IN_CATALOGUE, Correction, Wine
from pricing.names.likeness import Likeness, compare
from pricing.names.matching import Description
from winecellar.upgrades.rematching import moves
from winecellar.upgrades.rematching.stored_wines import StoredWine, load_stored_wines


class Strangers(NamedTuple):
    """The members that are to leave the family of the wine `staying_id`, as one new family."""

    wine_ids: list[str]
    staying_id: str


class _Group(NamedTuple):
    wine_ids: list[str]
    names: set[Description]


def find_strangers(wine_ids: Collection[str]) -> Iterator[Strangers]:
    """Yields the members of these wines' families that no name or code connects with the others. Takes no locks."""
    for member_ids in _list_families_with_several_names(wine_ids):
        if _was_corrected(member_ids):
            continue
        staying, *leaving = sorted(_group(member_ids), key=lambda group: len(group.wine_ids), reverse=True)
        yield from (Strangers(group.wine_ids, staying.wine_ids[0]) for group in leaving)


def part(strangers: Strangers, now: datetime) -> None:
    families.separate(wine_ids=strangers.wine_ids, from_id=strangers.staying_id, now=now, is_automatic=True)


def _list_families_with_several_names(wine_ids: Collection[str]) -> list[list[str]]:
    family_ids = Wine.objects.filter(pk__any_of=wine_ids).values("family_id")
    wines = Wine.objects.filter(IN_CATALOGUE, family_id__in=family_ids).order_by("pk")
    members: dict[UUID | None, list[str]] = defaultdict(list)
    names = defaultdict(set)
    for wine_id, family_id, name, producer in wines.values_list("pk", "family_id", "name", "producer"):
        members[family_id].append(wine_id)
        names[family_id].add((name, producer))
    return [members[family_id] for family_id in members if len(names[family_id]) > 1]


def _was_corrected(member_ids: Sequence[str]) -> bool:
    """Returns whether more than the matcher holds the family together: a join, or a parting that was undone."""
    corrections = Correction.objects.filter(moved__members__has_any_keys=member_ids)
    joins = corrections.filter(kind=Correction.Kind.JOIN, undone_at=None)
    return joins.exists() or corrections.filter(kind=Correction.Kind.PART, undone_at__isnull=False).exists()


def _group(member_ids: Sequence[str]) -> list[_Group]:
    """Groups the wines that are connected, also through a third one. A wine that a person has edited parts nothing."""
    stored_wines = load_stored_wines(member_ids)
    if any(stored.is_edited for stored in stored_wines):
        return [_Group(list(member_ids), set())]
    known = KnownWines()
    known.load(member_ids)
    groups: list[_Group] = []
    for stored in stored_wines:
        own = _Group([stored.wine.pk], _list_names(stored, known))
        connected = [group for group in groups if _are_connected(own.names, group.names)]
        for group in connected:
            groups.remove(group)
            own.wine_ids.extend(group.wine_ids)
            own.names.update(group.names)
        groups.append(own)
    return groups


def _list_names(stored: StoredWine, known: KnownWines) -> set[Description]:
    """Returns a wine's descriptions, without those of the listings that are about to leave it."""
    wine = known.by_id[stored.wine.pk]
    leaving = {AliasSource(listing.merchant_id, listing.source_id) for listing in moves.find_strangers(stored, known)}
    return {wine.descriptions[0], *(alias.description for alias in known.aliases[wine] if alias.source not in leaving)}


def _are_connected(names: Collection[Description], others: Collection[Description]) -> bool:
    return any(_is_one_wine(one, other) for one, other in product(names, others))


def _is_one_wine(one: Description, other: Description) -> bool:
    if (one.gtin and one.gtin == other.gtin) or (one.lwin and one.lwin == other.lwin):
        return True
    # A name such as “Château Grand Clos” matches nothing, not even itself.
    return one.name.name_words == other.name.name_words or compare(one.name, other.name) >= Likeness.LIKELY
