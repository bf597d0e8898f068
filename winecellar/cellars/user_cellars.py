"""Finds the cellar that a user uses: their own, or one that they have joined."""

from __future__ import annotations

from collections.abc import Collection

from django.db import DEFAULT_DB_ALIAS
from django.db.models import BigIntegerField, Exists, OuterRef, QuerySet, Subquery
from django.db.models.functions import Coalesce

from winecellar.cellars.models import Author, Cellar, Departure, Membership


def find_cellar(user_id: int) -> Cellar | None:
    """Returns the cellar that a user uses: the one that they have joined, or else their own. 1 query.

    Never reads from a replica, so that removing a member counts at once.
    """
    return select_cellar(user_id).using(DEFAULT_DB_ALIAS).first()


def select_cellar(user_id: int) -> QuerySet[Cellar]:
    """Selects the cellar that a user uses, with their `author_id`, `own_cellar_id` and `has_departure_notice`."""
    author = Author.objects.filter(cellar=OuterRef("pk"), user=user_id).values("pk")
    own = Cellar.objects.filter(owner=user_id).values("pk")
    used = Cellar.objects.filter(pk=cellar_id_of(user_id))
    notices = Departure.objects.filter(user=user_id, is_announced=True)
    return used.annotate(  # type: ignore[no-redef]
        author_id=Subquery(author), own_cellar_id=Subquery(own), has_departure_notice=Exists(notices)
    )


def find_own_cellar(user_id: int) -> Cellar:
    """Returns the cellar that a user owns, with their `author_id`. Raises Cellar.DoesNotExist. 1 query."""
    author = Author.objects.filter(cellar=OuterRef("pk"), user=user_id).values("pk")
    return Cellar.objects.annotate(author_id=Subquery(author)).get(owner=user_id)  # type: ignore[no-redef]


def cellar_id_of(user_id: int) -> Coalesce:
    """Returns an expression for the cellar that a user uses, as in `filter(cellar=cellar_id_of(user_id))`."""
    joined = Membership.objects.filter(user=user_id).values("cellar")
    own = Cellar.objects.filter(owner=user_id).values("pk")
    return Coalesce(Subquery(joined), Subquery(own), output_field=BigIntegerField())


def find_cellar_ids(user_ids: Collection[int], *, only_with_reminder: bool = False) -> dict[int, int]:
    """Returns the IDs of the cellars that users use, by user: 1 query."""
    own_cellars = Cellar.objects.filter(owner__in=user_ids)
    if only_with_reminder:
        own_cellars = own_cellars.filter(drink_reminder=True)
    joined = Membership.objects.filter(user=OuterRef("owner")).values("cellar")
    used = Coalesce(Subquery(joined), "pk", output_field=BigIntegerField())
    return dict(own_cellars.values_list("owner_id", used))
