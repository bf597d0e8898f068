"""Changes one purchase of a wine, and makes the wine's other purchases, its notes and its wishes agree with it.

Each function is one transaction. It locks the cellar and then the wine's rows, so that two members can correct one wine
at the same time. shared_facts.py says which rows share what.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.db import transaction

from pricing.models import Wine
from winecellar.cellars.bottles import services as rows
from winecellar.cellars.matching.candidates import read_label
from winecellar.cellars.matching.fact_rules import make_name_tag
from winecellar.cellars.matching.links import match_changed_bottles
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines import shared_facts
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine, family_key
from winecellar.cellars.my_wines.own_names import BOTTLE
from winecellar.cellars.my_wines.purchases import is_same_bottling, take_over_matches
from winecellar.cellars.my_wines.shared_facts import DESCRIPTION, EDITED, ESTIMATE, NAME, OF_VINTAGE, WINDOW, SharedFact
from winecellar.cellars.my_wines.wine_alerts import rename_wishes
from winecellar.cellars.note_fields import WINE_FIELDS


class LockedWine(NamedTuple):
    """A wine as it was before the change, with the row that is changed and its other rows."""

    wine: MyWine
    bottle: Bottle
    others: list[Bottle]


def join_purchase(*, cellar: Cellar, bottle_id: int, details: Mapping[str, Any], now: datetime) -> Bottle:
    """Gives bottles that were just added what is known of their wine. Call it in the transaction that adds them.

    A window or estimate in `details`, which the owner has entered for them, goes to the wine's other rows.
    """
    take_over_matches(cellar, cellar.bottles.filter(pk=bottle_id))
    match_changed_bottles([bottle_id])
    with _lock_wine(cellar, bottle_id) as (_, bottle, others):
        entered = [fact for fact in (WINDOW, ESTIMATE) if any(map(details.get, fact.fields))]
        _correct_rows(cellar, bottle, entered, others, now)
        taken = _take_name(bottle, others)
        for fact in (*DESCRIPTION, *OF_VINTAGE):
            for copy in shared_facts.fill_gaps(fact, [*others, bottle]):
                taken |= copy.values if copy.row is bottle else {}
        Bottle.objects.filter(pk=bottle_id).update(**taken)
    return Bottle.objects.get(pk=bottle_id)


def edit_purchase(
    *,
    cellar: Cellar,
    bottle_id: int,
    quantity: int,
    details: Mapping[str, Any],
    now: datetime,
    seen_version: str | None = None,
) -> Bottle:
    """Changes a row as `update_bottles` does, and corrects the facts that it shares."""
    with _lock_wine(cellar, bottle_id) as (wine, before, others):
        bottle = rows.update_bottles(
            cellar=cellar, bottle_id=bottle_id, quantity=quantity, details=details, now=now, seen_version=seen_version
        )
        changed = [fact for fact in EDITED if fact.read(bottle) != fact.read(before)]
        _correct_rows(cellar, bottle, changed, others, now)
        _correct_notes(cellar, bottle, changed, wine)
        if NAME in changed:
            rename_wishes(cellar, [name.label for name in wine.names], to=bottle, now=now)
        return bottle


def set_estimate(*, cellar: Cellar, bottle_id: int, amount: Decimal | None, currency: str, now: datetime) -> int:
    """Sets or removes the owner's estimate of a row's vintage and size. Returns the number of their bottles."""
    with _lock_wine(cellar, bottle_id) as (_, bottle, others):
        sharing = [bottle, *(other for other in others if ESTIMATE.is_shared(bottle, other))]
        estimate = {"own_value": amount, "own_currency": currency if amount else ""}
        rows.correct_bottles(cellar=cellar, corrections={row.pk: estimate for row in sharing}, now=now)
        return sum(row.quantity + row.on_order for row in sharing)


def match_wine(
    *, cellar: Cellar, bottle_id: int, wine: Wine | None, now: datetime, any_vintage: bool = False
) -> Bottle:
    """Matches all rows of a household's wine to a listed wine, each in its own vintage, or to none."""
    with _lock_wine(cellar, bottle_id) as locked:
        bottle = rows.link_wine(cellar=cellar, bottle_id=bottle_id, wine=wine, any_vintage=any_vintage, now=now)
        _share_match(cellar, locked, wine, any_vintage=any_vintage, now=now)
        return bottle


