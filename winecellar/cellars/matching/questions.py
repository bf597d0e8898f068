"""Reads the questions that we ask an owner: whether some bottles are a wine of the catalogue."""

from __future__ import annotations

from typing import Any, NamedTuple

from django.db.models import F, Min, Q, QuerySet, Sum

from pricing.models import Wine
from winecellar.cellars.matching.candidates import BottleLabel
from winecellar.cellars.models import Bottle, Cellar


class GuessQuestion(NamedTuple):
    """One question stands for all rows with the same label. `bottle` is the first, and has the wine as its `guess`."""

    bottle: Bottle
    quantity: int


def select_asked(cellar: Cellar) -> QuerySet[Bottle]:
    """Returns the rows with a guess that is still in the catalogue, also those without bottles left."""
    with_guess = cellar.bottles.filter(guess__isnull=False)  # lets the planner expect few
    return with_guess.filter(guess__retired_at=None, guess__visibility=Wine.Visibility.PUBLIC)


def count_questions(cellar: Cellar) -> int:
    """Counts the questions about bottles that are in the cellar or on order: 1 query."""
    return _group_questions(cellar).count()


def list_questions(cellar: Cellar, *, limit: int) -> list[GuessQuestion]:
    """Returns the first of these questions by name: at most 2 queries."""
    groups = list(_group_questions(cellar).order_by("name", "vintage", "first_id")[:limit])
    bottles = Bottle.objects.select_related("guess").in_bulk([group["first_id"] for group in groups])
    questions = ((bottles.get(group["first_id"]), group["held"]) for group in groups)
    return [GuessQuestion(bottle, held) for bottle, held in questions if bottle and bottle.guess]


def _group_questions(cellar: Cellar) -> QuerySet[Any, Any]:
    held = select_asked(cellar).filter(Q(quantity__gt=0) | Q(on_order__gt=0))
    groups = held.order_by().values("guess", *BottleLabel._fields)
    counted: QuerySet[Any, Any] = groups.annotate(first_id=Min("pk"), held=Sum(F("quantity") + F("on_order")))
    return counted
