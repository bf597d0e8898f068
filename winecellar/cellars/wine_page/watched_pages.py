"""Joins a household's wine with the private wines of the pages that the reader watches. Nobody else sees those.

No bottle is matched to a private wine, so we ask the matcher what would become of a listing with the page's title:
whether it would join the wine that shops list, or be found by the household's name for a wine that they do not list.
"""

from __future__ import annotations

from collections.abc import Sequence
from uuid import uuid4

from django.db.models import Q

from pricing.listings.identifying.known_wines import load_keys, stored_keys
from pricing.models import FollowedBottle, Wine
from pricing.names.matching import KnownWine, SoughtWine, describe_facts, keep_colours_apart
from pricing.names.new_wines import WineProfile
from winecellar.cellars.matching.candidates import BottleLabel, NearWines, SoughtBottle
from winecellar.cellars.matching.fact_rules import make_name_tag
from winecellar.cellars.matching.note_links import link_notes
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine, find_families, label_wine
from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, Row


def list_watched(wine: MyWine, user_id: int | None) -> list[Wine]:
    """Returns the user's private wines that are vintages or sizes of this one: 1 query if the user has none."""
    return _select_pages(wine, _load_pages(user_id))


def find_wine_of(private: Wine, cellar: Cellar, user_id: int | None) -> list[MyWine]:
    """Returns the household's wines for which `list_watched` has a private wine, those that shops list first."""
    page = _describe(private)
    pages = _load_pages(user_id) | {private: page}
    label = label_wine(private)
    listed = Wine.objects.filter(pk=link_notes([label])[label].wine_id)
    names = CellarNames(cellar.pk)
    near = names.find(rows=_list_near_rows(cellar, page), listed=list(listed))
    wines = dict.fromkeys([*near.by_wine_id.values(), *near.by_row.values()])
    return [wine for wine in wines if private in _select_pages(wine, pages)]


def _load_pages(user_id: int | None) -> dict[Wine, KnownWine]:
    if user_id is None:
        return {}
    followed = FollowedBottle.objects.filter(user=user_id).values("private_wine")
    private = Wine.objects.filter(pk__in=followed, retired_at=None).order_by("created_at", "pk")
    return {wine: _describe(wine) for wine in private}


def _describe(private: Wine) -> KnownWine:
    """Returns the wine that a shop's first listing with this title would add to the catalogue."""
    facts = WineProfile(private.name, private.producer, private.colour, private.country, private.region)
    known = KnownWine(private.pk, facts, private.vintage, private.vintage_unknown, private.size_ml, family_id=uuid4())
    known.descriptions.append(describe_facts(facts, private))
    return known


def _list_near_rows(cellar: Cellar, page: KnownWine) -> list[Row]:
    """Returns the rows that are worth comparing with a page: 2 queries."""
    shares_key = Q(match_keys__overlap=list(stored_keys(page)))
    # Rows have no keys after their match was removed, and for some minutes after a large import.
    has_its_words = Q(facts__name_tag=make_name_tag(page.facts.name, page.facts.producer))
    bottles = cellar.bottles.filter(shares_key | Q(wants_wine=False) | has_its_words, wine=None).order_by("pk")
    notes = cellar.facts.filter(shares_key, kind=NOTE).order_by("entry")
    bottle_rows = [(BOTTLE, pk) for pk in bottles.values_list("pk", flat=True)]
    note_rows = [(NOTE, pk) for pk in notes.values_list("entry", flat=True)]
    return bottle_rows + note_rows


def _select_pages(wine: MyWine, pages: dict[Wine, KnownWine]) -> list[Wine]:
    if not pages:
        return []
    if wine.listed:
        return _select_in_family(wine, pages)
    found: set[KnownWine] = set()
    for bottle in _list_sought(wine):
        found.update(_find_by_name(bottle, list(pages.values())))
    return [private for private, page in pages.items() if page in found]


def _select_in_family(wine: MyWine, pages: dict[Wine, KnownWine]) -> list[Wine]:
    keys = load_keys([listed.pk for listed in wine.listed])
    near = [private for private, page in pages.items() if not keys.isdisjoint(page.descriptions[0].keys.sought)]
    families = find_families([label_wine(private) for private in near])
    return [private for private, family in zip(near, families, strict=True) if family == wine.key]


def _list_sought(wine: MyWine) -> set[SoughtBottle]:
    """Returns the bottles and notes of a wine as the matcher reads them: 1 query."""
    sought = {SoughtBottle(name.label) for name in wine.names if name.note_ids}
    for grapes, *label in Bottle.objects.filter(pk__in=wine.bottle_ids).values_list("grapes", *BottleLabel._fields):
        sought.add(SoughtBottle(BottleLabel(*label), grapes=grapes))
    return sought


def _find_by_name(bottle: SoughtBottle, pages: Sequence[KnownWine]) -> list[KnownWine]:
    """Tries each page alone, since two pages of one wine would be a tie."""
    keys = set(bottle.keys)
    near = [page for page in pages if not keys.isdisjoint(stored_keys(page))]
    return [page for page in keep_colours_apart(SoughtWine(bottle.description), near) if _is_match(bottle, page)]


def _is_match(bottle: SoughtBottle, page: KnownWine) -> bool:
    catalogue = NearWines.of_one(page)
    is_own_vintage = any(candidate.is_certain for candidate in catalogue.list_candidates(bottle))
    return is_own_vintage or catalogue.find_family(bottle) is not None