def answer_guess(*, cellar: Cellar, bottle_id: int, wine: Wine, is_right: bool, now: datetime) -> bool:
    """Accepts our guess for all rows of a wine, or declines it. Returns False if we no longer ask about it."""
    with _lock_wine(cellar, bottle_id) as locked:
        was_asked = rows.answer_guess(cellar=cellar, bottle_id=bottle_id, wine=wine, is_right=is_right, now=now)
        if was_asked and is_right:
            _share_match(cellar, locked, wine, any_vintage=False, now=now)
        return was_asked


@contextmanager
def following_renames(*, cellar: Cellar, bottle_ids: Collection[int], now: datetime) -> Iterator[None]:
    """Wraps an import that renames these rows, or its undoing. What the owner has added under their names follows."""
    renamed = cellar.bottles.filter(pk__in=bottle_ids)
    before = {bottle.pk: read_label(bottle) for bottle in renamed}
    yield
    for bottle in renamed.all():
        old, name = before[bottle.pk], shared_facts.read_name(bottle)
        left = cellar.bottles.filter(name=old.name, producer=old.producer)
        if not left.exclude(imported_by=None).exists():  # otherwise a file still has a wine of that name
            rows.correct_bottles(cellar=cellar, corrections={row.pk: name for row in left}, now=now)
            cellar.entries.filter(name=old.name, producer=old.producer).update(**name)
            rename_wishes(cellar, [old], to=bottle, now=now)


@contextmanager
def _lock_wine(cellar: Cellar, bottle_id: int) -> Iterator[LockedWine]:
    """Opens a transaction. Raises Bottle.DoesNotExist, also for bottles of other cellars."""
    with transaction.atomic():
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        row = (BOTTLE, bottle_id)
        wine = CellarNames(cellar.pk).find_by_rows([row]).get(row)
        bottle_ids = wine.bottle_ids if wine else []
        locked = cellar.bottles.select_for_update(of=("self",)).order_by("pk").in_bulk(bottle_ids)
        if wine is None or bottle_id not in locked:
            raise Bottle.DoesNotExist
        yield LockedWine(wine, locked.pop(bottle_id), list(locked.values()))


def _correct_rows(
    cellar: Cellar, source: Bottle, facts: Iterable[SharedFact], others: list[Bottle], now: datetime
) -> None:
    rows.correct_bottles(cellar=cellar, corrections=shared_facts.list_corrections(source, facts, others), now=now)


def _correct_notes(cellar: Cellar, source: Bottle, facts: Iterable[SharedFact], wine: MyWine) -> None:
    """Corrects the notes without a bottle, which name their wine themselves."""
    values = {field: getattr(source, field) for fact in facts for field in fact.fields if field in WINE_FIELDS}
    if "name" in values:
        values |= shared_facts.read_name(source)
    cellar.entries.filter(pk__in=wine.note_ids).update(**values)


def _take_name(bottle: Bottle, others: list[Bottle]) -> dict[str, Any]:
    """Returns the household's name for a new row that has the shop's, or the same words. Other typed names stay."""
    if not others:
        return {}
    first, listed = others[0], bottle.relative or bottle.wine
    known = {make_name_tag(named.name, named.producer) for named in (first, listed) if named}
    return shared_facts.read_name(first) if make_name_tag(bottle.name, bottle.producer) in known else {}


def _share_match(cellar: Cellar, locked: LockedWine, chosen: Wine | None, *, any_vintage: bool, now: datetime) -> None:
    wine, bottle, others = locked
    is_same_family = chosen is not None and family_key(chosen) == wine.key
    for other in others:
        if is_same_bottling(bottle, other):
            rows.link_wine(cellar=cellar, bottle_id=other.pk, wine=chosen, any_vintage=any_vintage, now=now)
        elif not (is_same_family and other.wine_id):  # otherwise it has its own vintage already
            rows.link_wine(cellar=cellar, bottle_id=other.pk, wine=chosen, any_vintage=True, now=now)
    rename_wishes(cellar, [*(name.label for name in wine.names), *wine.listed], to=chosen or bottle, now=now)
