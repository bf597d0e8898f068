"""Keeps or drops the matches of renamed rows, and finds the matches that an edit has ended."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from django.db.models import Q, prefetch_related_objects

from pricing.models import Wine
from pricing.names.listed import MatchedBy
from pricing.vintages import members_of
from winecellar.cellars.matching.candidates import read_label
from winecellar.cellars.matching.links import match_changed_bottles
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.cellar_names import family_key, find_families
from winecellar.cellars.my_wines.name_changes import NameChange, compare_names
from winecellar.cellars.my_wines.namesakes import Namesakes
from winecellar.cellars.my_wines.purchases import take_over_matches

FOLLOWS_NAME = Q(linked_by__in=("", MatchedBy.NAME), relative=None) & ~Q(wants_wine=False)


def is_same_wine(former: Namesakes, renamed: Bottle, *, matched: Wine | None, only_this: bool) -> bool:
    """Returns whether a new name only corrects the old one, so that the owner's choice of a wine still counts."""
    change = compare_names(former.bottle, renamed, matched=matched)
    if change is NameChange.OTHER_NAME:
        return False
    if only_this and change is not NameChange.SPELLING:  # that is how an owner says that it is another wine
        return False
    found_before, found_now = find_families([read_label(former.bottle), read_label(renamed)])
    if found_now in (None, found_before, former.wine.key):
        return True
    # A name that found its wine had no typo: two wines can differ in one letter.
    return change is NameChange.SPELLING and found_before != former.wine.key


def match_renamed(cellar: Cellar, bottle_ids: Collection[int], *, keeps_choices: bool) -> None:
    """Matches renamed rows like new ones. With `keeps_choices`, what their owner has chosen or declined stays."""
    renamed = cellar.bottles.filter(pk__in=bottle_ids)
    if not keeps_choices:
        renamed.update(
            wine=None,
            linked_by="",
            relative=None,
            doubts_relative=False,
            merged_from="",
            wants_wine=True,
            declined_wines=[],
        )
    take_over_matches(cellar, renamed.filter(FOLLOWS_NAME))
    match_changed_bottles(bottle_ids)


def read_matches(bottles: Collection[Bottle]) -> dict[Bottle, Wine]:
    """Returns the wine of each matched row, or else another vintage of it: up to 3 queries."""
    prefetch_related_objects(list(bottles), "wine", "relative")
    members = {wine.family_id: wine for wine in members_of({bottle.family_id for bottle in bottles})}
    matches = {}
    for bottle in bottles:
        if wine := bottle.wine or bottle.relative or members.get(bottle.family_id):
            matches[bottle] = wine
    return matches


def list_ended(before: Mapping[Bottle, Wine], after: Mapping[Bottle, Wine]) -> list[tuple[Bottle, Wine]]:
    """Returns the rows that no longer have any vintage or size of their former wine, each with that wine."""
    families = {bottle: family_key(wine) for bottle, wine in after.items()}
    return [(bottle, wine) for bottle, wine in before.items() if families.get(bottle) != family_key(wine)]
