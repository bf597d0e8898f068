"""Provides the names of authors, and the notice for a user whose membership of a household was ended."""

from django import template

from winecellar.cellars.bottles.authors import name_author
from winecellar.cellars.household.departures import select_departures
from winecellar.cellars.models import Bottle, Cellar, Consumption, Departure

register = template.Library()


@register.simple_tag
def announced_departure(user_id: int) -> Departure | None:
    """Returns the latest departure whose notice the user has not dismissed: 1 query."""
    return select_departures(user_id).filter(is_announced=True).first()


@register.filter
def author_in(row: Bottle | Consumption, cellar: Cellar) -> str:
    return name_author(cellar, row.author.name if row.author else None)
