"""Joins the vintages and sizes of two wines, separates some from the others, and undoes either.

Each function is one transaction. Imports never change the family of a stored wine, and split_families.py leaves alone
what a person has separated.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from uuid import UUID, uuid4

from django.db import transaction
from django.db.models import Q

from jobs.lib.plurals import count_of
from pricing.corrections import labels
from pricing.corrections.errors import CorrectionError
from pricing.listings.identifying import identify
from pricing.listings.identifying.wines import publish_described, publish_regrouped
from pricing.models import IN_CATALOGUE, Correction, Wine

KINDS = (Correction.Kind.JOIN, Correction.Kind.PART)


def join(*, wine_id: str, other_id: str, now: datetime) -> Correction:
    """Moves a wine, with its other vintages and sizes, into the family of the other wine."""
    with transaction.atomic():
        wines = lock_families([wine_id, other_id])
        wine, other = wines[wine_id], wines[other_id]
        if wine.family_id == other.family_id:
            raise CorrectionError(labels.ALREADY_JOINED)
        [correction] = join_locked([wine], other, members=wines.values(), now=now)
    return correction


def join_locked(
    wines: Sequence[Wine], other: Wine, *, members: Collection[Wine], now: datetime, is_automatic: bool = False
) -> list[Correction]:
    """Moves the families of the wines into that of the other wine, in the caller's transaction.

    `members` come from `lock_families`, and have at least those of these families.
    """
    corrections, moving = [], []
    for wine in wines:
        family = [member for member in members if member.family_id == wine.family_id]
        summary = labels.JOINED.format(source=wine, target=other)
        corrections.append(_record(Correction.Kind.JOIN, wine, other, family, summary, now, is_automatic=is_automatic))
        moving += family
    staying = [member for member in members if member.family_id == other.family_id]
    _move(moving, to=other.family_id, affected=[*moving, *staying], now=now)
    return corrections


def separate(*, wine_ids: Collection[str], from_id: str, now: datetime, is_automatic: bool = False) -> Correction:
    """Makes a family of their own of some members of a wine's family."""
    with transaction.atomic():
        wines = lock_families([from_id])
        moving = [member for member in wines.values() if member.pk in wine_ids]
        staying = [member for member in wines.values() if member.pk not in wine_ids]
        if not (moving and staying) or len(moving) != len(set(wine_ids)):
            raise CorrectionError(labels.CHOOSE_MEMBERS)
        source = wines[from_id] if wines[from_id] in staying else staying[0]
        target = wines[from_id] if wines[from_id] in moving else moving[0]
        what = str(target) if len(moving) == 1 else f"{target} and {count_of(len(moving) - 1, 'other')}"
        summary = labels.SEPARATED.format(wines=what, source=source)
        correction = _record(Correction.Kind.PART, source, target, moving, summary, now, is_automatic=is_automatic)
        _move(moving, to=uuid4(), affected=wines.values(), now=now)
    return correction


def undo(correction: Correction, *, now: datetime) -> None:
    """Moves the wines back, in the caller's transaction."""
    wines = lock_families([correction.source_id, correction.target_id])
    if Correction.objects.filter(pk=correction.pk, undone_at=None).update(undone_at=now) == 0:
        raise CorrectionError(labels.ALREADY_UNDONE)
    correction.undone_at = now
    returning = [wine for wine in wines.values() if wine.pk in correction.moved["members"]]
    _move(returning, to=UUID(correction.moved["family"]), affected=wines.values(), now=now)


def undo_automatic_joins(undone: Correction, *, now: datetime) -> None:
    """Undoes the joins between the families of two wines that were made since one had listings of the other."""
    later = Correction.objects.filter(kind=Correction.Kind.JOIN, is_automatic=True, undone_at=None, pk__gt=undone.pk)
    both = Wine.objects.filter(pk__in=[undone.source_id, undone.target_id])
    for joined in later.filter(target__family_id__in=both.values("family_id")).order_by("-pk"):
        family_ids = dict(both.values_list("pk", "family_id"))
        former_id, members = UUID(joined.moved["family"]), joined.moved["members"]
        # A merged wine is no member, and keeps the family that the others leave.
        left = {pk for pk, family_id in family_ids.items() if pk in members or family_id == former_id}
        stayed = {family_id for pk, family_id in family_ids.items() if pk not in left}
        if left and joined.target.family_id in stayed and not (joined.source.retired_at or joined.target.retired_at):
            undo(joined, now=now)


def lock_families(wine_ids: Collection[str]) -> dict[str, Wine]:
    """Returns these wines and their other vintages and sizes by ID. No import adds one meanwhile."""
    identify.lock()
    # As a subquery beside OR, these would make Postgres read all wines.
    family_ids = set(Wine.objects.filter(pk__in=wine_ids).values_list("family_id", flat=True))
    rows = Wine.objects.filter(IN_CATALOGUE, Q(pk__in=wine_ids) | Q(family_id__in=family_ids))
    wines = {wine.pk: wine for wine in rows.select_for_update(no_key=True).order_by("pk")}
    if not wines.keys() >= set(wine_ids):
        raise CorrectionError(labels.UNKNOWN_WINE)
    for wine in wines.values():
        if wine.family_id is None:
            wine.family_id = uuid4()
            wine.save(update_fields=["family_id"])
    return wines


def _record(
    kind: Correction.Kind,
    source: Wine,
    target: Wine,
    moving: Sequence[Wine],
    summary: str,
    now: datetime,
    *,
    is_automatic: bool = False,
) -> Correction:
    moved = {"members": [wine.pk for wine in moving], "family": str(source.family_id)}
    return Correction.objects.create(
        kind=kind, source=source, target=target, summary=summary, moved=moved, is_automatic=is_automatic, created_at=now
    )


def _move(wines: Sequence[Wine], *, to: UUID | None, affected: Collection[Wine], now: datetime) -> None:
    """Tells search and alerts about all `affected` wines: those that stay have lost or gained vintages too."""
    Wine.objects.filter(pk__in=[wine.pk for wine in wines]).update(family_id=to)
    for wine in wines:
        wine.family_id = to
    publish_regrouped([wine.pk for wine in affected], now=now)
    publish_described({wine.pk: wine.full_name for wine in affected}, now=now)
