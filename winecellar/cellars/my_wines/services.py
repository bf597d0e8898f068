"""Changes one purchase of a wine, and makes the purchases, notes and wishes with the same name agree with it.

Each function is one transaction. It locks the cellar and then these rows, so that two members can correct one wine at
the same time. It returns what it has changed, for the page to say. namesakes.py and shared_facts.py have the rules.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.db import transaction

from pricing.models import Wine
from winecellar.cellars.bottles import services as rows
from winecellar.cellars.matching.links import match_changed_bottles
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines import matches, shared_facts
from winecellar.cellars.my_wines.cellar_names import family_key
from winecellar.cellars.my_wines.namesakes import EditOutcome, Namesakes, find_namesakes
from winecellar.cellars.my_wines.own_names import has_same_words
from winecellar.cellars.my_wines.purchases import CHOSEN_BY_OWNER, is_same_bottling, take_over_matches
from winecellar.cellars.my_wines.shared_facts import ESTIMATE, NAME, OF_NOTES, WINDOW, Copy, SharedFact
from winecellar.cellars.my_wines.wine_alerts import rename_wishes


def join_purchase(*, cellar: Cellar, bottle_id: int, details: Mapping[str, Any], now: datetime) -> EditOutcome:
    """Gives bottles that were just added what is known under their name. Call it in the transaction that adds them.

    A window or estimate in `details`, which the owner has entered for them, goes to the other rows that share it.
    """
    new = cellar.bottles.filter(pk=bottle_id)
    is_chosen = new.filter(CHOSEN_BY_OWNER).exists()
    take_over_matches(cellar, new)
    match_changed_bottles([bottle_id])
    if is_chosen:
        _replace_shops_name(cellar, bottle_id)
    with _lock(cellar, bottle_id) as namesakes:
        bottle, others = namesakes.bottle, namesakes.others
        entered = [fact for fact in (WINDOW, ESTIMATE) if any(map(details.get, fact.fields))]
        copies = shared_facts.list_corrections(bottle, entered, others)
        _write(cellar, copies, now)
        taken = shared_facts.complete_new(bottle, others)
        new.update(**taken)
    return EditOutcome(new.get(), copies, taken=Copy(bottle, taken))


def edit_purchase(
    *,
    cellar: Cellar,
    bottle_id: int,
    quantity: int,
    details: Mapping[str, Any],
    now: datetime,
    seen_version: str | None = None,
    only_this: bool = False,
) -> EditOutcome:
    """Changes a row as `update_bottles` does, and corrects the facts that it shares, unless `only_this`."""
    with _lock(cellar, bottle_id) as namesakes:
        before = namesakes.bottle
        former_matches = matches.read_matches([before, *namesakes.others])
        bottle = rows.update_bottles(
            cellar=cellar, bottle_id=bottle_id, quantity=quantity, details=details, now=now, seen_version=seen_version
        )
        edited = [] if only_this else shared_facts.list_edited(before, bottle)
        copies = shared_facts.list_corrections(bottle, edited, namesakes.others)
        _write(cellar, copies, now)
        notes = _correct_notes(cellar, bottle, edited, namesakes.note_ids)
        wishes = rename_wishes(cellar, [(namesakes.labels, bottle)], now=now) if NAME in edited else []

        is_renamed = not has_same_words(before, bottle)
        if is_renamed:
            matched = former_matches.get(before)
            is_same_wine = matches.is_same_wine(namesakes, bottle, matched=matched, only_this=only_this)
            matches.match_renamed(cellar, [bottle_id, *(copy.row.pk for copy in copies)], keeps_choices=is_same_wine)
        has_moved = not is_same_bottling(before, bottle) or (is_renamed and only_this)
        taken = _follow_move(cellar, namesakes, now) if has_moved else None

        saved = cellar.bottles.in_bulk([bottle_id, *(row.pk for row in namesakes.others)])
        current_matches = matches.read_matches(saved.values())
        return EditOutcome(
            saved[bottle_id],
            copies,
            notes,
            wishes,
            taken,
            is_renamed=is_renamed,
            match=current_matches.get(bottle),
            ended_matches=matches.list_ended(former_matches, current_matches),
        )


def set_estimate(*, cellar: Cellar, bottle_id: int, amount: Decimal | None, currency: str, now: datetime) -> int:
    """Sets or removes the owner's estimate of a row's vintage and size. Returns the number of their bottles."""
    with _lock(cellar, bottle_id) as namesakes:
        sharing = [namesakes.bottle, *namesakes.sharing(ESTIMATE)]
        estimate = {"own_value": amount, "own_currency": currency if amount else ""}
        _write(cellar, [Copy(row, estimate) for row in sharing], now)
        return sum(row.quantity + row.on_order for row in sharing)


def match_wine(
    *, cellar: Cellar, bottle_id: int, wine: Wine | None, now: datetime, any_vintage: bool = False
) -> EditOutcome:
    """Matches a row and its namesakes to a listed wine, each in its own vintage, or to none."""
    with _lock(cellar, bottle_id) as namesakes:
        rows.link_wine(cellar=cellar, bottle_id=bottle_id, wine=wine, any_vintage=any_vintage, now=now)
        return _share_match(cellar, namesakes, wine, any_vintage=any_vintage, now=now)


def answer_guess(*, cellar: Cellar, bottle_id: int, wine: Wine, is_right: bool, now: datetime) -> EditOutcome | None:
    """Accepts our guess for a row and its namesakes, or declines it. Returns None if we no longer ask about it."""
    with _lock(cellar, bottle_id) as namesakes:
        if not rows.answer_guess(cellar=cellar, bottle_id=bottle_id, wine=wine, is_right=is_right, now=now):
            return None
        if not is_right:
            return EditOutcome(namesakes.bottle)
        return _share_match(cellar, namesakes, wine, any_vintage=False, now=now)


@contextmanager
def _lock(cellar: Cellar, bottle_id: int) -> Iterator[Namesakes]:
    """Opens a transaction. Raises Bottle.DoesNotExist, also for bottles of other cellars."""
    with transaction.atomic():
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        yield find_namesakes(cellar, bottle_id, locks=True)


def _write(cellar: Cellar, copies: Sequence[Copy], now: datetime) -> None:
    rows.correct_bottles(cellar=cellar, corrections={row.pk: values for row, values in copies if values}, now=now)


def _correct_notes(cellar: Cellar, source: Bottle, facts: Sequence[SharedFact], note_ids: Collection[int]) -> int:
    """Corrects the notes without a bottle, which name their wine themselves. Returns how many have changed."""
    values: dict[str, Any] = {}
    for fact in facts:
        if fact in OF_NOTES:
            values |= shared_facts.pass_on(fact, source)
    return cellar.entries.filter(pk__in=note_ids).exclude(**values).update(**values) if values else 0


def _replace_shops_name(cellar: Cellar, bottle_id: int) -> None:
    """Gives a row that came with the shop's name the household's name for that wine, unless it uses both."""
    namesakes = find_namesakes(cellar, bottle_id)
    bottle, listed = namesakes.bottle, namesakes.bottle.relative or namesakes.bottle.wine
    if listed and has_same_words(bottle, listed) and not namesakes.others:
        earlier = cellar.bottles.filter(pk__in=namesakes.wine.bottle_ids).exclude(pk=bottle_id)
        if first := earlier.order_by("pk").first():
            cellar.bottles.filter(pk=bottle_id).update(**shared_facts.read_name(first))


def _follow_move(cellar: Cellar, former: Namesakes, now: datetime) -> Copy:
    """Gives a row that has turned out to be another vintage, size or wine the facts of that one."""
    current = find_namesakes(cellar, former.bottle.pk)
    values = shared_facts.follow_move(former.bottle, former.others, current.bottle, current.others)
    taken = Copy(current.bottle, values)
    _write(cellar, [taken], now)
    return taken


def _share_match(
    cellar: Cellar, namesakes: Namesakes, chosen: Wine | None, *, any_vintage: bool, now: datetime
) -> EditOutcome:
    bottle, wine = namesakes.bottle, namesakes.wine
    is_same_family = chosen is not None and family_key(chosen) == wine.key
    alike = [row.pk for row in namesakes.others if is_same_bottling(bottle, row)]
    # In the same family, a row with a wine has its own vintage already.
    unlike = [row.pk for row in namesakes.others if row.pk not in alike and not (is_same_family and row.wine_id)]
    rows.link_rows(cellar=cellar, bottle_ids=alike, wine=chosen, any_vintage=any_vintage, now=now)
    rows.link_rows(cellar=cellar, bottle_ids=unlike, wine=chosen, any_vintage=True, now=now)
    wishes = rename_wishes(cellar, [(namesakes.wished_names, chosen or bottle)], now=now)
    return EditOutcome(cellar.bottles.get(pk=bottle.pk), wishes=wishes, matched=namesakes.others)
