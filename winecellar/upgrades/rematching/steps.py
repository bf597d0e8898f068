"""Gives the wines of an earlier matcher to today's: their listings, their near names and their families.

Each step is complete before the next begins: a price in bond, or that of a half bottle, must have left a wine before
another wine is merged with it. Moves and merges are corrections, which operators can see and undo.
"""

from __future__ import annotations

from collections.abc import Iterator

from django.db.models import QuerySet

from jobs.lib import database
from jobs.scheduler.job import Run
from pricing.listings.identifying.wines import describe
from pricing.models import IN_CATALOGUE, Wine
from pricing.names import keys
from winecellar.upgrades.rematching import mixed_families, moves, titles
from winecellar.upgrades.rematching.stored_wines import load_stored_wines

WINES_PER_CHUNK = 200


def match_again(run: Run) -> None:
    """Reads and matches the wines of an older matcher again, then gives a family to wines without one.

    Call it when all wines have today's keys.
    """
    outdated = Wine.objects.filter(IN_CATALOGUE).exclude(matched_version=keys.VERSION)
    read = matched = placed = 0
    for wine_ids in _in_chunks(outdated):
        for stored in filter(titles.is_read_differently, load_stored_wines(wine_ids)):
            with run.fenced():
                titles.read_again(stored.wine.pk, database.now())
        read += len(wine_ids)
        run.progress(read, read=read)

    # Before listings move, since their new wines would join these families and meet the alerts for any vintage.
    for wine_ids in _in_chunks(outdated):
        for strangers in mixed_families.find_strangers(wine_ids):
            with run.fenced():
                mixed_families.part(strangers, database.now())
        run.progress(read, read=read)

    for wine_ids in _in_chunks(outdated):
        for wine_id in moves.find_mismatched(wine_ids):
            with run.fenced():
                moves.correct(wine_id, database.now())
        with run.fenced():
            locked = _lock(wine_ids)
            moves.note_near_names(wine_ids)
            Wine.objects.filter(pk__in=[wine.pk for wine in locked]).update(matched_version=keys.VERSION)
        matched += len(wine_ids)
        run.progress(read + matched, read=read, matched=matched)

    for wine_ids in _in_chunks(Wine.objects.filter(IN_CATALOGUE, family_id=None)):
        with run.fenced():
            describe(wines=_lock(wine_ids), now=database.now())
        placed += len(wine_ids)
        run.progress(read + matched + placed, read=read, matched=matched, placed=placed)


def _in_chunks(wines: QuerySet[Wine]) -> Iterator[list[str]]:
    ids = wines.order_by("pk").values_list("pk", flat=True)
    last_id = ""
    while chunk := list(ids.filter(pk__gt=last_id)[:WINES_PER_CHUNK]):
        yield chunk
        last_id = chunk[-1]


def _lock(wine_ids: list[str]) -> list[Wine]:
    return list(Wine.objects.select_for_update(no_key=True).filter(pk__any_of=wine_ids).order_by("pk"))
